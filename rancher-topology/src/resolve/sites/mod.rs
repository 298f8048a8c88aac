//! Writes the load balancer for the `domain` of services into a copy of the document.
//!
//! Each derived value has the location of its domain. The file's own entry `sites` keeps the keys that it sets.
//!
//! The ports that it derives are only in the topology (`derived_ports`).

mod checks;
mod rules;

use std::collections::BTreeSet;

use indexmap::IndexSet;

use self::checks::{check, likely_port, refuse_kind, refuse_listener, refuse_plain_overlaps};
use self::rules::Rules;
use crate::diagnostic::{Diagnostic, Span};
use crate::document::{
    Document, HttpProbe, Listener, ListenerRule, LoadBalancer, LoadBalancerKind, Lost, Maintenance,
    OneOrMany, Probe, Provider, Service, Spanned,
};
use crate::scalar::{DnsName, ListenerPort, ListenerProtocol, Name, PortNumber, Ports, Protocol, Publish};
use crate::topology::Topology;
use crate::topology::bridges::digest;

const HTTP: ListenerPort = ListenerPort { port: 80, protocol: ListenerProtocol::Http };
const HTTPS: ListenerPort = ListenerPort { port: 443, protocol: ListenerProtocol::Https };

/// The first of 10,000 host ports. They end below the node ports of Kubernetes and the ephemeral ports of Linux.
const FIRST_PORT: u16 = 20_000;
const PORT_COUNT: u16 = 10_000;

/// A service with a `domain`.
struct Site<'d> {
    name: &'d Spanned<Name>,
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
        let outer = stated.unwrap_or_else(|| {
            FIRST_PORT + u16::try_from(digest(name) % u64::from(PORT_COUNT)).unwrap_or_default()
        });
        Some(Self { name, spec, inner, outer, publisher: stated.is_none().then_some(position), span })
    }

    /// Returns the HTTP probe of the server's port.
    fn probe(&self) -> Option<&'d HttpProbe> {
        match &self.spec.health.as_ref()?.probe {
            Probe::Http(probe) if probe.port == self.inner => Some(probe),
            _ => None,
        }
    }

    /// True if the server expects TLS from the proxy.
    fn expects_tls(&self) -> bool {
        self.spec.protocol.as_ref().is_some_and(|protocol| protocol.has_tls())
            || self.probe().is_some_and(|probe| probe.tls)
    }

    fn has_https(&self) -> bool {
        self.spec.https.as_ref().is_none_or(|written| written.value)
    }

    /// Returns the port on the nodes for a written check, if that check names a port of this site.
    fn host_port_for_check(&self, port: u16) -> Option<u16> {
        if port == self.inner || port == self.outer {
            return Some(self.outer);
        }
        let is_published = self.spec.publish.iter().any(|publish| publish.host.contains(port));
        let mut listened = self.spec.listen.iter().flatten();
        let is_on_host = !self.spec.is_container() && listened.any(|ports| ports.range.contains(port));
        if is_published || is_on_host { Some(port) } else { None }
    }
}

/// Returns the first name of a service that a client can ask for.
fn main_host(spec: &Service) -> Option<Spanned<DnsName>> {
    let domain = spec.domain.iter().find(|domain| !domain.is_wildcard())?;
    Some(Spanned::new(domain.host(), domain.span))
}

/// Returns the sites. Of two names that give the same port, the later one gets the next port that nothing else has.
fn sites(document: &Document) -> Vec<Site<'_>> {
    let mut sites: Vec<_> =
        document.services.iter().filter_map(|(name, spec)| Site::of(document, name, spec)).collect();
    let mut taken: BTreeSet<u16> = sites.iter().map(|site| site.outer).collect();
    let mut assigned = BTreeSet::new();
    for site in sites.iter_mut().filter(|site| site.publisher.is_some()) {
        if !assigned.insert(site.outer) {
            let mut candidates = (site.outer..FIRST_PORT + PORT_COUNT).chain(FIRST_PORT..site.outer);
            // Without a free one, `port-conflict` reports the pair.
            site.outer = candidates.find(|port| !taken.contains(port)).unwrap_or(site.outer);
            taken.insert(site.outer);
        }
    }
    sites
}

