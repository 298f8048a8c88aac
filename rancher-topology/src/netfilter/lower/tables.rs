//! Combines the tables of a path in traversal order.

use std::collections::BTreeMap;

use super::chains::DROPPED;
use super::unknown::places;
use super::{Join, Lowered, Lowering, MAYBE, NO, Operation, Parts, Replaced, Shared, View, YES};
use crate::netfilter::facts::HostFacts;
use crate::netfilter::hook::{self, ChainOf, Hook, Step};
use crate::netfilter::outcome::{Changes, Outcome};
use crate::netfilter::rule_set::{Chain, Condition, Policy, RuleSet};
use crate::netfilter::{Known, verdict};
use crate::packet::diagram::Diagram;
use crate::packet::{Field, Space, State};
use crate::scalar::Intervals;

impl<'a> Lowering<'a> {
    /// Returns the [`Verdict`](crate::netfilter::Verdict)s of the `known` packets on a path. Other packets are
    /// impossible.
    pub(in crate::netfilter) fn verdicts(
        shared: Shared,
        (rules, facts): (&'a RuleSet, &'a HostFacts),
        hook: Hook,
        known: &Known,
    ) -> (Shared, Diagram) {
        let mut lowering = Self::on_way(shared, (rules, facts), hook, known);
        let mut way = lowering.steps(hook.steps(), lowering.first_view(hook));
        way = lowering.coming_in(way, hook);
        let mut shared = lowering.shared;
        let inside = shared.one_of(known);
        let verdicts = shared.space.diagrams.choose(inside, way, Diagram::leaf(0));
        (shared, verdicts)
    }

    /// Returns the combined outcomes of the tables up to `nat`, which determine the destination.
    pub(in crate::netfilter) fn translations(
        shared: Shared,
        (rules, facts): (&'a RuleSet, &'a HostFacts),
        hook: Hook,
        known: &Known,
    ) -> (Shared, Diagram) {
        let mut lowering = Self::on_way(shared, (rules, facts), hook, known);
        let mut way = Lowered { diagram: lowering.shared.one(Outcome::Next(0)), changes: false };
        for step in hook.steps() {
            let Step::Table(table, name) = *step else { break };
            if let Some(chain) = lowering.chain_of(table, name) {
                let view = View { before_tracking: table == "raw", ..lowering.first_view(hook) };
                let here = lowering.base(table, name, chain, view);
                let goes_on = lowering.each(here.diagram, |outcome| match outcome {
                    Outcome::Accept(changes) => Outcome::Next(changes),
                    decided => decided,
                });
                way = lowering.then(way, Lowered { diagram: goes_on, ..here });
            }
            if table == "nat" {
                break;
            }
        }
        let diagram = lowering.coming_in(way.diagram, hook);
        (lowering.shared, diagram)
    }

    /// Returns the effects of one built-in chain on any packet, whatever the chains before it did.
    ///
    /// Blocked packets are accepted with a note. The result is valid for the packets in `given` only.
    pub(in crate::netfilter) fn alone(
        shared: Shared,
        (rules, facts): (&'a RuleSet, &'a HostFacts),
        (table, name): ChainOf,
        parts: Parts,
        given: &Known,
    ) -> (Shared, Diagram) {
        let mut lowering = Self::new(shared, rules, facts, given);
        lowering.alone = Some(parts);
        // A translation ends its chain, so only an unknown target changes addresses or ports for later rules.
        if !lowering.fields.changed.contains(&Field::Source) {
            lowering.given.clone_from(given);
        }
        if lowering.shared.unknowns.is_some() {
            lowering.once = places(rules);
        }
        let passes = lowering.shared.one(Outcome::Accept(0));
        let Some((name, chain)) = rules.tables.get(table).and_then(|table| table.chains.get_key_value(name))
        else {
            return (lowering.shared, passes);
        };
        let translated = Some(Replaced { address: true, port: true });
        let view = View { before_tracking: table == "raw", translated, ..View::default() };
        lowering.base = (table, name);
        let diagram = lowering.chain(table, name, chain, view).diagram;
        let mut ends: BTreeMap<Changes, Changes> = BTreeMap::new();
        for made in lowering.changes_in(diagram, |_| true) {
            let refused = (chain.policy == Some(Policy::Drop)).then(|| lowering.noted(DROPPED)).flatten();
            ends.insert(made, lowering.shared.outcomes.after(made, refused.unwrap_or_default()));
        }
        let diagram = lowering.each(diagram, |outcome| match outcome {
            Outcome::Next(made) | Outcome::Return(made) => Outcome::Accept(ends[&made]),
            decided => decided,
        });
        (lowering.shared, diagram)
    }

