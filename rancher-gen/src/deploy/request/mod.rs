//! The thing that the user wants from the cluster, and the risks that the user accepts for it.

mod kubernetes;
mod maintenance;
mod options;
mod point_in_time;
mod restore;
mod source;

use std::collections::BTreeSet;

use rancher_topology::Topology;
use rancher_topology::topology::Backup;
use serde::{Deserialize, Serialize};

use super::refusal::{Consent, Refusal};
use super::stored_secrets::restored_by_rollback;
use crate::error::Error;
use crate::exit::Exit;
pub use kubernetes::Operation;
pub(super) use maintenance::database;
pub use maintenance::{DatabaseCopy, Maintenance, Promotion, Reboot};
pub use options::Options;
pub use point_in_time::PointInTime;
pub use restore::Restore;
pub use source::Source;

/// A command. Each one has its list of phases in `plan/commands/`.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Request {
    Deploy,
    Rollback(Rollback),
    Restore(Restore),
    Kubernetes { operation: Operation },
    Reboot(Reboot),
    Restart { service: String },
    Uninstall,
    Promote(Promotion),
    StartCopy(DatabaseCopy),
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Rollback {
    /// The serial of the history in which the version was chosen.
    pub(super) serial: u64,
    /// The id of the cluster. Nodes of the earlier version can belong to another one by now.
    pub(super) cluster: Option<String>,
    /// The number of the last deployment that made the version healthy on all nodes.
    pub(super) last_success: Option<u64>,
    /// Sentences for the plan about the chosen version.
    pub(super) notes: Vec<String>,
}

impl Request {
    /// Returns the request of [`Cluster::deploy`](super::Cluster::deploy). An upgrade restores the dump that it has taken.
    pub(crate) fn deployment(options: &Options) -> Self {
        if options.upgrade.is_empty() {
            return Self::Deploy;
        }
        Self::Restore(Restore { source: Source::LastDump, ..Restore::new(&options.upgrade) })
    }

    /// Checks that the request and its options fit a topology.
    pub(crate) fn check(&self, topology: &Topology, options: &Options) -> Result<(), Error> {
        options.check(topology)?;
        if !options.upgrade.is_empty() && !self.restores_from(&Source::LastDump) {
            return Err(Error::said(Exit::Usage, "only a deployment can upgrade a database"));
        }
        match self {
            Self::Restore(restore) => restore.check(topology, options)?,
            Self::Kubernetes { operation } => operation.check(topology)?,
            _ => {}
        }
        if topology.nodes.iter().all(|node| options.skips(&node.name) || self.removes_node(&node.name)) {
            let problem = if options.skip.is_empty() {
                "there is no node to deploy to"
            } else {
                "--skip leaves no node"
            };
            return Err(Error::said(Exit::Usage, problem));
        }
        Ok(())
    }

    pub(super) fn from_maintenance(maintenance: &Maintenance) -> Self {
        match maintenance {
            Maintenance::Reboot(reboot) => Self::Reboot(reboot.clone()),
            Maintenance::Restart(service) => Self::Restart { service: service.clone() },
            Maintenance::Uninstall => Self::Uninstall,
            Maintenance::Promote(promotion) => Self::Promote(promotion.clone()),
            Maintenance::StartCopy(copy) => Self::StartCopy(copy.clone()),
        }
    }

    /// True if its command line has an option.
    pub(super) fn takes(&self, consent: &Consent) -> bool {
        let is_deploy = matches!(self, Self::Deploy) || self.restores_from(&Source::LastDump);
        match consent {
            Consent::Move(_) | Consent::Upgrade(_) | Consent::Retire(_) => is_deploy,
            Consent::Leave(_) => is_deploy || matches!(self, Self::Restore(_)),
            Consent::Adopt(_) => self.installs_version(),
            Consent::Interrupt(_) | Consent::Skip(_) | Consent::Accept(_) | Consent::TakeLock => true,
        }
    }

    /// False for maintenance, which leaves the version and the history as they are.
    pub(super) const fn installs_version(&self) -> bool {
        !matches!(
            self,
            Self::Reboot(_) | Self::Restart { .. } | Self::Uninstall | Self::Promote(_) | Self::StartCopy(_)
        )
    }

    pub(super) const fn rollback(&self) -> Option<&Rollback> {
        if let Self::Rollback(rollback) = self { Some(rollback) } else { None }
    }

    pub(super) const fn is_rollback(&self) -> bool {
        self.rollback().is_some()
    }

    pub(crate) const fn restore(&self) -> Option<&Restore> {
        if let Self::Restore(restore) = self { Some(restore) } else { None }
    }

