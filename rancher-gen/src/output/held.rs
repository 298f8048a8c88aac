//! The services that a node can keep from starting: until a job has succeeded, their data is there, or it is their turn.
//!
//! It also renders `needs.list`.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use rancher_topology::document::Deploy;
use rancher_topology::rollout::{DataNeed, data_need, has_rounds};
use rancher_topology::topology::{InstanceId, NodeId, ServiceId, ServiceNetwork, StartedBy, Topology};

use super::{RenderError, Rendering};
use crate::tree::Mode;

/// Returns the services whose missing data holds an instance back at a first boot: its own, and those that start before it
/// on its node. Compose would start these together with the instance.
fn needed_data(topology: &Topology, instance: InstanceId) -> BTreeSet<ServiceId> {
    let (mut found, mut next) = (BTreeSet::new(), vec![topology[instance].service]);
    if *topology.deploy != Deploy::SystemsManager {
        return found;
    }
    let neighbours = topology.instances_on(topology[instance].node);
    while let Some(id) = next.pop() {
        let service = &topology[id];
        let is_here = neighbours.iter().any(|other| topology[*other].service == id);
        if is_here && service.started_by == StartedBy::Person && found.insert(id) {
            next.extend(&service.after);
            if let ServiceNetwork::Of(owner) = service.network {
                next.push(owner);
            }
        }
    }
    found.retain(|id| data_need(topology, *id) == DataNeed::Own);
    found
}

/// Returns whether the units and scripts of an instance have to respect the node's list of held services.
pub(super) fn can_be_held(topology: &Topology, instance: InstanceId) -> bool {
    let service = &topology[topology[instance].service];
    let takes_turns = || {
        service.started_by == StartedBy::Person
            && !service.is_job()
            && has_rounds(topology, topology[instance].node)
    };
    !service.awaits.is_empty() || takes_turns() || !needed_data(topology, instance).is_empty()
}

/// Renders `needs.list`. Each line has a container, process or job, a tab, and a service whose data it needs.
pub(super) fn render_list(topology: &Topology, node: NodeId, out: &mut Rendering) -> Result<(), RenderError> {
    let mut list = String::new();
    for &instance in topology.instances_on(node) {
        for service in needed_data(topology, instance) {
            let _ = writeln!(list, "{}\t{}", topology.container_name(instance), topology[service].name);
        }
    }
    if list.is_empty() {
        return Ok(());
    }
    out.file(&format!("nodes/{}/needs.list", topology[node].name), list, Mode::Plain)
}
