//! Test connections that a node makes to check the running cluster against its topology.
//!
//! A node tries what the topology declares from it to other nodes, and some of what the topology blocks. Both are limited, so that
//! a probe of ten thousand nodes is no load: each node begins with its neighbours in the list of nodes, and all nodes together
//! cover the whole cluster.

pub mod containers;

use std::collections::{BTreeMap, BTreeSet};

use crate::flow::{
    ConnectionEndpoint, Flow, FlowEndpoint, FlowGraph, FlowId, HopKind, PortOwner, Route, connection, ends,
    services_at,
};
use crate::policy::{Member, SecurityPolicy, Services};
use crate::product::{self, Question};
use crate::reach::{Listening, Matrix, Owner, Reach, ReachEndpoint};
use crate::scalar::{Ports, Protocol};
use crate::topology::{LoadBalancerId, NodeId, Topology};

/// The most declared connections that a node tries.
pub const MOST_DECLARED: usize = 60;

/// The most blocked connections that a node tries.
pub const MOST_BLOCKED: usize = 15;

/// The connections that the nodes of a topology can try.
#[derive(Debug)]
pub struct Probes {
    /// The flows that lead from node to node, with their servers.
    flows: Vec<(FlowId, Vec<ConnectionEndpoint>)>,
    /// The positions in `flows`, by client.
    clients: BTreeMap<FlowEndpoint, Vec<usize>>,
    matrix: Option<Matrix>,
    /// The class of each node in the matrix.
    classes: BTreeMap<NodeId, usize>,
    /// For each class, the first classes that it cannot reach, with their blocked listeners.
    blocked: Vec<Vec<(usize, Vec<Listening>)>>,
    /// For each pool, the services that rules allow for ranges of addresses. Nothing else passes a public interface.
    by_address: Vec<Services>,
}

/// A TCP connection from one node to another.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Attempt {
    /// The node to connect to, at its address.
    pub node: NodeId,
    /// The load balancer whose virtual address is tried instead. `node` is then the first of its nodes.
    pub balancer: Option<LoadBalancerId>,
    /// The public address of the node that is tried instead.
    pub public: Option<std::net::IpAddr>,
    /// The port.
    pub port: u16,
    /// The name of the server.
    pub server: String,
    /// The clients on the probing node that need the connection. Empty if the topology blocks it.
    pub clients: Vec<String>,
    /// The expected result.
    pub expected: Expected,
    /// Where the connection goes into a tunnel. The far end, at the node's address, accepts connections for dead services too.
    pub tunnel: Option<NearEnd>,
}

/// The near end of a tunnel: a port on the loopback interface of a container on the probing node.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct NearEnd {
    /// The container in whose network the tunnel listens.
    pub container: String,
    /// The port.
    pub port: u16,
}

/// The result that the topology expects of a connection.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Expected {
    /// The server answers, to this question if one is known.
    Answer(Option<Question>),
    /// No rule allows it.
    Blocked,
}

/// Returns whether the server of a flow listens on its port only at times.
fn is_transient(topology: &Topology, flow: &Flow) -> bool {
    let FlowEndpoint::Service(id) = flow.server else { return false };
    if let (Some(second), Route::Published(range)) = (topology[id].second_port, &flow.route)
        && range.contains(second.port)
    {
        return true;
    }
    let mut ports = product::named_or_recognised(topology, id).into_iter().flat_map(|own| &own.ports);
    ports.any(|port| port.transient && port.ports() == Some(flow.ports))
}

