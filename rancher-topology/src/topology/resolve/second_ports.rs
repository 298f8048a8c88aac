//! Finds the second host port of a site.
//!
//! It reports nothing. A site gets no such port if that would contradict anything in the file.

use std::iter::repeat;

use crate::document::{Provider, Scope};
use crate::scalar::{ListenerProtocol, PortNumber, PortRange, Protocol, Publish};
use crate::topology::bridges::digest;
use crate::topology::{
    Listener, Probe, SecondPort, SecurityRule, Service, ServiceId, ServiceNetwork, TargetGroup, Topology,
    Traffic, TrafficTarget,
};

/// The first of 10,000 ports, which end below the first ports of the sites.
const FIRST_PORT: u16 = 10_000;

/// Returns the second port that a site gets if it starts first.
pub(super) fn of(topology: &Topology, id: ServiceId) -> Option<SecondPort> {
    let service = &topology[id];
    if *topology.network.provider == Provider::Aws || !nodes_allow_it(topology, service) {
        return None;
    }
    let first = only_forwarded_port(topology, service)?;
    // The port depends only on the name, so that no other edit changes it.
    let port = FIRST_PORT + (digest(&service.name) % 10_000) as u16;
    if is_taken(topology, port) || !rules_allow_both(topology, first.host, port) {
        return None;
    }
    let is_derived = service.publish.len() == 1 && service.derived_ports.len() == 1;
    let alternates = is_derived && !has_direct_clients(topology, id, first.host);
    // Replicas leave their load balancers for a second start, and need no other port for it.
    if !alternates && service.placement.len() > 1 {
        return None;
    }
    Some(SecondPort { first, port, alternates })
}

/// The port is a variable of the compose file. With a shared network namespace, all containers of a node restart together.
fn nodes_allow_it(topology: &Topology, service: &Service) -> bool {
    service.placement.iter().all(|node| {
        let mut neighbours =
            topology.containers_on(*node).map(|instance| &topology[topology[instance].service]);
        topology.pool_of(*node).engine.has_compose_plugin()
            && !neighbours.any(|neighbour| matches!(neighbour.network, ServiceNetwork::Of(_)))
    })
}

/// Returns the published port to which load balancers forward, if there is one and all of them can follow it.
fn only_forwarded_port(topology: &Topology, service: &Service) -> Option<Publish> {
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
            if balancer.haproxy.is_none()
                || !can_follow(listener, group, service)
                || *found.get_or_insert(*publish) != *publish
            {
                return None;
            }
        }
    }
    found.filter(|publish| publish.host.first() == publish.host.last() && !publish.is_on_loopback())
}

fn can_follow(listener: &Listener, group: &TargetGroup, service: &Service) -> bool {
    let is_http = matches!(group.listen.protocol, ListenerProtocol::Http | ListenerProtocol::Https);
    let served = service.placement.iter().filter(|node| group.has(**node)).count();
    if !is_http || group.health_check.port != group.forward.port || served != group.targets.len() {
        return false;
    }
    if served == 1 {
        return true;
    }
    // A switch trusts the probe. A check that asks more has to pass before the next replica changes, as after a drain.
    let repeats_probe = match service.health.as_ref().map(|health| &health.probe) {
        Some(Probe::Http { path, .. }) if path.as_str() == group.health_check.path => {
            listener.health_check_host.is_none()
        }
        _ => group.health_check.path.is_empty(),
    };
    // Right after a reload, the proxy knows only one replica, and would give its cookie to the clients of the others.
    repeats_probe && !group.is_sticky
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
    client.in_service_network
        && server.in_service_network
        && (is_only_node || traffic.scope == Scope::OwnNode)
}
