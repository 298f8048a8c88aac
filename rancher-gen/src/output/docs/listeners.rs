//! The table of listeners and rules of an application or network load balancer.

use itertools::Itertools as _;
use rancher_topology::Topology;
use rancher_topology::topology::LoadBalancer;
use serde::Serialize;

use super::page::targets;
use crate::template::Raw;

#[derive(Serialize)]
pub(super) struct Listeners {
    kind: Raw,
    rows: Vec<Row>,
    /// The listener, its certificates and its policy.
    tls: Vec<(String, String, String)>,
    /// The port and the name of each certificate that the user has to put on the nodes.
    files: Vec<(u16, String)>,
    /// The directory from which the nodes order certificates.
    acme: Option<String>,
    dns: Option<DnsProvider>,
    preserving: Vec<String>,
    with_proxy_header: Vec<String>,
}

/// The provider through which the nodes prove their domains.
#[derive(Serialize)]
struct DnsProvider {
    name: String,
    secrets: String,
}

#[derive(Serialize)]
struct Row {
    listen: String,
    condition: Option<String>,
    to: String,
    /// The targets and their health check. A redirect has none.
    group: Option<(String, String)>,
}

pub(super) fn of(topology: &Topology, balancer: &LoadBalancer) -> Listeners {
    let has_issued = balancer.listeners.iter().any(|own| !own.issued().is_empty());
    let mut all = Listeners {
        kind: Raw::word(balancer.kind.as_str()),
        rows: Vec::new(),
        tls: Vec::new(),
        files: Vec::new(),
        acme: topology.acme.as_ref().filter(|_| has_issued).map(|own| own.directory.value.clone()),
        dns: topology.acme.as_ref().and_then(|acme| acme.dns.as_ref()).map(|dns| DnsProvider {
            name: dns.provider.to_string(),
            secrets: dns.secrets.values().join(", "),
        }),
        preserving: Vec::new(),
        with_proxy_header: Vec::new(),
    };
    for own in &balancer.listeners {
        let listen = || own.listen.to_string();
        all.rows.extend(own.host_redirects.iter().map(|redirect| Row {
            listen: listen(),
            condition: Some(redirect.from.to_string()),
            to: redirect.to.to_string(),
            group: None,
        }));
        let rules = own.rules.iter().map(|rule| (Some(rule.summary()), Some(own.group_of(rule))));
        let rest =
            Some((None, own.default_group())).filter(|(_, group)| group.is_some() || own.redirect.is_some());
        all.rows.extend(rules.chain(rest).map(|(condition, group)| Row {
            listen: listen(),
            condition,
            to: group.map_or(own.forward, |group| group.forward).to_string(),
            group: group.map(|group| (targets(topology, &group.targets), group.health_check.to_string())),
        }));
        let named = own.certificate.iter().chain(&own.extra_certificates).map(ToString::to_string);
        let names: Vec<_> = own.issued().iter().map(|domain| domain.name.to_string()).chain(named).collect();
        all.tls
            .extend(own.tls_policy.as_deref().map(|policy| (listen(), names.join(", "), policy.to_string())));
        let file =
            own.certificate.as_ref().filter(|_| balancer.haproxy.is_some() && !own.certificate_is_secret);
        all.files.extend(file.map(|name| (own.listen.port, name.to_string())));
        all.preserving.extend(own.preserve_client_address.then(listen));
        all.with_proxy_header.extend(own.proxy_protocol.is_some().then(listen));
    }
    all
}
