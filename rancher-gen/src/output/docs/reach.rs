//! The listeners of a node, the rules that allow them and the flows that use them. Computed once per pool.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::Topology;
use rancher_topology::document::Scope;
use rancher_topology::flow::{Flow, FlowEndpoint, FlowGraph, Reason, Route};
use rancher_topology::policy::{HostPolicy, HostRule, PeerSet};
use rancher_topology::scalar::{PortRange, Ports, Protocol};
use rancher_topology::topology::{LoadBalancer, MeshId, ServiceId, ServiceKind, ServiceNetwork};
use serde::Serialize;

use super::many;
use crate::output::Context;
use crate::template::Raw;

/// Listeners and rules, by pool and by service.
pub(super) struct Reach {
    /// Indexed by pool position.
    pub(super) pools: Vec<PoolReach>,
    /// Each service's listeners inside a container's network namespace.
    pub(super) inside: BTreeMap<ServiceId, Inside>,
}

/// The listeners and rules of a pool's nodes.
pub(super) struct PoolReach {
    /// The sockets in the host's network namespace, by owning service.
    pub(super) sockets: BTreeMap<ServiceId, Vec<Socket>>,
    /// The rules of the host firewall.
    pub(super) rules: Vec<Rule>,
}

/// A socket in the host's network namespace: a published port, or a listener of a service with host networking.
#[derive(Serialize)]
pub(super) struct Socket {
    address: String,
    ports: Raw,
    protocol: Raw,
    leads_to: Option<String>,
    admitted: Vec<String>,
    used_by: Vec<String>,
    #[serde(skip)]
    at: Ports,
}

/// A rule of the host firewall, with the listeners that it exposes.
#[derive(Serialize)]
pub(super) struct Rule {
    packets: String,
    from: String,
    purpose: Option<String>,
    there: Vec<String>,
    widened: Option<String>,
}

/// A service's listeners inside a container's network namespace.
#[derive(Default)]
pub(super) struct Inside {
    /// The service's `listen` ports.
    pub(super) own: Vec<InsidePort>,
    /// Ports that tunnel meshes carry. Their numbers depend on the node's index.
    pub(super) carried: Vec<(MeshId, Vec<String>)>,
}

/// A port inside a container's network namespace.
#[derive(Serialize)]
pub(super) struct InsidePort {
    pub(super) ports: Raw,
    pub(super) protocol: Raw,
    pub(super) reached_by: Vec<String>,
}

/// A flow as it arrives at the server's node.
struct Arrival {
    ports: Ports,
    from: String,
}

impl Rule {
    /// Returns whether the rule allows more addresses than the security group does.
    pub(super) fn is_widened(&self) -> bool {
        self.widened.is_some()
    }
}

impl PoolReach {
    /// Returns whether a service listens on any of these node ports.
    pub(super) fn listens(&self, ports: Ports) -> bool {
        self.sockets.values().flatten().any(|socket| overlap(socket.at, ports))
    }
}

impl Reach {
    pub(super) fn of(cx: &Context<'_>) -> Self {
        let topology = cx.topology;
        let arrivals = arrivals(topology, cx.flows);
        let bare = arrivals_at_bare_nodes(topology, cx.flows);
        let on_pools = services_of_pools(topology);
        let pools = topology
            .pool_ids()
            .map(|id| {
                pool_reach(
                    topology,
                    &cx.hosts[id.position()],
                    &on_pools[id.position()],
                    &arrivals,
                    &bare[id.position()],
                )
            })
            .collect();
        let declared = topology.service_ids().filter(|id| topology[*id].kind == ServiceKind::Declared);
        let inside = declared.filter_map(|id| Some((id, inside(topology, cx.flows, id)?))).collect();
        Self { pools, inside }
    }
}

