//! The effect on packets of replacing one rule set with another.

use std::cell::OnceCell;
use std::collections::BTreeSet;

use super::apart::{self, Apart, Rules};
use super::comparison::Difference;
use super::facts::HostFacts;
use super::filter::Packet;
use super::hook::ChainOf;
use super::lower::{Lowering, Shared, all_rules};
use super::remembered;
use super::rule_set::{Rule, RuleSet};
use super::sent::{self, Answers, Elsewhere, SentTo};
use super::unchanged::settled;
use super::unfolded::unfolded;
use super::{Hook, Known, conntrack, example};
use crate::packet::diagram::Diagram;
use crate::packet::{Family, Field, Set, State, number};
use crate::scalar::{DifferenceKind, InterfacePattern, Intervals};

/// The comparison of two rule sets of one family.
pub struct Change {
    shared: Shared,
    /// Each leaf is a bit set of possible results, such as [`SAME`]. Impossible packets get the simplest result.
    found: Diagram,
    /// Each leaf is a number in `answers`. Impossible packets have one too.
    sent: Diagram,
    answers: Answers,
    /// The packets that can exist.
    possible: Diagram,
    /// The addresses and interfaces that packets can have.
    routable: Vec<Known>,
    /// The leaves of `found` for possible packets.
    kinds: Vec<u32>,
    sent_to: Vec<u32>,
    equal: bool,
    unclear: bool,
    /// The chains that are not proven equivalent in isolation, if that can affect the result.
    apart: Vec<ChainOf>,
    may_differ_in: Vec<Unfollowed>,
    family: Family,
    hook: Hook,
}

/// Packets that are not followed through the host.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Unfollowed {
    /// Fragments that are not reassembled before rules see them.
    Fragments,
    /// Bridged packets, if only one of the rule sets enables bridge filtering.
    Bridged,
    /// Packets with addresses that the kernel normally drops, such as loopback addresses on another interface.
    Martians,
}

/// Two rule sets, with the results that hold for all paths.
struct Beside<'a> {
    before: Rules<'a>,
    after: Rules<'a>,
    /// The chains that are not proven equivalent, and true if stateful matches behave the same. Computed on demand.
    apart: OnceCell<(Apart, bool)>,
}

impl<'a> Beside<'a> {
    const fn new(before: Rules<'a>, after: Rules<'a>) -> Self {
        Self { before, after, apart: OnceCell::new() }
    }

    fn shared(&self) -> Shared {
        let Self { before, after, .. } = self;
        let names = [before.1, after.1].into_iter().flat_map(HostFacts::names);
        Shared::new(before.0.family, &[before.0, after.0], names)
    }

    fn apart(&self) -> &(Apart, bool) {
        self.apart.get_or_init(|| {
            let Self { before, after, .. } = *self;
            // Without unknown matches the diagrams are bounded, and need no limit.
            let is_unsure = |(rules, facts): Rules<'_>| all_rules(rules).any(|rule| rule.is_unsure(facts));
            let most = if is_unsure(before) || is_unsure(after) { 2 * MOST_NODES } else { usize::MAX };
            let with = |remembered| move || self.shared().with_unknowns(most, remembered);
            // Induction: assume that stateful matches agreed so far, and show that the next one agrees.
            let apart = Apart::of(before, after, with(true));
            if ![before.0, after.0].into_iter().flat_map(all_rules).any(Rule::asks_what_is_remembered) {
                return (apart, true);
            }
            if remembered::is_alike(before, after, &apart, with(true)) {
                return (apart, true);
            }
            (Apart::of(before, after, with(false)), false)
        })
    }

