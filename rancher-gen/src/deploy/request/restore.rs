//! The request to replace the data of services.

use rancher_topology::Topology;
use rancher_topology::topology::Backup;
use serde::{Deserialize, Serialize};

use super::{Options, Source};
use crate::error::Error;
use crate::exit::Exit;
use crate::find::service;

/// The work of [`Cluster::restore`](crate::deploy::Cluster::restore).
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub struct Restore {
    /// The services whose data is replaced.
    pub services: Vec<String>,
    /// The ids of the chosen backups. The other services get their newest one.
    pub backups: Vec<String>,
    /// The source of the data.
    #[serde(default)]
    pub source: Source,
}

impl Restore {
    /// Restores the newest backup of each service.
    pub fn new(services: impl IntoIterator<Item = impl Into<String>>) -> Self {
        let services = services.into_iter().map(Into::into).collect();
        Self { services, backups: Vec::new(), source: Source::Backups }
    }

    /// Returns the source for one of the services. Beside the end of a database's archive, the others get their newest backups.
    pub(in crate::deploy) fn source_for(&self, backup: &Backup) -> &Source {
        match self.source {
            Source::Time(_) if backup.archive.is_none() => &Source::Backups,
            _ => &self.source,
        }
    }

    pub(super) fn check(&self, topology: &Topology, options: &Options) -> Result<(), Error> {
        if self.services.is_empty() {
            return Err(Error::said(Exit::Usage, "the restore names no service"));
        }
        for name in &self.services {
            self.check_service(topology, options, name)?;
        }
        let has_time = matches!(self.source, Source::Time(_));
        let has_archive = |name: &String| service(topology, name).is_ok_and(|id| topology.has_archive(id));
        if has_time && !self.services.iter().any(has_archive) {
            return Err(Error::said(Exit::Usage, "--at needs a database with `archive` under `backup`")
                .and("leave it out to restore the newest backup"));
        }
        if !self.source.has_list() && !has_time && !self.backups.is_empty() {
            return Err(Error::said(Exit::Usage, "--backup has no effect with this source of the data"));
        }
        if matches!(self.source, Source::File(_)) && self.services.len() != 1 {
            return Err(Error::said(Exit::Usage, "a file has the data of one service"));
        }
        Ok(())
    }

    fn check_service(&self, topology: &Topology, options: &Options, name: &str) -> Result<(), Error> {
        let id = service(topology, name)?;
        let Some(backup) = topology.backup_of(id) else {
            return Err(Error::said(Exit::Usage, format!("{name} has no `backup` in this file")));
        };
        self.source.check(topology, backup)?;
        if topology[id].placement.iter().all(|node| options.skips(&topology[*node].name)) {
            return Err(Error::said(Exit::Usage, format!("--skip leaves no node of {name}")));
        }
        Ok(())
    }
}
