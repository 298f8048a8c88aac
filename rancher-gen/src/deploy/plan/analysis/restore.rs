//! The nodes and clients that a restore affects, and its obstacles. It is empty for any other request.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::document::Quorum;
use rancher_topology::rollout::{initial_secrets, installed_on, users_of};
use rancher_topology::topology::{BackupMethod, DatabaseCluster, NodeId, Service, ServiceId, ServiceKind};

use super::chosen_backup::{ChosenBackup, choose_all};
use super::{backups, members};
use crate::deploy::history::Handover;
use crate::deploy::plan::{PlanInput, Schedule};
use crate::deploy::refusal::{Obstacle, Refusal};
use crate::deploy::report::Plan;
use crate::deploy::request::Source;
use crate::deploy::step::{Change, Effect, ServiceChange};
use crate::deploy::survey::Machine;
use crate::remote::protocol::backups::Choice;
use crate::remote::protocol::state::DataClaim;

#[derive(Clone)]
pub(in crate::deploy::plan) struct Restoration<'a> {
    pub(in crate::deploy::plan) input: PlanInput<'a>,
    pub(in crate::deploy::plan) chosen: Vec<ChosenBackup<'a>>,
    /// The services and jobs that use the data.
    clients: BTreeSet<ServiceId>,
    /// The numbers of the steps that stop the clients and that replace the data, once the phase has appended them.
    pub(in crate::deploy::plan) stop_number: Option<usize>,
    pub(in crate::deploy::plan) replacement_numbers: BTreeMap<ServiceId, usize>,
}

impl<'a> Restoration<'a> {
    pub(super) fn choose(input: PlanInput<'a>, plan: &mut Plan) -> Self {
        let chosen = input.request.restore().map_or_default(|restore| choose_all(input, restore, plan));
        plan.obstacles.extend(backups::other_images(input));
        let clients = stoppable_clients(input, &chosen);
        let restoration =
            Self { input, chosen, clients, stop_number: None, replacement_numbers: BTreeMap::new() };
        restoration.refuse_servers_that_move(plan);
        for backup in &restoration.chosen {
            plan.obstacles.extend(restoration.lacks_source(backup));
        }
        restoration
    }

    /// Returns why a node cannot provide the data for an undo or an upgrade.
    fn lacks_source(&self, backup: &ChosenBackup<'_>) -> Option<Obstacle> {
        let PlanInput { topology, options, survey, .. } = self.input;
        let service = &topology[backup.service];
        let name = service.name.as_str();
        match backup.source {
            Source::LastDump if backup.is_in_place => {
                members::upgrade_obstacle(self.input, topology.database_cluster_of(backup.service)?)
            }
            Source::LastDump => {
                let machine = survey.of(*service.placement.first()?);
                let state = &machine.state;
                let is_lost =
                    |claim: &DataClaim| claim.service == name && state.lost_data.contains(&claim.path);
                if state.retention_of(name).is_some() && !state.data.iter().any(is_lost) {
                    return None;
                }
                let reason = format!(
                    "An upgrade needs {name} with its data and its `backup` on {}.\n\
                     Deploy or restore it there with the old image first",
                    machine.host.name
                );
                Some(Obstacle::new(Refusal::Undeployed, reason))
            }
            // The server itself keeps the earlier data.
            Source::SetAside if backup.replaces_members => None,
            Source::SetAside if backup.is_in_place && !self.lacks_server(backup) => None,
            Source::SetAside => {
                let Some(folder) = survey.set_aside.get(name).and_then(|folders| folders.first()) else {
                    let reason = format!(
                        "{name} has no data that a restore has set aside. \
                         No restore has replaced its data yet, or that copy was removed, or version 0.1.3 ran the restore"
                    );
                    return Some(Obstacle::new(Refusal::BackupChoice, reason));
                };
                let image = service.image().unwrap_or("no image");
                if folder.image.is_empty() || folder.image == image || options.accepts(Refusal::UndoImage) {
                    return None;
                }
                let reason = format!(
                    "{} has written the data in {}, and this file has {}. Use the earlier image.",
                    folder.image, folder.path, image
                );
                Some(
                    Obstacle::new(Refusal::UndoImage, reason)
                        .unless_accepted("If this one can read that data"),
                )
            }
            Source::Backups | Source::Environment(_) | Source::File(_) | Source::Time(_) => None,
        }
    }

    /// A dump goes into the server that runs. If the file has moved it away, the installations would then start an empty one.
    fn refuse_servers_that_move(&self, plan: &mut Plan) {
        for backup in &self.chosen {
            if backup.is_in_place && !self.lacks_server(backup) && self.targets(backup).is_empty() {
                let name = &self.input.topology[backup.service].name;
                let text = format!(
                    "{name} runs on another node than the file says. Deploy the file first, or restore with the earlier `placement`"
                );
                plan.refuse(Obstacle::new(Refusal::Undeployed, text));
            }
        }
    }

