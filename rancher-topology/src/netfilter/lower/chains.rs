//! Lowers chains, rules and targets to diagrams.

use std::collections::{BTreeMap, BTreeSet};

use hashbrown::HashMap;

use super::unknown::Stage;
use super::{Join, Lowered, Lowering, MAYBE, NO, Operation, Parts, Shared, View, YES};
use crate::netfilter::apart::may_drop_parts;
use crate::netfilter::outcome::{Change, Changes, Outcome};
use crate::netfilter::rule_set::{ANYTHING, Chain, Rule, Target, TranslatedTo, Translation};
use crate::packet::diagram::Diagram;
use crate::packet::{Field, Space, State, number};
use crate::scalar::Intervals;

/// The change that disables connection tracking.
const UNTRACKED: Change =
    Change::Bits { field: Field::State, mask: u128::MAX, value: State::Untracked.number() };

/// The note for dropped packets. Side effects of earlier rules can outlast the packet.
pub(super) const DROPPED: &str = "DROP";

impl<'a> Lowering<'a> {
    pub(in crate::netfilter) fn chain_of(&self, table: &str, chain: &str) -> Option<&'a Chain> {
        self.rules.tables.get(table)?.chains.get(chain)
    }

    /// Lowers a chain, as its callers see it.
    pub(super) fn chain(&mut self, table: &'a str, name: &'a str, chain: &'a Chain, view: View) -> Lowered {
        let place = (table, name, view, Stage::of(self.base));
        if let Some(&known) = self.chains.get(&place) {
            return known;
        }
        self.open.push(name);
        let rules: Vec<Lowered> =
            chain.rules.iter().filter_map(|rule| self.rule(table, rule, view)).collect();
        let next = Lowered { diagram: self.shared.one(Outcome::Next(0)), changes: false };
        let lowered = self.in_turn(&rules).unwrap_or(next);
        self.open.pop();
        self.chains.insert(place, lowered);
        lowered
    }

    /// Combines rules in order. Merging halves keeps operations on large diagrams rare.
    fn in_turn(&mut self, rules: &[Lowered]) -> Option<Lowered> {
        match rules {
            [] => None,
            [only] => Some(*only),
            _ => {
                // The rules choose the split, so that an inserted rule leaves most parts, and their cached results, as they are.
                let margin = rules.len().div_ceil(4);
                let middle =
                    (margin..=rules.len() - margin).max_by_key(|at| rules[*at].diagram.scrambled())?;
                let (first, second) = rules.split_at(middle);
                let (first, second) = (self.in_turn(first)?, self.in_turn(second)?);
                Some(self.then(first, second))
            }
        }
    }

    /// Applies `second` to the packets that continue after `first`.
    pub(super) fn then(&mut self, first: Lowered, second: Lowered) -> Lowered {
        let operation = Operation::Sequence(first.diagram, second.diagram);
        let diagram = self.cached(operation, |lowering| lowering.sequence(first, second));
        Lowered { diagram, changes: first.changes || second.changes }
    }

    fn sequence(&mut self, first: Lowered, second: Lowered) -> Diagram {
        let goes_on = |outcome: &Outcome| matches!(outcome, Outcome::Next(_));
        let pending = if first.changes { self.changes_in(first.diagram, goes_on) } else { Vec::new() };
        // A change matters only to packets that go on. DNAT ends the table.
        if pending.iter().all(|made| *made == 0) {
            let Shared { space: Space { diagrams, .. }, outcomes, .. } = &mut self.shared;
            let nothing = Diagram::leaf(outcomes.set(vec![Outcome::Next(0)]));
            return diagrams.apply(first.diagram, second.diagram, &mut |first, second| {
                if second == nothing || first == second {
                    return Some(first);
                }
                let here = first.as_leaf()?;
                let set = outcomes.get(here);
                if !set.iter().any(|outcome| matches!(outcome, Outcome::Next(_))) {
                    return Some(first);
                }
                if set.len() == 1 {
                    return Some(second);
                }
                let decided = set.iter().copied().filter(|outcome| !matches!(outcome, Outcome::Next(_)));
                let decided = decided.collect();
                let decided = outcomes.set(decided);
                Some(Diagram::leaf(outcomes.union(decided, second.as_leaf()?)))
            });
        }
        let mut after: BTreeMap<Changes, Diagram> = BTreeMap::new();
        for made in pending {
            let next = self.before(made, second.diagram, Join::Outcomes);
            let next = self.each_after(next, made);
            after.insert(made, next);
        }
        let follows = |shared: &mut Shared, outcome| match outcome {
            Outcome::Next(made) => after[&made],
            decided => shared.one(decided),
        };
        self.graft(first.diagram, follows, Join::Outcomes)
    }

    /// Prepends `first` to the changes of each outcome.
    fn each_after(&mut self, diagram: Diagram, first: Changes) -> Diagram {
        if first == 0 {
            return diagram;
        }
        let Shared { space: Space { diagrams, .. }, outcomes, .. } = &mut self.shared;
        diagrams.map(diagram, &mut |leaf| {
            let set = outcomes.get(leaf).to_vec();
            let set = set.into_iter().map(|outcome| match outcome.made() {
                Some(then) => outcome.with(outcomes.after(first, then)),
                None => outcome,
            });
            let set = set.collect();
            outcomes.set(set)
        })
    }

    pub(super) fn each(&mut self, diagram: Diagram, become_: impl Fn(Outcome) -> Outcome) -> Diagram {
        let Shared { space: Space { diagrams, .. }, outcomes, .. } = &mut self.shared;
        diagrams.map(diagram, &mut |leaf| outcomes.each(leaf, &become_))
    }

    /// Returns the distinct changes of the outcomes that `of` selects.
    pub(super) fn changes_in(&mut self, diagram: Diagram, of: fn(&Outcome) -> bool) -> Vec<Changes> {
        let Shared { space: Space { diagrams, .. }, outcomes, .. } = &mut self.shared;
        let leaves = diagrams.leaves(diagram);
        let outcomes = leaves.iter().flat_map(|leaf| outcomes.get(*leaf)).filter(|outcome| of(outcome));
        let mut all: Vec<Changes> = outcomes.filter_map(|outcome| outcome.made()).collect();
        all.sort_unstable();
        all.dedup();
        all
    }

    /// Replaces each outcome in a diagram with its continuation.
    pub(super) fn graft(
        &mut self,
        diagram: Diagram,
        follows: impl Fn(&mut Shared, Outcome) -> Diagram,
        join: Join,
    ) -> Diagram {
        /// The most continuations that get a separate pass.
        const FEW: usize = 8;
        let shared = &mut self.shared;
        let mut followers: BTreeMap<u32, Vec<Diagram>> = BTreeMap::new();
        let (mut large, mut unchanged) = (BTreeSet::new(), BTreeSet::new());
        for leaf in shared.space.diagrams.leaves(diagram) {
            let all = followers.entry(leaf).or_default();
            for outcome in shared.outcomes.get(leaf).to_vec() {
                let then = follows(shared, outcome);
                all.push(then);
                if then.as_leaf().is_none() {
                    large.insert(then);
                    unchanged.extend((outcome.made() == Some(0)).then_some(then));
                }
            }
        }
        // A continuation that is inserted from the leaves up is rebuilt at every node on the way. From the top down it takes
        // one pass through the whole diagram, which is faster for a few of them and for the large one of unchanged packets.
        let top_down = if large.len() <= FEW { large } else { unchanged };
        let mut rest: HashMap<u32, Diagram> = HashMap::new();
        for (leaf, all) in &followers {
            let others = all.iter().filter(|then| !top_down.contains(*then));
            rest.insert(*leaf, others.fold(NO, |rest, then| shared.either(rest, *then, join)));
        }
        let mut grafted = shared.space.diagrams.graft(diagram, &mut |leaf| rest[&leaf]);
        for then in top_down {
            let part = shared.space.diagrams.apply(diagram, then, &mut |here, below| {
                Some(if followers[&here.as_leaf()?].contains(&then) { below } else { NO })
            });
            grafted = shared.either(part, grafted, join);
        }
        grafted
    }

    /// Lowers a rule. Returns `None` if it has no effect.
    fn rule(&mut self, table: &'a str, rule: &'a Rule, view: View) -> Option<Lowered> {
        if self.alone == Some(Parts::Fragments) {
            let others = if rule.asks_for_transport() { None } else { self.whole_rule(table, rule, view) };
            return if may_drop_parts(self.rules.family, rule) {
                Some(self.without_protocol(rule, others))
            } else {
                others
            };
        }
        self.whole_rule(table, rule, view)
    }

    fn whole_rule(&mut self, table: &'a str, rule: &'a Rule, view: View) -> Option<Lowered> {
        let next = self.shared.outcomes.set(vec![Outcome::Next(0)]);
        let mut fields: BTreeMap<usize, (Field, Intervals)> = BTreeMap::new();
        let mut rest = Vec::new();
        for condition in &rule.conditions {
            if let Some((field, set)) = self.single(condition, view) {
                let place = usize::from(self.shared.space.layout.bits_of(field).start);
                fields
                    .entry(place)
                    .and_modify(|(_, known)| *known = known.intersection(&set))
                    .or_insert((field, set));
            } else {
                rest.push(condition);
            }
        }
        for (field, set) in fields.values_mut() {
            if let Some(given) = self.given(*field, view) {
                if set.intersection(given).is_empty() {
                    return None;
                }
                if given.difference(set).is_empty() {
                    *set = self.shared.space.layout.all(*field);
                }
            }
        }
        let may_drop = rule.may_drop().filter(|_| self.alone.is_some());
        let target = match self.target(table, &rule.target, view) {
            None if may_drop.is_some() => Lowered { diagram: Diagram::leaf(next), changes: false },
            target => target?,
        };
        self.asking = Some(rule);
        let met = self.all(rest, view);
        self.asking = None;
        let mut diagram =
            if met == YES { target.diagram } else { self.shared.guard(met, target.diagram, next) };
        if let (Some(text), Some(dropped)) = (may_drop, self.noted(DROPPED)) {
            let dropped = self.shared.one(Outcome::Accept(dropped));
            let full = self.if_so(&format!("no room for {text}"), dropped, diagram);
            // Only packets that match the other conditions reach this match.
            let others = rule.conditions.iter().filter(|one| !one.may_drop());
            let asked = self.all(others, view);
            let [is, may_be] = [YES, MAYBE].map(|of| {
                self.shared.space.diagrams.map(asked, &mut |leaf| u32::from(Diagram::leaf(leaf) == of))
            });
            let either = self.shared.either(full, diagram, Join::Outcomes);
            diagram = self.shared.space.diagrams.choose(may_be, either, diagram);
            diagram = self.shared.space.diagrams.choose(is, full, diagram);
        }
        let operation = Operation::Rule(fields.values().cloned().collect(), diagram);
        let diagram = self.cached(operation, |Self { shared, .. }| {
            let mut select = |inside, outside| {
                fields
                    .values()
                    .rev()
                    .fold(inside, |inside, (field, set)| shared.within(*field, set, inside, outside))
            };
            if diagram.as_leaf().is_some() {
                return select(diagram, Diagram::leaf(next));
            }
            let inside = select(YES, NO);
            shared.guard(inside, diagram, next)
        });
        Some(Lowered { diagram, changes: target.changes })
    }

    /// Lowers a protocol match for IPv6 fragments. If a fragment starts with another extension header, the kernel
    /// cannot find its protocol (`ipv6_find_hdr`). Then even a negated match fails (`nft_meta_get_eval`), or the match
    /// drops the fragment (`ip6_packet_match`).
    fn without_protocol(&mut self, rule: &Rule, others: Option<Lowered>) -> Lowered {
        let next = self.shared.one(Outcome::Next(0));
        let others = others.unwrap_or(Lowered { diagram: next, changes: false });
        let dropped = Outcome::Accept(self.noted(DROPPED).unwrap_or_default());
        let dropped = self.shared.one(dropped);
        let asked = self.if_so(&format!("dropped by {:?}", rule.conditions), dropped, next);
        Lowered { diagram: self.if_so("it begins with another header", asked, others.diagram), ..others }
    }

    /// Lowers a target. Returns `None` if it has no effect.
    fn target(&mut self, table: &'a str, target: &'a Target, view: View) -> Option<Lowered> {
        let outcome = match target {
            Target::Nothing => return None,
            Target::Alter(text) | Target::Copy(text) | Target::ChangeSet { text, .. } => {
                Outcome::Next(self.noted(text)?)
            }
            Target::Accept => Outcome::Accept(0),
            Target::Masquerade(text) => Outcome::Accept(self.noted(text).unwrap_or_default()),
            Target::Drop => self.noted(DROPPED).map_or(Outcome::Drop, Outcome::Accept),
            Target::Reject { text, .. } => self.noted(text).map_or(Outcome::Drop, Outcome::Accept),
            Target::Return => Outcome::Return(0),
            Target::Jump(name) | Target::Goto(name) => {
                let back = matches!(target, Target::Jump(_));
                return Some(self.call(table, name, back, view));
            }
            Target::Translate(to) => return Some(self.translated(to)),
            // Before tracking, a packet has no connection to mark, or only a template.
            Target::Mark { field: field @ Field::ConnectionMark, mask, value } if view.before_tracking => {
                let made = if value & !mask == 0 {
                    self.made(Change::Bits { field: *field, mask: *mask, value: *value })
                } else {
                    self.unknown_mark(*field, &format!("{mask:#x} {value:#x}"))
                };
                return Some(self.of_seen(made, 0));
            }
            Target::Mark { field, mask, value } if value & !mask == 0 => {
                Outcome::Next(self.made(Change::Bits { field: *field, mask: *mask, value: *value }))
            }
            Target::Mark { field, mask, value } => {
                Outcome::Next(self.unknown_mark(*field, &format!("{mask:#x} {value:#x}")))
            }
            Target::MarkUnknown { field, text } => Outcome::Next(self.unknown_mark(*field, text)),
            Target::CopyMark { to, mask } => return Some(self.copies(*to, *mask, view)),
            Target::Untrack | Target::Track(_) => return Some(self.told_of_connection(target, view)),
            Target::Queue(_) => {
                let changed = self.changed_anyhow();
                let all = [Outcome::Accept(0), Outcome::Accept(changed), Outcome::Drop];
                return Some(Lowered { changes: true, ..self.any_of(&all) });
            }
            Target::Unknown(_) => return Some(self.anything(view)),
        };
        // In an isolated chain, no rule follows a verdict.
        let goes_on = self.alone.is_none() || matches!(outcome, Outcome::Next(_) | Outcome::Return(_));
        let changes = goes_on && outcome.made().is_some_and(|changes| changes != 0);
        Some(Lowered { diagram: self.shared.one(outcome), changes })
    }

    /// Lowers `DNAT` and similar targets. `REDIRECT` uses the address of the incoming interface, or the loopback
    /// address for locally generated packets (`nf_nat_redirect_ipv4`, `nf_nat_redirect_ipv6`).
    fn translated(&mut self, to: &'a Translation) -> Lowered {
        if to.address == Some(TranslatedTo::Host) && self.base.1 == "OUTPUT" {
            let address = self.rules.family.own();
            let address = Some(TranslatedTo::Addresses(address, address));
            let diagram = self.sent_to(&Translation { address, ..to.clone() });
            return Lowered { diagram, changes: true };
        }
        let mut diagram = self.sent_to(to);
        if to.address == Some(TranslatedTo::Host) {
            for interface in self.facts.interfaces.iter().flatten().filter(|one| !one.loopback) {
                let Some(address) = interface.redirects_to(self.rules.family).single() else { continue };
                let address = self.rules.family.address(address);
                let address = Some(TranslatedTo::Addresses(address, address));
                let here = self.sent_to(&Translation { address, ..to.clone() });
                let class = Intervals::points([self.shared.interfaces.class(&interface.name)]);
                let inside = self.shared.within(Field::Inbound, &class, YES, NO);
                diagram = self.shared.space.diagrams.choose(inside, here, diagram);
            }
        }
        Lowered { diagram, changes: true }
    }

    /// Lowers a translation. A packet that already has the new destination counts as untranslated
    /// (`nf_nat_setup_info`). This is modelled only if a rule tests it.
    fn sent_to(&mut self, to: &Translation) -> Diagram {
        let sent = Outcome::Accept(self.made(Change::Sent(to.clone())));
        let elsewhere = self.shared.one(sent);
        if !self.fields.translated || self.alone.is_some() {
            return elsewhere;
        }
        let all = |lowering: &Self, field| lowering.shared.space.layout.all(field);
        let (addresses, kept) = match &to.address {
            None => (all(self, Field::Destination), true),
            Some(TranslatedTo::Addresses(first, last)) => {
                (Intervals::from_to(number(*first), number(*last)), first == last)
            }
            Some(TranslatedTo::Network(net)) => {
                (Intervals::from_to(number(net.network()), number(net.broadcast())), true)
            }
            Some(TranslatedTo::Host) => match self.facts.addresses(self.rules.family) {
                Some(own) => (own, false),
                None => (all(self, Field::Destination), false),
            },
        };
        let (ports, kept) = match to.ports {
            None => (all(self, Field::DestinationPort), kept),
            Some((first, last)) => (Intervals::from_to(first.into(), last.into()), kept && first == last),
        };
        let same = if kept { vec![Outcome::Accept(0)] } else { vec![Outcome::Accept(0), sent] };
        let same = Diagram::leaf(self.shared.outcomes.set(same));
        let there =
            self.shared.one_of(&[(Field::Destination, addresses), (Field::DestinationPort, ports)].into());
        self.shared.space.diagrams.choose(there, same, elsewhere)
    }

    /// Records an effect that no later rule tests. Only isolated chains need such notes.
    pub(super) fn noted(&mut self, text: &str) -> Option<Changes> {
        self.alone?;
        Some(self.made(Change::Noted(text.to_owned())))
    }

    /// Sets a mark to an unknown value, which `text` identifies.
    fn unknown_mark(&mut self, field: Field, text: &str) -> Changes {
        let (made, words) = (self.made(Change::Anything(field)), self.noted(text));
        self.shared.outcomes.after(made, words.unwrap_or_default())
    }

    fn made(&mut self, change: Change) -> Changes {
        self.shared.outcomes.changes(vec![change])
    }

    /// Lowers a CT target. It has no effect if the packet was tracked when it was sent, or if an earlier CT target
    /// applied (`xt_ct_target`). All other packets are INVALID before tracking.
    fn told_of_connection(&mut self, target: &Target, view: View) -> Lowered {
        let mut made = self.made(if *target == Target::Untrack { UNTRACKED } else { Change::Tracked });
        if let Target::Track(words) = target {
            let words = self.noted(words).unwrap_or_default();
            made = self.shared.outcomes.after(made, words);
        }
        let (mut told, same) = (self.shared.one(Outcome::Next(made)), self.shared.one(Outcome::Next(0)));
        if self.alone.is_some() {
            // `REJECT` replies and kernel errors can already have a connection, even an invalid one (`nf_ct_attach`).
            told = self.if_so("something was said of its connection", same, told);
        }
        let diagram = if view.before_tracking {
            let nothing = Intervals::points([State::Invalid.number()]);
            self.shared.within(Field::State, &nothing, told, same)
        } else {
            told
        };
        Lowered { diagram, changes: true }
    }

    /// Copies a mark if the packet has a connection (`connmark_tg`). Before tracking, it has none, or only an unmarked
    /// template.
    fn copies(&mut self, to: Field, mask: u128, view: View) -> Lowered {
        let copied = Change::Copied { to, mask };
        let there = if view.before_tracking && self.alone.is_none() {
            let of_template = match to {
                Field::Mark => self.made(Change::Bits { field: to, mask, value: 0 }),
                _ => 0,
            };
            let made = self.made(copied);
            self.of_seen(made, of_template)
        } else {
            let made = self.made(copied);
            Lowered { diagram: self.shared.one(Outcome::Next(made)), changes: true }
        };
        let same = self.shared.one(Outcome::Next(0));
        let connected = self.has_connection();
        Lowered { diagram: self.shared.space.diagrams.choose(connected, there.diagram, same), changes: true }
    }

    /// The packets that have a connection.
    fn has_connection(&mut self) -> Diagram {
        let without = [State::Invalid, State::Untracked].map(State::number);
        let last = self.shared.space.layout.last(Field::State);
        let without = Intervals::points(without).union(&Intervals::from_to(without[1], last));
        self.shared.within(Field::State, &without, NO, YES)
    }

    /// In the raw table, applies `made` to packets that are already tracked, and `of_others` to the rest.
    fn of_seen(&mut self, made: Changes, of_others: Changes) -> Lowered {
        let [made, others] = [made, of_others].map(|made| self.shared.one(Outcome::Next(made)));
        let seen = if self.alone.is_some() { self.has_connection() } else { self.seen_before() };
        Lowered { diagram: self.shared.space.diagrams.choose(seen, made, others), changes: true }
    }

    fn changed_anyhow(&mut self) -> Changes {
        self.shared.outcomes.changes(ANYTHING.map(Change::Anything).to_vec())
    }

    /// Lowers an unknown target, which may give any verdict and make any change.
    fn anything(&mut self, view: View) -> Lowered {
        let mut ways = vec![0, self.changed_anyhow()];
        if view.before_tracking {
            let untracked = self.made(UNTRACKED);
            ways.push(self.shared.outcomes.after(ways[1], untracked));
        }
        let mut all = vec![Outcome::Drop];
        for changes in ways {
            all.extend([Outcome::Accept(changes), Outcome::Next(changes)]);
        }
        Lowered { changes: true, ..self.any_of(&all) }
    }

    fn any_of(&mut self, outcomes: &[Outcome]) -> Lowered {
        let set = self.shared.outcomes.set(outcomes.to_vec());
        Lowered { diagram: Diagram::leaf(set), changes: false }
    }

    fn call(&mut self, table: &'a str, name: &'a str, back: bool, view: View) -> Lowered {
        let Some(chain) = self.chain_of(table, name) else {
            return self.anything(view);
        };
        if self.open.contains(&name) {
            // The kernel rejects a rule set with a loop, and the parser reports it earlier.
            return self.any_of(&[Outcome::Accept(0), Outcome::Drop]);
        }
        let called = self.chain(table, name, chain, view);
        let returned = |outcome| match outcome {
            Outcome::Next(changes) | Outcome::Return(changes) if back => Outcome::Next(changes),
            Outcome::Next(changes) => Outcome::Return(changes),
            decided => decided,
        };
        let diagram = self.cached(Operation::Call(called.diagram, back), |lowering| {
            lowering.each(called.diagram, returned)
        });
        Lowered { diagram, ..called }
    }
}
