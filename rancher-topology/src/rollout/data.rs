//! The ways in which services depend on their stored data.

use crate::change::{DataChange, Moves, replicates};
use crate::product::{Server, stored_data};
use crate::topology::{ServiceId, Topology};

/// The data that has to exist before an instance starts again, for example on a replaced machine.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum DataNeed {
    /// The instance's own data. It is the only instance, or a known database that does not replicate.
    Own,
    /// The data of any member, because the product copies it to an empty member.
    AnyMember,
    /// No data. The service stores none, or it has several replicas and is not a known database.
    None,
}

/// Returns the data that an instance of a service needs. Only [`stored_data`] counts.
///
/// The services of `kubernetes` never need their own data, because an empty server does not create a new cluster.
#[must_use]
pub fn data_need(topology: &Topology, service: ServiceId) -> DataNeed {
    if stored_data(topology, service).is_empty() {
        return DataNeed::None;
    }
    if let Some(cluster) = topology.kubernetes.as_ref().filter(|_| topology.is_of_kubernetes(service)) {
        let has_copies =
            service == cluster.server_service && cluster.servers.len() > 1 && !cluster.has_datastore;
        return if has_copies { DataNeed::AnyMember } else { DataNeed::None };
    }
    let product = topology[service].product.as_ref();
    let copies: usize = topology
        .replica_services(service)
        .filter(|id| replicates(topology, *id) && !stored_data(topology, *id).is_empty())
        .map(|id| topology[id].placement.len())
        .sum();
    let is_database = product.is_some_and(|own| own.facts.has_single_writer() && !own.facts.data.is_empty())
        || Server::of(topology, service)
            .is_some_and(|server| server.has_single_writer() && server.stores_data());
    if copies > 1 && replicates(topology, service) {
        DataNeed::AnyMember
    } else if is_database || topology[service].placement.len() == 1 {
        DataNeed::Own
    } else {
        DataNeed::None
    }
}

/// Returns the stored data that services can no longer find or read after a change of topology.
#[must_use]
pub fn data_changes(old: &Topology, new: &Topology) -> Vec<DataChange> {
    Moves::between(old, new).data
}
