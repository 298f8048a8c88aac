//! Edits after which an update cannot reach a node, or does not fit its machine.

use rancher_topology::change::resources::{Cause, Resource, ResourceChanges};
use rancher_topology::fix::Editor;
use rancher_topology::{load, validate};

use super::says;
use crate::support::edit::Edit as _;
use crate::support::fixtures::vpc::{ANSIBLE, Edit, NO_BASTION, SESSIONS, edited};

const MOVED: Edit<'_> = ("10.20.1.10", "10.20.1.11");

const OFFICE: Edit<'_> = ("203.0.113.0/24", "198.51.100.0/24");

fn locked_out(old: &[Edit<'_>], new: &[Edit<'_>]) -> String {
    let [old, new] = [old, new].map(|edits| load(&edited(&[&[ANSIBLE], edits].concat())).unwrap());
    let found = ResourceChanges::between(&old, &new);
    let names = found.changes.iter().filter_map(|change| match (&change.resource, &change.cause) {
        (Resource::Node(name), Cause::LockedOut(_)) => Some(name.node.as_str()),
        _ => None,
    });
    let names = names.collect::<Vec<_>>().join(" ");
    assert_eq!(found.needs_preparation(), !names.is_empty(), "{found:?}");
    names
}

#[test]
fn allowing_both_sources_for_one_update_avoids_the_lockout() {
    let next =
        ("\nservices:", "\nendpoints: {next: {addresses: 10.20.1.11, traffic-to: 'web:22'}}\nservices:");
    let offices = (OFFICE.0, "[203.0.113.0/24, 198.51.100.0/24]");
    for (edit, both, nodes) in [(MOVED, next, "web-1 web-2"), (OFFICE, offices, "gate")] {
        assert_eq!(locked_out(&[], &[edit]), nodes);
        assert_eq!(locked_out(&[], &[both]), "");
        assert_eq!(locked_out(&[both], &[edit]), "");
    }
}

#[test]
fn only_ways_that_administrators_can_use_count() {
    assert_eq!(locked_out(&[], &[("113.0/24", "113.0/25")]), "");
    assert_eq!(locked_out(&[], &[("22/tcp", "80/tcp")]), "gate");
    for rule in
        ["inbound: [{port: any, from: self}, ", "inbound: [{port: 22, from: [10.20.0.0/16, '::/0']}, "]
    {
        let inner = ("inbound: [", rule);
        assert_eq!(locked_out(&[inner], &[inner, OFFICE]), "gate");
        assert_eq!(locked_out(&[NO_BASTION, inner], &[NO_BASTION, inner, OFFICE]), "gate");
    }
    let jump = ("bastion: true", "traffic-to: 'web:22'");
    assert_eq!(locked_out(&[jump], &[jump, MOVED]), "web-1 web-2");
    assert_eq!(locked_out(&[SESSIONS], &[SESSIONS, NO_BASTION]), "");
    assert_eq!(locked_out(&[], &[SESSIONS, NO_BASTION]), "web-1 web-2");
    assert_eq!(locked_out(&[SESSIONS, NO_BASTION], &[SESSIONS]), "web-1 web-2");
}

#[test]
fn a_lockout_comes_first() {
    let first = "the apply locks the playbook out of these nodes: web-1, web-2";
    let plan = says(&[ANSIBLE, MOVED], "plan old new", &format!("TERRAFORM APPLY {first}"));
    assert!(plan.out.contains("# STOP"), "{}", plan.out);
    says(&[ANSIBLE, MOVED], "diff old new", first);
    assert!(!says(&[OFFICE], "plan old new", "update.py").out.contains("STOP"));
}

#[test]
fn nodes_are_replaced_once_before_they_get_files_for_another_system() {
    let edit = ("    os: debian-13", "    os: rocky-9\n    instance-type: m6i.4xlarge");
    let plan = says(&[edit], "plan old new", "# STOP").out;
    let applies: Vec<&str> = plan.lines().filter(|line| line.contains("-target=")).collect();
    assert_eq!(applies.len(), 2, "{plan}");
    assert!(applies[1].contains("apply -replace='aws_instance.web[\"web-2\"]'"), "{plan}");
}

#[test]
fn advice_about_ssh_keeps_the_derived_rules() {
    let text = "\
name: lab
network: {name: lan, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}
nodes:
  web: {first-address: 10.0.1.10, os: debian-13, engine: none}
  db: {first-address: 10.0.1.20, os: debian-13, engine: none}
services:
  administrators: {unit: app, placement: web, traffic-to: store}
  store: {unit: store, placement: db, listen: [7000, 7100]}
";
    let fix = validate(text).findings.remove(0).fix.unwrap();
    let fixed = Editor::new(text).unwrap().apply(&[&fix]).unwrap();
    assert!(validate(&fixed).findings.is_empty() && !fixed.contains("groups"), "{fixed}");

    let grouped = text.edited("none}", "none, groups: ssh}")
        + "security-groups: {ssh: {inbound: [{port: 22, from: 10.0.9.0/24}]}}\n";
    let help = validate(&grouped).findings.remove(0).help.unwrap();
    let endpoints = help.rsplit('`').nth(1).unwrap();
    assert!(endpoints.contains("10.0.9.0/24"), "{help}");
    assert!(validate(&format!("{text}{endpoints}\n")).findings.is_empty(), "{help}");
}
