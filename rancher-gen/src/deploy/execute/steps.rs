//! The one loop over the steps, and the records and checks around it.

use super::final_check;
use super::pause::Pauses;
use super::records::{NodeRecords, Records};
use super::site_check::SiteCheck;
use crate::deploy::history::{Build, History};
use crate::deploy::plan::Schedule;
use crate::deploy::request::Request;
use crate::deploy::step::{Errors, Stage, Step, StepContext, StepEffect, at_once, move_data};
use crate::remote::protocol::maintenance::AwaitHealth;
use crate::remote::protocol::records::RecordEntry;
use crate::remote::{Host, locked};

/// Stands for a node in the progress of work on all load balancers.
const BALANCERS: &str = "the load balancers";

pub(super) struct Execution<'a> {
    context: &'a StepContext<'a>,
    schedule: &'a Schedule,
    pauses: Pauses<'a>,
}

impl<'a> Execution<'a> {
    pub(super) fn new(context: &'a StepContext<'a>, schedule: &'a Schedule) -> Self {
        Self { context, schedule, pauses: Pauses::new(context.topology) }
    }

    /// Runs all steps up to the last change, checks the result and records it.
    pub(super) fn run(&self, records: &mut Records<'_>) -> Result<(), Errors> {
        if !matches!(self.context.request, Request::Uninstall) {
            self.write(&records.expected_switches(self.schedule))?;
        }
        match self.context.request {
            Request::Deploy | Request::Rollback(_) | Request::Restore(_) | Request::Kubernetes { .. } => {
                self.install_version(records)
            }
            // The version stays, so the history does too.
            Request::Reboot(_) | Request::Restart { .. } => {
                self.change_and_check(None, &mut |_| self.await_healthy_nodes())
            }
            // No service is left to check. A command for one member checks that member, and other nodes can be down.
            Request::Uninstall | Request::Promote(_) | Request::StartCopy(_) => {
                self.run_stage(Stage::Change, &mut |_| Ok(()))
            }
        }
    }

    /// Runs the steps that follow a healthy version, and returns their errors.
    pub(super) fn finish(&self) -> Errors {
        self.run_stage(Stage::Afterwards, &mut |_| Ok(())).err().unwrap_or_default()
    }

    /// Follows a failure. Returns the lines that the steps add to its message.
    pub(super) fn give_up(&self) -> Vec<String> {
        self.schedule.steps().flat_map(|(_, step)| step.give_up(self.context)).collect()
    }

    fn install_version(&self, records: &mut Records<'_>) -> Result<(), Errors> {
        let is_rollback = self.context.request.is_rollback();
        let builds = self.download(records);
        if !self.schedule.plan.changes_nodes() {
            // An interrupted run can have left a target out, and a node without its record.
            self.await_all_targets()?;
            // Otherwise a second attempt would record a version whose site has failed as healthy.
            if self.context.survey.history.is_unfinished {
                SiteCheck::before_steps(self.context, self.schedule).after_steps()?;
            }
            return self.write(&records.finished(self.schedule, builds?));
        }
        // A rollback that cannot have its builds leaves even the history as it is.
        if is_rollback && let Err(errors) = builds {
            return Err(errors);
        }

        let builds = match self.record_start_and_change(records, builds) {
            Ok(builds) => builds,
            Err(errors) => {
                // The unsent records are older than the next record, and must not follow it.
                locked(&self.context.results).unsent_records.clear();
                // The failed node may not answer. Without this record, the deployment counts as unfinished.
                let _ = self.write(&records.failed());
                return Err(errors);
            }
        };

        let unfinished = records.history.clone();
        let mut last_records = records.finished(self.schedule, builds);
        // The last record also releases the lock, which saves a request. But a rollback can need it for the correction
        // below, and so do the steps that follow the record.
        if !is_rollback && self.schedule.steps_of(Stage::Afterwards).is_empty() {
            for node_records in &mut last_records {
                node_records.request.entries.push(RecordEntry::Unlock);
            }
        }
        let result = self.write(&last_records);
        // Otherwise the advised second attempt would go back one more version.
        if result.is_err() && is_rollback {
            records.history = History { serial: records.history.serial, ..unfinished };
            let _ = self.write(&records.failed());
        }
        result
    }

    /// Runs the steps that bring the images, and returns the builds that the nodes have then.
    fn download(&self, records: &Records<'_>) -> Result<Vec<Build>, Errors> {
        let StepContext { topology, survey, request, options, .. } = *self.context;
        if !self.schedule.steps_of(Stage::Download).is_empty() {
            // With its pins, a node fetches the chosen build and not what the tag names by now.
            self.write(&records.pins(self.schedule))?;
            self.run_stage(Stage::Download, &mut |_| Ok(()))?;
        }
        let pulled = &locked(&self.context.results).pulled;
        let builds = self.schedule.builds.after_pulls(topology, survey, request, options, pulled);
        builds.map_err(|obstacle| vec![obstacle.to_string()])
    }

