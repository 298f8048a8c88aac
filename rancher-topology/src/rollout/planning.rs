//! The phases of the planner that need no reports of nodes.
//!
//! This module is not stable.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::Serialize;

use super::{NodeUpdate, may_restart, order, turns};
use crate::scalar::Name;
use crate::topology::{NodeId, Replacement, SecondPort, Service, ServiceId, Topology};

pub use crate::product::{
    KnownFaults, data_without_volume, doubt_about_copies, failed_save_script, member_commands,
    member_scripts, without_replica,
};

pub use super::clients::{caching_clients, users_of};
pub use super::gates::{Gate, GateRule, gates};
pub use super::indexes::{may_use_index, uses_index};
pub use super::job_servers::{AwaitedServer, awaited_servers};
pub use super::outline::Outline;
pub use super::passwords::{InitialPassword, initial_passwords, password_scripts};
pub use super::rounds::has_rounds;
pub use super::shared_data::{DividedData, divided_data};
pub use super::sites::{opened_sites, removed_sites};
pub use super::spare_nodes::with_jobs_on_spare_nodes;
pub use super::stand_ins::{is_switched, switched_ports};

/// The effect on a container or a host process.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Effect {
    /// It stops for good.
    Remove,
    /// A new container takes its place.
    Replace,
    /// It stops and starts again.
    Restart,
    /// An interrupted installation may not have reached it, and it restarts in that case.
    Finish,
    /// It reads its new files without stopping.
    Reload,
    /// It starts for the first time.
    Start,
    /// It is not healthy. It starts if it is stopped, and has to become healthy.
    Repair,
    /// A job gets a timer or a new definition. It does not run now.
    Schedule,
    /// A job is removed with its timer.
    RemoveJob,
    /// It restarts if one of its servers on the node gets another address.
    MayRestart,
}

/// A change of a container or a host process.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct ServiceChange {
    pub name: String,
    pub effect: Effect,
    /// The image that runs.
    pub old: Option<String>,
    /// The image afterwards.
    pub new: Option<String>,
    /// The build afterwards, if the image keeps its name.
    pub build: Option<String>,
    /// True if a container of the new version serves the published ports meanwhile.
    #[serde(rename = "starts-first")]
    pub starts_first: bool,
    /// The way in which a container is replaced or restarted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replacement: Option<Replacement>,
}

/// The changes on one node.
#[derive(Debug, Clone)]
pub struct Change<K = ()> {
    pub node: NodeId,
    /// False if only `outdated` is left to do.
    pub installs: bool,
    pub is_new: bool,
    pub firewall: bool,
    pub services: Vec<ServiceChange>,
    /// The containers that restart in a later step, to read their new configuration files.
    pub outdated: Vec<ServiceChange>,
    /// The services that wait for a job, and change in a later step.
    pub held: Vec<String>,
    /// The work of Kubernetes around the installation. Only the reports of the nodes decide it.
    pub kubernetes: K,
}

impl Effect {
    #[must_use]
    pub const fn stops(self) -> bool {
        matches!(self, Self::Remove | Self::Replace | Self::Restart | Self::Finish | Self::MayRestart)
    }
}

impl ServiceChange {
    #[must_use]
    pub fn new(name: &str, effect: Effect) -> Self {
        Self {
            name: name.to_owned(),
            effect,
            old: None,
            new: None,
            build: None,
            starts_first: false,
            replacement: None,
        }
    }

    pub(super) const fn set_replacement(&mut self, replacement: Replacement) {
        self.starts_first = replacement.starts_first();
        self.replacement = Some(replacement);
    }

    /// Returns the second port of a container whose new version starts at the free one of its two ports.
    #[must_use]
    pub fn alternating_port(&self) -> Option<SecondPort> {
        self.replacement?.second_port().filter(|second| second.alternates)
    }
}

impl<K: Clone + Default> Change<K> {
    #[must_use]
    pub fn without_effects(node: NodeId) -> Self {
        let (services, outdated, held, kubernetes) = Default::default();
        Self { node, installs: true, is_new: false, firewall: false, services, outdated, held, kubernetes }
    }

    /// Returns the change as a step carries it out: with the clients that can restart.
    #[must_use]
    pub fn with_clients(&self, topology: &Topology) -> Self {
        let add = |services: &[ServiceChange]| {
            let moves = |one: &&ServiceChange| match one.effect {
                // An unhealthy container restarts at once for its new files.
                Effect::Repair => self.outdated.iter().any(|own| own.name == one.name),
                // It can be a removed server with another name.
                Effect::Start => services.iter().any(|own| own.effect == Effect::Remove),
                effect => effect.stops(),
            };
            let moved: Vec<&str> = services.iter().filter(moves).map(|one| one.name.as_str()).collect();
            let is_new =
                |name: &str| services.iter().any(|one| one.name == name && one.effect == Effect::Start);
            let clients = may_restart(topology, self.node, &moved).into_iter().filter(|name| !is_new(name));
            services
                .iter()
                .cloned()
                .chain(clients.map(|name| ServiceChange::new(&name, Effect::MayRestart)))
                .collect()
        };
        Self { services: add(&self.services), outdated: add(&self.outdated), ..self.clone() }
    }
}

