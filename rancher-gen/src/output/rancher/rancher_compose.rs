//! Renders the services that the server starts as `docker-compose.yml` (format 1) and `rancher-compose.yml`.
//!
//! Source: the management stack in rancher/server v1.0.2 to v1.1.4 (`server/artifacts/compose/docker-compose.yml`).
//! Services that the stack links to but does not start appear as label selectors.

use std::collections::BTreeSet;

use itertools::Itertools as _;
use rancher_topology::document::Naming;
use rancher_topology::topology::{
    EnvironmentValue, Probe, Rancher1, Service, ServiceId, StartedBy, StarterId, Topology, TrafficTarget,
};
use serde::Serialize;

use crate::output::compose::{Additions, Dialect, Logging, file_volumes, option_lines};
use crate::output::{Context, RenderError, Rendering};
use crate::quote::{Format, Unquotable};
use crate::template::{Piece, Raw};

/// The image of a service that only selects existing containers.
const SELECTOR: &str = "rancher/none";
/// The image that marks a load balancer for rancher-compose. Its containers run [`AGENT_INSTANCE`].
const BALANCER: &str = "rancher/load-balancer-service";
/// The image of the containers that the server configures remotely.
const AGENT_INSTANCE: &str = "rancher/agent-instance";
/// The URL paths that the websocket proxy serves.
const PROXIED: &str = "/r,/v1/connectbackend,/v1/logs,/v1/stats,/v1/exec,/v1/console,/v1/dockersocket,/v1/hoststats,/v1/containerstats";

#[derive(Serialize)]
struct Stack {
    starter: String,
    because: String,
    services: Vec<Row>,
}

#[derive(Serialize, Default)]
struct Row {
    key: String,
    image: String,
    command: Vec<String>,
    ports: Vec<String>,
    links: Vec<String>,
    environment: Vec<(Raw, Raw)>,
    volumes: Vec<String>,
    labels: Vec<(Raw, String)>,
    logging: Option<Logging>,
    options: Vec<Raw>,
    privileged: bool,
    scale: Option<usize>,
    default_cert: bool,
    health: Option<Health>,
}

#[derive(Serialize)]
struct Health {
    port: u16,
    request: String,
    interval: u64,
    timeout: u64,
    unhealthy: u16,
    healthy: u16,
}

pub(super) fn render(cx: &Context<'_>, rancher: &Rancher1, out: &mut Rendering) -> Result<(), RenderError> {
    let topology = cx.topology;
    for starter in topology.starter_ids().filter(|id| !topology[*id].replaceable) {
        let services = rows(topology, rancher, starter, out)?;
        if services.is_empty() {
            continue;
        }
        let view = Stack {
            starter: topology[starter].name.to_string(),
            because: topology[starter].because.to_string(),
            services,
        };
        let folder = format!("rancher/{}", topology[starter].name);
        for file in ["docker-compose.yml", "rancher-compose.yml"] {
            out.template(cx, &format!("{folder}/{file}"), &format!("rancher/{file}.j2"), &view)?;
        }
    }
    Ok(())
}

fn rows(
    topology: &Topology,
    rancher: &Rancher1,
    starter: StarterId,
    out: &mut Rendering,
) -> Result<Vec<Row>, Unquotable> {
    // The server creates the overlay's network agents in every environment, outside any stack.
    let carriers: BTreeSet<ServiceId> =
        topology.overlays.iter().flat_map(|overlay| &overlay.carried_by).copied().collect();
    let started: Vec<ServiceId> = topology
        .service_ids()
        .filter(|id| topology[*id].started_by == StartedBy::Starter(starter) && !carriers.contains(id))
        .collect();
    let mut own = Vec::new();
    for id in &started {
        let service = &topology[*id];
        let is_balancer =
            service.image().and_then(|image| image.split([':', '@']).next()) == Some(AGENT_INSTANCE);
        let mut row =
            if is_balancer { balancer(topology, rancher, service)? } else { container(topology, *id, out)? };
        if started.iter().any(|other| other != id && topology[*other].role == service.role) {
            row.key = service.name.to_string();
        }
        own.push(row);
    }
    let names: BTreeSet<&str> = started.iter().map(|id| topology[*id].role.as_str()).collect();
    let mut rows = selectors(topology, &names, &own)?;
    rows.append(&mut own);
    Ok(rows)
}

