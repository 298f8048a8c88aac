//! Compares the health of a cluster while a node is away, in a reboot or a trial, with the simulation of its failure.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::failure::{Failure, Simulation, Thing};
use rancher_topology::topology::{NodeId, ServiceId, Topology};

use crate::answers::failure::words::listed;
use crate::deploy::status::Status;
use crate::deploy::survey::Survey;
use crate::remote::protocol::state::{Health, InstanceHealth};

/// The observations while one node is away.
#[derive(Default)]
pub(crate) struct Drill {
    /// The services that were healthy before and have failed a check, each with its nodes and the last reason there.
    failed: BTreeMap<ServiceId, BTreeMap<NodeId, String>>,
    /// The services that have failed in the last round.
    failing: BTreeSet<ServiceId>,
    passed: BTreeSet<ServiceId>,
    silent: BTreeSet<NodeId>,
    /// The rounds that have ended since the node last answered. The first one can have begun before that.
    pub(super) rounds: usize,
}

/// A service that has not behaved as the simulation predicts.
pub(crate) struct Difference {
    /// True if it has failed unexpectedly, and false if it has survived unexpectedly.
    pub is_worse: bool,
    /// The observation, with its likely cause.
    pub text: String,
}

impl Drill {
    /// Adds one round of answers from a cluster that was healthy before the node went away.
    pub(crate) fn add_status(&mut self, topology: &Topology, status: Status, away: NodeId) {
        self.rounds += 1;
        self.failing.clear();
        self.silent.extend(
            topology.node_ids().filter(|node| *node != away && !status.installed_nodes.contains(node)),
        );
        for instance in status.services {
            if let Some(node) = topology.node_named(&instance.node) {
                self.add_instance(
                    topology,
                    node,
                    InstanceHealth { name: instance.name, problem: instance.problem },
                );
            }
        }
    }

    /// Adds one round of answers from the other nodes.
    pub(in crate::deploy) fn add(
        &mut self,
        topology: &Topology,
        survey: &Survey,
        samples: Vec<(NodeId, Option<Health>)>,
    ) {
        self.rounds += 1;
        self.failing.clear();
        for (node, health) in samples {
            let Some(health) = health else {
                self.silent.insert(node);
                continue;
            };
            for instance in health.instances {
                if survey.of(node).state.health.is_healthy(&instance.name) {
                    self.add_instance(topology, node, instance);
                }
            }
        }
    }

    fn add_instance(
        &mut self,
        topology: &Topology,
        node: NodeId,
        InstanceHealth { name, problem }: InstanceHealth,
    ) {
        let mut instances = topology.instances_on(node).iter();
        let Some(instance) = instances.find(|id| topology.container_name(**id).as_str() == name) else {
            return;
        };
        let service = topology[*instance].service;
        if let Some(problem) = problem {
            self.failed.entry(service).or_default().insert(node, problem);
            self.failing.insert(service);
        } else {
            self.passed.insert(service);
        }
    }

    /// Returns a sentence for each difference, or one that says how far the comparison went.
    pub(in crate::deploy) fn findings(
        &self,
        topology: &Topology,
        survey: &Survey,
        away: NodeId,
    ) -> Vec<String> {
        let gone = topology.node_ids().filter(|node| *node == away || survey.of(*node).problem.is_some());
        let differences = self.differences(topology, &gone.collect::<Vec<_>>(), away);
        let mut findings: Vec<String> = differences.into_iter().map(|difference| difference.text).collect();
        if !self.silent.is_empty() {
            findings.push(format!("{} could not be checked", names(topology, self.silent.iter())));
        }
        if findings.is_empty() && self.is_complete() {
            findings.push("the other nodes behaved as `simulate` predicts".to_owned());
        } else if findings.is_empty() {
            findings.push("the time was too short to check the other nodes".to_owned());
        }
        findings.iter().map(|text| format!("while {} was away, {text}", topology[away].name)).collect()
    }

    /// Compares the observations with the failure of the nodes in `gone`, of which `away` is the last.
    #[must_use]
    pub(crate) fn differences(&self, topology: &Topology, gone: &[NodeId], away: NodeId) -> Vec<Difference> {
        let failures: Vec<Failure> = gone.iter().copied().map(Failure::Node).collect();
        let mut differences = Vec::new();
        let simulation = Simulation::of(topology);
        let outcome = simulation.outcome(&failures);
        // A service fails its checks during a failover, and so does each one that requires it.
        let mut failing_over = Vec::new();
        for id in topology.service_ids() {
            if *topology[id].active_passive && topology[id].placement.contains(&away) {
                failing_over.push(Failure::Service(id));
            }
        }
        let during_failover = simulation.outcome(&failing_over).losses;
        for predicted in &outcome.services {
            let id = predicted.service;
            let remaining = topology[id].placement.iter().filter(|node| !gone.contains(node));
            if predicted.works
                && predicted.left >= remaining.count()
                && let Some(text) = self.unexpected_failure(
                    topology,
                    id,
                    away,
                    during_failover.contains_key(&Thing::Service(id)),
                )
            {
                differences.push(Difference { is_worse: true, text });
            }
            let has_stayed_healthy = self.passed.contains(&id) && !self.failed.contains_key(&id);
            let is_sure = outcome.losses.get(&Thing::Service(id)).is_none_or(|loss| loss.certain);
            if self.is_complete() && !predicted.works && is_sure && has_stayed_healthy {
                let text = format!(
                    "{} stayed healthy, although `simulate` predicts its failure. Its health check misses that, or it `requires` too much",
                    topology[id].name
                );
                differences.push(Difference { is_worse: false, text });
            }
        }
        differences
    }

    /// Returns true if all other nodes have answered in several rounds.
    #[must_use]
    pub(crate) fn is_complete(&self) -> bool {
        self.rounds > 1 && self.silent.is_empty()
    }

    /// Describes the failure of a service that should have worked on all remaining nodes.
    fn unexpected_failure(
        &self,
        topology: &Topology,
        id: ServiceId,
        away: NodeId,
        fails_over: bool,
    ) -> Option<String> {
        let failed = self.failed.get(&id)?;
        let service = &topology[id];
        let away_name = &topology[away].name;
        let advice = if !fails_over {
            format!("If it needs a service of {away_name}, add that to its `requires`")
        } else if self.failing.contains(&id) {
            format!("The failover had not ended when {away_name} returned")
        } else {
            return None;
        };
        let nodes = names(topology, failed.keys());
        let reason = failed.values().next()?;
        Some(format!(
            "{} failed on {nodes}, which `simulate` does not predict: {reason}. {advice}",
            service.name
        ))
    }
}

fn names<'a>(topology: &Topology, nodes: impl Iterator<Item = &'a NodeId>) -> String {
    listed(&nodes.map(|node| topology[*node].name.as_str()).collect::<Vec<_>>())
}
