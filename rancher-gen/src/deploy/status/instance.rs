//! The status of one container, host process or job.

use schemars::JsonSchema;
use serde::Serialize;

use crate::remote::protocol::backups::BackupAges;
use crate::remote::protocol::jobs::JobState;

/// A container, a host process or a job on a node.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "Row")]
#[non_exhaustive]
pub struct InstanceStatus {
    /// The name of the container, the process or the job.
    pub name: String,
    /// The name of its node.
    pub node: String,
    /// Its role, as the leader or the majority of its cluster sees it.
    pub role: Option<crate::remote::protocol::members::MemberRole>,
    /// The bytes of the leader's log that a replica has not replayed yet.
    pub lag_bytes: Option<u64>,
    /// The image that runs.
    pub image: Option<String>,
    /// The start of the id of its build, if the image is built from source.
    pub build: Option<String>,
    /// The Git commit of that build, followed by `-dirty` if its files differed from it.
    pub commit: Option<String>,
    /// The image in the topology file, if it is another one.
    pub image_in_file: Option<String>,
    /// The start time of the container, or of the last run of the job, in UTC.
    pub started: Option<String>,
    /// The reason why it is not healthy.
    pub problem: Option<String>,
    /// The number of restarts after a crash since its start, if the last one is less than a day ago.
    pub restarts: Option<u64>,
    /// The day on which its certificate expires.
    pub certificate_expires: Option<String>,
    /// The ages of its backups.
    pub backups: Option<BackupAges>,
    /// For a job, the result of its last run: `none`, `running`, `succeeded`, `failed` or `interrupted`.
    #[schemars(with = "Option<String>")]
    pub last_run: Option<JobResult>,
    /// The exit code of that run.
    pub exit_code: Option<u16>,
}

/// The result of the last run of a job.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum JobResult {
    /// The job has not run yet.
    #[serde(rename = "none")]
    NotRun,
    /// The run has not ended.
    Running,
    /// It has ended with the exit code 0.
    Succeeded,
    /// It has ended with another exit code.
    Failed,
    /// It has ended without an exit code.
    Interrupted,
}

impl JobResult {
    pub(super) const fn of(job: &JobState) -> Self {
        match job {
            JobState { running: true, .. } => Self::Running,
            JobState { started: None, .. } => Self::NotRun,
            JobState { exit_code: Some(0), .. } => Self::Succeeded,
            JobState { exit_code: Some(_), .. } => Self::Failed,
            JobState { exit_code: None, .. } => Self::Interrupted,
        }
    }
}

/// A container, a host process or a job that its node has not reported.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[schemars(rename = "Unreported")]
#[non_exhaustive]
pub struct UnreportedInstance {
    /// The name of the container, the process or the job.
    pub name: String,
    /// The name of its node.
    pub node: String,
    /// `unknown`, or `missing` if the node has nothing installed.
    #[schemars(with = "String")]
    pub state: Absence,
}

/// The reason why a node has not reported an instance.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Absence {
    /// The node does not answer, or its installer has failed.
    Unknown,
    /// The node has nothing installed.
    Missing,
}
