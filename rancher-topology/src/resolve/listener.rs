//! Resolves a listener and its rules into target groups.

use std::collections::BTreeSet;

use super::Resolver;
use super::domains::is_issued;
use super::entry::default_health;
use crate::diagnostic::{Diagnostic, Span};
use crate::document::{self, LoadBalancerKind, OneOrMany, Spanned};
use crate::scalar::{HealthTarget, ListenerPort, ListenerProtocol, Name, Protocol};
use crate::topology::{Known, Listener, ListenerRule, NodeId, RuleSettings, TargetGroup};

/// The default of the API, `ELBSecurityPolicy-2016-08`, accepts TLS 1.0.
/// Source: User Guide for Application Load Balancers, "Security policies".
const TLS_POLICY: &str = "ELBSecurityPolicy-TLS13-1-2-Res-2021-06";

impl Resolver<'_> {
    pub(super) fn listener(
        &mut self,
        kind: LoadBalancerKind,
        balancer: &document::LoadBalancer,
        targets: &[NodeId],
        spec: &Spanned<document::Listener>,
    ) -> Listener {
        let redirect = spec.redirect.as_deref().copied();
        let forward = redirect.unwrap_or(match spec.rules.first() {
            Some(rule) if spec.stated_forward().is_none() => rule.forward.value,
            _ => spec.forward.value,
        });
        let inherited = balancer.health_check.as_deref().filter(|_| spec.targets.is_none());
        let health_check = match spec.health_check.as_deref().or(inherited) {
            None if kind == LoadBalancerKind::Classic => {
                Known::assumed(default_health(&balancer.listeners), "the first listener's target port")
            }
            stated => health_check(kind, stated, forward),
        };
        let mut own = TargetGroup {
            listen: spec.listen.value,
            forward,
            targets: targets.to_vec(),
            names: Vec::new(),
            health_check,
            is_sticky: false,
            compresses: false,
            streams_requests: false,
            is_http2: false,
            error_page: None,
            span: spec.span,
        };
        self.retarget(&mut own, spec.targets.as_ref());
        let mut target_groups: Vec<_> = spec.stated_forward().map(|_| own.clone()).into_iter().collect();
        let rules =
            spec.rules.iter().map(|rule| self.listener_rule(kind, &own, rule, &mut target_groups)).collect();
        let domains = self.domains(kind, spec);
        Listener {
            listen: own.listen,
            forward,
            health_check_host: (spec.health_check_host.as_deref().or(balancer.health_check_host.as_deref()))
                .filter(|_| target_groups.iter().any(|own| !own.health_check.path.is_empty()))
                .cloned(),
            health_check: own.health_check,
            proxy_protocol: spec.proxy_protocol.as_deref().cloned(),
            issued: domains.iter().filter(|own| is_issued(kind, spec, &own.name)).cloned().collect(),
            domains,
            certificate: spec.certificate.as_deref().or(spec.certificate_secret.as_deref()).cloned(),
            certificate_is_secret: spec.certificate_secret.is_some(),
            has_default_group: spec.stated_forward().is_some(),
            extra_certificates: sorted(spec.extra_certificates.iter().map(|name| name.value.clone())),
            tls_policy: (kind.is_v2() && spec.listen.protocol.needs_certificate()).then(|| {
                Known::or(
                    spec.tls_policy.as_deref().cloned(),
                    || Name::literal(TLS_POLICY),
                    "TLS 1.2 and 1.3 with current ciphers",
                )
            }),
            redirect,
            host_redirects: Vec::new(),
            logs_all: false,
            rules,
            target_groups,
            preserve_client_address: match &spec.preserve_client_address {
                Some(stated) => Known::stated(stated.value),
                None if forward.protocol.transports().contains(&Protocol::Udp) => {
                    Known::assumed(true, "AWS always keeps the address for UDP")
                }
                None => Known::assumed(false, "the targets' firewalls then allow only the load balancer"),
            },
            span: spec.span,
        }
    }

    fn retarget(&mut self, group: &mut TargetGroup, names: Option<&OneOrMany<Spanned<Name>>>) {
        let Some(names) = names else { return };
        if names.is_empty() && !self.lost.values {
            self.error(
                Diagnostic::error("wrong-value", "`targets` is empty", group.span)
                    .help("name a pool or node, or remove `targets`"),
            );
        }
        group.targets = self.node_list(names);
        group.names = sorted(names.iter().map(|name| name.value.clone()));
    }

    /// Resolves a rule, and adds its target group unless the listener already has it.
    fn listener_rule(
        &mut self,
        kind: LoadBalancerKind,
        listener: &TargetGroup,
        spec: &Spanned<document::ListenerRule>,
        groups: &mut Vec<TargetGroup>,
    ) -> ListenerRule {
        let health_check = health_check(kind, spec.health_check.as_deref(), spec.forward.value);
        let mut own =
            TargetGroup { forward: spec.forward.value, health_check, span: spec.span, ..listener.clone() };
        self.retarget(&mut own, spec.targets.as_ref());
        let same = groups.iter().position(|other| (other.forward, &other.names) == (own.forward, &own.names));
        let group = same.unwrap_or(groups.len());
        match (groups.get(group), &spec.health_check) {
            (None, _) => groups.push(own),
            (Some(first), Some(check)) if check.value != *first.health_check => {
                self.error(two_checks(check.span, first));
            }
            (Some(_), _) => {}
        }
        ListenerRule {
            hosts: sorted(spec.host.iter().map(|host| host.as_str().trim().to_ascii_lowercase())),
            paths: sorted(spec.path.iter().map(|path| path.as_str().trim().to_owned())),
            group,
            settings: RuleSettings::default(),
            site: if kind == LoadBalancerKind::Application {
                super::sites::domain_of(self.document, spec)
            } else {
                None
            },
        }
    }
}

fn two_checks(second: Span, first: &TargetGroup) -> Diagnostic {
    Diagnostic::error(
        "wrong-value",
        format!("{} of these targets has two health checks", first.forward),
        second,
    )
    .also(first.span, format!("checks {}", *first.health_check))
    .why("a listener has one target group for the same targets and port")
    .help("write `health-check` only at the first place")
}

fn health_check(
    kind: LoadBalancerKind,
    stated: Option<&HealthTarget>,
    forward: ListenerPort,
) -> Known<HealthTarget> {
    let (protocol, path) = if kind == LoadBalancerKind::Application {
        (forward.protocol, "/")
    } else {
        (ListenerProtocol::Tcp, "")
    };
    Known::or(
        stated.cloned(),
        || HealthTarget { protocol, port: forward.port, path: path.to_owned() },
        "a check of the target port",
    )
}

fn sorted<T: Ord>(all: impl Iterator<Item = T>) -> Vec<T> {
    all.collect::<BTreeSet<T>>().into_iter().collect()
}
