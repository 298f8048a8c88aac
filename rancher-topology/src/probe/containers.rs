//! Test connections from inside each service's own network. `reach` says which of them the firewalls let pass.

use std::net::Ipv4Addr;

use crate::flow::{ConnectionEndpoint, FlowGraph};
use crate::policy::Verdict;
use crate::policy::containers::{ContainerDestination, container_rules};
use crate::reach::Reach;
use crate::scalar::{Ports, Protocol};
use crate::topology::{InstanceId, NodeId, Topology};

/// The most declared connections that a service tries, and the most of the others.
pub const MOST_OF_EACH_KIND: usize = 6;

/// The most undeclared candidates of one sort, so that each sort gets its turn.
const MOST_OF_EACH_SORT: usize = 2;

/// A TCP connection from the network namespace of a container.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ContainerAttempt {
    /// The container that connects.
    pub client: InstanceId,
    /// A container on the same node, a node, or a load balancer with a virtual address.
    pub server: ConnectionEndpoint,
    /// The address. Only Docker knows that of a container.
    pub address: Option<Ipv4Addr>,
    /// The port.
    pub port: u16,
    /// False if a firewall has to drop the packets.
    pub passes: bool,
}

type Candidate = (ConnectionEndpoint, u16);

/// Returns the connections that the containers of a node try. A job has no container to try them from.
#[must_use]
pub fn container_attempts(
    topology: &Topology,
    flows: &FlowGraph,
    reach: &Reach<'_>,
    node: NodeId,
) -> Vec<ContainerAttempt> {
    let mut containers: Vec<InstanceId> = topology.containers_on(node).collect();
    containers.retain(|instance| {
        let service = &topology[topology[*instance].service];
        service.own_network.is_some() && !service.is_job()
    });
    containers.dedup_by_key(|instance| topology[*instance].service);

    let mut attempts = Vec::new();
    for (position, &client) in containers.iter().enumerate() {
        let neighbours = [&containers[position + 1..], &containers[..position]].concat();
        let mut declared = declared(topology, flows, client, &neighbours);
        let mut others = undeclared(topology, node, &neighbours);
        others.retain(|candidate| !declared.contains(candidate));
        declared.truncate(MOST_OF_EACH_KIND);
        others.truncate(MOST_OF_EACH_KIND);
        for (server, port) in declared.into_iter().chain(others) {
            let passes = match Ports::tcp(port).map(|ports| reach.first_hop(client, server, ports)) {
                Some(Verdict::Yes) => true,
                Some(Verdict::No) => false,
                _ => continue,
            };
            let address = match server {
                ConnectionEndpoint::Node(node) => Some(topology[node].address),
                ConnectionEndpoint::LoadBalancer(id) => topology[id].virtual_address(),
                _ => None,
            };
            attempts.push(ContainerAttempt { client, server, address, port, passes });
        }
    }
    attempts
}

/// Leaves out the servers beyond the cluster's nodes.
fn declared(
    topology: &Topology,
    flows: &FlowGraph,
    client: InstanceId,
    neighbours: &[InstanceId],
) -> Vec<Candidate> {
    let node = topology[client].node;
    let mut candidates = Vec::new();
    for rule in container_rules(topology, flows, topology[client].service, node) {
        let server = match &rule.destination {
            ContainerDestination::Containers(subnet) => {
                let has_subnet = |instance: &&InstanceId| {
                    topology
                        .own_network(topology[**instance].service)
                        .is_some_and(|network| network.subnet == *subnet)
                };
                neighbours.iter().find(has_subnet).copied().map(ConnectionEndpoint::Instance)
            }
            ContainerDestination::OwnNode => Some(ConnectionEndpoint::Node(node)),
            ContainerDestination::Networks(networks) => {
                let has = |address: Ipv4Addr| networks.iter().any(|network| network.contains(&address));
                let other_node = nodes_after(topology, node).find(|other| has(topology[*other].address));
                let balancer = topology.virtual_balancers().find(|(_, haproxy)| has(haproxy.address));
                other_node
                    .map(ConnectionEndpoint::Node)
                    .or(balancer.map(|(id, _)| ConnectionEndpoint::LoadBalancer(id)))
            }
            ContainerDestination::Outside | ContainerDestination::Internet => None,
        };
        if let Some(server) = server
            && rule.ports.protocol == Protocol::Tcp
        {
            candidates.push((server, rule.ports.range.first()));
        }
    }
    candidates
}

/// Returns listeners of three sorts: of neighbours, of the own node, and of the next node.
fn undeclared(topology: &Topology, node: NodeId, neighbours: &[InstanceId]) -> Vec<Candidate> {
    let mut candidates = Vec::new();
    for &neighbour in neighbours {
        let mut listen = topology[topology[neighbour].service].listen.iter();
        if let Some(ports) = listen.find(|ports| ports.protocol == Protocol::Tcp) {
            candidates.push((ConnectionEndpoint::Instance(neighbour), ports.range.first()));
        }
    }
    candidates.truncate(MOST_OF_EACH_SORT);
    for target in [node].into_iter().chain(nodes_after(topology, node).take(1)) {
        let ports = [*topology.pool_of(target).ssh_port].into_iter().chain(host_ports(topology, target));
        candidates.extend(ports.take(MOST_OF_EACH_SORT).map(|port| (ConnectionEndpoint::Node(target), port)));
    }
    candidates
}

fn host_ports(topology: &Topology, node: NodeId) -> Vec<u16> {
    let mut ports = Vec::new();
    for instance in topology.instances_on(node) {
        let service = &topology[topology[*instance].service];
        let published = service.publish.iter().filter(|publish| publish.protocol == Protocol::Tcp);
        ports.extend(published.map(|publish| publish.host.first()));
        if !service.is_container() {
            let listen = service.listen.iter().filter(|ports| ports.protocol == Protocol::Tcp);
            ports.extend(listen.map(|ports| ports.range.first()));
        }
    }
    ports
}

fn nodes_after(topology: &Topology, node: NodeId) -> impl Iterator<Item = NodeId> {
    topology.node_ids().skip(node.position() + 1).chain(topology.node_ids().take(node.position()))
}
