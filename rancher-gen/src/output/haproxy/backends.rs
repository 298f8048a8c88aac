//! The backends of a listener in `haproxy.cfg`, with their health checks.

use rancher_topology::Topology;
use rancher_topology::scalar::ListenerProtocol;
use rancher_topology::topology::{Health, Listener, LoadBalancer, NodeId, Page, Probe, TargetGroup};
use serde::Serialize;

use super::listeners::is_http;
use crate::quote::{Format, Unquotable};
use crate::template::{Piece, Raw};
use crate::tree::digest;

/// The milliseconds between two checks of an application that passes them, unless its `health` has an `interval`.
const CALM_INTERVAL: u64 = 10_000;

/// HAProxy refuses timers of zero, and those that do not fit into 31 bits.
const LONGEST_TIMER: u64 = i32::MAX as u64;

#[derive(Clone, Serialize)]
#[expect(clippy::struct_excessive_bools, reason = "each decides on one line of the template")]
pub(super) struct Backend {
    id: Raw,
    /// True if a target gets clients only after its first check.
    starts_down: bool,
    /// True if one target is active, and the others stand by.
    has_standby: bool,
    /// True if a stand-in can take the place of a target.
    starts_first: bool,
    forward: u16,
    second_port: Option<SecondServer>,
    check_port: u16,
    check_path: String,
    check_host: String,
    /// The further statuses that the service's probe of this path accepts.
    check_statuses: Vec<u16>,
    /// True if the check has the `X-Forwarded-Proto` of HTTPS.
    checks_as_https: bool,
    /// The time limit of a check and the time between two, in milliseconds, if they differ from the defaults.
    check_timeout: Option<u64>,
    check_interval: Option<u64>,
    options: Vec<Raw>,
    has_fallback: bool,
    /// `options` without those of the check.
    fallback_options: Vec<Raw>,
    /// The name of the cookie for sticky sessions.
    cookie: Option<String>,
    compresses: bool,
    /// True if its requests can be streams without an end, as with gRPC.
    takes_streams: bool,
    error_page: Option<String>,
    targets: Vec<Target>,
}

/// The second port of a site, which is another server on each target.
#[derive(Clone, Serialize)]
struct SecondServer {
    port: u16,
    alternates: bool,
}

#[derive(Clone, Serialize)]
struct Target {
    name: Raw,
    address: Raw,
    /// The value of the cookie. It is the same on all proxies, and does not reveal the node.
    cookie: String,
}

/// A drain has to outlast a reload, so the name does not depend on the order of the rules.
pub(super) fn backend_id(
    balancer: &LoadBalancer,
    listener: &Listener,
    group: Option<&TargetGroup>,
) -> Result<Raw, Unquotable> {
    let mut parts = vec![balancer.name.to_string(), listener.listen.port.to_string()];
    if let Some(group) =
        group.filter(|own| listener.default_group().is_none_or(|default| default.key() != own.key()))
    {
        parts.extend(group.names.iter().map(ToString::to_string));
        parts.push(group.forward.port.to_string());
        parts.extend(group.forward.protocol.needs_certificate().then(|| "tls".to_owned()));
    }
    Raw::quoted(Format::Haproxy, &[Piece::Checked(&parts.join(":"))])
}

