//! The bridge networks of a node, and the names by which containers find each other there.
//!
//! Flows, `reach` and lints ask these functions which services share a network or have no route, and outputs ask
//! `Bridge::is_created`.

use std::collections::BTreeSet;
use std::net::IpAddr;

use ipnet::{Ipv4Net, Ipv6Net};

use super::{BridgeId, Known, PoolId, ServiceId, ServiceNetwork, Topology};
use crate::diagnostic::Span;
use crate::scalar::Name;

/// A Docker bridge network, on each node that runs one of its services.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Bridge {
    /// The name.
    pub name: Name,
    /// `true` if the network has no route to other hosts.
    pub internal: bool,
    /// `true` if the operator creates the network.
    pub existing: bool,
    /// The IPv4 range. It can be unknown for an existing network.
    pub cidr: Option<Known<Ipv4Net>>,
    /// The IPv6 range, if the network has one and it is known.
    pub ipv6_cidr: Option<Known<Ipv6Net>>,
    /// The largest packet in bytes, if the file sets it.
    pub mtu: Option<u16>,
    /// `true` if a node that lacks the network creates it.
    pub is_created: bool,
    /// Further options of `docker network create`.
    pub create_options: Vec<String>,
    /// The location in the topology file.
    pub span: Span,
}

impl Bridge {
    /// Returns the network's name in Docker.
    ///
    /// Docker cannot change a network. So the name of a rendered one ends in a digest of its settings, and Compose
    /// recreates the containers when they change.
    #[must_use]
    pub fn docker_name(&self) -> String {
        if self.existing {
            return self.name.to_string();
        }
        format!("rancher-gen_{}_{:06x}", self.name, digest(&self.settings().join(" ")) >> 40)
    }

    /// Returns the options of `docker network create`.
    #[must_use]
    pub fn settings(&self) -> Vec<String> {
        let ipv4 = self.cidr.iter().map(|range| format!("--subnet={}", range.value));
        let ipv6 = self
            .ipv6_cidr
            .iter()
            .flat_map(|range| ["--ipv6".to_owned(), format!("--subnet={}", range.value)]);
        let internal = self.internal.then(|| "--internal".to_owned());
        let mtu = self.mtu.map(|bytes| format!("--opt=com.docker.network.driver.mtu={bytes}"));
        ipv4.chain(ipv6).chain(internal).chain(mtu).chain(self.create_options.iter().cloned()).collect()
    }

    /// Returns whether an address is in one of the known ranges.
    #[must_use]
    pub fn contains(&self, address: IpAddr) -> bool {
        match address {
            IpAddr::V4(address) => self.cidr.as_ref().is_some_and(|range| range.contains(&address)),
            IpAddr::V6(address) => self.ipv6_cidr.as_ref().is_some_and(|range| range.contains(&address)),
        }
    }
}

/// Returns the FNV-1a hash of a text. Names and ranges on installed nodes depend on it, so it must never change.
pub(crate) fn digest(text: &str) -> u64 {
    text.bytes()
        .fold(0xcbf2_9ce4_8422_2325, |hash, byte| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3))
}

impl Topology {
    /// Returns the name of the service network in Docker.
    ///
    /// The name contains the address range, so every version of Compose recreates the containers when the range changes.
    #[must_use]
    pub fn service_network_name(&self) -> String {
        let range = *self.network.service_network;
        format!("rancher-gen-{}-{}", range.network(), range.prefix_len())
    }

    /// Returns the entries of `bridges` that a service's containers are in, directly or through `network-of`.
    #[must_use]
    pub fn bridges_of(&self, service: ServiceId) -> &[BridgeId] {
        self[self.namespace_service(service)].network.bridges()
    }

    /// Returns the first entry of `bridges` that both services are in.
    #[must_use]
    pub fn shared_bridge(&self, one: ServiceId, other: ServiceId) -> Option<BridgeId> {
        self.bridges_of(one).iter().copied().find(|id| self.bridges_of(other).contains(id))
    }

    /// Returns whether the containers of two services on one node find each other by name.
    #[must_use]
    pub fn share_names(&self, one: ServiceId, other: ServiceId) -> bool {
        self.is_in_service_network(one) && self.is_in_service_network(other)
            || self.shared_bridge(one, other).is_some()
    }

    /// Returns whether a service has only internal networks, or none. It then has no route beyond its node.
    #[must_use]
    pub fn is_isolated(&self, service: ServiceId) -> bool {
        let bridges = self.bridges_of(service);
        let is_internal = !bridges.is_empty() && bridges.iter().all(|id| self[*id].internal);
        is_internal && !self.is_in_service_network(service)
            || self[self.namespace_service(service)].network == ServiceNetwork::None
    }

    /// Returns the known ranges of the bridges on the nodes of a pool.
    ///
    /// An existing network with another driver, such as macvlan, can have the nodes' own range, which is left out.
    pub(crate) fn bridge_ranges(&self, pool: PoolId) -> Vec<(BridgeId, Ipv4Net)> {
        if self.bridges.is_empty() {
            return Vec::new();
        }
        let used: BTreeSet<_> = self
            .services_on(pool)
            .into_iter()
            .filter(|id| self[*id].own_network.is_none())
            .flat_map(|id| self[id].network.bridges())
            .collect();
        let ranges = used.into_iter().filter_map(|id| Some((*id, self[*id].cidr.as_ref()?.value)));
        ranges.filter(|(_, range)| self.network.overlap(*range).is_none()).collect()
    }

    /// Returns the services that a client finds on its own nodes under an alias or a container name.
    pub(crate) fn aliased(&self, client: ServiceId, name: &str) -> impl Iterator<Item = ServiceId> + use<'_> {
        let all =
            self.indexes.services_by_alias.get(&name.to_ascii_lowercase()).into_iter().flatten().copied();
        all.filter(move |server| self.finds(client, *server))
    }

    /// Returns whether a client resolves the names of a server on one of its nodes.
    pub(crate) fn finds(&self, client: ServiceId, server: ServiceId) -> bool {
        self.share_names(client, server)
            && self[client].placement.iter().any(|node| self.instance_on(server, *node).is_some())
    }
}
