//! Changes to the mode of `container-firewall`, and to the connections that it allows.

use std::collections::BTreeSet;

use super::ends::Matched;
use super::{ValueChange, kept};
use crate::document::ContainerFirewall;
use crate::flow::{FlowEndpoint, FlowGraph};
use crate::topology::{ServiceId, Topology};

pub(super) fn changes(old: &Topology, new: &Topology, matched: &Matched) -> Vec<ValueChange> {
    let mut changes = Vec::new();
    if *old.container_firewall != *new.container_firewall {
        let [before, after] = [old, new].map(|topology| Some(topology.container_firewall.to_string()));
        changes.push(ValueChange { what: "mode".to_owned(), before, after });
    }
    if !old.has_container_firewall() || !new.has_container_firewall() {
        return changes;
    }

    let is_enforced = *new.container_firewall == ContainerFirewall::Enforce;
    let (old_flows, new_flows) = (FlowGraph::of(old), FlowGraph::of(new));
    for (old_id, new_id) in kept(&matched.services) {
        if new.own_network(new_id).is_none() {
            continue;
        }
        let kind = if is_enforced { "allowed" } else { "declared" };
        let what = format!("{kind} connection of {}", new[new_id].name);
        let (before, after) = (connections(old, &old_flows, old_id), connections(new, &new_flows, new_id));
        for added in after.difference(&before) {
            changes.push(ValueChange { what: what.clone(), before: None, after: Some(added.clone()) });
        }
        for removed in before.difference(&after) {
            changes.push(ValueChange { what: what.clone(), before: Some(removed.clone()), after: None });
        }
    }
    changes
}

fn connections(topology: &Topology, flows: &FlowGraph, client: ServiceId) -> BTreeSet<String> {
    let mut entries = BTreeSet::new();
    for flow in flows.from(FlowEndpoint::Service(client)) {
        entries.insert(format!("{} on {}", flow.server.name(topology), flow.ports));
    }
    entries
}
