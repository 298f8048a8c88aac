//! Checks that every reference has a value, and measures the expanded texts without building them.

use std::collections::{BTreeMap, BTreeSet};

use crate::diagnostic::{Diagnostic, MOST_MISTAKES, Span, nearest};
use crate::document::{Document, Environment};
use crate::scalar::interpolation::{Invalid, Members, NodeValue, Part, parts};
use crate::topology::{ConfigFile, NodeId, Service, StartedBy, Topology};

/// The limit for an argument, a variable or a label. Linux allows 128 KiB, including the name of a variable.
///
/// Source: execve(2), `MAX_ARG_STRLEN`.
const MOST_OF_A_VALUE: usize = 127 << 10;

/// The limit for the expanded texts of all nodes together. The rendered tree is held in memory.
const MOST_IN_TOTAL: usize = 256 << 20;

/// A text that can contain references.
pub(crate) struct Written<'t> {
    pub(crate) text: &'t str,
    /// A location that contains the text, or the path of its `source`.
    pub(crate) span: Span,
    service: &'t Service,
    file: Option<&'t ConfigFile>,
}

/// Returns the texts of the topology file that can contain references.
pub(crate) fn texts<'t>(document: &'t Document, topology: &'t Topology) -> Vec<Written<'t>> {
    let declared = document.services.values().zip(&topology.services);
    let declared = declared.map(|(spec, service)| (spec.span, &spec.environment, service));
    let tunnels = document.tunnels.iter().filter_map(|(name, spec)| {
        let is_own = |own: &&Service| own.kind.is_tunnel() && own.span == name.span;
        Some((spec.span, &spec.environment, topology.services.iter().find(is_own)?))
    });
    let mut all = Vec::new();
    for (span, environment, service) in declared.chain(tunnels) {
        let words = service.command.iter().chain(service.labels.iter().map(|(_, value)| value));
        all.extend(words.chain(service.option_texts()).map(|text| Written {
            text,
            span,
            service,
            file: None,
        }));
        for value in environment.values() {
            if let Environment::Literal(text) = &value.value {
                all.push(Written { text, span: value.span, service, file: None });
            }
        }
        all.extend(files(service));
    }
    all
}

fn files(service: &Service) -> impl Iterator<Item = Written<'_>> {
    service.files.iter().filter_map(move |file| {
        Some(Written { text: file.text.as_deref()?, span: file.span, service, file: Some(file) })
    })
}

/// Narrows the location of each finding whose label quotes a reference to that reference.
///
/// The document has no positions inside a value. The label stays if YAML escapes or folds the reference.
pub(crate) fn locate(file: &str, findings: &mut [Diagnostic]) {
    let labels = findings.iter_mut().filter_map(|finding| finding.labels.first_mut());
    for label in labels.filter(|label| label.text.starts_with("${{")) {
        let Some(value) = file.get(label.span.start..label.span.end) else { continue };
        let mut places = value.match_indices(&label.text).map(|(at, _)| at);
        if let Some(at) = places.find(|at| !value[..*at].ends_with('$')) {
            let start = label.span.start + at;
            label.span = Span { start, end: start + label.text.len() };
            label.text.clear();
        }
    }
}

/// Collects the errors in references.
pub(crate) struct Checker<'t> {
    topology: &'t Topology,
    /// False if an error has dropped a service, whose name must not be reported as unknown.
    has_all_services: bool,
    total: usize,
    errors: Vec<Diagnostic>,
}

impl<'t> Checker<'t> {
    pub(crate) const fn new(topology: &'t Topology, has_all_services: bool) -> Self {
        Self { topology, has_all_services, total: 0, errors: Vec::new() }
    }

    /// Checks the texts in the topology file.
    pub(crate) fn document(mut self, document: &Document) -> Vec<Diagnostic> {
        for written in texts(document, self.topology) {
            self.check(&written);
        }
        self.errors
    }

    /// Checks the configuration files, after their sources have been read.
    pub(crate) fn sources(mut self) -> Vec<Diagnostic> {
        for written in self.topology.services.iter().flat_map(files) {
            self.check(&written);
        }
        self.errors
    }

