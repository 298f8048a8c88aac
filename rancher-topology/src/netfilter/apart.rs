//! Compares each built-in chain of two rule sets in isolation.
//!
//! A chain is a function from a packet to a verdict and an ordered list of effects. If every chain of a path is the
//! same function in both rule sets, both treat every packet on that path equally. The kernel's work between the chains
//! is then equal too, and needs no model: connection tracking, translation of later packets, routing, marks that return
//! over loopback, copies and replies.

use std::collections::BTreeSet;

use super::facts::HostFacts;
use super::hook::{ChainOf, Hook};
use super::lower::{Lowering, Parts, Shared, all_rules};
use super::rule_set::{Chain, Condition, Loaded, Rule, RuleSet, Target};
use super::unchanged::Index;
use super::unfolded::unfolded;
use crate::packet::diagram::Diagram;
use crate::packet::{Family, Field, Known, State};
use crate::scalar::Intervals;

/// The built-in chains that are not proven equivalent in isolation.
#[derive(Debug, Clone, Default)]
pub(super) struct Apart {
    pub(super) chains: BTreeSet<ChainOf>,
    /// The chains that may differ for fragments that are not reassembled.
    pub(super) fragments: BTreeSet<ChainOf>,
    /// True if only one rule set enables bridge filtering.
    pub(super) bridged: bool,
}

/// A rule set and the facts about its host.
pub(super) type Rules<'a> = (&'a RuleSet, &'a HostFacts);

/// The paths that together cover all chains.
pub(super) const WAYS: [Hook; 3] = [Hook::Input, Hook::Forward, Hook::Output];

impl Apart {
    /// Compares all chains. `shared` determines if stateful matches are assumed to agree.
    pub(super) fn of(before: Rules<'_>, after: Rules<'_>, shared: impl Fn() -> Shared) -> Self {
        let mut apart = Self::default();
        let chains = || WAYS.iter().flat_map(|hook| hook.all_chains());
        let are_whole = [before.0, after.0].into_iter().all(|rules| loads(rules, &Loaded::Defragmentation));
        let are_same = chains().all(|chain| has_same_words(before, after, chain));
        if !are_same || memories(before.0) != memories(after.0) {
            apart.look(before, after, are_whole, shared);
        }
        // A lone fragment passes without reassembly, but is held back with it (`nf_ct_frag6_gather`, `ip_defrag`).
        if may_defragment_otherwise(before.0, after.0) {
            apart.fragments.extend(chains());
        }
        let [old, new] = [before.0, after.0].map(|rules| loads(rules, &Loaded::BridgeFilter));
        apart.bridged = old != new;
        // With conntrack zones, even an empty nat table lets two otherwise identical connections get replies
        // (`nf_nat_alloc_null_binding`).
        let says_zones = |rules| all_rules(rules).any(|rule| matches!(rule.target, Target::Track(_)));
        let [old, new] = [before.0, after.0].map(|rules| rules.tables.contains_key("nat"));
        if old != new && (says_zones(before.0) || says_zones(after.0)) {
            apart.chains.extend(chains().filter(|(table, _)| *table == "nat"));
        }
        // OUTPUT is assumed to see no fragments, and so is IPv4 INPUT (`ip_local_deliver`). `ip6_input` filters before
        // reassembly.
        let is_whole = |chain| chain == "OUTPUT" || chain == "INPUT" && before.0.family == Family::V4;
        apart.fragments.retain(|(table, chain)| *table != "nat" && !is_whole(*chain));
        apart
    }

