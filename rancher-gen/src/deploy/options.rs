//! The user's decisions about a deployment.

use std::fmt;
use std::path::PathBuf;

use rancher_topology::Topology;
use rancher_topology::topology::Backup;

use super::maintenance::Maintenance;
use crate::error::Error;
use crate::exit::Exit;
use crate::find::{kubernetes, node, service, with_etcd};

/// The options of a deployment. The default accepts no [`Obstacle`](super::Obstacle).
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Options {
    /// The services whose data is copied to their new nodes.
    pub moves: Vec<String>,
    /// The services that may start without their data.
    pub leave: Vec<String>,
    /// The services whose data is replaced with a backup.
    pub restore: Vec<String>,
    /// The ids of those backups. Default: the newest ones.
    pub backups: Vec<String>,
    /// The services that may lose their last instance or their quorum.
    pub interrupt: Vec<String>,
    /// The nodes that stay as they are.
    pub skip: Vec<String>,
    /// The nodes whose machines may come from another cluster, or be copies of other machines.
    pub adopt: Vec<String>,
    /// The ids of further obstacles that are accepted, such as `edited-files`.
    pub accept: Vec<String>,
    /// The services whose tags are fetched again from their registries. With `build`, the base images are.
    pub pull: Vec<String>,
    /// The number of nodes that are installed at the same time. 0 counts as 1.
    pub at_once: usize,
    /// `managed` or `static`, for nodes that have both modes.
    pub mode: Option<String>,
    /// True to plan, and change nothing.
    pub dry_run: bool,
    /// True to restore the earlier version if a step fails.
    pub rollback_on_failure: bool,
    /// A folder in the Git work tree whose commit the history names.
    pub repository: Option<PathBuf>,
    /// The folder of the topology file, in which the paths of `build` start. Default: the current folder.
    pub folder: PathBuf,
    /// Further work on a cluster of Kubernetes.
    pub operation: Option<Operation>,
    /// `--force`, which also the installers of released templates know.
    #[doc(hidden)]
    pub force: bool,
    /// The work that takes the place of the installation.
    pub(super) maintenance: Option<Maintenance>,
    /// For a rollback, the serial of the history that had its version.
    pub(super) rollback_from: Option<u64>,
    /// For a rollback, the id of the cluster. Nodes of the earlier version can belong to another one by now.
    pub(super) cluster: Option<String>,
}

/// A task that a deployment does on Kubernetes, in addition to the changes of the file.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub enum Operation {
    /// Restores the snapshot with this name.
    Restore(String),
    /// Restarts each node with new certificates.
    RotateCertificates,
    /// Removes this node, although the file still has it.
    Remove(String),
}

/// An option that accepts an obstacle. `Display` prints it as the command takes it.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Consent {
    /// An entry for [`Options::moves`].
    Move(String),
    /// An entry for [`Options::leave`].
    Leave(String),
    /// Entries for [`Options::interrupt`].
    Interrupt(Vec<String>),
    /// Entries for [`Options::skip`].
    Skip(Vec<String>),
    /// Entries for [`Options::adopt`].
    Adopt(Vec<String>),
    /// Entries for [`Options::accept`].
    Accept(Vec<String>),
}

impl fmt::Display for Consent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Move(name) => write!(f, "--move {name}"),
            Self::Leave(name) => write!(f, "--leave {name}"),
            Self::Interrupt(names) => write!(f, "--interrupt {}", names.join(",")),
            Self::Skip(names) => write!(f, "--skip {}", names.join(",")),
            Self::Adopt(names) => write!(f, "--adopt {}", names.join(",")),
            Self::Accept(ids) => write!(f, "--accept {}", ids.join(",")),
        }
    }
}

