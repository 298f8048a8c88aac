//! The effects of members that join or leave a service.

use std::collections::{BTreeMap, BTreeSet};

use super::interruptions::{Interruption, Reason, old_nodes};
use super::plan::{Action, Step, containers_on};
use crate::change::{Moves, kept};
use crate::document::Quorum;
use crate::failure::Thing;
use crate::topology::{Service, ServiceId, ServiceKind, Topology};

/// Returns the quorums of products and host processes whose voters change.
///
/// Source: etcd, "Runtime reconfiguration". A member that has left counts until it is removed.
pub(super) fn changed_voters(old: &Topology, new: &Topology, moves: &Moves) -> Vec<Interruption> {
    quorums(old, new, moves)
        .filter(|(id, come, go)| come + go > 0 && remembers_voters(&new[*id]))
        // The servers of Kubernetes join by themselves, and `deploy` removes them. Only a new address needs care.
        .filter(|(id, come, go)| !new.is_of_kubernetes(*id) || (*come > 0 && *go > 0))
        // `deploy` changes these voters itself, or refuses.
        .filter(|(id, ..)| new.database_cluster_of(*id).is_none())
        .map(|(id, ..)| Interruption::new(Thing::Service(id), None, Reason::VotersChange))
        .collect()
}

/// Returns the quorums that lose several voters in one update.
pub(super) fn losing_voters(old: &Topology, new: &Topology, moves: &Moves) -> Vec<ServiceId> {
    quorums(old, new, moves)
        .filter(|(id, come, go)| *go > 1 && (*come > 0 || remembers_voters(&new[*id])))
        .map(|(id, ..)| id)
        .collect()
}

fn remembers_voters(service: &Service) -> bool {
    service.product.is_some() || !service.is_container()
}

/// Returns each quorum with the numbers of addresses that come and go.
fn quorums(old: &Topology, new: &Topology, moves: &Moves) -> impl Iterator<Item = (ServiceId, usize, usize)> {
    kept(&moves.services).filter(|(_, id)| *new[*id].quorum == Quorum::Majority).map(
        move |(before, after)| {
            let [was, is] = [(old, before), (new, after)].map(|(topology, id)| -> BTreeSet<_> {
                topology[id].placement.iter().map(|node| topology[*node].address).collect()
            });
            (after, is.difference(&was).count(), was.difference(&is).count())
        },
    )
}

/// Returns the active-passive services that lose a member, unless `known` has their outage or failover.
pub(super) fn failovers(
    old: &Topology,
    moves: &Moves,
    steps: &[Step],
    known: &[Interruption],
) -> Vec<Interruption> {
    let is_known = |id: ServiceId| {
        let mut own = known.iter().filter(|one| one.thing == Thing::Service(id));
        own.any(|one| one.reason.is_certain() || one.reason == Reason::FailsOver)
    };
    let services: BTreeMap<ServiceId, ServiceId> = kept(&moves.services)
        .filter(|(was, is)| {
            *old[*was].active_passive && old[*was].kind != ServiceKind::Balancer && !is_known(*is)
        })
        .collect();
    let nodes = old_nodes(moves);
    let mut all: BTreeMap<ServiceId, (usize, usize)> = BTreeMap::new();
    for (position, step) in steps.iter().enumerate() {
        let node = match step.action {
            Action::Install(node) | Action::Update(node) => nodes.get(&node).copied(),
            Action::Uninstall(node) => Some(node),
            Action::Restart(_) => None,
        };
        // A replaced machine loses all its containers.
        let is_replaced = matches!(step.action, Action::Install(_));
        for (name, instance) in node.into_iter().flat_map(|node| containers_on(old, node)) {
            if let Some(id) = services.get(&old[instance].service)
                && (is_replaced || step.containers.removed.contains(&name))
            {
                all.entry(*id).or_insert((position, position)).1 = position;
            }
        }
    }
    all.into_iter()
        .map(|(id, steps)| Interruption::new(Thing::Service(id), Some(steps), Reason::FailsOver))
        .collect()
}
