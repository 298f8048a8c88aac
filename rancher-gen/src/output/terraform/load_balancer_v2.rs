//! The listeners, rules and target groups of an Application or Network Load Balancer.

use std::collections::BTreeSet;

use rancher_topology::Topology;
use rancher_topology::scalar::ListenerProtocol;
use rancher_topology::topology::{self, AwsAction, AwsRule, LoadBalancer, NodeId, RuleSettings, TargetGroup};
use serde::Serialize;

use super::label::{address, label, variable};
use super::map;
use crate::quote::Unquotable;
use crate::template::Raw;

#[derive(Serialize)]
pub(super) struct Parts {
    kind: &'static str,
    /// The start of the target groups' names, at most six characters.
    prefix: String,
    drain_timeout: u64,
    groups: Vec<Group>,
    targets: Vec<(Raw, Target)>,
    listeners: Vec<Listener>,
    rules: Vec<Rule>,
    /// The listener and the variable of each extra certificate.
    certificates: Vec<(Raw, (String, Raw))>,
    /// The listener and the domain of each further certificate that Terraform requests.
    domains: Vec<(Raw, (String, String))>,
}

#[derive(Serialize)]
struct Group {
    key: String,
    port: u16,
    protocol: &'static str,
    check_port: u16,
    check_protocol: &'static str,
    check_path: String,
    preserves: bool,
    proxy: bool,
    is_sticky: bool,
}

#[derive(Serialize)]
struct Target {
    group: String,
    pool: Raw,
    node: String,
}

