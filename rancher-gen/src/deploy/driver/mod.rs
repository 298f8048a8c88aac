//! Runs the steps of a plan. It decides nothing that the plan does not show, except to stop.

mod job;
mod maintenance;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, OnceLock};

use rancher_topology::Topology;
use rancher_topology::collections::CollectBTree as _;
use rancher_topology::rollout::peers;
use rancher_topology::topology::{NodeId, Service};

use super::backups::Phase;
use super::balancers::Balancer;
use super::copies::Copies;
use super::history::History;
use super::kubernetes::{self, Errand, Work};
use super::options::Options;
use super::pause::Pauses;
use super::plan::Plan;
use super::planner::jobs;
use super::progress::{HOW_TO_END, Progress};
use super::records::Records;
use super::risk::{at_risk, down_on, refusal};
use super::steps::{Change, Move, ServiceChange, Step, Stop};
use super::survey::Survey;
use super::version::Build;
use crate::remote::{
    Action, Bundle, Host, Next, Nodes, Problem, Reply, locked, on_all, service_of, split_cluster,
};

/// Stands for a node in the progress of work on all load balancers.
const BALANCERS: &str = "the load balancers";

pub(super) struct Driver<'a> {
    nodes: &'a dyn Nodes,
    balancers: &'a [&'a dyn Balancer],
    pauses: Pauses<'a>,
    topology: &'a Topology,
    survey: &'a Survey,
    options: &'a Options,
    progress: &'a Progress,
    peers: BTreeMap<NodeId, BTreeSet<NodeId>>,
    /// The nodes where members of a new quorum wait for the others.
    awaiting: Mutex<BTreeSet<NodeId>>,
    copies: Copies<'a>,
    /// The answers of the nodes that have fetched images.
    pulled: Mutex<BTreeMap<NodeId, Reply>>,
}

