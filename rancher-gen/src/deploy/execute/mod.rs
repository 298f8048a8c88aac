//! Runs a request: asks the nodes, plans, lets the user confirm, runs the steps, and reports. The nodes are locked meanwhile.
//!
//! It decides nothing that the plan does not show, except to stop, and to follow a load balancer that has changed since the
//! survey. It prints nothing, and sends events.

pub(super) mod aws;
mod final_check;
pub(super) mod open_firewalls;
mod outcome;
mod pause;
mod records;
mod site_check;
mod steps;

use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

use rancher_topology::rollout::peers;

use self::records::Records;
use self::steps::Execution;
use super::balancers::{Balancer, Balancers, Haproxies};
use super::history::Version;
use super::locks::{meanwhile, release, renewing};
use super::other_storage;
use super::plan::{self, PlanInput, Schedule};
use super::progress::{Progress, TICK};
use super::report::Plan;
use super::request::{Options, Request};
use super::secrets::Secrets;
use super::source::{Builder, Image};
use super::step::{StepContext, StepEffect, stops_any};
use super::survey::{Survey, identity, saved};
use crate::error::Error;
use crate::remote::{Announced, Host, Nodes, locked};
pub(super) use outcome::Outcome;

/// One request on one cluster, from the first question to the release of the locks.
pub(super) struct Session<'a> {
    pub(super) nodes: &'a dyn Nodes,
    pub(super) balancers: &'a Balancers,
    pub(super) version: &'a Version,
    pub(super) secrets: &'a Secrets,
    pub(super) request: &'a Request,
    pub(super) options: &'a Options,
    pub(super) progress: &'a Progress,
    pub(super) kind: NodesKind,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum NodesKind {
    Real,
    /// They get each build directly.
    Trial,
    /// They get no build, so that a test never pushes an image.
    Simulated,
}

/// Decides whether a plan without obstacles runs.
pub(super) type Confirm<'a> = dyn Fn(&Plan) -> Result<bool, Error> + 'a;

