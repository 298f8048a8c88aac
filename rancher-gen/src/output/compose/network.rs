//! The networks of a node: its service network and its `bridges`, which its compose files share.
//!
//! A systemd unit creates them. If a compose file owned one, that file would always have to start first.

use std::collections::BTreeSet;

use rancher_topology::topology::{
    Bridge, Instance, InstanceId, Namespace, NodeId, ServiceId, ServiceKind, Topology,
};
use serde::Serialize;

use super::Stack;
use crate::quote::{Format, Unquotable};
use crate::template::{Piece, Raw};

/// The unit that creates the network. No starter's unit has this name, because names contain no `@`.
pub(in crate::output) const UNIT: &str = "rancher-gen-network@services.service";

/// Returns the name of the network's interface.
///
/// It has at most 15 characters (IFNAMSIZ), and the prefix of Docker's other bridges, which the firewall knows.
fn bridge(topology: &Topology) -> String {
    let range = *topology.network.service_network;
    format!("br-{:08x}-{}", u32::from(range.network()), range.prefix_len())
}

/// Returns the command that creates the network, for people who start a compose file without the unit.
pub(super) fn command(topology: &Topology) -> String {
    format!(
        "docker network create --subnet {} -o com.docker.network.bridge.name={} {}",
        *topology.network.service_network,
        bridge(topology),
        topology.service_network_name()
    )
}

/// Returns the network's name, and then the words of the command that creates it.
pub(in crate::output) fn words(topology: &Topology) -> Vec<String> {
    std::iter::once(topology.service_network_name())
        .chain(command(topology).split(' ').map(str::to_owned))
        .collect()
}

/// Returns whether a container of a stack is in the service network.
pub(super) fn is_used(topology: &Topology, stack: &Stack) -> bool {
    stack.instances.iter().any(|instance| topology.joins_shared_network(topology[*instance].service))
}

/// Returns the entries of `bridges` that some containers are in, in file order, and then their own networks.
pub(in crate::output) fn bridges<'t>(topology: &'t Topology, instances: &[InstanceId]) -> Vec<&'t Bridge> {
    let services: BTreeSet<ServiceId> =
        instances.iter().map(|instance| topology[*instance].service).collect();
    let (alone, sharing): (Vec<ServiceId>, Vec<ServiceId>) =
        services.into_iter().partition(|id| topology.own_network(*id).is_some());
    let ids: BTreeSet<_> = sharing.iter().flat_map(|id| topology[*id].network.bridges()).collect();
    let own_networks = alone.into_iter().flat_map(|id| topology.docker_bridges(id));
    ids.into_iter().map(|id| &topology[*id]).chain(own_networks).collect()
}

/// Returns the name of a bridge, and then the words of the command that creates it.
pub(in crate::output) fn creation(bridge: &Bridge) -> Vec<String> {
    let command = ["docker", "network", "create"].map(str::to_owned).into_iter().chain(bridge.settings());
    std::iter::once(bridge.docker_name()).chain(command).chain([bridge.docker_name()]).collect()
}

/// A network of a container, with its fixed addresses there.
#[derive(Serialize)]
pub(super) struct Attachment {
    name: String,
    ipv4: Option<String>,
    ipv6: Option<String>,
}

impl Attachment {
    /// Leaves the choice to Docker, because the regular container has the fixed address.
    pub(super) fn free_address(&mut self) {
        self.ipv4 = None;
    }
}

/// Returns the networks of a container that has `bridges` or its own network.
pub(super) fn attachments(topology: &Topology, stack: &Stack, instance: InstanceId) -> Vec<Attachment> {
    let key = |bridge: &Bridge| stack.network_key(bridge.docker_name());
    let id = topology[instance].service;
    if topology.own_network(id).is_some() {
        let ipv4 = topology.own_address(instance).map(|address| address.to_string());
        let attachment = |bridge: &Bridge| Attachment { name: key(bridge), ipv4: ipv4.clone(), ipv6: None };
        return topology.docker_bridges(id).into_iter().map(attachment).collect();
    }
    let service = &topology[id];
    let bridges = service.network.bridges().iter().map(|id| {
        let own = || service.options.addresses.iter().filter(|address| topology[*id].contains(**address));
        let address = |is_ipv4| own().find(|address| address.is_ipv4() == is_ipv4).map(ToString::to_string);
        Attachment { name: key(&topology[*id]), ipv4: address(true), ipv6: address(false) }
    });
    let services =
        (service.network.has_service_network() && !service.network.bridges().is_empty()).then(|| {
            Attachment { name: stack.network_key(topology.service_network_name()), ipv4: None, ipv6: None }
        });
    bridges.chain(services).collect()
}

/// Returns a container's DNS aliases: its service name, its `aliases`, and the names of the containers in its network namespace.
pub(in crate::output) fn aliases(topology: &Topology, instance: InstanceId) -> Vec<String> {
    let own = topology.container_name(instance);
    let Instance { service, node, .. } = topology[instance];
    let members =
        topology.namespace_members(service, node).flat_map(|member| topology.replicas_on(member, node));
    let inside =
        members.copied().filter(|other| topology.namespace_of(*other) == Namespace::Instance(instance));
    let mut names = BTreeSet::new();
    for other in inside {
        let service = &topology[topology[other].service];
        if service.kind == ServiceKind::Declared {
            names.extend([topology.container_name(other), service.name.clone()]);
            names.extend(service.options.aliases.iter().cloned());
        }
    }
    names.remove(&own);
    names.iter().map(ToString::to_string).collect()
}

#[derive(Serialize)]
pub(super) struct Unit {
    node: String,
    /// The units of the compose files that need the network.
    units: Vec<Raw>,
    name: String,
    bridge: String,
    range: String,
    has_service_network: bool,
    /// The name of each bridge, followed by the command that creates it.
    bridges: Vec<Vec<String>>,
    since_230: bool,
}

/// Returns the view for the unit, or `None` if the node has no network to create.
pub(super) fn unit(topology: &Topology, node: NodeId) -> Result<Option<Unit>, Unquotable> {
    let mut created = bridges(topology, topology.instances_on(node));
    created.retain(|bridge| bridge.is_created);
    if !topology.has_service_network(node) && created.is_empty() {
        return Ok(None);
    }
    let range = *topology.network.service_network;
    let word = |name: &str| Raw::quoted(Format::Systemd, &[Piece::Checked(name)]);
    let stacks = super::stacks(topology, node);
    Ok(Some(Unit {
        node: topology[node].name.to_string(),
        units: stacks
            .iter()
            .filter(|stack| {
                is_used(topology, stack)
                    || bridges(topology, &stack.instances).iter().any(|own| own.is_created)
            })
            .map(|stack| word(&stack.unit()))
            .collect::<Result<_, _>>()?,
        name: topology.service_network_name(),
        has_service_network: topology.has_service_network(node),
        bridges: created.into_iter().map(creation).collect(),
        bridge: bridge(topology),
        range: range.to_string(),
        since_230: topology.pool_of(node).systemd >= 230,
    }))
}
