//! Compares the sites and the services with the simulation while a node reaches no other node.
//!
//! Clients still reach that node, so each proxy is asked separately.

use std::collections::VecDeque;

use rancher_topology::Topology;
use rancher_topology::failure::{Location, Outcome, Partition, Simulation, Thing};
use rancher_topology::topology::{Haproxy, NodeId, ServiceId};

use super::rounds::{self, Round, TIME_TO_RECOVER, TimeLimits};
use super::visits::{self, Visit};
use super::{Context, Finding, losses};
use crate::cli::Failure;
use crate::cli::remote::on_all;
use crate::cli::simulate::words::listed;
use crate::cli::trial::sites::Site;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Prediction {
    Works,
    /// It depends on something that the file does not tell, such as which member leads.
    MayFail,
    Fails,
}

impl Prediction {
    const fn of_failure(is_certain: bool) -> Self {
        if is_certain { Self::Fails } else { Self::MayFail }
    }

    fn of_thing(outcome: &Outcome, thing: Thing) -> Self {
        outcome.losses.get(&thing).map_or(Self::Works, |loss| Self::of_failure(loss.certain))
    }
}

/// A site at one of its proxies, or at its virtual address.
struct Entrance {
    /// The position of the site.
    site: usize,
    proxy: Option<NodeId>,
    prediction: Prediction,
}

pub(super) fn outcome(simulation: &Simulation<'_>, isolated: NodeId) -> Outcome {
    simulation.partitioned(&[], &[Partition::Isolate(vec![Location::Node(isolated)])])
}

/// Watches the cluster until it has settled.
pub(super) fn observe(context: &Context<'_>, isolated: NodeId) -> Result<Vec<Finding>, Failure> {
    let Context { topology, trial, .. } = *context;
    let simulation = Simulation::of(topology);
    let outcome = outcome(&simulation, isolated);
    let entrances = entrances(context, &simulation, &outcome);
    let should_work: Vec<bool> =
        entrances.iter().map(|entrance| entrance.prediction == Prediction::Works).collect();
    let visit_all = || {
        on_all(&entrances, |entrance| {
            visits::request(context, trial, entrance.site, &context.sites[entrance.site].url, entrance.proxy)
        })
    };
    let judge = |rounds: &VecDeque<Round>| {
        let mut findings = of_entrances(context, &entrances, rounds);
        findings.extend(of_services(topology, &outcome, rounds));
        findings
    };
    // A health check needs several attempts to fail.
    let limits =
        TimeLimits { if_differs: losses::time_limit(topology, isolated), if_unconfirmed: TIME_TO_RECOVER };
    rounds::until_settled(context, &limits, &should_work, &visit_all, &judge)
}

fn entrances(context: &Context<'_>, simulation: &Simulation<'_>, outcome: &Outcome) -> Vec<Entrance> {
    let topology = context.topology;
    let mut entrances = Vec::new();
    // A TCP listener accepts connections with or without a target.
    for (position, site) in context.sites.iter().enumerate().filter(|(_, site)| site.url.starts_with("http"))
    {
        let mut proxies = vec![site.node];
        if site.node.is_none() && topology[site.balancer].virtual_address().is_none() {
            proxies = simulation.visited_nodes(site.balancer).into_iter().map(Some).collect();
        }
        for proxy in proxies {
            entrances.push(Entrance {
                site: position,
                proxy,
                prediction: predict_site(site, proxy, simulation, outcome),
            });
        }
    }
    entrances
}

fn predict_site(
    site: &Site<'_>,
    proxy: Option<NodeId>,
    simulation: &Simulation<'_>,
    outcome: &Outcome,
) -> Prediction {
    let Some(state) = losses::state_of(site, simulation, outcome) else { return Prediction::MayFail };
    let mut prediction = Prediction::of_thing(outcome, Thing::Entry(state.entry));
    for failing in outcome.split.failing_proxies.iter().filter(|failing| failing.entry == state.entry) {
        if proxy.is_none_or(|node| failing.nodes.contains(&node)) {
            prediction = prediction.max(Prediction::of_failure(failing.certain));
        }
    }
    prediction
}

