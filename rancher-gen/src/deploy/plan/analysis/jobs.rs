//! The jobs that a deployment runs, between the installations of the nodes.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::product::stored_data;
use rancher_topology::rollout::{servers_of_job, users_of};
use rancher_topology::topology::{NodeId, ServiceId, Topology};

use crate::answers::failure::words::listed;
use crate::deploy::plan::{PlanInput, Schedule};
use crate::deploy::refusal::{Obstacle, Refusal};
use crate::deploy::step::move_data::DataMove;
use crate::deploy::step::{Change, Effect, StepEffect};
use crate::deploy::survey::Survey;

/// Returns the jobs whose success no longer counts: their image is `rebuilt`, or the data that they prepared is `emptied`
/// or restored.
pub(in crate::deploy::plan) fn reruns(
    input: PlanInput<'_>,
    rebuilt: &BTreeSet<String>,
    emptied: &BTreeSet<ServiceId>,
) -> Vec<String> {
    let PlanInput { topology, request, .. } = input;
    if request.is_rollback() {
        let jobs = one_time_jobs(topology).filter(|job| sets_new_password(input, *job));
        return jobs.map(|job| topology[job].name.to_string()).collect();
    }
    let restored: Vec<ServiceId> =
        request.restored_backups(topology).iter().map(|backup| backup.service).collect();
    // These include the connections that the file only implies.
    let users: Vec<ServiceId> = restored.iter().flat_map(|service| users_of(topology, *service)).collect();
    let mut names = Vec::new();
    for job in one_time_jobs(topology) {
        if topology[job].image().is_some_and(|image| rebuilt.contains(image))
            || sets_new_password(input, job)
            || users.contains(&job)
            || emptied.iter().chain(&restored).any(|service| prepares(topology, job, *service))
        {
            names.push(topology[job].name.to_string());
        }
    }
    names
}

/// True for the job of a database if the password of a user changes.
pub(super) fn sets_new_password(input: PlanInput<'_>, job: ServiceId) -> bool {
    let Some(cluster) = input.topology.database_cluster_of(job) else { return false };
    let earlier = input.survey.earlier.iter().flat_map(|old| &old.database_clusters);
    let earlier_users: Vec<_> =
        earlier.filter(|old| old.name == cluster.name).flat_map(|old| &old.users).collect();
    cluster.users.iter().any(|user| {
        input.survey.is_changing(&user.password)
            || earlier_users.iter().any(|old| old.name == user.name && old.password != user.password)
    })
}

/// Returns each job with the nodes on which it has to run.
pub(in crate::deploy::plan) fn due(
    topology: &Topology,
    survey: &Survey,
    reruns: &[String],
) -> BTreeMap<ServiceId, Vec<NodeId>> {
    let mut nodes_by_job: BTreeMap<ServiceId, Vec<NodeId>> = BTreeMap::new();
    for (node, machine) in survey.members() {
        for instance in topology.jobs_on(node) {
            let job = topology[instance].service;
            if machine.pending.due_jobs.iter().chain(reruns).any(|name| name == topology[job].name.as_str()) {
                nodes_by_job.entry(job).or_default().push(node);
            }
        }
    }
    nodes_by_job
}

/// Returns why services cannot change: they wait for a job that cannot be asked.
pub(in crate::deploy::plan) fn obstacles(input: PlanInput<'_>, changes: &[Change]) -> Vec<Obstacle> {
    let PlanInput { topology, request, survey, .. } = input;
    if request.is_rollback() {
        return Vec::new();
    }
    let mut obstacles = Vec::new();
    for job in one_time_jobs(topology).filter(|job| is_skipped(topology, survey, *job)) {
        if let Some(name) = first_waiting(topology, changes, job) {
            let reason = format!(
                "{name} waits for the job {}, whose node is skipped.\n\
                 Change the `placement` of the job, or leave out --skip",
                topology[job].name
            );
            obstacles.push(Obstacle::new(Refusal::JobSkipped, reason));
        }
    }
    obstacles
}

