//! The section `environments`, whose entries override keys of the rest of the file.
//!
//! The chosen entry is merged into the YAML tree before decoding. Each value keeps its own location, so an error points at the
//! line that set the value.
//!
//! Later stages see one ordinary document. Only `validate/environments` and `lint/environments/` know several.

use indexmap::IndexMap;

use super::source::{self, Kind, NodeId, Tree};
use super::{forms, shared_blocks};
use crate::diagnostic::{Diagnostic, Span, nearest};
use crate::scalar::{ListenerPort, Name};

const SECTION: &str = "environments";

/// Each run of the lints checks all environments.
const MOST_ENVIRONMENTS: usize = 50;

/// The environment that a document was read for.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct ChosenEnvironment {
    /// The name.
    pub name: Name,
    /// The location of its entry under `environments`.
    pub span: Span,
    /// The shared and the overriding location of each mapping that was merged.
    pub(super) merged: Vec<(Span, Span)>,
    /// The keys of its `x-` blocks that no alias uses.
    pub(crate) unused_blocks: Vec<Span>,
}

/// Returns the names of the environments in a topology file. A file that cannot be parsed has none.
#[must_use]
pub fn environments(text: &str) -> Vec<String> {
    let Some(tree) = text.contains(SECTION).then(|| source::parse(text).ok()).flatten() else {
        return Vec::new();
    };
    let names = entries(&tree).into_iter().take(MOST_ENVIRONMENTS);
    names.filter_map(|(name, _)| tree.scalar(name).map(str::to_owned)).collect()
}

fn entries(tree: &Tree) -> Vec<(NodeId, NodeId)> {
    tree.value_of(tree.root, SECTION).and_then(|section| tree.entries(section)).unwrap_or_default().to_vec()
}

fn error(message: impl Into<String>, span: Span) -> Diagnostic {
    Diagnostic::error("environment", message, span)
}

/// Expands the shared blocks, and merges an environment into the tree. The errors of the merge go to `errors`.
///
/// # Errors
/// If `wanted` is not one of the file's environments, or is `None` although the file has some.
pub(super) fn choose(
    tree: &mut Tree,
    wanted: Option<&str>,
    errors: &mut Vec<Diagnostic>,
) -> Result<Option<ChosenEnvironment>, Box<Diagnostic>> {
    let all = entries(tree);
    if all.is_empty() && wanted.is_none() {
        tree.expand_shared();
        return Ok(None);
    }
    if let Some((excess, _)) = all.get(MOST_ENVIRONMENTS) {
        let message = format!("the file has more than {MOST_ENVIRONMENTS} environments");
        return Err(error(message, tree.nodes[*excess].span).help("split it into several files").into());
    }
    let found = all.iter().find(|(name, _)| wanted.is_some() && tree.scalar(*name) == wanted);
    let (key, own) = *found.ok_or_else(|| no_choice(tree, wanted))?;
    let at = tree.nodes[key].span;
    let name = wanted.filter(|name| is_valid(name)).and_then(|name| name.parse().ok()).ok_or_else(|| {
        error(format!("`{}` is not a valid name for an environment", wanted.unwrap_or_default()), at)
            .why("on AWS, the name begins the names of load balancers and databases")
            .help("write at most 19 lowercase letters, digits and single hyphens, starting with a letter")
    })?;
    let unused_blocks = shared_blocks::unused(tree, own);
    let mut merged = Vec::new();
    shared_blocks::apply(tree, own, |tree, shared, key, own| {
        Merger { tree, errors, merged: &mut merged }.block(shared, key, own)
    });
    tree.expand_shared();
    // The tree can be a copy now.
    let own = entries(tree).into_iter().find(|(other, _)| *other == key).map_or(own, |(_, copy)| copy);
    let mut merger = Merger { tree, errors, merged: &mut merged };
    let span = merger.entry_span(key, own);
    if let Some(nested) = merger.tree.value_of(own, SECTION) {
        let nested = error("an environment cannot have environments", merger.tree.nodes[nested].span);
        return Err(nested.help("write them beside each other").into());
    }
    if merger.tree.entries(own).is_some() {
        let shared = std::mem::replace(&mut merger.tree.root, own);
        merger.tree.expand_shared();
        merger.tree.root = merger.mappings(shared, own, "");
    } else if !merger.tree.nodes[own].kind.is_null() {
        let help = "write the keys that differ, such as `nodes: {web: {count: 1}}`, or `{}` for none";
        return Err(error(format!("the environment `{name}` is not a mapping"), at).help(help).into());
    }
    Ok(Some(ChosenEnvironment { name, span, merged, unused_blocks }))
}

