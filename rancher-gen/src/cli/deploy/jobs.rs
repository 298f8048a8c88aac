//! The jobs that a deployment runs, between the installations of the nodes.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::Topology;
use rancher_topology::rollout::{Action, ChangedFiles, NodeUpdate, Plan, turns};
use rancher_topology::topology::{NodeId, Service, ServiceId};

use super::change::{Change, Effect};
use super::data::Move;
use super::kubernetes::Part;
use super::proposal::Step;
use super::survey::Survey;
use crate::cli::simulate::words::listed;

/// Installations that need no job between them, and the run of a job after them.
pub(super) type Stage = (Vec<Change>, Option<(ServiceId, NodeId)>);

/// Returns each job with the nodes on which its version has not succeeded.
pub(super) fn due(topology: &Topology, survey: &Survey) -> BTreeMap<ServiceId, Vec<NodeId>> {
    let mut all: BTreeMap<ServiceId, Vec<NodeId>> = BTreeMap::new();
    for (node, machine) in survey.members().filter(|(_, machine)| !machine.reply.due_jobs.is_empty()) {
        for job in topology.jobs_on(node).into_iter().map(|one| topology[one].service) {
            if machine.reply.due_jobs.iter().any(|name| name == topology[job].name.as_str()) {
                all.entry(job).or_default().push(node);
            }
        }
    }
    all
}

/// Returns the input of a plan with the due jobs, or `None` if no job is due.
pub(super) fn with_due(
    files: &BTreeMap<NodeId, ChangedFiles>,
    survey: &Survey,
) -> Option<BTreeMap<NodeId, ChangedFiles>> {
    let mut all = None;
    for (node, machine) in survey.members().filter(|(_, machine)| !machine.reply.due_jobs.is_empty()) {
        let own = all.get_or_insert_with(|| files.clone()).entry(node).or_default();
        own.jobs.extend(machine.reply.due_jobs.iter().cloned());
    }
    all
}

fn installations(steps: &[Step]) -> impl Iterator<Item = &Change> {
    steps.iter().flat_map(Step::changes)
}

/// Returns whether the steps install the nodes as a plan does. The nodes can show that a job needs more than the plan knows.
pub(super) fn follow_plan(steps: &[Step], plan: &Plan) -> bool {
    let nodes: BTreeSet<NodeId> = installations(steps).map(|one| one.node).collect();
    let planned = plan.steps.iter().filter_map(|step| match step.action {
        Action::Install(node) | Action::Update(node) if nodes.contains(&node) => {
            Some((node, step.held.len()))
        }
        _ => None,
    });
    plan.jobs.is_empty() || planned.eq(installations(steps).map(|one| (one.node, one.held.len())))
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
pub(super) fn succeeded(topology: &Topology, survey: &Survey, pending: &BTreeSet<ServiceId>) -> Vec<String> {
    let unknown = unknown(topology, survey);
    let done = topology.service_ids().filter(|id| !pending.contains(id) && !unknown.contains(id));
    done.filter(|id| topology[*id].runs_once()).map(|id| topology[id].name.to_string()).collect()
}

/// Returns why services cannot change: they wait for a job that cannot be asked.
pub(super) fn obstacles(topology: &Topology, survey: &Survey, changes: &[Change]) -> Vec<String> {
    let mut all = Vec::new();
    for job in unknown(topology, survey) {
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
            format!(
                "{} waits for the job {}, whose node is skipped.\nChange the `placement` of the job, or leave out --skip",
                one.name, topology[job].name
            )
        }));
    }
    all
}

/// Orders the installations and the due jobs. A node whose services wait for a job that needs the node is installed twice.
pub(super) fn stages(
    topology: &Topology,
    survey: &Survey,
    mut changes: Vec<Change>,
    moves: &[Move],
) -> Vec<Stage> {
    let due = due(topology, survey);
    let (mut all, mut batch) = (Vec::new(), Vec::new());
    // The members of a new quorum become healthy only together, so all nodes of a new cluster come before the first job.
    if survey.is_new() && !due.is_empty() {
        let waits = |own: &Service| !own.runs_once() && own.awaits.iter().any(|job| due.contains_key(job));
        batch = std::mem::take(&mut changes);
        for change in &mut batch {
            let held = topology
                .instances_on(change.node)
                .iter()
                .filter(|one| waits(&topology[topology[**one].service]));
            changes.extend(hold_back(
                change,
                held.map(|one| topology.container_name(*one).to_string()).collect(),
            ));
        }
    }
    let brings_data = |node: NodeId| {
        let is_job = |name: &str| {
            topology.jobs_on(node).iter().any(|one| topology.container_name(*one).as_str() == name)
        };
        moves.iter().any(|one| one.to == node && is_job(&one.folder.service))
    };
    let updates = changes.iter().map(|change| {
        let started = change.services.iter().filter(|one| one.effect != Effect::Remove);
        let is_new = change.is_new || brings_data(change.node);
        let [created, removed] = [Effect::Start, Effect::Remove].map(|effect| {
            change.services.iter().filter(|one| one.effect == effect).map(|one| one.name.clone()).collect()
        });
        NodeUpdate::new(change.node, is_new, started.map(|one| one.name.clone()).collect())
            .exchanging(created, removed)
    });
    let turns = turns(topology, updates.collect(), due);
    let mut changes: BTreeMap<NodeId, Change> = changes.into_iter().map(|one| (one.node, one)).collect();
    for turn in turns {
        if let Some(job) = turn.job {
            all.push((std::mem::take(&mut batch), Some((job, turn.node))));
        } else if let Some(mut change) = changes.remove(&turn.node) {
            let rest = hold_back(&mut change, turn.held.iter().map(ToString::to_string).collect());
            changes.extend(rest.map(|rest| (turn.node, rest)));
            batch.push(change);
        }
    }
    all.push((batch, None));
    all
}

/// Takes the `held` services out of a change, and returns the later change for them if there are any.
fn hold_back(change: &mut Change, held: Vec<String>) -> Option<Change> {
    if held.is_empty() {
        return None;
    }
    let services = change.services.extract_if(.., |one| held.contains(&one.name)).collect();
    let rest =
        Change { is_new: false, firewall: false, services, kubernetes: Part::default(), ..change.clone() };
    change.held = held;
    Some(rest)
}
