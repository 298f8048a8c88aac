//! Health checks: as a command for Docker where the image has bash, and otherwise as a script that the node runs.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools as _;
use rancher_topology::product::failed_save_script;
use rancher_topology::scalar::Duration;
use rancher_topology::topology::{
    Health, InstanceId, NodeId, PortChecker, Probe, Service, ServiceId, ServiceNetwork, Topology,
};
use serde::Serialize;

use super::{Dialect, start};
use crate::output::{Context, RenderError, secrets};
use crate::quote::{self, Unquotable};

/// The path of `health.sh` on the node.
pub(super) const SCRIPT: &str = "/etc/rancher-gen/health.sh";

/// The shortest time between two runs of the timer. Each run writes to the journal.
const SHORTEST_PERIOD: u64 = 10;

/// Returns whether Docker runs the service's health check inside the container.
///
/// A port check needs bash. Alpine and BusyBox have none, and other images have no shell at all. TLS needs OpenSSL.
pub(super) fn runs_in_container(service: &Service, dialect: Dialect) -> bool {
    service.health.as_ref().is_some_and(|health| {
        fits_docker(service, health, dialect) && (health.probe.port().is_none() || service.has_bash())
    })
}

fn fits_docker(service: &Service, health: &Health, dialect: Dialect) -> bool {
    // `start_period` needs format 2.3.
    service.is_container()
        && dialect.has_health_checks()
        && !health.probe.uses_tls()
        && (health.start_period.is_none() || dialect == Dialect::Specification)
}

/// Like [`runs_in_container`], for the plain files. No script runs the other checks there, so this knows more images.
pub(in crate::output) fn has_plain_check(topology: &Topology, service: &Service, node: NodeId) -> bool {
    let dialect = Dialect::of(&topology.pool_of(node).engine);
    let Some(health) = &service.health else { return false };
    // In the node's network, a server often listens on one address only. `wget` cannot accept further statuses.
    let has_checker = service.network != ServiceNetwork::Host
        && service
            .port_checker()
            .is_some_and(|checker| checker == PortChecker::Bash || health.probe.statuses().is_empty());
    runs_in_container(service, dialect) || fits_docker(service, health, dialect) && has_checker
}

/// Returns the check of a port for the plain files. It has the headers of the service's load balancer, which the server can need.
pub(super) fn plain_arguments(
    topology: &Topology,
    service: &Service,
    health: &Health,
) -> Result<Vec<String>, Unquotable> {
    let mut headers = Vec::new();
    if let Some(derived) = topology.probe_headers(service) {
        headers.push(format!("Host: {}", *derived.host));
        headers.extend(derived.is_https.then(|| "X-Forwarded-Proto: https".to_owned()));
    }
    let port = health.probe.port().unwrap_or_default().to_string();
    if service.port_checker() != Some(PortChecker::BusyBox) {
        return Ok(vec!["bash".to_owned(), "-c".to_owned(), port_check(health, &headers)?]);
    }
    let Probe::Http { path, .. } = &health.probe else {
        return Ok(["nc", "-z", "127.0.0.1", &port].map(str::to_owned).into());
    };
    let mut words = Vec::from(["wget", "-q", "-Y", "off", "-O", "/dev/null"].map(str::to_owned));
    words.extend(headers.into_iter().flat_map(|header| ["--header".to_owned(), header]));
    words.push(format!("http://127.0.0.1:{port}{path}"));
    Ok(words)
}

/// Returns the check as a program with its arguments.
pub(super) fn arguments(
    topology: &Topology,
    node: NodeId,
    health: &Health,
) -> Result<Vec<String>, Unquotable> {
    Ok(match &health.probe {
        Probe::Command { arguments } => arguments.iter().map(|word| topology.text_on(node, word)).collect(),
        _ => vec!["bash".to_owned(), "-c".to_owned(), command(topology, node, health)?],
    })
}

