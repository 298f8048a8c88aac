//! The `domain` and `zone` of listeners.

use std::collections::BTreeMap;

use super::Resolver;
use crate::document::{Listener, LoadBalancerKind};
use crate::scalar::DnsName;
use crate::topology::{Domain, Known, Topology};

/// The longest first name of a certificate. Source: ACM API Reference, `RequestCertificate`.
const LONGEST_CERTIFIED: usize = 64;

fn parent(name: &DnsName) -> DnsName {
    let text = name.to_string();
    let rest = text.split_once('.').map(|(_, rest)| rest).filter(|rest| rest.contains('.'));
    rest.and_then(|rest| rest.parse().ok()).unwrap_or_else(|| name.clone())
}

/// A stated certificate serves all domains. If some are wildcards, it serves only the names that these cover.
pub(super) fn is_issued(kind: LoadBalancerKind, spec: &Listener, name: &DnsName) -> bool {
    let mut wildcards =
        spec.domain.iter().filter(|own| own.is_wildcard() && kind == LoadBalancerKind::Haproxy).peekable();
    spec.listen.protocol.needs_certificate()
        && (spec.certificate.is_none() && spec.certificate_secret.is_none()
            || wildcards.peek().is_some() && !wildcards.any(|own| own.covers(name)))
}

impl Resolver<'_> {
    pub(super) fn domains(&mut self, kind: LoadBalancerKind, spec: &Listener) -> Vec<Domain> {
        if let Some(zone) = spec.zone.as_ref().filter(|_| spec.domain.is_empty()) {
            self.contradiction(
                zone.span,
                "`zone` has no effect without `domain`",
                "write `domain`, or remove `zone`",
            );
        }
        let is_haproxy = kind == LoadBalancerKind::Haproxy;
        let mut all: Vec<Domain> = Vec::new();
        for name in &spec.domain {
            let zone =
                Known::or(spec.zone.as_deref().cloned(), || parent(name), "the zone follows from the domain");
            let text = name.to_string();
            let is_issued = is_issued(kind, spec, name);
            let problem = if !self.is_on_aws() && !is_haproxy {
                Some((
                    "needs a load balancer of AWS or HAProxy".to_owned(),
                    "write `kind: haproxy`, or remove `domain`",
                ))
            } else if name.is_wildcard() && !is_haproxy {
                Some((
                    "is a wildcard".to_owned(),
                    "list the names, or write the wildcard in the `host` of a listener's rule",
                ))
            } else if name.is_wildcard() && is_issued && !self.may_prove_by_dns() {
                Some((
                    "needs a DNS provider or your own certificate, because an HTTP challenge cannot prove a wildcard"
                        .to_owned(),
                    "name the provider at the top of the file: `acme: {dns: {provider: CODE, environment: {VARIABLE: {secret: NAME}}}}`. \
                     Or put the chain and the key into a secret, and name it in the listener. For the `domain` of a service, write \
                     `load-balancers: {sites: {listeners: {listen: 443/https, certificate-secret: NAME}}}`",
                ))
            } else if name.is_internal() && !is_haproxy {
                Some((
                    "is not a public name".to_owned(),
                    "write a name in a public zone. Inside the network, use `host-of`",
                ))
            } else if !format!(".{text}").ends_with(&format!(".{}", *zone)) {
                Some((format!("is not in the zone {}", *zone), "correct `zone`, or remove it"))
            } else if all.iter().any(|other| other.name == name.value) {
                Some(("is listed twice".to_owned(), "keep one of them"))
            } else if is_issued && text.len() > LONGEST_CERTIFIED {
                Some((
                    "is too long for a certificate".to_owned(),
                    "use at most 64 characters, or write `certificate`",
                ))
            } else if is_issued && kind == LoadBalancerKind::Classic && !all.is_empty() {
                let help = "write `kind: application`, or name a `certificate` that covers all domains";
                Some(("needs a second certificate, and a classic listener has only one".to_owned(), help))
            } else {
                None
            };
            if let Some((problem, help)) = problem {
                self.contradiction(name.span, format!("the domain {text} {problem}"), help);
            }
            all.push(Domain { name: name.value.clone(), zone, span: name.span });
        }
        all
    }

    /// A domain has one record, so it has one zone and leads to one load balancer.
    pub(super) fn distinct_domains(&mut self, topology: &Topology) {
        let mut seen = BTreeMap::new();
        for balancer in &topology.load_balancers {
            for domain in balancer.listeners.iter().flat_map(|listener| &listener.domains) {
                let (first, zone) = *seen.entry(&domain.name).or_insert((&balancer.name, &*domain.zone));
                if *first != balancer.name {
                    let message = format!("the domain {} is already routed to `{first}`", domain.name);
                    self.contradiction(domain.span, message, "give each load balancer its own domain");
                } else if *zone != *domain.zone {
                    let message = format!("another listener has {} in the zone {zone}", domain.name);
                    self.contradiction(domain.span, message, "write the same `zone` in both");
                }
            }
        }
    }
}
