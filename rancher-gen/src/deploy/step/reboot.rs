//! Reboots one node, after the updates of its system if the user asks for them, and watches the others meanwhile.

use std::sync::Mutex;
use std::time::{Duration, Instant};

use rancher_topology::Topology;
use rancher_topology::topology::NodeId;

use super::drain::{Drain, Readiness};
use super::drill::Drill;
use super::members::switching_services;
use super::{Change, Errors, Step, StepContext, StepEffect, peers};
use crate::deploy::builds::Builds;
use crate::deploy::locks::meanwhile;
use crate::deploy::report::Task;
use crate::deploy::request::Reboot;
use crate::deploy::survey::Survey;
use crate::remote::protocol::failure::Problem;
use crate::remote::protocol::maintenance::{
    AwaitHealth, AwaitJobs, CheckBoot, MarkRebootDue, RebootSoon, SampleHealth, UpgradeSystem,
};
use crate::remote::protocol::records::{RecordEntry, WriteRecords};
use crate::remote::protocol::reports::TakeLock;
use crate::remote::{Host, locked, on_all};

const ACTION: &str = "reboot";

/// The minutes that a machine gets to shut down and to answer again. Large servers test their memory first.
const BOOT_MINUTES: u64 = 20;

/// The time between two questions while a node is away.
const POLL: Duration = Duration::from_secs(1);

/// The shutdown can kill a part of the installer, so one error proves nothing.
const MOST_ERRORS_IN_A_ROW: usize = 3;

pub(in crate::deploy) struct RebootNode {
    /// It restarts all services of the node.
    change: Change,
    upgrades: bool,
    only_if_needed: bool,
    drain: Drain,
}

impl RebootNode {
    pub(in crate::deploy) fn new(
        topology: &Topology,
        survey: &Survey,
        change: Change,
        reboot: &Reboot,
    ) -> Self {
        let drain = Drain::of_machine(topology, survey, &survey.of(change.node).host);
        let drain = drain.with_server(change.kubernetes.drained_by);
        Self { change, upgrades: reboot.upgrade, only_if_needed: reboot.if_needed, drain }
    }
}

impl Step for RebootNode {
    fn tasks(&self, topology: &Topology, _: &Builds) -> Vec<Task> {
        let text = match (self.upgrades, self.only_if_needed) {
            (false, _) => "reboots",
            (true, false) => "installs the system's updates; reboots",
            (true, true) => "installs the system's updates; reboots if it needs to",
        };
        let reboot =
            Task::new(&topology[self.change.node].name, ACTION, text).with_services(&self.change.services);
        self.drain.task().into_iter().chain([reboot]).collect()
    }

    fn effects(&self) -> Vec<StepEffect<'_>> {
        self.drain.effect().into_iter().chain([StepEffect::Reboots(&self.change)]).collect()
    }

    /// After an interruption, `--if-needed` finds the nodes that still have this mark.
    fn prepare(&self, context: &StepContext<'_>) -> Result<(), Errors> {
        if !self.only_if_needed {
            context.ask(context.host(self.change.node), &MarkRebootDue)?;
        }
        Ok(())
    }

    fn run(&self, context: &StepContext<'_>, number: usize) -> Result<(), Errors> {
        let node = self.change.node;
        let host = context.host(node);
        if let Err(errors) = self.await_turn(context) {
            return context.fail_task(number, ACTION, &host.name, errors);
        }
        // Packages restart their services, so the drain also comes before the updates.
        self.drain.run(context, number)?;
        context.task(number, ACTION, &host.name, || {
            self.upgrade_and_reboot(context, host)?;
            context.ask(host, &AwaitHealth)?;
            self.drain.uncordon(context)?;
            self.drain.rejoin(context, Readiness::Complete)
        })
    }
}

impl RebootNode {
    /// Comes before the drain: a job can run for long, and the node should serve its clients meanwhile.
    fn await_turn(&self, context: &StepContext<'_>) -> Result<(), Errors> {
        let node = self.change.node;
        if !context.survey.of(node).state.jobs.is_empty() {
            context.ask(context.host(node), &AwaitJobs)?;
        }
        peers::check(context, node, &self.change.services)
    }