fn pool_reach(
    topology: &Topology,
    host: &HostPolicy,
    services: &[ServiceId],
    arrivals: &BTreeMap<ServiceId, Vec<Arrival>>,
    bare: &[Arrival],
) -> PoolReach {
    let sockets: BTreeMap<ServiceId, Vec<Socket>> = services
        .iter()
        .map(|id| (*id, sockets(topology, host, *id, arrivals.get(id).map_or(&[], Vec::as_slice))))
        .filter(|(_, sockets)| !sockets.is_empty())
        .collect();
    let rules = host.rules.iter().map(|rule| firewall_rule(topology, rule, &sockets, bare)).collect();
    PoolReach { sockets, rules }
}

fn sockets(topology: &Topology, host: &HostPolicy, id: ServiceId, arrivals: &[Arrival]) -> Vec<Socket> {
    let service = &topology[id];
    let socket = |address: String, at: Ports, leads_to: Option<String>, closed: bool| Socket {
        address,
        ports: Raw::number(at.range),
        protocol: Raw::number(at.protocol),
        leads_to,
        admitted: if closed { Vec::new() } else { admitted(host, at) },
        used_by: used_by(arrivals, at),
        at,
    };
    let published = service.publish_with_second_port().map(|publish| {
        let at = Ports { protocol: publish.protocol, range: publish.host };
        let inside =
            listener_behind(topology, id, Ports { protocol: publish.protocol, range: publish.container });
        socket(
            publish.address.map_or("0.0.0.0".to_owned(), |address| address.to_string()),
            at,
            Some(format!("{} of {inside}", publish.container)),
            publish.is_on_loopback(),
        )
    });
    let own = if service.network == ServiceNetwork::Host { service.listen.as_slice() } else { &[] };
    published.chain(own.iter().map(|at| socket("0.0.0.0".to_owned(), *at, None, false))).collect()
}

/// Returns the name of the service or tunnel mesh that listens on `at` in `owner`'s network namespace.
fn listener_behind(topology: &Topology, owner: ServiceId, at: Ports) -> String {
    let way_in = |mesh: &&rancher_topology::topology::Mesh| {
        mesh.namespace == owner && at.protocol == Protocol::Tcp && at.range.contains(mesh.entry)
    };
    if let Some(mesh) = topology.meshes.iter().find(way_in) {
        return mesh.name.to_string();
    }
    let declared = topology.service_ids().filter(|id| topology[*id].kind == ServiceKind::Declared);
    let listens = |id: &ServiceId| {
        topology.namespace_service(*id) == owner && topology[*id].listen.iter().any(|own| overlap(*own, at))
    };
    topology[declared.into_iter().find(listens).unwrap_or(owner)].name.to_string()
}

/// Lists the rules that allow traffic to a socket.
fn admitted(host: &HostPolicy, at: Ports) -> Vec<String> {
    let admits = |rule: &&HostRule| rule.traffic.admits(at.protocol, at.range);
    many::few(host.rules.iter().filter(|rule| rule.destination.is_none()).filter(admits).map(|rule| {
        let purpose = rule.purpose.as_ref().map_or_else(String::new, |purpose| format!(" ({purpose})"));
        format!("{} from {}{purpose}", rule.traffic, rule.peers.name)
    }))
}

fn used_by(arrivals: &[Arrival], at: Ports) -> Vec<String> {
    let mut words: Vec<&str> = Vec::new();
    for arrival in arrivals.iter().filter(|arrival| overlap(arrival.ports, at)) {
        if !words.contains(&arrival.from.as_str()) {
            words.push(&arrival.from);
        }
    }
    many::few(words)
}

