//! Jobs: services that do their work and end.

use super::{InstanceId, Known, NodeId, Service, Topology};
use crate::scalar::{Duration, Schedule};

/// The settings of a service that is a job. It runs on each node of its placement.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Job {
    /// The times at which the job runs. Without them, it runs once for each version.
    pub schedule: Option<Schedule>,
    /// The time after which a run is stopped.
    pub time_limit: Known<Duration>,
    /// With `scale: 1`, the other nodes of its `placement`.
    pub spare_nodes: Vec<NodeId>,
    /// The node that the file gives it, if it runs on a spare node instead.
    pub usual_node: Option<NodeId>,
}

impl Job {
    /// The start of the names of a job's systemd service and timer, before the job's name.
    pub const UNIT_PREFIX: &'static str = "rancher-gen-job@";

    /// The start of the name that a job's container has while it runs.
    ///
    /// The job can replace a service of its name, whose container stays until the job has succeeded.
    pub const CONTAINER_PREFIX: &'static str = "rancher-gen-job-";
}

impl Service {
    /// Returns whether the service is a job, with or without a schedule.
    #[must_use]
    pub const fn is_job(&self) -> bool {
        self.job.is_some()
    }

    /// Returns whether the service is a job that has left the node which the file gives it.
    #[must_use]
    pub const fn is_on_spare_node(&self) -> bool {
        matches!(self.job, Some(Job { usual_node: Some(_), .. }))
    }

    /// Returns whether the service is a job that runs once for each version.
    #[must_use]
    pub const fn runs_once(&self) -> bool {
        matches!(self.job, Some(Job { schedule: None, .. }))
    }
}

impl Topology {
    /// Returns the jobs of a node, each behind the jobs that it waits for.
    #[must_use]
    pub fn jobs_on(&self, node: NodeId) -> Vec<InstanceId> {
        let service = |one: &InstanceId| &self[self[*one].service];
        let mut all: Vec<_> =
            self.instances_on(node).iter().copied().filter(|one| service(one).is_job()).collect();
        all.sort_by_key(|one| service(one).awaits.len());
        all
    }
}
