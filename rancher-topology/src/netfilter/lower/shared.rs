//! State that lowered rule sets share, so that their diagrams can be compared.

use hashbrown::HashMap;

use super::{MAYBE, NO, Unknowns, YES, all_rules};
use crate::netfilter::Known;
use crate::netfilter::hook::ChainOf;
use crate::netfilter::interfaces::Interfaces;
use crate::netfilter::outcome::{Outcome, Outcomes};
use crate::netfilter::rule_set::{Condition, Policy, RuleSet};
use crate::packet::diagram::{Bit, Diagram};
use crate::packet::{Family, Field, Space};
use crate::scalar::{InterfacePattern, Intervals};

/// The packet space, outcomes and caches of one or more rule sets.
pub(in crate::netfilter) struct Shared {
    pub(in crate::netfilter) space: Space,
    pub(in crate::netfilter) interfaces: Interfaces,
    pub(in crate::netfilter) outcomes: Outcomes,
    /// The unknown results, if all rule sets share them.
    pub(in crate::netfilter) unknowns: Option<Unknowns>,
    /// The results of earlier operations. Two rule sets that are compared have most of them in common.
    pub(super) results: HashMap<Operation, Diagram>,
    /// There are several rule sets.
    pub(super) compares: bool,
    /// The destinations that count as the host's own if its addresses are not known.
    pub(in crate::netfilter) assumed_local: Intervals,
}

/// A step in the lowering of a chain, with all that its result depends on.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) enum Operation {
    /// Applies a target to the packets with these values.
    Rule(Vec<(Field, Intervals)>, Diagram),
    /// Applies the second rules to the packets that the first ones pass on.
    Sequence(Diagram, Diagram),
    /// Calls a chain with `-j` (true) or `-g`.
    Call(Diagram, bool),
    /// Applies the policy of a built-in chain, and the special cases of its table.
    Base(Diagram, ChainOf, Policy),
}

/// The meaning of a diagram's leaves.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::netfilter) enum Join {
    /// Sets of outcomes, by number.
    Outcomes,
    /// Verdicts.
    Verdicts,
}

impl Join {
    fn leaves(self, outcomes: &mut Outcomes, one: u32, other: u32) -> u32 {
        match self {
            Self::Outcomes => outcomes.union(one, other),
            Self::Verdicts => one | other,
        }
    }
}

impl Shared {
    /// Returns the state for rule sets of one family. Each interface in `names` also gets its own class.
    pub(in crate::netfilter) fn new<'a>(
        family: Family,
        rules: &[&'a RuleSet],
        names: impl Iterator<Item = &'a str>,
    ) -> Self {
        let patterns = rules.iter().flat_map(|rules| all_rules(rules)).flat_map(|rule| &rule.conditions);
        let mut all: Vec<InterfacePattern> = Vec::new();
        let mut look = |part: &Condition| {
            if let Condition::Interface(_, pattern) = part {
                all.push(pattern.clone());
            }
        };
        patterns.for_each(|condition| condition.each(&mut look));
        all.extend(names.map(|name| InterfacePattern::Name(name.to_owned())));
        let before = |rules: &RuleSet, table| {
            let chain = rules.tables.get(table).and_then(|table| table.chains.get("PREROUTING"));
            chain.is_some_and(|chain| !chain.rules.is_empty())
        };
        if rules.iter().any(|rules| before(rules, "raw") || before(rules, "nat")) {
            // Packets that arrive on loopback are already tracked.
            all.push(InterfacePattern::Name("lo".to_owned()));
        }
        let interfaces = Interfaces::new(all);
        let compares = rules.len() > 1;
        let has_lists = compares && rules.iter().any(|rules| has_host_lists(rules));
        let order = if has_lists { Field::SOURCES_LAST } else { Field::ORDER };
        let space = Space::with_interfaces(family, interfaces.bits(), order);
        Self {
            space,
            interfaces,
            outcomes: Outcomes::new(),
            unknowns: None,
            results: HashMap::new(),
            compares,
            assumed_local: Intervals::new(),
        }
    }

