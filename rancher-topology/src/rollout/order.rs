//! The order in which nodes are updated, one after another.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::dependencies::dependencies;
use crate::cycles::cycles;
use crate::topology::{NodeId, ServiceId, Topology};

/// Returns the order in which the nodes are updated, one after another.
///
/// - Passive members of an active-passive service come before the active one, so that the service fails over once. The active member is
///   the first instance.
/// - Servers come before their clients. In a cycle, as few clients as possible come before their servers.
/// - The servers of Kubernetes come before its agents, because a kubelet must not be newer than the API server.
/// - Otherwise, nodes keep the order of the topology file.
///
/// One node at a time is also what keeps a majority of each quorum running.
///
/// ```
/// use rancher_topology::rollout;
///
/// let topology = rancher_topology::load("
/// name: shop
/// network: {name: lan, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}
/// nodes: {n: {count: 3, first-address: {a: 10.0.1.10}, os: debian-13, engine: docker-29}}
/// services:
///   web: {image: nginx:1.27.2, placement: n-1, publish: [80:80], traffic-to: app}
///   app: {image: app:1, placement: n-3, publish: [8080:8080], traffic-to: db}
///   db: {image: postgres:17, placement: n-2, publish: [5432:5432], volumes: ['/srv/db:/var/lib/postgresql/data']}
/// ")?;
/// let order: Vec<&str> = rollout::order(&topology).into_iter().map(|id| topology[id].name.as_str()).collect();
/// assert_eq!(order, ["n-2", "n-3", "n-1"]);
/// # Ok::<(), Vec<rancher_topology::Diagnostic>>(())
/// ```
#[must_use]
pub fn order(topology: &Topology) -> Vec<NodeId> {
    let dependencies = dependencies(topology);
    let alike = alike(topology, &dependencies);
    let constraints = Constraints { dependencies, alike: &alike };
    let mut all = Vec::with_capacity(topology.nodes.len());
    let mut waiting = vec![Part::Open((0..alike.len()).collect())];
    while let Some(part) = waiting.pop() {
        match part {
            Part::Settled(group) => {
                let first = all.len();
                all.extend(group.iter().flat_map(|one| &alike[*one].nodes));
                all[first..].sort_unstable();
            }
            Part::Open(group) => waiting.extend(constraints.split(&group).into_iter().rev()),
        }
    }
    agents_last(topology, &mut all);
    all
}

/// Puts the servers of Kubernetes before its agents. The members swap places, and the other nodes keep theirs.
pub(super) fn agents_last(topology: &Topology, all: &mut [NodeId]) {
    let mut is_server: BTreeMap<NodeId, bool> = BTreeMap::new();
    for service in &topology.services {
        let Some(product) = service.product.as_ref().filter(|own| own.is_kubernetes()) else { continue };
        for node in &service.placement {
            *is_server.entry(*node).or_default() |= product.is_voter();
        }
    }
    let mut members: Vec<NodeId> = all.iter().copied().filter(|node| is_server.contains_key(node)).collect();
    members.sort_by_key(|node| !is_server[node]);
    let places = all.iter_mut().filter(|node| is_server.contains_key(node));
    places.zip(members).for_each(|(place, member)| *place = member);
}

/// A part of the order. Each number is the position of a group of equivalent nodes.
enum Part {
    /// Nodes that keep the order of the topology file.
    Settled(Vec<usize>),
    /// Nodes whose order is still to be found.
    Open(Vec<usize>),
}

/// Nodes that have the same servers and the same clients.
struct Alike {
    /// The nodes, in the order of the topology file.
    nodes: Vec<NodeId>,
    /// The services here that have servers, clients or passive members on other nodes.
    services: BTreeSet<ServiceId>,
    /// The active-passive services whose active member is here.
    active: BTreeSet<ServiceId>,
}

fn alike(topology: &Topology, dependencies: &BTreeSet<(ServiceId, ServiceId)>) -> Vec<Alike> {
    let connected: BTreeSet<ServiceId> =
        dependencies.iter().flat_map(|(client, server)| [*client, *server]).collect();
    let mut services = vec![BTreeSet::new(); topology.nodes.len()];
    let mut active = vec![BTreeSet::new(); topology.nodes.len()];
    for id in topology.service_ids().filter(|id| connected.contains(id) || *topology[*id].active_passive) {
        for node in &topology[id].placement {
            services[node.position()].insert(id);
        }
        if let (true, Some(first)) = (*topology[id].active_passive, topology[id].placement.first()) {
            active[first.position()].insert(id);
        }
    }
    let mut known: BTreeMap<(BTreeSet<ServiceId>, BTreeSet<ServiceId>), usize> = BTreeMap::new();
    let mut all: Vec<Alike> = Vec::new();
    for ((node, services), active) in topology.node_ids().zip(services).zip(active) {
        let at = *known.entry((services, active)).or_insert_with_key(|(services, active)| {
            all.push(Alike { nodes: Vec::new(), services: services.clone(), active: active.clone() });
            all.len() - 1
        });
        all[at].nodes.push(node);
    }
    all
}

/// The constraints on the order. Each number is the position of a group of equivalent nodes.
struct Constraints<'a> {
    /// Clients and their servers.
    dependencies: BTreeSet<(ServiceId, ServiceId)>,
    alike: &'a [Alike],
}

