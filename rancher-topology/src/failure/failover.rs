//! Components that survive a failure because a standby takes over.

use std::collections::BTreeSet;

use super::{Failure, Outcome, Simulation, Thing};
use crate::collections::CollectBTree as _;
use crate::document::Scheme;
use crate::topology::{DatabaseId, LoadBalancerId, NodeId, ServiceKind};

impl Simulation<'_> {
    /// Returns the surviving load balancers without a virtual address that have lost nodes. Each has the number of these
    /// nodes, and of all that clients use.
    ///
    /// Nothing fails over: DNS goes on sending clients to them.
    #[must_use]
    pub fn dead_proxies(&self, outcome: &Outcome) -> Vec<(LoadBalancerId, [usize; 2])> {
        let (topology, is_lost) = (self.topology, |thing: Thing| outcome.losses.contains_key(&thing));
        let balancers = topology.haproxies().filter(|(id, _)| !is_lost(Thing::LoadBalancer(*id)));
        let counts = balancers.map(|(id, own)| {
            let (mut nodes, is_public) =
                (topology[id].listening_nodes().to_vec(), |node: &NodeId| !topology[*node].public.is_empty());
            if *topology[id].scheme == Scheme::InternetFacing
                && own.trusted_proxies.is_empty()
                && nodes.iter().any(is_public)
            {
                nodes.retain(is_public);
            }
            (id, [nodes.iter().filter(|node| is_lost(Thing::Node(**node))).count(), nodes.len()])
        });
        counts.filter(|(_, [dead, _])| *dead > 0).collect()
    }

    /// Returns the surviving services, load balancers and databases that may have lost their active member.
    ///
    /// Their clients are interrupted until a standby takes over. The topology does not say which member is active.
    #[must_use]
    pub fn failovers(&self, outcome: &Outcome) -> Vec<Thing> {
        let topology = self.topology;
        let is_lost = |thing: Thing| outcome.losses.contains_key(&thing);
        let loses_node = |nodes: &[NodeId]| nodes.iter().any(|node| is_lost(Thing::Node(*node)));
        let loses_primary = |id: &DatabaseId| {
            let places = &self.databases[id.position()];
            outcome
                .failures
                .iter()
                .any(|one| matches!(one, Failure::Zone(zone) if places.may_have_primary(*zone)))
        };
        let nodes = outcome
            .losses
            .keys()
            .filter_map(|thing| if let Thing::Node(id) = thing { Some(*id) } else { None });
        let services = nodes.flat_map(|node| topology.instances_on(node)).map(|id| topology[*id].service);
        let services: BTreeSet<_> = services
            .filter(|id| topology[*id].kind == ServiceKind::Declared && *topology[*id].active_passive)
            .collect_btree();
        let balancers = topology.virtual_balancers().filter(|(_, own)| loses_node(&own.nodes));
        services
            .into_iter()
            .map(Thing::Service)
            .chain(balancers.map(|(id, _)| Thing::LoadBalancer(id)))
            .chain(topology.database_ids().filter(loses_primary).map(Thing::Database))
            .filter(|thing| !is_lost(*thing))
            .collect()
    }
}
