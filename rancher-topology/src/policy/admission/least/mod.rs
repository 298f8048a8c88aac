//! Computes the minimal rules: they allow every flow and as little other traffic as the rule syntax permits.
//!
//! Each rule goes into the groups with the fewest unrelated members, and names the narrowest peers. Ties go to the
//! option with fewer rules, then to the rules already in the file.

mod demands;
mod limit;

use std::collections::{BTreeMap, BTreeSet};

use super::blocked::{self, states};
use super::need::Need;
use super::space::{Space, all_of};
use super::words::{meaning, narrowest, size};
use super::{Admission, Blocked, Direction, RuleId, StatedRule};
use crate::flow::{FlowEndpoint, FlowGraph};
use crate::policy::{Endpoints, GroupRef, Member, RulePeer, SecurityPolicy, Services};
use crate::scalar::Peer;
use crate::topology::{Origin, Topology};
use limit::Item;

/// Constraints on the minimal rules, in addition to the flows.
pub struct Given<'a> {
    /// Returns true for a rule that must stay unchanged.
    pub stays: &'a dyn Fn(RuleId) -> bool,
    /// Returns true for a blocked flow that should get a rule.
    pub admits: &'a dyn Fn(&Blocked) -> bool,
    /// The provider's rule limit, if any.
    pub quota: Option<Quota>,
}

/// The maximum number of rules per group and direction. Each pair of port range and peer is one rule.
#[derive(Debug, Clone, Copy)]
pub struct Quota {
    /// The limit.
    pub rules: usize,
    /// Counts the rules for these peers as the provider does.
    pub counted: fn(&[RulePeer]) -> usize,
}

impl Quota {
    /// Returns true if rules with these peers exceed the quota.
    pub(crate) fn is_exceeded<'p>(
        &self,
        topology: &Topology,
        peers: impl IntoIterator<Item = &'p Peer>,
    ) -> bool {
        let peers: Vec<RulePeer> =
            peers.into_iter().flat_map(|peer| limit::as_rules(topology, peer)).collect();
        (self.counted)(&peers) > self.rules
    }
}

/// The minimal rules of a group in one direction, excluding the rules that stay unchanged.
#[derive(Debug)]
#[non_exhaustive]
pub struct Least {
    /// A group from the topology file.
    pub group: GroupRef,
    /// The direction of the rules.
    pub direction: Direction,
    /// The allowed ports of each peer.
    pub rules: BTreeMap<Peer, Services>,
    /// The rules that were widened to fit the quota.
    pub wider: Vec<Wider>,
    /// True if the rules still exceed the quota.
    pub crowded: bool,
}

/// Peers that were merged to fit the quota.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Wider {
    /// The affected ports.
    pub services: Services,
    /// The peers.
    pub peers: Vec<Peer>,
    /// The number of peers that an exact rule would need.
    pub exact: usize,
    /// The endpoints that are allowed unnecessarily.
    pub others: Endpoints,
}

impl Admission {
    /// Returns the minimal rules for each group and direction in the topology file. They replace all rules that `given`
    /// does not keep.
    #[must_use]
    pub fn least(
        &self,
        topology: &Topology,
        flows: &FlowGraph,
        policy: &SecurityPolicy,
        given: &Given<'_>,
    ) -> Vec<Least> {
        let space = Space::of(topology, policy);
        let needs = Need::lasting(&space, flows);
        // No finding reports a flow that would be blocked only after its container moves, so it stays blocked.
        let is_reported = |blocked: &Blocked| {
            let same = |one: &Blocked| (one.flow, one.direction) == (blocked.flow, blocked.direction);
            self.blocked.iter().any(|one| same(one) && (given.admits)(one))
        };
        let mut blocked = blocked::find(&space, &needs);
        blocked.retain(|one| !is_reported(one));
        let both = [Direction::Inbound, Direction::Outbound];
        both.into_iter()
            .flat_map(|direction| Work::of(&space, self, given, (&needs, &blocked), direction).lists())
            .collect()
    }
}

/// Members of the same groups, which therefore have the same rules.
struct Class {
    groups: Vec<GroupRef>,
    /// The number of nodes, load balancers and databases.
    members: usize,
    /// True if all their rules in this direction come from the file.
    stated: bool,
}

struct Rule<'a> {
    stated: &'a StatedRule,
    services: Services,
    peers: Endpoints,
    stays: bool,
}

