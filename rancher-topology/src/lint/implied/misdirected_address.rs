//! Reports an address in a variable, a command or a file that does not lead to its server, whatever the rules allow.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr};

use super::addresses::Address;
use super::gaps::Gaps;
use super::mentions::{Mention, mentions};
use super::servers::{Host, host_ports};
use crate::diagnostic::{Diagnostic, Edit, Severity};
use crate::document::{ProductPort, Provider};
use crate::fix::word;
use crate::flow::{Flow, FlowEndpoint, Route, resolves};
use crate::lint::ports::is_elsewhere;
use crate::lint::{Context, Findings, Found, Lint};
use crate::product::named_or_recognised;
use crate::scalar::{PortRange, Protocol};
use crate::topology::{ExternalId, NodeId, Probe, ServiceId, ServiceKind, ServiceNetwork};

pub(super) const LINT: Lint = Lint {
    id: "misdirected-address",
    severity: Severity::Warning,
    summary: "A variable, command or file contains an address that does not reach the intended server.",
    reason: "In a container with its own network, `localhost` is the container itself, and node names do not resolve. \
        Outside the service network, the names of services do not resolve, even on the same node. A hard-coded address \
        becomes stale when its node is removed or renumbered, whereas `${{ members SERVICE }}` stays up to date. A \
        connection to a node's public address bypasses the mesh or the private network. A port that the server lacks, or \
        keeps for its members, serves no client. If your own DNS resolves the name, or another machine has the address, allow this finding.",
    source: "Docker Docs, \"Networking overview\" and \"Bridge network driver\".",
    bad: "\
services:
  web: {image: web:1.4.2, placement: node, environment: {SEARCH_URL: \"http://localhost:7700\"}}
  search: {image: search:1.9.0, placement: node, listen: [7700]}
",
    good: "\
services:
  web: {image: web:1.4.2, placement: node, environment: {SEARCH_URL: \"http://search:7700\"}}
  search: {image: search:1.9.0, placement: node, listen: [7700]}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

const DESKTOP_HOST: &str = "host.docker.internal";

/// The topology with the services that listen on each port, in their container or on their nodes.
struct Listeners<'c> {
    gaps: Gaps<'c>,
    by_port: BTreeMap<u16, Vec<ServiceId>>,
    /// The nodes by the addresses that the other nodes do not use.
    by_outer_address: BTreeMap<IpAddr, NodeId>,
}

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let listeners = std::cell::LazyCell::new(|| Listeners::of(cx));
    for id in cx.topology.service_ids() {
        let mut seen = BTreeSet::new();
        for mention in mentions(cx, id) {
            if seen.insert((mention.address.host.clone(), mention.address.port)) {
                findings.found.extend(listeners.finding(id, mention).map(|finding| mention.locate(finding)));
            }
        }
    }
}

impl<'c> Listeners<'c> {
    fn of(cx: &'c Context<'c>) -> Self {
        let mut by_port: BTreeMap<u16, Vec<ServiceId>> = BTreeMap::new();
        for id in cx.topology.service_ids().filter(|id| cx.topology[*id].kind == ServiceKind::Declared) {
            let service = &cx.topology[id];
            let ranges =
                service.listen.iter().map(|own| own.range).chain(service.publish.iter().map(|own| own.host));
            for port in ranges.filter(|own| own.len() == 1).map(PortRange::first).collect::<BTreeSet<_>>() {
                by_port.entry(port).or_default().push(id);
            }
        }
        for database in &cx.topology.database_clusters {
            by_port.entry(database.port).or_default().push(database.server);
        }
        let mut by_outer_address = BTreeMap::new();
        for id in cx.topology.node_ids() {
            let node = &cx.topology[id];
            let addresses = node.other_addresses().chain([node.machine_address.into()]);
            by_outer_address
                .extend(addresses.filter(|address| *address != node.address).map(|address| (address, id)));
        }
        Self { gaps: Gaps::of(cx), by_port, by_outer_address }
    }

    fn on(&self, port: Option<u16>) -> impl Iterator<Item = ServiceId> {
        port.and_then(|port| self.by_port.get(&port)).into_iter().flatten().copied()
    }

    fn finding(&self, client: ServiceId, mention: &Mention<'_>) -> Option<Diagnostic> {
        let (servers, address) = (&self.gaps.servers, &mention.address);
        let topology = self.gaps.cx.topology;
        if let Some(port) = address.port.filter(|_| address.mixes_up_tls()) {
            let message =
                format!("the scheme of a URL of `{}` does not fit port {port}", topology[client].name);
            let finding =
                LINT.finding(message, mention.span).why("one side speaks TLS, and the other does not");
            return Some(finding.help("correct the scheme, or the port"));
        }
        if let Some(node) = address.host.parse().ok().and_then(|ip| self.by_outer_address.get(&ip)) {
            return self.outer_address(client, *node, mention);
        }
        if let Some(finding) = super::wrong_port::finding(&self.gaps, client, mention) {
            return Some(finding);
        }
        let has_own_network = !topology.is_in_host_network(client);
        let named =
            servers.named(&address.host).iter().find(|id| topology[**id].name.as_str() == address.host);
        match (named, servers.host(address)) {
            (Some(server), None) => self.service_name(client, *server, mention),
            (None, Some(Host::Node(node))) if has_own_network => self.node_name(client, node, mention),
            (None, Some(Host::Address(ip))) => self.former_node(client, ip, mention),
            (None, None) if has_own_network && address.is_loopback() => self.localhost(client, mention),
            (None, None) if address.host == DESKTOP_HOST => self.desktop_host(client, mention),
            (None, Some(Host::External(endpoint))) => self.endpoint_name(client, endpoint, mention),
            (None, Some(Host::Name(_))) => self.managed_database_name(client, mention),
            _ => None,
        }
    }

    /// Reports the outer address of another node, if the server behind it has no clients outside the cluster.
    fn outer_address(&self, client: ServiceId, node: NodeId, mention: &Mention<'_>) -> Option<Diagnostic> {
        let (cx, topology, servers) = (self.gaps.cx, self.gaps.cx.topology, &self.gaps.servers);
        let is_from_outside =
            |flow: &Flow| matches!(flow.client, FlowEndpoint::Internet | FlowEndpoint::External(_));
        let mut meant = Vec::new();
        // Without a port, any public server on the node is a reason to name this address.
        for connection in servers.connections(&Host::Node(node), &mention.address) {
            let server = match connection.server {
                FlowEndpoint::Service(server) => server,
                _ => servers.unpublished(&connection)?,
            };
            if topology[server].kind != ServiceKind::Declared
                || cx.flows.to(FlowEndpoint::Service(server)).any(is_from_outside)
            {
                return None;
            }
            meant.push(&topology[server]);
        }
        if meant.is_empty() || topology[client].placement.iter().all(|own| *own == node) {
            return None;
        }
        let node = &topology[node];
        let help = if meant.iter().all(|server| server.placement.len() == 1) {
            "write the name of the service in its place, and add that service to `traffic-to`".to_owned()
        } else {
            format!("write {} in place of {}, also in `extra-hosts`", node.address, mention.address.host)
        };
        Some(
            LINT.finding(
                format!("`{}` connects to `{}` at its outer address", topology[client].name, node.name),
                mention.span,
            )
            .why(format!("the nodes reach it at {}, and the derived rules allow only that way", node.address))
            .help(help),
        )
    }

    fn endpoint_name(
        &self,
        client: ServiceId,
        endpoint: ExternalId,
        mention: &Mention<'_>,
    ) -> Option<Diagnostic> {
        let (topology, address) = (self.gaps.cx.topology, &mention.address);
        let endpoint = &topology[endpoint];
        let host = endpoint.host.as_ref().map(ToString::to_string);
        let has_port =
            address.port.is_some_and(|port| endpoint.ports.iter().any(|own| own.range.contains(port)));
        // A file can define such a name itself, as `server NAME ADDRESS` of HAProxy does.
        let is_meant =
            endpoint.name.as_str() == address.host && (address.is_host || has_port) && mention.file.is_none();
        let resolves = host.as_ref() == Some(&address.host) || self.is_own_name(client, &address.host);
        if !is_meant || resolves {
            return None;
        }
        let host = host.map_or_else(|| "its address".to_owned(), |host| format!("`{host}`"));
        Some(
            LINT.finding(
                format!("`{}` cannot resolve `{}`", topology[client].name, endpoint.name),
                mention.span,
            )
            .why("the name of an endpoint is in no DNS zone")
            .help(format!("write {host} in its place")),
        )
    }

    /// A database loses its name in DNS when it gets a `placement`.
    fn managed_database_name(&self, client: ServiceId, mention: &Mention<'_>) -> Option<Diagnostic> {
        let (topology, host) = (self.gaps.cx.topology, &mention.address.host);
        let (name, domain) = host.split_once('.')?;
        let database = topology.database_clusters.iter().find(|database| database.name.as_str() == name)?;
        if domain != topology.network.domain() {
            return None;
        }
        Some(
            LINT.finding(format!("`{}` cannot resolve `{host}`", topology[client].name), mention.span)
                .why("a database with `placement` has no name in DNS")
                .help(self.help(client, database.server, &mention.address)),
        )
    }

    fn desktop_host(&self, client: ServiceId, mention: &Mention<'_>) -> Option<Diagnostic> {
        let topology = self.gaps.cx.topology;
        let owner = &topology[topology.namespace_service(client)];
        if !owner.is_container() || owner.options.extra_hosts.iter().any(|(name, _)| name == DESKTOP_HOST) {
            return None;
        }
        Some(
            LINT.finding(format!("`{}` cannot resolve `{DESKTOP_HOST}`", topology[client].name), mention.span)
                .why("only Docker Desktop has this name")
                .help(format!(
                    "write the name of the service that you mean. For a program on the node, `extra-hosts` of `{}` \
                     needs `{DESKTOP_HOST}:host-gateway`",
                    owner.name
                )),
        )
    }

    /// Reports the name of a service on the client's own nodes, if the client cannot resolve it.
    fn service_name(
        &self,
        client: ServiceId,
        server: ServiceId,
        mention: &Mention<'_>,
    ) -> Option<Diagnostic> {
        let (cx, address) = (self.gaps.cx, &mention.address);
        let topology = cx.topology;
        let database = topology.database_with_server(server);
        let is_heard = match address.port {
            Some(port) if database.is_some_and(|database| database.port == port) => true,
            Some(port) => topology[server].listen.iter().any(|own| own.range.contains(port)),
            None => mention.file.is_none() && !topology[server].listen.is_empty(),
        };
        // Overlays have names of their own, and `container-address-unknown` reports a declared connection on a bridge.
        let mut flows = cx.flows.from(FlowEndpoint::Service(client));
        let is_covered = flows.any(|flow| {
            flow.server == FlowEndpoint::Service(server)
                && matches!(flow.route, Route::Bridge | Route::Overlay(_) | Route::Tunnels(_))
        });
        let has_overlay = !topology[topology.namespace_service(client)].network.overlays().is_empty();
        if client == server
            || !is_heard
            || is_covered
            || has_overlay
            || mention.is_defined_in_file()
            || resolves(topology, FlowEndpoint::Service(client), server)
            || is_elsewhere(cx, client, server)
        {
            return None;
        }
        let message = format!("`{}` cannot resolve `{}`", topology[client].name, address.host);
        if let Some(help) = crate::lint::services::join_help(topology, client, server) {
            let why = "containers resolve each other's names only in a network that they share";
            return Some(LINT.finding(message, mention.span).why(why).help(help));
        }
        let why = "only containers in the service network resolve each other's names";
        Some(LINT.finding(message, mention.span).why(why).help(self.help(client, server, address)))
    }

    fn node_name(&self, client: ServiceId, node: NodeId, mention: &Mention<'_>) -> Option<Diagnostic> {
        let (topology, name) = (self.gaps.cx.topology, &mention.address.host);
        let owner = &topology[topology.namespace_service(client)];
        // `product-names` reports these names on AWS. A word before a number can also be a user and a group.
        if topology[node].name.as_str() != name
            || *topology.network.provider == Provider::Aws
            || self.is_own_name(client, name)
            || mention.is_defined_in_file()
            || self.gaps.servers.connections(&Host::Node(node), &mention.address).is_empty()
        {
            return None;
        }
        let entry = format!("{name}:{}", topology[node].address);
        Some(
            LINT.finding(format!("`{}` cannot resolve `{name}`", topology[client].name), mention.span)
                .why("the name of a node is in no DNS zone, and a container does not read `/etc/hosts` of its node")
                .help(format!("add `{entry}` to `extra-hosts` of `{}`", owner.name))
                .suggest(vec![Edit::append(None, ["services", &owner.name, "extra-hosts"], [word(&entry)])]),
        )
    }

    /// Returns whether a name is the `hostname` of the client's network namespace on each node.
    fn is_own_name(&self, client: ServiceId, name: &str) -> bool {
        let topology = self.gaps.cx.topology;
        let owner = &topology[topology.namespace_service(client)];
        let Some(hostname) = &owner.options.hostname else { return false };
        owner.placement.iter().all(|node| topology.text_on(*node, hostname) == name)
    }

    fn localhost(&self, client: ServiceId, mention: &Mention<'_>) -> Option<Diagnostic> {
        let (cx, port) = (self.gaps.cx, mention.address.port?);
        let topology = cx.topology;
        let (own, namespace) = (&topology[client], topology.namespace_service(client));
        let neighbours = || topology.instances_on(own.placement[0]).iter().map(|one| topology[*one].service);
        // A tunnel and a server without `listen` can have the port, although the file does not list it.
        let may_listen = |id: ServiceId| {
            let service = &topology[id];
            let of_product = named_or_recognised(topology, id).into_iter().flat_map(|own| &own.ports);
            service.kind != ServiceKind::Declared
                || service
                    .listen
                    .iter()
                    .copied()
                    .chain(of_product.filter_map(ProductPort::ports))
                    .any(|own| own.range.contains(port))
                || service.health.as_ref().is_some_and(|health| match &health.probe {
                    Probe::Command { arguments } => {
                        arguments.iter().any(|own| own.contains(&format!(":{port}")))
                    }
                    probe => probe.port() == Some(port),
                })
        };
        if own.placement.is_empty()
            || neighbours().any(|id| topology.namespace_service(id) == namespace && may_listen(id))
        {
            return None;
        }
        let is_meant = |id: &ServiceId| {
            let mut flows = cx.flows.from(FlowEndpoint::Service(client));
            topology[*id].image() != own.image()
                && (flows.any(|flow| flow.server == FlowEndpoint::Service(*id))
                    || named_or_recognised(topology, *id).is_some()
                    || topology.instance_on(*id, own.placement[0]).is_some())
        };
        let server = self.on(Some(port)).find(is_meant)?;
        let message = format!("`{}` connects to itself instead of `{}`", own.name, topology[server].name);
        let why = format!("`{}:{port}` is a port of the container, not of its node", mention.address.host);
        let mut help = self.help(client, server, &mention.address);
        if cx.flows.to(FlowEndpoint::Service(server)).any(|flow| flow.client == FlowEndpoint::Internet) {
            help += ". If this address is for browsers, write the public name of the site instead";
        }
        Some(LINT.finding(message, mention.span).why(why).help(help))
    }

    /// Reports an address in a subnet that no node has, if its port or its neighbour shows that a node is meant.
    fn former_node(&self, client: ServiceId, ip: Ipv4Addr, mention: &Mention<'_>) -> Option<Diagnostic> {
        let (topology, address) = (self.gaps.cx.topology, &mention.address);
        let connections = self.gaps.servers.connections(&Host::Address(ip), address);
        // `undeclared-connection` reports the address if the rules block it.
        if !topology.stated_subnets().iter().any(|subnet| subnet.cidr.contains(&ip))
            || connections.iter().any(|own| self.gaps.is_gap(FlowEndpoint::Service(client), own))
        {
            return None;
        }
        let server = self.on(address.port).next();
        let before = Address::of(&Ipv4Addr::from(u32::from(ip).checked_sub(1)?).to_string(), 1);
        let follows_node = matches!(self.gaps.servers.host(&before), Some(Host::Node(_)));
        if server.is_none() && !(follows_node && address.port.is_none()) {
            return None;
        }
        let name = server.map_or("SERVICE", |id| topology[id].name.as_str());
        Some(
            LINT.finding(format!("`{}` connects to {ip}, which no node has", topology[client].name), mention.span)
                .why("a written address does not change with the nodes")
                .help(format!(
                    "write `${{{{ members {name} }}}}` for the addresses of its nodes; or declare the machine under `endpoints`"
                )),
        )
    }

    /// Returns the address at which a client reaches a server.
    fn help(&self, client: ServiceId, server: ServiceId, address: &Address) -> String {
        let (cx, topology) = (self.gaps.cx, self.gaps.cx.topology);
        let name = &topology[server].name;
        if let Some(help) = crate::lint::ports::database_help(topology, &topology[client].name, server) {
            return help;
        }
        let owner = &topology[topology.namespace_service(server)];
        let published = owner.publish.iter().find(|own| {
            address.port.is_none_or(|port| own.container.first() == port || own.host.first() == port)
        });
        let listened = topology[server].listen.first().map(|own| own.range.first());
        let inside =
            published.map(|own| own.container.first()).or(address.port).or(listened).unwrap_or_default();
        let on_node = published.map_or(inside, |own| own.host.first());
        let is_elsewhere = is_elsewhere(cx, client, server);
        let is_on_host = topology.is_in_host_network(client);
        if !is_elsewhere && resolves(topology, FlowEndpoint::Service(client), server) {
            return advice_to_write(name, inside, address);
        }
        let is_local = is_on_host && !is_elsewhere;
        let is_open = if is_local {
            published.is_some() || owner.network == ServiceNetwork::Host
        } else {
            host_ports(topology, server, false).iter().any(|(own, _)| own.range.contains(on_node))
        };
        let (host, bound) = match (is_local, is_elsewhere) {
            (true, _) => ("127.0.0.1".to_owned(), "127.0.0.1:"),
            (_, true) => (format!("${{{{ members {name} }}}}"), ""),
            _ => ("${{ address }}".to_owned(), ""),
        };
        let mut help = if is_elsewhere && topology[server].placement.len() > 1 && !address.is_bare {
            format!("write `${{{{ members {name} \"{{address}}:{on_node}\" }}}}`")
        } else {
            advice_to_write(&host, on_node, address)
        };
        let suffix = if address.protocol == Some(Protocol::Udp) { "/udp" } else { "" };
        if !is_open {
            help = format!("{help}, and publish `{bound}{on_node}:{inside}{suffix}` on `{}`", owner.name);
        }
        if !is_local {
            help = format!(
                "{help}; `traffic-to` of `{}` needs `{name}:{inside}{suffix}`{}",
                topology[client].name,
                cx.document.reminder_of_anchor(["services", &topology[client].name, "traffic-to"])
            );
        }
        help
    }
}

/// A setting such as `REDIS_HOST` takes no port.
fn advice_to_write(host: &str, port: u16, old: &Address) -> String {
    if old.is_bare {
        format!("write `{host}`, with the port {port}")
    } else {
        format!("write `{host}:{port}`")
    }
}
