//! The thing that the user wants from the cluster, and the risks that the user accepts for it.

mod maintenance;
mod options;
mod point_in_time;
mod source;

use std::collections::BTreeSet;

use rancher_topology::Topology;
use rancher_topology::topology::Backup;
use serde::{Deserialize, Serialize};

use super::refusal::{Consent, Refusal};
use super::stored_secrets::restored_by_rollback;
pub(super) use maintenance::database;
pub use maintenance::{DatabaseCopy, Maintenance, Promotion, Reboot};
pub use options::{Operation, Options};
pub use point_in_time::PointInTime;
pub use source::Source;

/// A command. Each one has its list of phases in `plan/commands/`.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Request {
    Deploy,
    Rollback(Rollback),
    Restore(Restore),
    /// Only a program can ask for a restore of services in the same run.
    Kubernetes {
        operation: Operation,
        restore: Restore,
    },
    Reboot(Reboot),
    Restart {
        service: String,
    },
    Uninstall,
    Promote(Promotion),
    StartCopy(DatabaseCopy),
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) struct Rollback {
    /// The serial of the history in which the version was chosen.
    pub(super) serial: u64,
    /// The id of the cluster. Nodes of the earlier version can belong to another one by now.
    pub(super) cluster: Option<String>,
    /// The number of the last deployment that made the version healthy on all nodes.
    pub(super) last_success: Option<u64>,
    /// Sentences for the plan about the chosen version.
    pub(super) notes: Vec<String>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) struct Restore {
    pub(super) services: Vec<String>,
    /// The ids of the backups that the user has chosen. The other services get their newest one.
    pub(super) backups: Vec<String>,
    #[serde(default)]
    pub(super) source: Source,
}

impl Restore {
    /// Returns the source for one of the services. Beside the end of a database's archive, the others get their newest backups.
    pub(super) fn source_for(&self, backup: &Backup) -> &Source {
        match self.source {
            Source::Time(_) if backup.archive.is_none() => &Source::Backups,
            _ => &self.source,
        }
    }
}

impl Request {
    /// Returns the request of [`Cluster::deploy`](super::Cluster::deploy), which the released API has in its options.
    pub(super) fn from_options(options: &Options) -> Self {
        let restore = Restore {
            services: options.restore.clone(),
            backups: options.backups.clone(),
            source: options.source.clone(),
        };
        match &options.operation {
            Some(operation) => Self::Kubernetes { operation: operation.clone(), restore },
            // An id without a service has to be refused, and not ignored.
            None if restore.services.is_empty() && restore.backups.is_empty() => Self::Deploy,
            None => Self::Restore(restore),
        }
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

    pub(super) const fn restore(&self) -> Option<&Restore> {
        match self {
            Self::Restore(restore) | Self::Kubernetes { restore, .. } => Some(restore),
            _ => None,
        }
    }

    /// True if the request replaces the data of a service, and takes it from this source.
    pub(super) fn restores_from(&self, source: &Source) -> bool {
        self.restore().is_some_and(|restore| !restore.services.is_empty() && restore.source == *source)
    }

    /// True if the data comes from the cluster's own storage, as after the loss of machines.
    pub(super) fn restores_own_backups(&self) -> bool {
        let is_own = |restore: &Restore| matches!(restore.source, Source::Backups | Source::Time(_));
        !self.restored_services().is_empty() && self.restore().is_some_and(is_own)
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
        if let Self::Kubernetes { operation, .. } = self { Some(operation) } else { None }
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
