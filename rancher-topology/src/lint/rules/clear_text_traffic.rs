//! A connection in clear text that hides behind the `allow` for an encrypted one.

use std::collections::{BTreeMap, BTreeSet};

use super::public_node_traffic::{self, PRIVATE_ADDRESSES, public_flows};
use crate::diagnostic::Severity;
use crate::flow::{Flow, FlowEndpoint, Reason, Route};
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::{ListenerProtocol, PortRange};
use crate::topology::{Probe, Service, TargetGroup, Topology};

macro_rules! with_probe {
    ($probe:literal) => {
        concat!(
            "\
allow: {public-node-traffic: The search server uses TLS}
network: {service-network: 172.16.0.0/22}
security-groups: {}
nodes:
  node:
    os: debian-13
    engine: docker-29
    hosts: {one: 203.0.113.17, two: 198.51.100.42}
endpoints:
  admins: {addresses: 192.0.2.0/24, traffic-to: node:22}
services:
  web: {image: web:1.4.2, placement: one, traffic-to: [search, api]}
  search:
    image: search:2.0.1
    placement: two
    listen: 7700
    health: {probe: {http: {port: 7700, path: /up, tls: true}}}
    allow: {single-instance: The site works without it}
  api:
    image: api:1.4.2
    placement: two
    listen: 3000
    health: {probe: {http: {port: 3000, path: /up",
            $probe,
            "}}}
    allow: {single-instance: The site works without it}
"
        )
    };
}

pub(super) const LINT: Lint = Lint {
    id: "clear-text-traffic",
    severity: Severity::Error,
    summary: "One `allow` for `public-node-traffic` covers an encrypted connection, and also one in clear text.",
    reason: "A reason such as \"the database uses TLS\" is not true of the other connections that the entry covers. Often \
        these are the requests from a proxy to the replicas on other nodes, with the visitors' cookies and passwords. \
        The lint treats a connection as plain HTTP if a load balancer or the server's probe uses plain HTTP on its port. \
        It treats the connection as encrypted if the load balancer or probe uses TLS, or if the server has a \
        `certificate`. It reports nothing if the file shows no difference in encryption between the connections that one \
        entry covers.",
    source: "CWE-319, Cleartext Transmission of Sensitive Information.",
    bad: with_probe!(""),
    good: with_probe!(", tls: true"),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

/// The protection of a connection according to the topology file, from the worst to the best.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Encryption {
    PlainHttp,
    Unknown,
    Tls,
}

fn check(cx: &Context<'_>, findings: &mut Findings) {
    if !cx.allows(&public_node_traffic::LINT) {
        return;
    }
    let topology = cx.topology;
    let mut by_allowance: BTreeMap<usize, Vec<(&Flow, Encryption)>> = BTreeMap::new();
    for (flow, _) in public_flows(cx) {
        if let Some(allowance) = cx.allowed(&public_node_traffic::LINT, flow.span) {
            by_allowance.entry(allowance).or_default().push((flow, encryption_of_flow(topology, flow)));
        }
    }
    let mut reported = BTreeSet::new();
    for (allowance, flows) in by_allowance {
        let Some(&(safest, best)) = flows.iter().max_by_key(|(_, encryption)| *encryption) else { continue };
        for (flow, encryption) in flows {
            if encryption == best || !reported.insert(flow.span) {
                continue;
            }
            let [client, server] = [flow.client, flow.server].map(|endpoint| endpoint.name(topology));
            let manner =
                if encryption == Encryption::PlainHttp { "in plain HTTP" } else { "with no sign of TLS" };
            let covered = format!("this also covers `{}` on {}", safest.server.name(topology), safest.ports);
            findings.push(
                LINT.finding(format!("`{client}` connects to `{server}` over the internet {manner}"), flow.span)
                    .here(flow.ports.to_string())
                    .also(cx.allowances()[allowance].id.span, covered)
                    .why("every network on the way can read and change unencrypted traffic, with its cookies and passwords")
                    .help(format!(
                        "{PRIVATE_ADDRESSES}. If this connection is encrypted too, or you accept the risk, write \
                         `allow: {{{}: REASON}}` beside it",
                        LINT.id
                    )),
            );
        }
    }
}

fn encryption_of_flow(topology: &Topology, flow: &Flow) -> Encryption {
    match (flow.client, flow.server) {
        (FlowEndpoint::LoadBalancer(id), _) if flow.reason == Reason::Listener => {
            let host_ports = if let Route::Published(ports) = flow.route { ports } else { flow.ports.range };
            let groups = topology[id].target_groups().filter(|group| topology.forwards_to(group, host_ports));
            groups.map(|group| encryption_of_group(topology, group)).min().unwrap_or(Encryption::Unknown)
        }
        (_, FlowEndpoint::LoadBalancer(id)) => {
            let mut listeners = topology[id].listeners.iter();
            let Some(listener) = listeners.find(|listener| listener.listen.is_among(flow.ports)) else {
                return Encryption::Unknown;
            };
            // A listener for TCP passes on what the server speaks.
            let of_servers = || listener.default_group().map(|group| encryption_of_group(topology, group));
            encryption_of_protocol(listener.listen.protocol)
                .or_else(of_servers)
                .unwrap_or(Encryption::Unknown)
        }
        (_, FlowEndpoint::Service(id)) => encryption_of_server(&topology[id], flow.ports.range),
        _ => Encryption::Unknown,
    }
}

const fn encryption_of_protocol(protocol: ListenerProtocol) -> Option<Encryption> {
    match protocol {
        ListenerProtocol::Http => Some(Encryption::PlainHttp),
        ListenerProtocol::Https | ListenerProtocol::Ssl => Some(Encryption::Tls),
        ListenerProtocol::Tcp | ListenerProtocol::Udp | ListenerProtocol::TcpUdp => None,
    }
}

fn encryption_of_group(topology: &Topology, group: &TargetGroup) -> Encryption {
    if let Some(encryption) = encryption_of_protocol(group.forward.protocol) {
        return encryption;
    }
    let servers = topology.servers_of_group(group).into_iter();
    let of_servers = servers
        .filter_map(|(id, port)| Some(encryption_of_server(&topology[id], PortRange::single(port).ok()?)));
    of_servers.min().unwrap_or(Encryption::Unknown)
}

fn encryption_of_server(server: &Service, ports: PortRange) -> Encryption {
    if let Some(health) = &server.health
        && let Probe::Http { port, .. } = health.probe
        && ports.contains(port)
    {
        return if health.probe.uses_tls() { Encryption::Tls } else { Encryption::PlainHttp };
    }
    if server.certificate.is_some() { Encryption::Tls } else { Encryption::Unknown }
}
