//! Groups equivalent endpoints into classes, so that each class is evaluated once.

use std::collections::{BTreeMap, BTreeSet};

use super::Reach;
use super::answer::{Alike, Cause, HopKind, Pairs, ReachEndpoint, Via, Way};
use super::path::Asked;
use crate::flow::ConnectionEndpoint;
use crate::policy::{DirectRouting, GroupRef, Member, RuleRef, Verdict};
use crate::scalar::Ports;
use crate::topology::{NodeId, PoolId, ServiceId};
use ipnet::Ipv4Net;

/// The properties of a node that affect rules and paths.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Likeness {
    groups: Vec<GroupRef>,
    has_public_address: bool,
    /// `None` without a known public address.
    has_ipv6: Option<bool>,
    is_private: bool,
    nat: Option<crate::topology::SubnetId>,
    routed: Vec<Ipv4Net>,
    /// Docker's handling of packets from the `routed` networks.
    direct: Option<DirectRouting>,
    /// The indices of the rule networks that contain the node.
    networks: Vec<usize>,
    /// The routed networks of any pool that contain the node.
    in_routed: Vec<Ipv4Net>,
    balancers: Vec<bool>,
    /// For each load balancer on nodes, true if it runs on this node.
    haproxies: Vec<bool>,
    services: Vec<ServiceId>,
    /// The ports of host processes.
    own: Vec<Ports>,
    /// Set with `container-firewall`, whose rules can name a pool.
    pool: Option<PoolId>,
}

/// Equivalent endpoints. Never empty.
struct Class {
    members: Vec<ReachEndpoint>,
    /// Maps each node to the index of one member on it.
    nodes: BTreeMap<NodeId, usize>,
}

/// The parts of an answer that must be equal for grouping.
type Shape = Vec<(Via, Verdict, Vec<(HopKind, Vec<RuleRef>, Vec<Cause>, usize)>)>;

/// One answer for a class of clients.
struct Row {
    servers: Vec<ReachEndpoint>,
    pairs: Pairs,
    ports: Option<Ports>,
    shape: Shape,
    first_pair: [ReachEndpoint; 2],
    ways: Vec<Way>,
}

