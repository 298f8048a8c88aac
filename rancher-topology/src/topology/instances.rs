//! Instances: one container of a service on one node.

use std::net::Ipv4Addr;

use ipnet::Ipv4Net;
use itertools::Itertools as _;

use super::{
    EnvironmentValue, InstanceId, NodeId, PoolId, ServiceId, ServiceKind, ServiceNetwork, Topology,
    TunnelEnd, TunnelMode,
};
use crate::document::Naming;
use crate::scalar::{Name, Ports};

/// One container of a service on one node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Instance {
    /// The service.
    pub service: ServiceId,
    /// The node.
    pub node: NodeId,
    /// Its position among the service's instances, counted from 1.
    pub number: usize,
}

/// The network namespace that a process listens in.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Namespace {
    /// The node's own namespace.
    Node(NodeId),
    /// A container's namespace, which other containers may share.
    Instance(InstanceId),
}

impl Topology {
    /// The instances on a node, in file order.
    #[must_use]
    pub fn instances_on(&self, node: NodeId) -> &[InstanceId] {
        &self.indexes.instances_of_nodes[node.0]
    }

    /// Returns the services that run on a pool.
    pub(crate) fn services_on(&self, pool: PoolId) -> std::collections::BTreeSet<ServiceId> {
        let instances = self[pool].nodes.iter().flat_map(|node| self.instances_on(*node));
        instances.map(|instance| self[*instance].service).collect()
    }

    /// The instances of a service, in their order.
    pub fn instances_of(&self, service: ServiceId) -> impl Iterator<Item = InstanceId> + use<> {
        let first = self.indexes.first_instances[service.0];
        (first..first + self[service].placement.len()).map(InstanceId)
    }

    /// The instance of a service on a node; the first one where there are several.
    #[must_use]
    pub fn instance_on(&self, service: ServiceId, node: NodeId) -> Option<InstanceId> {
        self.replicas_on(service, node).first().copied()
    }

    /// Returns all instances of a service on a node.
    #[must_use]
    pub fn replicas_on(&self, service: ServiceId, node: NodeId) -> &[InstanceId] {
        // The instances of a node are sorted by their services.
        let instances = self.instances_on(node);
        let from_first =
            &instances[instances.partition_point(|instance| self[*instance].service < service)..];
        &from_first[..from_first.partition_point(|instance| self[*instance].service == service)]
    }

    /// Returns those of `owner` and of the services with `network-of` it that run on a node, in file order.
    pub fn namespace_members(&self, owner: ServiceId, node: NodeId) -> impl Iterator<Item = ServiceId> {
        self.services_in_namespace(owner).filter(move |member| self.instance_on(*member, node).is_some())
    }

    pub(crate) fn services_in_namespace(&self, owner: ServiceId) -> impl Iterator<Item = ServiceId> {
        self.indexes.services_by_namespace.get(&owner).into_iter().flatten().copied()
    }

    /// The name of an instance's container.
    #[must_use]
    pub fn container_name(&self, instance: InstanceId) -> Name {
        let Instance { service, number, .. } = self[instance];
        match self[service].naming {
            Naming::Plain => {
                self[service].options.container_name.as_ref().unwrap_or(&self[service].name).clone()
            }
            Naming::Numbered => self[service].name.numbered('_', number),
        }
    }

    /// Finds the service of a container or a host process, by the name that a node reports.
    ///
    /// A container of an earlier version counts too, if it has the service's name with or without a number: `web_2`.
    /// Services on different nodes can share the name of a container. Without a `node`, only the service of that name is found.
    #[must_use]
    pub fn service_of_container(&self, node: Option<NodeId>, container: &str) -> Option<ServiceId> {
        let stem = without_number(container);
        let Some(instances) = self.indexes.instances_by_container.get(container) else {
            return self.service_named(container).or_else(|| self.service_named(stem));
        };
        // The instances are grouped by service, so there is one service if the first and the last have the same.
        let (first, last) = (self[*instances.first()?].service, self[*instances.last()?].service);
        if first == last {
            return Some(first);
        }
        match instances.iter().find(|instance| Some(self[**instance].node) == node) {
            Some(instance) => Some(self[*instance].service),
            None => self.service_named(stem),
        }
    }

    /// Returns the name of a container's service. For a service that is gone, that is the container's name without a number.
    #[must_use]
    pub fn service_name_of<'a>(&'a self, node: Option<NodeId>, container: &'a str) -> &'a str {
        match self.service_of_container(node, container) {
            Some(id) => &self[id].name,
            None => without_number(container),
        }
    }

    /// The network namespace that an instance is in.
    #[must_use]
    pub fn namespace_of(&self, instance: InstanceId) -> Namespace {
        let Instance { service, node, .. } = self[instance];
        match self[service].network {
            ServiceNetwork::Host => Namespace::Node(node),
            ServiceNetwork::Of(owner) => {
                // The resolver checked that the owner runs on this node and does not use `network-of` itself.
                self.instance_on(owner, node)
                    .map_or(Namespace::Instance(instance), |owner| self.namespace_of(owner))
            }
            _ => Namespace::Instance(instance),
        }
    }

