//! Machines with a copy of a node's disk.

use super::identity::{address, running, shop};
use super::{Options, Version, deploy, options, refusals, version_of};
use crate::deploy::AdviceEffect;
use crate::deploy::simulation::containers::Simulation;
use crate::remote::locked;

const HEARTBEAT: &str = "alerts: {webhook: {secret: HOOK}, heartbeat: {secret: BEAT}}";

fn club(end: u8, more: &str) -> Version {
    version_of(format!(
        "name: club\nnodes: {{app: {{os: debian-13, engine: docker-29, hosts: {{n: {}}}}}}}\n\
         services: {{web: {{image: 'web:1', volumes: 'uploads:/uploads'}}}}\n{more}",
        address(end)
    ))
}

pub(super) fn copy_machine(nodes: &Simulation, from: u8, to: u8) {
    let mut copy = locked(&nodes.0).nodes[&address(from)].clone();
    copy.machine.push_str("copy");
    locked(&nodes.0).nodes.insert(address(to), copy);
}

fn club_with_copy(more: &str) -> Simulation {
    let nodes = Simulation::default();
    deploy(&nodes, &club(11, more), &options());
    copy_machine(&nodes, 11, 12);
    nodes
}

fn adopting(names: &[&str]) -> Options {
    Options { adopt: names.iter().map(ToString::to_string).collect(), ..options() }
}

#[test]
fn adopted_copies_become_a_cluster_that_only_looks_at_its_original() {
    let nodes = running(&[]);
    let original = deploy(&nodes, &shop(&[]), &options()).0.history;
    for (from, to) in [(11, 31), (21, 41)] {
        copy_machine(&nodes, from, to);
    }
    let before = locked(&nodes.0).nodes.clone();
    let spare = shop(&[("1.11", "1.31"), ("1.21", "1.41")]);
    let (outcome, text) = deploy(&nodes, &spare, &adopting(&["n-1", "d"]));
    assert!(outcome.result == Some(Ok(())) && text.contains("a separate cluster"), "{text}");
    assert_ne!(outcome.history.cluster, original.cluster);
    assert_eq!(outcome.history.healthy().count(), 1);

    assert!(!deploy(&nodes, &spare, &options()).0.schedule.plan.changes_nodes());
    for end in [11, 12, 21] {
        let (old, new) = (&before[&address(end)], &locked(&nodes.0).nodes[&address(end)]);
        assert_eq!(
            (&new.records, new.containers.len(), new.calls),
            (&old.records, old.containers.len(), old.calls + 1)
        );
    }
}

#[test]
fn only_its_address_retires_an_original() {
    let nodes = running(&[]);
    copy_machine(&nodes, 21, 22);
    let plan = deploy(&nodes, &shop(&[("1.21", "1.22")]), &adopting(&["d"])).0.schedule.plan;
    assert_eq!(refusals(&plan), "original-runs --retire 10.0.1.21");
    assert_eq!(plan.obstacles[0].advice[0].effect, AdviceEffect::Looks);

    // This file lacks the node at 12 too.
    copy_machine(&nodes, 11, 31);
    let only_copies = shop(&[("1.11", "1.31"), ("1.21", "1.22")]);
    let retiring = Options { retire: vec![address(11), address(21)], ..options() };
    let plan = deploy(&nodes, &only_copies, &retiring).0.schedule.plan;
    assert_eq!(refusals(&plan), "original-runs --retire 10.0.1.12");

    for (retired, is_removed) in [(11, true), (13, false)] {
        let nodes = club_with_copy("");
        let (outcome, text) =
            deploy(&nodes, &club(12, ""), &Options { retire: vec![address(retired)], ..options() });
        assert_eq!(outcome.result == Some(Ok(())), is_removed, "{text}");
        assert_eq!(locked(&nodes.0).nodes[&address(11)].containers.is_empty(), is_removed, "{text}");
        assert!(outcome.history.healthy().all(|version| !version.topology.contains("10.0.1.11")));
    }
}

#[test]
fn a_copy_gets_the_heartbeat_only_of_a_dead_original() {
    for (alerts, is_dead, expected) in [
        (HEARTBEAT, false, "shared-heartbeat"),
        (HEARTBEAT, true, ""),
        (&HEARTBEAT.replace("BEAT", "OTHER"), false, ""),
        ("", false, ""),
    ] {
        let nodes = club_with_copy(HEARTBEAT);
        if is_dead {
            locked(&nodes.0).nodes.remove(&address(11));
        }
        assert_eq!(refusals(&deploy(&nodes, &club(12, alerts), &adopting(&["n"])).0.schedule.plan), expected);
    }
}
