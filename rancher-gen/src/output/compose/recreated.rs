//! Containers that an update interrupts, because their compose definition or a configuration file changes.

use std::collections::BTreeMap;

use rancher_topology::topology::{InstanceId, NodeId, Topology};

use super::{files, stacks};
use crate::output::second_ports::at_first_port;
use crate::tree::Tree;

/// Containers that are briefly interrupted on a group of nodes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Recreated {
    /// The names of the containers.
    pub containers: Vec<String>,
    /// The nodes on which they run.
    pub nodes: Vec<String>,
}

/// Returns the containers that the installer recreates. `old` returns the previous contents of a file.
///
/// `docker compose up` recreates every container whose definition has changed, and keeps its volumes.
#[must_use]
pub(crate) fn recreated(
    topology: &Topology,
    tree: &Tree,
    old: impl Fn(&str) -> Option<String>,
) -> Vec<Recreated> {
    on_nodes(topology, |node| redefined(topology, tree, node, &old))
}

/// Returns the containers that need a restart to read changed configuration files. `old` returns the previous contents
/// of a file.
///
/// The installer does not restart them automatically. Containers that it recreates anyway are excluded.
pub(crate) fn outdated(
    topology: &Topology,
    tree: &Tree,
    old: impl Fn(&str) -> Option<String>,
) -> Vec<Recreated> {
    on_nodes(topology, |node| {
        let recreated = redefined(topology, tree, node, &old);
        let is_changed = |path: &str| {
            let path = format!("nodes/{}/{path}", topology[node].name);
            tree.get(&path).is_some_and(|new| old(&path).is_some_and(|old| *old != *new.contents))
        };
        let has_changed =
            |instance: &&InstanceId| files::places(topology, **instance).any(|path| is_changed(&path));
        let changed = topology
            .instances_on(node)
            .iter()
            .filter(|one| !topology[topology[**one].service].is_job())
            .filter(has_changed);
        let names = changed.map(|instance| topology.container_name(*instance).to_string());
        names.filter(|name| !recreated.contains(name)).collect()
    })
}

/// Groups the nodes that have the same list of containers.
pub(crate) fn on_nodes(topology: &Topology, containers: impl Fn(NodeId) -> Vec<String>) -> Vec<Recreated> {
    let mut groups: BTreeMap<Vec<String>, Vec<String>> = BTreeMap::new();
    for node in topology.node_ids() {
        let containers = containers(node);
        if !containers.is_empty() {
            groups.entry(containers).or_default().push(topology[node].name.to_string());
        }
    }
    groups.into_iter().map(|(containers, nodes)| Recreated { containers, nodes }).collect()
}

/// Returns the containers of a node whose compose definition has changed.
fn redefined(
    topology: &Topology,
    tree: &Tree,
    node: NodeId,
    old: impl Fn(&str) -> Option<String>,
) -> Vec<String> {
    let mut containers = Vec::new();
    for stack in stacks(topology, node).iter().filter(|stack| stack.startable) {
        let path = format!("nodes/{}/{}", topology[node].name, stack.file);
        let Some(new) = tree.get(&path) else { continue };
        let Some(old) = old(&path).filter(|old| **old != *new.contents) else { continue };
        let (before, after) = (services(&old), services(&new.contents));
        let changed = after
            .iter()
            .filter(|(name, lines)| before.get(*name).is_some_and(|old| !is_same_definition(old, lines)));
        containers.extend(changed.map(|(name, _)| (*name).to_owned()));
    }
    containers
}

/// A port that becomes a variable keeps its value. In the other direction, only the node knows whether the container moves.
fn is_same_definition(old: &[&str], new: &[&str]) -> bool {
    old.iter().map(|line| at_first_port(line)).eq(new.iter().map(|line| at_first_port(line)))
}

/// The lines of each service in a rendered compose file.
fn services(file: &str) -> BTreeMap<&str, Vec<&str>> {
    let mut all: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    let lines = file.lines().skip_while(|line| *line != "services:").skip(1);
    let mut current = "";
    for line in lines.take_while(|line| line.starts_with(' ')) {
        if !line.starts_with("   ") {
            current = line.trim().trim_end_matches(':');
        }
        all.entry(current).or_default().push(line);
    }
    all
}