    /// Makes all rule sets share their unknown results, and limits the diagrams to `most` nodes. `remembered` includes
    /// stateful matches.
    pub(in crate::netfilter) fn with_unknowns(mut self, most: usize, remembered: bool) -> Self {
        self.space.diagrams.stop_after(most);
        self.unknowns = Some(Unknowns::after(self.space.layout.bits(), remembered));
        self
    }

    /// Undoes [`with_unknowns`](Self::with_unknowns) for the diagrams that follow.
    pub(in crate::netfilter) fn drop_unknowns(&mut self) {
        if self.unknowns.take().is_some() {
            self.results.clear();
        }
    }

    pub(super) fn one(&mut self, outcome: Outcome) -> Diagram {
        Diagram::leaf(self.outcomes.set(vec![outcome]))
    }

    /// Returns `inside` where a field is in a set, and `outside` elsewhere.
    pub(in crate::netfilter) fn within(
        &mut self,
        field: Field,
        set: &Intervals,
        inside: Diagram,
        outside: Diagram,
    ) -> Diagram {
        self.space.layout.within(&mut self.space.diagrams, field, set, inside, outside)
    }

    /// Merges the results of two alternatives.
    pub(in crate::netfilter) fn either(&mut self, one: Diagram, other: Diagram, join: Join) -> Diagram {
        let Self { space: Space { diagrams, .. }, outcomes, .. } = self;
        diagrams.apply(one, other, &mut |one, other| {
            if one == other || other == NO {
                return Some(one);
            }
            if one == NO {
                return Some(other);
            }
            Some(Diagram::leaf(join.leaves(outcomes, one.as_leaf()?, other.as_leaf()?)))
        })
    }

    /// Merges the results for all values of a field.
    pub(in crate::netfilter) fn forget(&mut self, diagram: Diagram, field: Field, join: Join) -> Diagram {
        self.forget_all(diagram, &[field], join)
    }

    /// Merges the results for all values of some fields.
    pub(in crate::netfilter) fn forget_all(
        &mut self,
        diagram: Diagram,
        fields: &[Field],
        join: Join,
    ) -> Diagram {
        let bits: Vec<_> = fields.iter().map(|field| self.space.layout.bits_of(*field)).collect();
        self.forget_bits(diagram, &|bit| bits.iter().any(|bits| bits.contains(&bit)), join)
    }

    /// Merges the results for all values of some bits.
    pub(super) fn forget_bits(
        &mut self,
        diagram: Diagram,
        forgotten: &impl Fn(Bit) -> bool,
        join: Join,
    ) -> Diagram {
        let Self { space: Space { diagrams, .. }, outcomes, .. } = self;
        diagrams.forget(diagram, forgotten, &mut |one, other| join.leaves(outcomes, one, other))
    }

    /// Returns the packets with any combination of these values.
    pub(in crate::netfilter) fn one_of(&mut self, values: &Known) -> Diagram {
        self.space.set(std::slice::from_ref(values)).0
    }

    /// Restricts a diagram to some values of a field. Other packets become impossible.
    pub(in crate::netfilter) fn only(&mut self, diagram: Diagram, field: Field, set: &Intervals) -> Diagram {
        let inside = self.within(field, set, YES, NO);
        self.space.diagrams.choose(inside, diagram, Diagram::leaf(0))
    }

    /// Returns `then` where a condition matches, `next` where it does not, and both where it is unknown.
    pub(super) fn guard(&mut self, condition: Diagram, then: Diagram, next: u32) -> Diagram {
        let Self { space: Space { diagrams, .. }, outcomes, .. } = self;
        diagrams.apply(condition, then, &mut |condition, then| match condition {
            NO => Some(Diagram::leaf(next)),
            YES => Some(then),
            MAYBE => Some(Diagram::leaf(outcomes.union(then.as_leaf()?, next))),
            _ => None,
        })
    }
}

/// Returns true if many rules name a single source and no port, as in block lists and in lists of MAC addresses.
fn has_host_lists(rules: &RuleSet) -> bool {
    const MANY: usize = 200;
    let (mut hosts, mut ports) = (0, 0);
    for rule in all_rules(rules) {
        if rule.values(Field::DestinationPort, false).is_some() {
            ports += 1;
        } else if rule.values(Field::Source, false).is_some_and(|sources| sources.single().is_some()) {
            hosts += 1;
        }
    }
    hosts >= MANY.max(ports / 2)
}
