//! Typical commands with their whole plan and each call of a node, compared with the files in `tests/data/transcripts/`.

use std::fmt::Write as _;
use std::path::Path;

use serde_json::{Value, json};

use super::builds::Altered;
use super::identity::{address, running, shop};
use super::kubernetes::{Canned, TOPOLOGY};
use super::transcript::{run_request_with_scripts, run_with_scripts};
use super::{Options, Outcome, Report, Request, Version, balanced, deploy, options, rollback_to, version_of};
use crate::deploy::rollback::Earlier;
use crate::deploy::simulation::containers::Simulation;
use crate::deploy::tests::edit::Edit as _;
use crate::deploy::{Maintenance, Operation, Reboot, Restore};
use crate::remote::protocol::NodeRequest;
use crate::remote::protocol::acme::OrderDueCertificates;
use crate::remote::protocol::backups::{ListBackups, RestoreAction};
use crate::remote::protocol::maintenance::CheckBoot;
use crate::remote::{Nodes, locked};

pub(super) const WITH_BACKUPS: [(&str, &str); 4] = [
    ("services:", "backups: {to: /backups}\nservices:"),
    ("placement: d,", "placement: d, backup: '@daily',"),
    ("after: migrate", "after: migrate, traffic-to: db"),
    (
        "  web:",
        "  wiki: {image: 'wiki:1', placement: n-2, volumes: 'pages:/pages', backup: {schedule: '@daily', copy: stopped}}\n  web:",
    ),
];

const WITH_DOMAIN: &str = "name: site
acme: https://ca.test/dir
nodes: {n: {os: debian-13, engine: docker-29, hosts: {a: 10.0.0.2, b: 10.0.0.3}}}
services: {app: {image: 'app:1', domain: app.test, listen: 3000, update: start-first, health: {probe: {http: {port: 3000, path: /}}}}}
";

/// Shortens a script to the options of `install.sh` that differ between its calls.
fn short_call(line: &str) -> String {
    if let Some(input) = line.strip_prefix("  < ") {
        return format!("  < {}", input.split(" {").next().unwrap_or_default());
    }
    let (node, script) = line.split_once("$ ").unwrap();
    let Some((_, options)) = script.split_once("/secrets.env ") else { return format!("{node}: probe.sh") };
    let options = options.split(';').next().unwrap_or_default();
    let options = options
        .replace("--holder HOLDER ", "")
        .replace("--lease 60 --progress ", "")
        .replace(" --result", "");
    format!("{node}: {}", if options == "--result" { "(installs)" } else { &options })
}

fn check(name: &str, nodes: &dyn Nodes, version: &Version, options: &Options) {
    compare(name, run_with_scripts(nodes, version, options));
}

fn check_request(name: &str, nodes: &dyn Nodes, version: &Version, request: &Request, options: &Options) {
    compare(name, run_request_with_scripts(nodes, version, request, options));
}

fn compare(name: &str, (mut outcome, report, scripts): (Outcome, Report, String)) {
    outcome.schedule.plan.last_deployment = None;
    let mut text = format!("# The plan\n\n{}# The calls\n\n", outcome.schedule.plan);
    for line in scripts.lines() {
        let _ = writeln!(text, "{}", short_call(line));
    }
    let _ = writeln!(text, "\n# The result\n\n{:?}", report.result);
    for line in report.errors.iter().chain(&report.lasting) {
        let _ = writeln!(text, "{line}");
    }
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("../tests/data/transcripts/{name}.txt"));
    if std::env::var_os("UPDATE").is_some() {
        std::fs::write(&path, &text).unwrap();
    }
    let expected = std::fs::read_to_string(&path).unwrap_or_default();
    let difference = similar::TextDiff::from_lines(&expected, &text).unified_diff().to_string();
    assert!(
        expected == text,
        "{name} has changed. If that is intended, run this with UPDATE=1\n{difference}"
    );
}

fn behind_haproxy() -> Simulation {
    let nodes = Simulation::default();
    deploy(&nodes, &version_of(balanced::SITE.to_owned()), &options());
    nodes
}