    fn on(&self, hook: Hook) -> Change {
        let Self { before, after, .. } = *self;
        let (apart, remembered) = self.apart();
        let chains = hook.all_chains();
        let on_way =
            |all: &BTreeSet<ChainOf>| chains.iter().copied().filter(|one| all.contains(one)).collect();
        let (differing, parts): (Vec<ChainOf>, Vec<ChainOf>) =
            (on_way(&apart.chains), on_way(&apart.fragments));
        // Locally generated packets are assumed to be unfragmented.
        let parts = (hook != Hook::Output && !parts.is_empty()).then_some(Unfollowed::Fragments);
        let may_differ_in: Vec<_> =
            parts.into_iter().chain(apart.bridged.then_some(Unfollowed::Bridged)).collect();
        if differing.is_empty() {
            return Change { may_differ_in, ..Change::none(self.shared(), before.0.family, hook) };
        }
        let is_plain = [before.0, after.0].into_iter().all(|rules| apart::is_plain(rules, &differing));
        let finish = |mut change: Change| {
            change.may_differ_in.extend(may_differ_in);
            if !is_plain {
                change.apart.clone_from(&differing);
            }
            change
        };
        let plain = Change::with(self.shared(), before, after, hook);
        // Large rule sets that already differ gain little from a second, slower comparison.
        let differs = !plain.equal || plain.sends_elsewhere(true) || plain.sends_elsewhere(false);
        if plain.is_certain() || differs && plain.shared.space.diagrams.len() > MANY_NODES {
            return finish(plain);
        }
        let most = MOST_NODES.max(4 * plain.shared.space.diagrams.len());
        let [old, new] = [before.0, after.0].map(|rules| unfolded(rules, hook));
        let before = (old.as_ref().unwrap_or(before.0), before.1);
        let after = (new.as_ref().unwrap_or(after.0), after.1);
        let shared = self.shared().with_unknowns(most, *remembered);
        let mut bound = Change::with(shared, before, after, hook);
        if bound.shared.space.diagrams.is_full() {
            return finish(plain);
        }
        bound.shared.space.diagrams.stop_after(usize::MAX);
        finish(bound)
    }
}

/// First packets of connections that both rule sets allow, but send to different destinations.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Sent {
    /// The old and the new destination. There are several pairs if the choice is unknown.
    pub places: Vec<(SentTo, SentTo)>,
    /// True if `places` is incomplete.
    pub has_more: bool,
    /// True if the destinations certainly differ.
    pub certain: bool,
    /// The packets.
    pub packets: Known,
    /// An example packet.
    pub example: Packet,
}

impl Change {
    /// Compares two rule sets on one path, for all connection states. Incoming packets have no mark. Locally generated
    /// packets may have any mark.
    ///
    /// An unknown property of a packet, such as membership in a missing set, is the same for both rule sets. Stateful
    /// matches such as `limit` and `recent` agree if the same rules in the same chains see the same packets. If that
    /// analysis takes too much memory, all unknown results count as independent.
    #[must_use]
    pub fn of(before: (&RuleSet, &HostFacts), after: (&RuleSet, &HostFacts), hook: Hook) -> Self {
        Beside::new(before, after).on(hook)
    }

    /// Like [`Change::of`] for each of several paths. Common work is done once.
    #[must_use]
    pub fn on_ways(
        before: (&RuleSet, &HostFacts),
        after: (&RuleSet, &HostFacts),
        hooks: impl IntoIterator<Item = Hook>,
    ) -> Vec<Self> {
        let beside = Beside::new(before, after);
        hooks.into_iter().map(|hook| beside.on(hook)).collect()
    }

    /// Returns a comparison without differences.
    fn none(shared: Shared, family: Family, hook: Hook) -> Self {
        Self {
            family,
            shared,
            found: Diagram::leaf(0),
            sent: Diagram::leaf(0),
            answers: Answers::default(),
            possible: Diagram::leaf(1),
            routable: Vec::new(),
            kinds: Vec::new(),
            sent_to: Vec::new(),
            equal: true,
            unclear: false,
            apart: Vec::new(),
            may_differ_in: Vec::new(),
            hook,
        }
    }

    /// Follows packets through both rule sets and compares the results.
    fn with(shared: Shared, before: Rules<'_>, after: Rules<'_>, hook: Hook) -> Self {
        let family = before.0.family;
        let known = &hook.unmarked();
        let (shared, was) = Lowering::verdicts(shared, before, hook, known);
        let (shared, is) = Lowering::verdicts(shared, after, hook, known);
        let (mut shared, sent, answers) = Self::sent(shared, before, after, hook, [was, is]);
        let diagrams = &mut shared.space.diagrams;
        let found = diagrams
            .apply(was, is, &mut |was, is| Some(Diagram::leaf(found_of(was.as_leaf()?, is.as_leaf()?))));
        let found = match &shared.unknowns {
            Some(unknowns) => diagrams.forget(found, &|bit| unknowns.has(bit), &mut |one, other| one | other),
            None => found,
        };
        let routable = example::routable(&shared, family, hook, before.1.addresses(family).as_ref());
        let [tracked, routed] = [&conntrack::possible(family), &routable].map(|all| shared.space.set(all));
        let Set(possible) = shared.space.intersection(tracked, routed);
        let diagrams = &mut shared.space.diagrams;
        let all_kinds = diagrams.leaves_within(found, tracked.0);
        let equal = all_kinds.iter().all(|leaf| leaf & !(SAME | UNCLEAR) == 0);
        let mut change =
            Self { found, sent, answers, possible, routable, equal, ..Self::none(shared, family, hook) };
        change.list_leaves();
        change.unclear = all_kinds.iter().any(|leaf| leaf & UNCLEAR != 0)
            || change.answered().any(|answer| answer.pairs.is_empty());
        if !equal && !DifferenceKind::ALL.into_iter().any(|kind| change.has(kind)) {
            change.may_differ_in.push(Unfollowed::Martians);
        }
        change
    }

