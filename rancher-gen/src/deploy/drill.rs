//! Compares the health of a cluster during a reboot with the simulation of that node's failure.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::failure::{Failure, Simulation};
use rancher_topology::topology::{NodeId, ServiceId, Topology};

use super::survey::Survey;
use crate::answers::failure::words::listed;
use crate::remote::Reply;

/// The observations while one node is away.
#[derive(Default)]
pub(super) struct Drill {
    /// The services that were healthy before and have failed a check, each with its nodes and the last reason there.
    failed: BTreeMap<ServiceId, BTreeMap<NodeId, String>>,
    /// The services that have failed in the last round.
    failing: BTreeSet<ServiceId>,
    passed: BTreeSet<ServiceId>,
    silent: BTreeSet<NodeId>,
    /// The rounds that have ended since the node last answered. The first one can have begun before that.
    pub(super) rounds: usize,
}

impl Drill {
    /// Adds one round of answers from the other nodes.
    pub(super) fn add(
        &mut self,
        topology: &Topology,
        survey: &Survey,
        answers: Vec<(NodeId, Option<Reply>)>,
    ) {
        self.rounds += 1;
        self.failing.clear();
        for (node, reply) in answers {
            self.silent.extend(reply.is_none().then_some(node));
            for (name, why) in reply.into_iter().flat_map(|own| own.health) {
                let instance = topology
                    .instances_on(node)
                    .iter()
                    .find(|one| topology.container_name(**one).as_str() == name);
                let Some(instance) = instance.filter(|_| survey.of(node).reply.is_healthy(&name)) else {
                    continue;
                };
                let service = topology[*instance].service;
                if let Some(why) = why {
                    self.failed.entry(service).or_default().insert(node, why);
                    self.failing.insert(service);
                } else {
                    self.passed.insert(service);
                }
            }
        }
    }

    /// Returns a sentence for each difference, or one that says how far the comparison went.
    pub(super) fn findings(&self, topology: &Topology, survey: &Survey, away: NodeId) -> Vec<String> {
        let gone = topology.node_ids().filter(|node| *node == away || survey.of(*node).problem.is_some());
        let failures: Vec<Failure> = gone.map(Failure::Node).collect();
        let names = |nodes: Vec<&NodeId>| {
            listed(&nodes.iter().map(|node| topology[**node].name.as_str()).collect::<Vec<_>>())
        };
        let (node, is_complete) = (&topology[away].name, self.rounds > 1 && self.silent.is_empty());
        let mut all = Vec::new();
        for state in Simulation::of(topology).outcome(&failures).services {
            let (id, service) = (state.service, &topology[state.service]);
            let name = &service.name;
            let Some(failed) = self.failed.get(&id) else {
                if is_complete && !state.works && self.passed.contains(&id) {
                    all.push(format!(
                        "{name} stayed healthy, although `simulate` predicts its failure. Its health check misses that, or it `requires` too much"
                    ));
                }
                continue;
            };
            let others = service.placement.iter().filter(|own| !failures.contains(&Failure::Node(**own)));
            let fails_over = *service.active_passive && service.placement.contains(&away);
            if !state.works || state.left < others.count() || fails_over && !self.failing.contains(&id) {
                continue;
            }
            let advice = if fails_over {
                format!("Its failover had not ended when {node} returned")
            } else {
                format!("If it needs a service of {node}, add that to its `requires`")
            };
            let (nodes, why) =
                (names(failed.keys().collect()), failed.values().next().map_or("", String::as_str));
            all.push(format!("{name} failed on {nodes}, which `simulate` does not predict: {why}. {advice}"));
        }
        if !self.silent.is_empty() {
            all.push(format!("{} could not be checked", names(self.silent.iter().collect())));
        }
        if all.is_empty() {
            let text = if is_complete {
                "the other nodes behaved as `simulate` predicts"
            } else {
                "the time was too short to check the other nodes"
            };
            all.push(text.to_owned());
        }
        all.iter().map(|text| format!("while {node} was away, {text}")).collect()
    }
}