    /// Adapts a diagram to the incoming interfaces that a path can have. Locally generated packets have none. Loopback
    /// packets keep their route and are never forwarded (`ip_rcv_finish_core`), so in FORWARD they get the result of
    /// unnamed interfaces.
    fn coming_in(&mut self, way: Diagram, hook: Hook) -> Diagram {
        let loopback = self.shared.interfaces.loopback();
        match (hook, loopback) {
            (Hook::Output, _) => self.without_interface(way, Field::Inbound),
            (Hook::Forward, Some(class)) => {
                let others = self.without_interface(way, Field::Inbound);
                let is = self.shared.within(Field::Inbound, &Intervals::points([class]), YES, NO);
                self.shared.space.diagrams.choose(is, others, way)
            }
            _ => way,
        }
    }

    fn first_view(&self, hook: Hook) -> View {
        View { forwarded: self.fields.frames && hook == Hook::Forward, ..View::default() }
    }

    fn on_way(
        shared: Shared,
        (rules, facts): (&'a RuleSet, &'a HostFacts),
        hook: Hook,
        known: &Known,
    ) -> Self {
        let mut given = known.clone();
        given.retain(|field, _| !(hook == Hook::Output && *field == Field::Inbound));
        let mut lowering = Self::new(shared, rules, facts, &given);
        if lowering.shared.unknowns.is_some() {
            lowering.once = places(rules);
        }
        lowering
    }

    pub(super) fn steps(&mut self, steps: &'static [Step], view: View) -> Diagram {
        let Some((step, rest)) = steps.split_first() else {
            return verdict::ADMITTED;
        };
        if let Some(&known) = self.steps.get(&(*step, view)) {
            return known;
        }
        let diagram = match *step {
            Step::Here => self.steps(hook::INPUT, view),
            Step::Through => self.forward(view),
            Step::Route => self.route(view),
            Step::Table(table, name) => match self.chain_of(table, name) {
                None => self.steps(rest, view),
                Some(chain) => {
                    let here = View { before_tracking: table == "raw", ..view };
                    let lowered = self.base(table, name, chain, here);
                    self.table(lowered, rest, view)
                }
            },
        };
        self.steps.insert((*step, view), diagram);
        diagram
    }

    /// Returns the verdicts of a table and the remaining steps.
    fn table(&mut self, lowered: Lowered, rest: &'static [Step], view: View) -> Diagram {
        let next = self.steps(rest, view);
        if !lowered.changes {
            let Shared { space: Space { diagrams, .. }, outcomes, .. } = &mut self.shared;
            return diagrams.apply(lowered.diagram, next, &mut |here, next| {
                verdict_of(outcomes.get(here.as_leaf()?), next)
            });
        }
        let mut after: BTreeMap<Changes, Diagram> = BTreeMap::new();
        for changes in self.changes_in(lowered.diagram, |_| true) {
            after.insert(changes, self.after_changes(changes, rest, view));
        }
        self.graft(
            lowered.diagram,
            |_, outcome| match outcome.made() {
                Some(changes) => after[&changes],
                None => verdict::REFUSED,
            },
            Join::Verdicts,
        )
    }

    /// Returns the loopback packets that were tracked when they were sent. They keep their connection, so CT and nat
    /// rules have no effect (`nf_conntrack_in`, `xt_ct_target`, `nf_nat_inet_fn`).
    pub(super) fn seen_before(&mut self) -> Diagram {
        let Some(class) = self.shared.interfaces.loopback() else { return NO };
        let invalid = Intervals::points([State::Invalid.number()]);
        let tracked = self.shared.within(Field::State, &invalid, NO, YES);
        let here = self.shared.within(Field::Inbound, &Intervals::points([class]), YES, NO);
        self.shared.space.diagrams.choose(here, tracked, NO)
    }

