//! Leads the clients and the pods away from a node before its services stop, and brings them back afterwards.

use rancher_topology::Topology;
use rancher_topology::topology::NodeId;

use super::{Errors, ServiceChange, StepContext, StepEffect, at_once};
use crate::deploy::balancers::proxies_in_front_of;
use crate::deploy::report::Task;
use crate::deploy::survey::Survey;
use crate::remote::Host;
use crate::remote::protocol::kubernetes::KubernetesAction;
use crate::remote::protocol::lock::RenewLock;

const ACTION: &str = "drain";

pub(in crate::deploy) struct Drain {
    host: Host,
    /// False if the node can serve its clients throughout.
    pub(super) stops_serving: bool,
    /// True if a load balancer is known to send clients to the node.
    is_target: bool,
    /// The server of Kubernetes that moves its pods away.
    server: Option<NodeId>,
}

/// The health checks that a node has to pass when it returns to its load balancers.
#[derive(Clone, Copy)]
pub(super) enum Readiness {
    Complete,
    /// It still lacks services of the new version, so only the checks that it passed before count.
    Partial,
}

impl Drain {
    /// Returns the drain for a time in which all services of a machine stop.
    pub(in crate::deploy) fn of_machine(topology: &Topology, survey: &Survey, host: &Host) -> Self {
        let is_target = is_target(topology, survey, host);
        Self { host: host.clone(), stops_serving: true, is_target, server: None }
    }

    pub(super) fn for_changes(
        topology: &Topology,
        survey: &Survey,
        node: NodeId,
        changes: &[ServiceChange],
    ) -> Self {
        // A stand-in keeps the clients. But without a second port, the other replicas are the safer way.
        let stops_serving = changes.iter().any(|change| {
            let has_own_port = change.alternating_port().is_some();
            let is_served =
                change.starts_first && (has_own_port || !has_replicas(topology, node, &change.name));
            change.effect.stops() && !is_served
        });
        Self { stops_serving, ..Self::of_machine(topology, survey, &survey.of(node).host) }
    }

    pub(super) fn with_server(self, server: Option<NodeId>) -> Self {
        Self { server, ..self }
    }

    pub(super) fn task(&self) -> Option<Task> {
        let text = match (self.stops_serving && self.is_target, self.server.is_some()) {
            (false, false) => return None,
            (true, false) => "leaves its load balancers",
            (false, true) => "is drained",
            (true, true) => "leaves its load balancers; is drained",
        };
        Some(Task::new(&self.host.name, ACTION, text))
    }

    pub(super) fn effect(&self) -> Option<StepEffect<'_>> {
        self.server.and(Some(StepEffect::EvictsPods))
    }

    pub(super) fn run(&self, context: &StepContext<'_>, number: usize) -> Result<(), Errors> {
        Self::run_all(&[self], context, number)
    }

    /// The load balancers come first, so that no client arrives while the pods stop.
    pub(super) fn run_all(drains: &[&Self], context: &StepContext<'_>, number: usize) -> Result<(), Errors> {
        let names: Vec<&str> = drains.iter().map(|drain| drain.host.name.as_str()).collect();
        let leaving: Vec<&Host> =
            drains.iter().filter(|drain| drain.stops_serving).map(|drain| &drain.host).collect();
        context.progress.task(number, ACTION, &names, || {
            leave_balancers(context, &leaving)?;
            at_once(drains, |drain| {
                drain.ask_server(context, &KubernetesAction::Drain { node: drain.host.name.clone() })
            })
        })
    }

    /// Lets the node get pods again.
    pub(super) fn uncordon(&self, context: &StepContext<'_>) -> Result<(), Errors> {
        self.ask_server(context, &KubernetesAction::Uncordon { node: self.host.name.clone() })
    }

    /// Waits until the node gets clients again, because the next step counts on it.
    pub(super) fn rejoin(&self, context: &StepContext<'_>, readiness: Readiness) -> Result<(), Errors> {
        context.each_balancer(|balancer| {
            context.progress.detail(&self.host.name, "returning to its load balancers");
            match readiness {
                Readiness::Complete => balancer.enter(&[&self.host]),
                Readiness::Partial => balancer.enter_early(&self.host),
            }
        })
    }

    fn ask_server(&self, context: &StepContext<'_>, action: &KubernetesAction) -> Result<(), Errors> {
        let Some(server) = self.server else { return Ok(()) };
        let server = context.host(server);
        context.ask_for(&self.host.name, server, action).map(drop)
    }
}

/// Each kind of load balancer is asked, because Terraform can have registered a node that the file does not.
fn leave_balancers(context: &StepContext<'_>, hosts: &[&Host]) -> Result<(), Errors> {
    let Some(first) = hosts.first() else { return Ok(()) };
    // AWS knows nothing of the locks, so the nodes have to confirm that no other deployment has taken them.
    if context.survey.leaves_aws_balancers {
        at_once(hosts, |host| match context.nodes.ask(host, &RenewLock { is_planning: false }) {
            Err(problem) if problem.lock().is_some() => Err(vec![problem.of(&host.name)]),
            _ => Ok(()),
        })?;
    }
    context.each_balancer(|balancer| {
        context.progress.detail(&first.name, "leaving its load balancers");
        balancer.leave(hosts)
    })
}

fn has_replicas(topology: &Topology, node: NodeId, container: &str) -> bool {
    topology.service_of_container(Some(node), container).is_some_and(|id| topology[id].placement.len() > 1)
}

fn is_target(topology: &Topology, survey: &Survey, host: &Host) -> bool {
    if !proxies_in_front_of(topology, survey, host.node_address()).is_empty() {
        return true;
    }
    let of_aws = topology.load_balancers.iter().filter(|balancer| balancer.haproxy.is_none());
    let mut targets = of_aws.flat_map(|balancer| &balancer.targets);
    survey.leaves_aws_balancers && targets.any(|node| topology[*node].address == host.address)
}