    /// Returns the service that owns the network namespace of `service`, which may be `service` itself.
    #[must_use]
    pub fn namespace_service(&self, service: ServiceId) -> ServiceId {
        match self[service].network {
            ServiceNetwork::Of(owner) => owner,
            _ => service,
        }
    }

    /// Returns whether a service uses the network of its node, directly or through `network-of`.
    pub(crate) fn is_in_host_network(&self, service: ServiceId) -> bool {
        self[self.namespace_service(service)].network == ServiceNetwork::Host
    }

    /// Returns whether a service's containers are in their node's service network, directly or through `network-of`.
    #[must_use]
    pub fn is_in_service_network(&self, service: ServiceId) -> bool {
        self[self.namespace_service(service)].network.has_service_network()
    }

    /// Returns whether a service of the topology is in the service network.
    #[must_use]
    pub fn uses_service_network(&self) -> bool {
        self.services
            .iter()
            .any(|service| service.network.has_service_network() || service.own_network.is_some())
    }

    /// Returns whether a node has a service network: a container there is in it.
    #[must_use]
    pub fn has_service_network(&self, node: NodeId) -> bool {
        self.instances_on(node).iter().any(|instance| self.joins_shared_network(self[*instance].service))
    }

    /// Returns the addresses of the service network on the nodes of a pool, if one of them has it.
    pub(crate) fn service_network_of(&self, pool: PoolId) -> Option<Ipv4Net> {
        let has_it = self[pool]
            .nodes
            .iter()
            .any(|node| self.has_service_network(*node) || self.has_own_networks(*node));
        has_it.then_some(*self.network.service_network)
    }

    /// Returns whether the containers of two services on one node are on the same bridge.
    ///
    /// There, a container reaches every port of the other one without a published port. Docker drops packets between
    /// different bridges. Source: Docker Docs, "Bridge network driver".
    pub(crate) fn share_a_bridge(&self, one: ServiceId, other: ServiceId) -> bool {
        let is_on_default = |id| self.is_on_bridge(id) && !self.share_names(id, id);
        self.share_names(one, other) || is_on_default(one) && is_on_default(other)
    }

    /// Returns whether a service's containers are on a bridge of their node.
    pub(crate) fn is_on_bridge(&self, service: ServiceId) -> bool {
        self[self.namespace_service(service)].network.is_bridged()
    }

    /// Returns the tunnel that an instance runs, or `None` if it is not a tunnel.
    #[must_use]
    pub fn tunnel_end(&self, instance: InstanceId) -> Option<TunnelEnd> {
        let Instance { service, node, .. } = self[instance];
        match self[service].kind {
            ServiceKind::Tunnel { mesh, peer } => Some(self[mesh].end(self, node, peer)),
            ServiceKind::Declared | ServiceKind::Balancer => None,
        }
    }

    /// Returns the addresses and ports that an instance listens on in its network namespace, including mesh ports.
    #[must_use]
    pub fn sockets_of(&self, instance: InstanceId) -> Vec<(Ipv4Addr, Ports)> {
        let Instance { service, node, .. } = self[instance];
        if let Some(end) = self.tunnel_end(instance) {
            let address =
                if end.mode == TunnelMode::Decrypt { Ipv4Addr::UNSPECIFIED } else { Ipv4Addr::LOCALHOST };
            return Ports::tcp(end.listen.port()).map(|ports| (address, ports)).into_iter().collect();
        }
        let own = self[service].listen.iter().map(|ports| (Ipv4Addr::UNSPECIFIED, *ports));
        let carried = self.meshes.iter().filter(|mesh| mesh.carries == service);
        let shifted = carried.filter_map(|mesh| Ports::tcp(mesh.local_port(self[node].index)));
        own.chain(shifted.map(|ports| (Ipv4Addr::UNSPECIFIED, ports))).collect()
    }

    /// The value of an environment variable for an instance on a node; `None` when it is a secret.
    #[must_use]
    pub fn environment_on(&self, node: NodeId, value: &EnvironmentValue) -> Option<String> {
        Some(match value {
            EnvironmentValue::Literal(text) => self.text_on(node, text),
            EnvironmentValue::Secret(_) => return None,
            EnvironmentValue::NodeIndex => self[node].index.to_string(),
            EnvironmentValue::PoolSize(pool) => self[*pool].nodes.len().to_string(),
            EnvironmentValue::NodeAddress => self[node].address.to_string(),
            EnvironmentValue::LocalEnds(mesh) => {
                let mesh = &self[*mesh];
                let ends = self[mesh.pool].nodes.iter().map(|peer| mesh.local_port(self[*peer].index));
                ends.map(|port| format!("localhost:{port}")).join(",")
            }
            EnvironmentValue::HostOf(database) => self[*database].host_name(&self.network),
            EnvironmentValue::PortOf(database) => self[*database].port.to_string(),
        })
    }
}

fn without_number(container: &str) -> &str {
    match container.rsplit_once('_') {
        Some((service, number)) if !number.is_empty() && number.bytes().all(|byte| byte.is_ascii_digit()) => {
            service
        }
        _ => container,
    }
}
