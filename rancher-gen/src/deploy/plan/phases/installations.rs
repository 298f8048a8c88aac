//! The phases that install the nodes, run the jobs between them, and restart containers for their new files.

use std::collections::BTreeSet;

use rancher_topology::topology::{NodeId, Service, ServiceId};

use super::firewalls::replaces_rules;
use super::kubernetes;
use crate::deploy::plan::analysis::rollout::Rollout;
use crate::deploy::plan::analysis::{batches, jobs, stand_ins};
use crate::deploy::plan::stages::stages;
use crate::deploy::plan::{PlanInput, Schedule};
use crate::deploy::step::Change;
use crate::deploy::step::install::InstallNodes;
use crate::deploy::step::move_data::DataMove;
use crate::deploy::step::restart::{Restart, RestartCause};
use crate::deploy::step::run_job::RunJob;
use crate::deploy::step::stand_in::{StartStandIns, SwitchFirstNode};

pub(in crate::deploy::plan) fn install_nodes_and_run_jobs(
    rollout: &mut Rollout<'_>,
    schedule: &mut Schedule,
) {
    let input = rollout.input;
    let changes = rollout.installations.clone();
    // The members of a new quorum become healthy only together.
    let batch_size = if input.survey.is_new() { changes.len() } else { input.options.at_once }.max(1);
    // A quorum takes one new member at a time.
    let batch_size = if rollout.members.promotions.is_empty() { batch_size } else { 1 };
    let mut moves = rollout.data.moves.clone();
    // While data moves or is restored, more is down than the changes show.
    let keeps_data = moves.is_empty() && input.request.restored_backups(input.topology).is_empty();
    let chooses_batches = input.options.at_once == 0 && !input.survey.is_new() && keeps_data;
    let stages = stages(input.topology, changes, rollout.due_jobs.clone(), input.survey.is_new(), &|node| {
        brings_data_for_job(input, &moves, node)
    });

    for (position, (changes, job_run)) in stages.iter().enumerate() {
        let later_runs = stages[position..].iter().filter_map(|(_, job_run)| *job_run);
        let pending_jobs: BTreeSet<ServiceId> = later_runs.map(|(job, _)| job).collect();
        let changes = stand_ins::after_proxies(input, changes, schedule);
        let batches = match &rollout.kubernetes {
            Some(cluster) => cluster.batches(&changes, batch_size),
            None if chooses_batches => batches::choose(input, &changes),
            None => changes.chunks(batch_size).collect(),
        };
        let steps: Vec<Vec<Change>> = batches.into_iter().flat_map(|batch| rounds(input, batch)).collect();
        let mut remaining = &steps[..];
        while let [round, later @ ..] = remaining {
            let mut round = round.clone();
            if chooses_batches {
                start_stand_ins(rollout, remaining, schedule);
            }
            remaining = later;
            let mut switched_node = None;
            if let ([first], [others, rest @ ..]) = (&round[..], later)
                && chooses_batches
                && batches::can_install_together(input, first, others, &rollout.early_starts)
            {
                schedule.append(
                    input.topology,
                    SwitchFirstNode::new(input.topology, first, &rollout.early_starts),
                );
                switched_node = Some(first.node);
                round.extend_from_slice(others);
                remaining = rest;
            }
            let moves_now = take_moves(input, &round, &mut moves);
            install(rollout, round, moves_now, &pending_jobs, switched_node, schedule);
        }
        if let Some((job, node)) = *job_run {
            let succeeded_jobs = succeeded_jobs(input, &pending_jobs).unwrap_or_default();
            schedule.append(input.topology, RunJob { job, node, succeeded_jobs });
        }
    }
}

pub(in crate::deploy::plan) fn restart_for_new_files(rollout: &Rollout<'_>, schedule: &mut Schedule) {
    let PlanInput { topology, survey, .. } = rollout.input;
    for change in rollout.order.changes.iter().filter(|change| !change.outdated.is_empty()) {
        let services = change.with_clients(topology).outdated;
        schedule
            .append(topology, Restart::new(topology, survey, change.node, services, RestartCause::NewFiles));
    }
}

/// Starts the new version of a site on all its nodes, if its first turn is the first of these steps.
fn start_stand_ins(rollout: &mut Rollout<'_>, steps: &[Vec<Change>], schedule: &mut Schedule) {
    let starts = stand_ins::early_starts(steps, &rollout.early_starts);
    for (node, containers) in &starts {
        rollout.early_starts.entry(*node).or_default().extend_from_slice(containers);
    }
    if !starts.is_empty() {
        schedule.append(rollout.input.topology, StartStandIns(starts));
    }
}