    fn upgrade_and_reboot(&self, context: &StepContext<'_>, host: &Host) -> Result<(), Errors> {
        if self.upgrades {
            let system = context.ask(host, &UpgradeSystem)?;
            if self.only_if_needed && !system.needs_reboot {
                context.progress.note(format!("{}: no reboot is needed", host.name));
                return Ok(());
            }
        }
        // Minutes can have passed since the first check.
        peers::check(context, self.change.node, &self.change.services)?;
        context.ask(host, &RebootSoon)?;
        watch_until_back(context, self.change.node)?;
        self.expect_switch_again(context)
    }

    /// The mark was in the node's memory, and the reboot of a later node can make this one the leader.
    fn expect_switch_again(&self, context: &StepContext<'_>) -> Result<(), Errors> {
        let (topology, node) = (context.topology, self.change.node);
        if switching_services(topology).any(|service| topology[service].placement.contains(&node)) {
            context.ask(context.host(node), &WriteRecords { entries: vec![RecordEntry::ExpectSwitch] })?;
        }
        Ok(())
    }
}

/// Waits until a node has booted, and compares the health of the other nodes with the simulation meanwhile.
fn watch_until_back(context: &StepContext<'_>, away: NodeId) -> Result<(), Errors> {
    let StepContext { nodes, topology, survey, .. } = *context;
    let machine = survey.of(away);
    let other_nodes: Vec<NodeId> =
        survey.members().map(|(node, _)| node).filter(|node| *node != away).collect();
    let drill = Mutex::new(Drill::default());
    let sample_health = || {
        let samples = on_all(&other_nodes, |node| {
            (*node, nodes.ask(context.host(*node), &SampleHealth).ok().map(|sample| sample.health))
        });
        locked(&drill).add(topology, survey, samples);
    };

    let observed = meanwhile(POLL, &sample_health, || {
        repeat_until_true(context, &machine.host, || {
            let has_booted = nodes.ask(&machine.host, &CheckBoot)?.has_booted;
            if !has_booted {
                locked(&drill).rounds = 0;
            }
            Ok(has_booted)
        })?;
        let observed = std::mem::take(&mut *locked(&drill));
        // The files and the lock were in the node's memory.
        let take_lock = TakeLock { bundle: machine.bundle.clone() };
        repeat_until_true(context, &machine.host, || nodes.ask(&machine.host, &take_lock).map(|_| true))?;
        Ok::<Drill, Errors>(observed)
    })?;
    if !other_nodes.is_empty() {
        for finding in observed.findings(topology, survey, away) {
            context.progress.note(finding);
        }
    }
    Ok(())
}

/// While a machine stops or starts, even a login can fail in any way. So only the installer's own errors end the wait early.
fn repeat_until_true(
    context: &StepContext<'_>,
    host: &Host,
    ask: impl Fn() -> Result<bool, Problem>,
) -> Result<(), Errors> {
    let name = &host.name;
    let start = Instant::now();
    context.progress.detail(name, &format!("rebooting, for {BOOT_MINUTES} minutes at most"));
    let mut errors_in_a_row = 0;
    loop {
        let answer = ask();
        errors_in_a_row =
            if answer.as_ref().is_err_and(Problem::is_of_installer) { errors_in_a_row + 1 } else { 0 };
        let reason = match answer {
            Ok(true) => return Ok(()),
            Ok(false) => format!("{name} has not shut down"),
            Err(problem) => problem.of(name),
        };
        if errors_in_a_row == MOST_ERRORS_IN_A_ROW {
            return Err(vec![reason]);
        }
        if start.elapsed().as_secs() > 60 * BOOT_MINUTES {
            return Err(vec![format!(
                "{reason}\nIts reboot began {BOOT_MINUTES} minutes ago. Look at its console"
            )]);
        }
        std::thread::sleep(POLL);
    }
}
