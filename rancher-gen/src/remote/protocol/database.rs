//! The state of a member of a database with `placement`, and the requests that only such a member takes.

use serde::{Deserialize, Serialize};

use super::backups::Choice;
use super::{Input, Invocation, NodeRequest, Remarks};

/// The line `state` of `templates/postgres/member/report.py`.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
#[expect(clippy::struct_excessive_bools, reason = "each one is an independent key of the reply")]
pub(crate) struct DatabaseState {
    /// True if PostgreSQL answers.
    pub(crate) runs: bool,
    pub(crate) leads: bool,
    /// Each timeline with the end of this member's log on it. The last one is its position.
    pub(crate) timelines: Vec<(u32, u64)>,
    /// The newest record that it knows, also if it lacks those writes.
    pub(crate) confirmed: Option<ConfirmedWrites>,
    /// True if it has confirmed writes that the leader lacks.
    pub(crate) keeps_later_writes: bool,
    /// True if it cannot follow the leader, and a new copy would help.
    pub(crate) needs_copy: bool,
    /// Only the leader reports them.
    pub(crate) spans: Vec<ArchiveSpan>,
    /// The seconds of writes that the archive can lack.
    pub(crate) archive_delay: Option<u32>,
}

/// The end of the confirmed writes, as the leader records it every few seconds.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct ConfirmedWrites {
    pub(crate) timeline: u32,
    pub(crate) lsn: u64,
    /// In seconds since 1970.
    pub(crate) time: u32,
    /// The leader and its synchronous replica, which also have the writes since this record.
    pub(crate) holders: Vec<String>,
}

impl DatabaseState {
    pub(crate) fn position(&self) -> Option<(u32, u64)> {
        self.timelines.last().copied()
    }

    pub(crate) fn has(&self, writes: &ConfirmedWrites) -> bool {
        self.timelines.iter().any(|(timeline, end)| *timeline == writes.timeline && *end >= writes.lsn)
    }
}

/// The times to which an archive can return without a gap, in seconds since 1970.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
pub(crate) struct ArchiveSpan {
    pub(crate) archive: String,
    pub(crate) start: u32,
    pub(crate) end: u32,
    /// True if the running database still adds to it.
    pub(crate) is_open: bool,
    /// True if the present data has written it, or the data that a restore has replaced.
    pub(crate) is_own: bool,
}

#[derive(Debug, Clone)]
pub(crate) struct ChangeDatabase {
    pub(crate) service: String,
    pub(crate) action: DatabaseAction,
}

#[derive(Debug, Clone)]
pub(crate) enum DatabaseAction {
    TakeLead {
        accepts_loss: bool,
    },
    /// Sets the member's data aside, and waits for a new copy from the leader.
    Renew,
    /// Founds a new etcd of one voter with these variables, and leads.
    Found {
        store: String,
        variables: String,
    },
    /// Starts a copy from the archive beside the member.
    StartCopy(Choice),
}

impl NodeRequest for ChangeDatabase {
    type Reply = Remarks;

    fn invocation(&self) -> Invocation<'_> {
        let service = &self.service;
        let mut input = Input::Nothing;
        let words = match &self.action {
            DatabaseAction::TakeLead { accepts_loss: false } => format!("lead {service}"),
            DatabaseAction::TakeLead { accepts_loss: true } => format!("lead {service} accepting-loss"),
            DatabaseAction::Renew => format!("renew {service}"),
            DatabaseAction::Found { store, variables } => {
                input = Input::Text(variables.clone());
                format!("found {service} {store}")
            }
            DatabaseAction::StartCopy(choice) => format!("copy {service} {choice}"),
        };
        Invocation { input, ..Invocation::locked(&["--database", &words]) }
    }
}
