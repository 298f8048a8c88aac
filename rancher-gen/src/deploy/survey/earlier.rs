//! The topologies that the nodes run before a deployment.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::Topology;

use super::{Machine, Survey};
use crate::answers::failure::words::listed;
use crate::deploy::history::Record;
use crate::environment::load_earlier;

impl Survey {
    /// Returns the topology that a machine runs, if that is known. `record` is the version of `topology`.
    pub(in crate::deploy) fn topology_on<'a>(
        &'a self,
        machine: &Machine,
        topology: &'a Topology,
        record: &Record,
    ) -> Option<&'a Topology> {
        if self.is_assumed {
            return self.earlier.first();
        }
        let text = &machine.record.as_ref()?.topology;
        if *text == record.topology {
            return Some(topology);
        }
        self.earlier.get(*self.earlier_by_text.get(text)?)
    }

    /// Fills `earlier` with the other topologies that nodes run, and `unchecked` with the gaps in them.
    pub(super) fn find_earlier(&mut self, topology: &Topology, record: &Record) {
        let mut unknown_nodes: Vec<&str> = Vec::new();
        let mut nodes_by_text: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for machine in self.machines.iter().filter(|machine| machine.state.installed) {
            match &machine.record {
                Some(running) => nodes_by_text.entry(&running.topology).or_default().push(&machine.host.name),
                None => unknown_nodes.push(&machine.host.name),
            }
        }
        nodes_by_text.remove(record.topology.as_str());
        for (text, nodes) in nodes_by_text {
            match load_earlier(text, topology.environment.as_deref()) {
                Ok(old) => {
                    self.earlier_by_text.insert(text.to_owned(), self.earlier.len());
                    self.earlier.push(old);
                }
                Err(_) => unknown_nodes.extend(nodes),
            }
        }
        if self.earlier.len() > 1 {
            self.unchecked.push("the nodes run several earlier versions".to_owned());
        }
        if !unknown_nodes.is_empty() {
            self.earlier.push(with_running_images(topology, &self.machines));
            let nodes = listed(&unknown_nodes);
            self.unchecked.push(format!("there is no record of the topology that runs on {nodes}"));
        }
    }
}

/// Returns a substitute for the topology of nodes without a record. Their images are enough to notice another
/// version of a database.
fn with_running_images(topology: &Topology, machines: &[Machine]) -> Topology {
    let mut images_by_service: BTreeMap<&str, BTreeSet<&String>> = BTreeMap::new();
    for machine in machines.iter().filter(|machine| machine.record.is_none()) {
        for container in &machine.state.containers {
            images_by_service
                .entry(topology.service_name_of(machine.node, &container.name))
                .or_default()
                .insert(&container.image);
        }
    }
    let mut old = topology.clone();
    for id in topology.service_ids() {
        let Some(images) = images_by_service.get(topology[id].name.as_str()) else { continue };
        if let Some(image) = images.iter().find(|image| topology[id].image() != Some(image)) {
            old.set_running_image(id, image);
        }
    }
    old
}
