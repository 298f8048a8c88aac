//! The consequences of turning the mesh on or off, or of moving it: machines stay, and get other addresses.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::Topology;
use rancher_topology::document::{Quorum, Scope};
use rancher_topology::failure::Thing;
use rancher_topology::flow::{FlowEndpoint, FlowGraph, Route};
use rancher_topology::rollout::{Interruption, Reason};
use rancher_topology::topology::NodeId;

/// The difference between the meshes of two topologies.
pub(super) struct MeshChange<'a> {
    old: &'a Topology,
    new: &'a Topology,
    /// The old nodes whose machines get another address.
    readdressed: BTreeSet<NodeId>,
    /// The names of the services and load balancers whose connections to other nodes break.
    pub(super) cut_clients: BTreeSet<String>,
}

impl<'a> MeshChange<'a> {
    pub(super) fn between(old: &'a Topology, new: &'a Topology) -> Self {
        let addresses: BTreeMap<_, _> =
            new.nodes.iter().map(|node| (node.machine_address, node.address)).collect();
        let changes = |node: &NodeId| {
            addresses.get(&old[*node].machine_address).is_some_and(|address| *address != old[*node].address)
        };
        let readdressed = old.node_ids().filter(changes).collect();
        let change = Self { old, new, readdressed, cut_clients: BTreeSet::new() };
        Self { cut_clients: change.find_cut_clients(), ..change }
    }

    /// Returns the names of the quorums that stay, and whose voters know each other by an address that ends.
    pub(super) fn broken_quorums(&self) -> Vec<&'a str> {
        let mut names = Vec::new();
        for id in self.old.service_ids() {
            let service = &self.old[id];
            let is_cluster = service.placement.len() > 1 || self.old.is_of_kubernetes(id);
            let moves = service.placement.iter().any(|node| self.readdressed.contains(node));
            let stays = self.new.services.iter().any(|new| new.name == service.name);
            if *service.quorum == Quorum::Majority && is_cluster && moves && stays {
                names.push(service.name.as_str());
            }
        }
        names
    }

    /// True if the range changes, or the outer address or port of a machine that stays.
    fn restarts_tunnels(&self) -> bool {
        let Self { old, new, .. } = *self;
        let (Some(before), Some(after)) = (&old.wireguard, &new.wireguard) else { return false };
        let endpoints: BTreeMap<_, _> =
            new.node_ids().map(|node| (new[node].machine_address, after.endpoint(node))).collect();
        let moves = |node: NodeId| {
            endpoints
                .get(&old[node].machine_address)
                .is_some_and(|endpoint| *endpoint != before.endpoint(node))
        };
        *before.cidr != *after.cidr || old.node_ids().any(moves)
    }

    fn find_cut_clients(&self) -> BTreeSet<String> {
        let old = self.old;
        let restarts_tunnels = self.restarts_tunnels();
        let mut clients = BTreeSet::new();
        if self.readdressed.is_empty() && !restarts_tunnels {
            return clients;
        }
        for flow in FlowGraph::of(old).flows() {
            let (from, to) = (self.nodes_of(flow.client), self.nodes_of(flow.server));
            let crosses = flow.scope != Scope::OwnNode
                && !matches!(flow.route, Route::Bridge | Route::Loopback)
                && from.iter().any(|client| to.iter().any(|server| server != client));
            let is_hit =
                restarts_tunnels || from.iter().chain(to).any(|node| self.readdressed.contains(node));
            if crosses && is_hit && !matches!(flow.client, FlowEndpoint::Pool(_)) {
                clients.insert(flow.client.name(old).to_owned());
            }
        }
        clients
    }

    /// The model takes the new addresses for servers that move, and would give the cut clients a remedy for that.
    pub(super) fn drop_explained(&self, interruptions: &mut Vec<Interruption>) {
        interruptions.retain(|interruption| match (interruption.thing, &interruption.reason) {
            (Thing::Service(client), Reason::StaleMembers { .. } | Reason::Blocked(_)) => {
                !self.cut_clients.contains(self.new[client].name.as_str())
            }
            _ => true,
        });
    }

    fn nodes_of(&self, endpoint: FlowEndpoint) -> &'a [NodeId] {
        match endpoint {
            FlowEndpoint::Pool(id) => &self.old[id].nodes,
            FlowEndpoint::Service(id) => &self.old[id].placement,
            FlowEndpoint::LoadBalancer(id) => {
                self.old[id].haproxy.as_ref().map_or(&[], |haproxy| &haproxy.nodes)
            }
            FlowEndpoint::Internet | FlowEndpoint::External(_) | FlowEndpoint::Database(_) => &[],
        }
    }
}
