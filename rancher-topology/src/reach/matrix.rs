//! Reachability between all endpoints of a topology, with equivalent endpoints grouped into classes.
//!
//! The endpoints are nodes, load balancers, databases and address ranges. Containers are not listed, because their
//! traffic leaves a node with the node's address.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr};

use hashbrown::HashMap;
use indexmap::IndexSet;
use ipnet::IpNet;

use super::Reach;
use super::answer::ReachEndpoint;
use crate::flow::{ConnectionEndpoint, PortOwner};
use crate::policy::{Endpoints, HostTraffic, Member, Passing, Services, Verdict};
use crate::scalar::{Intervals, Ports};
use crate::topology::{MeshId, NodeId, ServiceId, Topology};

/// The maximum number of class pairs to evaluate.
const MOST_PAIRS: usize = 2_000_000;

/// The allowed traffic between all classes of endpoints.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Matrix {
    classes: Vec<Class>,
    /// The distinct values of the cells. In the first one, all traffic is blocked.
    values: Vec<Passing>,
    /// Positions in `values`, by source and destination class. The row of an address range ends after the machines.
    cells: Vec<Vec<usize>>,
}

/// Endpoints with the same inbound access, outbound access and listeners. Never empty.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Class {
    /// Nodes, one load balancer, one database, or addresses.
    pub members: Vec<ReachEndpoint>,
    /// The sorted listeners, or `None` if unknown.
    pub listening: Option<Vec<Listening>>,
}

/// A listener and its ports.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub struct Listening {
    /// The ports.
    pub ports: Ports,
    /// The listener.
    pub by: Owner,
}

/// The owner of a listening port.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Owner {
    /// A service in the host network or behind a published port.
    Service(ServiceId),
    /// The entry port of a tunnel mesh.
    Tunnel(MeshId),
    /// The node, the load balancer or the database itself.
    Itself,
}

/// Allowed traffic from one class to another, on ports that have the same listeners.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Opening {
    /// The index of the source class.
    pub from: usize,
    /// The index of the destination class. If it equals `from`, the traffic is between different members.
    pub to: usize,
    /// The ports and protocols.
    pub services: Services,
    /// [`Verdict::Yes`] or [`Verdict::Possible`].
    pub verdict: Verdict,
    /// The listeners, possibly none. `None` if they are unknown or the protocol has no ports.
    pub listening: Option<Vec<Owner>>,
}

impl Owner {
    /// The name of the service or the mesh, or "itself".
    #[must_use]
    pub fn name(self, topology: &Topology) -> &str {
        match self {
            Self::Service(id) => &topology[id].name,
            Self::Tunnel(id) => &topology[id].name,
            Self::Itself => "itself",
        }
    }
}

impl Matrix {
    /// The classes: nodes, load balancers, databases, public addresses, others.
    #[must_use]
    pub fn classes(&self) -> &[Class] {
        &self.classes
    }

    /// Returns the allowed traffic between two classes, or between different members of one class.
    #[must_use]
    pub fn passing(&self, from: usize, to: usize) -> Passing {
        self.values[self.cell(from, to)].clone()
    }

    /// Returns the position of a pair's traffic in [`Self::values`].
    pub(crate) fn cell(&self, from: usize, to: usize) -> usize {
        self.cells.get(from).and_then(|row| row.get(to)).copied().unwrap_or(0)
    }

    /// Returns the distinct values of the cells. In the first one, all traffic is blocked.
    pub(crate) fn values(&self) -> &[Passing] {
        &self.values
    }

    /// Returns all allowed traffic, sorted by destination, source and ports.
    #[must_use]
    pub fn openings(&self) -> Vec<Opening> {
        let mut all = Vec::new();
        let cells = self.cells.iter().enumerate().flat_map(|(from, row)| {
            row.iter().enumerate().filter(|(_, cell)| **cell != 0).map(move |(to, cell)| (from, to, *cell))
        });
        for (from, to, cell) in cells {
            let passing = &self.values[cell];
            for (services, verdict) in
                [(&passing.certain, Verdict::Yes), (&passing.possible, Verdict::Possible)]
            {
                let parts = self.classes[to].parts(services).into_iter();
                all.extend(parts.map(|(services, listening)| Opening {
                    from,
                    to,
                    services,
                    verdict,
                    listening,
                }));
            }
        }
        all.sort_by(|a, b| (a.to, a.from, &a.services).cmp(&(b.to, b.from, &b.services)));
        all
    }
}