fn is_valid(name: &str) -> bool {
    let is_word = |word: &str| {
        !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit())
    };
    name.len() < 20
        && name.starts_with(|first: char| first.is_ascii_lowercase())
        && name.split('-').all(is_word)
}

fn no_choice(tree: &Tree, wanted: Option<&str>) -> Diagnostic {
    let top = tree.entries(tree.root).unwrap_or_default();
    let section = top.iter().find(|(key, _)| tree.scalar(*key) == Some(SECTION));
    let span = section.map_or_default(|(key, _)| tree.nodes[*key].span);
    let names: Vec<&str> = entries(tree).iter().filter_map(|(name, _)| tree.scalar(*name)).collect();
    let options: Vec<String> = names.iter().map(|name| format!("`--environment {name}`")).collect();
    let help = match wanted.and_then(|wanted| nearest(wanted, names.iter().copied())) {
        Some(near) => format!("did you mean `{near}`?"),
        None if names.is_empty() => "leave out `--environment`: the file has no `environments`".to_owned(),
        None => format!("choose one: {}", options.join(", ")),
    };
    match wanted {
        Some(wanted) => error(format!("there is no environment called `{wanted}`"), span).help(help),
        None => error("the file has environments, and none is chosen", span).help(help),
    }
}

struct Merger<'t> {
    tree: &'t mut Tree,
    errors: &'t mut Vec<Diagnostic>,
    merged: &'t mut Vec<(Span, Span)>,
}

