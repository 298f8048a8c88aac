//! The phases that give machines access to the mesh, and take it away. If its members stay, they append nothing.

use std::collections::BTreeSet;

use rancher_topology::topology::NodeId;

use super::removals::former_nodes;
use crate::answers::failure::words::listed;
use crate::deploy::plan::{PlanInput, Schedule};
use crate::deploy::step::mesh::{ConnectMesh, RemoveMesh};
use crate::deploy::survey::{Machine, Survey};
use crate::remote::protocol::mesh::MeshMember;

/// Connects the nodes of the file. A former node that does not answer loses its access here.
pub(in crate::deploy::plan) fn connect(input: PlanInput<'_>, schedule: &mut Schedule) {
    let PlanInput { topology, survey, .. } = input;
    if topology.wireguard.is_none() {
        return;
    }
    let absent_members = [skipped_members(survey), leaving_members(survey)].concat();
    let mut nodes = Vec::new();
    let mut is_due = false;
    for (node, machine) in survey.members() {
        let change = describe_change(survey, machine, &absent_members);
        is_due |= change.is_some();
        nodes.push((node, change.unwrap_or_else(|| "checks its tunnel".to_owned())));
    }
    if !is_due {
        return;
    }
    schedule.append(topology, ConnectMesh { nodes, absent_members });
    for machine in skipped_nodes(survey) {
        let name = &machine.host.name;
        schedule.plan.warnings.push(if known_member(survey, machine).is_some() {
            format!("{name} keeps its peers in the mesh until a deployment reaches it: it knows no new node, and still trusts removed ones")
        } else {
            format!("{name} is not in the mesh, so it is cut off from the other nodes until a deployment reaches it")
        });
    }
}

/// True if [`connect`] cuts off a former node that still runs, because its successor takes its `mesh-address`.
pub(super) fn displaces_former_node(survey: &Survey) -> bool {
    let joined = former_nodes(survey).filter_map(|machine| known_member(survey, machine));
    joined.count() > leaving_members(survey).len()
}

/// Ends the access of the nodes that were just uninstalled, or removes a mesh that the file no longer has.
pub(in crate::deploy::plan) fn disconnect(input: PlanInput<'_>, schedule: &mut Schedule) {
    let PlanInput { topology, survey, .. } = input;
    if topology.wireguard.is_none() {
        let joined = survey.members().filter(|(_, machine)| machine.state.mesh_address.is_some());
        let nodes: Vec<NodeId> = joined.map(|(node, _)| node).collect();
        if !nodes.is_empty() {
            schedule.append(topology, RemoveMesh { nodes });
            let warning =
                "this version has no `mesh`, so WireGuard no longer encrypts the traffic between the nodes";
            schedule.plan.warnings.push(warning.to_owned());
        }
        return;
    }
    let leaving = leaving_members(survey);
    if leaving.is_empty() {
        return;
    }
    let text = describe_removal(&Vec::from_iter(&leaving));
    let nodes = survey.members().map(|(node, _)| (node, text.clone())).collect();
    schedule.append(topology, ConnectMesh { nodes, absent_members: skipped_members(survey) });
}

fn skipped_nodes(survey: &Survey) -> impl Iterator<Item = &Machine> {
    survey.machines.iter().filter(|machine| machine.is_skipped && !machine.leaves())
}

/// A skipped node can come back at any time.
fn skipped_members(survey: &Survey) -> Vec<MeshMember> {
    skipped_nodes(survey).filter_map(|machine| known_member(survey, machine)).collect()
}

/// A former node serves until it is uninstalled, unless its successor has taken its `mesh-address`.
fn leaving_members(survey: &Survey) -> Vec<MeshMember> {
    let mut members: Vec<MeshMember> =
        former_nodes(survey).filter_map(|machine| known_member(survey, machine)).collect();
    members.retain(|member| {
        survey.members().all(|(_, machine)| machine.host.mesh_address != Some(member.address))
    });
    members
}

/// Returns the entry that the other nodes have for a machine. A node that has missed deployments can have a revoked one.
fn known_member(survey: &Survey, machine: &Machine) -> Option<MeshMember> {
    let witnesses = survey.members().map(|(_, witness)| witness);
    let newest = witnesses
        .filter(|witness| !witness.state.mesh_members.is_empty())
        .max_by_key(|witness| witness.history.serial)?;
    Some(MeshMember { name: machine.host.name.clone(), ..entry_for(machine, newest)?.clone() })
}

fn entry_for<'m>(machine: &Machine, witness: &'m Machine) -> Option<&'m MeshMember> {
    witness.state.mesh_members.iter().find(|member| Some(member.address) == machine.host.mesh_address)
}

/// Returns `None` if the tunnel of a node is intact, and has the right peers as far as their keys are known.
fn describe_change(survey: &Survey, machine: &Machine, absent_members: &[MeshMember]) -> Option<String> {
    if entry_for(machine, machine).is_none() {
        return Some(format!("joins the mesh as {}", machine.host.node_address()));
    }
    let present = survey.members().map(|(_, peer)| (peer.host.name.as_str(), entry_for(peer, peer)));
    let absent = absent_members.iter().map(|member| (member.name.as_str(), Some(member)));
    let mut surplus: BTreeSet<_> = machine.state.mesh_members.iter().map(MeshMember::peer).collect();
    let mut added = Vec::new();
    for (name, member) in present.chain(absent) {
        if !member.is_some_and(|member| surplus.remove(&member.peer())) {
            added.push(name);
        }
    }
    let mut removed = Vec::from_iter(&machine.state.mesh_members);
    removed.retain(|member| surplus.contains(&member.peer()));

    let mut parts = Vec::new();
    if machine.pending.joins_mesh {
        parts.push("sets up its tunnel again".to_owned());
    }
    if !removed.is_empty() {
        parts.push(describe_removal(&removed));
    }
    if !added.is_empty() {
        parts.push(format!("adds {} to its tunnel", listed(&added)));
    }
    if parts.is_empty() { None } else { Some(parts.join("; ")) }
}

fn describe_removal(members: &[&MeshMember]) -> String {
    let names: Vec<&str> = members.iter().map(|member| member.name.as_str()).collect();
    format!("revokes the key of {}", listed(&names))
}
