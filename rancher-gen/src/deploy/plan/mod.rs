//! The planner: from a request and a survey to steps. It contacts no node, reads no file and has no clock.
//!
//! `commands/` has the list of phases of each request. A phase in `phases/` appends steps, and never edits earlier ones.
//! `analysis/` answers the questions that the phases ask, and finds the obstacles.

mod analysis;
mod commands;
mod phases;
mod schedule;
mod stages;

use rancher_topology::Topology;

use super::history::Record;
use super::request::{Options, Request};
use super::survey::Survey;
pub(super) use analysis::certificates::note as note_about_orders;
pub(super) use schedule::Schedule;

/// All that a plan depends on.
#[derive(Clone, Copy)]
pub(super) struct PlanInput<'a> {
    pub(super) topology: &'a Topology,
    /// The version as the nodes will record it.
    pub(super) record: &'a Record,
    pub(super) request: &'a Request,
    pub(super) options: &'a Options,
    pub(super) survey: &'a Survey,
}

pub(super) fn make(input: PlanInput<'_>) -> Schedule {
    let mut schedule = Schedule::default();
    schedule.plan.last_deployment = input.survey.history.deployments.first().cloned();
    schedule.plan.last_rollback = input.survey.history.rolled_back_to();
    match input.request {
        Request::Deploy => commands::deploy::plan(input, &mut schedule),
        Request::Rollback(rollback) => commands::rollback::plan(input, rollback, &mut schedule),
        Request::Restore(_) => commands::restore::plan(input, &mut schedule),
        Request::Kubernetes { .. } => commands::kubernetes::plan(input, &mut schedule),
        Request::Reboot(reboot) => commands::reboot::plan(input, reboot, &mut schedule),
        Request::Restart { service } => commands::restart::plan(input, service, &mut schedule),
        Request::Promote(promotion) => commands::promote::plan(input, promotion, &mut schedule),
        Request::StartCopy(copy) => commands::start_copy::plan(input, copy, &mut schedule),
        Request::Uninstall => commands::uninstall::plan(input, &mut schedule),
    }
    for obstacle in &mut schedule.plan.obstacles {
        obstacle.leave_to_deploy(|consent| !input.request.takes(consent));
    }
    schedule
}
