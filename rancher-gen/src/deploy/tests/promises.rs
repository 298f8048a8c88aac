//! Broken promises in a plan and in the status, and the notes of the nodes.

use serde_json::{Value, json};

use super::builds::Altered;
use super::identity::{running, shop};
use super::{Options, deploy, options, refusals, run, text};
use crate::deploy::status;
use crate::remote::protocol::NodeRequest;
use crate::remote::protocol::installation::Install;

#[test]
fn a_broken_promise_is_repaired_or_refused() {
    for (kind, refusal, installs, is_healthy) in [
        ("docker", "docker-rules --accept docker-rules", false, false),
        ("mount", "hidden-data --accept hidden-data", false, false),
        ("data", "", true, false),
        ("version", "", true, false),
        ("timer", "", true, false),
        ("memory", "", false, true),
        ("gap", "", false, true),
        ("copy", "", false, true),
        ("record", "", false, true),
    ] {
        let (simulation, version) = (running(&[]), shop(&[]));
        let nodes = Altered(&simulation, |name: &str, _: &dyn NodeRequest, reply: &mut Value| {
            if name == "n-2" {
                reply["problems"] = json!([[kind, "-", "it is broken"]]);
            }
        });
        let plan = run(&nodes, &version, &options()).0.schedule.plan;
        assert_eq!((refusals(&plan).as_str(), plan.changes_nodes()), (refusal, installs), "{kind}");
        assert_eq!(status::ask(&nodes, &version.topology).problems.is_empty(), is_healthy, "{kind}");
    }
}

#[test]
fn a_plan_names_what_it_starts_again() {
    let job = ("services:", "services:\n  purge: {image: 'web:1', placement: n-2, schedule: '0 4 * * *'}");
    for (edits, expected) in [(&[job][..], "web, the schedule of purge"), (&[], "web")] {
        let simulation = running(&[job]);
        let nodes = Altered(&simulation, |name: &str, _: &dyn NodeRequest, reply: &mut Value| {
            if name == "n-2" {
                reply["problems"] = json!([["timer", "rancher-gen-job@purge", "it is stopped"]]);
                reply["health"] = json!([["web", "it ended with exit code 0"]]);
                reply["stopped-by-hand"] = json!(["web"]);
            }
        });
        let dry_run = Options { dry_run: true, ..options() };
        let warnings = run(&nodes, &shop(edits), &dry_run).0.schedule.plan.warnings;
        let warning = format!("n-2 starts again what was stopped there: {expected}");
        assert!(warnings.contains(&warning), "{warnings:?}");
    }
}

#[test]
fn a_server_that_cannot_save_is_not_stopped() {
    for (unsaved, edit, refusal) in [
        (json!(["db"]), ("17.6", "17.7"), "unsaved-data --accept unsaved-data"),
        (json!(["db"]), ("web:1", "web:2"), ""),
        (json!([]), ("17.6", "17.7"), ""),
    ] {
        let simulation = running(&[]);
        let nodes = Altered(&simulation, |name: &str, _: &dyn NodeRequest, reply: &mut Value| {
            if name == "d" {
                reply["health"] = json!([["db", "it refuses writes"]]);
                reply["unsaved"] = unsaved.clone();
            }
        });
        let dry_run = Options { dry_run: true, ..options() };
        assert_eq!(refusals(&run(&nodes, &shop(&[edit]), &dry_run).0.schedule.plan), refusal);
    }
}

#[test]
fn a_replica_may_start_empty_but_not_without_its_disk() {
    let edits = [("after: migrate", "after: migrate, volumes: '/mnt/a/b:/data'")];
    for (mounts, refusal) in [(json!([]), ""), (json!([["/mnt/a/b", "/mnt/a"]]), "data-gone --leave web")] {
        let simulation = running(&edits);
        let nodes = Altered(&simulation, |name: &str, _: &dyn NodeRequest, reply: &mut Value| {
            if name == "n-2" {
                reply["lost-data"] = json!(["/mnt/a/b"]);
                reply["missing-mounts"] = mounts.clone();
            }
        });
        assert_eq!(refusals(&run(&nodes, &shop(&edits), &options()).0.schedule.plan), refusal);
    }
}

#[test]
fn a_skipped_node_is_a_problem_until_the_next_deployment() {
    let (nodes, version) = (running(&[]), shop(&[("after: migrate", "after: migrate, command: [new]")]));
    let skipping = Options { skip: vec!["n-2".to_owned()], interrupt: vec!["web".to_owned()], ..options() };
    assert_eq!(deploy(&nodes, &version, &skipping).0.result, Some(Ok(())));
    let problems = status::ask(&nodes, &version.topology).problems;
    assert!(
        matches!(&problems[..], [only] if only.starts_with("n-2 has missed deployment 2.")),
        "{problems:?}"
    );
    deploy(&nodes, &version, &options());
    assert_eq!(status::ask(&nodes, &version.topology).problems, [""; 0]);
}

#[test]
fn the_firewall_has_to_keep_the_tunnel_open() {
    let rule = "endpoints: {peers: {addresses: 203.0.113.2, traffic-to: 'n:51820/udp'}}\nservices:";
    let refused = "tunnel-closed --accept tunnel-closed";
    for (services, [port, endpoint, allowed], refusal, warns) in [
        ("services:", ["51820", "203.0.113.2", "10.0.1.12/32"], refused, false),
        ("services:", ["51820", "(none)", "10.9.0.1/32,10.0.1.0/24"], refused, false),
        (rule, ["51820", "203.0.113.2", "10.0.1.12/32"], "", false),
        (rule, ["51820", "(none)", "10.0.1.12/32"], "", false),
        (rule, ["51821", "203.0.113.2", "10.0.1.12/32"], refused, false),
        (rule, ["51820", "2001:db8::2", "10.0.1.12/32"], refused, false),
        (rule, ["51820", "198.51.100.7", "10.0.1.200/32"], "", true),
    ] {
        let simulation = running(&[]);
        let nodes = Altered(&simulation, |name: &str, _: &dyn NodeRequest, reply: &mut Value| {
            if name == "n-1" {
                reply["tunnel-peers"] = json!([["wg0", port, endpoint, allowed]]);
            }
        });
        let plan = run(&nodes, &shop(&[("services:", services)]), &options()).0.schedule.plan;
        let has_warning = plan.warnings.iter().any(|warning| warning.contains("WireGuard"));
        assert_eq!((refusals(&plan).as_str(), has_warning), (refusal, warns), "{endpoint} {allowed}");
    }
}

#[test]
fn each_note_of_a_node_is_shown_once() {
    let simulation = running(&[]);
    let nodes = Altered(&simulation, |name: &str, request: &dyn NodeRequest, reply: &mut Value| {
        if name == "n-2" {
            reply["notes"] =
                if request.is::<Install>() { json!(["foreseen", "surprising"]) } else { json!(["foreseen"]) };
        }
    });
    let printed = text(&run(&nodes, &shop(&[("web:1", "web:2")]), &options()).1.plan);
    assert_eq!(
        ["n-2: foreseen", "n-2: surprising"].map(|note| printed.matches(note).count()),
        [1, 1],
        "{printed}"
    );
}
