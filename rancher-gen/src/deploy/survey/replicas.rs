//! The services that can be updated although a skipped node lacks its replica.

use rancher_topology::Topology;
use rancher_topology::document::Quorum;
use rancher_topology::product::stored_data;
use rancher_topology::rollout::ServiceChange;
use rancher_topology::topology::{NodeId, ServiceId};

use super::Survey;
use super::risk::Down;
use crate::deploy::request::Options;

impl Survey {
    /// True if a service that is `down` on a skipped node keeps serving during these `changes` of another node.
    ///
    /// It counts installed replicas. One that is not healthy is down itself, and so still holds up the node.
    pub(in crate::deploy) fn can_do_without(
        &self,
        down: &Down,
        topology: &Topology,
        options: &Options,
        node: NodeId,
        changes: &[ServiceChange],
    ) -> bool {
        let Some(service) = topology.service_ids().find(|id| topology[*id].name.as_str() == down.service)
        else {
            return false;
        };
        if !self.of(down.node).is_skipped || !has_equal_replicas(topology, service) {
            return false;
        }
        let is_of_service = |container: &str| topology.service_name_of(Some(node), container) == down.service;
        let mut stopping =
            changes.iter().filter(|change| change.effect.stops() && is_of_service(&change.name));
        if stopping.all(|change| change.starts_first) {
            return true;
        }
        let other_replicas = self.members().filter(|(member, machine)| {
            *member != node
                && topology[service].placement.contains(member)
                && machine.state.health.names().any(is_of_service)
        });
        // `--at-once` stops that many nodes, this one included.
        other_replicas.count() >= options.at_once.max(1)
    }
}

/// True if any one replica can do the work of all. The members of a database depend on each other.
fn has_equal_replicas(topology: &Topology, id: ServiceId) -> bool {
    let service = &topology[id];
    let is_database = service.product.is_some() && !stored_data(topology, id).is_empty();
    *service.quorum == Quorum::One && !*service.active_passive && !is_database
}
