//! Secrets and builds that should be equal on several nodes, and are not.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::Topology;

use super::Survey;
use crate::answers::failure::words::listed;
use crate::deploy::history::short;
use crate::remote::protocol::state::NodeState;

impl Survey {
    /// True if a secret gets another value on a node, in this deployment or in an unfinished one.
    pub(in crate::deploy) fn is_changing(&self, secret: &str) -> bool {
        self.members().any(|(_, machine)| {
            machine
                .pending
                .changed_secrets
                .iter()
                .chain(&machine.pending.unfinished_secrets)
                .any(|name| name == secret)
        })
    }
}

/// The names of nodes, by a value.
type NodesByValue<'s> = BTreeMap<&'s str, BTreeSet<&'s str>>;

/// Each architecture has its own build of an image.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct ImageVariant<'s> {
    image: &'s str,
    architecture: &'s str,
}

/// Returns a sentence for each secret that has several values. It shows neither them nor their digests.
pub(in crate::deploy) fn secrets(topology: &Topology, states: &[(&str, &NodeState)]) -> Vec<String> {
    let mut digests_by_secret: BTreeMap<&str, NodesByValue<'_>> = BTreeMap::new();
    for (node, state) in states {
        for entry in &state.secret_digests {
            digests_by_secret.entry(&entry.name).or_default().entry(&entry.digest).or_default().insert(node);
        }
    }
    let mut sentences = Vec::new();
    for (name, nodes_by_digest) in digests_by_secret {
        if nodes_by_digest.len() > 1 {
            let groups: BTreeSet<String> = nodes_by_digest.values().map(names).collect();
            sentences.push(format!(
                "{} has different values: one on {}. To set one value, deploy with --secrets",
                secret(topology, name),
                Vec::from_iter(groups).join(", another on ")
            ));
        }
    }
    sentences
}

/// Names a secret in a sentence. The name is text of a file, which can be outside the project.
pub(in crate::deploy) fn secret(topology: &Topology, name: &str) -> String {
    if topology.withheld_secrets().iter().any(|withheld| withheld.as_str() == name) {
        "a secret of a `source` outside the project".to_owned()
    } else {
        format!("the secret {name}")
    }
}

/// Returns a sentence for each image whose containers run several builds, or whose tag has moved on a node.
pub(in crate::deploy) fn builds(states: &[(&str, &NodeState)]) -> Vec<String> {
    let mut builds_by_variant: BTreeMap<ImageVariant<'_>, NodesByValue<'_>> = BTreeMap::new();
    let mut moved_tags = NodesByValue::new();
    for (node, state) in states {
        for running in &state.running_builds {
            let Some(image) = state.image_of(&running.container) else { continue };
            let variant = ImageVariant { image, architecture: &state.architecture };
            builds_by_variant.entry(variant).or_default().entry(&running.build).or_default().insert(node);
            if state.tagged(image).is_some_and(|tagged| tagged != running.build) {
                moved_tags.entry(image).or_default().insert(node);
            }
        }
    }
    let mut sentences = Vec::new();
    for (variant, nodes_by_build) in &builds_by_variant {
        if nodes_by_build.len() > 1 {
            sentences.push(several_builds(variant.image, nodes_by_build));
        }
    }
    for (image, nodes) in &moved_tags {
        sentences.push(format!(
            "{image} was rebuilt or pulled on {}, and the next deployment installs that build",
            names(nodes)
        ));
    }
    sentences
}

fn several_builds(image: &str, nodes_by_build: &NodesByValue<'_>) -> String {
    let places: Vec<String> =
        nodes_by_build.iter().map(|(id, nodes)| format!("{} on {}", short(id), names(nodes))).collect();
    format!("{image} runs in several builds: {}", places.join("; "))
}

fn names(nodes: &BTreeSet<&str>) -> String {
    listed(&Vec::from_iter(nodes))
}