impl Probes {
    /// Finds what the nodes of a topology can try.
    #[must_use]
    pub fn of(topology: &Topology, flows: &FlowGraph, policy: &SecurityPolicy) -> Self {
        let between_nodes = |flow: &Flow| {
            let is_direct = matches!(
                flow.route,
                Route::Published(_) | Route::Direct | Route::Tunnels(_) | Route::Balanced { .. }
            );
            let is_on_nodes = |party| match party {
                FlowEndpoint::LoadBalancer(id) => topology[id].haproxy.is_some(),
                _ => matches!(party, FlowEndpoint::Pool(_) | FlowEndpoint::Service(_)),
            };
            is_direct
                && flow.ports.protocol == Protocol::Tcp
                && is_on_nodes(flow.client)
                && is_on_nodes(flow.crossing(topology).map_or(flow.server, |(receiver, _)| receiver))
                && flow.has_known_ports(topology)
                && !is_transient(topology, flow)
        };
        let own: Vec<FlowId> = flows.flow_ids().filter(|id| between_nodes(&flows[*id])).collect();
        let mut clients: BTreeMap<FlowEndpoint, Vec<usize>> = BTreeMap::new();
        for (position, id) in own.iter().enumerate() {
            clients.entry(flows[*id].client).or_default().push(position);
        }
        let matrix = Reach::of(topology, flows, policy).matrix();
        let mut classes = BTreeMap::new();
        for (position, class) in matrix.iter().flat_map(Matrix::classes).enumerate() {
            let nodes = class.members.iter().filter_map(node_of);
            classes.extend(nodes.map(|node| (node, position)));
        }
        // On AWS, the security groups of the client count too.
        let is_enforced = topology.enforces_outbound_rules();
        let inbound = topology.pool_ids().map(|pool| {
            let groups = policy.groups_of(Member::Pool(pool)).iter().filter(|_| !is_enforced);
            let rules = groups.flat_map(|group| &policy[*group].inbound);
            Services::union_of(rules.map(|rule| rule.traffic))
        });
        let by_address = topology.pool_ids().map(|pool| {
            let rules = policy.groups_of(Member::Pool(pool)).iter().flat_map(|group| &policy[*group].inbound);
            let rules = rules.filter(|rule| matches!(rule.peer, crate::policy::RulePeer::Network(_)));
            Services::union_of(rules.map(|rule| rule.traffic))
        });
        Self {
            by_address: by_address.collect(),
            blocked: matrix
                .as_ref()
                .map_or_default(|own| blocked(topology, own, &inbound.collect::<Vec<_>>())),
            clients,
            flows: own.into_iter().map(|id| (id, ends(topology, flows[id].server))).collect(),
            matrix,
            classes,
        }
    }

    /// The connections that a node tries, the declared ones first.
    #[must_use]
    pub fn attempts(&self, topology: &Topology, flows: &FlowGraph, node: NodeId) -> Vec<Attempt> {
        let mut all = self.declared(topology, flows, node);
        let blocked = self.blocked(topology, node);
        let room = MOST_BLOCKED - blocked.len();
        all.extend(blocked);
        let private = all.iter().filter(|own| {
            let open = &self.by_address[topology[own.node].pool.position()];
            own.balancer.is_none()
                && own.node != node
                && Ports::tcp(own.port).is_some_and(|port| !Services::from(port).is_subset(open))
        });
        let from_outside = private.filter(|own| !topology[own.node].has_public_peering()).flat_map(|own| {
            topology[own.node].other_addresses().map(|address| Attempt {
                public: Some(address),
                clients: Vec::new(),
                expected: Expected::Blocked,
                tunnel: None,
                ..own.clone()
            })
        });
        all.extend(from_outside.take(room).collect::<Vec<_>>());
        all
    }

