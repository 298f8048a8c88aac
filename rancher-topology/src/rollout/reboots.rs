//! The interruptions that only a reboot causes.
//!
//! An update reloads a proxy, and its node keeps its addresses. A reboot takes both away, as a lost node does.

use super::interruptions::{Interruption, Reason};
use crate::failure::{Cause, Failure, Simulation, Thing};
use crate::topology::{NodeId, Topology};

/// The reboot of a node.
pub(super) struct Reboot {
    /// The position of its step.
    pub(super) position: usize,
    pub(super) node: NodeId,
}

/// Returns what fails because an address is gone while its node reboots.
pub(super) fn lost_addresses(topology: &Topology, reboots: &[Reboot]) -> Vec<Interruption> {
    if reboots.is_empty() {
        return Vec::new();
    }
    let simulation = Simulation::of(topology);
    let outcome_of = simulation.losses_only();
    let mut interruptions = Vec::new();
    for &Reboot { position, node } in reboots {
        let outcome = outcome_of(&[Failure::Node(node)]);
        let mut add = |thing: Thing, cause: &Cause, is_lost: bool| {
            let reason = match *cause {
                Cause::FirstAddress(balancer, _) => Reason::FirstAddress { balancer, node, all: is_lost },
                Cause::StuckAddress(_) => Reason::StuckAddress(node),
                _ => return,
            };
            interruptions.push(Interruption::new(thing, Some((position, position)), reason));
        };
        for (thing, loss) in outcome.lost() {
            add(thing, &loss.cause, loss.certain);
        }
        for stranded in &outcome.stranded {
            add(Thing::Service(stranded.service), &stranded.cause, false);
        }
    }
    interruptions
}
