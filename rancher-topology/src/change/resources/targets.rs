//! The targets of load balancers between the apply and the update: the nodes still have their old services and firewalls.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use ipnet::Ipv4Net;
use itertools::Itertools as _;

use super::load_balancers::resource;
use super::{Cause, Comparison, Effect, Setting, kept};
use crate::change::ends;
use crate::document::Deploy;
use crate::flow::{FlowEndpoint, FlowGraph, services_on_port};
use crate::policy::{HostPolicy, SecurityPolicy, host_policies};
use crate::topology::{LoadBalancer, NodeId, TargetGroup, Topology};

impl Comparison<'_> {
    pub(super) fn targets(&mut self, policy: &SecurityPolicy) {
        let (old, new) = (self.old, self.new);
        let firewalls = host_policies(old, policy);
        for (was, is) in
            kept(&ends::load_balancers(old, new)).map(|(before, after)| (&old[before], &new[after]))
        {
            self.targets_of(was, is, &firewalls);
        }
        if *new.deploy == Deploy::SystemsManager {
            self.new_targets(&firewalls);
        }
    }

    fn targets_of(&mut self, was: &LoadBalancer, is: &LoadBalancer, firewalls: &[HostPolicy]) {
        let (old, new) = (self.old, self.new);
        let balancer = resource(was)(is.name.clone());
        let (mut is_blocked, mut subnets, mut unready) = (false, false, None);
        for listener in &is.listeners {
            let Some(before) = was.listeners.iter().find(|own| own.listen.port == listener.listen.port)
            else {
                continue;
            };
            is_blocked |= *listener.preserve_client_address && !*before.preserve_client_address;
            for group in &listener.target_groups {
                let serving = serving(old, group.forward.port);
                let ready: Vec<NodeId> = group
                    .targets
                    .iter()
                    .filter_map(|node| serving.get(&new[*node].address))
                    .copied()
                    .collect();
                for (node, subnet) in
                    ready.iter().flat_map(|node| is.subnets.iter().map(move |id| (node, id)))
                {
                    let (firewall, source) = (&firewalls[old[*node].pool.0], new[*subnet].cidr);
                    if !group.forward.sockets().all(|ports| firewall.allows(source, ports)) {
                        is_blocked = true;
                        subnets |= !was.subnets.iter().any(|id| old[*id].cidr == source);
                    }
                }
                // Another key means another target group, and replaced nodes are changed one by one. Both are effects already.
                let earlier =
                    before.target_groups.iter().find(|own| own.key() == group.key()).filter(|own| {
                        own.targets.iter().any(|node| serving.contains_key(&old[*node].address))
                            && names(old, own) != names(new, group)
                    });
                if let Some(earlier) = earlier.filter(|_| ready.is_empty()) {
                    unready =
                        Some(Cause::Changed(Setting::TargetGroup, names(old, earlier), names(new, group)));
                }
            }
        }
        self.add(&balancer, Effect::Endangered, unready);
        let moved = subnets.then(|| {
            let [before, after] = [(old, was), (new, is)]
                .map(|(topology, own)| own.subnets.iter().map(|id| topology[*id].name.as_str()).join(", "));
            Cause::Changed(Setting::Subnets, before, after)
        });
        let moved =
            moved.filter(|cause| !matches!(cause, Cause::Changed(_, before, after) if before == after));
        self.add(&balancer, Effect::Endangered, moved);
        self.found.blocked.extend(is_blocked.then(|| is.name.clone()));
    }

    /// A node that installs itself gets requests before the other nodes know its address.
    fn new_targets(&mut self, firewalls: &[HostPolicy]) {
        let (old, new) = (self.old, self.new);
        let known: BTreeSet<_> = old.nodes.iter().map(|node| node.address).collect();
        let targets = new.load_balancers.iter().flat_map(|balancer| &balancer.targets);
        let targets: Vec<_> =
            targets.map(|id| &new[*id]).filter(|node| !known.contains(&node.address)).collect();
        if targets.is_empty() {
            return;
        }
        for wire in FlowGraph::of(new).wires(new) {
            let servers = wire.to.iter().filter_map(|server| {
                let FlowEndpoint::Pool(id) = server else { return None };
                firewalls.get(old.pools.iter().position(|pool| pool.name == new[*id].name)?)
            });
            for firewall in servers {
                let clients = targets.iter().filter(|node| {
                    wire.from.contains(&FlowEndpoint::Pool(node.pool))
                        && !firewall.allows(Ipv4Net::from(node.address), wire.ports)
                });
                self.found.blocked.extend(clients.map(|node| node.name.clone()));
            }
        }
    }
}

/// Returns the nodes with a service on a port, by their addresses.
fn serving(topology: &Topology, port: u16) -> BTreeMap<Ipv4Addr, NodeId> {
    let nodes = services_on_port(topology, port).into_iter().flat_map(|id| &topology[id].placement);
    nodes.map(|node| (topology[*node].address, *node)).collect()
}

fn names(topology: &Topology, group: &TargetGroup) -> String {
    group.targets.iter().map(|node| topology[*node].name.as_str()).join(", ")
}
