//! The requests for the state of a node. None of them changes a service.

use serde::{Deserialize, Serialize};

use super::changes::PendingChanges;
use super::kubernetes::Member;
use super::state::{Health, NodeState};
use super::{Form, Invocation, NodeRequest, Prerequisite};
use crate::remote::Bundle;

/// Asks for the state. It takes no lock, and leaves no files.
#[derive(Debug)]
pub(crate) struct Status {
    pub(crate) bundle: Bundle,
}

impl NodeRequest for Status {
    type Reply = NodeState;

    fn invocation(&self) -> Invocation<'_> {
        let form = Form::Visit { bundle: &self.bundle, has_time_limit: true };
        Invocation { is_prompt: true, ..Invocation::new(form, &["--status"]) }
    }
}

/// Like `Status`, for only the machine, the history and the recorded versions.
#[derive(Debug)]
pub(crate) struct ReadRecords {
    pub(crate) bundle: Bundle,
}

impl NodeRequest for ReadRecords {
    type Reply = NodeState;

    fn invocation(&self) -> Invocation<'_> {
        Invocation::new(Form::Visit { bundle: &self.bundle, has_time_limit: true }, &["--records"])
    }
}

/// Asks for the state, and takes the lock of a node that has left the topology or has rebooted.
#[derive(Debug)]
pub(crate) struct TakeLock {
    pub(crate) bundle: Bundle,
}

impl NodeRequest for TakeLock {
    type Reply = NodeState;

    fn invocation(&self) -> Invocation<'_> {
        Invocation::new(Form::Opening(&self.bundle), &["--status"])
    }
}

/// Asks for the state, and for the changes that new files would cause. A deployment takes the lock with it.
#[derive(Debug)]
pub(crate) struct Inspect {
    pub(crate) bundle: Bundle,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Inspection {
    #[serde(flatten)]
    pub(crate) state: NodeState,
    #[serde(flatten)]
    pub(crate) pending: PendingChanges,
}

impl From<NodeState> for Inspection {
    /// A node that gets no new files has no pending changes.
    fn from(state: NodeState) -> Self {
        Self { state, pending: PendingChanges::default() }
    }
}

impl NodeRequest for Inspect {
    type Reply = Inspection;

    fn invocation(&self) -> Invocation<'_> {
        Invocation {
            prerequisite: Prerequisite::Secrets,
            ..Invocation::new(Form::Opening(&self.bundle), &["--inspect"])
        }
    }
}

/// Asks for the health. A service that fails gets some seconds to recover.
#[derive(Debug)]
pub(crate) struct CheckHealth;

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct HealthReport {
    pub(crate) installed: bool,
    pub(crate) health: Health,
    pub(crate) kubernetes: Member,
}

impl From<NodeState> for HealthReport {
    fn from(state: NodeState) -> Self {
        Self { installed: state.installed, health: state.health, kubernetes: state.kubernetes }
    }
}

impl NodeRequest for CheckHealth {
    type Reply = HealthReport;

    fn invocation(&self) -> Invocation<'_> {
        Invocation::new(Form::Report, &["--health"])
    }
}

/// Requests sites through the node's own proxy.
#[derive(Debug)]
pub(crate) struct VisitSites {
    /// The files for a command without a lock. A deployment has its files on the node.
    pub(crate) bundle: Option<Bundle>,
    /// The address, the port, the scheme, the host and the path of each request, with spaces between them.
    pub(crate) requests: Vec<String>,
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
pub(crate) struct VisitedSites {
    /// For each request, the status of HTTP, `none` without an answer, `unchecked` without OpenSSL, or `elsewhere` if
    /// another node has the virtual address.
    pub(crate) site_statuses: Vec<String>,
}

impl NodeRequest for VisitSites {
    type Reply = VisitedSites;

    fn invocation(&self) -> Invocation<'_> {
        let form =
            self.bundle.as_ref().map_or(Form::Report, |bundle| Form::Visit { bundle, has_time_limit: true });
        Invocation::new(form, &["--visit", &self.requests.join("\n")])
    }
}

/// Tries the connections to other nodes.
#[derive(Debug)]
pub(crate) struct Probe;

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct ProbeReport {
    /// The lines about connections that differ from the topology.
    pub(crate) differences: Vec<String>,
}

impl NodeRequest for Probe {
    type Reply = ProbeReport;

    fn invocation(&self) -> Invocation<'_> {
        Invocation::new(Form::Probe, &[])
    }
}
