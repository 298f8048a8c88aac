//! The requests that run jobs and one-off commands, and the test of the alerts.

use serde::{Deserialize, Serialize};

use super::{Form, Invocation, NodeRequest, Prerequisite, Remarks};
use crate::remote::Bundle;

/// An installed job and its last run.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "kebab-case")]
#[allow(clippy::struct_excessive_bools, reason = "the facts are independent")]
pub(crate) struct JobState {
    pub(crate) name: String,
    /// Empty for a host command.
    pub(crate) image: String,
    pub(crate) running: bool,
    pub(crate) started: Option<String>,
    /// `None` if the run has not ended, or was interrupted.
    pub(crate) exit_code: Option<u16>,
    /// True if the run was of another version than the installed one.
    pub(crate) other_version: bool,
    /// True if the run was stopped at its time limit.
    pub(crate) timed_out: bool,
    /// True if its timer is stopped for a copy of data.
    pub(crate) paused: bool,
}

/// The reply of a request that runs a program for the user.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct ProgramOutput {
    /// Its last lines, without the values of secrets.
    pub(crate) output: String,
    pub(crate) notes: Vec<String>,
}

/// Waits until the node's servers of a job accept connections.
#[derive(Debug)]
pub(crate) struct AwaitServers {
    pub(crate) job: String,
}

impl NodeRequest for AwaitServers {
    type Reply = Remarks;

    fn invocation(&self) -> Invocation<'_> {
        Invocation::locked(&["--await-servers", &self.job])
    }
}

/// Installs a job of the new files, and runs it.
#[derive(Debug)]
pub(crate) struct RunNewJob {
    pub(crate) job: String,
    pub(crate) succeeded_jobs: Vec<String>,
}

impl NodeRequest for RunNewJob {
    type Reply = ProgramOutput;

    fn invocation(&self) -> Invocation<'_> {
        let mut invocation = Invocation::locked(&["--job", &self.job]);
        invocation.prerequisite = Prerequisite::DatabaseUsers;
        invocation.repeat("--succeeded", &self.succeeded_jobs);
        invocation
    }
}

/// Runs a job as it is installed. It takes no lock.
#[derive(Debug)]
pub(crate) struct RunInstalledJob {
    pub(crate) bundle: Bundle,
    pub(crate) job: String,
}

impl NodeRequest for RunInstalledJob {
    type Reply = ProgramOutput;

    fn invocation(&self) -> Invocation<'_> {
        Invocation::new(Form::Visit { bundle: &self.bundle, has_time_limit: false }, &["--run", &self.job])
    }
}

/// Reads the installed compose file that has a container or job. It takes no lock.
#[derive(Debug)]
pub(crate) struct ReadComposeFile {
    pub(crate) bundle: Bundle,
    pub(crate) name: String,
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct InstalledComposeFile {
    #[serde(rename = "compose-file")]
    pub(crate) text: String,
}

impl NodeRequest for ReadComposeFile {
    type Reply = InstalledComposeFile;

    fn invocation(&self) -> Invocation<'_> {
        let form = Form::Visit { bundle: &self.bundle, has_time_limit: true };
        Invocation::new(form, &["--compose-file", &self.name])
    }
}

/// Prepares a new container of a container or job, with the definition in the bundle. It takes no lock.
#[derive(Debug)]
pub(crate) struct PrepareOneOff {
    pub(crate) bundle: Bundle,
    pub(crate) name: String,
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct PreparedOneOff {
    /// The path of a script that works once. Its arguments are `terminal` or `pipe`, and the command.
    #[serde(rename = "one-off-script")]
    pub(crate) script: String,
    /// The name of the image, and the start of its id.
    #[serde(rename = "one-off-image")]
    pub(crate) image: String,
    pub(crate) notes: Vec<String>,
}

impl NodeRequest for PrepareOneOff {
    type Reply = PreparedOneOff;

    fn invocation(&self) -> Invocation<'_> {
        let form = Form::Visit { bundle: &self.bundle, has_time_limit: true };
        Invocation::new(form, &["--one-off", &self.name])
    }
}

/// Sends a test message from an installed reporter. It takes no lock.
#[derive(Debug)]
pub(crate) struct TestAlert {
    pub(crate) bundle: Bundle,
}

impl NodeRequest for TestAlert {
    type Reply = ProgramOutput;

    fn invocation(&self) -> Invocation<'_> {
        Invocation::new(Form::Visit { bundle: &self.bundle, has_time_limit: true }, &["--test-alert"])
    }
}