/// Appends the installation of some nodes, with the work on Kubernetes that is tied to it.
/// The stand-ins of `switched_node` have their clients already.
pub(super) fn install(
    rollout: &mut Rollout<'_>,
    changes: Vec<Change>,
    moves: Vec<DataMove>,
    pending_jobs: &BTreeSet<ServiceId>,
    switched_node: Option<NodeId>,
    schedule: &mut Schedule,
) {
    let PlanInput { topology, survey, .. } = rollout.input;
    // A member can leave its cluster only while the other firewalls still allow it.
    if changes.iter().any(replaces_rules) {
        kubernetes::remove_former_members(rollout, schedule);
    }

    let starts_api =
        rollout.kubernetes.as_ref().is_some_and(|cluster| cluster.installs_first_server(&changes));
    let succeeded_jobs = succeeded_jobs(rollout.input, pending_jobs);
    let nodes: Vec<NodeId> = changes.iter().map(|change| change.node).collect();
    for step in nodes.iter().filter_map(|node| rollout.members.additions.remove(node)).flatten() {
        schedule.append(topology, step);
    }
    schedule.append(
        topology,
        InstallNodes::new(
            topology,
            survey,
            changes,
            moves,
            succeeded_jobs,
            &rollout.early_starts,
            switched_node,
        ),
    );
    for step in nodes.iter().filter_map(|node| rollout.members.promotions.remove(node)).flatten() {
        schedule.append(topology, step);
    }

    // If the API was down, this is the first moment at which it can delete nodes, and the next node needs that to join.
    if starts_api {
        kubernetes::delete_stale_nodes(rollout, schedule);
    }
}

/// Returns the jobs that have succeeded while these are pending. `None` if no service has to wait for a job.
fn succeeded_jobs(input: PlanInput<'_>, pending_jobs: &BTreeSet<ServiceId>) -> Option<Vec<String>> {
    if input.request.is_rollback() || !input.topology.services.iter().any(Service::runs_once) {
        return None;
    }
    Some(jobs::succeeded(input.topology, input.survey, pending_jobs))
}

/// True if a job on a node can start only after the node's next installation.
fn brings_data_for_job(input: PlanInput<'_>, moves: &[DataMove], node: NodeId) -> bool {
    let PlanInput { topology, request, .. } = input;
    let jobs = topology.jobs_on(node);
    let is_job = |name: &str| jobs.iter().any(|job| topology.container_name(*job).as_str() == name);
    let gets_folder = moves.iter().any(|data_move| data_move.to == node && is_job(&data_move.folder.service));
    // A job can share a restored folder.
    let restored = request.restored_backups(topology);
    gets_folder || restored.iter().any(|backup| topology[backup.service].placement.contains(&node))
}

/// Splits the installation of some nodes, so that the containers of each node take turns.
fn rounds(PlanInput { topology, survey, .. }: PlanInput<'_>, batch: &[Change]) -> Vec<Vec<Change>> {
    let mut rounds: Vec<Vec<Change>> = Vec::new();
    let mut first = 0;
    for change in batch {
        let health = &survey.of(change.node).state.health;
        // The second change of a node waits for all that came before it.
        if rounds.iter().flatten().any(|earlier| earlier.node == change.node) {
            first = rounds.len();
        }
        for (position, part) in (first..).zip(change.rounds(topology, &|name| health.is_healthy(name))) {
            if position == rounds.len() {
                rounds.push(Vec::new());
            }
            rounds[position].push(part.with_clients(topology));
        }
    }
    rounds
}

/// The copy comes before the old node loses the service, so that a failed copy can start it there again.
fn take_moves(input: PlanInput<'_>, changes: &[Change], moves: &mut Vec<DataMove>) -> Vec<DataMove> {
    let is_due = |data_move: &mut DataMove| changes.iter().any(|change| needs_copy(input, change, data_move));
    let due: Vec<DataMove> = moves.extract_if(.., is_due).collect();
    // A second copy for a held service would undo what a job has done to the first one.
    let shared =
        moves.extract_if(.., |later| due.iter().any(|data_move| data_move.has_same_copy(later))).collect();
    [due, shared].concat()
}

fn needs_copy(
    PlanInput { topology, survey, .. }: PlanInput<'_>,
    change: &Change,
    data_move: &DataMove,
) -> bool {
    let is_either_node = change.node == data_move.to || survey.of(change.node).host == data_move.from;
    is_either_node
        && !change
            .held
            .iter()
            .any(|name| topology.service_name_of(Some(change.node), name) == data_move.folder.service)
}
