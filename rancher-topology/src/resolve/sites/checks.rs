//! Finds the keys of a site that contradict each other, or that have no effect.

use super::{Site, main_host};
use crate::diagnostic::Diagnostic;
use crate::document::{Document, Listener, LoadBalancer, LoadBalancerKind, Lost, Provider, Service};
use crate::scalar::{Image, ListenerPort};

pub(super) fn check(document: &Document, lost: &Lost, errors: &mut Vec<Diagnostic>) {
    for (name, spec) in &document.services {
        let Some(domain) = spec.domain.first() else {
            // The domain may be a value that was dropped and reported.
            if !lost.values {
                refuse_keys_of_sites(spec, errors);
            }
            continue;
        };
        if let Some(name) = spec.redirect_from.first()
            && main_host(spec).is_none()
        {
            errors.push(
                Diagnostic::error(
                    "wrong-value",
                    format!("{} cannot redirect to a wildcard", name.value),
                    name.span,
                )
                .help("add the target of the redirect to `domain`"),
            );
        }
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
                let help =
                    format!("write the port of its HTTP server, such as `listen: {}`", likely_port(spec));
                refuse("has a domain, but no port", &help);
            }
            Some(site) => check_server(document, &site, errors),
            None => {}
        }
    }
}

/// Checks the keys that say how the proxy speaks to a site's server.
fn check_server(document: &Document, site: &Site<'_>, errors: &mut Vec<Diagnostic>) {
    let mut refuse = |message: &str, span, help: &str| {
        errors.push(Diagnostic::error("wrong-value", message, span).help(help));
    };
    if let Some(strip) = &site.spec.strip_path
        && site.spec.domain.iter().all(|domain| domain.path().is_empty())
    {
        refuse(
            "`strip-path` has no effect without a path",
            strip.span,
            "write `domain: example.com/api`, or remove the key",
        );
    }
    let Some((probe, health)) = site.probe().zip(site.spec.health.as_ref()) else { return };
    if let Some(protocol) = site.spec.protocol.as_ref().filter(|protocol| probe.tls && !protocol.has_tls()) {
        refuse(
            "the probe of this port has `tls`, and this protocol has none",
            protocol.span,
            "write `protocol: https`, or remove `tls`",
        );
    }
    if document.network.provider.as_deref() == Some(&Provider::Aws)
        && probe.status.iter().any(|status| *status >= 400)
    {
        refuse(
            "the load balancer on AWS accepts only the statuses 200 to 399",
            health.span,
            "write a path that needs no login",
        );
    }
}

/// Returns a port for a help. The official images of web servers use 80, and Rails and Node 3000.
pub(super) fn likely_port(spec: &Service) -> u16 {
    let is_web_server = ["nginx", "httpd", "caddy", "wordpress", "nextcloud"]
        .iter()
        .any(|name| Image::of(&spec.image).is(name));
    spec.expose.first().map_or(if is_web_server { 80 } else { 3000 }, |ports| ports.range.first())
}

/// The rule of a plain site on port 80 would take requests that have to be redirected to a site with HTTPS.
pub(super) fn refuse_plain_overlaps(plain: &[&Site<'_>], secure: &[&Site<'_>], errors: &mut Vec<Diagnostic>) {
    for wide in plain.iter().flat_map(|site| &site.spec.domain) {
        let mut domains = secure.iter().flat_map(|site| &site.spec.domain);
        let Some(narrow) = domains.find(|narrow| wide.includes(narrow)) else { continue };
        let message =
            format!("{} has plain HTTP, and would also get the requests for {}", wide.value, narrow.value);
        errors.push(
            Diagnostic::error("wrong-value", message, wide.span)
                .also(narrow.span, "this site has HTTPS")
                .help("write the same `https` in both services, or give them separate names"),
        );
    }
}

/// Refuses another kind in the written entry `sites`. With a substitute, the derived listeners add no errors of their own.
pub(super) fn refuse_kind(
    balancer: &mut LoadBalancer,
    needed: LoadBalancerKind,
    errors: &mut Vec<Diagnostic>,
) {
    let Some(kind) = balancer.kind.take_if(|kind| kind.value != needed) else { return };
    let message = format!("`kind: {}` cannot serve the `domain` of a service here", kind.as_str());
    errors.push(
        Diagnostic::error("load-balancer-key", message, kind.span)
            .why(format!(
                "the load balancer `sites` serves these domains, and needs `kind: {}`",
                needed.as_str()
            ))
            .help("remove `kind`, or give this load balancer another name"),
    );
}

/// Refuses a written listener on a port that the sites need, and puts an empty one in its place.
pub(super) fn refuse_listener(listener: &mut Listener, needed: ListenerPort, errors: &mut Vec<Diagnostic>) {
    let (span, help) = match &listener.redirect {
        Some(redirect) if listener.listen.value == needed => (redirect.span, "remove `redirect`".to_owned()),
        _ => (listener.listen.span, format!("write `{needed}`, or give this listener another port")),
    };
    let message = format!("the `domain` of a service needs a listener that serves {needed}");
    errors.push(Diagnostic::error("listener-protocols", message, span).help(help));
    let mut listen = listener.listen.clone();
    listen.value = needed;
    *listener = Listener { listen, ..Listener::new(needed) };
}

fn refuse_keys_of_sites(spec: &Service, errors: &mut Vec<Diagnostic>) {
    let keys = [
        ("redirect-from", spec.redirect_from.first().map(|name| name.span)),
        ("https", spec.https.as_ref().map(|written| written.span)),
        ("clients", spec.clients.first().map(|name| name.span)),
        ("basic-auth", spec.basic_auth.keys().next().map(|user| user.span)),
        ("deny-paths", spec.deny_paths.first().map(|path| path.span)),
        ("maintenance", spec.maintenance.as_ref().map(|written| written.span)),
        ("maintenance-clients", spec.maintenance_clients.first().map(|name| name.span)),
        ("strip-path", spec.strip_path.as_ref().map(|written| written.span)),
        ("protocol", spec.protocol.as_ref().map(|written| written.span)),
        ("error-page", spec.error_page.as_ref().map(|written| written.span)),
        ("response-headers", spec.response_headers.keys().next().map(|name| name.span)),
        ("compress", spec.compress.as_ref().map(|written| written.span)),
        ("stream-requests", spec.stream_requests.as_ref().map(|written| written.span)),
        ("sticky", spec.sticky.as_ref().map(|written| written.span)),
        ("access-log", spec.access_log.as_ref().map(|written| written.span)),
    ];
    for (key, span) in keys {
        let Some(span) = span else { continue };
        errors.push(
            Diagnostic::error("wrong-value", format!("`{key}` has no effect without `domain`"), span)
                .why("the load balancer `sites` applies it to the requests for a domain")
                .help("add `domain: shop.example.com`, or remove the key"),
        );
    }
}
