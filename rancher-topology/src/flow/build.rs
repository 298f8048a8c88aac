//! Builds the flow graph from a topology. Each declared connection becomes an edge with its route.

use std::collections::{BTreeMap, BTreeSet};

use petgraph::graph::DiGraph;

use super::binding::{PortOwner, declared_of_nodes, services_at};
use super::{Flow, FlowEndpoint, FlowGraph, FlowId, Reason, Route, neighbours};
use crate::diagnostic::Span;
use crate::document::{Scheme, Scope};
use crate::scalar::{PortNumber, PortRange, Ports, Protocol, Publish};
use crate::topology::{
    LoadBalancerId, NodeId, OverlayId, PoolId, RuleClientId, ServiceId, ServiceNetwork, TargetGroup,
    Topology, Traffic, TrafficTarget,
};

impl FlowGraph {
    /// The graph of a topology.
    #[must_use]
    pub fn of(topology: &Topology) -> Self {
        let mut graph =
            Self { graph: DiGraph::new(), vertices: BTreeMap::new(), to_targets: BTreeMap::new() };
        for id in topology.load_balancer_ids() {
            graph.entrances(topology, id);
        }
        for id in topology.service_ids() {
            for traffic in &topology[id].traffic_to {
                graph.connection(topology, FlowEndpoint::Service(id), traffic);
            }
        }
        for id in topology.service_ids() {
            graph.peer_protocols(topology, id);
        }
        for id in topology.external_ids() {
            for traffic in &topology[id].traffic_to {
                graph.connection(topology, FlowEndpoint::client(topology, id), traffic);
            }
        }
        for id in topology.pool_ids() {
            for traffic in topology[id].traffic_to.iter() {
                graph.connection(topology, FlowEndpoint::Pool(id), traffic);
            }
        }
        graph.logins(topology);
        for (pool, traffic) in topology.alert_connections() {
            graph.connection(topology, FlowEndpoint::Pool(*pool), traffic);
        }
        graph
    }

    /// Adds SSH from the bastion to every other pool.
    fn logins(&mut self, topology: &Topology) {
        let Some(bastion) = topology.bastion() else { return };
        for pool in topology.pool_ids().filter(|pool| *pool != bastion) {
            let traffic = Traffic {
                word: topology[pool].name.clone(),
                to: TrafficTarget::Pool(pool),
                ports: Some(topology[pool].ssh()),
                through: None,
                scope: Scope::EveryNode,
                span: topology[bastion].bastion.unwrap_or_default(),
            };
            if !topology[bastion]
                .traffic_to
                .iter()
                .any(|own| own.to == traffic.to && own.ports == traffic.ports)
            {
                self.connection(topology, FlowEndpoint::Pool(bastion), &traffic);
            }
        }
    }

    /// Adds the whole protocols between the nodes of a service.
    fn peer_protocols(&mut self, topology: &Topology, id: ServiceId) {
        for number in &topology[id].peer_protocols {
            self.add(Flow {
                client: FlowEndpoint::Service(id),
                server: FlowEndpoint::Service(id),
                ports: Ports::of_protocol(*number),
                route: Route::Direct,
                scope: Scope::OtherNodes,
                reason: Reason::Stated,
                span: topology[id].span,
                targets: None,
            });
        }
    }

    fn add(&mut self, flow: Flow) {
        let [client, server] = [flow.client, flow.server]
            .map(|endpoint| *self.vertices.entry(endpoint).or_insert_with(|| self.graph.add_node(endpoint)));
        self.graph.add_edge(client, server, flow);
    }

