//! Finds the address of a service with a port that is not for this client, for `misdirected-address`.
//!
//! Declaring such a connection would silence `undeclared-connection`, and the client would still fail.

use itertools::Itertools as _;

use super::gaps::Gaps;
use super::mentions::Mention;
use super::misdirected_address::LINT;
use super::servers::{Host, host_ports};
use crate::diagnostic::Diagnostic;
use crate::document::ProductPort;
use crate::flow::FlowEndpoint;
use crate::product::named_or_recognised;
use crate::topology::{ServiceId, ServiceKind, Topology};

pub(super) fn finding(gaps: &Gaps<'_>, client: ServiceId, mention: &Mention<'_>) -> Option<Diagnostic> {
    let (topology, address) = (gaps.cx.topology, &mention.address);
    let (server, port) = (named_server(gaps, mention)?, address.port?);
    let name = &topology[server].name;
    let (why, otherwise) =
        if !has_port(topology, server, port) && is_server_meant(gaps, client, server, mention) {
            ("it does not listen there", format!("If `{name}` has that port, add it to its `listen`"))
        } else if is_for_other_members(gaps, client, server, port) {
            (
                "that port is only for its members",
                "If the client needs that port, add it to `traffic-to`".to_owned(),
            )
        } else {
            return None;
        };
    let right_ports = right_ports(topology, server, mention);
    let help = match &right_ports[..] {
        [] => format!("correct the port. {otherwise}"),
        ports => format!("write the port {}. {otherwise}", ports.iter().join(" or ")),
    };
    let message = format!("`{}` connects to `{name}` on the wrong port, {port}", topology[client].name);
    Some(LINT.finding(message, mention.span).why(why).help(help))
}

/// Returns the service that an address names, if the file tells its ports.
fn named_server(gaps: &Gaps<'_>, mention: &Mention<'_>) -> Option<ServiceId> {
    let (topology, address) = (gaps.cx.topology, &mention.address);
    let [server] = *gaps.servers.named(address.members().unwrap_or(&mention.written_host)) else {
        return None;
    };
    // A word before a number can also be an image and its tag, and `extra-hosts` can give a name another meaning.
    let leads_there = match gaps.servers.host(address) {
        Some(Host::Members(_)) => true,
        Some(Host::Node(node)) => address.is_host && topology.instance_on(server, node).is_some(),
        Some(_) => false,
        None => address.is_host && !mention.is_defined_in_file(),
    };
    (leads_there && topology[server].kind == ServiceKind::Declared && !topology[server].listen.is_empty())
        .then_some(server)
}

fn has_port(topology: &Topology, server: ServiceId, port: u16) -> bool {
    let is_listener = |id: ServiceId| {
        let service = &topology[id];
        let of_product = named_or_recognised(topology, id).filter(|_| service.product.is_none());
        let usual = of_product.into_iter().flat_map(|product| &product.ports).filter_map(ProductPort::ports);
        let mut ports = service.listen.iter().chain(&service.expose).copied().chain(usual);
        ports.any(|ports| ports.range.contains(port))
            || service.publish.iter().any(|publish| publish.host.contains(port))
    };
    topology.database_with_server(server).is_some_and(|database| database.port == port)
        || topology.services_in_namespace(topology.namespace_service(server)).any(is_listener)
}

/// Returns whether the port can only mean the server, and the file would have to list it.
fn is_server_meant(gaps: &Gaps<'_>, client: ServiceId, server: ServiceId, mention: &Mention<'_>) -> bool {
    let topology = gaps.cx.topology;
    let is_known = named_or_recognised(topology, server).is_some();
    if mention.address.members().is_none() {
        return client != server && (is_known || topology.confines(client));
    }
    // A list of members can also lead to another program on their nodes, such as an exporter.
    let connections = gaps.servers.connections(&Host::Members(vec![server]), &mention.address);
    connections.iter().all(|connection| match connection.server {
        FlowEndpoint::Service(neighbour) => are_members(topology, server, neighbour),
        _ => is_known && !gaps.is_declared(FlowEndpoint::Service(client), connection),
    })
}

/// Returns whether a client that is no member has the undeclared port over which the members talk to each other.
fn is_for_other_members(gaps: &Gaps<'_>, client: ServiceId, server: ServiceId, port: u16) -> bool {
    let topology = gaps.cx.topology;
    let Some(product) = &topology[server].product else { return false };
    let is_private = |row: &ProductPort| {
        row.ports().is_some_and(|ports| ports.range.contains(port))
            && !row.is_for("clients")
            && !row.is_for("operators")
    };
    let mut flows = gaps.cx.flows.from(FlowEndpoint::Service(client));
    product.ports().any(is_private)
        && !are_members(topology, server, client)
        && !flows.any(|flow| flow.server == FlowEndpoint::Service(server) && flow.ports.range.contains(port))
}

fn are_members(topology: &Topology, server: ServiceId, other: ServiceId) -> bool {
    topology[server].product.iter().any(|product| product.members.contains(&other))
}

/// Returns the ports that a client can mean: those of the nodes for a list of members, and otherwise those of the container.
fn right_ports(topology: &Topology, server: ServiceId, mention: &Mention<'_>) -> Vec<String> {
    if let Some(database) = topology.database_with_server(server) {
        return vec![database.port.to_string()];
    }
    let has_clients = topology[server].client_ports().next().is_some();
    if mention.address.members().is_some() {
        let ports = host_ports(topology, server, has_clients);
        return ports.iter().map(|(on_node, _)| on_node.range.to_string()).unique().collect();
    }
    topology[server].client_ports().map(|ports| ports.range.to_string()).unique().collect()
}

#[cfg(test)]
mod tests {
    use crate::validate;

    #[test]
    fn the_advice_corrects_the_port_and_opens_nothing() {
        for (node, url, expected) in [
            ("one", "postgres://db:5433/shop", "write the port 5432"),
            ("two", "postgres://db:5433/shop", "write the port 5432"),
            ("two", "postgres://db:5432/shop", ""),
            ("two", "${{ members zk \"{address}:2182\" }}", "write the port 2181"),
            ("two", "${{ members zk \"{address}:2888\" }}", "write the port 2181"),
            ("two", "${{ members zk \"{address}:2181\" }}", ""),
            ("two", "${{ members zk \"{address}:9100\" }}", ""),
        ] {
            let report = validate(&format!(
                "name: shop
nodes: {{all: {{os: debian-13, engine: docker-29, hosts: {{one: 10.0.0.2, two: 10.0.0.3, three: 10.0.0.4}}}}}}
services:
  db: {{image: 'postgres:17.6', placement: one}}
  zk: {{image: 'zookeeper:3.9.4', product: zookeeper}}
  exporter: {{image: 'exporter:1.0.0', network: host, listen: 9100}}
  web: {{image: 'web:1.0.0', placement: {node}, traffic-to: [db, zk, exporter], environment: {{URL: '{url}'}}}}
"
            ));
            let ids = ["misdirected-address", "undeclared-connection"];
            let findings = report.findings.iter().filter(|finding| ids.contains(&finding.id));
            let advice: String =
                findings.filter_map(|finding| finding.help.as_ref()?.split('.').next()).collect();
            assert_eq!(advice, expected, "{url} on {node}");
        }
    }
}
