//! Lets each node suffer each accident, and waits for the cluster's health after each one.

use rancher_topology::failure::{Failure as Loss, Simulation};
use rancher_topology::topology::NodeId;

use super::writes::Writers;
use super::{Check, CheckKind, Context, Finding, isolation, losses, progress};
use crate::cli::Failure;
use crate::cli::trial::containers::Container;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Accident {
    PowerLoss,
    Isolation,
    Freeze,
}

struct Aftermath {
    findings: Vec<Finding>,
    /// The problems that remain after the node has returned.
    problems: Vec<String>,
}

pub(super) fn check(context: &Context<'_>) -> Result<Vec<Check>, Failure> {
    let Context { topology, trial, .. } = *context;
    let mut checks = Vec::new();
    // A leader stays until its own turn, so in this order each kind of accident hits one.
    for accident in [Accident::PowerLoss, Accident::Isolation, Accident::Freeze] {
        if accident == Accident::Isolation && topology.nodes.len() == 1 {
            continue;
        }
        for node in topology.node_ids() {
            let Some(container) = trial.node_container(topology[node].machine_address)? else { continue };
            let check = |kind, finding| Check { kind, subject: topology[node].name.to_string(), finding };
            let (during, afterwards) = accident.kinds();
            let Aftermath { findings, problems } = accident.play(context, node, &container)?;
            checks.extend(findings.into_iter().map(|finding| check(during, finding)));
            if !problems.is_empty() {
                // Each further accident would show only this one again.
                let found = format!("{}. The drill lets no further node fail", problems.join("; "));
                checks.push(check(afterwards, Finding::differs(&found)));
                return Ok(checks);
            }
            checks.push(check(afterwards, Finding::ok("all services and sites are healthy")));
        }
    }
    Ok(checks)
}

impl Accident {
    /// Returns the kinds of the checks during the accident, and after it.
    const fn kinds(self) -> (CheckKind, CheckKind) {
        match self {
            Self::PowerLoss => (CheckKind::Loss, CheckKind::Return),
            Self::Isolation => (CheckKind::Isolation, CheckKind::Reconnection),
            Self::Freeze => (CheckKind::Freeze, CheckKind::Thaw),
        }
    }

    fn play(self, context: &Context<'_>, node: NodeId, container: &Container) -> Result<Aftermath, Failure> {
        let simulation = Simulation::of(context.topology);
        let outcome = match self {
            Self::Isolation => isolation::outcome(&simulation, node),
            Self::PowerLoss | Self::Freeze => simulation.outcome(&[Loss::Node(node)]),
        };
        let mut findings = Vec::new();
        let mut all_writers = Vec::new();
        for database in &context.topology.database_clusters {
            match Writers::start(context, database, node, &simulation, &outcome) {
                Ok(writers) => all_writers.push(writers),
                Err(finding) => findings.push(finding),
            }
        }

        let observed = self.cause_and_observe(context, node, container);
        all_writers.iter_mut().for_each(Writers::await_failover);
        // The node also returns after an error.
        let returned = context.trial.end_faults().and_then(|()| container.switch_on());
        findings.extend(observed?);
        let problems = match returned {
            Ok(()) => losses::await_health(context)?,
            Err(failure) => vec![failure.to_string()],
        };
        // A former leader can discard writes when it returns, so they are counted only now.
        findings.extend(all_writers.into_iter().map(Writers::finish));
        Ok(Aftermath { findings, problems })
    }

    fn cause_and_observe(
        self,
        context: &Context<'_>,
        node: NodeId,
        container: &Container,
    ) -> Result<Vec<Finding>, Failure> {
        let Context { topology, trial, .. } = *context;
        let (name, address) = (&topology[node].name, topology[node].machine_address);
        match self {
            Self::PowerLoss => {
                progress(&format!("switching off {name}"));
                trial.switch_off(container)?;
                losses::observe(context, node)
            }
            Self::Isolation => {
                progress(&format!("isolating {name}"));
                trial.isolate(address)?;
                isolation::observe(context, node)
            }
            Self::Freeze => {
                progress(&format!("freezing {name}"));
                trial.freeze(container, address)?;
                losses::observe(context, node)
            }
        }
    }
}
