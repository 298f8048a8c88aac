//! The requests that list and restore backups. `--backup` takes an action with its operands as one text.

use std::fmt;
use std::path::PathBuf;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Form, Input, Invocation, NodeRequest, Prerequisite, Remarks};
use crate::remote::Bundle;

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct ServiceBackups {
    pub(crate) service: String,
    pub(crate) ages: BackupAges,
}

/// The ages of a service's backups in seconds, as far as its node knows them.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct BackupAges {
    /// The newest backup.
    pub last: Option<u64>,
    /// The newest one that was restored and compared.
    pub proven: Option<u64>,
}

/// The installed `keep` of a service, and the backups that it protects.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Retention {
    pub(crate) service: String,
    pub(crate) days: u16,
    pub(crate) has_backups: bool,
    /// The age of the oldest backup in seconds, if the node knows it.
    pub(crate) oldest: Option<u64>,
    /// True unless the node has seen since its boot that the storage has no later backups than its data.
    pub(crate) can_be_behind: bool,
    /// True if it has seen such backups.
    pub(crate) is_behind: bool,
}

/// A complete backup in a repository. Its maker has the default values if it lacks the tag `made-by`.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Snapshot {
    /// Its start, in seconds since 1970.
    pub(crate) time: u32,
    /// True if that time has not come yet.
    pub(crate) is_ahead: bool,
    pub(crate) id: String,
    /// The identity of the data. A replacement has another one.
    pub(crate) data: String,
    pub(crate) bytes: u64,
    /// The start of the cluster's id, or `-` if its node had no deployment.
    pub(crate) cluster: Option<String>,
    pub(crate) term: u64,
    /// Its position in the term, from 1.
    pub(crate) number: u64,
    pub(crate) node: Option<String>,
    pub(crate) machine: Option<String>,
}

impl Snapshot {
    /// Returns the cluster that has made it, if that is recorded.
    pub(crate) fn maker(&self) -> Option<&str> {
        self.cluster.as_deref().filter(|cluster| *cluster != "-")
    }

    /// True if a machine has made it after the backup in its `BackupList::last_maker`.
    pub(crate) fn follows(&self, last_maker: &str) -> bool {
        let [cluster, term, number, node, machine] = last_maker.split(':').collect::<Vec<_>>()[..] else {
            return false;
        };
        let (Ok(term), Ok(number)) = (term.parse::<u64>(), number.parse::<u64>()) else { return false };
        [self.maker(), self.node.as_deref(), self.machine.as_deref()] == [cluster, node, machine].map(Some)
            && (self.term, self.number) > (term, number)
    }
}

/// The data that a restore gives a service. `Display` prints the word that the node takes and records.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Choice {
    Backup {
        id: String,
    },
    OfEnvironment {
        id: String,
        environment: String,
    },
    /// The dump that `RestoreAction::Receive` has brought.
    File,
    /// The data that the last restore has set aside.
    Undo,
    /// The dump that `RestoreAction::Freeze` has made.
    Upgrade,
    /// A time in an archive. `time` has the microseconds since 1970, and `None` is its end.
    Time {
        archive: String,
        time: Option<u64>,
    },
}

impl Choice {
    pub(crate) fn from_record(word: &str) -> Self {
        if let ["at", archive, time] = word.split(':').collect::<Vec<_>>()[..] {
            return Self::Time { archive: archive.to_owned(), time: time.parse().ok() };
        }
        match (word, word.split_once('@')) {
            (_, Some((id, environment))) => {
                Self::OfEnvironment { id: id.to_owned(), environment: environment.to_owned() }
            }
            ("file", _) => Self::File,
            ("undo", _) => Self::Undo,
            ("upgrade", _) => Self::Upgrade,
            (id, _) => Self::Backup { id: id.to_owned() },
        }
    }
}

impl fmt::Display for Choice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Backup { id } => f.write_str(id),
            Self::OfEnvironment { id, environment } => write!(f, "{id}@{environment}"),
            Self::File => f.write_str("file"),
            Self::Undo => f.write_str("undo"),
            Self::Upgrade => f.write_str("upgrade"),
            Self::Time { archive, time: Some(time) } => write!(f, "at:{archive}:{time}"),
            Self::Time { archive, time: None } => write!(f, "at:{archive}:latest"),
        }
    }
}

/// The choice of a restore that has not finished.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct UnfinishedChoice {
    pub(crate) service: String,
    pub(crate) choice: String,
}

/// A folder with the data from before the last restore.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct FolderSetAside {
    pub(crate) path: String,
    /// The image that has written it. It is empty for a service whose backups are copies.
    pub(crate) image: String,
}

