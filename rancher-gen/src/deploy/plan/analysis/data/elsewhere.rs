//! The folders that the new version does not use in their place. They follow their service, or stay behind.

use std::path::Path;

use rancher_topology::change::{DataRisk, Fate, Folder, fates};
use rancher_topology::product::doubt_about_copies;
use rancher_topology::rollout::data_changes;
use rancher_topology::topology::{DatabaseCluster, NodeId, ServiceId};

use super::{Data, advice, is_restored, sharing};
use crate::answers::failure::words::listed;
use crate::deploy::plan::PlanInput;
use crate::deploy::refusal::{Consent, Obstacle, Refusal};
use crate::deploy::step::move_data::{DataMove, place};
use crate::deploy::survey::{Machine, Survey};
use crate::remote::protocol::state::CopyState;

const BY_HAND: &str =
    "This data cannot be copied automatically. If you need it, stop the service and copy it yourself.";

/// The service that needs the data of a folder, and the node on which it starts.
#[derive(Clone, Copy)]
struct Destination {
    service: ServiceId,
    node: NodeId,
}

/// A service that has yet to start in a new place.
struct Successor {
    old_path: String,
    destination: Destination,
}

impl Data {
    pub(super) fn follow_stored_folders(&mut self, input: PlanInput<'_>) {
        let successors = successors(input);
        for (folder, fate) in fates(&input.survey.stored(input.topology), input.topology) {
            match destination_of(&folder, fate, &successors) {
                Some(destination) if !needs_no_copy(input, &folder, destination) => {
                    self.follow(input, &folder, fate, destination);
                }
                _ => self.leave_behind(input, &folder, fate),
            }
        }
    }

    /// Handles a folder that a service needs on another node, or in another place.
    fn follow(&mut self, input: PlanInput<'_>, folder: &Folder, fate: Fate, destination: Destination) {
        let PlanInput { topology, request, options, survey, .. } = input;
        let service = topology[destination.service].name.to_string();
        let location = format!("{} on {}", place(&folder.path), folder.node);
        let residents = sharing::residents(input, destination.node, &folder.path);
        let can_copy = matches!(fate, Fate::Copied { .. }) && residents.is_empty();
        let is_named_in = |names: &[String]| names.contains(&service) || names.contains(&folder.service);
        self.moving.insert(service.clone());
        self.moving.insert(folder.service.clone());

        if request.is_rollback() {
            let remedy = advice::move_instead_of_rollback(&service);
            self.obstacles.push(data_elsewhere(input, folder, destination, &remedy));
        } else if can_copy
            && is_named_in(&options.moves)
            && let Some(source) = source_of(survey, folder, destination)
            && !source.state.lost_data.contains(&folder.path)
        {
            let remaining = sharing::remaining_users(topology, folder);
            self.notes.push(if remaining.is_empty() {
                format!("the old copy of {service}'s data stays in {location}")
            } else {
                format!("{service} gets a copy of {location}, which stays in use by {}", listed(&remaining))
            });
            self.moves.push(DataMove {
                folder: folder.clone(),
                from: source.host.clone(),
                to: destination.node,
                remaining_users: remaining,
            });
        } else if is_named_in(&options.leave) {
            let target = &topology[destination.node].name;
            let note = format!("{service} starts on {target} without its data, which stays in {location}");
            self.accept_loss(topology, destination.service, survey.of(destination.node), note);
        } else if !residents.is_empty() {
            let remedy = format!(
                "A copy would replace the data that {} has there. If you need both, merge them yourself.",
                listed(&residents)
            );
            let obstacle = data_elsewhere(input, folder, destination, &remedy);
            self.obstacles.push(obstacle.unless("To use the data that is there", Consent::Leave(service)));
        } else {
            let obstacle = obstacle_with_remedy(input, folder, destination, can_copy);
            self.obstacles.push(obstacle.unless("To go on without a copy", Consent::Leave(service)));
        }
    }

    /// Handles a folder in whose place no service starts empty.
    fn leave_behind(&mut self, input: PlanInput<'_>, folder: &Folder, fate: Fate) {
        let Folder { node, service, path, .. } = folder;
        let place = place(path);
        let has_run_twice = machine_of(input.survey, folder)
            .is_some_and(|machine| machine.state.has_copy(CopyState::Unfinished, path));
        if has_run_twice && !input.options.leave.contains(service) {
            let reason = format!(
                "An earlier version has copied {place} from {node}, and {service} could run on both nodes since.\n\
                 Each copy can have writes that the other one lacks. Stop {service} on {node}, and compare them."
            );
            let purpose = format!("To go on without the data on {node}");
            let obstacle = Obstacle::new(Refusal::DataOutdated, reason);
            self.obstacles.push(obstacle.unless(&purpose, Consent::Leave(service.clone())));
        }
        let remaining = sharing::remaining_users(input.topology, folder);
        let note = if let Fate::Replicated { to, service: id } = fate {
            let target = &input.topology[to].name;
            match doubt_about_copies(input.topology, id) {
                Some(doubt) => format!(
                    "{service} starts empty on {target}, and the other members may lack some of its data: {doubt}. \
                     {place} stays on {node}"
                ),
                None => format!(
                    "{service} on {target} gets its data from the other members, and {place} stays on {node}"
                ),
            }
        } else if remaining.is_empty() {
            format!("the data of {service} stays in {place} on {node}, and no service uses it")
        } else {
            format!("the data of {service} stays in {place} on {node}, in use by {}", listed(&remaining))
        };
        self.notes.push(note);
    }
}

