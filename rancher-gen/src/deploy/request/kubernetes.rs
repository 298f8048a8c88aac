//! The work on Kubernetes that no change of the file asks for.

use rancher_topology::Topology;
use serde::{Deserialize, Serialize};

use crate::error::Error;
use crate::exit::Exit;
use crate::find::{kubernetes, node, with_etcd};

/// A task that a deployment does on Kubernetes, in addition to the changes of the file.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Operation {
    /// Restores the snapshot with this name.
    Restore(String),
    /// Restarts each node with new certificates.
    RotateCertificates,
    /// Removes this node, although the file still has it.
    Remove(String),
}

impl Operation {
    pub(super) fn check(&self, topology: &Topology) -> Result<(), Error> {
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
