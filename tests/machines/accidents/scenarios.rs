//! Fixed accidents.

use super::accident::{Accident, plan, recover};
use super::faults::Fault;
use super::lab::{Lab, chosen_program};
use super::points::{Moment, Point};
use super::site::{Site, Web};
use crate::support::tools::released_program;
use crate::support::wait::eventually;

const MOVE: &str = "deploy --move db";

/// Returns two sites between which `db` moves from n2 to n1. A plan installs n1 first.
fn move_to_first_node() -> (Site, Site) {
    let old = Site::on(&["n1", "n2"]);
    let mut new = old.clone();
    new.stores.insert("db", "n1");
    (old, new)
}

/// Both nodes lose power between the copy and the start on the new node.
fn power_loss_after_the_copy() -> Accident {
    let fault = Fault::PowerLoss(vec!["n1".into(), "n2".into()]);
    Accident { point: Point::new("n2", "moved", Moment::After), fault, retreats: false }
}

#[test]
fn an_interrupted_move_loses_no_write_and_a_small_disk_leaves_the_database_running() {
    let (old, new) = move_to_first_node();
    let mut lab = Lab::new(chosen_program(), &old);
    assert!(power_loss_after_the_copy().play(&mut lab, &new, MOVE).fired.is_some());

    lab.cluster.run("n1", "head -c 30M /dev/zero >/var/lib/docker/volumes/rows/_data/table");
    lab.cluster.leave_room("n2", Some(10 << 20));
    let ended = lab.run(&old, MOVE, None);
    lab.judge_running(&new);
    lab.verdict("an interrupted move, and the move back to a small disk");
    assert!(!ended.is_success, "{}", ended.message);

    lab.cluster.leave_room("n2", None);
    recover(&mut lab, &old, MOVE.to_owned(), ended);
    lab.verdict("the move back with enough room");
}

#[test]
fn a_database_that_stopped_on_a_full_disk_is_repaired() {
    let site = Site::on(&["n2"]);
    let mut lab = Lab::new(chosen_program(), &site);
    lab.cluster.leave_room("n2", Some(0));
    lab.cluster.run("n2", "docker stop db || true");
    lab.cluster.leave_room("n2", None);
    let states =
        "docker ps --filter name=^db$ --format '{{.State}}'; docker inspect -f '{{.State.Status}}' db";
    assert_eq!(lab.cluster.run("n2", states).trim(), "running\nexited");
    let ended = lab.run(&site, "deploy", None);
    assert!(ended.is_success, "{}", ended.message);
    assert_eq!(lab.cluster.run("n2", states).trim(), "running\nrunning");
}

#[test]
fn a_crashing_version_stops_at_the_first_node_although_the_old_one_stops_slowly() {
    let mut old = Site::on(&["n1", "n2"]);
    old.web = Web { is_after_side: true, stop_seconds: 9, ..Web::default() };
    let new = Site { web: Web { version: 1, crashes: true, ..old.web }, ..old.clone() };
    let mut lab = Lab::new(chosen_program(), &old);
    let ended = lab.run(&new, "deploy", None);
    let commands = recover(&mut lab, &new, "deploy".to_owned(), ended);
    lab.verdict("a crashing version");
    assert_eq!(commands, ["rollback"]);
}

#[test]
fn a_version_that_starts_first_misses_no_call_when_the_deployment_dies() {
    let mut site = Site::on(&["n2"]);
    site.web.starts_first = true;
    let mut lab = Lab::new(chosen_program(), &site);
    for (action, moment, fault, retreats) in [
        ("stand-in", Moment::After, Fault::KilledDeploy, true),
        ("install", Moment::Call(16), Fault::KilledInstaller, false),
        ("stand-in", Moment::After, Fault::PowerLoss(vec!["n2".into()]), false),
    ] {
        (site.web.version, site.key) = (site.web.version + 1, site.key + 1);
        plan(&mut lab, &site, "deploy");
        let accident = Accident { point: Point::new("n2", action, moment), fault, retreats };
        let course = accident.play(&mut lab, &site, "deploy");
        lab.findings.extend(course.fired.is_none().then(|| "the point was not reached".to_owned()));
        lab.verdict(&format!("{:?} at {}", accident.fault, accident.point));
        lab.cluster
            .run("n2", "! { docker ps -a; iptables -t nat -S; ls /var/lib/rancher-gen; } | grep stand-in");
    }
}

#[test]
fn an_interrupted_reboot_never_takes_two_nodes_down_and_is_finished() {
    let site = Site::on(&["n1", "n2"]);
    let mut lab = Lab::new(chosen_program(), &site);
    for (action, moment, fault) in [
        ("reboot", Moment::After, Fault::KilledDeploy),
        ("wait", Moment::Before, Fault::PowerLoss(vec!["n1".into()])),
    ] {
        site.nodes.iter().for_each(|node| drop(lab.cluster.run(node, "touch /run/old")));
        let first = plan(&mut lab, &site, "reboot").tasks[0].node.clone();
        let mut ended = lab.run(&site, "reboot", Some((&Point::new(&first, action, moment), &fault)));
        assert!(ended.fired.is_some() && !ended.is_success, "{}", ended.message);
        // The operator does not wait for the node.
        eventually("a reboot that is not refused", || {
            ended = lab.run(&site, "reboot --if-needed", None);
            ended.plan.as_ref().is_some_and(|plan| plan.result != "refused")
        });
        lab.judge(&site, &ended);
        lab.verdict(&format!("{fault:?} at {action}"));
        assert!(ended.plan.unwrap().tasks.iter().all(|task| task.node != first));
        site.nodes.iter().for_each(|node| drop(lab.cluster.run(node, "[ ! -e /run/old ]")));
    }
}

#[test]
fn a_move_that_0_1_2_left_unfinished_loses_no_write() {
    let [old, new] =
        <[Site; 2]>::from(move_to_first_node()).map(|site| Site { runs_since_a_release: true, ..site });
    let mut lab = Lab::new(released_program("0.1.2"), &old);
    let Accident { point, fault, .. } = power_loss_after_the_copy();
    assert!(lab.run(&new, MOVE, Some((&point, &fault))).fired.is_some());
    eventually("a write to the old database", || {
        let calls =
            lab.client.calls().into_iter().find(|one| (one.service, one.node) == ("db", "n2")).unwrap();
        calls.all.last().unwrap().answer.as_ref().is_some_and(|answer| answer.confirmed.is_some())
    });

    lab.program = chosen_program();
    let ended = lab.run(&new, MOVE, None);
    if ended.plan.as_ref().is_some_and(|plan| plan.result == "refused") {
        lab.judge_running(&old);
    } else {
        lab.judge(&new, &ended);
    }
    lab.verdict("a move that 0.1.2 left unfinished");
}