/// Returns the document with the load balancer, or `None` if no service has a domain.
pub(super) fn expand(written: &Document, lost: &Lost, errors: &mut Vec<Diagnostic>) -> Option<Document> {
    check(written, lost, errors);
    with_balancer(written, errors).or_else(|| with_balancer(&with_likely_port(written)?, errors))
}

/// A missing port is an error already. Without any site, a written entry `sites` would get misleading errors too.
fn with_likely_port(written: &Document) -> Option<Document> {
    written.load_balancers.keys().find(|name| name.as_str() == LoadBalancer::SITES)?;
    let position = written.services.values().position(|service| !service.domain.is_empty())?;
    let mut document = written.clone();
    let service = &mut document.services[position].value;
    service.listen =
        Some(vec![Spanned::new(Ports::tcp(likely_port(service))?, service.domain.first()?.span)]);
    Some(document)
}

fn with_balancer(written: &Document, errors: &mut Vec<Diagnostic>) -> Option<Document> {
    let all = sites(written);
    let span = all.first()?.span;
    let is_on_aws = written.network.provider.as_deref() == Some(&Provider::Aws);
    let mut document = written.clone();
    let name = Name::literal(LoadBalancer::SITES);
    let balancer = document.load_balancers.entry(Spanned::new(name.clone(), span)).or_insert_with(|| {
        Spanned::new(LoadBalancer { targets: OneOrMany::default(), ..LoadBalancer::new(name) }, span)
    });
    let kind = if is_on_aws { LoadBalancerKind::Application } else { LoadBalancerKind::Haproxy };
    refuse_kind(balancer, kind, errors);
    balancer.kind.get_or_insert(Spanned::new(kind, span));
    let places: IndexSet<_> = all.iter().flat_map(|site| &site.spec.placement).collect();
    let places: OneOrMany<_> = places.into_iter().cloned().collect();
    if balancer.placement.is_empty() && !is_on_aws {
        balancer.placement = places.clone();
    }
    if balancer.targets.is_empty() {
        balancer.targets = places;
    }
    let (secure, plain): (Vec<&Site<'_>>, Vec<&Site<'_>>) = all.iter().partition(|site| site.has_https());
    refuse_plain_overlaps(&plain, &secure, errors);
    if !secure.is_empty() {
        redirect_to_https(balancer, span, errors);
    }
    serve(balancer, HTTPS, &secure, is_on_aws, errors);
    let plain_port = plain_port(balancer);
    serve(balancer, plain_port, &plain, is_on_aws, errors);
    for site in &all {
        let service = document.services.get_mut(site.name);
        if let Some(Probe::Http(probe)) =
            service.and_then(|service| Some(&mut service.value.health.as_mut()?.value.probe))
        {
            probe.tls |= probe.port == site.inner && site.expects_tls();
            // A server can accept only its own name. The checks of AWS cannot send one.
            if !is_on_aws && probe.host.is_none() {
                probe.host = main_host(site.spec).map(|host| host.value);
            }
        }
    }
    Some(document)
}

/// Gives port 80 a redirect, unless the file has another use for it.
fn redirect_to_https(balancer: &mut LoadBalancer, span: Span, errors: &mut Vec<Diagnostic>) {
    let plain = listener(balancer, HTTP, span);
    if plain.stated_forward().is_some() || plain.redirect.is_some() {
        return;
    }
    if !speaks_http(plain) {
        refuse_listener(plain, HTTP, errors);
    }
    plain.redirect = Some(Spanned::new(HTTPS, span));
    let mut listeners = balancer.listeners.iter_mut();
    if let Some(secure) = listeners.find(|listener| listener.listen.port == HTTPS.port)
        && (secure.listen.value != HTTPS || secure.redirect.is_some())
    {
        refuse_listener(secure, HTTPS, errors);
    }
}

fn speaks_http(listener: &Listener) -> bool {
    matches!(listener.listen.protocol, ListenerProtocol::Http | ListenerProtocol::Https)
}

/// A written HTTP listener without a destination takes the plain sites, so that another server can have port 80.
fn plain_port(balancer: &LoadBalancer) -> ListenerPort {
    let unused = balancer.listeners.iter().find(|listener| {
        listener.listen.protocol == ListenerProtocol::Http
            && listener.stated_forward().is_none()
            && listener.redirect.is_none()
            && listener.rules.is_empty()
    });
    unused.map_or(HTTP, |listener| listener.listen.value)
}