    fn look(&mut self, before: Rules<'_>, after: Rules<'_>, are_whole: bool, shared: impl Fn() -> Shared) {
        let mut seen: BTreeSet<ChainOf> = BTreeSet::new();
        for hook in WAYS {
            let chains = hook.all_chains();
            let mut open: Vec<ChainOf> = chains.into_iter().filter(|chain| seen.insert(*chain)).collect();
            open.retain(|chain| !is_same_text(before, after, *chain));
            if open.is_empty() {
                continue;
            }
            let [old, new] = [before.0, after.0].map(|rules| unfolded(rules, hook));
            let was = (old.as_ref().unwrap_or(before.0), before.1);
            let is = (new.as_ref().unwrap_or(after.0), after.1);
            for chain in open {
                if !is_same(&shared, was, is, chain, Parts::Whole) {
                    self.chains.insert(chain);
                }
                let asks = || [was.0, is.0].into_iter().any(|rules| asks_for_parts(rules, chain));
                if !are_whole && asks() && !is_same(&shared, was, is, chain, Parts::Fragments) {
                    self.fragments.insert(chain);
                }
            }
        }
    }
}

/// Returns true if a chain certainly has the same effects in both rule sets.
pub(super) fn is_same(
    shared: &impl Fn() -> Shared,
    before: Rules<'_>,
    after: Rules<'_>,
    of: ChainOf,
    parts: Parts,
) -> bool {
    // Most chains that differ do so for the packets of a changed rule, which few other rules match.
    let mut samples = samples(before.0, after.0, of).into_iter().chain([Known::new()]);
    samples.all(|packets| is_same_for(shared(), [before, after], of, parts, &packets))
}

/// Returns the packets of a few changed rules, if a chain is long enough for samples to save time.
fn samples(before: &RuleSet, after: &RuleSet, of: ChainOf) -> Vec<Known> {
    const LONG: usize = 500;
    const MOST: usize = 6;
    if before.asked(of).iter().map(|(_, chain)| chain.rules.len()).sum::<usize>() < LONG {
        return Vec::new();
    }
    let mut found = Vec::new();
    for (own, other) in [(before, Index::of(after)), (after, Index::of(before))] {
        for (name, chain) in own.asked(of) {
            let changed =
                chain.rules.iter().find(|rule| !rule.target.is_passive() && !other.has(of.0, name, rule));
            found.extend(changed.map(|rule| {
                let fields =
                    [Field::Source, Field::Destination, Field::Protocol, Field::DestinationPort].into_iter();
                fields.filter_map(|field| Some((field, rule.values(field, false)?))).collect::<Known>()
            }));
        }
    }
    found.retain(|packets| !packets.is_empty());
    found.sort_by_key(|packets| std::cmp::Reverse(packets.len()));
    found.truncate(MOST);
    found
}

