//! The order of the nodes, which depends on the topology and on their present state.

use std::collections::BTreeMap;

use rancher_topology::rollout::{self, sequence};
use rancher_topology::topology::NodeId;

use super::jobs;
use crate::deploy::plan::{PlanInput, Schedule};
use crate::deploy::report::Plan;
use crate::deploy::step::{Change, ServiceChange};
use crate::deploy::survey::Survey;
use crate::deploy::survey::risk::{Down, at_risk, refusal};

pub(in crate::deploy::plan) struct Order {
    pub(in crate::deploy::plan) changes: Vec<Change>,
    /// The nodes that come last because of their state.
    last_nodes: Vec<NodeId>,
    /// A sentence for each active member on these nodes.
    notes: Vec<String>,
}

/// Orders the changes. If no order keeps a service's last instance, the plan gets an obstacle.
pub(in crate::deploy::plan) fn order(
    input: PlanInput<'_>,
    mut changes: BTreeMap<NodeId, Change>,
    plan: &mut Plan,
) -> Order {
    let PlanInput { topology, survey, .. } = input;
    let mut stopping = Stopping::new();
    for (node, change) in &changes {
        stopping.insert(*node, stopping_services(&change.with_clients(topology)));
    }
    let waiting = waiting_nodes(input, &stopping, plan);
    let active = stopping_active_members(survey, &stopping, &waiting);
    let last_nodes = last_nodes(input, &waiting, &active);
    let nodes = sequence(topology, &|node| survey.of(node).state.installed, &[], &last_nodes);
    Order {
        changes: nodes.iter().filter_map(|node| changes.remove(node)).collect(),
        last_nodes,
        notes: active.iter().map(|member| member.note(input)).collect(),
    }
}

impl Order {
    /// Explains the last nodes, unless a job has taken one of them forward.
    pub(in crate::deploy::plan) fn describe(&self, schedule: &mut Schedule) {
        if let Some(name) = jobs::too_early(schedule, &self.last_nodes) {
            let reason = format!("because of a job, {name} changes early on a node that should come last");
            schedule.plan.add_unchecked(reason);
        } else {
            schedule.plan.notes.extend_from_slice(&self.notes);
        }
    }
}

/// The containers and processes that stop, for each node that changes.
type Stopping = BTreeMap<NodeId, Vec<ServiceChange>>;

/// The reason why a node comes last. The nodes are in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Delay {
    /// It needs other nodes repaired first.
    AwaitsRepair,
    /// An active member stops on it. Its service should fail over only once.
    HasActiveMember,
    /// It is a new node of a running load balancer, and would take its address before its peers know it.
    JoinsBalancer,
}

struct ActiveMember<'a> {
    name: &'a str,
    node: NodeId,
}

impl ActiveMember<'_> {
    fn note(&self, input: PlanInput<'_>) -> String {
        let verb = if input.survey.is_assumed { "is assumed to be" } else { "is" };
        let node = &input.topology[self.node].name;
        format!("{} {verb} active on {node}, so that node follows the other members", self.name)
    }
}

/// The risks that no order removes, because the service is down on a skipped node.
#[derive(Default)]
struct LastingRisks<'a> {
    blocked_nodes: Vec<&'a String>,
    risks: Vec<&'a Down>,
}

impl<'a> LastingRisks<'a> {
    fn add(&mut self, survey: &Survey, node: &'a String, mut risks: Vec<&'a Down>) {
        risks.retain(|down| survey.of(down.node).is_skipped);
        if !risks.is_empty() {
            self.blocked_nodes.push(node);
            self.risks.extend(risks);
        }
    }
}

fn stopping_services(change: &Change) -> Vec<ServiceChange> {
    let services = change.services.iter().chain(&change.outdated);
    services.filter(|service| service.effect.stops()).cloned().collect()
}

/// Returns the nodes that have to wait until others are repaired. If they would wait for ever, the plan gets an obstacle.
fn waiting_nodes(input: PlanInput<'_>, stopping: &Stopping, plan: &mut Plan) -> Vec<NodeId> {
    let PlanInput { topology, request, options, survey, .. } = input;
    if survey.is_new() {
        return Vec::new();
    }
    let interruptible = request.interruptible_services(options, topology);
    let mut waiting = Vec::new();
    let mut lasting = LastingRisks::default();
    for (&node, services) in stopping {
        let machine = survey.of(node);
        let names: Vec<&str> = services.iter().map(|service| service.name.as_str()).collect();
        let mut risks =
            at_risk(topology, Some(node), &machine.state.health, &names, &survey.down, &interruptible);
        risks.retain(|down| !survey.can_do_without(down, topology, options, node, services));
        if !risks.is_empty() {
            waiting.push(node);
        }
        lasting.add(survey, &machine.host.name, risks);
    }
    // By the time that a machine leaves, all nodes but the skipped ones are repaired.
    for machine in survey.machines.iter().filter(|machine| machine.leaves()) {
        let names: Vec<&str> = machine.state.health.names().collect();
        let risks = at_risk(topology, None, &machine.state.health, &names, &survey.down, &interruptible);
        lasting.add(survey, &machine.host.name, risks);
    }
    if !lasting.blocked_nodes.is_empty() {
        plan.refuse(refusal(&lasting.blocked_nodes, &lasting.risks, options));
    }
    waiting
}

/// Returns the active members that stop, except those on a node whose repair other nodes may be waiting for.
fn stopping_active_members<'a>(
    survey: &'a Survey,
    stopping: &Stopping,
    waiting: &[NodeId],
) -> Vec<ActiveMember<'a>> {
    let mut nodes_by_name: BTreeMap<&str, Vec<NodeId>> = BTreeMap::new();
    for (node, machine) in survey.members() {
        for name in &machine.state.active {
            nodes_by_name.entry(name).or_default().push(node);
        }
    }
    let mut members = Vec::new();
    for (name, nodes) in nodes_by_name {
        // A check that several members pass does not tell which one is active.
        let [node] = nodes[..] else { continue };
        let stops =
            stopping.get(&node).is_some_and(|services| services.iter().any(|stopped| stopped.name == name));
        let needs_repair = !survey.of(node).state.health.all_are_healthy() && !waiting.is_empty();
        if stops && !needs_repair {
            members.push(ActiveMember { name, node });
        }
    }
    members
}

/// Returns the last nodes in their order. Of several reasons for one node, the latest one counts.
fn last_nodes(input: PlanInput<'_>, waiting: &[NodeId], active: &[ActiveMember<'_>]) -> Vec<NodeId> {
    let mut delays = BTreeMap::new();
    for node in waiting {
        delays.insert(*node, Delay::AwaitsRepair);
    }
    for member in active {
        delays.insert(member.node, Delay::HasActiveMember);
    }
    for node in new_nodes_of_running_balancers(input) {
        delays.insert(node, Delay::JoinsBalancer);
    }
    if delays.is_empty() {
        return Vec::new();
    }
    let mut nodes = rollout::order(input.topology);
    nodes.retain(|node| delays.contains_key(node));
    nodes.sort_by_key(|node| delays.get(node).copied());
    nodes
}

fn new_nodes_of_running_balancers(input: PlanInput<'_>) -> Vec<NodeId> {
    let is_installed = |node: NodeId| input.survey.of(node).state.installed;
    let mut nodes = Vec::new();
    for (_, balancer) in input.topology.virtual_balancers() {
        if balancer.nodes.iter().copied().any(is_installed) {
            nodes.extend(balancer.nodes.iter().copied().filter(|node| !is_installed(*node)));
        }
    }
    nodes
}
