//! Clients that use the wrong server port or address during a rollout.

use std::collections::BTreeSet;

use super::interruptions::{Interruption, Reason, count};
use super::plan::{Action, Step, containers_on};
use crate::change::{Moves, kept};
use crate::failure::Thing;
use crate::flow::{FlowEndpoint, FlowGraph, Route};
use crate::scalar::Protocol;
use crate::topology::{ServiceId, Topology};

/// Returns the load balancers whose virtual address changes.
pub(super) fn changed_addresses(old: &Topology, new: &Topology) -> Vec<Interruption> {
    let changed = new.haproxies().filter_map(|(id, after)| {
        let mut names = std::iter::once(&new[id].name).chain(&new[id].renamed_from);
        let (_, before) =
            names.find_map(|name| old.virtual_balancers().find(|(other, _)| old[*other].name == *name))?;
        (before.address != after.address)
            .then(|| Interruption::new(Thing::LoadBalancer(id), None, Reason::AddressChanges(before.address)))
    });
    changed.collect()
}

/// Returns the clients of servers whose published port changes, with the steps between the server's update and the
/// client's.
pub(super) fn changed_ports(
    old: &Topology,
    new: &Topology,
    moves: &Moves,
    steps: &[Step],
) -> Vec<Interruption> {
    let ports = |topology: &Topology, id: ServiceId| -> BTreeSet<(Protocol, u16, u16)> {
        let publish = topology[id].publish.iter();
        publish.map(|one| (one.protocol, one.host.first(), one.host.last())).collect()
    };
    let servers: Vec<ServiceId> = kept(&moves.services)
        .filter(|(before, after)| !ports(old, *before).is_subset(&ports(new, *after)))
        .map(|(_, after)| after)
        .collect();
    if servers.is_empty() {
        return Vec::new();
    }
    let flows = FlowGraph::of(new);
    let mut all = Vec::new();
    for server in servers {
        let Some((first, last)) = changes(new, steps, server) else { continue };
        let clients: BTreeSet<ServiceId> = flows
            .to(FlowEndpoint::Service(server))
            .filter(|flow| matches!(flow.route, Route::Published(_)))
            .filter_map(
                |flow| if let FlowEndpoint::Service(client) = flow.client { Some(client) } else { None },
            )
            .filter(|client| *client != server)
            .collect();
        for client in clients {
            let Some((start, end)) = changes(new, steps, client) else { continue };
            let steps = if end > last { (last, end) } else { (start, first) };
            if steps.0 < steps.1 {
                all.push(Interruption::new(Thing::Service(client), Some(steps), Reason::PortChanges(server)));
            }
        }
    }
    all
}

/// The positions of the first and the last step that change containers of a service.
fn changes(new: &Topology, steps: &[Step], service: ServiceId) -> Option<(usize, usize)> {
    let mut positions = steps.iter().enumerate().filter(|(_, step)| {
        let (Action::Install(node) | Action::Update(node) | Action::Restart(node)) = step.action else {
            return false;
        };
        let containers = &step.containers;
        let changed = [&containers.created[..], &containers.recreated, &containers.restarted].concat();
        count(new, &changed, &containers_on(new, node)).contains_key(&service)
    });
    let (first, _) = positions.next()?;
    Some((first, positions.next_back().map_or(first, |(last, _)| last)))
}
