//! Finds the server behind an address, and the `traffic-to` entry that would declare a connection to it.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr};

use itertools::Itertools as _;

use super::addresses::Address;
use super::audience::Audience;
use crate::flow::FlowEndpoint;
use crate::scalar::{DnsName, PortRange, Ports, Protocol};
use crate::topology::{
    DatabaseId, ExternalId, HostTarget, LoadBalancerId, NodeId, ServiceId, ServiceNetwork, Topology,
};

/// The meaning of a host.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Host {
    Node(NodeId),
    /// The nodes of a service or role.
    Members(Vec<ServiceId>),
    Database(DatabaseId),
    LoadBalancer(LoadBalancerId),
    External(ExternalId),
    /// A DNS name that the file does not describe.
    Name(String),
    /// An address that the file does not describe.
    Address(Ipv4Addr),
}

/// A connection to one port of a host.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Connection {
    pub(super) host: Host,
    /// The server. It is the internet for a host that the file does not describe.
    pub(super) server: FlowEndpoint,
    /// The port on the network.
    pub(super) port: Ports,
    /// The port in the server's container, which `traffic-to` names.
    pub(super) listener: Ports,
}

impl Connection {
    /// Returns the entry of `traffic-to`. `None` if the host first needs an entry under `endpoints`.
    pub(super) fn entry(&self, topology: &Topology) -> Option<String> {
        match &self.host {
            Host::Address(_) => return None,
            Host::Name(name) if name.parse::<DnsName>().is_ok_and(|name| name.is_internal()) => return None,
            _ => {}
        }
        Some(entry(self.server.name(topology), self.listener))
    }
}

/// Formats an entry of `traffic-to`.
pub(super) fn entry(server: &str, ports: Ports) -> String {
    format!("{server}:{}", ports.to_string().trim_end_matches("/tcp"))
}

/// The hosts of a topology, by name and by address.
pub(super) struct Servers<'t> {
    topology: &'t Topology,
    hosts: BTreeMap<String, Host>,
    services: BTreeMap<&'t str, Vec<ServiceId>>,
    /// Each domain with a service that serves it.
    sites: BTreeSet<(String, ServiceId)>,
}

impl<'t> Servers<'t> {
    pub(super) fn of(topology: &'t Topology) -> Self {
        let mut hosts = BTreeMap::new();
        for id in topology.load_balancer_ids() {
            hosts.insert(topology[id].name.to_ascii_lowercase(), Host::LoadBalancer(id));
        }
        for id in topology.external_ids().filter(|id| !topology[*id].is_internet()) {
            hosts.insert(topology[id].name.to_ascii_lowercase(), Host::External(id));
            hosts.extend(topology[id].host.iter().map(|name| (name.to_string(), Host::External(id))));
        }
        for id in topology.node_ids() {
            let names = [topology[id].address.to_string(), topology[id].name.to_ascii_lowercase()];
            hosts.extend(names.map(|name| (name, Host::Node(id))));
        }
        for id in topology.database_ids() {
            hosts.extend(topology[id].observed_address.map(|own| (own.to_string(), Host::Database(id))));
        }
        hosts.extend(
            topology.virtual_balancers().map(|(id, own)| (own.address.to_string(), Host::LoadBalancer(id))),
        );
        let mut sites = BTreeSet::new();
        for route in topology.domain_routes() {
            sites.extend(route.servers.iter().map(|(server, _)| (route.domain.clone(), *server)));
            // Behind a CDN or a tunnel, a domain leads to the internet.
            if topology[route.balancer].fronts().is_empty() {
                hosts.insert(route.domain, Host::LoadBalancer(route.balancer));
            }
        }
        hosts.extend(topology.host_names().into_iter().map(|record| match record.target {
            HostTarget::Database(id) => (record.name, Host::Database(id)),
            HostTarget::LoadBalancer(id) => (record.name, Host::LoadBalancer(id)),
        }));
        let mut services: BTreeMap<&str, Vec<ServiceId>> = BTreeMap::new();
        for id in topology.service_ids() {
            let (name, role) = (topology[id].name.as_str(), topology[id].role.as_str());
            for word in [Some(name), (role != name).then_some(role)].into_iter().flatten() {
                services.entry(word).or_default().push(id);
            }
        }
        Self { topology, hosts, services, sites }
    }

