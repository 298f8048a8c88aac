//! The short answer of `simulate`: its first line, and the basis of its exit code.

use rancher_topology::failure::{Durability, Outcome, Simulation};

use super::{data, partition, words};

/// The availability of a cluster after failures.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Availability {
    Whole,
    /// No component is lost, and some clients fail all the same.
    Partial,
    /// It depends on something that the topology does not tell.
    MayBeLost,
    Lost,
}

impl Availability {
    pub(crate) fn of(simulation: &Simulation<'_>, outcome: &Outcome) -> Self {
        match outcome.lost().map(|(_, loss)| loss.certain).max() {
            Some(true) => Self::Lost,
            Some(false) => Self::MayBeLost,
            None if has_failing_requests(outcome) || !simulation.dead_proxies(outcome).is_empty() => {
                Self::Partial
            }
            None => Self::Whole,
        }
    }
}

fn has_failing_requests(outcome: &Outcome) -> bool {
    !outcome.split.failing_proxies.is_empty()
        || outcome.stranded.iter().any(|stranded| stranded.gets_requests)
}

/// Returns the worst fate of confirmed writes, including the data that only the failed disks have.
pub(crate) fn durability(simulation: &Simulation<'_>, outcome: &Outcome) -> Durability {
    if !data::losses(simulation, outcome).is_empty() {
        return Durability::AtRisk;
    }
    simulation.writes(outcome).iter().map(|writes| writes.durability).max().unwrap_or(Durability::Kept)
}

/// Names the failures, and sums up their effect. `lost` is the number of rows of lost components.
pub(crate) fn headline(simulation: &Simulation<'_>, outcome: &Outcome, lost: usize) -> String {
    format!("{}: {}", event(simulation, outcome), effect(simulation, outcome, lost))
}

/// Names the failures and partitions.
pub(crate) fn event(simulation: &Simulation<'_>, outcome: &Outcome) -> String {
    let mut events = Vec::new();
    let names: Vec<&str> = outcome.failures.iter().map(|failure| simulation.failure_name(*failure)).collect();
    if !names.is_empty() {
        let has = if names.len() == 1 { "has" } else { "have" };
        events.push(format!("{} {has} failed", words::listed(&names)));
    }
    events
        .extend(outcome.split.partitions.iter().map(|partition| partition::describe(simulation, partition)));
    events.join(", and ")
}

/// Sums up the effect of the failures. `lost` is the number of rows of lost components.
pub(crate) fn effect(simulation: &Simulation<'_>, outcome: &Outcome, lost: usize) -> String {
    let components = if lost == 1 { "1 component".to_owned() } else { format!("{lost} components") };
    let availability = Availability::of(simulation, outcome);
    let effect = match availability {
        Availability::Lost => format!("{components} {} lost", if lost == 1 { "is" } else { "are" }),
        Availability::MayBeLost => format!("{components} may be lost"),
        Availability::Partial if has_failing_requests(outcome) => "some requests can fail".to_owned(),
        Availability::Partial => "some clients get no answer".to_owned(),
        Availability::Whole => "all stays available".to_owned(),
    };
    match (availability, durability(simulation, outcome)) {
        (Availability::Whole, Durability::Kept) => "nothing is lost".to_owned(),
        // A lost component is an alarm already, so only the tables name its writes.
        (Availability::Lost, _) | (_, Durability::Kept) => effect,
        (_, Durability::AtRisk) => format!("{effect}; confirmed writes are at risk"),
        _ => format!("{effect}; the fate of confirmed writes is unknown"),
    }
}
