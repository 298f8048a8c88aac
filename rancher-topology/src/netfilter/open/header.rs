//! The changes that rules have made to packets, and the matches of later rules after these changes.

use std::collections::BTreeSet;

use hashbrown::HashMap;

use crate::netfilter::lower::{Join, Lowering, Replaced, View};
use crate::netfilter::ordinary::is_of_kind;
use crate::netfilter::outcome::copied_from;
use crate::netfilter::{Condition, Memory, Rule, Table, Target, Translation, verdict};
use crate::packet::diagram::Diagram;
use crate::packet::{Field, NO, Set, State, Values};

/// The values that a group of packets has in common at one point of its path.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Header<'a> {
    pub(super) state: State,
    /// The packet mark and the connection mark, where known.
    pub(super) marks: [Option<u128>; 2],
    pub(super) translation: Option<Translation>,
    /// The present destination is an address of the host.
    pub(super) is_local: bool,
    /// The class of the outgoing interface. `None` if there are several candidates.
    pub(super) outbound: Option<u128>,
    /// The `recent` lists that the client was added to.
    lists: BTreeSet<&'a str>,
}

impl<'a> Header<'a> {
    /// Returns the header of packets that connection tracking has not seen yet.
    pub(super) const fn arriving(is_local: bool, no_interface: u128) -> Self {
        Self {
            state: State::Invalid,
            marks: [Some(0); 2],
            translation: None,
            is_local,
            outbound: Some(no_interface),
            lists: BTreeSet::new(),
        }
    }

    /// Applies a matching rule's changes to marks, connection tracking and `recent` lists.
    pub(super) fn apply(&mut self, rule: &'a Rule, table: &str) {
        self.lists.extend(rule.conditions.iter().filter_map(|one| one.recent_list(Memory::Met)));
        let slot = |field| usize::from(field == Field::ConnectionMark);
        let is_tracked = self.state == State::New;
        match rule.target {
            Target::Mark { field: Field::ConnectionMark, .. }
            | Target::CopyMark { to: Field::ConnectionMark, .. }
                if !is_tracked || table == "raw" => {}
            Target::Mark { field, mask, value } => {
                self.marks[slot(field)] = self.marks[slot(field)].map(|old| (old & !mask) ^ value);
            }
            Target::CopyMark { to, mask } if is_tracked => {
                let both = self.marks[slot(to)].zip(self.marks[slot(copied_from(to))]);
                self.marks[slot(to)] = both.map(|(old, other)| old & !mask | other & mask);
            }
            Target::MarkUnknown { field, .. } => self.marks[slot(field)] = None,
            Target::Untrack if self.state == State::Invalid => self.state = State::Untracked,
            Target::Track(_) if self.state == State::Invalid => self.state = State::New,
            _ => {}
        }
    }

    fn view(&self) -> View {
        let replaced =
            |to: &Translation| Replaced { address: to.address.is_some(), port: to.ports.is_some() };
        View { translated: self.translation.as_ref().map(replaced), ..View::default() }
    }
}

/// Packets, divided by a match. A packet whose result is not known is in all three sets.
pub(super) struct Split {
    pub(super) matching: Set,
    pub(super) others: Set,
    pub(super) undecided: Set,
}

/// Evaluates matches for ordinary clients. All sets describe packets as they arrived.
pub(super) struct Matcher<'a> {
    pub(super) lowering: Lowering<'a>,
    lowered: HashMap<(*const Rule, View, [bool; 2]), Diagram>,
}

impl<'a> Matcher<'a> {
    pub(super) fn new(lowering: Lowering<'a>) -> Self {
        Self { lowering, lowered: HashMap::new() }
    }

    /// Divides packets by the matches of a rule.
    pub(super) fn by_rule(
        &mut self,
        table: &Table,
        rule: &'a Rule,
        header: &Header<'_>,
        packets: Set,
    ) -> Split {
        let is_listed =
            rule.asks(|part| part.recent_list(Memory::List).is_some_and(|name| header.lists.contains(name)));
        let key = (std::ptr::from_ref(rule), header.view(), [header.is_local, is_listed]);
        let Self { lowering, lowered } = self;
        let matches = *lowered.entry(key).or_insert_with(|| {
            let family = lowering.rules.family;
            let result = |part: &Condition| match part {
                Condition::AddressKind(field, kinds) => {
                    Some(is_of_kind(family, kinds, *field == Field::Destination && header.is_local))
                }
                _ if varies(table, rule, part, is_listed) => None,
                _ => part.for_ordinary_client(),
            };
            let conditions: Vec<_> = rule.conditions.iter().map(|one| one.assuming(&result)).collect();
            lowering.met_as_verdicts(&conditions, key.1)
        });
        self.split(matches, header, packets)
    }

