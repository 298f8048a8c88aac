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
    while let Some(id) = next.pop() {
        let service = &topology[id];
        let is_here = topology.instance_on(id, topology[instance].node).is_some();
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

/// Returns whether the units and scripts of any of these instances have to respect their node's list of held services.
pub(super) fn can_be_held(topology: &Topology, instances: &[InstanceId]) -> bool {
    let service_of = |instance: &InstanceId| &topology[topology[*instance].service];
    let waits = |instance: &InstanceId| {
        !service_of(instance).awaits.is_empty() || !needed_data(topology, *instance).is_empty()
    };
    let can_take_turns = |instance: &&InstanceId| {
        service_of(instance).started_by == StartedBy::Person && !service_of(instance).is_job()
    };
    instances.iter().any(waits)
        || instances
            .iter()
            .find(can_take_turns)
            .is_some_and(|instance| has_rounds(topology, topology[*instance].node))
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
    out.file(&format!("nodes/{}/installer/needs.list", topology[node].name), list, Mode::Plain)
}
