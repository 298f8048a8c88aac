//! The scripts and commands that change the members of a service.

use super::{named_or_recognised, replication};
use crate::document::{ProductMembers, ReplicationMode};
use crate::topology::{ServiceId, Topology};

/// Returns the scripts that list and change the members of a service, if it has all that they need.
#[must_use]
pub fn member_scripts(topology: &Topology, id: ServiceId) -> Option<&ProductMembers> {
    let service = &topology[id];
    let product = service.product.as_ref()?;
    let scripts = product.facts.members.as_ref()?;
    let is_set = |needed: &str| service.environment.iter().any(|(name, _)| name.as_str() == needed);
    let can_run = !service.is_container() && product.members == [id] && !scripts.list.is_empty();
    (can_run && scripts.needs.iter().all(|name| is_set(name.as_ref()))).then_some(scripts)
}

/// Returns the consequence if the leader of a service lacks the synchronous replica that it is meant to have.
#[must_use]
pub fn without_replica(topology: &Topology, id: ServiceId) -> Option<&'static str> {
    if topology.database_with_server(id).is_some() && topology[id].placement.len() == 1 {
        return None;
    }
    match replication(topology, id)?.mode {
        ReplicationMode::Strict => Some("it confirms no write"),
        ReplicationMode::Synchronous => Some("its new writes have a single copy"),
        _ => None,
    }
}

/// Returns a sentence for each member that leaves or joins a service of `new`, with the command of its product.
#[must_use]
pub fn member_commands(old: &Topology, new: &Topology, id: ServiceId) -> Vec<String> {
    let mut sentences = Vec::new();
    let commands = named_or_recognised(new, id).and_then(|product| product.members.as_ref());
    let Some((commands, old_id)) = commands.zip(old.service_named(&new[id].name)) else { return sentences };
    let before: Vec<_> = old[old_id].placement.iter().map(|node| &old[*node]).collect();
    let after: Vec<_> = new[id].placement.iter().map(|node| &new[*node]).collect();
    let changes = [
        ("remove", &commands.remove_by_hand, &before, &after),
        ("add", &commands.add_by_hand, &after, &before),
    ];
    for (verb, command, nodes, others) in changes {
        let Some(command) = command else { continue };
        for node in nodes.iter().filter(|node| others.iter().all(|other| other.address != node.address)) {
            let command = command
                .to_string()
                .replace("ADDRESS", &node.address.to_string())
                .replace("MEMBER", &node.name);
            sentences.push(format!("To {verb} {}: {command}", node.name));
        }
    }
    sentences
}