    fn list_leaves(&mut self) {
        let space = &mut self.shared.space;
        let first = space.set(&conntrack::first(self.family));
        let first = space.intersection(first, Set(self.possible));
        self.kinds = space.diagrams.leaves_within(self.found, self.possible);
        self.sent_to = space.diagrams.leaves_within(self.sent, first.0);
    }

    fn answered(&self) -> impl Iterator<Item = &Elsewhere> {
        self.sent_to.iter().filter_map(|leaf| self.answers.get(*leaf))
    }

    fn is_certain(&self) -> bool {
        self.kinds.iter().all(|leaf| [0, SAME, ADMITS, REFUSES].contains(leaf))
            && self.answered().all(|answer| answer.certain)
    }

    /// Makes the differences certain that depend only on unchanged rules, such as an `rpfilter` or a rate limit in both.
    ///
    /// Such a difference holds for the packets that pass these rules. `before` and `after` are the compared rule sets.
    #[must_use]
    pub fn trusting_unchanged_rules(
        mut self,
        before: (&RuleSet, &HostFacts),
        after: (&RuleSet, &HostFacts),
    ) -> Self {
        self.shared.drop_unknowns();
        let mut previous = None;
        for guess in [false, true] {
            if self.is_certain() {
                break;
            }
            let both =
                [settled(before, after.0, self.hook, guess), settled(after, before.0, self.hook, guess)];
            if both.each_ref() == [before.0, after.0] || previous.as_ref() == Some(&both) {
                break;
            }
            let sample = Self::with(self.shared, (&both[0], before.1), (&both[1], after.1), self.hook);
            self.shared = sample.shared;
            self.confirm(sample.found, sample.sent, &sample.answers);
            previous = Some(both);
        }
        self
    }

    /// Replaces possible differences with the certain ones of another comparison.
    fn confirm(&mut self, found: Diagram, sent: Diagram, other_answers: &Answers) {
        let Self { shared, answers, .. } = self;
        self.found = shared.space.diagrams.apply(self.found, found, &mut |own, other| {
            let opposite = match other.as_leaf()? {
                ADMITS => REFUSES | MAY_REFUSE,
                REFUSES => ADMITS | MAY_ADMIT,
                _ => return Some(own),
            };
            let leaf = own.as_leaf()?;
            Some(if leaf & !SAME == 0 || leaf & opposite != 0 { own } else { other })
        });
        self.sent = shared.space.diagrams.apply(self.sent, sent, &mut |own, other| {
            let Some(answer) = other_answers.get(other.as_leaf()?).filter(|answer| answer.certain) else {
                return Some(own);
            };
            let is_open = answers.get(own.as_leaf()?).is_some_and(|own| !own.certain);
            Some(if is_open { Diagram::leaf(answers.number(answer.clone())) } else { own })
        });
        self.list_leaves();
    }

    /// Compares the destinations of packets that both rule sets may allow. Skips the work if the chains up to `nat` are
    /// identical.
    fn sent(
        shared: Shared,
        before: Rules<'_>,
        after: Rules<'_>,
        hook: Hook,
        verdicts: [Diagram; 2],
    ) -> (Shared, Diagram, Answers) {
        let chains = hook.until_nat();
        if chains.into_iter().all(|chain| apart::is_same_text(before, after, chain)) {
            return (shared, Diagram::leaf(0), Answers::default());
        }
        let known = &hook.unmarked();
        let (shared, was) = Lowering::translations(shared, before, hook, known);
        let (mut shared, is) = Lowering::translations(shared, after, hook, known);
        let (sent, answers) = sent::elsewhere(&mut shared, verdicts, [was, is]);
        (shared, sent, answers)
    }

