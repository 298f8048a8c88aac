//! Gives a site that starts first its second host port, or finds the reason why it gets none.
//!
//! The second port is not added to `publish`, because a container publishes only one of the two ports at a time.

use std::collections::BTreeSet;
use std::iter::repeat;

use crate::document::{Provider, Scope};
use crate::scalar::{ListenerProtocol, PortNumber, PortRange, Protocol, Publish};
use crate::topology::bridges::digest;
use crate::topology::{
    Listener, NodeId, Probe, Replacement, ReplacementReason as Reason, SecondPort, SecurityRule, Service,
    ServiceId, ServiceNetwork, TargetGroup, Topology, Traffic, TrafficTarget,
};

/// The first of 10,000 ports, which end below the first ports of the sites.
const FIRST_PORT: u16 = 10_000;
const PORT_COUNT: u16 = 10_000;

/// The distance between the candidates of a site. It is long, so that they leave a published range.
const STRIDE: u16 = 997;

pub(super) struct SecondPorts {
    /// The port that follows from the name of each site. No other site gets it as a substitute.
    preferred: BTreeSet<u16>,
    /// With a shared network namespace, all containers of a node restart together.
    nodes_with_shared_namespaces: BTreeSet<NodeId>,
}

impl SecondPorts {
    pub(super) fn new(topology: &Topology) -> Self {
        let sites = topology.services.iter().filter(|service| service.has_domain);
        let guests =
            topology.services.iter().filter(|service| matches!(service.network, ServiceNetwork::Of(_)));
        Self {
            preferred: sites.map(preferred_port).collect(),
            nodes_with_shared_namespaces: guests
                .flat_map(|service| service.placement.iter().copied())
                .collect(),
        }
    }

    /// Returns the best way that the ports of a service allow.
    pub(super) fn replacement(&self, topology: &Topology, id: ServiceId) -> Replacement {
        let service = &topology[id];
        let (reason, second_port) = match self.find(topology, service) {
            Err(reason) => (reason, None),
            Ok(second) => match reason_to_keep_port(topology, id, second.first.host) {
                None => return Replacement::Alternate(second),
                // Replicas leave their load balancers for a second start, and need no other port for it.
                Some(reason) if service.placement.len() > 1 => (reason, None),
                Some(reason) => (reason, Some(SecondPort { alternates: false, ..second })),
            },
        };
        if service.may_also_stop_first() {
            return Replacement::StopFirst(reason);
        }
        Replacement::StartTwice { reason, second_port }
    }

    fn find(&self, topology: &Topology, service: &Service) -> Result<SecondPort, Reason> {
        if !service.has_domain || *topology.network.provider == Provider::Aws {
            return Err(Reason::NoSiteProxy);
        }
        // The port is a variable of the compose file.
        if service.placement.iter().any(|node| !topology.pool_of(*node).engine.has_compose_plugin()) {
            return Err(Reason::NoComposePlugin);
        }
        if service.placement.iter().any(|node| self.nodes_with_shared_namespaces.contains(node)) {
            return Err(Reason::NeighbourSharesNamespace);
        }
        let first = only_forwarded_port(topology, service)?;
        let port = self.free_port(topology, service).ok_or(Reason::PortsTaken)?;
        if !rules_allow_both(topology, first.host, port) {
            return Err(Reason::PortBlocked(port));
        }
        Ok(SecondPort { first, port, alternates: true })
    }

    /// The candidates depend only on the name, so that hardly any other edit changes the port.
    fn free_port(&self, topology: &Topology, service: &Service) -> Option<u16> {
        let preferred = preferred_port(service);
        let substitutes = (1..=PORT_COUNT / STRIDE)
            .map(|step| FIRST_PORT + (preferred - FIRST_PORT + step * STRIDE) % PORT_COUNT)
            .filter(|port| !self.preferred.contains(port));
        [preferred].into_iter().chain(substitutes).find(|port| !is_taken(topology, *port))
    }
}

fn preferred_port(service: &Service) -> u16 {
    FIRST_PORT + u16::try_from(digest(&service.name) % u64::from(PORT_COUNT)).unwrap_or_default()
}

/// Returns why the regular container has to stay at the first port.
fn reason_to_keep_port(topology: &Topology, id: ServiceId, first: PortRange) -> Option<Reason> {
    let service = &topology[id];
    if service.publish.len() != 1 || service.derived_ports.len() != 1 {
        let is_written = service.publish.len() > service.derived_ports.len();
        return Some(if is_written { Reason::WrittenPort } else { Reason::DirectClients });
    }
    if has_direct_clients(topology, id, first) {
        return Some(Reason::DirectClients);
    }
    // With `container-firewall`, a name stands for a fixed address, which only the regular container has.
    let names_service = |traffic: &Traffic| {
        traffic.through.is_none()
            && matches!(&traffic.to, TrafficTarget::Services(servers) if servers.contains(&id))
    };
    if service.own_network.is_some()
        && topology.services.iter().flat_map(|client| &client.traffic_to).any(names_service)
    {
        return Some(Reason::ClientsByName);
    }
    None
}

