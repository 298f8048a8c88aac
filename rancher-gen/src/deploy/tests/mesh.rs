//! The members of the mesh through edits, losses and interruptions.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use super::{Plan, Simulation, Version, deploy, options, refusals, version_of};
use crate::deploy::tests::edit::Edit as _;
use crate::remote::locked;

const MESH: &str = "mesh: wireguard";
const NO_MESH: &str = "allow: {public-node-traffic: a test}";

/// Each host is a letter and the end of its address.
fn text(mesh: &str, hosts: &str) -> String {
    let hosts: Vec<String> =
        hosts.split(' ').map(|host| format!("{}: 203.0.113.{}", &host[..1], &host[1..])).collect();
    format!(
        "name: shop\n{mesh}\nnodes: {{n: {{os: debian-13, engine: docker-29, hosts: {{{}}}}}}}
services:
  web: {{image: 'web:1', placement: n, traffic-to: store}}
  store: {{image: 'store:1', placement: a, listen: 7000, volumes: '/srv/store:/data'}}\n",
        hosts.join(", ")
    )
}

fn site(hosts: &str) -> Version {
    version_of(text(MESH, hosts))
}

fn running(version: &Version) -> Simulation {
    let nodes = Simulation::default();
    succeed(&nodes, version, "");
    nodes
}

#[track_caller]
fn succeed(nodes: &Simulation, version: &Version, skipped: &str) -> Plan {
    let mut options = options();
    options.skip.extend(skipped.split_whitespace().map(str::to_owned));
    let (outcome, printed) = deploy(nodes, version, &options);
    assert_eq!(outcome.result, Some(Ok(())), "{printed}");
    outcome.schedule.plan
}

/// Returns what the node `a` does to its tunnel, among the installations and removals of all nodes.
fn outline(plan: &Plan) -> String {
    let mut words = Vec::new();
    for task in &plan.tasks {
        match task.action {
            "mesh" if task.node == "a" => words.push(task.description.as_str()),
            "install" | "uninstall" => words.push(task.action),
            _ => {}
        }
    }
    words.dedup();
    words.join(" | ")
}

/// Each machine that has a key trusts exactly the keys of all such machines.
#[track_caller]
fn assert_connected(nodes: &Simulation, count: usize) {
    let cluster = locked(&nodes.0);
    let keys: BTreeSet<_> = cluster.nodes.values().filter_map(|node| node.tunnel.key.as_ref()).collect();
    assert_eq!(keys.len(), count);
    for node in cluster.nodes.values().filter(|node| node.tunnel.key.is_some()) {
        assert_eq!(node.tunnel.members.iter().map(|member| &member.key).collect::<BTreeSet<_>>(), keys);
    }
}

fn destroy(nodes: &Simulation, number: u8) {
    locked(&nodes.0).nodes.remove(&Ipv4Addr::new(203, 0, 113, number));
}

#[test]
fn the_peers_follow_the_hosts() {
    let old = site("a1 b2 c3");
    for (hosts, is_c_lost, expected) in [
        ("c3 a1 b2", false, ""),
        ("a1 b2 c3 d4", false, "adds d to its tunnel | install"),
        ("a1 b2", false, "install | uninstall | revokes the key of c"),
        ("a1 b2 c4", false, "adds c to its tunnel | install | uninstall | revokes the key of c@203.0.113.3"),
        ("a1 b2 c3", true, "revokes the key of c; adds c to its tunnel | install"),
        ("a1 b2 d4", true, "revokes the key of c; adds d to its tunnel | install"),
    ] {
        let (nodes, new) = (running(&old), site(hosts));
        if is_c_lost {
            destroy(&nodes, 3);
        } else {
            assert_eq!(outline(&crate::deploy::plan(&old, &new, &options())), expected, "{hosts}");
        }
        assert_eq!(outline(&succeed(&nodes, &new, "")), expected, "{hosts}");
        assert_connected(&nodes, hosts.split(' ').count());
        assert_eq!(outline(&succeed(&nodes, &new, "")), "");
    }
}

