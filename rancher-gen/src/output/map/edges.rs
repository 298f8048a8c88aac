//! The arrows of the map: declared flows, and what written rules allow from outside besides.

use std::collections::{BTreeMap, BTreeSet};

use ipnet::{IpNet, Ipv4Net};
use rancher_topology::Topology;
use rancher_topology::flow::{FlowEndpoint, FlowId, Reason, Route};
use rancher_topology::policy::RulePeer;
use rancher_topology::scalar::{PortRange, Ports};
use rancher_topology::topology::{Origin, ServiceKind};

use super::rows::Subject;
use super::rules::openings;
use crate::answers::Analysis;

/// All traffic from one row to another.
#[derive(Default, Clone)]
pub(super) struct Traffic {
    pub(super) ports: Vec<Ports>,
    pub(super) flows: Vec<FlowId>,
    /// The ports that a rule allows, and no flow declares.
    pub(super) undeclared: Vec<Ports>,
}

impl Traffic {
    fn has(&self, ports: Ports) -> bool {
        let covers = |own: &Ports| {
            [ports.range.first(), ports.range.last()].iter().all(|port| own.range.contains(*port))
        };
        self.ports.iter().chain(&self.undeclared).any(|own| own.protocol == ports.protocol && covers(own))
    }
}

/// Traffic between the rows at two positions.
pub(super) struct Edge {
    pub(super) from: usize,
    pub(super) to: usize,
    pub(super) traffic: Traffic,
}

/// The traffic before the rows have an order.
#[derive(Default)]
pub(super) struct Links {
    pub(super) between: BTreeMap<(Subject, Subject), Traffic>,
    /// The traffic between the members of one row.
    pub(super) within: BTreeMap<Subject, Traffic>,
    /// Unnamed ranges with the same access share the row of the first one.
    pub(super) ranges: BTreeMap<IpNet, Vec<IpNet>>,
}

pub(super) fn links(analysis: &Analysis<'_>) -> Links {
    let (topology, mut links) = (analysis.topology, Links::default());
    // A health check adds its port only to an arrow that has no other.
    let (checks, others): (Vec<FlowId>, Vec<FlowId>) =
        analysis.flows.flow_ids().partition(|id| analysis.flows[*id].reason == Reason::HealthCheck);
    for id in others.into_iter().chain(checks) {
        let flow = &analysis.flows[id];
        let (to, ports) = match flow.route {
            // The load balancer's own arrows lead on to the server.
            Route::Balanced { balancer, listen, .. } => {
                let range = PortRange::single(listen).unwrap_or(flow.ports.range);
                (Subject::Balancer(balancer), Ports { range, ..flow.ports })
            }
            _ => (Subject::of(topology, flow.server, Subject::ToInternet), flow.ports),
        };
        for from in client_rows(topology, flow.client) {
            let traffic = if from == to {
                links.within.entry(from).or_default()
            } else {
                links.between.entry((from, to)).or_default()
            };
            if flow.has_known_ports(topology)
                && (flow.reason != Reason::HealthCheck || traffic.ports.is_empty())
            {
                traffic.ports.push(ports);
            }
            traffic.flows.push(id);
        }
    }
    links.add_rules(analysis);
    links
}

/// Returns the rows at which the arrows of a client start.
fn client_rows(topology: &Topology, client: FlowEndpoint) -> BTreeSet<Subject> {
    match client {
        // The job runs on the node. An arrow from its service would claim that the container can reach the storage.
        FlowEndpoint::Service(job) if topology.is_backup_job(job) => {
            topology[job].placement.iter().map(|node| Subject::Pool(topology[*node].pool)).collect()
        }
        _ => [Subject::of(topology, client, Subject::FromInternet)].into(),
    }
}

