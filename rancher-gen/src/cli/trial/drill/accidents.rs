//! Lets each node suffer each accident, and waits for the cluster's health after each one.

use rancher_topology::topology::NodeId;

use super::{Check, CheckKind, Context, Finding, isolation, losses, progress};
use crate::cli::Failure;
use crate::cli::trial::containers::Container;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Accident {
    PowerLoss,
    Isolation,
    Freeze,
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
            let findings = accident.cause_and_observe(context, node, &container);
            // The node also returns after an error.
            let returned = trial.end_faults().and_then(|()| container.switch_on());
            checks.extend(findings?.into_iter().map(|finding| check(during, finding)));

            let problems = match returned {
                Ok(()) => losses::await_health(context)?,
                Err(failure) => vec![failure.to_string()],
            };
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