/// Returns the published port to which load balancers forward, if there is one and all of them can follow it.
fn only_forwarded_port(topology: &Topology, service: &Service) -> Result<Publish, Reason> {
    let mut found = None;
    for balancer in &topology.load_balancers {
        let groups =
            balancer.listeners.iter().flat_map(|listener| repeat(listener).zip(&listener.target_groups));
        for (listener, group) in groups {
            let is_used = |publish: &&Publish| {
                publish.protocol == Protocol::Tcp
                    && (publish.host.contains(group.forward.port)
                        || publish.host.contains(group.health_check.port))
            };
            let Some(publish) = service.publish.iter().find(is_used) else { continue };
            if !service.placement.iter().any(|node| group.has(*node)) {
                continue;
            }
            if balancer.haproxy.is_none() || *found.get_or_insert(*publish) != *publish {
                return Err(Reason::OtherListener);
            }
            check_group(listener, group, service)?;
        }
    }
    found
        .filter(|publish| publish.host.first() == publish.host.last() && !publish.is_on_loopback())
        .ok_or(Reason::OtherListener)
}

/// Fails if a target group cannot follow a service to another port.
fn check_group(listener: &Listener, group: &TargetGroup, service: &Service) -> Result<(), Reason> {
    let is_http = matches!(group.listen.protocol, ListenerProtocol::Http | ListenerProtocol::Https);
    let served = service.placement.iter().filter(|node| group.has(**node)).count();
    if !is_http || group.health_check.port != group.forward.port || served != group.targets.len() {
        return Err(Reason::OtherListener);
    }
    if served == 1 {
        return Ok(());
    }
    // A switch trusts the probe. A check that asks more has to pass before the next replica changes, as after a drain.
    let repeats_probe = match service.health.as_ref().map(|health| &health.probe) {
        Some(Probe::Http { path, .. }) if path.as_str() == group.health_check.path => {
            listener.health_check_host.is_none()
        }
        _ => group.health_check.path.is_empty(),
    };
    if !repeats_probe {
        return Err(Reason::OtherHealthCheck);
    }
    // Right after a reload, the proxy knows only one replica, and would give its cookie to the clients of the others.
    if group.is_sticky { Err(Reason::Sticky) } else { Ok(()) }
}

/// True if the file has another use for a port, on any node.
fn is_taken(topology: &Topology, port: u16) -> bool {
    let by_service = topology.services.iter().any(|service| {
        let listens = service.listen.iter().any(|ports| ports.range.contains(port));
        (listens && service.network == ServiceNetwork::Host)
            || service.publish_with_second_port().any(|publish| publish.host.contains(port))
    });
    let mut listeners = topology.load_balancers.iter().flat_map(|balancer| &balancer.listeners);
    let alert_port = topology.alerts.as_ref().and_then(|alerts| alerts.port.as_deref());
    by_service
        || listeners.any(|listener| listener.listen.port == port)
        || alert_port == Some(&port)
        || topology.pools.iter().any(|pool| *pool.ssh_port == port)
        || is_port_of_nodes(topology, PortNumber::saturating(port).range())
}

/// True if a `traffic-to` names a pool with this port.
fn is_port_of_nodes(topology: &Topology, port: PortRange) -> bool {
    let of_services = topology.services.iter().flat_map(|service| &service.traffic_to);
    of_services.chain(traffic_of_hosts(topology)).any(|traffic| {
        matches!(traffic.to, TrafficTarget::Pool(_))
            && traffic.ports.is_some_and(|ports| ports.range.overlaps(port))
    })
}

fn traffic_of_hosts(topology: &Topology) -> impl Iterator<Item = &Traffic> {
    let of_pools = topology.pools.iter().flat_map(|pool| pool.traffic_to.iter());
    of_pools.chain(topology.externals.iter().flat_map(|external| &external.traffic_to))
}

/// True if the written security groups have rules for the second port wherever they have some for the first one.
fn rules_allow_both(topology: &Topology, first: PortRange, second: u16) -> bool {
    let second = PortNumber::saturating(second).range();
    let peers = |rules: &[SecurityRule], port: PortRange| -> Vec<_> {
        let allowing = rules.iter().filter(|rule| rule.traffic.admits(Protocol::Tcp, port));
        allowing.flat_map(|rule| rule.peers.clone()).collect()
    };
    let mut lists = topology.groups.iter().flat_map(|group| group.outbound.iter().chain([&group.inbound]));
    lists.all(|rules| peers(rules, first) == peers(rules, second))
}

/// True if a declared client can depend on the number of the first port.
fn has_direct_clients(topology: &Topology, id: ServiceId, first: PortRange) -> bool {
    let is_direct = |traffic: &&Traffic| {
        traffic.through.is_none()
            && matches!(&traffic.to, TrafficTarget::Services(servers) if servers.contains(&id))
    };
    if is_port_of_nodes(topology, first) || traffic_of_hosts(topology).any(|traffic| is_direct(&traffic)) {
        return true;
    }
    topology.services.iter().any(|client| {
        client
            .traffic_to
            .iter()
            .filter(is_direct)
            .any(|traffic| !connects_by_name(client, &topology[id], traffic))
    })
}

fn connects_by_name(client: &Service, server: &Service, traffic: &Traffic) -> bool {
    let is_only_node = server.placement.len() == 1 && client.placement == server.placement;
    client.network.has_service_network()
        && server.network.has_service_network()
        && (is_only_node || traffic.scope == Scope::OwnNode)
}
