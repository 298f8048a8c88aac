//! The steps from one topology to another.

use std::collections::{BTreeMap, BTreeSet};

use super::{Interruption, JobRun, Unchecked};
use crate::change::{DataChange, Fate, Folder};

use crate::scalar::Name;
use crate::topology::{InstanceId, NodeId, Process, Service, ServiceId, StartedBy, Topology};

/// The steps that bring a cluster from one topology to another, and what they interrupt.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Plan {
    /// True if the firewalls of all nodes first open for what the old or the new rules allow.
    pub opens_firewalls: bool,
    /// Stored data that services no longer find or read.
    pub data: Vec<DataChange>,
    /// The fate of each folder of the old topology that is not used in place.
    pub fates: Vec<(Folder, Fate)>,
    /// Services that store data and get new members, which copy the data from the other members.
    pub replicated: Vec<ServiceId>,
    /// The steps, one after another.
    pub steps: Vec<Step>,
    /// The jobs that run between the steps, one after another.
    pub jobs: Vec<JobRun>,
    /// The interruptions to expect. Empty if everything stays available.
    pub interruptions: Vec<Interruption>,
    /// The parts of the update whose effect is unknown.
    pub unchecked: Vec<Unchecked>,
    /// Quorums that lose several voters at once. Such a change needs one update for each voter.
    pub losing_voters: Vec<ServiceId>,
}

/// A step on one node.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Step {
    /// The action and its node.
    pub action: Action,
    /// The changes to the containers of the node.
    pub containers: Containers,
    /// True if the rules of the node's firewall change.
    pub firewall: bool,
    /// Services that wait for a job. This step leaves them as they are, and a later step on the same node changes them.
    pub held: Vec<Name>,
}

/// The action of a step.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Action {
    /// It installs a new node.
    Install(NodeId),
    /// It updates a node.
    Update(NodeId),
    /// It restarts services of a node whose configuration files have changed.
    Restart(NodeId),
    /// It removes everything from a node of the old topology that the new one does not have.
    Uninstall(NodeId),
}

/// Containers of a node by what happens to them. Their names are sorted.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Containers {
    /// Containers that start for the first time.
    pub created: Vec<Name>,
    /// Containers that are stopped and created again.
    pub recreated: Vec<Name>,
    /// Containers that are restarted.
    pub restarted: Vec<Name>,
    /// Containers that are removed.
    pub removed: Vec<Name>,
    /// Containers that run on.
    pub unchanged: Vec<Name>,
    /// The `unchanged` containers that restart if one of their servers on the node gets another address.
    pub may_restart: Vec<Name>,
    /// The `recreated` and `restarted` containers whose published ports a container of the new version serves meanwhile.
    pub start_first: Vec<Name>,
}

/// The differences between the rendered files of a node. The renderer knows them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ChangedFiles {
    /// The names of containers whose description in a compose file changes.
    pub recreated: BTreeSet<String>,
    /// The names of containers whose configuration files change.
    pub configured: BTreeSet<String>,
    /// True if the rules of the firewall change.
    pub firewall: bool,
    /// The names of containers and host processes that get another certificate.
    pub certificates: BTreeSet<String>,
    /// The names of the jobs whose version has not succeeded on the node.
    pub jobs: BTreeSet<String>,
}

impl Plan {
    /// True if every state between two steps was checked, and none interrupts a service or endangers its data.
    ///
    /// The effects of `terraform apply` on resources are in [`ResourceChanges`](crate::change::resources::ResourceChanges).
    #[must_use]
    pub const fn stays_available(&self) -> bool {
        self.interruptions.is_empty()
            && self.unchecked.is_empty()
            && self.data.is_empty()
            && self.losing_voters.is_empty()
    }

    /// True if nothing happens.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.steps.is_empty() && self.data.is_empty()
    }
}

/// The containers of a node that its installer starts.
pub(super) fn containers_on(topology: &Topology, node: NodeId) -> BTreeMap<Name, InstanceId> {
    let own = topology
        .instances_on(node)
        .iter()
        .copied()
        .filter(|id| is_installed(topology, topology[*id].service));
    own.map(|id| (topology.container_name(id), id)).collect()
}

/// True if the rendered files start a service and keep it running.
fn is_installed(topology: &Topology, service: ServiceId) -> bool {
    match topology[service].started_by {
        StartedBy::Person => !topology[service].is_job() && !topology[service].is_in_pods(),
        StartedBy::Starter(id) => topology[id].replaceable,
    }
}

/// Returns the containers and processes that the installer of a node keeps running.
#[must_use]
pub fn installed_on(topology: &Topology, node: NodeId) -> BTreeMap<Name, &Service> {
    let all = containers_on(topology, node)
        .into_iter()
        .map(|(name, instance)| (name, &topology[topology[instance].service]));
    all.filter(|(_, service)| service.process().is_none_or(Process::is_installed)).collect()
}
