//! Flows within a node, over the bridge network of a container.

use std::collections::BTreeSet;

use super::{Flow, FlowEndpoint, Route};
use crate::document::Scope;
use crate::topology::{NodeId, ServiceId, Topology};

/// Splits a flow to a service into the connections within a node and those between nodes.
///
/// Within a node, containers that find each other by name use their network. All other clients use it where no published port
/// leads to the server. They need the container's address, because they cannot resolve its name.
pub(super) fn split(topology: &Topology, flow: Flow) -> Vec<Flow> {
    let FlowEndpoint::Service(server) = flow.server else { return vec![flow] };
    let over_bridge = match flow.route {
        Route::Nowhere => is_on_bridge_of(topology, flow.client, server),
        Route::Published(_) => resolves(topology, flow.client, server),
        _ => false,
    };
    if !over_bridge || flow.scope == Scope::OtherNodes || !share_a_node(topology, flow.client, server) {
        return vec![flow];
    }
    let within = Flow { route: Route::Bridge, scope: Scope::OwnNode, ..flow.clone() };
    let mut nodes = nodes(topology, flow.client).iter().chain(&topology[server].placement);
    let on_one_node = nodes.next().is_none_or(|first| nodes.all(|node| node == first));
    if flow.scope == Scope::OwnNode || on_one_node {
        return vec![within];
    }
    vec![within, Flow { scope: Scope::OtherNodes, ..flow }]
}

/// Returns whether a client can connect to a service's container on its own node by name.
pub(crate) fn resolves(topology: &Topology, client: FlowEndpoint, server: ServiceId) -> bool {
    matches!(client, FlowEndpoint::Service(id) if topology.share_names(id, server))
}

/// Returns whether a client on the same node can reach the server's container address.
fn is_on_bridge_of(topology: &Topology, client: FlowEndpoint, server: ServiceId) -> bool {
    match client {
        FlowEndpoint::Pool(_) => topology.is_on_bridge(server),
        FlowEndpoint::Service(client) if topology.is_in_host_network(client) => topology.is_on_bridge(server),
        FlowEndpoint::Service(client) => topology.share_a_bridge(client, server),
        FlowEndpoint::Internet
        | FlowEndpoint::External(_)
        | FlowEndpoint::LoadBalancer(_)
        | FlowEndpoint::Database(_) => false,
    }
}

/// Returns whether a node runs both client and server. If they are the same service, the node needs two containers.
fn share_a_node(topology: &Topology, client: FlowEndpoint, server: ServiceId) -> bool {
    let (clients, servers) = (nodes(topology, client), &topology[server].placement);
    let mut known: BTreeSet<NodeId> = BTreeSet::new();
    if client == FlowEndpoint::Service(server) {
        return !clients.iter().all(|node| known.insert(*node));
    }
    known.extend(clients);
    servers.iter().any(|node| known.contains(node))
}

fn nodes(topology: &Topology, endpoint: FlowEndpoint) -> &[NodeId] {
    match endpoint {
        FlowEndpoint::Pool(id) => &topology[id].nodes,
        FlowEndpoint::Service(id) => &topology[id].placement,
        FlowEndpoint::Internet
        | FlowEndpoint::External(_)
        | FlowEndpoint::LoadBalancer(_)
        | FlowEndpoint::Database(_) => &[],
    }
}
