//! The state of the running cluster, for `serve --live`.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools as _;
use rancher_topology::Topology;
use rancher_topology::topology::InstanceId;

use super::rows::Subject;

/// The latest answers of the nodes.
#[derive(Debug, Default, Clone, PartialEq, Eq)]
pub(crate) struct Live {
    /// By the names of the container and the node. The state of any other instance is unknown.
    pub instances: BTreeMap<(String, String), Health>,
    /// Problems that concern a whole node or the connection.
    pub problems: Vec<String>,
}

/// The state of one container, host process or job.
#[derive(Debug, Default, Clone, PartialEq, Eq)]
pub(crate) struct Health {
    /// `None` for a job that has not ended.
    pub is_healthy: Option<bool>,
    /// The text of `status`.
    pub state: String,
    pub version: Option<String>,
}

/// The state of several instances.
#[derive(Default)]
pub(super) struct Tally<'l> {
    pub(super) all: usize,
    pub(super) healthy: usize,
    pub(super) unhealthy: usize,
    pub(super) versions: BTreeSet<&'l str>,
}

impl Live {
    /// Returns the instances of a row with their states.
    pub(super) fn of(&self, topology: &Topology, subject: Subject) -> Vec<(InstanceId, Option<&Health>)> {
        let instances = subject.services(topology).into_iter().flat_map(|id| topology.instances_of(id));
        instances.map(|id| (id, self.health(topology, id))).collect()
    }

    pub(super) fn health(&self, topology: &Topology, id: InstanceId) -> Option<&Health> {
        self.instances
            .get(&(topology.container_name(id).to_string(), topology[topology[id].node].name.to_string()))
    }
}

impl<'l> Tally<'l> {
    pub(super) fn add(&mut self, health: Option<&'l Health>) {
        self.all += 1;
        let Some(health) = health else { return };
        self.healthy += usize::from(health.is_healthy == Some(true));
        self.unhealthy += usize::from(health.is_healthy == Some(false));
        self.versions.extend(health.version.as_deref());
    }

    /// Returns the name of the mark.
    pub(super) const fn state(&self) -> &'static str {
        match self {
            Self { unhealthy: 1.., .. } => "unhealthy",
            _ if self.healthy == self.all => "healthy",
            _ => "unknown",
        }
    }

    pub(super) fn version(&self) -> String {
        match self.versions.len() {
            0..=2 => self.versions.iter().copied().join(", "),
            count => format!("{count} versions"),
        }
    }
}
