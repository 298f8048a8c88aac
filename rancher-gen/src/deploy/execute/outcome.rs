//! The facts at the end of a run, and the report that follows from them.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::Topology;
use rancher_topology::flow::{FlowEndpoint, FlowGraph};
use rancher_topology::product::{data_without_volume, stored_data};
use rancher_topology::topology::{NodeId, ServiceId};

use super::Session;
use crate::answers::failure::words::listed;
use crate::deploy::history::History;
use crate::deploy::plan::Schedule;
use crate::deploy::report::{End, Report, State, Task};
use crate::deploy::step::move_data::{DataMove, place};
use crate::deploy::step::{Effect, Errors, ServiceChange, Stage, StepEffect, StepResults};
use crate::deploy::stored_secrets;
use crate::deploy::survey::{Survey, differences};

pub(in crate::deploy) struct Outcome {
    pub(in crate::deploy) schedule: Schedule,
    pub(in crate::deploy) survey: Survey,
    /// `None` if the steps did not start.
    pub(in crate::deploy) result: Option<Result<(), Errors>>,
    /// The history that the nodes have now.
    pub(in crate::deploy) history: History,
    /// The moves whose data has its new owner.
    pub(in crate::deploy) moved: Vec<DataMove>,
    /// The errors of the steps that follow the healthy version, which order the certificates.
    pub(super) late_errors: Errors,
    pub(super) results: StepResults,
    /// True if another deployment has taken the locks.
    pub(in crate::deploy) was_taken_over: bool,
}

impl Outcome {
    pub(super) fn before_steps(schedule: Schedule, survey: Survey) -> Self {
        let history = survey.history.clone();
        Self {
            schedule,
            survey,
            result: None,
            history,
            moved: Vec::new(),
            late_errors: Vec::new(),
            results: StepResults::default(),
            was_taken_over: false,
        }
    }

    /// True if the nodes have a version that `rollback` could install.
    pub(in crate::deploy) const fn can_roll_back(&self) -> bool {
        !self.survey.history.versions.is_empty()
            && !self.schedule.is_final
            && self.moved.is_empty()
            && !self.was_taken_over
    }

    /// True if a step has started that does more than bring images. `tasks` have their final states.
    pub(in crate::deploy) fn has_changed_nodes(&self, tasks: &[Task]) -> bool {
        let changes = self.schedule.steps_of(Stage::Change);
        started(tasks).any(|task| changes.iter().any(|(number, _)| *number == task.step))
    }

    /// True if the earlier version finds its data as it has left it. A job or a new image can have migrated that data.
    pub(in crate::deploy) fn is_harmless_to_undo(&self, topology: &Topology, tasks: &[Task]) -> bool {
        // These leave more behind than a version, or their reversal would remove a machine or a member.
        let changes_more = self.survey.machines.iter().any(|machine| {
            machine.leaves()
                || machine.is_skipped
                || !machine.state.installed
                || !machine.pending.changed_secrets.is_empty()
        });
        if changes_more || topology.kubernetes.is_some() || self.survey.history.is_unfinished {
            return false;
        }
        if self.schedule.steps().any(|(number, step)| {
            let has_started = started(tasks).any(|task| task.step == number);
            let lasts = |effect: &StepEffect<'_>| {
                matches!(effect, StepEffect::RunsJob { .. } | StepEffect::MovesData(_))
            };
            has_started && step.effects().iter().any(lasts)
        }) {
            return false;
        }

        // A stand-in can start in an earlier step than the installation of its node, so each planned change counts.
        let flows = FlowGraph::of(topology);
        !self.schedule.effects().any(|effect| {
            effect.services().iter().any(|change| {
                let name = topology.service_name_of(effect.node(), &change.name);
                topology.service_named(name).is_some_and(|id| may_change_data(topology, &flows, id, change))
            })
        })
    }

    /// Returns the nodes whose installation has started.
    fn installed_nodes(&self, topology: &Topology, tasks: &[Task]) -> BTreeSet<NodeId> {
        let mut nodes = BTreeSet::new();
        for (number, step) in self.schedule.steps() {
            for change in step.effects().into_iter().filter_map(StepEffect::installation) {
                if started(tasks)
                    .any(|task| task.step == number && task.node == topology[change.node].name.as_str())
                {
                    nodes.insert(change.node);
                }
            }
        }
        nodes
    }

    /// Describes the effects of the started tasks that no rollback undoes.
    fn lasting_changes(&self, topology: &Topology, tasks: &[Task]) -> Vec<String> {
        let mut changes = Vec::new();
        let mut nodes_with_secrets = self.installed_nodes(topology, tasks);
        for (number, step) in self.schedule.steps() {
            let Some(task) = started(tasks).find(|task| task.step == number) else { continue };
            for effect in step.effects() {
                if let StepEffect::RunsJob { job, node } = effect {
                    let failed = if task.state == State::Failed { "failed " } else { "" };
                    changes
                        .push(format!("the work of the {failed}job {} on {}", topology[job].name, task.node));
                    nodes_with_secrets.insert(node);
                }
            }
        }
        for DataMove { folder, to, .. } in &self.moved {
            changes.push(format!(
                "the move of {} with {} to {}",
                folder.service,
                place(&folder.path),
                topology[*to].name
            ));
        }

        let mut nodes_by_secret = BTreeMap::<String, BTreeSet<&str>>::new();
        let restored = stored_secrets::restored_by_rollback(topology);
        for node in nodes_with_secrets {
            for name in
                self.survey.of(node).pending.changed_secrets.iter().filter(|name| !restored.contains(*name))
            {
                nodes_by_secret
                    .entry(differences::secret(topology, name))
                    .or_default()
                    .insert(&topology[node].name);
            }
        }
        for (secret, nodes) in nodes_by_secret {
            changes.push(format!("the new value of {secret} on {}", listed(&Vec::from_iter(nodes))));
        }
        changes
    }

    /// Returns the steps that start a product by hand, if it had no healthy member and the run got as far as to install one.
    fn cold_starts(&self, topology: &Topology, tasks: &[Task]) -> Vec<String> {
        let installed = self.installed_nodes(topology, tasks);
        let mut advice = Vec::new();
        for id in topology.service_ids() {
            let steps = topology.cold_start(id);
            let is_installed = topology[id].placement.iter().any(|node| installed.contains(node));
            if steps.is_empty() || !is_installed || self.was_up(topology, id) {
                continue;
            }
            let mut lines =
                vec![format!("No member of {} was healthy before this deployment:", topology[id].name)];
            lines.extend(steps.iter().map(|step| format!("  {step}")));
            advice.push(lines.join("\n"));
        }
        advice
    }

    fn was_up(&self, topology: &Topology, id: ServiceId) -> bool {
        let service = &topology[id];
        service.placement.iter().any(|node| self.survey.of(*node).state.health.is_healthy(&service.name))
    }
}

