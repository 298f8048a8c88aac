//! The answer of `flows`.

use rancher_topology::Topology;
use rancher_topology::document::Scope;
use rancher_topology::flow::{Flow, FlowEndpoint, Reason, Route};
use serde::Serialize;

/// A flow as it is printed.
#[derive(Serialize)]
pub(crate) struct Row<'t> {
    pub client: &'t str,
    pub server: &'t str,
    pub ports: String,
    pub route: String,
    scope: Scope,
    pub reason: &'static str,
}

impl Row<'_> {
    /// Returns the route, and the nodes that the flow is limited to.
    pub(crate) fn route_with_scope(&self) -> String {
        match self.scope {
            Scope::EveryNode => self.route.clone(),
            Scope::OwnNode => format!("{}, on the same node", self.route),
            Scope::OtherNodes => format!("{}, to other nodes", self.route),
        }
    }
}

pub(crate) fn row<'t>(topology: &'t Topology, flow: &Flow) -> Row<'t> {
    Row {
        client: flow.client.name(topology),
        server: flow.server.name(topology),
        ports: if flow.has_known_ports(topology) { flow.ports.to_string() } else { "unknown".to_owned() },
        route: route(topology, flow),
        scope: flow.scope,
        reason: match flow.reason {
            Reason::Stated if flow.is_from_product(topology) => "product",
            Reason::Stated if topology.pools.iter().any(|pool| pool.bastion == Some(flow.span)) => "bastion",
            Reason::Stated => "traffic-to",
            Reason::Listener => "listener",
            Reason::HealthCheck => "health check",
        },
    }
}

fn route(topology: &Topology, flow: &Flow) -> String {
    match &flow.route {
        Route::Loopback => "loopback".to_owned(),
        Route::Tunnels(mesh) => format!("tunnels {}", topology[*mesh].name),
        Route::Overlay(overlay) => format!("overlay {}", topology[*overlay].name),
        Route::Bridge => bridge(topology, flow),
        Route::Published(range) => format!("published {range}"),
        Route::Direct => "direct".to_owned(),
        Route::Balanced { balancer, listen, forward } => {
            format!("{}:{listen} -> :{forward}", topology[*balancer].name)
        }
        Route::Nowhere => "nowhere: nothing leads there".to_owned(),
    }
}

fn bridge(topology: &Topology, flow: &Flow) -> String {
    let FlowEndpoint::Service(server) = flow.server else { return "default bridge".to_owned() };
    let shared = match flow.client {
        FlowEndpoint::Service(client) => topology.shared_bridge(client, server),
        _ => None,
    };
    match (shared, topology.bridges_of(server).first()) {
        (None, _) if topology.is_in_service_network(server) => "service network".to_owned(),
        (Some(id), _) | (None, Some(&id)) => format!("bridge {}", topology[id].name),
        (None, None) => "default bridge".to_owned(),
    }
}
