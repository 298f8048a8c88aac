//! The single points of failure that a change adds.

use std::collections::BTreeSet;
use std::fmt;

use indexmap::IndexMap;
use rancher_topology::Topology;
use rancher_topology::change::named::few;
use rancher_topology::failure::{Failure, Simulation, ZoneId};
use schemars::JsonSchema;
use serde::Serialize;

/// An outage, with the nodes or zones that can each cause it alone.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub struct SinglePointOfFailure {
    /// The nodes, or the zones as `zone NAME`.
    pub any_of: Vec<String>,
    /// The services, databases and entry points that are lost.
    pub takes_down: Vec<String>,
    /// False if the outage depends on something that the file does not tell.
    pub is_certain: bool,
}

impl fmt::Display for SinglePointOfFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let any = if self.any_of.len() > 1 { "any of " } else { "" };
        let verb = if self.is_certain { "takes" } else { "may take" };
        write!(f, "a failure of {any}{} {verb} down {}", few(&self.any_of), few(&self.takes_down))
    }
}

/// One component that one node or zone takes down.
struct Outage {
    failed: String,
    failure: Failure,
    /// The failed zone, or the failed node's zone.
    zone: Option<ZoneId>,
    lost: String,
    is_certain: bool,
}

pub(super) fn new_single_points(old: &Topology, new: &Topology) -> Vec<SinglePointOfFailure> {
    let (before, after) = (outages(old), outages(new));
    let mut known = BTreeSet::new();
    for outage in &before {
        known.extend([
            (&outage.failed, &outage.lost, false),
            (&outage.failed, &outage.lost, outage.is_certain),
        ]);
    }
    // The zone of a node that is a single point of failure adds nothing.
    let by_nodes: BTreeSet<_> = after
        .iter()
        .filter(|outage| !matches!(outage.failure, Failure::Zone(_)))
        .map(|outage| (outage.zone, &outage.lost, outage.is_certain))
        .collect();
    let mut losses: IndexMap<(&String, bool), Vec<String>> = IndexMap::new();
    for outage in &after {
        let Outage { failed, failure, zone, lost, is_certain } = outage;
        let is_implied =
            matches!(failure, Failure::Zone(_)) && by_nodes.contains(&(*zone, lost, *is_certain));
        if !is_implied && !known.contains(&(failed, lost, *is_certain)) {
            losses.entry((failed, *is_certain)).or_default().push(lost.clone());
        }
    }
    let mut alike: IndexMap<(Vec<String>, bool), Vec<String>> = IndexMap::new();
    for ((failed, is_certain), lost) in losses {
        alike.entry((lost, is_certain)).or_default().push(failed.clone());
    }
    alike
        .into_iter()
        .map(|((takes_down, is_certain), any_of)| SinglePointOfFailure { any_of, takes_down, is_certain })
        .collect()
}

fn outages(topology: &Topology) -> Vec<Outage> {
    let simulation = Simulation::of(topology);
    let mut all = Vec::new();
    for single in simulation.single_losses() {
        for failure in &single.failures {
            let name = simulation.failure_name(*failure);
            let (zone, failed) = match *failure {
                Failure::Zone(zone) => (Some(zone), format!("zone {name}")),
                Failure::Node(node) => (simulation.zone_of(node), name.to_string()),
                _ => (None, name.to_string()),
            };
            for (thing, loss) in single.outcome.lost() {
                all.push(Outage {
                    failed: failed.clone(),
                    failure: *failure,
                    zone,
                    lost: simulation.thing_name(thing),
                    is_certain: loss.certain,
                });
            }
        }
    }
    all
}
