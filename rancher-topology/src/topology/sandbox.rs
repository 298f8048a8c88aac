//! The restrictions under which systemd runs a host process.

use super::{InstanceId, ServiceKind, Topology};

/// The units of packages whose needs are known, and which have no sandbox of their own.
pub(crate) const KNOWN_UNITS: [&str; 3] = ["etcd.service", "haproxy.service", "patroni.service"];

/// A set of restrictions for a unit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Sandbox {
    /// For a server: about the rights of a container, with the node's files and network.
    Server,
    /// For a program that manages the node's network, containers or data. It only loses rights that none of them uses.
    Management,
}

impl Topology {
    /// Returns the sandbox of a host process, if it has one.
    #[must_use]
    pub fn sandbox_of(&self, instance: InstanceId) -> Option<Sandbox> {
        let id = self[instance].service;
        let service = &self[id];
        let process = service.process()?;
        if !self.pool_of(self[instance].node).supports_sandboxes() || service.privileged {
            return None;
        }
        if KNOWN_UNITS.contains(&process.unit.as_str()) {
            Some(Sandbox::Server)
        } else if service.kind == ServiceKind::Balancer || self.is_backup_job(id) {
            Some(Sandbox::Management)
        } else if process.is_packaged {
            None
        } else {
            Some(Sandbox::Server)
        }
    }
}
