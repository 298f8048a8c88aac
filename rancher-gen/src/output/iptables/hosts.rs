//! The `/etc/hosts` of the containers in their own networks. Docker's DNS knows no name from another network.
//!
//! The firewall's loader writes these files in place, so a new neighbour replaces no container. A file's name has a digest of
//! the service's `extra-hosts`, so an old container and its stand-in each keep their own entries.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use rancher_topology::document::ContainerFirewall;
use rancher_topology::topology::{InstanceId, NodeId, OwnNetwork, ServiceId, Topology};
use sha2::{Digest as _, Sha256};

use crate::output::compose;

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

/// Appends the rows `host` for the file of a service.
pub(super) fn add_rows(topology: &Topology, service: ServiceId, node: NodeId, table: &mut String) {
    let file = file_name(topology, service, node);
    let _ = writeln!(
        table,
        "host {file} 127.0.0.1 localhost\nhost {file} ::1 localhost ip6-localhost ip6-loopback"
    );
    let mut written_names = BTreeSet::new();
    for entry in extra_hosts(topology, service, node) {
        let Some((name, address)) = entry.split_once(':') else { continue };
        let mut address = address.trim_matches(['[', ']']).to_owned();
        if let Some(network) = topology.own_network(service)
            && address == "host-gateway"
        {
            let _ = write!(address, "@{}", OwnNetwork::gateway_of(network.subnet));
        }
        let _ = writeln!(table, "host {file} {address} {name}");
        written_names.insert(name.to_ascii_lowercase());
    }

    // An undeclared neighbour keeps its name too. Otherwise a connection to it would fail without a record.
    for neighbour in topology.containers_on(node) {
        let id = topology[neighbour].service;
        if id == service
            || topology.namespace_service(id) != id
            || topology[id].is_job()
            || !topology.share_names(service, id)
        {
            continue;
        }
        let Some(address) = address_of(topology, neighbour) else { continue };
        let mut names = vec![topology.container_name(neighbour).to_string()];
        names.extend(compose::aliases(topology, neighbour));
        names.extend(
            option_words(topology, id, node, "hostname")
                .into_iter()
                .filter(|name| !name.contains(char::is_whitespace)),
        );
        names.dedup();
        names.retain(|name| !written_names.contains(&name.to_ascii_lowercase()));
        if !names.is_empty() {
            let _ = writeln!(table, "host {file} {address} {}", names.join(" "));
        }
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
