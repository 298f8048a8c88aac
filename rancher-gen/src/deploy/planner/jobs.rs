//! The jobs that a deployment runs, between the installations of the nodes.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::rollout::planning::users_of;
use rancher_topology::rollout::{servers_of_job, stored_data};
use rancher_topology::topology::{NodeId, ServiceId, Topology};

use super::Context;
use crate::answers::failure::words::listed;
use crate::deploy::obstacle::Obstacle;
use crate::deploy::steps::{Change, Effect, Step};
use crate::deploy::survey::Survey;

/// Returns the jobs whose success no longer counts: their image is `rebuilt`, or the data that they prepared is `emptied` or restored.
pub(super) fn reruns(
    Context { topology, options, .. }: Context<'_>,
    rebuilt: &BTreeSet<String>,
    emptied: &BTreeSet<ServiceId>,
) -> Vec<String> {
    let prepares = |job: ServiceId, service: &ServiceId| {
        let folders = stored_data(topology, *service);
        servers_of_job(topology, job).contains(service)
            || stored_data(topology, job).iter().any(|path| folders.contains(path))
    };
    let restored = || options.restored(topology).map(|own| own.service);
    // These include the connections that the file only implies.
    let users: Vec<ServiceId> = restored().flat_map(|id| users_of(topology, id)).collect();
    let jobs = topology.service_ids().filter(|id| topology[*id].runs_once() && !options.rolls_back());
    jobs.filter(|id| {
        rebuilt.contains(&topology[*id].image)
            || users.contains(id)
            || emptied.iter().copied().chain(restored()).any(|service| prepares(*id, &service))
    })
    .map(|id| topology[id].name.to_string())
    .collect()
}

/// Returns each job with the nodes on which it has to run.
pub(super) fn due(
    topology: &Topology,
    survey: &Survey,
    reruns: &[String],
) -> BTreeMap<ServiceId, Vec<NodeId>> {
    let mut all: BTreeMap<ServiceId, Vec<NodeId>> = BTreeMap::new();
    for (node, machine) in survey.members() {
        for job in topology.jobs_on(node).into_iter().map(|one| topology[one].service) {
            if machine.reply.due_jobs.iter().chain(reruns).any(|name| name == topology[job].name.as_str()) {
                all.entry(job).or_default().push(node);
            }
        }
    }
    all
}

fn installations(steps: &[Step]) -> impl Iterator<Item = &Change> {
    steps.iter().flat_map(Step::changes)
}

/// Returns a service that changes on one of the `last` nodes first, because the other nodes wait for a job.
pub(super) fn too_early<'s>(steps: &'s [Step], last: &[NodeId]) -> Option<&'s str> {
    let mut on_last = BTreeSet::new();
    for change in installations(steps) {
        let mut names = change.services.iter().map(|one| one.name.as_str());
        if last.contains(&change.node) {
            on_last.extend(names);
        } else if let Some(name) = names.find(|name| on_last.contains(name)) {
            return Some(name);
        }
    }
    None
}

/// Returns a note for the services that are removed before a job runs.
pub(super) fn early_removals(topology: &Topology, steps: &[Step]) -> Option<String> {
    let (position, job) = steps.iter().enumerate().find_map(|(position, step)| match step {
        Step::Job(job, _) => Some((position, *job)),
        _ => None,
    })?;
    let removed = installations(&steps[..position])
        .flat_map(|one| &one.services)
        .filter(|one| one.effect == Effect::Remove);
    let names = Vec::from_iter(removed.map(|one| one.name.as_str()).collect::<BTreeSet<_>>());
    (!names.is_empty()).then(|| {
        format!(
            "the removal of {} comes before the job {}, and stays if the job fails",
            listed(&names),
            topology[job].name
        )
    })
}

/// Returns the jobs whose nodes are all skipped, so that their state is unknown.
fn unknown(topology: &Topology, survey: &Survey) -> BTreeSet<ServiceId> {
    let is_skipped = |id: &ServiceId| topology[*id].placement.iter().all(|node| survey.of(*node).is_skipped);
    topology.service_ids().filter(|id| topology[*id].runs_once()).filter(is_skipped).collect()
}

/// Returns the names of the jobs that have succeeded on all nodes that take part, except for those in `pending`.
pub(in crate::deploy) fn succeeded(
    topology: &Topology,
    survey: &Survey,
    pending: &BTreeSet<ServiceId>,
) -> Vec<String> {
    let unknown = unknown(topology, survey);
    let done = topology.service_ids().filter(|id| !pending.contains(id) && !unknown.contains(id));
    done.filter(|id| topology[*id].runs_once()).map(|id| topology[id].name.to_string()).collect()
}

/// Returns why services cannot change: they wait for a job that cannot be asked.
pub(super) fn obstacles(
    Context { topology, survey, options }: Context<'_>,
    changes: &[Change],
) -> Vec<Obstacle> {
    let mut all = Vec::new();
    for job in unknown(topology, survey).into_iter().filter(|_| !options.rolls_back()) {
        let waits = |change: &Change, name: &str| {
            let mut own = topology.instances_on(change.node).iter();
            own.any(|one| {
                topology.container_name(*one).as_str() == name
                    && topology[topology[*one].service].awaits.contains(&job)
            })
        };
        let mut changed = changes.iter().flat_map(|change| {
            let all = change.services.iter().chain(&change.outdated);
            all.filter(move |one| one.effect != Effect::Repair && waits(change, &one.name))
        });
        all.extend(changed.next().map(|one| {
            Obstacle::new("job-skipped", format!("{} waits for the job {}, whose node is skipped.\nChange the `placement` of the job, or leave out --skip",
                one.name, topology[job].name)
            )
        }));
    }
    all
}
