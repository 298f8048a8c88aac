//! The encrypted network of the key `mesh`. [`Mesh`](super::Mesh) is something else: an entry of `tunnels`.

use std::net::{Ipv4Addr, SocketAddrV4};

use ipnet::Ipv4Net;

use super::{Known, NodeId};

/// A WireGuard tunnel between each two nodes. It carries the `address` of every node.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Wireguard {
    /// The range of the addresses in the tunnel.
    pub cidr: Known<Ipv4Net>,
    /// The UDP port on each node.
    pub port: Known<u16>,
    /// The outer address of each node, in the order of the nodes.
    pub(crate) endpoints: Vec<Ipv4Addr>,
}

impl Wireguard {
    /// The name of the interface on the nodes.
    pub const INTERFACE: &str = "rgen-mesh";
    /// The systemd unit that creates the interface.
    pub const UNIT: &str = "rancher-gen-mesh@wireguard.service";

    /// Returns the socket that receives a node's encrypted packets.
    #[must_use]
    pub fn endpoint(&self, node: NodeId) -> SocketAddrV4 {
        SocketAddrV4::new(self.endpoints[node.position()], *self.port)
    }
}
