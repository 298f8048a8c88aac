//! The `/etc/hosts` of the containers in their own networks. Docker's DNS knows no name from another network.
//!
//! The plain compose file lists the neighbours in `extra_hosts`.
//!
//! With the installer, the firewall's loader writes these files in place, so a new neighbour replaces no container. A file's name has a digest of
//! the service's `extra-hosts`, so an old container and its stand-in each keep their own entries.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use ipnet::Ipv4Net;
use itertools::Itertools as _;
use rancher_topology::document::ContainerFirewall;
use rancher_topology::policy::containers::{ContainerDestination, container_rules};
use rancher_topology::topology::{InstanceId, NodeId, OwnNetwork, ServiceId, Topology};
use sha2::{Digest as _, Sha256};

use crate::output::{Context, compose};

/// `templates/iptables/traffic.sh` has this path too.
pub(in crate::output) const FOLDER: &str = "/var/lib/rancher-gen/hosts";

/// Returns the mount of a container's file, if it has one.
pub(in crate::output) fn volume(topology: &Topology, instance: InstanceId) -> Option<String> {
    let owner = topology.namespace_service(topology[instance].service);
    topology.own_network(owner)?;
    Some(format!("{FOLDER}/{}:/etc/hosts:ro", file_name(topology, owner, topology[instance].node)))
}

fn file_name(topology: &Topology, service: ServiceId, node: NodeId) -> String {
    let digest = Sha256::digest(extra_hosts(topology, service, node).join(" "));
    format!("{}.{:02x}{:02x}{:02x}", topology[service].name, digest[0], digest[1], digest[2])
}

/// Returns the entries as `NAME:ADDRESS`. The mount hides the file in which Docker has put them.
fn extra_hosts(topology: &Topology, service: ServiceId, node: NodeId) -> Vec<String> {
    option_words(topology, service, node, "extra-hosts")
}

fn option_words(topology: &Topology, service: ServiceId, node: NodeId, wanted: &str) -> Vec<String> {
    let options = topology[service].options.stated_on(topology, node).into_iter();
    options.filter(|(key, _)| *key == wanted).flat_map(|(_, value)| value.into_words()).collect()
}

/// Appends the rows for the file of a service, and those by which the other files get its names.
pub(super) fn add_rows(topology: &Topology, service: ServiceId, node: NodeId, table: &mut String) {
    let file = file_name(topology, service, node);
    let _ = writeln!(
        table,
        "host {file} 127.0.0.1 localhost\nhost {file} ::1 localhost ip6-localhost ip6-loopback"
    );
    for entry in extra_hosts(topology, service, node) {
        let Some((name, address)) = entry.split_once(':') else { continue };
        let mut address = address.trim_matches(['[', ']']).to_owned();
        if let Some(network) = topology.own_network(service)
            && address == "host-gateway"
        {
            let _ = write!(address, "@{}", OwnNetwork::gateway_of(network.subnet));
        }
        let _ = writeln!(table, "host {file} {address} {name}");
    }

    // An undeclared neighbour keeps its name too. Otherwise a connection to it would fail without a record.
    let (name, networks) = (&topology[service].name, network_numbers(topology, service));
    let _ = writeln!(table, "hosts {file} {name} {networks}");
    for &instance in topology.replicas_on(service, node).iter().filter(|_| !topology[service].is_job()) {
        if let Some(address) = address_of(topology, instance) {
            let _ = writeln!(
                table,
                "neighbour {name} {networks} {address} {}",
                names_of(topology, instance).join(" ")
            );
        }
    }
}

/// Returns a number for each network in which a service would be without `container-firewall`. 0 is the service network.
fn network_numbers(topology: &Topology, service: ServiceId) -> String {
    let shared = topology.is_in_service_network(service).then_some(0);
    shared
        .into_iter()
        .chain(topology.bridges_of(service).iter().map(|bridge| bridge.position() + 1))
        .join(",")
}

fn names_of(topology: &Topology, instance: InstanceId) -> Vec<String> {
    let mut names = vec![topology.container_name(instance).to_string()];
    names.extend(compose::aliases(topology, instance));
    let host_names = option_words(topology, topology[instance].service, topology[instance].node, "hostname");
    names.extend(host_names.into_iter().filter(|name| !name.contains(char::is_whitespace)));
    names.dedup();
    names
}

/// The neighbours on one node, for the `extra_hosts` of plain compose files.
pub(in crate::output) struct Neighbours<'c> {
    cx: &'c Context<'c>,
    node: NodeId,
    by_subnet: BTreeMap<Ipv4Net, ServiceId>,
}

impl<'c> Neighbours<'c> {
    pub(in crate::output) fn on(cx: &'c Context<'c>, node: NodeId) -> Self {
        let networks = cx.topology.own_networks_on(node).into_iter();
        Self { cx, node, by_subnet: networks.map(|(id, subnet)| (subnet, id)).collect() }
    }

    /// Returns `NAME:ADDRESS` for each name of the services that a client may reach, apart from the names in its `extra-hosts`.
    pub(in crate::output) fn entries(&self, client: ServiceId) -> Vec<String> {
        let (topology, node) = (self.cx.topology, self.node);
        if topology.namespace_service(client) != client || topology.own_network(client).is_none() {
            return Vec::new();
        }
        let written = extra_hosts(topology, client, node);
        let is_written = |name: &str| {
            written
                .iter()
                .filter_map(|entry| entry.split_once(':'))
                .any(|(host, _)| host.eq_ignore_ascii_case(name))
        };
        let mut entries = Vec::new();
        for server in self.reachable(client).into_iter().filter(|server| *server != client).sorted().dedup() {
            for &instance in topology.replicas_on(server, node) {
                let Some(address) = topology.own_address(instance) else { continue };
                let names = names_of(topology, instance).into_iter().filter(|name| !is_written(name));
                entries.extend(names.map(|name| format!("{name}:{address}")));
            }
        }
        entries
    }

    fn reachable(&self, client: ServiceId) -> Vec<ServiceId> {
        let topology = self.cx.topology;
        if *topology.container_firewall != ContainerFirewall::Enforce {
            return self
                .by_subnet
                .values()
                .copied()
                .filter(|other| topology.share_names(client, *other))
                .collect();
        }
        let mut servers = Vec::new();
        for rule in container_rules(topology, self.cx.flows, client, self.node) {
            if let ContainerDestination::Containers(subnet) = rule.destination {
                servers.extend(self.by_subnet.get(&subnet));
            }
        }
        servers
    }
}

/// Only the node knows the address of a site whose containers take turns. No client declares such a site, so with `enforce`
/// any address of its network leads to the right record.
fn address_of(topology: &Topology, instance: InstanceId) -> Option<String> {
    if let Some(address) = topology.own_address(instance) {
        return Some(address.to_string());
    }
    let first =
        OwnNetwork::dynamic_range_of(topology.own_network(topology[instance].service)?.subnet).network();
    if *topology.container_firewall == ContainerFirewall::Enforce {
        return Some(first.to_string());
    }
    Some(format!("{}@{first}", topology.container_name(instance)))
}
