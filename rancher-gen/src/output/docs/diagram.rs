//! The Mermaid diagram of subnets, nodes and flows.
//!
//! Each pool is a frame that contains its subnets. Arrows connect frames, so their number does not grow with the nodes.

use std::collections::BTreeMap;

use itertools::Itertools as _;
use rancher_topology::Topology;
use rancher_topology::document::Provider;
use rancher_topology::flow::{FlowEndpoint, FlowGraph, Route, Wire};
use rancher_topology::scalar::{Ports, Protocol};
use rancher_topology::topology::{NodeId, PoolId, SubnetId};
use serde::Serialize;

use super::many::{self, HANDFUL};
use crate::template::Raw;

#[derive(Serialize)]
pub(super) struct Diagram {
    network: String,
    pools: Vec<PoolFrame>,
    balancers: Vec<Shape>,
    databases: Vec<Shape>,
    endpoints: Vec<Shape>,
    /// `true` if a flow comes from the internet.
    internet: bool,
    /// `true` if a flow goes to the internet. That needs a second box, because a cycle would turn the layout upside
    /// down.
    outside: bool,
    arrows: Vec<Arrow>,
}

#[derive(Serialize)]
struct PoolFrame {
    number: usize,
    label: String,
    subnets: Vec<SubnetFrame>,
    among: Option<String>,
}

#[derive(Serialize)]
struct SubnetFrame {
    number: usize,
    label: String,
    nodes: Vec<Shape>,
}

#[derive(Serialize)]
struct Shape {
    number: usize,
    label: String,
}

#[derive(Serialize)]
struct Arrow {
    from: End,
    to: End,
    both_ways: bool,
    /// `true` if the label needs extra room outside the network's frame.
    long: bool,
    label: String,
}

#[derive(Serialize)]
struct End {
    kind: Raw,
    number: usize,
}

pub(super) fn diagram(topology: &Topology, flows: &FlowGraph) -> Diagram {
    let wires = &wires(topology, flows);
    let mut between: BTreeMap<(FlowEndpoint, FlowEndpoint), Vec<Ports>> = BTreeMap::new();
    for wire in wires {
        for (from, to) in wire.from.iter().flat_map(|from| wire.to.iter().map(move |to| (*from, *to))) {
            between.entry((from, to)).or_default().push(wire.ports);
        }
    }
    let among = |id| between.get(&(FlowEndpoint::Pool(id), FlowEndpoint::Pool(id))).map(|all| among(all));
    Diagram {
        network: format!("{}\n{}", topology.network.name, topology.network.extent()),
        pools: topology.pool_ids().map(|id| pool(topology, id, among(id))).collect(),
        balancers: topology
            .load_balancer_ids()
            .map(|id| Shape {
                number: id.position(),
                label: match &topology[id].haproxy {
                    Some(haproxy) => format!(
                        "{}\non {}",
                        topology[id].name,
                        super::page::targets(topology, &haproxy.nodes)
                    ),
                    None => format!("{}{}", topology[id].name, subnets_line(topology, &topology[id].subnets)),
                },
            })
            .collect(),
        databases: topology
            .database_ids()
            .map(|id| Shape {
                number: id.position(),
                label: format!(
                    "{}\n{}{}",
                    topology[id].name,
                    topology[id].engine,
                    subnets_line(topology, &topology[id].subnets)
                ),
            })
            .collect(),
        endpoints: topology
            .external_ids()
            // The flows of a public client start at the internet's shape.
            .filter(|id| {
                !topology[*id].is_internet()
                    || wires.iter().any(|wire| wire.to.contains(&FlowEndpoint::External(*id)))
            })
            .map(|id| Shape {
                number: id.position(),
                label: format!("{}\n{}", topology[id].name, many::some(topology[id].location())),
            })
            .collect(),
        internet: wires.iter().any(|wire| wire.from.contains(&FlowEndpoint::Internet)),
        outside: wires.iter().any(|wire| wire.to.contains(&FlowEndpoint::Internet)),
        arrows: arrows(topology, &between),
    }
}

/// Returns the traffic on the network. A load balancer keeps its arrows, also if it has the addresses of its nodes.
fn wires(topology: &Topology, flows: &FlowGraph) -> Vec<Wire> {
    let mut wires = Vec::new();
    for flow in flows.flows() {
        let Some(mut wire) = flow.wire(topology) else { continue };
        if let FlowEndpoint::LoadBalancer(_) = flow.client {
            wire.from = [flow.client].into();
        }
        if let (FlowEndpoint::LoadBalancer(balancer), _) | (_, &Route::Balanced { balancer, .. }) =
            (flow.server, &flow.route)
        {
            wire.to = [FlowEndpoint::LoadBalancer(balancer)].into();
        }
        wires.push(wire);
    }
    wires.sort_unstable();
    wires.dedup();
    wires
}

