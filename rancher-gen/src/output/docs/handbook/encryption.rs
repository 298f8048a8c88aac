//! Tells how a flow is encrypted on the network. It names only what the rendered files set up, and never guesses from a port's number.

use rancher_topology::Topology;
use rancher_topology::flow::{Flow, FlowEndpoint, Reason, Route, Wire};
use rancher_topology::scalar::{ListenerProtocol, Ports, Protocol};
use rancher_topology::topology::{DatabaseCluster, Listener, LoadBalancer};

pub(super) const SSH: &str = "SSH";
pub(super) const UNKNOWN: &str = "not known";
const NONE: &str = "no";
const TLS: &str = "TLS";
const OPTIONAL_TLS: &str = "TLS if the client asks";
const WIREGUARD: &str = "WireGuard";

/// A server on each node that is no service of the topology.
pub(super) enum NodeServer {
    Ssh,
    Wireguard,
    Alerts,
}

impl NodeServer {
    pub(super) fn of(topology: &Topology, flow: &Flow) -> Option<Self> {
        let FlowEndpoint::Pool(pool) = flow.server else { return None };
        if flow.ports == topology[pool].ssh() {
            Some(Self::Ssh)
        } else if topology.wireguard.iter().any(|mesh| is_port(flow.ports, Protocol::Udp, *mesh.port)) {
            Some(Self::Wireguard)
        } else if topology
            .alerts
            .iter()
            .flat_map(|alerts| &alerts.port)
            .any(|port| is_port(flow.ports, Protocol::Tcp, **port))
        {
            Some(Self::Alerts)
        } else {
            None
        }
    }
}

pub(super) fn of(topology: &Topology, flow: &Flow, wire: &Wire) -> &'static str {
    let is_between_nodes =
        wire.from.iter().chain(wire.to.iter()).all(|end| matches!(end, FlowEndpoint::Pool(_)));
    if topology.wireguard.is_some() && is_between_nodes {
        return WIREGUARD;
    }
    match NodeServer::of(topology, flow) {
        Some(NodeServer::Ssh) => return SSH,
        Some(NodeServer::Wireguard) => return WIREGUARD,
        Some(NodeServer::Alerts) => return NONE,
        None => {}
    }
    if let Some(encryption) = topology.database_clusters.iter().find_map(|cluster| of_database(cluster, flow))
    {
        return encryption;
    }
    if let Some(listener) = listener_of(topology, flow, wire) {
        return of_protocol(listener.listen.protocol);
    }
    match (flow.client, flow.server, &flow.route) {
        (FlowEndpoint::LoadBalancer(id), ..) => behind_balancer(&topology[id], flow, wire),
        (_, FlowEndpoint::Database(id), _) if *topology[id].tls => TLS,
        (.., Route::Tunnels(mesh)) if topology[*mesh].key.is_some() => "tunnel with a shared key",
        (.., Route::Tunnels(_)) => "up to the tunnel's program",
        _ => UNKNOWN,
    }
}

/// Returns the listener of a load balancer at which a flow arrives.
pub(super) fn listener_of<'t>(topology: &'t Topology, flow: &Flow, wire: &Wire) -> Option<&'t Listener> {
    let ((FlowEndpoint::LoadBalancer(balancer), _) | (_, &Route::Balanced { balancer, .. })) =
        (flow.server, &flow.route)
    else {
        return None;
    };
    topology[balancer]
        .listeners
        .iter()
        .find(|listener| listener.listen.sockets().any(|socket| socket == wire.ports))
}

/// Members log in with certificates. Applications have a password, and choose their `sslmode`.
fn of_database(cluster: &DatabaseCluster, flow: &Flow) -> Option<&'static str> {
    let is_part =
        |end| [cluster.server, cluster.store, cluster.setup].map(FlowEndpoint::Service).contains(&end);
    let is_proxy = |end| matches!(end, FlowEndpoint::LoadBalancer(id) if cluster.proxies.contains(&id));
    if is_part(flow.client) && is_part(flow.server) {
        Some(TLS)
    } else if is_proxy(flow.server) || is_proxy(flow.client) && flow.reason == Reason::Listener {
        Some(OPTIONAL_TLS)
    } else {
        None
    }
}

fn behind_balancer(balancer: &LoadBalancer, flow: &Flow, wire: &Wire) -> &'static str {
    let mut groups = balancer.target_groups();
    let protocol = if flow.reason == Reason::HealthCheck {
        groups.find(|group| wire.ports.range.contains(group.health_check.port)).map(|group| {
            match group.health_check.protocol {
                // Such a check sends nothing, so it adds no doubt about the port of the requests.
                ListenerProtocol::Tcp if group.health_check.port == group.forward.port => {
                    group.forward.protocol
                }
                protocol => protocol,
            }
        })
    } else {
        groups.find(|group| group.span == flow.span).map(|group| group.forward.protocol)
    };
    match protocol {
        Some(protocol) if protocol.needs_certificate() => "TLS, certificate not verified",
        Some(protocol) => of_protocol(protocol),
        None => UNKNOWN,
    }
}

fn of_protocol(protocol: ListenerProtocol) -> &'static str {
    match protocol {
        ListenerProtocol::Http => NONE,
        _ if protocol.needs_certificate() => TLS,
        _ => UNKNOWN,
    }
}

fn is_port(ports: Ports, protocol: Protocol, number: u16) -> bool {
    ports.protocol == protocol && ports.range.len() == 1 && ports.range.contains(number)
}
