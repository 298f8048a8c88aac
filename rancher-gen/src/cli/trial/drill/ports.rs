//! Checks the firewalls: from outside with a scan of all TCP ports, and between the nodes with `probe`.

use std::net::Ipv4Addr;
use std::sync::Arc;

use crate::output::probe;
use crate::template::Templates;
use itertools::Itertools as _;
use rancher_topology::scalar::PortRange;
use rancher_topology::topology::{Endpoint, NodeId};
use serde::Deserialize;

use super::{Check, CheckKind, Context, Finding, progress};
use crate::cli::Failure;
use crate::cli::remote::{Host, Script, on_all};
use crate::cli::simulate::words::listed;
use crate::cli::trial::clients::{STRANGER, outer_address};

/// The output of `probe.sh --format json`.
#[derive(Deserialize)]
struct Probed {
    differences: Vec<ProbedDifference>,
    tried: usize,
}

#[derive(Deserialize)]
struct ProbedDifference {
    server: String,
    node: String,
    address: String,
    port: u16,
    difference: String,
}

pub(super) fn scan(context: &Context<'_>) -> Vec<Check> {
    let Context { topology, trial, .. } = *context;
    let mut targets: Vec<(&str, Ipv4Addr, Endpoint)> = Vec::new();
    for node in topology.node_ids() {
        targets.push((&topology[node].name, outer_address(topology, node), Endpoint::Node(node)));
    }
    for (balancer, proxy) in topology.virtual_balancers() {
        targets.push((&topology[balancer].name, proxy.address, Endpoint::LoadBalancer(balancer)));
    }
    progress("scanning all TCP ports from outside");
    let scans = on_all(&targets, |(_, address, _)| trial.ask_internet(&["scan", &address.to_string()]));
    let mut checks = Vec::new();
    for ((name, _, endpoint), printed) in targets.into_iter().zip(scans) {
        let finding = match printed {
            Ok(printed) => {
                let open: Vec<u16> = printed.lines().filter_map(|line| line.parse().ok()).collect();
                compare(&context.clients.open_ports(STRANGER, endpoint), &open)
            }
            Err(failure) => Finding::differs(&failure.to_string()),
        };
        checks.push(Check { kind: CheckKind::Ports, subject: name.to_owned(), finding });
    }
    checks
}

fn compare(declared: &[PortRange], open: &[u16]) -> Finding {
    let names = |ports: &[u16]| listed(&ports.iter().map(u16::to_string).collect::<Vec<_>>());
    let undeclared: Vec<u16> =
        open.iter().copied().filter(|port| !declared.iter().any(|range| range.contains(*port))).collect();
    if !undeclared.is_empty() {
        return Finding::differs(&format!(
            "a stranger reaches {}, which the file does not open",
            names(&undeclared)
        ));
    }
    let silent = declared.iter().filter(|range| !open.iter().any(|port| range.contains(*port)));
    let silent: Vec<String> = silent.map(ToString::to_string).collect();
    if !silent.is_empty() {
        return Finding::unconfirmed(format!("the file opens {}, where nothing answers", listed(&silent)));
    }
    let ports = if open.is_empty() { "no port".to_owned() } else { format!("only {}", names(open)) };
    Finding::ok(format!("over TCP, a stranger reaches {ports}"))
}

pub(super) fn probe(context: &Context<'_>) -> Result<Vec<Check>, Failure> {
    let topology = context.topology;
    let nodes: Vec<NodeId> = topology.node_ids().collect();
    if nodes.len() < 2 && !topology.has_container_firewall() {
        return Ok(Vec::new());
    }
    progress("trying the connections between the nodes");
    let text = probe::script(topology, &Templates::embedded(), &nodes)?;
    let connection = context.trial.access().open(topology, Arc::new(|_| {}))?;
    Ok(on_all(&nodes, |node| {
        let script = Script { input: text.as_bytes(), ..Script::new("bash -s -- --format json".to_owned()) };
        let output = connection.run(&Host::of(topology, *node), &script);
        let probed =
            output.and_then(|output| serde_json::from_str::<Probed>(&output.stdout).or(Err(output.stderr)));
        let finding = match probed {
            Ok(probed) => probed.finding(topology.has_container_firewall()),
            Err(reason) => Finding::differs(&format!("the probe has not run: {reason}")),
        };
        Check { kind: CheckKind::Connections, subject: topology[*node].name.to_string(), finding }
    }))
}

impl Probed {
    fn finding(&self, has_containers: bool) -> Finding {
        if self.tried == 0 {
            return Finding::ok("the file gives this node no connection to try");
        }
        if self.differences.is_empty() {
            let kind = if has_containers { "of the node and its containers" } else { "to other nodes" };
            return Finding::ok(format!("{} connections {kind} are open or blocked as declared", self.tried));
        }
        let mut sentences =
            self.differences.iter().map(|ProbedDifference { server, node, address, port, difference }| {
                format!("{server} on {node} ({address}:{port}) {difference}")
            });
        Finding::differs(&sentences.join("; "))
    }
}

#[test]
fn only_an_undeclared_port_is_a_difference() {
    let declared = ["22", "8000-8010"].map(|range| range.parse().unwrap());
    for (open, finding) in [
        (&[22, 8003][..], Finding::ok("over TCP, a stranger reaches only 22, 8003")),
        (&[22], Finding::unconfirmed("the file opens 8000-8010, where nothing answers")),
        (&[5432], Finding::differs("a stranger reaches 5432, which the file does not open")),
    ] {
        assert_eq!(compare(&declared, open), finding);
    }
}
