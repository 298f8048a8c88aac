//! The requests that keep and release the lock of a deployment. `Inspect` and `TakeLock` take it.

use serde::{Deserialize, Serialize};

use super::{Done, Form, Invocation, NodeRequest};

/// The lock of another deployment.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Lock {
    pub(crate) holder: String,
    /// The time until it expires.
    pub(crate) seconds: u64,
}

#[derive(Debug)]
pub(crate) struct RenewLock {
    /// True before the first step. The node then mutes no alert.
    pub(crate) is_planning: bool,
}

impl NodeRequest for RenewLock {
    type Reply = Done;

    fn invocation(&self) -> Invocation<'_> {
        Invocation::locked(if self.is_planning { &["--lock", "--planning"] } else { &["--lock"] })
    }
}

/// Takes the lock from another deployment, and waits until its present step has ended. The node refuses its further calls.
#[derive(Debug)]
pub(crate) struct TakeLockOver;

impl NodeRequest for TakeLockOver {
    type Reply = Done;

    fn invocation(&self) -> Invocation<'_> {
        Invocation::locked(&["--take-lock"])
    }
}

/// Releases the lock of this deployment, or that of another holder who is known to be gone.
#[derive(Debug)]
pub(crate) struct Unlock {
    pub(crate) other_holder: Option<String>,
}

impl NodeRequest for Unlock {
    type Reply = Done;

    fn invocation(&self) -> Invocation<'_> {
        Invocation::new(Form::Closing { other_holder: self.other_holder.as_deref() }, &["--unlock"])
    }
}
