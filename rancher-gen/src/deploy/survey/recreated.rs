//! The containers that Compose creates again. With them, the planner needs no rendered or `source` file.

use std::collections::BTreeMap;

use rancher_topology::Topology;
use rancher_topology::scalar::Name;
use rancher_topology::topology::{NodeId, Service};

use super::Survey;
use super::machine::Recreated;
use crate::deploy::history::Version;
use crate::output::compose;

impl Survey {
    /// Fills `recreated` of the members, and drops the installed compose files, which nothing else reads.
    pub(super) fn find_recreated(&mut self, version: &Version) {
        let mut redefined = self.redefined_containers(version);
        let members: Vec<NodeId> = self.members().map(|(node, _)| node).collect();
        for node in members {
            let machine = &mut self.machines[node.position()];
            machine.recreated = Recreated {
                for_definition: redefined.remove(&machine.host.name).unwrap_or_default(),
                for_secret: users_of_secrets(&version.topology, node, &machine.pending.changed_secrets),
            };
        }
        for machine in &mut self.machines {
            machine.pending.compose_files.clear();
        }
    }

    /// Returns the containers whose definition changes, by the name of their node.
    fn redefined_containers(&self, version: &Version) -> BTreeMap<String, Vec<String>> {
        let mut installed_files = BTreeMap::new();
        for (_, machine) in self.members() {
            for file in &machine.pending.compose_files {
                installed_files
                    .insert(format!("nodes/{}/{}", machine.host.name, file.name), file.text.as_str());
            }
        }
        let installed_text = |path: &str| installed_files.get(path).map(|text| (*text).to_owned());
        let mut redefined = BTreeMap::new();
        for group in compose::recreated(&version.topology, &version.tree, installed_text) {
            for node in &group.nodes {
                redefined.insert(node.clone(), group.containers.clone());
            }
        }
        redefined
    }
}

/// Returns the containers of a node that use one of some secrets.
fn users_of_secrets(topology: &Topology, node: NodeId, secrets: &[String]) -> Vec<String> {
    if secrets.is_empty() {
        return Vec::new();
    }
    let mut containers = Vec::new();
    for stack in compose::stacks(topology, node) {
        for instance in &stack.instances {
            if uses_any(&topology[topology[*instance].service], secrets) {
                containers.push(topology.container_name(*instance).to_string());
            }
        }
    }
    containers
}

fn uses_any(service: &Service, secrets: &[String]) -> bool {
    let mut used: Vec<&str> = service.secrets().map(Name::as_str).collect();
    // The login of a registry does not reach the container, unless another key names the same secret.
    for secret in service.registry().into_iter().flat_map(rancher_topology::topology::Registry::secrets) {
        if let Some(position) = used.iter().position(|name| *name == secret.as_str()) {
            used.remove(position);
        }
    }
    secrets.iter().any(|secret| used.contains(&secret.as_str()))
}

#[test]
#[allow(clippy::unwrap_used)]
fn a_secret_in_a_file_reaches_the_container_and_the_login_of_its_registry_does_not() {
    let topology = rancher_topology::load(
        "name: a
nodes: {n: {os: debian-13, engine: docker-29, hosts: {a: 10.0.0.2}}}
registries: {registry.example.com: {user: {secret: ROBOT}, password: {secret: PULL}}}
services:
  web:
    image: registry.example.com/web:1
    files: {/etc/web.conf: 'key = ${{ secret KEY }}'}",
    )
    .unwrap();
    let uses = |secret: &str| uses_any(&topology.services[0], &[secret.to_owned()]);
    assert_eq!((uses("KEY"), uses("ROBOT"), uses("PULL")), (true, false, false));
}