/// Returns the check as a bash command to run inside the container.
///
/// Without TLS it needs no other program, because bash has `/dev/tcp`. Its read has a timeout, so a server that never responds
/// leaves no process behind.
///
/// The request has only a stated `Host`. The command is part of the container's definition, so another header would replace
/// installed containers. If a server needs the headers of its load balancer, `health.sh` sends them, and its result counts.
///
/// # Errors
/// Fails if the HTTP path cannot be quoted for a shell.
pub(super) fn command(topology: &Topology, node: NodeId, health: &Health) -> Result<String, Unquotable> {
    let host = health.probe.host().map(|host| format!("Host: {host}"));
    Ok(match &health.probe {
        Probe::Command { .. } => {
            let words = arguments(topology, node, health)?;
            words.iter().map(|word| quote::sh(word)).collect::<Result<Vec<_>, _>>()?.join(" ")
        }
        Probe::Http { port, path, .. } if health.probe.uses_tls() => {
            let url = quote::sh(&format!("https://127.0.0.1:{port}{path}"))?;
            format!(
                "curl -fksS -o /dev/null {}{url}",
                host.map_or_default(|header| format!("-H '{header}' "))
            )
        }
        _ => port_check(health, host.as_slice())?,
    })
}

/// The headers consist of DNS names and literals.
fn port_check(health: &Health, headers: &[String]) -> Result<String, Unquotable> {
    let connect = format!("exec 3<>/dev/tcp/127.0.0.1/{}", health.probe.port().unwrap_or_default());
    let Probe::Http { path, .. } = &health.probe else { return Ok(connect) };
    Ok(format!(
        "{connect} && printf 'GET %s HTTP/1.0\\r\\n{}\\r\\n' {} >&3 \
         && read -r -t {} _ status _ <&3 && [[ $status == 2??{} ]]",
        headers.iter().map(|header| format!("{header}\\r\\n")).join(""),
        quote::sh(path.as_str())?,
        seconds(*health.timeout),
        health.probe.statuses().iter().map(|status| format!(" || $status == {status}*")).join(""),
    ))
}

/// Formats a duration as seconds for bash's `read`, sleep(1) and timeout(1): `1`, `0.5`.
fn seconds(time: Duration) -> String {
    let (whole, rest) = (time.milliseconds / 1_000, time.milliseconds % 1_000);
    if rest == 0 { whole.to_string() } else { format!("{whole}.{rest:03}") }
}

/// Returns the health checks of the containers that a node's compose files can start.
///
/// If only another service can start a container, that service is responsible for its check.
#[must_use]
pub(crate) fn probes(topology: &Topology, node: NodeId) -> Vec<(InstanceId, &Health)> {
    let own = topology.instances_on(node).iter().copied();
    own.filter(|instance| super::is_startable(topology, topology[topology[*instance].service].started_by))
        .filter_map(|instance| Some((instance, topology[topology[instance].service].health.as_ref()?)))
        .collect()
}

/// Returns the health checks that the node runs because Docker cannot.
fn watched(topology: &Topology, node: NodeId) -> Vec<(InstanceId, &Health)> {
    let dialect = Dialect::of(&topology.pool_of(node).engine);
    let mut probes = probes(topology, node);
    probes.retain(|(instance, _)| !runs_in_container(&topology[topology[*instance].service], dialect));
    probes
}

/// Returns the interval of the node's health timer in seconds, or `None` if Docker runs all checks.
#[must_use]
pub(crate) fn period(topology: &Topology, node: NodeId) -> Option<u64> {
    let intervals = watched(topology, node).into_iter().map(|(_, health)| whole_seconds(*health.interval));
    intervals.min().map(|shortest| shortest.max(SHORTEST_PERIOD))
}

fn has_containers(topology: &Topology, checks: &[(InstanceId, &Health)]) -> bool {
    checks.iter().any(|(one, _)| topology[topology[*one].service].is_container())
}

fn whole_seconds(time: Duration) -> u64 {
    time.milliseconds.div_ceil(1_000)
}

