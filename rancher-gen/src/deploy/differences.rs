//! Secrets and builds that should be equal on several nodes, and are not.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::Topology;
use rancher_topology::collections::CollectBTree as _;

use super::version::short;
use crate::answers::failure::words::listed;
use crate::remote::Reply;

/// The names of nodes, by a value.
type Groups<'r> = BTreeMap<&'r str, BTreeSet<&'r str>>;

/// Returns a sentence for each secret that has several values. It shows neither them nor their digests.
#[must_use]
pub fn secrets(topology: &Topology, replies: &[(&str, &Reply)]) -> Vec<String> {
    let mut all: BTreeMap<&str, Groups<'_>> = BTreeMap::new();
    for (node, reply) in replies {
        for [name, digest] in &reply.secret_digests {
            all.entry(name).or_default().entry(digest).or_default().insert(node);
        }
    }
    let sentence = |(name, groups): (&str, Groups<'_>)| {
        let groups: BTreeSet<String> = groups.values().map(names).collect_btree();
        format!(
            "{} has different values: one on {}. To set one value, deploy with --secrets",
            secret(topology, name),
            Vec::from_iter(groups).join(", another on ")
        )
    };
    all.into_iter().filter(|(_, groups)| groups.len() > 1).map(sentence).collect()
}

/// Names a secret in a sentence. The name is text of a file, which can be outside the project.
pub(super) fn secret(topology: &Topology, name: &str) -> String {
    if topology.withheld_secrets().iter().any(|own| own.as_str() == name) {
        "a secret of a `source` outside the project".to_owned()
    } else {
        format!("the secret {name}")
    }
}

/// Returns a sentence for each image whose containers run several builds, or whose tag has moved on a node.
#[must_use]
pub fn builds(replies: &[(&str, &Reply)]) -> Vec<String> {
    let (mut running, mut moved) = (BTreeMap::<_, Groups<'_>>::new(), Groups::new());
    for (node, reply) in replies {
        for (image, id) in
            reply.running_builds.iter().filter_map(|[name, id]| Some((reply.image_of(name)?, id)))
        {
            running.entry((image, &reply.architecture)).or_default().entry(id).or_default().insert(node);
            if reply.tagged(image).is_some_and(|tagged| tagged != id) {
                moved.entry(image).or_default().insert(node);
            }
        }
    }
    let several = running.iter().filter(|(_, groups)| groups.len() > 1).map(|((image, _), groups)| {
        let places: Vec<String> =
            groups.iter().map(|(id, nodes)| format!("{} on {}", short(id), names(nodes))).collect();
        format!("{image} runs in several builds: {}", places.join("; "))
    });
    let moved = moved.iter().map(|(image, nodes)| {
        format!(
            "{image} was rebuilt or pulled on {}, and the next deployment installs that build",
            names(nodes)
        )
    });
    several.chain(moved).collect()
}

fn names(nodes: &BTreeSet<&str>) -> String {
    listed(&Vec::from_iter(nodes))
}
