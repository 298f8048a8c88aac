//! The listeners of each network namespace, and their locations in the topology file.
//!
//! A namespace belongs to one service, and other services can join it. All services in the host network share the
//! node's namespace.

use std::net::IpAddr;

use crate::diagnostic::{MOST_PLACES, Span};
use crate::lint::Context;
use crate::scalar::{PortRange, Ports, Protocol};
use crate::topology::derived::ShortForm;
use crate::topology::{Mesh, MeshId, ServiceId, ServiceKind, ServiceNetwork, Topology};

/// The value in the topology file that declares a listener.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum SocketSource {
    /// An entry of a service's `listen`.
    Listen(ServiceId, usize),
    /// An entry of a service's `publish`.
    Publish(ServiceId, usize),
    /// A mesh's `port`. On each node, the carried service and the tunnels to the other nodes share the range that
    /// starts there.
    Carried(MeshId),
    /// A mesh's `entry`.
    Entry(MeshId),
}

impl SocketSource {
    /// Returns the location in the topology file.
    pub(super) fn span(self, cx: &Context) -> Span {
        let document = cx.document;
        let service = |id: ServiceId| document.services.get_index(id.position());
        let tunnel = |id: MeshId| document.tunnels.get_index(id.position());
        let span = match self {
            Self::Listen(id, at) => {
                service(id).and_then(|(_, written)| Some(written.listen.as_ref()?.get(at)?.span))
            }
            Self::Publish(id, at) => service(id).and_then(|(_, written)| Some(written.publish.get(at)?.span)),
            Self::Carried(id) => tunnel(id).map(|(_, written)| written.port.span),
            Self::Entry(id) => tunnel(id).map(|(_, written)| written.entry.span),
        };
        let product = match self {
            Self::Listen(id, _) | Self::Publish(id, _) => {
                service(id).and_then(|(_, written)| written.product.as_ref())
            }
            Self::Carried(_) | Self::Entry(_) => None,
        };
        span.or(self.cause(cx.topology)).or(product.map(|product| product.span)).unwrap_or(document.name.span)
    }

    /// Returns the location of the `domain` or `traffic-to` that publishes this port.
    pub(super) fn cause(self, topology: &Topology) -> Option<Span> {
        let Self::Publish(id, at) = self else { return None };
        topology[id]
            .derived_ports
            .iter()
            .find(|own| own.value == topology[id].publish[at])
            .map(|own| own.span)
    }

    /// Returns whether a product publishes this port. The file then has no entry that a fix could replace.
    pub(super) fn is_published_by_product(self, topology: &Topology) -> bool {
        matches!(self, Self::Publish(id, _) if topology[id].product.as_ref().is_some_and(|product| product.publishes))
    }

    /// Returns the short form that has added the listener's service.
    pub(super) fn short_form(self, topology: &Topology) -> Option<ShortForm> {
        let (Self::Listen(id, _) | Self::Publish(id, _)) = self else { return None };
        topology.short_form_of(&topology[id].name)
    }

    /// The name of the service or the mesh.
    pub(super) fn owner(self, topology: &Topology) -> &str {
        match self {
            Self::Listen(id, _) | Self::Publish(id, _) => &topology[id].name,
            Self::Carried(id) | Self::Entry(id) => &topology[id].name,
        }
    }
}

/// A listener on a port or a port range.
#[derive(Debug, Clone, Copy)]
pub(super) struct Socket {
    pub(super) source: SocketSource,
    /// The bound address. An unspecified address covers its family, and `None` covers both families. Entries of
    /// `listen` have `None`: their address is not declared, and a process that binds `::` gets both families.
    pub(super) address: Option<IpAddr>,
    pub(super) ports: Ports,
}

/// Returns the listeners from a service's `listen` or `product`, without those that only `publish` implies.
pub(super) fn stated_listens(cx: &Context, id: ServiceId) -> impl Iterator<Item = Socket> {
    let service = &cx.topology[id];
    // `listener-port-taken` checks the ports of load balancers.
    let is_known =
        service.kind != ServiceKind::Balancer && (!service.listen.is_assumed() || service.product.is_some());
    service.listen.iter().filter(move |_| is_known).enumerate().map(move |(at, ports)| Socket {
        source: SocketSource::Listen(id, at),
        address: None,
        ports: *ports,
    })
}

/// Returns the host ports that Docker binds for a service.
pub(super) fn published(topology: &Topology, id: ServiceId) -> impl Iterator<Item = Socket> {
    topology[id].publish.iter().enumerate().map(move |(at, publish)| Socket {
        source: SocketSource::Publish(id, at),
        // Without an address, Docker binds the port for both IPv4 and IPv6.
        address: publish.address,
        ports: Ports { protocol: publish.protocol, range: publish.host },
    })
}

