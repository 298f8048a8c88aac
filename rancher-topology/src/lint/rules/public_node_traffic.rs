//! Reports connections between nodes that cross the internet.

use std::collections::BTreeSet;

use crate::diagnostic::Severity;
use crate::document::Scope;
use crate::flow::{Flow, FlowEndpoint, Reason, Route};
use crate::lint::{Context, Findings, Found, Input, Lint};
use crate::resolve::PUBLIC_TRAFFIC;
use crate::topology::{NodeId, Topology};

macro_rules! with_hosts {
    ($hosts:literal) => {
        concat!(
            "\
network: {service-network: 172.16.0.0/22}
security-groups: {}
nodes:
  node:
    os: debian-13
    engine: docker-29
    hosts:
",
            $hosts,
            "\
services:
  web: {image: web:1.4.2, placement: one, traffic-to: search}
  search: {image: search:2.0.1, placement: two, listen: 7700, allow: {single-instance: The site works without it}}
"
        )
    };
}

pub(super) const LINT: Lint = Lint {
    id: PUBLIC_TRAFFIC,
    severity: Severity::Error,
    summary: "A connection between two nodes uses public addresses.",
    reason: "Nothing encrypts the traffic between nodes. Over public addresses, other people's routers can read and change \
        it, and the firewall can trust only the source address. Most providers offer a private network, and `mesh: wireguard` \
        creates one across providers. If a server uses TLS, allow this finding in that service and in its clients. Until \
        you fix or allow the finding, `traffic-to` does not publish the server's port or add its host name.",
    source: "CWE-319, Cleartext Transmission of Sensitive Information.",
    bad: with_hosts!("      one: 203.0.113.17\n      two: 198.51.100.42\n"),
    good: with_hosts!(
        "      one: {address: 10.0.0.2, public: 203.0.113.17}\n      two: {address: 10.0.0.3, public: 198.51.100.42}\n"
    ),
    instead_of: &["unheard-traffic"],
    found: Found::Whole(check),
    // A wrong value can remove a connection, but only these keys can lead it to other nodes.
    inputs: &[Input::Machines, Input::AllKeys("allow placement scale")],
    ..Lint::DEFAULTS
};

fn nodes(topology: &Topology, endpoint: FlowEndpoint) -> &[NodeId] {
    match endpoint {
        FlowEndpoint::Pool(id) => &topology[id].nodes,
        FlowEndpoint::Service(id) => &topology[id].placement,
        FlowEndpoint::LoadBalancer(id) => topology[id].haproxy.as_ref().map_or(&[], |own| &own.nodes),
        FlowEndpoint::Internet | FlowEndpoint::External(_) | FlowEndpoint::Database(_) => &[],
    }
}

/// Returns the flows between nodes that cross the internet, each with such a client and server.
pub(super) fn public_flows<'c>(cx: &'c Context<'_>) -> Vec<(&'c Flow, [NodeId; 2])> {
    let (topology, mut public) = (cx.topology, Vec::new());
    for flow in
        cx.flows.flows().filter(|flow| flow.scope != Scope::OwnNode && flow.reason != Reason::HealthCheck)
    {
        let is_safe = match flow.server {
            // The notes for alerts have only names and states.
            FlowEndpoint::Pool(id) => {
                flow.ports == topology[id].ssh()
                    || cx.document.alert_receivers().is_some_and(|own| own.span == flow.span)
            }
            FlowEndpoint::LoadBalancer(id) => {
                let mut listeners =
                    topology[id].listeners.iter().filter(|own| own.listen.is_among(flow.ports));
                listeners.all(|own| own.listen.protocol.needs_certificate() || own.redirect.is_some())
            }
            _ => false,
        };
        if is_safe || !matches!(flow.route, Route::Direct | Route::Published(_) | Route::Nowhere) {
            continue;
        }
        if let Some(pair) = topology.public_pair(nodes(topology, flow.client), nodes(topology, flow.server)) {
            public.push((flow, pair));
        }
    }
    public
}

/// The advice that takes all connections between nodes off the internet.
pub(super) const PRIVATE_ADDRESSES: &str = "write `mesh: wireguard` at the top level, which encrypts all traffic between the nodes. \
    With a private network, write each node's private address in `address` instead, and the public one in `public`";

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let (topology, mut reported) = (cx.topology, BTreeSet::new());
    for (flow, [from, to]) in public_flows(cx) {
        if !reported.insert(flow.span) {
            continue;
        }
        let [client, server] = [flow.client, flow.server].map(|own| own.name(topology));
        findings.push(
            LINT.finding(format!("`{client}` connects to `{server}` over the internet"), flow.span)
                .here(format!("from {} to {}", topology[from].address, topology[to].address))
                .why("nothing encrypts the traffic between nodes, unless the services do")
                .help(format!(
                    "{PRIVATE_ADDRESSES}. To accept the risk, write `allow: {{{PUBLIC_TRAFFIC}: REASON}}`"
                )),
        );
    }
}
