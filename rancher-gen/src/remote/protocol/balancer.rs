//! The requests to a node that runs `haproxy`.

use std::net::Ipv4Addr;

use itertools::Itertools as _;
use serde::{Deserialize, Serialize};

use super::{Invocation, NodeRequest, Remarks};

/// Takes targets out, and waits for the end of their sessions.
#[derive(Debug)]
pub(crate) struct DrainTarget {
    pub(crate) targets: Vec<Ipv4Addr>,
    /// The longest wait.
    pub(crate) seconds: u64,
}

impl NodeRequest for DrainTarget {
    type Reply = Remarks;

    fn invocation(&self) -> Invocation<'_> {
        Invocation::locked(&["--drain", &joined(&self.targets), &self.seconds.to_string()])
    }
}

/// Puts targets back, and waits until they pass their health checks.
#[derive(Debug)]
pub(crate) struct ReturnTarget {
    pub(crate) targets: Vec<Ipv4Addr>,
    /// The longest wait.
    pub(crate) seconds: u64,
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
pub(crate) struct ReturnedTarget {
    /// The listeners whose health check one of them does not pass.
    pub(crate) failing_listeners: Vec<String>,
}

impl NodeRequest for ReturnTarget {
    type Reply = ReturnedTarget;

    fn invocation(&self) -> Invocation<'_> {
        Invocation::locked(&["--undrain", &joined(&self.targets), &self.seconds.to_string()])
    }
}

/// Sends the requests for some containers to their stand-ins now, and not only after the next health checks.
#[derive(Debug)]
pub(crate) struct FollowSwitches {
    /// The switches as the nodes have reported them.
    pub(crate) switches: Vec<String>,
}

impl NodeRequest for FollowSwitches {
    type Reply = Remarks;

    fn invocation(&self) -> Invocation<'_> {
        Invocation::locked(&["--follow", &self.switches.join(",")])
    }
}

fn joined(addresses: &[Ipv4Addr]) -> String {
    addresses.iter().join(",")
}
