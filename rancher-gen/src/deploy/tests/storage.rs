//! Deployments that find other backups than their nodes know, and the advice after an interrupted restore.

use serde_json::{Value, json};

use super::builds::Altered;
use super::copies::copy_machine;
use super::identity::{Edits, address, running, shop};
use super::scenarios::with_backups;
use super::{Options, deploy, options, refusals, run, run_request, text};
use crate::deploy::request::{DatabaseCopy, Request};
use crate::deploy::simulation::containers::Simulation;
use crate::deploy::{Advice, AdviceEffect, Restore, status};
use crate::remote::protocol::NodeRequest;
use crate::remote::protocol::backups::ListBackups;

const WITH_BACKUPS: Edits<'_> = &[
    ("services:", "backups: {to: 'sftp:root@box:/srv'}\nservices:"),
    ("placement: d,", "placement: d, backup: '@daily',"),
];

fn backup(cluster: &str, term: u64, number: u64) -> Value {
    json!({"id": format!("{term}-{number}"), "cluster": cluster, "term": term, "number": number, "node": "d", "machine": "m"})
}

#[test]
fn a_first_installation_starts_empty_only_without_backups() {
    let (found, unreadable) =
        (json!({"snapshots": [backup("lost", 1, 1)]}), json!({"unreadable": "no route"}));
    for (list, leave, refusal, advice) in [
        (&json!({}), None, "", "first installation"),
        (&found, None, "has-backups --leave db", "with that data: rancher-gen restore FILE db"),
        (&unreadable, None, "has-backups --leave db", "no route"),
        (&found, Some("db"), "", "first installation"),
        (&unreadable, Some("db"), "", "first installation"),
    ] {
        let simulation = Simulation::default();
        let nodes = Altered(&simulation, |_: &str, request: &dyn NodeRequest, reply: &mut Value| {
            if request.is::<ListBackups>() {
                reply.clone_from(list);
            }
        });
        let options = Options { leave: leave.into_iter().map(str::to_owned).collect(), ..options() };
        let plan = run(&nodes, &shop(WITH_BACKUPS), &options).0.schedule.plan;
        assert!(refusals(&plan) == refusal && text(&plan).contains(advice), "{}", text(&plan));
    }
}

#[test]
fn a_deployment_to_a_reset_server_begins_a_term_above_the_later_backups() {
    // Another cluster has the term 50. The node remembers the first backup of the term 1.
    for (later, can_be_behind, expected) in [
        (None, true, "own:1:-"),
        (Some((1, 2)), true, "own:51:- own:1:1"),
        (Some((70, 1)), true, "own:71:- own:1:-"),
        (Some((70, 1)), false, "own:1:-"),
    ] {
        let (simulation, version) = (running(WITH_BACKUPS), shop(WITH_BACKUPS));
        let cluster = deploy(&simulation, &version, &options()).0.history.cluster.unwrap()[..8].to_owned();
        let mut snapshots = vec![backup(&cluster, 1, 1), backup("drill", 50, 1)];
        snapshots.extend(later.map(|(term, number)| backup(&cluster, term, number)));
        let nodes = Altered(&simulation, |name: &str, request: &dyn NodeRequest, reply: &mut Value| {
            if request.is::<ListBackups>() {
                *reply = json!({"snapshots": snapshots, "last-maker": format!("{cluster}:1:1:d:m")});
            } else if name == "d" {
                reply["retention"] = json!([{"service": "db", "can-be-behind": can_be_behind}]);
            }
        });
        run(&nodes, &version, &options());
        // The second run reads the terms from the nodes, and finds nothing more to do.
        let outcome = run(&nodes, &version, &options()).0;
        assert_eq!(outcome.history.backup_terms["db"].to_string().replace(&cluster, "own"), expected);
        assert_eq!(outcome.schedule.plan.warnings, [""; 0]);
    }
}

#[test]
fn a_copy_that_retires_its_original_finds_the_later_backups() {
    let simulation = running(WITH_BACKUPS);
    let cluster =
        deploy(&simulation, &shop(WITH_BACKUPS), &options()).0.history.cluster.unwrap()[..8].to_owned();
    copy_machine(&simulation, 21, 22);
    let nodes = Altered(&simulation, |name: &str, request: &dyn NodeRequest, reply: &mut Value| {
        if request.is::<ListBackups>() {
            *reply =
                json!({"snapshots": [backup(&cluster, 1, 2)], "last-maker": format!("{cluster}:1:1:d:m")});
        } else if name.starts_with('d') {
            let is_copy = reply["machine"].as_str().is_some_and(|id| id.ends_with("copy"));
            reply["retention"] = json!([{"service": "db", "can-be-behind": is_copy}]);
        }
    });
    let retiring = Options { retire: vec![address(21)], ..options() };
    let plan = run(&nodes, &shop(&[WITH_BACKUPS, &[("1.21", "1.22")]].concat()), &retiring).0.schedule.plan;
    assert!(plan.warnings.concat().contains("older than its backup 1-2"), "{}", text(&plan));
    assert!(plan.resumes_backups);
}

