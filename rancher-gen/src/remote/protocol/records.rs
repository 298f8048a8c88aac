//! The request that stores the records of a deployment on a node.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::state::ClusterRecord;
use super::{Input, Invocation, NodeRequest, encode};

#[derive(Debug)]
pub(crate) struct WriteRecords {
    pub(crate) entries: Vec<RecordEntry>,
}

/// The input of one record for `write_records` in `templates/node/actions/record.sh`.
#[derive(Debug, Clone)]
pub(crate) enum RecordEntry {
    Cluster(ClusterRecord),
    History {
        json: String,
        /// The facts that the node's scripts need, as `templates/node/state/cluster.sh` reads them.
        summary: String,
    },
    /// The build that the node has to use for an image, with its name in a registry.
    Pin {
        image: String,
        build: String,
        digest: Option<String>,
    },
    /// The job is due again, although its version has succeeded.
    Rerun {
        job: String,
    },
    /// This version of the job has succeeded on another node, so it is not due.
    Succeeded {
        job: String,
        version: String,
    },
    /// The folder is lost, and its service can do without it.
    ForgetData {
        folder: String,
    },
    /// The terms whose backups belong to the present data of a service, as `templates/backup/owner.sh` reads them.
    BackupTerms {
        service: String,
        terms: String,
    },
    /// A step can switch over, so a new leader during this command is no failover.
    ExpectSwitch,
    /// The node runs the files of this deployment.
    Installed,
    /// All nodes run them, so the folders that no service uses are forgotten.
    Complete,
    /// The node removes all other builds that it has kept for rollbacks.
    KeepBuilds(BTreeSet<String>),
    /// The node removes the other images that earlier versions have used.
    KeepImages(BTreeSet<String>),
    /// The node releases its lock, which saves a request. It has to be the last entry.
    Unlock,
}

impl RecordEntry {
    fn line(&self) -> String {
        match self {
            Self::Cluster(record) => format!("cluster {}\n", encode(record)),
            Self::History { json, summary } => format!("summary {summary}\nhistory {json}\n"),
            Self::Pin { image, build, digest } => {
                format!("build {image} {build} {}\n", digest.as_deref().unwrap_or_default())
            }
            Self::Rerun { job } => format!("rerun {job}\n"),
            Self::Succeeded { job, version } => format!("succeeded {job} {version}\n"),
            Self::ForgetData { folder } => format!("forget-data {folder}\n"),
            Self::BackupTerms { service, terms } => format!("backup-terms {service} {terms}\n"),
            Self::ExpectSwitch => "expect-switch\n".to_owned(),
            Self::Installed => "installed\n".to_owned(),
            Self::Complete => "complete\n".to_owned(),
            Self::KeepBuilds(builds) => list_line("keep-builds", builds),
            Self::KeepImages(images) => list_line("images", images),
            Self::Unlock => "unlock\n".to_owned(),
        }
    }
}

fn list_line(key: &str, words: &BTreeSet<String>) -> String {
    let mut line = key.to_owned();
    for word in words {
        line.extend([" ", word]);
    }
    line + "\n"
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
pub(crate) struct WrittenRecords {
    pub(crate) removed_images: Vec<String>,
    /// False also if the user's templates of the installer are too old for `RecordEntry::Unlock`.
    pub(crate) unlocked: bool,
}

impl NodeRequest for WriteRecords {
    type Reply = WrittenRecords;

    fn invocation(&self) -> Invocation<'_> {
        let lines = self.entries.iter().map(RecordEntry::line).collect();
        Invocation { input: Input::Text(lines), ..Invocation::locked(&["--record"]) }
    }
}
