//! Starts the new version of containers beside the old one, which then loses its clients.
//!
//! This comes before the drain: a version that does not start then costs the node nothing.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use rancher_topology::Topology;
use rancher_topology::topology::{NodeId, Replacement, ReplacementReason};

use super::{Change, Errors, ServiceChange, Step, StepContext, at_once};
use crate::answers::failure::words::listed;
use crate::deploy::builds::Builds;
use crate::deploy::report::Task;
use crate::deploy::request::Request;
use crate::output::second_ports::proxies_of;
use crate::remote::protocol::balancer::FollowSwitches;
use crate::remote::protocol::installation::{BesideStep, Downgrade, RunBeside, StartStandIn};
use crate::remote::{locked, on_all};

const ACTION: &str = "stand-in";

/// The time in which the health checks of a proxy find an opened port.
const DISCOVERY_TIME: Duration = Duration::from_secs(3);

/// The containers of each node whose new version runs beside them, without clients.
pub(in crate::deploy) type EarlyStarts = BTreeMap<NodeId, Vec<ServiceChange>>;

pub(in crate::deploy) fn has_started(early: &EarlyStarts, node: NodeId, container: &ServiceChange) -> bool {
    early.get(&node).is_some_and(|started| started.contains(container))
}

/// Starts the stand-ins of several nodes before their turns, so that they boot and are observed together.
pub(in crate::deploy) struct StartStandIns(pub(in crate::deploy) EarlyStarts);

impl Step for StartStandIns {
    fn tasks(&self, topology: &Topology, _: &Builds) -> Vec<Task> {
        self.0
            .iter()
            .map(|(node, containers)| Task::new(&topology[*node].name, ACTION, starts_text(containers)))
            .collect()
    }

    fn carries_records_to(&self) -> Vec<NodeId> {
        self.0.keys().copied().collect()
    }

    fn run(&self, context: &StepContext<'_>, number: usize) -> Result<(), Errors> {
        at_once(&Vec::from_iter(&self.0), |(node, containers)| {
            context.task(number, ACTION, &context.host(**node).name, || {
                run_beside(context, **node, starting_steps(context, **node), containers)
            })
        })
    }

    fn give_up(&self, context: &StepContext<'_>) -> Vec<String> {
        on_all(&Vec::from_iter(&self.0), |(node, containers)| withdraw(context, **node, containers));
        Vec::new()
    }
}

/// Gives the started stand-ins of one node the first clients of a release. Its installation then shares a step with the other nodes.
pub(in crate::deploy) struct SwitchFirstNode(StandIns);

impl SwitchFirstNode {
    pub(in crate::deploy) fn new(topology: &Topology, change: &Change, early: &EarlyStarts) -> Self {
        Self(StandIns::for_installation(topology, change, early))
    }

    /// True if clients reach each site through the node's own proxy. A proxy without the virtual address has none.
    fn has_own_clients(&self, topology: &Topology) -> bool {
        let StandIns { node, started, .. } = &self.0;
        let mut ports = started.iter().filter_map(ServiceChange::alternating_port);
        topology.haproxies().all(|(_, haproxy)| haproxy.virtual_address().is_none())
            && ports.all(|second| proxies_of(topology, second).contains(node))
    }
}

impl Step for SwitchFirstNode {
    fn tasks(&self, topology: &Topology, _: &Builds) -> Vec<Task> {
        Vec::from_iter(self.0.task(topology))
    }

    fn run(&self, context: &StepContext<'_>, number: usize) -> Result<(), Errors> {
        let StandIns { node, started, .. } = &self.0;
        context.task(number, ACTION, &context.host(*node).name, || {
            if self.has_own_clients(context.topology) {
                return run_beside(context, *node, vec![BesideStep::Serve, BesideStep::Confirm], started);
            }
            run_beside(context, *node, vec![BesideStep::Serve], started)?;
            StandIns::tell_proxies(&[&self.0], context)?;
            run_beside(context, *node, vec![BesideStep::Confirm], started)
        })
    }
}