    /// Returns true if both rule sets allow the same packets, as far as is known.
    #[must_use]
    pub const fn is_equal(&self) -> bool {
        self.equal
    }

    /// Returns true if the rules differ and some packets have an unknown result in both rule sets.
    #[must_use]
    pub const fn may_differ_unseen(&self) -> bool {
        self.unclear
    }

    /// Returns the built-in chains of the path, by table and name, that may hide further differences. Such a chain is
    /// not proven equivalent for all packets, and it or another chain depends on marks, translations or similar state.
    #[must_use]
    pub fn apart(&self) -> &[(&'static str, &'static str)] {
        &self.apart
    }

    /// Returns the kinds of packets that are not analysed and may be treated differently.
    #[must_use]
    pub fn may_differ_in(&self) -> &[Unfollowed] {
        &self.may_differ_in
    }

    /// Returns true if there is a difference of this kind.
    #[must_use]
    pub fn has(&self, kind: DifferenceKind) -> bool {
        self.kinds.iter().any(|leaf| is_of(*leaf, kind))
    }

    /// Returns the differences of one kind, and true if the list is complete. A packet that may be newly allowed or
    /// newly blocked appears under both kinds.
    pub fn differences(&mut self, kind: DifferenceKind) -> (Vec<Difference>, bool) {
        if !self.has(kind) {
            return (Vec::new(), true);
        }
        let (found, all) = self.packets(self.found, conntrack::possible, |leaf| is_of(leaf, kind));
        let difference = |(packets, there): (Known, Known)| {
            let example = self.example(&there)?;
            Some(Difference { kind, packets, example })
        };
        (found.into_iter().filter_map(difference).collect(), all)
    }

    /// Returns true if both rule sets allow a new connection but send it to different destinations. `certain` selects
    /// certain or possible differences.
    #[must_use]
    pub fn sends_elsewhere(&self, certain: bool) -> bool {
        self.answered().any(|answer| !answer.pairs.is_empty() && answer.certain == certain)
    }

    /// Returns the new connections that both rule sets allow but send to different destinations (`DNAT`, `REDIRECT`,
    /// `NETMAP`), and true if the list is complete.
    pub fn sent_elsewhere(&mut self) -> (Vec<Sent>, bool) {
        let (mut found, mut whole) = (Vec::new(), true);
        for number in self.sent_to.clone() {
            let answer = self.answers.get(number).filter(|answer| !answer.pairs.is_empty()).cloned();
            let Some(answer) = answer else { continue };
            if found.len() >= MOST_SENT {
                return (found, false);
            }
            let (packets, all) = self.packets(self.sent, conntrack::first, |leaf| leaf == number);
            whole &= all;
            found.extend(packets.into_iter().filter_map(|(mut packets, there)| {
                packets.remove(&Field::State);
                let example = self.example(&there)?;
                let places = answer.pairs.iter().cloned().collect();
                Some(Sent { places, has_more: answer.more, certain: answer.certain, packets, example })
            }));
        }
        (found, whole)
    }

    /// Returns the packets with some leaves as a few combinations of values, and true if the list is complete.
    ///
    /// A combination may include impossible packets. It comes with a part of it that has only possible ones.
    fn packets(
        &mut self,
        of: Diagram,
        there_are: fn(Family) -> Vec<Known>,
        is_one: impl Fn(u32) -> bool,
    ) -> (Vec<(Known, Known)>, bool) {
        let space = &mut self.shared.space;
        let set = Set(space.diagrams.map(of, &mut |leaf| u32::from(is_one(leaf))));
        let (found, all) = space.cover(set);
        let there_are = there_are(self.family);
        let mut packets: Vec<(Known, Known)> = Vec::new();
        for mut one in found {
            let Some(routed) = self.routable.iter().find_map(|other| both(&one, other)) else { continue };
            let mut there: Vec<Known> = there_are.iter().filter_map(|other| both(&routed, other)).collect();
            // An example names an interface only if the difference depends on it.
            for example in &mut there {
                example.retain(|field, _| {
                    !matches!(field, Field::Inbound | Field::Outbound) || one.contains_key(field)
                });
            }
            if let Some(own) = one.get_mut(&Field::State) {
                let states = there.iter().filter_map(|one| one.get(&Field::State));
                *own = states.fold(Intervals::default(), |all, one| all.union(one));
            }
            packets.extend(there.into_iter().next().map(|example| (one, example)));
        }
        if packets.is_empty() {
            let there = space.intersection(set, Set(self.possible));
            let one = |value| Intervals::points([value]);
            let ordinary = Known::from([
                (Field::State, one(State::New.number())),
                (Field::Protocol, one(6)),
                (Field::TcpFlags, one(0b10)),
            ]);
            let ordinary = space.set(&[ordinary]);
            let ordinary = space.intersection(there, ordinary);
            let some = space.some(ordinary).or_else(|| space.some(there));
            packets.extend(some.map(|one| (one.clone(), one)));
        }
        // Omit values that all packets on this path have.
        let unmarked = self.hook.unmarked();
        for (one, _) in &mut packets {
            one.retain(|field, set| unmarked.get(field) != Some(set));
        }
        (packets, all)
    }