#[test]
fn a_skipped_node_keeps_its_access_and_brings_no_revoked_key_back() {
    let version = site("a1 b2 c3");
    let nodes = running(&version);
    assert_eq!(outline(&succeed(&nodes, &version, "c")), "");
    destroy(&nodes, 2);
    assert!(succeed(&nodes, &version, "c").warnings.concat().contains("c keeps its peers"));
    succeed(&nodes, &version, "b");
    assert_connected(&nodes, 3);
}

#[test]
fn a_replacement_continues_after_an_interruption_at_any_request() {
    let (old, new) = (site("a1 b2 c3"), site("a1 b2 d4"));
    for changes in 0.. {
        let nodes = running(&old);
        locked(&nodes.0).fails_after = Some(changes);
        if deploy(&nodes, &new, &options()).0.result == Some(Ok(())) {
            assert!(changes > 18, "{changes}");
            break;
        }
        locked(&nodes.0).fails_after = None;
        succeed(&nodes, &new, "");
        assert_connected(&nodes, 3);
    }
}

#[test]
fn a_release_needs_no_request_for_the_mesh() {
    let [with_mesh, without] = [MESH, NO_MESH].map(|mesh| {
        let text = text(mesh, "a1 b2 c3");
        let nodes = running(&version_of(text.clone()));
        let calls = || locked(&nodes.0).nodes.values().map(|node| node.calls).sum::<usize>();
        let before = calls();
        succeed(&nodes, &version_of(text.edited("web:1", "web:2")), "");
        calls() - before
    });
    assert_eq!(with_mesh, without);
}

#[test]
fn the_machines_keep_their_data_when_the_mesh_comes_and_goes() {
    let [plain, meshed] = [NO_MESH, MESH].map(|mesh| version_of(text(mesh, "a1 b2")));
    let nodes = running(&plain);
    let joins = format!("joins the mesh as {} | install", meshed.topology.nodes[0].address);
    for (old, new, expected, keys) in [
        (&plain, &meshed, joins.as_str(), 2),
        (&meshed, &plain, "install | removes its tunnel and its key", 0),
    ] {
        for plan in [crate::deploy::plan(old, new, &options()), succeed(&nodes, new, "")] {
            assert_eq!((outline(&plan).as_str(), refusals(&plan).as_str()), (expected, ""));
            let cut = plan.interruptions.iter().filter(|interruption| interruption.reason.contains("mesh"));
            assert_eq!(cut.map(|interruption| interruption.name.as_str()).collect::<Vec<_>>(), ["web"]);
        }
        assert_connected(&nodes, keys);
    }
}

#[test]
fn the_voters_of_a_quorum_do_not_change_their_addresses() {
    let quorum =
        "  votes: {image: 'votes:1', placement: n, quorum: majority, listen: 7001, traffic-to: votes}";
    let [old, new] = [NO_MESH, MESH].map(|mesh| version_of(text(mesh, "a1 b2 c3") + quorum));
    let (outcome, printed) = deploy(&running(&old), &new, &options());
    assert_eq!(refusals(&outcome.schedule.plan), "voters --interrupt votes");
    assert!(printed.contains("restore it with this file on empty servers"), "{printed}");
}

#[test]
fn a_host_that_changes_the_outer_addresses_of_the_others_is_an_interruption() {
    let behind_nat =
        text(MESH, "a1 b2").edited("a: 203.0.113.1", "a: {address: 10.0.0.1, public: 203.0.113.1}");
    for (address, is_cut) in [("203.0.113.4", false), ("10.0.0.4", true)] {
        let new = version_of(behind_nat.edited(", b:", &format!(", d: {address}, b:")));
        let plan = crate::deploy::plan(&version_of(behind_nat.clone()), &new, &options());
        assert_eq!(
            plan.interruptions.iter().any(|interruption| interruption.reason.contains("mesh")),
            is_cut,
            "{plan}"
        );
    }
}
