//! The page: the map with the answers to its questions.
//!
//! A *question* is the text behind `#` in the page's address, such as `fail=db-1,db-2`. Its answer is a `Panel`, which the
//! script only displays. `docs/index.html` holds the likely questions (`stored`), and `serve` answers any.

mod about;
mod failures;
mod files;
mod findings;
mod matrix;
mod pack;
mod panel;
mod path;
mod reach;
mod stored;

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::OnceLock;

use rancher_topology::failure::Search;
use rancher_topology::lint::Report;
use serde::Serialize;

use super::drawing::{self, drawing};
use super::words::{Words, counted, ports};
use super::{Live, Map};
use crate::answers::{Analysis, InvalidQuestion};
use crate::template::{Raw, TemplateError, Templates};
use crate::tree::Tree;
use panel::Panel;

const STYLE: &str = include_str!("../../../../templates/docs/page.css");
const SCRIPT: &str = include_str!("../../../../templates/docs/page.js");

/// A validated topology with its map.
pub struct Page<'t> {
    analysis: Analysis<'t>,
    report: &'t Report,
    templates: &'t Templates,
    map: Map,
    words: Words<'t>,
    /// The things that `about` can name.
    items: BTreeMap<String, Item>,
    /// The arrows that end and that start at each row.
    arrows: Vec<[Vec<usize>; 2]>,
    /// True for `serve`, which has time for one large question.
    is_served: bool,
    tree: OnceLock<Cow<'t, Tree>>,
    search: OnceLock<Option<Search>>,
}

#[derive(Clone, Copy)]
enum Item {
    Row(usize),
    Column(usize),
    Flow(usize),
}

/// The state of `serve`.
#[derive(Debug, Default, Serialize)]
#[non_exhaustive]
pub struct Served {
    /// The topology file, quoted for a shell.
    pub file: String,
    /// The number that changes with the page.
    pub version: u64,
    /// The errors of the file, if the map shows an earlier version.
    pub errors: Option<String>,
    #[serde(skip)]
    pub live: Option<Live>,
}

#[derive(Serialize)]
struct View<'v> {
    environment: Option<&'v str>,
    title: String,
    facts: [String; 2],
    findings: findings::Badge,
    problems: &'v [String],
    served: Option<&'v Served>,
    map: Raw,
    data: Raw,
    style: Raw,
    script: Raw,
}

/// The input of the script.
#[derive(Serialize)]
struct Data<'d> {
    environment: Option<&'d str>,
    served: Option<&'d Served>,
    /// The name, the description, the id, the word for `reach` and further words for the search, of each row and column.
    items: Vec<[String; 5]>,
    answers: Vec<String>,
}

impl<'t> Page<'t> {
    /// Prepares the page for `serve`. Returns `None` if the report has no topology.
    pub fn served(report: &'t Report, templates: &'t Templates) -> Option<Self> {
        Self::new(report, templates, true)
    }

    /// Prepares `docs/index.html`. `tree` has the other files, if they are all rendered.
    pub fn rendered(report: &'t Report, templates: &'t Templates, tree: Option<&'t Tree>) -> Option<Self> {
        let page = Self::new(report, templates, false)?;
        Some(Self { tree: tree.map_or_else(OnceLock::new, |tree| Cow::Borrowed(tree).into()), ..page })
    }

    fn new(report: &'t Report, templates: &'t Templates, is_served: bool) -> Option<Self> {
        let analysis = Analysis::of(report)?;
        let words = Words::of(analysis.topology);
        let map = Map::of(&analysis, Some(report), &words);
        let mut arrows = vec![[Vec::new(), Vec::new()]; map.rows.len()];
        for (position, edge) in map.edges.iter().enumerate() {
            arrows[edge.to][0].push(position);
            arrows[edge.from][1].push(position);
        }
        let items = (map
            .rows
            .iter()
            .enumerate()
            .map(|(position, row)| (row.id.clone(), Item::Row(position))))
        .chain(
            map.columns
                .all
                .iter()
                .enumerate()
                .map(|(position, own)| (own.id.clone(), Item::Column(position))),
        )
        .chain(map.edges.iter().enumerate().map(|(position, edge)| (map.flow_id(edge), Item::Flow(position))))
        .collect();
        let (tree, search) = Default::default();
        Some(Self { analysis, report, templates, map, words, items, arrows, is_served, tree, search })
    }