impl serde::Serialize for Consent {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// The ids of [`Options::accept`] that the planner reads. The nodes read the others.
pub(super) const OTHER_BUILD: &str = "other-build";
pub(super) const OTHER_IMAGE: &str = "other-image";

impl Options {
    /// Adds the option that an obstacle names.
    pub fn add(&mut self, consent: Consent) {
        match consent {
            Consent::Move(name) => self.moves.push(name),
            Consent::Leave(name) => self.leave.push(name),
            Consent::Interrupt(names) => self.interrupt.extend(names),
            Consent::Skip(names) => self.skip.extend(names),
            Consent::Adopt(names) => self.adopt.extend(names),
            Consent::Accept(ids) => self.accept.extend(ids),
        }
    }

    /// Checks that the options name services and nodes of a topology.
    #[doc(hidden)]
    pub fn check(&self, topology: &Topology) -> Result<(), Error> {
        for name in self.moves.iter().chain(&self.leave).chain(&self.pull) {
            service(topology, name)?;
        }
        for name in &self.restore {
            let id = service(topology, name)?;
            if topology.backup_of(id).is_none() {
                return Err(Error::said(Exit::Usage, format!("{name} has no `backup` in this file")));
            }
            if topology[id].placement.iter().all(|node| self.skip.contains(&topology[*node].name.to_string()))
            {
                return Err(Error::said(Exit::Usage, format!("--skip leaves no node of {name}")));
            }
        }
        for name in self.skip.iter().chain(&self.adopt) {
            node(name, topology)?;
        }
        if let Some(operation) = &self.operation {
            operation.check(topology)?;
        }
        if topology
            .nodes
            .iter()
            .all(|node| self.skip.contains(&node.name.to_string()) || self.removes(&node.name))
        {
            let problem =
                if self.skip.is_empty() { "there is no node to deploy to" } else { "--skip leaves no node" };
            return Err(Error::said(Exit::Usage, problem));
        }
        Ok(())
    }

    /// Returns the services that may be interrupted. A restore stops Kubernetes whatever its state.
    pub(super) fn interrupted(&self, topology: &Topology) -> Vec<String> {
        let restored = topology.kubernetes.iter().filter(|_| self.restores());
        let services = restored.flat_map(|own| own.agent_service.into_iter().chain([own.server_service]));
        services.map(|id| topology[id].name.to_string()).chain(self.interrupt.iter().cloned()).collect()
    }

    pub(super) fn restored<'t>(&self, topology: &'t Topology) -> impl Iterator<Item = &'t Backup> {
        topology
            .all_backups()
            .iter()
            .filter(|own| self.restore.contains(&topology[own.service].name.to_string()))
    }

    /// Returns the options of `install.sh`.
    pub(super) fn for_installer(&self) -> Vec<String> {
        let mode = self.mode.iter().flat_map(|mode| ["--mode", mode]);
        mode.chain(self.leave.iter().chain(&self.restore).flat_map(|name| ["--leave", name]))
            .chain(
                self.accept
                    .iter()
                    .filter(|id| *id != OTHER_BUILD && *id != OTHER_IMAGE)
                    .flat_map(|id| ["--accept", id]),
            )
            .chain(
                matches!(&self.maintenance, Some(Maintenance::Reboot(own)) if own.if_needed)
                    .then_some("--reboot-need"),
            )
            .chain(self.force.then_some("--force"))
            .chain(self.rolls_back().then_some("--skip-jobs"))
            .chain(self.restores().then_some("--restoring"))
            .map(str::to_owned)
            .collect()
    }

    pub(super) const fn rolls_back(&self) -> bool {
        self.rollback_from.is_some()
    }

    pub(super) const fn restores(&self) -> bool {
        matches!(self.operation, Some(Operation::Restore(_)))
    }

    pub(super) fn removes(&self, node: &str) -> bool {
        matches!(&self.operation, Some(Operation::Remove(name)) if name == node)
    }
}

impl Operation {
    fn check(&self, topology: &Topology) -> Result<(), Error> {
        kubernetes(topology)?;
        match self {
            Self::Restore(_) => with_etcd(topology),
            Self::Remove(name) if topology.kubernetes_on(node(name, topology)?).is_none() => {
                Err(Error::said(Exit::Usage, format!("{name} is no node of Kubernetes")))
            }
            _ => Ok(()),
        }
    }
}
