//! Checks that flows, reachability and findings agree about containers on the same node.

use std::collections::BTreeSet;

use rancher_topology::flow::{Connection, ConnectionEndpoint, FlowEndpoint, FlowGraph, Route};
use rancher_topology::policy::{SecurityPolicy, Verdict};
use rancher_topology::reach::Reach;
use rancher_topology::topology::{Endpoint, InstanceId, Topology};
use rancher_topology::validate;
use rancher_topology::validate::complete;

const NETWORKS: [&str; 3] = ["", ", network: bridge", ", network: host"];
const PLACES: [&str; 3] = ["node", "node-1", "node-2"];
const PUBLISHED: [&str; 3] = ["", ", publish: ['8080:80']", ", publish: ['127.0.0.1:8080:80']"];

fn service(topology: &Topology, name: &str) -> Vec<InstanceId> {
    let id = topology.service_ids().find(|id| topology[*id].name.as_str() == name).unwrap();
    topology.instances_of(id).collect()
}

/// The pairs of containers between which the flows have a route.
fn connected(topology: &Topology) -> BTreeSet<(InstanceId, InstanceId)> {
    let flows = FlowGraph::of(topology);
    let stated = flows.flows().filter(|flow| matches!(flow.server, FlowEndpoint::Service(_)));
    let routed = stated.filter(|flow| flow.route != Route::Nowhere);
    let instances = |connection: Connection| match (connection.client, connection.server) {
        (ConnectionEndpoint::Instance(client), ConnectionEndpoint::Instance(server)) => (client, server),
        other => panic!("{other:?}"),
    };
    routed.flat_map(|flow| FlowGraph::connections(topology, flow)).map(instances).collect()
}

/// The pairs of containers that reach each other on the port.
fn reached(topology: &Topology) -> BTreeSet<(InstanceId, InstanceId)> {
    let flows = FlowGraph::of(topology);
    let policy = SecurityPolicy::of(topology, &flows);
    let reach = Reach::of(topology, &flows, &policy);
    let (clients, servers) = (service(topology, "web"), service(topology, "db"));
    let pairs = clients.iter().flat_map(|client| servers.iter().map(move |server| (*client, *server)));
    let port = "80/tcp".parse().ok();
    pairs
        .filter(|(client, server)| {
            let answer = reach.ask(&[Endpoint::Instance(*client)], &[Endpoint::Instance(*server)], port);
            answer.verdict() == Verdict::Yes
        })
        .collect()
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn flows_findings_and_answers_agree_about_every_pair_of_networks() {
    let mut cases = 0;
    for own in NETWORKS {
        for other in NETWORKS {
            for published in PUBLISHED {
                if other.contains("host") && !published.is_empty() {
                    continue;
                }
                for (client, server) in PLACES.iter().flat_map(|one| PLACES.map(|other| (*one, other))) {
                    let text = complete(&format!(
                        "security-groups: {{nodes: {{inbound: [{{port: 80/tcp, from: self}}, {{port: 8080/tcp, from: self}}]}}}}\n\
                         services:\n  web: {{image: 'web:1', placement: {client}, listen: [], traffic-to: 'db:80'{own}}}\n  \
                         db: {{image: 'db:1', placement: {server}, listen: [80]{other}{published}}}\n"
                    ));
                    let report = validate(&text);
                    let topology = report.topology.as_ref().unwrap();
                    let (connected, reached) = (connected(topology), reached(topology));
                    assert_eq!(connected, reached, "{text}");
                    let all = service(topology, "web").len() * service(topology, "db").len();
                    let refused = report.findings.iter().any(|finding| finding.id == "unheard-traffic");
                    // A port on a loopback address serves only clients on the same node, whatever the scope.
                    if !published.contains("127.0.0.1") {
                        assert_eq!(refused, reached.len() < all, "{text}{:#?}", report.findings);
                    }
                    cases += 1;
                }
            }
        }
    }
    assert_eq!(cases, 9 * 7 * 3);
}

#[test]
fn only_pairs_on_one_node_use_the_network() {
    let text = complete(
        "services:
  web: {image: 'web:1', placement: [node-1, node-2], traffic-to: 'db:80'}
  db: {image: 'db:1', placement: [node-2, node-3], publish: ['8080:80']}
",
    );
    let topology = rancher_topology::load(&text).unwrap();
    let flows = FlowGraph::of(&topology);
    let connections = |wanted: fn(&Route) -> bool| -> Vec<String> {
        let flow = flows.flows().find(|flow| wanted(&flow.route)).unwrap();
        let name = |end: ConnectionEndpoint| end.name(&topology);
        let connections = FlowGraph::connections(&topology, flow);
        connections.map(|one| format!("{} {}", name(one.client), name(one.server))).collect()
    };
    assert_eq!(connections(|route| *route == Route::Bridge), ["web@node-2 db@node-2"]);
    let published = ["web@node-1 db@node-2", "web@node-1 db@node-3", "web@node-2 db@node-3"];
    assert_eq!(connections(|route| matches!(route, Route::Published(_))), published);
}

#[test]
fn two_containers_of_one_service_on_a_node_reach_each_other() {
    let text = "services:\n  db: {image: 'db:1', placement: node-1, scale: SCALE, naming: numbered, listen: [80], traffic-to: db}\n";
    for (scale, route) in [("1", Route::Nowhere), ("2", Route::Bridge)] {
        let topology = rancher_topology::load(&complete(&text.replace("SCALE", scale))).unwrap();
        let flows = FlowGraph::of(&topology);
        let flow = flows.flows().find(|flow| matches!(flow.server, FlowEndpoint::Service(_))).unwrap();
        assert_eq!(flow.route, route, "{scale}");
    }
}