/// Adds the names, redirects and rules of some sites to a listener.
fn serve(
    balancer: &mut LoadBalancer,
    listen: ListenerPort,
    sites: &[&Site<'_>],
    is_on_aws: bool,
    errors: &mut Vec<Diagnostic>,
) {
    let Some(first) = sites.first() else { return };
    let inherited_check = balancer.health_check.clone();
    let listener = listener(balancer, listen, first.span);
    if !speaks_http(listener) {
        refuse_listener(listener, listen, errors);
    }
    add_names(listener, sites);
    // The check of a listener with its own `forward` is meant for that port.
    let written_check = match listener.stated_forward() {
        Some(_) => None,
        None => listener.health_check.clone().or(inherited_check),
    };
    let rules = Rules { is_on_aws, written_check: written_check.as_ref() }.of(sites);
    let first_derived = listener.rules.len();
    let takes_other_names = is_on_aws && listener.stated_forward().is_none() && listener.redirect.is_none();
    listener.rules.extend(rules);
    if takes_other_names {
        forward_other_names(listener, first_derived);
    }
}

/// Sends the requests that match no rule to the first site that everyone may use as a whole, unless it is in maintenance.
fn forward_other_names(listener: &mut Listener, first_derived: usize) {
    let rules = &mut listener.rules[first_derived..];
    let Some(default) = rules.iter().find(|rule| rule.clients.is_empty() && rule.path.is_empty()) else {
        return;
    };
    if default.maintenance.as_ref().is_some_and(|written| written.value != Maintenance::Off) {
        return;
    }
    let ListenerRule { forward, targets, mut health_check, .. } = default.value.clone();
    // A written check that names the port of no site belongs to the listener's own targets, and must not be dropped.
    if let Some(written) = &listener.health_check
        && rules.iter().flat_map(|rule| &rule.health_check).all(|check| check.span != written.span)
    {
        health_check = Some(written.clone());
        for rule in rules.iter_mut().filter(|rule| rule.forward == forward) {
            rule.health_check.clone_from(&health_check);
        }
    }
    (listener.forward, listener.targets, listener.health_check) = (forward, targets, health_check);
}

fn add_names(listener: &mut Listener, sites: &[&Site<'_>]) {
    let (mut hosts, mut addresses) = (BTreeSet::new(), BTreeSet::new());
    for site in sites {
        for domain in &site.spec.domain {
            // Sites with different paths share a name. The listener reports a name that is repeated with the same path.
            let is_repeated = !addresses.insert(&domain.value);
            if hosts.insert(domain.host()) || is_repeated {
                listener.domain.0.push(Spanned::new(domain.host(), domain.span));
            }
        }
    }
    for site in sites {
        let Some(main) = main_host(site.spec) else { continue };
        for name in &site.spec.redirect_from {
            // Two sites under one name can both have its `www`, and `rule_settings` reports a name that is served too.
            let earlier = listener.host_redirects.insert(name.clone(), main.clone());
            if hosts.insert(name.value.clone()) || earlier.is_some_and(|target| target.value != main.value) {
                listener.domain.0.push(name.clone());
            }
        }
    }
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

/// Returns the position, among all domains of services, of the one that a rule was derived from.
pub(super) fn domain_of(document: &Document, rule: &Spanned<ListenerRule>) -> Option<usize> {
    let host = rule.host.first()?.as_str();
    let path = rule.path.first().map_or("", |path| path.as_str());
    // The location alone does not tell, because a document that a program builds has none.
    let mut domains = document.services.values().flat_map(|service| &service.domain);
    domains.position(|domain| {
        domain.span == rule.span && domain.host().as_str() == host && domain.path() == path
    })
}

/// Publishes the ports for the load balancer. An entry in the document would replace the ports of a `product`.
pub(super) fn publish(document: &Document, topology: &mut Topology) {
    for site in sites(document) {
        let Some(owner) = site.publisher.map(|position| &mut topology.parts.services[position]) else {
            continue;
        };
        let [host, container] = [site.outer, site.inner].map(|port| PortNumber::saturating(port).range());
        let publish = Publish { address: None, host, container, protocol: Protocol::Tcp };
        owner.publish.push(publish);
        owner.derived_ports.push(Spanned::new(publish, site.span));
    }
}
