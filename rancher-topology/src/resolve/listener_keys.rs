//! Checks that the keys and protocols of a listener fit each other and the kind of its load balancer.
//!
//! Source: Elastic Load Balancing API, CreateListener and CreateTargetGroup.

use super::Resolver;
use crate::diagnostic::{Diagnostic, Span};
use crate::document::LoadBalancerKind::{self, Application, Classic, Haproxy, Network};
use crate::document::{Listener, LoadBalancer, Provider, Spanned};
use crate::scalar::ListenerProtocol::{Http, Https, Ssl, Tcp, TcpUdp, Udp};
use crate::scalar::{HealthTarget, ListenerPort};

const V2: &str = "`kind: application` or `kind: network`";

fn at<T>(value: Option<&Spanned<T>>) -> Option<Span> {
    value.map(|value| value.span)
}

impl Resolver<'_> {
    /// Reports a key, if it is set.
    fn without_effect(&mut self, key: &str, span: Option<Span>, needs: &str) {
        let Some(span) = span else { return };
        // The missing part may be a value that was dropped and reported.
        if !self.lost.values {
            self.error(
                Diagnostic::error("load-balancer-key", format!("`{key}` has no effect here"), span)
                    .help(format!("it needs {needs}; otherwise remove it")),
            );
        }
    }

    fn health_check_hosts(&mut self, kind: LoadBalancerKind, spec: &LoadBalancer) {
        let is_haproxy = kind == Haproxy;
        let needs = if is_haproxy {
            "a `health-check` such as `HTTP:8080/health`"
        } else {
            "`kind: haproxy`, because the checks of AWS always send the target's address"
        };
        let is_http = |own: &Spanned<Listener>| {
            let check = own.health_check.as_ref().or(spec.health_check.as_ref());
            let mut checks = own.rules.iter().filter_map(|rule| rule.health_check.as_ref()).chain(check);
            is_haproxy && checks.any(|check| !check.path.is_empty())
        };
        let own = spec.listeners.iter().map(|own| (&own.health_check_host, is_http(own)));
        for (host, fits) in own.chain([(&spec.health_check_host, spec.listeners.iter().any(is_http))]) {
            self.without_effect("health-check-host", at(host.as_ref()).filter(|_| !fits), needs);
        }
    }

    pub(super) fn balancer_keys(&mut self, kind: LoadBalancerKind, spec: &LoadBalancer) {
        self.health_check_hosts(kind, spec);
        if !kind.is_v2() {
            let written = spec.drain_timeout.as_ref().filter(|_| kind != Haproxy);
            return self.without_effect("drain-timeout", at(written), V2);
        }
        if self.document.network.provider.as_deref() != Some(&Provider::Aws) {
            self.without_effect(
                &format!("kind: {}", kind.as_str()),
                at(spec.kind.as_ref()),
                "`provider: aws` under `network`",
            );
        }
        self.check_protocol(kind, spec.health_check.as_ref());
        let inherits = |own: &Spanned<Listener>| {
            own.redirect.is_none() && own.targets.is_none() && own.health_check.is_none()
        };
        // The rule for the `domain` of a service takes the check over, with its location.
        let is_in_site = |check: &Spanned<HealthTarget>| {
            let rules = spec.listeners.iter().flat_map(|listener| &listener.rules);
            let mut of_sites = rules.filter(|rule| super::sites::domain_of(self.document, rule).is_some());
            of_sites.any(|rule| at(rule.health_check.as_ref()) == Some(check.span))
        };
        if !spec.listeners.iter().any(inherits) && !spec.health_check.as_ref().is_some_and(is_in_site) {
            self.without_effect(
                "health-check",
                at(spec.health_check.as_ref()),
                "a listener that forwards without its own `targets` or `health-check`",
            );
        }
        if kind == Network && !spec.listeners.iter().any(|own| own.listen.protocol == Tcp) {
            self.without_effect(
                "idle-timeout",
                at(spec.idle_timeout.as_ref()),
                "a `tcp` listener, because AWS fixes the time for TLS and UDP",
            );
        }
        for own in spec.listeners.iter().filter(|own| kind == Network && own.forward.protocol == Udp) {
            if own.health_check.is_none()
                && (own.targets.is_some() || spec.health_check.is_none())
                && !self.lost.values
            {
                self.error(Diagnostic::error("missing-key", "this UDP listener has no `health-check`", own.span)
                    .why("AWS cannot check a UDP port")
                    .help("write `health-check: TCP:PORT` or `HTTP:PORT/PATH`, with a TCP port of the same service"));
            }
        }
    }

    pub(super) fn listener_keys(
        &mut self,
        kind: LoadBalancerKind,
        spec: &Spanned<Listener>,
        all: &[Spanned<Listener>],
    ) {
        let has_tls = kind.is_v2() && spec.listen.protocol.needs_certificate();
        let tls = if kind.is_v2() { "a listener that terminates TLS" } else { V2 };
        let forwards = spec.redirect.is_none();
        let forward = if forwards { V2 } else { "a listener without `redirect`" };
        let targets = at(spec.targets.as_ref().and_then(|names| names.first()));
        let routes = kind == Application || kind == Haproxy && matches!(spec.listen.protocol, Http | Https);
        let router = if kind == Haproxy {
            "an `http` or `https` listener"
        } else if self.is_on_aws() {
            "`kind: application`"
        } else {
            "`kind: haproxy`"
        };
        for (key, span, fits, needs) in [
            ("zone", at(spec.zone.as_ref()), kind != Haproxy, "a load balancer of AWS"),
            (
                "certificate-secret",
                at(spec.certificate_secret.as_ref()),
                kind == Haproxy && spec.certificate.is_none(),
                "`kind: haproxy`, and a listener without `certificate`",
            ),
            ("redirect", at(spec.redirect.as_ref()), routes, router),
            ("host-redirects", at(spec.host_redirects.keys().next()), routes, router),
            ("rules", at(spec.rules.first()), routes, router),
            (
                "preserve-client-address",
                at(spec.preserve_client_address.as_ref()),
                kind == Network,
                "`kind: network`",
            ),
            ("proxy-protocol", at(spec.proxy_protocol.as_ref()), kind != Application, "`kind: network`"),
            ("tls-policy", at(spec.tls_policy.as_ref()), has_tls, tls),
            ("extra-certificates", at(spec.extra_certificates.first()), has_tls, tls),
            ("forward", at(spec.stated_forward()), forwards, forward),
            ("health-check", at(spec.health_check.as_ref()), kind != Classic && forwards, forward),
            ("targets", targets, kind != Classic && (forwards || !spec.rules.is_empty()), forward),
        ] {
            self.without_effect(key, span.filter(|_| !fits), needs);
        }
        if kind == Haproxy {
            super::listener_rules::refuse(&spec.rules, false, &mut self.diagnostics);
        }
        let needs_forward = forwards && (!matches!(kind, Haproxy | Application) || spec.rules.is_empty());
        if needs_forward && spec.stated_forward().is_none() && !self.lost.values {
            let other = if routes { ", or `redirect: 443/https`" } else { "" };
            self.error(
                Diagnostic::error("missing-key", "`forward` is missing", spec.span)
                    .here("needs `forward`")
                    .help(format!("write `forward: …`{other}")),
            );
        }
        self.listener_protocols(kind, spec);
        self.check_protocol(kind, spec.health_check.as_ref());
        for rule in &spec.rules {
            self.check_protocol(kind, rule.health_check.as_ref());
        }
        if let Some(redirect) = spec.redirect.as_ref().filter(|_| routes) {
            self.redirect(spec, redirect, all);
        }
    }

    fn listener_protocols(&mut self, kind: LoadBalancerKind, spec: &Listener) {
        let help = match (kind, spec.listen.protocol) {
            (Network, Http | Https) => Some("write `tcp` or `ssl`, or `kind: application`"),
            (Network, _) => None,
            (Application, Tcp | Ssl) => Some("write `http` or `https`, or `kind: network`"),
            (_, Udp | TcpUdp) => Some("UDP needs `kind: network`"),
            _ => None,
        };
        if let Some(help) = help {
            let message = format!(
                "a load balancer of the kind `{}` cannot listen on {}",
                kind.as_str(),
                spec.listen.value
            );
            return self.error(Diagnostic::error("listener-protocols", message, spec.listen.span).help(help));
        }
        for forward in spec.stated_forward().into_iter().chain(spec.rules.iter().map(|rule| &rule.forward)) {
            let fits = match (spec.listen.protocol, forward.protocol) {
                (Tcp, Ssl) => kind != Network,
                (Ssl, Tcp) | (Http, Https) | (Https, Http) => true,
                (listen, forward) => listen == forward,
            };
            if fits {
                continue;
            }
            let message = format!("{} cannot be forwarded to {}", spec.listen.value, forward.value);
            let help = match kind {
                Application => "forward to `http` or `https`",
                Network => "write the same protocol on both sides, or forward `ssl` to `tcp`",
                _ => "write tcp or ssl on both sides, or http or https on both",
            };
            self.error(
                Diagnostic::error("listener-protocols", message, forward.span)
                    .why("a load balancer needs the same layer on both sides")
                    .help(help),
            );
        }
    }

    fn check_protocol(&mut self, kind: LoadBalancerKind, check: Option<&Spanned<HealthTarget>>) {
        let Some(check) = check else { return };
        let help = match (kind, check.protocol) {
            (Application, Tcp | Ssl) => format!("write `HTTP:{0}/PATH` or `HTTPS:{0}/PATH`", check.port),
            (Network, Ssl) => format!("write `TCP:{0}` or `HTTPS:{0}/PATH`", check.port),
            _ => return,
        };
        let message = format!("a load balancer of the kind `{}` cannot check {}", kind.as_str(), check.value);
        self.error(Diagnostic::error("wrong-value", message, check.span).help(help));
    }

    fn redirect(&mut self, spec: &Listener, to: &Spanned<ListenerPort>, all: &[Spanned<Listener>]) {
        if (spec.listen.protocol, to.protocol) == (Https, Http) {
            self.error(
                Diagnostic::error(
                    "listener-protocols",
                    "a load balancer does not redirect HTTPS to HTTP",
                    to.span,
                )
                .help("redirect to an `https` listener"),
            );
        } else if !self.lost.values
            && !all.iter().any(|other| {
                other.listen == *to && other.redirect.is_none() && matches!(to.protocol, Http | Https)
            })
        {
            self.error(
                Diagnostic::error(
                    "no-such-listener",
                    format!("no listener on {} forwards the redirected requests", to.value),
                    to.span,
                )
                .help("write the `listen` value of a listener that has `forward`"),
            );
        }
    }
}
