//! The outline of one connection on the map.

use std::fmt::Write as _;

use rancher_topology::flow::{ConnectionEndpoint, FlowEndpoint};
use rancher_topology::reach::{HopKind, ReachEndpoint, Via};
use rancher_topology::topology::NodeId;

use super::Page;
use crate::answers::reach::{Group, OneWay};
use crate::output::map::layout::Extent;
use crate::output::map::rows::Subject;

type Point = [usize; 2];

/// The distance by which a line bends aside, so that it misses the marks in its column.
const BULGE: usize = 44;

/// The distance between a cross and its mark.
const CROSS: usize = 17;

impl Page<'_> {
    /// Returns the part that the connection travels, the rest, and the cross where it ends. `words` are the question's.
    pub(super) fn path(&self, group: &Group, way: &OneWay, words: [&str; 2]) -> Vec<String> {
        let [client, server] = &group.first_pair;
        let (first, last) = (
            self.place(client, words[0], Subject::FromInternet),
            self.place(server, words[1], Subject::ToInternet),
        );
        let between = match way.kind {
            Via::Balanced(id, _) => vec![(Some(Subject::Balancer(id)), last.1)],
            Via::Tunnels(id) => vec![(Some(Subject::Mesh(id)), first.1), (Some(Subject::Mesh(id)), last.1)],
            Via::TunnelEntry(id) => vec![(Some(Subject::Mesh(id)), last.1)],
            _ => Vec::new(),
        };
        let points: Vec<Point> = [first]
            .into_iter()
            .chain(between)
            .chain([last])
            .map(|(row, node)| self.point(row, node))
            .collect();
        // A load balancer and a tunnel each start the next line.
        let is_start = |kind: &str| {
            [HopKind::Balanced, HopKind::TunnelOut, HopKind::TunnelIn].iter().any(|own| own.as_str() == kind)
        };
        let end = way.hops.iter().position(|hop| !hop.refused.is_empty()).map(|position| {
            let line = way.hops[..=position].iter().filter(|hop| is_start(hop.kind)).count();
            (line.min(points.len() - 2), way.hops[position].is_blocked_at_source)
        });
        let (mut done, mut rest, mut cross) =
            (format!("M{} {}", points[0][0], points[0][1]), String::new(), String::new());
        for (line, pair) in points.windows(2).enumerate() {
            let (from, to) = (pair[0], pair[1]);
            let control = [from[0].midpoint(to[0]) + BULGE, from[1].midpoint(to[1]) + BULGE / 2];
            match end {
                Some((last, is_at_source)) if line == last => {
                    // The cross stays next to its end of the line. Further away, it would seem to belong to another row.
                    let near = if is_at_source { from } else { to };
                    let step = (100 * CROSS
                        / (2 * near[0].abs_diff(control[0]).max(near[1].abs_diff(control[1]))).max(1))
                    .clamp(1, 40);
                    let percent = if is_at_source { step } else { 100 - step };
                    let (before, after) = (mixed(from, control, percent), mixed(control, to, percent));
                    let [x, y] = mixed(before, after, percent);
                    curve(&mut done, before, [x, y]);
                    rest = format!("M{x} {y}");
                    curve(&mut rest, after, to);
                    cross = format!("M{x} {y}m-7-7l14 14m0-14l-14 14");
                }
                Some((last, _)) if line > last => curve(&mut rest, control, to),
                _ => curve(&mut done, control, to),
            }
        }
        vec![done, rest, cross]
    }

    /// Returns the row and the node of an endpoint.
    fn place(&self, end: &ReachEndpoint, word: &str, internet: Subject) -> (Option<Subject>, Option<NodeId>) {
        let topology = self.analysis.topology;
        let ReachEndpoint::End(end) = end else {
            let mut rows = self.map.rows.iter().filter(|row| row.subject.is_outside() && word != "internet");
            let asked = rows.find(|row| row.word.as_deref() == Some(word)).map(|row| row.subject);
            let named = end
                .externals(topology)
                .first()
                .map(|id| Subject::of(topology, FlowEndpoint::External(*id), internet));
            let is_public = matches!(end, ReachEndpoint::Internet(_));
            return (asked.or(named.filter(|_| word != "internet")).or(is_public.then_some(internet)), None);
        };
        let endpoint = match *end {
            ConnectionEndpoint::Internet => FlowEndpoint::Internet,
            ConnectionEndpoint::LoadBalancer(id) => FlowEndpoint::LoadBalancer(id),
            ConnectionEndpoint::Node(id) => FlowEndpoint::Pool(topology[id].pool),
            ConnectionEndpoint::Instance(id) => FlowEndpoint::Service(topology[id].service),
            ConnectionEndpoint::Database(id) => FlowEndpoint::Database(id),
            ConnectionEndpoint::External(id) => FlowEndpoint::External(id),
        };
        (Some(Subject::of(topology, endpoint, internet)), end.node(topology))
    }

    /// Returns the mark of a row that is nearest to a node. Without a mark, the point is to the left of the grid, and
    /// without a row it is above the first one.
    fn point(&self, subject: Option<Subject>, node: Option<NodeId>) -> Point {
        let (map, layout) = (&self.map, &self.map.layout);
        let edge = layout.grid.x - 8;
        let Some(position) = subject.and_then(|subject| map.positions.get(&subject)) else {
            return [edge, layout.rows_top(true) - 12];
        };
        let row = &map.rows[*position];
        let subnets =
            map.columns.subnets.iter().zip(&layout.subnets).filter(|(own, _)| row.subnets.contains(&own.id));
        let marks =
            row.cells.keys().map(|column| layout.columns[*column]).chain(subnets.map(|(_, extent)| *extent));
        let near = node.map_or(0, |node| layout.columns[map.columns.of_node(node)].centre());
        [
            marks.map(Extent::centre).min_by_key(|x| x.abs_diff(near)).unwrap_or(edge),
            layout.y(*position, true),
        ]
    }
}

/// Returns the point at `percent` of the way.
fn mixed(from: Point, to: Point, percent: usize) -> Point {
    [0, 1].map(|axis| (from[axis] * (100 - percent) + to[axis] * percent) / 100)
}

fn curve(path: &mut String, [a, b]: Point, [x, y]: Point) {
    let _ = write!(path, "Q{a} {b} {x} {y}");
}
