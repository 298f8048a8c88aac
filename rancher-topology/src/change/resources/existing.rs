//! An existing VPC and its groups, which the apply never changes.

use std::collections::BTreeSet;

use super::{Comparison, DescribedChange, Effect};
use crate::policy::{GroupRef, RulePeer, SecurityPolicy};
use crate::scalar::ResourceId;
use crate::topology::Topology;

/// Returns the rules of a group as text, so that two topologies can be compared.
fn rules(topology: &Topology, policy: &SecurityPolicy, id: GroupRef) -> BTreeSet<String> {
    let group = &policy[id];
    let all =
        group.inbound.iter().map(|rule| ("from", rule)).chain(group.outbound.iter().map(|rule| ("to", rule)));
    let peer = |peer: RulePeer| match peer {
        RulePeer::Network(network) => network.to_string(),
        RulePeer::Group(id) => {
            topology.existing_group(id).map_or_else(|| policy[id].name.to_string(), ToString::to_string)
        }
    };
    all.map(|(word, rule)| format!("{} {word} {}", rule.traffic, peer(rule.peer))).collect()
}

impl Comparison<'_> {
    pub(super) fn existing(&mut self, [before, after]: &[SecurityPolicy; 2]) {
        let (old, new) = (self.old, self.new);
        let mut add = |kind, name: String, effect, reason, remedy| {
            let change = DescribedChange {
                kind,
                name,
                address: None,
                effect,
                reason,
                remedy,
                needs_preparation: true,
            };
            self.found.described.push(change);
        };
        if old.network.id != new.network.id {
            let [from, to] = [old, new]
                .map(|own| own.network.id.as_ref().map_or_else(|| "none".to_owned(), ResourceId::to_string));
            let remedy = if old.network.id.is_none() {
                concat!(
                    "Terraform deletes the VPC that it has created, even if the new id names that VPC. To hand it to another \
                     configuration, first follow ",
                    env!("CARGO_PKG_REPOSITORY"),
                    "/blob/main/docs/aws/networks.md#hand-a-network-over"
                )
            } else if [old, new]
                .iter()
                .flat_map(|topology| &topology.network.id)
                .any(|id| id.variable().is_some())
            {
                "only Terraform knows the value of a variable. If the ids stay the same, `terraform plan` shows no change. \
                 Otherwise apply the new topology as a second cluster, and move the data there"
            } else {
                "the former VPC stays, and all resources in it are created again in the other one. Apply the new topology as a \
                 second cluster instead, and move the data there"
            };
            let reason = format!("the network's `id` changes from {from} to {to}");
            return add("cluster", new.name.to_string(), Effect::Replaced, reason, remedy);
        }
        for group in after.group_refs() {
            let Some(id) = new.existing_group(group) else { continue };
            let Some(earlier) = before.group_refs().find(|own| old.existing_group(*own) == Some(id)) else {
                continue;
            };
            let (was, is) = (rules(old, before, earlier), rules(new, after, group));
            let added = is.difference(&was).map(|rule| format!("the file adds {rule}"));
            for reason in added.chain(was.difference(&is).map(|rule| format!("the file removes {rule}"))) {
                let remedy = "Terraform does not change a group that has an `id`. Ask its owner for the same change first";
                add(
                    "security group",
                    format!("{} ({id})", after[group].name),
                    Effect::Ignored,
                    reason,
                    remedy,
                );
            }
        }
    }
}
