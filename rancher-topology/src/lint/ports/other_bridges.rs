//! The containers that reach a service only because it has a port on their node.

use crate::flow::FlowEndpoint;
use crate::lint::Context;
use crate::topology::{ServiceId, ServiceKind};

/// Returns the services on the nodes of `server` that share no bridge with it, and declare no connection to it.
pub(super) fn strangers<'t>(cx: &Context<'t>, server: ServiceId) -> Vec<&'t str> {
    let topology = cx.topology;
    let declared: Vec<FlowEndpoint> =
        cx.flows.to(FlowEndpoint::Service(server)).map(|flow| flow.client).collect();
    let is_stranger = |id: &ServiceId| {
        topology[*id].kind == ServiceKind::Declared
            && topology[*id].is_container()
            && topology.is_on_bridge(*id)
            && !topology.is_isolated(*id)
            && !topology.share_a_bridge(*id, server)
            && !declared.contains(&FlowEndpoint::Service(*id))
            && topology[*id].placement.iter().any(|node| topology.instance_on(server, *node).is_some())
    };
    // Without `bridges`, the file separates nothing on purpose.
    if topology.bridges.is_empty() {
        return Vec::new();
    }
    topology.service_ids().filter(is_stranger).map(|id| topology[id].name.as_str()).collect()
}

/// Returns "`a` reaches", or "`a` and 2 more services reach".
pub(super) fn reach_words(first: &str, count: usize) -> String {
    match count {
        1 => format!("`{first}` reaches"),
        2 => format!("`{first}` and 1 more service reach"),
        _ => format!("`{first}` and {} more services reach", count - 1),
    }
}
