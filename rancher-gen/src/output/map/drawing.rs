//! The view for `map.svg.j2`: every shape with its coordinates.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use rancher_topology::Topology;
use rancher_topology::collections::CollectBTree as _;
use serde::Serialize;

use super::Map;
use super::lanes::{Trunk, incoming, outgoing};
use super::layout::{Extent, MARGIN, ROW, mono, pill, plain, widest};
use super::legend::{self, legend};
use super::live::{Live, Tally};
use super::rows::{Row, Subject, severity_name};
use super::words::{counted, part, ports};
use crate::output::docs::many;
use crate::template::Raw;

pub(super) const TEMPLATE: &str = "docs/map.svg.j2";

/// The radius of a flow's corner.
const BEND: usize = 6;

#[derive(Serialize)]
pub(super) struct Drawing {
    /// True inside the page, where the map has links and switches.
    is_page: bool,
    is_narrow: bool,
    title: String,
    description: String,
    width: usize,
    height: usize,
    /// The tops of the zones, subnets, columns and rows, and the bottom of the rows.
    levels: [usize; 5],
    /// The left edges of the names, the status and the findings.
    names_x: usize,
    status_x: usize,
    findings_x: usize,
    tip: usize,
    zones: Vec<Frame>,
    subnets: Vec<Frame>,
    columns: Vec<Frame>,
    rows: Vec<RowView>,
    flows: Flows,
    legend: Vec<legend::Entry>,
}

/// A zone, a subnet or a column.
#[derive(Serialize, Default)]
struct Frame {
    x: usize,
    width: usize,
    name: String,
    detail: String,
    id: String,
    failure: String,
}

#[derive(Serialize)]
struct RowView {
    id: String,
    y: usize,
    name: String,
    detail: String,
    is_outside: bool,
    status: [String; 2],
    /// The label of the incoming arrow, if there is one.
    ports: Option<String>,
    dots: Vec<Dot>,
    bars: Vec<Bar>,
    members: Option<Members>,
    findings: Option<(Raw, String)>,
}

#[derive(Serialize)]
struct Dot {
    column: usize,
    x: usize,
    mark: Raw,
    /// The number of instances and the width of its mark, in the column of a large pool.
    count: Option<(String, usize)>,
    /// The running version, if it fits into the column.
    version: String,
}

#[derive(Serialize)]
struct Bar {
    x: usize,
    width: usize,
    zone: usize,
}

#[derive(Serialize)]
struct Members {
    from: usize,
    to: usize,
    label: String,
    label_x: usize,
}

#[derive(Serialize, Default)]
struct Flows {
    /// The paths of all horizontal and all vertical lines.
    levels: String,
    trunks: String,
    /// The points where flows join, each with its mark.
    joins: Vec<(usize, usize, Raw)>,
    /// The id, the description and the whole path of each arrow.
    arrows: Vec<(String, String, String)>,
}

struct Painter<'m> {
    map: &'m Map,
    topology: &'m Topology,
    is_page: bool,
    live: Option<&'m Live>,
    /// The position and the zone of each subnet, by its id.
    subnets: BTreeMap<rancher_topology::topology::SubnetId, (usize, usize)>,
    marks: BTreeSet<&'static str>,
}

pub(super) fn drawing(map: &Map, topology: &Topology, is_page: bool, live: Option<&Live>) -> Drawing {
    let (layout, columns) = (&map.layout, &map.columns);
    let zones = columns.zones.iter().enumerate();
    let subnets = zones
        .flat_map(|(zone, own)| own.subnets.clone().map(move |one| (columns.subnets[one].id, (one, zone))));
    let mut painter =
        Painter { map, topology, is_page, live, subnets: subnets.collect(), marks: BTreeSet::new() };
    let servers: BTreeSet<usize> = map.edges.iter().map(|edge| edge.to).collect_btree();
    let rows: Vec<RowView> =
        (0..map.rows.len()).map(|row| painter.row(row, servers.contains(&row))).collect();
    let flows = painter.flows();
    painter.marks.extend(["failed", "lost", "cut"].into_iter().filter(|_| is_page));
    // A failure replaces the first line of the status.
    let most = widest(map.rows.iter().flat_map(|row| [row.cells.values().sum()]));
    let spare = if is_page {
        plain(&format!("{} left", part(most, most)), 12).max(plain("may be lost", 14))
    } else {
        0
    };
    let status =
        widest(rows.iter().map(|row| plain(&row.status[0], 12).max(plain(&row.status[1], 11)))).max(spare);
    let status_x = layout.grid.end() + 6;
    let findings =
        widest(rows.iter().filter_map(|row| row.findings.as_ref()).map(|(_, text)| 30 + plain(text, 11)));
    let width = (status_x + status + findings + MARGIN).max(420);
    let bottom = layout.rows_top(is_page) + rows.len() * ROW;
    let (legend, end) = legend(&painter.marks, bottom + 16, width);
    let frame = |extent: &Extent, name: &str, detail: &str| Frame {
        x: extent.x,
        width: extent.width,
        name: name.to_owned(),
        detail: detail.to_owned(),
        ..Frame::default()
    };
    let services = map.rows.iter().filter(|row| matches!(row.subject, Subject::Service(_))).count();
    Drawing {
        is_page,
        is_narrow: layout.is_narrow,
        title: format!("Map of {}", topology.name),
        description: format!(
            "{} on {}. Rows are clients and servers, columns are nodes, and arrows are flows.",
            counted(services, "service"),
            counted(topology.nodes.len(), "node")
        ),
        width,
        height: end + MARGIN / 2,
        levels: [MARGIN, layout.subnets_top, layout.columns_top, layout.rows_top(is_page), bottom],
        names_x: layout.tip + MARGIN,
        status_x,
        findings_x: status_x + status + 18,
        tip: layout.tip,
        zones: (columns.zones.iter().zip(&layout.zones))
            .map(|(zone, extent)| {
                let (name, failure) = zone.name.clone().unwrap_or_default();
                Frame { failure, ..frame(extent, &name, "") }
            })
            .collect(),
        subnets: (columns.subnets.iter().zip(&layout.subnets))
            .map(|(own, extent)| frame(extent, &own.name, own.kind))
            .collect(),
        columns: (columns.all.iter().zip(&layout.columns))
            .map(|(own, extent)| Frame {
                id: own.id.clone(),
                failure: own.failure.clone(),
                ..frame(extent, &own.name, &own.detail)
            })
            .collect(),
        rows,
        flows,
        legend,
    }
}

