//! SSH between the apply and the playbook, when the security groups are new and the host firewalls are still old.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use ipnet::IpNet;

use super::{Cause, Comparison, Effect, Resource, kept};
use crate::document::Deploy;
use crate::policy::{Endpoints, HostPolicy, SecurityPolicy, host_policies, reaches_systems_manager};
use crate::scalar::{PortNumber, Protocol};
use crate::topology::{NodeId, PoolId, Topology};

impl Comparison<'_> {
    /// Reports the kept nodes that can be updated now, and that the playbook cannot reach after the apply.
    pub(super) fn logins(&mut self, policies: &[SecurityPolicy; 2]) {
        let (old, new) = (self.old, self.new);
        if *new.deploy != Deploy::Ssh {
            return;
        }
        let (was, is) = (Logins::of(old, &policies[0]), Logins::of(new, &policies[1]));
        let earlier: BTreeMap<NodeId, NodeId> = kept(&self.machines())
            .filter(|(before, after)| self.replaces_node(*before, *after).is_none())
            .map(|(before, after)| (after, before))
            .collect();
        let blocked_before = was.blocked(|_| None);
        for node in is.blocked(|node| earlier.get(&node).map(|before| was.pool(old[*before].pool))) {
            if earlier.get(&node).is_some_and(|before| !blocked_before.contains(before)) {
                let cause = Cause::LockedOut(is.sources(new[node].pool).as_networks());
                self.add(&Resource::Node(new.node_name(node)), Effect::Endangered, Some(cause));
            }
        }
    }
}

/// The ways into the nodes of a pool.
struct Ways {
    /// The allowed sources of SSH. Nodes have only IPv4 addresses.
    ssh: Endpoints,
    has_sessions: bool,
}

struct Logins<'t> {
    topology: &'t Topology,
    pools: Vec<Ways>,
    network: Endpoints,
    nodes: Endpoints,
    bastion: Option<PoolId>,
}

impl<'t> Logins<'t> {
    fn of(topology: &'t Topology, policy: &SecurityPolicy) -> Self {
        let ways = |(pool, host): (PoolId, HostPolicy)| {
            let rules =
                host.rules.iter().filter(|rule| rule.traffic.admits(Protocol::Tcp, PortNumber::SSH.range()));
            let networks = rules.flat_map(|rule| &rule.peers.networks).filter(|net| net.addr().is_ipv4());
            Ways {
                ssh: Endpoints::networks(networks.copied()),
                has_sessions: reaches_systems_manager(topology, policy, pool),
            }
        };
        Self {
            topology,
            pools: topology.pool_ids().zip(host_policies(topology, policy)).map(ways).collect(),
            network: Endpoints::networks([IpNet::V4(topology.network.cidr)]),
            nodes: Endpoints::hosts(topology.nodes.iter().map(|node| node.address)),
            bastion: topology.bastion().filter(|_| *topology.deploy == Deploy::Ssh),
        }
    }

    fn pool(&self, pool: PoolId) -> &Ways {
        &self.pools[pool.position()]
    }

    /// Returns the address of the node through which the playbook reaches a pool.
    fn jump_host(&self, pool: PoolId) -> Option<Ipv4Addr> {
        let bastion = self.bastion.filter(|bastion| *bastion != pool)?;
        Some(self.topology[*self.topology[bastion].nodes.first()?].address)
    }

    /// Returns the allowed addresses that the playbook can come from.
    fn sources(&self, pool: PoolId) -> Endpoints {
        let allowed = &self.pool(pool).ssh;
        match self.jump_host(pool) {
            Some(address) => allowed.intersection(&Endpoints::hosts([address])),
            None if self.bastion.is_some() => allowed.difference(&self.network),
            None => allowed.clone(),
        }
    }

    /// Returns the nodes without a way in. `installed` gives the state of a node that has files of another topology.
    fn blocked<'w>(&self, installed: impl Fn(NodeId) -> Option<&'w Ways>) -> BTreeSet<NodeId> {
        let topology = self.topology;
        let mut blocked = BTreeMap::new();
        for node in topology.node_ids() {
            let pool = topology[node].pool;
            let groups = self.pool(pool);
            let host = installed(node).unwrap_or(groups);
            let passing = self.sources(pool).intersection(&host.ssh);
            let is_open = if self.bastion.is_some() {
                !passing.is_empty()
            } else {
                // Beside a rule for an office, a rule for the whole network is meant for the cluster itself.
                let has_office = [groups, host].iter().all(|ways| !ways.ssh.is_subset(&self.network));
                let cluster = if has_office { &self.network } else { &self.nodes };
                (groups.has_sessions && host.has_sessions) || !passing.is_subset(cluster)
            };
            if !is_open {
                blocked.insert(node, passing);
            }
        }
        // Without a bastion, administrators can jump through any node that they reach.
        loop {
            let closed = Endpoints::hosts(blocked.keys().map(|node| topology[*node].address));
            let (open, count) = (self.nodes.difference(&closed), blocked.len());
            blocked.retain(|_, passing| !passing.meets(&open));
            if blocked.len() == count {
                return blocked.into_keys().collect();
            }
        }
    }
}