/// Returns nodes that have one backup of each service, and load it.
pub(super) fn with_backups(nodes: &Simulation) -> impl Nodes {
    Altered(nodes, |_: &str, request: &dyn NodeRequest, reply: &mut Value| {
        if request.is::<ListBackups>() || request.is::<RestoreAction>() {
            reply["snapshots"] =
                json!([{"time": 1_798_282_800, "id": "4f1c9a2e", "data": "a1", "bytes": 52_000}]);
            reply["changed"] = json!(true);
        }
    })
}

#[test]
fn a_first_installation() {
    check("first-installation", &Simulation::default(), &shop(&[]), &options());
}

#[test]
fn a_release_with_a_migration() {
    check("release-with-migration", &running(&[]), &shop(&[("web:1", "web:2")]), &options());
}

#[test]
fn a_release_behind_haproxy() {
    let version = version_of(balanced::SITE.edited("app:1", "app:2"));
    check("release-behind-haproxy", &behind_haproxy(), &version, &options());
}

#[test]
fn a_release_with_stand_ins_and_missing_certificates() {
    let nodes = Simulation::default();
    deploy(&nodes, &version_of(WITH_DOMAIN.to_owned()), &options());
    let nodes = Altered(&nodes, |_: &str, request: &dyn NodeRequest, reply: &mut Value| {
        if request.is::<OrderDueCertificates>() {
            reply["domains"] = json!([["app.test", "valid", "", ""]]);
        }
    });
    check("release-with-certificates", &nodes, &version_of(WITH_DOMAIN.edited("app:1", "app:2")), &options());
}

#[test]
fn a_move_of_data() {
    let (nodes, version) = (running(&[]), shop(&[("placement: d", "placement: n-2")]));
    check("move-refused", &nodes, &version, &options());
    check("move", &nodes, &version, &Options { moves: vec!["db".to_owned()], ..options() });
}

#[test]
fn a_failure_and_its_rollback() {
    let (nodes, version) = (running(&[]), shop(&[("web:1", "web:2")]));
    locked(&nodes.0).fails_after = Some(7);
    check("failure", &nodes, &version, &options());
    locked(&nodes.0).fails_after = None;
    let survey = super::run(&nodes, &version, &Options { dry_run: true, ..options() }).0.survey;
    let earlier =
        Earlier::choose(&version.topology, &survey.machines, &survey.history, None, None, &version.templates);
    let earlier = earlier.unwrap();
    check_request(
        "rollback",
        &nodes,
        &earlier.version,
        &rollback_to(&earlier),
        &Earlier::options(&options()),
    );
}

#[test]
fn a_restore() {
    let (nodes, version) = (running(&WITH_BACKUPS), shop(&WITH_BACKUPS));
    let restoring = |names: &str| Request::Restore(Restore::new(names.split(' ')));
    check_request("restore", &with_backups(&nodes), &version, &restoring("db wiki"), &options());
    locked(&nodes.0).nodes.remove(&address(21));
    check_request(
        "restore-on-an-empty-machine",
        &with_backups(&nodes),
        &version,
        &restoring("db"),
        &options(),
    );
}

#[test]
fn maintenance_behind_haproxy() {
    let (nodes, version) = (behind_haproxy(), version_of(balanced::SITE.to_owned()));
    let booting = Altered(&nodes, |_: &str, request: &dyn NodeRequest, reply: &mut Value| {
        if request.is::<CheckBoot>() {
            reply["changed"] = json!(true);
        }
    });
    let with = |work| Request::from_maintenance(&work);
    let reboot = Reboot { nodes: vec!["n-1".to_owned()], upgrade: true, ..Reboot::default() };
    check_request("reboot", &booting, &version, &with(Maintenance::Reboot(reboot)), &options());
    check_request("restart", &nodes, &version, &with(Maintenance::Restart("app".to_owned())), &options());
    check_request("uninstall", &nodes, &version, &with(Maintenance::Uninstall), &options());
}

#[test]
fn kubernetes() {
    let version = version_of(TOPOLOGY.to_owned());
    check("kubernetes-upgrade", &Canned::new("old+charts old old old"), &version, &options());
    check("kubernetes-node-leaves", &Canned::new("ok ok rules empty+new ok"), &version, &options());
    let restore = Request::Kubernetes { operation: Operation::Restore("old".to_owned()) };
    check_request("kubernetes-restore", &Canned::new("ok snapshot ok ok"), &version, &restore, &options());
}
