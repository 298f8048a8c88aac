//! Checks the listeners that preserve the client's address.
//!
//! A target's rule for the load balancer's group matches such packets, and a rule for its subnets does not. With the group
//! rule required here, `policy` and `reach` can treat the load balancer as the sender.
//! Source: User Guide for Network Load Balancers, "Update the security groups" and "Client IP preservation".

use std::collections::BTreeSet;

use crate::diagnostic::Diagnostic;
use crate::document::Scheme;
use crate::scalar::{Peer, Ports, Protocol};
use crate::topology::{GroupId, LoadBalancer, TargetGroup, Topology, Traffic, TrafficTarget};

pub(super) fn refuse(topology: &Topology, balancer: &LoadBalancer, diagnostics: &mut Vec<Diagnostic>) {
    for listener in &balancer.listeners {
        let Some(group) = listener.default_group() else { continue };
        if *listener.preserve_client_address {
            rules(topology, balancer, group, diagnostics);
            if *balancer.scheme == Scheme::Internal {
                loopback(topology, balancer, group, diagnostics);
            }
        } else if group.forward.protocol.transports().contains(&Protocol::Udp) {
            diagnostics.push(
                Diagnostic::error(
                    "aws-client-address",
                    "AWS always preserves the client's address for UDP",
                    listener.span,
                )
                .help("remove `preserve-client-address`"),
            );
        }
    }
}

fn rules(
    topology: &Topology,
    balancer: &LoadBalancer,
    group: &TargetGroup,
    diagnostics: &mut Vec<Diagnostic>,
) {
    let allows = |id: GroupId, ports: Ports| {
        let rules =
            topology[id].inbound.iter().filter(|rule| rule.traffic.admits(ports.protocol, ports.range));
        rules.flat_map(|rule| &rule.peers).any(|peer| match peer {
            Peer::Group(name) => balancer.groups.iter().any(|own| topology[*own].name == *name),
            Peer::Itself => balancer.groups.contains(&id),
            Peer::Network(_) | Peer::Internet => false,
        })
    };
    // The help names the groups with the fewest nodes, so that its rule opens the least.
    let smallest = |groups: &[GroupId]| {
        let pools = |id: GroupId| topology.pools.iter().filter(move |pool| pool.groups.contains(&id));
        groups.iter().copied().min_by_key(|id| pools(*id).map(|pool| pool.nodes.len()).sum::<usize>())
    };
    let pools: BTreeSet<_> = group.targets.iter().map(|node| topology[*node].pool).collect();
    for pool in pools.into_iter().map(|id| &topology[id]) {
        for ports in group.forward.sockets().filter(|ports| !pool.groups.iter().any(|id| allows(*id, *ports)))
        {
            // A generated group gets the rule from the flow.
            let Some(first) = smallest(&pool.groups).map(|id| &topology[id]) else { continue };
            let help = match smallest(&balancer.groups) {
                Some(own) => format!(
                    "add `{{port: {ports}, from: {}}}` to `inbound` of `{}`",
                    topology[own].name, first.name
                ),
                None => format!(
                    "give `{}` a group under `groups`, and allow {ports} from that group in `{}`",
                    balancer.name, first.name
                ),
            };
            diagnostics.push(Diagnostic::error("aws-client-address", format!("`{}` does not allow {ports} from the group of `{}`", pool.name, balancer.name), group.span)
                .why("the packets keep the client's address, so a rule for the load balancer's subnets does not match them").help(help));
        }
    }
}

/// Reports clients that run on a target.
fn loopback(
    topology: &Topology,
    balancer: &LoadBalancer,
    group: &TargetGroup,
    diagnostics: &mut Vec<Diagnostic>,
) {
    let enters = |traffic: &&Traffic| match (&traffic.to, traffic.through) {
        (_, Some((id, port))) => topology[id].name == balancer.name && port == group.listen.port,
        (TrafficTarget::LoadBalancer(id), None) => {
            topology[*id].name == balancer.name
                && traffic.ports.is_none_or(|ports| group.listen.is_among(ports))
        }
        _ => false,
    };
    let services = topology.services.iter().map(|own| (&own.name, &own.placement, &own.traffic_to));
    let pools = topology.pools.iter().map(|own| (&own.name, &own.nodes, &own.traffic_to.value));
    for (name, nodes, traffic) in services.chain(pools) {
        if let Some(traffic) = traffic.iter().find(enters)
            && nodes.iter().any(|node| group.has(*node))
        {
            diagnostics.push(Diagnostic::error("aws-client-address", format!("`{name}` connects to `{}` from one of its targets", balancer.name), traffic.span)
                .also(group.span, "preserves the client's address")
                .why("a connection that returns to its own node has the same source and destination, and times out")
                .help("run the client on other nodes, or remove `preserve-client-address` from a TCP listener"));
        }
    }
}