    /// True if a service has to stop during the restore. Jobs are paused instead.
    pub(in crate::deploy::plan) fn is_client(&self, service: &Service) -> bool {
        !service.is_job() && self.clients.iter().any(|id| self.input.topology[*id].name == service.name)
    }

    /// Returns the nodes that have a client or the data.
    pub(in crate::deploy::plan) fn nodes(&self) -> BTreeSet<NodeId> {
        let PlanInput { topology, survey, .. } = self.input;
        let services = self.clients.iter().copied().chain(self.chosen.iter().map(|backup| backup.service));
        let nodes = services.flat_map(|id| topology[id].placement.iter().copied());
        nodes.filter(|node| !survey.of(*node).is_skipped).collect()
    }

    /// True if a dump needs a server, and no member runs.
    pub(in crate::deploy::plan) fn lacks_server(&self, backup: &ChosenBackup<'_>) -> bool {
        let PlanInput { topology, survey, .. } = self.input;
        let name = &topology[backup.service].name;
        // Its members can be broken, as long as they have an etcd.
        if let Some(cluster) =
            topology.database_cluster_of(backup.service).filter(|_| backup.replaces_members)
        {
            return !survey
                .members()
                .any(|(_, machine)| machine.runs_service(topology, &topology[cluster.store].name));
        }
        // A container of that name, or another major version, is not the server that gets the dump.
        let folder = topology
            .database_cluster_of(backup.service)
            .map(|cluster| DatabaseCluster::data_folder(cluster.major));
        let is_server = |machine: &Machine| {
            let state = &machine.state;
            machine.runs_service(topology, name)
                && (folder.is_none() || (state.postgresql_folder == folder && state.image_of(name).is_none()))
        };
        // An interrupted upgrade can have left the old version on some members.
        let is_upgrade = *backup.source == Source::LastDump;
        backup.is_in_place && (is_upgrade || !survey.members().any(|(_, machine)| is_server(machine)))
    }

    /// Returns the nodes that get a backup. A running server needs only its healthy members.
    pub(in crate::deploy::plan) fn targets(&self, backup: &ChosenBackup<'_>) -> Vec<NodeId> {
        let PlanInput { topology, survey, .. } = self.input;
        let service = &topology[backup.service];
        if let Some(cluster) = topology.database_cluster_of(backup.service)
            && *backup.source == Source::LastDump
        {
            return Vec::from_iter(members::source_of_upgrade(self.input, cluster));
        }
        let mut nodes = service.placement.clone();
        nodes.retain(|node| !survey.of(*node).is_skipped);
        if backup.replaces_members {
            // It has the folder for an undo, or an interrupted restore has begun there. A leader can still archive its last writes.
            let rank = |node: &NodeId| {
                let state = &survey.of(*node).state;
                let has_folder =
                    *backup.source == Source::SetAside && state.undoable.contains(&service.name.to_string());
                let has_begun =
                    state.unfinished_choices.iter().any(|record| record.service == service.name.as_str());
                (!has_folder, !has_begun, !state.database.as_ref().is_some_and(|member| member.leads))
            };
            return Vec::from_iter(nodes.into_iter().min_by_key(rank));
        }
        if backup.is_in_place && !self.lacks_server(backup) {
            nodes.retain(|node| survey.of(*node).runs_service(topology, &service.name));
        }
        nodes
    }

    /// Returns the nodes that record an unfinished restore. In an upgrade, the members without the dump are empty too.
    pub(in crate::deploy::plan) fn marked_nodes(&self, backup: &ChosenBackup<'_>) -> Vec<NodeId> {
        if backup.is_in_place && *backup.source == Source::LastDump {
            return self.input.topology[backup.service].placement.clone();
        }
        if backup.replaces_members {
            let members = self.input.topology[backup.service].placement.iter().copied();
            return members.filter(|node| !self.input.survey.of(*node).is_skipped).collect();
        }
        self.targets(backup)
    }

    /// Lets the installations start what the restore stops.
    pub(super) fn complete_changes(&self, changes: &mut BTreeMap<NodeId, Change>) {
        let topology = self.input.topology;
        for node in self.nodes() {
            let change = changes.entry(node).or_insert_with(|| Change::without_effects(node));
            change.installs = true;
            for (name, service) in installed_on(topology, node) {
                let mut with_new_folders = self.chosen.iter().filter(|backup| !backup.is_in_place);
                let is_replaced =
                    with_new_folders.any(|backup| topology[backup.service].name == service.name);
                if is_replaced || self.is_client(service) {
                    plan_start(change, &name, service);
                }
            }
            change.services.sort_by_key(|service| service.effect);
        }
    }

