//! Divides the service network among the services, unless `container-firewall` is off.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use ipnet::Ipv4Net;
use itertools::Itertools as _;

use super::Resolver;
use crate::diagnostic::{Diagnostic, Span};
use crate::document::{ContainerFirewall, Document};
use crate::scalar::Engine;
use crate::topology::bridges::digest;
use crate::topology::{Bridge, Known, NodeId, OwnNetwork, Service, Topology};

impl Document {
    pub(crate) fn has_container_firewall(&self) -> bool {
        *self.container_firewall_mode() != ContainerFirewall::Off
    }

    /// The size of the service network depends on the mode, so it follows from the document alone.
    pub(super) fn container_firewall_mode(&self) -> Known<ContainerFirewall> {
        if let Some(mode) = &self.container_firewall {
            Known::stated(mode.value)
        } else if self.nodes.values().any(|pool| is_too_old(&pool.engine)) {
            Known::assumed(ContainerFirewall::Off, "it needs Docker 20.10, and a pool has an older one")
        } else if self.services.values().all(|service| service.unit.is_some() || service.run.is_some()) {
            Known::assumed(ContainerFirewall::Off, "no service is a container")
        } else {
            Known::assumed(
                ContainerFirewall::Enforce,
                "a container needs only the connections that it declares",
            )
        }
    }
}

fn is_too_old(engine: &Engine) -> bool {
    engine.is_docker() && !engine.version.at_least(20, 10)
}

impl Resolver<'_> {
    pub(super) fn own_networks(&mut self, topology: &mut Topology) {
        if !topology.has_container_firewall() {
            return;
        }
        let key = self.document.container_firewall.as_ref().map_or(self.document.name.span, |mode| mode.span);
        let range = *topology.network.service_network;
        let mut taken = BTreeSet::new();
        for id in topology.service_ids() {
            if !self.can_have_own_network(topology, &topology[id]) {
                continue;
            }
            let Some(subnet) = free_subnet(range, &topology[id].name, &taken) else {
                let span = self.document.network.service_network.as_ref().map_or(key, |range| range.span);
                let error = unusable(
                    format!("the service network {range} has no room for `{}`", topology[id].name),
                    span,
                );
                let why = format!("each service needs a /{} of it", OwnNetwork::PREFIX_LENGTH);
                self.error(
                    error.why(why).help(or_off("write a larger range as `service-network` under `network`")),
                );
                return;
            };
            taken.insert(subnet);
            topology.parts.services[id.position()].own_network =
                Some(own_network(topology, &topology[id], subnet));
        }
        self.check_docker_versions(topology, key);
    }

    /// Reports the services that would need such a network, and cannot have it.
    fn can_have_own_network(&mut self, topology: &Topology, service: &Service) -> bool {
        let bridges = service.network.bridges().iter().map(|id| &topology[*id]);
        let (staying, replaced): (Vec<&Bridge>, Vec<&Bridge>) =
            bridges.partition(|bridge| bridge.has_to_stay());
        let needs_one = service.network.has_service_network() || !replaced.is_empty();
        if !needs_one {
            return false;
        }

        let name = &service.name;
        if let Some(bridge) = staying.first() {
            let message =
                format!("`{name}` cannot be in the bridge `{}` and in another network", bridge.name);
            let why = format!(
                "that bridge stays as it is, because it has {}. Docker could send the connections to other services through it",
                bridge.reason_to_stay()
            );
            let help = "put the service and its neighbours into that bridge alone, or remove that key from the bridge";
            self.error(unusable(message, service.span).why(why).help(or_off(help)));
        }
        if service.mounts().any(|mount| mount.target == "/etc/hosts")
            || service.files.iter().any(|file| file.path == "/etc/hosts")
        {
            let error = unusable(format!("`{name}` has its own /etc/hosts"), service.span);
            self.error(
                error.why("that file has the names of the other services").help(or_off("use `extra-hosts`")),
            );
        }
        if most_on_one_node(&service.placement) > OwnNetwork::MOST_FIXED_ADDRESSES {
            let message =
                format!("`{name}` has more than {} containers on a node", OwnNetwork::MOST_FIXED_ADDRESSES);
            self.error(
                unusable(message, service.span).help(or_off("lower its `scale`, or give it more nodes")),
            );
        }
        true
    }

    fn check_docker_versions(&mut self, topology: &Topology, span: Span) {
        let confined = topology.services.iter().filter(|service| service.own_network.is_some());
        let pools: BTreeSet<_> =
            confined.flat_map(|service| &service.placement).map(|node| topology[*node].pool).collect();
        for pool in pools.into_iter().map(|id| &topology[id]) {
            if is_too_old(&pool.engine) {
                let message = format!(
                    "`container-firewall` needs Docker 20.10, and `{}` has {}",
                    pool.name, pool.engine
                );
                self.error(unusable(message, span).help("update the `engine` of that pool first"));
            }
        }
    }
}

/// The search starts at a place that the name decides, so other services rarely move a subnet. If two collide, the earlier one in the file wins.
fn free_subnet(range: Ipv4Net, name: &str, taken: &BTreeSet<Ipv4Net>) -> Option<Ipv4Net> {
    let count = 1_u32 << OwnNetwork::PREFIX_LENGTH.checked_sub(range.prefix_len())?;
    let size = 1_u32 << (32 - OwnNetwork::PREFIX_LENGTH);
    let start = u32::try_from(digest(name) % u64::from(count)).ok()?;
    let firsts = (0..count).map(|step| range.network().to_bits() + (start + step) % count * size);
    let mut subnets =
        firsts.map(|first| Ipv4Net::new_assert(Ipv4Addr::from_bits(first), OwnNetwork::PREFIX_LENGTH));
    subnets.find(|subnet| !taken.contains(subnet))
}

fn own_network(topology: &Topology, service: &Service, subnet: Ipv4Net) -> OwnNetwork {
    let bridge = Bridge {
        name: service.name.clone(),
        // An internal network reaches no other one, so the firewall takes over that task.
        internal: false,
        existing: false,
        cidr: Some(Known::assumed(
            subnet,
            "a part of the service network, chosen by the name of the service",
        )),
        ipv6_cidr: None,
        mtu: service.network.bridges().iter().filter_map(|id| topology[*id].mtu).min(),
        is_created: true,
        create_options: vec![
            format!("--gateway={}", OwnNetwork::gateway_of(subnet)),
            format!("--ip-range={}", OwnNetwork::dynamic_range_of(subnet)),
            format!("--opt=com.docker.network.bridge.name={}", OwnNetwork::interface_of(subnet)),
        ],
        span: service.span,
    };
    OwnNetwork { subnet, bridge }
}

fn most_on_one_node(placement: &[NodeId]) -> usize {
    placement.iter().counts().into_values().max().unwrap_or(0)
}

fn or_off(remedy: &str) -> String {
    format!("{remedy}. `container-firewall: off` also avoids this, and lets containers open any connection")
}

fn unusable(message: String, span: Span) -> Diagnostic {
    Diagnostic::error("container-firewall", message, span)
}
