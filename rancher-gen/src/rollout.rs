//! The changes of an update on each node, derived from the rendered files.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rancher_topology::Topology;
use rancher_topology::change::earlier_nodes;
use rancher_topology::document::Deploy;
use rancher_topology::rollout::ChangedFiles;
use rancher_topology::scalar::Name;
use rancher_topology::topology::NodeId;

use crate::output::compose::{outdated, recreated, secrets};
use crate::output::install::restarted;
use crate::output::jobs;
use crate::tree::{Tree, node_and_file};

/// Compares the rendered files of two topologies. The old files are keyed by path. Unchanged nodes and new nodes have
/// no entry.
#[must_use]
pub(crate) fn changed_files(
    old: (&Topology, &BTreeMap<String, Arc<str>>),
    new: (&Topology, &Tree),
) -> BTreeMap<NodeId, ChangedFiles> {
    changed_files_of(&earlier_nodes(old.0, new.0), old, new)
}

/// Like [`changed_files`], for these pairs of a new and an old node.
pub(crate) fn changed_files_of(
    earlier: &BTreeMap<NodeId, NodeId>,
    (old, before): (&Topology, &BTreeMap<String, Arc<str>>),
    (new, after): (&Topology, &Tree),
) -> BTreeMap<NodeId, ChangedFiles> {
    let by_name: BTreeMap<&str, NodeId> = earlier.keys().map(|id| (new[*id].name.as_str(), *id)).collect();
    let by_earlier_name: BTreeMap<&str, NodeId> =
        earlier.iter().map(|(id, earlier)| (old[*earlier].name.as_str(), *id)).collect();
    let earlier_file = |path: &str| {
        let (node, file) = of_node(path)?;
        let folder = &old[earlier[by_name.get(node)?]].name;
        before.get(&format!("nodes/{folder}/{file}"))
    };
    let sets = changed_sets(before, after);
    let mut all: BTreeMap<NodeId, ChangedFiles> = BTreeMap::new();
    for (path, file) in after.iter() {
        let Some((node, name)) = of_node(path.as_str()) else { continue };
        let Some(node) = by_name.get(node) else { continue };
        let is_same = earlier_file(path.as_str()).is_some_and(|earlier| *earlier == file.contents);
        let uses_changed_set = name == "iptables/firewall.conf" && names_one_of(&file.contents, &sets);
        if !is_same || uses_changed_set {
            all.entry(*node).or_default().firewall |= name.starts_with("iptables/");
        }
        if !is_same && name == jobs::LIST {
            let earlier = earlier_file(path.as_str()).map_or("", |text| &**text);
            all.entry(*node).or_default().jobs = jobs::due(earlier, &file.contents);
        }
        if !is_same && name == "installer/certificates.list" {
            let earlier = earlier_file(path.as_str()).map_or("", |text| &**text);
            all.entry(*node).or_default().certificates = changed_certificates(earlier, &file.contents);
        }
    }
    for path in before.keys() {
        let Some((node, name)) = of_node(path) else { continue };
        let Some(node) = by_earlier_name.get(node) else { continue };
        if after.get(&format!("nodes/{}/{name}", new[*node].name)).is_none() {
            all.entry(*node).or_default();
        }
    }
    let contents = |path: &str| earlier_file(path).map(ToString::to_string);
    for (is_recreated, own) in recreated(new, after, contents)
        .into_iter()
        .chain(restarted(new, after, contents))
        .map(|own| (true, own))
        .chain(outdated(new, after, contents).into_iter().map(|own| (false, own)))
    {
        for node in own.nodes.iter().filter_map(|name| by_name.get(name.as_str())) {
            let changed = all.entry(*node).or_default();
            let list = if is_recreated { &mut changed.recreated } else { &mut changed.configured };
            list.extend(own.containers.iter().cloned());
        }
    }
    all
}

