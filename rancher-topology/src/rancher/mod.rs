//! Facts and lints specific to Rancher 1.0 and 1.1 with the cluster manager (`rancher-ha.sh`).
//!
//! The rest of this crate is independent of Rancher. The key `rancher-1` in a topology file enables this module.
//! Source: the releases' own scripts and cattle's `haconfig` (rancher/rancher v1.0.1 to v1.1.4, rancher/cattle).

mod example;
mod failure;
mod lints;
mod release;

pub(crate) use example::REST;
pub use failure::Remark;
pub use release::{NoRelease, Release};

use crate::lint::Set;
use crate::topology::{Rancher1, Topology};

/// The lints for Rancher 1.0 and 1.1 with the cluster manager.
pub(crate) const LINTS: Set = Set {
    name: "rancher-1",
    about: "Rancher 1.0 and 1.1 with the cluster manager. The key `rancher-1` enables these lints.",
    applies: |document| document.rancher_1.is_some(),
    families: lints::FAMILIES,
};

impl Rancher1 {
    /// Returns the number of cluster managers.
    #[must_use]
    pub fn size(&self, topology: &Topology) -> usize {
        topology[self.cluster_manager].placement.len()
    }

    /// Returns the port variables of `server.conf`, each with its published host port or Rancher's default.
    ///
    /// Source: cattle's `HaConfigInput`. The variable names come from `haconfig/script.ftl`.
    #[must_use]
    pub fn ports(&self, topology: &Topology) -> Vec<(&'static str, u16)> {
        let defaults = [
            ("CATTLE_HA_PORT_REDIS", 6379),
            ("CATTLE_HA_PORT_SWARM", 2376),
            ("CATTLE_HA_PORT_HTTP", 80),
            ("CATTLE_HA_PORT_HTTPS", 443),
            ("CATTLE_HA_PORT_PP_HTTP", 81),
            ("CATTLE_HA_PORT_PP_HTTPS", 444),
            ("CATTLE_HA_PORT_ZK_CLIENT", 2181),
            ("CATTLE_HA_PORT_ZK_QUORUM", 2888),
            ("CATTLE_HA_PORT_ZK_LEADER", 3888),
        ];
        let carried = |port| topology.meshes.iter().find(|mesh| mesh.port == port).map(|mesh| mesh.published);
        let published = |port| {
            topology.services.iter().flat_map(|service| &service.publish).find_map(|p| p.host_port_of(port))
        };
        defaults
            .map(|(name, port)| (name, carried(port).or_else(|| published(port)).unwrap_or(port)))
            .to_vec()
    }
}