#[derive(Serialize)]
struct Listener {
    port: String,
    protocol: &'static str,
    group: Option<String>,
    redirect: Option<(u16, &'static str)>,
    certificate: Option<Raw>,
    /// The domain of a certificate that Terraform requests.
    domain: Option<String>,
    tls_policy: Option<String>,
}

#[derive(Serialize)]
struct Rule {
    key: String,
    listener: String,
    priority: usize,
    hosts: Vec<String>,
    paths: Vec<String>,
    sources: Vec<String>,
    /// A rule has one of the next three.
    group: Option<String>,
    redirect: Option<Redirect>,
    response: Option<Response>,
}

#[derive(Serialize)]
struct Redirect {
    host: String,
    protocol: &'static str,
}

#[derive(Serialize)]
struct Response {
    status: u16,
    body: &'static str,
}

pub(super) fn parts(topology: &Topology, balancer: &LoadBalancer) -> Result<Parts, Unquotable> {
    let (mut groups, mut targets, mut rules, mut certificates) =
        (Vec::new(), Vec::new(), Vec::new(), Vec::new());
    for own in &balancer.listeners {
        let port = own.listen.port.to_string();
        for group in &own.target_groups {
            groups.push(Group {
                key: group.key(),
                port: group.forward.port,
                protocol: protocol(group.forward.protocol),
                check_port: group.health_check.port,
                check_protocol: protocol(group.health_check.protocol),
                check_path: group.health_check.path.clone(),
                preserves: *own.preserve_client_address,
                proxy: own.proxy_protocol.is_some(),
                is_sticky: group.is_sticky,
            });
            targets.extend(group.targets.iter().map(|id| {
                let (pool, node) = (label(&topology.pool_of(*id).name), topology[*id].name.to_string());
                (target_key(topology, &group.key(), *id), Target { group: group.key(), pool, node })
            }));
        }
        rules.extend(own.aws_rules().into_iter().map(|aws_rule| rule(own, aws_rule)));
        certificates.extend(
            own.extra_certificates
                .iter()
                .map(|name| (format!("{port} {name}"), (port.clone(), variable(name)))),
        );
    }
    let domains = balancer.listeners.iter().flat_map(|own| {
        let port = own.listen.port;
        own.issued()
            .iter()
            .skip(1)
            .map(move |own| (format!("{port} for {}", own.name), (port.to_string(), own.name.to_string())))
    });
    Ok(Parts {
        domains: keyed(domains.collect())?,
        kind: balancer.kind.as_str(),
        prefix: balancer.name.chars().filter(char::is_ascii_alphanumeric).take(5).chain(['-']).collect(),
        drain_timeout: balancer.drain_timeout.milliseconds / 1_000,
        groups,
        targets: keyed(targets)?,
        listeners: balancer.listeners.iter().map(listener).collect(),
        rules,
        certificates: keyed(certificates)?,
    })
}

fn rule(listener: &topology::Listener, aws_rule: AwsRule<'_>) -> Rule {
    let (port, priority) = (listener.listen.port, aws_rule.priority);
    let mut rule = Rule {
        key: format!("{port} rule {priority}"),
        listener: port.to_string(),
        priority,
        hosts: aws_rule.hosts,
        paths: aws_rule.paths,
        sources: aws_rule.sources.iter().map(ToString::to_string).collect(),
        group: None,
        redirect: None,
        response: None,
    };
    match aws_rule.action {
        AwsAction::Forward(group) => rule.group = Some(group.key()),
        AwsAction::Redirect(host) => {
            rule.redirect =
                Some(Redirect { host: host.to_string(), protocol: protocol(listener.listen.protocol) });
        }
        AwsAction::Respond(503) => {
            rule.response = Some(Response { status: 503, body: RuleSettings::MAINTENANCE_PAGE });
        }
        _ => rule.response = Some(Response { status: 403, body: "<h1>403 Forbidden</h1>" }),
    }
    rule
}

fn keyed<T>(entries: Vec<(String, T)>) -> Result<Vec<(Raw, T)>, Unquotable> {
    let (keys, values): (Vec<String>, Vec<T>) = entries.into_iter().unzip();
    map(keys.iter().map(String::as_str).zip(values))
}

/// The key has the node's address and not its name, so a renamed node stays registered.
fn target_key(topology: &Topology, group: &str, node: NodeId) -> String {
    format!("{group} at {}", topology[node].address)
}

fn listener(own: &topology::Listener) -> Listener {
    Listener {
        port: own.listen.port.to_string(),
        protocol: protocol(own.listen.protocol),
        group: own.default_group().map(TargetGroup::key),
        redirect: own.redirect.map(|to| (to.port, protocol(to.protocol))),
        certificate: own.certificate.as_ref().map(variable),
        domain: own.issued().first().map(|domain| domain.name.to_string()),
        tls_policy: own.tls_policy.as_deref().map(ToString::to_string),
    }
}

const fn protocol(protocol: ListenerProtocol) -> &'static str {
    match protocol {
        ListenerProtocol::Tcp => "TCP",
        ListenerProtocol::Ssl => "TLS",
        ListenerProtocol::Http => "HTTP",
        ListenerProtocol::Https => "HTTPS",
        ListenerProtocol::Udp => "UDP",
        ListenerProtocol::TcpUdp => "TCP_UDP",
    }
}

/// Returns the addresses of each resource under former names, with the present address last.
pub(super) fn chains(topology: &Topology, balancer: &LoadBalancer) -> Vec<Vec<String>> {
    let names = || balancer.renamed_from.iter().chain([&balancer.name]);
    // `aws_elb` is the guard against a change of kind.
    let whole =
        ["aws_elb", "aws_lb", "aws_lb_listener", "aws_lb_listener_rule", "aws_lb_listener_certificate"];
    let mut chains: Vec<Vec<String>> =
        whole.iter().map(|resource| names().map(|name| address(resource, name, None)).collect()).collect();
    let mut add = |resource: &str, keys: &[String]| {
        chains.push(
            names().flat_map(|name| keys.iter().map(move |key| address(resource, name, Some(key)))).collect(),
        );
    };
    let mut taken: BTreeSet<String> = balancer.target_groups().map(TargetGroup::key).collect();
    for group in balancer.target_groups() {
        let mut keys = group.former_keys(topology);
        keys.retain(|key| taken.insert(key.clone()));
        keys.push(group.key());
        add("aws_lb_target_group", &keys);
        for node in &group.targets {
            let keys: Vec<String> = keys.iter().map(|key| target_key(topology, key, *node)).collect();
            add("aws_lb_target_group_attachment", &keys);
        }
    }
    chains
}
