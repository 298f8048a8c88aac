//! Changes to allowed traffic and to listeners.

use std::collections::BTreeMap;

use super::ends::Matched;
use super::{Ends, Example, Life, ListeningChange, TrafficChange};
use crate::document::Provider;
use crate::flow::ConnectionEndpoint;
use crate::policy::{Passing, Services};
use crate::reach::{Class, Matrix, Owner, ReachEndpoint, as_one};
use crate::scalar::DifferenceKind;
use crate::topology::Topology;

/// The endpoints of two topologies, grouped if they are equivalent in both.
pub(super) struct Joint<'t> {
    old: &'t Topology,
    new: &'t Topology,
    before: Matrix,
    after: Matrix,
    ends: Vec<JointClass>,
}

/// Endpoints that share a class in the old topology and a class in the new one.
struct JointClass {
    before: Option<usize>,
    after: Option<usize>,
    ends: Ends,
}

/// A traffic change without its sources and destinations.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Effect {
    kind: DifferenceKind,
    services: Services,
    listening: Option<Vec<String>>,
}

impl<'t> Joint<'t> {
    pub(super) fn of(
        old: &'t Topology,
        new: &'t Topology,
        matched: &Matched,
        before: Matrix,
        after: Matrix,
    ) -> Self {
        let (in_old, in_new) = (machines(&before), machines(&after));
        let mut classes: BTreeMap<(Option<usize>, Option<usize>, Life), Vec<ReachEndpoint>> = BTreeMap::new();
        let mut add = |pair: (Option<ConnectionEndpoint>, Option<ConnectionEndpoint>)| {
            let (life, end) = match pair {
                (Some(_), Some(end)) => (Life::Stays, end),
                (None, Some(end)) => (Life::Comes, end),
                (Some(end), None) => (Life::Goes, end),
                (None, None) => return,
            };
            let class =
                (pair.0.and_then(|end| in_old.get(&end)), pair.1.and_then(|end| in_new.get(&end)), life);
            classes
                .entry((class.0.copied(), class.1.copied(), life))
                .or_default()
                .push(ReachEndpoint::End(end));
        };
        for (one, other) in &matched.nodes {
            add((one.map(ConnectionEndpoint::Node), other.map(ConnectionEndpoint::Node)));
        }
        for (one, other) in &matched.load_balancers {
            add((one.map(ConnectionEndpoint::LoadBalancer), other.map(ConnectionEndpoint::LoadBalancer)));
        }
        for (one, other) in &matched.databases {
            add((one.map(ConnectionEndpoint::Database), other.map(ConnectionEndpoint::Database)));
        }
        let mut ends: Vec<JointClass> = Vec::new();
        for ((before, after, life), members) in classes {
            ends.push(JointClass { before, after, ends: Ends { members, life } });
        }
        ends.sort_by(|one, other| {
            (one.ends.life, &one.ends.members).cmp(&(other.ends.life, &other.ends.members))
        });
        ends.extend(addresses(&before, &after));
        Self { old, new, before, after, ends }
    }

    pub(super) fn traffic(&self) -> Vec<TrafficChange> {
        // The sources for each destination and effect.
        let mut received: BTreeMap<(usize, Effect), Vec<usize>> = BTreeMap::new();
        let (old, new) = (self.before.values(), self.after.values());
        let positions: BTreeMap<&Passing, usize> = new.iter().zip(0..).collect();
        let unchanged: Vec<Option<usize>> = old.iter().map(|value| positions.get(value).copied()).collect();
        let cell = |matrix: &Matrix, from: Option<usize>, to: Option<usize>| {
            from.zip(to).map_or(0, |(from, to)| matrix.cell(from, to))
        };
        for (to, receiver) in self.ends.iter().enumerate() {
            let mut senders: BTreeMap<(usize, usize), Vec<usize>> = BTreeMap::new();
            for (from, sender) in self.ends.iter().enumerate() {
                let before = cell(&self.before, sender.before, receiver.before);
                let after = cell(&self.after, sender.after, receiver.after);
                if unchanged[before] != Some(after) && (from != to || receiver.ends.members.len() > 1) {
                    senders.entry((before, after)).or_default().push(from);
                }
            }
            for ((before, after), from) in senders {
                for (kind, services) in compare(&old[before], &new[after]) {
                    for effect in self.effects(kind, receiver, &services) {
                        received.entry((to, effect)).or_default().extend(&from);
                    }
                }
            }
        }
        let mut grouped: BTreeMap<(Effect, Vec<usize>), Vec<usize>> = BTreeMap::new();
        for ((to, effect), mut from) in received {
            from.sort_unstable();
            grouped.entry((effect, from)).or_default().push(to);
        }
        let mut all: Vec<_> = grouped.into_iter().collect();
        all.sort_by(|((effect, from), to), ((other, others), them)| {
            (effect.kind, to[0], from, effect).cmp(&(other.kind, them[0], others, other))
        });
        all.into_iter().filter_map(|((effect, from), to)| self.change(effect, &from, &to)).collect()
    }