impl<'a> Driver<'a> {
    pub(super) fn new(
        nodes: &'a dyn Nodes,
        balancers: &'a [&'a dyn Balancer],
        topology: &'a Topology,
        survey: &'a Survey,
        options: &'a Options,
        progress: &'a Progress,
    ) -> Self {
        Self {
            nodes,
            balancers,
            pauses: Pauses::new(topology),
            topology,
            survey,
            options,
            progress,
            peers: peers(topology),
            awaiting: Mutex::default(),
            pulled: Mutex::default(),
            copies: Copies::new(nodes, survey, progress),
        }
    }

    /// Runs all steps, checks the result and records it.
    pub(super) fn run(&self, plan: &Plan, records: &mut Records<'_>) -> Result<(), Stop> {
        let steps = &plan.steps;
        if let Some(work) = &self.options.maintenance {
            return self.maintain(steps, work);
        }
        let builds = self.pull(plan, records);
        if steps.is_empty() {
            self.enter_all()?;
            return self.record(&records.finished(false, builds?));
        }
        // A rollback that cannot have its builds leaves even the history as it is.
        if builds.is_err() && self.options.rolls_back() {
            return builds.map(drop);
        }
        let builds = builds.and_then(|builds| self.record(&records.resets(plan)).map(|()| builds));
        let started = self.record(&records.started(plan, builds.as_deref().ok()));
        match builds.and_then(|builds| started.and_then(|()| self.change(steps, records)).map(|()| builds)) {
            Ok(builds) => {
                let unfinished = records.history.clone();
                let result = self.record(&records.finished(true, builds));
                // Otherwise the advised second attempt would go back one more version.
                if result.is_err() && self.options.rolls_back() {
                    records.history = History { serial: records.history.serial, ..unfinished };
                    let _ = self.record(&records.failed());
                }
                result
            }
            Err(reasons) => {
                // The failed node may not answer. Without this record, the deployment counts as unfinished.
                let _ = self.record(&records.failed());
                Err(reasons)
            }
        }
    }

    /// Runs the step that fetches the images, and returns their builds.
    fn pull(&self, plan: &Plan, records: &Records<'_>) -> Result<Vec<Build>, Stop> {
        if let Some(step @ Step::Pull(_)) = plan.steps.first() {
            self.record(&records.pins(plan))?;
            self.step(0, step, None)?;
        }
        let builds = plan.builds.after_pulls(self.topology, self.survey, self.options, &locked(&self.pulled));
        builds.map_err(|obstacle| vec![obstacle.to_string()])
    }

    /// Returns the healthy nodes that an interrupted run has left out of their load balancers.
    fn restore_targets(&self) -> Result<(), Stop> {
        let healthy = self
            .survey
            .members()
            .filter(|(_, one)| one.reply.installed && one.reply.unhealthy().next().is_none());
        let healthy: Vec<&Host> = healthy.map(|(_, machine)| &machine.host).collect();
        self.progress.during(BALANCERS, "waiting for the targets to return", || {
            self.each_balancer(|own| own.restore(&healthy))
        })
    }

    /// Runs the other steps.
    fn change(&self, steps: &[Step], records: &mut Records<'_>) -> Result<(), Stop> {
        self.restore_targets()?;
        // A new node has got Docker and its data disk with its images.
        self.copies.check(&steps.iter().flat_map(Step::moves).collect::<Vec<_>>())?;
        for (position, step) in steps.iter().enumerate().filter(|(_, step)| !matches!(step, Step::Pull(_))) {
            self.pause(step);
            self.step(position, step, self.succeeded(&steps[position..]).as_deref())?;
            step.services().for_each(|services| self.pauses.after(services));
            self.record(&records.filled(|(address, service, _)| {
                let is_held = |name: &String| service_of(name) == service;
                step.changes()
                    .iter()
                    .any(|one| self.host(one.node).address == *address && !one.held.iter().any(is_held))
            }))?;
        }
        self.check(steps)?;
        self.enter_all()
    }

    fn enter_all(&self) -> Result<(), Stop> {
        let hosts: Vec<&Host> = self.survey.members().map(|(_, machine)| &machine.host).collect();
        self.progress.during(BALANCERS, "waiting for the targets to pass their checks", || {
            self.each_balancer(|own| own.enter(&hosts))
        })
    }

    /// Returns the moves whose data has its new owner.
    pub(super) fn finished_moves(&self, steps: &[Step]) -> Vec<Move> {
        let moves = steps.iter().flat_map(Step::moves);
        moves.filter(|one| self.copies.has_left(&one.from, &one.folder.service)).cloned().collect()
    }

    fn host(&self, node: NodeId) -> &Host {
        &self.survey.of(node).host
    }

    fn call(&self, host: &Host, action: Action<'_>) -> Result<Reply, Stop> {
        self.progress.call(self.nodes, host, action, host).map_err(|reason| vec![reason])
    }

    /// Returns the jobs that have succeeded while these steps are left. `None` if no service has to wait for a job.
    fn succeeded(&self, left: &[Step]) -> Option<Vec<String>> {
        let waits = !self.options.rolls_back() && self.topology.services.iter().any(Service::runs_once);
        let pending =
            left.iter().filter_map(|step| if let Step::Job(job, _) = step { Some(*job) } else { None });
        waits.then(|| jobs::succeeded(self.topology, self.survey, &pending.collect()))
    }

    /// Waits until the members of new quorums are healthy. With all members installed, this restarts nothing.
    fn await_quorums(&self, is_chosen: impl Fn(NodeId) -> bool) -> Result<(), Stop> {
        let awaiting: Vec<NodeId> =
            locked(&self.awaiting).iter().copied().filter(|node| is_chosen(*node)).collect();
        all(&awaiting, |node| self.call(self.host(*node), Action::Restart).map(drop))
    }

    fn step(&self, position: usize, step: &Step, succeeded: Option<&[String]>) -> Result<(), Stop> {
        let task =
            |host: &Host, work: &dyn Fn() -> Result<(), Stop>| self.progress.task(position, &host.name, work);
        let call = |host: &Host, action| task(host, &|| self.call(host, action).map(drop));
        match step {
            Step::Pull(nodes) => all(nodes, |node| {
                task(self.host(*node), &|| {
                    let reply = self.call(self.host(*node), Action::Pull)?;
                    locked(&self.pulled).insert(*node, reply);
                    Ok(())
                })
            }),
            Step::Open(nodes) => all(nodes, |node| call(self.host(*node), Action::Open)),
            Step::Install(changes, moves) => {
                all(changes, |change| self.check_peers(change.node, &change.services))?;
                // Both nodes of a move can be in this step, so all of them wait for the copies.
                let copied = OnceLock::new();
                all(changes, |change| {
                    let host = self.host(change.node);
                    task(host, &|| {
                        copied.get_or_init(|| self.copies.run(moves, host)).clone()?;
                        self.install(change, succeeded)
                    })
                })
            }
            Step::Job(job, node) => {
                task(self.host(*node), &|| self.run_job(*job, *node, succeeded.unwrap_or_default()))
            }
            Step::Restart(node, services) => {
                self.check_peers(*node, services)?;
                locked(&self.awaiting).remove(node);
                let host = self.host(*node);
                task(host, &|| {
                    self.divert(host, services)?;
                    self.call(host, Action::Restart)?;
                    self.enter(host, true)
                })
            }
            Step::Cycle(node, services) => task(self.host(*node), &|| self.cycle(*node, services)),
            Step::Reboot(change, reboot) => task(self.host(change.node), &|| self.reboot(change, reboot)),
            Step::Uninstall(host, _) => task(host, &|| {
                self.leave(host)?;
                self.call(host, Action::Uninstall).map(drop)
            }),
            Step::Restore(phase) => self.restore(position, phase),
            Step::Kubernetes(errand) => self.progress.task(position, &errand.node, &|| self.errand(errand)),
        }
    }

    fn restore(&self, position: usize, phase: &Phase) -> Result<(), Stop> {
        let replaced = OnceLock::new();
        self.await_quorums(|_| true)?;
        all(&phase.errands, |one| {
            let host = self.host(one.node);
            self.progress.task(position, &host.name, &|| {
                let reply = self.call(host, Action::Backup(&one.words))?;
                reply.notes.iter().for_each(|note| self.progress.note(format!("{}: {note}", host.name)));
                if reply.changed {
                    replaced.get_or_init(|| ());
                }
                Ok(())
            })
        })?;
        if let Some(service) = phase.replaces.as_ref().filter(|_| replaced.get().is_none()) {
            return Err(vec![format!("no member of {service} was active")]);
        }
        phase
            .marks
            .iter()
            .try_for_each(|(node, words)| self.call(self.host(*node), Action::Backup(words)).map(drop))
    }

    fn errand(&self, Errand { work, on, node }: &Errand) -> Result<(), Stop> {
        match *work {
            // Nodes on AWS join by themselves, so the node in the plan can be the new one by now.
            Work::Replace(new)
                if self.health(new).map_err(|problem| vec![problem.of(node)])?.kubernetes.has_joined =>
            {
                Ok(())
            }
            Work::RotateCertificates(own) => {
                self.check_peers(own, &kubernetes::restart(self.topology, own))?;
                self.leave(on)?;
                self.work(*work, on, node)?;
                self.enter(on, true)
            }
            Work::Leave => self.leave(on).and_then(|()| self.work(*work, on, node)),
            _ => self.work(*work, on, node),
        }
    }

    /// Runs an action of Kubernetes on a machine, and shows its output as the progress of `node`.
    fn work(&self, work: Work, on: &Host, node: &str) -> Result<(), Stop> {
        let reply = self.progress.watch(self.nodes, on, Action::Kubernetes(&work.operand(node)), node);
        for note in reply.map_err(|problem| vec![problem.of(&on.name)])?.notes {
            self.progress.note(format!("{}: {note}", on.name));
        }
        Ok(())
    }

    /// Waits for the `update-delay` of the services that a step stops.
    fn pause(&self, step: &Step) {
        let pause = step.services().map(|services| self.pauses.before(services)).max();
        if let Some(pause) = pause.filter(|pause| !pause.is_zero()) {
            self.progress
                .note(format!("waiting {:.0} s for `update-delay`. {HOW_TO_END}", pause.as_secs_f64()));
            std::thread::sleep(pause);
        }
    }

    fn each_balancer(&self, call: impl Fn(&dyn Balancer) -> Result<(), String>) -> Result<(), Stop> {
        self.balancers.iter().try_for_each(|own| call(*own)).map_err(|reason| vec![reason])
    }

    /// Leads the clients away from the services that stop. Returns true if the node has left its load balancers for that.
    fn divert(&self, host: &Host, services: &[ServiceChange]) -> Result<bool, Stop> {
        for one in services.iter().filter(|one| one.starts_first) {
            for note in self.call(host, Action::StandIn(&one.name))?.notes {
                self.progress.note(format!("{}: {note}", host.name));
            }
        }
        let has_replicas = |name| {
            self.topology
                .services
                .iter()
                .any(|own| own.name.as_str() == service_of(name) && own.placement.len() > 1)
        };
        let leaves =
            services.iter().any(|one| one.effect.stops() && (!one.starts_first || has_replicas(&one.name)));
        if leaves {
            self.leave(host)?;
        }
        Ok(leaves)
    }

    fn leave(&self, host: &Host) -> Result<(), Stop> {
        self.each_balancer(|own| {
            self.progress.detail(&host.name, "leaving its load balancers");
            own.leave(host)
        })
    }

    fn enter(&self, host: &Host, is_complete: bool) -> Result<(), Stop> {
        self.each_balancer(|own| {
            self.progress.detail(&host.name, "returning to its load balancers");
            if is_complete { own.enter(&[host]) } else { own.enter_early(host) }
        })
    }

    /// Asks a node for the health of its services.
    fn health(&self, node: NodeId) -> Result<Reply, Problem> {
        let host = self.host(node);
        if self.survey.of(node).is_skipped {
            return self.progress.watch(self.nodes, host, Action::Status(&Bundle::bare(host)), &host.name);
        }
        self.progress.watch(self.nodes, host, Action::Health, &host.name)
    }

    /// Stops the deployment before it takes down a service that is already down on another node.
    fn check_peers(&self, node: NodeId, services: &[ServiceChange]) -> Result<(), Stop> {
        let stopping: Vec<&str> =
            services.iter().filter(|one| one.effect.stops()).map(|one| one.name.as_str()).collect();
        if self.survey.is_new() || stopping.is_empty() {
            return Ok(());
        }
        let names: BTreeSet<&str> = stopping.iter().map(|name| service_of(name)).collect_btree();
        let runs_one = |other: &NodeId| {
            let wanted = self
                .topology
                .instances_on(*other)
                .iter()
                .map(|one| self.topology[self.topology[*one].service].name.as_str());
            let installed = self.survey.of(*other).reply.health.iter().map(|(name, _)| service_of(name));
            *other != node && wanted.chain(installed).any(|name| names.contains(name))
        };
        let others = self
            .peers
            .get(&node)
            .into_iter()
            .flatten()
            .copied()
            .chain(self.survey.down.iter().map(|one| one.node));
        let others: Vec<NodeId> =
            others.collect_btree::<BTreeSet<_>>().into_iter().filter(runs_one).collect();
        let mut down = on_all(&others, |other| {
            let is_recorded = self.survey.is_recorded(self.survey.of(*other));
            down_on(self.topology, *other, self.health(*other).ok().as_ref(), is_recorded)
        })
        .concat();
        down.retain(|one| !self.copies.has_left(self.host(one.node), &one.service));
        if !down.iter().any(|one| names.contains(one.service.as_str())) {
            return Ok(());
        }
        let own = self.health(node).map_err(|problem| vec![problem.of(&self.host(node).name)])?;
        let risks = at_risk((Some(node), &own), &stopping, &down, &self.options.interrupted(self.topology));
        if risks.is_empty() {
            Ok(())
        } else {
            Err(vec![refusal(&[&self.host(node).name], &risks, self.options).to_string()])
        }
    }

    /// Drains or uncordons the node of a change, if the plan has a server for that.
    fn by_server(&self, change: &Change, work: Work) -> Result<(), Stop> {
        let name = &self.host(change.node).name;
        change.kubernetes.drained_by.map_or(Ok(()), |server| self.work(work, self.host(server), name))
    }

    fn install(&self, change: &Change, succeeded: Option<&[String]>) -> Result<(), Stop> {
        let host = self.host(change.node);
        let stops = self.divert(host, &change.services)?;
        self.by_server(change, Work::Drain)?;
        let mut reply = match &change.kubernetes.start {
            Some(start) => self.call(host, Action::Start(&start.options(), succeeded, &change.held)),
            None => self.call(host, Action::Install(succeeded, &change.held)),
        }?;
        if reply.next == Some(Next::Confirm) {
            reply = self.confirm(host)?;
        }
        self.by_server(change, Work::Uncordon)?;
        if reply.next == Some(Next::Quorum) {
            locked(&self.awaiting).insert(change.node);
        }
        for text in &reply.to_do {
            self.progress.note(format!("{}: still to do: {text}", host.name));
        }
        // The next step can count on this node. Until it has all that it waits for, it can fail the health check.
        let is_incomplete = reply.next == Some(Next::Restart) || !change.held.is_empty();
        let waits = reply.next == Some(Next::Quorum) || is_incomplete && !stops;
        if !waits && !self.survey.is_new() {
            self.enter(host, !is_incomplete)?;
        }
        Ok(())
    }

    fn confirm(&self, host: &Host) -> Result<Reply, Stop> {
        let name = &host.name;
        self.progress.detail(name, "confirming its firewall through a new connection");
        match self.progress.watch(self.nodes, host, Action::Confirm, name) {
            // The first connection is still open.
            Err(Problem::Unreachable(reason)) => Err(vec![match self.nodes.call(host, Action::Revert) {
                Ok(reply) if reply.changed => format!(
                    "{name} does not answer with its new firewall, so the earlier rules are back: {reason}\n\
                     Check that the topology allows ssh from this machine"
                ),
                _ => format!(
                    "{name} does not answer: {reason}\n\
                     If its new firewall is the cause, the earlier rules return within two minutes"
                ),
            }]),
            reply => reply.map_err(|problem| vec![problem.of(name)]),
        }
    }

    /// Checks all nodes once more, because a later step can have broken an earlier one.
    fn check(&self, steps: &[Step]) -> Result<(), Stop> {
        let has_new_rules =
            |step: &Step| matches!(step, Step::Install(changes, _) if changes.iter().any(|one| one.firewall));
        let probes = steps.iter().any(has_new_rules);
        self.await_quorums(|_| true)?;
        let replies = Mutex::new(BTreeMap::new());
        all(&self.survey.members().collect::<Vec<_>>(), |(node, machine)| {
            let reply = self.call(&machine.host, Action::Health)?;
            let down: Stop =
                down_on(self.topology, *node, Some(&reply), true).into_iter().map(|one| one.text).collect();
            if !down.is_empty() {
                return Err(down);
            }
            // Some members do not listen on all of their ports, so a difference is no failure.
            let differences =
                if probes { self.call(&machine.host, Action::Probe)?.notes } else { Vec::new() };
            if !differences.is_empty() {
                self.progress.note(differences.join("\n"));
            }
            locked(&replies).insert(*node, reply);
            Ok(())
        })?;
        let replies = locked(&replies);
        split_cluster(replies.iter().map(|(node, reply)| (self.host(*node).name.as_str(), reply)))
            .map_or(Ok(()), |text| Err(vec![text]))
    }

    fn record(&self, lines: &[(&Host, String)]) -> Result<(), Stop> {
        all(lines, |(host, lines)| {
            self.progress.removed(self.call(host, Action::Record(lines))?.removed_images);
            Ok(())
        })
    }
}

/// Works on all items at the same time, and collects every failure.
fn all<T: Sync>(items: &[T], work: impl Fn(&T) -> Result<(), Stop> + Sync) -> Result<(), Stop> {
    let mut reasons: Stop = on_all(items, work).into_iter().filter_map(Result::err).flatten().collect();
    reasons.dedup();
    if reasons.is_empty() { Ok(()) } else { Err(reasons) }
}
