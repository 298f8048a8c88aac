//! The state of the nodes, and the changes that the new files would cause there.
//!
//! `take.rs` asks the nodes, `healthy.rs` assumes their answers, and `saved.rs` reads them from a file. The
//! questions in this file contact no node.

mod backups;
mod built;
pub(super) mod copies;
pub(super) mod differences;
mod earlier;
pub(super) mod healthy;
mod healthy_members;
pub(super) mod identity;
pub(super) mod kubernetes;
mod machine;
pub(super) mod members;
mod recorded;
mod recreated;
mod replicas;
pub(super) mod risk;
pub(super) mod saved;
mod second_ports;
mod take;
pub(super) mod unfinished;
pub(super) mod writes;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use rancher_topology::Topology;
use rancher_topology::change::Folder;
use rancher_topology::product::stored_data;
use rancher_topology::topology::NodeId;
use serde::{Deserialize, Serialize};

use super::history::{Build, History};
use super::request::Options;
use crate::remote::protocol::backups::{Choice, FolderSetAside, Snapshot};
use crate::remote::protocol::database::ArchiveSpan;
use crate::remote::protocol::reports::HealthReport;
use crate::remote::protocol::state::{ClusterRecord, CopyState, NodeState, Usage};
use crate::remote::{Answer, Host};
pub(super) use built::BuiltImage;
pub(super) use machine::{Machine, Mismatch, newest_history};
use recorded::Recorded;
use risk::{Down, down_on};

#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
pub(super) struct Survey {
    /// The nodes of the topology in their order, and then the recorded nodes that it lacks.
    pub(super) machines: Vec<Machine>,
    /// The newest history that a machine has.
    pub(super) history: History,
    /// The services that are down.
    #[serde(skip)]
    pub(super) down: Vec<Down>,
    /// The other topologies that nodes run. There are several after a deployment that did not finish.
    #[serde(skip)]
    pub(super) earlier: Vec<Topology>,
    /// The position in `earlier` of each recorded text.
    #[serde(skip)]
    earlier_by_text: BTreeMap<String, usize>,
    /// The gaps in this picture of the cluster.
    #[serde(skip)]
    pub(super) unchecked: Vec<String>,
    /// The builds that the registries have for the images of `--pull`, and those of the sources in `build`.
    pub(super) fetched: Vec<Build>,
    /// The images that this run has built from source.
    pub(super) built: Vec<BuiltImage>,
    /// The reason why an image could not be built or pushed.
    pub(super) failed_build: Option<String>,
    /// The backups of the services that are restored, are new or can have been reset, by the name of the service.
    pub(super) backups: BTreeMap<String, Vec<Snapshot>>,
    /// For the same services, the last backup that their node remembers.
    #[serde(default)]
    last_makers: BTreeMap<String, String>,
    /// The reason why the storage could not be searched for the backups of a service.
    #[serde(default)]
    pub(super) unreadable_backups: BTreeMap<String, String>,
    /// Set if the nodes are copies that leave their cluster. It has the machines of that cluster that answer.
    #[serde(default)]
    pub(super) left_cluster: Option<Vec<Ipv4Addr>>,
    /// For an undo, the folders that the last restore has set aside, by the name of the service.
    #[serde(default)]
    pub(super) set_aside: BTreeMap<String, Vec<FolderSetAside>>,
    /// The spans in the storage of each database that returns to a time.
    #[serde(default)]
    pub(super) spans: BTreeMap<String, Vec<ArchiveSpan>>,
    /// True if a node leaves the load balancers of AWS while its services stop.
    pub(super) leaves_aws_balancers: bool,
    /// True for the nodes of a trial, whose data is disposable.
    #[serde(default)]
    pub(super) is_trial: bool,
    /// True if the user's checkout lacks the commit of the last deployment.
    pub(super) is_behind: bool,
    /// True if no node was asked.
    pub(super) is_assumed: bool,
    recorded: Recorded,
}

/// A complete copy from a move that has not finished. The newest one sorts first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct UnfinishedCopy<'a> {
    id: Reverse<&'a str>,
    folder: Folder,
}

impl Survey {
    /// Reads the answers of the topology's nodes, and those of the recorded machines that the topology lacks.
    fn new(topology: &Topology, mut machines: Vec<Machine>, former_machines: Vec<Machine>) -> Self {
        let mut recorded = Recorded::read(topology, &machines);
        machines.extend(former_machines);
        identity::follow_addresses(&mut machines);
        recorded.forget_data_at_former_addresses(&machines);
        let mut survey = Self { history: newest_history(&machines), machines, recorded, ..Self::default() };
        survey.down = survey.find_down(topology);
        survey
    }

    pub(super) fn of(&self, node: NodeId) -> &Machine {
        &self.machines[node.position()]
    }

    /// Returns the machines of the topology that the deployment may change.
    pub(super) fn members(&self) -> impl Iterator<Item = (NodeId, &Machine)> {
        self.machines
            .iter()
            .filter(|machine| !machine.is_skipped && !machine.leaves())
            .filter_map(|machine| Some((machine.node?, machine)))
    }

    /// Returns a machine that can send a build to the others.
    pub(super) fn holder_of(&self, build: &str) -> Option<&Host> {
        let mut able = self.machines.iter().filter(|machine| can_be_asked(machine));
        let holder = able.find(|machine| machine.state.has_build(build))?;
        Some(&holder.host)
    }

