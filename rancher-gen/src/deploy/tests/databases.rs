//! The members of a database with `placement`, and its major version.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use serde_json::Value;

use super::{Options, Version, options, run, run_request, text, version_of};
use crate::deploy::request::{Promotion, Request, Restore, Source};
use crate::deploy::simulation::machines::Machines;
use crate::deploy::survey::healthy;
use crate::deploy::tests::edit::Edit as _;
use crate::deploy::{Plan, plan};
use crate::remote::protocol::failure::Problem;
use crate::remote::protocol::installation::Install;
use crate::remote::protocol::members::ChangeMembers;
use crate::remote::protocol::{NodeRequest, Remarks};
use crate::remote::{Host, IN_ORDER, Nodes};

const DATABASE: &str = "databases: {db: {engine: postgres-17, placement: all, backup: '@daily', allow: {database-package: It is there}}}";

/// Each digit of `nodes` is one node.
fn file(nodes: &str, entry: &str) -> Version {
    let hosts: Vec<String> = nodes
        .chars()
        .map(|digit| format!("s{digit}: {{address: 203.0.113.{digit}, mesh-address: 10.0.0.{digit}}}"))
        .collect();
    version_of(format!(
        "name: shop\nmesh: {{kind: wireguard, cidr: 10.0.0.0/24}}\nnodes:\n  all: {{os: debian-13, engine: docker-29, hosts: {{{}}}}}\nbackups: {{to: 's3://shop-backups'}}\n{entry}\n",
        hosts.join(", ")
    ))
}

fn running(nodes: &str, dead: &str) -> Machines {
    let machines = Machines::default();
    // The member that is installed first leads, so the order must not depend on threads.
    IN_ORDER.set(true);
    let (outcome, _) = run(&machines, &file(nodes, DATABASE), &options());
    IN_ORDER.set(false);
    assert_eq!(outcome.result, Some(Ok(())), "{}", refusals(&outcome.schedule.plan));
    dead.chars().for_each(|digit| machines.switch_off(&format!("s{digit}")));
    machines
}

/// Returns the node and the verb of each change of members.
fn changes(plan: &Plan) -> String {
    let tasks = plan.tasks.iter().filter(|task| task.action == "members");
    let words = tasks.map(|task| format!("{} {}", task.node, task.description.split(' ').next().unwrap()));
    words.collect::<Vec<_>>().join(", ")
}

#[test]
fn members_leave_first_and_join_one_at_a_time() {
    for (before, dead, after, expected) in [
        ("123", "", "321", ""),
        ("123", "1", "234", "s2 shares, s2 removes, s4 becomes, s4 gets"),
        ("123", "", "234", "s2 shares, s1 switches, s2 removes, s4 becomes, s4 gets"),
        ("123", "", "12345", "s1 shares, s4 becomes, s4 gets, s5 becomes, s5 gets"),
        ("1234", "", "123", "s4 switches, s1 removes"),
    ] {
        let (machines, version) = (running(before, dead), file(after, DATABASE));
        let (outcome, _) = run(&machines, &version, &Options { at_once: 3, ..options() });
        let planned = &outcome.schedule.plan;
        assert_eq!(outcome.result, Some(Ok(())), "{after}: {}", refusals(planned));
        assert_eq!(changes(planned), expected, "{}", text(planned));
        assert!(!text(planned).contains("own tool"), "{}", text(planned));
        assert_eq!(changes(&run(&machines, &version, &options()).0.schedule.plan), "");
        if dead.is_empty() {
            assert_eq!(changes(&plan(&file(before, DATABASE), &version, &options())), expected);
        }
    }
}

#[test]
fn no_option_endangers_the_majority() {
    for (dead, after, skipped, reason) in [
        ("12", "345", "", "db-etcd has no majority that could accept s4, s5"),
        ("123", "345", "s3", "db-etcd has no majority that could accept s4, s5"),
        ("3", "234", "s3", "db-etcd would lose its majority with a healthy member, because it is down on s3"),
    ] {
        let both = vec!["db".to_owned(), "db-etcd".to_owned()];
        let skip = skipped.split_whitespace().map(str::to_owned).collect();
        let options = Options { skip, leave: both.clone(), interrupt: both, ..options() };
        let refused = refusals(&run(&running("123", dead), &file(after, DATABASE), &options).0.schedule.plan);
        assert!(refused.contains(reason), "{dead}: {refused}");
    }
}

#[test]
fn the_last_member_rebuilds_the_cluster_only_with_consent_to_each_risk() {
    let (machines, version) = (running("123", "12"), file("345", DATABASE));
    let accepting = |ids: &[&str]| {
        let accept = ids.iter().map(|id| (*id).to_owned()).collect();
        run(&machines, &version, &Options { accept, ..options() }).0
    };
    // A simulated member has no record of the confirmed writes.
    for ids in [&[][..], &["lost-majority"], &["lost-writes"]] {
        let refused = refusals(&accepting(ids).schedule.plan);
        assert!(
            refused.contains("It is not known whether s3 has all confirmed writes"),
            "{ids:?}: {refused}"
        );
    }
    let outcome = accepting(&["lost-majority", "lost-writes"]);
    assert_eq!(outcome.result, Some(Ok(())), "{}", refusals(&outcome.schedule.plan));
    assert_eq!(
        changes(&outcome.schedule.plan),
        "s3 shares, s3 founds, s4 becomes, s4 gets, s5 becomes, s5 gets"
    );
    assert_eq!(changes(&accepting(&[]).schedule.plan), "");
}