impl Session<'_> {
    pub(in crate::deploy) fn report(&self, outcome: &Outcome) -> Report {
        let topology = &self.version.topology;
        let is_rollback = self.request.is_rollback();
        // A rollback has done its work, whatever the authority answers.
        if is_rollback {
            for error in &outcome.late_errors {
                self.progress.note(error.clone());
            }
        }
        let lacks_certificates = !outcome.late_errors.is_empty() && !is_rollback;

        let mut seen = self.progress.take();
        seen.removed_images.sort();
        seen.removed_images.dedup();
        let mut plan = outcome.schedule.plan.clone();
        plan.tasks = seen.tasks;
        plan.notes.extend(seen.notes);

        let (result, errors) = match &outcome.result {
            Some(Err(errors)) => (
                End::Failed,
                [errors.clone(), outcome.cold_starts(topology, &plan.tasks), lack_of_connections(errors)]
                    .concat(),
            ),
            _ if !plan.obstacles.is_empty() => {
                (End::Refused, plan.obstacles.iter().map(ToString::to_string).collect())
            }
            _ if lacks_certificates => (End::Failed, outcome.late_errors.clone()),
            _ if !plan.changes_nodes() => (End::Unchanged, Vec::new()),
            Some(Ok(())) => (End::Done, Vec::new()),
            None if self.options.dry_run => (End::Planned, Vec::new()),
            None => (End::Refused, Vec::new()),
        };
        let has_failed = result == End::Failed;
        let has_installed = !outcome.installed_nodes(topology, &plan.tasks).is_empty();
        Report {
            result,
            stays_available: plan.stays_available(),
            errors,
            certificates: outcome.results.certificates.clone(),
            lacks_certificates,
            lacks_record: false,
            removed_images: seen.removed_images,
            nodes: outcome.survey.members().count(),
            lasting: if has_failed { outcome.lasting_changes(topology, &plan.tasks) } else { Vec::new() },
            rollback: None,
            not_restored: Vec::new(),
            can_roll_back: has_failed
                && !lacks_certificates
                && has_installed
                && outcome.can_roll_back()
                && !is_rollback,
            plan,
        }
    }
}

/// A server can store its data in another way after a mere change of its settings. A client needs new code for that.
fn may_change_data(topology: &Topology, flows: &FlowGraph, id: ServiceId, change: &ServiceChange) -> bool {
    if matches!(change.effect, Effect::Remove | Effect::RemoveJob) {
        return false;
    }
    let stores = |id: ServiceId| {
        !stored_data(topology, id).is_empty() || !data_without_volume(topology, id).is_empty()
    };
    let may_store = |server: FlowEndpoint| match server {
        FlowEndpoint::Service(server) => stores(server),
        _ => true,
    };
    // A host process has no image that would tell its version.
    let has_new_code = match topology[id].process() {
        Some(_) => change.effect != Effect::Reload,
        None => change.new != change.old || change.build.is_some(),
    };
    // Only the container firewall proves that the declared connections are all of them.
    let reaches_data =
        || !topology.confines(id) || flows.from(FlowEndpoint::Service(id)).any(|flow| may_store(flow.server));
    stores(id) || has_new_code && reaches_data()
}

/// Explains the refusals of PostgreSQL in the log of a container that has failed.
fn lack_of_connections(errors: &[String]) -> Vec<String> {
    let is_refusal = |error: &String| {
        error.contains("too many clients already") || error.contains("remaining connection slots")
    };
    if !errors.iter().any(is_refusal) {
        return Vec::new();
    }
    vec![
        "PostgreSQL has no connection left. During a release, the old and the new containers run together, and need up to twice as many.\n\
         Raise `max_connections` of the database and deploy that first, or make the pools of the clients smaller."
            .to_owned(),
    ]
}

fn started(tasks: &[Task]) -> impl Iterator<Item = &Task> {
    tasks.iter().filter(|task| task.state != State::Planned)
}