/// Returns a label line with the subnets of a provider's load balancer or database, which has no fixed address.
fn subnets_line(topology: &Topology, subnets: &[SubnetId]) -> String {
    if *topology.network.provider == Provider::Plain {
        return String::new();
    }
    format!("\nin {}", many::some(subnets.iter().map(|id| &topology[*id].name)))
}

/// Returns one arrow per pair of endpoints. It has two heads if both open connections.
fn arrows(topology: &Topology, between: &BTreeMap<(FlowEndpoint, FlowEndpoint), Vec<Ports>>) -> Vec<Arrow> {
    let mut all = Vec::new();
    for ((from, to), forth) in between {
        let back = between
            .get(&(*to, *from))
            .filter(|_| *from != FlowEndpoint::Internet && *to != FlowEndpoint::Internet);
        // One arrow covers both directions.
        if from == to || (back.is_some() && to < from) {
            continue;
        }
        let (Some(start), Some(end)) = (end(*from, "internet"), end(*to, "outside")) else { continue };
        let label = match back {
            None => ports(forth),
            Some(back) => {
                let to_each = |endpoint: FlowEndpoint, all: &[Ports]| {
                    format!("to {}: {}", endpoint.name(topology), ports(all))
                };
                format!("{}\n{}", to_each(*to, forth), to_each(*from, back))
            }
        };
        let long = matches!(from, FlowEndpoint::Internet | FlowEndpoint::External(_));
        all.push(Arrow { from: start, to: end, both_ways: back.is_some(), long, label });
    }
    all
}

fn pool(topology: &Topology, id: PoolId, among: Option<String>) -> PoolFrame {
    let pool = &topology[id];
    let mut of_subnets: BTreeMap<SubnetId, Vec<NodeId>> = BTreeMap::new();
    for node in &pool.nodes {
        of_subnets.entry(topology[*node].subnet).or_default().push(*node);
    }
    PoolFrame {
        number: id.position(),
        // Mermaid gives a frame's title one narrow line, which would truncate the pool's `title`.
        label: pool.name.to_string(),
        // Mermaid puts frames side by side from the last to the first.
        subnets: of_subnets
            .iter()
            .rev()
            .map(|(id, nodes)| SubnetFrame {
                number: id.position(),
                label: subnet(topology, *id),
                nodes: boxes(topology, nodes, pool.nodes.len() > HANDFUL),
            })
            .collect(),
        among,
    }
}

/// Returns a box per node, or a single box if `as_one` is set.
fn boxes(topology: &Topology, nodes: &[NodeId], as_one: bool) -> Vec<Shape> {
    let name = |node: &NodeId| &topology[*node].name;
    match nodes {
        [first, .., last] if as_one => vec![Shape {
            number: first.position(),
            label: format!(
                "{} nodes\n{} … {}\n{} … {}",
                many::count(nodes.len()),
                name(first),
                name(last),
                topology[*first].address,
                topology[*last].address
            ),
        }],
        _ => nodes
            .iter()
            .map(|node| Shape {
                number: node.position(),
                label: format!("{}\n{}", name(node), topology[*node].address),
            })
            .collect(),
    }
}

fn subnet(topology: &Topology, id: SubnetId) -> String {
    let Some(subnet) = topology.stated_subnets().get(id.position()) else {
        return topology[id].name.to_string();
    };
    let zone = subnet.zone.as_ref().map_or_else(String::new, |zone| format!("{zone}\n"));
    format!("{zone}{}{}\n{}", subnet.name, if subnet.private { " (private)" } else { "" }, subnet.cidr)
}

fn among(all: &[Ports]) -> String {
    format!("between these nodes\n{}", ports(all))
}

/// Ports by protocol, a line for each.
fn ports(all: &[Ports]) -> String {
    let line = |protocol| {
        let own: Vec<_> =
            all.iter().filter(|ports| ports.protocol == protocol).map(|ports| ports.range).collect();
        (!own.is_empty()).then(|| format!("{}/{protocol}", many::some(own)))
    };
    let whole = all.iter().filter(|ports| ports.protocol == Protocol::Ip).map(ToString::to_string);
    [Protocol::Tcp, Protocol::Udp].into_iter().filter_map(line).chain(whole).join("\n")
}

fn end(endpoint: FlowEndpoint, internet: &'static str) -> Option<End> {
    let (kind, number) = match endpoint {
        FlowEndpoint::Internet => (internet, 0),
        FlowEndpoint::LoadBalancer(id) => ("balancer", id.position()),
        FlowEndpoint::Pool(id) => ("pool", id.position()),
        FlowEndpoint::Database(id) => ("database", id.position()),
        FlowEndpoint::External(id) => ("endpoint", id.position()),
        FlowEndpoint::Service(_) => return None,
    };
    Some(End { kind: Raw::word(kind), number })
}
