//! The phase that replaces the data of services with backups. The ordinary installations and jobs then start everything.

use rancher_topology::rollout::{installed_on, servers_of_job};
use rancher_topology::topology::ServiceId;

use super::installations;
use crate::deploy::plan::Schedule;
use crate::deploy::plan::analysis::chosen_backup::ChosenBackup;
use crate::deploy::plan::analysis::restore::Restoration;
use crate::deploy::plan::analysis::rollout::Rollout;
use crate::deploy::request::Source;
use crate::deploy::step::Change;
use crate::deploy::step::restore::{RestoreStep, RestoreWork};
use crate::deploy::step::stop_clients::{NamesOnNode, StopClients};
use crate::remote::protocol::backups::{Choice, RestoreAction};

pub(in crate::deploy::plan) fn replace_data(rollout: &mut Rollout<'_>, schedule: &mut Schedule) {
    let topology = rollout.input.topology;
    let restoration = rollout.restoration.clone();
    let chosen = &restoration.chosen;

    let source = rollout.input.request.restore().map(|restore| &restore.source);
    let is_upgrade = source == Some(&Source::LastDump);
    let stage_all = || {
        chosen.iter().map(|backup| {
            step_for(&restoration, backup, |service, choice| RestoreAction::Stage { service, choice })
        })
    };

    // Every backup is fetched and checked before any service stops.
    if let Some(Source::File(file)) = source {
        for backup in chosen {
            let receive = |service, _| RestoreAction::Receive { service, file: file.clone() };
            schedule.append(topology, step_for(&restoration, backup, receive));
        }
    }
    if !is_upgrade {
        for (backup, mut step) in chosen.iter().zip(stage_all()) {
            // The other members copy the new leader when the site is down already.
            let members = marks(&restoration, std::slice::from_ref(backup), |service| {
                RestoreAction::CheckRoom { service }
            });
            for (node, check) in members {
                if backup.replaces_members && rollout.input.survey.of(node).state.installed {
                    step.work.entry(node).or_insert(check);
                }
            }
            schedule.append(topology, step);
        }
    }
    // A load that lacks a locale would fail while the site is down.
    for backup in chosen.iter().filter(|backup| is_upgrade && backup.is_in_place) {
        let work = marks(&restoration, std::slice::from_ref(backup), |service| RestoreAction::CheckLocales {
            service,
        });
        schedule.append(topology, RestoreStep { work, ..RestoreStep::default() });
    }
    if let Some(stop) = stop_clients(&restoration) {
        rollout.restoration.stop_number = Some(schedule.append(topology, stop));
    }
    // The dump for an upgrade has to come after the last write.
    if is_upgrade {
        for backup in chosen {
            schedule.append(
                topology,
                step_for(&restoration, backup, |service, _| RestoreAction::Freeze { service }),
            );
        }
        for step in stage_all() {
            schedule.append(topology, step);
        }
    }

    let mut empty_starts: Vec<(ServiceId, Vec<Change>)> = Vec::new();
    for backup in chosen.iter().filter(|backup| restoration.lacks_server(backup)) {
        let changes = split_off_empty_start(&restoration, backup.service, &mut rollout.installations);
        if !changes.is_empty() {
            empty_starts.push((backup.service, changes));
        }
    }
    // A single replacement protects itself. Between two steps, the data would be a mix, or empty.
    if chosen.len() + empty_starts.len() > 1 || chosen.iter().any(|backup| backup.replaces_members) {
        let work = marks(&restoration, chosen, |service| RestoreAction::Begin { service });
        schedule.append(topology, RestoreStep { work, ..RestoreStep::default() });
    }

    // The folders come first, because the start of an empty server can start their services too.
    let mut in_order: Vec<&ChosenBackup<'_>> = chosen.iter().collect();
    in_order.sort_by_key(|backup| backup.is_in_place);
    for (position, backup) in in_order.iter().enumerate() {
        for (_, changes) in empty_starts.extract_if(.., |(service, _)| *service == backup.service) {
            let pending_jobs = rollout.due_jobs.keys().copied().collect();
            installations::install(rollout, changes, Vec::new(), &pending_jobs, None, schedule);
        }
        let mut steps = replacement(&restoration, backup);
        let end = |backups| marks(&restoration, backups, |service| RestoreAction::End { service });
        if let Some(last_step) = steps.last_mut() {
            // After the upgrade of a container, the installed version cannot read the data. So only the installation removes the mark.
            if position + 1 == in_order.len() && !is_upgrade {
                last_step.marks = end(chosen);
            } else if is_upgrade && backup.is_in_place {
                last_step.marks = end(std::slice::from_ref(backup));
            }
        }
        for step in steps {
            let replaces_data = step.replaces.is_some();
            let number = schedule.append(topology, step);
            if replaces_data {
                rollout.restoration.replacement_numbers.insert(backup.service, number);
            }
        }
    }
}

