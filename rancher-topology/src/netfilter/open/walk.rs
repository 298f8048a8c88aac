//! Sends all first packets of connections through the chains at once, and records the rules that they match.
//!
//! A packet follows both branches of a rule whose match is not known. It can then be both allowed and blocked.

use std::collections::BTreeMap;

use indexmap::IndexMap;

use super::header::{Header, Matcher};
use super::scope::{Scope, all_ports};
use super::{Backend, Cause, Doubt, Host, Listener};
use crate::netfilter::hook::{self, Step};
use crate::netfilter::lower::Lowering;
use crate::netfilter::{
    AddressSet, Condition, Decision, Hook, Known, Memory, Policy, Rule, Table, Target, TranslatedTo,
    Translation,
};
use crate::packet::{Field, Set, Space, State};
use crate::scalar::{InterfacePattern, Intervals, Ports, Protocol};

/// The most matches to evaluate. Chains that each call the next one twice would take forever.
const MOST_MATCHES: usize = 20_000_000;

/// The deepest nesting of chains. The reader refuses loops, but a rule set can be built without it.
const MOST_DEPTH: usize = 1_000;

/// The results of a walk. All sets describe packets as they arrived.
pub(super) struct Results {
    /// The packets that may reach each backend. `None` has the packets that may be blocked.
    pub(super) ends: BTreeMap<Option<Backend>, Set>,
    /// The packets that each event applies to, in the order of the path.
    pub(super) events: IndexMap<Event, Set>,
    pub(super) space: Space,
}

/// A step on the path of a packet that explains its result.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) enum Event {
    Decision(Decision),
    Doubt(Doubt),
    RateLimit,
    /// The policy of a chain drops the packets.
    Policy(Decision),
    /// The rules allow the packets, but no process listens.
    NoListener,
}

/// Packets, grouped by the changes that rules made.
type Groups<'a> = BTreeMap<Header<'a>, Set>;

/// A chain that packets are in.
#[derive(Clone, Copy)]
struct Place<'a> {
    table_name: &'static str,
    table: &'a Table,
    chain: &'a str,
    depth: usize,
}

struct Walk<'a> {
    host: &'a Host,
    scope: &'a Scope<'a>,
    matcher: Matcher<'a>,
    /// The packets that have passed the present table.
    accepted: Groups<'a>,
    ends: BTreeMap<Option<Backend>, Set>,
    events: IndexMap<Event, Set>,
    matches_left: usize,
}

/// Follows the connections of `scope`. Returns `None` if that takes too many steps.
pub(super) fn walk<'a>(
    host: &'a Host,
    scope: &'a Scope<'a>,
    lowering: Lowering<'a>,
    ports: Option<Ports>,
) -> Option<Results> {
    let no_interface = lowering.shared.interfaces.class("");
    let (accepted, ends, events) = Default::default();
    let mut walk = Walk {
        host,
        scope,
        matcher: Matcher::new(lowering),
        accepted,
        ends,
        events,
        matches_left: MOST_MATCHES,
    };
    let protocols = ports.map_or(vec![Protocol::Tcp, Protocol::Udp], |ports| vec![ports.protocol]);
    let range = ports.map(|ports| Intervals::from_to(ports.range.first().into(), ports.range.last().into()));
    let mut packets = Known::from([
        (Field::Inbound, scope.inbound.clone()),
        (Field::Protocol, Intervals::points(protocols.into_iter().map(|one| one.number().into()))),
        (Field::DestinationPort, range.unwrap_or_else(all_ports)),
        (Field::Source, scope.sources.clone()),
        (Field::SourcePort, all_ports()),
    ]);
    let mut groups = Groups::new();
    for (is_local, addresses) in [(true, &scope.addresses), (false, &scope.virtual_addresses)] {
        packets.insert(Field::Destination, addresses.clone());
        let packets = walk.space().set(std::slice::from_ref(&packets));
        let mut header = Header::arriving(is_local, no_interface);
        if !host.marking_tables.is_empty() {
            header.marks = [None; 2];
        }
        add(walk.space(), &mut groups, header, packets);
    }
    for (header, packets) in walk.tables(Hook::Arriving.steps(), groups)? {
        if header.is_local {
            walk.input(header, packets)?;
        } else {
            walk.forward(header, packets)?;
        }
    }
    Some(Results { ends: walk.ends, events: walk.events, space: walk.matcher.lowering.shared.space })
}

