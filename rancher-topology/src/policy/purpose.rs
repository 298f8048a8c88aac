//! The purpose of a derived rule: the clients and the servers of its flows, by their names in the file.

use std::collections::{BTreeMap, BTreeSet};

use crate::flow::{FlowEndpoint, FlowGraph, Wire};
use crate::scalar::Text;
use crate::topology::Topology;
use crate::wording::with_and_at_most;

/// A comment of iptables and a description in AWS have room for 255 bytes.
const MOST_NAMES: usize = 3;

#[derive(Default)]
pub(super) struct Purpose {
    clients: BTreeSet<FlowEndpoint>,
    servers: BTreeSet<FlowEndpoint>,
}

impl Purpose {
    /// Returns all traffic that crosses the network, with its purposes.
    pub(super) fn of_wires(topology: &Topology, flows: &FlowGraph) -> BTreeMap<Wire, Self> {
        let mut wires: BTreeMap<Wire, Self> = BTreeMap::new();
        for flow in flows.flows() {
            let Some((wire, (receiver, _))) = flow.wire(topology).zip(flow.crossing(topology)) else {
                continue;
            };
            let purpose = wires.entry(wire).or_default();
            purpose.clients.insert(flow.external(topology).map_or(flow.client, FlowEndpoint::External));
            purpose.servers.insert(receiver);
        }
        wires
    }

    /// Returns the text for a rule with these purposes: `web and worker to db`.
    pub(super) fn text(topology: &Topology, purposes: &[&Self]) -> Option<Text> {
        let clients = names(topology, purposes.iter().flat_map(|purpose| &purpose.clients).collect());
        let servers = names(topology, purposes.iter().flat_map(|purpose| &purpose.servers).collect());
        format!("{clients} to {servers}").parse().ok()
    }
}

fn names(topology: &Topology, endpoints: BTreeSet<&FlowEndpoint>) -> String {
    let name = |endpoint: &FlowEndpoint| match *endpoint {
        FlowEndpoint::External(id) if topology[id].is_anywhere() && !topology[id].is_internet() => {
            format!("{} (any address)", topology[id].name)
        }
        _ => endpoint.name(topology).to_owned(),
    };
    // Another order in the file must not change a rule.
    let names: BTreeSet<String> = endpoints.into_iter().map(name).collect();
    with_and_at_most(&Vec::from_iter(names), MOST_NAMES)
}
