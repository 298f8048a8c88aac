//! Writes the load balancer for the `domain` of services into a copy of the document.
//!
//! Each derived value has the location of its domain. The file's own entry `sites` keeps the keys that it sets.

use std::collections::BTreeMap;

use indexmap::IndexSet;

use crate::collections::OrderByKey as _;
use crate::diagnostic::{Diagnostic, Span};
use crate::document::{
    Document, Listener, ListenerRule, LoadBalancer, LoadBalancerKind, Lost, OneOrMany, Probe, Provider,
    Service, Spanned,
};
use crate::scalar::{
    DnsName, HealthTarget, ListenerPort, ListenerProtocol, Name, PortNumber, Protocol, Publish,
};
use crate::topology::Topology;
use crate::topology::bridges::digest;

const HTTP: ListenerPort = ListenerPort { port: 80, protocol: ListenerProtocol::Http };
const HTTPS: ListenerPort = ListenerPort { port: 443, protocol: ListenerProtocol::Https };

/// The first of 10,000 host ports. They end below the node ports of Kubernetes and the ephemeral ports of Linux.
const FIRST_PORT: u16 = 20_000;

/// Source: "Quotas for your Application Load Balancers", match evaluations per condition.
const MOST_HOSTS_ON_AWS: usize = 3;

/// A service with a `domain`.
struct Site<'d> {
    name: &'d Name,
    spec: &'d Service,
    /// The port of the server.
    inner: u16,
    /// The port on its nodes.
    outer: u16,
    /// The position of the service that has to publish the port, unless the file does so.
    publisher: Option<usize>,
    span: Span,
}

impl<'d> Site<'d> {
    /// Returns `None` for a service without a domain or without a port.
    fn of(document: &'d Document, name: &'d Spanned<Name>, spec: &'d Service) -> Option<Self> {
        let span = spec.domain.first()?.span;
        let listened = spec.listen.iter().flatten().map(|own| (own.protocol, own.range));
        let mut ports = listened.chain(spec.publish.iter().map(|own| (own.protocol, own.container)));
        let inner = ports.find(|(protocol, _)| *protocol == Protocol::Tcp)?.1.first();
        let named = |name| document.services.get_full(name);
        let (position, _, owner) = spec.network_of.as_ref().and_then(named).or_else(|| named(name))?;
        let is_on_host =
            !owner.is_container() || owner.network.iter().flatten().any(|own| own.as_str() == "host");
        let mut published =
            owner.publish.iter().filter(|own| own.protocol == Protocol::Tcp && !own.is_on_loopback());
        let stated =
            is_on_host.then_some(inner).or_else(|| published.find_map(|own| own.host_port_of(inner)));
        // The port depends only on the name, so that no other edit changes it.
        let outer = stated.unwrap_or_else(|| FIRST_PORT + (digest(name) % 10_000) as u16);
        Some(Self { name, spec, inner, outer, publisher: stated.is_none().then_some(position), span })
    }

    fn rule(&self, hosts: &[&Spanned<DnsName>], is_on_aws: bool) -> Spanned<ListenerRule> {
        let span = hosts.first().map_or(self.span, |first| first.span);
        let probe = self.spec.health.as_ref().and_then(|health| match &health.probe {
            Probe::Http(probe) if probe.port == self.inner => Some(probe),
            _ => None,
        });
        let protocol = if probe.is_some_and(|own| own.tls) { HTTPS.protocol } else { HTTP.protocol };
        let (checked, path) = match probe {
            Some(probe) => (protocol, probe.path.as_str()),
            None if is_on_aws => (protocol, "/"),
            None => (ListenerProtocol::Tcp, ""),
        };
        let check = HealthTarget { protocol: checked, port: self.outer, path: path.to_owned() };
        let rule = ListenerRule {
            host: hosts
                .iter()
                .filter_map(|own| Some(Spanned::new(own.to_string().parse().ok()?, own.span)))
                .collect(),
            path: OneOrMany::default(),
            forward: Spanned::new(ListenerPort { port: self.outer, protocol }, span),
            targets: Some(self.spec.placement.clone()),
            health_check: Some(Spanned::new(check, self.span)),
        };
        Spanned::new(rule, span)
    }
}

fn sites(document: &Document) -> impl Iterator<Item = Site<'_>> {
    document.services.iter().filter_map(|(name, spec)| Site::of(document, name, spec))
}

