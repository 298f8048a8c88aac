//! A machine and its answer.

use std::collections::HashMap;
use std::net::Ipv4Addr;

use rancher_topology::Topology;
use rancher_topology::topology::NodeId;
use serde::{Deserialize, Serialize};

use crate::deploy::history::{DeploymentResult, History, Record};
use crate::remote::protocol::changes::PendingChanges;
use crate::remote::protocol::failure::Problem;
use crate::remote::protocol::reports::Inspection;
use crate::remote::protocol::state::NodeState;
use crate::remote::{Bundle, Host};

#[derive(Clone, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(in crate::deploy) struct Machine {
    pub(in crate::deploy) host: Host,
    /// `None` if the machine has left the topology.
    #[serde(skip)]
    pub(in crate::deploy) node: Option<NodeId>,
    pub(in crate::deploy) is_skipped: bool,
    /// True if the user removes it, although the topology has it.
    pub(in crate::deploy) is_removed: bool,
    pub(in crate::deploy) problem: Option<Problem>,
    /// It is empty as far as `problem` kept the machine from answering.
    pub(in crate::deploy) state: NodeState,
    /// It is empty for a machine that gets no new files, because it is skipped or has left the topology.
    pub(in crate::deploy) pending: PendingChanges,
    /// The containers whose new definition, or the new value of a secret, makes Compose create them again.
    pub(in crate::deploy) recreated: Recreated,
    /// The version that it runs, if `deploy` has installed it.
    pub(in crate::deploy) record: Option<Record>,
    pub(in crate::deploy) history: History,
    /// Set if it is not the machine that the topology means.
    pub(in crate::deploy) mismatch: Option<Mismatch>,
    /// The files that it was asked with. It needs them again after a reboot.
    #[serde(skip)]
    pub(in crate::deploy) bundle: Bundle,
}

/// The names of containers. The survey finds them, because that needs the rendered files and the `source` files.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(in crate::deploy) struct Recreated {
    pub(in crate::deploy) for_definition: Vec<String>,
    pub(in crate::deploy) for_secret: Vec<String>,
}

/// The reason why an installed machine cannot be taken for a node of the topology.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(in crate::deploy) enum Mismatch {
    /// It belongs to the cluster with this other name.
    Name(String),
    /// Its cluster has another id than that of the other nodes.
    Id,
    /// Its cluster has other machines and mostly other images than the topology.
    Services,
    /// It is a copy of the machine with this address.
    Copy(Ipv4Addr),
}

impl Machine {
    /// Returns true if an instance of a service is healthy here.
    pub(in crate::deploy) fn runs_service(&self, topology: &Topology, service: &str) -> bool {
        self.state.health.healthy().any(|name| topology.service_name_of(self.node, name) == service)
    }

    pub(in crate::deploy) fn new(
        mut host: Host,
        node: Option<NodeId>,
        answer: Result<Inspection, Problem>,
    ) -> Self {
        let (Inspection { mut state, pending }, problem) = match answer {
            Ok(inspection) => (inspection, None),
            Err(problem) => (problem.partial_reply(), Some(problem)),
        };
        state.data.sort();
        if node.is_none() {
            host.mesh_address = state.mesh_address;
        }
        // A record that cannot be read is as good as none.
        let record = state.record.take().and_then(|json| serde_json::from_str(&json).ok());
        let history = state.history.take().map(|json| History::read(&json, host.environment.as_deref()));
        Self {
            host,
            node,
            is_skipped: false,
            is_removed: false,
            problem,
            state,
            pending,
            recreated: Recreated::default(),
            record,
            history: history.unwrap_or_default(),
            mismatch: None,
            bundle: Bundle::default(),
        }
    }

    /// Returns the versions that this machine has recorded.
    pub(in crate::deploy) fn records(&self) -> impl Iterator<Item = &Record> {
        self.record.iter().chain(self.history.healthy())
    }

    /// True if its record has the same files.
    pub(in crate::deploy) fn runs(&self, version: &Record) -> bool {
        self.record.as_ref().is_some_and(|record| record.is_same(version))
    }

    /// Returns the number of the last deployment that the cluster completed without this machine.
    pub(in crate::deploy) fn joined_after(&self, of_cluster: &History) -> Option<u64> {
        let last_known = match self.history.deployments.first() {
            Some(last) if self.history.machine == self.state.machine => last.number,
            _ => 0,
        };
        let mut missed = of_cluster.deployments.iter().filter(|deployment| deployment.number > last_known);
        let completed = missed.find(|deployment| deployment.result == DeploymentResult::Done);
        completed.map(|deployment| deployment.number).or(self.history.joined_after)
    }

    /// Returns the address with which it was installed, if that is another one.
    pub(in crate::deploy) fn former_address(&self) -> Option<Ipv4Addr> {
        self.state.installed_address.filter(|address| *address != self.host.address)
    }

    /// True if the machine is no node after the deployment.
    pub(in crate::deploy) const fn leaves(&self) -> bool {
        self.node.is_none() || self.is_removed
    }

    /// True if the deployment holds the lock of this machine, or may hold it.
    pub(in crate::deploy) fn takes_part(&self) -> bool {
        !self.is_skipped && !matches!(self.problem, Some(Problem::Unreachable(_)))
    }
}

/// Converts the versions that the machines have recorded to the present format.
pub(super) fn migrate_records(machines: &mut [Machine]) {
    let mut known = HashMap::new();
    for Machine { host, record, history, .. } in machines {
        for record in record.iter_mut().chain(&mut history.versions).chain(&mut history.others) {
            record.migrate(host.environment.as_deref(), &mut known);
        }
    }
}

/// Returns the newest history that a machine has.
pub(in crate::deploy) fn newest_history(machines: &[Machine]) -> History {
    match machines.iter().max_by_key(|machine| machine.history.serial) {
        Some(newest) => newest.history.clone(),
        None => History::default(),
    }
}
