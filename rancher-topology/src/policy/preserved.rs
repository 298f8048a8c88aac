//! The rules that only a host firewall needs: for clients whose address a network load balancer preserves.
//!
//! A security group recognises these packets by the load balancer's group. The node sees only the client's address.
//! So security groups can treat the load balancer as the sender: `aws-client-address` requires a rule for its group.
//! Source: User Guide for Network Load Balancers, "Update the security groups for your Network Load Balancer".

use ipnet::IpNet;

use super::groups::{EffectiveRule, Member, RulePeer, SecurityPolicy};
use crate::scalar::{Ports, Traffic};
use crate::topology::{PoolId, Topology};

/// Returns the load balancers' inbound rules for such listeners, moved to the target ports on a pool.
pub(super) fn client_rules(topology: &Topology, policy: &SecurityPolicy, pool: PoolId) -> Vec<EffectiveRule> {
    let mut all: Vec<EffectiveRule> = Vec::new();
    for id in topology.load_balancer_ids() {
        let rules =
            policy.groups_of(Member::LoadBalancer(id)).iter().flat_map(|group| &policy[*group].inbound);
        // The load balancer has no IPv6 address.
        let rules = rules.filter(|rule| !matches!(rule.peer, RulePeer::Network(IpNet::V6(_))));
        let listeners = topology[id].listeners.iter().filter(|own| *own.preserve_client_address);
        let groups = listeners
            .flat_map(|own| &own.target_groups)
            .filter(|own| topology[pool].nodes.iter().any(|node| own.has(*node)));
        for (Ports { protocol, range }, forward) in
            groups.flat_map(|own| own.listen.sockets().zip(own.forward.sockets()))
        {
            let traffic = Traffic::Ports(forward);
            for rule in rules.clone().filter(|rule| rule.traffic.admits(protocol, range)) {
                if !all.iter().any(|known| (known.traffic, known.peer) == (traffic, rule.peer)) {
                    let purpose = format!("clients of {}", topology[id].name).parse().ok();
                    all.push(EffectiveRule { traffic, purpose, ..rule.clone() });
                }
            }
        }
    }
    all
}
