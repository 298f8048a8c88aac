//! Components that survive a failure because a standby takes over.

use std::collections::BTreeSet;

use super::requirements::ProxyChoice;
use super::{Failure, Outcome, Simulation, Thing};
use crate::document::{ReplicationMode, Scheme};
use crate::flow::{Flow, FlowEndpoint, FlowGraph, Route};
use crate::topology::{DatabaseId, LoadBalancerId, NodeId, ServiceKind, Topology};

/// Returns whether a load balancer has clients that get their proxy from DNS, or in a way that the topology does not show.
pub(super) fn has_visitors(topology: &Topology, graph: &FlowGraph, balancer: LoadBalancerId) -> bool {
    let has_fixed_proxy = |flow: &Flow| match flow.client {
        FlowEndpoint::Service(client) => ProxyChoice::of(topology, client, balancer).is_some(),
        _ => false,
    };
    let passes =
        |flow: &Flow| matches!(flow.route, Route::Balanced { balancer: passed, .. } if passed == balancer);
    let mut flows = graph.to(FlowEndpoint::LoadBalancer(balancer)).peekable();
    flows.peek().is_none() || !flows.all(has_fixed_proxy) || graph.flows().any(passes)
}

impl Simulation<'_> {
    /// Returns the surviving load balancers without a virtual address that have lost nodes. Each has the number of these
    /// nodes, and of all that clients use.
    ///
    /// Nothing fails over: DNS goes on sending clients to them. A load balancer is left out if only containers use it.
    #[must_use]
    pub fn dead_proxies(&self, outcome: &Outcome) -> Vec<(LoadBalancerId, [usize; 2])> {
        let is_lost = |thing: Thing| outcome.losses.contains_key(&thing);
        let mut all = Vec::new();
        for (id, haproxy) in self.topology.haproxies() {
            if haproxy.virtual_address().is_some()
                || !self.has_visitors[id.position()]
                || is_lost(Thing::LoadBalancer(id))
            {
                continue;
            }
            let nodes = self.visited_nodes(id);
            let dead = nodes.iter().filter(|node| is_lost(Thing::Node(**node))).count();
            if dead > 0 {
                all.push((id, [dead, nodes.len()]));
            }
        }
        all
    }

    /// Returns the nodes of a load balancer at which visitors arrive.
    #[must_use]
    pub fn visited_nodes(&self, balancer: LoadBalancerId) -> Vec<NodeId> {
        let topology = self.topology;
        let Some(haproxy) = &topology[balancer].haproxy else { return Vec::new() };
        let mut nodes = haproxy.nodes.clone();
        let is_public = |node: &NodeId| !topology[*node].public.is_empty();
        if *topology[balancer].scheme == Scheme::InternetFacing
            && haproxy.virtual_address().is_none()
            && haproxy.trusted_proxies.is_empty()
            && nodes.iter().any(is_public)
        {
            nodes.retain(is_public);
        }
        nodes
    }

    /// Returns the surviving services, load balancers and databases that may have lost their active member, or its link
    /// to a synchronous replica.
    ///
    /// Their clients are interrupted until a standby takes over. The topology does not say which member is active.
    #[must_use]
    pub fn failovers(&self, outcome: &Outcome) -> Vec<Thing> {
        let topology = self.topology;
        let is_lost = |thing: Thing| outcome.losses.contains_key(&thing);
        let loses_node = |nodes: &[NodeId]| nodes.iter().any(|node| is_lost(Thing::Node(*node)));
        let instances = outcome.nodes_down().flat_map(|node| topology.instances_on(node));
        let cut_off = outcome.stranded.iter().filter(|stranded| {
            stranded.certain || self.wiring.services[stranded.service.position()].arbiter.is_some()
        });
        // Commits wait until the leader has given up a replica that it no longer reaches.
        let waiting = outcome.split.separated.iter().copied().filter(|id| {
            let mode = self.replication[id.position()].map(|row| row.mode);
            matches!(mode, Some(ReplicationMode::Synchronous | ReplicationMode::Strict))
        });
        let services: BTreeSet<_> = instances
            .map(|id| topology[*id].service)
            .chain(cut_off.map(|stranded| stranded.service))
            .chain(waiting)
            .filter(|id| topology[*id].kind == ServiceKind::Declared && *topology[*id].active_passive)
            .collect();
        let balancers = topology.virtual_balancers().filter(|(_, own)| loses_node(&own.nodes));
        services
            .into_iter()
            .map(Thing::Service)
            .chain(balancers.map(|(id, _)| Thing::LoadBalancer(id)))
            .filter(|thing| !is_lost(*thing))
            .chain(self.database_failovers(outcome).into_iter().map(Thing::Database))
            .collect()
    }

    /// Returns the surviving databases whose primary may have been in a failed zone.
    pub(super) fn database_failovers(&self, outcome: &Outcome) -> Vec<DatabaseId> {
        let loses_primary = |id: &DatabaseId| {
            let places = &self.databases[id.position()];
            outcome
                .failures
                .iter()
                .any(|one| matches!(one, Failure::Zone(zone) if places.may_have_primary(*zone)))
        };
        let survives = |id: &DatabaseId| !outcome.losses.contains_key(&Thing::Database(*id));
        self.topology.database_ids().filter(loses_primary).filter(survives).collect()
    }
}
