//! The progress of a deployment, for the program that shows it.

use std::time::Duration;

use super::{Plan, Report, State, Task};

/// A piece of news from a running operation. Events can come from several threads.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub enum Event<'a> {
    /// The nodes have answered, and this is the plan. No step has started.
    Planned(&'a Plan),
    /// A task has succeeded or failed.
    Finished(&'a Task),
    /// A remark on a step. The report has it too.
    Note(&'a str),
    /// A wait or a minor failure outside the steps.
    Notice(&'a str),
    /// A node says what it waits for, and how to end that.
    Waiting(&'a str),
    /// A task has been silent for some seconds. This repeats every half minute.
    Slow(&'a str),
    /// The work that has run longest, four times a second. It is empty when work has ended.
    Working(&'a str),
    /// The deployment has failed, and its rollback starts.
    RollingBack(&'a Report),
    /// All running work in the order of the nodes' names, four times a second and when some work ends.
    /// A program shows either this, or `Waiting`, `Slow` and `Working`.
    Activities(&'a [Activity]),
    /// Docker starts to build or push an image. Each line of its output follows as a `Notice` that starts with two spaces.
    DockerStarted,
    /// That build or push has succeeded or failed.
    DockerEnded(State),
}

/// The present work of a node, or a build.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Activity {
    /// The name of the node, `(local)` for a build, or `the load balancers`.
    pub node: String,
    /// The work, for people, such as `waiting for the job migrate`.
    pub description: String,
    /// The time since the start of the task.
    pub elapsed: Duration,
    /// The time since the description last changed.
    pub unchanged_for: Duration,
    /// True if the node has announced a wait, or the description has not changed for some seconds.
    pub is_slow: bool,
    /// A sentence with the command that ends this work, if Ctrl-C does not.
    pub remedy: Option<String>,
}

pub(in crate::deploy) type Listener = dyn Fn(Event<'_>) + Send + Sync;
