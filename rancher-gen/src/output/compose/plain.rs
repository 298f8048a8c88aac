//! The plain form of a stack, which Compose starts without the installer's scripts.
//!
//! A network belongs to the one file that uses it. Volumes stay external, so that `down -v` deletes no data.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::product::stored_data;
use rancher_topology::topology::{Bridge, NodeId, OwnNetwork, StartedBy, Topology};
use serde::Serialize;

use super::{Dialect, Stack, network};
use crate::output::tmpfiles::Tmpfiles;

const DOCKER: &str = "/usr/bin/docker";

/// The additions to a [`Stack`] in its plain form.
#[derive(Debug, Clone)]
pub(super) struct PlainForm {
    pub(super) project: String,
    pub(super) unit: String,
    /// The networks that Compose creates, by their names among external networks.
    pub(super) networks: BTreeMap<String, OwnedNetwork>,
    /// The commands that create the other networks.
    network_creations: Vec<Vec<String>>,
}

/// A network that a compose file defines.
#[derive(Debug, Clone, Default, Serialize)]
pub(super) struct OwnedNetwork {
    pub(super) key: String,
    interface: Option<String>,
    mtu: Option<String>,
    is_internal: bool,
    subnet: Option<String>,
    gateway: Option<String>,
    dynamic_range: Option<String>,
    ipv6_subnet: Option<String>,
}

/// A network that a stack needs.
struct NeededNetwork {
    /// Its name, and then the command that creates it.
    creation: Vec<String>,
    /// `None` if it has options that only that command takes.
    definition: Option<OwnedNetwork>,
}

/// Gives all stacks of a node their plain form.
pub(super) fn convert(topology: &Topology, node: NodeId, stacks: &mut [Stack]) {
    let needed: Vec<Vec<NeededNetwork>> =
        stacks.iter().map(|stack| needed_networks(topology, stack)).collect();
    let mut users: BTreeMap<String, usize> = BTreeMap::new();
    for network in needed.iter().flatten() {
        *users.entry(network.creation[0].clone()).or_default() += 1;
    }
    // The older formats cannot describe all settings of a network.
    let can_own = Dialect::of(&topology.pool_of(node).engine) == Dialect::Specification;

    for (stack, needed) in stacks.iter_mut().zip(needed) {
        let is_job = stack.is_job(topology);
        let is_main = stack.started_by == StartedBy::Person && !is_job;
        if is_main {
            "containers".clone_into(&mut stack.name);
        }
        // The name alone could be that of a package's unit.
        let name = format!("{}-{}", topology.name, stack.name);
        let mut form = PlainForm {
            project: super::project_name(if is_main { &topology.name } else { &name }),
            unit: if is_job { stack.unit() } else { format!("{name}.service") },
            networks: BTreeMap::new(),
            network_creations: Vec::new(),
        };
        for NeededNetwork { creation, definition } in needed {
            match definition.filter(|_| can_own && stack.startable && users[&creation[0]] == 1) {
                Some(definition) => _ = form.networks.insert(creation[0].clone(), definition),
                None => form.network_creations.push(creation),
            }
        }
        stack.plain = Some(form);
    }
}

fn needed_networks(topology: &Topology, stack: &Stack) -> Vec<NeededNetwork> {
    let mut needed = Vec::new();
    if network::is_used(topology, stack) {
        let definition = OwnedNetwork {
            key: "default".to_owned(),
            subnet: Some(topology.network.service_network.to_string()),
            ..OwnedNetwork::default()
        };
        needed.push(NeededNetwork { creation: network::words(topology), definition: Some(definition) });
    }
    for bridge in network::bridges(topology, &stack.instances).into_iter().filter(|bridge| bridge.is_created)
    {
        needed.push(NeededNetwork {
            creation: network::creation(bridge),
            definition: definition(topology, bridge),
        });
    }
    needed
}

fn definition(topology: &Topology, bridge: &Bridge) -> Option<OwnedNetwork> {
    let mut network = OwnedNetwork {
        key: bridge.name.to_string(),
        mtu: bridge.mtu.map(|bytes| bytes.to_string()),
        is_internal: bridge.internal,
        subnet: bridge.cidr.as_ref().map(|range| range.to_string()),
        ipv6_subnet: bridge.ipv6_cidr.as_ref().map(|range| range.to_string()),
        ..OwnedNetwork::default()
    };
    let of_service = topology.service_named(&bridge.name).and_then(|id| topology.own_network(id));
    let Some(OwnNetwork { subnet, .. }) =
        of_service.filter(|own| std::ptr::eq(&raw const own.bridge, bridge))
    else {
        return if bridge.existing || !bridge.create_options.is_empty() { None } else { Some(network) };
    };
    if topology.bridges.iter().any(|other| other.name == bridge.name) {
        network.key = bridge.docker_name();
    }
    network.interface = Some(OwnNetwork::interface_of(*subnet));
    network.gateway = Some(OwnNetwork::gateway_of(*subnet).to_string());
    network.dynamic_range = Some(OwnNetwork::dynamic_range_of(*subnet).to_string());
    Some(network)
}

impl Stack {
    pub(in crate::output) const fn is_plain(&self) -> bool {
        self.plain.is_some()
    }

    /// Returns the key under which the file has a network.
    pub(super) fn network_key(&self, name: String) -> String {
        let owned = self.plain.as_ref().and_then(|form| form.networks.get(&name));
        owned.map_or(name, |network| network.key.clone())
    }

    pub(super) fn tmpfiles(&self, topology: &Topology) -> Option<Tmpfiles> {
        if self.is_plain() && self.startable {
            Tmpfiles::of(topology, &self.name, &self.instances)
        } else {
            None
        }
    }

    /// Returns the commands that have to run before `up`, and can be repeated. With the installer there are none.
    pub(in crate::output) fn setup_commands(
        &self,
        topology: &Topology,
        dialect: Dialect,
    ) -> Vec<Vec<String>> {
        let Some(form) = &self.plain else { return Vec::new() };
        let mut commands = Vec::new();
        for creation in &form.network_creations {
            let words = creation[1..].iter().map(|word| crate::quote::sh(word).unwrap_or_default());
            let create = words.collect::<Vec<_>>().join(" ");
            let script = format!("docker network inspect {} >/dev/null 2>&1 || {create}", creation[0]);
            commands.push(["/bin/sh", "-c", &script].map(str::to_owned).into());
        }
        let name_option: &[&str] = if dialect == Dialect::Specification { &[] } else { &["--name"] };
        for volume in self.named_volumes(topology) {
            let words = [&[DOCKER, "volume", "create"], name_option, &[volume]].concat();
            commands.push(words.into_iter().map(str::to_owned).collect());
        }
        commands.extend(self.tmpfiles(topology).map(|entries| entries.command()));
        commands
    }

    /// Returns the node's folders in which the containers store data.
    pub(in crate::output) fn data_folders<'t>(&self, topology: &'t Topology) -> BTreeSet<&'t str> {
        let data =
            self.instances.iter().flat_map(|instance| stored_data(topology, topology[*instance].service));
        data.filter(|source| source.starts_with('/')).collect()
    }
}
