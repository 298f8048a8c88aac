//! The ways in which services depend on their stored data.

use super::replicates;
use crate::change::{DataChange, Moves};
use crate::product::{Server, stored_data};
use crate::scalar::Name;
use crate::scalar::interpolation::secrets;
use crate::topology::{EnvironmentValue, ServiceId, Topology};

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

/// Returns the secrets that a service's product reads only at its first start, sorted by name.
///
/// The server stores such a password with its data, so a new value reaches only its clients.
#[must_use]
pub fn initial_secrets(topology: &Topology, service: ServiceId) -> Vec<Name> {
    let recognised = Server::of(topology, service).map(|server| server.product);
    let service = &topology[service];
    let is_initial = |name: &str| {
        let mut products = service.product.iter().map(|own| &*own.facts).chain(recognised);
        products.any(|product| product.initial_secrets.iter().any(|own| own.as_str() == name))
    };
    // Grafana has two underscores before `FILE`.
    let names_file =
        |name: &str| name.strip_suffix("_FILE").is_some_and(|name| is_initial(name.trim_end_matches('_')));
    let mut all = Vec::new();
    for (name, value) in &service.environment {
        match value {
            EnvironmentValue::Secret(secret) if is_initial(name.as_str()) => all.push(secret.clone()),
            EnvironmentValue::Literal(text) if is_initial(name.as_str()) => {
                all.extend(secrets(text).map(|secret| secret.name));
            }
            EnvironmentValue::Literal(path) if names_file(name.as_str()) => {
                let mounted = service.options.secrets.iter().filter(|file| file.path == *path);
                all.extend(mounted.map(|file| file.secret.clone()));
                let filled = service.files.iter().filter(|file| file.path == *path);
                all.extend(filled.flat_map(|file| file.secrets.iter().cloned()));
            }
            _ => {}
        }
    }
    all.sort_unstable();
    all.dedup();
    all
}

/// Returns the stored data that services can no longer find or read after a change of topology.
#[must_use]
pub fn data_changes(old: &Topology, new: &Topology) -> Vec<DataChange> {
    Moves::between(old, new).data
}
