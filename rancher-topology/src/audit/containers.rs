//! Compares a node's containers with the topology: their names, images, published ports, networks and options.
//!
//! A container on the host network publishes nothing, and is reachable on every port that it listens on (Docker, "Host
//! network driver": `--publish` is ignored).

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use super::{image, options};
use crate::document::Restart;
use crate::scalar::Protocol;
use crate::topology::{Job, NodeId, ServiceNetwork, Topology};

/// A live container.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LiveContainer {
    /// The name.
    pub name: String,
    /// The image name that the container was created from.
    pub image: String,
    /// True if the container is running. `None` if unknown.
    pub running: Option<bool>,
    /// The published ports, even if the container is stopped. `None` if unknown.
    pub published: Option<BTreeSet<Published>>,
    /// The network mode.
    pub network: LiveNetwork,
    /// The known options, by their keys in the topology file. An option that is not set has an empty list.
    /// `project` holds the Compose project, if the container has one.
    pub options: BTreeMap<&'static str, Vec<String>>,
}

/// The network mode of a live container.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum LiveNetwork {
    /// A separate network namespace, attached to the engine's networks.
    Engine,
    /// The host network.
    Node,
    /// The namespace of another container, with its name if known.
    Of(Option<String>),
    /// No network.
    Nothing,
    /// The mode is unknown.
    Unknown,
}

/// A published port.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Published {
    /// The port on the node.
    pub host: u16,
    /// The protocol.
    pub protocol: Protocol,
    /// The bind address on the node. `None` means all addresses.
    pub address: Option<IpAddr>,
    /// The port in the container.
    pub container: u16,
}

/// A difference between a node's containers and the topology.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum ContainerDifference {
    /// A container of the topology does not exist.
    Missing(String),
    /// A container is not in the topology. Holds its name, published ports and network.
    Unknown(String, BTreeSet<Published>, LiveNetwork),
    /// The container is not running.
    Stopped(String),
    /// The image differs. Holds the container name, the live image and the expected image.
    Image(String, String, String),
    /// The image may differ, because the name that the engine shows is ambiguous. Has the same fields as `Image`.
    PossibleImage(String, String, String),
    /// The network differs. Holds the container name, the live network and the expected network.
    Network(String, LiveNetwork, LiveNetwork),
    /// The container publishes ports that the topology does not declare.
    Publishes(String, BTreeSet<Published>),
    /// The container does not publish these declared ports.
    Lacks(String, BTreeSet<Published>),
    /// An option differs. Holds the container name, the key, the live value and the expected value.
    Option(String, &'static str, Vec<String>, Vec<String>),
    /// The container has ulimits that the topology does not set. They may be defaults of the engine.
    ExtraUlimits(String, Vec<String>),
}

impl ContainerDifference {
    /// Returns false if the difference depends on something that the engine did not show.
    #[must_use]
    pub const fn is_certain(&self) -> bool {
        !matches!(self, Self::PossibleImage(..) | Self::ExtraUlimits(..))
    }
}

/// Compares a node's live containers with the topology.
#[must_use]
pub fn containers(topology: &Topology, node: NodeId, live: &[LiveContainer]) -> Vec<ContainerDifference> {
    containers_with_exits(topology, node, live, &BTreeSet::new())
}