/// The stand-ins in the turn of one node.
pub(super) struct StandIns {
    node: NodeId,
    /// Their stand-ins end after the turn. The node leads the clients there and back by itself.
    temporary: Vec<ServiceChange>,
    /// Their stand-ins start in this turn, at the free one of two ports.
    starting: Vec<ServiceChange>,
    /// Their stand-ins run since an earlier step, and get their clients in this one.
    started: Vec<ServiceChange>,
    /// The other nodes whose proxies forward to a site whose ports take turns.
    proxies: BTreeSet<NodeId>,
}

impl StandIns {
    pub(super) fn for_restarts(topology: &Topology, node: NodeId, changes: &[ServiceChange]) -> Self {
        let temporary: Vec<_> = changes.iter().filter(|change| change.starts_first).cloned().collect();
        let ports = temporary.iter().filter_map(ServiceChange::alternating_port);
        let proxies = ports.flat_map(|second| proxies_of(topology, second)).filter(|proxy| *proxy != node);
        Self { node, proxies: proxies.collect(), temporary, starting: Vec::new(), started: Vec::new() }
    }

    pub(super) fn for_installation(topology: &Topology, change: &Change, early: &EarlyStarts) -> Self {
        let mut stand_ins = Self::for_restarts(topology, change.node, &change.services);
        let beside = stand_ins.temporary.extract_if(.., |container| container.alternating_port().is_some());
        (stand_ins.started, stand_ins.starting) =
            beside.partition(|container| has_started(early, change.node, container));
        stand_ins
    }

    /// Leaves out the stand-ins that have got their clients in `SwitchFirstNode`.
    pub(super) fn after_switch(self) -> Self {
        Self { started: Vec::new(), ..self }
    }

    pub(super) fn task(&self, topology: &Topology) -> Option<Task> {
        let mut sentences = Vec::new();
        for container in &self.temporary {
            sentences.push(format!("starts the new {} first, as a stand-in", container.name));
        }
        if !self.starting.is_empty() {
            sentences.push(starts_text(&self.starting));
        }
        if !self.started.is_empty() {
            sentences.push(format!("switches to the new {}", listed(&names(&self.started))));
        }
        if sentences.is_empty() {
            return None;
        }
        Some(Task::new(&topology[self.node].name, ACTION, sentences.join("; ")))
    }

    pub(super) fn run(&self, context: &StepContext<'_>, number: usize) -> Result<(), Errors> {
        if self.task(context.topology).is_none() {
            return Ok(());
        }
        let host = context.host(self.node);
        context.task(number, ACTION, &host.name, || {
            if !self.temporary.is_empty() {
                // A process from before a reload runs no checks, and so cannot follow. An empty request waits for its end.
                follow(context, &self.proxies.iter().map(|proxy| (*proxy, Vec::new())).collect())?;
            }
            for container in &self.temporary {
                context.ask(host, &StartStandIn { container: container.name.clone() })?;
            }
            let steps = [starting_steps(context, self.node), vec![BesideStep::Serve]].concat();
            run_beside(context, self.node, steps, &self.starting)?;
            run_beside(context, self.node, vec![BesideStep::Serve], &self.started)
        })
    }

    /// Follows a failure of the turn's step.
    pub(super) fn withdraw(&self, context: &StepContext<'_>) {
        withdraw(context, self.node, &self.starting);
    }

    /// Tells each proxy the new ports of a whole batch with one request. The installations then close the old ports.
    pub(super) fn tell_proxies(batch: &[&Self], context: &StepContext<'_>) -> Result<(), Errors> {
        let mut switches_by_proxy: BTreeMap<NodeId, Vec<String>> = BTreeMap::new();
        for stand_ins in batch {
            let switches =
                locked(&context.results).switches.get(&stand_ins.node).cloned().unwrap_or_default();
            if switches.is_empty() {
                continue;
            }
            for proxy in &stand_ins.proxies {
                switches_by_proxy.entry(*proxy).or_default().extend_from_slice(&switches);
            }
        }
        // A skipped proxy can still have clients.
        if switches_by_proxy.keys().any(|proxy| context.survey.of(*proxy).is_skipped) {
            std::thread::sleep(DISCOVERY_TIME);
        }
        let start = Instant::now();
        follow(context, &switches_by_proxy)?;
        // While one proxy was slow, the checks of the others have found the old ports again.
        if start.elapsed() > DISCOVERY_TIME && switches_by_proxy.len() > 1 {
            follow(context, &switches_by_proxy)?;
        }
        Ok(())
    }
}

