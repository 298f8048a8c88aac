//! The columns of the map, grouped by zone and subnet.

use std::collections::BTreeMap;
use std::ops::Range;

use indexmap::IndexMap;
use rancher_topology::Topology;
use rancher_topology::document::Provider;
use rancher_topology::topology::{NodeId, PoolId, ServiceId, SubnetId};

use super::edges::servers;
use super::rows::subnets;
use super::words::{Words, counted};

/// A pool has one column in each subnet if it and the cluster have more nodes than one of these pairs.
const LARGE: [(usize, usize); 2] = [(8, 12), (3, 24)];

type NodesOfPools = BTreeMap<PoolId, Vec<NodeId>>;

pub(super) struct Columns {
    pub(super) zones: Vec<Zone>,
    pub(super) subnets: Vec<Subnet>,
    pub(super) all: Vec<Column>,
    of_nodes: Vec<usize>,
}

/// A zone, or a subnet without one.
pub(super) struct Zone {
    /// The name, and the word for `simulate --fail`.
    pub(super) name: Option<(String, String)>,
    pub(super) subnets: Range<usize>,
}

pub(super) struct Subnet {
    pub(super) id: SubnetId,
    pub(super) name: String,
    /// `private`, `public`, `WireGuard` or nothing.
    pub(super) kind: &'static str,
    pub(super) columns: Range<usize>,
}

/// A node, or the nodes of a large pool that have the same subnet and services.
pub(super) struct Column {
    /// The name in the page's links.
    pub(super) id: String,
    pub(super) name: String,
    pub(super) detail: String,
    pub(super) nodes: Vec<NodeId>,
    /// The words of the first node, for `reach` and for `simulate --fail`.
    pub(super) word: String,
    pub(super) failure: String,
}

impl Columns {
    pub(super) fn of(topology: &Topology, words: &Words<'_>) -> Self {
        // Zones are sorted by name, and subnets without one follow in file order. Hosts can put a subnet into several.
        let mut zones: BTreeMap<Result<&str, SubnetId>, BTreeMap<SubnetId, NodesOfPools>> = BTreeMap::new();
        for id in topology.node_ids() {
            let node = &topology[id];
            let subnets = zones.entry(node.zone.as_deref().ok_or(node.subnet)).or_default();
            subnets.entry(node.subnet).or_default().entry(node.pool).or_default().push(id);
        }
        for id in servers(topology).flat_map(|subject| subnets(topology, subject)) {
            zones.entry(topology[*id].zone.as_deref().ok_or(*id)).or_default().entry(*id).or_default();
        }
        let mut all = Self {
            zones: Vec::new(),
            subnets: Vec::new(),
            all: Vec::new(),
            of_nodes: vec![0; topology.nodes.len()],
        };
        for (name, subnets) in zones {
            let mut subnets = Vec::from_iter(subnets);
            subnets.sort_by_key(|(id, _)| topology[*id].private);
            let first = all.subnets.len();
            for (id, pools) in subnets {
                all.add_subnet(topology, id, pools, words);
            }
            let name = name.ok().map(|name| (name.to_owned(), words.failure("zone", name)));
            all.zones.push(Zone { name, subnets: first..all.subnets.len() });
        }
        all
    }

    fn add_subnet(&mut self, topology: &Topology, id: SubnetId, pools: NodesOfPools, words: &Words<'_>) {
        let (subnet, first) = (&topology[id], self.all.len());
        for (pool, nodes) in pools {
            let is_large = LARGE
                .iter()
                .any(|(own, all)| topology[pool].nodes.len() > *own && topology.nodes.len() > *all);
            for nodes in if is_large {
                alike(topology, nodes)
            } else {
                nodes.into_iter().map(|node| vec![node]).collect()
            } {
                for node in &nodes {
                    self.of_nodes[node.position()] = self.all.len();
                }
                let (node, pool) = (&topology[nodes[0]], &topology[pool].name);
                let (id, name, detail) = match nodes.len() {
                    1 => (
                        format!("node:{}", node.name),
                        node.name.to_string(),
                        node.public
                            .first()
                            .filter(|own| own.is_ipv4())
                            .unwrap_or(&node.address.into())
                            .to_string(),
                    ),
                    count => (format!("nodes:{}", node.name), pool.to_string(), counted(count, "node")),
                };
                let (word, failure) = (words.endpoint("node", &node.name), words.failure("node", &node.name));
                self.all.push(Column { id, name, detail, nodes, word, failure });
            }
        }
        let kind = match (subnet.private, *topology.network.provider) {
            (true, _) => "private",
            (false, Provider::Aws) => "public",
            (false, _) if topology.wireguard.is_some() => "WireGuard",
            (false, _) => "",
        };
        self.subnets.push(Subnet { id, name: subnet.name.to_string(), kind, columns: first..self.all.len() });
    }

    pub(super) fn of_node(&self, node: NodeId) -> usize {
        self.of_nodes[node.position()]
    }
}

/// Groups nodes by their services, so that each node of a column fails with the same effect.
fn alike(topology: &Topology, nodes: Vec<NodeId>) -> Vec<Vec<NodeId>> {
    let mut groups: IndexMap<Vec<ServiceId>, Vec<NodeId>> = IndexMap::new();
    for node in nodes {
        let services = topology.instances_on(node).iter().map(|id| topology[*id].service);
        groups.entry(services.collect()).or_default().push(node);
    }
    groups.into_values().collect()
}
