//! Lowers rules to decision diagrams, which map each packet to its possible outcomes.

mod asked;
mod chains;
mod changes;
mod conditions;
mod kinds;
mod routing;
mod shared;
mod tables;
mod unknown;

use hashbrown::HashMap;

pub(super) use conditions::Met;
pub(super) use shared::{Join, Shared};
pub(super) use unknown::Unknowns;

use super::Known;
use super::facts::HostFacts;
use super::hook::Step;
use super::rule_set::{Rule, RuleSet};
use crate::packet::diagram::Diagram;
use crate::packet::{Field, State};
use crate::scalar::Intervals;
use asked::Asked;
use shared::Operation;
use unknown::{Once, Place, Stage};

/// The state of lowering one rule set.
pub(super) struct Lowering<'a> {
    pub(super) shared: Shared,
    pub(super) rules: &'a RuleSet,
    pub(super) facts: &'a HostFacts,
    /// The values that the query is limited to, for fields that no rule changes.
    given: Known,
    chains: HashMap<(&'a str, &'a str, View, Stage), Lowered>,
    /// Cached set matches, by set name and tested fields.
    sets: HashMap<(String, Vec<Field>, View), Diagram>,
    /// Cached verdicts from each step to the end of the path.
    steps: HashMap<(Step, View), Diagram>,
    /// The chains that are being lowered, outermost first.
    open: Vec<&'a str>,
    fields: Asked,
    /// The table and the name of the built-in chain that is being lowered.
    base: (&'a str, &'a str),
    /// Set if a chain is analysed in isolation, where any packet can enter it.
    alone: Option<Parts>,
    /// The rule that is being lowered.
    asking: Option<&'a Rule>,
    /// The locations of stateful rules. Filled only if unknown results have bits.
    once: HashMap<Place, Once<'a>>,
}

/// The history of a packet on its path, as far as the rule set tests it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub(super) struct View {
    /// Its destination was translated.
    pub(super) translated: Option<Replaced>,
    /// A rule that is not understood may have translated it.
    pub(super) may_be_translated: bool,
    /// It is for another host.
    pub(super) forwarded: bool,
    /// The packet is in the `raw` table, before connection tracking.
    pub(super) before_tracking: bool,
}

/// The packets that enter an isolated chain.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::netfilter) enum Parts {
    /// Unfragmented packets.
    Whole,
    /// Second and later fragments, which have no ports, flags or ICMP type (`tcp_mt`, `udp_mt`, `icmp_match`).
    Fragments,
}

/// The parts of the destination that a translation replaced.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub(super) struct Replaced {
    pub(super) address: bool,
    pub(super) port: bool,
}

/// The effect of a chain, or of some of its rules.
#[derive(Debug, Clone, Copy)]
struct Lowered {
    /// Its leaves are sets of [`Outcome`]s.
    diagram: Diagram,
    /// True if some packets continue with changes.
    changes: bool,
}

pub(super) use crate::packet::{NO, YES};

const MAYBE: Diagram = Diagram::leaf(2);

/// All rules of a rule set.
pub(in crate::netfilter) fn all_rules(rules: &RuleSet) -> impl Iterator<Item = &Rule> {
    rules.tables.values().flat_map(|table| table.chains.values()).flat_map(|chain| &chain.rules)
}

impl<'a> Lowering<'a> {
    pub(super) fn new(shared: Shared, rules: &'a RuleSet, facts: &'a HostFacts, given: &Known) -> Self {
        let fields = Asked::of(rules, facts);
        let mut given = given.clone();
        // Not every chain of a path has an outgoing interface.
        given.retain(|field, _| {
            *field == Field::State || *field != Field::Outbound && !fields.changed.contains(field)
        });
        if fields.changed.contains(&Field::State) {
            // A rule can only change the state to UNTRACKED. Unused state numbers count as UNTRACKED too.
            let untracked =
                Intervals::from_to(State::Untracked.number(), shared.space.layout.last(Field::State));
            given.entry(Field::State).and_modify(|states| *states = states.union(&untracked));
        }
        Self {
            shared,
            rules,
            facts,
            given,
            chains: HashMap::new(),
            sets: HashMap::new(),
            steps: HashMap::new(),
            open: Vec::new(),
            fields,
            base: ("", ""),
            alone: None,
            asking: None,
            once: HashMap::new(),
        }
    }

    /// Returns the result of an operation. A comparison computes each result once.
    fn cached(&mut self, operation: Operation, compute: impl FnOnce(&mut Self) -> Diagram) -> Diagram {
        if let Some(&result) = self.shared.results.get(&operation) {
            return result;
        }
        let result = compute(self);
        self.shared.results.extend(self.shared.compares.then_some((operation, result)));
        result
    }

    /// Returns the values that the query limits a field to. The limit on the state does not apply before tracking.
    fn given(&self, field: Field, view: View) -> Option<&Intervals> {
        if field == Field::State && view.before_tracking {
            return None;
        }
        self.given.get(&field)
    }
}
