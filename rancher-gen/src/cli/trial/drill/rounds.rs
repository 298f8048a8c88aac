//! Watches the sites and the services after an accident, until they have settled.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use crate::deploy::Status;
use rancher_topology::Topology;

use super::visits::Visit;
use super::{CheckResult, Context, Finding};
use crate::cli::Failure;

/// The time in which the proxies and the applications notice a loss. Before its end, a site can work by chance.
pub(super) const TIME_TO_NOTICE: Duration = Duration::from_secs(15);
pub(super) const TIME_TO_RECOVER: Duration = Duration::from_secs(45);
/// The time that a failover or a boot may take.
pub(super) const PATIENCE: Duration = Duration::from_secs(150);
/// A proxy takes turns among its targets, so one answer proves little.
pub(super) const ROUNDS_IN_A_ROW: usize = 3;
pub(super) const PAUSE: Duration = Duration::from_secs(1);

/// One look at the sites and the nodes.
pub(super) struct Round {
    pub(super) visits: Vec<Visit>,
    pub(super) status: Status,
}

/// How long the drill waits for a better result, by the worst one so far.
pub(super) struct TimeLimits {
    pub(super) if_differs: Duration,
    pub(super) if_unconfirmed: Duration,
}

/// Returns the findings of the last rounds, because a failover takes time. `should_work` has an entry for each visit.
pub(super) fn until_settled(
    context: &Context<'_>,
    limits: &TimeLimits,
    should_work: &[bool],
    visit_all: &dyn Fn() -> Vec<Visit>,
    judge: &dyn Fn(&VecDeque<Round>) -> Vec<Finding>,
) -> Result<Vec<Finding>, Failure> {
    let cluster = context.cluster()?;
    let start = Instant::now();
    let mut rounds = VecDeque::new();
    let mut last_failure = Duration::ZERO;
    loop {
        let elapsed = start.elapsed();
        let visits = visit_all();
        if visits.iter().zip(should_work).any(|(visit, should_work)| *should_work && !visit.works) {
            last_failure = elapsed;
        }
        rounds.push_back(Round { visits, status: without_jobs(context.topology, cluster.status()) });
        if rounds.len() == ROUNDS_IN_A_ROW {
            let mut findings = judge(&rounds);
            let has = |result| findings.iter().any(|finding| finding.result == result);
            let limit = if has(CheckResult::Differs) {
                limits.if_differs
            } else if has(CheckResult::Unconfirmed) {
                limits.if_unconfirmed
            } else {
                TIME_TO_NOTICE
            };
            if elapsed > limit {
                findings.extend(of_slow_recovery(&findings, last_failure));
                return Ok(findings);
            }
            rounds.pop_front();
        }
        std::thread::sleep(PAUSE);
    }
}

/// The last rounds hide how long a site took to recover, for example from a worker that waited for the lost node.
fn of_slow_recovery(findings: &[Finding], last_failure: Duration) -> Option<Finding> {
    let has_recovered = findings.iter().all(|finding| finding.result != CheckResult::Differs);
    (has_recovered && last_failure > TIME_TO_RECOVER).then(|| {
        Finding::unconfirmed(format!(
            "a site still failed after {} s. If that also happens on an idle machine, check the application's timeouts",
            last_failure.as_secs()
        ))
    })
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
