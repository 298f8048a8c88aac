//! The positions on the map, in pixels.

use std::collections::BTreeMap;

use rancher_topology::scalar::Ports;

use super::columns::{Column, Columns};
use super::edges::Edge;
use super::label::Label;
use super::lanes::{Trunk, trunks};
use super::rows::Row;
use super::words::{part, ports};
use crate::output::docs::many;

pub(super) const MARGIN: usize = 16;

/// The room between the text of a row and the edge of its box.
pub(super) const PADDING: usize = 8;

/// The least height of a row.
const ROW: usize = 44;

/// The room above a line that leaves a row, and above one that arrives with its ports.
const OUTGOING_LINE: usize = 9;
const INCOMING_LINE: usize = 18;

/// The room around a switch.
pub(super) const SWITCH: usize = 24;

/// With more columns, their names stand upright.
const MOST_WIDE_COLUMNS: usize = 10;

/// A horizontal extent.
#[derive(Clone, Copy)]
pub(super) struct Extent {
    pub(super) x: usize,
    pub(super) width: usize,
}

impl Extent {
    pub(super) const fn centre(self) -> usize {
        self.x + self.width / 2
    }

    pub(super) const fn end(self) -> usize {
        self.x + self.width
    }
}

/// The horizontal line between a row and a trunk.
pub(super) struct RowLine {
    /// The distance from the top of the row.
    offset: usize,
    /// The label of the arrow. `None` if the line leaves the row.
    pub(super) ports: Option<String>,
}

pub(super) struct Layout {
    pub(super) trunks: Vec<Trunk>,
    /// By the positions of the row and the trunk.
    pub(super) lines: BTreeMap<(usize, usize), RowLine>,
    pub(super) labels: Vec<Label>,
    /// The top of each row and the bottom of the last one, from the top of the first one.
    row_offsets: Vec<usize>,
    inner_lane: usize,
    lane_step: usize,
    /// The tips of the arrows, and the left edge of the rows' boxes.
    pub(super) tip: usize,
    pub(super) grid: Extent,
    pub(super) zones: Vec<Extent>,
    pub(super) subnets: Vec<Extent>,
    pub(super) columns: Vec<Extent>,
    pub(super) is_narrow: bool,
    pub(super) subnets_top: usize,
    pub(super) columns_top: usize,
    /// The height of a column's name and address.
    pub(super) heading: usize,
}

impl Layout {
    pub(super) fn of(rows: &[Row], edges: &[Edge], columns: &Columns) -> Self {
        let trunks = trunks(edges);
        let lanes = trunks.iter().map(|trunk| trunk.lane + 1).max().unwrap_or(0);
        let lane_step = if lanes > 12 { 10 } else { 13 };
        let lines = row_lines(&trunks, edges);
        let ports = widest(lines.values().filter_map(|line| line.ports.as_deref()).map(mono));
        let inner_lane = MARGIN / 2 + lanes.saturating_sub(1) * lane_step;
        let tip = if lanes == 0 { MARGIN } else { inner_lane + 24 + ports };
        let labels: Vec<Label> = rows.iter().map(Label::of).collect();
        let names = widest(labels.iter().map(Label::width));
        let is_narrow = columns.all.len() > MOST_WIDE_COLUMNS;
        let has_zones = columns.zones.iter().any(|zone| zone.name.is_some());
        let subnets_top = MARGIN + if has_zones { 28 } else { 4 };
        let has_kinds = columns.subnets.iter().any(|subnet| !subnet.kind.is_empty());
        let mut layout = Self {
            trunks,
            lines,
            labels,
            row_offsets: vec![0],
            inner_lane,
            lane_step,
            tip,
            grid: Extent { x: tip + names + 3 * PADDING, width: 0 },
            zones: Vec::new(),
            subnets: Vec::new(),
            columns: Vec::new(),
            is_narrow,
            subnets_top,
            columns_top: subnets_top + if has_kinds { 36 } else { 22 },
            heading: if is_narrow {
                14 + widest(columns.all.iter().map(|own| bold(&own.name, 12)))
            } else {
                38
            },
        };
        layout.place(columns);
        for row in 0..rows.len() {
            layout.place_row(row);
        }
        layout
    }

    /// Gives the next row the height for its text and its lines, and stacks the lines around its middle.
    fn place_row(&mut self, row: usize) {
        let mut lines: Vec<_> = self.lines.range_mut((row, 0)..(row + 1, 0)).collect();
        lines.sort_by_key(|((_, trunk), _)| self.trunks[*trunk].rank_at(row));
        let room = |line: &RowLine| if line.ports.is_some() { INCOMING_LINE } else { OUTGOING_LINE };
        let stack = lines.iter().map(|(_, line)| room(line)).sum::<usize>() + OUTGOING_LINE;
        let height = ROW.max(self.labels[row].height() + 14).max(stack + 4);
        let mut offset = (height - stack) / 2;
        for (_, line) in lines {
            offset += room(line);
            line.offset = offset;
        }
        self.row_offsets.push(self.row_offsets[row] + height);
    }