fn predict_instance(outcome: &Outcome, service: ServiceId, node: NodeId) -> Prediction {
    let mut prediction = Prediction::of_thing(outcome, Thing::Service(service));
    for stranded in &outcome.stranded {
        if stranded.service == service && stranded.nodes.contains(&node) {
            prediction = prediction.max(Prediction::of_failure(stranded.certain));
        }
    }
    prediction
}

/// Judges each entrance by its last failed visit, or else by its last one.
fn of_entrances(context: &Context<'_>, entrances: &[Entrance], rounds: &VecDeque<Round>) -> Vec<Finding> {
    let mut findings = Vec::new();
    for (position, entrance) in entrances.iter().enumerate() {
        let newest_first = rounds.iter().rev().map(|round| &round.visits[position]);
        let Some(visit) = newest_first.min_by_key(|visit| visit.works) else { continue };
        let is_predicted_to_work = match entrance.prediction {
            Prediction::Works => true,
            Prediction::MayFail => visit.works,
            Prediction::Fails => false,
        };
        findings.push(losses::compare(visit, is_predicted_to_work, "another node"));
        let has_alternative = entrances
            .iter()
            .any(|other| other.site == entrance.site && other.prediction == Prediction::Works);
        if !visit.works && !is_predicted_to_work && has_alternative {
            findings.extend(of_outside_check(context, entrance));
        }
    }
    findings
}

/// Finds out whether a balancer in front would avoid a proxy that fails. The check covers no part of a site under a path.
fn of_outside_check(context: &Context<'_>, entrance: &Entrance) -> Option<Finding> {
    let site = &context.sites[entrance.site];
    if site.rule.is_some_and(|rule| !rule.paths.is_empty()) {
        return None;
    }
    let url = format!("{}{}", site.url.trim_end_matches('/'), Haproxy::READY_PATH);
    let Visit { status, text, .. } =
        visits::request(context, context.trial, entrance.site, &url, entrance.proxy);
    Some(if status == "200" {
        Finding::unconfirmed(format!(
            "{text}, so a balancer in front would keep this proxy. Let the site's `health` check its dependencies"
        ))
    } else {
        Finding::ok(format!("{text}, so a balancer in front avoids this proxy"))
    })
}

fn of_services(topology: &Topology, outcome: &Outcome, rounds: &VecDeque<Round>) -> Vec<Finding> {
    if rounds.iter().any(|round| round.status.installed_nodes.len() < topology.nodes.len()) {
        return vec![Finding::unconfirmed("some nodes have not answered, so the services are unchecked")];
    }
    let mut findings = Vec::new();
    let mut survivors = Vec::new();
    for node in topology.node_ids() {
        for instance in topology.instances_on(node) {
            let (name, node_name) = (topology.container_name(*instance), &topology[node].name);
            let reports = rounds.iter().rev().flat_map(|round| &round.status.services);
            let reports =
                reports.filter(|report| report.name == name.as_str() && report.node == node_name.as_str());
            let Some(report) = reports.min_by_key(|report| report.problem.is_none()) else { continue };
            match (predict_instance(outcome, topology[*instance].service, node), &report.problem) {
                (Prediction::Works, Some(problem)) => findings.push(Finding::differs(&format!(
                    "{name} failed on {node_name}, which `simulate` does not predict: {problem}. \
                     If it needs a service of another node, add that to its `requires`"
                ))),
                (Prediction::Fails, None) => survivors.push(format!("{name} on {node_name}")),
                _ => {}
            }
        }
    }
    if !survivors.is_empty() {
        findings.push(Finding::unconfirmed(format!(
            "{} stayed healthy, although `simulate` predicts a failure. A health check can miss that",
            listed(&survivors)
        )));
    }
    if findings.is_empty() {
        findings.push(Finding::ok("the services of all nodes behave as `simulate` predicts"));
    }
    findings
}
