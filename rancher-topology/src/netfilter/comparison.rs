//! Compares the packets that a rule set allows with the packets that it should allow. The result is exact.
//!
//! Both sides are functions over one space: the first packets of connections that arrive on some interfaces. Equal
//! functions have the same diagram.

use super::facts::HostFacts;
use super::filter::Packet;
use super::lower::{Join, Lowering, NO, Shared};
use super::rule_set::RuleSet;
use super::{Hook, Known};
use crate::packet::diagram::Diagram;
use crate::packet::{Family, Field, Set, State};
use crate::scalar::{DifferenceKind, Intervals};

/// The comparison of a rule set with the intended traffic.
pub struct Comparison {
    shared: Shared,
    /// Zero where both agree, otherwise a [`DifferenceKind`].
    differs: Diagram,
    family: Family,
    inbound: Vec<String>,
    /// Values that span the whole space, which reports omit.
    senders: Intervals,
    of_every_opening: Known,
}

/// Packets that a rule set does not treat as intended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Difference {
    /// The kind of difference.
    pub kind: DifferenceKind,
    /// The packets: every combination of these values. A field that is not there may be anything.
    pub packets: Known,
    /// An example packet.
    pub example: Packet,
}

impl Comparison {
    /// Compares the allowed packets with `meant`, for the packets of `space` that arrive on an `inbound` interface.
    ///
    /// `space` and `meant` are unions of combinations of values. The packets are [`State::New`] and have no marks yet.
    #[must_use]
    pub fn of(
        rules: &RuleSet,
        facts: &HostFacts,
        inbound: &[&str],
        space: &[Known],
        meant: &[Known],
    ) -> Self {
        Self::except(rules, facts, inbound, space, meant, &[])
    }

    /// Like [`Comparison::of`], but accepts any verdict for the packets of `open`.
    pub(crate) fn except(
        rules: &RuleSet,
        facts: &HostFacts,
        inbound: &[&str],
        space: &[Known],
        meant: &[Known],
        open: &[Known],
    ) -> Self {
        let shared = shared(rules, facts, inbound);
        let (mut shared, verdicts) = arriving(shared, (rules, facts), inbound, space);
        let in_space = shared.space.set(space).0;
        let meant_in_space = shared.space.set(meant).0;
        let verdicts = shared.space.diagrams.choose(in_space, verdicts, Diagram::leaf(0));
        let differs = shared.space.diagrams.apply(verdicts, meant_in_space, &mut |verdict, meant| {
            if verdict == super::verdict::IMPOSSIBLE {
                return Some(Diagram::leaf(0));
            }
            let kind = match (verdict, meant.as_leaf()? == 1) {
                (super::verdict::ADMITTED, true) | (super::verdict::REFUSED, false) => return Some(NO),
                (super::verdict::ADMITTED, false) => DifferenceKind::Admits,
                (super::verdict::REFUSED, true) => DifferenceKind::Refuses,
                (other, meant) => {
                    other.as_leaf()?;
                    if meant { DifferenceKind::MayRefuse } else { DifferenceKind::MayAdmit }
                }
            };
            Some(Diagram::leaf(kind.leaf()))
        });
        let open = shared.space.set(open).0;
        let differs = shared.space.diagrams.choose(open, NO, differs);
        let of_all = |field| {
            let sets = space.iter().filter_map(|one: &Known| one.get(&field));
            sets.fold(Intervals::default(), |all, set| all.union(set))
        };
        let of_every_opening = [Field::TcpFlags, Field::IcmpType].map(|field| (field, of_all(field))).into();
        Self {
            senders: of_all(Field::Source),
            of_every_opening,
            family: rules.family,
            inbound: inbound.iter().map(|name| (*name).to_owned()).collect(),
            shared,
            differs,
        }
    }

    /// Returns true if the rule set certainly treats every packet as intended.
    #[must_use]
    pub fn is_equal(&self) -> bool {
        self.differs == NO
    }

    /// Returns the differences of one kind, and true if the list is complete.
    pub fn differences(&mut self, kind: DifferenceKind) -> (Vec<Difference>, bool) {
        let set = self.shared.space.diagrams.map(self.differs, &mut |leaf| u32::from(leaf == kind.leaf()));
        let (found, all) = self.shared.space.cover(Set(set));
        let differences = found.into_iter().filter_map(|mut packets| {
            let example = Packet::among(self.family, &packets, self.inbound_of(&packets))?;
            packets.remove(&Field::Inbound);
            packets.retain(|field, set| self.of_every_opening.get(field) != Some(set));
            if let Some(senders) = packets.get_mut(&Field::Source) {
                *senders = self.joined(senders);
                if *senders == self.shared.space.layout.all(Field::Source) {
                    packets.remove(&Field::Source);
                }
            }
            Some(Difference { kind, packets, example })
        });
        (differences.collect(), all)
    }