/// Lists the backups of a service. The node installs restic if it lacks it.
#[derive(Debug)]
pub(crate) struct ListBackups {
    pub(crate) service: String,
    pub(crate) listing: Listing,
    /// The files for a dry run, which takes no lock and installs nothing.
    pub(crate) dry_run_with: Option<Bundle>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Listing {
    /// The backups for a restore, which fails without them.
    Backups,
    /// The backups that a deployment may find. The repository need not exist.
    Search,
    /// The folders that the last restore has set aside.
    SetAside,
    /// The spans of a database's archives.
    Spans,
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct BackupList {
    /// The last backup that the machine remembers, as CLUSTER:TERM:NUMBER:NODE:MACHINE.
    #[serde(rename = "last-maker")]
    pub(crate) last_maker: Option<String>,
    /// The reason why a search could not read the storage.
    pub(crate) unreadable: Option<String>,
    pub(crate) snapshots: Vec<Snapshot>,
    #[serde(rename = "set-aside")]
    pub(crate) set_aside: Vec<FolderSetAside>,
    pub(crate) spans: Vec<super::database::ArchiveSpan>,
    /// True if a dry run lacks restic, or pgBackRest.
    #[serde(rename = "pull")]
    pub(crate) lacks_program: bool,
}

impl NodeRequest for ListBackups {
    type Reply = BackupList;

    fn invocation(&self) -> Invocation<'_> {
        let word = match self.listing {
            Listing::Backups => "list",
            Listing::Search => "search",
            Listing::SetAside => "aside",
            Listing::Spans => "spans",
        };
        let action = format!("{word} {}", self.service);
        let Some(bundle) = &self.dry_run_with else { return Invocation::locked(&["--backup", &action]) };
        let form = Form::Visit { bundle, has_time_limit: false };
        Invocation {
            prerequisite: Prerequisite::Secrets,
            ..Invocation::new(form, &["--dry-run", "--backup", &action])
        }
    }
}

/// A part of a restore.
#[derive(Debug, Clone)]
pub(crate) enum RestoreAction {
    /// Brings a dump from this machine.
    Receive { service: String, file: PathBuf },
    /// Stops the service, and dumps its data with the installed image and without a network.
    Freeze { service: String },
    /// Fetches the data, and checks it. The service runs on.
    Stage { service: String, choice: Choice },
    /// Records that the data is incomplete, so that nothing starts on it after an interruption.
    Begin { service: String },
    /// Stops the service, and exchanges its folders for the staged ones.
    Replace { service: String, choice: Choice },
    /// Loads the staged dump into the running server, if this member is the active one.
    Load { service: String, choice: Choice },
    /// Before an upgrade, gives a member its locales, and compares them with those of the installed version.
    CheckLocales { service: String },
    /// Checks that a member has room for the data of its leader, beside its own.
    CheckRoom { service: String },
    /// Stops a member of a database whose data is replaced as a whole.
    Halt { service: String },
    /// Gives the only running member the staged copy, and lets it lead.
    Exchange { service: String, choice: Choice },
    /// Sets the data of another member aside, and waits for a new copy from the leader.
    Renew { service: String },
    /// Records that the data is complete.
    End { service: String },
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct RestoreProgress {
    #[serde(rename = "changed")]
    pub(crate) has_replaced_data: bool,
}

impl NodeRequest for RestoreAction {
    type Reply = RestoreProgress;

    fn invocation(&self) -> Invocation<'_> {
        let action = match self {
            Self::Receive { service, .. } => format!("receive {service}"),
            Self::Freeze { service } => format!("freeze {service}"),
            Self::Stage { service, choice } => format!("stage {service} {choice}"),
            Self::Begin { service } => format!("begin {service}"),
            Self::Replace { service, choice } => format!("replace {service} {choice}"),
            Self::Load { service, choice } => format!("load {service} {choice}"),
            Self::CheckLocales { service } => format!("locales {service}"),
            Self::CheckRoom { service } => format!("room {service}"),
            Self::Halt { service } => format!("halt {service}"),
            Self::Exchange { service, choice } => format!("exchange {service} {choice}"),
            Self::Renew { service } => format!("renew {service}"),
            Self::End { service } => format!("end {service}"),
        };
        let mut invocation = Invocation::locked(&["--backup", &action]);
        if let Self::Receive { file, .. } = self {
            invocation.input = Input::File(file);
        }
        invocation
    }
}

/// Restores a backup into a copy beside its service, which stays until the user removes it.
#[derive(Debug)]
pub(crate) struct StartCopy {
    pub(crate) service: String,
    pub(crate) id: String,
}

impl NodeRequest for StartCopy {
    type Reply = Remarks;

    fn invocation(&self) -> Invocation<'_> {
        Invocation::locked(&["--backup", &format!("copy {} {}", self.service, self.id)])
    }
}

/// Pauses the jobs, and stops some containers and processes.
#[derive(Debug)]
pub(crate) struct StopForRestore {
    pub(crate) names: Vec<String>,
}

impl NodeRequest for StopForRestore {
    type Reply = Remarks;

    fn invocation(&self) -> Invocation<'_> {
        Invocation::locked(&["--backup", &format!("stop {}", self.names.join(" "))])
    }
}

/// Starts the timers of the backups again, and asks whether some containers and processes run.
#[derive(Debug)]
pub(crate) struct ResumeBackups {
    pub(crate) names: Vec<String>,
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct StillStopped {
    pub(crate) stopped: Vec<String>,
    /// The jobs whose timers are stopped.
    pub(crate) paused: Vec<String>,
}

impl NodeRequest for ResumeBackups {
    type Reply = StillStopped;

    fn invocation(&self) -> Invocation<'_> {
        Invocation::locked(&["--backup", &format!("resume {}", self.names.join(" "))])
    }
}
