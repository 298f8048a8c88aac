//! Compares the containers on a node with the topology.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use crate::exit::Exit;
use crate::read::docker;
use crate::report::Source;
use rancher_topology::Topology;
use rancher_topology::audit::{self, ContainerDifference, LiveNetwork, Published};
use rancher_topology::topology::NodeId;
use schemars::JsonSchema;
use serde::Serialize;

use super::Answer;
use crate::cli::{Compared, Failure, input};

/// The containers of a node.
#[derive(Serialize, JsonSchema)]
pub(super) struct Printed {
    /// The input file.
    live: String,
    node: String,
    result: Compared,
    differences: Vec<Difference>,
    /// Parts of the input that were not understood.
    notes: Vec<String>,
}

#[derive(Serialize, JsonSchema)]
struct Difference {
    /// `missing`, `unknown`, `stopped`, `image`, `possible-image`, `network`, `option`, `possible-option`,
    /// `publishes` or `lacks` (ports).
    kind: &'static str,
    /// The container's name.
    container: String,
    /// Published ports that differ from the topology: `18080->8080/tcp`.
    published: Vec<String>,
    /// A description of the difference.
    message: String,
}

pub(super) fn audit(topology: &Topology, node: NodeId, live: &Source) -> Result<Answer, Failure> {
    let read = input::parsed(live, docker::read)?;
    let differences =
        audit::containers_with_exits(topology, node, &read.containers, &docker::succeeded(&live.text));
    let exit = if differences.iter().any(ContainerDifference::is_certain) {
        Exit::No
    } else if differences.is_empty() && read.notes.is_empty() {
        Exit::Done
    } else {
        Exit::Uncertain
    };
    let name = &topology[node].name;
    let verdict = match exit {
        Exit::Done => "match the topology",
        Exit::No => "differ from the topology",
        _ => "may differ from the topology",
    };
    let mut human = format!("{}: the containers of {name} {verdict}\n", live.name);
    for one in &differences {
        let _ = writeln!(human, "  {}", words(one).1);
    }
    let notes = read.notes.iter().map(|note| format!("{}: not understood: {note}", live.name)).collect();
    let printed = Printed {
        live: live.name.clone(),
        node: name.to_string(),
        result: Compared::of(exit),
        differences: differences.iter().map(difference).collect(),
        notes: read.notes,
    };
    Ok(Answer { human, notes, printed: super::Printed::Containers(printed), exit })
}

/// Returns the kind of a difference and its description.
fn words(one: &ContainerDifference) -> (&'static str, String) {
    match one {
        ContainerDifference::Missing(name) => ("missing", format!("{name} does not exist")),
        ContainerDifference::Unknown(name, published, network) => {
            let mut text = format!("{name} is not in the topology");
            if !published.is_empty() {
                let _ = write!(text, ", and publishes {}", ports(published).join(", "));
            }
            if *network == LiveNetwork::Node {
                text.push_str(", and uses the host network, so it can listen without publishing ports");
            }
            ("unknown", text)
        }
        ContainerDifference::Network(name, network, expected) => (
            "network",
            format!("{name} is in {}, expected {}", network_name(network), network_name(expected)),
        ),
        ContainerDifference::Stopped(name) => ("stopped", format!("{name} is not running")),
        ContainerDifference::Image(name, image, expected) => {
            ("image", format!("{name} runs {image}, expected {expected}"))
        }
        ContainerDifference::PossibleImage(name, image, expected) => (
            "possible-image",
            format!(
                "{name} runs {image}, which may be the expected {expected}: `docker image inspect {image}` lists its \
                 names and digests"
            ),
        ),
        ContainerDifference::Publishes(name, published) => {
            ("publishes", format!("{name} unexpectedly publishes {}", ports(published).join(", ")))
        }
        ContainerDifference::Lacks(name, published) => {
            ("lacks", format!("{name} should publish {}, but does not", ports(published).join(", ")))
        }
        // The arguments can contain a password.
        ContainerDifference::Option(name, "entrypoint", ..) => {
            ("option", format!("{name} has a different entrypoint: see `docker inspect {name}`"))
        }
        ContainerDifference::Option(name, key, found, expected) => {
            let [found, expected] = [found, expected].map(|words| {
                if words.is_empty() {
                    "none".to_owned()
                } else {
                    words.join(" ").replace(char::is_control, " ")
                }
            });
            ("option", format!("{name} has {key}: {found}, expected {expected}"))
        }
        ContainerDifference::ExtraUlimits(name, limits) => (
            "possible-option",
            format!(
                "{name} has extra ulimits: {}. If they are Docker's `default-ulimits`, add them to `ulimits`",
                limits.join(" ").replace(char::is_control, " ")
            ),
        ),
        _ => ("other", String::new()),
    }
}

fn network_name(network: &LiveNetwork) -> String {
    match network {
        LiveNetwork::Engine => "a Docker network".to_owned(),
        LiveNetwork::Node => "the host network".to_owned(),
        LiveNetwork::Of(Some(name)) => format!("the network of {name}"),
        LiveNetwork::Of(None) => "the network of another container".to_owned(),
        LiveNetwork::Nothing => "no network".to_owned(),
        LiveNetwork::Unknown => "an unknown network".to_owned(),
    }
}

fn ports(published: &BTreeSet<Published>) -> Vec<String> {
    let word = |one: &Published| {
        let address = one.address.map_or_else(String::new, |address| format!("{address}:"));
        format!("{address}{}->{}/{}", one.host, one.container, one.protocol)
    };
    published.iter().map(word).collect()
}

fn difference(one: &ContainerDifference) -> Difference {
    let (kind, message) = words(one);
    let (name, published) = match one {
        ContainerDifference::Unknown(name, published, _)
        | ContainerDifference::Publishes(name, published)
        | ContainerDifference::Lacks(name, published) => (name.as_str(), ports(published)),
        ContainerDifference::Missing(name)
        | ContainerDifference::Stopped(name)
        | ContainerDifference::Image(name, ..)
        | ContainerDifference::PossibleImage(name, ..)
        | ContainerDifference::ExtraUlimits(name, _)
        | ContainerDifference::Option(name, ..)
        | ContainerDifference::Network(name, ..) => (name.as_str(), Vec::new()),
        _ => ("", Vec::new()),
    };
    Difference { kind, container: name.to_owned(), published, message }
}
