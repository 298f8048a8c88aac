//! Security groups and their rules.

use std::collections::{BTreeMap, BTreeSet};

use super::renames::removed;
use super::{Cause, Comparison, Effect, Resource, by_names, kept};
use crate::policy::{Direction, EffectiveGroup, EffectiveRule, GroupRef, RulePeer, SecurityPolicy};

impl Comparison<'_> {
    pub(super) fn groups(&mut self, policies: &[SecurityPolicy; 2]) {
        let [old, new] = policies;
        let former = new.former_names(self.new);
        let pairs = by_names(
            old.group_refs()
                .filter(|id| self.old.existing_group(*id).is_none())
                .map(|id| (&old[id].name, id)),
            new.group_refs()
                .filter(|id| self.new.existing_group(*id).is_none())
                .map(|id| (&new[id].name, &former[id.position()], id)),
        );
        let ports =
            |group: &EffectiveGroup| group.inbound.iter().map(|rule| rule.traffic).collect::<BTreeSet<_>>();
        let same_ports = |was: GroupRef, is: GroupRef| ports(&old[was]) == ports(&new[is]);
        let same_members = |was: GroupRef, is: GroupRef| old[was].members == new[is].members;
        let same_both = |was, is| same_ports(was, is) && same_members(was, is);
        for (before, successor) in removed(&pairs, &[&same_both, &same_members, &same_ports]) {
            // A default group has no entry in the file that could take the key.
            let stated = successor.and_then(|id| self.new.groups.get(id.position()));
            self.deleted(
                Resource::Group,
                &old[before].name,
                "security-groups",
                stated.map(|group| (&group.name, &group.renamed_from)),
            );
        }
        let same: BTreeMap<GroupRef, GroupRef> = kept(&pairs).collect();
        let distinct = |rules: &[EffectiveRule]| {
            rules.iter().map(|rule| (rule.traffic, rule.peer)).collect::<BTreeSet<_>>()
        };
        for (was, is) in same.iter().map(|(before, after)| (&old[*before], &new[*after])) {
            if self.add(
                &Resource::Group(is.name.clone()),
                Effect::Replaced,
                self.replaces_network().and(Some(Cause::Network)),
            ) {
                continue;
            }
            for (direction, word, before, after) in [
                (Direction::Inbound, "from", distinct(&was.inbound), distinct(&is.inbound)),
                (Direction::Outbound, "to", distinct(&was.outbound), distinct(&is.outbound)),
            ] {
                for (traffic, peer) in before {
                    let (name, now) = match peer {
                        RulePeer::Network(network) => (network.to_string(), Some(peer)),
                        RulePeer::Group(id) => {
                            let existing = || {
                                let own = self.old.existing_group(id)?;
                                new.group_refs().find(|other| self.new.existing_group(*other) == Some(own))
                            };
                            (
                                old[id].name.to_string(),
                                same.get(&id).copied().or_else(existing).map(RulePeer::Group),
                            )
                        }
                    };
                    if now.is_none_or(|peer| !after.contains(&(traffic, peer))) {
                        let rule =
                            Resource::Rule(was.name.clone(), direction, format!("{traffic} {word} {name}"));
                        self.add(&rule, Effect::Deleted, Some(Cause::Removed));
                    }
                }
            }
        }
    }
}
