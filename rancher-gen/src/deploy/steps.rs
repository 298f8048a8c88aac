//! The steps that the planner makes and the driver runs.

use std::net::Ipv4Addr;

use rancher_topology::rollout::{Folder, planning};
use rancher_topology::topology::{NodeId, ServiceId};

use super::backups;
use super::kubernetes::{Errand, Part};
use super::maintenance::Reboot;
use crate::remote::Host;

pub(super) use planning::{Effect, ServiceChange};

pub(super) type Change = planning::Change<Part>;

#[derive(Debug, Clone)]
pub(super) enum Step {
    /// Fetches images and packages.
    Pull(Vec<NodeId>),
    /// Lets the firewalls allow the traffic of both versions.
    Open(Vec<NodeId>),
    /// Copies data to or from some nodes, and then installs them at the same time.
    Install(Vec<Change>, Vec<Move>),
    /// Runs a job of the new version on a node.
    Job(ServiceId, NodeId),
    /// Restarts containers for their new configuration files.
    Restart(NodeId, Vec<ServiceChange>),
    /// Restarts containers or processes because the user asks for it.
    Cycle(NodeId, Vec<ServiceChange>),
    /// Reboots a node. Its change restarts all services.
    Reboot(Change, Reboot),
    /// Removes the services and the files from a machine that has left the topology.
    Uninstall(Host, Vec<ServiceChange>),
    Kubernetes(Errand),
    Restore(backups::Phase),
}

impl Step {
    pub(super) fn changes(&self) -> &[Change] {
        if let Self::Install(changes, _) = self { changes } else { &[] }
    }

    pub(super) fn moves(&self) -> &[Move] {
        if let Self::Install(_, moves) = self { moves } else { &[] }
    }

    /// Returns the changes of services, node by node.
    pub(super) fn services(&self) -> impl Iterator<Item = &[ServiceChange]> {
        let (changes, own) = match self {
            Self::Install(changes, _) => (&changes[..], None),
            Self::Reboot(change, _) => (std::slice::from_ref(change), None),
            Self::Restart(_, services) | Self::Cycle(_, services) | Self::Uninstall(_, services) => {
                (&[][..], Some(&services[..]))
            }
            _ => (&[][..], None),
        };
        changes.iter().map(|change| &change.services[..]).chain(own)
    }
}

/// A folder that follows its service to another node.
#[derive(Debug, Clone)]
pub(super) struct Move {
    pub(super) folder: Folder,
    pub(super) from: Host,
    pub(super) to: NodeId,
}

impl Move {
    /// Returns what tells its copy from others. Services that share a folder share the copy.
    pub(super) fn copy(&self) -> (Ipv4Addr, NodeId, &str) {
        (self.from.address, self.to, &self.folder.path)
    }
}

/// Names a folder or a volume in a sentence.
pub(super) fn place(path: &str) -> String {
    if path.starts_with('/') || path == Folder::ANONYMOUS {
        path.to_owned()
    } else {
        format!("the volume {path}")
    }
}

/// The reasons why a deployment ended early.
pub(super) type Stop = Vec<String>;