/// A database with `placement` can get the data of any folder through its dump.
fn needs_no_copy(input: PlanInput<'_>, folder: &Folder, destination: Destination) -> bool {
    let PlanInput { topology, request, options, .. } = input;
    let is_loaded =
        |cluster: &DatabaseCluster| request.restored_services().contains(&cluster.name.to_string());
    is_restored(input, destination.node, &folder.path)
        || request.refounds(topology, options, destination.service)
        || topology.database_cluster_of(destination.service).is_some_and(is_loaded)
}

/// Only two topologies show that a service with another name and another folder is the same one.
fn successors(input: PlanInput<'_>) -> Vec<Successor> {
    let PlanInput { topology, survey, .. } = input;
    let mut successors = Vec::new();
    for change in survey.earlier.iter().flat_map(|old| data_changes(old, topology)) {
        if !matches!(change.risk, DataRisk::OtherNode { .. } | DataRisk::OtherFolder { .. }) {
            continue;
        }
        let service = &topology[change.service];
        let has_data = |node: NodeId| {
            survey.of(node).state.data.iter().any(|claim| claim.service == service.name.as_str())
        };
        if let Some(old_path) = change.folder
            && let Some(node) = service.placement.iter().copied().find(|node| !has_data(*node))
        {
            successors
                .push(Successor { old_path, destination: Destination { service: change.service, node } });
        }
    }
    successors
}

/// Returns the service that would start without the data of a folder.
fn destination_of(folder: &Folder, fate: Fate, successors: &[Successor]) -> Option<Destination> {
    if let Some((service, node)) = fate.stops() {
        return Some(Destination { service, node });
    }
    if !matches!(fate, Fate::Stranded { service: None, .. }) {
        return None;
    }
    let successor =
        successors.iter().find(|successor| Path::new(&successor.old_path).starts_with(&folder.path))?;
    Some(successor.destination)
}

fn machine_of<'s>(survey: &'s Survey, folder: &Folder) -> Option<&'s Machine> {
    survey.machines.iter().find(|machine| machine.host.name == folder.node)
}

/// Returns the machine that claims a folder, if the deployment reaches both it and the destination.
fn source_of<'s>(survey: &'s Survey, folder: &Folder, destination: Destination) -> Option<&'s Machine> {
    if survey.of(destination.node).is_skipped {
        return None;
    }
    machine_of(survey, folder)
        .filter(|machine| machine.takes_part() && machine.state.claims(&folder.service, &folder.path))
}

/// Returns the obstacle for a folder that is neither moved nor left, with the way to bring its data along.
fn obstacle_with_remedy(
    input: PlanInput<'_>,
    folder: &Folder,
    destination: Destination,
    can_copy: bool,
) -> Obstacle {
    let obstacle = |remedy: &str| data_elsewhere(input, folder, destination, remedy);
    let source = source_of(input.survey, folder, destination);
    if source.is_some_and(|machine| machine.state.lost_data.contains(&folder.path)) {
        return obstacle(&format!("That data is gone from {}. Restore it first.", folder.node));
    }
    if let Some(cluster) = input.topology.database_cluster_of(destination.service) {
        if can_copy {
            let remedy = "Keep one of its current nodes in `placement` until the new members have the data.";
            return advice::with_restore(input, cluster.server, obstacle(remedy));
        }
        let purpose = "If both versions have `backup`, this stops its clients and brings the data along";
        return obstacle("").unless(purpose, Consent::Upgrade(cluster.name.to_string()));
    }
    if !can_copy {
        return obstacle(BY_HAND);
    }
    if source.is_none() {
        let unreached = obstacle(&format!(
            "A copy needs both nodes, and this deployment does not reach {} or {}.",
            folder.node, input.topology[destination.node].name
        ));
        return advice::with_restore(input, destination.service, unreached);
    }
    let service = input.topology[destination.service].name.to_string();
    obstacle("").unless("To stop it and copy the data", Consent::Move(service))
}

/// `remedy` can be empty.
fn data_elsewhere(input: PlanInput<'_>, folder: &Folder, destination: Destination, remedy: &str) -> Obstacle {
    let reason = format!(
        "{} has data in {} on {}, and would start on {} without it.\n{remedy}",
        input.topology[destination.service].name,
        place(&folder.path),
        folder.node,
        input.topology[destination.node].name
    );
    Obstacle::new(Refusal::DataElsewhere, reason.trim_end())
}
