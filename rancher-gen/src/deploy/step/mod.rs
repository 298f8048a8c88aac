//! The steps of a plan. Each file has one kind of step: its data, its text, its effect on availability and its execution.
//!
//! A step never decides whether it is needed, or where it stands: the phases in `plan/` do. It only decides to stop.
//! `move_data`, `stand_in` and `drain` run inside the step of their node, so that one number covers a node's whole turn.

pub(super) mod build;
mod context;
pub(super) mod copy_backup;
pub(super) mod database;
pub(super) mod drain;
pub(super) mod drill;
pub(super) mod erase_secrets;
pub(super) mod gates;
pub(super) mod install;
pub(super) mod kubernetes;
pub(super) mod logins;
pub(super) mod members;
pub(super) mod mesh;
pub(super) mod move_data;
pub(super) mod open_firewall;
pub(super) mod order_certificates;
pub(super) mod passwords;
mod peers;
pub(super) mod pull;
pub(super) mod reboot;
pub(super) mod restart;
pub(super) mod restore;
pub(super) mod rotate_certificates;
pub(super) mod run_job;
mod service_text;
pub(super) mod ship;
pub(super) mod stand_in;
pub(super) mod stop_clients;
pub(super) mod uninstall;

use rancher_topology::Topology;
use rancher_topology::rollout;
use rancher_topology::topology::{NodeId, ServiceId};

use self::move_data::DataMove;
use super::builds::Builds;
use super::report::Task;
use crate::remote::Host;
use crate::remote::protocol::kubernetes::ServerStart;

pub(super) use context::{StepContext, StepResults, at_once};
pub(super) use rollout::{Effect, ServiceChange};

/// The changes of an installation on one node.
pub(super) type Change = rollout::Change<KubernetesPart>;

/// The part of Kubernetes in the change of a node.
#[derive(Debug, Clone, Default)]
pub(super) struct KubernetesPart {
    /// `None` if the node joins, or is a member already.
    pub(super) start: Option<ServerStart>,
    /// The server that drains the node before, and uncordons it afterwards.
    pub(super) drained_by: Option<NodeId>,
}

/// The reasons why a deployment ends early.
pub(super) type Errors = Vec<String>;

pub(super) trait Step: Sync {
    /// Returns its rows of the plan.
    fn tasks(&self, topology: &Topology, builds: &Builds) -> Vec<Task>;

    /// Returns what the check of availability and the records have to know about it.
    fn effects(&self) -> Vec<StepEffect<'_>> {
        Vec::new()
    }

    fn stage(&self) -> Stage {
        Stage::Change
    }

    /// Returns the nodes whose first request can also record the start of the deployment, if this is the first step.
    /// Only a step that leaves all services and their clients alone can do without the records of the other nodes.
    fn carries_records_to(&self) -> Vec<NodeId> {
        Vec::new()
    }

    /// Runs before the first step of its stage.
    fn prepare(&self, _: &StepContext<'_>) -> Result<(), Errors> {
        Ok(())
    }

    /// `number` is its number in the plan.
    fn run(&self, context: &StepContext<'_>, number: usize) -> Result<(), Errors>;

    /// Runs after the failure of any step, also if this one has not started. Returns lines for the user.
    fn give_up(&self, _: &StepContext<'_>) -> Vec<String> {
        Vec::new()
    }
}

/// The part of a run that a step belongs to. The steps of a plan are in this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Stage {
    /// It has run already, because the plan depends on its result.
    BeforePlan,
    /// It brings images and packages, and stops no service. A failure leaves nothing to roll back.
    Download,
    /// The history has the deployment as unfinished meanwhile.
    Change,
    /// The version is healthy and recorded. A failure does not undo that.
    Afterwards,
}

/// A thing that a step does to the cluster.
#[derive(Clone, Copy)]
pub(super) enum StepEffect<'a> {
    /// The firewalls allow the traffic of both versions.
    OpensFirewalls,
    MovesData(&'a DataMove),
    /// Kubernetes moves the pods of a node to the others.
    EvictsPods,
    Installs(&'a Change),
    RunsJob {
        job: ServiceId,
        node: NodeId,
    },
    Restarts {
        node: NodeId,
        services: &'a [ServiceChange],
    },
    /// The change restarts all services of its node.
    Reboots(&'a Change),
    Uninstalls {
        host: &'a Host,
        services: &'a [ServiceChange],
    },
}

impl<'a> StepEffect<'a> {
    pub(super) const fn installation(self) -> Option<&'a Change> {
        if let Self::Installs(change) = self { Some(change) } else { None }
    }

    /// Returns the node of its [`services`](Self::services), unless that leaves the topology.
    pub(super) const fn node(self) -> Option<NodeId> {
        match self {
            Self::Installs(change) | Self::Reboots(change) => Some(change.node),
            Self::Restarts { node, .. } | Self::RunsJob { node, .. } => Some(node),
            Self::Uninstalls { .. } | Self::OpensFirewalls | Self::MovesData(_) | Self::EvictsPods => None,
        }
    }

    /// Returns the containers and processes that it changes on its node.
    pub(super) fn services(self) -> &'a [ServiceChange] {
        match self {
            Self::Installs(change) | Self::Reboots(change) => &change.services,
            Self::Restarts { services, .. } | Self::Uninstalls { services, .. } => services,
            Self::OpensFirewalls | Self::MovesData(_) | Self::EvictsPods | Self::RunsJob { .. } => &[],
        }
    }
}

/// True if any of these changes stops a container or a process.
pub(super) fn stops_any(services: &[ServiceChange]) -> bool {
    services.iter().any(|service| service.effect.stops())
}