    /// Joins source ranges that are separated only by addresses no host can have.
    fn joined(&self, senders: &Intervals) -> Intervals {
        if self.senders.is_subset(senders) {
            return self.shared.space.layout.all(Field::Source);
        }
        senders.bridged(&self.senders)
    }

    /// The name of the interface that some packets come in on.
    fn inbound_of(&self, packets: &Known) -> Option<String> {
        let class = packets.get(&Field::Inbound).and_then(|set| set.iter().next());
        let class = class.map_or(0, |(first, _)| first);
        let named = self.inbound.iter().find(|name| self.shared.interfaces.class(name) == class);
        named.or(self.inbound.first()).cloned()
    }
}

/// The intended packets that a rule set blocks. Used to test if rules can be removed.
pub struct Refusals<'a> {
    facts: &'a HostFacts,
    inbound: &'a [&'a str],
    meant: &'a [Known],
    /// `None` only while a rule set is being lowered.
    shared: Option<Shared>,
    refused: Diagram,
}

impl<'a> Refusals<'a> {
    /// Evaluates the packets that arrive on an `inbound` interface, as in [`Comparison::of`].
    #[must_use]
    pub fn of(rules: &RuleSet, facts: &'a HostFacts, inbound: &'a [&'a str], meant: &'a [Known]) -> Self {
        let shared = Some(shared(rules, facts, inbound));
        let mut refusals = Self { facts, inbound, meant, shared, refused: NO };
        refusals.refused = refusals.verdicts(rules);
        refusals
    }

    /// Returns true if `fewer` gives every intended packet the same verdict as the full rule set.
    pub(crate) fn are_those_of(&mut self, fewer: &RuleSet) -> bool {
        self.verdicts(fewer) == self.refused
    }

    fn verdicts(&mut self, rules: &RuleSet) -> Diagram {
        let Some(shared) = self.shared.take() else { return NO };
        let (mut shared, verdicts) = arriving(shared, (rules, self.facts), self.inbound, self.meant);
        let in_space = shared.space.set(self.meant).0;
        let verdicts = shared.space.diagrams.choose(in_space, verdicts, super::verdict::IMPOSSIBLE);
        self.shared = Some(shared);
        verdicts
    }
}

fn shared(rules: &RuleSet, facts: &HostFacts, inbound: &[&str]) -> Shared {
    Shared::new(rules.family, &[rules], facts.names().chain(inbound.iter().copied()))
}

/// Returns the verdicts for new connections in `space`. The result is meaningless for other packets.
fn arriving(
    shared: Shared,
    (rules, facts): (&RuleSet, &HostFacts),
    inbound: &[&str],
    space: &[Known],
) -> (Shared, Diagram) {
    let zero = || Intervals::from_to(0, 0);
    let new = State::New.number();
    let classes = inbound.iter().map(|name| shared.interfaces.class(name)).map(|class| (class, class));
    let mut known = Known::from([
        (Field::State, Intervals::from_to(new, new)),
        (Field::Inbound, Intervals::of(classes.collect())),
        (Field::Mark, zero()),
        (Field::ConnectionMark, zero()),
    ]);
    for field in Field::ORDER {
        if let Some(values) = values_of(field, space) {
            known.entry(field).or_insert(values);
        }
    }
    let (mut shared, verdicts) = Lowering::verdicts(shared, (rules, facts), Hook::Arriving, &known);
    let forgotten = [Field::State, Field::Mark, Field::ConnectionMark, Field::Outbound];
    let verdicts = shared.forget_all(verdicts, &forgotten, Join::Verdicts);
    (shared, verdicts)
}

/// Returns a superset of a field's values in `space`, or `None` if the field may have any value.
fn values_of(field: Field, space: &[Known]) -> Option<Intervals> {
    /// More intervals than this cost more time than they save.
    const MOST: usize = 64;
    let all = space.iter().map(|one| Some(one.get(&field)?.iter())).collect::<Option<Vec<_>>>()?;
    let set = Intervals::of(all.into_iter().flatten().collect());
    let ends = set.iter().next().zip(set.iter().next_back());
    match ends {
        Some(((first, _), (_, last))) if set.iter().len() > MOST => Some(Intervals::from_to(first, last)),
        _ => Some(set),
    }
}

impl DifferenceKind {
    pub(super) const fn leaf(self) -> u32 {
        self as u32 + 1
    }
}
