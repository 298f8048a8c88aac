//! The vertical lines to the left of the rows.
//!
//! A *trunk* bundles the arrows to one server, or those from one client with many servers. Trunks share no line, so a
//! reader who follows an arrow never has to choose both its start and its end. Trunks that do not overlap share a *lane*.

use std::collections::{BTreeMap, BTreeSet};

use super::edges::Edge;

/// A client with more servers than this can have one trunk for them. Otherwise a monitor would need a lane for each row.
const MOST_SEPARATE_SERVERS: usize = 3;

pub(super) struct Trunk {
    /// Lane 0 is next to the rows.
    pub(super) lane: usize,
    /// The row of the one client or server.
    pub(super) hub: usize,
    /// The first and the last row.
    pub(super) top: usize,
    pub(super) bottom: usize,
    /// The positions of the arrows, each with the row at its other end.
    pub(super) branches: Vec<(usize, usize)>,
}

impl Trunk {
    /// Returns the key that sorts the lines of a row: those that bend up come first, and the outer lanes are in the middle.
    /// Lines then cross only if they have to.
    pub(super) const fn rank_at(&self, row: usize) -> (u8, usize) {
        if row == self.bottom || row > self.hub {
            (0, self.lane)
        } else if row == self.top || row < self.hub {
            (2, usize::MAX - self.lane)
        } else {
            (1, self.lane)
        }
    }
}

/// Bundles the arrows, and gives the short trunks the inner lanes.
pub(super) fn trunks(edges: &[Edge]) -> Vec<Trunk> {
    let mut trunks = bundled(edges);
    trunks.sort_by_key(|trunk| trunk.bottom - trunk.top);
    let mut lanes: Vec<BTreeSet<(usize, usize)>> = Vec::new();
    for trunk in &mut trunks {
        // One trunk can end at the row where the next one starts, because `rank_at` keeps them apart.
        let is_free = |lane: &BTreeSet<(usize, usize)>| {
            lane.range(..(trunk.bottom, 0)).next_back().is_none_or(|(_, bottom)| *bottom <= trunk.top)
        };
        trunk.lane = lanes.iter().position(is_free).unwrap_or(lanes.len());
        lanes.resize_with(lanes.len().max(trunk.lane + 1), BTreeSet::new);
        lanes[trunk.lane].insert((trunk.top, trunk.bottom));
    }
    trunks
}

fn bundled(edges: &[Edge]) -> Vec<Trunk> {
    let mut server_counts: BTreeMap<usize, usize> = BTreeMap::new();
    let mut client_counts: BTreeMap<usize, usize> = BTreeMap::new();
    for edge in edges {
        *server_counts.entry(edge.from).or_default() += 1;
        *client_counts.entry(edge.to).or_default() += 1;
    }
    let mut trunks: BTreeMap<(usize, bool), Trunk> = BTreeMap::new();
    for (position, edge) in edges.iter().enumerate() {
        let starts_at_hub = server_counts[&edge.from] > client_counts[&edge.to].max(MOST_SEPARATE_SERVERS);
        let (hub, row) = if starts_at_hub { (edge.from, edge.to) } else { (edge.to, edge.from) };
        let empty = Trunk { lane: 0, hub, top: hub, bottom: hub, branches: Vec::new() };
        let trunk = trunks.entry((hub, starts_at_hub)).or_insert(empty);
        trunk.top = trunk.top.min(row);
        trunk.bottom = trunk.bottom.max(row);
        trunk.branches.push((position, row));
    }
    trunks.into_values().collect()
}

#[cfg(test)]
mod tests {
    use super::{Edge, trunks};

    fn edges(pairs: impl Iterator<Item = (usize, usize)>) -> Vec<Edge> {
        let pairs = pairs.filter(|(from, to)| from != to);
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
            for (position, trunk) in trunks.iter().enumerate() {
                for other in trunks[..position].iter().filter(|other| other.lane == trunk.lane) {
                    let (upper, lower) = if trunk.top < other.top { (trunk, other) } else { (other, trunk) };
                    assert!(
                        (upper.bottom, upper.rank_at(upper.bottom)) < (lower.top, lower.rank_at(lower.top))
                    );
                }
            }
        }
    }
}
