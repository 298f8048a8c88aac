//! A compiled rule set that gives verdicts for packets.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use hashbrown::HashMap;

use super::containers::Containers;
use super::facts::{HostFacts, HostInterface};
use super::hook::Hook;
use super::lower::{Join, Lowering, Shared};
use super::rule_set::RuleSet;
use super::{Known, Verdict, conntrack};
use crate::packet::diagram::Diagram;
use crate::packet::{Family, Field, Set, Space, State, Values, number};
use crate::scalar::Intervals;

/// The verdicts of a rule set on one path.
pub struct Filter {
    pub(super) shared: Shared,
    /// The verdict of each packet that the filter was built for.
    pub(super) verdicts: Diagram,
    carried: Option<Vec<Carried>>,
    /// The host's own addresses, if its interfaces are known.
    own: Intervals,
    hook: Hook,
    family: Family,
    /// Cached verdicts, by unknown fields and possible states.
    partly: HashMap<(Vec<Field>, Vec<State>), Diagram>,
}

/// An interface, and the networks behind it.
struct Carried {
    class: u128,
    loopback: bool,
    /// The interface is a Docker bridge, so no other network is behind it.
    has_containers: bool,
    networks: Intervals,
    /// The broadcast addresses of the networks.
    broadcasts: Intervals,
}

/// The first packet of a connection, as it arrives. `None` means unknown.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Packet {
    /// The incoming interface.
    pub inbound: Option<String>,
    /// The outgoing interface.
    pub outbound: Option<String>,
    /// The source address.
    pub source: IpAddr,
    /// The original destination address.
    pub destination: IpAddr,
    /// The protocol's number.
    pub protocol: u8,
    /// Source port.
    pub source_port: Option<u16>,
    /// Destination port.
    pub destination_port: Option<u16>,
    /// The type of an ICMP message.
    pub icmp_type: Option<u8>,
    /// The code of an ICMP message.
    pub icmp_code: Option<u8>,
    /// The flags of a TCP segment, FIN in the lowest bit.
    pub tcp_flags: Option<u8>,
}

impl Filter {
    /// Builds a filter for the packets in `known`.
    #[must_use]
    pub fn new(rules: &RuleSet, facts: &HostFacts, hook: Hook, known: &Known) -> Self {
        Self::sharing(shared(rules, facts, hook), rules, facts, hook, known)
    }

    /// Builds a filter for a list of unmarked packets. Skips rules that cannot match any of them.
    #[must_use]
    pub fn for_packets(rules: &RuleSet, facts: &HostFacts, hook: Hook, packets: &[Packet]) -> Self {
        Self::for_packets_in(rules, facts, hook, packets.iter().map(|packet| (packet, packet.states())))
    }

    /// Returns the verdict of each packet. The routes choose the outgoing interface, unless the packet names one.
    #[must_use]
    pub fn verdicts(rules: &RuleSet, facts: &HostFacts, hook: Hook, packets: &[Packet]) -> Vec<Verdict> {
        let without_routes = HostFacts { routes: None, ..facts.clone() };
        let (mut routed, mut named) = (None, None);
        let verdict = |packet: &Packet| {
            let (filter, facts) =
                if packet.outbound.is_some() { (&mut named, &without_routes) } else { (&mut routed, facts) };
            filter.get_or_insert_with(|| Self::for_packets(rules, facts, hook, packets)).verdict(packet)
        };
        packets.iter().map(verdict).collect()
    }

    /// Like [`for_packets`](Self::for_packets), with the possible states of each packet. Ask it with
    /// [`verdict_in`](Self::verdict_in).
    pub(crate) fn for_packets_in<'p>(
        rules: &RuleSet,
        facts: &HostFacts,
        hook: Hook,
        packets: impl Iterator<Item = (&'p Packet, Vec<State>)>,
    ) -> Self {
        /// More intervals than this cost more time than they save.
        const MOST: usize = 64;
        let mut shared = shared(rules, facts, hook);
        let mut all: BTreeMap<Field, BTreeSet<u128>> = BTreeMap::new();
        let mut unknown: BTreeSet<Field> = BTreeSet::from([Field::Outbound]);
        for (packet, states) in packets {
            for (field, value) in packet.fields(&shared) {
                match value {
                    Some(value) => _ = all.entry(field).or_default().insert(value),
                    // No matching rule tests a field that the protocol lacks.
                    None if packet.may_have(field) => _ = unknown.insert(field),
                    None => {}
                }
            }
            all.entry(Field::State).or_default().extend(states.into_iter().map(State::number));
        }
        if rules.family == Family::V4 {
            // An address that ends in 255 is often the broadcast address of its network.
            let broadcasts = all.get(&Field::Destination).into_iter().flatten().filter(|to| *to % 256 == 255);
            shared.assumed_local = shared.assumed_local.difference(&Intervals::points(broadcasts.copied()));
        }
        let known: Known = all
            .into_iter()
            .filter(|(field, _)| {
                !unknown.contains(field) && !matches!(field, Field::SentTo | Field::SentToPort)
            })
            .map(|(field, values)| {
                let set = Intervals::points(values.iter().copied());
                match (values.first(), values.last()) {
                    (Some(&first), Some(&last)) if set.iter().len() > MOST => {
                        (field, Intervals::from_to(first, last))
                    }
                    _ => (field, set),
                }
            })
            .collect();
        Self::sharing(shared, rules, facts, hook, &known)
    }

