//! The list of the node's ports that its services need. The installer compares it with the open sockets.
//!
//! A holder of a port does not count if the installation replaces it.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::net::IpAddr;

use rancher_topology::scalar::{Ports, Protocol};
use rancher_topology::topology::{InstanceId, Namespace, NodeId, ServiceKind, Topology};

use crate::output::{RenderError, Rendering, compose};
use crate::tree::Mode;

/// A longer range of `listen` is for ports that come and go, so another program can have one of them.
const LONGEST_RANGE: u16 = 16;

struct PortClaim {
    ports: Ports,
    binding: Binding,
}

enum Binding {
    /// Docker or `haproxy` binds this address.
    Address(IpAddr),
    /// Docker or `haproxy` binds all addresses.
    Everywhere,
    /// The service's own settings choose the address.
    Unknown,
}

/// Renders `ports.list`. `templates/node/changes/host/ports.sh` describes its columns.
pub(super) fn render_list(topology: &Topology, node: NodeId, out: &mut Rendering) -> Result<(), RenderError> {
    let stacks = compose::stacks_with_jobs(topology, node);
    let containers =
        stacks.iter().filter(|stack| stack.startable).flat_map(|stack| &stack.instances).copied();
    let processes = topology.processes_on(node).map(|(instance, _)| instance);
    let mut list = String::new();
    for instance in processes.chain(containers).collect::<BTreeSet<_>>() {
        let name = topology.container_name(instance);
        for PortClaim { ports: Ports { protocol, range }, binding } in claims(topology, instance) {
            let address = match binding {
                Binding::Address(address) => address.to_string(),
                Binding::Everywhere => "all".to_owned(),
                Binding::Unknown => "unknown".to_owned(),
            };
            let _ = writeln!(list, "{name} {protocol} {} {} {address}", range.first(), range.last());
        }
    }
    if list.is_empty() {
        return Ok(());
    }
    out.file(&format!("nodes/{}/installer/ports.list", topology[node].name), list, Mode::Plain)
}

fn claims(topology: &Topology, instance: InstanceId) -> Vec<PortClaim> {
    let id = topology[instance].service;
    let service = &topology[id];
    let mut claims = Vec::new();
    // The ports of Kubernetes belong to its pods, which outlive its unit.
    if topology.is_of_kubernetes(id) {
        return claims;
    }
    if service.kind == ServiceKind::Balancer {
        for (balancer, haproxy) in topology.haproxies() {
            if haproxy.is_direct || haproxy.services[0] != id {
                continue;
            }
            if let Some(ports) =
                service.listen.iter().find(|ports| Some(ports.range.first()) == haproxy.metrics)
            {
                claims.push(PortClaim { ports: *ports, binding: bound_to(None) });
            }
            for ports in topology[balancer].listeners.iter().flat_map(|listener| listener.listen.sockets()) {
                claims.push(PortClaim {
                    ports,
                    binding: bound_to(haproxy.virtual_address().map(IpAddr::from)),
                });
            }
        }
    } else if matches!(topology.namespace_of(instance), Namespace::Node(_)) {
        for ports in service.listen.iter().copied() {
            if ports.protocol != Protocol::Ip && ports.range.last() - ports.range.first() < LONGEST_RANGE {
                claims.push(PortClaim { ports, binding: Binding::Unknown });
            }
        }
    } else {
        for publish in service.publish_with_second_port() {
            let ports = Ports { protocol: publish.protocol, range: publish.host };
            claims.push(PortClaim { ports, binding: bound_to(publish.address) });
        }
    }
    claims
}

fn bound_to(address: Option<IpAddr>) -> Binding {
    match address {
        Some(address) if !address.is_unspecified() => Binding::Address(address),
        _ => Binding::Everywhere,
    }
}
