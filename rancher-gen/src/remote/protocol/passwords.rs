//! The requests that bring new secrets to the databases and to the storage of the backups.

use super::{Invocation, NodeRequest, Remarks};

/// Each one proves its result with a login, and can be repeated.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ChangePasswords {
    /// Changes them in the running database containers.
    OfDatabases,
    /// Lets the new password open the backups and the archive too.
    AddToBackups,
    /// Leaves the backups and the archive with the installed password alone.
    RetireFromBackups,
}

impl NodeRequest for ChangePasswords {
    type Reply = Remarks;

    fn invocation(&self) -> Invocation<'_> {
        let work = match self {
            Self::OfDatabases => "change",
            Self::AddToBackups => "add",
            Self::RetireFromBackups => "retire",
        };
        Invocation::locked(&["--passwords", work])
    }
}