impl Session<'_> {
    pub(super) fn run(&self, confirm: &Confirm<'_>) -> Result<Outcome, Error> {
        let notice = |text: &str| self.progress.notice(text);
        let other_storage = other_storage::settings(self.version, self.request, self.secrets)?;
        // The first question also takes the locks, so nothing can change between the survey and the steps.
        let nodes = Announced::new(self.nodes, &notice);
        let mut survey = Survey::take(
            &nodes,
            self.version,
            self.secrets,
            other_storage.as_deref(),
            self.request,
            self.options,
        );
        survey.leaves_aws_balancers = self.balancers.aws.is_some();
        survey.is_trial = self.kind == NodesKind::Trial;
        let locked_hosts = self.locked_hosts(&survey);
        let mut locked_hosts: Vec<&Host> = locked_hosts.iter().collect();

        let is_planning = AtomicBool::new(true);
        let confirm = |plan: &Plan| {
            let starts = confirm(plan)?;
            is_planning.store(!starts, Ordering::Relaxed);
            Ok(starts)
        };
        let mut outcome =
            renewing(self.nodes, &locked_hosts, &is_planning, || self.plan_and_execute(survey, &confirm));

        if let Ok(outcome) = &outcome {
            locked_hosts.retain(|host| !outcome.results.unlocked.contains(&host.address));
        }
        let was_taken_over = release(self.nodes, &notice, &locked_hosts);
        if let Ok(outcome) = &mut outcome {
            outcome.was_taken_over = was_taken_over;
        }
        outcome
    }

    fn plan_and_execute(&self, mut survey: Survey, confirm: &Confirm<'_>) -> Result<Outcome, Error> {
        // A build needs the architectures of the nodes, and the plan needs its result.
        let images = self.build_images(&mut survey);
        // This precedes the planner, so that the file also exists if the planner fails.
        self.save(&survey)?;
        let schedule = self.plan(&survey);
        self.progress.expect(&schedule.plan, &survey);
        let starts = schedule.plan.obstacles.is_empty() && !self.options.dry_run && confirm(&schedule.plan)?;
        let mut outcome = Outcome::before_steps(schedule, survey);
        if starts {
            meanwhile(TICK, &|| self.progress.tick(), || self.execute(&images, &mut outcome));
        }
        Ok(outcome)
    }

    fn locked_hosts(&self, survey: &Survey) -> Vec<Host> {
        if self.options.dry_run {
            return Vec::new();
        }
        survey
            .machines
            .iter()
            .filter(|machine| machine.takes_part())
            .map(|machine| machine.host.clone())
            .collect()
    }

    fn build_images(&self, survey: &mut Survey) -> Vec<Image> {
        let Self { version, secrets, request, options, progress, kind, .. } = *self;
        // A rollback has its recorded builds.
        let uses_sources =
            kind != NodesKind::Simulated && request.installs_version() && !request.is_rollback();
        let will_be_refused = survey.members().any(|(_, machine)| machine.problem.is_some())
            || !identity::obstacles(survey, options).is_empty();
        if !uses_sources || will_be_refused {
            return Vec::new();
        }
        let is_trial = kind == NodesKind::Trial;
        Builder { topology: &version.topology, secrets, request, options, progress, is_trial }
            .complete(survey)
    }

    fn save(&self, survey: &Survey) -> Result<(), Error> {
        let Some(path) = &self.options.save_survey else { return Ok(()) };
        let json = saved::to_json(survey, self.version, self.request, self.options);
        saved::write(path, &json)
            .map_err(|error| Error::io(path.display(), &error).and("nothing was changed"))
    }

    fn plan(&self, survey: &Survey) -> Schedule {
        let Self { version: Version { topology, record, .. }, request, options, .. } = *self;
        let input = PlanInput { topology, record, request, options, survey };
        let mut schedule = plan::make(input);
        // Only AWS knows whether another target is healthy, and the planner asks nobody.
        let stopping = stopping_hosts(&schedule, survey);
        let unchecked = self.balancers.unchecked_reasons(&stopping, schedule.plan.changes_nodes());
        schedule.plan.unchecked.extend(unchecked);
        // The trial's own authority answers, so the user accepts no terms.
        if self.kind == NodesKind::Trial {
            let about_orders = plan::note_about_orders(input);
            schedule.plan.notes.retain(|note| Some(note) != about_orders.as_ref());
        }
        schedule
    }

    fn execute(&self, images: &[Image], outcome: &mut Outcome) {
        let Self { nodes, version, request, options, progress, .. } = *self;
        let topology = &version.topology;
        let Outcome { schedule, survey, .. } = &*outcome;
        let haproxies = Haproxies::new(nodes, topology, survey, options, progress);
        let mut balancers: Vec<&dyn Balancer> = Vec::new();
        if let Some(of_aws) = &self.balancers.aws {
            balancers.push(of_aws);
        }
        if let Some(haproxies) = &haproxies {
            balancers.push(haproxies);
        }
        let context = StepContext {
            nodes,
            balancers: &balancers,
            topology,
            peers: peers(topology),
            survey,
            request,
            options,
            images,
            progress,
            results: Mutex::default(),
        };

        let execution = Execution::new(&context, schedule);
        let mut records = Records::new(version, survey, request, options);
        let mut result = execution.run(&mut records);
        let mut late_errors = Vec::new();
        match &mut result {
            Ok(()) => late_errors = execution.finish(),
            Err(errors) => errors.extend(execution.give_up()),
        }

        let mut moved: Vec<_> = schedule.moves().into_iter().cloned().collect();
        moved.retain(|data_move| context.has_moved_away(&data_move.from, &data_move.folder.service));
        let results = std::mem::take(&mut *locked(&context.results));
        let history = records.history;
        outcome.result = Some(result);
        outcome.late_errors = late_errors;
        outcome.moved = moved;
        outcome.results = results;
        outcome.history = history;
    }
}

/// Returns the machines on which a step stops services.
fn stopping_hosts<'a>(schedule: &'a Schedule, survey: &'a Survey) -> Vec<&'a Host> {
    let mut hosts = Vec::new();
    for effect in schedule.effects() {
        match effect {
            StepEffect::Installs(change) if stops_any(&change.services) => {
                hosts.push(&survey.of(change.node).host);
            }
            StepEffect::Reboots(change) => hosts.push(&survey.of(change.node).host),
            StepEffect::Restarts { node, .. } => hosts.push(&survey.of(node).host),
            StepEffect::Uninstalls { host, .. } => hosts.push(host),
            _ => {}
        }
    }
    hosts
}