impl Reach<'_> {
    pub(super) fn alike(
        &self,
        clients: Vec<ReachEndpoint>,
        servers: Vec<ReachEndpoint>,
        asked: Asked<'_>,
    ) -> Vec<Alike> {
        let networks = self.gates.networks();
        let nodes: BTreeSet<NodeId> =
            clients.iter().chain(&servers).filter_map(|end| self.node(end)).collect();
        let relevant = self.relevant(clients.iter().chain(&servers));
        let likeness: BTreeMap<NodeId, Likeness> =
            nodes.into_iter().map(|node| (node, self.likeness(node, &networks, relevant.as_ref()))).collect();
        let to = self.classes(servers.clone(), &likeness);
        let ways = |client: &ReachEndpoint, server: &ReachEndpoint| self.ways_on_each(client, server, asked);
        let clients = clients.into_iter().flat_map(|client| {
            split(client, to.iter().map(Class::first), |client, server| ways(client, server))
        });
        let from = self.classes(clients.collect(), &likeness);
        let servers = servers.into_iter().flat_map(|server| {
            split(server, from.iter().map(Class::first), |server, client| ways(client, server))
        });
        let to = self.classes(servers.collect(), &likeness);
        let mut all: Vec<Alike> = Vec::new();
        for class in from {
            let mut rows: Vec<Row> = Vec::new();
            for server in &to {
                self.between(&class, server, asked, &mut rows);
            }
            let is_alone = class.members.len() == 1 && servers_have(&to, class.first());
            let all_others = servers_in(&to).saturating_sub(1);
            for mut row in rows {
                // A client is never paired with itself. If all other servers share one answer, add the client to them
                // so that equal rows can merge.
                if is_alone && row.servers.len() == all_others {
                    row.servers.push(class.first().clone());
                    row.servers.sort_unstable();
                }
                let same = |known: &&mut Alike| {
                    (known.pairs, known.ports) == (row.pairs, row.ports)
                        && known.servers == row.servers
                        && shape(&known.ways) == row.shape
                };
                if let Some(known) = all.iter_mut().find(same) {
                    known.clients.extend(class.members.iter().cloned());
                    continue;
                }
                all.push(Alike {
                    clients: class.members.clone(),
                    servers: row.servers,
                    pairs: row.pairs,
                    ports: row.ports,
                    verdict: row.ways.iter().map(|way| way.verdict).min().unwrap_or(Verdict::No),
                    first_pair: row.first_pair,
                    ways: row.ways,
                });
            }
        }
        for alike in &mut all {
            alike.clients = as_one(std::mem::take(&mut alike.clients));
            alike.servers = as_one(std::mem::take(&mut alike.servers));
        }
        all
    }

    /// Returns the paths to each port range of a server. Without ports to check, returns one entry for `None`.
    fn ways_on_each(
        &self,
        client: &ReachEndpoint,
        server: &ReachEndpoint,
        asked: Asked<'_>,
    ) -> Vec<(Option<Ports>, Vec<Way>)> {
        let sockets = self.sockets(client, server);
        let pieces = self.pieces(client, server, &sockets, asked.ports);
        if pieces.is_empty() {
            return vec![(None, vec![self.nothing_to_ask_for(client, server)])];
        }
        pieces.into_iter().map(|ports| (Some(ports), self.ways(client, server, ports, asked.route))).collect()
    }

    /// Returns the services whose placement affects the paths. `None` means all services.
    fn relevant<'w>(&self, ends: impl Iterator<Item = &'w ReachEndpoint>) -> Option<BTreeSet<ServiceId>> {
        let topology = self.topology;
        // A rule for any server on a node also opens that port of the node.
        if topology.has_container_firewall() {
            return None;
        }
        let mut services = BTreeSet::new();
        for end in ends {
            match end {
                ReachEndpoint::End(ConnectionEndpoint::Node(_)) => return None,
                ReachEndpoint::End(ConnectionEndpoint::Instance(id)) => {
                    let service = topology[*id].service;
                    services.extend([service, topology.namespace_service(service)]);
                }
                _ => {}
            }
        }
        Some(services)
    }

    pub(super) fn likeness(
        &self,
        node: NodeId,
        networks: &[ipnet::IpNet],
        relevant: Option<&BTreeSet<ServiceId>>,
    ) -> Likeness {
        let topology = self.topology;
        let pool = topology.pool_of(node);
        let address = std::net::IpAddr::V4(topology[node].address);
        let services = topology.instances_on(node).iter().map(|instance| topology[*instance].service);
        let mut services: Vec<ServiceId> = services.filter(|id| !topology[*id].kind.is_tunnel()).collect();
        services.retain(|id| relevant.is_none_or(|relevant| relevant.contains(id)));
        services.sort_unstable();
        services.dedup();
        let routed = topology.pools.iter().flat_map(|pool| &pool.routed);
        let mut in_routed: Vec<Ipv4Net> =
            routed.filter(|net| net.contains(&topology[node].address)).copied().collect();
        in_routed.sort_unstable();
        in_routed.dedup();
        Likeness {
            groups: self.policy.groups_of(Member::Pool(topology[node].pool)).to_vec(),
            has_public_address: *pool.public_address,
            has_ipv6: topology[node].public.last().map(std::net::IpAddr::is_ipv6),
            is_private: topology[topology[node].subnet].private,
            nat: topology[topology[node].subnet].nat,
            routed: pool.routed.clone(),
            direct: (!pool.routed.is_empty()).then(|| DirectRouting::of(&pool.engine)),
            networks: (0..networks.len()).filter(|at| networks[*at].contains(&address)).collect(),
            in_routed,
            balancers: self.targets.iter().map(|targets| targets.contains(&node)).collect(),
            haproxies: topology.haproxies().map(|(_, own)| own.nodes.contains(&node)).collect(),
            services,
            pool: topology.has_container_firewall().then_some(topology[node].pool),
            own: self.own_answers(topology[node].pool).iter().map(|answer| answer.ports).collect(),
        }
    }

    fn classes(&self, ends: Vec<ReachEndpoint>, likeness: &BTreeMap<NodeId, Likeness>) -> Vec<Class> {
        let mut positions: BTreeMap<(Option<ServiceId>, &Likeness), usize> = BTreeMap::new();
        let mut classes: Vec<Class> = Vec::new();
        for end in ends {
            let node = self.node(&end);
            let service = match &end {
                ReachEndpoint::End(ConnectionEndpoint::Instance(id)) => Some(self.topology[*id].service),
                _ => None,
            };
            let class = match node.and_then(|node| likeness.get(&node)) {
                Some(own) => *positions.entry((service, own)).or_insert(classes.len()),
                None => classes.len(),
            };
            if class == classes.len() {
                classes.push(Class { members: Vec::new(), nodes: BTreeMap::new() });
            }
            let class = &mut classes[class];
            if let Some(node) = node {
                class.nodes.entry(node).or_insert(class.members.len());
            }
            class.members.push(end);
        }
        classes
    }

    /// Evaluates two classes using one pair on the same node and one pair on different nodes.
    fn between(&self, clients: &Class, servers: &Class, asked: Asked<'_>, rows: &mut Vec<Row>) {
        let same = same_node(clients, servers).map(|found| (Pairs::SameNode, found));
        let other = other_node(clients, servers).map(|found| (Pairs::OtherNode, found));
        let is_one = same.is_none() || other.is_none();
        let mut own: Vec<Row> = Vec::new();
        for (pairs, (client, server)) in same.into_iter().chain(other) {
            for (ports, ways) in self.ways_on_each(client, server, asked) {
                let shape = shape(&ways);
                match own.iter_mut().find(|known| known.ports == ports && known.shape == shape) {
                    Some(known) => known.pairs = if known.pairs == pairs { pairs } else { Pairs::All },
                    None => own.push(Row {
                        servers: servers.members.clone(),
                        pairs: if is_one { Pairs::All } else { pairs },
                        ports,
                        shape,
                        first_pair: [client.clone(), server.clone()],
                        ways,
                    }),
                }
            }
        }
        for row in own {
            let same = |known: &&mut Row| {
                (known.pairs, known.ports) == (row.pairs, row.ports) && known.shape == row.shape
            };
            match rows.iter_mut().find(same) {
                Some(known) => known.servers.extend(row.servers),
                None => rows.push(row),
            }
        }
    }
}

