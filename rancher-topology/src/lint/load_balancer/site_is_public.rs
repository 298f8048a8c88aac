//! A site or a load balancer that looks private in the file, and that everyone reaches.

use crate::diagnostic::{Diagnostic, Severity};
use crate::document::Scheme;
use crate::flow::{Flow, FlowEndpoint, Reason, Route};
use crate::lint::{Context, Findings, Found, Input, Lint};
use crate::scalar::Protocol;
use crate::topology::{
    External, Listener, ListenerRule, LoadBalancer, LoadBalancerId, Service, ServiceId, Topology,
};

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
    severity: Severity::Error,
    summary: "A site or load balancer is public, although a `traffic-to` or a private site on a parent path makes it look private.",
    reason: "`traffic-to` opens a port, and all sites share the public ports of their load balancer. A `traffic-to` \
             entry for a service with a `domain` only adds direct access to the service's host port, without TLS. To \
             restrict access to a site, set `clients` next to `domain`; it applies only to that service. An \
             internet-facing load balancer without `groups` allows every address, so listing it in an endpoint's \
             `traffic-to` has no effect. If the load balancer is meant to be public, remove the entry, or add an \
             endpoint with `addresses: internet` and the same `traffic-to`.",
    source: "RFC 9110, section 7.2: one server tells its sites apart by the `Host` header.",
    bad: with_office!("", ", admin"),
    good: with_office!(", clients: office", ""),
    found: Found::Whole(check),
    inputs: &[Input::Cluster, Input::AllKeys("allow basic-auth clients")],
    ..Lint::DEFAULTS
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
            // An entry for a load balancer has a flow for each listener.
            if reported.contains(&flow.span) {
                continue;
            }
            let finding = match flow.server {
                FlowEndpoint::Service(service) => entry_for_service(cx, endpoint, service, flow),
                FlowEndpoint::LoadBalancer(balancer) => entry_for_balancer(cx, endpoint, balancer, flow),
                FlowEndpoint::Pool(pool) => {
                    let is_on_pool = |id: &LoadBalancerId| {
                        cx.topology[*id].listening_nodes().iter().any(|node| cx.topology[*node].pool == pool)
                    };
                    let mut balancers = cx.topology.load_balancer_ids().filter(is_on_pool);
                    balancers.find_map(|balancer| entry_for_balancer(cx, endpoint, balancer, flow))
                }
                _ => None,
            };
            if let Some(finding) = finding {
                reported.push(flow.span);
                findings.push(finding);
            }
        }
    }
}

fn entry_for_service(
    cx: &Context<'_>,
    endpoint: &External,
    id: ServiceId,
    flow: &Flow,
) -> Option<Diagnostic> {
    let (site, name) = (public_site(cx, id, flow)?, &endpoint.name);
    let finding = LINT
        .finding(format!("everyone reaches {site}, and not only `{name}`"), flow.span)
        .why("a `domain` is public unless its service has `clients`")
        .help(format!("remove this entry. For a private site, write `clients: {name}` beside its `domain`"));
    Some(finding)
}

fn entry_for_balancer(
    cx: &Context<'_>,
    endpoint: &External,
    id: LoadBalancerId,
    flow: &Flow,
) -> Option<Diagnostic> {
    let balancer = &cx.topology[id];
    if *balancer.scheme != Scheme::InternetFacing || has_written_groups(cx.topology, balancer) {
        return None;
    }
    // Such an entry is about the endpoint's own private site.
    let mut clients = balancer.listeners.iter().flat_map(|listener| listener.clients());
    if clients.any(|client| client.name == endpoint.name) || is_declared_public(cx, flow) {
        return None;
    }
    let listener = balancer.listeners.iter().find(|listener| listener.listen.is_among(flow.ports))?;
    if listener.default_group().is_none() && listener.rules.iter().all(|rule| rule.settings.is_private()) {
        return None;
    }
    let has_sites = derived_balancer(cx).is_some_and(|sites| sites.name == balancer.name);
    let reached = if has_sites {
        format!("the domains of `{}`", balancer.name)
    } else {
        format!("`{}` on {}", balancer.name, flow.ports)
    };
    let finding = LINT
        .finding(format!("everyone reaches {reached}, and not only `{}`", endpoint.name), flow.span)
        .why(format!("`{}` is internet-facing, so its ports allow every address", balancer.name))
        .help(format!(
            "{}. If it is meant to be public, remove this entry",
            restriction(cx.topology, balancer, endpoint, flow, has_sites)
        ));
    Some(finding)
}