    fn check(&mut self, written: &Written<'_>) {
        let most = if written.file.is_some() { Topology::MOST_OF_A_FILE } else { MOST_OF_A_VALUE };
        let nodes = &written.service.placement;
        let mut known: BTreeMap<&str, usize> = BTreeMap::new();
        let (mut size, mut line, mut last) = (0_usize, 1, None);
        for (text, part) in parts(written.text) {
            if self.errors.len() >= MOST_MISTAKES || (size > most && last.is_some()) {
                break;
            }
            let length = if matches!(part, Part::Literal | Part::Escaped) {
                text.len()
            } else {
                last = Some((text, line));
                *known.entry(text).or_insert_with(|| {
                    self.length(part, written.service).unwrap_or_else(|invalid| {
                        self.refuse(written, (text, line), invalid);
                        0
                    })
                })
            };
            size = size.saturating_add(length);
            line += text.matches('\n').count();
        }
        let Some(last) = last else { return };
        let help = "shorten the pattern, or list a service with fewer nodes";
        if size > most {
            let message = format!("the expanded text is larger than {} KiB", most >> 10);
            self.refuse(written, last, Invalid::new(message, help));
        } else if self.total <= MOST_IN_TOTAL {
            self.total = self.total.saturating_add(size.saturating_mul(nodes.len()));
            if self.total > MOST_IN_TOTAL {
                let message = format!("the expanded texts of all nodes exceed {} MiB", MOST_IN_TOTAL >> 20);
                self.refuse(written, last, Invalid::new(message, help));
            }
        }
    }

    fn refuse(&mut self, written: &Written<'_>, (mut reference, line): (&str, usize), mut invalid: Invalid) {
        if written.file.is_some_and(|file| file.is_outside) {
            reference = "${{ … }}";
            let help = "move the file into the project to see the reason";
            invalid = Invalid::new("a reference in a file outside the project cannot be expanded", help);
        }
        let reference: String = reference.chars().take_while(|c| !c.is_control()).take(120).collect();
        let label = match written.file.and_then(|file| file.source.as_ref()) {
            Some(source) => format!("{}:{line}: {reference}", source.escape_debug()),
            None => reference,
        };
        let error = Diagnostic::error("text-reference", invalid.message, written.span);
        self.errors.push(error.here(label).help(invalid.help));
    }

    /// Returns the greatest length of a reference's value on the nodes of a service. That of a secret is unknown.
    fn length(&self, part: Part<'_>, service: &Service) -> Result<usize, Invalid> {
        let nodes = &service.placement;
        match part {
            Part::Own(value) => {
                nodes.iter().try_fold(0, |most, node| Ok(self.length_on(*node, value)?.max(most)))
            }
            Part::Members(list) => self.length_of_list(&list),
            Part::Invalid(invalid) => Err(invalid),
            Part::Secret(secret) if super::is_reserved(&secret.name) => Err(Invalid::new(
                format!("`{}` cannot be the name of a secret: the node's scripts depend on it", secret.name),
                format!("choose another name: `APP_{}`", secret.name),
            )),
            Part::Secret(secret) if service.started_by != StartedBy::Person => Err(Invalid::new(
                "the node cannot insert a secret for containers that a starter starts",
                format!("set a whole variable to `{{secret: {}}}`, or remove `started-by`", secret.name),
            )),
            Part::Literal | Part::Escaped | Part::Secret(_) => Ok(0),
        }
    }

    fn length_on(&self, node: NodeId, value: NodeValue) -> Result<usize, Invalid> {
        self.topology.value_of(node, value).map(|text| text.len()).ok_or_else(|| {
            let message = format!("`{}` is in no zone", self.topology[node].name);
            Invalid::new(message, "set `zone` in the subnet of the node, or in its entry under `hosts`")
        })
    }

    fn length_of_list(&self, list: &Members<'_>) -> Result<usize, Invalid> {
        let topology = self.topology;
        let names = || topology.services.iter().flat_map(|own| [own.name.as_str(), own.role.as_str()]);
        if self.has_all_services && !topology.indexes.services_by_name.contains_key(list.service) {
            return Err(Invalid::new(
                format!("there is no service or role called `{}`", list.service.escape_debug()),
                match nearest(list.service, names()) {
                    Some(near) => format!("did you mean `{near}`?"),
                    None => "write the name of a service that runs on the nodes to list".to_owned(),
                },
            ));
        }
        let has_index = list.pattern.iter().any(|(_, value)| *value == NodeValue::Index);
        let (mut length, mut indexes) = (0, BTreeSet::new());
        for node in topology.members(list.service) {
            if has_index && !indexes.insert(topology[node].index) {
                return Err(Invalid::new(
                    format!("two nodes of `{}` have the index {}", list.service, topology[node].index),
                    "each pool counts from 1: place the service on one pool, use `{node}`, or give its `hosts` an `index`",
                ));
            }
            length += list.suffix.len() + if length > 0 { list.separator.len() } else { 0 };
            for (before, value) in &list.pattern {
                length += before.len() + self.length_on(node, *value)?;
            }
            if length > Topology::MOST_OF_A_FILE {
                break;
            }
        }
        Ok(length)
    }
}