impl Constraints<'_> {
    /// Puts servers before their clients, and opens each cycle at one place.
    fn split(&self, group: &[usize]) -> Vec<Part> {
        let mut parts: Vec<(usize, Part)> = Vec::new();
        for (level, cycle) in self.cycles(group) {
            match (&cycle[..], parts.last_mut()) {
                ([one], Some((last, Part::Settled(free)))) if *last == level => free.push(*one),
                ([_], _) => parts.push((level, Part::Settled(cycle))),
                _ => {
                    let first = self.first_of(&cycle);
                    let rest = cycle.into_iter().filter(|other| *other != first).collect();
                    parts.extend([(level, Part::Settled(vec![first])), (level, Part::Open(rest))]);
                }
            }
        }
        parts.into_iter().map(|(_, part)| part).collect()
    }

    /// Returns the nodes that need each other, servers first, each group with its level: 1 for nodes without servers.
    fn cycles(&self, group: &[usize]) -> Vec<(usize, Vec<usize>)> {
        // An edge for each pair of nodes would be too many: a dependency leads from a node to a service, and from there to its nodes.
        // The passive members of a service are a second vertex.
        let mut services: Vec<ServiceId> =
            group.iter().flat_map(|node| &self.alike[*node].services).copied().collect();
        services.sort_unstable();
        services.dedup();
        let vertex = |id: &ServiceId| services.binary_search(id).ok().map(|at| group.len() + at);
        let mut edges = Vec::new();
        for (position, node) in group.iter().enumerate() {
            let node = &self.alike[*node];
            for service in &node.services {
                edges.extend(vertex(service).map(|vertex| (vertex, position)));
                let passive = (!node.active.contains(service)).then_some(service);
                let passive = passive.and_then(vertex).map(|vertex| (vertex + services.len(), position));
                edges.extend(passive);
                edges.extend(self.servers_of(*service).filter_map(|id| vertex(&id)).map(|to| (position, to)));
            }
            let passive = node.active.iter().filter_map(vertex).map(|vertex| vertex + services.len());
            edges.extend(passive.map(|vertex| (position, vertex)));
        }
        let cycles = cycles(group.len() + 2 * services.len(), &edges);
        let mut servers: Vec<Vec<usize>> = vec![Vec::new(); group.len() + 2 * services.len()];
        for (from, to) in edges {
            servers[from].push(to);
        }
        // A node has one level more than the highest one of its servers.
        let mut levels: Vec<usize> = vec![0; servers.len()];
        let mut all = Vec::new();
        for cycle in cycles {
            let below = cycle.iter().flat_map(|vertex| &servers[*vertex]).map(|server| levels[*server]).max();
            let mut nodes: Vec<usize> =
                cycle.iter().copied().filter(|vertex| *vertex < group.len()).collect();
            let level = below.unwrap_or(0) + usize::from(!nodes.is_empty());
            for vertex in cycle {
                levels[vertex] = level;
            }
            nodes.sort_unstable();
            if !nodes.is_empty() {
                all.push((level, nodes.into_iter().map(|position| group[position]).collect::<Vec<_>>()));
            }
        }
        // Single nodes of a level stand together, so that they can keep the order of the topology file.
        all.sort_unstable_by_key(|(level, nodes)| (*level, nodes.len() > 1, nodes[0]));
        all
    }

    fn servers_of(&self, client: ServiceId) -> impl Iterator<Item = ServiceId> {
        self.dependencies
            .range((client, ServiceId(0))..=(client, ServiceId(usize::MAX)))
            .map(|(_, server)| *server)
    }

    /// Returns the member of a cycle that comes first: no active member before a passive one, then the member that has the most clients
    /// in the cycle and the fewest servers.
    fn first_of(&self, cycle: &[usize]) -> usize {
        let mut count: BTreeMap<ServiceId, i64> = BTreeMap::new();
        for node in cycle.iter().map(|node| &self.alike[*node]) {
            for service in &node.services {
                *count.entry(*service).or_default() += i64::try_from(node.nodes.len()).unwrap_or(i64::MAX);
            }
        }
        let of = |id: &ServiceId| count.get(id).copied().unwrap_or(0);
        let mut balance: BTreeMap<ServiceId, i64> = BTreeMap::new();
        for (client, server) in &self.dependencies {
            *balance.entry(*server).or_default() += of(client);
            *balance.entry(*client).or_default() -= of(server);
        }
        let key = |node: &&usize| {
            let node = &self.alike[**node];
            let before_passive = node.active.iter().filter(|id| of(id) > 1).count();
            let balance: i64 = node.services.iter().filter_map(|id| balance.get(id)).sum();
            (before_passive, Reverse(balance))
        };
        cycle.iter().min_by_key(key).copied().unwrap_or(0)
    }
}

/// Like [`order`], with some nodes `first` and some `last`. A new node follows the installed ones of its load balancer.
#[must_use]
pub fn sequence(
    new: &Topology,
    is_installed: &dyn Fn(NodeId) -> bool,
    first: &[NodeId],
    last: &[NodeId],
) -> Vec<NodeId> {
    let first: BTreeSet<&NodeId> = first.iter().collect();
    let last: BTreeMap<&NodeId, usize> = last.iter().zip(0..).collect();
    let mut all = order(new);
    all.sort_by_key(|node| (!first.contains(node), last.get(node).copied()));
    // keepalived advertises only to the peers that it knows. A new node that receives no advertisement takes the virtual address.
    for (_, balancer) in new.virtual_balancers() {
        let is_member = |node: &NodeId| balancer.nodes.contains(node);
        let Some(end) = all.iter().rposition(|node| is_member(node) && is_installed(*node)) else {
            continue;
        };
        all[..=end].sort_by_key(|node| is_member(node) && !is_installed(*node));
    }
    agents_last(new, &mut all);
    all
}
