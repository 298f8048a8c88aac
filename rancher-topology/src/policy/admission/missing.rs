//! The narrowest rules for blocked traffic. Helps use them, so that they open no more than `tighten` does.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use super::need::Need;
use super::space::all_of;
use super::{Blocked, Direction, Gates, StatedRule, words};
use crate::flow::{FlowEndpoint, FlowGraph};
use crate::policy::{Endpoints, GroupRef, Member, SecurityPolicy};
use crate::scalar::Peer;
use crate::topology::{Origin, Topology};

impl Gates<'_> {
    /// Returns the peers with which a rule in the group `own` covers `needed`. Names only groups within `allowed`.
    pub(crate) fn narrowest(
        &self,
        direction: Direction,
        own: GroupRef,
        needed: &Endpoints,
        allowed: &Endpoints,
    ) -> Vec<Peer> {
        words::narrowest(&self.space, direction, own, needed, allowed, &Endpoints::default())
    }

    /// Returns the peers that a rule in the group `own` needs for flows that are blocked in the same direction.
    pub(crate) fn missing_peers(&self, flows: &FlowGraph, blocked: &[&Blocked], own: GroupRef) -> Vec<Peer> {
        let Some(direction) = blocked.first().map(|one| one.direction) else { return Vec::new() };
        let (mut peers, mut needed, mut allowed) = (BTreeSet::new(), Vec::new(), Vec::new());
        for one in blocked {
            let Some(need) = Need::lasting_of(&self.space, flows, one.flow) else { continue };
            for part in need.peers(direction) {
                match part.party {
                    FlowEndpoint::Internet => return vec![Peer::Internet],
                    FlowEndpoint::External(id) if part.is_anywhere => {
                        peers.insert(Peer::Group(self.space.topology[id].name.clone()));
                    }
                    _ => {
                        needed
                            .push(one.packets.endpoints(direction.peer_side()).intersection(&part.endpoints));
                        allowed.push(part.endpoints.clone());
                    }
                }
            }
        }
        let [needed, allowed] = [needed, allowed].map(Endpoints::union_of);
        self.narrowest(direction, own, &needed, &allowed).into_iter().chain(peers).collect()
    }

    /// Returns whether the blocked flows need every peer of a rule.
    pub(crate) fn needs_peers_of(&self, flows: &FlowGraph, blocked: &[&Blocked], rule: &StatedRule) -> bool {
        let missing = self.missing_peers(flows, blocked, rule.group);
        let own = all_of(rule.peers.iter().map(|peer| self.space.peer(rule.direction, *peer)));
        own.is_subset(&words::meaning(&self.space, rule.direction, rule.group, &missing))
    }
}

impl SecurityPolicy {
    /// Returns the groups from the file that cover `members` with the fewest other nodes, load balancers and databases.
    pub(crate) fn smallest_groups(&self, topology: &Topology, members: &BTreeSet<Member>) -> Vec<GroupRef> {
        let size = |member: &Member| match member {
            Member::Pool(id) => topology[*id].nodes.len(),
            Member::LoadBalancer(_) | Member::Database(_) => 1,
        };
        let groups: BTreeSet<GroupRef> =
            members.iter().flat_map(|member| self.groups_of(*member)).copied().collect();
        let mut groups: Vec<GroupRef> =
            groups.into_iter().filter(|own| self[*own].origin == Origin::Stated).collect();
        groups.sort_by_cached_key(|group| {
            let (held, others): (Vec<&Member>, Vec<&Member>) =
                self[*group].members.iter().partition(|member| members.contains(member));
            (others.into_iter().map(size).sum::<usize>(), Reverse(held.len()))
        });
        let mut left = members.clone();
        groups.retain(|group| self[*group].members.iter().filter(|member| left.remove(member)).count() > 0);
        groups.sort_unstable();
        groups
    }
}
