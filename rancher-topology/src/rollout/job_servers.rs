//! The TCP ports that have to be open before a job runs.
//!
//! Each server's node reads its own sockets (`templates/node/changes/jobs/servers.sh`).

use std::collections::BTreeSet;

use super::servers_of_job;
use crate::document::Product;
use crate::flow::{FlowEndpoint, FlowGraph};
use crate::product::named_or_recognised;
use crate::scalar::{PortRange, Ports, Protocol, Traffic};
use crate::topology::{ServiceId, ServiceNetwork, Topology};

/// A server that has to accept connections before a job runs.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct AwaitedServer {
    /// The server.
    pub service: ServiceId,
    /// One of these TCP ports needs a listener.
    pub ports: BTreeSet<u16>,
    /// `true` if its clients can share its network namespace, so that a listener on a loopback address is enough.
    pub allows_loopback: bool,
}

/// Returns the servers of a job whose TCP ports are known.
///
/// Their health is not enough: at its first start, the image of a database runs a server that has only a Unix socket.
#[must_use]
pub fn awaited_servers(topology: &Topology, flows: &FlowGraph, job: ServiceId) -> Vec<AwaitedServer> {
    let mut servers = Vec::new();
    for service in servers_of_job(topology, job) {
        let is_database = named_or_recognised(topology, service).is_some_and(Product::has_single_writer);
        // The standby of another program can have no listener.
        if (*topology[service].active_passive && !is_database) || topology.is_of_kubernetes(service) {
            continue;
        }
        let ports = ports_for_job(topology, flows, job, service);
        let namespace = topology.namespace_service(service);
        let allows_loopback = topology[namespace].network == ServiceNetwork::Host
            || namespace == topology.namespace_service(job);
        if !ports.is_empty() {
            servers.push(AwaitedServer { service, ports, allows_loopback });
        }
    }
    servers
}

/// Returns the ports that the job connects to, or else those of `listen`, or else those of the server's image.
fn ports_for_job(topology: &Topology, flows: &FlowGraph, job: ServiceId, server: ServiceId) -> BTreeSet<u16> {
    let to_server =
        flows.from(FlowEndpoint::Service(job)).filter(|flow| flow.server == FlowEndpoint::Service(server));
    let used = tcp_ports(to_server.map(|flow| flow.ports));
    if !used.is_empty() {
        return used;
    }
    if !topology[server].listen.is_empty() {
        return tcp_ports(topology[server].listen.iter().copied());
    }
    let Some(product) = named_or_recognised(topology, server).filter(|product| product.has_single_writer())
    else {
        return BTreeSet::new();
    };
    tcp_ports(product.ports.iter().filter_map(|row| match row.port.value {
        Traffic::Ports(ports) => Some(ports),
        _ => None,
    }))
}

/// A range stands for its first port.
fn tcp_ports(all: impl Iterator<Item = Ports>) -> BTreeSet<u16> {
    all.filter(|ports| ports.protocol == Protocol::Tcp)
        .map(|ports| ports.range)
        .map(PortRange::first)
        .collect()
}
