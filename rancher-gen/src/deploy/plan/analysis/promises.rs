//! The promises of a node that an installation cannot restore, and the tunnel that its new firewall would cut.

use std::collections::BTreeSet;
use std::net::IpAddr;

use ipnet::IpNet;
use rancher_topology::Topology;
use rancher_topology::flow::FlowGraph;
use rancher_topology::policy::{HostPolicy, SecurityPolicy, host_policies};
use rancher_topology::scalar::{PortRange, Protocol};
use rancher_topology::topology::NodeId;

use crate::answers::failure::words::listed;
use crate::deploy::plan::PlanInput;
use crate::deploy::refusal::{Advice, IN_SPITE_OF_THIS, Obstacle, Refusal};
use crate::deploy::report::Plan;
use crate::deploy::step::ServiceChange;
use crate::remote::protocol::state::{ProblemKind, TunnelPeer};

pub(super) fn check(input: PlanInput<'_>, plan: &mut Plan) {
    for (_, machine) in input.survey.members() {
        for problem in &machine.state.problems {
            // The repair of both restarts containers, which the user has to decide.
            let refusal = match problem.kind {
                ProblemKind::Docker => Refusal::DockerRules,
                ProblemKind::Mount => Refusal::HiddenData,
                _ => continue,
            };
            let node = &machine.host.name;
            let mut obstacle = Obstacle::new(refusal, format!("{node}: {}", problem.text));
            // The node's text ends with this command already.
            let advice = machine
                .state
                .advice
                .iter()
                .find(|advice| (advice.kind, &advice.name) == (problem.kind, &problem.name));
            obstacle.advice.extend(advice.map(|advice| Advice::of_node(node, advice)));
            refuse(input, plan, obstacle);
        }
    }
    check_tunnels(input, plan);
}

/// Refuses to stop a server that can have data only in its memory. Any other unhealthy service may stop.
pub(super) fn check_unsaved_data(
    input: PlanInput<'_>,
    node: NodeId,
    services: &[ServiceChange],
    plan: &mut Plan,
) {
    let machine = input.survey.of(node);
    for name in &machine.state.unsaved {
        if !services.iter().any(|service| service.name == *name && service.effect.stops()) {
            continue;
        }
        let problem = match machine.state.health.unhealthy().find(|(unhealthy, _)| unhealthy == name) {
            Some((_, problem)) => problem,
            None => "it has not answered in time whether it can save",
        };
        let reason = format!("{name} on {} would stop, but {problem}.", machine.host.name);
        refuse(input, plan, Obstacle::new(Refusal::UnsavedData, reason).advising(Advice::look_first()));
    }
}

fn refuse(input: PlanInput<'_>, plan: &mut Plan, obstacle: Obstacle) {
    if input.options.accepts(obstacle.refusal) {
        plan.warnings.push(obstacle.reason);
    } else {
        plan.refuse(obstacle.unless_accepted(IN_SPITE_OF_THIS));
    }
}

/// The kernel goes on allowing a tunnel that is in use. So the deployment would succeed, and the tunnel would end
/// after a few idle minutes.
fn check_tunnels(input: PlanInput<'_>, plan: &mut Plan) {
    let PlanInput { topology, survey, .. } = input;
    if survey.members().all(|(_, machine)| machine.state.tunnel_peers.is_empty()) {
        return;
    }
    let policies = host_policies(topology, &SecurityPolicy::of(topology, &FlowGraph::of(topology)));
    for (node, machine) in survey.members() {
        let Some(position) = topology.pool_ids().position(|pool| pool == topology[node].pool) else {
            continue;
        };
        let mut blocked: Vec<&TunnelPeer> = machine.state.tunnel_peers.iter().collect();
        blocked.retain(|peer| !is_allowed(&policies[position], peer));
        let (of_nodes, of_others): (Vec<_>, Vec<_>) =
            blocked.into_iter().partition(|peer| leads_to_other_node(topology, node, peer));
        if let Some(reason) = describe(topology, node, &of_nodes, "The node would lose other nodes") {
            refuse(input, plan, Obstacle::new(Refusal::TunnelClosed, reason));
        }
        // A laptop has another address each day, and can have stopped using the tunnel.
        plan.warnings.extend(describe(topology, node, &of_others, "These peers cannot reach it"));
    }
}

/// Without a known endpoint, any rule for the port counts.
fn is_allowed(policy: &HostPolicy, peer: &TunnelPeer) -> bool {
    let Some(port) = peer.port.parse().ok().and_then(|port| PortRange::single(port).ok()) else {
        return true;
    };
    let endpoint: Option<IpAddr> = peer.endpoint.parse().ok();
    policy.rules.iter().any(|rule| {
        let allows_source = endpoint
            .is_none_or(|endpoint| rule.peers.networks.iter().any(|network| network.contains(&endpoint)));
        // A private rule applies only inside the tunnel.
        allows_source
            && !rule.is_private
            && rule.destination.is_none()
            && rule.traffic.admits(Protocol::Udp, port)
    })
}

fn leads_to_other_node(topology: &Topology, node: NodeId, peer: &TunnelPeer) -> bool {
    let ranges: Vec<IpNet> = peer.allowed.split(',').filter_map(|range| range.parse().ok()).collect();
    let mut addresses =
        topology.node_ids().filter(|id| *id != node).map(|id| IpAddr::V4(topology[id].machine_address));
    addresses.any(|address| ranges.iter().any(|range| range.contains(&address)))
}

fn describe(topology: &Topology, node: NodeId, peers: &[&TunnelPeer], consequence: &str) -> Option<String> {
    let TunnelPeer { interface, port, .. } = peers.first()?;
    let mut endpoints = BTreeSet::new();
    for peer in peers {
        endpoints.insert(if peer.endpoint.parse::<IpAddr>().is_ok() { &peer.endpoint } else { "ADDRESS" });
    }
    let endpoints = Vec::from_iter(endpoints);
    Some(format!(
        "{0} has its address on the WireGuard interface {interface}, and its firewall would block the port {port}/udp for {1}. \
         {consequence} once the tunnel is idle.\nAllow it under `endpoints`: \
         wireguard-{0}: {{addresses: [{2}], traffic-to: \"{3}:{port}/udp\"}}",
        topology[node].name,
        listed(&endpoints),
        endpoints.join(", "),
        topology.pool_of(node).name,
    ))
}
