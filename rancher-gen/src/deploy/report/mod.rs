//! The values that a caller gets: the plan with its tasks, the events and the report. Nothing here decides or runs anything.

mod backup;
mod certificate;
mod event;
mod plan;
mod task;

use schemars::JsonSchema;
use serde::Serialize;

pub use backup::Backup;
pub(super) use backup::time_in_words;
pub use certificate::Certificate;
pub(super) use event::Listener;
pub use event::{Activity, Event};
pub use plan::{Interruption, Plan};
pub use task::{State, Task};

/// The result of a deployment or a rollback, and their JSON.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
#[allow(clippy::struct_excessive_bools, reason = "the facts are independent")]
pub struct Report {
    /// The way in which it ended.
    pub result: End,
    /// True if every state between two steps was checked, and no service is interrupted.
    pub stays_available: bool,
    /// The plan, with the results of its tasks and the notes of its steps.
    #[serde(flatten)]
    pub plan: Plan,
    /// The reasons for `refused` or `failed`.
    pub errors: Vec<String>,
    /// The certificates that the proxies order, after the last step.
    pub certificates: Vec<Certificate>,
    /// True if all steps have succeeded, and the failure is one of the certificates.
    #[serde(skip)]
    pub lacks_certificates: bool,
    /// True if all steps have succeeded, and the bucket on AWS has not stored the result.
    #[serde(skip)]
    pub lacks_record: bool,
    /// The images that no kept version needs any more.
    pub removed_images: Vec<String>,
    /// The number of nodes that took part.
    pub nodes: usize,
    /// After a failure, the migrations, moves and secrets that a rollback does not undo.
    pub lasting: Vec<String>,
    /// The rollback after a failure, if the options ask for one and there was something to restore. It has the same keys.
    #[schemars(with = "Option<serde_json::Map<String, serde_json::Value>>")]
    pub rollback: Option<Box<Report>>,
    /// The nodes that this rollback has left out, because they did not answer. They can have the version that failed.
    pub not_restored: Vec<String>,
    /// True if a failure has changed nodes, and a rollback could install an earlier version.
    #[serde(skip)]
    pub can_roll_back: bool,
}

/// The end of a deployment.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum End {
    /// The nodes run the version already, and are healthy.
    Unchanged,
    /// A dry run found steps, and no obstacle.
    Planned,
    /// All steps succeeded, and all services are healthy.
    Done,
    /// An obstacle or the user kept the steps from starting.
    Refused,
    /// A step, the last check or the order of a missing certificate failed.
    Failed,
}

impl Report {
    /// True unless it was refused or has failed. A rollback after a failure does not change this.
    #[must_use]
    pub const fn is_success(&self) -> bool {
        !matches!(self.result, End::Refused | End::Failed)
    }
}
