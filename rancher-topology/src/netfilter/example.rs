//! Chooses a typical packet from a set, as an example.

use super::Known;
use super::filter::Packet;
use super::hook::Hook;
use super::lower::Shared;
use crate::packet::{Family, Field, State};
use crate::scalar::Intervals;

/// Returns the addresses and interfaces that packets on a path can have, the most ordinary first.
///
/// The kernel drops all other packets as martians (`ip_route_input_slow`, `ip6_rcv_core`). `own` has the host's addresses.
pub(super) fn routable(shared: &Shared, family: Family, hook: Hook, own: Option<&Intervals>) -> Vec<Known> {
    let all = |field| shared.space.layout.all(field);
    let (side, own_end) = if hook == Hook::Output {
        (Field::Outbound, Field::Source)
    } else {
        (Field::Inbound, Field::Destination)
    };
    let kind = |interfaces: &Intervals, sources: &Intervals, destinations: &Intervals| {
        [(side, interfaces), (Field::Source, sources), (Field::Destination, destinations)]
            .into_iter()
            .filter(|(field, set)| **set != all(*field))
            .map(|(field, set)| (field, set.clone()))
            .collect::<Known>()
    };
    let wire = all(side).difference(&Intervals::points(shared.interfaces.loopback()));
    let (loopback, unicast) = (family.loopback(), family.unicast());
    let receivers = all(Field::Source).difference(&loopback);
    let senders = receivers.difference(&family.multicast()).difference(&family.everyone());
    let mut kinds = vec![kind(&wire, &unicast, &unicast), kind(&wire, &senders, &receivers)];
    if hook != Hook::Forward {
        if let Some(own) = own {
            let others = unicast.difference(own);
            let mut of_host = kind(&wire, &others, &others);
            of_host.insert(own_end, own.intersection(&unicast));
            kinds.insert(0, of_host);
        }
        let lo = Intervals::points([shared.interfaces.class("lo")]);
        kinds.extend([
            kind(&lo, &loopback, &loopback),
            kind(&lo, &senders.union(&loopback), &all(Field::Source)),
        ]);
    }
    kinds
}

impl Packet {
    /// Returns a typical packet of a set, or `None` if the set is empty. Prefers the first packet of a connection, a
    /// well-known port and a documentation address.
    #[must_use]
    pub fn among(family: Family, packets: &Known, inbound: Option<String>) -> Option<Self> {
        if packets.values().any(Intervals::is_empty) {
            return None;
        }
        let of = |field: Field, liked: &[u128]| {
            let Some(set) = packets.get(&field) else { return liked.first().copied().unwrap_or_default() };
            let liked = liked.iter().copied().find(|value| set.contains(*value));
            liked.or_else(|| set.iter().next().map(|(first, _)| first)).unwrap_or_default()
        };
        // No host has the first address of a network.
        let host = |field: Field, liked: u128| {
            let first = of(field, &[liked]);
            let next = first.saturating_add(1);
            let is_there = packets.get(&field).is_some_and(|set| set.contains(next));
            family.address(if first != liked && is_there { next } else { first })
        };
        // Addresses that are in no real network (RFC 5737, RFC 3849).
        let (stranger, other) = match family {
            Family::V4 => (0xC633_6401, 0xCB00_7101),
            Family::V6 => (0x2001_0DB8 << 96 | 1, 0x2001_0DB8 << 96 | 2),
        };
        let small = |field, liked: &[u128]| u16::try_from(of(field, liked)).unwrap_or_default();
        let byte = |field, liked: &[u128]| u8::try_from(of(field, liked)).unwrap_or_default();
        let protocol = byte(Field::Protocol, &[6, 17, u128::from(family.icmp())]);
        let has_ports = matches!(protocol, 6 | 17 | 33 | 132 | 136);
        let is_icmp = protocol == family.icmp();
        // A lone ACK is the most common segment after the first.
        let opens = packets.get(&Field::State).is_none_or(|states| states.contains(State::New.number()));
        let flags: &[u128] = if opens { &[0b10, 0b1_0000] } else { &[0b1_0000] };
        let echo = if family == Family::V4 { 8 } else { 128 };
        Some(Self {
            inbound,
            outbound: None,
            source: host(Field::Source, stranger),
            destination: host(Field::Destination, other),
            protocol,
            source_port: has_ports.then(|| small(Field::SourcePort, &[40_000, 1])),
            destination_port: has_ports.then(|| small(Field::DestinationPort, &[443, 80, 1])),
            icmp_type: is_icmp.then(|| byte(Field::IcmpType, &[echo])),
            icmp_code: is_icmp.then(|| byte(Field::IcmpCode, &[0])),
            tcp_flags: (protocol == 6).then(|| byte(Field::TcpFlags, flags)),
        })
    }
}