impl Links {
    /// Adds the clients outside the network that only a written rule mentions, such as administrators.
    fn add_rules(&mut self, analysis: &Analysis<'_>) {
        let topology = analysis.topology;
        let named: BTreeMap<IpNet, Subject> = topology
            .external_ids()
            .flat_map(|id| topology[id].addresses.iter().map(move |range| (*range, Subject::External(id))))
            .collect();
        let mut access: BTreeMap<Subject, BTreeMap<Subject, BTreeSet<Ports>>> = BTreeMap::new();
        for server in servers(topology) {
            for opening in
                openings(analysis, server).into_iter().filter(|own| own.rule.origin == Origin::Stated)
            {
                let RulePeer::Network(range) = opening.rule.peer else { continue };
                let client = match named.get(&range) {
                    Some(endpoint) => *endpoint,
                    None if range == IpNet::V4(Ipv4Net::default()) => Subject::FromInternet,
                    None if topology.network.contains(range) => continue,
                    None => Subject::Range(range),
                };
                access.entry(client).or_default().entry(server).or_default().extend(opening.ports);
            }
        }
        let mut first_ranges = BTreeMap::new();
        // The internet comes first. `::/0` gets a row only for what IPv6 allows besides.
        for (mut client, mut servers) in access {
            let known = if matches!(client, Subject::Range(range) if range.prefix_len() == 0) {
                Subject::FromInternet
            } else {
                client
            };
            servers.retain(|server, ports| {
                ports.retain(|ports| {
                    !self.between.get(&(known, *server)).is_some_and(|traffic| traffic.has(*ports))
                });
                !ports.is_empty()
            });
            if let Subject::Range(range) = client {
                let first = *first_ranges.entry(servers.clone()).or_insert(range);
                self.ranges.entry(first).or_default().push(range);
                client = Subject::Range(first);
            }
            for (server, ports) in servers {
                self.between.entry((client, server)).or_default().undeclared = ports.into_iter().collect();
            }
        }
    }

    /// Returns the arrows, sorted by the positions of their rows.
    pub(super) fn edges(self, positions: &BTreeMap<Subject, usize>) -> Vec<Edge> {
        let edge = |((from, to), traffic)| {
            Some(Edge { from: *positions.get(&from)?, to: *positions.get(&to)?, traffic })
        };
        let mut all: Vec<Edge> = self.between.into_iter().filter_map(edge).collect();
        all.sort_by_key(|edge| (edge.from, edge.to));
        all
    }
}

/// Returns the rows of the cluster itself. The jobs that `backup` derives are only a mark on the row of their service.
pub(super) fn servers(topology: &Topology) -> impl Iterator<Item = Subject> {
    let services = topology
        .service_ids()
        .filter(|id| topology[*id].kind == ServiceKind::Declared && !topology.is_backup_job(*id));
    (topology.load_balancer_ids().map(Subject::Balancer))
        .chain(services.map(Subject::Service))
        .chain(topology.mesh_ids().map(Subject::Mesh))
        .chain(topology.database_ids().map(Subject::Database))
        .chain(topology.pool_ids().map(Subject::Pool))
}

impl Subject {
    /// Returns the row of an endpoint. The internet has two rows, so the caller chooses one.
    pub(super) fn of(topology: &Topology, endpoint: FlowEndpoint, internet: Self) -> Self {
        match endpoint {
            FlowEndpoint::Internet => internet,
            FlowEndpoint::External(id) if topology[id].is_internet() => internet,
            FlowEndpoint::External(id) => Self::External(id),
            FlowEndpoint::LoadBalancer(id) => Self::Balancer(id),
            FlowEndpoint::Pool(id) => Self::Pool(id),
            FlowEndpoint::Database(id) => Self::Database(id),
            FlowEndpoint::Service(id) => match topology[id].kind {
                ServiceKind::Declared => {
                    let backup = topology.all_backups().iter().find(|backup| backup.jobs.contains(&id));
                    Self::Service(backup.map_or(id, |backup| backup.service))
                }
                ServiceKind::Tunnel { mesh, .. } => Self::Mesh(mesh),
                ServiceKind::Balancer => {
                    let balancer = topology.haproxies().find(|(_, own)| own.services.contains(&id));
                    balancer.map_or(Self::Service(id), |(id, _)| Self::Balancer(id))
                }
            },
        }
    }
}