impl Merger<'_> {
    /// Merges an `x-` block like a service, which is what most blocks are a part of. `~` leaves it without keys.
    fn block(&mut self, shared: NodeId, key: NodeId, own: NodeId) -> NodeId {
        self.merged.push((self.tree.nodes[shared].span, self.entry_span(key, own)));
        if self.tree.nodes[own].kind.is_null() && self.tree.entries(shared).is_some() {
            return self.tree.add(self.tree.nodes[own].span, Kind::Mapping(Vec::new()));
        }
        self.values(shared, own, "", "services").unwrap_or(own)
    }

    fn text(&self, node: NodeId) -> String {
        self.tree.scalar(node).unwrap_or_default().to_owned()
    }

    /// The span of a key with its value. The span of an alias's value is at its anchor, and is left out.
    fn entry_span(&self, key: NodeId, value: NodeId) -> Span {
        let (key, value) = (self.tree.nodes[key].span, self.tree.nodes[value].span);
        if key.end <= value.start { key.to(value) } else { key }
    }

    /// Returns a new mapping, because an alias can use the shared one elsewhere. `parent` is the key of both mappings.
    fn mappings(&mut self, shared: NodeId, own: NodeId, parent: &str) -> NodeId {
        let entries = self.tree.entries(shared).unwrap_or_default().iter();
        let mut all: IndexMap<String, Option<(NodeId, NodeId)>> =
            entries.map(|entry| (self.text(entry.0), Some(*entry))).collect();
        for (key, value) in self.tree.entries(own).unwrap_or_default().to_vec() {
            let name = self.text(key);
            let entry = match (all.get(&name).copied().flatten(), self.tree.nodes[value].kind.is_null()) {
                (Some(_), true) => None,
                (None, true) => {
                    self.unknown(key, "to remove", all.keys());
                    continue;
                }
                (Some((shared_key, shared)), false) => {
                    Some(match self.values(shared, value, &name, parent) {
                        Some(both) => {
                            self.merged.push((self.tree.nodes[shared].span, self.entry_span(key, value)));
                            (shared_key, both)
                        }
                        None => (key, value),
                    })
                }
                (None, false) => Some((key, value)),
            };
            all.insert(name, entry);
        }
        self.tree.add(self.tree.nodes[shared].span, Kind::Mapping(all.into_values().flatten().collect()))
    }

    /// Merges the two values of a key. `None` if the environment's value replaces the shared one.
    fn values(&mut self, shared: NodeId, own: NodeId, key: &str, parent: &str) -> Option<NodeId> {
        // The keys of these mappings are alternatives, such as `secret` and `host-of`, or `text` and `source`.
        if matches!(parent, "environment" | "files") || (key, parent) == ("probe", "health") {
            return None;
        }
        let (shared, own) = match key {
            "environment" | "labels" | "sysctls" => {
                let mut mapping = |node| forms::as_pairs(self.tree, node, key == "environment", self.errors);
                (mapping(shared), mapping(own))
            }
            "build" if parent == "item" => {
                (forms::as_build(self.tree, shared), forms::as_build(self.tree, own))
            }
            "args" if parent == "build" => {
                let mut mapping = |node| forms::as_pairs(self.tree, node, true, self.errors);
                (mapping(shared), mapping(own))
            }
            _ => (shared, own),
        };
        let first = self.tree.entries(own)?.first().map(|(first, _)| self.text(*first));
        if key == "listeners"
            && first.is_some_and(|first| first.starts_with(|one: char| one.is_ascii_digit()))
        {
            return Some(self.listeners(shared, own));
        }
        if key == "files" && matches!(self.tree.nodes[shared].kind, Kind::Sequence(_)) {
            let message = "the shared `files` are a list, which a mapping cannot change";
            let help =
                "write the shared files as a mapping from their paths, or replace them all with a list";
            self.errors.push(error(message, self.tree.nodes[own].span).help(help));
        }
        self.tree.entries(shared)?;
        // Only a service's own `environment` and `files` have alternatives, and not a service of that name.
        Some(self.mappings(shared, own, if parent == "services" || parent == "nodes" { "item" } else { key }))
    }

    /// Merges a mapping such as `{443/https: {domain: …}}` into the listeners with these values of `listen`.
    fn listeners(&mut self, shared: NodeId, own: NodeId) -> NodeId {
        let items = match &self.tree.nodes[shared].kind {
            Kind::Sequence(items) => items.clone(),
            _ => vec![shared],
        };
        let normal =
            |text: String| text.to_lowercase().parse::<ListenerPort>().map_or(text, |port| port.to_string());
        let listen = |item| self.tree.value_of(item, "listen").map(|node| normal(self.text(node)));
        let names: Vec<String> = items.iter().map(|item| listen(*item).unwrap_or_default()).collect();
        let mut items: Vec<Option<NodeId>> = items.into_iter().map(Some).collect();
        for (key, value) in self.tree.entries(own).unwrap_or_default().to_vec() {
            let wanted = normal(self.text(key));
            let Some(item) = names.iter().position(|name| *name == wanted).map(|at| &mut items[at]) else {
                self.unknown(key, "to change", names.iter());
                continue;
            };
            *item = item.filter(|_| !self.tree.nodes[value].kind.is_null()).map(|shared| {
                self.merged.push((self.tree.nodes[shared].span, self.entry_span(key, value)));
                self.values(shared, value, "", "listeners").unwrap_or(value)
            });
        }
        self.tree.add(self.tree.nodes[shared].span, Kind::Sequence(items.into_iter().flatten().collect()))
    }

    fn unknown<'k>(&mut self, key: NodeId, purpose: &str, known: impl Iterator<Item = &'k String>) {
        let name = self.text(key);
        let help = nearest(&name, known.map(String::as_str))
            .map_or_else(|| "remove the entry".to_owned(), |near| format!("did you mean `{near}`?"));
        let message = format!("the shared part of the file has no `{name}` {purpose}");
        self.errors.push(error(message, self.tree.nodes[key].span).help(help));
    }
}
