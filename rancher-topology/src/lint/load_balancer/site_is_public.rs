//! A site that looks private in the file, and that everyone reaches.

use crate::diagnostic::Severity;
use crate::document::Scheme;
use crate::flow::{Flow, FlowEndpoint, Route};
use crate::lint::{Context, Findings, Found, Lint};
use crate::topology::{External, ListenerRule, LoadBalancer, ServiceId};

macro_rules! with_office {
    ($service:literal, $office:literal) => {
        concat!(
            "\
security-groups: {}
nodes:
  node: {hosts: {node: 10.0.1.10}, os: debian-13, engine: docker-29}
services:
  admin: {image: admin:1.4.2, domain: admin.example.com, listen: 3000",
            $service,
            "}
endpoints:
  office: {addresses: 198.51.100.0/24, traffic-to: [node:22",
            $office,
            "]}\n"
        )
    };
}

pub(super) const LINT: Lint = Lint {
    id: "site-is-public",
    severity: Severity::Warning,
    summary: "A site looks private, because of a `traffic-to` or a private site above its path, and everyone reaches it.",
    reason: "`traffic-to` opens a port, and all sites share the public ports of their load balancer. An entry for a service \
             with a `domain` only adds a path to its host port, without TLS. `clients` beside `domain` limits who gets \
             the site, and applies to one service.",
    source: "RFC 9110, section 7.2: one server tells its sites apart by the `Host` header.",
    bad: with_office!("", ", admin"),
    good: with_office!(", clients: office", ""),
    instead_of: &[],
    found: Found::Whole(check),
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    check_endpoints(cx, findings);
    check_paths(cx, findings);
}

/// Reports the public paths below a private site, such as the API of a staging site.
fn check_paths(cx: &Context<'_>, findings: &mut Findings) {
    let (public, private): (Vec<_>, Vec<_>) = cx
        .document
        .services
        .iter()
        .partition(|(_, spec)| spec.clients.is_empty() && spec.basic_auth.is_empty());
    for (name, spec) in public {
        for path in spec.domain.iter().filter(|domain| !domain.path().is_empty()) {
            let mut private_domains = private.iter().flat_map(|(_, spec)| &spec.domain);
            let Some(site) = private_domains.find(|site| site.includes(path)) else { continue };
            findings.push(
                LINT.finding(
                    format!("everyone reaches {}, although {} is private", path.value, site.value),
                    path.span,
                )
                .also(site.span, "the private site")
                .why("`clients` and `basic-auth` apply only to the requests for their own service")
                .help(format!(
                    "repeat these keys in `{}`, or allow this finding if the path is meant to be public",
                    name.value
                )),
            );
        }
    }
}

fn check_endpoints(cx: &Context<'_>, findings: &mut Findings) {
    for id in cx.topology.external_ids() {
        let endpoint = &cx.topology[id];
        let mut reported = Vec::new();
        for flow in cx.flows.from(FlowEndpoint::External(id)) {
            let site = match flow.server {
                FlowEndpoint::Service(service) => public_site(cx, service, flow),
                FlowEndpoint::LoadBalancer(balancer) => public_sites(cx, &cx.topology[balancer], endpoint),
                _ => None,
            };
            let Some(site) = site else { continue };
            // An entry for a load balancer has a flow for each listener.
            if reported.contains(&flow.span) {
                continue;
            }
            reported.push(flow.span);
            let name = &endpoint.name;
            findings.push(
                LINT.finding(format!("everyone reaches {site}, and not only `{name}`"), flow.span)
                    .why("a `domain` is public unless its service has `clients`")
                    .help(format!(
                        "remove this entry. For a private site, write `clients: {name}` beside its `domain`"
                    )),
            );
        }
    }
}

fn is_unrestricted(rule: &ListenerRule) -> bool {
    rule.settings.clients.is_empty() && rule.settings.users.is_empty()
}

fn derived_balancer<'c>(cx: &Context<'c>) -> Option<&'c LoadBalancer> {
    let mut balancers = cx.topology.load_balancers.iter();
    let sites = balancers.find(|balancer| balancer.name.as_str() == crate::document::LoadBalancer::SITES)?;
    let has_sites = cx.document.services.values().any(|service| !service.domain.is_empty());
    if has_sites && *sites.scheme == Scheme::InternetFacing { Some(sites) } else { None }
}

/// Names the public site of a service, if a flow goes directly to the port that serves it.
fn public_site(cx: &Context<'_>, id: ServiceId, flow: &Flow) -> Option<String> {
    derived_balancer(cx)?;
    let domain = cx.document.services.get_index(id.position())?.1.domain.first()?;
    let host_ports = match flow.route {
        Route::Published(ports) => ports,
        Route::Direct => flow.ports.range,
        _ => return None,
    };
    let service = &cx.topology[id];
    let rules = cx.topology.rules_to(service);
    rules.iter().find(|(listener, rule)| {
        is_unrestricted(rule) && host_ports.contains(listener.group_of(rule).forward.port)
    })?;
    Some(format!("`{}` at {}", service.name, domain.value))
}

/// Names the sites of the derived load balancer, if all are public and the endpoint is not a proxy in front of them.
fn public_sites(cx: &Context<'_>, balancer: &LoadBalancer, endpoint: &External) -> Option<String> {
    let mut proxies = balancer.haproxy.iter().flat_map(|haproxy| &haproxy.trusted_proxies);
    let is_proxy = proxies.any(|proxy| endpoint.addresses.iter().any(|range| proxy.contains(range)));
    let mut rules = balancer.listeners.iter().flat_map(|listener| &listener.rules);
    // Written groups decide for themselves who reaches the listeners.
    if derived_balancer(cx)?.name != balancer.name
        || is_proxy
        || !cx.topology.groups.is_empty()
        || !rules.all(is_unrestricted)
    {
        return None;
    }
    Some(format!("the domains of `{}`", balancer.name))
}
