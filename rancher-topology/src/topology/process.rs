//! Host processes: services that systemd runs outside containers.

use super::{InstanceId, Known, NodeId, Service, Topology};
use crate::document::{OnChange, Restart};

/// The kernel parameter with the first port that any user may bind.
const FIRST_FREE_PORT: &str = "net.ipv4.ip_unprivileged_port_start";

/// The settings of a service that runs as a host process.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Process {
    /// The full name of the systemd unit: `etcd.service`.
    pub unit: String,
    /// `true` if a package brings the unit. Otherwise a rendered unit runs [`Service::command`].
    pub is_packaged: bool,
    /// The packages to install where they are missing.
    pub packages: Vec<String>,
    /// The way in which the process gets its changed files.
    pub on_change: Known<OnChange>,
    /// The folders on the node in which the process stores data.
    pub data: Vec<String>,
    /// `true` if the service stands for pods of Kubernetes, which have no unit.
    pub(crate) is_in_pods: bool,
}

impl Process {
    /// Returns whether the process is Docker itself, as in a Swarm. Such a service only describes Docker's traffic.
    #[must_use]
    pub fn is_engine(&self) -> bool {
        self.unit == "docker.service"
    }

    /// Returns whether the rendered files install and start the process. Otherwise the service only describes traffic.
    #[must_use]
    pub fn is_installed(&self) -> bool {
        !self.is_engine() && !self.is_in_pods
    }

    /// The path of the rendered drop-in, behind the name of a package's unit.
    pub const DROP_IN: &'static str = ".d/50-rancher-gen.conf";

    /// The path of the drop-in that checks a process's data before each start, behind the name of its unit.
    pub const DATA_DROP_IN: &'static str = ".d/rancher-gen-data.conf";
}

impl Restart {
    /// Returns the value of systemd's `Restart=`. systemd never restarts a unit that a person has stopped.
    #[must_use]
    pub const fn in_systemd(self) -> &'static str {
        match self {
            Self::Always | Self::UnlessStopped => "always",
            Self::OnFailure => "on-failure",
            Self::No => "no",
        }
    }
}

impl Service {
    /// Returns whether the service stands for pods of Kubernetes.
    #[must_use]
    pub fn is_in_pods(&self) -> bool {
        self.process().is_some_and(|own| own.is_in_pods)
    }

    /// Returns the noun for `count` instances of the service: `container`, `containers`, `process` or `processes`.
    #[must_use]
    pub const fn noun(&self, count: usize) -> &'static str {
        match (self.is_container(), count) {
            (true, 1) => "container",
            (true, _) => "containers",
            (false, 1) => "process",
            (false, _) => "processes",
        }
    }
}

impl Topology {
    /// Returns the containers on a node, in file order.
    pub fn containers_on(&self, node: NodeId) -> impl Iterator<Item = InstanceId> + '_ {
        self.instances_on(node).iter().copied().filter(|one| self[self[*one].service].is_container())
    }

    /// Returns the host processes on a node, in file order. The engine and its pods are not among them.
    pub fn processes_on(&self, node: NodeId) -> impl Iterator<Item = (InstanceId, &Process)> {
        let all = self.instances_on(node).iter();
        all.filter_map(|one| {
            Some((*one, self[self[*one].service].process().filter(|own| own.is_installed())?))
        })
    }
}

impl Service {
    /// True if the file gives it a `user` other than root.
    pub(crate) fn has_user_without_root(&self) -> bool {
        self.user.as_deref().is_some_and(|user| !is_root(user))
    }
}

/// True for a `user` such as `root` or `0:999`.
pub(crate) fn is_root(user: &str) -> bool {
    matches!(user.split(':').next(), Some("0" | "root"))
}

impl Topology {
    /// Returns a port that a host process with `run` can bind only with a capability.
    #[must_use]
    pub fn low_port_without_root(&self, service: &Service) -> Option<u16> {
        if service.process()?.is_packaged || !service.has_user_without_root() {
            return None;
        }
        let sockets = service.listen.iter().filter(|ports| ports.whole_protocol().is_none());
        let port = sockets.map(|ports| ports.range.first()).min()?;
        let is_refused = |node: &NodeId| {
            let written = self.pool_of(*node).sysctls.iter().find(|(key, _)| key.as_str() == FIRST_FREE_PORT);
            port < written.and_then(|(_, value)| value.parse().ok()).unwrap_or(1024)
        };
        service.placement.iter().any(is_refused).then_some(port)
    }
}
