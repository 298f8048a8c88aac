//! Computes the state of a cluster after a set of failures.

use std::collections::BTreeMap;

use super::flows::{Live, Passage};
use super::outcome::{
    BalancerState, Cause, DatabaseState, EntryState, Loss, Outcome, ServiceState, Stranded,
};
use super::places::Fate;
use super::wiring::{Given, Part, Settled};
use super::{Failure, Simulation, Split, Thing, ZoneId};
use crate::flow::{Flow, FlowEndpoint, Route};
use crate::topology::{NodeId, ServiceId};

/// A set of failures, and the nodes that it leaves.
pub(super) struct Failed {
    /// The distinct failures, sorted.
    pub(super) failures: Vec<Failure>,
    /// True for each node that is up.
    pub(super) up: Vec<bool>,
}

impl Failed {
    pub(super) fn has(&self, failure: Failure) -> bool {
        self.failures.binary_search(&failure).is_ok()
    }
}

/// The worst or the best case: the things that may be lost are either all lost or all up.
#[derive(Clone)]
pub(super) struct Scenario {
    pub(super) settled: Settled,
    /// The number of instances of each service on nodes that are up, apart from the stranded ones.
    pub(super) working: Vec<usize>,
    /// For each node, the failed zone of its NAT gateway.
    pub(super) nat_lost: Vec<Option<ZoneId>>,
    pub(super) databases_lost: Vec<bool>,
    pub(super) balancers_lost: Vec<bool>,
    /// The number of healthy targets of each entry point.
    pub(super) answering: Vec<usize>,
}

