//! A load balancer and its listeners.

use crate::Topology;
use crate::document::LoadBalancerKind;
use crate::topology::{Listener, LoadBalancer, RuleSettings, TargetGroup};

use super::Shown;
use super::values::{Fields, known, places, subnets, text, word};

pub(super) fn load_balancer(topology: &Topology, balancer: &LoadBalancer) -> Shown {
    let mut own = Fields::default();
    own.maybe("title", balancer.title.as_ref().map(text));
    own.list("renamed-from", balancer.renamed_from.iter().map(text));
    if let Some(direct) = balancer.haproxy.as_ref().filter(|own| own.is_direct) {
        own.add("kind", text(if direct.virtual_address().is_some() { "keepalived" } else { "dns" }));
        own.add("placement", places(topology, &direct.nodes));
        own.maybe("address", direct.virtual_address().as_ref().map(text));
        own.list("ports", balancer.listeners.iter().map(|listener| text(&listener.listen)));
        return own.done();
    }
    own.add("kind", known(&balancer.kind, word));
    if let Some(haproxy) = &balancer.haproxy {
        own.add("placement", places(topology, &haproxy.nodes));
        own.maybe("address", haproxy.virtual_address().as_ref().map(text));
        own.list("behind", haproxy.fronts.iter().map(text));
        own.list("trusted-proxies", haproxy.trusted_proxies.iter().map(text));
        own.maybe("metrics", haproxy.metrics.as_ref().map(text));
    }
    if balancer.listeners.iter().any(|listener| listener.logs_all) {
        own.add("access-log", text(&"all"));
    }
    own.add("targets", places(topology, &balancer.targets));
    own.list(
        "listeners",
        balancer.listeners.iter().map(|listener| {
            let mut own = Fields::default();
            own.add("listen", text(&listener.listen));
            own.maybe("redirect", listener.redirect.as_ref().map(text));
            own.maybe("forward", listener.default_group().map(|group| text(&group.forward)));
            if *balancer.kind != LoadBalancerKind::Classic {
                listener_v2(&mut own, topology, *balancer.kind, listener);
            }
            own.maybe("proxy-protocol", listener.proxy_protocol.as_ref().map(text));
            own.named(
                "domains",
                listener.domains.iter().map(|domain| {
                    let mut own = Fields::default();
                    if balancer.haproxy.is_some() {
                        own.add(
                            "acme",
                            Shown::Truth(listener.issued().iter().any(|own| own.name == domain.name)),
                        );
                    } else {
                        own.add("zone", known(&domain.zone, text));
                    }
                    (domain.name.to_string(), own.done())
                }),
            );
            let key = if listener.certificate_is_secret { "certificate-secret" } else { "certificate" };
            own.maybe(key, listener.certificate.as_ref().map(text));
            own.done()
        }),
    );
    own.maybe("subnets", (!topology.network.is_derived()).then(|| subnets(topology, &balancer.subnets)));
    own.list("groups", balancer.groups.iter().map(|id| text(&topology[*id].name)));
    own.list("attached-groups", balancer.attached_groups.iter().map(text));
    own.add("scheme", known(&balancer.scheme, word));
    if balancer.kind.is_v2() || balancer.haproxy.is_some() {
        own.add("drain-timeout", known(&balancer.drain_timeout, text));
    } else {
        own.add("health-check", known(&balancer.health_check, text));
    }
    own.add("idle-timeout", known(&balancer.idle_timeout, text));
    own.done()
}

/// Adds the settings that a listener of a classic load balancer lacks.
fn listener_v2(own: &mut Fields, topology: &Topology, kind: LoadBalancerKind, listener: &Listener) {
    let targets = |own: &mut Fields, group: &TargetGroup| {
        own.add("targets", places(topology, &group.targets));
        own.add("health-check", known(&group.health_check, text));
        let host = topology.health_check_host(listener, group).filter(|_| kind == LoadBalancerKind::Haproxy);
        own.maybe("health-check-host", host.map(text));
    };
    if let Some(group) = listener.default_group() {
        targets(own, group);
    }
    let redirects = listener.host_redirects.iter();
    own.named("host-redirects", redirects.map(|redirect| (redirect.from.to_string(), text(&redirect.to))));
    own.list(
        "rules",
        listener.rules.iter().map(|rule| {
            let mut own = Fields::default();
            own.list("host", rule.hosts.iter().map(text));
            own.list("path", rule.paths.iter().map(text));
            own.add("forward", text(&listener.group_of(rule).forward));
            targets(&mut own, listener.group_of(rule));
            rule_settings(&mut own, &rule.settings, listener.group_of(rule));
            own.done()
        }),
    );
    if kind == LoadBalancerKind::Network {
        own.add(
            "preserve-client-address",
            known(&listener.preserve_client_address, |flag| Shown::Truth(*flag)),
        );
    }
    own.maybe("tls-policy", listener.tls_policy.as_ref().map(|policy| known(policy, text)));
    own.list("extra-certificates", listener.extra_certificates.iter().map(text));
}

fn rule_settings(fields: &mut Fields, settings: &RuleSettings, group: &TargetGroup) {
    fields.list("clients", settings.clients.iter().map(|client| text(&client.name)));
    let passwords = settings.users.iter().map(|(user, secret)| {
        let mut password = Fields::default();
        password.add("secret", text(secret));
        (user.clone(), password.done())
    });
    fields.named("basic-auth", passwords);
    fields.list("deny-paths", settings.denied_paths.iter().map(text));
    if settings.is_in_maintenance {
        let page = settings.maintenance_page.as_ref();
        fields.add("maintenance", page.map_or(Shown::Truth(true), |page| text(&page.source)));
    }
    fields.list("maintenance-clients", settings.maintenance_clients.iter().map(|client| text(&client.name)));
    if settings.stripped_prefix.is_some() {
        fields.add("strip-path", Shown::Truth(true));
    }
    if group.is_http2 {
        fields.add("http2", Shown::Truth(true));
    }
    fields.maybe("error-page", group.error_page.as_ref().map(|page| text(&page.source)));
    let headers = settings.response_headers.iter();
    fields.named("response-headers", headers.map(|(name, value)| (name.clone(), text(value))));
    if group.streams_requests {
        fields.add("stream-requests", Shown::Truth(true));
    }
    if group.compresses {
        fields.add("compress", Shown::Truth(true));
    }
    if group.is_sticky {
        fields.add("sticky", Shown::Truth(true));
    }
    if settings.logs_all {
        fields.add("access-log", text(&"all"));
    }
}