    /// Places the columns. A zone or subnet with a long name spreads its contents.
    fn place(&mut self, columns: &Columns) {
        let widths: Vec<usize> = columns.all.iter().map(|column| self.width_of(column)).collect();
        let contents = |all: &[usize]| all.iter().map(|width| width + 4).sum::<usize>() + 4;
        let subnet_widths: Vec<usize> = (columns.subnets.iter())
            .map(|own| {
                contents(&widths[own.columns.clone()])
                    .max(16 + plain(&own.name, 11).max(plain(own.kind, 11)))
                    .max(52)
            })
            .collect();
        let mut x = self.grid.x;
        for zone in &columns.zones {
            let own = &subnet_widths[zone.subnets.clone()];
            let name = zone.name.as_ref().map_or(0, |(name, _)| 16 + bold(name, 12) + SWITCH);
            let extent = Extent { x, width: contents(own).max(name) };
            for (subnet, inner) in columns.subnets[zone.subnets.clone()].iter().zip(spread(extent, own)) {
                self.columns.extend(spread(inner, &widths[subnet.columns.clone()]));
                self.subnets.push(inner);
            }
            self.zones.push(extent);
            x = extent.end() + 8;
        }
        self.grid.width = x - self.grid.x;
    }

    fn width_of(&self, column: &Column) -> usize {
        let count = column.nodes.len();
        match (self.is_narrow, count) {
            (true, 1) => SWITCH + 2,
            (true, _) => pill(count) + 6,
            (false, _) => {
                let down = if count == 1 { 0 } else { plain(&format!("{} down", part(count, count)), 11) };
                14 + bold(&column.name, 12).max(plain(&column.detail, 11)).max(down)
            }
        }
    }

    pub(super) const fn lane(&self, lane: usize) -> usize {
        self.inner_lane - lane * self.lane_step
    }

    /// Returns the top of the first row. The page has a switch below each column's heading.
    pub(super) const fn rows_top(&self, is_page: bool) -> usize {
        self.columns_top + self.heading + if is_page { SWITCH } else { 0 }
    }

    /// Returns the top of a row. The position after the last row gives the bottom of the rows.
    pub(super) fn top(&self, row: usize, is_page: bool) -> usize {
        self.rows_top(is_page) + self.row_offsets[row]
    }

    /// Returns the middle of a row.
    pub(super) fn y(&self, row: usize, is_page: bool) -> usize {
        self.top(row, is_page).midpoint(self.top(row + 1, is_page))
    }

    /// Returns the height at which a trunk meets one of its rows.
    pub(super) fn line_y(&self, row: usize, trunk: usize, is_page: bool) -> usize {
        self.top(row, is_page) + self.lines[&(row, trunk)].offset
    }
}

/// Returns the lines of all rows with their labels. They have no position yet.
fn row_lines(trunks: &[Trunk], edges: &[Edge]) -> BTreeMap<(usize, usize), RowLine> {
    let mut lines = BTreeMap::new();
    for (position, trunk) in trunks.iter().enumerate() {
        let mut incoming: BTreeMap<usize, Vec<Ports>> = BTreeMap::new();
        for edge in trunk.branches.iter().map(|(edge, _)| &edges[*edge]) {
            lines.insert((edge.from, position), RowLine { offset: 0, ports: None });
            incoming
                .entry(edge.to)
                .or_default()
                .extend(edge.traffic.ports.iter().chain(&edge.traffic.undeclared));
        }
        for (row, all) in incoming {
            lines.insert((row, position), RowLine { offset: 0, ports: Some(ports(&all, 16)) });
        }
    }
    lines
}

/// Puts items side by side into `room`, and shares the spare width between them.
fn spread(room: Extent, widths: &[usize]) -> Vec<Extent> {
    let needed: usize = widths.iter().map(|width| width + 4).sum();
    let spare = room.width.saturating_sub(needed + 4) / widths.len().max(1);
    let place = |x: &mut usize, width: &usize| {
        let own = Extent { x: *x, width: width + spare };
        *x = own.end() + 4;
        Some(own)
    };
    widths.iter().scan(room.x + 4, place).collect()
}

pub(super) fn widest(widths: impl Iterator<Item = usize>) -> usize {
    widths.max().unwrap_or(0)
}

/// The width of the mark that counts instances.
pub(super) fn pill(count: usize) -> usize {
    12 + bold(&many::count(count), 11)
}

/// Estimates the width of a text. The reader's font is unknown, so the figures suit DejaVu Sans, which is wider than
/// the other system fonts.
pub(super) fn plain(text: &str, size: usize) -> usize {
    let hundredths = |letter: char| match letter {
        'i' | 'j' | 'l' | 'I' | 'J' => 30,
        ' ' | '.' | ',' | ':' | '/' => 34,
        '-' | 'f' | 'r' | 't' => 41,
        'c' | 's' | 'z' | '_' | '*' => 55,
        'm' | 'w' | 'M' | 'W' | '@' | '%' => 100,
        'a'..='z' | '0'..='9' => 64,
        _ if letter.is_ascii() => 80,
        _ => 130,
    };
    (text.chars().map(hundredths).sum::<usize>() * size).div_ceil(100)
}

pub(super) fn bold(text: &str, size: usize) -> usize {
    plain(text, size) * 115 / 100 + 1
}

/// The width of a list of ports.
pub(super) fn mono(text: &str) -> usize {
    text.len() * 67 / 10
}