    /// Divides packets by conditions that belong to no rule.
    pub(super) fn by_conditions(
        &mut self,
        conditions: &[Condition],
        header: &Header<'_>,
        packets: Set,
    ) -> Split {
        let matches = self.lowering.met_as_verdicts(conditions, header.view());
        self.split(matches, header, packets)
    }

    fn split(&mut self, matches: Diagram, header: &Header<'_>, packets: Set) -> Split {
        let matches = if matches.as_leaf().is_some() { matches } else { self.on_arrival(matches, header) };
        let diagrams = &mut self.lowering.shared.space.diagrams;
        let mut keep = |from: Set, is_kept: fn(Diagram) -> bool| {
            Set(diagrams.apply(from.0, matches, &mut |packets, result| {
                if packets == NO {
                    return Some(NO);
                }
                result.as_leaf().map(|_| if is_kept(result) { packets } else { NO })
            }))
        };
        let matching = keep(packets, |result| result != verdict::REFUSED);
        let may_fail = |result| result != verdict::ADMITTED;
        let others = if matching.is_empty() { packets } else { keep(packets, may_fail) };
        Split { matching, others, undecided: keep(matching, may_fail) }
    }

    /// Rewrites a match of changed packets as a match of the packets that arrived.
    fn on_arrival(&mut self, matches: Diagram, header: &Header<'_>) -> Diagram {
        const SYN: u128 = 0b10;
        let shared = &mut self.lowering.shared;
        let mut values = Values::default();
        for (field, value) in [
            (Field::State, Some(header.state.number())),
            (Field::TcpFlags, Some(SYN)),
            (Field::Outbound, header.outbound),
            (Field::Mark, header.marks[0]),
            (Field::ConnectionMark, header.marks[1]),
        ] {
            shared.space.layout.assign(&mut values, field, value);
        }
        let mut matches = shared.space.diagrams.assign(matches, &|bit| values.get(bit));
        if header.marks.contains(&None) {
            matches = shared.forget_all(matches, &[Field::Mark, Field::ConnectionMark], Join::Verdicts);
        }
        header.translation.as_ref().map_or(matches, |to| self.lowering.sent(matches, to, Join::Verdicts))
    }
}

/// Returns true if the result for a first connection would hide that later connections get through.
fn varies(table: &Table, rule: &Rule, part: &Condition, is_listed: bool) -> bool {
    let blocks = || reaches(table, rule, is_blocking);
    let allows = || {
        rule.target == Target::Return
            || reaches(table, rule, |target| *target == Target::Accept || !target.changes().is_empty())
    };
    if matches!(part, Condition::Remembered { by: Memory::List, .. }) {
        // Port knocking allows the clients on a list.
        return is_listed || if part.is_negated() { blocks() } else { allows() };
    }
    match part.for_ordinary_client().filter(|_| part.is_rate_limit()) {
        // Only clients above the limit match. They get through if the rule accepts them, or saves them from a DROP.
        Some(false) if rule.target == Target::Return => {
            let mut chains = table.chains.values().map(|chain| chain.rules.iter());
            let rest = chains.find_map(|mut rules| rules.any(|own| std::ptr::eq(own, rule)).then_some(rules));
            rest.into_iter().flatten().any(|later| reaches(table, later, is_blocking))
        }
        Some(false) => reaches(table, rule, |target| matches!(target, Target::Accept | Target::Translate(_))),
        Some(true) if !part.is_shared_limit() => is_blocking(&rule.target),
        _ => part.is_shared_limit() && blocks(),
    }
}

const fn is_blocking(target: &Target) -> bool {
    matches!(target, Target::Drop | Target::Reject { .. })
}

/// Returns true if a rule has a wanted target, or leads to a chain with such a target.
fn reaches(table: &Table, rule: &Rule, is_wanted: fn(&Target) -> bool) -> bool {
    let (mut seen, mut waiting) = (BTreeSet::new(), vec![rule]);
    while let Some(next) = waiting.pop() {
        if is_wanted(&next.target) {
            return true;
        }
        if let Some(name) = next.target.chain()
            && seen.insert(name)
            && let Some(chain) = table.chains.get(name)
        {
            waiting.extend(&chain.rules);
        }
    }
    false
}