impl Painter<'_> {
    fn mark(&mut self, name: &'static str) -> Raw {
        self.marks.insert(name);
        Raw::word(name)
    }

    fn row(&mut self, position: usize, is_server: bool) -> RowView {
        let (row, layout) = (&self.map.rows[position], &self.map.layout);
        let (mut whole, mut tallies) = (Tally::default(), BTreeMap::<usize, Tally<'_>>::new());
        for (id, health) in self.live.iter().flat_map(|live| live.of(self.topology, row.subject)) {
            whole.add(health);
            tallies.entry(self.map.columns.of_node(self.topology[id].node)).or_default().add(health);
        }
        let dots = row
            .cells
            .iter()
            .map(|(column, count)| self.dot(row, *column, *count, tallies.get(column)))
            .collect();
        let bars: Vec<Bar> = (row.subnets.iter().filter_map(|id| self.subnets.get(id)))
            .map(|(subnet, zone)| Bar {
                x: layout.subnets[*subnet].x + 6,
                width: layout.subnets[*subnet].width - 12,
                zone: *zone,
            })
            .collect();
        self.marks.extend((!bars.is_empty()).then_some("managed"));
        let mut status = row.status.clone();
        if whole.all > 0 {
            status[0] = match (whole.unhealthy, whole.all - whole.healthy) {
                (0, 0) => format!("{} healthy", part(whole.all, whole.all)),
                (0, unknown) => format!("{} unknown", part(unknown, whole.all)),
                (unhealthy, _) => format!("{} not healthy", part(unhealthy, whole.all)),
            };
            status[1].extend([
                if status[1].is_empty() || whole.versions.is_empty() { "" } else { "; " },
                &whole.version(),
            ]);
        }
        RowView {
            id: row.id.clone(),
            y: layout.y(position, self.is_page),
            name: row.name.clone(),
            detail: row.detail.clone(),
            is_outside: row.subject.is_outside(),
            status,
            ports: is_server.then(|| layout.ports[position].clone()),
            dots,
            bars,
            members: self.members(row),
            findings: row.worst.map(|(worst, _)| Raw::word(severity_name(worst))).zip(row.findings_label()),
        }
    }

    fn dot(&mut self, row: &Row, column: usize, count: usize, tally: Option<&Tally<'_>>) -> Dot {
        let extent = self.map.layout.columns[column];
        let is_group = self.map.columns.all[column].nodes.len() > 1;
        let mark = match (tally, row.subject) {
            (Some(tally), _) => tally.state(),
            _ if is_group => "count",
            (_, Subject::Service(id)) if self.topology[id].is_job() => "job",
            (_, Subject::Mesh(_)) => "tunnel",
            (_, Subject::Pool(_)) => "node",
            _ => "instance",
        };
        Dot {
            column,
            x: extent.centre(),
            mark: self.mark(mark),
            count: is_group.then(|| (many::count(count), pill(count))),
            version: tally
                .map(Tally::version)
                .filter(|text| plain(text, 10) < extent.width)
                .unwrap_or_default(),
        }
    }

    fn members(&mut self, row: &Row) -> Option<Members> {
        let own = match row.subject {
            Subject::Mesh(id) => self.topology[id].published.to_string(),
            _ if row.members.flows.is_empty() => return None,
            _ => ports(&row.members.ports, 12),
        };
        let layout = &self.map.layout;
        let (first, last) =
            (layout.columns[*row.cells.keys().next()?], layout.columns[*row.cells.keys().last()?]);
        let (from, to) = match row.cells.values().sum() {
            1_usize => return None,
            _ if row.cells.len() == 1 => (first.x + 2, first.end() - 2),
            _ => (first.centre(), last.centre()),
        };
        self.marks.insert("members");
        // The label stays inside the grid, unless the grid is narrower.
        let half = mono(&own) / 2;
        let label_x = from.midpoint(to).min(layout.grid.end().saturating_sub(half)).max(layout.grid.x + half);
        Some(Members {
            from,
            to,
            label: if 2 * half > layout.grid.width { String::new() } else { own },
            label_x,
        })
    }

    fn level(&self, level: usize) -> usize {
        let y = self.map.layout.y(level / 2, self.is_page);
        if level == incoming(level / 2) { y - 2 } else { y + 12 }
    }

    fn flows(&mut self) -> Flows {
        let (map, mut flows) = (self.map, Flows::default());
        let (layout, tip) = (&map.layout, map.layout.tip);
        let levels = |trunk: &Trunk| {
            trunk.branches.iter().map(|(_, level)| *level).chain([trunk.hub]).collect::<Vec<_>>()
        };
        let mut outermost: BTreeMap<usize, usize> = BTreeMap::new();
        for trunk in &layout.trunks {
            for level in levels(trunk) {
                let lane = outermost.entry(level).or_default();
                *lane = trunk.lane.max(*lane);
            }
        }
        let mut corners = BTreeSet::new();
        for trunk in &layout.trunks {
            let x = layout.lane(trunk.lane);
            let is_rule = |level| {
                trunk
                    .branches
                    .iter()
                    .any(|(edge, own)| *own == level && !map.edges[*edge].traffic.undeclared.is_empty())
            };
            let [top, bottom] =
                [trunk.top, trunk.bottom].map(|level| outermost[&level] == trunk.lane && !is_rule(level));
            let (start, end) = (self.level(trunk.top), self.level(trunk.bottom));
            let _ = if top {
                write!(flows.trunks, "M{} {start}q-{BEND} 0 -{BEND} {BEND}", x + BEND)
            } else {
                write!(flows.trunks, "M{x} {start}")
            };
            let _ = if bottom {
                write!(flows.trunks, "V{}q0 {BEND} {BEND} {BEND}", end - BEND)
            } else {
                write!(flows.trunks, "V{end}")
            };
            let own = [top.then_some(trunk.top), bottom.then_some(trunk.bottom)];
            corners.extend(own.into_iter().flatten());
            for (level, edge) in
                trunk.branches.iter().map(|(edge, level)| (*level, Some(*edge))).chain([(trunk.hub, None)])
            {
                if !own.contains(&Some(level)) {
                    let is_rule = edge.is_some_and(|edge| !map.edges[edge].traffic.undeclared.is_empty());
                    flows.joins.push((
                        x,
                        self.level(level),
                        self.mark(if is_rule { "rule" } else { "branch" }),
                    ));
                }
            }
        }
        for (level, lane) in &outermost {
            let x = layout.lane(*lane) + if corners.contains(level) { BEND } else { 0 };
            let _ = write!(flows.levels, "M{x} {}H{}", self.level(*level), tip - 2);
        }
        self.marks.extend((!map.edges.is_empty()).then_some("flow"));
        self.marks.extend(outermost.values().any(|lane| *lane > 0).then_some("crossing"));
        if self.is_page {
            let lanes: BTreeMap<usize, usize> = layout
                .trunks
                .iter()
                .flat_map(|trunk| trunk.branches.iter().map(|(edge, _)| (*edge, trunk.lane)))
                .collect_btree();
            flows.arrows = lanes.into_iter().map(|(edge, lane)| self.arrow(edge, lane)).collect();
        }
        flows
    }

    fn arrow(&self, edge: usize, lane: usize) -> (String, String, String) {
        let (map, edge) = (self.map, &self.map.edges[edge]);
        let (start, end) = (self.level(outgoing(edge.from)), self.level(incoming(edge.to)));
        let (x, tip) = (map.layout.lane(lane) + BEND, map.layout.tip - 2);
        let (sign, turn) = if start < end { ("", end - BEND) } else { ("-", end + BEND) };
        let path = format!(
            "M{tip} {start}H{x}q-{BEND} 0 -{BEND} {sign}{BEND}V{turn}q0 {sign}{BEND} {BEND} {sign}{BEND}H{tip}"
        );
        (map.flow_id(edge), format!("{} to {}", map.rows[edge.from].name, map.rows[edge.to].name), path)
    }
}

impl Map {
    /// Returns the name of an arrow in the page's links.
    pub(super) fn flow_id(&self, edge: &super::Edge) -> String {
        format!("{}~{}", self.rows[edge.from].id, self.rows[edge.to].id)
    }
}