impl Rule<'_> {
    /// Returns the rule's network or endpoint, or `None` if the peer is a group.
    fn network(&self, topology: &Topology) -> Option<Peer> {
        if let Some(id) = self.stated.external {
            return Some(Peer::Group(topology[id].name.clone()));
        }
        match *self.stated.peers.as_slice() {
            [RulePeer::Network(net)] => Some(Peer::Network(net)),
            [RulePeer::Network(_), RulePeer::Network(_)] => Some(Peer::Internet),
            _ => None,
        }
    }
}

/// The peers that one group must allow on one port range.
#[derive(Default)]
struct Share {
    decided: BTreeSet<Peer>,
    ends: Endpoints,
    classes: BTreeSet<usize>,
}

struct Work<'a> {
    space: &'a Space<'a>,
    direction: Direction,
    given: &'a Given<'a>,
    rules: Vec<Rule<'a>>,
    /// The rules of each group.
    of_group: BTreeMap<GroupRef, Vec<usize>>,
    /// The flows that stay blocked.
    blocked: Vec<&'a Blocked>,
    needs: &'a [Need],
    classes: Vec<Class>,
    class_of: BTreeMap<Member, usize>,
    /// The classes of each group.
    in_group: BTreeMap<GroupRef, BTreeSet<usize>>,
    /// Port ranges that no rule or flow subdivides.
    atoms: Vec<Services>,
}

/// A group or class, with an index into `atoms`.
type At<T> = (T, usize);

impl<'a> Work<'a> {
    fn of(
        space: &'a Space<'a>,
        admission: &'a Admission,
        given: &'a Given<'a>,
        (needs, blocked): (&'a [Need], &'a [Blocked]),
        direction: Direction,
    ) -> Self {
        let own = admission.rule_ids().filter(|id| admission[*id].direction == direction);
        let rules: Vec<Rule<'_>> = own
            .map(|id| {
                let stated = &admission[id];
                let peers = all_of(stated.peers.iter().map(|peer| space.peer(direction, *peer)));
                Rule { stated, services: stated.traffic.into(), peers, stays: (given.stays)(id) }
            })
            .collect();
        let mut of_group: BTreeMap<GroupRef, Vec<usize>> = BTreeMap::new();
        for (position, rule) in rules.iter().enumerate() {
            of_group.entry(rule.stated.group).or_default().push(position);
        }
        let (mut classes, mut class_of) = (Vec::<Class>::new(), BTreeMap::new());
        let mut known: BTreeMap<&[GroupRef], usize> = BTreeMap::new();
        let mut in_group: BTreeMap<GroupRef, BTreeSet<usize>> = BTreeMap::new();
        for member in space.policy.group_refs().flat_map(|group| &space.policy[group].members) {
            if class_of.contains_key(member) {
                continue;
            }
            let groups = space.policy.groups_of(*member);
            let class = *known.entry(groups).or_insert_with(|| {
                let stated = groups.iter().all(|group| states(space, direction, *group));
                classes.push(Class { groups: groups.to_vec(), members: 0, stated });
                classes.len() - 1
            });
            classes[class].members += match member {
                Member::Pool(id) => space.topology[*id].nodes.len(),
                Member::LoadBalancer(_) | Member::Database(_) => 1,
            };
            class_of.insert(*member, class);
            for group in groups {
                in_group.entry(*group).or_default().insert(class);
            }
        }
        let services = rules.iter().map(|rule| &rule.services);
        let atoms = Services::cut_at_bounds_of(services.chain(needs.iter().map(|need| &need.services)));
        let blocked = blocked.iter().filter(|one| one.direction == direction).collect();
        Self { space, direction, given, rules, of_group, blocked, needs, classes, class_of, in_group, atoms }
    }

