//! The key, the settings and the major version of a database with `placement`.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::topology::DatabaseCluster;

use super::{has_our_postgresql, is_empty};
use crate::deploy::plan::PlanInput;
use crate::deploy::plan::analysis::jobs;
use crate::deploy::refusal::{Consent, Obstacle, Refusal};
use crate::deploy::report::Plan;
use crate::deploy::step::members::MemberStep;
use crate::deploy::survey::Machine;

/// Copies the key of the working members to the others. If no member has one, the first member creates it.
pub(super) fn share_key(input: PlanInput<'_>, cluster: &DatabaseCluster) -> Option<MemberStep> {
    let store = &input.topology[cluster.store];
    let members = input.survey.members().filter(|(node, _)| store.placement.contains(node));
    let machines: Vec<&Machine> = members.map(|(_, machine)| machine).collect();
    let holders = |key: &String| {
        machines.iter().filter(|machine| machine.state.member_key_digest.as_ref() == Some(key)).count()
    };
    // Of equal candidates, `max_by_key` returns the last one.
    let source = machines.iter().rev().max_by_key(|machine| {
        let holders = machine.state.member_key_digest.as_ref().map(holders);
        (holders.is_some() && machine.runs_service(input.topology, &store.name), holders)
    })?;
    let key = &source.state.member_key_digest;
    let lacking = machines.iter().filter(|machine| key.is_none() || machine.state.member_key_digest != *key);
    let targets: Vec<_> =
        lacking.map(|machine| machine.host.clone()).filter(|host| *host != source.host).collect();
    if targets.is_empty() && key.is_some() {
        return None;
    }
    Some(MemberStep::ShareKey { database: cluster.name.to_string(), source: source.host.clone(), targets })
}

/// Patroni knows its synchronous replica by name, and could promote a member that lacks confirmed writes.
pub(super) fn check_names(input: PlanInput<'_>, cluster: &DatabaseCluster, plan: &mut Plan) {
    let topology = input.topology;
    for old in &input.survey.earlier {
        let Some(old_cluster) = old.database_clusters.iter().find(|other| other.name == cluster.name) else {
            continue;
        };
        let old_nodes = || old[old_cluster.server].placement.iter().map(|node| &old[*node]);
        for node in topology[cluster.server].placement.iter().map(|node| &topology[*node]) {
            let Some(before) = old_nodes().find(|other| other.machine_address == node.machine_address) else {
                continue;
            };
            if before.name != node.name && old_nodes().any(|other| other.name == node.name) {
                let reason = format!(
                    "{} would get the name of the member {}, so a failover of {} could lose confirmed writes.\n\
                     Keep its name, or choose one that no member has now.",
                    before.name, node.name, cluster.name
                );
                return plan.refuse(Obstacle::new(Refusal::Members, reason));
            }
        }
    }
}

const LIBRARIES: &str = "shared_preload_libraries";

fn settings_of(cluster: &DatabaseCluster) -> BTreeMap<&str, &str> {
    cluster
        .settings
        .iter()
        .chain(&cluster.derived_settings)
        .map(|(name, value)| (name.as_str(), value.as_str()))
        .collect()
}

/// A new slot reaches a replica only while that is stopped, and Patroni drops a slot that leaves the file.
pub(super) fn describe_slots(input: PlanInput<'_>, cluster: &DatabaseCluster, plan: &mut Plan) {
    let slots_of = |cluster: &DatabaseCluster| -> BTreeSet<[String; 3]> {
        let users = cluster.users.iter();
        users
            .flat_map(|user| {
                user.slots
                    .iter()
                    .map(|(slot, plugin)| [slot.clone(), plugin.clone(), user.database.to_string()])
            })
            .collect()
    };
    let (name, new_slots) = (&cluster.name, slots_of(cluster));
    let earlier = input.survey.earlier.iter().flat_map(|old| &old.database_clusters);
    for old_slots in earlier.filter(|old| old.name == *name && !input.request.is_rollback()).map(slots_of) {
        for [slot, ..] in old_slots.difference(&new_slots) {
            plan.warnings.push(format!(
                "{name} drops the slot {slot}, with the changes that its consumer has not read"
            ));
        }
        if !new_slots.is_subset(&old_slots) && input.topology[cluster.server].placement.len() > 1 {
            plan.interrupt(
                name,
                None,
                "its replicas restart for a new slot, and writes pause for some seconds".to_owned(),
            );
        }
    }
}

