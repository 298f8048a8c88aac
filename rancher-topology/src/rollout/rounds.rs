//! Splits the change of a node into rounds, so that each service keeps a running container.
//!
//! A round is an ordinary installation that holds the later containers, as for a job.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use super::clients::declared_servers;
use super::local_servers;
use super::node_change::{Change, Effect, ServiceChange};
use super::plan::containers_on;
use super::replacements::replacements_on;
use crate::scalar::Name;
use crate::topology::{
    InstanceId, NodeId, Replacement, ReplacementReason, Service, ServiceId, ServiceNetwork, StartedBy,
    Topology,
};

/// Returns the containers of the operator's compose file by their service.
fn containers(topology: &Topology, node: NodeId) -> BTreeMap<ServiceId, Vec<Name>> {
    let mut all = BTreeMap::<_, Vec<_>>::new();
    for (name, instance) in containers_on(topology, node) {
        let id = topology[instance].service;
        if topology[id].is_container() && topology[id].started_by == StartedBy::Person {
            all.entry(id).or_default().push(name);
        }
    }
    all
}

/// Returns whether some containers of a node can change before the others. With a shared network namespace, all restart together.
#[must_use]
pub fn has_rounds(topology: &Topology, node: NodeId) -> bool {
    let all = topology.containers_on(node).map(|one| topology[one].service);
    // The replicas of a service follow each other.
    let (mut previous, mut has_need) = (None, false);
    for id in all.filter(|id| topology[*id].started_by == StartedBy::Person && !topology[*id].is_job()) {
        if matches!(topology[id].network, ServiceNetwork::Of(_)) {
            return false;
        }
        has_need |= topology[id].starts_first() || previous.replace(id) == Some(id);
    }
    has_need
}

type Limit<'a> = dyn Fn(&ServiceChange, &Service, Replacement) -> Replacement + 'a;

impl<K: Clone + Default> Change<K> {
    /// Decides how each container is replaced or restarted. `limit` returns what the state of the node leaves of a way.
    pub fn choose_replacements(&mut self, topology: &Topology, limit: &Limit<'_>) {
        let node = self.node;
        let can_wait_for_servers = has_rounds(topology, node);
        let neighbours = LazyCell::new(|| Neighbours::on(topology, node));
        let by_service = LazyCell::new(|| replacements_on(topology, node));
        let containers = containers_on(topology, node);
        let choose = |change: &ServiceChange, is_restart: bool| {
            let (name, instance) = containers.get_key_value(change.name.as_str())?;
            let id = topology[*instance].service;
            let service = &topology[id];
            if !service.is_container() || !(is_replaced(change) || change.effect == Effect::Restart) {
                return None;
            }
            if !service.starts_first() {
                return Some(service.replacement);
            }
            let mut replacement = by_service[&id];
            if is_restart {
                replacement = replacement.limited_by(ReplacementReason::Restart, service);
            } else if change.effect == Effect::Restart {
                replacement = replacement.limited_by(ReplacementReason::DueRestart, service);
            } else if !can_wait_for_servers
                && !self.changing_servers(topology, &neighbours, id, name).is_empty()
            {
                replacement = replacement.limited_by(ReplacementReason::ServerChanges, service);
            }
            Some(limit(change, service, replacement))
        };
        let installed = self.services.iter().map(|change| choose(change, false));
        let chosen: Vec<_> =
            installed.chain(self.outdated.iter().map(|change| choose(change, true))).collect();
        for (change, replacement) in self.services.iter_mut().chain(&mut self.outdated).zip(chosen) {
            if let Some(replacement) = replacement {
                change.set_replacement(replacement);
            }
        }
    }

