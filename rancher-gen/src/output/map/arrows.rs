//! The lines of the flows, as a part of the view for `map.svg.j2`.

use std::fmt::Write as _;

use serde::Serialize;

use super::Map;
use super::edges::Edge;

/// The radius of a flow's corner.
pub(super) const BEND: usize = 6;

/// The number of colours in `map.svg.j2`. Each lane takes the next one, so neighbouring lines always differ.
const COLOURS: usize = 6;

#[derive(Serialize, Default)]
pub(super) struct Flows {
    /// From the outermost lane to the innermost, because a vertical line interrupts the lines that it crosses.
    trunks: Vec<TrunkView>,
    /// From top to bottom.
    heads: Vec<ArrowHead>,
    /// The marks on the arrows that have ports without a declared flow.
    rules: Vec<RuleMark>,
    /// The links of the page, in the order of the map's edges.
    links: Vec<ArrowLink>,
}

#[derive(Serialize)]
struct TrunkView {
    colour: usize,
    verticals: String,
    /// The horizontal lines, with their corners.
    branches: String,
}

#[derive(Serialize)]
struct ArrowHead {
    colour: usize,
    y: usize,
    ports: String,
}

#[derive(Serialize)]
struct RuleMark {
    colour: usize,
    x: usize,
    y: usize,
}

#[derive(Serialize)]
struct ArrowLink {
    id: String,
    description: String,
    path: String,
}

impl Flows {
    pub(super) fn of(map: &Map, is_page: bool) -> Self {
        let (layout, mut flows) = (&map.layout, Self::default());
        let mut by_lane: Vec<usize> = (0..layout.trunks.len()).collect();
        by_lane.sort_by_key(|trunk| std::cmp::Reverse(layout.trunks[*trunk].lane));
        let mut links = Vec::new();
        for position in by_lane {
            let trunk = &layout.trunks[position];
            let x = layout.lane(trunk.lane);
            flows.trunks.push(trunk_view(map, position, is_page));
            for &(edge, row) in &trunk.branches {
                if !map.edges[edge].traffic.undeclared.is_empty() {
                    let y = layout.line_y(row, position, is_page);
                    flows.rules.push(RuleMark { colour: trunk.lane % COLOURS, x: x + BEND, y });
                }
                if is_page {
                    links.push((edge, link(map, &map.edges[edge], position)));
                }
            }
        }
        links.sort_by_key(|(edge, _)| *edge);
        flows.links = links.into_iter().map(|(_, link)| link).collect();
        for (&(row, trunk), line) in &layout.lines {
            if let Some(ports) = &line.ports {
                let (colour, y) = (layout.trunks[trunk].lane % COLOURS, layout.line_y(row, trunk, is_page));
                flows.heads.push(ArrowHead { colour, y, ports: ports.clone() });
            }
        }
        flows.heads.sort_by_key(|head| head.y);
        flows
    }
}

/// Returns the marks of the flows that the legend has to explain.
pub(super) fn marks(map: &Map) -> Vec<&'static str> {
    let trunks = &map.layout.trunks;
    let marks = [
        ("flow", !trunks.is_empty()),
        ("branch", trunks.iter().any(|trunk| trunk.branches.len() > 1)),
        ("crossing", trunks.iter().any(|trunk| trunk.lane > 0)),
        ("rule", map.edges.iter().any(|edge| !edge.traffic.undeclared.is_empty())),
    ];
    marks.into_iter().filter(|(_, is_used)| *is_used).map(|(mark, _)| mark).collect()
}

/// Each branch bends towards the hub, so a join shows in which direction the line continues.
fn trunk_view(map: &Map, position: usize, is_page: bool) -> TrunkView {
    let (layout, trunk) = (&map.layout, &map.layout.trunks[position]);
    let (x, tip) = (layout.lane(trunk.lane), layout.tip);
    let y = |row| layout.line_y(row, position, is_page);
    let (mut verticals, mut branches) = (String::new(), String::new());
    for (upper, lower) in [(trunk.top, trunk.hub), (trunk.hub, trunk.bottom)] {
        if upper < lower {
            let _ = write!(verticals, "M{x} {}V{}", y(upper) + BEND, y(lower) - BEND);
            branches.push_str(&corner(tip, x, y(trunk.hub), upper == trunk.hub));
        }
    }
    for &(_, row) in &trunk.branches {
        branches.push_str(&corner(tip, x, y(row), row < trunk.hub));
    }
    TrunkView { colour: trunk.lane % COLOURS, verticals, branches }
}

/// Returns the line from a row's box at `tip` to the lane at `x`, with its bend.
fn corner(tip: usize, x: usize, y: usize, bends_down: bool) -> String {
    let sign = if bends_down { "" } else { "-" };
    format!("M{tip} {y}H{}q-{BEND} 0 -{BEND} {sign}{BEND}", x + BEND)
}

fn link(map: &Map, edge: &Edge, trunk: usize) -> ArrowLink {
    let layout = &map.layout;
    let [start, end] = [edge.from, edge.to].map(|row| layout.line_y(row, trunk, true));
    ArrowLink {
        id: map.flow_id(edge),
        description: map.flow_title(edge),
        path: path(layout.tip, layout.lane(layout.trunks[trunk].lane), start, end),
    }
}

/// Returns the whole line of an arrow that leaves a box at the height `start`, and arrives at `end`.
pub(super) fn path(tip: usize, x: usize, start: usize, end: usize) -> String {
    let (sign, turn) = if start < end { ("", end - BEND) } else { ("-", end + BEND) };
    format!("{}V{turn}q0 {sign}{BEND} {BEND} {sign}{BEND}H{}", corner(tip, x, start, start < end), tip - 2)
}

impl Map {
    /// Returns the name of an arrow in the page's links.
    pub(super) fn flow_id(&self, edge: &Edge) -> String {
        format!("{}~{}", self.rows[edge.from].id, self.rows[edge.to].id)
    }

    pub(super) fn flow_title(&self, edge: &Edge) -> String {
        format!("{} to {}", self.rows[edge.from].name, self.rows[edge.to].name)
    }
}