/// Returns the names of the jobs that have succeeded on all nodes that take part, except for those in `pending`.
pub(in crate::deploy) fn succeeded(
    topology: &Topology,
    survey: &Survey,
    pending: &BTreeSet<ServiceId>,
) -> Vec<String> {
    let jobs =
        one_time_jobs(topology).filter(|job| !pending.contains(job) && !is_skipped(topology, survey, *job));
    jobs.map(|job| topology[job].name.to_string()).collect()
}

/// Returns a service that changes on one of the last nodes first, because the other nodes wait for a job.
pub(super) fn too_early<'s>(schedule: &'s Schedule, last_nodes: &[NodeId]) -> Option<&'s str> {
    let mut changed_on_last_nodes = BTreeSet::new();
    for change in schedule.installations() {
        let mut names = change.services.iter().map(|service| service.name.as_str());
        if last_nodes.contains(&change.node) {
            changed_on_last_nodes.extend(names);
        } else if let Some(name) = names.find(|name| changed_on_last_nodes.contains(name)) {
            return Some(name);
        }
    }
    None
}

/// Returns a note for the services that are removed before the first job runs.
pub(super) fn early_removals(topology: &Topology, schedule: &Schedule) -> Option<String> {
    let mut removed = BTreeSet::new();
    for effect in schedule.effects() {
        match effect {
            StepEffect::Installs(change) => {
                let removals = change.services.iter().filter(|service| service.effect == Effect::Remove);
                removed.extend(removals.map(|service| service.name.as_str()));
            }
            StepEffect::RunsJob { .. } if removed.is_empty() => return None,
            StepEffect::RunsJob { job, .. } => {
                return Some(format!(
                    "the removal of {} comes before the job {}, and stays if the job fails",
                    listed(&Vec::from_iter(removed)),
                    topology[job].name
                ));
            }
            _ => {}
        }
    }
    None
}

fn one_time_jobs(topology: &Topology) -> impl Iterator<Item = ServiceId> {
    topology.service_ids().filter(move |service| topology[*service].runs_once())
}

/// True if a job connects to a service, or shares a folder with it.
fn prepares(topology: &Topology, job: ServiceId, service: ServiceId) -> bool {
    let folders = stored_data(topology, service);
    servers_of_job(topology, job).contains(&service)
        || stored_data(topology, job).iter().any(|path| folders.contains(path))
}

/// True if all nodes of a job are skipped, so that its state is unknown.
fn is_skipped(topology: &Topology, survey: &Survey, job: ServiceId) -> bool {
    topology[job].placement.iter().all(|node| survey.of(*node).is_skipped)
}

/// Returns the first container or process that changes, and has to wait for a job. A repair does not count.
fn first_waiting<'c>(topology: &Topology, changes: &'c [Change], job: ServiceId) -> Option<&'c str> {
    for change in changes {
        for service in change.services.iter().chain(&change.outdated) {
            if service.effect != Effect::Repair && awaits(topology, change.node, &service.name, job) {
                return Some(&service.name);
            }
        }
    }
    None
}

fn awaits(topology: &Topology, node: NodeId, container: &str, job: ServiceId) -> bool {
    topology.instances_on(node).iter().any(|&instance| {
        topology.container_name(instance).as_str() == container
            && topology[topology[instance].service].awaits.contains(&job)
    })
}

/// Returns the due jobs that some installations may have to precede. The others run before all of them.
pub(super) fn between_installations(
    input: PlanInput<'_>,
    due: &BTreeMap<ServiceId, Vec<NodeId>>,
    changes: &BTreeMap<NodeId, Change>,
    moves: &[DataMove],
) -> Vec<ServiceId> {
    let topology = input.topology;
    let brings_data = !moves.is_empty() || !input.request.restored_backups(topology).is_empty();
    let changed = changes.values().flat_map(|change| &change.services);
    let changed: BTreeSet<&str> = changed.map(|service| service.name.as_str()).collect();
    let mut jobs = Vec::new();
    for (job, nodes) in due {
        let servers = servers_of_job(topology, *job);
        let mut instances = servers.iter().flat_map(|server| topology.instances_of(*server));
        let needs_server =
            instances.any(|instance| changed.contains(topology.container_name(instance).as_str()));
        let has_new_node = nodes.iter().any(|node| changes.get(node).is_some_and(|change| change.is_new));
        if brings_data || needs_server || has_new_node {
            jobs.push(*job);
        }
    }
    jobs
}
