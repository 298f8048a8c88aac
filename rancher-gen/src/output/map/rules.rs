//! The inbound rules in front of a row's listeners.

use std::collections::BTreeSet;

use ipnet::IpNet;
use rancher_topology::Topology;
use rancher_topology::flow::FlowEndpoint;
use rancher_topology::policy::{EffectiveRule, GroupRef, Member, RulePeer};
use rancher_topology::scalar::{PortRange, Ports, Protocol, Traffic};
use rancher_topology::topology::{NodeId, ServiceNetwork};

use super::rows::Subject;
use crate::answers::Analysis;

/// A rule, and the listeners' ports that it opens.
pub(super) struct Opening<'t> {
    pub(super) group: GroupRef,
    pub(super) rule: &'t EffectiveRule,
    pub(super) ports: Vec<Ports>,
}

pub(super) fn openings<'t>(analysis: &Analysis<'t>, subject: Subject) -> Vec<Opening<'t>> {
    let (policy, sockets) = (analysis.policy, sockets(analysis, subject));
    let members = members(analysis.topology, subject);
    let groups: BTreeSet<GroupRef> =
        members.into_iter().flat_map(|one| policy.groups_of(one)).copied().collect();
    let rules =
        groups.into_iter().flat_map(|group| policy[group].inbound.iter().map(move |rule| (group, rule)));
    let opening = |(group, rule): (GroupRef, &'t EffectiveRule)| {
        let open = sockets.iter().filter(|(outer, _)| rule.traffic.admits(outer.protocol, outer.range));
        let ports: Vec<Ports> =
            open.filter_map(|(outer, inner)| behind(rule.traffic, *outer, *inner)).collect();
        (!ports.is_empty()).then_some(Opening { group, rule, ports })
    };
    // A virtual address is an IPv4 address.
    let is_v4_only =
        matches!(subject, Subject::Balancer(id) if analysis.topology[id].virtual_address().is_some());
    rules
        .filter(|(_, rule)| !(is_v4_only && matches!(rule.peer, RulePeer::Network(IpNet::V6(_)))))
        .filter_map(opening)
        .collect()
}

/// Maps the ports of `outer` that a rule allows to the listener's ports.
fn behind(allowed: Traffic, outer: Ports, inner: Ports) -> Option<Ports> {
    let Traffic::Ports(allowed) = allowed else { return Some(inner) };
    let shifted = |port: u16| {
        inner.range.first() + (port.clamp(outer.range.first(), outer.range.last()) - outer.range.first())
    };
    Some(Ports {
        range: PortRange::new(shifted(allowed.range.first()), shifted(allowed.range.last())).ok()?,
        ..inner
    })
}

/// Returns the holders of the security groups in front of a row.
fn members(topology: &Topology, subject: Subject) -> BTreeSet<Member> {
    let pools = |nodes: &[NodeId]| nodes.iter().map(|node| Member::Pool(topology[*node].pool)).collect();
    match subject {
        Subject::Balancer(id) => [Member::LoadBalancer(id)].into(),
        Subject::Database(id) => [Member::Database(id)].into(),
        Subject::Pool(id) => [Member::Pool(id)].into(),
        Subject::Mesh(id) => [Member::Pool(topology[id].pool)].into(),
        Subject::Service(id) => pools(&topology[id].placement),
        _ => BTreeSet::new(),
    }
}

/// Returns the ports that packets from other machines arrive at, each with the listener's port behind it.
fn sockets(analysis: &Analysis<'_>, subject: Subject) -> Vec<(Ports, Ports)> {
    let topology = analysis.topology;
    let direct: BTreeSet<Ports> = match subject {
        Subject::Balancer(id) => topology[id].listeners.iter().flat_map(|own| own.listen.sockets()).collect(),
        Subject::Database(id) => tcp(topology[id].port).into_iter().collect(),
        Subject::Mesh(id) => tcp(topology[id].published).into_iter().collect(),
        Subject::Pool(id) => analysis
            .flows
            .to(FlowEndpoint::Pool(id))
            .map(|flow| flow.ports)
            .chain([topology[id].ssh()])
            .collect(),
        Subject::Service(id) => {
            let (listen, owner) = (&topology[id].listen, &topology[topology.namespace_service(id)]);
            if owner.network != ServiceNetwork::Host {
                let published =
                    owner.publish.iter().filter(|own| !own.address.is_some_and(|own| own.is_loopback()));
                let pairs = published.map(|own| {
                    let ports = |range| Ports { protocol: own.protocol, range };
                    (ports(own.host), ports(own.container))
                });
                let is_served = |inner: Ports| {
                    listen.iter().any(|own| own.protocol == inner.protocol && own.range.overlaps(inner.range))
                };
                return pairs.filter(|(_, inner)| is_served(*inner)).collect();
            }
            listen.iter().copied().collect()
        }
        _ => BTreeSet::new(),
    };
    direct.into_iter().map(|ports| (ports, ports)).collect()
}

fn tcp(port: u16) -> Option<Ports> {
    Some(Ports { protocol: Protocol::Tcp, range: PortRange::single(port).ok()? })
}