impl Class {
    /// Returns the listeners on any of `services`, or `None` if they are unknown.
    #[must_use]
    pub fn listens(&self, services: &Services) -> Option<Vec<Owner>> {
        let own = self.listening.as_ref()?.iter();
        let own = own.filter(|own| services.meets(&own.ports.into()));
        let mut owners: Vec<Owner> = own.map(|own| own.by).collect();
        owners.sort_unstable();
        owners.dedup();
        Some(owners)
    }

    /// Splits `services` by listener. The listeners of each part are as in [`Opening::listening`].
    #[must_use]
    pub fn parts(&self, services: &Services) -> Vec<(Services, Option<Vec<Owner>>)> {
        let Some(listening) = &self.listening else {
            return if services.is_empty() { Vec::new() } else { vec![(services.clone(), None)] };
        };
        let ports = services.intersection(&Services::every_port());
        let all: Vec<Services> = listening.iter().map(|own| own.ports.into()).collect();
        let listened = Services::union_of(listening.iter().map(|own| own.ports));
        let mut by: BTreeMap<Vec<Owner>, Services> = BTreeMap::new();
        for piece in Services::cut_at_bounds_of(all.iter().chain([&ports])) {
            if piece.is_subset(&ports) && piece.is_subset(&listened) {
                let known = by.entry(self.listens(&piece).unwrap_or_default()).or_default();
                *known = known.union(&piece);
            }
        }
        let mut parts: Vec<_> = by.into_iter().map(|(owners, services)| (services, Some(owners))).collect();
        parts.push((ports.difference(&listened), Some(Vec::new())));
        parts.push((services.difference(&ports), None));
        parts.retain(|(services, _)| !services.is_empty());
        parts
    }
}

