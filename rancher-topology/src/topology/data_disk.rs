//! Disks that outlast the machines of a pool.

use std::path::Path;

use super::{Known, NodeId, Topology};
use crate::diagnostic::Span;

/// The folder in which Docker keeps named and anonymous volumes.
pub(crate) const VOLUMES: &str = "/var/lib/docker/volumes";

/// An encrypted EBS volume for each node of a pool.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct DataDisk {
    /// The size in GiB.
    pub size: u32,
    /// The absolute path of the mount point, without a slash at its end.
    pub mount: String,
    /// The number of daily snapshots that are kept.
    pub snapshots: Known<u32>,
    /// The operations per second, if the file sets them.
    pub iops: Option<u32>,
    /// The MiB per second, if the file sets them.
    pub throughput: Option<u32>,
    /// The location in the topology file.
    pub span: Span,
}

impl DataDisk {
    /// The device name of the attachment. It is the last one that AWS recommends, so the user's own volumes keep theirs.
    pub const DEVICE: &str = "sdp";

    /// Returns whether a host folder or a named volume is on the disk.
    pub(crate) fn holds(&self, source: &str) -> bool {
        Path::new(VOLUMES).join(source).starts_with(&self.mount)
            && !source.split('/').any(|part| part == "..")
    }
}

impl Topology {
    /// Returns whether a folder or a volume is on a data disk with daily snapshots.
    #[must_use]
    pub fn has_snapshots_of(&self, node: NodeId, path: &str) -> bool {
        self.pool_of(node).data_disk.as_ref().is_some_and(|disk| disk.holds(path) && *disk.snapshots > 0)
    }

    /// Returns whether a folder or a volume is on the data disk of a node, which outlives its machine.
    #[must_use]
    pub fn is_on_data_disk(&self, node: NodeId, path: &str) -> bool {
        self.pool_of(node).data_disk.as_ref().is_some_and(|disk| disk.holds(path))
    }
}
