//! The addresses from which a trial's clients come, and at which they find the nodes. It starts nothing.

use std::net::{IpAddr, Ipv4Addr};

use ipnet::{IpNet, Ipv4Net};
use rancher_topology::Topology;
use rancher_topology::flow::FlowGraph;
use rancher_topology::policy::{RulePeer, SecurityPolicy, Verdict};
use rancher_topology::reach::{Reach, Via};
use rancher_topology::scalar::{PortRange, Ports, Protocol};
use rancher_topology::topology::{Endpoint, NodeId};

/// A client on the internet that no topology knows. `templates/trial/internet` has the same address.
pub(super) const STRANGER: Ipv4Addr = Ipv4Addr::new(198, 18, 0, 2);

pub(super) struct Clients<'t> {
    topology: &'t Topology,
    flows: FlowGraph,
    policy: SecurityPolicy,
}

impl<'t> Clients<'t> {
    pub(super) fn of(topology: &'t Topology) -> Self {
        let flows = FlowGraph::of(topology);
        let policy = SecurityPolicy::of(topology, &flows);
        Self { topology, flows, policy }
    }

    /// Returns an address that the file lets connect to a port: the stranger's, or else one from the rules.
    pub(super) fn allowed_at(&self, server: Endpoint, port: u16) -> Ipv4Addr {
        let of_rules = self.policy.rules().filter_map(|(_, rule)| match rule.peer {
            RulePeer::Network(range) => self.free_address(range),
            RulePeer::Group(_) => None,
        });
        let mut candidates = [STRANGER].into_iter().chain(of_rules);
        let allowed = candidates
            .find(|client| self.open_ports(*client, server).iter().any(|range| range.contains(port)));
        allowed.unwrap_or(STRANGER)
    }

    /// Returns an address of a range that no node and no load balancer has.
    pub(super) fn free_address(&self, range: IpNet) -> Option<Ipv4Addr> {
        let IpNet::V4(range) = range else { return None };
        if range.contains(&STRANGER) {
            return Some(STRANGER);
        }
        // Nodes usually count upwards, so the last address stays free when the cluster grows.
        range.hosts().rev().find(|address| !is_in_cluster(self.topology, *address))
    }

    /// Returns the TCP ports at the server's own address that the file lets a client reach.
    pub(super) fn open_ports(&self, client: Ipv4Addr, server: Endpoint) -> Vec<PortRange> {
        let all_ports =
            PortRange::new(1, u16::MAX).ok().map(|range| Ports { protocol: Protocol::Tcp, range });
        let client = Endpoint::Network(Ipv4Net::from(client).into());
        let answer = Reach::of(self.topology, &self.flows, &self.policy).ask(&[client], &[server], all_ports);
        let mut open = Vec::new();
        for alike in answer.alike {
            for way in alike.ways.iter().filter(|way| way.verdict == Verdict::Yes) {
                match way.via {
                    Via::Published(range) => open.push(range),
                    Via::Direct => open.extend(alike.ports.map(|ports| ports.range)),
                    _ => {}
                }
            }
        }
        open.sort_unstable_by_key(|range| range.first());
        open.dedup();
        open
    }
}

/// Returns the address at which clients outside the network find a node.
pub(super) fn outer_address(topology: &Topology, node: NodeId) -> Ipv4Addr {
    match topology[node].public.first() {
        Some(IpAddr::V4(address)) => *address,
        _ => topology[node].machine_address,
    }
}

pub(super) fn is_in_cluster(topology: &Topology, address: Ipv4Addr) -> bool {
    topology.nodes.iter().any(|node| {
        [node.address, node.machine_address].contains(&address) || node.public.contains(&address.into())
    }) || topology.haproxies().any(|(_, proxy)| proxy.virtual_address() == Some(address))
}
