//! The copies of stored data that a deployment makes, and the folders that stop it.
//!
//! `elsewhere` starts from the folders that the nodes have. `outdated` and `gone` start from those that the services need.

mod advice;
mod elsewhere;
mod first_start;
mod gone;
mod outdated;
mod sharing;

use std::collections::BTreeSet;

use rancher_topology::Topology;
use rancher_topology::failure::Thing;
use rancher_topology::product::stored_data;
use rancher_topology::rollout::Reason;
use rancher_topology::topology::{NodeId, ServiceId};

use crate::deploy::history::Handover;
use crate::deploy::plan::{PlanInput, Schedule};
use crate::deploy::refusal::Obstacle;
use crate::deploy::report::Plan;
use crate::deploy::step::move_data::DataMove;
use crate::deploy::survey::Machine;

#[derive(Default)]
pub(in crate::deploy::plan) struct Data {
    pub(in crate::deploy::plan) moves: Vec<DataMove>,
    pub(in crate::deploy::plan) obstacles: Vec<Obstacle>,
    /// The services that start with no data at all, although they had some.
    pub(in crate::deploy::plan) emptied: BTreeSet<ServiceId>,
    /// The lost folders that their services can do without.
    dispensable: Vec<(NodeId, String)>,
    /// A sentence for each folder that is not copied.
    notes: Vec<String>,
    /// The services that start without their recorded data, because the user said so.
    left: BTreeSet<ServiceId>,
    /// The old and new names of the services whose data is in another place.
    moving: BTreeSet<String>,
}

impl Data {
    pub(in crate::deploy::plan) fn of(input: PlanInput<'_>) -> Self {
        let mut data = Self::default();
        // The moves come first, because a folder that one of them fills needs no further check.
        data.follow_stored_folders(input);
        for service in input.topology.service_ids() {
            data.check_needed_folders(input, service);
            if loses_disposable_data(input, service) {
                data.emptied.insert(service);
            }
        }
        // If a node remembers the data, its obstacle says more.
        if data.obstacles.is_empty() && !input.survey.is_assumed {
            data.check_first_starts(input);
        }
        // The same command has to finish an interrupted deployment, so this is no obstacle.
        for name in &input.options.moves {
            if !data.moving.contains(name) {
                data.notes.push(format!("no data of {name} has to move, or an earlier run has copied it"));
            }
        }
        data
    }

    /// It has to follow the check of availability, whose interruptions it completes.
    pub(in crate::deploy::plan) fn describe(&self, input: PlanInput<'_>, schedule: &mut Schedule) {
        let topology = input.topology;
        let plan = &mut schedule.plan;
        if !self.left.is_empty() {
            plan.add_unchecked("a service starts without its data".to_owned());
        }
        for DataMove { folder, to, .. } in &self.moves {
            if !outline_has_move(topology, plan, &folder.service) {
                let reason =
                    format!("it stops on {} while its data is copied to {}", folder.node, topology[*to].name);
                plan.interrupt(&folder.service, None, reason);
            }
        }
        plan.notes.extend_from_slice(&self.notes);
        plan.warnings.extend(sharing::warnings(input));
        schedule.dispensable.clone_from(&self.dispensable);

        for DataMove { folder, .. } in &self.moves {
            schedule.handovers.insert(folder.service.clone(), Handover::Continued);
        }
        // The other members of a replicated service keep their data.
        for id in self.left.iter().filter(|id| topology[**id].placement.len() == 1) {
            let handover = if self.emptied.contains(id) { Handover::Emptied } else { Handover::Continued };
            schedule.handovers.entry(topology[*id].name.to_string()).or_insert(handover);
        }
    }

    /// Checks the folders of a service that neither a move nor a restore fills.
    fn check_needed_folders(&mut self, input: PlanInput<'_>, service: ServiceId) {
        if input.request.refounds(input.topology, input.options, service) {
            return;
        }
        let nodes: BTreeSet<NodeId> = input.topology[service].placement.iter().copied().collect();
        for node in nodes {
            let machine = input.survey.of(node);
            if machine.is_skipped || machine.leaves() {
                continue;
            }
            for path in stored_data(input.topology, service) {
                let is_moved =
                    self.moves.iter().any(|data_move| data_move.to == node && data_move.folder.path == path);
                if !is_moved && !is_restored(input, node, path) {
                    self.check_copy(input, service, machine, path);
                    self.check_presence(input, service, machine, path);
                }
            }
        }
    }

    /// Records that the user lets a service start on a machine without its data.
    fn accept_loss(&mut self, topology: &Topology, service: ServiceId, machine: &Machine, note: String) {
        self.left.insert(service);
        self.notes.push(note);
        let folders = stored_data(topology, service);
        // The user can have copied the data by hand.
        if folders.is_empty()
            || machine.pending.empty_data.iter().any(|path| folders.contains(&path.as_str()))
        {
            self.emptied.insert(service);
        }
    }
}

fn is_restored(input: PlanInput<'_>, node: NodeId, path: &str) -> bool {
    let PlanInput { topology, request, .. } = input;
    let backups = request.restored_backups(topology);
    backups.iter().any(|backup| {
        topology[backup.service].placement.contains(&node) && backup.folder_with(path).is_some()
    })
}

/// True if a service has `disposable` folders, and all its nodes are empty machines in a running cluster.
fn loses_disposable_data(input: PlanInput<'_>, service: ServiceId) -> bool {
    let PlanInput { topology, survey, .. } = input;
    if topology[service].disposable.is_empty() || survey.is_new() {
        return false;
    }
    let mut machines = topology[service].placement.iter().map(|node| survey.of(*node));
    machines.all(|machine| machine.takes_part() && !machine.state.installed)
}

/// True if the model has found that the move of its data interrupts a service.
fn outline_has_move(topology: &Topology, plan: &Plan, service: &str) -> bool {
    let Some(outline) = &plan.outline else { return false };
    outline.interruptions.iter().any(|interruption| {
        interruption.reason == Reason::DataMoves
            && matches!(interruption.thing, Thing::Service(id) if topology[id].name.as_str() == service)
    })
}