impl Reach<'_> {
    /// Computes the allowed traffic between all endpoints. Returns `None` above two million pairs of classes.
    #[must_use]
    pub fn matrix(&self) -> Option<Matrix> {
        let topology = self.topology;
        let addresses: Vec<Ipv4Addr> = topology.nodes.iter().map(|node| node.address).collect();
        let traffic = self.gates.host_traffic(&addresses, MOST_PAIRS)?;
        let machines = self.alike_nodes(&traffic).into_iter().chain(
            topology
                .load_balancer_ids()
                .map(ConnectionEndpoint::LoadBalancer)
                .chain(topology.database_ids().map(ConnectionEndpoint::Database))
                .map(|end| vec![ReachEndpoint::End(end)]),
        );
        let mut classes: Vec<Class> =
            machines.map(|members| Class { listening: self.listening(&members[0]), members }).collect();
        let machines = classes.len();
        let addresses = self.alike_addresses()?;
        classes.extend(addresses.into_iter().map(|one| Class { members: vec![one], listening: None }));
        if classes.len().saturating_mul(machines) > MOST_PAIRS {
            return None;
        }
        let (values, cells) = self.cells(&classes, machines, &traffic);
        Some(merged(topology, Matrix { classes, values, cells }))
    }

    /// Returns the fields `values` and `cells` of a matrix.
    ///
    /// The traffic between two nodes follows from the client's outbound and the server's inbound rules for each other.
    /// Few such combinations exist, and each is evaluated once.
    fn cells(
        &self,
        classes: &[Class],
        machines: usize,
        traffic: &HostTraffic<'_>,
    ) -> (Vec<Passing>, Vec<Vec<usize>>) {
        let topology = self.topology;
        let forwarding: BTreeSet<NodeId> =
            topology.haproxies().flat_map(|(_, own)| own.nodes.iter().copied()).collect();
        // The nodes of a load balancer ignore their outbound rules for its targets.
        let nodes = classes
            .iter()
            .map(|class| self.node(&class.members[0]).filter(|node| !forwarding.contains(node)));
        let places: Vec<_> = nodes
            .map(|node| {
                let groups = self.policy.groups_of(Member::Pool(topology[node?].pool));
                Some((traffic.row(traffic.class(node?.position())), traffic.column(groups)))
            })
            .collect();
        let (mut values, mut known) = (IndexSet::from([Passing::default()]), HashMap::new());
        let mut cell = |from: usize, to: usize| {
            let Some(server) = classes[to].members.get(usize::from(from == to)) else { return 0 };
            let mut evaluate = || values.insert_full(self.passing(&classes[from].members[0], server)).0;
            match (places[from], places[to]) {
                (Some((for_client, client)), Some((for_server, server))) => {
                    *known.entry((for_server[client][0], for_client[server][1])).or_insert_with(evaluate)
                }
                _ => evaluate(),
            }
        };
        // No security group applies between two address ranges.
        let width = |from: usize| if from < machines { classes.len() } else { machines };
        let cells =
            (0..classes.len()).map(|from| (0..width(from)).map(|to| cell(from, to)).collect()).collect();
        (values.into_iter().collect(), cells)
    }

    /// Groups the nodes into classes.
    fn alike_nodes(&self, traffic: &HostTraffic<'_>) -> Vec<Vec<ReachEndpoint>> {
        let mut alike: BTreeMap<_, Vec<ReachEndpoint>> = BTreeMap::new();
        for node in self.topology.node_ids() {
            alike
                .entry((traffic.class(node.position()), self.likeness(node, &[], None)))
                .or_default()
                .push(ReachEndpoint::End(ConnectionEndpoint::Node(node)));
        }
        let mut alike: Vec<Vec<ReachEndpoint>> = alike.into_values().collect();
        alike.sort();
        alike
    }

    fn listening(&self, machine: &ReachEndpoint) -> Option<Vec<Listening>> {
        let own = |ports| Listening { ports, by: Owner::Itself };
        let mut all: Vec<Listening> = match machine {
            ReachEndpoint::End(ConnectionEndpoint::Node(node)) => self.listening_on(*node),
            ReachEndpoint::End(ConnectionEndpoint::LoadBalancer(_) | ConnectionEndpoint::Database(_)) => {
                self.sockets(machine, machine).into_iter().map(own).collect()
            }
            _ => return None,
        };
        all.sort_unstable();
        all.dedup();
        Some(all)
    }

    fn listening_on(&self, node: NodeId) -> Vec<Listening> {
        let answers = super::every_port().flat_map(|ports| self.answers(node, ports));
        let owner = |by| match by {
            PortOwner::Host(service) | PortOwner::Published { service, .. } => Owner::Service(service),
            PortOwner::Tunnel(mesh) => Owner::Tunnel(mesh),
            PortOwner::Node => Owner::Itself,
        };
        answers.map(|answer| Listening { ports: answer.ports, by: owner(answer.by) }).collect()
    }

    /// Groups the IPv4 addresses that belong to no node into classes.
    fn alike_addresses(&self) -> Option<Vec<ReachEndpoint>> {
        let topology = self.topology;
        let subnets = topology.stated_subnets().iter().map(|own| IpNet::V4(own.cidr));
        let routed = topology.pools.iter().flat_map(|pool| pool.routed.iter().copied().map(IpNet::V4));
        let named = topology.externals.iter().flat_map(|own| &own.addresses).copied();
        let cuts: Vec<IpNet> =
            self.gates.networks().into_iter().chain(subnets).chain(routed).chain(named).collect();
        let balancers = topology.virtual_balancers().map(|(_, own)| own.address);
        let nodes = Endpoints::hosts(topology.nodes.iter().map(|node| node.address).chain(balancers));
        let [public, elsewhere] = [self.gates.internet(), self.gates.elsewhere()];
        let (mut parts, mut samples) = (Vec::new(), Vec::new());
        for addresses in cut(&cuts) {
            let others = addresses.difference(&nodes);
            for (kind, all) in [&public, self.gates.known(), &elsewhere].into_iter().enumerate() {
                let part = others.intersection(all);
                if let Some(IpAddr::V4(sample)) = part.as_networks().first().map(IpNet::addr) {
                    samples.push(sample);
                    parts.push((u8::try_from(kind).unwrap_or(0), part));
                }
            }
        }
        let traffic = self.gates.host_traffic(&samples, MOST_PAIRS)?;
        let mut alike: BTreeMap<(u8, _), Vec<Endpoints>> = BTreeMap::new();
        let of_externals: Vec<Endpoints> = topology.externals.iter().map(Endpoints::from).collect();
        for (position, (kind, part)) in parts.into_iter().enumerate() {
            let externals: Vec<bool> =
                of_externals.iter().map(|addresses| part.is_subset(addresses)).collect();
            alike.entry((kind, (traffic.class(position), externals))).or_default().push(part);
        }
        let endpoint = |((kind, _), parts): ((u8, _), Vec<Endpoints>)| {
            let all = Endpoints::union_of(parts);
            if kind == 0 { ReachEndpoint::Internet(all) } else { ReachEndpoint::Addresses(all) }
        };
        let mut all: Vec<ReachEndpoint> = alike.into_iter().map(endpoint).collect();
        all.sort();
        Some(all)
    }
}

