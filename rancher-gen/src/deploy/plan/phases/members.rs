//! The phase that removes members, and shares their key. Members join with the installation of their node.

use crate::deploy::plan::Schedule;
use crate::deploy::plan::analysis::rollout::Rollout;

pub(in crate::deploy::plan) fn prepare(rollout: &Rollout<'_>, schedule: &mut Schedule) {
    for step in &rollout.members.first_steps {
        schedule.append(rollout.input.topology, step.clone());
    }
}