    /// Splits the changed ports of a destination by listener.
    fn effects(&self, kind: DifferenceKind, to: &JointClass, services: &Services) -> Vec<Effect> {
        let (topology, class) = if matches!(kind, DifferenceKind::Admits | DifferenceKind::MayAdmit) {
            (self.new, to.after.map(|at| &self.after.classes()[at]))
        } else {
            (self.old, to.before.map(|at| &self.before.classes()[at]))
        };
        let parts = class.map_or_default(|class| class.parts(services));
        let effect = |(services, listening): (Services, Option<Vec<Owner>>)| {
            let names = |owners: Vec<Owner>| owners.iter().map(|own| own.name(topology).to_owned()).collect();
            Effect { kind, services, listening: listening.map(names) }
        };
        parts.into_iter().map(effect).collect()
    }

    fn change(&self, effect: Effect, from: &[usize], to: &[usize]) -> Option<TrafficChange> {
        let (sender, receiver) = (&self.ends[*from.first()?], &self.ends[*to.first()?]);
        let second = std::ptr::eq(sender, receiver).then(|| sender.ends.members.get(1)).flatten();
        let one = second.unwrap_or(&sender.ends.members[0]);
        let example = Example {
            source: self.address(one, sender.ends.life, None),
            destination: self.address(&receiver.ends.members[0], receiver.ends.life, Some(one)),
            service: effect.services.ranges().first()?.first(),
        };
        let ends = |all: &[usize]| of_one_kind(all.iter().map(|at| self.ends[*at].ends.clone()));
        let Effect { kind, services, listening } = effect;
        Some(TrafficChange { kind, from: ends(from), to: ends(to), services, listening, example })
    }

    /// Returns an endpoint's address, or its name if it has no fixed address. The internet reaches an AWS node at its
    /// public address.
    fn address(&self, end: &ReachEndpoint, life: Life, sender: Option<&ReachEndpoint>) -> String {
        let topology = if life == Life::Goes { self.old } else { self.new };
        let is_translated =
            *topology.network.provider == Provider::Aws && matches!(sender, Some(ReachEndpoint::Internet(_)));
        match end {
            ReachEndpoint::End(ConnectionEndpoint::Node(id)) if is_translated => {
                format!("public address of {}", topology[*id].name)
            }
            ReachEndpoint::End(ConnectionEndpoint::Node(id)) => topology[*id].address.to_string(),
            ReachEndpoint::End(_) => end.name(topology),
            ReachEndpoint::Internet(all) | ReachEndpoint::Addresses(all) => {
                let first = all.as_networks().first().and_then(|net| net.hosts().next());
                first.map_or_else(String::new, |address| address.to_string())
            }
        }
    }

