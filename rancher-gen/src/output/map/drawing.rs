//! The view for `map.svg.j2`: every shape with its coordinates.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::Topology;
use serde::Serialize;

use super::Map;
use super::arrows::{self, Flows};
use super::label::{BACKUP_PROBLEM, LINE_HEIGHT, LineKind, NAME_HEIGHT};
use super::layout::{Extent, MARGIN, PADDING, mono, pill, plain, widest};
use super::legend::{self, legend};
use super::live::{Live, Tally};
use super::rows::{Row, Subject};
use super::words::{counted, part, ports};
use crate::output::docs::many;
use crate::template::Raw;

pub(super) const TEMPLATE: &str = "docs/map.svg.j2";

#[derive(Serialize)]
pub(super) struct Drawing {
    /// True inside the page, where the map has links and switches.
    is_page: bool,
    is_narrow: bool,
    title: String,
    description: String,
    /// The width and the height.
    size: [usize; 2],
    /// The tops of the zones, subnets, columns and rows, and the bottom of the rows.
    levels: [usize; 5],
    /// The left edges of the rows' boxes, the names, the grid and the status.
    tip: usize,
    names_x: usize,
    grid_x: usize,
    status_x: usize,
    zones: Vec<Frame>,
    subnets: Vec<Frame>,
    columns: Vec<Frame>,
    rows: Vec<RowView>,
    arrows: Flows,
    /// The picture has it below the rows. The page has it outside the map, where it can wrap.
    pub(super) legend: Vec<legend::Entry>,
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
    top: usize,
    height: usize,
    y: usize,
    /// The lines of the name, each with its baseline.
    name_lines: Vec<(String, usize)>,
    lines: Vec<LineView>,
    is_outside: bool,
    status: [String; 2],
    dots: Vec<Dot>,
    bars: Vec<Bar>,
    members: Option<Members>,
}

/// A line below the name of a row.
#[derive(Serialize)]
struct LineView {
    class: Raw,
    mark: Option<Raw>,
    text: String,
    y: usize,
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
    let rows: Vec<RowView> = (0..map.rows.len()).map(|row| painter.row(row)).collect();
    painter.marks.extend(arrows::marks(map));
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
    let width = (status_x + status + MARGIN).max(420);
    let bottom = layout.top(rows.len(), is_page);
    let (legend, end) = legend(&painter.marks, bottom + 16, width);
    let frame = |extent: &Extent, name: &str, detail: &str| Frame {
        x: extent.x,
        width: extent.width,
        name: name.to_owned(),
        detail: detail.to_owned(),
        ..Frame::default()
    };
    Drawing {
        is_page,
        is_narrow: layout.is_narrow,
        title: format!("Map of {}", topology.name),
        description: format!(
            "{} on {}. Rows are clients and servers, columns are nodes, and arrows are flows.",
            counted(map.service_count(), "service"),
            counted(topology.nodes.len(), "node")
        ),
        size: [width, if is_page { bottom + MARGIN } else { end + MARGIN / 2 }],
        levels: [MARGIN, layout.subnets_top, layout.columns_top, layout.rows_top(is_page), bottom],
        tip: layout.tip,
        names_x: layout.tip + PADDING,
        grid_x: layout.grid.x,
        status_x,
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
        arrows: Flows::of(map, is_page),
        legend,
    }
}

impl Painter<'_> {
    fn mark(&mut self, name: &'static str) -> Raw {
        self.marks.insert(name);
        Raw::word(name)
    }

    fn row(&mut self, position: usize) -> RowView {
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
        let (top, y) = (layout.top(position, self.is_page), layout.y(position, self.is_page));
        let label = &layout.labels[position];
        let first_baseline = y - label.height() / 2 + NAME_HEIGHT - 3;
        let last_baseline = first_baseline + (label.name.len() - 1) * NAME_HEIGHT;
        RowView {
            id: row.id.clone(),
            top,
            height: layout.top(position + 1, self.is_page) - top,
            y,
            name_lines: label.name.iter().cloned().zip((first_baseline..).step_by(NAME_HEIGHT)).collect(),
            lines: self.lines(position, last_baseline),
            is_outside: row.subject.is_outside(),
            status,
            dots,
            bars,
            members: self.members(row),
        }
    }

    /// Returns the lines below a name whose last line is at `y`.
    fn lines(&mut self, position: usize, mut y: usize) -> Vec<LineView> {
        let map = self.map;
        let subject = map.rows[position].subject;
        let mut lines = Vec::new();
        for (kind, text) in &map.layout.labels[position].lines {
            y += LINE_HEIGHT;
            let (class, mark, text) = match kind {
                LineKind::Domain => ("domain", None, text.as_str()),
                LineKind::Detail => ("faint", None, text.as_str()),
                LineKind::Backup if self.has_backup_problem(subject) => {
                    ("backups red", Some(Raw::word("error")), BACKUP_PROBLEM)
                }
                LineKind::Backup => ("backups", Some(self.mark("backup")), text.as_str()),
                LineKind::Findings(severity) => {
                    ("findings", Some(Raw::word(severity.as_str())), text.as_str())
                }
            };
            lines.push(LineView { class: Raw::word(class), mark, text: text.to_owned(), y });
        }
        lines
    }

    fn has_backup_problem(&self, subject: Subject) -> bool {
        let Some(live) = self.live else { return false };
        let jobs = subject.backup_jobs(self.topology);
        let instances = jobs.iter().flat_map(|job| self.topology.instances_of(*job));
        instances
            .filter_map(|id| live.health(self.topology, id))
            .any(|health| health.is_healthy == Some(false))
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
}
