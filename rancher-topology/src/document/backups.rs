//! The section `backups`, the key `backup` of a service, and the commands that dump a product.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{OneOrMany, Spanned, TrafficTo};
use crate::scalar::{Days, Name, Repository, Schedule, Text};

/// The place where restic stores backups. The secret `BACKUP_PASSWORD` encrypts them.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[non_exhaustive]
pub struct Backups {
    /// The bucket, SFTP server or folder: `s3://shop-backups`. It has to exist.
    pub to: Spanned<Repository>,
    /// The time for which a backup stays. Default: `30d`.
    #[serde(default)]
    pub keep: Option<Days>,
    /// The region of the bucket, for a provider of S3 that requires it: `fr-par`. Default: restic asks the server.
    #[serde(default)]
    pub region: Option<Spanned<Name>>,
    /// The server in `to`, if this file describes it: `minio:9000`. Default: a derived endpoint.
    #[serde(default)]
    pub traffic_to: OneOrMany<Spanned<TrafficTo>>,
}

/// The backups of a service.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[non_exhaustive]
pub struct Backup {
    /// The times of the backups: `"30 2 * * *"`.
    pub schedule: Spanned<Schedule>,
    /// Copies the service's data folders. Default: a dump, which needs a known database.
    #[serde(default)]
    pub copy: Option<FolderCopy>,
    /// Patterns of the files and folders that `copy` leaves out: `["*.part", /cache]`. A leading `/` means the top of
    /// a data folder.
    #[serde(default)]
    pub exclude: OneOrMany<Spanned<Text>>,
    /// For a database with `placement`, also archives its log, so that `restore --at` can return to any time. Default: `false`.
    #[serde(default)]
    pub archive: Option<Spanned<bool>>,
    /// Gives these backups their own password and login, which only the nodes of this service get. With `secret-suffix: DB`,
    /// the secrets are `BACKUP_PASSWORD_DB`, and so on.
    #[serde(default)]
    pub secret_suffix: Option<Spanned<Name>>,
}

/// The state of a service while its folders are copied.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum FolderCopy {
    /// The service is down during the copy. Any database needs this, also SQLite.
    Stopped,
    /// The service runs on. This suits files that are written once, such as uploads.
    Running,
}

/// The scripts for `sh` that dump and restore a product. All but `facts` run in its container, or as its `user`.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[non_exhaustive]
pub struct ProductBackup {
    /// Words in a service's image, arguments or variables with which its dump would not restore, in lower case.
    #[serde(default)]
    pub unless: Vec<String>,
    /// Runs before each other script, in the same shell. `$ARGUMENTS` has the container's arguments, one on each line.
    #[serde(default)]
    pub setup: String,
    /// Succeeds once the server can be dumped or restored: `queue ping`. `$SCRATCH` is set in a scratch copy.
    pub ready: String,
    /// Prints the dump: `queue export`.
    pub dump: String,
    /// Runs on the node with the dump in the file `$1`, and its messages in `$2`. Prints a line for each fact that the
    /// restored data must have too, and fails if the dump is cut: `grep ^total "$1"`.
    pub facts: String,
    /// Loads the dump on standard input into a new server, which restarts afterwards: `queue import`. With `$LENIENT`, it goes
    /// on after an error, and prints it. With `$WITHOUT_PASSWORDS`, no account gets a password of the dump.
    pub restore: String,
    /// Prints a dump of only the accounts. `restore` gets it before and after the backup, and keeps existing passwords.
    #[serde(default)]
    pub accounts: String,
    /// Prints a line for each account: its name, a tab, and the command that changes its password.
    #[serde(default)]
    pub logins: String,
    /// Turns a file of the product's own tools on standard input into a dump. It runs in a scratch copy.
    #[serde(default)]
    pub import: String,
    /// Prints a text that differs for each newly created server.
    #[serde(default)]
    pub identity: String,
    /// Prints `active` on the member that takes writes. It allows host processes and replicas, for which `restore` has to
    /// replace the data of the running server at once, and keep the earlier data.
    #[serde(default)]
    pub active: String,
    /// With `active`, it brings back the data that the last `restore` has kept.
    #[serde(default)]
    pub undo: String,
    /// With `undo`, it prints the names of the data that `restore` has kept. If it prints nothing, an undo is refused before
    /// any client stops.
    #[serde(default)]
    pub earlier_data: String,
    /// With `active`, it starts an empty server in the folder `$SCRATCH_FOLDER`, for the weekly check. While that variable is set,
    /// all scripts have to use this server. Without this script, the check only reads the dump.
    #[serde(default)]
    pub start_scratch: String,
    /// Stops that server.
    #[serde(default)]
    pub stop_scratch: String,
}
