//! One deployment from the first question to the release of the locks.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rancher_topology::Topology;

use super::acme::{self, Orders};
use super::balancers::{Balancer, Balancers};
use super::differences::secret;
use super::driver::Driver;
use super::haproxy::Haproxies;
use super::history::History;
use super::locks::{holding, meanwhile, renewing};
use super::options::Options;
use super::plan::Plan;
use super::planner;
use super::progress::Progress;
use super::records::Records;
use super::report::{End, Report};
use super::secrets::Secrets;
use super::source::{self, Shipping};
use super::steps::{Move, Step, Stop, place};
use super::survey::Survey;
use super::tasks::{State, Task};
use super::version::Version;
use crate::answers::failure::words::listed;
use crate::error::Error;
use crate::remote::{Announced, Nodes};

/// The time between two updates of the progress on a terminal.
const TICK: Duration = Duration::from_millis(250);

pub(super) struct Session<'a> {
    pub(super) nodes: &'a dyn Nodes,
    pub(super) balancers: &'a Balancers,
    pub(super) version: &'a Version,
    pub(super) secrets: &'a Secrets,
    pub(super) options: &'a Options,
    pub(super) progress: &'a Progress,
}

pub(super) struct Outcome {
    pub(super) plan: Plan,
    /// `None` if the steps did not start.
    pub(super) result: Option<Result<(), Stop>>,
    pub(super) survey: Survey,
    /// The history that the nodes have now.
    pub(super) history: History,
    /// The moves whose data has its new owner.
    pub(super) moved: Vec<Move>,
    orders: Orders,
}

/// Decides whether a plan without obstacles runs.
pub(super) type Confirm<'a> = dyn Fn(&Plan) -> Result<bool, Error> + 'a;

