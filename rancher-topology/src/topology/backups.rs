//! The backups of services.

use super::{Known, NodeId, ServiceId, Topology};
use crate::diagnostic::Span;
use crate::document::{FolderCopy, ProductBackup};
use crate::scalar::{Days, Name, Repository, Schedule};

/// The place of the backups, and the services that have some.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Backups {
    /// The place as written.
    pub to: Repository,
    /// The retention period of a backup.
    pub keep: Known<Days>,
    /// The region of the bucket, if the file names it.
    pub region: Option<Name>,
    /// The backups of each service, in file order.
    pub services: Vec<Backup>,
    /// The location of `to`.
    pub(crate) span: Span,
}

/// The backups of one service.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Backup {
    /// The service with the data.
    pub service: ServiceId,
    /// The derived jobs that make a backup, and that check the newest one.
    pub jobs: [ServiceId; 2],
    /// The times of the backups.
    pub schedule: Schedule,
    /// The repository as restic takes it. Each service has its own, so that no job waits for the lock of another one.
    pub repository: String,
    /// The folders and volumes whose data is in a backup.
    pub folders: Vec<String>,
    /// The patterns of the files that a copy leaves out.
    pub exclude: Vec<String>,
    /// The way in which the data is read and restored.
    pub method: BackupMethod,
    /// The place of its log, if that is archived.
    pub archive: Option<Archive>,
    pub(crate) has_assumed_schedule: bool,
    pub(crate) has_assumed_archive: bool,
    /// The end of the names of its secrets, if it does not share them with the other services.
    pub secret_suffix: Option<Name>,
}

/// The place where pgBackRest stores the log and the base backups of a database.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Archive {
    /// The name or the address of the server.
    pub host: String,
    /// Its port.
    pub port: u16,
    /// The bucket or the account there.
    pub storage: ArchiveStorage,
    /// The folder. Without a leading `/`, it starts in the home folder of the account.
    pub path: String,
}

/// The bucket or the account with an [`Archive`].
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum ArchiveStorage {
    /// An account for SFTP.
    #[non_exhaustive]
    Sftp {
        /// Its name.
        user: String,
    },
    /// A bucket of S3.
    #[non_exhaustive]
    Bucket {
        /// Its name.
        name: String,
        /// The region with which requests are signed.
        region: String,
    },
}

impl Archive {
    /// The seconds after which PostgreSQL closes a segment of its log. The member's monitor usually does that earlier.
    pub const TIMEOUT: u32 = 45;

    /// The folder on a member with a file for each secret.
    pub(crate) const SECRETS_FOLDER: &'static str = "/etc/patroni/archive";

    /// Returns the name of the file for a secret such as `BACKUP_SSH_KEY`.
    #[must_use]
    pub fn file_of_secret(secret: &str) -> String {
        secret.trim_start_matches("BACKUP_").to_ascii_lowercase().replace('_', "-")
    }
}

/// The way in which data is read and restored.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum BackupMethod {
    /// A copy of the folders.
    Copy(FolderCopy),
    /// A dump that is restored into a scratch container, whose folders then replace those of the service.
    Dump(ProductBackup),
    /// A dump of the active member, which is restored into the running server.
    InPlace(ProductBackup),
}

impl Backups {
    /// The secret that encrypts the backups.
    pub const PASSWORD: &str = "BACKUP_PASSWORD";

    /// The secrets for the password and for each kind of login.
    pub const SECRETS: [&str; 4] =
        [Self::PASSWORD, "BACKUP_ACCESS_KEY_ID", "BACKUP_SECRET_ACCESS_KEY", "BACKUP_SSH_KEY"];
}

pub(crate) fn secret_with(suffix: Option<&Name>, secret: &str) -> String {
    match suffix {
        Some(suffix) => format!("{secret}_{suffix}"),
        None => secret.to_owned(),
    }
}

impl Backup {
    /// Returns the name that a secret such as [`Backups::PASSWORD`] has for these backups.
    #[must_use]
    pub fn secret(&self, secret: &str) -> String {
        secret_with(self.secret_suffix.as_ref(), secret)
    }

    /// Returns the position of the entry of `folders` that is `path`, or contains it.
    #[must_use]
    pub fn folder_with(&self, path: &str) -> Option<usize> {
        self.folders.iter().position(|folder| super::contains(folder, path))
    }

    /// Returns true if a restore needs the running server.
    #[must_use]
    pub const fn is_in_place(&self) -> bool {
        matches!(self.method, BackupMethod::InPlace(_))
    }
}

impl Topology {
    /// Returns the backups of all services that have some.
    #[must_use]
    pub fn all_backups(&self) -> &[Backup] {
        self.backups.as_ref().map_or(&[], |own| &own.services)
    }

    /// Returns the backups of a service.
    #[must_use]
    pub fn backup_of(&self, service: ServiceId) -> Option<&Backup> {
        self.all_backups().iter().find(|own| own.service == service)
    }

    /// Returns the backups that have a folder of a service on a node. They can belong to a neighbour that shares the folder.
    #[must_use]
    pub fn backup_with(&self, id: ServiceId, node: NodeId, path: &str) -> Option<&Backup> {
        self.all_backups().iter().find(|backup| {
            let Some(position) = backup.folder_with(path) else { return false };
            // A pattern can leave out the whole folder of a neighbour, if that lies inside the copied one.
            let may_be_excluded = !backup.exclude.is_empty() && backup.folders[position] != path;
            backup.service == id || !may_be_excluded && self[backup.service].placement.contains(&node)
        })
    }

    /// Returns true if a service archives its log.
    #[must_use]
    pub fn has_archive(&self, service: ServiceId) -> bool {
        self.backup_of(service).is_some_and(|backup| backup.archive.is_some())
    }

    /// Returns true if `backup` has derived this job.
    #[must_use]
    pub fn is_backup_job(&self, job: ServiceId) -> bool {
        self.all_backups().iter().any(|own| own.jobs.contains(&job))
    }
}