#[derive(Serialize)]
pub(super) struct Script {
    node: String,
    /// `true` if a check belongs to a container.
    has_containers: bool,
    /// All checks, including Docker's: a container can wait for any check.
    probes: Vec<Check>,
    /// The containers whose checks the timer runs.
    watched: Vec<Watched>,
    /// The containers and host processes with clients outside their network namespace.
    servers: Vec<Server>,
    save_checks: Vec<SaveCheck>,
}

/// The question to a database that passes its probe while it refuses writes.
#[derive(Serialize)]
struct SaveCheck {
    container: String,
    script: String,
}

#[derive(Serialize)]
struct Server {
    name: String,
    is_container: bool,
    /// Sets of ports, with spaces between the ports. Clients need one port of each set.
    ports: Vec<String>,
}

/// The result of `FlowGraph::outside_ports`, which all nodes share.
struct OutsidePorts(BTreeMap<ServiceId, BTreeSet<BTreeSet<u16>>>);

#[derive(Serialize)]
#[allow(clippy::struct_excessive_bools, reason = "the facts are independent")]
struct Check {
    container: String,
    /// The unit, for a host process.
    unit: Option<String>,
    /// `None` for a command.
    port: Option<u16>,
    arguments: Vec<String>,
    /// `true` if the command is the one of the image.
    of_image: bool,
    path: Option<String>,
    tls: bool,
    /// The statuses that pass besides 200 to 299, with spaces between them.
    statuses: String,
    host: String,
    /// `true` if the request has `X-Forwarded-Proto: https`.
    as_https: bool,
    /// `true` if clients connect to the port from another network namespace.
    is_for_others: bool,
    /// `true` if the arguments are templates.
    has_secrets: bool,
    seconds: String,
}

#[derive(Serialize)]
struct Watched {
    name: String,
    interval: u64,
    unhealthy: u16,
    healthy: u16,
    start_period: Option<u64>,
}

/// Returns the running services of a node that have `outside` ports.
fn servers(topology: &Topology, node: NodeId, outside: &OutsidePorts) -> Vec<Server> {
    let server = |instance: &InstanceId| {
        let id = topology[*instance].service;
        let service = &topology[id];
        let sets = outside.0.get(&id).filter(|_| super::is_startable(topology, service.started_by))?;
        let words = |ports: &BTreeSet<u16>| ports.iter().map(u16::to_string).join(" ");
        Some(Server {
            name: topology.container_name(*instance).to_string(),
            is_container: service.is_container(),
            ports: sets.iter().map(words).collect(),
        })
    };
    topology.instances_on(node).iter().filter_map(server).collect()
}

fn save_checks(topology: &Topology, node: NodeId) -> Vec<SaveCheck> {
    let mut checks = Vec::new();
    for instance in topology.instances_on(node) {
        let id = topology[*instance].service;
        let service = &topology[id];
        if service.is_job()
            || service.options.without_health_check
            || !super::is_startable(topology, service.started_by)
        {
            continue;
        }
        if let Some(script) = failed_save_script(topology, id) {
            checks.push(SaveCheck { container: topology.container_name(*instance).to_string(), script });
        }
    }
    checks
}

/// Returns whether a probe has headers from a load balancer, which the check inside a container lacks.
fn has_derived_headers(topology: &Topology, instance: InstanceId, health: &Health) -> bool {
    let headers = topology.probe_headers(&topology[topology[instance].service]);
    headers.is_some_and(|headers| headers.is_https || headers.host != health.host_header())
}

