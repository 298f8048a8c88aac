//! The facts that a node reports about its installed version.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::acme::DomainState;
use super::backups::{Retention, ServiceBackups, UnfinishedChoice};
use super::images::{StoredBuild, TaggedBuild};
use super::jobs::JobState;
use super::kubernetes::Member;
use super::lock::Lock;
use super::mesh::MeshMember;

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
#[expect(clippy::struct_excessive_bools, reason = "each one is an independent key of the reply")]
pub(crate) struct NodeState {
    pub(crate) notes: Vec<String>,
    /// The lock, if another deployment holds it.
    pub(crate) lock: Option<Lock>,

    /// A digest of the ids of the system and the hardware. Clones can share it.
    pub(crate) machine: Option<String>,
    pub(crate) addresses: Vec<Ipv4Addr>,
    pub(crate) architecture: String,
    /// It is reported only by an inspection, if the node's address is on WireGuard.
    pub(crate) tunnel_peers: Vec<TunnelPeer>,
    /// Its address in the mesh that it has joined. That comes before its installation.
    pub(crate) mesh_address: Option<Ipv4Addr>,
    /// Its peers there, and the node itself.
    pub(crate) mesh_members: Vec<MeshMember>,
    /// It is reported only with `--reboot-need`.
    pub(crate) needs_reboot: bool,

    pub(crate) installed: bool,
    pub(crate) was_healthy: bool,
    /// The address of the node in the installed version.
    pub(crate) installed_address: Option<Ipv4Addr>,
    /// The name of the installed topology, if the node knows it.
    pub(crate) topology: Option<String>,
    pub(crate) cluster: Option<ClusterRecord>,
    /// The installed version as JSON, if `deploy` installed it.
    pub(crate) record: Option<String>,
    /// The deployments and the healthy versions of the cluster, as JSON.
    pub(crate) history: Option<String>,

    pub(crate) health: Health,
    /// The containers that cannot save, or that have not answered this question in time.
    pub(crate) unsaved: Vec<String>,
    /// The alerts come from the same list.
    pub(crate) problems: Vec<NodeProblem>,
    pub(crate) advice: Vec<NodeAdvice>,
    /// The services that were restarted after a crash during the last day.
    pub(crate) crashes: Vec<CrashCount>,
    pub(crate) containers: Vec<Container>,
    pub(crate) jobs: Vec<JobState>,
    /// The services that an installation left as they were, because their job had not succeeded.
    pub(crate) held: Vec<String>,
    /// The containers and processes that are the active member of their service.
    pub(crate) active: Vec<String>,
    /// The containers that have a stand-in.
    pub(crate) stand_ins: Vec<String>,
    /// True if its proxy has the gates of a deployment that has not finished.
    pub(crate) has_gates: bool,
    /// The containers with `start-first` whose data a stand-in would lack.
    pub(crate) with_anonymous_volumes: Vec<String>,
    /// The memory that each container with `start-first` uses.
    pub(crate) used_memory: Vec<UsedMemory>,
    /// The KiB that further containers can get. It is reported together with `used_memory`.
    pub(crate) available_memory: Option<u64>,
    pub(crate) kubernetes: Member,
    /// Only an inspection reports it, for the host processes whose product has versions that lose data.
    pub(crate) versions: Vec<ProcessVersion>,
    /// The members of its host processes, as far as this node knows their present state.
    pub(crate) members: Vec<super::members::ListedMember>,
    pub(crate) member_key_digest: Option<String>,
    /// The installed host processes that have been healthy at some time.
    pub(crate) once_healthy: Vec<String>,
    /// The data folder that a PostgreSQL outside a container has written last.
    pub(crate) postgresql_folder: Option<String>,
    /// Its member of a database with `placement`.
    pub(crate) database: Option<super::database::DatabaseState>,
    /// True if its voter of such a database keeps crashing on its data.
    pub(crate) has_crashing_voter: bool,
    /// True if the node has reported nothing else, because a disk does not answer.
    pub(crate) has_hung_disk: bool,