    fn lists(&self) -> Vec<Least> {
        let mut demands = self.demands();
        for (at, demand) in &mut demands {
            self.decide(*at, demand);
        }
        let mut shares: BTreeMap<At<GroupRef>, Share> = BTreeMap::new();
        let mut decided: BTreeMap<(usize, Peer), BTreeSet<usize>> = BTreeMap::new();
        for ((class, atom), demand) in &demands {
            for peer in &demand.decided {
                decided.entry((*atom, peer.clone())).or_default().insert(*class);
            }
        }
        for (group, atom, peer, classes) in self.decided(decided) {
            let share = shares.entry((group, atom)).or_default();
            share.decided.insert(peer);
            share.classes.extend(classes);
        }
        let admitted = |class: usize, atom: usize, shares: &BTreeMap<At<GroupRef>, Share>| {
            let groups = self.classes[class].groups.iter();
            let decided = groups.filter_map(|group| shares.get(&(*group, atom)));
            let decided =
                decided.map(|share| meaning(self.space, self.direction, GroupRef(0), &share.decided));
            let staying = self.rules_at(class, atom).filter(|rule| rule.stays);
            all_of(decided.chain(staying.map(|rule| rule.peers.clone())))
        };
        let mut around: BTreeMap<At<usize>, Endpoints> = BTreeMap::new();
        let mut units: BTreeMap<(usize, FlowEndpoint, Endpoints), BTreeSet<usize>> = BTreeMap::new();
        for ((class, atom), demand) in demands {
            let around = around.entry((class, atom)).or_insert_with(|| admitted(class, atom, &shares));
            for (member, ends) in demand.ends {
                if !self.space.is_wholly_among(&ends, around) {
                    units.entry((atom, member, ends)).or_default().insert(class);
                }
            }
        }
        let mut together: BTreeMap<(usize, BTreeSet<usize>), Vec<Endpoints>> = BTreeMap::new();
        for ((atom, _, ends), classes) in units {
            together.entry((atom, classes)).or_default().push(ends);
        }
        for ((atom, classes), ends) in together {
            let ends = all_of(ends.into_iter());
            for (group, classes) in self.places(&classes, atom, &ends) {
                let share = shares.entry((group, atom)).or_default();
                share.ends = share.ends.union(&ends);
                share.classes.extend(classes);
            }
        }
        self.written(&shares, &around)
    }

    /// Assigns the deliberately chosen peers to groups. Omits a peer if other assignments cover it for all members.
    fn decided(
        &self,
        wanted: BTreeMap<(usize, Peer), BTreeSet<usize>>,
    ) -> Vec<(GroupRef, usize, Peer, BTreeSet<usize>)> {
        let mut placed = Vec::new();
        for ((atom, peer), classes) in wanted {
            let named = meaning(self.space, self.direction, GroupRef(0), [&peer]);
            let places = self.places(&classes, atom, &named).into_iter();
            placed
                .extend(places.map(|(group, classes)| (named.clone(), (group, atom, peer.clone(), classes))));
        }
        placed.sort_by_key(|(named, _)| size(named));
        let topology = self.space.topology;
        // Each DNS name keeps its own rule.
        let host = |peer: &Peer| topology.external_of(peer).filter(|id| topology[*id].is_anywhere());
        let mut at = 0;
        while let Some((named, (_, atom, peer, classes))) = placed.get(at) {
            let elsewhere = |class: &usize| {
                placed.iter().enumerate().any(|(other, (wider, (beside, same, second, _)))| {
                    other != at
                        && atom == same
                        && host(peer) == host(second)
                        && self.classes[*class].groups.contains(beside)
                        && named.is_subset(wider)
                })
            };
            if classes.iter().all(elsewhere) {
                placed.remove(at);
            } else {
                at += 1;
            }
        }
        placed.into_iter().map(|(_, place)| place).collect()
    }

