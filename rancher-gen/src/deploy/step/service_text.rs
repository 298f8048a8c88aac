//! The words for the changes of services, such as `replaces web, worker (1.4 -> 1.5)`.

use rancher_topology::Topology;
use rancher_topology::topology::{NodeId, Service};

use super::{Effect, ServiceChange};
use crate::deploy::builds::Builds;
use crate::deploy::history::{short, split_image};

/// Describes changes that are sorted by their effects. `cause` follows each one that has no condition.
pub(super) fn describe(
    changes: &[ServiceChange],
    cause: &str,
    version_of: &dyn Fn(&ServiceChange) -> String,
) -> String {
    let mut sentences = Vec::new();
    for same_effect in changes.chunk_by(|change, next| change.effect == next.effect) {
        let effect = same_effect[0].effect;
        let mut clauses = Vec::new();
        for same_version in same_effect.chunk_by(|change, next| version_of(change) == version_of(next)) {
            let names: Vec<&str> = same_version.iter().map(|change| change.name.as_str()).collect();
            clauses.push(format!("{} {}{}", verb(effect), names.join(", "), version_of(&same_version[0])));
        }
        let end = if effect == Effect::MayRestart { " if a dependency gets another address" } else { cause };
        sentences.push(clauses.join("; ") + end);
    }
    sentences.join("; ")
}

const fn verb(effect: Effect) -> &'static str {
    match effect {
        Effect::Remove => "removes",
        Effect::Replace => "replaces",
        Effect::Restart | Effect::MayRestart => "restarts",
        Effect::Finish => "finishes an interrupted installation, which can restart",
        Effect::Reload => "reloads",
        Effect::Start => "starts",
        Effect::Repair => "repairs",
        Effect::Schedule => "schedules",
        Effect::RemoveJob => "removes the job",
        _ => "changes",
    }
}

/// Returns the change of the image in parentheses, or nothing.
pub(super) fn version_of(ServiceChange { effect, old, new, build, .. }: &ServiceChange) -> String {
    match (old.as_deref(), new.as_deref()) {
        (Some(old), Some(new)) if old != new && split_image(old).0 == split_image(new).0 => {
            format!(" ({} -> {})", split_image(old).1, split_image(new).1)
        }
        (Some(old), Some(new)) if old != new => format!(" ({old} -> {new})"),
        (_, Some(new)) if *effect == Effect::Start && build.is_none() => format!(" ({})", split_image(new).1),
        _ => build.as_deref().map_or_default(|id| format!(" (build {})", short(id))),
    }
}

/// Names the versions on a node. The tag of an image that is built from source says nothing, so its build stands for it.
pub(super) struct VersionsOnNode<'a> {
    pub(super) topology: &'a Topology,
    pub(super) builds: &'a Builds,
    pub(super) node: NodeId,
}

impl VersionsOnNode<'_> {
    pub(super) fn of_job(&self, job: &Service) -> String {
        match job.image() {
            Some(image) if job.build().is_some() => self.of_build(image),
            Some(image) => format!(" ({})", split_image(image).1),
            None => String::new(),
        }
    }

    pub(super) fn of_change(&self, change: &ServiceChange) -> String {
        let text = version_of(change);
        match &change.new {
            Some(image) if !text.is_empty() && self.is_built(image) => self.of_build(image),
            _ => text,
        }
    }

    fn is_built(&self, image: &str) -> bool {
        self.topology
            .services
            .iter()
            .any(|service| service.build().is_some() && service.image() == Some(image))
    }

    fn of_build(&self, image: &str) -> String {
        match self.builds.pin_of(self.node, image) {
            Some(build) => format!(" ({})", build.name()),
            // A plan without the nodes builds nothing.
            None => " (from source)".to_owned(),
        }
    }
}
