//! Network partitions, and the segments into which they divide a cluster.
//!
//! A partition drops the packets between two sides in both directions. Everything keeps running, and clients outside the
//! cluster still reach each node.

use std::collections::{BTreeMap, BTreeSet};

use super::{EntryId, NotNamed, Simulation, Thing, ZoneId};
use crate::diagnostic::nearest;
use crate::flow::Flow;
use crate::names::{NameError, Names};
use crate::topology::{NodeId, ServiceId};

/// A failure of the network inside a cluster.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Partition {
    /// These nodes and zones reach each other, and nothing else in the cluster.
    Isolate(Vec<Location>),
    /// The two do not reach each other, and both reach everything else.
    Cut(Location, Location),
}

/// One side of a partition, or a part of it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Location {
    /// A node.
    Node(NodeId),
    /// A zone, with its nodes and the provider's resources in it.
    Zone(ZoneId),
}

/// The effects that only a partition has. The other effects are in the [`Outcome`](super::Outcome).
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Split {
    /// The distinct partitions, sorted. Empty if the network is whole.
    pub partitions: Vec<Partition>,
    /// Each quorum whose members are separated, with the nodes of the members that still reach a majority.
    pub quorums: Vec<(ServiceId, Vec<NodeId>)>,
    /// The flows that have lost some of their connections, and keep others.
    pub cut_flows: Vec<Flow>,
    /// The proxies that accept visitors, and cannot serve them.
    pub failing_proxies: Vec<FailingProxy>,
    /// The active-passive services and the virtual addresses that no quorum keeps from becoming active on both sides.
    pub split_brains: Vec<Thing>,
    /// The services of each cluster whose running members do not all reach each other.
    pub separated: BTreeSet<ServiceId>,
}

/// Proxies that accept the requests for an entry point, and reach no working target.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct FailingProxy {
    /// The entry point. Other proxies still serve it.
    pub entry: EntryId,
    /// The nodes of the proxies.
    pub nodes: Vec<NodeId>,
    /// False if it depends on which member is active, or on which node has the virtual address.
    pub certain: bool,
}

/// The position of a place relative to one partition.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Side {
    First,
    Second,
    Neither,
}

/// The groups of places that are on the same side of each partition. The places of a segment reach each other.
///
/// Reaching is not transitive: with one cut link, a third segment reaches both of its ends.
pub(super) struct Segments {
    of_nodes: Vec<usize>,
    of_zones: Vec<usize>,
    /// The segment of the provider's resources whose subnet has no zone.
    of_no_zone: usize,
    links: Vec<Vec<bool>>,
}

impl Segments {
    pub(super) fn of(simulation: &Simulation<'_>, partitions: &[Partition]) -> Self {
        let mut known: BTreeMap<Vec<Side>, usize> = BTreeMap::new();
        let mut segment_of = |node: Option<NodeId>, zone: Option<ZoneId>| {
            let sides = partitions.iter().map(|partition| partition.side_of(node, zone)).collect();
            let next = known.len();
            *known.entry(sides).or_insert(next)
        };
        let nodes = simulation.topology.node_ids();
        let of_nodes = nodes.map(|node| segment_of(Some(node), simulation.zone_of(node))).collect();
        let of_zones = simulation.zone_ids().map(|zone| segment_of(None, Some(zone))).collect();
        let of_no_zone = segment_of(None, None);
        let mut links = vec![vec![true; known.len()]; known.len()];
        for (from_sides, from) in &known {
            for (to_sides, to) in &known {
                links[*from][*to] = from_sides
                    .iter()
                    .zip(to_sides)
                    .all(|pair| !matches!(pair, (Side::First, Side::Second) | (Side::Second, Side::First)));
            }
        }
        Self { of_nodes, of_zones, of_no_zone, links }
    }

    pub(super) fn ids(&self) -> std::ops::Range<usize> {
        0..self.links.len()
    }

    pub(super) fn of_node(&self, node: NodeId) -> usize {
        self.of_nodes[node.position()]
    }

    /// Returns the segment of a database or a load balancer of the provider.
    pub(super) fn of_zone(&self, zone: Option<ZoneId>) -> usize {
        zone.map_or(self.of_no_zone, |zone| self.of_zones[zone.0])
    }

    pub(super) fn are_linked(&self, first: usize, second: usize) -> bool {
        self.links[first][second]
    }

    /// Returns whether some two of these segments do not reach each other.
    pub(super) fn are_separated(&self, segments: &[usize]) -> bool {
        segments.iter().any(|first| segments.iter().any(|second| !self.are_linked(*first, *second)))
    }
}

impl Partition {
    fn side_of(&self, node: Option<NodeId>, zone: Option<ZoneId>) -> Side {
        // The node comes before its zone, so that a link from a node to the rest of its zone can be cut.
        let mut names = node.map(Location::Node).into_iter().chain(zone.map(Location::Zone));
        match self {
            Self::Isolate(locations) if names.any(|name| locations.binary_search(&name).is_ok()) => {
                Side::First
            }
            Self::Isolate(_) => Side::Second,
            Self::Cut(first, second) => match names.find(|name| name == first || name == second) {
                Some(name) if name == *first => Side::First,
                Some(_) => Side::Second,
                None => Side::Neither,
            },
        }
    }

    /// Returns the partition with its locations sorted, so that equal partitions compare as equal.
    pub(super) fn sorted(&self) -> Self {
        match self {
            Self::Isolate(locations) => {
                Self::Isolate(Vec::from_iter(locations.iter().copied().collect::<BTreeSet<_>>()))
            }
            Self::Cut(first, second) => Self::Cut(*first.min(second), *first.max(second)),
        }
    }
}

impl Simulation<'_> {
    /// Resolves the name of a node or zone. The prefix `node:` or `zone:` selects the kind.
    ///
    /// # Errors
    /// Fails if the name is unknown or ambiguous.
    pub fn location(&self, word: &str) -> Result<Location, NotNamed> {
        let mut names = Names::new();
        for node in self.topology.node_ids() {
            names.add("node", self.topology[node].name.as_str(), Location::Node(node));
        }
        for zone in self.zone_ids() {
            names.add("zone", self.zones[zone.0].as_str(), Location::Zone(zone));
        }
        match names.find(word, &[]) {
            Ok(found) => found.first().copied().ok_or(NotNamed::Unknown(None)),
            Err(NameError::Unknown(name)) => {
                Err(NotNamed::Unknown(nearest(name, names.all()).map(str::to_owned)))
            }
            Err(NameError::Ambiguous(words)) => Err(NotNamed::Several(words)),
        }
    }

    /// Returns the name of a node or zone.
    #[must_use]
    pub fn location_name(&self, location: Location) -> &str {
        match location {
            Location::Node(id) => &self.topology[id].name,
            Location::Zone(id) => &self.zones[id.0],
        }
    }
}
