//! The packet fields that rules can test.

use std::fmt;
use std::net::IpAddr;

use crate::scalar::Intervals;

/// A version of the internet protocol. A rule set is for one of them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Family {
    /// IPv4: `iptables`.
    V4,
    /// IPv6: `ip6tables`.
    V6,
}

impl Family {
    /// Returns the number of bits in an address.
    #[must_use]
    pub const fn bits(self) -> u8 {
        match self {
            Self::V4 => 32,
            Self::V6 => 128,
        }
    }

    /// The family of an address.
    #[must_use]
    pub const fn of(address: IpAddr) -> Self {
        match address {
            IpAddr::V4(_) => Self::V4,
            IpAddr::V6(_) => Self::V6,
        }
    }

    /// The address with this number.
    #[must_use]
    pub fn address(self, number: u128) -> IpAddr {
        match self {
            Self::V4 => IpAddr::V4(u32::try_from(number).unwrap_or(u32::MAX).into()),
            Self::V6 => IpAddr::V6(number.into()),
        }
    }

    /// The loopback addresses (RFC 1122, section 3.2.1.3; RFC 4291, section 2.5.3).
    #[must_use]
    pub fn loopback(self) -> Intervals {
        match self {
            Self::V4 => Intervals::from_to(0x7F00_0000, 0x7FFF_FFFF),
            Self::V6 => Intervals::from_to(1, 1),
        }
    }

    /// The address of every host's loopback interface: 127.0.0.1 or `::1`.
    #[must_use]
    pub fn own(self) -> IpAddr {
        self.address(match self {
            Self::V4 => 0x7F00_0001,
            Self::V6 => 1,
        })
    }

    /// The multicast addresses (RFC 5771, RFC 4291 section 2.7).
    #[must_use]
    pub fn multicast(self) -> Intervals {
        match self {
            Self::V4 => Intervals::from_to(0xE000_0000, 0xEFFF_FFFF),
            Self::V6 => Intervals::from_to(0xFF << 120, u128::MAX),
        }
    }

    /// The limited broadcast address (RFC 919). IPv6 has none.
    #[must_use]
    pub fn everyone(self) -> Intervals {
        match self {
            Self::V4 => Intervals::from_to(0xFFFF_FFFF, 0xFFFF_FFFF),
            Self::V6 => Intervals::default(),
        }
    }

    /// Addresses that are valid on one link only (RFC 3927, RFC 4291).
    pub(crate) fn link_local(self) -> Intervals {
        match self {
            Self::V4 => Intervals::from_to(0xA9FE_0000, 0xA9FE_FFFF),
            Self::V6 => Intervals::from_to(0xFE80 << 112, (0xFEC0 << 112) - 1),
        }
    }

    /// The private ranges (RFC 1918, RFC 4193).
    pub(crate) fn private(self) -> Intervals {
        Intervals::of(match self {
            Self::V4 => {
                vec![(0x0A00_0000, 0x0AFF_FFFF), (0xAC10_0000, 0xAC1F_FFFF), (0xC0A8_0000, 0xC0A8_FFFF)]
            }
            Self::V6 => vec![(0xFC << 120, (0xFE << 120) - 1)],
        })
    }

    /// The routable addresses that a machine can have.
    pub(crate) fn unicast(self) -> Intervals {
        let below_multicast = match self {
            Self::V4 => Intervals::from_to(0x0100_0000, 0xDFFF_FFFF),
            Self::V6 => Intervals::from_to(2, (0xFF << 120) - 1),
        };
        below_multicast.difference(&self.loopback()).difference(&self.link_local())
    }

    /// Returns the given addresses that belong to this family.
    #[must_use]
    pub fn points(self, addresses: impl IntoIterator<Item = IpAddr>) -> Intervals {
        Intervals::points(addresses.into_iter().filter(|address| Self::of(*address) == self).map(number))
    }