/// Returns the containers and processes that the installer of a node keeps running.
#[must_use]
pub fn installed_on(topology: &Topology, node: NodeId) -> BTreeMap<Name, &Service> {
    let all = super::plan::containers_on(topology, node)
        .into_iter()
        .map(|(name, one)| (name, &topology[topology[one].service]));
    all.filter(|(_, own)| own.process.as_ref().is_none_or(crate::topology::Process::is_installed)).collect()
}

/// Returns whether a folder or a volume is on the data disk of a node, which outlives its machine.
#[must_use]
pub fn is_on_data_disk(topology: &Topology, node: NodeId, path: &str) -> bool {
    topology.pool_of(node).data_disk.as_ref().is_some_and(|disk| disk.holds(path))
}

/// Returns the nodes in the order of their steps.
#[must_use]
pub fn sequence(
    new: &Topology,
    is_installed: &dyn Fn(NodeId) -> bool,
    first: &[NodeId],
    last: &[NodeId],
) -> Vec<NodeId> {
    let first: BTreeSet<&NodeId> = first.iter().collect();
    let last: BTreeMap<&NodeId, usize> = last.iter().zip(0..).collect();
    let mut all = order(new);
    all.sort_by_key(|node| (!first.contains(node), last.get(node).copied()));
    // keepalived advertises only to the peers that it knows. A new node that receives no advertisement takes the virtual address.
    for (_, balancer) in new.virtual_balancers() {
        let is_member = |node: &NodeId| balancer.nodes.contains(node);
        let Some(end) = all.iter().rposition(|node| is_member(node) && is_installed(*node)) else {
            continue;
        };
        all[..=end].sort_by_key(|node| is_member(node) && !is_installed(*node));
    }
    super::order::agents_last(new, &mut all);
    all
}

/// Installations that need no job between them, and the run of a job after them.
pub type Stage<K> = (Vec<Change<K>>, Option<(ServiceId, NodeId)>);

/// Orders the installations and the due jobs. A node whose services wait for a job that needs the node is installed twice.
///
/// `brings_data` is true for a node whose installation copies the data of one of its jobs.
#[must_use]
pub fn stages<K: Clone + Default>(
    topology: &Topology,
    mut changes: Vec<Change<K>>,
    due: BTreeMap<ServiceId, Vec<NodeId>>,
    is_new_cluster: bool,
    brings_data: &dyn Fn(NodeId) -> bool,
) -> Vec<Stage<K>> {
    let (mut all, mut batch) = (Vec::new(), Vec::new());
    // The members of a new quorum become healthy only together, so all nodes of a new cluster come before the first job.
    if is_new_cluster && !due.is_empty() {
        let waits = |own: &Service| !own.runs_once() && own.awaits.iter().any(|job| due.contains_key(job));
        batch = std::mem::take(&mut changes);
        for change in &mut batch {
            let held = topology
                .instances_on(change.node)
                .iter()
                .filter(|one| waits(&topology[topology[**one].service]));
            changes.extend(hold_back(
                change,
                held.map(|one| topology.container_name(*one).to_string()).collect(),
            ));
        }
    }
    let updates = changes.iter().map(|change| {
        let started = change.services.iter().filter(|one| one.effect != Effect::Remove);
        let is_new = change.is_new || brings_data(change.node);
        let [created, removed] = [Effect::Start, Effect::Remove].map(|effect| {
            change.services.iter().filter(|one| one.effect == effect).map(|one| one.name.clone()).collect()
        });
        NodeUpdate::new(change.node, is_new, started.map(|one| one.name.clone()).collect())
            .exchanging(created, removed)
    });
    let turns = turns(topology, updates.collect(), due);
    let mut changes: BTreeMap<NodeId, Change<K>> = changes.into_iter().map(|one| (one.node, one)).collect();
    for turn in turns {
        if let Some(job) = turn.job {
            all.push((std::mem::take(&mut batch), Some((job, turn.node))));
        } else if let Some(mut change) = changes.remove(&turn.node) {
            let rest = hold_back(&mut change, turn.held.iter().map(ToString::to_string).collect());
            changes.extend(rest.map(|rest| (turn.node, rest)));
            batch.push(change);
        }
    }
    all.push((batch, None));
    all
}

/// Takes the `held` services out of a change, and returns the later change for them if there are any.
pub fn hold_back<K: Clone + Default>(change: &mut Change<K>, held: Vec<String>) -> Option<Change<K>> {
    if held.is_empty() {
        return None;
    }
    let services = change.services.extract_if(.., |one| held.contains(&one.name)).collect();
    let rest =
        Change { is_new: false, firewall: false, services, kubernetes: K::default(), ..change.clone() };
    change.held = held;
    Some(rest)
}
