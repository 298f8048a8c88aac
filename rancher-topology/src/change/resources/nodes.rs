//! The machines of the nodes.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    Cause, Comparison, DescribedChange, Effect, FormerNames, MissingRename, Pair, Resource, ResourceChange,
    Setting, by_names, changed,
};
use crate::product::{Kept, data_folders, is_disposable, stored_data};
use crate::scalar::Name;
use crate::topology::{NodeId, PoolId, ServiceId};

impl Comparison<'_> {
    /// Pairs the nodes as Terraform does: by names, never by addresses.
    pub(super) fn machines(&self) -> Vec<Pair<NodeId>> {
        let (old, new) = (self.old, self.new);
        by_names(
            old.node_ids().map(|id| (old.node_name(id), id)),
            new.node_ids().map(|id| (new.node_name(id), new[id].renamed_from.clone(), id)),
        )
    }

    pub(super) fn replaces_node(&self, before: NodeId, after: NodeId) -> Option<Cause> {
        let (was, is) = (self.old.pool_of(before), self.new.pool_of(after));
        let processor = || {
            changed(Setting::Processor, &*was.instance_type, &*is.instance_type)
                .filter(|_| was.is_arm() != is.is_arm())
        };
        self.loses_subnet(&[self.old[before].subnet])
            .or_else(|| changed(Setting::Address, &self.old[before].address, &self.new[after].address))
            .or_else(processor)
    }

    pub(super) fn nodes(&mut self) {
        let (old, new) = (self.old, self.new);
        let pairs = self.machines();
        let holders: BTreeMap<_, _> = old.node_ids().map(|id| (old[id].address, id)).collect();
        let removed: BTreeSet<NodeId> =
            pairs.iter().filter(|pair| pair.1.is_none()).filter_map(|pair| pair.0).collect();
        let mut renamed = BTreeMap::new();
        for (before, after) in pairs {
            let Some(after) = after else { continue };
            if let Some(before) = before {
                match self.replaces_node(before, after) {
                    Some(cause) => self.loses_disk(before, Some(after), Effect::Replaced, cause),
                    None => self.updated_node(before, after),
                }
            }
            let address = new[after].address;
            let Some(&holder) = holders.get(&address).filter(|holder| Some(**holder) != before) else {
                continue;
            };
            if before.is_none() && removed.contains(&holder) {
                renamed.insert(holder, after);
            } else if self.kept_subnets.contains_key(&old[holder].subnet) {
                // Terraform does not wait for another resource to free the address.
                let cause = Cause::AddressInUse(address, old[holder].name.clone());
                self.add(&Resource::Node(new.node_name(after)), Effect::Refused, Some(cause));
            }
        }
        for before in removed {
            let cause = if renamed.contains_key(&before) { Cause::Renamed } else { Cause::Removed };
            self.loses_disk(before, None, Effect::Deleted, cause);
        }
        for pool in renamed.values().map(|id| new[*id].pool).collect::<BTreeSet<_>>() {
            match self.former_names(pool, &renamed) {
                Some(former) => {
                    self.found.renames.push(MissingRename { place: format!("nodes.{}", new[pool].name), former });
                }
                None => self.found.described.push(DescribedChange {
                    kind: "pool",
                    name: new[pool].name.to_string(),
                    address: None,
                    effect: Effect::Replaced,
                    reason: "one `renamed-from` cannot describe the former names of its nodes".to_owned(),
                    remedy: "to keep the machines, apply several edits. First give the hosts their new names in their present \
                             pools. Then move the hosts of one pool at a time, or replace `hosts` with `count`",
                    needs_preparation: true,
                }),
            }
        }
    }

    fn loses_disk(&mut self, before: NodeId, after: Option<NodeId>, effect: Effect, cause: Cause) {
        let (old, new) = (self.old, self.new);
        let name = after.map_or_else(|| old.node_name(before), |after| new.node_name(after));
        let is_kept = |after: NodeId| {
            new.pool_of(after).data_disk.is_some()
                && new[new[after].subnet].zone == old[old[before].subnet].zone
        };
        let disk = old.pool_of(before).data_disk.as_ref().filter(|_| after.is_some_and(is_kept));
        let services: BTreeSet<ServiceId> =
            old.instances_on(before).iter().map(|id| old[*id].service).collect();
        let stores = |id: &ServiceId| {
            let now = new.service_named(&old[*id].name);
            let counts = |path: &str| {
                !is_disposable(&old[*id], path) && !now.is_some_and(|now| is_disposable(&new[now], path))
            };
            stored_data(old, *id).into_iter().any(counts)
                || data_folders(old, *id).iter().any(|folder| match &folder.kept {
                    Kept::Volume(_, path) => counts(path),
                    kept => *kept != Kept::Memory,
                })
        };
        let lost =
            services.into_iter().filter(stores).filter(|id| !disk.is_some_and(|disk| disk.keeps(old, *id)));
        let (lost_data, keeps_data_disk) = (lost.map(|id| old[id].name.clone()).collect(), disk.is_some());
        self.found.changes.push(ResourceChange {
            resource: Resource::Node(name),
            effect,
            cause,
            lost_data,
            keeps_data_disk,
            explanation: None,
        });
    }

    fn updated_node(&mut self, before: NodeId, after: NodeId) {
        let (was, is) = (self.old.pool_of(before), self.new.pool_of(after));
        let node = Resource::Node(self.new.node_name(after));
        if *is.root_volume < *was.root_volume {
            self.add(&node, Effect::Refused, changed(Setting::Storage, &*was.root_volume, &*is.root_volume));
        }
        self.add(
            &node,
            Effect::Interrupted,
            changed(Setting::InstanceType, &*was.instance_type, &*is.instance_type),
        );
        if let Some(cause) = changed(Setting::Os, &was.os, &is.os) {
            // Terraform keeps the machine, but the new files do not fit it.
            self.loses_disk(before, Some(after), Effect::Ignored, cause);
        }
        if was.has_docker() && is.has_docker() {
            self.add(
                &node,
                Effect::Ignored,
                changed(Setting::Docker, &was.engine.version, &is.engine.version),
            );
        }
        self.add(
            &node,
            Effect::Ignored,
            changed(Setting::PublicAddress, &*was.public_address, &*is.public_address),
        );
    }

    /// Returns the shortest `renamed-from` for a pool. `renamed` has the new node for each old one that seems renamed.
    ///
    /// Returns `None` if no value keeps all machines.
    fn former_names(&self, pool: PoolId, renamed: &BTreeMap<NodeId, NodeId>) -> Option<FormerNames> {
        let (old, new) = (self.old, self.new);
        // The value replaces the present key, so it repeats the renames that this key already covers.
        let pairs = self.machines();
        let stated =
            super::kept(&pairs).filter(|(before, after)| old.node_name(*before) != new.node_name(*after));
        let all = renamed.iter().map(|(before, after)| (*before, *after)).chain(stated);
        let (own, others): (Vec<_>, Vec<_>) = all.partition(|(_, after)| new[*after].pool == pool);
        if new[pool].is_listed {
            return self.former_names_of_hosts(pool, &own);
        }
        if own.iter().any(|(before, _)| !self.name_tells_pool(*before)) {
            return None;
        }
        let is_free = |name: &Name| {
            new.pool_ids().all(|id| id == pool || new[id].name != *name)
                && others.iter().all(|(before, _)| old.pool_of(*before).name != *name)
        };
        let short = own.first().and_then(|&(before, after)| {
            if new[after].name == new[pool].name {
                return Some(&old[before].name);
            }
            let is_whole = own
                .iter()
                .all(|&(was, is)| old[was].pool == old[before].pool && self.number(was) == new[is].index);
            is_whole.then(|| &old.pool_of(before).name)
        });
        Some(match short.filter(|name| is_free(name)) {
            Some(name) => FormerNames::Names(vec![name.clone()]),
            None => self.names_by_node(&own),
        })
    }

    /// The key names either the former pool of hosts that keep their names, or the former name of each host.
    fn former_names_of_hosts(&self, pool: PoolId, renamed: &[(NodeId, NodeId)]) -> Option<FormerNames> {
        let (old, new) = (self.old, self.new);
        let former_pool = &old.pool_of(renamed.first()?.0).name;
        let only_moves = |&(before, after): &(NodeId, NodeId)| {
            old[before].name == new[after].name && old.pool_of(before).name == *former_pool
        };
        if renamed.iter().all(only_moves) {
            return Some(FormerNames::Names(vec![former_pool.clone()]));
        }
        let has_known_pool =
            |before: NodeId| old.pool_of(before).name == new[pool].name || self.name_tells_pool(before);
        if renamed.iter().all(|(before, _)| has_known_pool(*before)) {
            return Some(self.names_by_node(renamed));
        }
        None
    }

    /// Returns true if an old node has the name of its pool, with or without a number.
    fn name_tells_pool(&self, before: NodeId) -> bool {
        let (node, pool) = (&self.old[before], self.old.pool_of(before));
        node.name == pool.name || node.name == pool.name.numbered('-', self.number(before))
    }

    fn names_by_node(&self, renamed: &[(NodeId, NodeId)]) -> FormerNames {
        let names = |&(before, after): &(NodeId, NodeId)| {
            (self.new[after].name.clone(), self.old[before].name.clone())
        };
        FormerNames::Nodes(renamed.iter().map(names).collect())
    }

    /// Returns the number that follows the pool's name in the name of an old node, or else 1. A host can have another index.
    fn number(&self, before: NodeId) -> usize {
        let end = self.old[before].name.strip_prefix(self.old.pool_of(before).name.as_str());
        end.and_then(|end| end.strip_prefix('-')?.parse().ok()).unwrap_or(1)
    }
}
