//! The members whose data would get another index.
//!
//! Servers such as Kafka and `ZooKeeper` store their id with their data, and `${{ index }}` is the usual source of that id.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::Topology;
use rancher_topology::product::stored_data;
use rancher_topology::topology::{Node, NodeId, PoolId, ServiceId};

use crate::answers::failure::words::listed;
use crate::deploy::plan::PlanInput;
use crate::deploy::refusal::{Obstacle, Refusal};
use crate::deploy::report::Plan;
use crate::deploy::step::move_data::DataMove;
use crate::deploy::survey::Machine;
use crate::remote::protocol::state::Usage;

/// A member that starts with existing data.
struct Member {
    service: ServiceId,
    node: NodeId,
    /// The index that the member had when it wrote the data.
    index: usize,
}

pub(super) fn check(input: PlanInput<'_>, moves: &[DataMove], plan: &mut Plan) {
    let topology = input.topology;
    let members = members_with_data(input, moves);
    for pool in topology.pool_ids() {
        let members: Vec<&Member> =
            members.iter().filter(|member| topology[member.node].pool == pool).collect();
        let Some(problem) = describe_changes(topology, &members) else { continue };
        if input.options.accepts(Refusal::MemberIndex) {
            plan.warnings.push(problem);
            continue;
        }
        let reason = format!(
            "{problem}.\nA server that has stored its id refuses to start then, or takes the place of another member.\n{}",
            advice(topology, pool, &members)
        );
        plan.refuse(
            Obstacle::new(Refusal::MemberIndex, reason).unless_accepted("If the data has no such id"),
        );
    }
}

fn members_with_data(input: PlanInput<'_>, moves: &[DataMove]) -> Vec<Member> {
    let PlanInput { topology, survey, .. } = input;
    let mut members = Vec::new();
    for service in topology.service_ids().filter(|id| topology[*id].uses_index()) {
        let paths = stored_data(topology, service);
        for node in topology[service].placement.iter().copied().collect::<BTreeSet<_>>() {
            let arrival = moves
                .iter()
                .find(|data_move| data_move.to == node && paths.contains(&data_move.folder.path.as_str()));
            let source = match arrival {
                Some(data_move) => {
                    survey.machines.iter().find(|machine| machine.host.address == data_move.from.address)
                }
                None => Some(survey.of(node)),
            };
            if let Some(index) = source.and_then(|machine| index_of_data(input, machine, &paths)) {
                members.push(Member { service, node, index });
            }
        }
    }
    members
}

/// Returns the index that a machine gives to the service that uses one of these folders there.
fn index_of_data(input: PlanInput<'_>, machine: &Machine, paths: &[&str]) -> Option<usize> {
    let installed = input.survey.topology_on(machine, input.topology, input.record)?;
    let mut claims = machine.state.data.iter();
    let claim = claims.find(|claim| claim.usage == Usage::Used && paths.contains(&claim.path.as_str()))?;
    let service = installed.services.iter().find(|service| service.name.as_str() == claim.service)?;
    if !service.may_use_index() {
        return None;
    }
    let address = machine.former_address().unwrap_or(machine.host.address);
    Some(installed.nodes.iter().find(|node| node.machine_address == address)?.index)
}

fn describe_changes(topology: &Topology, members: &[&Member]) -> Option<String> {
    let (mut services, mut changes) = (Vec::new(), Vec::new());
    for member in members {
        let node = &topology[member.node];
        if node.index == member.index {
            continue;
        }
        let service = topology[member.service].name.as_str();
        let change = format!("from {} to {} on {}", member.index, node.index, node.name);
        if !services.contains(&service) {
            services.push(service);
        }
        if !changes.contains(&change) {
            changes.push(change);
        }
    }
    if changes.is_empty() {
        return None;
    }
    Some(format!("The data of {} stays, but its index changes {}", listed(&services), listed(&changes)))
}

fn advice(topology: &Topology, pool: PoolId, members: &[&Member]) -> String {
    let Some(indexes) = pinned_indexes(topology, pool, members) else {
        return "Give each member a node with its earlier index, or write its id in place of the index"
            .to_owned();
    };
    let mut lines = vec![format!("To keep the ids, write these hosts in the pool {}:", topology[pool].name)];
    for (node, index) in indexes {
        lines.push(format!("  {}", host_line(topology, &topology[node], index)));
    }
    lines.join("\n")
}

/// Returns an index for each host of a pool, chosen so that no member's index changes, if that is possible.
fn pinned_indexes(topology: &Topology, pool: PoolId, members: &[&Member]) -> Option<BTreeMap<NodeId, usize>> {
    if !topology[pool].is_listed {
        return None;
    }
    let mut indexes = BTreeMap::new();
    let mut taken = BTreeSet::new();
    for member in members {
        let is_consistent = match indexes.insert(member.node, member.index) {
            Some(earlier) => earlier == member.index,
            None => taken.insert(member.index),
        };
        if !is_consistent {
            return None;
        }
    }
    let mut displaced = Vec::new();
    for node in &topology[pool].nodes {
        if indexes.contains_key(node) {
            continue;
        }
        if taken.insert(topology[*node].index) {
            indexes.insert(*node, topology[*node].index);
        } else {
            displaced.push(*node);
        }
    }
    // A successor thus gets the index of the removed host, which a fixed list of voters still has.
    let unused = (1..usize::MAX).filter(|index| !taken.contains(index));
    indexes.extend(displaced.into_iter().zip(unused));
    Some(indexes)
}

/// Returns the entry of a node under `hosts`.
fn host_line(topology: &Topology, node: &Node, index: usize) -> String {
    let mut keys = vec![format!("address: {}", node.machine_address)];
    let public: Vec<String> = node
        .other_addresses()
        .filter(|address| *address != node.machine_address)
        .map(|address| if address.is_ipv6() { format!("\"{address}\"") } else { address.to_string() })
        .collect();
    match &public[..] {
        [] => {}
        [address] => keys.push(format!("public: {address}")),
        _ => keys.push(format!("public: [{}]", public.join(", "))),
    }
    if topology.wireguard.is_some() {
        keys.push(format!("mesh-address: {}", node.address));
    }
    if let Some(ssh) = &node.ssh {
        keys.push(format!("ssh: \"{ssh}\""));
    }
    if let Some(zone) = &node.zone
        && topology[node.subnet].zone.is_none()
    {
        keys.push(format!("zone: {zone}"));
    }
    keys.push(format!("index: {index}"));
    format!("{}: {{{}}}", node.name, keys.join(", "))
}