    /// Adds the flows of a load balancer's listeners and health check.
    fn entrances(&mut self, topology: &Topology, id: LoadBalancerId) {
        let balancer = &topology[id];
        for listener in &balancer.listeners {
            if *balancer.scheme == Scheme::InternetFacing {
                for ports in listener.listen.sockets() {
                    self.add(Flow {
                        client: FlowEndpoint::Internet,
                        server: FlowEndpoint::LoadBalancer(id),
                        ports,
                        route: Route::Direct,
                        scope: Scope::EveryNode,
                        reason: Reason::Listener,
                        span: listener.span,
                        targets: None,
                    });
                }
            }
            // Behind a front, the clients of a rule are its visitors, and do not connect to the proxy.
            let direct_clients = if balancer.fronts().is_empty() { listener.clients() } else { Vec::new() };
            for client in direct_clients {
                self.add(Flow {
                    client: match client.id {
                        RuleClientId::Endpoint(id) => FlowEndpoint::External(id),
                        RuleClientId::Service(id) => FlowEndpoint::Service(id),
                    },
                    server: FlowEndpoint::LoadBalancer(id),
                    ports: tcp(listener.listen.port),
                    route: Route::Direct,
                    scope: Scope::EveryNode,
                    reason: Reason::Stated,
                    span: client.span,
                    targets: None,
                });
            }
            for group in &listener.target_groups {
                let second_port = topology.second_port_behind(group).map(|second| tcp(second.port));
                for socket in group.forward.sockets().chain(second_port) {
                    self.towards_targets(
                        topology,
                        id,
                        &group.targets,
                        socket,
                        (Reason::Listener, group.span),
                    );
                }
            }
        }
        let checked: BTreeSet<_> =
            balancer.target_groups().map(|own| (own.health_check.port, &own.targets)).collect();
        for (port, targets) in checked {
            self.towards_targets(topology, id, targets, tcp(port), (Reason::HealthCheck, balancer.span));
        }
    }

    /// Adds flows from a load balancer to the services that own `socket` on `targets`, or else to the nodes themselves.
    fn towards_targets(
        &mut self,
        topology: &Topology,
        id: LoadBalancerId,
        targets: &[NodeId],
        socket: Ports,
        (reason, span): (Reason, Span),
    ) {
        let servers = servers_at(topology, targets, socket);
        let first = self.graph.edge_count();
        let edge = |server, ports, route| Flow {
            client: FlowEndpoint::LoadBalancer(id),
            server,
            ports,
            route,
            scope: Scope::EveryNode,
            reason,
            span,
            targets: None,
        };
        for (service, container_port, route) in &servers {
            let ports = Ports { range: tcp(*container_port).range, ..socket };
            let runs_elsewhere =
                topology[*service].placement.iter().any(|node| targets.binary_search(node).is_err());
            let targets = runs_elsewhere.then(|| targets.into());
            self.add(Flow { targets, ..edge(FlowEndpoint::Service(*service), ports, route.clone()) });
        }
        if servers.is_empty() {
            let has_it =
                |ports: Ports| ports.protocol == socket.protocol && ports.range.overlaps(socket.range);
            let own: BTreeSet<PoolId> = declared_of_nodes(topology)
                .filter(|(_, ports)| has_it(*ports))
                .map(|(pool, _)| pool)
                .collect();
            for pool in pools_of(topology, targets) {
                let route = if own.contains(&pool) { Route::Direct } else { Route::Nowhere };
                self.add(edge(FlowEndpoint::Pool(pool), socket, route));
            }
        }
        let added = (first..self.graph.edge_count()).map(FlowId);
        self.to_targets.entry((id, socket.range.first())).or_default().extend(added);
    }