fn firewall_rule(
    topology: &Topology,
    rule: &HostRule,
    sockets: &BTreeMap<ServiceId, Vec<Socket>>,
    bare: &[Arrival],
) -> Rule {
    let meets = |at: Ports| rule.traffic.admits(at.protocol, at.range);
    let mut there: Vec<String> = sockets
        .iter()
        .filter(|(_, sockets)| sockets.iter().any(|socket| meets(socket.at)))
        .map(|(id, _)| topology[*id].name.to_string())
        .collect();
    for arrival in bare.iter().filter(|arrival| meets(arrival.ports)) {
        if !there.contains(&arrival.from) {
            there.push(arrival.from.clone());
        }
    }
    if let Some((id, _)) = topology.haproxies().find(|(_, own)| Some(own.address) == rule.destination) {
        let listens = topology[id]
            .listeners
            .iter()
            .filter_map(|own| PortRange::single(own.listen.port).ok())
            .map(|range| Ports { protocol: Protocol::Tcp, range })
            .any(meets);
        there = listens.then(|| topology[id].name.to_string()).into_iter().collect();
    }
    Rule {
        packets: rule
            .destination
            .map_or_else(|| rule.traffic.to_string(), |to| format!("{} to {to}", rule.traffic)),
        from: peers(&rule.peers),
        purpose: rule.purpose.as_ref().map(ToString::to_string),
        there: many::few(there),
        widened: rule.peers.widened.clone(),
    }
}

/// Formats a rule's peers: a CIDR block, or a group name with its addresses.
fn peers(set: &PeerSet) -> String {
    match set.networks.as_slice() {
        [only] if only.to_string() == set.name => set.name.clone(),
        [] => format!("{} (no addresses)", set.name),
        networks if networks.len() <= many::HANDFUL => format!("{} ({})", set.name, many::listed(networks)),
        networks => format!("{} ({} ranges of addresses)", set.name, many::count(networks.len())),
    }
}

/// The services with sockets on the addresses of each pool, in the order of the topology file.
fn services_of_pools(topology: &Topology) -> Vec<Vec<ServiceId>> {
    let mut all = vec![Vec::new(); topology.pools.len()];
    let proxies: BTreeSet<ServiceId> =
        topology.load_balancers.iter().filter_map(proxy_on_node_addresses).collect();
    for id in topology
        .service_ids()
        .filter(|id| topology[*id].kind == ServiceKind::Declared || proxies.contains(id))
    {
        let mut last = None;
        for node in &topology[id].placement {
            let pool = topology[*node].pool;
            if last != Some(pool) && !all[pool.position()].contains(&id) {
                all[pool.position()].push(id);
            }
            last = Some(pool);
        }
    }
    all
}

/// Returns the process of a load balancer that has no virtual address.
fn proxy_on_node_addresses(balancer: &LoadBalancer) -> Option<ServiceId> {
    let haproxy = balancer.haproxy.as_ref()?;
    if haproxy.is_direct || haproxy.virtual_address().is_some() { None } else { Some(haproxy.services[0]) }
}

/// Returns the flows to node ports, by the service that owns the port.
fn arrivals(topology: &Topology, flows: &FlowGraph) -> BTreeMap<ServiceId, Vec<Arrival>> {
    let mut all: BTreeMap<ServiceId, Vec<Arrival>> = BTreeMap::new();
    for flow in flows.flows() {
        let server = match flow.server {
            FlowEndpoint::Service(id) => Some(id),
            FlowEndpoint::LoadBalancer(id) => proxy_on_node_addresses(&topology[id]),
            _ => None,
        };
        let Some(server) = server else { continue };
        let (owner, range) = match &flow.route {
            Route::Published(range) => (topology.namespace_service(server), Some(*range)),
            Route::Direct => (topology.namespace_service(server), Some(flow.ports.range)),
            Route::Tunnels(mesh) => {
                (topology[*mesh].namespace, PortRange::single(topology[*mesh].published).ok())
            }
            Route::Loopback | Route::Overlay(_) | Route::Bridge | Route::Balanced { .. } | Route::Nowhere => {
                continue;
            }
        };
        let Some(range) = range else { continue };
        let ports = Ports { protocol: flow.ports.protocol, range };
        all.entry(owner).or_default().push(Arrival { ports, from: sentence(topology, flow) });
    }
    all
}

