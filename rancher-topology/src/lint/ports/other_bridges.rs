//! The containers that reach a service only because it has a port on their node.

use crate::flow::FlowEndpoint;
use crate::lint::Context;
use crate::topology::{ServiceId, ServiceKind, ServiceNetwork, Topology};

/// Returns the services on the nodes of `server` that share no bridge with it, and declare no connection to it.
pub(super) fn strangers(cx: &Context<'_>, server: ServiceId) -> Vec<ServiceId> {
    let topology = cx.topology;
    if topology.bridges.is_empty() {
        return Vec::new();
    }
    let declared: Vec<FlowEndpoint> =
        cx.flows.to(FlowEndpoint::Service(server)).map(|flow| flow.client).collect();
    let is_stranger = |id: &ServiceId| {
        topology[*id].kind == ServiceKind::Declared
            && topology[*id].is_container()
            && topology.is_on_bridge(*id)
            && topology[topology.namespace_service(*id)].network != ServiceNetwork::None
            && !topology.share_a_bridge(*id, server)
            && !topology.confines(*id)
            && !declared.contains(&FlowEndpoint::Service(*id))
            && topology[*id].placement.iter().any(|node| topology.instance_on(server, *node).is_some())
    };
    topology.service_ids().filter(is_stranger).collect()
}

/// Returns "`a` reaches" or "`a` and 2 more services reach", or `None` for no services.
pub(super) fn reach_words(topology: &Topology, strangers: &[ServiceId]) -> Option<String> {
    let name = &topology[*strangers.first()?].name;
    // Whether an internal bridge reaches its node depends on Docker's version.
    let is_certain = strangers.iter().all(|id| !topology.is_isolated(*id));
    let (singular, plural) = if is_certain { ("reaches", "reach") } else { ("may reach", "may reach") };
    Some(match strangers.len() {
        1 => format!("`{name}` {singular}"),
        2 => format!("`{name}` and 1 more service {plural}"),
        count => format!("`{name}` and {} more services {plural}", count - 1),
    })
}
