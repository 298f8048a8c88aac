//! The work on a cluster that installs no version.

use rancher_topology::Topology;
use rancher_topology::topology::DatabaseCluster;
use serde::{Deserialize, Serialize};

use super::PointInTime;
use crate::error::Error;
use crate::exit::Exit;
use crate::find::{node, service};

/// The work of [`Cluster::maintain`](crate::deploy::Cluster::maintain).
#[derive(Debug, Clone)]
#[non_exhaustive]
pub enum Maintenance {
    /// Reboots one node after another.
    Reboot(Reboot),
    /// Restarts the service with this name on one node after another.
    Restart(String),
    /// Removes the services, the files and the firewalls. The data stays.
    Uninstall,
    /// Makes another member of a database with `placement` its leader.
    Promote(Promotion),
    /// Starts a copy of a backup, or of a database at a point in time, beside the running service.
    StartCopy(DatabaseCopy),
}

/// The database that gets another leader.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Promotion {
    /// Its name.
    pub database: String,
    /// The node of the new leader. Default: the synchronous replica, or the member with the latest writes.
    pub node: Option<String>,
}

impl Promotion {
    /// Leaves the choice of the member to the plan.
    pub fn new(database: impl Into<String>) -> Self {
        Self { database: database.into(), node: None }
    }
}

/// The service and the data of a copy.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct DatabaseCopy {
    /// Its name.
    pub database: String,
    /// The time up to which the copy has the writes of the archive. Without it, the copy has a backup.
    pub time: Option<PointInTime>,
    /// The id of the backup, or the name of the archive. Default: the plan chooses, as for a restore.
    // A saved survey can have this value under the key `archive`.
    #[serde(alias = "archive")]
    pub backup: Option<String>,
}

impl DatabaseCopy {
    /// Leaves the choice of the backup or the archive to the plan.
    pub fn new(database: impl Into<String>, time: Option<PointInTime>) -> Self {
        Self { database: database.into(), time, backup: None }
    }
}

/// Returns the database with `placement` that has a name.
pub(in crate::deploy) fn database<'t>(
    topology: &'t Topology,
    name: &str,
) -> Result<&'t DatabaseCluster, Error> {
    let id = service(topology, name)?;
    let cluster = topology.database_cluster_of(id).filter(|cluster| cluster.server == id);
    cluster.ok_or_else(|| Error::said(Exit::Usage, format!("{name} is no database with `placement`")))
}

/// The options of a reboot. The default reboots all nodes.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
#[non_exhaustive]
pub struct Reboot {
    /// The nodes, or none for all.
    pub nodes: Vec<String>,
    /// True to install the updates of the system first.
    pub upgrade: bool,
    /// True to reboot only the nodes that need it.
    pub if_needed: bool,
}

impl Maintenance {
    /// Checks that it names nodes and services of a topology.
    pub(crate) fn check(&self, topology: &Topology) -> Result<(), Error> {
        match self {
            Self::Reboot(reboot) => reboot.nodes.iter().try_for_each(|name| node(name, topology).map(drop)),
            Self::Restart(name) if topology[service(topology, name)?].is_job() => {
                Err(Error::said(Exit::Usage, format!("`{name}` is a job, so it does not keep running"))
                    .and(format!("to run it now: rancher-gen run FILE {name}")))
            }
            Self::Promote(Promotion { database: name, node: chosen }) => {
                let members = &topology[database(topology, name)?.server].placement;
                match chosen {
                    Some(chosen) if !members.contains(&node(chosen, topology)?) => {
                        Err(Error::said(Exit::Usage, format!("{chosen} has no data of {name}"))
                            .and("name a node of its `placement`"))
                    }
                    _ => Ok(()),
                }
            }
            Self::StartCopy(DatabaseCopy { database: name, time, .. }) => {
                let id = service(topology, name)?;
                match topology.backup_of(id) {
                    None => Err(Error::said(Exit::Usage, format!("{name} has no `backup`"))),
                    Some(backup) if time.is_some() && backup.archive.is_none() => {
                        Err(Error::said(Exit::Usage, format!("{name} has no `archive` under `backup`"))
                            .and("for a copy of a backup, leave out --at"))
                    }
                    Some(_) => Ok(()),
                }
            }
            Self::Restart(_) | Self::Uninstall => Ok(()),
        }
    }
}
