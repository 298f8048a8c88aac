//! The positions on the map, in pixels.

use super::columns::{Column, Columns};
use super::edges::Edge;
use super::lanes::{Trunk, trunks};
use super::rows::Row;
use super::words::{part, ports};
use crate::output::docs::many;

pub(super) const MARGIN: usize = 16;
pub(super) const ROW: usize = 44;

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

pub(super) struct Layout {
    pub(super) trunks: Vec<Trunk>,
    /// The label on each row's incoming arrow.
    pub(super) ports: Vec<String>,
    inner_lane: usize,
    lane_step: usize,
    /// The tips of the arrows.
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
        let lane_step = if lanes > 12 { 10 } else { 14 };
        let mut incoming = vec![Vec::new(); rows.len()];
        for edge in edges {
            incoming[edge.to].extend(edge.traffic.ports.iter().chain(&edge.traffic.undeclared));
        }
        let ports: Vec<String> = incoming.iter().map(|all| ports(all, 16)).collect();
        let inner_lane = MARGIN + 4 + lanes.saturating_sub(1) * lane_step;
        let tip = if lanes == 0 { 0 } else { inner_lane + 26 + widest(ports.iter().map(|text| mono(text))) };
        let names = widest(rows.iter().map(|row| bold(&row.name, 13).max(plain(&row.detail, 11))));
        let is_narrow = columns.all.len() > MOST_WIDE_COLUMNS;
        let has_zones = columns.zones.iter().any(|zone| zone.name.is_some());
        let subnets_top = MARGIN + if has_zones { 28 } else { 4 };
        let has_kinds = columns.subnets.iter().any(|subnet| !subnet.kind.is_empty());
        let mut layout = Self {
            trunks,
            ports,
            inner_lane,
            lane_step,
            tip,
            grid: Extent { x: tip + MARGIN + names + 12, width: 0 },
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
        layout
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

    /// Returns the middle of a row.
    pub(super) const fn y(&self, row: usize, is_page: bool) -> usize {
        self.rows_top(is_page) + row * ROW + ROW / 2
    }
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
