//! Load balancers that run on nodes: `haproxy` forwards connections, and `keepalived` moves a virtual address.

use std::net::Ipv4Addr;

use super::{LoadBalancer, LoadBalancerId, Node, NodeId, ServiceId, Topology};
use crate::scalar::Name;

/// The prefixes of the largest subnets that providers are expected to put on one layer 2.
const SHORTEST_PUBLIC_PREFIX: u32 = 24;
const SHORTEST_PRIVATE_PREFIX: u32 = 16;

/// The nodes and the virtual address of a load balancer of the kind `haproxy`.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Haproxy {
    /// The virtual address, or the placeholder `0.0.0.0`. See [`Self::virtual_address`].
    pub address: Ipv4Addr,
    /// The nodes that run it. Targets see their own addresses.
    pub nodes: Vec<NodeId>,
    /// The host processes `haproxy` and `keepalived`. Load balancers on the same nodes share them. Without a virtual
    /// address, both are `haproxy`.
    pub services: [ServiceId; 2],
    /// True if the nodes are also the targets, and serve the address themselves, as the servers of Kubernetes can.
    ///
    /// Then `haproxy` does not run, both `services` are `keepalived`, and one node is enough. If the address is a DNS name, no
    /// process is added, and both are the service that answers.
    pub is_direct: bool,
    /// The clients whose forwarded headers are believed.
    pub trusted_proxies: Vec<ipnet::IpNet>,
    /// The endpoints and services in `behind`. `trusted_proxies` has their addresses.
    pub fronts: Vec<Name>,
    /// The port of the Prometheus exporter, on the addresses of the nodes.
    pub metrics: Option<u16>,
}

impl Haproxy {
    /// The path of the configuration of `haproxy`.
    pub const CONFIG: &str = "/etc/haproxy/haproxy.cfg";
    /// The path of the file that marks all targets as down when `haproxy` starts.
    pub const INITIAL_STATE: &str = "/etc/haproxy/initial.state";
    /// The path of the URL at which each HTTP listener tells an outside balancer whether its proxy can serve.
    pub const READY_PATH: &str = "/.well-known/proxy-ready";
    /// The path of the configuration of `keepalived`.
    pub const KEEPALIVED_CONFIG: &str = "/etc/keepalived/keepalived.conf";
    /// The path of the drop-in that finds the interface for `keepalived`.
    pub const KEEPALIVED_DROP_IN: &str = "/etc/systemd/system/keepalived.service.d/interface.conf";
    /// The path of the script that the drop-in runs.
    pub const KEEPALIVED_INTERFACE_SCRIPT: &str = "/etc/keepalived/find-interface.sh";
    /// The path of the check for a direct address. SELinux does not confine the scripts in this folder.
    pub const KEEPALIVED_CHECK: &str = "/usr/libexec/keepalived/kubernetes-ready";

    /// Returns the address that one of the nodes has at a time. `None` if clients use the nodes' own addresses.
    #[must_use]
    pub fn virtual_address(&self) -> Option<Ipv4Addr> {
        Some(self.address).filter(|own| !own.is_unspecified())
    }

    /// Returns the path of a listener's `certificate` on the nodes.
    #[must_use]
    pub fn certificate_path(name: &str) -> String {
        format!("/etc/haproxy/certs/{name}.pem")
    }

    /// Returns the id of the virtual router, from 1 to 255 (keepalived.conf(5), `virtual_router_id`).
    ///
    /// It depends only on the address. If another edit changed it, two nodes would hold the address during the update.
    #[must_use]
    pub const fn router_id(&self) -> u8 {
        match self.address.octets() {
            [.., 0] => u8::MAX,
            [.., last] => last,
        }
    }

    /// Returns whether a trusted proxy runs on HAProxy's own node, and connects to a loopback address.
    #[must_use]
    pub fn trusts_loopback(&self) -> bool {
        self.trusted_proxies.iter().any(|range| range.addr().is_loopback())
    }
}

impl LoadBalancer {
    /// Returns the virtual address, or the name of a load balancer without a fixed address.
    pub(crate) fn host(&self) -> String {
        self.virtual_address().map_or_else(|| self.name.to_string(), |own| own.to_string())
    }

    /// Returns the address that moves between the nodes of the load balancer.
    #[must_use]
    pub fn virtual_address(&self) -> Option<Ipv4Addr> {
        self.haproxy.as_ref()?.virtual_address()
    }

    /// Returns the names of the endpoints and services through which all visitors come.
    #[must_use]
    pub fn fronts(&self) -> &[Name] {
        self.haproxy.as_ref().map_or(&[], |haproxy| &haproxy.fronts)
    }

    /// Returns the nodes that listen on their own addresses. Such a load balancer has the rules of their pools.
    #[must_use]
    pub fn listening_nodes(&self) -> &[NodeId] {
        self.haproxy.as_ref().filter(|own| own.virtual_address().is_none()).map_or(&[], |own| &own.nodes)
    }

    /// Returns the services that run the load balancer. A provider's load balancer has none.
    pub fn services(&self) -> impl Iterator<Item = ServiceId> {
        self.haproxy
            .iter()
            .flat_map(|own| own.services.into_iter().skip(usize::from(own.services[0] == own.services[1])))
    }
}

impl Topology {
    /// Returns the nodes of a load balancer that seem to share no subnet with its virtual address, and so cannot take it.
    ///
    /// With stated subnets, that is an error. Without them, the common prefix of the addresses is the only sign.
    pub(crate) fn nodes_apart_from_address(&self, balancer: LoadBalancerId) -> Vec<&Node> {
        let (Some(haproxy), Some(address)) = (&self[balancer].haproxy, self[balancer].virtual_address())
        else {
            return Vec::new();
        };
        let is_apart = |node: &&Node| {
            let common_prefix = (node.address.to_bits() ^ address.to_bits()).leading_zeros();
            let shortest =
                if node.has_public_peering() { SHORTEST_PUBLIC_PREFIX } else { SHORTEST_PRIVATE_PREFIX };
            self.network.is_derived() && common_prefix < shortest
        };
        haproxy.nodes.iter().map(|node| &self[*node]).filter(is_apart).collect()
    }

    /// Returns true if a node runs a load balancer that has `behind`.
    #[must_use]
    pub fn has_front(&self, node: NodeId) -> bool {
        self.haproxies().any(|(_, haproxy)| !haproxy.fronts.is_empty() && haproxy.nodes.contains(&node))
    }

    /// Returns the load balancers that have a virtual address.
    pub fn virtual_balancers(&self) -> impl Iterator<Item = (LoadBalancerId, &Haproxy)> {
        self.haproxies().filter(|(_, own)| own.virtual_address().is_some())
    }

    /// Returns the load balancers that run on nodes.
    pub fn haproxies(&self) -> impl Iterator<Item = (LoadBalancerId, &Haproxy)> {
        self.load_balancer_ids().filter_map(|id| Some((id, self[id].haproxy.as_ref()?)))
    }
}
