//! Reports an address in a variable, a command or a file that the service cannot reach.

use std::collections::BTreeSet;

use super::addresses::Address;
use super::gaps::{Declaration, Gaps, covers};
use super::mentions::{Mention, mentions};
use super::servers::{self, Connection, Host};
use crate::diagnostic::{Diagnostic, Edit, Severity};
use crate::fix::word;
use crate::flow::FlowEndpoint;
use crate::lint::ports::{address_help, is_elsewhere};
use crate::lint::{Context, Findings, Found, Input, Lint};
use crate::scalar::{Ports, Protocol};
use crate::topology::{ServiceId, Topology};

pub(super) const LINT: Lint = Lint {
    id: "undeclared-connection",
    severity: Severity::Warning,
    summary: "A variable, command or file contains the address of a server that the service cannot reach.",
    reason: "Firewall rules are derived from `traffic-to`, so an address in a setting does not allow any traffic. The \
        packets are dropped, and the client times out. The lint reads URLs, `HOST:PORT`, `members` references, \
        `host-of`, and settings whose names suggest a host. It skips comments, and settings that list clients or the \
        service's own address. A server outside the nodes counts on AWS, and behind the container firewall. There, `internet` \
        does not cover your own domains, because they lead to the nodes.",
    source: "The topology file; RFC 3986, section 3.2, for the host and port of a URL.",
    bad: "\
nodes:
  app: {first-address: {a: 10.0.1.10}, os: debian-13, engine: docker-29}
  data: {first-address: {a: 10.0.1.20}, os: debian-13, engine: docker-29}
security-groups: {}
services:
  web: {image: web:1.4.2, placement: app, environment: {SEARCH_URL: \"http://10.0.1.20:7700\"}}
  search: {image: search:1.9.0, placement: data, publish: [\"7700:7700\"]}
",
    good: "\
nodes:
  app: {first-address: {a: 10.0.1.10}, os: debian-13, engine: docker-29}
  data: {first-address: {a: 10.0.1.20}, os: debian-13, engine: docker-29}
security-groups: {}
services:
  web: {image: web:1.4.2, placement: app, environment: {SEARCH_URL: \"http://10.0.1.20:7700\"}, traffic-to: search}
  search: {image: search:1.9.0, placement: data, publish: [\"7700:7700\"]}
",
    found: Found::Whole(check),
    inputs: &[Input::Cluster, Input::Connections],
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let gaps = std::cell::LazyCell::new(|| Gaps::of(cx));
    for id in cx.topology.service_ids() {
        let (mut seen, mut reported) = (BTreeSet::new(), BTreeSet::new());
        for mention in mentions(cx, id) {
            if !seen.insert((mention.address.host.clone(), mention.address.port)) {
                continue;
            }
            let found = unresolved(&gaps, id, mention).or_else(|| blocked(&gaps, id, mention));
            let Some(finding) = found.filter(|finding| reported.insert(finding.message.clone())) else {
                continue;
            };
            findings.push(mention.locate(finding));
        }
    }
}

/// Reports a name in a file that does not resolve. `container-address-unknown` covers variables and commands.
fn unresolved(gaps: &Gaps<'_>, client: ServiceId, mention: &Mention<'_>) -> Option<Diagnostic> {
    let (topology, address) = (gaps.cx.topology, &mention.address);
    let (name, port) = (&address.host, address.port.filter(|_| mention.file.is_some())?);
    let finding = LINT.finding(format!("`{}` cannot resolve `{name}`", topology[client].name), mention.span);
    if let Some(database) =
        topology.databases.iter().find(|own| own.name.as_str() == name && own.port == port)
    {
        let help =
            format!("write `{}`, and name `{name}` in `traffic-to`", database.host_name(&topology.network));
        return Some(finding.why("a database is reached by its host name").help(help));
    }
    let server = *gaps.servers.named(name).iter().find(|id| topology[**id].name.as_str() == name)?;
    let is_heard =
        !mention.is_defined_in_file() && topology[server].listen.iter().any(|own| own.range.contains(port));
    if !is_heard || gaps.servers.host(address).is_some() || !is_elsewhere(gaps.cx, client, server) {
        return None;
    }
    let why = format!("container names resolve only on the same node, and `{name}` runs on another node");
    if topology.derives_name_of(server) {
        let entry = servers::entry(name, Ports::tcp(port)?);
        let client = topology[client].name.as_str();
        let help = format!("add `{entry}` to `traffic-to` of `{client}`, which also makes the name resolve");
        return Some(finding.why(why).help(help).suggest(vec![Edit::append(
            None,
            ["services", client, "traffic-to"],
            [word(&entry)],
        )]));
    }
    let mut help = address_help(topology, &topology[client].name, server);
    if let Some(declaration) = declare_named(gaps, client, FlowEndpoint::Service(server)) {
        help = format!("{help}; and {}", declaration.help);
    }
    Some(finding.why(why).help(help))
}

/// Returns the connections that an address in the settings of a service can mean.
pub(super) fn connections(gaps: &Gaps<'_>, mention: &Mention<'_>) -> Vec<Connection> {
    let address = &mention.address;
    // A container resolves a service's name before a node's.
    let host = gaps.servers.host(address).filter(|_| gaps.servers.named(&address.host).is_empty());
    match host {
        // Files have URLs that nothing connects to, such as XML namespaces and links.
        Some(Host::Name(_))
            if (mention.file.is_some() || mention.is_for_browsers)
                && matches!(address.port, Some(80 | 443)) =>
        {
            Vec::new()
        }
        Some(host) => gaps.servers.connections(&host, address),
        None => Vec::new(),
    }
}

fn blocked(gaps: &Gaps<'_>, id: ServiceId, mention: &Mention<'_>) -> Option<Diagnostic> {
    let (client, address) = (FlowEndpoint::Service(id), &mention.address);
    let mut connections = connections(gaps, mention);
    let first = connections.first()?;
    // A site knows its own address for its links.
    if gaps.servers.is_domain_of(&address.host, id)
        || mention.is_for_browsers && matches!(first.host, Host::LoadBalancer(_))
    {
        return None;
    }
    // `instead_of` cannot do this: all addresses of a command have one location, and the others can still be blocked.
    if super::wrong_port::finding(gaps, id, mention).is_some() {
        return None;
    }
    // Members that list each other without a port use the product's port for members, which is open.
    if let (None, Some(product)) = (address.port, &gaps.cx.topology[id].product)
        && product.facts.ports.iter().any(|port| product.uses(port))
        && connections
            .iter()
            .any(|own| matches!(own.server, FlowEndpoint::Service(id) if product.members.contains(&id)))
    {
        return None;
    }
    if let Some(finding) = gaps.unpublished(&LINT, client, first, mention.span) {
        return Some(finding);
    }
    let possibilities = connections.len();
    connections.retain(|own| gaps.is_gap(client, own));
    let first =
        connections.first().filter(|_| address.port.is_some() || connections.len() == possibilities)?;
    let topology = gaps.cx.topology;
    let name = client.name(topology);
    let why = "an address in a text allows no traffic, so the packets are dropped";
    if address.port.is_some() || connections.iter().all(|own| own.server == first.server) {
        let message = format!("`{name}` connects to {}, but no rule allows that", gaps.words(first));
        let mut declaration = gaps.declaration(client, &connections);
        if let Some(other) = with_other_protocol(topology, address, first) {
            if gaps.is_declared(client, &other) {
                return None;
            }
            let protocol = if other.port.protocol == Protocol::Udp { "UDP" } else { "TCP" };
            declaration.help =
                format!("{}. If it uses {protocol}, the port is `{}`", declaration.help, other.port);
        }
        return Some(declaration.on(LINT.finding(message, mention.span).why(why)));
    }
    let entries: Vec<String> =
        connections.iter().filter_map(|own| Some(format!("`{}`", own.entry(topology)?))).collect();
    let host = address.members().unwrap_or(&address.host);
    let finding =
        LINT.finding(format!("`{name}` connects to `{host}`, but no rule allows that"), mention.span);
    let reminder = gaps.cx.document.reminder_of_anchor(["services", name, "traffic-to"]);
    let help = format!("add its server to `traffic-to` of `{name}`: {}{reminder}", entries.join(" or "));
    Some(finding.why(why).help(help))
}

/// Returns the other connection that an address can mean, if neither its text nor a listener shows the protocol.
fn with_other_protocol(
    topology: &Topology,
    address: &Address,
    connection: &Connection,
) -> Option<Connection> {
    let has_listener = match connection.server {
        FlowEndpoint::Internet | FlowEndpoint::Pool(_) => false,
        FlowEndpoint::External(id) => topology[id].ports.iter().any(|own| covers(*own, connection.port)),
        _ => true,
    };
    if has_listener || !address.is_protocol_guessed() {
        return None;
    }
    let port = Ports { protocol: address.protocols().pop()?, range: connection.port.range };
    Some(Connection { port, listener: port, ..connection.clone() })
}

/// Returns the declaration that a service still needs after it has replaced a server's name with its address.
pub(crate) fn declare_named(gaps: &Gaps<'_>, id: ServiceId, server: FlowEndpoint) -> Option<Declaration> {
    let (topology, client) = (gaps.cx.topology, FlowEndpoint::Service(id));
    let name = server.name(topology);
    let written = mentions(gaps.cx, id).iter().filter(|own| own.address.host == name);
    let written: BTreeSet<u16> = written.filter_map(|own| own.address.port).collect();
    let mut connections = match server {
        FlowEndpoint::Database(id) => {
            gaps.servers.connections(&Host::Database(id), &Address::of(name, topology[id].port))
        }
        FlowEndpoint::Service(id) if topology.database_with_server(id).is_none() => {
            let ports = servers::host_ports(topology, id, written.is_empty()).into_iter();
            let ports = ports.filter(|(_, own)| {
                written.is_empty() || written.iter().any(|port| own.range.contains(*port))
            });
            ports
                .map(|(port, listener)| Connection { host: Host::Members(vec![id]), server, port, listener })
                .collect()
        }
        _ => Vec::new(),
    };
    if !connections.iter().all(|own| gaps.is_gap(client, own)) {
        connections.retain(|own| !written.is_empty() && gaps.is_gap(client, own));
    }
    (!connections.is_empty()).then(|| gaps.declaration(client, &connections))
}
