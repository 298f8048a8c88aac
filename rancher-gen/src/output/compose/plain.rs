//! The plain form of a stack, which Compose starts without the installer's scripts.
//!
//! A network belongs to the one file that uses it. Volumes stay external, so that `down -v` deletes no data.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::product::stored_data;
use rancher_topology::topology::{Bridge, NodeId, OwnNetwork, StartedBy, Topology};
use serde::Serialize;

use super::{Dialect, Stack, network};
use crate::output::tmpfiles::Tmpfiles;
use crate::quote::{Unquotable, sh};

/// The additions to a [`Stack`] in its plain form.
#[derive(Debug, Clone)]
pub(super) struct PlainForm {
    pub(super) project: String,
    pub(super) unit: String,
    /// The networks that Compose creates, by their names among external networks.
    pub(super) networks: BTreeMap<String, OwnedNetwork>,
    /// The other networks that a node creates.
    external_networks: Vec<NeededNetwork>,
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
#[derive(Debug, Clone)]
struct NeededNetwork {
    /// Its name as an external network.
    name: String,
    /// The command that creates it as such.
    creation: Vec<String>,
    /// `None` if it has options that only that command takes.
    definition: Option<OwnedNetwork>,
}

/// A command that has to run before `up`, and can be repeated.
#[derive(Serialize)]
pub(in crate::output) struct SetupCommand {
    /// The words for a unit.
    words: Vec<String>,
    /// The line that a person types.
    line: String,
}

impl SetupCommand {
    fn of_program(folder: &str, words: &[impl AsRef<str>]) -> Result<Self, Unquotable> {
        let mut words: Vec<String> = words.iter().map(|word| word.as_ref().to_owned()).collect();
        let line = for_shell(&words)?;
        // systemd before 239 needs an absolute path.
        words[0].insert_str(0, folder);
        Ok(Self { words, line })
    }

    fn of_script(line: String) -> Self {
        Self { words: vec!["/bin/sh".to_owned(), "-c".to_owned(), line.clone()], line }
    }
}

fn for_shell(words: &[String]) -> Result<String, Unquotable> {
    Ok(words.iter().map(|word| sh(word)).collect::<Result<Vec<_>, _>>()?.join(" "))
}

impl NeededNetwork {
    fn new(mut name_and_creation: Vec<String>, definition: Option<OwnedNetwork>) -> Self {
        Self { name: name_and_creation.remove(0), creation: name_and_creation, definition }
    }
}

/// Gives all stacks of a node their plain form.
pub(super) fn convert(topology: &Topology, node: NodeId, stacks: &mut [Stack]) {
    let needed: Vec<Vec<NeededNetwork>> =
        stacks.iter().map(|stack| needed_networks(topology, stack)).collect();
    let mut users: BTreeMap<String, usize> = BTreeMap::new();
    for network in needed.iter().flatten() {
        *users.entry(network.name.clone()).or_default() += 1;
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
            external_networks: Vec::new(),
        };
        for network in needed {
            let is_only_user = can_own && stack.startable && users[&network.name] == 1;
            match network.definition {
                Some(definition) if is_only_user => _ = form.networks.insert(network.name, definition),
                _ => form.external_networks.push(network),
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
        needed.push(NeededNetwork::new(network::words(topology), Some(definition)));
    }
    for bridge in network::bridges(topology, &stack.instances).into_iter().filter(|bridge| bridge.is_created)
    {
        needed.push(NeededNetwork::new(network::creation(bridge), definition(topology, bridge)));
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
        of_service.filter(|own| own.bridge.docker_name() == bridge.docker_name())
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

    /// With the installer, there are none.
    pub(in crate::output) fn setup_commands(
        &self,
        topology: &Topology,
        dialect: Dialect,
    ) -> Result<Vec<SetupCommand>, Unquotable> {
        let Some(form) = &self.plain else { return Ok(Vec::new()) };
        let mut commands = Vec::new();
        for NeededNetwork { name, creation, .. } in &form.external_networks {
            let script =
                format!("docker network inspect {} >/dev/null 2>&1 || {}", sh(name)?, for_shell(creation)?);
            commands.push(SetupCommand::of_script(script));
        }
        let name_option: &[&str] = if dialect == Dialect::Specification { &[] } else { &["--name"] };
        for volume in self.named_volumes(topology) {
            let words = [&["docker", "volume", "create"], name_option, &[volume]].concat();
            commands.push(SetupCommand::of_program("/usr/bin/", &words)?);
        }
        if let Some(entries) = self.tmpfiles(topology) {
            commands
                .push(SetupCommand::of_program("/bin/", &["systemd-tmpfiles", "--create", &entries.path()])?);
        }
        Ok(commands)
    }

    /// Returns the node's folders in which the containers store data.
    pub(in crate::output) fn data_folders<'t>(&self, topology: &'t Topology) -> BTreeSet<&'t str> {
        let data =
            self.instances.iter().flat_map(|instance| stored_data(topology, topology[*instance].service));
        data.filter(|source| source.starts_with('/')).collect()
    }
}
