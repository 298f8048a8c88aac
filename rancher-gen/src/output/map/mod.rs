//! The map of a cluster: a grid with a row for each client and server, and a column for each node.
//!
//! `rows`, `edges` and `columns` say what is on the map, `order` and `layout` where it is, and `drawing` and `arrows` make the
//! view for `docs/map.svg`. `page` adds the answers for `docs/index.html` and `serve`.
//!
//! It estimates the width of text for the widest common font. It runs after the outputs whose files the page links to.

mod arrows;
mod columns;
mod drawing;
mod edges;
mod label;
mod lanes;
mod layout;
mod legend;
mod live;
mod order;
mod page;
mod rows;
mod rules;
mod words;

use std::collections::BTreeMap;

use rancher_topology::Topology;
use rancher_topology::lint::Report;

pub(crate) use live::{Health, Live};
pub(crate) use page::{Page, Served};

use super::{Context, RenderError, Rendering};
use crate::answers::Analysis;
use crate::template::{TemplateError, Templates};
use crate::tree::{Mode, PAGE, PICTURE};
use columns::Columns;
use edges::Edge;
use layout::Layout;
use rows::{Row, Subject};
use words::Words;

/// The contents of the map and their positions.
struct Map {
    /// From top to bottom.
    rows: Vec<Row>,
    positions: BTreeMap<Subject, usize>,
    edges: Vec<Edge>,
    columns: Columns,
    layout: Layout,
}

impl Map {
    /// With a report, the rows have their findings.
    fn of(analysis: &Analysis<'_>, report: Option<&Report>, words: &Words<'_>) -> Self {
        let topology = analysis.topology;
        let links = edges::links(analysis);
        let subjects = order::ordered(topology, rows::subjects(topology, &links), &links.between);
        let positions = subjects.iter().enumerate().map(|(position, one)| (*one, position)).collect();
        let columns = Columns::of(topology, words);
        let mut rows: Vec<Row> = subjects
            .iter()
            .map(|one| Row::of(analysis.simulation(), *one, &links, &columns, words))
            .collect();
        rows::add_domains(topology, &positions, &mut rows);
        if let Some(report) = report {
            rows::add_findings(analysis, report, &positions, &mut rows);
        }
        let edges = links.edges(&positions);
        let layout = Layout::of(&rows, &edges, &columns);
        Self { rows, positions, edges, columns, layout }
    }

    /// Counts the services and jobs that have a row.
    fn service_count(&self) -> usize {
        self.rows.iter().filter(|row| matches!(row.subject, Subject::Service(_))).count()
    }

    fn picture(&self, topology: &Topology, templates: &Templates) -> Result<String, TemplateError> {
        templates.render(drawing::TEMPLATE, &drawing::drawing(self, topology, false, None))
    }
}

/// Adds the picture to a tree. The page needs a report, which has the findings and the lines of the file.
///
/// `is_whole` says that the tree has all other files, to which the page links.
pub(super) fn render(cx: &Context<'_>, is_whole: bool, out: &mut Rendering) -> Result<(), RenderError> {
    let tree = is_whole.then_some(&out.tree);
    let Some(page) = cx.report.and_then(|report| Page::rendered(report, cx.templates, tree)) else {
        let map =
            Map::of(&Analysis::new(cx.topology, cx.flows, cx.policy, ""), None, &Words::of(cx.topology));
        return out.file(PICTURE, map.picture(cx.topology, cx.templates)?, Mode::Plain);
    };
    let (picture, html) = (page.picture()?, page.html(None)?);
    drop(page);
    out.file(PICTURE, picture, Mode::Plain)?;
    out.file(PAGE, html, Mode::Plain)
}
