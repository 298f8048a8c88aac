//! The change of one node: what happens to each of its containers and host processes.

use schemars::JsonSchema;
use serde::Serialize;

use super::may_restart;
use crate::topology::{NodeId, Replacement, SecondPort, Topology};

/// The effect on a container or a host process.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Effect {
    /// It stops for good.
    Remove,
    /// A new container takes its place.
    Replace,
    /// It stops and starts again.
    Restart,
    /// An interrupted installation may not have reached it, and it restarts in that case.
    Finish,
    /// It reads its new files without stopping.
    Reload,
    /// It starts for the first time.
    Start,
    /// It is not healthy. It starts if it is stopped, and has to become healthy.
    Repair,
    /// A job gets a timer or a new definition. It does not run now.
    Schedule,
    /// A job is removed with its timer.
    RemoveJob,
    /// It restarts if one of its servers on the node gets another address.
    MayRestart,
}

/// A change of a container or a host process.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct ServiceChange {
    /// The name of the container or the process.
    pub name: String,
    /// What happens to it.
    pub effect: Effect,
    /// The image that runs.
    pub old: Option<String>,
    /// The image afterwards.
    pub new: Option<String>,
    /// The build afterwards, if the image keeps its name.
    pub build: Option<String>,
    /// True if a container of the new version serves the published ports meanwhile.
    #[serde(rename = "starts-first")]
    pub starts_first: bool,
    /// The way in which a container is replaced or restarted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replacement: Option<Replacement>,
}

/// The changes on one node.
#[derive(Debug, Clone)]
pub struct Change<K = ()> {
    /// The node.
    pub node: NodeId,
    /// False if only `outdated` is left to do.
    pub installs: bool,
    /// True if nothing is installed there yet.
    pub is_new: bool,
    /// True if the rules of its firewall change.
    pub firewall: bool,
    /// The changes of the installation itself.
    pub services: Vec<ServiceChange>,
    /// The containers that restart in a later step, to read their new configuration files.
    pub outdated: Vec<ServiceChange>,
    /// The services that wait for a job, and change in a later step.
    pub held: Vec<String>,
    /// The work of Kubernetes around the installation. Only the reports of the nodes decide it.
    pub kubernetes: K,
}

impl Effect {
    /// Returns whether a running instance stops, for a moment or for good.
    #[must_use]
    pub const fn stops(self) -> bool {
        matches!(self, Self::Remove | Self::Replace | Self::Restart | Self::Finish | Self::MayRestart)
    }
}

impl ServiceChange {
    /// Describes a change without images.
    #[must_use]
    pub fn new(name: &str, effect: Effect) -> Self {
        Self {
            name: name.to_owned(),
            effect,
            old: None,
            new: None,
            build: None,
            starts_first: false,
            replacement: None,
        }
    }

    pub(super) const fn set_replacement(&mut self, replacement: Replacement) {
        self.starts_first = replacement.starts_first();
        self.replacement = Some(replacement);
    }

    /// Returns the second port of a container whose new version starts at the free one of its two ports.
    #[must_use]
    pub fn alternating_port(&self) -> Option<SecondPort> {
        self.replacement?.second_port().filter(|second| second.alternates)
    }
}

impl<K: Clone + Default> Change<K> {
    /// Describes an installation that changes no service.
    #[must_use]
    pub fn without_effects(node: NodeId) -> Self {
        let (services, outdated, held, kubernetes) = Default::default();
        Self { node, installs: true, is_new: false, firewall: false, services, outdated, held, kubernetes }
    }

    /// Returns the change as a step carries it out: with the clients that can restart.
    #[must_use]
    pub fn with_clients(&self, topology: &Topology) -> Self {
        let add = |services: &[ServiceChange]| {
            let moves = |one: &&ServiceChange| match one.effect {
                // An unhealthy container restarts at once for its new files.
                Effect::Repair => self.outdated.iter().any(|own| own.name == one.name),
                // It can be a removed server with another name.
                Effect::Start => services.iter().any(|own| own.effect == Effect::Remove),
                effect => effect.stops(),
            };
            let moved: Vec<&str> = services.iter().filter(moves).map(|one| one.name.as_str()).collect();
            let is_new =
                |name: &str| services.iter().any(|one| one.name == name && one.effect == Effect::Start);
            let clients = may_restart(topology, self.node, &moved).into_iter().filter(|name| !is_new(name));
            services
                .iter()
                .cloned()
                .chain(clients.map(|name| ServiceChange::new(&name, Effect::MayRestart)))
                .collect()
        };
        Self { services: add(&self.services), outdated: add(&self.outdated), ..self.clone() }
    }
}