/// Returns the document with the load balancer, or `None` if no service has a domain.
pub(super) fn expand(written: &Document, lost: &Lost, errors: &mut Vec<Diagnostic>) -> Option<Document> {
    check(written, lost, errors);
    let all: Vec<Site<'_>> = sites(written).collect();
    let span = all.first()?.span;
    let is_on_aws = written.network.provider.as_deref() == Some(&Provider::Aws);
    let mut document = written.clone();
    let name = Name::literal(LoadBalancer::SITES);
    let balancer = document.load_balancers.entry(Spanned::new(name.clone(), span)).or_insert_with(|| {
        Spanned::new(LoadBalancer { targets: OneOrMany::default(), ..LoadBalancer::new(name) }, span)
    });
    let kind = if is_on_aws { LoadBalancerKind::Application } else { LoadBalancerKind::Haproxy };
    balancer.kind.get_or_insert(Spanned::new(kind, span));
    let places: IndexSet<_> = all.iter().flat_map(|site| &site.spec.placement).collect();
    let places: OneOrMany<_> = places.into_iter().cloned().collect();
    if balancer.placement.is_empty() && !is_on_aws {
        balancer.placement = places.clone();
    }
    if balancer.targets.is_empty() {
        balancer.targets = places;
    }
    let plain = listener(balancer, HTTP, span);
    if plain.stated_forward().is_none() {
        plain.redirect.get_or_insert(Spanned::new(HTTPS, span));
    }
    let secure = listener(balancer, HTTPS, span);
    secure.domain.0.extend(all.iter().flat_map(|site| &site.spec.domain).cloned());
    let rules = rules(&all, is_on_aws);
    // AWS needs an action for the requests that match no rule.
    if let Some(first) = rules.first().filter(|_| is_on_aws && secure.stated_forward().is_none()) {
        let ListenerRule { forward, targets, health_check, .. } = first.value.clone();
        (secure.forward, secure.targets, secure.health_check) = (forward, targets, health_check);
    }
    secure.rules.extend(rules);
    // A server can accept only its own name. The checks of AWS cannot send one.
    for service in document.services.values_mut().filter(|_| !is_on_aws) {
        let name = service.domain.iter().find(|own| !own.is_wildcard()).map(|own| own.value.clone());
        if let Some(Probe::Http(probe)) = service.health.as_mut().map(|health| &mut health.probe) {
            probe.host = probe.host.take().or(name);
        }
    }
    Some(document)
}

fn listener(balancer: &mut LoadBalancer, listen: ListenerPort, span: Span) -> &mut Listener {
    let all = &mut balancer.listeners;
    let position = all.iter().position(|own| own.listen.port == listen.port).unwrap_or_else(|| {
        all.push(Spanned::new(
            Listener { listen: Spanned::new(listen, span), ..Listener::new(listen) },
            span,
        ));
        all.len() - 1
    });
    &mut all[position]
}

/// Returns the rules for whole names, and then those for wildcards, the longest first.
fn rules(all: &[Site<'_>], is_on_aws: bool) -> Vec<Spanned<ListenerRule>> {
    let (mut rules, mut wildcards, mut seen) = (Vec::new(), Vec::new(), std::collections::BTreeSet::new());
    for site in all {
        // The listener reports a repeated domain.
        let domains = site.spec.domain.iter().filter(|own| seen.insert(&own.value));
        let (patterns, names): (Vec<_>, Vec<_>) = domains.partition(|own| own.is_wildcard());
        let parts = names.chunks(if is_on_aws { MOST_HOSTS_ON_AWS } else { usize::MAX });
        rules.extend(parts.map(|hosts| site.rule(hosts, is_on_aws)));
        wildcards
            .extend(patterns.into_iter().map(|own| (own.to_string().len(), site.rule(&[own], is_on_aws))));
    }
    wildcards.order_by_key(|(length, _)| std::cmp::Reverse(*length));
    rules.extend(wildcards.into_iter().map(|(_, rule)| rule));
    rules
}

fn check(document: &Document, lost: &Lost, errors: &mut Vec<Diagnostic>) {
    let mut taken = BTreeMap::new();
    for (name, spec) in &document.services {
        let Some(domain) = spec.domain.first() else { continue };
        let mut refuse = |problem: &str, help: &str| {
            errors.push(
                Diagnostic::error("wrong-value", format!("`{}` {problem}", name.value), domain.span)
                    .help(help),
            );
        };
        match Site::of(document, name, spec) {
            _ if spec.job_span().is_some() => {
                refuse("is a job, and cannot serve a domain", "remove `domain`");
            }
            None if !lost.values => {
                refuse("has a domain, but no port", "write the port of its HTTP server: `listen: 3000`");
            }
            Some(site) if site.publisher.is_some() => {
                if let Some(other) = taken.insert(site.outer, site.name) {
                    refuse(
                        &format!("and `{other}` would both get the host port {}", site.outer),
                        "give the newer service a free port with `publish: HOST-PORT:CONTAINER-PORT`",
                    );
                }
            }
            _ => {}
        }
    }
}

/// Publishes the ports for the load balancer. An entry in the document would replace the ports of a `product`.
pub(super) fn publish(document: &Document, topology: &mut Topology) {
    for site in sites(document) {
        let Some(owner) = site.publisher.map(|position| &mut topology.services[position]) else { continue };
        let [host, container] = [site.outer, site.inner].map(|port| PortNumber::saturating(port).range());
        let publish = Publish { address: None, host, container, protocol: Protocol::Tcp };
        owner.publish.push(publish);
        owner.derived_ports.push(Spanned::new(publish, site.span));
    }
}
