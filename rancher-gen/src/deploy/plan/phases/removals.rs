//! The phases that uninstall the machines that have left the topology, and erase their secrets.

use rancher_topology::topology::Backups;

use super::kubernetes;
use crate::deploy::plan::analysis::rollout::Rollout;
use crate::deploy::plan::{PlanInput, Schedule};
use crate::deploy::secrets::used_by_nodes;
use crate::deploy::step::erase_secrets::EraseOnFormerNodes;
use crate::deploy::step::uninstall::UninstallNode;
use crate::deploy::survey::{Machine, Survey};
use crate::remote::protocol::installation::EraseSecrets;

pub(in crate::deploy::plan) fn uninstall_former_nodes(rollout: &mut Rollout<'_>, schedule: &mut Schedule) {
    let PlanInput { topology, survey, .. } = rollout.input;
    for machine in former_nodes(survey) {
        let is_member = rollout
            .kubernetes
            .as_ref()
            .is_some_and(|cluster| cluster.registration_of(&machine.host).is_some());
        if !is_member {
            schedule.append(topology, UninstallNode::from_running_cluster(topology, survey, machine));
        }
    }
    // If a firewall changes, they have left before that.
    kubernetes::remove_former_members(rollout, schedule);
}

pub(in crate::deploy::plan) fn erase_secrets(
    PlanInput { topology, survey, .. }: PlanInput<'_>,
    schedule: &mut Schedule,
) {
    let hosts: Vec<_> = former_nodes(survey).map(|machine| machine.host.clone()).collect();
    if hosts.is_empty() {
        return;
    }
    // The backups of a service that has left keep their password, also if the other ones get a new one.
    let is_only_replaced = |name: &String| {
        name.starts_with(Backups::PASSWORD)
            && survey.machines.iter().any(|machine| machine.pending.changed_secrets.contains(name))
    };
    let names = used_by_nodes(topology).into_iter().filter(|name| !is_only_replaced(name)).collect();
    schedule.append(topology, EraseOnFormerNodes { hosts, request: EraseSecrets { names } });
}

/// Returns the machines that leave, and can still be told so.
pub(in crate::deploy::plan) fn former_nodes(survey: &Survey) -> impl Iterator<Item = &Machine> {
    survey
        .machines
        .iter()
        .filter(|machine| machine.leaves() && machine.takes_part() && machine.state.installed)
}
