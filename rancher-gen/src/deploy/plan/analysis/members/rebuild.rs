//! The repairs of a database with `placement`: all members from the last one, or one member from the leader.

use rancher_topology::topology::DatabaseCluster;

use super::{Members, has_our_postgresql, is_empty, stays};
use crate::deploy::plan::PlanInput;
use crate::deploy::refusal::{Advice, AdviceEffect, Consent, Obstacle, Refusal};
use crate::deploy::report::Plan;
use crate::deploy::request::PointInTime;
use crate::deploy::step::database::DatabaseStep;
use crate::deploy::survey::Machine;
use crate::deploy::survey::writes::Writes;
use crate::remote::protocol::database::DatabaseAction;

/// Returns the machine from which a database can be rebuilt, if empty machines are to join it and it has no majority.
pub(in crate::deploy::plan) fn last_member<'a>(
    input: PlanInput<'a>,
    cluster: &'a DatabaseCluster,
) -> Option<&'a Machine> {
    let PlanInput { topology, survey, request, options, .. } = input;
    let writes = Writes::of(topology, cluster, &survey.machines);
    let voters = || topology[cluster.store].placement.iter().map(|node| survey.of(*node));
    // Such a machine can have later writes, and could form a second majority.
    let is_former_member = |machine: &Machine| {
        machine.problem.is_none()
            && machine.state.member_key_digest.is_some()
            && !stays(input, cluster.store, machine)
    };
    if writes.has_majority
        || request.is_rollback()
        || request.decides_data_of(&cluster.name, options)
        || !voters().any(|machine| is_empty(input, cluster.store, machine))
        || !voters().all(Machine::takes_part)
        || survey.machines.iter().any(is_former_member)
    {
        return None;
    }
    // A member whose installed scripts report no position can still have data.
    let mut with_data = topology[cluster.server].placement.iter().map(|node| survey.of(*node));
    let without_position = with_data.find(|machine| has_our_postgresql(machine) && machine.state.installed);
    writes.latest(false).map(|member| member.machine).or(without_position)
}

impl Members {
    pub(super) fn rebuild_from_last_member(
        &mut self,
        input: PlanInput<'_>,
        cluster: &DatabaseCluster,
        plan: &mut Plan,
    ) {
        let Some(last) = last_member(input, cluster) else { return };
        let store = input.topology[cluster.store].name.to_string();
        let variables = format!(
            "ETCD_INITIAL_CLUSTER={}=https://{}:2380\nETCD_INITIAL_CLUSTER_STATE=new",
            last.host.name,
            last.host.node_address()
        );
        self.repairs.push(DatabaseStep::new(
            &last.host,
            &cluster.name,
            DatabaseAction::Found { store, variables },
        ));
        for (node, machine) in input.survey.members() {
            if stays(input, cluster.store, machine) && machine.host != last.host {
                self.join(input, cluster.store, node, &last.host, None);
            }
        }
        self.managed.insert(cluster.store);
        self.refounded.insert(cluster.store);
        ask_for_consent(input, cluster, last, plan);
    }
}

fn ask_for_consent(input: PlanInput<'_>, cluster: &DatabaseCluster, last: &Machine, plan: &mut Plan) {
    let PlanInput { topology, survey, options, .. } = input;
    let (name, database) = (&last.host.name, &cluster.name);
    let writes = Writes::of(topology, cluster, &survey.machines);
    let member = writes.members.iter().copied().find(|member| member.machine.host == last.host);
    let holder = member.filter(|member| writes.is_holder(*member));
    let extent = match (member, holder.and(writes.confirmed)) {
        (_, Some(record)) => format!(
            "{name} has all writes that {database} had confirmed when {name} last saw a leader, at {}. \
             If the other servers ran after that time, it lacks their later writes.",
            PointInTime::from_seconds(record.time)
        ),
        (Some(member), None) => writes.describe_loss(member),
        (None, None) => format!("It is not known whether {name} has all confirmed writes of {database}."),
    };
    let mut refusals = vec![Refusal::LostMajority];
    if holder.is_none() {
        refusals.push(Refusal::LostWrites);
    }
    let danger = "The former servers must never start again: together they would run a second database.";
    if refusals.iter().all(|refusal| options.accepts(*refusal)) {
        plan.warnings.push(format!("{extent} {danger}"));
        return;
    }
    let reason = format!(
        "{database} has no majority that could accept new members. If a former server can start again, start it.\n{extent}\n{danger}"
    );
    let consent = Consent::Accept(refusals.iter().map(|refusal| refusal.id().to_owned()).collect());
    plan.refuse(
        Obstacle::new(Refusal::LostMajority, reason)
            .unless(&format!("To rebuild {database} from {name}"), consent),
    );
}

/// Returns a step for each member that cannot follow the leader. One with confirmed writes that the leader lacks needs consent.
pub(super) fn renewals(
    input: PlanInput<'_>,
    cluster: &DatabaseCluster,
    plan: &mut Plan,
) -> Vec<DatabaseStep> {
    let PlanInput { topology, survey, request, options, .. } = input;
    let writes = Writes::of(topology, cluster, &survey.machines);
    if writes.leader().is_none()
        || request.is_rollback()
        || request.restored_services().contains(&cluster.name.to_string())
    {
        return Vec::new();
    }
    let mut steps = Vec::new();
    for member in writes.members.iter().filter(|member| !member.machine.is_skipped) {
        if member.state.keeps_later_writes {
            let reason =
                format!("{} has confirmed writes of {} that the leader lacks.", member.name(), cluster.name);
            if options.accepts(Refusal::LostWrites) {
                plan.warnings.push(format!("{reason} They are set aside."));
            } else {
                let advice = Advice::run("To see how to save them", AdviceEffect::Looks, "status", &[]);
                let obstacle = Obstacle::new(Refusal::LostWrites, reason).advising(advice);
                plan.refuse(obstacle.unless_accepted("To set them aside"));
            }
        }
        if member.state.keeps_later_writes || member.state.needs_copy {
            steps.push(DatabaseStep::new(&member.machine.host, &cluster.name, DatabaseAction::Renew));
        }
    }
    steps
}