    pub(super) fn is_domain_of(&self, name: &str, service: ServiceId) -> bool {
        self.sites.contains(&(name.to_ascii_lowercase(), service))
    }

    /// Returns the services with this name or role.
    pub(super) fn named(&self, name: &str) -> &[ServiceId] {
        self.services.get(name).map_or(&[], Vec::as_slice)
    }

    /// Returns the meaning of an address's host. `None` if it stays on the node, or is not known to be a host.
    pub(super) fn host(&self, address: &Address) -> Option<Host> {
        let topology = self.topology;
        if let Some(name) = address.members() {
            return self.services.get(name).cloned().map(Host::Members);
        }
        let name = address.host.to_ascii_lowercase();
        if let Some(host) = self.hosts.get(&name) {
            return Some(host.clone());
        }
        let Ok(ip) = name.parse::<Ipv4Addr>() else {
            let (first, domain) = name.split_once('.')?;
            let is_internal = name.parse::<DnsName>().ok()?.is_internal();
            if let Some(node @ Host::Node(_)) = self.hosts.get(first).filter(|_| is_internal) {
                return Some(node.clone());
            }
            let is_local = domain.ends_with("localhost") || domain == "docker.internal";
            return (address.is_host && !is_local).then_some(Host::Name(name));
        };
        // `multicast-dropped` judges these.
        if Audience::of_setting(topology, address).is_some() {
            return None;
        }
        let around = topology.external_ids().filter_map(|id| {
            let range = topology[id].addresses.iter().find(|range| range.contains(&IpAddr::V4(ip)))?;
            Some((range.prefix_len(), !topology[id].ports.is_empty(), id))
        });
        if let Some((.., id)) = around.max() {
            return Some(Host::External(id));
        }
        let bridges = topology.pools.iter().flat_map(|pool| pool.container_networks.iter());
        let mut inside = bridges
            .chain(topology.overlays.iter().map(|own| &own.cidr))
            .chain(topology.bridges.iter().filter(|own| !own.existing).filter_map(|own| own.cidr.as_deref()))
            .chain([&*topology.network.service_network]);
        let is_netmask = ip.octets()[0] >= 240;
        let is_local = ip.is_loopback() || ip.is_unspecified() || ip.is_link_local() || is_netmask;
        (!is_local && !inside.any(|range| range.contains(&ip))).then_some(Host::Address(ip))
    }

    /// Returns the connections that an address means: one for each pool of a list. Without a port, they are possibilities,
    /// one for each port for clients.
    pub(super) fn connections(&self, host: &Host, address: &Address) -> Vec<Connection> {
        let topology = self.topology;
        let direct = |server, ports: Vec<Ports>| ports.into_iter().map(|own| (server, own, own)).collect();
        let (sockets, otherwise): (Vec<_>, Vec<_>) = match host {
            Host::Node(_) | Host::Members(_) => {
                let services = self.services_at(host, address.port.is_some());
                let sockets = services.into_iter().flat_map(|id| {
                    let own = host_ports(topology, id, address.port.is_none()).into_iter();
                    own.map(move |(port, listener)| (FlowEndpoint::Service(id), port, listener))
                });
                let pools = self.nodes(host).into_iter().map(|node| FlowEndpoint::Pool(topology[node].pool));
                (sockets.collect(), pools.unique().collect())
            }
            Host::Database(id) => {
                let (server, port) = (FlowEndpoint::Database(*id), Ports::tcp(topology[*id].port));
                return port
                    .map(|port| Connection { host: host.clone(), server, port, listener: port })
                    .into_iter()
                    .collect();
            }
            Host::LoadBalancer(id) => {
                let ports = topology[*id].listeners.iter().flat_map(|own| own.listen.sockets());
                (direct(FlowEndpoint::LoadBalancer(*id), ports.collect()), Vec::new())
            }
            Host::External(id) => {
                let server = FlowEndpoint::External(*id);
                (direct(server, topology[*id].ports.clone()), vec![server])
            }
            Host::Name(_) | Host::Address(_) => (Vec::new(), vec![FlowEndpoint::Internet]),
        };
        let connection = |(server, port, listener)| Connection { host: host.clone(), server, port, listener };
        if address.protocol == Some(Protocol::Ip) {
            return otherwise
                .into_iter()
                .map(|server| connection((server, Ports::icmp(), Ports::icmp())))
                .collect();
        }
        let Some(number) = address.port else {
            return sockets
                .into_iter()
                .filter(|(_, own, _)| own.protocol != Protocol::Ip)
                .map(connection)
                .collect();
        };
        let single = |protocol, number| Some(Ports { protocol, range: PortRange::single(number).ok()? });
        let protocols = address.protocols();
        let found = protocols.iter().find_map(|protocol| {
            let (server, port, listener) =
                sockets.iter().find(|(_, own, _)| own.protocol == *protocol && own.range.contains(number))?;
            let inside = listener.range.first() + (number - port.range.first());
            Some((*server, single(*protocol, number)?, single(*protocol, inside)?))
        });
        // A name before a number can also be a user and a group, or an image and its tag.
        let port = single(protocols[0], number).filter(|_| address.is_host || address.host.contains('.'));
        match (found, port) {
            (Some(found), _) => vec![connection(found)],
            (None, Some(port)) => {
                otherwise.into_iter().map(|server| connection((server, port, port))).collect()
            }
            (None, None) => Vec::new(),
        }
    }