    /// Returns the source of the restored data.
    pub(crate) fn source(&self) -> Option<&Source> {
        Some(&self.restore()?.source)
    }

    /// True if the request replaces the data of a service, and takes it from this source.
    pub(super) fn restores_from(&self, source: &Source) -> bool {
        self.source() == Some(source)
    }

    /// True if the data comes from the cluster's own storage, as after the loss of machines.
    pub(super) fn restores_own_backups(&self) -> bool {
        matches!(self.source(), Some(Source::Backups | Source::Time(_)))
    }

    /// True if services get older data, so that the newest file can be the cause of the damage.
    pub(super) fn goes_back_in_time(&self) -> bool {
        !self.restored_services().is_empty() && !self.restores_from(&Source::LastDump)
    }

    /// Returns the names of the services whose data is replaced with a backup.
    pub(super) fn restored_services(&self) -> &[String] {
        self.restore().map_or(&[], |restore| &restore.services)
    }

    /// True if the user has said which data a service starts with: a backup, or none.
    pub(super) fn decides_data_of(&self, service: &str, options: &Options) -> bool {
        options.leave.iter().chain(self.restored_services()).any(|name| name == service)
    }

    /// True for the etcd of a database whose data the user replaces or gives up. It has nothing that Patroni cannot write again.
    pub(in crate::deploy) fn refounds(
        &self,
        topology: &Topology,
        options: &Options,
        id: rancher_topology::topology::ServiceId,
    ) -> bool {
        let cluster = topology.database_cluster_of(id).filter(|cluster| cluster.store == id);
        cluster.is_some_and(|cluster| self.decides_data_of(&cluster.name, options))
    }

    /// Returns the `backup` of each restored service.
    pub(super) fn restored_backups<'t>(&self, topology: &'t Topology) -> Vec<&'t Backup> {
        let is_restored =
            |backup: &&Backup| self.restored_services().contains(&topology[backup.service].name.to_string());
        topology.all_backups().iter().filter(is_restored).collect()
    }

    pub(super) const fn kubernetes_operation(&self) -> Option<&Operation> {
        if let Self::Kubernetes { operation } = self { Some(operation) } else { None }
    }

    /// Returns the snapshot of etcd that Kubernetes goes back to.
    pub(super) fn kubernetes_snapshot(&self) -> Option<&str> {
        if let Operation::Restore(snapshot) = self.kubernetes_operation()? { Some(snapshot) } else { None }
    }

    /// True if the node leaves the cluster, although the file still has it.
    pub(super) fn removes_node(&self, node: &str) -> bool {
        matches!(self.kubernetes_operation(), Some(Operation::Remove(name)) if name == node)
    }

    /// Returns the services that may lose their last instance. A restore stops Kubernetes whatever its state.
    pub(super) fn interruptible_services(&self, options: &Options, topology: &Topology) -> Vec<String> {
        let mut services = Vec::new();
        if let Some(kubernetes) = &topology.kubernetes
            && self.kubernetes_snapshot().is_some()
        {
            let ids = kubernetes.agent_service.into_iter().chain([kubernetes.server_service]);
            services.extend(ids.map(|id| topology[id].name.to_string()));
        }
        services.extend(options.interrupt.iter().cloned());
        services
    }

    /// Returns the options that each call of `install.sh` gets.
    pub(super) fn installer_options(&self, options: &Options, topology: &Topology) -> Vec<String> {
        let restored_secrets =
            if self.is_rollback() { restored_by_rollback(topology) } else { BTreeSet::new() };
        let mut words = Vec::new();
        if let Some(mode) = &options.mode {
            words.extend(["--mode", mode]);
        }
        // The node would refuse to start a service whose data is gone, which is the usual reason for a restore.
        for service in options.leave.iter().chain(self.restored_services()) {
            words.extend(["--leave", service]);
        }
        // The node names an id that it does not know.
        for id in &options.accept {
            if Refusal::with_id(id).is_none_or(|refusal| !refusal.is_accepted_by_planner()) {
                words.extend(["--accept", id]);
            }
        }
        if matches!(self, Self::Reboot(reboot) if reboot.if_needed) {
            words.push("--reboot-need");
        }
        if options.force {
            words.push("--force");
        }
        if self.is_rollback() {
            words.push("--skip-jobs");
        }
        for secret in &restored_secrets {
            words.extend(["--earlier", secret]);
        }
        if self.kubernetes_snapshot().is_some() {
            words.push("--restoring");
        }
        words.into_iter().map(str::to_owned).collect()
    }
}
