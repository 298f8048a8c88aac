//! The members that leave or join the services whose product has scripts for that.
//!
//! The changes follow from the list that the running cluster reports, and never from the earlier file. So an interrupted
//! deployment continues with what is left. All removals come first: a dead voter only raises the majority.

mod databases;
mod rebuild;
mod replicas;
mod upgrade;
mod voters;

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::product::{member_scripts, stored_data};
use rancher_topology::topology::{DatabaseCluster, NodeId, ServiceId};

pub(in crate::deploy::plan) use rebuild::last_member;
pub(in crate::deploy::plan) use upgrade::{source_of_upgrade, upgrade_obstacle};

use crate::deploy::plan::PlanInput;
use crate::deploy::refusal::{Obstacle, Refusal};
use crate::deploy::report::Plan;
use crate::deploy::step::Change;
use crate::deploy::step::database::DatabaseStep;
use crate::deploy::step::members::{MemberStep, switching_services};
use crate::deploy::survey::Machine;
use crate::deploy::survey::members::listed_by;
use crate::remote::protocol::members::ListedMember;

#[derive(Default)]
pub(in crate::deploy::plan) struct Members {
    /// The steps before any other change, in their order.
    pub(in crate::deploy::plan) first_steps: Vec<MemberStep>,
    /// The steps that follow them, and give a database a leader or a member new data.
    pub(in crate::deploy::plan) repairs: Vec<DatabaseStep>,
    /// The steps right before and right after the first installation of a node.
    pub(in crate::deploy::plan) additions: BTreeMap<NodeId, Vec<MemberStep>>,
    pub(in crate::deploy::plan) promotions: BTreeMap<NodeId, Vec<MemberStep>>,
    /// The quorums whose voters need no command of the user.
    pub(in crate::deploy::plan) managed: BTreeSet<ServiceId>,
    /// Those among them that the last member founds anew.
    pub(in crate::deploy::plan) refounded: BTreeSet<ServiceId>,
}

impl Members {
    pub(super) fn of(input: PlanInput<'_>, plan: &mut Plan) -> Self {
        let topology = input.topology;
        let mut members = Self::default();
        for cluster in &topology.database_clusters {
            databases::check_version(input, cluster, plan);
            databases::check_names(input, cluster, plan);
            databases::describe_setup(input, cluster, plan);
            databases::describe_slots(input, cluster, plan);
            members.first_steps.extend(databases::share_key(input, cluster));
            members.rebuild_from_last_member(input, cluster, plan);
            members.repairs.extend(rebuild::renewals(input, cluster, plan));
        }
        // A switch needs the voters.
        for id in switching_services(topology) {
            members.first_steps.extend(replicas::departures(input, id, plan));
        }
        let has_voters =
            |id: &ServiceId| member_scripts(topology, *id).is_some_and(|scripts| !scripts.add.is_empty());
        for id in topology.service_ids().filter(has_voters) {
            if members.refounded.contains(&id) {
                continue;
            }
            if let Err(reason) = members.change_voters(input, id) {
                plan.refuse(Obstacle::new(Refusal::Members, reason));
            }
        }
        members
    }

    /// A member that joins needs an installation, which starts it.
    pub(super) fn complete_changes(&self, changes: &mut BTreeMap<NodeId, Change>) {
        for node in self.promotions.keys() {
            changes.entry(*node).or_insert_with(|| Change::without_effects(*node)).installs = true;
        }
    }
}

/// Only a former node itself knows the address that it has in the mesh.
fn is_on(member: &ListedMember, machine: &Machine) -> bool {
    member.is_at(machine.host.mesh_address.or(machine.state.mesh_address).unwrap_or(machine.host.address))
}

fn stays(input: PlanInput<'_>, id: ServiceId, machine: &Machine) -> bool {
    !machine.leaves() && machine.node.is_some_and(|node| input.topology[id].placement.contains(&node))
}

/// True if a machine has answered that it has no data of a service.
fn is_empty(input: PlanInput<'_>, id: ServiceId, machine: &Machine) -> bool {
    let folders = stored_data(input.topology, id);
    let mut empty = machine.pending.empty_data.iter().chain(&machine.state.lost_data);
    machine.takes_part()
        && !machine.runs_service(input.topology, &input.topology[id].name)
        && empty.any(|path| folders.contains(&path.as_str()))
}

/// True if a service has formed its cluster, and a machine can still have its data.
fn has_survivor(input: PlanInput<'_>, id: ServiceId) -> bool {
    let PlanInput { topology, survey, .. } = input;
    let name = topology[id].name.to_string();
    survey.machines.iter().any(|machine| {
        // Empty machines have no records, so a silent node can be the only member that is left.
        let can_have_data = machine.is_skipped && machine.problem.is_some() && stays(input, id, machine);
        // `uninstall` and a new name end the records of a process, and leave its data.
        let was_member = machine.state.once_healthy.contains(&name)
            || (has_our_postgresql(machine) && stays(input, id, machine));
        can_have_data || (was_member && !is_empty(input, id, machine))
    })
}

fn has_our_postgresql(machine: &Machine) -> bool {
    machine
        .state
        .postgresql_folder
        .as_ref()
        .is_some_and(|folder| folder.ends_with(DatabaseCluster::DATA_FOLDER_END))
}
