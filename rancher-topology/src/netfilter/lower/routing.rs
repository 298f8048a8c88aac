//! The routing decision after PREROUTING: packets to the host's addresses go to INPUT, all others to FORWARD.

use std::collections::BTreeSet;

use super::{Join, Lowering, MAYBE, NO, View, YES};
use crate::netfilter::hook::{self, Step};
use crate::netfilter::outcome::{Change, Changes};
use crate::netfilter::rule_set::{Condition, TranslatedTo};
use crate::netfilter::verdict::REFUSED;
use crate::packet::diagram::Diagram;
use crate::packet::{Family, Field};
use crate::scalar::Intervals;

impl Lowering<'_> {
    /// Returns the verdicts of INPUT for packets to the host, and of FORWARD for all others.
    pub(super) fn route(&mut self, view: View) -> Diagram {
        let input = self.steps(hook::INPUT, view);
        let forward = self.forward(View { forwarded: self.fields.frames, ..view });
        match self.delivered() {
            Some(own) => self.by_destination(&own, input, forward),
            None => self.shared.either(input, forward, Join::Verdicts),
        }
    }

    /// Returns the verdicts of FORWARD. Known routes choose the outgoing interface, and packets to the host are blocked.
    pub(super) fn forward(&mut self, view: View) -> Diagram {
        let family = self.rules.family;
        let mut forward = self.steps(hook::FORWARD, view);
        if let Some(routes) = &self.facts.routes {
            let mut routes: Vec<_> =
                routes.iter().filter(|route| Family::of(route.to.addr()) == family).collect();
            routes.sort_by_key(|route| (route.to.prefix_len(), route.to));
            let all = forward;
            forward = REFUSED;
            for routes in routes.chunk_by(|one, other| one.to == other.to) {
                let classes: BTreeSet<u128> =
                    routes.iter().map(|route| self.shared.interfaces.class(&route.interface)).collect();
                let by = classes.into_iter().fold(Diagram::leaf(0), |by, class| {
                    let one = self.with_bits(all, Field::Outbound, u128::MAX, class);
                    self.shared.either(by, one, Join::Verdicts)
                });
                let there = self.shared.within(Field::Destination, &routes[0].to.into(), YES, NO);
                forward = self.shared.space.diagrams.choose(there, by, forward);
            }
        }
        self.by_destination(&self.facts.addresses(family).unwrap_or_default(), REFUSED, forward)
    }

    /// Returns the verdicts of the remaining steps for packets that a table changes.
    ///
    /// A packet counts as blocked on a path if a translation sends it to the other path.
    pub(super) fn after_changes(&mut self, changes: Changes, rest: &'static [Step], view: View) -> Diagram {
        let to = self.shared.outcomes.change(changes).iter().rev().find_map(|change| match change {
            Change::Sent(to) => to.address.clone(),
            _ => None,
        });
        let next = self.steps(rest, self.view_after(view, changes));
        let targets = match (rest.first(), to.as_ref().map(TranslatedTo::addresses)) {
            (Some(Step::Through), Some(None)) => return REFUSED,
            (Some(Step::Here), Some(Some(targets))) if !targets.is_subset(&self.rules.family.loopback()) => {
                targets
            }
            _ => return self.before(changes, next, Join::Verdicts),
        };
        if let Some(own) = self.delivered() {
            let next = self.by_destination(&own.intersection(&targets), next, REFUSED);
            return self.before(changes, next, Join::Verdicts);
        }
        if targets.is_subset(&self.fields.containers) {
            return REFUSED;
        }
        let if_own = self.before(changes, next, Join::Verdicts);
        let either = match self.unknown(&Condition::unseen(&format!("the host has {targets:?}"))) {
            MAYBE => self.shared.either(if_own, REFUSED, Join::Verdicts),
            is_own => self.shared.space.diagrams.choose(is_own, if_own, REFUSED),
        };
        // A packet that keeps its address stays on its path.
        let keeps = targets.single().is_some() || matches!(to, Some(TranslatedTo::Network(_)));
        if keeps { self.by_destination(&targets, if_own, either) } else { either }
    }

    /// Returns the destinations that the host delivers to its processes, if its addresses are known.
    fn delivered(&self) -> Option<Intervals> {
        Some(self.facts.own(self.rules.family)?.union(&self.rules.family.multicast()))
    }

    fn by_destination(&mut self, addresses: &Intervals, inside: Diagram, outside: Diagram) -> Diagram {
        let is_inside = self.shared.within(Field::Destination, addresses, YES, NO);
        self.shared.space.diagrams.choose(is_inside, inside, outside)
    }
}
