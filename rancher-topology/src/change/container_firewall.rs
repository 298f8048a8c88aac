//! Changes to the mode of `container-firewall`, and to the connections that it allows.

use std::collections::BTreeSet;

use super::ends::Matched;
use super::{ValueChange, kept};
use crate::document::ContainerFirewall;
use crate::flow::{FlowEndpoint, FlowGraph};
use crate::topology::{ServiceId, Topology};

pub(super) fn changes(old: &Topology, new: &Topology, matched: &Matched) -> Vec<ValueChange> {
    let mut changes = Vec::new();
    if old.container_firewall != new.container_firewall {
        let [before, after] = [old, new].map(|topology| topology.container_firewall.map(|mode| mode.to_string()));
        changes.push(ValueChange { what: "mode".to_owned(), before, after });
    }
    if old.container_firewall.is_none() || new.container_firewall.is_none() {
        return changes;
    }

    let is_enforced = new.container_firewall == Some(ContainerFirewall::Enforce);
    let (old_flows, new_flows) = (FlowGraph::of(old), FlowGraph::of(new));
    for (old_id, new_id) in kept(&matched.services) {
        let (before, after) = (connections(old, &old_flows, old_id), connections(new, &new_flows, new_id));
        if before != after && new.own_network(new_id).is_some() {
            let verb = if is_enforced { "may connect to" } else { "is not reported for" };
            changes.push(ValueChange { what: format!("{} {verb}", new[new_id].name), before, after });
        }
    }
    changes
}

fn connections(topology: &Topology, flows: &FlowGraph, client: ServiceId) -> Option<String> {
    let mut entries = BTreeSet::new();
    for flow in flows.from(FlowEndpoint::Service(client)) {
        entries.insert(format!("{} on {}", flow.server.name(topology), flow.ports));
    }
    Some(Vec::from_iter(entries).join(", ")).filter(|list| !list.is_empty())
}
