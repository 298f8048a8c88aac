//! The phases that change the passwords of database containers and of the backups.

use std::collections::BTreeSet;

use rancher_topology::rollout::initial_secrets;
use rancher_topology::topology::Backups;

use crate::answers::failure::words::listed;
use crate::deploy::plan::analysis::rollout::Rollout;
use crate::deploy::plan::{PlanInput, Schedule};
use crate::deploy::refusal::{Obstacle, Refusal};
use crate::deploy::step::passwords::PasswordStep;
use crate::deploy::stored_secrets;
use crate::deploy::survey::{Machine, differences};
use crate::remote::protocol::changes::PendingChanges;
use crate::remote::protocol::passwords::ChangePasswords;

pub(in crate::deploy::plan) fn change(rollout: &Rollout<'_>, schedule: &mut Schedule) {
    let input = rollout.input;
    refuse_different_values(input, schedule);
    refuse_change_during_move(rollout, schedule);
    refuse_skipped_servers(input, schedule);

    // The backups come first, because their failure leaves all clients working.
    let services =
        append(input, ChangePasswords::AddToBackups, |pending| &pending.backup_passwords, schedule);
    if !services.is_empty() && !input.request.is_rollback() {
        schedule.plan.notes.push(format!(
            "keep the new password of the backups outside the cluster too, and the former one until this has succeeded. \
             Then only the new one opens the backups of {}, also the earlier ones",
            listed(&Vec::from_iter(services))
        ));
    }
    for service in
        append(input, ChangePasswords::OfDatabases, |pending| &pending.database_passwords, schedule)
    {
        // The clients would be shut out while the backup is fetched, and stay so if that fails.
        if input.request.restore().is_some() {
            let reason = format!(
                "{service} would get a new password during a restore. Deploy the new value before or after it."
            );
            schedule.plan.refuse(Obstacle::new(Refusal::SplitPassword, reason));
        }
        let reason = "it gets a new password, so a client cannot open connections until it is replaced";
        schedule.plan.interrupt(service, None, reason.to_owned());
    }
}

/// A skipped node still needs the former password.
pub(in crate::deploy::plan) fn retire(input: PlanInput<'_>, schedule: &mut Schedule) {
    if !input.survey.machines.iter().any(|machine| machine.is_skipped) {
        append(
            input,
            ChangePasswords::RetireFromBackups,
            |pending| &pending.former_backup_passwords,
            schedule,
        );
    } else if input.survey.members().any(|(_, machine)| !machine.pending.former_backup_passwords.is_empty()) {
        let note =
            "the former password still opens the dumps and copies, until a deployment reaches all nodes";
        schedule.plan.notes.push(note.to_owned());
    }
}

/// Appends a step for the nodes that report work, and returns the names that they report.
fn append<'a>(
    input: PlanInput<'a>,
    request: ChangePasswords,
    names_of: fn(&PendingChanges) -> &Vec<String>,
    schedule: &mut Schedule,
) -> BTreeSet<&'a str> {
    let mut members: Vec<_> =
        input.survey.members().filter(|(_, machine)| !names_of(&machine.pending).is_empty()).collect();
    // Only the leader can keep its base backups away while it writes to the archive. The others then find nothing to write.
    members.sort_by_key(|(_, machine)| !machine.state.database.as_ref().is_some_and(|member| member.leads));
    let mut nodes = Vec::new();
    for (node, machine) in &members {
        let mut names = names_of(&machine.pending).clone();
        names.dedup();
        nodes.push((*node, names));
    }
    if !nodes.is_empty() {
        schedule.append(input.topology, PasswordStep { request, nodes });
    }
    members.iter().flat_map(|(_, machine)| names_of(&machine.pending)).map(String::as_str).collect()
}

/// After an interruption, some nodes can have the new value. The database or the storage keeps only one.
fn refuse_different_values(input: PlanInput<'_>, schedule: &mut Schedule) {
    let PlanInput { topology, survey, request, .. } = input;
    let machines: Vec<&Machine> = survey.members().map(|(_, machine)| machine).collect();
    let retires = !request.is_rollback()
        && machines.iter().any(|machine| !machine.pending.former_backup_passwords.is_empty());
    for secret in stored_secrets::changed_by_deploy(topology) {
        let is_changing = survey.is_changing(&secret) || retires && secret.starts_with(Backups::PASSWORD);
        if is_changing && has_several_values(&machines, &secret) {
            let reason = format!(
                "The nodes have different values of {}, and a database or the backups can keep only one.\n\
                 Deploy with the right value: --secrets FILE",
                differences::secret(topology, &secret)
            );
            schedule.plan.refuse(Obstacle::new(Refusal::SplitPassword, reason));
        }
    }
}

/// The old node does not get the new value, and the new node has no running server.
fn refuse_change_during_move(rollout: &Rollout<'_>, schedule: &mut Schedule) {
    let PlanInput { topology, survey, .. } = rollout.input;
    for data_move in &rollout.data.moves {
        let name = &data_move.folder.service;
        let Some(id) = topology.service_ids().find(|id| topology[*id].name.as_str() == name) else {
            continue;
        };
        let Some(old_node) = survey.machines.iter().find(|machine| machine.host == data_move.from) else {
            continue;
        };
        for secret in stored_secrets::of_service(topology, id) {
            let is_new = old_node.pending.changed_secrets.contains(&secret);
            if is_new || has_several_values(&[old_node, survey.of(data_move.to)], &secret) {
                let reason = format!(
                    "{name} would move with a copy of {} that differs from the value on its new node.\n\
                     Pass its present value with --secrets, and change it before or after the move.",
                    differences::secret(topology, &secret)
                );
                schedule.plan.refuse(Obstacle::new(Refusal::SplitPassword, reason));
            }
        }
    }
}

/// The clients would get a password that their database lacks.
fn refuse_skipped_servers(input: PlanInput<'_>, schedule: &mut Schedule) {
    let PlanInput { topology, survey, request, .. } = input;
    for id in topology.service_ids() {
        let service = &topology[id];
        if request.is_rollback() || !service.placement.iter().all(|node| survey.of(*node).is_skipped) {
            continue;
        }
        for secret in initial_secrets(topology, id) {
            if survey.members().any(|(_, machine)| {
                machine.pending.changed_secrets.iter().any(|name| name == secret.as_str())
            }) {
                let reason = format!(
                    "{} is skipped, so it would not get the new value of {secret}. Deploy that value when its node is back.",
                    service.name
                );
                schedule.plan.refuse(Obstacle::new(Refusal::SplitPassword, reason));
            }
        }
    }
}

fn has_several_values(machines: &[&Machine], secret: &str) -> bool {
    let entries = machines.iter().flat_map(|machine| &machine.state.secret_digests);
    let digests: BTreeSet<&String> =
        entries.filter(|entry| entry.name == secret).map(|entry| &entry.digest).collect();
    digests.len() > 1
}