/// Does the same as [`containers`], and knows the containers that have `succeeded`: they ended with exit code 0.
///
/// Such an end is no drift if the restart policy does not start the container again.
#[must_use]
pub fn containers_with_exits(
    topology: &Topology,
    node: NodeId,
    live: &[LiveContainer],
    succeeded: &BTreeSet<String>,
) -> Vec<ContainerDifference> {
    let mut found = Vec::new();
    let mut known = BTreeSet::new();
    for instance in topology.containers_on(node) {
        let name = topology.container_name(instance).to_string();
        let service = &topology[topology[instance].service];
        // A job has a container only while it runs, and that run can be of the previous version.
        if service.is_job() {
            known.insert(format!("{}{name}", Job::CONTAINER_PREFIX));
            continue;
        }
        known.insert(name.clone());
        let Some(own) = live.iter().find(|one| one.name == name) else {
            found.push(ContainerDifference::Missing(name));
            continue;
        };
        let is_done =
            succeeded.contains(&name) && matches!(*service.restart, Restart::No | Restart::OnFailure);
        if own.running == Some(false) && !is_done {
            found.push(ContainerDifference::Stopped(name.clone()));
        }
        let expected = service.image().unwrap_or_default();
        let is_same_image = image::is_same(&own.image, expected);
        if is_same_image != Some(true) {
            let (name, image, expected) = (name.clone(), own.image.clone(), expected.to_owned());
            found.push(match is_same_image {
                None => ContainerDifference::PossibleImage(name, image, expected),
                _ => ContainerDifference::Image(name, image, expected),
            });
        }
        let expected = network_of(topology, node, &service.network);
        let is_same = match (&own.network, &expected) {
            (LiveNetwork::Unknown, _) | (LiveNetwork::Of(None), LiveNetwork::Of(_)) => true,
            // An overlay's agent may attach the containers without the engine.
            (LiveNetwork::Nothing, LiveNetwork::Engine) => {
                matches!(service.network, ServiceNetwork::Overlays(_))
            }
            (live, expected) => live == expected,
        };
        if !is_same {
            found.push(ContainerDifference::Network(name.clone(), own.network.clone(), expected));
        }
        found.extend(options::differences(topology, node, service, own));
        let Some(published) = &own.published else { continue };
        let entries = match service.second_port {
            Some(second) if second.alternates && published.iter().any(|live| live.host == second.port) => {
                vec![second.publish()]
            }
            _ => service.publish.clone(),
        };
        let expected = entries.iter().flat_map(|publish| {
            let ports = publish.host.first()..=publish.host.last();
            ports.filter_map(|host| {
                let address = publish.address.filter(|address| !address.is_unspecified());
                let container = publish.container_port_of(host)?;
                Some(Published { host, protocol: publish.protocol, address, container })
            })
        });
        let expected: BTreeSet<Published> = expected.collect();
        let more: BTreeSet<Published> = published.difference(&expected).copied().collect();
        let less: BTreeSet<Published> = expected.difference(published).copied().collect();
        if !more.is_empty() {
            found.push(ContainerDifference::Publishes(name.clone(), more));
        }
        if !less.is_empty() {
            found.push(ContainerDifference::Lacks(name, less));
        }
    }
    let unknown = live.iter().filter(|one| !known.contains(&one.name) && !is_way_back(topology, node, one));
    found.extend(unknown.map(|one| {
        ContainerDifference::Unknown(
            one.name.clone(),
            one.published.clone().unwrap_or_default(),
            one.network.clone(),
        )
    }));
    found
}

/// Returns whether a container is stopped because of `takes-over`.
fn is_way_back(topology: &Topology, node: NodeId, live: &LiveContainer) -> bool {
    let project = live.options.get("project").and_then(|project| project.first());
    let entry = project.map_or(live.name.trim_end_matches(".taken-over"), String::as_str);
    live.running == Some(false) && topology.pool_of(node).takes_over.iter().any(|name| name.as_str() == entry)
}

fn network_of(topology: &Topology, node: NodeId, network: &ServiceNetwork) -> LiveNetwork {
    match network {
        ServiceNetwork::None => LiveNetwork::Nothing,
        ServiceNetwork::Services { .. }
        | ServiceNetwork::Bridges(_)
        | ServiceNetwork::DefaultBridge { .. }
        | ServiceNetwork::Overlays(_) => LiveNetwork::Engine,
        ServiceNetwork::Host => LiveNetwork::Node,
        ServiceNetwork::Of(owner) => {
            let owner = topology.instance_on(*owner, node);
            LiveNetwork::Of(owner.map(|owner| topology.container_name(owner).to_string()))
        }
    }
}
