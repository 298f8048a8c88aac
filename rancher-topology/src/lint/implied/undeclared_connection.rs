//! Reports an address in a variable, a command or a file that the service cannot reach.

use std::collections::BTreeSet;

use super::addresses::{self, Address};
use super::gaps::{Declaration, Gaps};
use super::servers::{self, Connection, Host};
use crate::diagnostic::{Diagnostic, Severity, Span};
use crate::flow::FlowEndpoint;
use crate::lint::ports::{address_help, node_elsewhere};
use crate::lint::{Context, Findings, Found, Lint};
use crate::topology::{ConfigFile, Database, EnvironmentValue, Probe, Service, ServiceId};

pub(super) const LINT: Lint = Lint {
    id: "undeclared-connection",
    severity: Severity::Warning,
    summary: "A variable, command or file has the address of a server that the service cannot reach.",
    reason: "Rules follow from `traffic-to`, and an address in a text allows nothing. The packets are dropped, and the \
        client times out. The lint reads URLs, `HOST:PORT`, `members` references, `host-of`, and settings whose names \
        suggest a host. It skips comments, and settings that list clients or the service's own address. Outside AWS, \
        it checks only servers on nodes, because host firewalls filter only inbound packets.",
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
    instead_of: &[],
    found: Found::Whole(check),
};

/// An address in the settings of a service.
struct Mention<'t> {
    address: Address,
    span: Span,
    file: Option<&'t ConfigFile>,
}

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let gaps = std::cell::LazyCell::new(|| Gaps::of(cx));
    for id in cx.topology.service_ids() {
        let (mut seen, mut reported) = (BTreeSet::new(), BTreeSet::new());
        for mention in mentions(cx, id) {
            if !seen.insert((mention.address.host.clone(), mention.address.port)) {
                continue;
            }
            let found = unresolved(&gaps, id, &mention).or_else(|| blocked(&gaps, id, &mention));
            let Some(finding) = found.filter(|finding| reported.insert(finding.message.clone())) else {
                continue;
            };
            findings.push(match mention.file {
                Some(file) => finding.here(format!("in line {} of {}", mention.address.line, file.path)),
                None => finding,
            });
        }
    }
}

/// Returns the addresses in the variables, commands and files of a declared service.
fn mentions<'t>(cx: &Context<'t>, id: ServiceId) -> Vec<Mention<'t>> {
    let (topology, mut all) = (cx.topology, Vec::new());
    let service = &topology[id];
    let Some((key, written)) = cx.document.services.get_index(id.position()) else { return all };
    let mut add = |found: Vec<Address>, span, file| {
        all.extend(found.into_iter().map(|address| Mention { address, span, file }));
    };
    let of_database = |own: &Database| Address::of(&own.host_name(&topology.network), own.port);
    for (position, (name, value)) in service.environment.iter().enumerate() {
        let mut found = match value {
            EnvironmentValue::Literal(text) => addresses::in_text(name, text),
            EnvironmentValue::HostOf(id) => vec![of_database(&topology[*id])],
            EnvironmentValue::Secret(secret) => {
                let own = topology.databases.iter().find(|own| own.host_secret.as_ref() == Some(secret));
                own.map(of_database).into_iter().collect()
            }
            _ => continue,
        };
        for address in found.iter_mut().filter(|address| address.port.is_none()) {
            address.port = port_beside(service, name);
        }
        let entry = written.environment.get_index(position);
        add(found, entry.map_or(key.span, |(_, entry)| entry.span), None);
    }
    add(addresses::in_text("", &service.arguments().join(" ")), key.span, None);
    if let Some(Probe::Command { arguments }) = service.health.as_ref().map(|health| &health.probe) {
        add(addresses::in_text("", &arguments.join(" ")), key.span, None);
    }
    for file in &service.files {
        add(addresses::in_text("", file.text.as_deref().unwrap_or_default()), file.span, Some(file));
    }
    let extra_hosts = &topology[topology.namespace_service(id)].options.extra_hosts;
    for Mention { address, .. } in &mut all {
        if let Some((_, own)) = extra_hosts.iter().find(|(name, _)| name.eq_ignore_ascii_case(&address.host))
        {
            address.host.clone_from(own);
        }
    }
    all
}