    fn sharing(shared: Shared, rules: &RuleSet, facts: &HostFacts, hook: Hook, known: &Known) -> Self {
        let (shared, verdicts) = Lowering::verdicts(shared, (rules, facts), hook, known);
        let carried = facts.interfaces.as_ref().map(|all| {
            let bridges = Containers::of(rules).bridges;
            let carried = |interface: &HostInterface| Carried {
                class: shared.interfaces.class(&interface.name),
                loopback: interface.loopback,
                has_containers: bridges.contains_key(&interface.name),
                networks: interface.networks(rules.family),
                broadcasts: rules.family.points(interface.broadcasts.iter().copied()),
            };
            all.iter().map(carried).collect()
        });
        let family = rules.family;
        let own = facts.addresses(family).unwrap_or_default().union(&family.loopback());
        Self { shared, verdicts, carried, own, hook, family, partly: HashMap::new() }
    }

    /// Returns the number of diagram nodes created so far, as a measure of memory use.
    #[must_use]
    pub fn nodes(&self) -> usize {
        self.shared.space.diagrams.len()
    }

    /// Returns the packet space of the filter, for set operations.
    pub const fn space(&mut self) -> &mut Space {
        &mut self.shared.space
    }

    /// Returns the certainly allowed packets and the possibly allowed packets: a lower and an upper bound.
    pub fn bounds(&mut self) -> [Set; 2] {
        let verdicts = self.arriving();
        let diagrams = &mut self.shared.space.diagrams;
        let mut set = |is_in: fn(Verdict) -> bool| {
            Set(diagrams.map(verdicts, &mut |leaf| u32::from(is_in(Verdict::of(leaf)))))
        };
        [
            set(|verdict| verdict == Verdict::Admitted),
            set(|verdict| matches!(verdict, Verdict::Admitted | Verdict::Possible)),
        ]
    }

    /// Returns all packets that agree with the known fields of `packet`.
    pub fn set_of(&mut self, packet: &Packet) -> Set {
        let values = packet.fields(&self.shared).into_iter();
        let mut known: Known =
            values.filter_map(|(field, value)| Some((field, Intervals::points([value?])))).collect();
        known.insert(Field::State, Intervals::points(packet.states().into_iter().map(State::number)));
        self.shared.space.set(&[known])
    }

    /// Returns the verdicts, without packets that cannot arrive on their interface. A directly connected source arrives
    /// on its own interface, and any other source on any uplink. The host's own addresses arrive on loopback only
    /// (`fib_validate_source`, `ip_route_input_slow`), except for copies of its broadcasts and multicasts
    /// (`ip_mc_output`).
    pub(super) fn arriving(&mut self) -> Diagram {
        let (Some(carried), true) = (&self.carried, self.hook != Hook::Output) else { return self.verdicts };
        let all = self.shared.space.layout.all(Field::Source);
        let behind = carried.iter().fold(Intervals::default(), |all, one| all.union(&one.networks));
        let elsewhere = all.difference(&behind);
        let of_others = all.difference(&self.family.loopback());
        let mut ways: Vec<(u128, Intervals, Intervals)> = Vec::new();
        for one in carried {
            let from = if one.loopback || one.has_containers {
                one.networks.clone()
            } else {
                one.networks.union(&elsewhere)
            };
            if self.hook == Hook::Forward {
                ways.push((one.class, from, all.clone()));
            } else if one.loopback {
                ways.push((one.class, self.own.clone(), self.own.clone()));
            } else {
                ways.push((one.class, from.difference(&self.own), of_others.clone()));
                let groups = one.broadcasts.union(&self.family.multicast()).union(&self.family.everyone());
                ways.push((one.class, self.own.difference(&self.family.loopback()), groups));
            }
        }
        let mut arriving = Diagram::leaf(0);
        for (class, from, to) in ways {
            let here = self.shared.only(self.verdicts, Field::Inbound, &Intervals::points([class]));
            let here = self.shared.only(here, Field::Source, &from);
            let here = self.shared.only(here, Field::Destination, &to);
            arriving = self.shared.either(arriving, here, Join::Verdicts);
        }
        arriving
    }