    /// Returns the installations for this change. Each holds back the containers of the later ones.
    ///
    /// The containers of one service take turns, after those that are not healthy. No client comes before its servers, and a stand-in comes after them.
    #[must_use]
    pub fn rounds(&self, topology: &Topology, is_healthy: &dyn Fn(&str) -> bool) -> Vec<Self> {
        if !has_rounds(topology, self.node) {
            return vec![self.clone()];
        }
        let all = containers(topology, self.node);
        let numbers = self.numbers(topology, &all, is_healthy);
        let part = |round: usize| {
            let mut part = self.clone();
            part.services.retain(|one| numbers.get(one.name.as_str()).copied().unwrap_or_default() == round);
            let later = numbers.iter().filter(|(_, own)| **own > round).map(|(name, _)| (*name).to_owned());
            part.held.extend(later.filter(|name| !self.held.contains(name)));
            if round > 0 {
                (part.is_new, part.firewall, part.kubernetes) = Default::default();
            }
            part
        };
        (0..=numbers.values().copied().max().unwrap_or_default()).map(part).collect()
    }

    fn of(&self, name: &str) -> Option<&ServiceChange> {
        self.services.iter().find(|one| one.name == name)
    }

    /// Returns the round of each container. Compose changes a container together with those that it starts `after`, so it is in no earlier round.
    fn numbers<'a>(
        &self,
        topology: &Topology,
        all: &'a BTreeMap<ServiceId, Vec<Name>>,
        is_healthy: &dyn Fn(&str) -> bool,
    ) -> BTreeMap<&'a str, usize> {
        let (mut numbers, mut last) = (BTreeMap::new(), BTreeMap::<ServiceId, usize>::new());
        let neighbours = Neighbours::on(topology, self.node);
        let servers = |(id, names): (&ServiceId, &Vec<Name>)| {
            let changed = names.iter().find(|name| self.of(name).is_some());
            (*id, changed.map_or_default(|name| self.changing_servers(topology, &neighbours, *id, name)))
        };
        let mut open: BTreeMap<ServiceId, Vec<ServiceId>> = all.iter().map(servers).collect();
        loop {
            // `after` has no cycles, and clients and servers can have some.
            let waits = |ids: &[ServiceId]| ids.iter().any(|own| open.contains_key(own));
            let next = open.iter().min_by_key(|(id, servers)| (waits(&topology[**id].after), waits(servers)));
            let Some((&id, servers)) = next else { return numbers };
            let (names, round) = (&all[&id], |id: &ServiceId| last.get(id).copied().unwrap_or_default());
            let gap = usize::from(names.iter().any(|name| self.of(name).is_some_and(|one| one.starts_first)));
            let first = topology[id]
                .after
                .iter()
                .map(round)
                .chain(servers.iter().map(|id| round(id) + gap))
                .max()
                .unwrap_or_default();
            let (serving, others): (Vec<&Name>, Vec<&Name>) =
                names.iter().partition(|name| self.of(name).is_some_and(is_replaced) && is_healthy(name));
            let start = first + usize::from(others.iter().any(|name| self.of(name).is_some()));
            numbers.extend(others.iter().map(|name| (name.as_str(), first)));
            numbers.extend(serving.iter().map(|name| name.as_str()).zip(start..));
            last.insert(id, serving.last().map_or(first, |name| numbers[name.as_str()]));
            open.remove(&id);
        }
    }

    /// Returns the servers of a container that start in this change.
    fn changing_servers(
        &self,
        topology: &Topology,
        neighbours: &Neighbours,
        id: ServiceId,
        name: &Name,
    ) -> Vec<ServiceId> {
        let (declared, named) = (declared_servers(&topology[id]), neighbours.servers.get(name));
        let mut changing = Vec::new();
        for (container, instance) in &neighbours.containers {
            let server = topology[*instance].service;
            let is_used = declared.contains(&server) || named.is_some_and(|named| named.contains(container));
            if server != id
                && is_used
                && self.of(container).is_some_and(|change| change.effect != Effect::Reload)
            {
                changing.push(server);
            }
        }
        changing
    }
}

/// The containers of a node, and the servers of each one. Finding them reads the text of all services, so it is done once.
struct Neighbours {
    containers: BTreeMap<Name, InstanceId>,
    servers: BTreeMap<Name, BTreeSet<Name>>,
}

impl Neighbours {
    fn on(topology: &Topology, node: NodeId) -> Self {
        Self { containers: containers_on(topology, node), servers: local_servers(topology, node) }
    }
}

const fn is_replaced(change: &ServiceChange) -> bool {
    matches!(change.effect, Effect::Replace | Effect::Finish)
}
