//! The section `backups`, the key `backup` of a service, and the commands that dump a product.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{OneOrMany, Spanned, TrafficTo};
use crate::scalar::{Days, Name, Repository, Schedule, Text};

/// The storage in which restic keeps the backups. The secret `BACKUP_PASSWORD` encrypts them.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[non_exhaustive]
pub struct Backups {
    /// The bucket, SFTP server or folder: `s3://shop-backups`. It has to exist.
    pub to: Spanned<Repository>,
    /// The retention period of a backup. Default: `30d`.
    #[serde(default)]
    pub keep: Option<Days>,
    /// The region of the bucket, for a provider of S3 that requires it: `fr-par`. Default: restic asks the server,
    /// and an archive takes it from a host such as `s3.fr-par.scw.cloud`, or else uses `us-east-1`.
    #[serde(default)]
    pub region: Option<Spanned<Name>>,
    /// The storage server that `to` refers to, if this file describes that server: `minio:9000`. Default: an
    /// endpoint that is generated for the storage.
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
    /// For a database with `placement`, also archives its write-ahead log, so that `restore --at` can recover
    /// to any point in time. Default: `true`, if the storage can hold an archive.
    #[serde(default)]
    pub archive: Option<Spanned<bool>>,
    /// Uses a separate password and storage login for these backups. Only the nodes of this service receive
    /// those secrets. With `secret-suffix: DB`, the secrets are `BACKUP_PASSWORD_DB`, and so on.
    #[serde(default)]
    pub secret_suffix: Option<Spanned<Name>>,
}

impl super::Service {
    pub(crate) fn wanted_backup(&self) -> Option<&Spanned<Backup>> {
        self.backup.as_ref()?.get()
    }
}

impl super::Database {
    pub(crate) fn wanted_backup(&self) -> Option<&Spanned<Backup>> {
        self.backup.as_ref()?.get()
    }
}

/// The state of a service while its folders are copied.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum FolderCopy {
    /// The service is stopped during the copy. Every database needs this, including SQLite.
    Stopped,
    /// The service keeps running. This suits files that are written once, such as uploads.
    Running,
}

/// The `sh` scripts that dump and restore a product. All scripts except `facts` run in the service's
/// container or, for a host process, as its `user`.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[non_exhaustive]
pub struct ProductBackup {
    /// Lowercase words that rule out a dump. If a service's image, arguments or variables contain one of
    /// them, its dump could not be restored.
    #[serde(default)]
    pub unless: Vec<String>,
    /// Runs before each of the other scripts, in the same shell. `$ARGUMENTS` contains the container's
    /// arguments, one on each line.
    #[serde(default)]
    pub setup: String,
    /// Succeeds once the server can be dumped or restored: `queue ping`. `$SCRATCH` is set in a scratch copy.
    pub ready: String,
    /// Prints the dump: `queue export`.
    pub dump: String,
    /// Runs on the node with the dump in the file `$1`, and its messages in `$2`. Prints one line for each
    /// fact, such as a row count, that the restored data must match. Fails if the dump is truncated:
    /// `grep ^total "$1"`.
    pub facts: String,
    /// Loads the dump on standard input into a new server, which restarts afterwards: `queue import`. With
    /// `$LENIENT`, the script prints each error and continues. With `$WITHOUT_PASSWORDS`, it does not restore
    /// any account's password from the dump.
    pub restore: String,
    /// Prints a dump of only the accounts. The script `restore` loads this dump before and after it loads the
    /// backup, and keeps the passwords of existing accounts.
    #[serde(default)]
    pub accounts: String,
    /// Prints a line for each account: its name, a tab, and the command that changes its password.
    #[serde(default)]
    pub logins: String,
    /// Reads a file from standard input that the product's native tools have written, and converts it into a
    /// dump. The script runs in a scratch copy.
    #[serde(default)]
    pub import: String,
    /// Starts the product's client with the arguments `"$@"`, in the copy of `restore --beside`: `queue shell "$@"`.
    #[serde(default)]
    pub client: String,
    /// Prints a text that differs for each newly created server.
    #[serde(default)]
    pub identity: String,
    /// Prints `active` on the member that accepts writes. This script enables backups of host processes and
    /// replicated services. For those, `restore` has to replace the data of the running server in one step,
    /// and keep the earlier data.
    #[serde(default)]
    pub active: String,
    /// With `active`, this script removes the data that a failed `restore` has loaded so far.
    #[serde(default)]
    pub discard: String,
    /// With `active`, this script brings back the data that the last `restore` has kept.
    #[serde(default)]
    pub undo: String,
    /// With `undo`, this script prints the names of the data that `restore` has kept. If it prints nothing,
    /// an undo is refused before any client stops.
    #[serde(default)]
    pub earlier_data: String,
    /// With `active`, this script starts an empty server in the folder `$SCRATCH_FOLDER`, for the weekly
    /// check. While that variable is set, all scripts have to use this server. Without this script, the check
    /// only reads the dump.
    #[serde(default)]
    pub start_scratch: String,
    /// Stops the scratch server.
    #[serde(default)]
    pub stop_scratch: String,
}