fn servers_in(classes: &[Class]) -> usize {
    classes.iter().map(|class| class.members.len()).sum()
}

fn servers_have(classes: &[Class], end: &ReachEndpoint) -> bool {
    classes.iter().any(|class| class.members.contains(end))
}

impl Class {
    fn first(&self) -> &ReachEndpoint {
        &self.members[0]
    }
}

/// Finds a client and a different server on the same node.
fn same_node<'c>(clients: &'c Class, servers: &'c Class) -> Option<(&'c ReachEndpoint, &'c ReachEndpoint)> {
    clients.nodes.iter().find_map(|(node, position)| {
        let server = &servers.members[*servers.nodes.get(node)?];
        let client = &clients.members[*position];
        (client != server).then_some((client, server))
    })
}

/// Finds a client and a server that do not share a node.
fn other_node<'c>(clients: &'c Class, servers: &'c Class) -> Option<(&'c ReachEndpoint, &'c ReachEndpoint)> {
    let Some((first, position)) = clients.nodes.first_key_value() else {
        return (clients.first() != servers.first()).then(|| (clients.first(), servers.first()));
    };
    let client = &clients.members[*position];
    if servers.nodes.is_empty() {
        return Some((client, servers.first()));
    }
    if let Some((_, position)) = servers.nodes.iter().find(|(node, _)| *node != first) {
        return Some((client, &servers.members[*position]));
    }
    let second = clients.nodes.iter().find(|(node, _)| !servers.nodes.contains_key(node));
    second.map(|(_, position)| (&clients.members[*position], servers.first()))
}

/// Splits an address range into parts that all rules on all paths to or from `others` treat the same.
fn split<'w>(
    one: ReachEndpoint,
    others: impl Iterator<Item = &'w ReachEndpoint>,
    ways: impl Fn(&ReachEndpoint, &ReachEndpoint) -> Vec<(Option<Ports>, Vec<Way>)>,
) -> Vec<ReachEndpoint> {
    let (ReachEndpoint::Internet(all) | ReachEndpoint::Addresses(all)) = &one else { return vec![one] };
    let mut parts = vec![all.clone()];
    for other in others {
        for way in ways(&one, other).iter().flat_map(|(_, ways)| ways) {
            for cut in &way.cuts {
                let halves = parts.iter().flat_map(|part| [part.intersection(cut), part.difference(cut)]);
                parts = halves.filter(|part| !part.is_empty()).collect();
            }
        }
    }
    let endpoint = |part| match &one {
        ReachEndpoint::Internet(_) => ReachEndpoint::Internet(part),
        _ => ReachEndpoint::Addresses(part),
    };
    parts.into_iter().map(endpoint).collect()
}

/// Rejoins address ranges that were split but have the same answer.
pub(crate) fn as_one(ends: Vec<ReachEndpoint>) -> Vec<ReachEndpoint> {
    let mut all: Vec<ReachEndpoint> = Vec::new();
    for end in ends {
        if matches!(end, ReachEndpoint::End(_)) {
            all.push(end);
            continue;
        }
        let known = all.iter_mut().find_map(|known| match (known, &end) {
            (ReachEndpoint::Internet(known), ReachEndpoint::Internet(more))
            | (ReachEndpoint::Addresses(known), ReachEndpoint::Addresses(more)) => Some((known, more)),
            _ => None,
        });
        match known {
            Some((known, more)) => *known = known.union(more),
            None => all.push(end),
        }
    }
    all
}

fn shape(ways: &[Way]) -> Shape {
    let hops = |way: &Way| {
        let hops = way.hops.iter().map(|hop| {
            let rules = hop.admitted.iter().map(|admitted| admitted.rule).collect();
            let causes = hop.refused.iter().chain(&hop.unenforced).map(|refusal| refusal.cause);
            (hop.kind, rules, causes.collect(), hop.doubts.len())
        });
        hops.collect()
    };
    ways.iter().map(|way| (way.via, way.verdict, hops(way))).collect()
}