    fn connection(&mut self, topology: &Topology, client: FlowEndpoint, traffic: &Traffic) {
        let flow = |server, ports, route| Flow {
            client,
            server,
            ports,
            route,
            scope: traffic.scope,
            reason: Reason::Stated,
            span: traffic.span,
            targets: None,
        };
        match &traffic.to {
            TrafficTarget::Internet => {
                self.add(flow(FlowEndpoint::Internet, traffic.ports.unwrap_or(tcp(443)), Route::Direct));
            }
            TrafficTarget::External(id) => {
                for ports in traffic.ports.map_or_else(|| topology[*id].ports.clone(), |ports| vec![ports]) {
                    self.add(flow(FlowEndpoint::External(*id), ports, Route::Direct));
                }
            }
            TrafficTarget::Pool(pool) => {
                self.add(flow(
                    FlowEndpoint::Pool(*pool),
                    traffic.ports.unwrap_or(topology[*pool].ssh()),
                    Route::Direct,
                ));
            }
            TrafficTarget::Database(id) => {
                let ports = traffic.ports.unwrap_or(tcp(topology[*id].port));
                let route =
                    if ports.range.contains(topology[*id].port) { Route::Direct } else { Route::Nowhere };
                self.add(flow(FlowEndpoint::Database(*id), ports, route));
            }
            TrafficTarget::LoadBalancer(id) => {
                let server = FlowEndpoint::LoadBalancer(*id);
                let is_meant = |own: &Ports| {
                    traffic
                        .ports
                        .is_none_or(|ports| ports.protocol == own.protocol && ports.range.overlaps(own.range))
                };
                let sockets = topology[*id].listeners.iter().flat_map(|listener| listener.listen.sockets());
                let sockets: Vec<Ports> = sockets.filter(is_meant).collect();
                if let (true, Some(ports)) = (sockets.is_empty(), traffic.ports) {
                    self.add(flow(server, ports, Route::Nowhere));
                }
                for ports in sockets {
                    self.add(flow(server, ports, Route::Direct));
                }
            }
            TrafficTarget::Services(services) => {
                let mut found = false;
                for server in services {
                    for ports in listened(topology, *server, traffic.ports) {
                        let route = route(topology, client, *server, ports, traffic);
                        let own_node =
                            matches!(route, Route::Published(_)) && on_loopback(topology, *server, ports);
                        let scope = if own_node { Scope::OwnNode } else { traffic.scope };
                        let flow = Flow { scope, ..flow(FlowEndpoint::Service(*server), ports, route) };
                        for part in neighbours::split(topology, flow) {
                            self.add(part);
                        }
                        found = true;
                    }
                }
                if let (false, Some(first)) = (found, services.first()) {
                    // No service listens on the port. Keep the flow, so that its client can be reported.
                    self.add(flow(
                        FlowEndpoint::Service(*first),
                        traffic.ports.unwrap_or(tcp(1)),
                        Route::Nowhere,
                    ));
                }
            }
        }
    }
}

fn tcp(port: u16) -> Ports {
    PortNumber::saturating(port).tcp()
}

/// Returns the server ports of a connection: `asked` if the server listens there, or its client ports if `asked` is
/// `None`.
fn listened(topology: &Topology, server: ServiceId, asked: Option<Ports>) -> Vec<Ports> {
    let carried = topology.meshes.iter().filter(|mesh| mesh.carries == server).map(|mesh| tcp(mesh.port));
    let all: Vec<Ports> = topology[server].listen.iter().copied().chain(carried.clone()).collect();
    match asked {
        None => topology[server].client_ports().chain(carried).collect(),
        // The kernel receives a whole protocol, so it needs no listener.
        Some(asked) if asked.protocol == Protocol::Ip => vec![asked],
        Some(asked) => {
            let meant = |own: &Ports| own.protocol == asked.protocol && own.range.overlaps(asked.range);
            if all.iter().any(meant) { vec![asked] } else { Vec::new() }
        }
    }
}

