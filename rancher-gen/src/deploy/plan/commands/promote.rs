//! `promote`: gives a database another leader. It changes one member, so the others can be in any state.

use std::cmp::Reverse;

use crate::deploy::plan::analysis::preflight;
use crate::deploy::plan::{PlanInput, Schedule};
use crate::deploy::refusal::{Advice, AdviceEffect, Obstacle, Refusal};
use crate::deploy::report::Plan;
use crate::deploy::request::{Promotion, database};
use crate::deploy::step::database::DatabaseStep;
use crate::deploy::survey::members::listed_by;
use crate::deploy::survey::writes::{DataMember, Writes};
use crate::remote::protocol::database::DatabaseAction;
use crate::remote::protocol::members::MemberRole;

pub(in crate::deploy::plan) fn plan(input: PlanInput<'_>, promotion: &Promotion, schedule: &mut Schedule) {
    let PlanInput { topology, survey, .. } = input;
    schedule.plan.obstacles = preflight::for_any_version(input);
    let Ok(cluster) = database(topology, &promotion.database) else { return };
    if !schedule.plan.obstacles.is_empty() {
        return;
    }
    let writes = Writes::of(topology, cluster, &survey.machines);
    let candidate = match choose(&writes, promotion) {
        Ok(candidate) if candidate.state.leads => return,
        Ok(candidate) => candidate,
        Err(reason) => {
            return schedule
                .plan
                .refuse(Obstacle::new(Refusal::Members, reason).advising(Advice::look_first()));
        }
    };
    let accepts_loss = writes.leader().is_none() && !writes.are_all_on(candidate);
    if accepts_loss {
        refuse_loss(input, &writes, candidate, &promotion.database, &mut schedule.plan);
    }
    let step =
        DatabaseStep::new(&candidate.machine.host, &cluster.name, DatabaseAction::TakeLead { accepts_loss });
    let number = schedule.append(topology, step);
    let reason = "its clients have to connect again, and writes wait for some seconds".to_owned();
    schedule.plan.interrupt(&cluster.name, Some(number.to_string()), reason);
}

/// The error is the reason for a refusal.
fn choose<'a>(
    writes: &Writes<'a>,
    Promotion { database, node, .. }: &Promotion,
) -> Result<DataMember<'a>, String> {
    if writes.members.is_empty() {
        return Err(format!(
            "No member of {database} reports its state. If an earlier release has installed it, deploy first."
        ));
    }
    if !writes.has_majority {
        return Err(format!(
            "{database} has no majority, so no member can lead. See {}/blob/main/docs/configuration/postgresql.md#two-servers-are-gone",
            env!("CARGO_PKG_REPOSITORY")
        ));
    }
    let is_wanted = |member: &DataMember<'_>| {
        member.state.runs
            && !member.machine.is_skipped
            && node.as_ref().is_none_or(|node| node == member.name())
    };
    let subject = node.as_deref().map_or("No other member".to_owned(), |node| format!("No member on {node}"));
    let Some(leader) = writes.leader() else {
        let candidate =
            if node.is_some() { writes.members.iter().copied().find(is_wanted) } else { writes.latest(true) };
        return candidate.filter(is_wanted).ok_or_else(|| format!("{subject} of {database} runs."));
    };
    if node.as_deref() == Some(leader.name()) {
        return Ok(leader);
    }
    if writes.members.len() == 1 && node.is_none() {
        return Err(format!("{} leads {database}, and no other member answers or exists.", leader.name()));
    }
    // A replica that streams gets all writes before the leader stops.
    let mut replicas = listed_by(leader.machine, database);
    replicas.retain(|listed| listed.role != MemberRole::Leader);
    replicas.sort_by_key(|listed| (Reverse(listed.role == MemberRole::Synchronous), listed.lag()));
    let member_of = |name: &str| writes.members.iter().copied().find(|member| member.name() == name);
    let candidate = replicas.iter().filter_map(|listed| member_of(&listed.name)).find(is_wanted);
    candidate.ok_or_else(|| format!("{subject} of {database} follows the leader {}.", leader.name()))
}

fn refuse_loss(
    input: PlanInput<'_>,
    writes: &Writes<'_>,
    candidate: DataMember<'_>,
    database: &str,
    plan: &mut Plan,
) {
    let loss = writes.describe_loss(candidate);
    if input.options.accepts(Refusal::LostWrites) {
        plan.warnings.push(loss);
        return;
    }
    let mut obstacle = Obstacle::new(Refusal::LostWrites, loss);
    if let Some(latest) = writes.latest(true).filter(|latest| writes.are_all_on(*latest)) {
        obstacle = obstacle.advising(Advice::run(
            "To keep them",
            AdviceEffect::Repairs,
            "promote",
            &[database, latest.name()],
        ));
    }
    plan.refuse(obstacle.unless_accepted("To go on without them"));
}
