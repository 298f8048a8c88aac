//! The reasons why a request does not succeed.

use itertools::Itertools as _;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::decode;
use super::lock::Lock;
use crate::remote::Output;

/// The reason why a request did not succeed.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Problem {
    Unreachable(String),
    Failed(Box<Failure>),
}

/// The end of a script that has run, and has not succeeded.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
pub(crate) struct Failure {
    /// Its standard error.
    pub(crate) message: String,
    /// The message with which the installer has given up. `None` if something else has ended it.
    pub(crate) error: Option<String>,
    /// The lock, if another deployment holds it.
    pub(crate) lock: Option<Lock>,
    /// The ids of the guards that have refused the request, as `--accept` takes them.
    pub(crate) refusals: Vec<String>,
    pub(crate) missing_secrets: Vec<String>,
    /// The facts that the node has reported before it failed.
    #[serde(skip)]
    pub(crate) result: Value,
}

impl Problem {
    pub(crate) fn failed(message: impl Into<String>) -> Self {
        Self::Failed(Box::new(Failure { message: message.into(), ..Failure::default() }))
    }

    pub(super) fn unreadable(error: &serde_json::Error) -> Self {
        Self::failed(format!(
            "its answer cannot be read: {error}. If /var/lib/rancher-gen/cluster.json was edited there, remove it"
        ))
    }

    /// Returns `None` if the node did not answer.
    pub(crate) fn failure(&self) -> Option<&Failure> {
        match self {
            Self::Unreachable(_) => None,
            Self::Failed(failure) => Some(failure),
        }
    }

    /// Returns the lock of another deployment, if that is the reason.
    pub(crate) fn lock(&self) -> Option<&Lock> {
        self.failure()?.lock.as_ref()
    }

    /// True if the installer has run, and has given up by itself.
    pub(crate) fn is_of_installer(&self) -> bool {
        self.failure().is_some_and(|failure| failure.error.is_some())
    }

    /// Returns the part of a reply that the node has reported before it failed.
    pub(crate) fn partial_reply<T: DeserializeOwned + Default>(&self) -> T {
        match self.failure() {
            Some(failure) => decode(failure.result.clone()).unwrap_or_default(),
            None => T::default(),
        }
    }

    /// Describes the problem of a node. Further lines are indented.
    pub(crate) fn of(&self, node: &str) -> String {
        match self {
            Self::Unreachable(reason) => format!("{node} does not answer: {reason}"),
            Self::Failed(failure) => format!("{node}: {}", failure.message.replace('\n', "\n  ")),
        }
    }
}

/// Returns the `result` line of a script that has succeeded.
pub(in crate::remote) fn read_result(output: &Output) -> Result<Value, Problem> {
    let mut lines = output.stderr.lines().map(|line| line.trim_prefix("install.sh: "));
    let message = lines.join("\n");
    // A background process announces a long wait. If the wait ends just then, its line can follow the result.
    let last_line =
        output.stdout.lines().rfind(|line| !line.starts_with("  waiting for ")).unwrap_or_default();
    let Some(json) = last_line.strip_prefix("result ") else {
        return Err(Problem::failed(if message.is_empty() {
            "install.sh ended without a result"
        } else {
            &message
        }));
    };
    let result: Value = serde_json::from_str(json).map_err(|error| Problem::unreadable(&error))?;
    if output.succeeded {
        return Ok(result);
    }
    let failure: Failure = decode(result.clone())?;
    Err(Problem::Failed(Box::new(Failure { message, result, ..failure })))
}

#[cfg(test)]
mod tests {
    use super::{Output, read_result};

    #[test]
    fn only_a_late_announcement_of_a_wait_may_follow_the_result() {
        for (stdout, has_result) in [
            ("result {}\n", true),
            ("result {}\n  waiting for `docker pull a`. Ctrl-C ends the wait\n", true),
            ("result {}\nthe rest of a job's output\n", false),
            ("  waiting for `docker pull a`. Ctrl-C ends the wait\n", false),
        ] {
            let output = Output { succeeded: true, stdout: stdout.to_owned(), stderr: String::new() };
            assert_eq!(read_result(&output).is_ok(), has_result, "{stdout}");
        }
    }
}