    pub(crate) data: Vec<DataClaim>,
    /// The folders that have taken part in a move, and that no service of the node uses since.
    pub(crate) copies: Vec<FolderCopy>,
    /// The claimed folders that were removed, or replaced by empty ones.
    pub(crate) lost_data: Vec<String>,
    /// Those among them whose disk is not mounted.
    pub(crate) missing_mounts: Vec<MissingMount>,
    pub(crate) backup_ages: Vec<ServiceBackups>,
    /// The services whose restore has not finished.
    pub(crate) restoring: Vec<String>,
    pub(crate) unfinished_choices: Vec<UnfinishedChoice>,
    /// The services whose last restore has set a folder aside here.
    pub(crate) undoable: Vec<String>,
    /// An entry for each installed service with backups.
    pub(crate) retention: Vec<Retention>,

    /// The images of the folder that the node has.
    pub(crate) tags: Vec<TaggedBuild>,
    pub(crate) running_builds: Vec<RunningBuild>,
    pub(crate) builds: Vec<StoredBuild>,

    pub(crate) secret_digests: Vec<SecretDigest>,
    /// The certificates between the members of a service.
    pub(crate) certificates: Vec<CertificateExpiry>,

    /// The targets of this node's `haproxy`.
    pub(crate) targets: Vec<Ipv4Addr>,
    /// The targets that an earlier deployment has left out.
    pub(crate) drained: Vec<Ipv4Addr>,
    pub(crate) domains: Vec<DomainState>,
    /// The thumbprint of the key of the ACME account.
    pub(crate) acme_account: Option<String>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct UsedMemory {
    pub(crate) container: String,
    pub(crate) kibibytes: u64,
}

impl NodeState {
    /// Returns whether the node claims a folder as the data of a service.
    pub(crate) fn claims(&self, service: &str, folder: &str) -> bool {
        self.data.iter().any(|claim| claim.service == service && claim.path == folder)
    }

    /// Returns the id of a folder's copy if it has this state. The playbook gives its copies an empty id.
    pub(crate) fn copy(&self, state: CopyState, folder: &str) -> Option<&str> {
        let copy = self.copies.iter().find(|copy| copy.state == state && copy.path == folder)?;
        Some(&copy.id)
    }

    pub(crate) fn has_copy(&self, state: CopyState, folder: &str) -> bool {
        self.copy(state, folder).is_some()
    }

    pub(crate) fn retention_of(&self, service: &str) -> Option<&Retention> {
        self.retention.iter().find(|retention| retention.service == service)
    }

    /// Returns the build that the tag of an image names on the node.
    pub(crate) fn tagged(&self, image: &str) -> Option<&str> {
        TaggedBuild::find(&self.tags, image)
    }

    pub(crate) fn has_build(&self, id: &str) -> bool {
        self.builds.iter().any(|build| build.id == id)
    }

    /// Returns the build that a container runs.
    pub(crate) fn build_of(&self, container: &str) -> Option<&str> {
        let running = self.running_builds.iter().find(|running| running.container == container)?;
        Some(&running.build)
    }

    /// Returns the image of a container or a job.
    pub(crate) fn image_of(&self, name: &str) -> Option<&str> {
        let image = match self.containers.iter().find(|container| container.name == name) {
            Some(container) => &container.image,
            None => &self.jobs.iter().find(|job| job.name == name)?.image,
        };
        if image.is_empty() { None } else { Some(image) }
    }
}

/// The installed containers and processes of a node.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Health {
    pub(crate) instances: Vec<InstanceHealth>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct InstanceHealth {
    pub(crate) name: String,
    /// The reason why it is not healthy.
    pub(crate) problem: Option<String>,
}

impl Health {
    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        self.instances.iter().map(|instance| instance.name.as_str())
    }

    pub(crate) fn healthy(&self) -> impl Iterator<Item = &str> {
        let healthy = self.instances.iter().filter(|instance| instance.problem.is_none());
        healthy.map(|instance| instance.name.as_str())
    }

    /// Returns the name and the problem of each instance that is not healthy.
    pub(crate) fn unhealthy(&self) -> impl Iterator<Item = (&str, &str)> {
        self.instances
            .iter()
            .filter_map(|instance| Some((instance.name.as_str(), instance.problem.as_deref()?)))
    }

    pub(crate) fn is_healthy(&self, instance: &str) -> bool {
        self.healthy().any(|name| name == instance)
    }

    pub(crate) fn all_are_healthy(&self) -> bool {
        self.unhealthy().next().is_none()
    }
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct NodeProblem {
    pub(crate) kind: ProblemKind,
    pub(crate) name: String,
    pub(crate) text: String,
}

/// The command that a node advises for one of its problems.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct NodeAdvice {
    pub(crate) kind: ProblemKind,
    pub(crate) name: String,
    pub(crate) purpose: String,
    pub(crate) command: String,
    pub(crate) effect: AdviceEffect,
}