/// Returns a selector for each role that the stack links to, directly or indirectly, but does not start.
fn selectors(topology: &Topology, started: &BTreeSet<&str>, own: &[Row]) -> Result<Vec<Row>, Unquotable> {
    let mut wanted: Vec<String> = own.iter().flat_map(|row| row.links.clone()).collect();
    let mut rows: Vec<Row> = Vec::new();
    let mut next = 0;
    while let Some(role) = wanted.get(next).cloned() {
        next += 1;
        if started.contains(role.as_str()) || rows.iter().any(|row| row.key == role) {
            continue;
        }
        let members: Vec<&Service> =
            topology.services.iter().filter(|service| service.role.as_str() == role).collect();
        let row = selector(topology, &role, &members)?;
        wanted.extend(row.links.iter().cloned());
        rows.push(row);
    }
    Ok(rows)
}

fn selector(topology: &Topology, role: &str, members: &[&Service]) -> Result<Row, Unquotable> {
    let mut links: Vec<String> = Vec::new();
    for service in members {
        links.extend(self::links(topology, service));
    }
    // A tunnel carries traffic from and to its service, so they link to each other.
    for mesh in &topology.meshes {
        let Some(tunnel) = mesh.services.first().map(|id| topology[*id].role.to_string()) else { continue };
        let carried = topology[mesh.carries].role.to_string();
        if tunnel == role {
            links.push(carried);
        } else if carried == role {
            links.push(tunnel);
        }
    }
    links.retain(|link| link != role);
    let mut seen = BTreeSet::new();
    links.retain(|link| seen.insert(link.clone()));
    Ok(Row {
        key: role.to_owned(),
        image: SELECTOR.to_owned(),
        labels: Raw::labels(vec![("io.rancher.service.selector.container".to_owned(), selection(members))])?,
        links,
        health: members.iter().find_map(|service| health(service)),
        ..Row::default()
    })
}

/// Returns a selector for the services' containers, using the labels that the cluster manager sets.
fn selection(members: &[&Service]) -> String {
    let values = |key: &str| -> BTreeSet<&str> {
        let labels = members.iter().flat_map(|service| &service.labels);
        labels.filter(|(label, _)| label.as_str() == key).map(|(_, value)| value.as_str()).collect()
    };
    let names: Vec<&str> = values("io.rancher.ha.service.name").into_iter().collect();
    match names[..] {
        [] => "io.rancher.ha.service.tunnel".to_owned(),
        [one] => format!("io.rancher.ha.service.name={one}"),
        _ => format!("io.rancher.ha.service.name in ({})", names.join(", ")),
    }
}

/// Builds a Rancher load balancer. Its labels define how ports are routed to services.
fn balancer(topology: &Topology, rancher: &Rancher1, service: &Service) -> Result<Row, Unquotable> {
    let ports = rancher.ports(topology);
    let published: Vec<u16> = service.publish.iter().flat_map(|publish| publish.host.iter()).collect();
    let own = |names: &[&str]| -> Vec<String> {
        let named = ports.iter().filter(|(name, port)| names.contains(name) && published.contains(port));
        named.map(|(_, port)| port.to_string()).collect()
    };
    let encrypted = own(&["CATTLE_HA_PORT_HTTPS", "CATTLE_HA_PORT_PP_HTTPS"]);
    let proxied = own(&["CATTLE_HA_PORT_PP_HTTP", "CATTLE_HA_PORT_PP_HTTPS"]);
    let as_tcp = own(&["CATTLE_HA_PORT_SWARM"]);
    let main = service.traffic_to.iter().find(|traffic| traffic.ports.is_some());
    let target = main.and_then(|traffic| traffic.ports).map_or(80, |ports| ports.range.first());
    let port = |port: &u16| {
        let tcp = if as_tcp.contains(&port.to_string()) { "/tcp" } else { "" };
        format!("{port}:{target}{tcp}")
    };
    let links = links(topology, service);
    let mut labels = vec![("io.rancher.scheduler.global".to_owned(), "true".to_owned())];
    let mut label = |name: &str, value: String| {
        if !value.is_empty() {
            labels.push((format!("io.rancher.loadbalancer.{name}"), value));
        }
    };
    label("ssl.ports", encrypted.join(","));
    label("proxy-protocol.ports", proxied.join(","));
    if as_tcp.is_empty() && links.len() > 1 {
        for link in &links {
            let all = published.iter().map(|port| format!("{port}={target}")).join(",");
            let is_main = main.is_some_and(|traffic| traffic.word.as_str() == link);
            label(&format!("target.{link}"), if is_main { all } else { PROXIED.to_owned() });
        }
    }
    Ok(Row {
        key: service.role.to_string(),
        image: BALANCER.to_owned(),
        ports: published.iter().map(port).collect(),
        links,
        labels: Raw::labels(labels)?,
        default_cert: !encrypted.is_empty(),
        ..Row::default()
    })
}

