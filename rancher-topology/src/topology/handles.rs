//! Finds the changes by a program after which the handles of a topology lead nowhere.

use super::Topology;

/// The length of each list that a handle indexes, with the name of its field.
pub(super) type Lengths = Vec<(&'static str, usize)>;

impl Topology {
    pub(super) fn lengths(&self) -> Lengths {
        vec![
            ("subnets", self.subnets.len()),
            ("overlays", self.overlays.len()),
            ("bridges", self.bridges.len()),
            ("pools", self.pools.len()),
            ("nodes", self.nodes.len()),
            ("externals", self.externals.len()),
            ("groups", self.groups.len()),
            ("databases", self.databases.len()),
            ("load_balancers", self.load_balancers.len()),
            ("starters", self.starters.len()),
            ("services", self.services.len()),
            ("meshes", self.meshes.len()),
            ("instances", self.instances.len()),
        ]
    }

    /// Returns a field that no longer agrees with the others. Changes of plain values, such as an image, do not count.
    #[doc(hidden)]
    #[must_use]
    pub fn inconsistent_field(&self) -> Option<&'static str> {
        let mut lengths = self.lengths().into_iter().zip(&self.resolved_lengths);
        if let Some(((field, _), _)) = lengths.find(|(now, resolved)| now != *resolved) {
            return Some(field);
        }
        let placed = self.service_ids().flat_map(|id| self[id].placement.iter().map(move |node| (id, *node)));
        if !placed.eq(self.instances.iter().map(|instance| (instance.service, instance.node))) {
            return Some("placement");
        }
        let pooled = self.pool_ids().flat_map(|id| self[id].nodes.iter().map(move |node| (id, *node)));
        if !pooled.eq(self.node_ids().map(|id| (self[id].pool, id))) {
            return Some("nodes");
        }
        None
    }
}