fn route(
    topology: &Topology,
    client: FlowEndpoint,
    server: ServiceId,
    ports: Ports,
    traffic: &Traffic,
) -> Route {
    if let Some((balancer, listen)) = traffic.through {
        let socket = |port| Ports { range: tcp(port).range, ..ports };
        let groups = topology[balancer].target_groups().filter(|own| own.listen.is_among(socket(listen)));
        let serves = |own: &&TargetGroup| {
            servers_at(topology, &own.targets, socket(own.forward.port))
                .iter()
                .any(|(id, port, _)| *id == server && ports.range.contains(*port))
        };
        // If no rule leads to the server itself, a proxy on the targets hands the traffic on.
        let group = groups.clone().find(serves).or_else(|| groups.clone().next());
        return group.map_or(Route::Nowhere, |own| Route::Balanced {
            balancer,
            listen,
            forward: own.forward.port,
        });
    }
    let owner = topology.namespace_service(server);
    if let FlowEndpoint::Service(client) = client {
        if topology.namespace_service(client) == owner {
            let mesh = topology
                .meshes
                .iter()
                .position(|mesh| mesh.carries == server && ports.range.contains(mesh.port));
            if let Some(mesh) = mesh {
                return Route::Tunnels(crate::topology::MeshId(mesh));
            }
            // A namespace is local to a node, so instances on other nodes are reached by the normal routes.
            if client != server && traffic.scope != Scope::OtherNodes {
                return Route::Loopback;
            }
        }
        let shared = overlays(topology, client).iter().find(|overlay| {
            overlays(topology, server).contains(overlay) && !topology[**overlay].carried_by.contains(&server)
        });
        if let Some(overlay) = shared {
            return Route::Overlay(*overlay);
        }
    }
    if topology[owner].network == ServiceNetwork::Host {
        return Route::Direct;
    }
    published(topology, server, ports)
        .filter(|publish| {
            !publish.is_on_loopback()
                || (traffic.scope != Scope::OtherNodes && shares_host_loopback(topology, client, server))
        })
        .and_then(|publish| {
            let last = publish.host_port_of(ports.range.last())?;
            PortRange::new(publish.host_port_of(ports.range.first())?, last).ok()
        })
        .map_or(Route::Nowhere, Route::Published)
}

/// Returns whether the client uses the host network of a node that runs the server, and so can reach its loopback.
fn shares_host_loopback(topology: &Topology, client: FlowEndpoint, server: ServiceId) -> bool {
    let nodes: BTreeSet<NodeId> = topology[server].placement.iter().copied().collect();
    match client {
        FlowEndpoint::Pool(pool) => topology[pool].nodes.iter().any(|node| nodes.contains(node)),
        FlowEndpoint::Service(client) => {
            topology.is_in_host_network(client)
                && topology[client].placement.iter().any(|node| nodes.contains(node))
        }
        FlowEndpoint::Internet
        | FlowEndpoint::External(_)
        | FlowEndpoint::LoadBalancer(_)
        | FlowEndpoint::Database(_) => false,
    }
}

/// Returns the port mapping for a service's ports. Prefers a mapping that other nodes can reach.
fn published(topology: &Topology, server: ServiceId, ports: Ports) -> Option<&Publish> {
    let leads_there = |publish: &&Publish| {
        publish.protocol == ports.protocol && publish.host_port_of(ports.range.first()).is_some()
    };
    let all = &topology[topology.namespace_service(server)].publish;
    all.iter().filter(leads_there).min_by_key(|publish| publish.is_on_loopback())
}

/// Returns whether a service's ports are published only on a loopback address.
pub(super) fn on_loopback(topology: &Topology, server: ServiceId, ports: Ports) -> bool {
    published(topology, server, ports).is_some_and(Publish::is_on_loopback)
}

/// The overlays that a service's network namespace is in.
fn overlays(topology: &Topology, service: ServiceId) -> &[OverlayId] {
    topology[topology.namespace_service(service)].network.overlays()
}

fn pools_of(topology: &Topology, targets: &[NodeId]) -> Vec<PoolId> {
    let mut pools: Vec<PoolId> = targets.iter().map(|node| topology[*node].pool).collect();
    pools.sort_unstable();
    pools.dedup();
    pools
}

/// Returns the services that own a port on the sorted `targets`, each with its container port and route.
fn servers_at(topology: &Topology, targets: &[NodeId], socket: Ports) -> Vec<(ServiceId, u16, Route)> {
    let port = socket.range.first();
    let answers = services_at(topology, |node| targets.binary_search(&node).is_ok(), socket);
    answers
        .into_iter()
        .filter_map(|answer| match answer.by {
            PortOwner::Host(service) => Some((service, port, Route::Direct)),
            PortOwner::Published { service, container, .. } => {
                Some((service, container.first(), Route::Published(answer.ports.range)))
            }
            PortOwner::Tunnel(mesh) => {
                let mesh = &topology[mesh];
                Some((mesh.namespace, mesh.entry, Route::Published(answer.ports.range)))
            }
            PortOwner::Node => None,
        })
        .collect()
}
