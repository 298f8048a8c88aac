//! The jobs with `scale: 1`, which run once in the cluster even if their node changes.

use std::collections::BTreeMap;

use rancher_topology::Topology;
use rancher_topology::topology::{NodeId, Service, ServiceId};

use crate::deploy::history::SingleJob;
use crate::deploy::plan::{PlanInput, Schedule};
use crate::deploy::refusal::{Obstacle, Refusal};
use crate::deploy::report::Plan;
use crate::output::jobs::version;

/// Corrects the `due` jobs that move to a spare node or back. The history decides, because the new node has missed their runs.
/// That node's own record can belong to an earlier build.
pub(super) fn hand_over(
    input: PlanInput<'_>,
    due: &mut BTreeMap<ServiceId, Vec<NodeId>>,
    schedule: &mut Schedule,
) {
    let PlanInput { topology, survey, request, .. } = input;
    if request.is_rollback() {
        return;
    }
    for id in topology.service_ids().filter(|id| topology[*id].runs_once()) {
        let job = &topology[id];
        let name = job.name.to_string();
        let recorded = survey.history.single_jobs.get(&name);
        let [node] = job.placement[..] else { continue };
        if survey.of(node).is_skipped || (job.scale != Some(1) && recorded.is_none()) {
            continue;
        }
        let mut state = SingleJob {
            node: topology[node].name.to_string(),
            is_on_spare_node: job.is_on_spare_node(),
            version: version(topology, job),
            has_succeeded: false,
        };
        let moves = match recorded {
            Some(last) => last.node != state.node && (last.is_on_spare_node || state.is_on_spare_node),
            None => state.is_on_spare_node,
        };
        if moves {
            decide_run(input, id, &state, due, schedule);
        }
        if let Some(usual) = job.job.as_ref().and_then(|settings| settings.usual_node) {
            let note = format!("{} has the job {name} while {} is skipped", state.node, topology[usual].name);
            schedule.plan.notes.push(note);
        }
        state.has_succeeded = !due.contains_key(&id);
        schedule.single_jobs.insert(name, state);
    }
}

/// Decides whether the new node of a job runs it.
fn decide_run(
    input: PlanInput<'_>,
    id: ServiceId,
    state: &SingleJob,
    due: &mut BTreeMap<ServiceId, Vec<NodeId>>,
    schedule: &mut Schedule,
) {
    let job = &input.topology[id];
    let name = job.name.to_string();
    let recorded = input.survey.history.single_jobs.get(&name);
    if let Some(last) = recorded.filter(|last| !last.has_succeeded) {
        schedule.plan.warnings.push(format!(
            "no success of the job {name} on {} is recorded, so {} runs it. Make sure that the earlier run has ended",
            last.node, state.node
        ));
    }
    if schedule.reruns.contains(&name) {
        return;
    }
    let Some(success) = recorded.filter(|last| last.has_succeeded) else {
        // A success that the node remembers can belong to an earlier build.
        due.insert(id, job.placement.clone());
        schedule.reruns.push(name);
        return;
    };
    if success.version == state.version {
        due.remove(&id);
        schedule
            .plan
            .notes
            .push(format!("the job {name} has succeeded already, so {} does not run it", state.node));
        schedule.adopted_jobs.push((job.placement[0], name));
    }
}

/// Keeps each scheduled job on its node, and names the jobs that a skipped node keeps.
pub(super) fn check_schedules(input: PlanInput<'_>, plan: &mut Plan) {
    let PlanInput { topology, survey, request, options, .. } = input;
    for job in topology.services.iter().filter(|service| is_single_and_scheduled(service)) {
        let (Some(settings), [node]) = (&job.job, &job.placement[..]) else { continue };
        let (name, new_name) = (&job.name, &topology[*node].name);
        if survey.of(*node).is_skipped {
            plan.notes.push(format!(
                "the scheduled job {name} stays on {new_name}, and runs only while that node is up"
            ));
        }
        let mut old_nodes = survey.earlier.iter().filter_map(|old| earlier_node(old, topology, job));
        let Some(old_node) = old_nodes.find(|old_node| old_node != node) else { continue };
        let old_name = &topology[old_node].name;
        if survey.of(old_node).is_skipped {
            plan.warnings.push(format!(
                "{old_name} is skipped, so it keeps the timer of {name}. While it is up, the job runs there and on {new_name}"
            ));
        }
        // A node that has missed a deployment can show a move that is over.
        let has_arrived = survey.of(*node).state.jobs.iter().any(|installed| installed.name == name.as_str());
        let is_wanted = request.is_rollback() || options.accepts(Refusal::JobMoves);
        if settings.spare_nodes.contains(&old_node) && !has_arrived && !is_wanted {
            let reason = format!(
                "The scheduled job {name} would move from {old_name} to {new_name}, which is now the first node of its \
                 `placement`. A run can be repeated or missed.\n\
                 To keep it there, list {old_name} first, or write `placement: {old_name}` in {name}"
            );
            plan.refuse(Obstacle::new(Refusal::JobMoves, reason).unless_accepted("To move it"));
        }
    }
}

fn is_single_and_scheduled(service: &Service) -> bool {
    service.is_job() && !service.runs_once() && service.scale == Some(1)
}

/// Returns the node that a scheduled job had, if the new topology still has that machine.
fn earlier_node(old: &Topology, new: &Topology, job: &Service) -> Option<NodeId> {
    let old_job =
        old.services.iter().find(|service| service.name == job.name && is_single_and_scheduled(service))?;
    let old_node = &old[*old_job.placement.first()?];
    new.node_ids()
        .find(|node| new[*node].machine_address == old_node.machine_address)
        .or_else(|| new.node_named(&old_node.name))
}