#[test]
fn a_colleague_gets_the_whole_interrupted_command() {
    for (choice, runs, command) in [
        ("undo", false, "restore FILE db --undo"),
        ("4f1c", false, "restore FILE db --backup 4f1c"),
        ("upgrade", false, "deploy FILE --upgrade db"),
        ("4f1c", true, "restore FILE db --backup 4f1c"),
    ] {
        let (simulation, version) = (running(WITH_BACKUPS), shop(WITH_BACKUPS));
        let nodes = Altered(&simulation, |name: &str, _: &dyn NodeRequest, reply: &mut Value| {
            if name == "d" {
                reply["restoring"] = json!(["db"]);
                reply["unfinished-choices"] = json!([["db", choice]]);
                reply["health"] = json!([["db", if runs { None } else { Some("it is stopped") }]]);
            }
        });
        let of_refusal = run(&nodes, &version, &options()).0.schedule.plan.obstacles.remove(0).advice;
        for advice in [of_refusal, status::ask(&nodes, &version.topology).advice] {
            let position = advice.iter().position(|advice| advice.to_string().ends_with(command));
            // The restore of a running service is a decision, and never the first advice.
            assert!(position.is_some_and(|position| (position > 0) == runs), "{advice:#?}");
            assert_ne!(advice[0].effect, AdviceEffect::Discards);
        }
    }
}

#[test]
fn a_healthy_cluster_gets_its_interrupted_deployment_with_the_secrets() {
    // These simulated nodes report no jobs.
    let without_job = [("  migrate:", "  # migrate:"), (", after: migrate", "")];
    let (simulation, version) = (Simulation::default(), shop(&without_job));
    let secrets_files = vec!["live.env".into(), "/dev/fd/63".into()];
    deploy(&simulation, &version, &Options { secrets_files, ..options() });
    let nodes = Altered(&simulation, |_: &str, _: &dyn NodeRequest, reply: &mut Value| {
        let mut history: Value = serde_json::from_str(reply["history"].as_str().unwrap()).unwrap();
        history["is_unfinished"] = json!(true);
        history["deployments"][0]["result"] = json!("unfinished");
        reply["history"] = json!(history.to_string());
    });
    let status = status::ask(&nodes, &version.topology);
    assert!(status.is_healthy(), "{status:#?}");
    assert_eq!(
        status.advice[0].to_string(),
        "To finish the last deployment: rancher-gen deploy FILE --secrets live.env --secrets SECRETS"
    );
}

#[test]
fn an_interrupted_undo_is_not_taken_for_a_new_version() {
    let simulation = running(WITH_BACKUPS);
    let nodes = Altered(&simulation, |_: &str, _: &dyn NodeRequest, reply: &mut Value| {
        reply["unfinished-choices"] = json!([["db", "undo"]]);
    });
    let earlier = shop(&[WITH_BACKUPS, &[("17.6", "15.14")]].concat());
    let printed = text(&run(&nodes, &earlier, &options()).0.schedule.plan);
    assert!(printed.contains("restore FILE db --undo") && !printed.contains("--upgrade"), "{printed}");
}

#[test]
fn a_copy_beside_the_service_takes_the_newest_or_the_named_backup_and_stops_nothing() {
    let (simulation, version) = (running(WITH_BACKUPS), shop(WITH_BACKUPS));
    let nodes = with_backups(&simulation);
    for (named, refusal, actions) in [
        (None, "", ["start-copy"].as_slice()),
        (Some("4f1c9a2e"), "", &["start-copy"]),
        (Some("4f1c"), "backup-choice", &[]),
    ] {
        let copy = DatabaseCopy { backup: named.map(str::to_owned), ..DatabaseCopy::new("db", None) };
        let plan = run_request(&nodes, &version, &Request::StartCopy(copy), &options()).0.schedule.plan;
        assert_eq!(refusals(&plan), refusal, "{}", text(&plan));
        assert_eq!(plan.tasks.iter().map(|task| task.action.to_string()).collect::<Vec<_>>(), actions);
    }
}

#[test]
fn the_history_has_the_choice_of_a_restore_whose_node_has_lost_it() {
    let (simulation, version) = (running(WITH_BACKUPS), shop(WITH_BACKUPS));
    let restore = Request::Restore(Restore::new(["db"]));
    assert_eq!(
        super::run_request(&with_backups(&simulation), &version, &restore, &options()).0.history.last_choices
            ["db"],
        "4f1c9a2e"
    );

    let nodes = Altered(&simulation, |_: &str, _: &dyn NodeRequest, reply: &mut Value| {
        let Some(text) = reply["history"].as_str() else { return };
        let mut history: Value = serde_json::from_str(text).unwrap();
        history["is_unfinished"] = json!(true);
        history["deployments"][0]["result"] = json!("unfinished");
        history["last_choices"]["db"] = json!("at:first:1798282800000000");
        reply["history"] = json!(history.to_string());
        reply["restoring"] = json!(["db"]);
    });
    let of_refusals = |request: &Request| -> Vec<Advice> {
        let obstacles = super::run_request(&nodes, &version, request, &options()).0.schedule.plan.obstacles;
        obstacles.into_iter().flat_map(|obstacle| obstacle.advice).collect()
    };
    for advice in
        [status::ask(&nodes, &version.topology).advice, of_refusals(&Request::Deploy), of_refusals(&restore)]
    {
        let lines = advice.iter().map(ToString::to_string);
        let restores: Vec<String> = lines.filter(|line| line.contains("rancher-gen restore")).collect();
        let has_time = |line: &String| line.contains("--at '2026-12-26 11:00:00 UTC' --backup first");
        assert!(!restores.is_empty() && restores.iter().all(has_time), "{advice:#?}");
    }
}
