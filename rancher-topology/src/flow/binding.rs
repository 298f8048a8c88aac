//! Finds the service or process behind a port of a node.

use crate::scalar::{PortRange, Ports, Protocol};
use crate::topology::{MeshId, NodeId, PoolId, ServiceId, ServiceNetwork, Topology, TrafficTarget};

/// Ports of a node and their owner.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct PortBinding {
    /// The requested node ports that belong to this owner.
    pub ports: Ports,
    /// The owner of the ports.
    pub by: PortOwner,
}

/// The service or process that receives connections to a port of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum PortOwner {
    /// A service in the host network.
    Host(ServiceId),
    /// A service behind a published port. In a shared network namespace, this is the service that listens on the port.
    Published {
        /// The service.
        service: ServiceId,
        /// The container's ports, as many as the node's.
        container: PortRange,
        /// `true` if the topology has a listener on the container's ports.
        listens: bool,
    },
    /// The inbound tunnel of a mesh.
    Tunnel(MeshId),
    /// A host process: sshd, or the server of a `traffic-to` that names the pool.
    Node,
}

/// Returns the owners of `ports` on the nodes of a pool, in file order. The result is empty if the ports are unused.
///
/// Ports published on a loopback address are excluded, because other hosts cannot reach them.
///
/// ```
/// use rancher_topology::flow::bindings_at;
///
/// let topology = rancher_topology::load("
/// name: tiny
/// network: {name: lab, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}
/// nodes: {box: {first-address: {a: 10.0.1.10}, os: debian-13, engine: docker-29}}
/// services: {web: {image: nginx:1.27.2, placement: box, publish: [8080:80]}}
/// ")?;
/// let pool = topology.pool_ids().next().ok_or(vec![])?;
/// let count = |port: &str| port.parse().map(|ports| bindings_at(&topology, pool, ports).len());
/// assert_eq!(count("8080"), Ok(1));
/// assert_eq!(count("80"), Ok(0));
/// # Ok::<(), Vec<rancher_topology::Diagnostic>>(())
/// ```
#[must_use]
pub fn bindings_at(topology: &Topology, pool: PoolId, ports: Ports) -> Vec<PortBinding> {
    let mut bindings = services_at(topology, |node| topology[node].pool == pool, ports);
    let declared = declared_of_nodes(topology).filter(|(of, _)| *of == pool).map(|(_, ports)| ports);
    for own in std::iter::once(topology[pool].ssh()).chain(declared) {
        let shared = shared(own, ports).map(|range| Ports { range, ..ports });
        let binding = shared.map(|ports| PortBinding { ports, by: PortOwner::Node });
        bindings.extend(binding.filter(|binding| !bindings.contains(binding)));
    }
    bindings
}

/// Returns the ports of host processes, taken from `traffic-to` entries that name a pool.
pub(crate) fn declared_of_nodes(topology: &Topology) -> impl Iterator<Item = (PoolId, Ports)> {
    let by_services = topology.services.iter().flat_map(|service| &service.traffic_to);
    let by_nodes = topology.pools.iter().flat_map(|pool| pool.traffic_to.iter());
    let by_others = topology.externals.iter().flat_map(|external| &external.traffic_to);
    let by_reporters = topology.alert_connections().iter().map(|(_, traffic)| traffic);
    by_services.chain(by_nodes).chain(by_others).chain(by_reporters).filter_map(|traffic| match traffic.to {
        TrafficTarget::Pool(pool) => traffic.ports.map(|ports| (pool, ports)),
        _ => None,
    })
}

/// Returns the services that own a TCP or UDP port on any node.
pub(crate) fn services_on_port(topology: &Topology, port: u16) -> Vec<ServiceId> {
    let Ok(range) = PortRange::single(port) else { return Vec::new() };
    let ports = [Protocol::Tcp, Protocol::Udp].map(|protocol| Ports { protocol, range });
    let bindings = ports.into_iter().flat_map(|ports| services_at(topology, |_| true, ports));
    let services = bindings.filter_map(|binding| match binding.by {
        PortOwner::Host(service) | PortOwner::Published { service, .. } => Some(service),
        _ => None,
    });
    services.collect()
}

/// Returns the services that own `ports` on the nodes selected by `on`.
pub(crate) fn services_at(
    topology: &Topology,
    on: impl Fn(NodeId) -> bool,
    ports: Ports,
) -> Vec<PortBinding> {
    let mut bindings = Vec::new();
    for id in topology.candidates_at(ports.range.first(), ports.range.last()) {
        let service = &topology[id];
        let open_here = || service.placement.iter().any(|node| on(*node));
        if service.network == ServiceNetwork::Host {
            for range in service.listen.iter().filter_map(|own| shared(*own, ports)) {
                if open_here() {
                    bindings.push(PortBinding { ports: Ports { range, ..ports }, by: PortOwner::Host(id) });
                }
            }
        }
        for publish in service.publish_with_second_port() {
            let host = Ports { protocol: publish.protocol, range: publish.host };
            let Some(range) = shared(host, ports) else { continue };
            if publish.is_on_loopback() || !open_here() {
                continue;
            }
            let start = publish.container.first();
            let inside = |port: u16| start + (port - publish.host.first());
            let Ok(container) = PortRange::new(inside(range.first()), inside(range.last())) else { continue };
            let container = Ports { range: container, ..ports };
            for (own, by) in behind(topology, id, container) {
                let outside = |port: u16| publish.host.first() + (port - start);
                let range = PortRange::new(outside(own.first()), outside(own.last()));
                bindings.extend(range.ok().map(|range| PortBinding { ports: Ports { range, ..ports }, by }));
            }
        }
    }
    bindings
}

/// Returns the listeners and inbound tunnels on `ports` in the namespace of `owner`. Falls back to `owner` itself.
fn behind(topology: &Topology, owner: ServiceId, ports: Ports) -> Vec<(PortRange, PortOwner)> {
    let mut found = Vec::new();
    for other in topology.services_in_namespace(owner) {
        for container in topology[other].listen.iter().filter_map(|own| shared(*own, ports)) {
            found.push((container, PortOwner::Published { service: other, container, listens: true }));
        }
    }
    for id in topology.mesh_ids().filter(|id| topology[*id].namespace == owner) {
        let entry = topology[id].entry;
        if ports.protocol == Protocol::Tcp && ports.range.contains(entry) {
            found.extend(PortRange::single(entry).ok().map(|entry| (entry, PortOwner::Tunnel(id))));
        }
    }
    if found.is_empty() {
        let container = ports.range;
        found.push((container, PortOwner::Published { service: owner, container, listens: false }));
    }
    found
}

fn shared(one: Ports, other: Ports) -> Option<PortRange> {
    let (first, last) =
        (one.range.first().max(other.range.first()), one.range.last().min(other.range.last()));
    (one.protocol == other.protocol && first <= last).then(|| PortRange::new(first, last).ok()).flatten()
}
