//! The secrets of which a database or the storage of the backups keeps a copy.

use std::collections::BTreeSet;

use rancher_topology::Topology;
use rancher_topology::document::Deploy;
use rancher_topology::rollout::{initial_secrets, password_scripts};
use rancher_topology::topology::{Backups, ServiceId};

/// Returns the secrets that the data or the backups of a service have a copy of.
pub(super) fn of_service(topology: &Topology, id: ServiceId) -> Vec<String> {
    let mut names: Vec<String> = initial_secrets(topology, id).iter().map(ToString::to_string).collect();
    names.extend(topology.backup_of(id).map(|backup| backup.secret(Backups::PASSWORD)));
    for cluster in topology.database_clusters.iter().filter(|cluster| cluster.server == id) {
        names.extend(cluster.users.iter().map(|user| user.password.to_string()));
    }
    names
}

/// Returns the secrets with a copy that only the user can change.
pub(super) fn changed_by_hand(topology: &Topology) -> BTreeSet<String> {
    let services = topology.service_ids().filter(|id| password_scripts(topology, *id).is_none());
    services.flat_map(|id| initial_secrets(topology, id)).map(|name| name.to_string()).collect()
}

/// Returns the secrets whose copies a deployment changes.
pub(super) fn changed_by_deploy(topology: &Topology) -> BTreeSet<String> {
    let all: BTreeSet<String> = topology.service_ids().flat_map(|id| of_service(topology, id)).collect();
    &all - &changed_by_hand(topology)
}

/// A rollback restores a secret only if it can change the copies back. A node takes each value from Parameter Store anew.
pub(super) fn restored_by_rollback(topology: &Topology) -> BTreeSet<String> {
    if *topology.deploy == Deploy::SystemsManager { BTreeSet::new() } else { changed_by_deploy(topology) }
}
