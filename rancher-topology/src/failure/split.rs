//! Computes the outcome of a partition from the two passes of `sides`.

use std::collections::{BTreeMap, BTreeSet};

use super::outcome::{Outcome, Stranded};
use super::partition::{FailingProxy, Partition, Segments, Split};
use super::requirements::ProxyChoice;
use super::sides::{Layout, Sides};
use super::wiring::Proxy;
use super::{Failure, Simulation, Thing};
use crate::document::{Quorum, Scope};
use crate::flow::{Flow, FlowEndpoint, Route};
use crate::topology::{NodeId, ServiceId, ServiceKind};

/// The two passes over one layout.
struct Passes<'s> {
    simulation: &'s Simulation<'s>,
    layout: &'s Layout<'s>,
    up: &'s [bool],
    worst: &'s Sides<'s>,
    best: &'s Sides<'s>,
}

/// The clients or servers of a flow: their nodes in each segment. A resource of the provider has no nodes.
type Ends = BTreeMap<usize, Vec<NodeId>>;

impl Simulation<'_> {
    /// Simulates simultaneous failures and network partitions.
    ///
    /// A result that depends on which member leads is not `certain`. With several such services, a loss can be reported
    /// as possible although no choice of leaders causes it. A component that is reported to work does so with every choice.
    #[must_use]
    pub fn partitioned(&self, failures: &[Failure], partitions: &[Partition]) -> Outcome {
        if partitions.is_empty() {
            return self.outcome(failures);
        }
        let mut partitions: Vec<Partition> = partitions.iter().map(Partition::sorted).collect();
        partitions.sort_unstable();
        partitions.dedup();
        let failed = self.failed(failures);
        let [worst_before, best_before] = [true, false].map(|is_worst| self.scenario(&failed, is_worst));
        let failed_zones = self.zone_ids().filter(|zone| failed.has(Failure::Zone(*zone))).collect();
        let layout = Layout::new(self, Segments::of(self, &partitions), &failed.up, failed_zones);
        let best = Sides::settle(&layout, &best_before, None);
        let worst = Sides::settle(&layout, &worst_before, Some(&best));
        let passes = Passes { simulation: self, layout: &layout, up: &failed.up, worst: &worst, best: &best };

        let scenarios = [worst.scenario(), best.scenario()];
        let mut cut_flows = Vec::new();
        let mut outcome = self.outcome_of(&failed, &scenarios[0], &scenarios[1], |flow| {
            let (has_working, has_cut) = passes.connections(flow);
            if has_working && has_cut {
                cut_flows.push(flow.clone());
            }
            has_working || !has_cut
        });
        outcome.stranded = passes.stranded(&scenarios);
        outcome.split =
            Split { partitions, cut_flows, failing_proxies: passes.failing_proxies(), ..Split::default() };
        passes.describe_services(&mut outcome.split);
        outcome
    }
}

