//! Compares the sites and the services with the simulation while a node is off or frozen.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use crate::deploy::Drill;
use rancher_topology::Topology;
use rancher_topology::failure::{EntryState, Failure as Loss, Outcome, Simulation};
use rancher_topology::topology::NodeId;

use super::rounds::{
    self, PATIENCE, PAUSE, ROUNDS_IN_A_ROW, Round, TIME_TO_NOTICE, TIME_TO_RECOVER, TimeLimits, without_jobs,
};
use super::visits::{self, Visit};
use super::{Context, Finding};
use crate::cli::Failure;
use crate::cli::trial::sites::Site;

/// Watches the cluster until it has settled without a node.
pub(super) fn observe(context: &Context<'_>, away: NodeId) -> Result<Vec<Finding>, Failure> {
    let topology = context.topology;
    let predicted = predictions(context, away);
    let judge = |rounds: &VecDeque<Round>| {
        let mut findings = of_sites(rounds, &predicted, &topology[away].name);
        findings.extend(of_services(rounds, topology, away));
        findings
    };
    let limits = TimeLimits { if_differs: time_limit(topology, away), if_unconfirmed: TIME_TO_NOTICE };
    rounds::until_settled(context, &limits, &predicted, &|| visits::all(context, context.trial), &judge)
}

pub(super) fn time_limit(topology: &Topology, away: NodeId) -> Duration {
    let mut lost_services =
        topology.instances_on(away).iter().map(|instance| &topology[topology[*instance].service]);
    if lost_services.any(|service| *service.active_passive) { PATIENCE } else { TIME_TO_RECOVER }
}

/// Returns for each site whether the simulation lets it work without a node.
fn predictions(context: &Context<'_>, away: NodeId) -> Vec<bool> {
    let simulation = Simulation::of(context.topology);
    let outcome = simulation.outcome(&[Loss::Node(away)]);
    let mut predictions = Vec::new();
    for site in &context.sites {
        // A site without a name is at the address of one proxy.
        let is_on_lost_node = site.node == Some(away);
        predictions
            .push(!is_on_lost_node && state_of(site, &simulation, &outcome).is_some_and(|state| state.works));
    }
    predictions
}

pub(super) fn state_of<'o>(
    site: &Site<'_>,
    simulation: &Simulation<'_>,
    outcome: &'o Outcome,
) -> Option<&'o EntryState> {
    let mut of_listener = outcome.entries.iter().filter(|state| {
        let entry = simulation.entry(state.entry);
        entry.balancer == site.balancer && entry.listen == site.port
    });
    of_listener.nth(site.group)
}

/// Judges each site by its last failed visit, or else by its last one.
fn of_sites(rounds: &VecDeque<Round>, predicted: &[bool], node: &str) -> Vec<Finding> {
    let mut findings = Vec::new();
    for (site, is_predicted_to_work) in predicted.iter().enumerate() {
        let newest_first = rounds.iter().rev().map(|round| &round.visits[site]);
        let visit = newest_first.min_by_key(|visit| visit.works);
        findings.extend(visit.map(|visit| compare(visit, *is_predicted_to_work, node)));
    }
    findings
}

pub(super) fn compare(
    Visit { works, text, status }: &Visit,
    is_predicted_to_work: bool,
    node: &str,
) -> Finding {
    match (works, is_predicted_to_work) {
        (true, true) if status == "403" => {
            Finding::unconfirmed(format!("{text}, which can be the proxy's own answer"))
        }
        (true, true) => Finding::ok(text),
        (false, false) => Finding::ok(format!("{text}; `simulate` predicts this outage")),
        (true, false) => Finding::unconfirmed(format!(
            "{text}, although `simulate` predicts an outage. Other requests can still fail"
        )),
        (false, true) => Finding::differs(&format!(
            "{text}, but `simulate` predicts that it works. If it needs a service of {node}, add that to its `requires`"
        )),
    }
}

fn of_services(rounds: &VecDeque<Round>, topology: &Topology, away: NodeId) -> Vec<Finding> {
    let mut drill = Drill::default();
    for round in rounds {
        drill.add_status(topology, round.status.clone(), away);
    }
    let mut findings = Vec::new();
    for difference in drill.differences(topology, &[away], away) {
        findings.push(if difference.is_worse {
            Finding::differs(&difference.text)
        } else {
            Finding::unconfirmed(difference.text)
        });
    }
    if !drill.is_complete() {
        findings.push(Finding::unconfirmed(
            "some other nodes have not answered, so their services are unchecked",
        ));
    } else if findings.is_empty() && topology.nodes.len() > 1 {
        findings.push(Finding::ok("the services of the other nodes behave as `simulate` predicts"));
    }
    findings
}

/// Waits until all services and sites are healthy. Returns the problems that remain.
pub(super) fn await_health(context: &Context<'_>) -> Result<Vec<String>, Failure> {
    let cluster = context.cluster()?;
    let start = Instant::now();
    let mut good_rounds = 0;
    loop {
        let status = without_jobs(context.topology, cluster.status());
        // A broken promise, such as a changed firewall, is for the other checks to find.
        let mut problems: Vec<String> = status
            .unreported
            .iter()
            .map(|instance| format!("{} does not run on {}", instance.name, instance.node))
            .collect();
        for instance in &status.services {
            problems.extend(
                instance
                    .problem
                    .iter()
                    .map(|problem| format!("{} on {}: {problem}", instance.name, instance.node)),
            );
        }
        problems.extend(
            visits::all(context, context.trial)
                .into_iter()
                .filter(|visit| !visit.works)
                .map(|visit| visit.text),
        );
        // The outside client uses only one of the proxies.
        for site in &status.sites {
            problems.extend(
                site.problem.iter().map(|problem| format!("{} {problem} on {}", site.url, site.node)),
            );
        }
        good_rounds = if problems.is_empty() { good_rounds + 1 } else { 0 };
        if good_rounds >= ROUNDS_IN_A_ROW || (good_rounds == 0 && start.elapsed() > PATIENCE) {
            return Ok(problems);
        }
        std::thread::sleep(PAUSE);
    }
}