    /// Renders `docs/map.svg`.
    ///
    /// # Errors
    /// Fails if a custom template is invalid.
    pub fn picture(&self) -> Result<String, TemplateError> {
        self.map.picture(self.analysis.topology, self.templates)
    }

    /// Renders the page. Without `served`, it holds its answers.
    ///
    /// # Errors
    /// Fails if a custom template is invalid.
    pub fn html(&self, served: Option<&Served>) -> Result<String, TemplateError> {
        let (topology, live) = (self.analysis.topology, served.and_then(|own| own.live.as_ref()));
        let rows = self.map.rows.iter().enumerate().map(|(position, own)| {
            let incoming = self.arrows[position][0]
                .iter()
                .map(|edge| &self.map.edges[*edge].traffic)
                .chain([&own.members]);
            let all: Vec<_> = incoming
                .flat_map(|traffic| traffic.ports.iter().chain(&traffic.undeclared))
                .copied()
                .collect();
            [&own.name, &own.detail, &own.id, &own.word.clone().unwrap_or_default(), &ports(&all, usize::MAX)]
                .map(String::clone)
        });
        let columns = self.map.columns.all.iter().map(|own| {
            let subnet = &topology[topology[own.nodes[0]].subnet];
            let place = format!("{} {}", subnet.name, subnet.zone.as_deref().unwrap_or_default());
            [&own.name, &own.detail, &own.id, &own.word, &place].map(String::clone)
        });
        let map = self.templates.part(drawing::TEMPLATE, &drawing(&self.map, topology, true, live))?;
        let rest = map.as_str().len() + STYLE.len() + SCRIPT.len();
        let answers = if served.is_some() { Vec::new() } else { self.stored(rest) };
        let services =
            self.map.rows.iter().filter(|row| matches!(row.subject, super::Subject::Service(_))).count();
        let environment = topology.environment.as_deref();
        let view = View {
            environment,
            title: topology.title.as_ref().map_or_else(|| topology.name.to_string(), ToString::to_string),
            facts: [counted(topology.nodes.len(), "node"), counted(services, "service")],
            findings: findings::badge(self.report),
            problems: live.map_or(&[], |live| &live.problems),
            served,
            map,
            data: Raw::json(&Data { environment, served, items: rows.chain(columns).collect(), answers }),
            style: Raw::word(STYLE),
            script: Raw::word(SCRIPT),
        };
        self.templates.render("docs/index.html.j2", &view)
    }

    /// Answers a question for `serve`, as JSON.
    pub fn json(&self, question: &str, live: Option<&Live>) -> String {
        serde_json::to_string(&self.answer(question, live)).unwrap_or_default()
    }

    /// Returns `None` if the answer is too large.
    fn answer(&self, question: &str, live: Option<&Live>) -> Option<Panel> {
        let parts: Vec<(&str, &str)> = question.split('&').filter_map(|part| part.split_once('=')).collect();
        let answer = match parts[..] {
            [] => Ok(self.overview()),
            [("about", id)] => self.about(id, live),
            [("fail", names)] => self.failed(names),
            [("from", from), ("to", to)] => self.reach(from, to, None),
            [("from", from), ("to", to), ("port", port)] => self.reach(from, to, Some(port)),
            [("tab", "connections")] => return self.matrix(),
            [("tab", "failures")] => return self.smallest_failures(),
            [("tab", "findings")] => Ok(self.findings()),
            [("tab", "files")] => Ok(self.files()),
            _ => Err(InvalidQuestion::new("this link is not a question", "choose something on the map")),
        };
        Some(answer.unwrap_or_else(Panel::from))
    }
}