/// Partitions the IPv4 address space by membership in `networks`.
fn cut(networks: &[IpNet]) -> Vec<Endpoints> {
    let mut bounds: BTreeMap<u128, (Vec<usize>, Vec<usize>)> = BTreeMap::from([(0, Default::default())]);
    let ends: Vec<(u128, u128)> = networks
        .iter()
        .filter_map(|net| match net {
            IpNet::V4(net) => Some((u32::from(net.network()).into(), u32::from(net.broadcast()).into())),
            IpNet::V6(_) => None,
        })
        .collect();
    for (at, (first, last)) in ends.iter().enumerate() {
        bounds.entry(*first).or_default().0.push(at);
        bounds.entry(last + 1).or_default().1.push(at);
    }
    let mut inside: BTreeSet<usize> = BTreeSet::new();
    let mut alike: BTreeMap<BTreeSet<usize>, Vec<(u128, u128)>> = BTreeMap::new();
    let starts: Vec<u128> = bounds.keys().copied().chain([1 << 32]).collect();
    for (at, (begin, end)) in bounds.values().enumerate() {
        inside.retain(|net| !end.contains(net));
        inside.extend(begin);
        if starts[at] < 1 << 32 {
            alike.entry(inside.clone()).or_default().push((starts[at], starts[at + 1] - 1));
        }
    }
    alike.into_values().map(|ranges| Endpoints::v4(&Intervals::of(ranges))).collect()
}

/// Merges classes with the same traffic and listeners.
fn merged(topology: &Topology, matrix: Matrix) -> Matrix {
    let classes = &matrix.classes;
    let machines = classes.iter().filter(|class| class.listening.is_some()).count();
    let cell = |from: usize, to: usize| matrix.cell(from, to);
    let kind = |class: &Class| match &class.members[0] {
        ReachEndpoint::End(ConnectionEndpoint::Node(_)) => 0,
        ReachEndpoint::Internet(_) => 1,
        ReachEndpoint::Addresses(_) => 2,
        ReachEndpoint::End(_) => 3,
    };
    let alike = |one: usize, other: usize| {
        let first = &classes[one];
        let between = cell(one, other);
        let inside = |at: usize| classes[at].members.len() == 1 || cell(at, at) == between;
        // The matrix has no cells between two address ranges.
        let others = 0..if kind(first) == 0 { classes.len() } else { machines };
        let mut others = others.filter(|at| *at != one && *at != other);
        kind(first) != 3
            && between == cell(other, one)
            && (kind(first) != 0 || inside(one) && inside(other))
            && others.all(|at| cell(one, at) == cell(other, at) && cell(at, one) == cell(at, other))
    };
    let mut merged: Vec<Vec<usize>> = Vec::new();
    let mut candidates: BTreeMap<_, Vec<usize>> = BTreeMap::new();
    for (at, class) in classes.iter().enumerate() {
        let similar = candidates.entry((kind(class), class.members[0].externals(topology), &class.listening));
        let similar = similar.or_default();
        if let Some(known) = similar.iter().find(|known| alike(merged[**known][0], at)) {
            merged[*known].push(at);
        } else {
            similar.push(merged.len());
            merged.push(vec![at]);
        }
    }
    // A class of one member has no traffic with itself, so its second class decides.
    let joined = |from: &[usize], to: &[usize]| match cell(from[0], to[0]) {
        0 if from[0] == to[0] && to.len() > 1 => cell(from[0], to[1]),
        own => own,
    };
    let row = |from: &Vec<usize>| {
        let servers = merged.iter().take_while(|to| from[0] < machines || to[0] < machines);
        servers.map(|to| joined(from, to)).collect()
    };
    let one = |class: &Vec<usize>| {
        let members = class.iter().flat_map(|old| classes[*old].members.iter().cloned());
        Class {
            members: super::classes::as_one(members.collect()),
            listening: classes[class[0]].listening.clone(),
        }
    };
    Matrix { classes: merged.iter().map(one).collect(), cells: merged.iter().map(row).collect(), ..matrix }
}
