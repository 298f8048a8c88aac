//! The phase that connects the nodes, removes members, and shares their key. Members join with the installation of their node.

use super::mesh;
use crate::deploy::plan::Schedule;
use crate::deploy::plan::analysis::rollout::Rollout;

/// The tunnel comes first: if a new node cannot be reached, the member that it replaces has to keep its vote.
pub(in crate::deploy::plan) fn connect_and_prepare(rollout: &Rollout<'_>, schedule: &mut Schedule) {
    // A member can hand over and leave only while the others still reach it.
    if mesh::displaces_former_node(rollout.input.survey) {
        prepare(rollout, schedule);
        mesh::connect(rollout.input, schedule);
    } else {
        mesh::connect(rollout.input, schedule);
        prepare(rollout, schedule);
    }
    // A member copies its data through the tunnel.
    for step in &rollout.members.repairs {
        schedule.append(rollout.input.topology, step.clone());
    }
}

fn prepare(rollout: &Rollout<'_>, schedule: &mut Schedule) {
    for step in &rollout.members.first_steps {
        schedule.append(rollout.input.topology, step.clone());
    }
}