/// The effect of an advised command.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum AdviceEffect {
    /// It changes nothing.
    Looks,
    /// It keeps all data, and changes only the machines of the file. It can restart services.
    Repairs,
    /// It gives up data, a service, a machine or a protection. Only a person should decide that.
    Discards,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum ProblemKind {
    Failover,
    Service,
    Job,
    Domain,
    Disk,
    Certificate,
    Maintenance,
    Neighbour,
    Update,
    /// The firewall was gone and is back, or a change of it is unfinished.
    Gap,
    /// Docker lacks its own iptables rules.
    Docker,
    /// A folder is not the recorded one.
    Data,
    /// A copy of a folder has become the data.
    Copy,
    /// A container sees another folder than its node.
    Mount,
    /// A container runs another build than the recorded one.
    Version,
    Timer,
    /// A backup is overdue.
    Backup,
    /// The storage does not take the log of a database.
    Archive,
    /// Backups are gone from the storage. For the base backups of a database, nodes report `vanished-archive`.
    #[serde(alias = "vanished-archive")]
    Vanished,
    /// A copy of a database runs beside it.
    DatabaseCopy,
    /// The machine can be a copy of the installed one.
    Machine,
    Memory,
    /// A container has opened a connection that the file lacks. If it is being blocked, the kind is another one.
    Undeclared,
    /// The operating system needs its administrator.
    Upkeep,
    /// An automatic update needs a restart.
    Restart,
    /// The node was installed without the record of its builds, and without the guard.
    Record,
    #[serde(other)]
    Other,
}

/// A peer of WireGuard to which the node sends no keepalives, so that its first packet needs a rule.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct TunnelPeer {
    pub(crate) interface: String,
    /// The UDP port of this node.
    pub(crate) port: String,
    /// The peer's address outside the tunnel, or `(none)`.
    pub(crate) endpoint: String,
    /// Its ranges inside the tunnel, with commas between them.
    pub(crate) allowed: String,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct ProcessVersion {
    pub(crate) name: String,
    /// It is empty if the node cannot tell.
    pub(crate) version: String,
    pub(crate) state: ProgramState,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum ProgramState {
    /// The program is missing, and the version comes from the package manager.
    Offered,
    Installed,
    Running,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct CrashCount {
    pub(crate) name: String,
    /// The number of restarts since its start.
    pub(crate) restarts: u64,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Container {
    pub(crate) name: String,
    pub(crate) image: String,
    /// The time in UTC.
    pub(crate) started: String,
}

/// A folder or a volume that has the data of a service.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct DataClaim {
    pub(crate) usage: Usage,
    pub(crate) service: String,
    pub(crate) path: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Usage {
    /// The installed version does not use it.
    Left,
    Used,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct MissingMount {
    pub(crate) folder: String,
    pub(crate) mount_point: String,
    /// The command that mounts it. A saved survey can lack it.
    #[serde(default)]
    pub(crate) command: Option<String>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct FolderCopy {
    pub(crate) state: CopyState,
    pub(crate) path: String,
    /// Both nodes of a move record the same id.
    pub(crate) id: String,
}

/// The state of a folder in a move.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum CopyState {
    /// A copy was interrupted.
    Partial,
    /// A copy has arrived.
    Complete,
    /// Another node has newer data.
    Stale,
    /// Only the cluster's record tells of its copy to another node, and its service could start again here.
    Unfinished,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct RunningBuild {
    pub(crate) container: String,
    pub(crate) build: String,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct SecretDigest {
    pub(crate) name: String,
    /// A short digest of its value and the salt of this run.
    pub(crate) digest: String,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct CertificateExpiry {
    /// The container or process.
    pub(crate) name: String,
    pub(crate) day: String,
}

/// `cluster.json`, which describes the nodes that cannot answer. The playbook reads and writes it too.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct ClusterRecord {
    pub(crate) nodes: BTreeMap<String, Ipv4Addr>,
    /// The destinations for ssh that differ from the address.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) ssh: BTreeMap<Ipv4Addr, String>,
    /// The node, the service and the folder, with tabs between them.
    pub(crate) data: Vec<String>,
}