    /// The number of the protocol that carries errors and echoes: ICMP or ICMPv6.
    #[must_use]
    pub const fn icmp(self) -> u8 {
        match self {
            Self::V4 => 1,
            Self::V6 => 58,
        }
    }
}

impl fmt::Display for Family {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::V4 => "v4",
            Self::V6 => "v6",
        })
    }
}

/// The number of an address: 32 bits of it for v4.
#[must_use]
pub fn number(address: IpAddr) -> u128 {
    match address {
        IpAddr::V4(address) => u32::from(address).into(),
        IpAddr::V6(address) => address.into(),
    }
}

/// The addresses of a network.
impl From<ipnet::IpNet> for Intervals {
    fn from(network: ipnet::IpNet) -> Self {
        Self::from_to(number(network.network()), number(network.broadcast()))
    }
}

/// A numeric packet field that rules can test.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Field {
    /// The source address.
    Source,
    /// The current destination address. A translation changes it for later tables.
    Destination,
    /// The protocol's number (IANA, "Assigned Internet Protocol Numbers").
    Protocol,
    /// The source port of TCP, UDP, UDP-Lite, SCTP and DCCP.
    SourcePort,
    /// The destination port of the same protocols.
    DestinationPort,
    /// The type of an ICMP message.
    IcmpType,
    /// The code of an ICMP message.
    IcmpCode,
    /// FIN, SYN, RST, PSH, ACK, URG from the lowest bit up (RFC 9293, section 3.1).
    TcpFlags,
    /// The connection tracking [`State`].
    State,
    /// The class of the incoming interface.
    Inbound,
    /// The class of the outgoing interface.
    Outbound,
    /// The kernel's mark on the packet.
    Mark,
    /// The kernel's mark on its connection.
    ConnectionMark,
    /// The destination address before any translation.
    SentTo,
    /// The destination port before any translation.
    SentToPort,
}

impl Field {
    /// All fields, in the order in which diagrams test them. The order was chosen by measurement: ports precede
    /// addresses, because few rules apply to one port and many can apply to one network.
    /// [`Layout::renamed`](super::Layout::renamed) needs each original destination right after the current one.
    pub(crate) const ORDER: [Self; 15] = [
        Self::State,
        Self::Inbound,
        Self::Protocol,
        Self::DestinationPort,
        Self::SentToPort,
        Self::Source,
        Self::Outbound,
        Self::Destination,
        Self::SentTo,
        Self::SourcePort,
        Self::IcmpType,
        Self::IcmpCode,
        Self::TcpFlags,
        Self::Mark,
        Self::ConnectionMark,
    ];

    /// The order for rule sets with long lists of single hosts. All ports share one copy of such a list if it comes last.
    pub(crate) const SOURCES_LAST: [Self; 15] = {
        use Field::{
            Destination, DestinationPort, Inbound, Outbound, Protocol, SentTo, SentToPort, Source, State,
        };
        let first =
            [State, Outbound, Destination, SentTo, Protocol, DestinationPort, SentToPort, Inbound, Source];
        let mut order = Self::ORDER;
        order.split_at_mut(first.len()).0.copy_from_slice(&first);
        order
    };
}

/// The connection tracking state of a packet (`man iptables-extensions`, conntrack).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum State {
    /// The packet starts a connection, or its connection has seen packets in one direction only.
    New,
    /// The connection has seen packets in both directions.
    Established,
    /// The packet starts an expected connection, or is an error about an existing one.
    Related,
    /// The packet belongs to no valid connection.
    Invalid,
    /// A rule in the `raw` table disabled tracking.
    Untracked,
}

impl State {
    /// All states.
    pub const ALL: [Self; 5] = [Self::New, Self::Established, Self::Related, Self::Invalid, Self::Untracked];

    /// Its number in [`Field::State`].
    #[must_use]
    pub const fn number(self) -> u128 {
        self as u128
    }
}