    /// Returns the choice of a service's restore that has not finished, if it is recorded.
    pub(super) fn unfinished_choice(&self, service: &str) -> Option<Choice> {
        unfinished::choices(&self.machines, &self.history, service).into_iter().next()
    }

    /// True if no node was ever healthy.
    pub(super) fn is_new(&self) -> bool {
        !self.machines.iter().any(|machine| machine.state.was_healthy)
    }

    /// True if the cluster had a node at this machine's address.
    pub(super) fn is_recorded(&self, machine: &Machine) -> bool {
        self.recorded.has_node_at(machine.host.address)
    }

    /// True if the records say that a service has stored data in this folder of a machine.
    pub(super) fn had_data(&self, address: Ipv4Addr, path: &str) -> bool {
        let mut filled =
            self.recorded.data_at(address).filter(|place| !self.history.unfilled.contains(*place));
        if !filled.any(|(_, _, recorded_path)| recorded_path == path) {
            return false;
        }
        // Only installed nodes report the history.
        self.is_assumed || self.machines.iter().any(|machine| machine.state.installed)
    }

    /// Returns the folders with data, the most certain ones first: those in use or taken over by a move, the
    /// unused ones, the copies of unfinished moves from the newest on, and those that only a record names.
    pub(super) fn stored(&self, topology: &Topology) -> Vec<Folder> {
        let mut used = Vec::new();
        let mut unused = Vec::new();
        let mut copies = Vec::new();
        for machine in &self.machines {
            for claim in &machine.state.data {
                let folder = Folder::new(&machine.host.name, &claim.service, &claim.path);
                if claim.usage == Usage::Used {
                    used.push(folder);
                    continue;
                }
                match machine.state.copy(CopyState::Complete, &claim.path) {
                    Some(id) if self.is_given_up(&folder, id) => used.push(folder),
                    Some(id) => copies.push(UnfinishedCopy { id: Reverse(id), folder }),
                    None => unused.push(folder),
                }
            }
        }
        copies.sort();
        unused.extend(copies.into_iter().map(|copy| copy.folder));
        unused.extend(self.recorded.unreported_folders(&self.machines));
        let wanted = folders(topology);
        used.extend(unused.into_iter().filter(|folder| !wanted.contains(folder)));
        used
    }

    /// Returns `cluster.json` for the end of a deployment, or for the time until then, when it has both
    /// versions.
    pub(super) fn cluster_record(&self, topology: &Topology, is_complete: bool) -> ClusterRecord {
        let mut data = folders(topology);
        if !is_complete {
            data.extend(self.stored(topology));
        }
        let mut record = ClusterRecord { data: recorded::lines(&data), ..ClusterRecord::default() };
        for machine in &self.machines {
            if is_complete && machine.leaves() {
                continue;
            }
            let host = &machine.host;
            record.nodes.insert(host.name.clone(), host.address);
            if host.destination != host.address.to_string() {
                record.ssh.insert(host.address, host.destination.clone());
            }
        }
        record
    }

    /// True if the old node has given up its folder for the copy with this id.
    fn is_given_up(&self, folder: &Folder, id: &str) -> bool {
        let gave_up = |state: &NodeState| {
            state.copy(CopyState::Stale, &folder.path) == Some(id)
                && !state.claims(&folder.service, &folder.path)
        };
        !id.is_empty() && self.machines.iter().any(|machine| gave_up(&machine.state))
    }

    /// Returns the services that were down when the nodes answered.
    fn find_down(&self, topology: &Topology) -> Vec<Down> {
        let mut down = Vec::new();
        for node in topology.node_ids() {
            down.extend(self.find_down_on(topology, node));
        }
        down
    }

    fn find_down_on(&self, topology: &Topology, node: NodeId) -> Vec<Down> {
        let machine = self.of(node);
        let is_recorded = self.is_recorded(machine);
        if machine.problem.is_some() {
            return down_on(topology, node, None, is_recorded);
        }
        let report = HealthReport {
            installed: machine.state.installed,
            health: machine.state.health.clone(),
            kubernetes: machine.state.kubernetes.clone(),
        };
        down_on(topology, node, Some(&report), is_recorded)
    }
}

/// Returns the folders in which the services of a topology store data.
pub(super) fn folders(topology: &Topology) -> BTreeSet<Folder> {
    let mut folders = BTreeSet::new();
    for id in topology.service_ids() {
        let service = &topology[id];
        for path in stored_data(topology, id) {
            for node in &service.placement {
                folders.insert(Folder::new(topology[*node].name.as_str(), service.name.as_str(), path));
            }
        }
    }
    folders
}

const fn can_be_asked(machine: &Machine) -> bool {
    !machine.is_skipped && machine.problem.is_none()
}

/// Returns the machines behind the answers of a topology's nodes, and a text for each other cluster among them.
pub(super) fn identify(topology: &Topology, answers: Vec<Answer>) -> (Vec<Machine>, Vec<String>) {
    let mut machines = Vec::new();
    for (node, (host, answer)) in topology.node_ids().zip(answers) {
        machines.push(Machine::new(host, Some(node), answer.map(Into::into)));
    }
    machine::migrate_records(&mut machines);
    identity::compare_with_file(topology, None, &mut machines);
    identity::compare_ids(&mut machines, None);
    let obstacles = identity::other_clusters(&machines, &Options::default());
    (machines, obstacles.into_iter().map(|obstacle| obstacle.reason).collect())
}