/// Returns the value of `DB_PORT` for the variable `DB_HOST`.
fn port_beside(service: &Service, name: &str) -> Option<u16> {
    let wanted = format!("{}PORT", addresses::before_host(name)?);
    service.environment.iter().find_map(|(name, value)| match value {
        EnvironmentValue::Literal(text) if name.eq_ignore_ascii_case(&wanted) => addresses::port(text),
        _ => None,
    })
}

/// Reports a name in a file that does not resolve. `container-address-unknown` covers variables and commands.
fn unresolved(gaps: &Gaps<'_>, client: ServiceId, mention: &Mention<'_>) -> Option<Diagnostic> {
    let (topology, address) = (gaps.cx.topology, &mention.address);
    let (name, text) = (&address.host, mention.file?.text.as_deref()?);
    let port = address.port?;
    let finding = LINT.finding(format!("`{}` cannot resolve `{name}`", topology[client].name), mention.span);
    if let Some(database) =
        topology.databases.iter().find(|own| own.name.as_str() == name && own.port == port)
    {
        let help =
            format!("write `{}`, and name `{name}` in `traffic-to`", database.host_name(&topology.network));
        return Some(finding.why("a database is reached by its host name").help(help));
    }
    let server = *gaps.servers.named(name).iter().find(|id| topology[**id].name.as_str() == name)?;
    // nginx defines names in the file itself.
    let is_defined = address.is_default_port && text.contains(&format!("upstream {name}"));
    let is_heard = !is_defined && topology[server].listen.iter().any(|own| own.range.contains(port));
    let node = node_elsewhere(gaps.cx, client, server)
        .filter(|_| is_heard && gaps.servers.host(address).is_none())?;
    let mut help = address_help(topology, &topology[client].name, name, server, node);
    if let Some(declaration) = declare_named(gaps, client, FlowEndpoint::Service(server)) {
        help = format!("{help}; and {}", declaration.help);
    }
    let why = format!("container names resolve only on the same node, and `{name}` runs on another node");
    Some(finding.why(why).help(help))
}

fn blocked(gaps: &Gaps<'_>, id: ServiceId, mention: &Mention<'_>) -> Option<Diagnostic> {
    let (client, address) = (FlowEndpoint::Service(id), &mention.address);
    // A container resolves a service's name before a node's.
    if !gaps.servers.named(&address.host).is_empty() {
        return None;
    }
    let host = gaps.servers.host(address)?;
    // Files have URLs that nothing connects to, such as XML namespaces and links.
    if matches!(host, Host::Name(_)) && mention.file.is_some() && matches!(address.port, Some(80 | 443)) {
        return None;
    }
    let connections = gaps.servers.connections(&host, address);
    let first = connections.first()?;
    if let Some(finding) = gaps.unpublished(&LINT, client, first, mention.span) {
        return Some(finding);
    }
    if !connections.iter().all(|own| gaps.is_gap(client, own)) {
        return None;
    }
    let topology = gaps.cx.topology;
    let name = client.name(topology);
    let why = "an address in a text allows no traffic, so the packets are dropped";
    if connections.iter().all(|own| own.server == first.server) {
        let message = format!("`{name}` connects to {}, but no rule allows that", gaps.words(first));
        return Some(gaps.declaration(client, &connections).on(LINT.finding(message, mention.span).why(why)));
    }
    let entries: Vec<String> =
        connections.iter().filter_map(|own| Some(format!("`{}`", own.entry(topology)?))).collect();
    let host = address.members().unwrap_or(&address.host);
    let finding =
        LINT.finding(format!("`{name}` connects to `{host}`, but no rule allows that"), mention.span);
    Some(
        finding
            .why(why)
            .help(format!("add its server to `traffic-to` of `{name}`: {}", entries.join(" or "))),
    )
}

/// Returns the declaration that a service still needs after it has replaced a server's name with its address.
pub(crate) fn declare_named(gaps: &Gaps<'_>, id: ServiceId, server: FlowEndpoint) -> Option<Declaration> {
    let (topology, client) = (gaps.cx.topology, FlowEndpoint::Service(id));
    let name = server.name(topology);
    let written = mentions(gaps.cx, id).into_iter().filter(|own| own.address.host == name);
    let written: BTreeSet<u16> = written.filter_map(|own| own.address.port).collect();
    let mut connections = match server {
        FlowEndpoint::Database(id) => {
            gaps.servers.connections(&Host::Database(id), &Address::of(name, topology[id].port))
        }
        FlowEndpoint::Service(id) => {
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