    fn example(&self, packets: &Known) -> Option<Packet> {
        let named = |side| packets.get(&side).and_then(|set| self.shared.interfaces.name_in(set));
        let mut example = Packet::among(self.family, packets, named(Field::Inbound))?;
        example.outbound = named(Field::Outbound);
        if [example.source, example.destination]
            .into_iter()
            .any(|end| self.family.loopback().contains(number(end)))
        {
            let side = if self.hook == Hook::Output { &mut example.outbound } else { &mut example.inbound };
            *side = Some("lo".to_owned());
        }
        Some(example)
    }

    /// Returns the interface patterns for values of [`Field::Inbound`] or [`Field::Outbound`], and true if the values
    /// include interfaces that neither rule set names. A prefix covers only interfaces that are not named separately.
    #[must_use]
    pub fn interfaces(&self, classes: &Intervals) -> (Vec<&InterfacePattern>, bool) {
        self.shared.interfaces.patterns(classes)
    }

    /// Returns the interface patterns of the rule sets that are outside `classes`.
    #[must_use]
    pub fn interfaces_besides(&self, classes: &Intervals) -> Vec<&InterfacePattern> {
        let all = self.shared.space.layout.all(Field::Inbound);
        self.shared.interfaces.patterns(&all.difference(classes)).0
    }
}

/// Classifies a pair of old and new verdicts.
const fn found_of(was: u32, is: u32) -> u32 {
    match (was, is) {
        (0, _) | (_, 0) => 0,
        (ADMITTED, ADMITTED) | (REFUSED, REFUSED) => SAME,
        (REFUSED, ADMITTED) => ADMITS,
        (ADMITTED, REFUSED) => REFUSES,
        (REFUSED, _) | (_, ADMITTED) => MAY_ADMIT,
        (ADMITTED, _) | (_, REFUSED) => MAY_REFUSE,
        _ => UNCLEAR,
    }
}

/// The packets that two combinations have in common, if there are any.
fn both(one: &Known, other: &Known) -> Option<Known> {
    let mut both = one.clone();
    for (field, set) in other {
        let own = both.entry(*field).or_insert_with(|| set.clone());
        *own = own.intersection(set);
        if own.is_empty() {
            return None;
        }
    }
    Some(both)
}

/// Returns true if a leaf has this kind of difference.
const fn is_of(leaf: u32, kind: DifferenceKind) -> bool {
    match kind {
        DifferenceKind::Admits => leaf == ADMITS,
        DifferenceKind::Refuses => leaf == REFUSES,
        DifferenceKind::MayAdmit => leaf != ADMITS && leaf & (ADMITS | MAY_ADMIT) != 0,
        DifferenceKind::MayRefuse => leaf != REFUSES && leaf & (REFUSES | MAY_REFUSE) != 0,
    }
}

/// The lowest node limit. Above the limit, unknown results count as independent.
const MOST_NODES: usize = 1 << 21;

/// The size of a comparison that counts as large.
const MANY_NODES: usize = 200_000;

/// The most destination changes to report.
const MOST_SENT: usize = 200;

const ADMITTED: u32 = 1;
const REFUSED: u32 = 2;

/// Both verdicts are certain and equal.
const SAME: u32 = 1;
const ADMITS: u32 = 2;
const REFUSES: u32 = 4;
/// One verdict is unknown.
const MAY_ADMIT: u32 = 8;
const MAY_REFUSE: u32 = 16;
/// Both verdicts are unknown.
const UNCLEAR: u32 = 32;
