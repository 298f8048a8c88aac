//! The schedules and services that a person has stopped, and that an installation starts again.

use crate::answers::failure::words::listed;
use crate::deploy::plan::{PlanInput, Schedule};
use crate::deploy::step::{Change, Effect};
use crate::remote::protocol::state::ProblemKind;

/// Returns a warning for each node that has any.
pub(super) fn warnings(input: PlanInput<'_>, schedule: &Schedule) -> Vec<String> {
    let mut warnings = Vec::new();
    for change in schedule.installations() {
        let resumed = resumed_by(input, change);
        if resumed.is_empty() {
            continue;
        }
        let node = &input.topology[change.node].name;
        let warning = format!("{node} starts again what was stopped there: {}", listed(&resumed));
        // A job can split the installation of a node in two.
        if !warnings.contains(&warning) {
            warnings.push(warning);
        }
    }
    warnings
}

fn resumed_by(input: PlanInput<'_>, change: &Change) -> Vec<String> {
    let PlanInput { topology, survey, .. } = input;
    let machine = survey.of(change.node);
    let mut resumed = Vec::new();
    for service in &change.services {
        if service.effect != Effect::Remove && machine.pending.stopped_by_hand.contains(&service.name) {
            resumed.push(service.name.clone());
        }
    }
    let is_scheduled = |job: &str| {
        let mut services =
            topology.instances_on(change.node).iter().map(|id| &topology[topology[*id].service]);
        services.any(|service| service.name.as_str() == job && service.is_job() && !service.runs_once())
    };
    for problem in machine.state.problems.iter().filter(|problem| problem.kind == ProblemKind::Timer) {
        match problem.name.strip_prefix("rancher-gen-job@") {
            Some(job) if is_scheduled(job) => resumed.push(format!("the schedule of {job}")),
            Some(_) => {}
            None => resumed.push(format!("the timer {}", problem.name)),
        }
    }
    resumed
}
