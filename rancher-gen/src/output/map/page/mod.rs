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
mod partitions;
mod path;
mod reach;
mod stored;

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::OnceLock;

use indexmap::IndexSet;
use rancher_topology::failure::Search;
use rancher_topology::lint::Report;
use serde::Serialize;

use super::drawing::{self, drawing};
use super::words::{Words, counted, ports};
use super::{Live, Map, legend};
use crate::answers::{Analysis, InvalidQuestion};
use crate::template::{Raw, TemplateError, Templates, built_in_file};
use crate::tree::Tree;
use panel::Panel;

const STYLE: &str = "docs/page.css";
const SCRIPT: &str = "docs/page.js";

/// A validated topology with its map.
pub(crate) struct Page<'t> {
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
    files_by_owner: OnceLock<files::FilesByOwner>,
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
pub(crate) struct Served {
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
    legend: &'v [legend::Entry],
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
    /// Further words for `reach`, which can only be servers.
    domains: Vec<&'d str>,
    answers: Vec<String>,
}

impl<'t> Page<'t> {
    /// Prepares the page for `serve`. Returns `None` if the report has no topology.
    pub(crate) fn served(report: &'t Report, templates: &'t Templates) -> Option<Self> {
        Self::new(report, templates, true)
    }

    /// Prepares `docs/index.html`. `tree` has the other files, if they are all rendered.
    pub(crate) fn rendered(
        report: &'t Report,
        templates: &'t Templates,
        tree: Option<&'t Tree>,
    ) -> Option<Self> {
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
        let (tree, files_by_owner, search) = Default::default();
        Some(Self {
            analysis,
            report,
            templates,
            map,
            words,
            items,
            arrows,
            is_served,
            tree,
            files_by_owner,
            search,
        })
    }

    /// Renders `docs/map.svg`.
    ///
    /// # Errors
    /// Fails if a custom template is invalid.
    pub(crate) fn picture(&self) -> Result<String, TemplateError> {
        self.map.picture(self.analysis.topology, self.templates)
    }

    /// Renders the page. Without `served`, it holds its answers.
    ///
    /// # Errors
    /// Fails if a custom template is invalid.
    pub(crate) fn html(&self, served: Option<&Served>) -> Result<String, TemplateError> {
        let (topology, live) = (self.analysis.topology, served.and_then(|own| own.live.as_ref()));
        let rows = self.map.rows.iter().enumerate().map(|(position, own)| {
            let word = own.word.clone().unwrap_or_default();
            [own.name.clone(), own.description(), own.id.clone(), word, self.search_words(position)]
        });
        let columns = self.map.columns.all.iter().map(|own| {
            let node = &topology[own.nodes[0]];
            let place =
                format!("{} {}", topology[node.subnet].name, node.zone.as_deref().unwrap_or_default());
            [&own.name, &own.detail, &own.id, &own.word, &place].map(String::clone)
        });
        let drawing = drawing(&self.map, topology, true, live);
        let map = self.templates.part(drawing::TEMPLATE, &drawing)?;
        let rest = map.as_str().len() + built_in_file(STYLE).len() + built_in_file(SCRIPT).len();
        let answers = if served.is_some() { Vec::new() } else { self.stored(rest) };
        let environment = topology.environment.as_deref();
        let data = Data {
            environment,
            served,
            items: rows.chain(columns).collect(),
            domains: self.domains(),
            answers,
        };
        let view = View {
            environment,
            title: topology.title.as_ref().map_or_else(|| topology.name.to_string(), ToString::to_string),
            facts: [counted(topology.nodes.len(), "node"), counted(self.map.service_count(), "service")],
            findings: findings::badge(self.report),
            problems: live.map_or(&[], |live| &live.problems),
            served,
            map,
            legend: &drawing.legend,
            data: Raw::json(&data),
            style: Raw::word(built_in_file(STYLE)),
            script: Raw::word(built_in_file(SCRIPT)),
        };
        self.templates.render("docs/index.html.j2", &view)
    }

    /// Returns the words that find a row besides its name and description: its ports, redirects and backup jobs.
    fn search_words(&self, position: usize) -> String {
        let (topology, row) = (self.analysis.topology, &self.map.rows[position]);
        let incoming = self.arrows[position][0].iter().map(|edge| &self.map.edges[*edge].traffic);
        let mut open_ports = Vec::new();
        for traffic in incoming.chain([&row.members]) {
            open_ports.extend(traffic.ports.iter().chain(&traffic.undeclared));
        }
        let mut words = vec![ports(&open_ports, usize::MAX)];
        words.extend(row.redirects.iter().cloned());
        words.extend(row.subject.backup_jobs(topology).iter().map(|job| topology[*job].name.to_string()));
        words.join(" ")
    }

    /// Returns each domain of the rows once.
    fn domains(&self) -> Vec<&str> {
        let domains = self.map.rows.iter().flat_map(|row| row.domains.iter().chain(&row.redirects));
        domains.map(String::as_str).collect::<IndexSet<_>>().into_iter().collect()
    }

    /// Answers a question for `serve`, as JSON.
    pub(crate) fn json(&self, question: &str, live: Option<&Live>) -> String {
        serde_json::to_string(&self.answer(question, live)).unwrap_or_default()
    }

    /// Returns `None` if the answer is too large.
    fn answer(&self, question: &str, live: Option<&Live>) -> Option<Panel> {
        // The path of a file or of a URL can contain `&`, so only a known key ends a value.
        if let Some((from, target)) = question.strip_prefix("from=").and_then(|rest| rest.split_once("&to="))
        {
            let (to, port) =
                target.split_once("&port=").map_or((target, None), |(to, port)| (to, Some(port)));
            return Some(self.reach(from, to, port).unwrap_or_else(Panel::from));
        }
        let answer = match question.split_once('=') {
            None => Ok(self.overview()),
            Some(("file", path)) => self.file(path),
            Some(("about", id)) => self.about(id, live),
            Some(("fail", names)) => self.failed(names),
            Some(("tab", "connections")) => return self.matrix(),
            Some(("tab", "failures")) => return self.smallest_failures(),
            Some(("tab", "findings")) => Ok(self.findings()),
            Some(("tab", "files")) => Ok(self.files()),
            _ => Err(InvalidQuestion::new("this link is not a question", "choose something on the map")),
        };
        Some(answer.unwrap_or_else(Panel::from))
    }
}

#[cfg(test)]
mod tests;
