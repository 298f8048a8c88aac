//! Runs the steps of `reboot`, `restart` and `uninstall`. They install no version, and so record none.

use std::sync::Mutex;
use std::time::{Duration, Instant};

use rancher_topology::topology::NodeId;

use super::{Driver, all};
use crate::deploy::drill::Drill;
use crate::deploy::kubernetes::Work;
use crate::deploy::locks::meanwhile;
use crate::deploy::maintenance::{Maintenance, Reboot};
use crate::deploy::steps::{Change, Effect, ServiceChange, Step, Stop};
use crate::remote::{Action, Host, Problem, locked, on_all};

/// The minutes that a machine gets to shut down and to answer again. Large servers test their memory first.
const BOOT_MINUTES: u64 = 20;

/// The time between two questions while a node is away.
const POLL: Duration = Duration::from_secs(1);

impl Driver<'_> {
    pub(super) fn maintain(&self, steps: &[Step], work: &Maintenance) -> Result<(), Stop> {
        if matches!(work, Maintenance::Uninstall) {
            return self.uninstall(steps);
        }
        self.restore_targets()?;
        // After an interruption, `--if-needed` finds these marks.
        all(steps, |step| match step {
            Step::Reboot(change, reboot) if !reboot.if_needed => self.ask(change.node, "due"),
            _ => Ok(()),
        })?;
        let healthy = self.survey.members().filter(|(_, one)| one.reply.unhealthy().next().is_none());
        let healthy: Vec<NodeId> = healthy.map(|(node, _)| node).collect();
        for (position, step) in steps.iter().enumerate() {
            self.pause(step);
            self.step(position, step, None)?;
            step.services().for_each(|services| self.pauses.after(services));
            // Clients and replicas on other nodes need time to connect again.
            all(&healthy, |node| self.ask(*node, "wait"))?;
        }
        self.check(steps)?;
        self.enter_all()
    }

    /// No node leaves its load balancers, because no other one would take its clients.
    fn uninstall(&self, steps: &[Step]) -> Result<(), Stop> {
        for (position, step) in steps.iter().enumerate() {
            let Step::Uninstall(host, _) = step else { continue };
            self.progress.task(position, &host.name, &|| {
                self.call(host, Action::Uninstall)?;
                if self.call(host, Action::Health)?.installed {
                    return Err(vec![format!(
                        "{} still has units of the cluster. Deploy to it, and uninstall it again",
                        host.name
                    )]);
                }
                Ok(())
            })?;
        }
        Ok(())
    }

    fn ask(&self, node: NodeId, work: &str) -> Result<(), Stop> {
        self.call(self.host(node), Action::Maintain(work)).map(drop)
    }

    pub(super) fn cycle(&self, node: NodeId, services: &[ServiceChange]) -> Result<(), Stop> {
        self.check_peers(node, services)?;
        self.divert(self.host(node), services)?;
        let names = services.iter().filter(|one| one.effect == Effect::Restart).map(|one| one.name.as_str());
        self.ask(node, &format!("restart={}", names.collect::<Vec<_>>().join(",")))?;
        self.enter(self.host(node), true)
    }

    pub(super) fn reboot(&self, change: &Change, reboot: &Reboot) -> Result<(), Stop> {
        let (node, host) = (change.node, self.host(change.node));
        if !self.survey.of(node).reply.jobs.is_empty() {
            self.ask(node, "jobs")?;
        }
        self.check_peers(node, &change.services)?;
        self.leave(host)?;
        self.by_server(change, Work::Drain)?;
        // Packages restart their services, so the node has no clients by now.
        if !reboot.upgrade || self.call(host, Action::Maintain("upgrade"))?.needs_reboot || !reboot.if_needed
        {
            // Minutes can have passed.
            self.check_peers(node, &change.services)?;
            self.call(host, Action::Reboot)?;
            self.drill(node)?;
        } else {
            self.progress.note(format!("{}: no reboot is needed", host.name));
        }
        self.ask(node, "wait")?;
        self.by_server(change, Work::Uncordon)?;
        self.enter(host, true)
    }

    /// Watches the other nodes until a node is back.
    fn drill(&self, away: NodeId) -> Result<(), Stop> {
        let others: Vec<NodeId> =
            self.survey.members().map(|(node, _)| node).filter(|node| *node != away).collect();
        let drill = Mutex::new(Drill::default());
        let look = || {
            let answers = on_all(&others, |node| {
                (*node, self.nodes.call(self.host(*node), Action::Maintain("look")).ok())
            });
            locked(&drill).add(self.topology, self.survey, answers);
        };
        let mut seen = Drill::default();
        let result = meanwhile(POLL, &look, || {
            let result = self.until_answer(self.host(away), || {
                let has_booted = self.nodes.call(self.host(away), Action::HasBooted)?.changed;
                if !has_booted {
                    locked(&drill).rounds = 0;
                }
                Ok(has_booted)
            });
            seen = std::mem::take(&mut locked(&drill));
            // The files and the lock were in the node's memory.
            let machine = self.survey.of(away);
            let claim = || self.nodes.call(&machine.host, Action::Claim(&machine.bundle)).map(|_| true);
            result.and_then(|()| self.until_answer(&machine.host, claim))
        });
        if result.is_ok() && !others.is_empty() {
            seen.findings(self.topology, self.survey, away)
                .into_iter()
                .for_each(|text| self.progress.note(text));
        }
        result
    }

    /// Repeats a question until the answer is true. While a machine stops or starts, even a login can fail in any way.
    fn until_answer(&self, host: &Host, ask: impl Fn() -> Result<bool, Problem>) -> Result<(), Stop> {
        let (name, start) = (&host.name, Instant::now());
        self.progress.detail(name, &format!("rebooting, for {BOOT_MINUTES} minutes at most"));
        let mut refusals = 0;
        loop {
            let answer = ask();
            // The shutdown can kill a part of the installer, so one error proves nothing.
            refusals = if answer.as_ref().is_err_and(Problem::is_of_installer) { refusals + 1 } else { 0 };
            let reason = match answer {
                Ok(true) => return Ok(()),
                Ok(false) => format!("{name} has not shut down"),
                Err(problem) if refusals == 3 => return Err(vec![problem.of(name)]),
                Err(problem) => problem.of(name),
            };
            if start.elapsed().as_secs() > 60 * BOOT_MINUTES {
                return Err(vec![format!(
                    "{reason}\nIts reboot began {BOOT_MINUTES} minutes ago. Look at its console"
                )]);
            }
            std::thread::sleep(POLL);
        }
    }
}