fn run_beside(
    context: &StepContext<'_>,
    node: NodeId,
    steps: Vec<BesideStep>,
    containers: &[ServiceChange],
) -> Result<(), Errors> {
    if containers.is_empty() {
        return Ok(());
    }
    let twice = containers
        .iter()
        .filter(|container| !matches!(container.replacement, Some(Replacement::Alternate(_))));
    let starting_twice = twice.map(|container| container.name.clone()).collect();
    let request = RunBeside { steps, containers: names(containers), starting_twice };
    let reply = context.ask_after_records(node, &request)?;
    for downgrade in &reply.downgrades {
        report_downgrade(context, node, downgrade);
    }
    locked(&context.results).switches.entry(node).or_default().extend(reply.switches);
    Ok(())
}

/// Corrects the report, because the node has not done what the plan named.
fn report_downgrade(context: &StepContext<'_>, node: NodeId, downgrade: &Downgrade) {
    let topology = context.topology;
    let Downgrade { container, reason, message } = downgrade;
    let instance = topology.containers_on(node).find(|id| topology.container_name(*id) == container.as_str());
    let reason = ReplacementReason::ALL.iter().find(|known| known.id() == reason);
    let (Some(instance), Some(&reason)) = (instance, reason) else { return };

    let name = &context.host(node).name;
    let service = &topology[topology[instance].service];
    context.progress.correct_replacement(name, container, |planned| planned.limited_by(reason, service));
    let details = if message.is_empty() { String::new() } else { format!(" ({message})") };
    let advice = advice_against(reason);
    context.progress.note(format!("{name}: {container} starts twice, because {reason}{details}{advice}"));
}

/// Returns the sentence that follows a reason, if it has a remedy.
pub(in crate::deploy) fn advice_against(reason: ReplacementReason) -> String {
    reason.remedy().map_or_default(|remedy| format!(". To avoid that, {remedy}"))
}

fn follow(
    context: &StepContext<'_>,
    switches_by_proxy: &BTreeMap<NodeId, Vec<String>>,
) -> Result<(), Errors> {
    let mut requests = Vec::from_iter(switches_by_proxy);
    requests.retain(|(proxy, _)| !context.survey.of(**proxy).is_skipped);
    at_once(&requests, |(proxy, switches)| {
        context.ask(context.host(**proxy), &FollowSwitches { switches: (*switches).clone() }).map(drop)
    })
}

/// `status` reports the stand-in of a node that does not answer, and the next deployment removes it.
fn withdraw(context: &StepContext<'_>, node: NodeId, containers: &[ServiceChange]) {
    let _ = run_beside(context, node, vec![BesideStep::Withdraw], containers);
}

fn names(containers: &[ServiceChange]) -> Vec<String> {
    containers.iter().map(|container| container.name.clone()).collect()
}

fn starts_text(containers: &[ServiceChange]) -> String {
    format!("starts the new {} first", listed(&names(containers)))
}

/// A version that was healthy on a machine is observed only once it serves.
fn starting_steps(context: &StepContext<'_>, node: NodeId) -> Vec<BesideStep> {
    let joined_after = context.survey.of(node).joined_after(&context.survey.history).unwrap_or(0);
    if let Request::Rollback(rollback) = context.request
        && rollback.last_success.is_some_and(|number| number > joined_after)
        // A history can lack `joined_after`, but a node keeps the images that it has run.
        && !context.survey.of(node).pending.pull
    {
        return vec![BesideStep::Start];
    }
    vec![BesideStep::Start, BesideStep::Observe]
}
