//! Packets that every host needs: established connections, "packet too big" errors, loopback traffic, and IPv6
//! neighbour and router discovery.
//!
//! Most of these packets are outbound or open no connection, so the comparison of first packets misses them. Sources:
//! RFC 4861 (neighbour discovery), RFC 4890, section 4.4.1 (ICMPv6 that a firewall must not drop), RFC 1191 (path MTU
//! discovery), RFC 8415, section 7 (DHCPv6).

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use super::NeededBy;
use crate::netfilter::{Hook, HostInterface, Packet};
use crate::packet::{Family, Field, Known, State, number};
use crate::scalar::Intervals;

/// A kind of packet that a host needs, with an example for each kind of peer.
pub(super) struct Essential {
    pub(super) reason: NeededBy,
    /// [`Hook::Arriving`] or [`Hook::Output`].
    pub(super) hook: Hook,
    /// The conntrack state of the packets.
    pub(super) state: State,
    pub(super) examples: Vec<Packet>,
    /// True if every example must be allowed. For connections and errors, blocking one peer can be intentional.
    pub(super) needs_all: bool,
}

impl Essential {
    /// Returns a packet set that covers the examples. Fields that differ between examples are unconstrained.
    pub(super) fn packets(&self, examples: &[Packet]) -> Known {
        let mut packets = Known::new();
        let mut add = |field, value: fn(&Packet) -> Option<u128>| {
            let values: Option<Vec<u128>> = examples.iter().map(value).collect();
            packets.extend(values.map(|values| (field, Intervals::points(values))));
        };
        add(Field::Protocol, |packet| Some(packet.protocol.into()));
        add(Field::IcmpType, |packet| packet.icmp_type.map(Into::into));
        add(Field::IcmpCode, |packet| packet.icmp_code.map(Into::into));
        let is_part = examples.len() < self.examples.len();
        if is_part || self.hook == Hook::Arriving {
            add(Field::Destination, |packet| Some(number(packet.destination)));
        }
        if is_part || self.hook == Hook::Output {
            add(Field::Source, |packet| Some(number(packet.source)));
        }
        packets.insert(Field::State, Intervals::points([self.state.number()]));
        packets
    }
}

/// Returns the packets that a host needs on loopback or on an external interface.
pub(super) fn essentials(interface: &HostInterface, family: Family) -> Vec<Essential> {
    if interface.loopback {
        return to_itself(&interface.name, family);
    }
    let is_own = |net: &&ipnet::IpNet| Family::of(net.addr()) == family;
    let own = interface.addresses.iter().filter(is_own);
    let Some(own) = own.min_by_key(|net| super::host::is_link_local(net.addr())) else { return Vec::new() };
    let own = own.addr();
    let link = Link { interface: &interface.name, own, family };
    let neighbour = neighbour(own);
    // Addresses reserved for documentation (RFC 5737, RFC 3849).
    let (stranger, too_big): (IpAddr, _) = match family {
        Family::V4 => (Ipv4Addr::new(198, 51, 100, 1).into(), (3, 4)),
        Family::V6 => (Ipv6Addr::new(0x2001, 0xDB8, 0, 0, 0, 0, 0, 1).into(), (2, 0)),
    };
    let peers = [neighbour, stranger];
    let mut all = Vec::new();
    for hook in [Hook::Arriving, Hook::Output] {
        all.push(Essential {
            reason: NeededBy::Answers,
            hook,
            state: State::Established,
            examples: peers.map(|peer| link.answer(hook, peer)).into(),
            needs_all: false,
        });
    }
    all.push(Essential {
        reason: NeededBy::PathMtu,
        hook: Hook::Arriving,
        state: State::Related,
        examples: peers.map(|peer| link.icmp(Hook::Arriving, peer, own, too_big)).into(),
        needs_all: false,
    });
    if let IpAddr::V6(address) = own {
        all.extend(link.of_neighbours(address, neighbour));
        if interface.dynamic.iter().any(IpAddr::is_ipv6) {
            let everybody = Ipv6Addr::new(0xFF02, 0, 0, 0, 0, 0, 0, 1).into();
            all.push(Essential {
                reason: NeededBy::Routers,
                hook: Hook::Arriving,
                state: State::Untracked,
                examples: vec![link.icmp(Hook::Arriving, ROUTER, everybody, (134, 0))],
                needs_all: true,
            });
        }
    }
    all
}