/// Compares two versions of `certificates.list`, and returns the instances that `install.sh` restarts.
///
/// `certificates.sh` keeps a certificate that has more names than it needs.
fn changed_certificates(before: &str, after: &str) -> BTreeSet<String> {
    fn row(line: &str) -> Option<([&str; 4], BTreeSet<&str>)> {
        let [instance, secret, owner, names, folder] = line.split('\t').collect::<Vec<_>>()[..] else {
            return None;
        };
        Some(([instance, secret, owner, folder], names.split(',').collect()))
    }
    let known: BTreeMap<_, _> = before.lines().filter_map(row).collect();
    let rows = after.lines().filter_map(row);
    let changed = rows.filter(|(key, names)| known.get(key).is_none_or(|old| !names.is_subset(old)));
    changed.map(|([instance, ..], _)| instance.to_owned()).collect()
}

/// Stands in [`new_secrets`] for the secrets that only a file outside the project names.
pub(crate) const WITHHELD_SECRET: &str = "NAMED_IN_A_FILE_OUTSIDE_THE_PROJECT";

/// Returns each secret that a node did not need before, with the nodes that now need it.
///
/// With Systems Manager, secrets that are in Parameter Store already are left out, and so are the endpoints of
/// databases, which nodes fill in themselves.
#[must_use]
pub(crate) fn new_secrets(old: &Topology, new: &Topology) -> BTreeMap<Name, Vec<NodeId>> {
    let earlier = earlier_nodes(old, new);
    let mut all: BTreeMap<Name, Vec<NodeId>> = BTreeMap::new();
    for node in new.node_ids() {
        let known = earlier.get(&node).map_or_default(|node| secrets(old, *node));
        for name in secrets(new, node).into_iter().filter(|name| !known.contains(name)) {
            all.entry(name).or_default().push(node);
        }
    }
    // The path in Parameter Store contains the name of the topology.
    let has_store = |topology: &Topology| *topology.deploy == Deploy::SystemsManager;
    if has_store(new) {
        for name in new.databases.iter().filter_map(|database| database.host_secret.as_ref()) {
            all.remove(name);
        }
    }
    if has_store(old) && has_store(new) && old.name == new.name && old.region() == new.region() {
        for name in old.node_ids().flat_map(|node| secrets(old, node)) {
            all.remove(&name);
        }
    }
    let withheld = new.withheld_secrets().into_iter().filter_map(|name| all.remove(name));
    let nodes: std::collections::BTreeSet<NodeId> = withheld.flatten().collect();
    all.extend(
        WITHHELD_SECRET.parse().ok().filter(|_| !nodes.is_empty()).map(|name| (name, Vec::from_iter(nodes))),
    );
    all
}

/// Returns the nodes whose Docker settings change. Applying them restarts Docker and all containers on the node.
#[must_use]
pub(crate) fn changed_engines(
    old: (&Topology, &BTreeMap<String, Arc<str>>),
    new: (&Topology, &Tree),
) -> Vec<NodeId> {
    let ((old, before), (new, after)) = (old, new);
    let earlier = earlier_nodes(old, new);
    let path =
        |topology: &Topology, node: NodeId| format!("nodes/{}/docker/daemon.json", topology[node].name);
    let is_changed = |node: &NodeId| {
        let known = earlier.get(node).and_then(|earlier| before.get(&path(old, *earlier)));
        after.get(&path(new, *node)).is_some_and(|file| known != Some(&file.contents))
    };
    new.node_ids().filter(is_changed).collect()
}

/// Like `node_and_file`, without the files that are never installed.
fn of_node(path: &str) -> Option<(&str, &str)> {
    node_and_file(path).filter(|(_, file)| {
        !matches!(*file, "probe.sh" | "README.md") && !file.starts_with("iptables/complete/")
    })
}

/// Returns the names of the changed ipsets, which nodes share.
fn changed_sets<'t>(before: &BTreeMap<String, Arc<str>>, after: &'t Tree) -> BTreeSet<&'t str> {
    let changed = after
        .iter()
        .filter(|(path, file)| before.get(path.as_str()).is_none_or(|earlier| *earlier != file.contents));
    let names = changed
        .filter_map(|(path, _)| path.as_str().strip_prefix("cluster/iptables/")?.strip_suffix(".ipset"));
    names.collect()
}

/// Returns true if a `firewall.conf` uses any of `sets`.
fn names_one_of(settings: &str, sets: &BTreeSet<&str>) -> bool {
    let named = settings.lines().filter_map(|line| line.strip_prefix("SETS="));
    named.flat_map(|names| names.split([' ', '"', '\''])).any(|name| sets.contains(name))
}