/// Written groups decide for themselves who reaches the listeners. HAProxy has the groups of its nodes.
fn has_written_groups(topology: &Topology, balancer: &LoadBalancer) -> bool {
    let mut nodes = balancer.haproxy.iter().flat_map(|haproxy| &haproxy.nodes);
    !balancer.groups.is_empty() || nodes.any(|node| !topology.pool_of(*node).groups.is_empty())
}

/// Returns true if an endpoint for every address has a flow to the same port.
fn is_declared_public(cx: &Context<'_>, flow: &Flow) -> bool {
    cx.topology.external_ids().any(|id| {
        let is_everyone = cx.topology[id].networks().iter().any(|range| range.prefix_len() == 0);
        let mut flows = cx.flows.from(FlowEndpoint::client(cx.topology, id));
        // Each public listener has a flow from the internet, which the file does not declare.
        let is_same = |public: &Flow| {
            public.reason == Reason::Stated && public.server == flow.server && public.ports == flow.ports
        };
        is_everyone && flows.any(is_same)
    })
}

/// Returns the advice that leaves a load balancer to an endpoint.
fn restriction(
    topology: &Topology,
    balancer: &LoadBalancer,
    endpoint: &External,
    flow: &Flow,
    has_sites: bool,
) -> String {
    let (name, client) = (&balancer.name, &endpoint.name);
    let for_sites = format!("for a private site, write `clients: {client}` beside its `domain`");
    let Some(haproxy) = &balancer.haproxy else {
        if has_sites {
            return for_sites;
        }
        return format!(
            "write `groups: {name}` in `{name}`, and `security-groups: {{{name}: {{inbound: [{{port: {}, from: {client}}}]}}}}`",
            flow.ports
        );
    };
    let internal = format!("`load-balancers: {{{name}: {{scheme: internal}}}}`");
    let is_trusted = |range| haproxy.trusted_proxies.iter().any(|proxy| proxy.contains(range));
    // Behind a trusted proxy, `clients` judges the visitors' addresses, and would refuse them all.
    let is_proxy = endpoint.addresses.iter().any(is_trusted);
    // The certificate authority has to reach the listeners, which an internal load balancer allows only through a proxy.
    let needs_http_challenges = topology.acme.as_ref().is_some_and(|acme| acme.dns.is_none())
        && balancer.listeners.iter().any(|listener| !listener.issued().is_empty());
    let behind = format!("`load-balancers: {{{name}: {{behind: {client}}}}}`");
    if is_proxy {
        format!("write {behind} in place of `trusted-proxies`")
    } else if has_sites {
        format!("{for_sites}. If `{client}` is a CDN or another proxy in front, write {behind}")
    } else if needs_http_challenges {
        format!("forward only in `rules`, and write `clients: {client}` in each rule")
    } else {
        format!("write {internal}, which allows only the declared clients")
    }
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
    let service = &cx.topology[id];
    rules_to_port(cx.topology, service, flow).iter().find(|(_, rule)| !rule.settings.is_private())?;
    Some(format!("`{}` at {}", service.name, domain.value))
}

/// Returns the rules that forward to the host port at which a flow reaches a service.
pub(super) fn rules_to_port<'t>(
    topology: &'t Topology,
    service: &Service,
    flow: &Flow,
) -> Vec<(&'t Listener, &'t ListenerRule)> {
    let host_ports = match flow.route {
        _ if flow.ports.protocol != Protocol::Tcp => return Vec::new(),
        Route::Published(ports) => ports,
        Route::Direct => flow.ports.range,
        _ => return Vec::new(),
    };
    let mut rules = topology.rules_to(service);
    rules.retain(|(listener, rule)| host_ports.contains(listener.group_of(rule).forward.port));
    rules
}