const ROUTER: IpAddr = IpAddr::V6(Ipv6Addr::new(0xFE80, 0, 0, 0, 0, 0, 0, 0xFFFE));

/// An external interface and its address.
struct Link<'a> {
    interface: &'a str,
    own: IpAddr,
    family: Family,
}

impl Link<'_> {
    fn packet(&self, hook: Hook, source: IpAddr, destination: IpAddr, protocol: u8) -> Packet {
        let name = |is_its: bool| is_its.then(|| self.interface.to_owned());
        Packet {
            inbound: name(hook != Hook::Output),
            outbound: name(hook == Hook::Output),
            source,
            destination,
            protocol,
            source_port: None,
            destination_port: None,
            icmp_type: None,
            icmp_code: None,
            tcp_flags: None,
        }
    }

    fn icmp(&self, hook: Hook, source: IpAddr, destination: IpAddr, (kind, code): (u8, u8)) -> Packet {
        let packet = self.packet(hook, source, destination, self.family.icmp());
        Packet { icmp_type: Some(kind), icmp_code: Some(code), ..packet }
    }

    /// The reply to the first packet of a connection: from a server to this host, or from this host to a client.
    fn answer(&self, hook: Hook, peer: IpAddr) -> Packet {
        let (source, destination) = if hook == Hook::Output { (self.own, peer) } else { (peer, self.own) };
        Packet {
            source_port: Some(443),
            destination_port: Some(40_000),
            // SYN and ACK.
            tcp_flags: Some(0b01_0010),
            ..self.packet(hook, source, destination, 6)
        }
    }

    /// Neighbour solicitations and advertisements, in both directions.
    fn of_neighbours(&self, own: Ipv6Addr, neighbour: IpAddr) -> [Essential; 2] {
        let all = [Hook::Arriving, Hook::Output].map(|hook| {
            let peers = [ROUTER, neighbour].into_iter();
            let examples = peers.flat_map(|peer| {
                let (from, to) = if hook == Hook::Output { (own.into(), peer) } else { (peer, own.into()) };
                let IpAddr::V6(asked) = to else { return Vec::new() };
                vec![
                    self.icmp(hook, from, solicited_node(asked).into(), (135, 0)),
                    self.icmp(hook, from, to, (136, 0)),
                ]
            });
            (hook, examples.collect())
        });
        all.map(|(hook, examples)| Essential {
            reason: NeededBy::Neighbours,
            hook,
            state: State::Untracked,
            examples,
            needs_all: true,
        })
    }
}

/// The packets that processes of the host send to each other.
fn to_itself(interface: &str, family: Family) -> Vec<Essential> {
    let own: IpAddr = match family {
        Family::V4 => Ipv4Addr::LOCALHOST.into(),
        Family::V6 => Ipv6Addr::LOCALHOST.into(),
    };
    let link = Link { interface, own, family };
    let of_hook = |hook| {
        // DNS queries use UDP; SYN opens a TCP connection.
        let ports = [(17, 53, None), (6, 8080, Some(0b10))];
        let examples = ports.map(|(protocol, port, tcp_flags)| Packet {
            source_port: Some(40_000),
            destination_port: Some(port),
            tcp_flags,
            ..link.packet(hook, own, own, protocol)
        });
        Essential {
            reason: NeededBy::Loopback,
            hook,
            state: State::New,
            examples: examples.into(),
            needs_all: false,
        }
    };
    vec![of_hook(Hook::Arriving), of_hook(Hook::Output)]
}

/// Returns an adjacent address in the same network.
fn neighbour(address: IpAddr) -> IpAddr {
    match address {
        IpAddr::V4(address) => Ipv4Addr::from(u32::from(address) ^ 2).into(),
        IpAddr::V6(address) => Ipv6Addr::from(u128::from(address) ^ 2).into(),
    }
}

/// Returns the solicited-node multicast address (RFC 4291, section 2.7.1).
fn solicited_node(address: Ipv6Addr) -> Ipv6Addr {
    let last = u128::from(address) & 0xFF_FFFF;
    Ipv6Addr::from(0xFF02_0000_0000_0000_0000_0001_FF00_0000 | last)
}
