//! Starts the new version of containers beside the old one, which then loses its clients.
//!
//! This comes before the drain: a version that does not start then costs the node nothing.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;
use std::time::{Duration, Instant};

use rancher_topology::Topology;
use rancher_topology::topology::NodeId;

use super::{Change, Errors, ServiceChange, Step, StepContext, at_once};
use crate::answers::failure::words::listed;
use crate::deploy::builds::Builds;
use crate::deploy::report::Task;
use crate::deploy::request::Request;
use crate::deploy::survey::Survey;
use crate::output::second_ports::proxies_of;
use crate::remote::protocol::balancer::FollowSwitches;
use crate::remote::protocol::installation::{BesideStep, RunBeside, StartStandIn};
use crate::remote::{Host, locked, on_all};

const ACTION: &str = "stand-in";

/// The time in which the health checks of a proxy find an opened port.
const DISCOVERY_TIME: Duration = Duration::from_secs(3);

/// The containers of each node whose new version runs beside them, without clients.
pub(in crate::deploy) type EarlyStarts = BTreeMap<NodeId, Vec<String>>;

/// Starts the stand-ins of several nodes before their turns, so that they boot and are observed together.
pub(in crate::deploy) struct StartStandIns(pub(in crate::deploy) EarlyStarts);

impl Step for StartStandIns {
    fn tasks(&self, topology: &Topology, _: &Builds) -> Vec<Task> {
        self.0
            .iter()
            .map(|(node, names)| Task::new(&topology[*node].name, ACTION, starts_text(names)))
            .collect()
    }

    fn run(&self, context: &StepContext<'_>, number: usize) -> Result<(), Errors> {
        at_once(&Vec::from_iter(&self.0), |(node, containers)| {
            let host = context.host(**node);
            let request =
                RunBeside { steps: starting_steps(context, **node), containers: (*containers).clone() };
            context.task(number, ACTION, &host.name, || context.ask(host, &request).map(drop))
        })
    }

    fn give_up(&self, context: &StepContext<'_>) -> Vec<String> {
        on_all(&Vec::from_iter(&self.0), |(node, containers)| withdraw(context, **node, containers));
        Vec::new()
    }
}

/// The stand-ins in the turn of one node.
pub(super) struct StandIns {
    node: NodeId,
    host: Host,
    /// Their stand-ins end after the turn. The node leads the clients there and back by itself.
    temporary: Vec<String>,
    /// Their stand-ins start in this turn, and can stay.
    starting: Vec<String>,
    /// Their stand-ins run since an earlier step, and can stay.
    started: Vec<String>,
    /// The other nodes whose proxies forward to a site whose ports take turns.
    proxies: BTreeSet<NodeId>,
    /// The ports that the node has opened.
    switches: Mutex<Vec<String>>,
}

impl StandIns {
    pub(super) fn for_restarts(
        topology: &Topology,
        survey: &Survey,
        node: NodeId,
        changes: &[ServiceChange],
    ) -> Self {
        let starting_first = changes.iter().filter(|change| change.starts_first);
        let temporary: Vec<String> = starting_first.map(|change| change.name.clone()).collect();
        let ports = temporary.iter().filter_map(|name| survey.alternating_port(topology, node, name));
        Self {
            node,
            host: survey.of(node).host.clone(),
            proxies: ports
                .flat_map(|second| proxies_of(topology, second))
                .filter(|proxy| *proxy != node)
                .collect(),
            temporary,
            starting: Vec::new(),
            started: Vec::new(),
            switches: Mutex::default(),
        }
    }

    pub(super) fn for_installation(
        topology: &Topology,
        survey: &Survey,
        change: &Change,
        early: &EarlyStarts,
    ) -> Self {
        let node = change.node;
        let mut stand_ins = Self::for_restarts(topology, survey, node, &change.services);
        let staying = stand_ins
            .temporary
            .extract_if(.., |name| survey.alternating_port(topology, node, name).is_some());
        let has_started = |name: &String| early.get(&node).is_some_and(|names| names.contains(name));
        (stand_ins.started, stand_ins.starting) = staying.partition(has_started);
        stand_ins
    }

    pub(super) fn task(&self) -> Option<Task> {
        let mut sentences: Vec<String> =
            self.temporary.iter().map(|name| format!("starts the new {name} first, as a stand-in")).collect();
        if !self.starting.is_empty() {
            sentences.push(starts_text(&self.starting));
        }
        if !self.started.is_empty() {
            sentences.push(format!("switches to the new {}", listed(&self.started)));
        }
        if sentences.is_empty() {
            return None;
        }
        Some(Task::new(&self.host.name, ACTION, sentences.join("; ")))
    }

    pub(super) fn run(&self, context: &StepContext<'_>, number: usize) -> Result<(), Errors> {
        if self.task().is_none() {
            return Ok(());
        }
        context.task(number, ACTION, &self.host.name, || {
            if !self.temporary.is_empty() {
                // A process from before a reload runs no checks, and so cannot follow. An empty request waits for its end.
                follow(context, &self.proxies.iter().map(|proxy| (*proxy, Vec::new())).collect())?;
            }
            for container in &self.temporary {
                context.ask(&self.host, &StartStandIn { container: container.clone() })?;
            }
            self.serve(context, starting_steps(context, self.node), &self.starting)?;
            self.serve(context, Vec::new(), &self.started)
        })
    }

    fn serve(
        &self,
        context: &StepContext<'_>,
        mut steps: Vec<BesideStep>,
        containers: &[String],
    ) -> Result<(), Errors> {
        if containers.is_empty() {
            return Ok(());
        }
        steps.push(BesideStep::Serve);
        let opened = context.ask(&self.host, &RunBeside { steps, containers: containers.to_vec() })?;
        locked(&self.switches).extend(opened.switches);
        Ok(())
    }

    /// Follows a failure of the turn's step.
    pub(super) fn withdraw(&self, context: &StepContext<'_>) {
        if !self.starting.is_empty() {
            withdraw(context, self.node, &self.starting);
        }
    }

    /// Tells each proxy the new ports of a whole batch with one request. The installations then close the old ports.
    pub(super) fn tell_proxies(batch: &[&Self], context: &StepContext<'_>) -> Result<(), Errors> {
        let mut switches_by_proxy: BTreeMap<NodeId, Vec<String>> = BTreeMap::new();
        for stand_ins in batch {
            for switch in locked(&stand_ins.switches).iter() {
                for proxy in &stand_ins.proxies {
                    switches_by_proxy.entry(*proxy).or_default().push(switch.clone());
                }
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
fn withdraw(context: &StepContext<'_>, node: NodeId, containers: &[String]) {
    let request = RunBeside { steps: vec![BesideStep::Withdraw], containers: containers.to_vec() };
    let _ = context.ask(context.host(node), &request);
}

fn starts_text(containers: &[String]) -> String {
    format!("starts the new {} first", listed(containers))
}

/// A version that was healthy on a machine is observed only once it serves.
fn starting_steps(context: &StepContext<'_>, node: NodeId) -> Vec<BesideStep> {
    let joined_after = context.survey.of(node).joined_after(&context.survey.history).unwrap_or(0);
    if let Request::Rollback(rollback) = context.request
        && rollback.last_success.is_some_and(|number| number > joined_after)
        // Histories of 0.1.4 do not tell when a machine joined, but a node keeps the images that it has run.
        && !context.survey.of(node).pending.pull
    {
        return vec![BesideStep::Start];
    }
    vec![BesideStep::Start, BesideStep::Observe]
}
