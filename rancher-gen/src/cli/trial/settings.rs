//! The files that tell a trial's containers their addresses, names and servers. `templates/trial/` has their readers.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use itertools::Itertools as _;
use rancher_topology::Topology;
use rancher_topology::topology::{Endpoint, NodeId};

use super::clients::{Clients, STRANGER, outer_address};
use super::servers::{self, ServerKind};
use super::sites;
use crate::cli::remote::quoted;

/// Returns the files by their paths in the trial's volume.
pub(super) fn files(topology: &Topology) -> BTreeMap<String, String> {
    let clients = Clients::of(topology);
    let mut files = BTreeMap::from([("internet.conf".to_owned(), internet(topology, &clients))]);
    for node in topology.node_ids() {
        let address = topology[node].machine_address;
        files.insert(format!("nodes/{address}"), of_node(topology, node));

        // ssh comes from an administrator's address, so it has to pass the node's firewall.
        let port = *topology.pool_of(node).ssh_port;
        let administrator = clients.allowed_at(Endpoint::Node(node), port);
        let target = if topology.network.contains(ipnet::Ipv4Net::from(administrator)) {
            address
        } else {
            outer_address(topology, node)
        };
        for host in [ssh_host(&topology.ssh_destination(node)), address.to_string()] {
            files.insert(format!("destinations/{host}"), format!("{target} {port} {administrator}\n"));
        }
    }
    files
}

fn of_node(topology: &Topology, node: NodeId) -> String {
    let pool = topology.pool_of(node);
    // The mesh brings its own routes.
    let ranges = if topology.wireguard.is_some() { &[][..] } else { &topology.network.ranges };
    let ranges: Vec<String> = ranges.iter().map(ToString::to_string).collect();
    [
        variable("NAME", &topology[node].name),
        variable("PUBLIC", &outer_address(topology, node).to_string()),
        variable("RANGES", &ranges.join(" ")),
        variable("INTERFACE", pool.interfaces.first().map_or("eth0", |name| name.as_str())),
        variable("SSH_PORT", &pool.ssh_port.to_string()),
        variable("BACKUP_FOLDER", &backup_folder(topology).unwrap_or_default()),
        array("SYSCTLS", pool.sysctls.iter().map(|(name, value)| format!("{name}={}", **value))),
    ]
    .concat()
}

pub(super) fn backup_folder(topology: &Topology) -> Option<String> {
    let place = &topology.backups.as_ref()?.to;
    if place.is_folder() { Some(place.to_string()) } else { None }
}

fn internet(topology: &Topology, clients: &Clients<'_>) -> String {
    let mut text = String::new();
    let [mut addresses, mut names, mut tls_ports, mut plain_ports] = [const { BTreeSet::new() }; 4];
    for server in servers::of(topology) {
        let port = server.port.to_string();
        match server.kind {
            ServerKind::Authority { directory } => {
                text += &(variable("ACME_HOST", &server.host) + &variable("ACME_PATH", &directory));
                tls_ports.insert(port);
            }
            ServerKind::Web { has_tls } => {
                let ports = if has_tls { &mut tls_ports } else { &mut plain_ports };
                ports.insert(port);
            }
            ServerKind::Sftp { user } => {
                text += &(variable("SFTP_USER", &user) + &variable("SFTP_PORT", &port));
            }
        }
        let hosts = if server.host.parse::<Ipv4Addr>().is_ok() { &mut addresses } else { &mut names };
        hosts.insert(server.host);
    }
    for (name, words) in
        [("ADDRESSES", addresses), ("NAMES", names), ("TLS_PORTS", tls_ports), ("PLAIN_PORTS", plain_ports)]
    {
        text += &variable(name, &words.into_iter().join(" "));
    }
    text + &array("SITES", records(topology)) + &array("ROUTES", browser_routes(topology, clients))
}

/// Returns the lines of a hosts file.
fn records(topology: &Topology) -> BTreeSet<String> {
    let mut lines = BTreeSet::new();
    for (balancer, proxy) in topology.haproxies() {
        for name in topology[balancer].listeners.iter().flat_map(sites::names) {
            lines.extend(sites::addresses(topology, proxy).iter().map(|address| format!("{address} {name}")));
        }
    }
    lines
}

/// Returns each address that is not open to strangers, with the address from which the user's browser asks there.
fn browser_routes(topology: &Topology, clients: &Clients<'_>) -> Vec<String> {
    let mut sources = BTreeMap::new();
    for site in sites::all(topology, clients).iter().filter(|site| site.client != STRANGER) {
        if let Some(proxy) = &topology[site.balancer].haproxy {
            for address in sites::addresses(topology, proxy) {
                sources.entry(address).or_insert(site.client);
            }
        }
    }
    sources.iter().map(|(address, source)| format!("{address} {source}")).collect()
}

/// Returns the host of a destination, as ssh passes it to a `ProxyCommand`.
fn ssh_host(destination: &str) -> String {
    let server = destination.rsplit('@').next().unwrap_or_default().trim_start_matches("ssh://");
    let can_have_port = destination.starts_with("ssh://") && !server.ends_with(']');
    let host = match server.rsplit_once(':') {
        Some((host, _)) if can_have_port => host,
        _ => server,
    };
    host.trim_matches(['[', ']', '/']).to_ascii_lowercase()
}

fn variable(name: &str, value: &str) -> String {
    format!("{name}={}\n", quoted(value))
}

fn array(name: &str, values: impl IntoIterator<Item = String>) -> String {
    let words: Vec<String> = values.into_iter().map(|value| quoted(&value)).collect();
    format!("{name}=({})\n", words.join(" "))
}

#[test]
fn each_form_of_a_destination_has_its_host() {
    for (destination, host) in [
        ("Shop-1", "shop-1"),
        ("admin@203.0.113.17", "203.0.113.17"),
        ("ssh://admin@shop.example.com:2222", "shop.example.com"),
        ("ssh://[2001:db8::1]:2222", "2001:db8::1"),
        ("2001:db8::1", "2001:db8::1"),
    ] {
        assert_eq!(ssh_host(destination), host);
    }
}
