//! `traffic.list`, from which `traffic.sh` writes the containers' names and turns recorded packets into `traffic-to` entries.
//!
//! `templates/iptables/traffic.sh` describes the rows.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use ipnet::{IpNet, Ipv4Net};
use itertools::Itertools as _;
use rancher_topology::policy::containers::{
    AddressClasses, ContainerDestination, addresses_of_node, container_rules,
};
use rancher_topology::scalar::{Ports, Protocol};
use rancher_topology::topology::{NodeId, ServiceId, ServiceKind, ServiceNetwork, Topology};

use super::hosts;
use crate::output::{Context, RenderError, Rendering};
use crate::tree::Mode;

pub(super) fn render(
    cx: &Context<'_>,
    node: NodeId,
    folder: &str,
    out: &mut Rendering,
) -> Result<(), RenderError> {
    struct SharedRows(String);
    let topology = cx.topology;
    let mut table = format!(
        "# The names and the declared connections of the containers on {}. Rendered by rancher-gen; traffic.sh describes the rows.\nthis {}\n",
        topology[node].name, topology[node].name
    );
    let networks = topology.own_networks_on(node);
    let servers: BTreeMap<Ipv4Net, ServiceId> = networks.iter().map(|(id, subnet)| (*subnet, *id)).collect();
    for &(id, subnet) in &networks {
        let service = &topology[id].name;
        let _ = writeln!(table, "network {subnet} {service}");
        for rule in container_rules(topology, cx.flows, id, node) {
            for destination in words_of(topology, &servers, &rule.destination) {
                let _ = writeln!(table, "rule {service} {} {destination}", fields_of(rule.ports));
            }
        }
        hosts::add_rows(topology, id, node, &mut table);
    }
    table.push_str(&cx.once(|| Ok(SharedRows(rows_of_cluster(topology, &cx.address_classes))))?.0);
    out.file(&format!("{folder}/traffic.list"), table, Mode::Plain)?;
    out.file(&format!("{folder}/traffic.sh"), cx.shared("iptables/traffic.sh.j2")?, Mode::Executable)
}

fn words_of(
    topology: &Topology,
    servers: &BTreeMap<Ipv4Net, ServiceId>,
    destination: &ContainerDestination,
) -> Vec<String> {
    match destination {
        ContainerDestination::Containers(subnet) => {
            Vec::from_iter(servers.get(subnet).map(|id| format!("service:{}", topology[*id].name)))
        }
        ContainerDestination::OwnNode => vec!["node".to_owned()],
        ContainerDestination::Networks(ranges) => ranges.iter().map(ToString::to_string).collect(),
        ContainerDestination::Outside => vec!["outside".to_owned()],
        ContainerDestination::Internet => vec!["internet".to_owned()],
    }
}

fn fields_of(ports: Ports) -> String {
    match ports.whole_protocol() {
        Some(number) => format!("{number} 0 65535"),
        None => format!("{} {} {}", ports.protocol.number(), ports.range.first(), ports.range.last()),
    }
}

/// Returns the rows that give a destination its name. Of several that fit, the first one counts.
fn rows_of_cluster(topology: &Topology, classes: &AddressClasses) -> String {
    let mut table = format!("services {}\n", *topology.network.service_network);
    for (kind, networks) in [("inside", &classes.inside), ("private", &classes.private)] {
        for network in networks {
            let _ = writeln!(table, "{kind} {network}");
        }
    }
    // Another order of the hosts in the file must not reload the firewalls.
    for node in topology.node_ids().sorted_by_key(|node| &topology[*node].name) {
        for address in addresses_of_node(topology, node) {
            let _ =
                writeln!(table, "node {address} {} {}", topology[node].name, topology.pool_of(node).endpoint);
        }
    }
    add_load_balancers(topology, &mut table);
    add_host_ports(topology, &mut table);
    add_outside_servers(topology, &mut table);
    table
}

fn add_load_balancers(topology: &Topology, table: &mut String) {
    for id in topology.load_balancer_ids() {
        let balancer = &topology[id];
        for ports in balancer.listeners.iter().flat_map(|listener| listener.listen.sockets()) {
            let entry = match topology.database_behind(id) {
                Some(database) => format!("{} -", database.name),
                None => format!("{} {}", balancer.name, ports.range.first()),
            };
            let ports = fields_of(ports);
            if let Some(address) = balancer.virtual_address() {
                let _ = writeln!(table, "server {ports} {entry} {address}/32");
            } else if balancer.haproxy.is_some() {
                let _ =
                    writeln!(table, "port {ports} {entry} {}", names(topology, balancer.listening_nodes()));
            } else {
                for subnet in balancer.subnets.iter() {
                    let _ = writeln!(table, "server {ports} {entry} {}", topology[*subnet].cidr);
                }
            }
        }
    }
}

fn add_host_ports(topology: &Topology, table: &mut String) {
    for service in topology.services.iter().filter(|service| service.kind == ServiceKind::Declared) {
        let (name, nodes) = (&service.name, names(topology, &service.placement));
        for publish in service.publish_with_second_port() {
            let ports = fields_of(Ports { protocol: publish.protocol, range: publish.host });
            let _ = writeln!(table, "port {ports} {name} {} {nodes}", publish.container.first());
        }
        if service.network == ServiceNetwork::Host {
            for ports in service.listen.iter().filter(|ports| ports.protocol != Protocol::Ip) {
                let _ = writeln!(table, "port {} {name} {} {nodes}", fields_of(*ports), ports.range.first());
            }
        }
    }
}

fn add_outside_servers(topology: &Topology, table: &mut String) {
    for database in &topology.databases {
        if let Some(address) = database.observed_address {
            let _ = writeln!(
                table,
                "server 6 {port} {port} {} - {address}/32",
                database.name,
                port = database.port
            );
        }
        for subnet in database.subnets.iter() {
            let _ = writeln!(
                table,
                "server 6 {port} {port} {} - {}",
                database.name,
                topology[*subnet].cidr,
                port = database.port
            );
        }
    }
    let mut ranges = Vec::new();
    for endpoint in &topology.externals {
        for range in endpoint.addresses.iter().filter(|range| matches!(range, IpNet::V4(_))) {
            ranges.push((range, &endpoint.name));
        }
    }
    ranges.sort_by_key(|(range, _)| std::cmp::Reverse(range.prefix_len()));
    for (range, name) in ranges {
        let _ = writeln!(table, "endpoint {range} {name}");
    }
}

fn names(topology: &Topology, nodes: &[NodeId]) -> String {
    let mut names: Vec<&str> = nodes.iter().map(|node| topology[*node].name.as_str()).collect();
    names.dedup();
    names.join(" ")
}