/// Returns the sockets that a mesh binds in its namespace. They are the same on every node.
///
/// Each node of the pool has one port. The carried service listens on the local node's port. The tunnels listen on the
/// ports of the other nodes, on loopback.
pub(super) fn mesh_sockets(topology: &Topology, id: MeshId) -> impl Iterator<Item = Socket> {
    let mesh = &topology[id];
    let tcp = |range| Ports { protocol: Protocol::Tcp, range };
    let socket = |source, ports| Socket { source, address: None, ports };
    let carried = local_range(topology, mesh).map(|range| socket(SocketSource::Carried(id), tcp(range)));
    let entry = PortRange::single(mesh.entry).ok().map(|range| socket(SocketSource::Entry(id), tcp(range)));
    carried.into_iter().chain(entry)
}

/// Returns the ports that a mesh uses in its namespace, one for each node of its pool.
pub(super) fn local_range(topology: &Topology, mesh: &Mesh) -> Option<PortRange> {
    PortRange::new(mesh.port, mesh.local_port(topology[mesh.pool].nodes.len())).ok()
}

/// The network namespaces of a topology, with their listeners.
#[derive(Debug)]
pub(super) struct Namespaces {
    of_services: Vec<Namespace>,
    of_nodes: Namespace,
}

/// A network namespace. It is the same on every node.
#[derive(Debug, Clone, Default)]
pub(super) struct Namespace {
    /// The declared services in the namespace.
    pub(super) members: Vec<ServiceId>,
    /// The ports that have a listener.
    pub(super) listening: Vec<Ports>,
    /// True if every member declares its listeners.
    pub(super) known: bool,
}

impl Namespaces {
    pub(super) fn of(cx: &Context) -> Self {
        let topology = cx.topology;
        let empty = Namespace { known: true, ..Namespace::default() };
        let mut carried = vec![false; topology.services.len()];
        for mesh in &topology.meshes {
            carried[mesh.carries.position()] = true;
        }
        let mut all = Self { of_services: vec![empty.clone(); topology.services.len()], of_nodes: empty };
        for id in topology.service_ids().filter(|id| topology[*id].kind == ServiceKind::Declared) {
            let written = cx.document.services.get_index(id.position());
            let stated = written.is_some_and(|(_, written)| written.listen.is_some());
            let namespace = all.slot(topology, id);
            namespace.members.push(id);
            namespace.listening.extend(topology[id].listen.iter());
            namespace.known &= stated || carried[id.position()];
            all.of_nodes.listening.extend(published(topology, id).map(|socket| socket.ports));
        }
        for id in topology.mesh_ids() {
            let namespace = all.slot(topology, topology[id].namespace);
            namespace.listening.extend(mesh_sockets(topology, id).map(|socket| socket.ports));
        }
        all
    }

    /// The namespace that a service's containers are in.
    pub(super) fn of_service(&self, topology: &Topology, id: ServiceId) -> &Namespace {
        let owner = topology.namespace_service(id);
        if topology[owner].network == ServiceNetwork::Host {
            &self.of_nodes
        } else {
            &self.of_services[owner.position()]
        }
    }

    fn slot(&mut self, topology: &Topology, id: ServiceId) -> &mut Namespace {
        let owner = topology.namespace_service(id);
        if topology[owner].network == ServiceNetwork::Host {
            &mut self.of_nodes
        } else {
            &mut self.of_services[owner.position()]
        }
    }
}

impl Namespace {
    pub(super) fn listens_on(&self, protocol: Protocol, port: u16) -> bool {
        self.listening.iter().any(|ports| ports.protocol == protocol && ports.range.contains(port))
    }
}

/// Formats ports, sorted and without duplicates: `8080/tcp and 9090/tcp`, or `nothing`.
pub(super) fn listing(ports: &[Ports]) -> String {
    let mut ports = ports.to_vec();
    ports.sort_unstable();
    ports.dedup();
    let words: Vec<String> = ports.iter().map(ToString::to_string).collect();
    in_words(&words).unwrap_or_else(|| "nothing".to_owned())
}

/// Formats a list of limited length: `a, b and c`, or `a, b, c and 9 more`. Returns `None` for an empty list.
pub(super) fn in_words(words: &[String]) -> Option<String> {
    if words.is_empty() { None } else { Some(crate::wording::with_and_at_most(words, MOST_PLACES)) }
}

/// Formats a list of names, each in backticks.
pub(super) fn names<'n>(names: impl IntoIterator<Item = &'n str>) -> String {
    let words: Vec<String> = names.into_iter().map(|name| format!("`{name}`")).collect();
    in_words(&words).unwrap_or_default()
}

/// Formats nodes as "`node-2`" or "`node-2` and 1 more node".
pub(super) fn nodes(first: &str, count: usize) -> String {
    match count {
        0 | 1 => format!("`{first}`"),
        2 => format!("`{first}` and 1 more node"),
        _ => format!("`{first}` and {} more nodes", count - 1),
    }
}
