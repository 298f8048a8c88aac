//! The source of the data for a restore.

use std::path::PathBuf;

use rancher_topology::Topology;
use rancher_topology::topology::{Backup, BackupMethod};
use serde::{Deserialize, Serialize};

use super::PointInTime;
use crate::error::Error;
use crate::exit::Exit;

/// The data for the services of a [`Restore`](crate::deploy::Restore).
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Source {
    /// Their backups.
    #[default]
    Backups,
    /// Their backups in another environment of the file. See [`Secrets::use_for_other_storage`](crate::deploy::Secrets::use_for_other_storage).
    Environment(String),
    /// A dump on this machine, for one service.
    File(PathBuf),
    /// The data that the last restore has set aside.
    SetAside,
    /// A dump that the installed version makes after its last write. This upgrades a database.
    LastDump,
    /// The archive of a database, up to a time. With [`PointInTime::LATEST`], services without one get their backups.
    Time(PointInTime),
}

impl Source {
    /// True if the user can choose among backups.
    pub(in crate::deploy) const fn has_list(&self) -> bool {
        matches!(self, Self::Backups | Self::Environment(_))
    }

    /// Checks that it can give data to a service.
    pub(super) fn check(&self, topology: &Topology, backup: &Backup) -> Result<(), Error> {
        let name = &topology[backup.service].name;
        let problem = match (self, &backup.method) {
            (Self::File(_), BackupMethod::Copy(_)) => {
                format!("the backups of {name} are copies of its folders, so it loads no dump")
            }
            (Self::LastDump, BackupMethod::Copy(_) | BackupMethod::InPlace(_))
                if topology.database_cluster_of(backup.service).is_none() =>
            {
                format!(
                    "--upgrade is for a single container whose backups are dumps, or for a database with `placement`, and {name} is neither"
                )
            }
            (Self::Time(time), _) if backup.archive.is_none() && *time != PointInTime::LATEST => {
                format!("{name} has no `archive` under `backup`, so it can only return to a backup")
            }
            (Self::Environment(other), _) if topology.environment.as_deref() == Some(other) => {
                format!("{other} is the environment that gets the data, so leave out --from-environment")
            }
            _ => return Ok(()),
        };
        Err(Error::said(Exit::Usage, problem))
    }
}