    pub(super) fn describe(&self, schedule: &mut Schedule) {
        let topology = self.input.topology;
        for backup in &self.chosen {
            let name = &topology[backup.service].name;
            schedule.is_final = true;
            schedule.choices.insert(name.to_string(), backup.choice().to_string());
            let step = self.replacement_numbers.get(&backup.service).map(usize::to_string);
            schedule.handovers.extend(self.handover(backup).map(|handover| (name.to_string(), handover)));
            let (step, reason) = match backup.source {
                Source::Backups => {
                    (step, "its data goes back to the backup, without any later write".to_owned())
                }
                Source::LastDump => {
                    (None, "it is stopped from its last dump until the new version runs".to_owned())
                }
                _ => (
                    step,
                    format!("its data is replaced with {}, and lacks all later writes", backup.describe()),
                ),
            };
            schedule.plan.interrupt(name, step, reason);
            schedule.plan.notes.extend(self.old_passwords(backup));
            if self.lacks_server(backup) {
                schedule.plan.add_unchecked(format!(
                    "{name} has to run before it can load the backup, so clients outside this file can find it empty"
                ));
            }
        }
        // Empty machines have no client to stop.
        if let Some(step) = self.stop_number {
            for client in self.clients.iter().map(|id| &topology[*id]).filter(|client| !client.is_job()) {
                let reason = "it is stopped, because it uses that data".to_owned();
                schedule.plan.interrupt(&client.name, Some(step.to_string()), reason);
            }
        }
        for machine in self.nodes().into_iter().map(|node| self.input.survey.of(node)) {
            for job in machine.state.jobs.iter().filter(|job| job.running) {
                schedule.plan.notes.push(format!(
                    "the job {} is running on {}, so nothing stops before it has ended",
                    job.name, machine.host.name
                ));
            }
        }
    }

    /// Only the load of a dump can keep the present passwords. Files have their own.
    fn old_passwords(&self, backup: &ChosenBackup<'_>) -> Option<String> {
        let topology = self.input.topology;
        let is_copy = matches!(topology.backup_of(backup.service)?.method, BackupMethod::Copy(_));
        let gets_files = is_copy || (*backup.source == Source::SetAside && !backup.is_in_place);
        if !gets_files || initial_secrets(topology, backup.service).is_empty() {
            return None;
        }
        Some(format!(
            "the accounts of {} get the passwords that are in {}. If the clients have other ones, change them with `rancher-gen exec`",
            topology[backup.service].name,
            backup.describe()
        ))
    }

    fn handover(&self, backup: &ChosenBackup<'_>) -> Option<Handover> {
        let PlanInput { topology, survey, .. } = self.input;
        let is_in_place = backup.is_in_place && !self.lacks_server(backup);
        match (backup.source, backup.snapshot) {
            (Source::Backups, Some(chosen)) => {
                // Otherwise a backup that is running now, and so is not listed, still has to count.
                let is_missing = |machine: &Machine| {
                    machine.problem.is_some() || machine.is_skipped || !machine.state.installed
                };
                let name = topology[backup.service].name.as_str();
                let listed =
                    survey.backups.get(name).filter(|_| survey.machines.iter().any(is_missing)).cloned();
                Some(Handover::Restored { chosen: chosen.clone(), listed, is_in_place })
            }
            _ if is_in_place => None,
            (Source::SetAside, _) => {
                let is_repeated =
                    survey.unfinished_choice(&topology[backup.service].name) == Some(Choice::Undo);
                Some(Handover::Undone { is_repeated })
            }
            _ => Some(Handover::Continued),
        }
    }
}

fn stoppable_clients(
    PlanInput { topology, .. }: PlanInput<'_>,
    chosen: &[ChosenBackup<'_>],
) -> BTreeSet<ServiceId> {
    let mut clients = BTreeSet::new();
    for id in chosen.iter().flat_map(|backup| users_of(topology, backup.service)) {
        let is_declared = topology[id].kind == ServiceKind::Declared && !topology.is_of_kubernetes(id);
        // The members of a quorum could not start again one after another.
        let can_restart = *topology[id].quorum == Quorum::One;
        let is_restored = chosen.iter().any(|backup| backup.service == id);
        if is_declared && can_restart && !is_restored {
            clients.insert(id);
        }
    }
    clients
}

/// Replaces any other change of a container with its start, and keeps the versions that this change names.
fn plan_start(change: &mut Change, name: &str, service: &Service) {
    let mut start = ServiceChange::new(name, Effect::Start);
    start.new = service.image().map(str::to_owned);
    if let Some(position) = change.services.iter().position(|planned| planned.name == name) {
        let planned = change.services.remove(position);
        start.old = planned.old;
        start.build = planned.build;
    }
    change.outdated.retain(|outdated| outdated.name != name);
    change.services.push(start);
}