impl Passes<'_> {
    /// Returns the instances that cannot work, of the services that are not certainly lost.
    fn stranded(&self, [worst, best]: &[super::scenario::Scenario; 2]) -> Vec<Stranded> {
        let mut all = Vec::new();
        for id in self.simulation.topology.service_ids() {
            let service = id.position();
            // Proxies do not depend on each other. `failing_proxies` lists the proxies that cannot serve.
            let is_proxy = self.simulation.topology[id].kind == ServiceKind::Balancer;
            if is_proxy || self.simulation.topology[id].is_job() || self.best.settled.lost[service].is_some()
            {
                continue;
            }
            for position in self.layout.cells_of(service) {
                let (scenario, step, certain) =
                    match (self.best.obstacle(position), self.worst.obstacle(position)) {
                        (Some(step), _) => (best, step, true),
                        // The loss of the whole service is reported already.
                        (None, Some(step)) if worst.settled.lost[service].is_none() => (worst, step, false),
                        (None, _) => continue,
                    };
                let cell = &self.layout.cells[position];
                let part = &self.simulation.wiring.parts[cell.part];
                let stranded = Stranded {
                    service: id,
                    nodes: cell.nodes.clone(),
                    cause: self.simulation.cause(scenario, self.up, id, step),
                    certain,
                    gets_requests: self
                        .simulation
                        .gets_requests(part, |client| self.reaches(client, cell.segment)),
                };
                stranded.add_to(&mut all);
            }
        }
        all
    }

    /// Returns whether a proxy, or an instance that may work, has a link to a segment.
    fn reaches(&self, client: FlowEndpoint, segment: usize) -> bool {
        let is_linked = |from: usize| self.layout.segments.are_linked(from, segment);
        match client {
            FlowEndpoint::LoadBalancer(id) => {
                self.layout.proxies[id.position()].iter().copied().any(is_linked)
            }
            FlowEndpoint::Service(id) => {
                let mut cells = self.layout.cells_of(id.position());
                cells.any(|cell| {
                    is_linked(self.layout.cells[cell].segment) && self.best.obstacle(cell).is_none()
                })
            }
            _ => false,
        }
    }

    fn failing_proxies(&self) -> Vec<FailingProxy> {
        let mut all = Vec::new();
        for (id, entry) in self.simulation.entry_ids().zip(&self.simulation.entries) {
            let Some(haproxy) = &self.simulation.topology[entry.balancer].haproxy else { continue };
            let has_address = haproxy.virtual_address().is_some();
            if self.best.serving[id.0].is_empty() || !self.simulation.has_visitors[entry.balancer.position()]
            {
                continue;
            }
            let (mut surely_failing, mut maybe_failing) = (Vec::new(), Vec::new());
            for node in self.simulation.visited_nodes(entry.balancer) {
                let segment = self.layout.segments.of_node(node);
                if !self.up[node.position()] || self.worst.serving[id.0].contains(&segment) {
                    continue;
                }
                if !self.best.serving[id.0].contains(&segment) && !has_address {
                    surely_failing.push(node);
                } else if !self.worst.serving[id.0].is_empty() {
                    maybe_failing.push(node);
                }
            }
            for (nodes, certain) in [(surely_failing, true), (maybe_failing, false)] {
                if !nodes.is_empty() {
                    all.push(FailingProxy { entry: id, nodes, certain });
                }
            }
        }
        all
    }

    /// Adds the separated services, the sides of their quorums, and the risks of a split brain.
    fn describe_services(&self, split: &mut Split) {
        let (topology, segments) = (self.simulation.topology, &self.layout.segments);
        let is_quorum = |service: usize| *topology[ServiceId(service)].quorum == Quorum::Majority;
        for id in topology.service_ids().filter(|id| topology[*id].kind == ServiceKind::Declared) {
            let cells = || self.layout.cells_of(id.position()).map(|cell| &self.layout.cells[cell]);
            let are_separated = |services: &mut dyn Iterator<Item = ServiceId>| {
                let cells = services.flat_map(|service| self.layout.cells_of(service.position()));
                let occupied: BTreeSet<usize> = cells.map(|cell| self.layout.cells[cell].segment).collect();
                segments.are_separated(&Vec::from_iter(occupied))
            };
            if are_separated(&mut topology.replica_services(id)) {
                split.separated.insert(id);
            }
            if !are_separated(&mut std::iter::once(id)) {
                continue;
            }
            let (needs, leaders) =
                (&self.simulation.wiring.services[id.position()], &self.best.leaders[id.position()]);
            if is_quorum(id.position()) {
                let leading = cells().filter(|cell| leaders.contains(&cell.segment));
                let mut nodes: Vec<NodeId> = leading.flat_map(|cell| cell.nodes.clone()).collect();
                nodes.sort_unstable();
                nodes.dedup();
                split.quorums.push((id, nodes));
                continue;
            }
            // An arbiter promotes a standby, but cannot stop the member that it does not reach.
            let steps_down =
                needs.arbiter.is_none() && needs.services.iter().any(|(server, _)| is_quorum(*server));
            if needs.is_active_passive
                && !steps_down
                && (needs.arbiter.is_some() || segments.are_separated(leaders))
            {
                split.split_brains.push(Thing::Service(id));
            }
        }
        for (id, _) in topology.virtual_balancers() {
            if segments.are_separated(&self.layout.proxies[id.position()]) {
                split.split_brains.push(Thing::LoadBalancer(id));
            }
        }
    }

    /// Returns whether a flow has a connection that the partition leaves, and whether it has one that it cuts.
    fn connections(&self, flow: &Flow) -> (bool, bool) {
        let topology = self.simulation.topology;
        let server = match flow.route {
            Route::Balanced { balancer, .. } => FlowEndpoint::LoadBalancer(balancer),
            _ => flow.server,
        };
        if flow.stays_on_node() {
            return (true, false);
        }
        if let (FlowEndpoint::Service(client), FlowEndpoint::LoadBalancer(balancer)) =
            (flow.client, flow.server)
            && let Some(choice) = ProxyChoice::of(topology, client, balancer)
        {
            return self.connections_to_proxies(client, &choice);
        }
        let is_server = |node: NodeId| match flow.client {
            FlowEndpoint::LoadBalancer(id) => {
                self.simulation.targets[id.position()].contains(&node) && flow.leads_to(node)
            }
            _ => true,
        };
        let (clients, servers) = (self.ends(flow.client, |_| true), self.ends(server, is_server));
        let needs_two_nodes = flow.scope == Scope::OtherNodes || flow.client == flow.server;
        let (mut has_working, mut has_cut) = (false, false);
        for (from, client_nodes) in &clients {
            for (to, server_nodes) in &servers {
                let is_one_node = client_nodes.len() == 1 && client_nodes == server_nodes;
                let is_linked = self.layout.segments.are_linked(*from, *to);
                has_working |= is_linked && !(needs_two_nodes && is_one_node);
                has_cut |= !is_linked;
            }
        }
        (has_working, has_cut)
    }

    fn connections_to_proxies(&self, client: ServiceId, choice: &ProxyChoice) -> (bool, bool) {
        let segments = &self.layout.segments;
        let (mut has_working, mut has_cut) = (false, false);
        for node in self.simulation.topology[client].placement.iter().filter(|node| self.up[node.position()])
        {
            match choice.on(*node) {
                Some(Proxy::First(proxy))
                    if !segments.are_linked(segments.of_node(*node), segments.of_node(proxy)) =>
                {
                    has_cut = true;
                }
                _ => has_working = true,
            }
        }
        (has_working, has_cut)
    }

    /// Returns nothing for an endpoint outside the cluster, which no partition affects.
    fn ends(&self, endpoint: FlowEndpoint, is_meant: impl Fn(NodeId) -> bool) -> Ends {
        let topology = self.simulation.topology;
        let without_nodes = |places: &[usize]| places.iter().map(|place| (*place, Vec::new())).collect();
        let nodes = match endpoint {
            FlowEndpoint::Internet | FlowEndpoint::External(_) => return Ends::new(),
            FlowEndpoint::LoadBalancer(id) => return without_nodes(&self.layout.proxies[id.position()]),
            FlowEndpoint::Database(id) => {
                return without_nodes(&self.layout.places_of_database(id.position()));
            }
            FlowEndpoint::Pool(id) => &topology[id].nodes,
            FlowEndpoint::Service(id) => &topology[id].placement,
        };
        let mut ends = Ends::new();
        for node in nodes.iter().copied().filter(|node| self.up[node.position()] && is_meant(*node)) {
            ends.entry(self.layout.segments.of_node(node)).or_default().push(node);
        }
        ends
    }
}