    /// Returns the service that has a port of a node only inside its container, if the node has no listener there.
    pub(super) fn unpublished(&self, connection: &Connection) -> Option<ServiceId> {
        let (FlowEndpoint::Pool(_), port) = (connection.server, connection.port) else { return None };
        self.services_at(&connection.host, true).into_iter().find(|id| {
            self.topology[*id]
                .listen
                .iter()
                .chain(&self.topology[*id].expose)
                .any(|own| own.protocol == port.protocol && own.range.overlaps(port.range))
        })
    }

    /// Returns the nodes that a connection goes to, sorted.
    pub(super) fn nodes_of(&self, connection: &Connection) -> Vec<NodeId> {
        let mut nodes = self.nodes(&connection.host);
        if let FlowEndpoint::Pool(pool) = connection.server {
            nodes.retain(|node| self.topology[*node].pool == pool);
        }
        nodes
    }

    /// Returns the nodes of a host, sorted.
    fn nodes(&self, host: &Host) -> Vec<NodeId> {
        let mut nodes = match host {
            Host::Node(id) => vec![*id],
            Host::Members(ids) => ids.iter().flat_map(|id| &self.topology[*id].placement).copied().collect(),
            _ => Vec::new(),
        };
        nodes.sort_unstable();
        nodes.dedup();
        nodes
    }

    /// Returns the services that can be meant on the nodes of a host. A list of members can also lead to their neighbours.
    fn services_at(&self, host: &Host, with_neighbours: bool) -> Vec<ServiceId> {
        let topology = self.topology;
        let (mut all, node) = match host {
            Host::Node(id) => (Vec::new(), Some(id)),
            Host::Members(ids) => (
                ids.clone(),
                ids.first().and_then(|id| topology[*id].placement.first()).filter(|_| with_neighbours),
            ),
            _ => return Vec::new(),
        };
        all.extend(
            node.into_iter().flat_map(|id| topology.instances_on(*id)).map(|one| topology[*one].service),
        );
        all.dedup();
        all
    }
}

/// Returns the ports of a service that other nodes can reach, each with the ports in its container.
pub(super) fn host_ports(topology: &Topology, id: ServiceId, only_for_clients: bool) -> Vec<(Ports, Ports)> {
    let (service, owner) = (&topology[id], &topology[topology.namespace_service(id)]);
    let listeners =
        if only_for_clients { service.client_ports().collect() } else { service.listen.value.clone() };
    if owner.network == ServiceNetwork::Host {
        return listeners.into_iter().map(|own| (own, own)).collect();
    }
    let published = owner.publish.iter().filter(|publish| !publish.is_on_loopback());
    let pairs =
        published.map(|own| [own.host, own.container].map(|range| Ports { protocol: own.protocol, range }));
    let is_heard = |inside: &Ports| {
        listeners.iter().any(|own| own.protocol == inside.protocol && own.range.overlaps(inside.range))
    };
    pairs.map(<(Ports, Ports)>::from).filter(|(_, inside)| is_heard(inside)).collect()
}
