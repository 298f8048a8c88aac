//! Compares the sites and the services with the simulation while a node is off or frozen.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use rancher_gen::deploy::{Drill, Status};
use rancher_topology::Topology;
use rancher_topology::failure::{EntryState, Failure as Loss, Outcome, Simulation};
use rancher_topology::topology::NodeId;

use super::visits::{self, Visit};
use super::{CheckResult, Context, Finding};
use crate::cli::Failure;
use crate::cli::trial::sites::Site;

/// The time in which the proxies and the applications notice a loss. Before its end, a site can work by chance.
pub(super) const TIME_TO_NOTICE: Duration = Duration::from_secs(15);
pub(super) const TIME_TO_RECOVER: Duration = Duration::from_secs(45);
/// The time that a failover or a boot may take.
pub(super) const PATIENCE: Duration = Duration::from_secs(150);
/// A proxy takes turns among its targets, so one answer proves little.
pub(super) const ROUNDS_IN_A_ROW: usize = 3;
pub(super) const PAUSE: Duration = Duration::from_secs(1);

/// One look at the sites and the other nodes.
struct Round {
    visits: Vec<Visit>,
    status: Status,
}

/// Watches the cluster until it has settled without a node. Only the last rounds count, because a failover takes time.
pub(super) fn observe(context: &Context<'_>, away: NodeId) -> Result<Vec<Finding>, Failure> {
    let topology = context.topology;
    let limit = time_limit(topology, away);
    let (predicted, cluster) = (predictions(context, away), context.cluster()?);
    let start = Instant::now();
    let mut rounds = VecDeque::new();
    let mut last_failure = Duration::ZERO;
    loop {
        let elapsed = start.elapsed();
        let visits = visits::all(context, context.trial);
        if visits.iter().zip(&predicted).any(|(visit, should_work)| *should_work && !visit.works) {
            last_failure = elapsed;
        }
        rounds.push_back(Round { visits, status: without_jobs(topology, cluster.status()) });
        if rounds.len() == ROUNDS_IN_A_ROW {
            let mut findings = of_sites(&rounds, &predicted, &topology[away].name);
            findings.extend(of_services(&rounds, topology, away));
            let differs = findings.iter().any(|finding| finding.result == CheckResult::Differs);
            if elapsed > limit || (elapsed > TIME_TO_NOTICE && !differs) {
                findings.extend(of_slow_recovery(&findings, last_failure));
                return Ok(findings);
            }
            rounds.pop_front();
        }
        std::thread::sleep(PAUSE);
    }
}

/// The last rounds hide how long a site took to recover, for example from a worker that waited for the lost node.
pub(super) fn of_slow_recovery(findings: &[Finding], last_failure: Duration) -> Option<Finding> {
    let has_recovered = findings.iter().all(|finding| finding.result != CheckResult::Differs);
    (has_recovered && last_failure > TIME_TO_RECOVER).then(|| {
        Finding::unconfirmed(format!(
            "a site still failed after {} s. If that also happens on an idle machine, check the application's timeouts",
            last_failure.as_secs()
        ))
    })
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

/// A job that has failed once stays so until its next run, which says nothing about the present.
pub(super) fn without_jobs(topology: &Topology, mut status: Status) -> Status {
    let is_job = |name: &str| {
        topology.services.iter().any(|service| service.is_job() && service.name.as_str() == name)
    };
    status.services.retain(|instance| !is_job(&instance.name));
    status
}

#[cfg(test)]
mod tests {
    use super::{Duration, Finding, of_slow_recovery};

    #[test]
    fn only_a_late_recovery_is_reported() {
        for (finding, seconds, is_reported) in [
            (Finding::ok("answers"), 29, false),
            (Finding::ok("answers"), 120, true),
            (Finding::differs("fails"), 150, false),
        ] {
            assert_eq!(of_slow_recovery(&[finding], Duration::from_secs(seconds)).is_some(), is_reported);
        }
    }
}