#[test]
fn promote_moves_the_lead_to_a_member_that_follows() {
    for (dead, node, expected) in
        [("", None, "s3"), ("", Some("s1"), "s1"), ("", Some("s2"), ""), ("23", Some("s1"), "no majority")]
    {
        let promotion = Promotion { node: node.map(str::to_owned), ..Promotion::new("db") };
        let request = Request::Promote(promotion);
        let options = Options { skip: dead.chars().map(|digit| format!("s{digit}")).collect(), ..options() };
        let planned =
            run_request(&running("123", dead), &file("123", DATABASE), &request, &options).0.schedule.plan;
        let nodes: String = planned.tasks.iter().map(|task| task.node.as_str()).collect();
        let refused = refusals(&planned);
        assert!(
            if refused.is_empty() { nodes == expected } else { refused.contains(expected) },
            "{node:?}: {planned}"
        );
        assert_eq!(refused.is_empty(), dead.is_empty(), "{refused}");
    }
}

#[test]
fn a_mistyped_address_is_no_reason_to_skip_its_node() {
    let version = edited(&file("123", DATABASE), "203.0.113.2", "203.0.113.22");
    let machines = running("123", "");
    let nodes = SilentAddress { machines: &machines, address: "203.0.113.22" };
    let refused = refusals(&run(&nodes, &version, &options()).0.schedule.plan);
    assert!(refused.contains("It still runs at 203.0.113.2") && !refused.contains("--skip"), "{refused}");
}

struct SilentAddress<'a> {
    machines: &'a Machines,
    address: &'a str,
}

impl Nodes for SilentAddress<'_> {
    fn send(&self, host: &Host, request: &dyn NodeRequest, on_line: &dyn Fn(&str)) -> Result<Value, Problem> {
        if host.address.to_string() == self.address {
            return Err(Problem::Unreachable("no route to host".to_owned()));
        }
        self.machines.send(host, request, on_line)
    }

    fn copy(&self, from: &Host, to: &Host, folder: &str) -> Result<Remarks, Problem> {
        self.machines.copy(from, to, folder)
    }
}

#[test]
fn the_only_member_with_the_newest_data_cannot_leave() {
    let (machines, version) = (running("123", ""), file("234", DATABASE));
    for node in version.topology.node_ids().take(2) {
        let stop = ChangeMembers::Stop("db".to_owned());
        assert!(machines.send(&Host::of(&version.topology, node), &stop, &|_| {}).is_ok());
    }
    let refused = refusals(&run(&machines, &version, &options()).0.schedule.plan);
    assert!(refused.contains("only s1 may have the newest data"), "{refused}");
}

/// Returns a version with one edit of its text.
fn edited(version: &Version, old: &str, new: &str) -> Version {
    version_of(version.record.topology.edited(old, new))
}

#[test]
fn a_member_leaves_after_the_tunnel_of_its_successor_works_unless_that_takes_its_address() {
    for (address, expected) in [("10.0.0.4", "mesh"), ("10.0.0.1", "members")] {
        let new = edited(&file("234", DATABASE), "10.0.0.4", address);
        let planned = plan(&file("123", DATABASE), &new, &options());
        let first = planned.tasks.iter().find(|task| ["mesh", "members"].contains(&task.action));
        assert_eq!(first.unwrap().action, expected, "{planned}");
    }
}

#[test]
fn a_member_cannot_take_the_name_of_another() {
    for (old, new, is_refused) in [("s2:", "s1:", true), ("s4:", "s1:", false)] {
        let refused =
            refusals(&plan(&file("123", DATABASE), &edited(&file("234", DATABASE), old, new), &options()));
        assert_eq!(refused.contains("would get the name of the member s1"), is_refused, "{refused}");
    }
}

#[test]
fn only_a_change_of_the_database_can_switch_over() {
    let entries = format!("{DATABASE}\nservices: {{worker: {{image: 'worker:1', traffic-to: db}}}}");
    let old = file("123", &entries);
    for (new, expected) in [
        (edited(&old, "worker:1", "worker:2"), false),
        (edited(&old, "all, backup", "all, settings: {max_connections: 150}, backup"), true),
        (file("234", &entries), true),
    ] {
        let machines = Machines::default();
        run(&machines, &old, &options());
        let schedule = run(&machines, &new, &options()).0.schedule;
        assert_eq!(schedule.can_switch_over(&new.topology), expected, "{}", schedule.plan);
    }
}

/// The reply to one change of a node is lost.
struct Interrupted<'a> {
    machines: &'a Machines,
    changes_left: AtomicUsize,
}

