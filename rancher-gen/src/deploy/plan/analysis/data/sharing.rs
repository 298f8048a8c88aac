//! The other users of the data of a service that moves.

use std::collections::BTreeSet;
use std::path::Path;

use rancher_topology::Topology;
use rancher_topology::change::Folder;
use rancher_topology::rollout::divided_data;
use rancher_topology::topology::NodeId;

use crate::deploy::plan::PlanInput;
use crate::deploy::step::move_data::place;
use crate::remote::protocol::state::Usage;

/// Returns the services and jobs of the new version that use a folder where it is now.
pub(super) fn remaining_users(topology: &Topology, folder: &Folder) -> Vec<String> {
    let Some(node) = topology.node_named(&folder.node) else { return Vec::new() };
    let users = topology.data_users(node, &folder.path);
    users.iter().map(|user| topology[user.service].name.to_string()).collect()
}

/// Returns the services that have their data in this folder of a node already, and keep it there.
pub(super) fn residents(input: PlanInput<'_>, node: NodeId, path: &str) -> Vec<String> {
    let PlanInput { topology, survey, .. } = input;
    let mut names = Vec::new();
    for user in topology.data_users(node, path) {
        let name = topology[user.service].name.as_str();
        let mut claims = survey.of(node).state.data.iter().filter(|claim| claim.usage == Usage::Used);
        if claims.any(|claim| claim.service == name && Path::new(&claim.path).starts_with(path)) {
            names.push(name.to_owned());
        }
    }
    names
}

/// Returns a sentence for each pair of services that stop sharing data.
pub(super) fn warnings(input: PlanInput<'_>) -> BTreeSet<String> {
    let PlanInput { topology, survey, .. } = input;
    let mut warnings = BTreeSet::new();
    for divided in survey.earlier.iter().flat_map(|old| divided_data(old, topology)) {
        let [first, second] = divided.services.map(|id| &topology[id].name);
        warnings.insert(format!(
            "{first} and {second} no longer share {}, so neither sees what the other writes from now on. \
             If they have to, keep them on one node",
            place(&divided.path)
        ));
    }
    warnings
}