    /// The history also gets a deployment whose download has failed.
    fn record_start_and_change(
        &self,
        records: &mut Records<'_>,
        mut builds: Result<Vec<Build>, Errors>,
    ) -> Result<Vec<Build>, Errors> {
        if builds.is_ok()
            && let Err(errors) = self.write(&records.resets(self.schedule))
        {
            builds = Err(errors);
        }
        let mut first_records = records.started(self.schedule, builds.as_deref().ok());
        if builds.is_ok() {
            self.leave_to_first_step(&mut first_records);
        }
        let started = self.write(&first_records);
        let builds = builds?;
        started?;
        let sites = SiteCheck::before_steps(self.context, self.schedule);
        self.change_and_check(Some(&sites), &mut |step| {
            self.record_jobs(records, step)?;
            self.record_filled_folders(records, step)
        })?;
        sites.after_steps()?;
        Ok(builds)
    }

    /// Takes the records that the first step sends with its own requests, which saves a round.
    fn leave_to_first_step(&self, records: &mut Vec<NodeRecords<'_>>) {
        let steps = self.schedule.steps_of(Stage::Change);
        let Some((_, step)) = steps.first() else { return };
        let hosts: Vec<&Host> =
            step.carries_records_to().into_iter().map(|node| self.context.host(node)).collect();
        for NodeRecords { host, request } in records.extract_if(.., |records| hosts.contains(&records.host)) {
            locked(&self.context.results).unsent_records.insert(host.address, request);
        }
    }

    fn change_and_check(
        &self,
        sites: Option<&SiteCheck<'_>>,
        after_step: &mut AfterStep<'_>,
    ) -> Result<(), Errors> {
        self.return_healthy_targets()?;
        // A new node has got Docker and its data disk with its images, so its room is known only now.
        move_data::check_room(self.context, &self.schedule.moves())?;
        self.run_stage(Stage::Change, after_step)?;
        final_check::run(self.context, self.schedule, sites)?;
        self.await_all_targets()
    }

    fn run_stage(&self, stage: Stage, after_step: &mut AfterStep<'_>) -> Result<(), Errors> {
        let steps = self.schedule.steps_of(stage);
        at_once(&steps, |(_, step)| step.prepare(self.context))?;
        for (number, step) in steps {
            self.pause_before(step);
            step.run(self.context, number)?;
            for effect in step.effects() {
                self.pauses.after(effect.node(), effect.services());
            }
            after_step(step)?;
        }
        Ok(())
    }

    /// Waits for the `update-delay` of the services that a step stops.
    fn pause_before(&self, step: &dyn Step) {
        let pauses =
            step.effects().into_iter().map(|effect| self.pauses.before(effect.node(), effect.services()));
        let pause = pauses.max().unwrap_or_default();
        if !pause.is_zero() {
            let seconds = pause.as_secs_f64();
            let progress = &self.context.progress;
            progress.note(progress.with_hint(&format!("waiting {seconds:.0} s for `update-delay`")));
            std::thread::sleep(pause);
        }
    }

    fn record_jobs(&self, records: &mut Records<'_>, step: &dyn Step) -> Result<(), Errors> {
        for effect in step.effects() {
            if let StepEffect::RunsJob { job, .. } = effect {
                self.write(&records.job_succeeded(&self.context.topology[job].name))?;
            }
        }
        Ok(())
    }

    /// A service that a step has started has data from now on, which it could lose.
    fn record_filled_folders(&self, records: &mut Records<'_>, step: &dyn Step) -> Result<(), Errors> {
        let changes: Vec<_> = step.effects().into_iter().filter_map(StepEffect::installation).collect();
        self.write(&records.filled(|(address, service, _)| {
            changes.iter().any(|change| {
                let is_held = change
                    .held
                    .iter()
                    .any(|name| self.context.topology.service_name_of(Some(change.node), name) == service);
                self.context.host(change.node).address == *address && !is_held
            })
        }))
    }

    /// Waits for the nodes that were healthy at the start. After a restart elsewhere, clients and replicas have to connect again.
    fn await_healthy_nodes(&self) -> Result<(), Errors> {
        let healthy =
            self.context.survey.members().filter(|(_, machine)| machine.state.health.all_are_healthy());
        let hosts: Vec<&Host> = healthy.map(|(_, machine)| &machine.host).collect();
        at_once(&hosts, |host| self.context.ask(host, &AwaitHealth).map(drop))
    }

    /// Returns the healthy nodes that an interrupted run has left out of their load balancers.
    fn return_healthy_targets(&self) -> Result<(), Errors> {
        let mut hosts: Vec<&Host> = Vec::new();
        for (_, machine) in self.context.survey.members() {
            if machine.state.installed && machine.state.health.all_are_healthy() {
                hosts.push(&machine.host);
            }
        }
        self.context.progress.during(BALANCERS, "waiting for the targets to return", || {
            self.context.each_balancer(|balancer| balancer.restore(&hosts))
        })
    }

    fn await_all_targets(&self) -> Result<(), Errors> {
        let hosts: Vec<&Host> = self.context.survey.members().map(|(_, machine)| &machine.host).collect();
        self.context.progress.during(BALANCERS, "waiting for the targets to pass their checks", || {
            self.context.each_balancer(|balancer| balancer.enter(&hosts))
        })
    }

    fn write(&self, records: &[NodeRecords<'_>]) -> Result<(), Errors> {
        at_once(records, |NodeRecords { host, request }| {
            let written = self.context.ask(host, request)?;
            self.context.progress.removed(written.removed_images);
            if written.unlocked {
                locked(&self.context.results).unlocked.insert(host.address);
            }
            Ok(())
        })
    }
}

type AfterStep<'a> = dyn FnMut(&dyn Step) -> Result<(), Errors> + 'a;
