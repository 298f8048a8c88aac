//! The requests that turn off the password logins of sshd.

use super::{Done, Invocation, NodeRequest};

/// Lets sshd accept only keys. Without `ConfirmLogins`, the passwords return after two minutes, or with a reboot.
#[derive(Debug)]
pub(crate) struct RestrictLogins;

impl NodeRequest for RestrictLogins {
    type Reply = Done;

    fn invocation(&self) -> Invocation<'_> {
        Invocation::locked(&["--logins", "restrict"])
    }
}

/// Keeps that setting. Its new connection is the proof that a key is enough.
#[derive(Debug)]
pub(crate) struct ConfirmLogins;

impl NodeRequest for ConfirmLogins {
    type Reply = Done;

    fn invocation(&self) -> Invocation<'_> {
        Invocation { reconnects: true, ..Invocation::locked(&["--logins", "confirm"]) }
    }
}

/// Brings the passwords back at once.
#[derive(Debug)]
pub(crate) struct RevertLogins;

impl NodeRequest for RevertLogins {
    type Reply = Done;

    fn invocation(&self) -> Invocation<'_> {
        Invocation::locked(&["--logins", "revert"])
    }
}