    /// Returns `this` where the unknown property `words` holds, and `other` elsewhere.
    pub(super) fn if_so(&mut self, words: &str, this: Diagram, other: Diagram) -> Diagram {
        match self.unknown(&Condition::unseen(words)) {
            MAYBE => self.shared.either(this, other, Join::Outcomes),
            is_so => self.shared.space.diagrams.choose(is_so, this, other),
        }
    }

    /// Returns `this` for packets of a state, and `other` for the rest.
    fn where_state(&mut self, state: State, this: Diagram, other: Diagram) -> Diagram {
        let is = self.shared.within(Field::State, &Intervals::points([state.number()]), YES, NO);
        self.shared.space.diagrams.choose(is, this, other)
    }

    /// Evaluates a diagram for packets without an interface on one side. The name is empty then, which only `+` matches
    /// (`ip_packet_match`, `nft_meta_store_ifname`).
    fn without_interface(&mut self, diagram: Diagram, side: Field) -> Diagram {
        let none = self.shared.interfaces.class("");
        self.with_bits(diagram, side, u128::MAX, none)
    }

    /// A built-in chain with its policy: every outcome accepts or drops.
    fn base(&mut self, table: &'static str, name: &'static str, chain: &'a Chain, view: View) -> Lowered {
        self.base = (table, name);
        let lowered = self.chain(table, name, chain, view);
        let policy = chain.policy.unwrap_or(Policy::Accept);
        let operation = Operation::Base(lowered.diagram, (table, name), policy);
        let diagram = self.cached(operation, |lowering| lowering.with_policy(lowered.diagram, policy));
        Lowered { diagram, ..lowered }
    }

    /// Completes the rules of the present built-in chain.
    fn with_policy(&mut self, rules: Diagram, policy: Policy) -> Diagram {
        let (table, name) = self.base;
        let end = |outcome| match (outcome, policy) {
            (Outcome::Next(changes) | Outcome::Return(changes), Policy::Accept) => Outcome::Accept(changes),
            (Outcome::Next(_) | Outcome::Return(_), Policy::Drop) => Outcome::Drop,
            (decided, _) => decided,
        };
        let mut diagram = self.each(rules, end);
        if matches!(name, "PREROUTING" | "INPUT") {
            diagram = self.without_interface(diagram, Field::Outbound);
        }
        let seen = if name == "PREROUTING" { self.seen_before() } else { NO };
        if table == "raw" {
            let seen_there = diagram;
            // A packet without a connection is INVALID unless it is untracked (`conntrack_mt`).
            diagram = self.with_bits(diagram, Field::State, u128::MAX, State::Invalid.number());
            diagram = self.shared.space.diagrams.choose(seen, seen_there, diagram);
        }
        if table == "nat" {
            // Only the first packet of a connection traverses nat (`man iptables`). A RELATED packet may be an ICMP
            // error, which skips the table. Later packets follow the first one, which may have seen older rules.
            let passes = self.shared.one(Outcome::Accept(0));
            // The translation was chosen for state NEW, so rules for other states do not apply.
            let first = self.with_bits(diagram, Field::State, u128::MAX, State::New.number());
            let sent = self.each(first, |outcome| match outcome.made() {
                Some(_) => outcome,
                None => Outcome::Accept(0),
            });
            let later = [
                (State::Related, "an error about another connection", passes, diagram),
                (State::Established, "of a connection that was sent elsewhere", sent, passes),
            ];
            let mut all = passes;
            for (state, words, yes, no) in later {
                let either = self.if_so(words, yes, no);
                all = self.where_state(state, either, all);
            }
            diagram = self.where_state(State::New, diagram, all);
            diagram = self.shared.space.diagrams.choose(seen, passes, diagram);
        }
        diagram
    }
}

/// Combines a table's outcomes with the verdicts of later tables. Returns `None` if `next` has to be split further.
fn verdict_of(outcomes: &[Outcome], next: Diagram) -> Option<Diagram> {
    let dropped = outcomes.contains(&Outcome::Drop);
    let accepted = outcomes.iter().any(|outcome| outcome.made().is_some());
    match (accepted, dropped) {
        (false, false) => Some(verdict::IMPOSSIBLE),
        (false, true) => Some(verdict::REFUSED),
        (true, false) => Some(next),
        (true, true) => {
            let refused = verdict::REFUSED.as_leaf()?;
            Some(Diagram::leaf(next.as_leaf()? | refused))
        }
    }
}
