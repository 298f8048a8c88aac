//! A password of `basic-auth` that crosses the internet in plain HTTP.

use ipnet::IpNet;

use crate::diagnostic::{Diagnostic, Edit, Severity, Span};
use crate::document::Scheme;
use crate::flow::{FlowEndpoint, Reason};
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::ListenerProtocol;
use crate::topology::external::is_private;
use crate::topology::{Listener, ListenerRule, LoadBalancerId, Origin};

macro_rules! with_password {
    ($keys:literal) => {
        concat!(
            "\
security-groups: {}
nodes:
  node: {hosts: {node: {address: 10.0.1.10, public: 203.0.113.17}}, os: debian-13, engine: docker-29}
services:
  preview:
    image: shop:1.4.2
    listen: 3000
    domain: preview.example.com
    basic-auth: {team: {secret: PREVIEW_PASSWORD}}
",
            $keys
        )
    };
}

pub(super) const LINT: Lint = Lint {
    id: "password-without-tls",
    severity: Severity::Error,
    summary: "The password of `basic-auth` crosses the internet without TLS.",
    reason: "A browser sends the password with every request, encoded but not encrypted. Without TLS, every network \
             on the way can read it. The lint skips clients with private addresses. It also skips a load balancer \
             whose `trusted-proxies` are all private, because such a proxy can terminate TLS in front of the load \
             balancer.",
    source: "RFC 7617, section 4: the Basic scheme sends the password in clear text.",
    bad: with_password!("    https: false\n"),
    good: with_password!(""),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let mut reported = Vec::new();
    for (id, written) in cx.topology.load_balancer_ids().zip(cx.document.load_balancers.values()) {
        for (listener, written) in cx.topology[id].listeners.iter().zip(&written.listeners) {
            if listener.listen.protocol != ListenerProtocol::Http {
                continue;
            }
            for (rule, written) in listener.rules.iter().zip(&written.rules) {
                let Some(user) = written.basic_auth.keys().next() else { continue };
                // A service has a rule for each of its paths.
                if is_used_over_the_internet(cx, id, listener, rule) && !reported.contains(&user.span) {
                    reported.push(user.span);
                    findings.push(finding(cx, rule, written.span, user.span));
                }
            }
        }
    }
}

fn is_used_over_the_internet(
    cx: &Context<'_>,
    id: LoadBalancerId,
    listener: &Listener,
    rule: &ListenerRule,
) -> bool {
    let (topology, balancer) = (cx.topology, &cx.topology[id]);
    let Some(haproxy) = &balancer.haproxy else { return false };
    let has_public = |ranges: &[IpNet]| {
        ranges.iter().any(|range| !is_private(range) && !topology.network.contains(*range))
    };
    // A proxy on the node sends nothing over a network, but other clients can still connect directly.
    let remote_proxies: Vec<IpNet> =
        haproxy.trusted_proxies.iter().copied().filter(|range| !range.addr().is_loopback()).collect();
    if !remote_proxies.is_empty() || !haproxy.fronts.is_empty() {
        return has_public(&remote_proxies);
    }
    if !rule.settings.clients.is_empty() {
        return has_public(&rule.settings.client_ranges());
    }
    // `sites` is internet-facing by default, also in a network that the internet cannot reach.
    let has_public_address = haproxy.nodes.iter().any(|node| !topology[*node].public.is_empty());
    let is_stated = balancer.scheme.origin == Origin::Stated;
    if *balancer.scheme == Scheme::InternetFacing && (has_public_address || is_stated) {
        return true;
    }
    topology.external_ids().any(|endpoint| {
        let mut flows = cx.flows.from(FlowEndpoint::client(topology, endpoint));
        topology[endpoint].is_public(&topology.network)
            && flows.any(|flow| {
                flow.reason == Reason::Stated
                    && flow.server == FlowEndpoint::LoadBalancer(id)
                    && listener.listen.is_among(flow.ports)
            })
    })
}

fn finding(cx: &Context<'_>, rule: &ListenerRule, rule_span: Span, user_span: Span) -> Diagnostic {
    let site = if rule.hosts.is_empty() && rule.paths.is_empty() {
        "this rule".to_owned()
    } else {
        rule.condition()
    };
    let finding = LINT
        .finding(format!("the password for {site} crosses the internet without TLS"), user_span)
        .why("browsers send the password of `basic-auth` in clear text with every request");
    let mut services = cx.document.services.values();
    let service = services.find(|service| service.domain.iter().any(|domain| domain.span == rule_span));
    match service.and_then(|service| service.https.as_ref()) {
        Some(https) => finding
            .also(https.span, "the site has plain HTTP")
            .help("write `https: true`, and change the password if it has been used")
            .suggest(vec![Edit::replace(https.span, "true")]),
        None => finding.help("move the rule to a listener with `listen: 443/https`, and change the password if it has been used"),
    }
}
