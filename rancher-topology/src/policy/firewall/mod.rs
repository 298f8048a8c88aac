//! A node's whole firewall, as ordered chains of rules. Outputs only print it.
//!
//! The rules have to see a packet before Docker translates a published port, so they belong to the hook `prerouting`, at the
//! priority `mangle`. A packet that no rule drops is allowed.

mod containers;
mod inbound;

use std::sync::Arc;

use ipnet::IpNet;

use super::containers::AddressClasses;
use super::{HostPolicy, PeerSet};
use crate::flow::FlowGraph;
use crate::scalar::{InterfacePattern, PortRange, Traffic};
use crate::topology::{NodeId, Topology};

/// The chains of a node. In each list, the first chain gets all packets of its address family.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Firewall {
    /// The chains for IPv4.
    pub ipv4: Vec<Chain>,
    /// The chains for IPv6.
    pub ipv6: Vec<Chain>,
}

impl Firewall {
    /// Returns the chains for inbound packets, and those of `container-firewall`. `host` is the policy of the node's pool.
    #[must_use]
    pub fn of(
        topology: &Topology,
        flows: &FlowGraph,
        host: &HostPolicy,
        classes: &AddressClasses,
        node: NodeId,
    ) -> Self {
        let mut firewall = Self::inbound(topology, host, node);
        if topology.has_own_networks(node) {
            containers::add_chains(topology, flows, classes, node, &mut firewall);
        }
        firewall
    }

    /// Returns only the chains for the packets that arrive from the network.
    #[must_use]
    pub fn inbound(topology: &Topology, host: &HostPolicy, node: NodeId) -> Self {
        Self {
            ipv4: inbound::chains(topology, host, node, Family::Ipv4),
            ipv6: inbound::chains(topology, host, node, Family::Ipv6),
        }
    }
}

/// Rules that a packet passes in their order. At the end of a chain, it returns.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Chain {
    /// The name: at most 28 letters, digits and hyphens.
    pub name: String,
    /// The purpose, if the name does not tell it.
    pub comment: Option<String>,
    /// The rules.
    pub rules: Vec<Rule>,
}

impl Chain {
    /// The name of the chain for the connections of containers that no `traffic-to` declares.
    pub const UNDECLARED: &str = "RANCHER-GEN-UNDECLARED";

    fn new(name: &str, rules: Vec<Rule>) -> Self {
        Self { name: name.to_owned(), comment: None, rules }
    }
}

/// An action for the packets that meet all its conditions.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Rule {
    /// The conditions. Those on ports and ICMP types follow their [`Condition::Protocol`].
    pub conditions: Vec<Condition>,
    /// The action.
    pub action: Action,
    /// The purpose. It is one line, and can have text from the topology file.
    pub comment: Option<String>,
}

impl Rule {
    fn new(conditions: impl Into<Vec<Condition>>, action: Action) -> Self {
        Self { conditions: conditions.into(), action, comment: None }
    }

    fn because(self, comment: impl Into<String>) -> Self {
        Self { comment: Some(comment.into()), ..self }
    }
}

/// A test of a packet. The enum is exhaustive, so that no exporter can overlook a new condition and open too much.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Condition {
    /// The packet has arrived on such an interface. An empty prefix matches all.
    Interface(InterfacePattern),
    /// The source is in one of these networks. There is at least one, and all have the family of the chain.
    Source(Arc<PeerSet>),
    /// The destination is in this network.
    Destination(IpNet),
    /// The destination is outside this network.
    NotDestination(IpNet),
    /// The destination has one of these types in the routing table.
    DestinationType(&'static [AddressType]),
    /// The destination has another type than this.
    NotDestinationType(AddressType),
    /// The destination is an address of the interface on which the packet has arrived.
    DestinationOnInterface,
    /// The IP protocol has this number.
    Protocol(u8),
    /// The source port is in this range.
    SourcePorts(PortRange),
    /// The destination port is in this range.
    DestinationPorts(PortRange),
    /// The TCP segment is not the SYN that opens a connection.
    NotSyn,
    /// The message of ICMP, or of `ICMPv6`, has this type.
    IcmpType(u8),
    /// The hop limit of IPv6 has this value.
    HopLimit(u8),
    /// The connection is established, or related to another one.
    EstablishedOrRelated,
    /// The packet is a reply in an established connection.
    Reply,
    /// The connection is related to another one, as an ICMP error is.
    Related,
    /// The source address has sent more such packets than this.
    SourceRateAbove {
        /// The lasting rate.
        per_second: u16,
        /// The number of packets that may exceed the rate.
        burst: u16,
    },
}

/// The type of an address in a node's routing table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AddressType {
    /// An address of the node.
    Local,
    /// An address of one other host or container.
    Unicast,
    /// A broadcast address.
    Broadcast,
    /// A multicast group.
    Multicast,
}

/// The action of a [`Rule`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Action {
    /// Continues after the last [`Action::Jump`]. Without one, the packet is allowed.
    Return,
    /// Drops the packet.
    Drop,
    /// Continues in this chain, and afterwards with the next rule.
    Jump(String),
    /// Continues in this chain, and does not come back.
    Goto(String),
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Family {
    Ipv4,
    Ipv6,
}

const ICMP: u8 = 1;
const TCP: u8 = 6;
const UDP: u8 = 17;
const ICMPV6: u8 = 58;

impl Family {
    const fn icmp(self) -> u8 {
        match self {
            Self::Ipv4 => ICMP,
            Self::Ipv6 => ICMPV6,
        }
    }

    const fn has(self, network: IpNet) -> bool {
        matches!((self, network), (Self::Ipv4, IpNet::V4(_)) | (Self::Ipv6, IpNet::V6(_)))
    }
}

fn from_network(network: impl Into<IpNet>) -> Condition {
    let network = network.into();
    Condition::Source(Arc::new(PeerSet { name: network.to_string(), networks: vec![network], widened: None }))
}

fn traffic_conditions(traffic: Traffic, family: Family) -> Vec<Condition> {
    match traffic {
        Traffic::Any => Vec::new(),
        Traffic::Protocol(number) => vec![Condition::Protocol(number)],
        Traffic::Icmp => vec![Condition::Protocol(family.icmp())],
        Traffic::Ports(ports) => {
            vec![Condition::Protocol(ports.protocol.number()), Condition::DestinationPorts(ports.range)]
        }
    }
}
