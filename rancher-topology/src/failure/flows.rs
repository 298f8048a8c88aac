//! Determines which flows survive a failure, and whether they still work between nodes.

use super::Simulation;
use super::wiring::Step;
use crate::document::Scope;
use crate::flow::{Flow, FlowEndpoint, Route};
use crate::topology::{NodeId, ServiceId};

/// The components that are still up.
pub(super) struct Live<'s> {
    pub(super) simulation: &'s Simulation<'s>,
    /// True for each node that is up.
    pub(super) up: &'s [bool],
    /// For each node, the failed zone of its NAT gateway.
    pub(super) nat_lost: &'s [Option<super::ZoneId>],
    /// For each service, the reason why it is down on every node, if it is.
    pub(super) closed: &'s [Option<Step>],
    pub(super) databases_lost: &'s [bool],
    pub(super) balancers_lost: &'s [bool],
    /// The number of healthy targets of each entry point.
    pub(super) answering: &'s [usize],
}

/// The surviving clients or servers of a flow.
enum Ends {
    /// The internet, a load balancer or a database.
    Beside,
    /// The node of each survivor, sorted. A node repeats if it has several.
    On(Vec<NodeId>),
}

/// The state of a flow.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Passage {
    /// No connection works.
    Shut,
    /// Only connections within a node work, because the tunnel or overlay between the nodes is down.
    WithinNodes,
    /// At least one connection works, and no failed tunnel or overlay confines the flow to single nodes.
    Open,
}

impl Live<'_> {
    pub(super) fn possible(&self, flow: &Flow) -> bool {
        self.passage(flow) != Passage::Shut
    }

    pub(super) fn passage(&self, flow: &Flow) -> Passage {
        let open = |is_open| if is_open { Passage::Open } else { Passage::Shut };
        let (Some(client), Some(server)) = (self.ends(flow.client), self.ends(flow.server)) else {
            return Passage::Shut;
        };
        match (client, server) {
            (_, _) if flow.route == Route::Nowhere => Passage::Shut,
            (Ends::On(clients), _) if self.lacks_nat(flow, &clients) => Passage::Shut,
            (Ends::Beside, Ends::Beside) => Passage::Open,
            (Ends::On(_), Ends::Beside) => open(flow.scope != Scope::OwnNode),
            (Ends::Beside, Ends::On(servers)) => match flow.client {
                FlowEndpoint::LoadBalancer(id) => {
                    let targets = &self.simulation.targets[id.position()];
                    open(servers.iter().any(|node| targets.contains(node) && flow.leads_to(*node)))
                }
                _ => match flow.route {
                    Route::Balanced { balancer, listen, forward } => {
                        open(self.enters(balancer.position(), (listen, forward)))
                    }
                    _ => open(flow.scope != Scope::OwnNode),
                },
            },
            (Ends::On(clients), Ends::On(servers)) => self.between(flow, &clients, &servers),
        }
    }

    /// Returns true if a flow goes to a public address, and all its clients have lost their NAT gateway.
    fn lacks_nat(&self, flow: &Flow, clients: &[NodeId]) -> bool {
        clients.iter().all(|node| self.nat_lost[node.position()].is_some())
            && flow.leaves_network(self.simulation.topology)
    }

    /// Returns the survivors of an endpoint, or `None` if there are none.
    fn ends(&self, party: FlowEndpoint) -> Option<Ends> {
        let topology = self.simulation.topology;
        let on = |nodes: &[NodeId]| {
            let mut up: Vec<NodeId> = nodes.iter().copied().filter(|node| self.up[node.position()]).collect();
            up.sort_unstable();
            (!up.is_empty()).then_some(Ends::On(up))
        };
        match party {
            FlowEndpoint::Internet | FlowEndpoint::External(_) => Some(Ends::Beside),
            FlowEndpoint::LoadBalancer(id) => (!self.balancers_lost[id.position()]).then_some(Ends::Beside),
            FlowEndpoint::Database(id) => (!self.databases_lost[id.position()]).then_some(Ends::Beside),
            FlowEndpoint::Pool(id) => on(&topology[id].nodes),
            FlowEndpoint::Service(id) if self.is_open(id) => on(&topology[id].placement),
            FlowEndpoint::Service(_) => None,
        }
    }

    /// Returns true if a service's containers run on every node of theirs that is up.
    fn is_open(&self, service: ServiceId) -> bool {
        self.closed[service.position()].is_none()
    }

    /// Returns the state of a flow between client nodes and server nodes.
    fn between(&self, flow: &Flow, clients: &[NodeId], servers: &[NodeId]) -> Passage {
        if let Route::Balanced { balancer, listen, forward } = flow.route {
            let enters = self.enters(balancer.position(), (listen, forward));
            return if enters { Passage::Open } else { Passage::Shut };
        }
        let own_party = flow.client == flow.server;
        let here = servers.iter().enumerate().any(|(position, server)| {
            // A service connects to itself within a node only if it has two containers there.
            let twice = servers.get(position + 1) == Some(server);
            flow.scope != Scope::OtherNodes && clients.binary_search(server).is_ok() && (!own_party || twice)
        });
        let mut from = clients.to_vec();
        from.dedup();
        let leaving: Vec<NodeId> =
            from.iter().copied().filter(|node| self.passes_overlay(flow, *node)).collect();
        let may_cross = flow.scope != Scope::OwnNode && flow.route != Route::Loopback;
        let other = |from: &[NodeId], server: &NodeId| from.iter().take(2).any(|client| client != server);
        let mut apart = servers.iter().filter(|server| may_cross && other(&from, server)).peekable();
        let is_apart = apart.peek().is_some();
        let across = apart.any(|server| {
            other(&leaving, server)
                && self.passes_overlay(flow, *server)
                && self.passes_tunnels(flow, *server)
        });
        match (across, here) {
            (false, false) => Passage::Shut,
            (false, true) if is_apart => Passage::WithinNodes,
            _ => Passage::Open,
        }
    }

    /// Returns true unless the flow uses an overlay that is down on `node`.
    fn passes_overlay(&self, flow: &Flow, node: NodeId) -> bool {
        let topology = self.simulation.topology;
        let Route::Overlay(overlay) = flow.route else { return true };
        let carriers = &topology[overlay].carried_by;
        let carries = |id: &ServiceId| self.is_open(*id) && topology.instance_on(*id, node).is_some();
        carriers.is_empty() || carriers.iter().any(carries)
    }

    /// Returns true unless the flow uses tunnels to `server` that are down. One service runs both ends of these
    /// tunnels.
    fn passes_tunnels(&self, flow: &Flow, server: NodeId) -> bool {
        let topology = self.simulation.topology;
        let Route::Tunnels(mesh) = flow.route else { return true };
        let tunnel = topology[mesh].services.get(topology[server].index - 1);
        tunnel.is_some_and(|id| self.is_open(*id))
    }

    fn enters(&self, balancer: usize, ports: (u16, u16)) -> bool {
        self.simulation.entries.iter().zip(self.answering).any(|(entry, answering)| {
            entry.balancer.position() == balancer && (entry.listen, entry.forward) == ports && *answering > 0
        })
    }
}