impl Session<'_> {
    /// Asks the nodes, and plans. Runs the plan if there is no obstacle and `confirm` agrees.
    pub(super) fn run(&self, notes: &[String], confirm: &Confirm<'_>) -> Result<Outcome, Error> {
        let Self { nodes, balancers, version, secrets, options, progress } = *self;
        let notice = |text: &str| progress.notice(text);
        let mut survey = Survey::take(&Announced::new(nodes, &notice), version, secrets, options);
        let held = survey.machines.iter().filter(|one| one.takes_part() && !options.dry_run);
        let held: Vec<_> = held.map(|one| one.host.clone()).collect();
        let held_hosts = Vec::from_iter(&held);
        let images = renewing(nodes, &held_hosts, || {
            source::build(&version.topology, &mut survey, secrets, options, progress)
        });
        let mut records = Records::new(version, &survey, options);
        let (plan, result, moved, orders) = holding(nodes, &notice, &held_hosts, || {
            let mut plan = planner::plan(version, &survey, options);
            plan.unchecked.extend(balancers.doubts(&plan.steps, &survey));
            plan.notes.extend(notes.iter().filter(|_| plan.obstacles.is_empty()).cloned());
            progress.expect(&plan);
            let starts = plan.obstacles.is_empty() && !options.dry_run && confirm(&plan)?;
            let haproxies = Haproxies::new(nodes, &version.topology, &survey, options, progress);
            let aws = balancers.aws.iter().map(|own| own as &dyn Balancer);
            let balancers: Vec<_> = aws.chain(haproxies.iter().map(|own| own as &dyn Balancer)).collect();
            let nodes = &Shipping::new(nodes, &version.topology, &images, &plan.builds, &survey, progress);
            let driver = Driver::new(nodes, &balancers, &version.topology, &survey, options, progress);
            let result =
                starts.then(|| meanwhile(TICK, &|| progress.tick(), || driver.run(&plan, &mut records)));
            let moved = driver.finished_moves(&plan.steps);
            if matches!(result, Some(Err(_))) && options.maintenance.is_none() {
                acme::leave_to_timers(nodes, &version.topology, &survey);
            }
            let orders =
                if result == Some(Ok(())) && version.topology.acme.is_some() && options.maintenance.is_none()
                {
                    meanwhile(TICK, &|| progress.tick(), || {
                        acme::order(nodes, &version.topology, &survey, progress)
                    })
                } else {
                    Orders::default()
                };
            for error in orders.errors.iter().filter(|_| options.rolls_back()) {
                progress.note(error.clone());
            }
            Ok::<_, Error>((plan, result, moved, orders))
        })?;
        Ok(Outcome { plan, result, history: records.history, survey, moved, orders })
    }

    pub(super) fn report(&self, outcome: &Outcome) -> Report {
        let (mut plan, mut seen) = (outcome.plan.clone(), self.progress.take());
        // A rollback has done its work, whatever the authority answers.
        let lacks_certificates = !outcome.orders.errors.is_empty() && !self.options.rolls_back();
        let (result, errors) = match &outcome.result {
            Some(Err(errors)) => (
                End::Failed,
                [errors.clone(), cold_starts(&self.version.topology, &outcome.survey, &seen.tasks)].concat(),
            ),
            _ if !plan.obstacles.is_empty() => {
                (End::Refused, plan.obstacles.iter().map(ToString::to_string).collect())
            }
            _ if lacks_certificates => (End::Failed, outcome.orders.errors.clone()),
            _ if plan.steps.is_empty() => (End::Unchanged, Vec::new()),
            Some(Ok(())) => (End::Done, Vec::new()),
            None => (if self.options.dry_run { End::Planned } else { End::Refused }, Vec::new()),
        };
        plan.tasks = seen.tasks;
        plan.notes.extend(seen.notes);
        seen.removed_images.sort();
        seen.removed_images.dedup();
        let has_installed =
            plan.tasks.iter().any(|task| task.action == "install" && task.state != State::Planned);
        Report {
            result,
            stays_available: plan.stays_available(),
            errors,
            certificates: outcome.orders.certificates.clone(),
            lacks_certificates,
            lacks_record: false,
            removed_images: seen.removed_images,
            nodes: outcome.survey.members().count(),
            lasting: if result == End::Failed { self.lasting(outcome, &plan) } else { Vec::new() },
            rollback: None,
            not_restored: Vec::new(),
            can_roll_back: result == End::Failed
                && !lacks_certificates
                && has_installed
                && outcome.can_roll_back()
                && !self.options.rolls_back(),
            plan,
        }
    }

    /// Describes the effects of the started tasks that no rollback undoes.
    fn lasting(&self, Outcome { survey, moved, .. }: &Outcome, plan: &Plan) -> Vec<String> {
        let topology = &self.version.topology;
        let (mut all, mut secrets) = (Vec::new(), BTreeMap::<_, BTreeSet<_>>::new());
        for task in plan.tasks.iter().filter(|task| task.state != State::Planned) {
            let step = &plan.steps[task.step - 1];
            if let Step::Job(job, _) = step {
                let failed = if task.state == State::Failed { "failed " } else { "" };
                all.push(format!("the work of the {failed}job {} on {}", topology[*job].name, task.node));
            }
            if let (Step::Job(..) | Step::Install(..), Some(node)) = (step, topology.node_named(&task.node)) {
                for name in &survey.of(node).reply.changed_secrets {
                    secrets.entry(secret(topology, name)).or_default().insert(&task.node);
                }
            }
        }
        all.extend(moved.iter().map(|Move { folder, to, .. }| {
            format!("the move of {} with {} to {}", folder.service, place(&folder.path), topology[*to].name)
        }));
        all.extend(secrets.iter().map(|(secret, nodes)| {
            format!("the new value of {secret} on {}", listed(&Vec::from_iter(nodes)))
        }));
        all
    }
}

/// Returns the steps that start a product by hand, if it had no healthy member and the deployment got as far as to install one.
fn cold_starts(topology: &Topology, survey: &Survey, tasks: &[Task]) -> Vec<String> {
    let mut all = Vec::new();
    for id in topology.service_ids().filter(|id| !topology.cold_start(*id).is_empty()) {
        let (name, machines) =
            (topology[id].name.as_str(), || topology[id].placement.iter().map(|node| survey.of(*node)));
        let was_up =
            machines().flat_map(|one| &one.reply.health).any(|(own, why)| own == name && why.is_none());
        let mut installed =
            tasks.iter().filter(|task| task.action == "install" && task.state != State::Planned);
        if !was_up && installed.any(|task| machines().any(|one| one.host.name == task.node)) {
            all.push(
                topology.cold_start(id).iter().fold(
                    format!("No member of {name} was healthy before this deployment:"),
                    |text, step| format!("{text}\n  {step}"),
                ),
            );
        }
    }
    all
}

impl Outcome {
    /// True if the nodes have a version that `rollback` could install.
    pub(super) const fn can_roll_back(&self) -> bool {
        !self.survey.history.versions.is_empty() && !self.plan.is_final && self.moved.is_empty()
    }
}
