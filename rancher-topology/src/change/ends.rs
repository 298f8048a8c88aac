//! Matches the items of two topologies.

use std::collections::{BTreeMap, BTreeSet};

use crate::topology::{DatabaseId, LoadBalancerId, NodeId, ServiceId, Topology};

/// An item's handles in the old and the new topology.
pub(super) type Pair<Id> = (Option<Id>, Option<Id>);

/// The matched items, in the order of the new topology. Removed items come last.
#[derive(Clone)]
pub(super) struct Matched {
    pub(super) nodes: Vec<Pair<NodeId>>,
    pub(super) services: Vec<Pair<ServiceId>>,
    pub(super) load_balancers: Vec<Pair<LoadBalancerId>>,
    pub(super) databases: Vec<Pair<DatabaseId>>,
}

impl Matched {
    pub(super) fn of(old: &Topology, new: &Topology) -> Self {
        Self {
            nodes: nodes(old, new),
            services: by_key(
                old.service_ids().map(|id| (&old[id].name, id)),
                new.service_ids().map(|id| (&new[id].name, id)),
            ),
            load_balancers: load_balancers(old, new),
            databases: databases(old, new),
        }
    }
}

pub(super) fn load_balancers(old: &Topology, new: &Topology) -> Vec<Pair<LoadBalancerId>> {
    by_names(
        old.load_balancer_ids().map(|id| (&old[id].name, id)),
        new.load_balancer_ids().map(|id| (&new[id].name, &new[id].renamed_from, id)),
    )
}

pub(super) fn databases(old: &Topology, new: &Topology) -> Vec<Pair<DatabaseId>> {
    by_names(
        old.database_ids().map(|id| (&old[id].name, id)),
        new.database_ids().map(|id| (&new[id].name, &new[id].renamed_from, id)),
    )
}

/// Pairs by the current name, or else by the latest former name that exists. Terraform follows `moved` blocks in the
/// same way.
pub(super) fn by_names<Key: Ord + Clone, Id: Copy>(
    old: impl Iterator<Item = (Key, Id)>,
    new: impl Iterator<Item = (Key, impl IntoIterator<Item = Key>, Id)>,
) -> Vec<Pair<Id>> {
    let old: Vec<(Key, Id)> = old.collect();
    let existing: BTreeSet<Key> = old.iter().map(|(key, _)| key.clone()).collect();
    let new = new.map(|(present, former, id)| {
        let found = former.into_iter().chain([present.clone()]).filter(|key| existing.contains(key)).last();
        (found.unwrap_or(present), id)
    });
    by_key(old.into_iter(), new)
}

/// Pairs nodes by their names, and the remaining ones by their addresses.
fn nodes(old: &Topology, new: &Topology) -> Vec<Pair<NodeId>> {
    let former = |id: NodeId| new[id].renamed_from.iter().map(|name| &name.node);
    let named = by_names(
        old.node_ids().map(|id| (&old[id].name, id)),
        new.node_ids().map(|id| (&new[id].name, former(id), id)),
    );
    let gone = named.iter().filter(|(_, new)| new.is_none()).filter_map(|(old, _)| *old);
    let mut gone: BTreeMap<_, NodeId> = gone.map(|id| (old[id].machine_address, id)).collect();
    let mut all: Vec<Pair<NodeId>> = Vec::new();
    for (before, after) in named {
        match (before, after) {
            (None, Some(id)) => all.push((gone.remove(&new[id].machine_address), Some(id))),
            (Some(_), None) => {}
            both => all.push(both),
        }
    }
    let mut gone: Vec<NodeId> = gone.into_values().collect();
    gone.sort_unstable();
    all.extend(gone.into_iter().map(|id| (Some(id), None)));
    all
}

/// Pairs items with equal keys.
pub(super) fn by_key<Key: Ord, Id: Copy>(
    old: impl Iterator<Item = (Key, Id)>,
    new: impl Iterator<Item = (Key, Id)>,
) -> Vec<Pair<Id>> {
    let old: Vec<(Key, Id)> = old.collect();
    let mut positions: BTreeMap<&Key, usize> = old.iter().zip(0..).map(|((key, _), at)| (key, at)).collect();
    let mut all: Vec<Pair<Id>> = Vec::new();
    for (key, id) in new {
        all.push((positions.remove(&key).map(|at| old[at].1), Some(id)));
    }
    let mut gone: Vec<usize> = positions.into_values().collect();
    gone.sort_unstable();
    all.extend(gone.into_iter().map(|at| (Some(old[at].1), None)));
    all
}
