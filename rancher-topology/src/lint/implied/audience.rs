//! Recognises the addresses that stand for many hosts.

use std::net::{IpAddr, Ipv4Addr};

use ipnet::Ipv4Net;

use super::addresses::Address;
use crate::scalar::Protocol;
use crate::topology::Topology;

/// The receivers of a multicast or a broadcast.
#[derive(Clone, Copy)]
pub(super) enum Audience {
    /// The members of a multicast group.
    Group,
    /// The hosts on the sender's own link.
    OwnLink,
    /// The hosts of one subnet. If the file states no subnets, it is a guess: the /24 of a node.
    Subnet(Ipv4Net),
}

impl Audience {
    /// Returns the receivers of the packets to an address, or `None` if it is a single host.
    pub(super) fn of(topology: &Topology, address: IpAddr, protocol: Protocol) -> Option<Self> {
        if address.is_multicast() {
            return Some(Self::Group);
        }
        match address {
            IpAddr::V4(_) if protocol == Protocol::Tcp => None,
            IpAddr::V4(Ipv4Addr::BROADCAST) => Some(Self::OwnLink),
            IpAddr::V4(address) => subnet_with_broadcast(topology, address).map(Self::Subnet),
            IpAddr::V6(_) => None,
        }
    }

    /// Does the same for an address in a setting.
    pub(super) fn of_setting(topology: &Topology, address: &Address) -> Option<Self> {
        let protocol = if address.is_protocol_guessed() { Protocol::Udp } else { address.protocols()[0] };
        let audience = Self::of(topology, address.host.parse().ok()?, protocol)?;
        // Without a port, a broadcast address is a netmask, or describes a network.
        let is_target = address.port.is_some() || protocol == Protocol::Ip || address.is_multicast();
        is_target.then_some(audience)
    }
}

fn subnet_with_broadcast(topology: &Topology, address: Ipv4Addr) -> Option<Ipv4Net> {
    let network = &topology.network;
    if network.is_derived() {
        let guess = Ipv4Net::new_assert(address, 24).trunc();
        let is_node = network.contains(Ipv4Net::from(address));
        return (guess.broadcast() == address && !is_node && network.overlap(guess).is_some())
            .then_some(guess);
    }
    // A /31 has no broadcast address (RFC 3021).
    let mut subnets = topology.subnets.iter().map(|subnet| subnet.cidr);
    subnets.find(|subnet| subnet.prefix_len() < 31 && subnet.broadcast() == address)
}