/// Names what the job of a running database can interrupt. Only PostgreSQL knows which settings need a restart.
pub(super) fn describe_setup(input: PlanInput<'_>, cluster: &DatabaseCluster, plan: &mut Plan) {
    let name = &cluster.name;
    let mut earlier =
        input.survey.earlier.iter().flat_map(|old| &old.database_clusters).filter(|old| old.name == *name);
    if input.request.is_rollback() && !jobs::sets_new_password(input, cluster.setup) {
        if earlier
            .any(|old| settings_of(old) != settings_of(cluster) || *old.replication != *cluster.replication)
        {
            plan.warnings.push(format!("a rollback runs no job, so {name} keeps its current settings until you deploy the earlier file"));
        }
        return;
    }
    let mut changed_settings = BTreeSet::new();
    let new_settings = settings_of(cluster);
    for old_settings in earlier.map(settings_of) {
        let keys = old_settings.keys().chain(new_settings.keys());
        changed_settings.extend(keys.filter(|key| old_settings.get(*key) != new_settings.get(*key)).copied());
    }
    // These two follow `archive_mode`, and need no restart.
    changed_settings.retain(|key| !["archive_command", "archive_timeout"].contains(key));
    // A member whose installed scripts report no state also lacks the derived settings, even with the same file.
    let reports_no_state = |machine: &Machine| {
        machine.runs_service(input.topology, name)
            && machine.state.database.is_none()
            && has_our_postgresql(machine)
    };
    if input.survey.machines.iter().any(reports_no_state) && cluster.derived_settings.contains_key(LIBRARIES)
    {
        changed_settings.insert(LIBRARIES);
    }
    if !changed_settings.is_empty() {
        let keys = Vec::from_iter(changed_settings).join(" or ");
        let reason = format!(
            "if the change of {keys} needs a restart, its members restart in turn, and writes pause for some seconds"
        );
        plan.interrupt(name, None, reason);
    }
    if jobs::sets_new_password(input, cluster.setup) {
        let reason = "a user gets a new password, so a client cannot open connections until it is replaced";
        plan.interrupt(name, None, reason.to_owned());
    }
}

/// Each major version has its own folder. In a new one the database would be empty, and in an earlier one it would lack writes.
pub(super) fn check_version(input: PlanInput<'_>, cluster: &DatabaseCluster, plan: &mut Plan) {
    let PlanInput { topology, survey, request, options, .. } = input;
    let name = cluster.name.to_string();
    let wanted = DatabaseCluster::data_folder(cluster.major);
    let machines = topology[cluster.server].placement.iter().map(|node| survey.of(*node));
    let folders: Vec<(&Machine, &String)> =
        machines.filter_map(|machine| Some((machine, machine.state.postgresql_folder.as_ref()?))).collect();
    let Some((machine, folder)) = folders.iter().find(|(_, folder)| **folder != wanted) else { return };
    // A member that has missed an upgrade, or a new one with old files, gets its data from the others.
    let is_in_use =
        folders.iter().any(|(machine, folder)| **folder == wanted && machine.runs_service(topology, &name));
    let has_other_etcd =
        machine.state.member_key_digest.is_none() && !is_empty(input, cluster.store, machine);
    if !is_in_use && has_other_etcd && !has_our_postgresql(machine) {
        let reason = format!(
            "{} has the data of another etcd, and of a PostgreSQL in {folder}.\n\
             Give {name} other nodes, and restore a backup there.",
            machine.host.name
        );
        return plan.refuse(Obstacle::new(Refusal::Members, reason));
    }
    if is_in_use || request.decides_data_of(&name, options) {
        return;
    }
    let reason = format!(
        "{name} has its latest data in {folder} on {}, and would start on {wanted} without it.",
        machine.host.name
    );
    let mut obstacle = Obstacle::new(Refusal::DataFormat, reason);
    if topology.backup_of(cluster.server).is_some() && !request.is_rollback() {
        obstacle = obstacle.unless(
            "To stop its clients, and bring the data along in a dump",
            Consent::Upgrade(name.clone()),
        );
    }
    plan.refuse(obstacle.unless("To go on without that data", Consent::Leave(name)));
}
