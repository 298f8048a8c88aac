//! The steps as people and programs read them.

use rancher_topology::rollout::ServiceChange;
use schemars::JsonSchema;
use serde::Serialize;

/// A part of a step on one node.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct Task {
    /// The number of the step, from 1. The nodes of a step work at the same time, each on its tasks in their order.
    /// Only certificates are ordered by one node after another.
    pub step: usize,
    /// The name of the node, or `(local)` for the machine that runs the deployment.
    pub node: String,
    /// `build`, `ship`, `pull`, `close-sites`, `open-firewall`, `mesh`, `members`, `move-data`, `stand-in`, `drain`, `install`, `run-job`, `restart`,
    /// `reboot`, `restore`, `start-copy`, `uninstall`, `open-sites`, `restrict-logins`, `change-passwords`, `kubernetes` or `order-certificates`.
    pub action: &'static str,
    /// Its effects, for people.
    pub description: String,
    pub(in crate::deploy) services: Vec<ServiceChange>,
    /// Its result so far.
    pub state: State,
    /// The time that it took.
    pub seconds: Option<f64>,
}

/// The result of a task.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum State {
    /// It has not ended.
    Planned,
    /// It has succeeded.
    Done,
    /// It has failed.
    Failed,
}

impl Task {
    /// The task gets its number when the planner appends its step.
    pub(in crate::deploy) fn new(node: &str, action: &'static str, description: impl Into<String>) -> Self {
        Self {
            step: 0,
            node: node.to_owned(),
            action,
            description: description.into(),
            services: Vec::new(),
            state: State::Planned,
            seconds: None,
        }
    }

    pub(in crate::deploy) fn with_services(self, services: &[ServiceChange]) -> Self {
        Self { services: services.to_vec(), ..self }
    }

    pub(in crate::deploy) fn finish(&mut self, state: State, seconds: f64) {
        self.state = state;
        self.seconds = Some((seconds * 10.0).round() / 10.0);
    }
}
