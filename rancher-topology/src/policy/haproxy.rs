//! The addresses and the derived rules of load balancers that run on nodes.

use std::collections::BTreeSet;

use ipnet::Ipv4Net;

use super::{EffectiveRule, Endpoints, Member, RulePeer, SecurityPolicy, Side, Unfixed};
use crate::flow::FlowEndpoint;
use crate::scalar::Traffic;
use crate::topology::{LoadBalancerId, Origin, ServiceKind, Topology};

/// Returns a load balancer's addresses inside the network. On nodes, it receives at its virtual address and sends from
/// the addresses of the nodes.
pub(crate) fn balancer_endpoints(topology: &Topology, id: LoadBalancerId, side: Side) -> Endpoints {
    match (&topology[id].haproxy, side) {
        (None, _) => Endpoints::unfixed(Unfixed::Inside(Member::LoadBalancer(id))),
        (Some(own), Side::Destination) if own.virtual_address().is_some() => Endpoints::hosts([own.address]),
        (Some(own), _) => Endpoints::hosts(own.nodes.iter().map(|node| topology[*node].address)),
    }
}

impl SecurityPolicy {
    /// Allows VRRP between the nodes of a load balancer in groups whose rules the file sets. Other groups get the rule
    /// from the flow.
    pub(super) fn allow_vrrp(&mut self, topology: &Topology) {
        for service in topology.services.iter().filter(|service| service.kind == ServiceKind::Balancer) {
            let nodes = || service.placement.iter().map(|node| &topology[*node]);
            let rules = service.peer_protocols.iter().flat_map(|number| {
                nodes().map(|node| EffectiveRule {
                    traffic: Traffic::Protocol(*number),
                    peer: RulePeer::Network(Ipv4Net::from(node.address).into()),
                    purpose: service.name.parse().ok(),
                    optional: false,
                    origin: Origin::Assumed("the nodes of a load balancer elect the holder of its address"),
                    place: None,
                })
            });
            let groups: BTreeSet<_> =
                nodes().filter_map(|node| self.group_of(FlowEndpoint::Pool(node.pool))).collect();
            for group in groups {
                let Some(stated) = topology.groups.get(group.0) else { continue };
                self.groups[group.0].inbound.extend(rules.clone());
                if stated.outbound.is_some() {
                    self.groups[group.0].outbound.extend(rules.clone());
                }
            }
        }
    }
}
