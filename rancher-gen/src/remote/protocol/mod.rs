//! The requests to `install.sh` on a node. Each request is a type that names its options and its own reply.
//!
//! A node ends each call with a `result` line of JSON, and leaves out the keys without a value. A reply reads only its own
//! keys. Where the node sends a row as a list, the fields of its struct are in the order of the columns.

pub(crate) mod acme;
pub(crate) mod backups;
pub(crate) mod balancer;
pub(crate) mod changes;
pub(crate) mod database;
pub(crate) mod failure;
pub(crate) mod images;
pub(crate) mod installation;
pub(crate) mod jobs;
pub(crate) mod kubernetes;
pub(crate) mod lock;
pub(crate) mod logins;
pub(crate) mod maintenance;
pub(crate) mod members;
pub(crate) mod mesh;
pub(crate) mod moves;
pub(crate) mod passwords;
pub(crate) mod records;
pub(crate) mod reports;
pub(crate) mod state;
#[cfg(test)]
mod tests;

use std::any::Any;
use std::fmt::Debug;
use std::path::Path;
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use self::failure::Problem;
use super::{Bundle, Host};

/// One call of `install.sh`.
pub(crate) trait NodeRequest: Any + Debug + Sync {
    type Reply: DeserializeOwned
    where
        Self: Sized;

    fn invocation(&self) -> Invocation<'_>;
}

impl dyn NodeRequest {
    /// Returns the request if it has this type.
    pub(crate) fn downcast<R: NodeRequest>(&self) -> Option<&R> {
        (self as &dyn Any).downcast_ref()
    }

    pub(crate) fn is<R: NodeRequest>(&self) -> bool {
        self.downcast::<R>().is_some()
    }
}

/// The way in which a request reaches `install.sh`.
pub(crate) struct Invocation<'a> {
    pub(super) form: Form<'a>,
    pub(super) options: Vec<String>,
    pub(super) input: Input<'a>,
    pub(super) prerequisite: Prerequisite,
    /// True if it has to arrive through a new connection, which proves that the firewall allows one.
    pub(super) reconnects: bool,
    /// True if a person waits for the answers of the other nodes, so that this one has to begin its own soon.
    pub(super) is_prompt: bool,
}

/// The script around the call of `install.sh`.
#[derive(Clone, Copy)]
pub(super) enum Form<'a> {
    /// It uses the files that this run has left on the node, and renews the lock.
    Locked,
    /// Like `Locked`, but the node only reports. So it has a time limit.
    Report,
    /// It brings the files of this run. A deployment takes the lock, and leaves the files there.
    Opening(&'a Bundle),
    /// It brings files, takes no lock, and leaves nothing behind.
    Visit { bundle: &'a Bundle, has_time_limit: bool },
    /// It removes the files of this run, and acts as this other holder of the lock, if there is one.
    Closing { other_holder: Option<&'a str> },
    /// Like `Locked`, with a delay that depends on the connection.
    Reboot,
    /// It answers by itself if a boot has removed the files of this run.
    BootCheck,
    /// It runs `probe.sh` instead.
    Probe,
}

/// The standard input of `install.sh`.
pub(super) enum Input<'a> {
    Nothing,
    Text(String),
    /// A file on this machine, which can be too large for the memory.
    File(&'a Path),
    /// The archive of a build, which another node writes.
    Build {
        holder: &'a Host,
        image: &'a str,
        build: &'a str,
    },
}

/// The work that a node on AWS does before a request, because there it also installs itself.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Prerequisite {
    Nothing,
    /// It reads its secrets from Parameter Store.
    Secrets,
    /// It gives up its first boot, which would bring its own version back.
    EndOfFirstBoot,
    /// It creates the users of its databases.
    DatabaseUsers,
    /// It also records that the cluster of Kubernetes is founded.
    FoundedCluster,
}

impl<'a> Invocation<'a> {
    fn new(form: Form<'a>, options: &[&str]) -> Self {
        Self {
            form,
            options: options.iter().map(|option| (*option).to_owned()).collect(),
            input: Input::Nothing,
            prerequisite: Prerequisite::Nothing,
            reconnects: false,
            is_prompt: false,
        }
    }

    fn locked(options: &[&str]) -> Self {
        Self::new(Form::Locked, options)
    }

    /// Adds an option once for each value.
    fn repeat(&mut self, option: &str, values: &[String]) {
        for value in values {
            self.options.extend([option.to_owned(), value.clone()]);
        }
    }
}

/// The reply of a request that only succeeds or fails.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Done {}

/// The reply of a request that can have remarks for the user.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Remarks {
    pub(crate) notes: Vec<String>,
}

/// The nodes of a cluster: real ones, or a simulation.
pub(crate) trait Nodes: Sync {
    /// Runs a request, and returns its `result` line. `on_line` receives the output for people.
    fn send(&self, host: &Host, request: &dyn NodeRequest, on_line: &dyn Fn(&str)) -> Result<Value, Problem>;

    /// Runs `second` if `first` succeeds, and returns the keys of both results. Real nodes need only one call for that.
    fn send_both(
        &self,
        host: &Host,
        first: &dyn NodeRequest,
        second: &dyn NodeRequest,
        on_line: &dyn Fn(&str),
    ) -> Result<Value, Problem> {
        let mut result = self.send(host, first, on_line)?;
        if let (Value::Object(keys), Value::Object(further_keys)) =
            (&mut result, self.send(host, second, on_line)?)
        {
            keys.extend(further_keys);
        }
        Ok(result)
    }

    /// Stops the users of a folder, and copies it to another node.
    fn copy(&self, from: &Host, to: &Host, folder: &str) -> Result<Remarks, Problem>;

    /// The time between two renewals of the locks.
    fn renewal(&self) -> Duration {
        Duration::MAX
    }
}

impl dyn Nodes + '_ {
    pub(crate) fn ask<R: NodeRequest>(&self, host: &Host, request: &R) -> Result<R::Reply, Problem> {
        decode(self.send(host, request, &|_| {})?)
    }
}

pub(crate) fn decode<T: DeserializeOwned>(result: Value) -> Result<T, Problem> {
    serde_json::from_value(result).map_err(|error| Problem::unreadable(&error))
}

/// Returns a reply as the `result` line of a node.
pub(crate) fn encode(reply: &impl Serialize) -> Value {
    // Replies have only texts, numbers, lists and maps with texts as keys.
    serde_json::to_value(reply).unwrap_or_default()
}
