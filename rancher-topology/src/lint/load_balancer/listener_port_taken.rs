//! A listener of a load balancer on nodes whose port another server of these nodes has.

use std::net::Ipv4Addr;

use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::{Name, Protocol};
use crate::topology::derived::ShortForm;
use crate::topology::{Haproxy, Service, ServiceId, ServiceNetwork, Topology};

pub(super) const LINT: Lint = Lint {
    id: "listener-port-taken",
    severity: Severity::Error,
    summary: "HAProxy and another server use the same port on a node.",
    reason: "A server that listens on all addresses also takes the port of the virtual address. The program that \
             starts second fails. Allow the finding if the server listens only on the node's own address.",
    source: "ip(7), `EADDRINUSE`.",
    bad: "\
nodes:
  node: {count: 2, first-address: {a: 10.0.1.10}, os: debian-13, engine: docker-29, groups: nodes}
services:
  web: {image: nginx:1.29.1, placement: node, publish: [8080:80]}
security-groups:
  nodes:
    inbound:
      - {port: 22/tcp, from: 203.0.113.0/24, purpose: administrators}
      - {port: 8080/tcp, from: self, purpose: requests}
load-balancers:
  front:
    kind: haproxy
    placement: node
    address: 10.0.1.100
    targets: node
    health-check: HTTP:8080/
    listeners: [{listen: 8080/http, forward: 8080/http}]
endpoints:
  users: {addresses: 10.0.9.0/24, traffic-to: front}
",
    good: "\
nodes:
  node: {count: 2, first-address: {a: 10.0.1.10}, os: debian-13, engine: docker-29, groups: nodes}
services:
  web: {image: nginx:1.29.1, placement: node, publish: [8080:80]}
security-groups:
  nodes:
    inbound:
      - {port: 22/tcp, from: 203.0.113.0/24, purpose: administrators}
      - {port: 8080/tcp, from: self, purpose: requests}
load-balancers:
  front:
    kind: haproxy
    placement: node
    address: 10.0.1.100
    targets: node
    health-check: HTTP:8080/
    listeners: [{listen: 80/http, forward: 8080/http}]
endpoints:
  users: {addresses: 10.0.9.0/24, traffic-to: front}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let topology = cx.topology;
    for (id, own) in topology.haproxies().filter(|(_, own)| !own.is_direct) {
        if let Some(port) = &cx.document.load_balancers[id.0].metrics
            && let Some((other, _)) = other_server(topology, own, port.value, None)
        {
            findings.push(
                LINT.finding(
                    format!(
                        "`{other}` already uses port {} on the nodes of `{}`",
                        port.value, topology[id].name
                    ),
                    port.span,
                )
                .why("HAProxy needs the port of its exporter on all addresses of its nodes")
                .help("give the exporter another port"),
            );
        }
        for listener in &topology[id].listeners {
            let port = listener.listen.port;
            let Some((other, found)) = other_server(topology, own, port, own.virtual_address()) else {
                continue;
            };
            let message =
                format!("`{other}` already uses port {port} on the nodes of `{}`", topology[id].name);
            if own.virtual_address().is_none() {
                let derived = found
                    .and_then(|id| topology[id].derived_ports.iter().find(|own| own.host.contains(port)));
                let help = match derived {
                    Some(_) => format!(
                        "this connection from another node publishes the port, so let `{other}` listen on another one"
                    ),
                    None => help_for_all_addresses(topology, &topology[id].name, found),
                };
                findings.push(
                    LINT.finding(message, derived.map_or(listener.span, |own| own.span))
                        .why("HAProxy needs the port on all addresses of its nodes")
                        .help(help),
                );
                continue;
            }
            // The cluster's ports are fixed, and a host port of its ingress takes the packets before HAProxy does.
            let help = if found.is_some_and(|service| topology.is_of_kubernetes(service)) {
                "place the load balancer on nodes outside the Kubernetes cluster, or write a free IP address in `address` or `ingress` instead"
            } else {
                "choose another port or other nodes; allow this if the server binds only the node's address"
            };
            findings.push(
                LINT.finding(message, listener.span)
                    .why("a server that listens on all addresses also takes the port of the virtual address")
                    .help(help),
            );
        }
    }
}

/// Returns the name and the service of a server that has a port on the nodes of a load balancer. sshd is no service.
///
/// HAProxy binds the port at `bound`, or else at all addresses.
fn other_server<'t>(
    topology: &'t Topology,
    haproxy: &Haproxy,
    port: u16,
    bound: Option<Ipv4Addr>,
) -> Option<(&'t str, Option<ServiceId>)> {
    let has_port = |service: &Service| {
        let mut listened = service.listen.iter().filter(|_| service.network == ServiceNetwork::Host);
        let mut published = service.publish.iter().filter(|publish| {
            publish
                .address
                .is_none_or(|address| address.is_unspecified() || bound.is_none_or(|bound| address == bound))
        });
        listened.any(|ports| ports.protocol == Protocol::Tcp && ports.range.contains(port))
            || published.any(|ports| ports.protocol == Protocol::Tcp && ports.host.contains(port))
    };
    let instances = haproxy.nodes.iter().flat_map(|node| topology.instances_on(*node));
    let mut services = instances.map(|instance| topology[*instance].service);
    if let Some(service) =
        services.find(|service| !haproxy.services.contains(service) && has_port(&topology[*service]))
    {
        return Some((topology[service].name.as_str(), Some(service)));
    }
    haproxy.nodes.iter().any(|node| *topology.pool_of(*node).ssh_port == port).then_some(("sshd", None))
}

/// Returns the help for a load balancer without `address`. The other server is sshd if it is no service.
fn help_for_all_addresses(topology: &Topology, balancer: &Name, server: Option<ServiceId>) -> String {
    let server = server.map(|id| &topology[id].name);
    let of_server = server.and_then(|name| topology.short_form_of(name));
    match (topology.short_form_of(balancer), server, of_server) {
        (Some(ShortForm::Database), Some(name), None) => {
            format!("move `{name}` to another host port, or give the database another `port`")
        }
        (Some(ShortForm::Database), ..) => "give the database another `port`".to_owned(),
        (Some(ShortForm::Domain), _, Some(form)) => {
            format!("keep the services with `domain` away from {}, whose ports are fixed", form.nodes())
        }
        (_, _, Some(form)) => {
            format!("choose another port, or keep the load balancer away from {}", form.nodes())
        }
        (_, Some(name), None) => format!(
            "move `{name}` to another host port. A service with `domain` needs only `listen`, and no `publish`"
        ),
        (_, None, None) => "move sshd to another port, and write that as `ssh-port` of the pool".to_owned(),
    }
}