/// Returns the flows to node ports that no service owns, indexed by pool position.
fn arrivals_at_bare_nodes(topology: &Topology, flows: &FlowGraph) -> Vec<Vec<Arrival>> {
    let mut all: Vec<Vec<Arrival>> = topology.pools.iter().map(|_| Vec::new()).collect();
    for flow in flows.flows() {
        // A whole protocol has no socket.
        if let (Protocol::Ip, FlowEndpoint::Service(id)) = (flow.ports.protocol, flow.server) {
            let pools: BTreeSet<_> = topology[id].placement.iter().map(|node| topology[*node].pool).collect();
            for pool in pools {
                all[pool.position()].push(Arrival { ports: flow.ports, from: topology[id].name.to_string() });
            }
        }
        let FlowEndpoint::Pool(pool) = flow.server else { continue };
        let from = match flow.route {
            Route::Nowhere => format!("no listener, although {} connects to it", flow.client.name(topology)),
            _ => format!("the node itself, for {}", flow.client.name(topology)),
        };
        all[pool.position()].push(Arrival { ports: flow.ports, from });
    }
    all
}

/// Describes a flow's client and server.
fn sentence(topology: &Topology, flow: &Flow) -> String {
    let (client, server) = (flow.client.name(topology), flow.server.name(topology));
    match (flow.reason, &flow.route) {
        (Reason::Listener, _) => format!("{client}, to {server}"),
        (Reason::HealthCheck, _) => format!("{client}, health check"),
        (Reason::Stated, Route::Tunnels(mesh)) => {
            format!("{client}, to {server} through {}", topology[*mesh].name)
        }
        (Reason::Stated, _) => match flow.scope {
            Scope::EveryNode => format!("{client}, to {server}"),
            Scope::OwnNode => format!("{client} on the same node, to {server}"),
            Scope::OtherNodes => format!("{client} on other nodes, to {server}"),
        },
    }
}

/// Returns a service's listeners inside a container's network namespace, or `None` with host networking.
fn inside(topology: &Topology, flows: &FlowGraph, id: ServiceId) -> Option<Inside> {
    let service = &topology[id];
    let owner = topology.namespace_service(id);
    if topology[owner].network == ServiceNetwork::Host {
        return None;
    }
    let own = service.listen.iter().map(|at| InsidePort {
        ports: Raw::number(at.range),
        protocol: Raw::number(at.protocol),
        reached_by: reached_by(topology, flows, id, owner, *at),
    });
    let meshes = topology.mesh_ids().filter(|mesh| topology[*mesh].carries == id);
    let carried = meshes.filter_map(|mesh| {
        let at = Ports { protocol: Protocol::Tcp, range: PortRange::single(topology[mesh].port).ok()? };
        Some((mesh, reached_by(topology, flows, id, owner, at)))
    });
    Some(Inside { own: own.collect(), carried: carried.collect() })
}

/// Lists how clients reach a port inside a network namespace, such as by a published port, loopback or an overlay.
fn reached_by(
    topology: &Topology,
    flows: &FlowGraph,
    id: ServiceId,
    owner: ServiceId,
    at: Ports,
) -> Vec<String> {
    let leads_here = topology[owner]
        .publish
        .iter()
        .filter(|publish| overlap(Ports { protocol: publish.protocol, range: publish.container }, at));
    let mut words: Vec<String> =
        leads_here.map(|publish| format!("port {} of the node", publish.host)).collect();
    for flow in flows.to(FlowEndpoint::Service(id)).filter(|flow| overlap(flow.ports, at)) {
        let client = flow.client.name(topology);
        let word = match &flow.route {
            Route::Loopback => format!("{client}, over loopback"),
            Route::Tunnels(mesh) => format!("{client}, over loopback or through {}", topology[*mesh].name),
            Route::Overlay(overlay) => format!("{client}, over {}", topology[*overlay].name),
            Route::Bridge => format!("{client}, on the same node"),
            Route::Balanced { balancer, listen, .. } => {
                format!("{client}, through {}:{listen}", topology[*balancer].name)
            }
            Route::Published(_) | Route::Direct | Route::Nowhere => continue,
        };
        if !words.contains(&word) {
            words.push(word);
        }
    }
    many::few(words)
}

fn overlap(one: Ports, other: Ports) -> bool {
    one.protocol == other.protocol && one.range.overlaps(other.range)
}