    /// Returns the verdict for a packet.
    pub fn verdict(&mut self, packet: &Packet) -> Verdict {
        self.verdict_in(packet, packet.states())
    }

    /// Returns the verdict for a packet that has one of these connection states.
    pub(crate) fn verdict_in(&mut self, packet: &Packet, states: Vec<State>) -> Verdict {
        let (mut values, mut unknown) = (Values::default(), Vec::new());
        for (field, value) in packet.fields(&self.shared) {
            match value {
                Some(_) => self.shared.space.layout.assign(&mut values, field, value),
                None => unknown.push(field),
            }
        }
        let asked = self.partly(unknown, states);
        let leaf = self.shared.space.diagrams.eval(asked, |bit| values.get(bit) == Some(true));
        Verdict::of(leaf)
    }

    fn partly(&mut self, unknown: Vec<Field>, states: Vec<State>) -> Diagram {
        let key = (unknown, states);
        if let Some(&known) = self.partly.get(&key) {
            return known;
        }
        let states = Intervals::points(key.1.iter().map(|state| state.number()));
        let mut asked = self.shared.only(self.verdicts, Field::State, &states);
        asked = self.shared.forget(asked, Field::State, Join::Verdicts);
        for field in &key.0 {
            asked = self.shared.forget(asked, *field, Join::Verdicts);
        }
        self.partly.insert(key, asked);
        asked
    }
}

fn shared(rules: &RuleSet, facts: &HostFacts, hook: Hook) -> Shared {
    let mut shared = Shared::new(rules.family, &[rules], facts.names());
    // A unicast packet in INPUT is addressed to the host.
    if hook == Hook::Input && facts.interfaces.is_none() {
        shared.assumed_local = rules.family.unicast().union(&rules.family.link_local());
    }
    shared
}

impl Packet {
    pub(super) fn fields(&self, shared: &Shared) -> [(Field, Option<u128>); 14] {
        let class = |name: &Option<String>| name.as_ref().map(|name| shared.interfaces.class(name));
        [
            (Field::Source, Some(number(self.source))),
            (Field::Destination, Some(number(self.destination))),
            (Field::SentTo, Some(number(self.destination))),
            (Field::Protocol, Some(self.protocol.into())),
            (Field::SourcePort, self.source_port.map(Into::into)),
            (Field::DestinationPort, self.destination_port.map(Into::into)),
            (Field::SentToPort, self.destination_port.map(Into::into)),
            (Field::IcmpType, self.icmp_type.map(Into::into)),
            (Field::IcmpCode, self.icmp_code.map(Into::into)),
            (Field::TcpFlags, self.tcp_flags.map(|flags| (flags & 0x3F).into())),
            (Field::Inbound, class(&self.inbound)),
            (Field::Outbound, class(&self.outbound)),
            (Field::Mark, Some(0)),
            (Field::ConnectionMark, Some(0)),
        ]
    }

    /// Returns true if the packet's protocol has this field.
    fn may_have(&self, field: Field) -> bool {
        match field {
            Field::SourcePort | Field::DestinationPort | Field::SentToPort => {
                matches!(self.protocol, 6 | 17 | 33 | 132 | 136)
            }
            Field::IcmpType | Field::IcmpCode => self.protocol == Family::of(self.source).icmp(),
            Field::TcpFlags => self.protocol == 6,
            _ => true,
        }
    }

    /// Returns the possible connection states, unless a rule disables tracking.
    fn states(&self) -> Vec<State> {
        let family = Family::of(self.source);
        match (self.protocol, self.tcp_flags, self.icmp_type) {
            (6, Some(flags), _) => vec![conntrack::tcp(flags)],
            // For these protocols, connection tracking checks fields that `Packet` lacks.
            (6 | 33 | 132 | 136, ..) => vec![State::New, State::Invalid],
            (protocol, _, Some(kind)) if protocol == family.icmp() => conntrack::icmp(family, kind)
                .map_or_else(|| vec![State::Related, State::Invalid], |state| vec![state]),
            (protocol, ..) if protocol == family.icmp() => {
                vec![State::New, State::Related, State::Invalid, State::Untracked]
            }
            _ => vec![State::New],
        }
    }
}