fn container(topology: &Topology, id: ServiceId, out: &mut Rendering) -> Result<Row, Unquotable> {
    let service = &topology[id];
    let first = topology.instances_of(id).next();
    let files: Vec<String> = first.into_iter().flat_map(|first| file_volumes(topology, first)).collect();
    if service.naming == Naming::Numbered && !files.is_empty() {
        out.note(format!(
            "the configuration files of {} have a different path on each node; rancher-compose's file uses the \
             first node's path",
            service.name
        ));
    }
    let mut texts = service
        .command
        .iter()
        .chain(service.option_texts())
        .chain(service.labels.iter().map(|(_, value)| value));
    if texts.any(|text| differs_by_node(topology, service, text)) {
        out.note(format!(
            "the command, host name or labels of {} differ by node; rancher-compose's file has those of the first node",
            service.name
        ));
    }
    let labels = first.into_iter().flat_map(|first| topology.labels_of(first));
    let mut labels: Vec<(String, String)> = labels.map(|(key, value)| (key.to_string(), value)).collect();
    if service.scale.is_none() {
        labels.push(("io.rancher.scheduler.global".to_owned(), "true".to_owned()));
    }
    Ok(Row {
        key: service.role.to_string(),
        image: service.image().map_or_default(str::to_owned),
        command: first.map_or_default(|first| topology.command_of(first)),
        ports: service.publish.iter().map(ToString::to_string).collect(),
        links: links(topology, service),
        environment: environment(topology, service, out)?,
        volumes: service.volumes.iter().cloned().chain(files).collect(),
        labels: Raw::labels(labels)?,
        logging: Logging::of(&service.logging)?,
        options: first
            .map(|first| option_lines(topology, first, Dialect::Format2_0, &Additions::default()))
            .transpose()?
            .unwrap_or_default(),
        privileged: service.privileged,
        scale: service.scale.map(|_| service.placement.len()),
        default_cert: false,
        health: health(service),
    })
}

/// Returns whether the references in a text have different values on the nodes of a service.
fn differs_by_node(topology: &Topology, service: &Service, text: &str) -> bool {
    let mut values = service.placement.iter().map(|node| topology.text_on(*node, text));
    values.next().is_some_and(|first| values.any(|other| other != first))
}

fn environment(
    topology: &Topology,
    service: &Service,
    out: &mut Rendering,
) -> Result<Vec<(Raw, Raw)>, Unquotable> {
    let Some(node) = service.placement.first() else { return Ok(Vec::new()) };
    let mut variables = Vec::new();
    for (name, value) in &service.environment {
        let differs = match value {
            EnvironmentValue::Literal(text) => differs_by_node(topology, service, text),
            _ => matches!(value, EnvironmentValue::NodeIndex | EnvironmentValue::NodeAddress),
        };
        let text = match value {
            _ if differs => {
                out.note(format!(
                    "{name} of {} differs by node and is left out of rancher-compose's file",
                    service.name
                ));
                continue;
            }
            EnvironmentValue::Secret(secret) => {
                let reference = [Piece::Word("\"${"), Piece::Name(secret), Piece::Word("}\"")];
                Raw::quoted(Format::Compose, &reference)?
            }
            _ => {
                let text = topology.environment_on(*node, value).unwrap_or_default();
                Raw::quoted(Format::Compose, &[Piece::Value(&text)])?
            }
        };
        variables.push((Raw::variable(name)?, text));
    }
    Ok(variables)
}

/// Returns the distinct roles that a service connects to, except its own role.
fn links(topology: &Topology, service: &Service) -> Vec<String> {
    let mut links: Vec<String> = Vec::new();
    for traffic in &service.traffic_to {
        let TrafficTarget::Services(ids) = &traffic.to else { continue };
        for role in ids.iter().map(|id| &topology[*id].role) {
            if *role != service.role && !links.iter().any(|link| link == role.as_str()) {
                links.push(role.to_string());
            }
        }
    }
    links
}

fn health(service: &Service) -> Option<Health> {
    let health = service.health.as_ref()?;
    let (port, request) = match &health.probe {
        Probe::Tcp { port } => (*port, String::new()),
        Probe::Http { port, path, .. } => (*port, format!("GET {path} HTTP/1.0")),
        // The resolver rejects commands for these services.
        Probe::Command { .. } => return None,
    };
    Some(Health {
        port,
        request,
        interval: health.interval.milliseconds,
        timeout: health.timeout.milliseconds,
        unhealthy: *health.unhealthy,
        healthy: *health.healthy,
    })
}
