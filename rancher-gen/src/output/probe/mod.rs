//! A script for each node that tries connections to the other nodes, and compares them with the topology.

use rancher_topology::Topology;
use rancher_topology::flow::{ConnectionEndpoint, FlowGraph};
use rancher_topology::policy::SecurityPolicy;
use rancher_topology::probe::containers::{ContainerAttempt, MOST_OF_EACH_KIND, container_attempts};
use rancher_topology::probe::{Attempt, Expected, MOST_BLOCKED, MOST_DECLARED, Probes};
use rancher_topology::reach::Reach;
use rancher_topology::topology::NodeId;
use serde::Serialize;

use super::{Context, Output, RenderError, Rendering};
use crate::template::{Raw, TemplateError, Templates};

/// The `probe` output.
#[derive(Debug)]
pub(crate) struct Probe;

#[derive(Serialize)]
struct Script {
    most_declared: usize,
    most_blocked: usize,
    has_engine: bool,
    has_second_ports: bool,
    /// Set if containers have their own networks.
    most_of_service: Option<usize>,
    nodes: Vec<Node>,
}

#[derive(Serialize)]
struct Node {
    name: Raw,
    address: Raw,
    attempts: Vec<Row>,
    from_containers: Vec<ContainerRow>,
}

/// The arguments of the script's function `try_from`.
#[derive(Serialize)]
struct ContainerRow {
    client: String,
    expected: Raw,
    server: String,
    node: String,
    /// An address, or the name of a container.
    target: String,
    port: u16,
}

/// The arguments of the script's function `try`.
#[derive(Serialize)]
struct Row {
    expected: Raw,
    node: Raw,
    address: Raw,
    port: u16,
    /// The server can have this port instead.
    second_port: Option<u16>,
    server: String,
    clients: String,
    ask: String,
    answer: String,
    tunnel: Option<Tunnel>,
}

#[derive(Serialize)]
struct Tunnel {
    container: String,
    port: u16,
}

impl Output for Probe {
    fn name(&self) -> &'static str {
        "probe"
    }

    fn node(&self, cx: &Context<'_>, node: NodeId, out: &mut Rendering) -> Result<(), RenderError> {
        let probes = cx.once(|| Ok(Probes::of(cx.topology, cx.flows, cx.policy)))?;
        let script = script_of(cx.topology, cx.flows, cx.reach.as_ref(), &probes, &[node]);
        let path = format!("nodes/{}/probe.sh", cx.topology[node].name);
        out.template(cx, &path, "probe/probe.sh.j2", &script)
    }
}

/// Renders a script that runs on any of these nodes.
///
/// # Errors
/// When the template is wrong.
pub(crate) fn script(
    topology: &Topology,
    templates: &Templates,
    nodes: &[NodeId],
) -> Result<String, TemplateError> {
    let flows = FlowGraph::of(topology);
    let policy = SecurityPolicy::of(topology, &flows);
    let probes = Probes::of(topology, &flows, &policy);
    let reach = reach_of_containers(topology, &flows, &policy);
    templates.render("probe/probe.sh.j2", &script_of(topology, &flows, reach.as_ref(), &probes, nodes))
}

/// Containers are probed only if a firewall is between them.
pub(super) fn reach_of_containers<'t>(
    topology: &'t Topology,
    flows: &'t FlowGraph,
    policy: &'t SecurityPolicy,
) -> Option<Reach<'t>> {
    topology.has_container_firewall().then(|| Reach::of(topology, flows, policy))
}

fn script_of(
    topology: &Topology,
    flows: &FlowGraph,
    reach: Option<&Reach<'_>>,
    probes: &Probes,
    nodes: &[NodeId],
) -> Script {
    let from_containers = |node: NodeId| {
        let attempts = reach.iter().flat_map(|reach| container_attempts(topology, flows, reach, node));
        attempts.map(|attempt| container_row(topology, &attempt)).collect()
    };
    let node = |id: &NodeId| Node {
        name: Raw::name(&topology[*id].name),
        address: Raw::number(topology[*id].address),
        attempts: probes.attempts(topology, flows, *id).into_iter().map(|one| row(topology, one)).collect(),
        from_containers: from_containers(*id),
    };
    Script {
        has_engine: nodes.iter().any(|node| topology.pool_of(*node).has_docker()),
        has_second_ports: topology.services.iter().any(|service| service.second_port.is_some()),
        most_of_service: topology.has_container_firewall().then_some(2 * MOST_OF_EACH_KIND),
        most_declared: MOST_DECLARED,
        most_blocked: MOST_BLOCKED,
        nodes: nodes.iter().map(node).collect(),
    }
}

fn container_row(topology: &Topology, attempt: &ContainerAttempt) -> ContainerRow {
    let node = attempt.server.node(topology).unwrap_or(topology[attempt.client].node);
    let server = match attempt.server {
        ConnectionEndpoint::Instance(instance) => topology.container_name(instance).to_string(),
        ConnectionEndpoint::Node(_) => format!("port {}", attempt.port),
        other => other.name(topology),
    };
    ContainerRow {
        client: topology.container_name(attempt.client).to_string(),
        expected: Raw::word(if attempt.passes { "passes" } else { "dropped" }),
        node: topology[node].name.to_string(),
        target: attempt.address.map_or_else(|| server.clone(), |address| address.to_string()),
        server,
        port: attempt.port,
    }
}

fn row(topology: &Topology, attempt: Attempt) -> Row {
    let (expected, question) = match attempt.expected {
        Expected::Blocked => ("blocked", None),
        Expected::Answer(Some(question)) if question.is_certain => ("answer", Some(question)),
        Expected::Answer(question) => ("port", question),
    };
    let (ask, answer) = question.map_or_default(|question| (question.ask, question.answer));
    let balancer = attempt.balancer.and_then(|id| topology[id].haproxy.as_ref());
    let instances = topology.containers_on(attempt.node);
    let mut second_ports = instances.filter_map(|instance| topology[topology[instance].service].second_port);
    let second = second_ports.find(|second| second.alternates && second.first.host.contains(attempt.port));
    Row {
        second_port: second.map(|second| second.port),
        expected: Raw::word(expected),
        node: balancer
            .map_or_else(|| Raw::name(&topology[attempt.node].name), |_| Raw::word("'its virtual address'")),
        address: Raw::number(
            attempt
                .public
                .unwrap_or(balancer.map_or(topology[attempt.node].address, |own| own.address).into()),
        ),
        port: attempt.port,
        server: attempt.server,
        clients: attempt.clients.join(", "),
        ask,
        answer,
        tunnel: attempt.tunnel.map(|near| Tunnel { container: near.container, port: near.port }),
    }
}
