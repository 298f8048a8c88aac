//! The listeners of an Application Load Balancer in `ingress`, which ends TLS in front of the cluster.
//!
//! The file can write both listeners, to choose the certificate and the names. The route to the nodes is fixed, because the
//! ingress controller is configured for it.

use super::expand::at;
use super::refused;
use crate::diagnostic::{Diagnostic, Span};
use crate::document::{Document, Kubernetes, Listener, LoadBalancer, LoadBalancerKind, Provider, Spanned};
use crate::scalar::{ListenerPort, ListenerProtocol};
use crate::topology::ExternalTls;

pub(super) const HTTP: ListenerPort = ListenerPort { port: 80, protocol: ListenerProtocol::Http };
pub(super) const HTTPS: ListenerPort = ListenerPort { port: 443, protocol: ListenerProtocol::Https };

/// Returns whether `ingress` names an Application Load Balancer that does not also serve the API.
pub(super) fn is_used(document: &Document, spec: &Kubernetes) -> bool {
    let ingress = spec.ingress.as_ref().filter(|name| name.value != spec.address.value);
    let kind = ingress.and_then(|name| document.load_balancers.get(name)?.kind.as_deref());
    kind == Some(&LoadBalancerKind::Application)
        && document.network.provider.as_deref() == Some(&Provider::Aws)
}

/// Adds the redirect and the HTTPS listener, or completes the written ones.
pub(super) fn add_listeners(
    balancer: &mut LoadBalancer,
    spec: &Kubernetes,
    span: Span,
    has_lost_values: bool,
    errors: &mut Vec<Diagnostic>,
) {
    let plain = listener(balancer, HTTP, span, errors);
    if let Some(forward) = plain.stated_forward() {
        errors.push(
            refused("port 80 of this load balancer cannot forward", forward.span)
                .why("`kubernetes` redirects its requests to HTTPS")
                .help("remove this listener"),
        );
    }
    let blank = Listener::new(HTTP);
    (plain.forward, plain.redirect) =
        (blank.forward, Some(plain.redirect.take().unwrap_or(Spanned::new(HTTPS, span))));

    let secure = listener(balancer, HTTPS, span, errors);
    refuse_other_routes(secure, errors);
    secure.forward = Spanned::new(HTTP, span);
    secure.health_check = Some(at(&format!("HTTP:{}{}", HTTP.port, ExternalTls::HEALTH_PATH), span));
    (secure.redirect, secure.targets) = (None, None);
    // The certificate may be a value that was dropped and reported.
    if secure.certificate.is_none() && !has_lost_values {
        request_certificate(secure, spec, span, errors);
    }
}

fn listener<'b>(
    balancer: &'b mut LoadBalancer,
    listen: ListenerPort,
    span: Span,
    errors: &mut Vec<Diagnostic>,
) -> &'b mut Listener {
    let listeners = &mut balancer.listeners;
    let position =
        listeners.iter().position(|written| written.listen.port == listen.port).unwrap_or_else(|| {
            let derived = Listener { listen: Spanned::new(listen, span), ..Listener::new(listen) };
            listeners.push(Spanned::new(derived, span));
            listeners.len() - 1
        });
    let listener = &mut listeners[position].value;
    if listener.listen.value != listen {
        let message = format!("the cluster cannot use a listener on {}", listener.listen.value);
        errors.push(refused(message, listener.listen.span).help(format!("write `{listen}`")));
        listener.listen.value = listen;
    }
    listener
}

fn refuse_other_routes(listener: &Listener, errors: &mut Vec<Diagnostic>) {
    let keys = [
        (
            "forward",
            listener.stated_forward().filter(|forward| forward.value != HTTP).map(|forward| forward.span),
        ),
        ("redirect", listener.redirect.as_ref().map(|redirect| redirect.span)),
        ("targets", listener.targets.as_ref().and_then(|names| names.first()).map(|name| name.span)),
        ("health-check", listener.health_check.as_ref().map(|check| check.span)),
    ];
    for (key, span) in keys {
        let Some(span) = span else { continue };
        errors.push(
            refused(format!("`{key}` does not suit the listener of `kubernetes`"), span)
                .why("it forwards to port 80 of all nodes of the cluster, and checks the ingress controller there")
                .help(format!("remove `{key}`")),
        );
    }
}

/// Lets Terraform request a certificate for Rancher's name, beside those for the written domains.
fn request_certificate(listener: &mut Listener, spec: &Kubernetes, span: Span, errors: &mut Vec<Diagnostic>) {
    let (problem, place) = match &spec.rancher {
        Some(rancher) if spec.has_private_ca() => (
            "`private-ca` needs your own certificate in the load balancer".to_owned(),
            rancher.private_ca.as_ref().map_or(span, |written| written.span),
        ),
        Some(rancher) if rancher.hostname.is_internal() => {
            (format!("AWS issues no certificate for {}", rancher.hostname.value), rancher.hostname.span)
        }
        Some(rancher) => {
            if !listener.domain.contains(&rancher.hostname) {
                listener.domain.0.push(rancher.hostname.clone());
            }
            return;
        }
        None if listener.domain.is_empty() => ("this load balancer has no certificate".to_owned(), span),
        None => return,
    };
    let domain =
        if spec.rancher.is_none() { ", or `domain: apps.example.com` there for a new one" } else { "" };
    errors.push(Diagnostic::error("listener-certificate", problem, place).help(format!(
        "write `listeners: {{listen: 443/https, certificate: NAME}}` in the load balancer, with the Terraform variable \
         that holds its ARN{domain}"
    )));
    // With a substitute, the listener adds no error of its own.
    listener.certificate = Some(at("certificate", span));
}