fn is_same_for(
    shared: Shared,
    [before, after]: [Rules<'_>; 2],
    of: ChainOf,
    parts: Parts,
    packets: &Known,
) -> bool {
    let (shared, was) = Lowering::alone(shared, before, of, parts, packets);
    let (mut shared, is) = Lowering::alone(shared, after, of, parts, packets);
    let inside = shared.one_of(packets);
    let [was, is] = [was, is].map(|diagram| shared.space.diagrams.choose(inside, diagram, Diagram::leaf(0)));
    let [was, is] =
        [was, is].map(|diagram| if of.0 == "nat" { of_first(&mut shared, diagram) } else { diagram });
    let leaves = shared.space.diagrams.leaves(was);
    was == is
        && leaves.into_iter().all(|leaf| shared.outcomes.get(leaf).len() <= 1)
        && !shared.space.diagrams.is_full()
}

/// Restricts a diagram to the packets that can traverse the `nat` table (`nf_nat_inet_fn`).
fn of_first(shared: &mut Shared, diagram: Diagram) -> Diagram {
    let states = Intervals::points([State::New, State::Related].map(State::number));
    shared.only(diagram, Field::State, &states)
}

/// Returns true if the text alone proves a chain equivalent. With counters, the earlier chains have to be identical
/// too.
pub(super) fn is_same_text(before: Rules<'_>, after: Rules<'_>, of: ChainOf) -> bool {
    let is_same = |of: ChainOf| has_same_words(before, after, of);
    is_same(of)
        && match may_vary([before.0, after.0], of) {
            Varies::Not => true,
            Varies::ByPackets => earlier(of).into_iter().all(|chain| {
                is_same(chain) && !matches!(may_vary([before.0, after.0], chain), Varies::ByOthers)
            }),
            Varies::ByOthers => false,
        }
}

/// Returns the chains that precede a chain on any path.
fn earlier(of: ChainOf) -> Vec<ChainOf> {
    let all = WAYS.into_iter().filter_map(|hook| {
        let mut chains = hook.all_chains();
        let at = chains.iter().position(|chain| *chain == of)?;
        chains.truncate(at);
        Some(chains)
    });
    all.flatten().collect()
}

/// Returns true if a chain and the chains it calls have the same rules. Ignores rules that only count or log.
fn has_same_words(before: Rules<'_>, after: Rules<'_>, of: ChainOf) -> bool {
    let [old, new] = [before.0, after.0].map(|rules| rules.asked(of));
    let family = before.0.family;
    before.1 == after.1
        && old.len() == new.len()
        && old.into_iter().zip(new).all(|((name, old), (other, new))| {
            name == other && old.policy == new.policy && heard(old, family).eq(heard(new, family))
        })
}

/// Returns the conditions and targets of the rules that have an effect.
fn heard(chain: &Chain, family: Family) -> impl Iterator<Item = (&[Condition], &Target)> {
    let rules = chain.rules.iter().filter(move |rule| !rule.only_tells() || may_drop_parts(family, rule));
    rules.map(|rule| (rule.conditions.as_slice(), &rule.target))
}

/// The reasons why two identical chains can behave differently.
enum Varies {
    Not,
    /// The result depends on the earlier packets that reached the chain.
    ByPackets,
    /// The result also depends on other chains.
    ByOthers,
}

/// Classifies a chain that is identical in both rule sets.
fn may_vary(both: [&RuleSet; 2], of: ChainOf) -> Varies {
    let changes_sets =
        both.into_iter().flat_map(all_rules).any(|rule| matches!(rule.target, Target::ChangeSet { .. }));
    let counts = |part: &Condition| matches!(part, Condition::Counted { .. }) && !part.is_by_chance();
    // An unknown match may depend on the effects of another chain.
    let shares = |part: &Condition| {
        matches!(part, Condition::Remembered { .. } | Condition::Unknown(_))
            || changes_sets && matches!(part, Condition::Set { .. })
    };
    let chains = both[0].asked(of);
    if chains.iter().flat_map(|(_, chain)| &chain.rules).any(|rule| rule.asks(shares)) {
        return Varies::ByOthers;
    }
    let counting = chains.iter().filter(|(_, chain)| chain.rules.iter().any(|rule| rule.asks(counts)));
    let counting: BTreeSet<&str> = counting.map(|(name, _)| *name).collect();
    if counting.is_empty() {
        return Varies::Not;
    }
    // All chains that lead to a rule share its counter.
    let all: BTreeSet<ChainOf> = WAYS.iter().flat_map(|hook| hook.all_chains()).collect();
    let mut others = all.into_iter().filter(|chain| chain.0 == of.0 && *chain != of);
    let asks = |rules: &RuleSet, chain| rules.asked(chain).iter().any(|(name, _)| counting.contains(name));
    if others.any(|chain| both.into_iter().any(|rules| asks(rules, chain))) {
        return Varies::ByOthers;
    }
    Varies::ByPackets
}

/// Returns true if the fields of the arriving packet decide in every chain. This excludes marks, translations, state
/// matches before tracking, and side effects.
pub(super) fn is_plain(rules: &RuleSet, differing: &[ChainOf]) -> bool {
    let is_other = |part: &Condition| {
        matches!(
            part,
            Condition::Within(Field::Mark | Field::ConnectionMark | Field::SentTo | Field::SentToPort, _)
                | Condition::Masked { field: Field::Mark | Field::ConnectionMark, .. }
                | Condition::OfConnection(_)
                | Condition::Translated
                | Condition::SenderTranslated
                | Condition::Frame(_)
                | Condition::Fragment
                | Condition::Unseen { .. }
                | Condition::Counted { .. }
                | Condition::Remembered { .. }
                | Condition::Unknown(_)
        ) || matches!(part, Condition::Set { sides, .. } if sides.len() > 1)
    };
    let only_decides = |rule: &Rule| {
        matches!(
            rule.target,
            Target::Nothing
                | Target::Accept
                | Target::Drop
                | Target::Return
                | Target::Jump(_)
                | Target::Goto(_)
        )
    };
    let is_tracked = loads(rules, &Loaded::Defragmentation);
    let only_refuses =
        |rule: &Rule| matches!(rule.target, Target::Reject { closes, .. } if !(closes && is_tracked));
    let are_plain =
        all_rules(rules).all(|rule| (only_decides(rule) || only_refuses(rule)) && !rule.asks(is_other));
    let early = rules.tables.get("raw").into_iter().flat_map(|table| table.chains.values());
    let of_state = |part: &Condition| matches!(part, Condition::Within(Field::State, _));
    let asks_early = early.flat_map(|chain| &chain.rules).any(|rule| rule.asks(of_state));
    // A difference in raw affects later connection states, and a difference in nat affects the packets that leave.
    let is_about = |of: &str| differing.iter().any(|(table, _)| *table == of);
    let may_count = asks_early || is_about("nat") || is_about("raw") && is_tracked;
    are_plain && !may_count
}

/// Returns true if a chain distinguishes fragments from whole packets.
fn asks_for_parts(rules: &RuleSet, of: ChainOf) -> bool {
    let is_fragment = |part: &Condition| *part == Condition::Fragment;
    let asks = |rule: &Rule| {
        rule.asks_for_transport() || rule.asks(is_fragment) || may_drop_parts(rules.family, rule)
    };
    let chains = rules.asked(of).into_iter();
    chains.flat_map(|(_, chain)| &chain.rules).any(asks)
}

/// Returns true if evaluating the rule may drop a fragment, whatever the target. This affects IPv6 fragments that start
/// with another extension header (`ip6_packet_match`).
pub(super) fn may_drop_parts(family: Family, rule: &Rule) -> bool {
    let of_protocol = |part: &Condition| matches!(part, Condition::Within(Field::Protocol, _));
    family == Family::V6 && rule.asks(of_protocol)
}

/// Returns true if a rule enables this kernel feature.
fn loads(rules: &RuleSet, what: &Loaded) -> bool {
    all_rules(rules).any(|rule| rule.loads.contains(what))
}

/// Returns true if reassembly may be enabled in only one of the rule sets.
fn may_defragment_otherwise(before: &RuleSet, after: &RuleSet) -> bool {
    let unknown = |rules| {
        let all = all_rules(rules).flat_map(|rule| &rule.loads);
        all.filter(|one| matches!(one, Loaded::Unknown(_))).collect::<BTreeSet<_>>()
    };
    match [before, after].map(|rules| loads(rules, &Loaded::Defragmentation)) {
        [true, true] => false,
        [false, false] => unknown(before) != unknown(after),
        _ => true,
    }
}

/// Returns all matches on shared state in file order, including unreachable ones. The first rule that names a list or
/// table sets its parameters (`recent_mt_check`, `hashlimit_mt_check_common`).
pub(super) fn memories(rules: &RuleSet) -> Vec<&Condition> {
    let mut all = Vec::new();
    for rule in all_rules(rules) {
        for condition in &rule.conditions {
            condition.each(&mut |part| {
                all.extend(matches!(part, Condition::Remembered { .. }).then_some((rule.line, part)));
            });
        }
    }
    all.sort_by_key(|(line, _)| *line);
    all.into_iter().map(|(_, part)| part).collect()
}