/// Returns the view for `health.sh`. A node needs it only if Docker cannot run a check in full, if a check is a command,
/// if a container waits for a check, if a database can refuse writes, or if a server has clients outside its network namespace.
///
/// # Errors
/// Fails if an HTTP path cannot be quoted for a shell.
pub(super) fn script(cx: &Context<'_>, node: NodeId) -> Result<Option<Script>, RenderError> {
    let topology = cx.topology;
    let outside = cx.once(|| Ok(OutsidePorts(cx.flows.outside_ports(topology))))?;
    let servers = servers(topology, node, &outside);
    let save_checks = save_checks(topology, node);
    let name = |instance: InstanceId| topology.container_name(instance).to_string();
    let watched = watched(topology, node);
    // The installer cannot read a command with several lines back from Docker.
    let has_command = probes(topology, node).iter().any(|(_, health)| health.probe.port().is_none());
    if watched.is_empty()
        && !has_command
        && servers.is_empty()
        && save_checks.is_empty()
        && !probes(topology, node)
            .iter()
            .any(|(instance, health)| has_derived_headers(topology, *instance, health))
        && !super::stacks(topology, node).iter().any(|stack| start::waits(topology, stack))
    {
        return Ok(None);
    }
    let check = |(instance, health): (InstanceId, &Health)| {
        let path = match &health.probe {
            Probe::Http { path, .. } => Some(path.to_string()),
            _ => None,
        };
        let words = match &health.probe {
            Probe::Command { arguments } => {
                arguments.iter().map(|word| topology.segments_on(node, word)).collect()
            }
            _ => Vec::new(),
        };
        let has_secrets = words.iter().any(|word| secrets::has_secret(word));
        let arguments = if has_secrets {
            words.iter().map(|word| secrets::template(word)).collect()
        } else {
            arguments(topology, node, health)?
        };
        let port = health.probe.port();
        let seconds = seconds(*health.timeout);
        let unit = topology[topology[instance].service].process().map(|process| process.unit.clone());
        let headers = topology.probe_headers(&topology[topology[instance].service]);
        Ok(Check {
            container: name(instance),
            unit,
            port,
            arguments,
            of_image: health.is_of_image(),
            path,
            tls: health.probe.uses_tls(),
            statuses: health.probe.statuses().iter().join(" "),
            as_https: headers.as_ref().is_some_and(|headers| headers.is_https),
            host: headers.map_or_else(|| health.host_header(), |headers| headers.host).value,
            is_for_others: (outside.0.get(&topology[instance].service).zip(port))
                .is_some_and(|(sets, port)| sets.contains(&[port].into())),
            has_secrets,
            seconds,
        })
    };
    let watch = |(instance, health): (InstanceId, &Health)| Watched {
        name: name(instance),
        interval: whole_seconds(*health.interval),
        unhealthy: *health.unhealthy,
        healthy: *health.healthy,
        start_period: health.start_period.map(whole_seconds),
    };
    Ok(Some(Script {
        has_containers: has_containers(topology, &probes(topology, node))
            || servers.iter().any(|own| own.is_container)
            || !save_checks.is_empty(),
        servers,
        save_checks,
        node: topology[node].name.to_string(),
        probes: probes(topology, node).into_iter().map(check).collect::<Result<_, Unquotable>>()?,
        watched: watched.into_iter().map(watch).collect(),
    }))
}

/// Notes about the health checks of a node: where their results are, and settings without effect.
pub(super) fn notes(topology: &Topology, node: NodeId) -> Vec<String> {
    let engine = &topology.pool_of(node).engine;
    let dialect = Dialect::of(engine);
    let mut notes = Vec::new();
    if has_containers(topology, &watched(topology, node)) {
        let has_start_period =
            watched(topology, node).iter().any(|(_, health)| health.start_period.is_some());
        // With a current Docker, the node checks the images without bash. That is the usual case, and needs no note.
        let because = if has_start_period && dialect == Dialect::Format2_1 {
            Some(format!("the compose files for {engine} have no start period"))
        } else if dialect.has_health_checks() {
            let has_only_tls = watched(topology, node).iter().all(|(_, health)| health.probe.uses_tls());
            has_only_tls.then(|| "health checks with TLS need OpenSSL".to_owned())
        } else {
            Some(format!("{engine} does not support health checks"))
        };
        notes.extend(because.map(|because| {
            format!("{because}, so the nodes run them: `systemctl status rancher-gen-health` shows unhealthy containers")
        }));
    }
    for (instance, health) in probes(topology, node) {
        let service = &topology[topology[instance].service];
        if runs_in_container(service, dialect) && *health.healthy != 1 {
            notes.push(format!(
                "`healthy: {}` of {} has no effect: one successful check is enough for Docker",
                *health.healthy, service.name
            ));
        }
    }
    notes
}
