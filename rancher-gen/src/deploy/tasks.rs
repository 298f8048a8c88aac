//! The steps as people and programs read them.

use rancher_topology::Topology;
use rancher_topology::topology::{NodeId, Service};
use schemars::JsonSchema;
use serde::Serialize;

use super::builds::Builds;
use super::steps::{Change, Effect, Move, ServiceChange, Step};
use super::version::{Build, short, split_image};

/// The part of a step on one node.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct Task {
    /// The number of the step, from 1. Tasks with the same number run at the same time.
    pub step: usize,
    /// The name of the node.
    pub node: String,
    /// `pull`, `open-firewall`, `install`, `run-job`, `restart`, `reboot`, `restore`, `uninstall` or `kubernetes`.
    pub action: &'static str,
    /// Its effects, for people.
    pub description: String,
    services: Vec<ServiceChange>,
    /// Its result so far.
    pub state: State,
    /// The time that it took.
    pub seconds: Option<f64>,
}

/// The result of a task.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum State {
    /// It has not ended.
    Planned,
    /// It has succeeded.
    Done,
    /// It has failed.
    Failed,
}

pub(super) fn tasks(topology: &Topology, steps: &[Step], builds: &Builds) -> Vec<Task> {
    let mut all = Vec::new();
    for (position, step) in steps.iter().enumerate() {
        let mut add = |node: &str, action, description: String, services: &[ServiceChange]| {
            let (node, services) = (node.to_owned(), services.to_vec());
            all.push(Task {
                step: position + 1,
                node,
                action,
                description,
                services,
                state: State::Planned,
                seconds: None,
            });
        };
        let name = |node: &NodeId| topology[*node].name.as_str();
        match step {
            Step::Pull(nodes) => nodes
                .iter()
                .for_each(|node| add(name(node), "pull", "fetches images and packages".into(), &[])),
            Step::Open(nodes) => nodes.iter().for_each(|node| {
                add(name(node), "open-firewall", "allows both the old and the new traffic".into(), &[]);
            }),
            Step::Install(changes, moves) => {
                for one in changes {
                    let versions = Versions { topology, builds, node: one.node };
                    add(name(&one.node), "install", installation(versions, one, moves), &one.services);
                }
            }
            Step::Job(job, node) => {
                let job = &topology[*job];
                let version = Versions { topology, builds, node: *node }.of_job(job);
                add(name(node), "run-job", format!("runs the job {}{version}", job.name), &[]);
            }
            Step::Restart(node, services) => {
                add(name(node), "restart", effects(services, " for new files", &version), services);
            }
            Step::Restore(phase) => {
                for one in &phase.errands {
                    add(name(&one.node), "restore", one.description.clone(), &[]);
                }
            }
            Step::Cycle(node, services) => {
                add(name(node), "restart", effects(services, "", &version), services);
            }
            Step::Reboot(change, reboot) => {
                let parts: Vec<_> =
                    change.kubernetes.descriptions().chain([reboot.description().to_owned()]).collect();
                add(name(&change.node), "reboot", parts.join("; "), &change.services);
            }
            Step::Kubernetes(errand) => {
                add(&errand.node, "kubernetes", errand.work.description().to_owned(), &[]);
            }
            Step::Uninstall(host, services) => {
                let effects =
                    if services.is_empty() { String::new() } else { effects(services, "", &version) + "; " };
                add(
                    &host.name,
                    "uninstall",
                    format!("leaves the cluster: {effects}removes the firewall; data stays"),
                    services,
                );
            }
        }
    }
    all
}

fn installation(versions: Versions<'_>, change: &Change, moves: &[Move]) -> String {
    let topology = versions.topology;
    let copy = |Move { folder, from, to }: &Move| {
        if *to == change.node {
            return Some(format!("copies {} from {}", folder.path, from.name));
        }
        (from.address == topology[change.node].address)
            .then(|| format!("copies {} to {}", folder.path, topology[*to].name))
    };
    let mut parts: Vec<String> = moves.iter().filter_map(copy).collect();
    parts.dedup();
    parts.extend(change.kubernetes.descriptions());
    parts.extend((change.firewall && !change.is_new).then(|| "changes the firewall".to_owned()));
    if !change.services.is_empty() {
        parts.push(effects(&change.services, "", &|service| versions.of_change(service)));
    }
    parts.extend((!change.held.is_empty()).then(|| format!("holds back {}", change.held.join(", "))));
    let text = if parts.is_empty() {
        if change.is_new { "installs its files" } else { "changes files; no service stops" }.to_owned()
    } else {
        parts.join("; ")
    };
    if change.is_new { format!("new node: {text}") } else { text }
}

/// Describes the changes. `cause` follows each one without a condition.
fn effects(services: &[ServiceChange], cause: &str, version: &dyn Fn(&ServiceChange) -> String) -> String {
    let group = |group: &[ServiceChange]| {
        let verb = match group[0].effect {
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
        };
        let with_version = |same: &[ServiceChange]| {
            same.iter().map(|one| one.name.as_str()).collect::<Vec<_>>().join(", ") + &version(&same[0])
        };
        let same = group.chunk_by(|one, other| version(one) == version(other));
        let end =
            if group[0].effect == Effect::MayRestart { " if a server gets another address" } else { cause };
        format!("{verb} {}{end}", same.map(with_version).collect::<Vec<_>>().join(&format!("; {verb} ")))
    };
    let stand_ins = services
        .iter()
        .filter(|one| one.starts_first)
        .map(|one| format!("starts the new {} first, as a stand-in", one.name));
    stand_ins
        .chain(services.chunk_by(|one, other| one.effect == other.effect).map(group))
        .collect::<Vec<_>>()
        .join("; ")
}

/// Names the versions on a node. The tag of an image that is built from source says nothing, so its build stands for it.
#[derive(Clone, Copy)]
struct Versions<'a> {
    topology: &'a Topology,
    builds: &'a Builds,
    node: NodeId,
}

impl Versions<'_> {
    fn of_job(self, job: &Service) -> String {
        if job.build.is_some() {
            self.of_build(&job.image)
        } else if job.is_container() {
            format!(" ({})", split_image(&job.image).1)
        } else {
            String::new()
        }
    }

    fn of_change(self, change: &ServiceChange) -> String {
        let text = version(change);
        let is_built = |image: &str| {
            self.topology.services.iter().any(|service| service.build.is_some() && service.image == image)
        };
        match &change.new {
            Some(image) if !text.is_empty() && is_built(image) => self.of_build(image),
            _ => text,
        }
    }

    /// A plan without the nodes builds nothing.
    fn of_build(self, image: &str) -> String {
        let name = self.builds.pin_of(self.node, image).map(Build::name);
        format!(" ({})", name.as_deref().unwrap_or("from source"))
    }
}

fn version(ServiceChange { effect, old, new, build, .. }: &ServiceChange) -> String {
    match (old.as_deref(), new.as_deref()) {
        (Some(old), Some(new)) if old != new && split_image(old).0 == split_image(new).0 => {
            format!(" ({} -> {})", split_image(old).1, split_image(new).1)
        }
        (Some(old), Some(new)) if old != new => format!(" ({old} -> {new})"),
        (_, Some(new)) if *effect == Effect::Start && build.is_none() => format!(" ({})", split_image(new).1),
        _ => build.as_deref().map(|id| format!(" (build {})", short(id))).unwrap_or_default(),
    }
}