    fn declared(&self, topology: &Topology, flows: &FlowGraph, node: NodeId) -> Vec<Attempt> {
        let services =
            topology.instances_on(node).iter().map(|id| FlowEndpoint::Service(topology[*id].service));
        let balancers = topology.haproxies().map(|(id, _)| FlowEndpoint::LoadBalancer(id));
        let clients = services.chain(balancers).chain([FlowEndpoint::Pool(topology[node].pool)]);
        let positions: BTreeSet<&usize> =
            clients.filter_map(|client| self.clients.get(&client)).flatten().collect();
        let own: Vec<(&Flow, ConnectionEndpoint, &Vec<ConnectionEndpoint>)> = positions
            .into_iter()
            .map(|position| &self.flows[*position])
            .filter_map(|(id, servers)| Some((&flows[*id], client_on(topology, &flows[*id], node)?, servers)))
            .collect();
        let longest = own.iter().map(|(_, _, servers)| servers.len()).max().unwrap_or(0);
        let mut all: Vec<Attempt> = Vec::new();
        for distance in 0..longest {
            for (flow, client, servers) in own.iter().filter(|(_, _, servers)| distance < servers.len()) {
                let server = servers[(node.position() + 1 + distance) % servers.len()];
                let Some(new) = attempt(topology, flow, *client, server) else { continue };
                if let Some(old) = all
                    .iter_mut()
                    .find(|old| (old.node, old.balancer, old.port) == (new.node, new.balancer, new.port))
                {
                    old.clients.extend(new.clients);
                    old.clients.sort();
                    old.clients.dedup();
                } else if all.len() == MOST_DECLARED {
                    return all;
                } else {
                    all.push(new);
                }
            }
        }
        all
    }

    /// Ports of other nodes on which something listens, and which the rules block for this node.
    fn blocked(&self, topology: &Topology, node: NodeId) -> Vec<Attempt> {
        let (Some(matrix), Some(from)) = (&self.matrix, self.classes.get(&node)) else { return Vec::new() };
        let candidates = &self.blocked[*from];
        let longest = candidates.iter().map(|(_, ports)| ports.len()).max().unwrap_or(0);
        let mut all: Vec<Attempt> = Vec::new();
        for at in 0..longest {
            for (to, ports) in candidates {
                let members = &matrix.classes()[*to].members;
                let Some(own) = ports.get(at) else { continue };
                // The next member is another one, unless there is only one.
                let mut others = (0..2).map(|next| &members[(node.position() + at + next) % members.len()]);
                let Some(other) = others.find_map(|one| node_of(one).filter(|other| *other != node)) else {
                    continue;
                };
                let port = own.ports.range.first();
                let is_new = !all.iter().any(|old| (old.node, old.port) == (other, port));
                if is_new && all.len() < MOST_BLOCKED {
                    let server = match own.by {
                        Owner::Itself => topology[other].name.to_string(),
                        _ => own.by.name(topology).to_owned(),
                    };
                    let (clients, expected, tunnel) = (Vec::new(), Expected::Blocked, None);
                    all.push(Attempt {
                        node: other,
                        balancer: None,
                        public: None,
                        port,
                        server,
                        clients,
                        expected,
                        tunnel,
                    });
                }
            }
        }
        all
    }
}

/// Returns the field `blocked` of [`Probes`]. `inbound` has the services that each pool's rules allow from anywhere, where
/// nothing enforces the rules of the client.
fn blocked(topology: &Topology, matrix: &Matrix, inbound: &[Services]) -> Vec<Vec<(usize, Vec<Listening>)>> {
    let mut all = vec![Vec::new(); matrix.classes().len()];
    let mut waiting: Vec<usize> = (0..all.len()).collect();
    for (to, class) in matrix.classes().iter().enumerate() {
        let Some(node) = class.members.iter().find_map(node_of) else { continue };
        let mut known: BTreeMap<usize, Vec<Listening>> = BTreeMap::new();
        waiting.retain(|from| {
            let cell = matrix.cell(*from, to);
            let listeners = known.entry(cell).or_insert_with(|| {
                let passing = matrix.values()[cell].all().union(&inbound[topology[node].pool.position()]);
                let is_blocked = |own: &&Listening| {
                    own.ports.protocol == Protocol::Tcp
                        && Services::from(own.ports.first()).intersection(&passing).is_empty()
                };
                class.listening.iter().flatten().filter(is_blocked).copied().collect()
            });
            if !listeners.is_empty() {
                all[*from].push((to, listeners.clone()));
            }
            // A node tries one port of each class first. Its own class can have no other member.
            all[*from].len() <= MOST_BLOCKED
        });
    }
    all
}

fn node_of(whom: &ReachEndpoint) -> Option<NodeId> {
    match whom {
        ReachEndpoint::End(ConnectionEndpoint::Node(node)) => Some(*node),
        _ => None,
    }
}