    /// Returns the rules of a class that cover a port range.
    fn rules_at(&self, class: usize, atom: usize) -> impl Iterator<Item = &Rule<'a>> {
        self.classes[class].groups.iter().flat_map(move |group| self.rules_in(*group, atom))
    }

    fn rules_in(&self, group: GroupRef, atom: usize) -> impl Iterator<Item = &Rule<'a>> {
        let own = self.of_group.get(&group).into_iter().flatten().map(|rule| &self.rules[*rule]);
        own.filter(move |rule| self.atoms[atom].is_subset(&rule.services))
    }

    /// Picks groups that cover `classes` with as few other members as possible. Returns each with the classes it
    /// covers.
    fn places(
        &self,
        classes: &BTreeSet<usize>,
        atom: usize,
        peers: &Endpoints,
    ) -> Vec<(GroupRef, BTreeSet<usize>)> {
        let others = |group: &GroupRef| -> usize {
            let outside = self.in_group[group].difference(classes);
            outside.map(|class| self.classes[*class].members).sum()
        };
        let stated = |group: &GroupRef| {
            let mut own = self.rules_in(*group, atom).filter(|rule| !rule.stays);
            own.any(|rule| !rule.peers.intersection(peers).is_empty())
        };
        let candidates: BTreeSet<GroupRef> =
            classes.iter().flat_map(|class| &self.classes[*class].groups).copied().collect();
        let mut ranked: Vec<(GroupRef, BTreeSet<usize>)> = candidates
            .into_iter()
            .filter(|group| matches!(self.space.policy[*group].origin, Origin::Stated))
            .map(|group| (group, self.in_group[&group].intersection(classes).copied().collect()))
            .collect();
        // Prefer the fewest other members, then the most classes, then a group that already has a matching rule.
        ranked.sort_by_cached_key(|(group, held)| {
            (others(group), std::cmp::Reverse(held.len()), !stated(group), *group)
        });
        let (mut left, mut chosen) = (classes.clone(), Vec::new());
        for (group, held) in ranked {
            if held.iter().any(|class| left.contains(class)) {
                left = left.difference(&held).copied().collect();
                chosen.push((group, held));
            }
        }
        // A later group can make an earlier one redundant.
        for at in (0..chosen.len()).rev() {
            let elsewhere = |class: &usize| {
                chosen.iter().enumerate().any(|(other, (_, held))| other != at && held.contains(class))
            };
            if chosen[at].1.iter().all(elsewhere) {
                chosen.remove(at);
            }
        }
        chosen
    }

    fn written(
        &self,
        shares: &BTreeMap<At<GroupRef>, Share>,
        around: &BTreeMap<At<usize>, Endpoints>,
    ) -> Vec<Least> {
        let stated = self.space.policy.group_refs().filter(|group| {
            matches!(self.space.policy[*group].origin, Origin::Stated)
                && states(self.space, self.direction, *group)
        });
        let mut known: BTreeMap<(GroupRef, [Endpoints; 3]), Vec<Peer>> = BTreeMap::new();
        let mut lists = Vec::new();
        for group in stated {
            let mut items: Vec<Item> = Vec::new();
            for ((_, atom), share) in shares.range((group, 0)..=(group, usize::MAX)) {
                let around = share.classes.iter().filter_map(|class| around.get(&(*class, *atom)));
                let around =
                    around.cloned().reduce(|one, other| one.intersection(&other)).unwrap_or_default();
                let needed = self.space.missing(&share.ends, &around);
                // Another rule may be removed later, so its peers do not justify widening this rule.
                let allowed = share.ends.clone();
                let decided: Vec<Peer> = share.decided.iter().cloned().collect();
                let mut peers = Vec::new();
                if !needed.is_empty() {
                    let fresh = || narrowest(self.space, self.direction, group, &needed, &allowed, &around);
                    let fresh = known
                        .entry((group, [&needed, &allowed, &around].map(Clone::clone)))
                        .or_insert_with(fresh)
                        .clone();
                    let stated = self.stated(group, *atom, &needed, &allowed);
                    peers = stated.filter(|stated| stated.len() <= fresh.len()).unwrap_or(fresh);
                }
                let services = self.atoms[*atom].clone();
                let same = |item: &&mut Item| {
                    (&item.needed, &item.allowed, &item.peers, &item.decided)
                        == (&needed, &allowed, &peers, &decided)
                };
                match items.iter_mut().find(same) {
                    Some(item) => item.services = item.services.union(&services),
                    None => items.push(Item { services, needed, allowed, peers, decided }),
                }
            }
            lists.push(self.list(group, items));
        }
        lists
    }

    /// Returns the peers already in the file, if they cover `needed` and stay within `allowed`.
    fn stated(
        &self,
        group: GroupRef,
        atom: usize,
        needed: &Endpoints,
        allowed: &Endpoints,
    ) -> Option<Vec<Peer>> {
        let own = self.rules_in(group, atom).filter(|rule| !rule.stays && rule.peers.is_subset(allowed));
        let mut own: Vec<(Peer, Endpoints)> = own
            .filter(|rule| !rule.peers.intersection(needed).is_empty())
            .map(|rule| (self.peer_of(rule), rule.peers.clone()))
            .collect();
        let is_enough = |some: &[(Peer, Endpoints)]| {
            self.space.missing(needed, &all_of(some.iter().map(|(_, peers)| peers.clone()))).is_empty()
        };
        if !is_enough(&own) {
            return None;
        }
        for at in (0..own.len()).rev() {
            let one = own.remove(at);
            if !is_enough(&own) {
                own.insert(at, one);
            }
        }
        Some(own.into_iter().map(|(peer, _)| peer).collect())
    }

    fn peer_of(&self, rule: &Rule<'_>) -> Peer {
        rule.network(self.space.topology).unwrap_or_else(|| match rule.stated.peers.first() {
            Some(RulePeer::Group(group)) if *group != rule.stated.group => {
                Peer::Group(self.space.policy[*group].name.clone())
            }
            _ => Peer::Itself,
        })
    }
}
