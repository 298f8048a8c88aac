//! The vertical lines to the left of the rows.
//!
//! Each row has one horizontal line for outgoing arrows and one for incoming arrows; these are *levels*. A *trunk*
//! connects one client with several servers, or several clients with one server. Trunks that do not overlap share a *lane*.

use std::collections::{BTreeMap, BTreeSet};

use super::edges::Edge;
use rancher_topology::collections::OrderByKey as _;

pub(super) const fn incoming(row: usize) -> usize {
    2 * row
}

pub(super) const fn outgoing(row: usize) -> usize {
    2 * row + 1
}

pub(super) struct Trunk {
    /// Lane 0 is next to the rows.
    pub(super) lane: usize,
    /// The level of the one client or server.
    pub(super) hub: usize,
    pub(super) top: usize,
    pub(super) bottom: usize,
    /// The arrows, each with the level of its other end.
    pub(super) branches: Vec<(usize, usize)>,
}

/// Bundles the arrows at their busier ends, and gives the short trunks the inner lanes.
pub(super) fn trunks(edges: &[Edge]) -> Vec<Trunk> {
    let ends = |edge: &Edge| (outgoing(edge.from), incoming(edge.to));
    let mut degrees: BTreeMap<usize, usize> = BTreeMap::new();
    for level in edges.iter().flat_map(|edge| <[usize; 2]>::from(ends(edge))) {
        *degrees.entry(level).or_default() += 1;
    }
    let mut hubs: BTreeMap<usize, Vec<(usize, usize)>> = BTreeMap::new();
    for (position, (from, to)) in edges.iter().map(ends).enumerate() {
        let (hub, other) = if degrees[&from] > degrees[&to] { (from, to) } else { (to, from) };
        hubs.entry(hub).or_default().push((position, other));
    }
    let trunk = |(hub, branches): (usize, Vec<(usize, usize)>)| {
        let (top, bottom) =
            branches.iter().fold((hub, hub), |(top, bottom), (_, own)| (top.min(*own), bottom.max(*own)));
        Trunk { lane: 0, hub, top, bottom, branches }
    };
    let mut all: Vec<Trunk> = hubs.into_iter().map(trunk).collect();
    all.order_by_key(|trunk| trunk.bottom - trunk.top);
    let mut lanes: Vec<BTreeSet<(usize, usize)>> = Vec::new();
    for trunk in &mut all {
        let is_free = |lane: &BTreeSet<(usize, usize)>| {
            lane.range(..=(trunk.bottom, usize::MAX))
                .next_back()
                .is_none_or(|(_, bottom)| *bottom < trunk.top)
        };
        trunk.lane = lanes.iter().position(is_free).unwrap_or(lanes.len());
        lanes.resize_with(lanes.len().max(trunk.lane + 1), BTreeSet::new);
        lanes[trunk.lane].insert((trunk.top, trunk.bottom));
    }
    all
}

#[cfg(test)]
mod tests {
    use super::{Edge, trunks};

    fn edges(pairs: impl Iterator<Item = (usize, usize)>) -> Vec<Edge> {
        pairs.map(|(from, to)| Edge { from, to, traffic: super::super::edges::Traffic::default() }).collect()
    }

    #[test]
    fn a_monitor_and_a_database_need_one_lane_each() {
        let all = trunks(&edges((1..100).flat_map(|row| [(0, row), (row, 100)])));
        assert_eq!(all.iter().map(|trunk| trunk.lane).collect::<Vec<_>>(), [0, 1]);
    }

    #[test]
    fn trunks_in_one_lane_never_touch() {
        let mut random = fastrand::Rng::with_seed(30);
        for _ in 0..100 {
            let all = edges((0..random.usize(..40)).map(|_| (random.usize(..20), random.usize(..20))));
            let trunks = trunks(&all);
            assert_eq!(trunks.iter().map(|trunk| trunk.branches.len()).sum::<usize>(), all.len());
            for (position, one) in trunks.iter().enumerate() {
                let mut others = trunks[..position].iter().filter(|other| other.lane == one.lane);
                assert!(others.all(|other| other.bottom < one.top || one.bottom < other.top));
            }
        }
    }
}