/// Returns the question for the server behind a listener, unless the listener terminates TLS.
fn question_behind(topology: &Topology, id: LoadBalancerId, port: u16) -> Option<Question> {
    let balancer = &topology[id];
    let listener = balancer
        .listeners
        .iter()
        .find(|own| own.listen.port == port && !own.listen.protocol.needs_certificate())?
        .default_group()?;
    let bindings = services_at(topology, |node| listener.has(node), Ports::tcp(listener.forward.port)?);
    match bindings.first()?.by {
        PortOwner::Host(service) => product::question(topology, Some(service), listener.forward.port),
        PortOwner::Published { service, container, .. } => {
            product::question(topology, Some(service), container.first())
        }
        PortOwner::Tunnel(_) | PortOwner::Node => None,
    }
}

/// The client of a flow on a node.
fn client_on(topology: &Topology, flow: &Flow, node: NodeId) -> Option<ConnectionEndpoint> {
    match flow.client {
        FlowEndpoint::LoadBalancer(id) => {
            topology[id].haproxy.as_ref()?.nodes.contains(&node).then_some(ConnectionEndpoint::Node(node))
        }
        FlowEndpoint::Pool(pool) => (topology[node].pool == pool).then_some(ConnectionEndpoint::Node(node)),
        FlowEndpoint::Service(service) => {
            topology.instance_on(service, node).map(ConnectionEndpoint::Instance)
        }
        _ => None,
    }
}

/// The connection of a flow to a server on another node.
fn attempt(
    topology: &Topology,
    flow: &Flow,
    client: ConnectionEndpoint,
    server: ConnectionEndpoint,
) -> Option<Attempt> {
    if let Some((FlowEndpoint::LoadBalancer(id), ports)) = flow.crossing(topology) {
        return Some(Attempt {
            node: *topology[id].haproxy.as_ref()?.nodes.first()?,
            balancer: topology[id].virtual_address().map(|_| id),
            public: None,
            port: ports.range.first(),
            server: topology[id].name.to_string(),
            clients: vec![flow.client.name(topology).to_owned()],
            expected: Expected::Answer(question_behind(topology, id, ports.range.first())),
            tunnel: None,
        });
    }
    let node = server.node(topology).filter(|there| client.node(topology) != Some(*there))?;
    let balancer = if let FlowEndpoint::LoadBalancer(id) = flow.client { Some(&topology[id]) } else { None };
    if balancer.is_some_and(|own| !own.targets.contains(&node)) {
        return None;
    }
    let hops = connection(topology, flow, client, server)?.hops;
    let hop = hops.iter().find(|hop| matches!(hop.kind, HopKind::Published | HopKind::Server))?;
    let service = match flow.server {
        FlowEndpoint::Service(service) => Some(service),
        _ => None,
    };
    // A plain question fails where the server expects TLS or a PROXY header.
    let is_plain = balancer.iter().flat_map(|own| &own.listeners).all(|listener| {
        listener.target_groups.iter().all(|own| {
            let is_wrapped = listener.proxy_protocol.is_some() || own.forward.protocol.needs_certificate();
            let checks_tls =
                own.health_check.port == hop.port && own.health_check.protocol.needs_certificate();
            !(checks_tls || (is_wrapped && own.forward.port == hop.port))
        })
    });
    let tunnel = match flow.route {
        Route::Tunnels(mesh) => {
            let namespace = topology.instance_on(topology[mesh].namespace, client.node(topology)?)?;
            let near = hops.iter().find(|hop| hop.kind == HopKind::TunnelOut)?;
            Some(NearEnd { container: topology.container_name(namespace).to_string(), port: near.port })
        }
        _ => None,
    };
    Some(Attempt {
        node,
        balancer: None,
        public: None,
        port: hop.port,
        server: flow.server.name(topology).to_owned(),
        clients: vec![flow.client.name(topology).to_owned()],
        expected: Expected::Answer(
            product::question(topology, service, flow.ports.range.first()).filter(|_| is_plain),
        ),
        tunnel,
    })
}