/// Returns the steps that give a service the staged data.
fn replacement(restoration: &Restoration<'_>, backup: &ChosenBackup<'_>) -> Vec<RestoreStep> {
    let mut step = step_for(restoration, backup, |service, choice| {
        if backup.replaces_members {
            RestoreAction::Exchange { service, choice }
        } else if backup.is_in_place {
            RestoreAction::Load { service, choice }
        } else {
            RestoreAction::Replace { service, choice }
        }
    });
    step.replaces = Some(restoration.input.topology[backup.service].name.to_string());
    if !backup.replaces_members {
        return vec![step];
    }
    // The other members stop first, so that none takes the lead with the present data. They keep it until the new leader runs.
    let on_other_members = |action: fn(String) -> RestoreAction| {
        let mut work = marks(restoration, std::slice::from_ref(backup), action);
        work.retain(|node, _| !step.work.contains_key(node));
        RestoreStep { work, ..RestoreStep::default() }
    };
    let halt = on_other_members(|service| RestoreAction::Halt { service });
    let mut renew = on_other_members(|service| RestoreAction::Renew { service });
    step.is_after_halt = !halt.work.is_empty();
    renew.is_after_halt = true;
    [halt, step, renew].into_iter().filter(|step| !step.work.is_empty()).collect()
}

/// Returns a step for all nodes that get a backup. `action` gets the name of the service and the choice.
fn step_for(
    restoration: &Restoration<'_>,
    backup: &ChosenBackup<'_>,
    action: impl Fn(String, Choice) -> RestoreAction,
) -> RestoreStep {
    let service = &restoration.input.topology[backup.service].name;
    let mut step = RestoreStep {
        backup: backup.describe(),
        replaces_members: backup.replaces_members,
        ..RestoreStep::default()
    };
    for node in restoration.targets(backup) {
        step.work.insert(node, vec![action(service.to_string(), backup.choice())]);
        if !restoration.input.survey.of(node).state.installed {
            step.new_nodes.push(node);
        }
    }
    step
}

fn marks(
    restoration: &Restoration<'_>,
    chosen: &[ChosenBackup<'_>],
    action: impl Fn(String) -> RestoreAction,
) -> RestoreWork {
    let mut marks = RestoreWork::new();
    for backup in chosen {
        let service = &restoration.input.topology[backup.service].name;
        for node in restoration.marked_nodes(backup) {
            marks.entry(node).or_default().push(action(service.to_string()));
        }
    }
    marks
}

/// Returns `None` if nothing is installed that could use the data.
fn stop_clients(restoration: &Restoration<'_>) -> Option<StopClients> {
    let topology = restoration.input.topology;
    let mut nodes = Vec::new();
    for node in restoration.nodes() {
        if !restoration.input.survey.of(node).state.installed {
            continue;
        }
        let mut names = NamesOnNode { node, clients: Vec::new(), servers: Vec::new() };
        for (name, service) in installed_on(topology, node) {
            if restoration.is_client(service) {
                names.clients.push(name.to_string());
            } else if restoration.chosen.iter().any(|backup| topology[backup.service].name == service.name) {
                names.servers.push(name.to_string());
            }
        }
        nodes.push(names);
    }
    if nodes.is_empty() { None } else { Some(StopClients::new(nodes)) }
}

/// Takes the start of an empty server out of the installations, and returns it. Its clients stay behind for later.
///
/// The nodes of the service and of its own servers start together, because they can be a new quorum.
fn split_off_empty_start(
    restoration: &Restoration<'_>,
    service: ServiceId,
    installations: &mut [Change],
) -> Vec<Change> {
    let topology = restoration.input.topology;
    let servers = servers_of_job(topology, service);
    let mut early_changes = Vec::new();
    for later in installations {
        if !servers.iter().chain([&service]).any(|id| topology[*id].placement.contains(&later.node)) {
            continue;
        }
        let mut held = Vec::new();
        for (name, installed) in installed_on(topology, later.node) {
            if restoration.is_client(installed) || !installed.awaits.is_empty() {
                held.push(name.to_string());
            }
        }
        let services = later.services.extract_if(.., |change| !held.contains(&change.name)).collect();
        early_changes.push(Change { services, held, ..later.clone() });
        later.is_new = false;
        later.firewall = false;
    }
    early_changes
}