impl Simulation<'_> {
    /// Simulates simultaneous failures.
    #[must_use]
    pub fn outcome(&self, failures: &[Failure]) -> Outcome {
        let failed = self.failed(failures);
        let [worst, best] = [true, false].map(|is_worst| self.scenario(&failed, is_worst));
        let outcome = self.outcome_of(&failed, &worst, &best, |_| true);
        Outcome { stranded: self.stranded(&failed, &worst, &best), ..outcome }
    }

    /// Returns an outcome without `stranded` and `split`.
    ///
    /// `survives_partition` is asked once for each flow that the failures leave.
    pub(super) fn outcome_of(
        &self,
        failed: &Failed,
        worst: &Scenario,
        best: &Scenario,
        mut survives_partition: impl FnMut(&Flow) -> bool,
    ) -> Outcome {
        let topology = self.topology;
        let nothing = self.failed(&[]);
        let usual = self.scenario(&nothing, false);
        let (before, after) = (self.live(&usual, &nothing.up), self.live(worst, &failed.up));
        let usual_flows = self.graph.flows().filter(|flow| before.possible(flow)).cloned();
        let (possible, lost_flows): (Vec<Flow>, _) =
            usual_flows.partition(|flow| after.possible(flow) && survives_partition(flow));
        let is_confined = |flow: &&Flow| {
            before.passage(flow) == Passage::Open && after.passage(flow) == Passage::WithinNodes
        };
        let service_state = |id: ServiceId| ServiceState {
            service: id,
            left: if worst.settled.closed[id.position()].is_some() {
                0
            } else {
                worst.working[id.position()]
            },
            of: topology[id].placement.len(),
            needed: self.needed(id),
            works: worst.settled.lost[id.position()].is_none(),
        };
        Outcome {
            failures: failed.failures.clone(),
            losses: self.losses(failed, &usual, worst, best),
            services: topology.service_ids().map(service_state).collect(),
            entries: self
                .entry_ids()
                .map(|id| EntryState {
                    entry: id,
                    left: worst.answering[id.0],
                    of: usual.answering[id.0],
                    works: worst.answering[id.0] > 0,
                })
                .collect(),
            databases: topology
                .database_ids()
                .map(|id| DatabaseState { database: id, works: !worst.databases_lost[id.position()] })
                .collect(),
            balancers: topology
                .load_balancer_ids()
                .map(|id| BalancerState { balancer: id, works: !worst.balancers_lost[id.position()] })
                .collect(),
            within_nodes: possible.iter().filter(is_confined).cloned().collect(),
            possible,
            lost_flows,
            stranded: Vec::new(),
            split: Split::default(),
        }
    }

    /// Returns the function that computes only `failures`, `losses` and `stranded` of an outcome, for one set after another.
    pub(crate) fn losses_only(&self) -> impl Fn(&[Failure]) -> Outcome {
        let usual = self.scenario(&self.failed(&[]), false);
        let is_whole = usual.settled.lost.iter().all(Option::is_none);
        move |failures| {
            let (failures, losses, stranded) = match *failures {
                [Failure::Node(node)] if is_whole && self.is_spare(node) => {
                    let loss = Loss { cause: Cause::Failed, certain: true };
                    (failures.to_vec(), BTreeMap::from([(Thing::Node(node), loss)]), Vec::new())
                }
                _ => {
                    let failed = self.failed(failures);
                    let [worst, best] = [true, false].map(|is_worst| self.scenario(&failed, is_worst));
                    let (losses, stranded) =
                        (self.losses(&failed, &usual, &worst, &best), self.stranded(&failed, &worst, &best));
                    (failed.failures, losses, stranded)
                }
            };
            let (services, entries, databases, balancers, possible, within_nodes, lost_flows, split) =
                Default::default();
            Outcome {
                failures,
                services,
                entries,
                databases,
                balancers,
                possible,
                within_nodes,
                lost_flows,
                losses,
                stranded,
                split,
            }
        }
    }

    /// Returns true if nothing else fails with a node: its services have enough instances elsewhere.
    fn is_spare(&self, node: NodeId) -> bool {
        let topology = self.topology;
        let mut counts: BTreeMap<ServiceId, usize> = BTreeMap::new();
        for instance in topology.instances_on(node) {
            *counts.entry(topology[*instance].service).or_default() += 1;
        }
        let has_enough = |(id, count): (ServiceId, usize)| {
            let needs = &self.wiring.services[id.position()];
            needs.instances - count >= needs.surely_enough.max(1)
        };
        counts.into_iter().all(has_enough)
            && !self.is_first_proxy(node)
            && !self.has_stuck_address.contains(&true)
            && self.entries.iter().all(|entry| !entry.targets.contains(&node))
            && topology.bastion() != Some(topology[node].pool)
    }

    pub(super) fn failed(&self, failures: &[Failure]) -> Failed {
        let mut failed = Failed { failures: failures.to_vec(), up: Vec::new() };
        failed.failures.sort_unstable();
        failed.failures.dedup();
        let is_up = |id: NodeId| {
            !failed.has(Failure::Node(id))
                && !self.zone_of(id).is_some_and(|zone| failed.has(Failure::Zone(zone)))
        };
        failed.up = self.topology.node_ids().map(is_up).collect();
        failed
    }

    /// Computes one scenario. `is_worst` treats possible losses as losses.
    pub(super) fn scenario(&self, failed: &Failed, is_worst: bool) -> Scenario {
        let (topology, wiring) = (self.topology, &self.wiring);
        let is_up = |node: NodeId| failed.up[node.position()];
        let zone_fails = |zone: ZoneId| failed.has(Failure::Zone(zone));
        let alive: Vec<usize> =
            wiring.parts.iter().map(|part| part.nodes.iter().filter(|node| is_up(**node)).count()).collect();
        let has_failed: Vec<bool> =
            topology.service_ids().map(|id| failed.has(Failure::Service(id))).collect();
        let databases_lost: Vec<bool> = topology
            .database_ids()
            .map(|id| {
                failed.has(Failure::Database(id))
                    || match self.databases[id.position()].fate(zone_fails) {
                        Fate::Up => false,
                        Fate::MayBeLost => is_worst,
                        Fate::Lost => true,
                    }
            })
            .collect();
        let balancers_lost: Vec<bool> = topology
            .load_balancer_ids()
            .map(|id| {
                let zones = self.balancer_zones[id.position()].as_ref();
                let mut processes = topology[id].services().map(ServiceId::position);
                failed.has(Failure::LoadBalancer(id))
                    || processes.any(|process| {
                        has_failed[process]
                            || wiring.running(process, &alive) < self.proxies_needed(id, is_worst)
                    })
                    || zones.is_some_and(|zones| zones.iter().all(|zone| zone_fails(*zone)))
            })
            .collect();
        let settled = wiring.settle(&Given {
            alive: &alive,
            is_up: &is_up,
            failed: &has_failed,
            databases_lost: &databases_lost,
            balancers_lost: &balancers_lost,
            is_worst,
        });
        let mut working = vec![0; wiring.services.len()];
        for (position, part) in wiring.parts.iter().enumerate() {
            if settled.stranded[position].is_none() {
                working[part.service] += alive[position];
            }
        }
        let answering = wiring.entries.iter().map(|entry| {
            if balancers_lost[entry.balancer.position()] {
                return 0;
            }
            let parts = entry.parts.iter().filter(|part| wiring.works(**part, &settled));
            let mut nodes: Vec<NodeId> = parts
                .flat_map(|part| &wiring.parts[*part].nodes)
                .copied()
                .filter(|node| is_up(*node))
                .collect();
            nodes.sort_unstable();
            nodes.dedup();
            nodes.len()
        });
        let answering = answering.collect();
        let nat_lost = self.nat_of_node.iter().map(|zone| zone.filter(|zone| zone_fails(*zone))).collect();
        Scenario { settled, working, nat_lost, databases_lost, balancers_lost, answering }
    }

    /// Returns the instances whose way is broken, of the services that work.
    fn stranded(&self, failed: &Failed, worst: &Scenario, best: &Scenario) -> Vec<Stranded> {
        let mut all = Vec::new();
        for (position, part) in self.wiring.parts.iter().enumerate() {
            let service = ServiceId(part.service);
            let Some(step) = worst.settled.stranded[position] else { continue };
            if worst.settled.lost[part.service].is_some() || self.topology[service].is_job() {
                continue;
            }
            let stranded = Stranded {
                service,
                nodes: part.nodes.iter().copied().filter(|node| failed.up[node.position()]).collect(),
                cause: self.cause(worst, &failed.up, service, step),
                certain: best.settled.stranded[position].is_some(),
                gets_requests: self.gets_requests(part, |_| true),
            };
            stranded.add_to(&mut all);
        }
        all
    }

    /// Returns whether clients still come to a stranded instance. The clients of a cluster look for a member that works.
    ///
    /// `reaches` tells whether a service or a load balancer still works in a place that has a link to the instance.
    pub(super) fn gets_requests(&self, part: &Part, reaches: impl Fn(FlowEndpoint) -> bool) -> bool {
        let server = FlowEndpoint::Service(ServiceId(part.service));
        let comes_directly = |flow: &Flow| match flow.client {
            _ if flow.stays_on_node() || matches!(flow.route, Route::Balanced { .. } | Route::Nowhere) => {
                false
            }
            FlowEndpoint::Internet | FlowEndpoint::External(_) => true,
            FlowEndpoint::Service(_) => flow.client != server && reaches(flow.client),
            _ => false,
        };
        let mut balancers = part.way.entries.iter().map(|entry| self.entries[*entry].balancer);
        !self.wiring.services[part.service].has_leader()
            && (balancers.any(|id| reaches(FlowEndpoint::LoadBalancer(id)))
                || self.graph.to(server).any(comes_directly))
    }

    fn live<'s>(&'s self, scenario: &'s Scenario, up: &'s [bool]) -> Live<'s> {
        Live {
            simulation: self,
            up,
            nat_lost: &scenario.nat_lost,
            closed: &scenario.settled.closed,
            databases_lost: &scenario.databases_lost,
            balancers_lost: &scenario.balancers_lost,
            answering: &scenario.answering,
        }
    }
}