impl Nodes for Interrupted<'_> {
    fn send(&self, host: &Host, request: &dyn NodeRequest, on_line: &dyn Fn(&str)) -> Result<Value, Problem> {
        let reply = self.machines.send(host, request, on_line);
        let is_change = request.is::<ChangeMembers>() || request.is::<Install>();
        if is_change && self.changes_left.fetch_sub(1, Ordering::Relaxed) == 0 {
            return Err(Problem::Unreachable("the connection is lost".to_owned()));
        }
        reply
    }

    fn copy(&self, from: &Host, to: &Host, folder: &str) -> Result<Remarks, Problem> {
        self.machines.copy(from, to, folder)
    }
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn a_replacement_continues_after_each_interruption() {
    let version = file("234", DATABASE);
    let mut rests = Vec::new();
    for point in 0..7 {
        let machines = running("123", "1");
        let nodes = Interrupted { machines: &machines, changes_left: point.into() };
        assert!(run(&nodes, &version, &options()).0.result.unwrap().is_err());
        let (outcome, _) = run(&machines, &version, &options());
        assert_eq!(outcome.result, Some(Ok(())), "{point}: {}", refusals(&outcome.schedule.plan));
        rests.push(changes(&outcome.schedule.plan));
        assert_eq!(changes(&run(&machines, &version, &options()).0.schedule.plan), "");
    }
    rests.dedup();
    assert_eq!(rests, ["s4 becomes, s4 gets", "s4 gets", ""]);
}

fn plan_upgrade(old: &Version, new: &Version) -> Plan {
    let files = old.tree.iter().map(|(path, file)| (path.to_string(), Arc::clone(&file.contents)));
    let survey = &healthy::survey(&old.topology, &files.collect(), new);
    let request = &Request::Restore(Restore {
        services: vec!["db".to_owned()],
        backups: Vec::new(),
        source: Source::LastDump,
    });
    plan::make(plan::PlanInput {
        topology: &new.topology,
        record: &new.record,
        request,
        options: &options(),
        survey,
    })
    .plan
}

#[test]
fn another_major_version_or_a_former_container_needs_the_upgrade() {
    let container = "services: {db: {image: 'postgres:17.6', product: postgresql, placement: s2, backup: '@daily', \
                     volumes: 'db:/var/lib/postgresql/data', environment: {POSTGRES_PASSWORD: {secret: DB_PASSWORD}}}}";
    for (old, source) in
        [(container, "s2"), (&DATABASE.edited("-17", "-16"), "s1"), (&DATABASE.edited("-17", "-18"), "s1")]
    {
        let (old, new) = (file("123", old), file("123", DATABASE));
        let refused = refusals(&plan(&old, &new, &options()));
        assert!(refused.contains("--upgrade db"), "{refused}");
        let upgrade = plan_upgrade(&old, &new);
        assert_eq!(refusals(&upgrade), "");
        let loads = upgrade.tasks.iter().filter(|task| task.description.contains("loads that dump"));
        assert_eq!(loads.map(|task| task.node.as_str()).collect::<Vec<_>>(), [source], "{upgrade}");
    }
}

#[test]
fn the_plan_has_the_commands_for_other_products() {
    let consul = "services: {store: {product: consul, product-role: server, unit: consul, placement: all}, \
                  files: {image: 'files:1', placement: s2, volumes: 'files:/data', backup: {schedule: '@daily', copy: running}}}";
    let planned = text(&plan(&file("123", consul), &file("234", consul), &options()));
    assert!(
        planned.contains("To remove s1: `consul operator raft remove-peer -address=10.0.0.1:8300`"),
        "{planned}"
    );
    assert!(planned.contains("To add s4: `consul join 10.0.0.4`"), "{planned}");
}

#[test]
fn an_upgrade_is_refused_if_a_client_could_write_after_the_last_dump() {
    let worker = "services: {worker: {image: 'worker:1', placement: s1, traffic-to: db}}";
    let office = "endpoints: {office: {addresses: 198.51.100.0/24, traffic-to: db}}";
    for (before, after, reason) in [
        (worker, worker, ""),
        (worker, "", "would not stop each worker"),
        (worker, &worker.edited("s1", "s2"), "would not stop each worker"),
        (office, "", "Clients outside the file's services"),
    ] {
        let old = file("123", &format!("{}\n{before}", DATABASE.edited("-17", "-16")));
        let new = file("123", &format!("{DATABASE}\n{after}"));
        let refused = refusals(&plan_upgrade(&old, &new));
        assert!(refused.contains(reason) && refused.is_empty() == reason.is_empty(), "{after}: {refused}");
    }
}

/// Returns the obstacles with their reasons.
fn refusals(plan: &Plan) -> String {
    plan.obstacles.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")
}

#[test]
fn patroni_under_services_can_switch_over_too() {
    let patroni = "services: {db: {product: patroni, unit: patroni, placement: all, backup: '@daily', environment: {TZ: UTC}}}";
    let old = file("123", patroni);
    let new = edited(&old, "TZ: UTC", "TZ: CET");
    let machines = Machines::default();
    run(&machines, &old, &options());
    let schedule = run(&machines, &new, &options()).0.schedule;
    assert!(schedule.can_switch_over(&new.topology), "{}", schedule.plan);
}