impl<'a> Walk<'a> {
    fn tables(&mut self, steps: &[Step], mut groups: Groups<'a>) -> Option<Groups<'a>> {
        for step in steps {
            let Step::Table(table_name, chain) = *step else { break };
            let tables = self.matcher.lowering.rules.tables.iter();
            for (_, table) in tables.filter(|(name, _)| name.split(' ').next() == Some(table_name)) {
                for (header, packets) in groups {
                    self.table(Place { table_name, table, chain, depth: 0 }, header, packets)?;
                }
                groups = std::mem::take(&mut self.accepted);
            }
            if table_name == "raw" {
                for (mut header, packets) in std::mem::take(&mut groups) {
                    if header.state == State::Invalid {
                        header.state = State::New;
                    }
                    add(self.space(), &mut groups, header, packets);
                }
            }
        }
        Some(groups)
    }

    fn table(&mut self, place: Place<'a>, header: Header<'a>, packets: Set) -> Option<()> {
        if place.table_name == "nat" && (header.state != State::New || header.translation.is_some()) {
            self.accept(header, packets);
            return Some(());
        }
        let policy = place.table.chains.get(place.chain).and_then(|chain| chain.policy);
        for (header, packets) in self.chain(place, header, packets)? {
            if policy == Some(Policy::Drop) {
                let (table, chain) = (place.table_name, place.chain.to_owned());
                self.record(|| Event::Policy(Decision { table, chain, rule: None, admits: false }), packets);
                self.end(None, packets);
                continue;
            }
            if place.table_name == "filter" {
                self.decide(place, None, true, packets);
            }
            self.accept(header, packets);
        }
        Some(())
    }

    /// Returns the packets that return from a chain.
    fn chain(&mut self, place: Place<'a>, header: Header<'a>, packets: Set) -> Option<Groups<'a>> {
        MOST_DEPTH.checked_sub(place.depth)?;
        let (mut groups, mut returned) = (Groups::from([(header, packets)]), Groups::new());
        for rule in place.table.chains.get(place.chain).into_iter().flat_map(|chain| &chain.rules) {
            if rule.target.is_passive() && !rule.asks(|part| part.recent_list(Memory::Met).is_some()) {
                continue;
            }
            for (mut header, packets) in std::mem::take(&mut groups) {
                self.matches_left = self.matches_left.checked_sub(1)?;
                self.note_rate_limit(rule, &header, packets);
                let split = self.matcher.by_rule(place.table, rule, &header, packets);
                add(self.space(), &mut groups, header.clone(), split.others);
                if split.matching.is_empty() {
                    continue;
                }
                self.doubt(self.cause(rule), rule, split.undecided);
                self.note_marking_tables(rule, split.undecided);
                header.apply(rule, place.table_name);
                let leaves = matches!(rule.target, Target::Return | Target::Goto(_));
                for (header, packets) in self.target(place, rule, header, split.matching)? {
                    add(self.space(), if leaves { &mut returned } else { &mut groups }, header, packets);
                }
            }
        }
        for (header, packets) in groups {
            add(self.space(), &mut returned, header, packets);
        }
        Some(returned)
    }