pub(super) fn backend(
    topology: &Topology,
    balancer: &LoadBalancer,
    listener: &Listener,
    group: &TargetGroup,
) -> Result<Backend, Unquotable> {
    let (check, port) = (&group.health_check, group.forward.port);
    let [forwards_tls, checks_tls] =
        [group.forward.protocol, check.protocol].map(ListenerProtocol::needs_certificate);
    let expects_header = |other: &Listener| {
        other.proxy_protocol.is_some() && other.target_groups.iter().any(|own| own.forward.port == check.port)
    };
    let check_options =
        [(checks_tls, "check-ssl"), (balancer.listeners.iter().any(expects_header), "check-send-proxy")];
    let starts_first = topology.has_stand_in_behind(group);
    let second_port = topology.second_port_behind(group);
    let forward_options = [
        (forwards_tls, "ssl"),
        (forwards_tls || checks_tls, "verify none"),
        (listener.proxy_protocol.is_some(), "send-proxy"),
        (group.is_http2, if forwards_tls { "alpn h2" } else { "proto h2" }),
        // HTTP/2 has no `Connection: close`, and a reused connection would stay with the old container.
        (group.is_http2 && starts_first && second_port.is_none(), "max-reuse 0"),
    ];
    let words = |options: &[(bool, &'static str)]| -> Vec<Raw> {
        options.iter().filter(|(is_set, _)| *is_set).map(|(_, word)| Raw::word(word)).collect()
    };
    let target = |id: &NodeId| Target {
        name: Raw::name(&topology[*id].name),
        address: Raw::number(topology[*id].address),
        cookie: digest(topology[*id].name.as_bytes()).chars().rev().take(12).collect(),
    };
    let host = topology.health_check_host(listener, group).map(ToString::to_string);
    let has_standby = has_standby(topology, group);
    Ok(Backend {
        id: backend_id(balancer, listener, Some(group))?,
        // HAProxy can let a TCP client wait for the first check. It answers an HTTP client with 503, which is worth it only
        // to keep clients from a standby.
        starts_down: !is_http(listener) || has_standby,
        has_standby,
        starts_first,
        forward: port,
        second_port: second_port
            .map(|second| SecondServer { port: second.port, alternates: second.alternates }),
        check_port: check.port,
        check_path: check.path.clone(),
        check_host: host
            .or(balancer.virtual_address().map(|own| own.to_string()))
            .unwrap_or_else(|| "localhost".to_owned()),
        // A server that redirects plain requests has to pass the same check of the HTTP listener too.
        checks_as_https: balancer
            .target_groups()
            .any(|other| other.listen.protocol == ListenerProtocol::Https && *other.health_check == **check),
        // A standby is healthy with a further status, such as Vault's 429, and has to get no clients.
        check_statuses: match repeated_probe(topology, group) {
            Some(health) if !has_standby => health.probe.statuses().to_vec(),
            _ => Vec::new(),
        },
        check_timeout: check_timeout(topology, group),
        check_interval: check_interval(topology, listener, group),
        options: [words(&check_options), words(&forward_options)].concat(),
        has_fallback: has_fallback(topology, listener, group),
        fallback_options: words(&forward_options),
        // Services under one domain need different cookies.
        cookie: if group.is_sticky { Some(format!("replica-{port}")) } else { None },
        compresses: group.compresses,
        takes_streams: group.is_http2 || group.streams_requests,
        error_page: group.error_page.as_ref().map(Page::path),
        targets: group.targets.iter().map(target).collect(),
    })
}

/// Returns whether the targets that fail the check still get requests if no target passes it. A standby must get none.
pub(super) fn has_fallback(topology: &Topology, listener: &Listener, group: &TargetGroup) -> bool {
    is_http(listener) && !group.health_check.path.is_empty() && !has_standby(topology, group)
}

fn has_standby(topology: &Topology, group: &TargetGroup) -> bool {
    let port = group.forward.port;
    for service in &topology.services {
        if !*service.active_passive || !service.placement.iter().any(|node| group.targets.contains(node)) {
            continue;
        }
        let is_published = service.publish.iter().any(|own| own.host.contains(port));
        if is_published || service.listen.iter().any(|own| own.range.contains(port)) {
            return true;
        }
    }
    false
}

/// Returns the `timeout` that the file has for the probe of the checked service.
fn check_timeout(topology: &Topology, group: &TargetGroup) -> Option<u64> {
    let timeout = &topology.health_behind(group)?.timeout;
    if timeout.is_assumed() { None } else { Some(timeout.milliseconds.clamp(1, LONGEST_TIMER)) }
}

/// Returns a longer interval for a check that only repeats the service's own probe.
///
/// Any other check runs every second, because a deployment learns only from HAProxy whether a new version passes it.
fn check_interval(topology: &Topology, listener: &Listener, group: &TargetGroup) -> Option<u64> {
    let health = repeated_probe(topology, group)?;
    if listener.health_check_host.is_some() || !has_fallback(topology, listener, group) {
        return None;
    }
    Some(if health.interval.is_assumed() {
        CALM_INTERVAL
    } else {
        health.interval.milliseconds.clamp(1_000, LONGEST_TIMER)
    })
}

/// Returns the health check of the checked service, if the group's check requests the same path.
fn repeated_probe<'t>(topology: &'t Topology, group: &TargetGroup) -> Option<&'t Health> {
    let health = topology.health_behind(group)?;
    match &health.probe {
        Probe::Http { path, .. } if path.as_str() == group.health_check.path => Some(health),
        _ => None,
    }
}
