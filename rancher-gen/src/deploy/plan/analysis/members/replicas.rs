//! The members that leave a service with a leader. Joining needs no step.

use crate::answers::failure::words::listed;
use rancher_topology::topology::ServiceId;

use super::{has_survivor, is_empty, is_on, last_member, listed_by, stays};
use crate::deploy::plan::PlanInput;
use crate::deploy::refusal::{Obstacle, Refusal};
use crate::deploy::report::Plan;
use crate::deploy::step::members::MemberStep;
use crate::deploy::survey::Machine;
use crate::deploy::survey::members::current_members;

/// Returns the steps that stop the leaving members. It refuses them unless a staying member has the newest data.
pub(super) fn departures(input: PlanInput<'_>, id: ServiceId, plan: &mut Plan) -> Vec<MemberStep> {
    let PlanInput { topology, survey, .. } = input;
    let name = topology[id].name.as_str();
    let folders = survey.stored(topology);
    let was_member = |machine: &Machine| match machine.problem {
        Some(_) => folders.iter().any(|folder| folder.service == name && folder.node == machine.host.name),
        None => machine.state.once_healthy.iter().any(|process| process == name),
    };
    let (staying, mut leaving): (Vec<&Machine>, Vec<&Machine>) =
        survey.machines.iter().partition(|machine| stays(input, id, machine));
    leaving.retain(|machine| was_member(machine));
    let members = current_members(&survey.machines, name);
    let is_current = |machine: &&&Machine| {
        !is_empty(input, id, machine) && members.iter().any(|member| is_on(member, machine))
    };
    let current = staying.iter().filter(is_current).count();
    if current == 0 {
        let keeps_majority =
            topology.database_cluster_of(id).is_some_and(|cluster| last_member(input, cluster).is_none());
        if !leaving.is_empty() && keeps_majority && has_survivor(input, id) {
            let names: Vec<&str> = leaving.iter().map(|machine| machine.host.name.as_str()).collect();
            let reason = format!(
                "No member of {name} that stays is its leader or follows it, so only {} may have the newest data.\n\
                 If a failover is in progress, wait for it. Otherwise keep that node in the file until another member is healthy.\n\
                 If it is gone for good, see {}/blob/main/docs/configuration/postgresql.md#no-member-becomes-the-leader",
                listed(&names),
                env!("CARGO_PKG_REPOSITORY")
            );
            plan.refuse(Obstacle::new(Refusal::Members, reason));
        }
        return Vec::new();
    }
    if current == 1 && leaving.iter().any(|machine| is_current(&machine)) {
        let reason =
            "its leader is left without a replica, and strict replication then confirms no write".to_owned();
        plan.interrupt(name, None, reason);
    }
    // The leader comes last, so that it switches to a member that stays.
    leaving.sort_by_key(|machine| !listed_by(machine, name).is_empty());
    leaving.retain(|machine| machine.takes_part());
    leaving
        .iter()
        .map(|machine| MemberStep::Stop { host: machine.host.clone(), service: name.to_owned() })
        .collect()
}