    /// Applies the target of a matching rule, and returns the packets that stay in the table.
    fn target(
        &mut self,
        place: Place<'a>,
        rule: &'a Rule,
        header: Header<'a>,
        packets: Set,
    ) -> Option<Groups<'a>> {
        match &rule.target {
            Target::Jump(chain) | Target::Goto(chain) => {
                return self.chain(Place { chain, depth: place.depth + 1, ..place }, header, packets);
            }
            Target::Accept | Target::Masquerade(_) => {
                self.decide(place, Some(rule), true, packets);
                self.accept(header, packets);
            }
            Target::Drop | Target::Reject { .. } => {
                self.decide(place, Some(rule), false, packets);
                self.end(None, packets);
            }
            Target::Translate(to) => {
                self.decide(place, Some(rule), true, packets);
                self.translate(rule, to, &header, packets);
            }
            Target::Queue(_) | Target::Unknown(_) => {
                let is_program = matches!(rule.target, Target::Queue(_));
                self.doubt(if is_program { Cause::Match } else { Cause::Unreadable }, rule, packets);
                self.end(None, packets);
                if place.table_name == "filter" {
                    self.accept(header, packets);
                } else {
                    self.end(Some(Backend::Unknown), packets);
                }
            }
            target => {
                // An allow list is often a series of RETURN rules before a DROP.
                let selects = |field| rule.values(field, false).is_some();
                if *target == Target::Return && (selects(Field::Source) || selects(Field::DestinationPort)) {
                    self.decide(place, Some(rule), true, packets);
                }
                return Some(Groups::from([(header, packets)]));
            }
        }
        Some(Groups::new())
    }

    fn translate(&mut self, rule: &Rule, to: &Translation, header: &Header<'a>, mut packets: Set) {
        let family = self.host.family;
        if to.address == Some(TranslatedTo::Host) {
            for interface in self.host.facts.interfaces.iter().flatten() {
                let Some(address) = interface.redirects_to(family).single() else { continue };
                let address = Some(TranslatedTo::Addresses(family.address(address), family.address(address)));
                let split = self.matcher.by_conditions(&[arrives_on(&interface.name)], header, packets);
                self.translate(rule, &Translation { address, ..to.clone() }, header, split.matching);
                packets = split.others;
            }
            // If the address of the interface is not known, REDIRECT is assumed to change only the port.
            let mut header = header.clone();
            header.is_local = true;
            return self.translate(rule, &Translation { address: None, ..to.clone() }, &header, packets);
        }
        let targets = to.address.as_ref().and_then(TranslatedTo::addresses);
        let is_own = targets.as_ref().map_or(Some(header.is_local), |targets| self.scope.is_own(targets));
        if is_own == Some(true) {
            // The kernel does not translate a packet that already has the new destination.
            let ports = to.ports.map(|(first, last)| Intervals::from_to(first.into(), last.into()));
            let fields = [(Field::Destination, targets.clone()), (Field::DestinationPort, ports)];
            let same: Vec<_> =
                fields.into_iter().filter_map(|(field, set)| Some(Condition::Within(field, set?))).collect();
            let split = self.matcher.by_conditions(&same, header, packets);
            self.accept(header.clone(), split.matching);
            packets = split.others;
        }
        let is_range = matches!(to.address, Some(TranslatedTo::Addresses(first, last)) if first != last);
        if is_range || to.ports.is_some_and(|(first, last)| first != last) {
            self.doubt(Cause::Chance, rule, packets);
        }
        if is_own.is_none() {
            self.doubt(Cause::Addresses, rule, packets);
        }
        if targets.as_ref().is_some_and(|targets| targets.meets(&family.loopback())) {
            self.doubt(Cause::Loopback, rule, packets);
            self.end(None, packets);
        }
        for is_local in [true, false].into_iter().filter(|is_local| is_own != Some(!is_local)) {
            if !is_local && targets.as_ref().is_some_and(|to| self.scope.towards(to).single().is_none()) {
                self.doubt(Cause::Routes, rule, packets);
            }
            let mut header = header.clone();
            (header.is_local, header.translation) = (is_local, Some(to.clone()));
            self.accept(header, packets);
        }
    }

    fn input(&mut self, header: Header<'a>, packets: Set) -> Option<()> {
        for (header, mut packets) in self.tables(hook::INPUT, Groups::from([(header, packets)]))? {
            for (protocol, listeners) in &self.host.listeners {
                let protocol =
                    Condition::Within(Field::Protocol, Intervals::points([protocol.number().into()]));
                let split = self.matcher.by_conditions(&[protocol], &header, packets);
                self.deliver(listeners, &header, split.matching);
                packets = split.others;
            }
            self.arrive(
                Backend::Host { ports: header.translation.and_then(|to| to.ports), process: None },
                packets,
            );
        }
        Some(())
    }

    fn deliver(&mut self, listeners: &[Listener], header: &Header<'a>, mut packets: Set) {
        for Listener { address, interface, port, process } in listeners {
            let mut bound =
                vec![Condition::Within(Field::DestinationPort, Intervals::points([(*port).into()]))];
            bound.extend(
                address.map(|own| Condition::Within(Field::Destination, self.host.family.points([own]))),
            );
            bound.extend(interface.as_deref().map(arrives_on));
            let split = self.matcher.by_conditions(&bound, header, packets);
            self.arrive(
                Backend::Host { ports: Some((*port, *port)), process: process.clone() },
                split.matching,
            );
            packets = split.others;
        }
        self.record(|| Event::NoListener, packets);
        self.end(None, packets);
    }

    fn forward(&mut self, mut header: Header<'a>, packets: Set) -> Option<()> {
        let targets = header.translation.as_ref().and_then(|to| to.address.as_ref()?.addresses());
        let Some((to, targets)) = header.translation.clone().zip(targets) else {
            // The host only routes these packets: they are for none of its ports.
            self.end(None, packets);
            return Some(());
        };
        let outbound = self.scope.towards(&targets);
        header.outbound = outbound.single();
        // Packets from link-local addresses are not forwarded.
        let mut routed = Known::from([(Field::Source, self.host.family.unicast())]);
        routed.extend(header.outbound.is_none().then_some((Field::Outbound, outbound)));
        let routed = self.space().set(&[routed]);
        let packets = self.space().intersection(packets, routed);
        for (_, packets) in self.tables(hook::FORWARD, Groups::from([(header, packets)]))? {
            self.arrive(Backend::Forwarded(to.clone()), packets);
        }
        Some(())
    }

    /// Records packets that iptables allows.
    fn arrive(&mut self, backend: Backend, packets: Set) {
        let is_local = matches!(backend, Backend::Host { .. });
        for table in &self.host.other_tables {
            if if is_local { table.blocks_input } else { table.blocks_forward } {
                self.record(|| Event::Doubt(table.doubt.clone()), packets);
                self.end(None, packets);
            }
        }
        self.end(Some(backend), packets);
    }

    fn note_marking_tables(&mut self, rule: &Rule, undecided: Set) {
        let tests_mark = |part: &Condition| match part {
            Condition::Within(field, _) | Condition::Masked { field, .. } => {
                matches!(field, Field::Mark | Field::ConnectionMark)
            }
            _ => false,
        };
        for table in &self.host.marking_tables {
            if rule.asks(tests_mark) {
                self.record(|| Event::Doubt(table.clone()), undecided);
            }
        }
    }

    fn note_rate_limit(&mut self, rule: &Rule, header: &Header<'a>, packets: Set) {
        if rule.asks(Condition::is_rate_limit) {
            let counted = self.matcher.by_conditions(&rule.conditions, header, packets).matching;
            self.record(|| Event::RateLimit, counted);
        }
    }

    /// Returns the reason why the match of a rule is not known.
    fn cause(&self, rule: &Rule) -> Cause {
        let is_missing =
            |name: &str| matches!(self.host.facts.sets.get(name), None | Some(AddressSet::Unknown(_)));
        if rule.asks(|part| matches!(part, Condition::Unknown(_))) {
            Cause::Unreadable
        } else if rule.asks(|part| matches!(part, Condition::Set { name, .. } if is_missing(name))) {
            Cause::Set
        } else if rule.asks(Condition::is_by_chance) {
            Cause::Chance
        } else {
            Cause::Match
        }
    }

    fn decide(&mut self, place: Place<'a>, rule: Option<&Rule>, admits: bool, packets: Set) {
        let rule = rule.map(|rule| (rule.line, rule.text.clone()));
        let decision = Decision { table: place.table_name, chain: place.chain.to_owned(), rule, admits };
        self.record(|| Event::Decision(decision), packets);
    }

    fn doubt(&mut self, cause: Cause, rule: &Rule, packets: Set) {
        self.record(|| Event::Doubt(Doubt { cause, line: rule.line, text: rule.text.clone() }), packets);
    }

    fn record(&mut self, event: impl FnOnce() -> Event, packets: Set) {
        if !packets.is_empty() {
            let all = self.events.entry(event()).or_insert(Set::NOTHING);
            *all = self.matcher.lowering.shared.space.union(*all, packets);
        }
    }

    fn accept(&mut self, header: Header<'a>, packets: Set) {
        add(&mut self.matcher.lowering.shared.space, &mut self.accepted, header, packets);
    }

    fn end(&mut self, backend: Option<Backend>, packets: Set) {
        add(&mut self.matcher.lowering.shared.space, &mut self.ends, backend, packets);
    }

    const fn space(&mut self) -> &mut Space {
        &mut self.matcher.lowering.shared.space
    }
}

fn add<K: Ord>(space: &mut Space, groups: &mut BTreeMap<K, Set>, key: K, packets: Set) {
    if !packets.is_empty() {
        groups.entry(key).and_modify(|all| *all = space.union(*all, packets)).or_insert(packets);
    }
}

fn arrives_on(interface: &str) -> Condition {
    Condition::Interface(Field::Inbound, InterfacePattern::Name(interface.to_owned()))
}