    pub(super) fn listening(&self) -> Vec<ListeningChange> {
        let mut all = Vec::new();
        for one in &self.ends {
            let (Some(before), Some(after)) = (one.before, one.after) else { continue };
            let (before, after) = (&self.before.classes()[before], &self.after.classes()[after]);
            let (Some(listened), Some(listens)) = (&before.listening, &after.listening) else { continue };
            let ports: Vec<Services> =
                listened.iter().chain(listens).map(|listening| listening.ports.into()).collect();
            let names = |topology: &Topology, class: &Class, piece: &Services| {
                let owners = class.listens(piece).unwrap_or_default();
                owners.iter().map(|owner: &Owner| owner.name(topology).to_owned()).collect::<Vec<_>>()
            };
            let mut found: BTreeMap<(Vec<String>, Vec<String>), Services> = BTreeMap::new();
            for piece in Services::cut_at_bounds_of(ports.iter()) {
                let pair = (names(self.old, before, &piece), names(self.new, after, &piece));
                if pair.0 != pair.1 {
                    let known = found.entry(pair).or_default();
                    *known = known.union(&piece);
                }
            }
            all.extend(found.into_iter().map(|((before, after), services)| ListeningChange {
                at: one.ends.clone(),
                services,
                before,
                after,
            }));
        }
        all
    }
}

/// The class of each machine.
fn machines(matrix: &Matrix) -> BTreeMap<ConnectionEndpoint, usize> {
    let classes = matrix.classes().iter().enumerate();
    let ends = classes.flat_map(|(at, class)| class.members.iter().map(move |member| (member, at)));
    ends.filter_map(|(member, at)| match member {
        ReachEndpoint::End(end) => Some((*end, at)),
        ReachEndpoint::Internet(_) | ReachEndpoint::Addresses(_) => None,
    })
    .collect()
}

/// Returns the addresses that belong to no node in either topology.
fn addresses(before: &Matrix, after: &Matrix) -> Vec<JointClass> {
    let mut all = Vec::new();
    let is_range = |(_, class): &(usize, &Class)| !matches!(class.members[0], ReachEndpoint::End(_));
    for (old, class) in before.classes().iter().enumerate().filter(is_range) {
        for (new, other) in after.classes().iter().enumerate().filter(is_range) {
            for member in class.members.iter().flat_map(|one| other.members.iter().map(move |two| (one, two)))
            {
                let both = match member {
                    (ReachEndpoint::Internet(one), ReachEndpoint::Internet(two)) => {
                        ReachEndpoint::Internet(one.intersection(two))
                    }
                    (
                        ReachEndpoint::Internet(one) | ReachEndpoint::Addresses(one),
                        ReachEndpoint::Internet(two) | ReachEndpoint::Addresses(two),
                    ) => ReachEndpoint::Addresses(one.intersection(two)),
                    _ => continue,
                };
                if matches!(&both, ReachEndpoint::Internet(own) | ReachEndpoint::Addresses(own) if own.is_empty())
                {
                    continue;
                }
                let ends = Ends { members: vec![both], life: Life::Stays };
                all.push(JointClass { before: Some(old), after: Some(new), ends });
            }
        }
    }
    all
}

/// Returns the changed ports by kind of change. Ports that are possibly allowed in both count as unchanged.
fn compare(before: &Passing, after: &Passing) -> impl Iterator<Item = (DifferenceKind, Services)> {
    let both = |one: &Services, other: &Services| one.intersection(other);
    let may_admit = after.possible.difference(&before.all()).union(&both(&after.certain, &before.possible));
    let may_refuse = before.possible.difference(&after.all()).union(&both(&before.certain, &after.possible));
    let all = [
        (DifferenceKind::Admits, after.certain.difference(&before.all())),
        (DifferenceKind::Refuses, before.certain.difference(&after.all())),
        (DifferenceKind::MayAdmit, may_admit),
        (DifferenceKind::MayRefuse, may_refuse),
    ];
    all.into_iter().filter(|(_, services)| !services.is_empty())
}

/// Merges endpoint groups of the same kind.
fn of_one_kind(all: impl Iterator<Item = Ends>) -> Vec<Ends> {
    let kind = |ends: &Ends| std::mem::discriminant(&ends.members[0]);
    let mut joined: Vec<Ends> = Vec::new();
    for ends in all {
        match joined.iter_mut().find(|known| known.life == ends.life && kind(known) == kind(&ends)) {
            Some(known) => known.members.extend(ends.members),
            None => joined.push(ends),
        }
    }
    for ends in &mut joined {
        ends.members = as_one(std::mem::take(&mut ends.members));
    }
    joined
}
