//! Rewrites short forms and Compose forms into the canonical form that the types expect.
//!
//! | written | read as |
//! | --- | --- |
//! | `environment: [KEY=VALUE]`, and `labels` likewise | `environment: {KEY: VALUE}` |
//! | `command: one text` | `command: [one, text]` |
//! | `publish: [{target: 80, published: 8080}]`, and `volumes` likewise | `publish: ["8080:80"]` |
//! | `after: {NAME: {condition: …}}` | `after: [NAME]`, with an error |
//! | a rule with `port: [80/tcp, 443/tcp]` | one rule for each port |
//! | `files: {PATH: TEXT}` | `files: [{path: PATH, text: TEXT}]` |
//! | `build: FOLDER` | `build: {context: FOLDER}` |
//! | `user: {secret: NAME}` in a registry | `user: ${{ secret NAME }}` |
//! | `mesh: KIND` | `mesh: {kind: KIND}` |
//! | `acme: URL` | `acme: {directory: URL}` |
//! | `health: /up`, `health: {probe: /up}` | `health: {probe: {http: {port: PORT, path: /up}}}` |
//!
//! `omitted` adds the keys that follow from the rest of the file. `nodes`, `kamal`, `guessed`, `backups`, `placement`, `probes`, `schedules`, `pasted` and `dependencies`
//! find entries that are errors, but whose right form is clear. `correction` reports those, and reads on with that form.

mod backups;
mod containers;
mod correction;
mod dependencies;
mod guessed;
mod kamal;
mod long;
mod nodes;
mod omitted;
mod pasted;
mod placement;
mod probes;
mod restrictions;
mod schedules;
mod words;

use std::collections::{BTreeMap, HashMap};

use self::words::Unsplit;
use super::source::{Kind, NodeId, Tree};
use crate::diagnostic::{Diagnostic, Span};

// Each key with its name in other tools. That name is an error, but its value is still checked.
const ENVIRONMENT: &[&str] = &["environment", "env"];
const COMMAND: &[&str] = &["command", "args", "cmd"];
const INBOUND: &[&str] = &["inbound", "ingress", "rules", "ingress_rules"];
const OUTBOUND: &[&str] = &["outbound", "egress", "egress_rules"];
const PORT: &[&str] = &["port", "ports"];
const PUBLISH: &[&str] = &["publish", "ports"];
const AFTER: &[&str] = &["after", "depends_on"];

/// The errors in the forms of a file.
pub(super) struct Unfolded {
    /// Those whose values are lost.
    pub(super) errors: Vec<Diagnostic>,
    /// Those whose values were read in their right form, so that the lints can run.
    pub(super) corrected: Vec<Diagnostic>,
}

/// Rewrites all forms in the tree.
pub(super) fn unfold(tree: &mut Tree, client_port: super::ClientPort) -> Unfolded {
    let mut forms = Forms::new(tree);
    forms.correct_nodes();
    forms.convert_kamal_keys();
    forms.correct_guesses();
    forms.convert_compose_keys(client_port);
    for thing in forms.values("services").into_iter().chain(forms.values("tunnels")) {
        forms.each(thing, ENVIRONMENT, |forms, value| forms.pairs(value, true));
        forms.each(thing, &["labels"], |forms, value| forms.pairs(value, false));
        forms.each(thing, COMMAND, Forms::command);
        forms.each(thing, &["run"], Forms::run);
        forms.each(thing, AFTER, Forms::names);
        forms.each(thing, PUBLISH, |forms, value| forms.long(value, &long::PORT));
        forms.each(thing, &["volumes"], |forms, value| forms.long(value, &long::VOLUME));
        forms.each(thing, &["files"], Forms::files);
        forms.container(thing);
    }
    for database in forms.values("databases") {
        forms.each(database, &["backup", "backups"], Forms::backup);
        forms.each(database, &["settings"], |forms, value| forms.pairs(value, false));
        forms.each(database, &["labels"], |forms, value| forms.pairs(value, false));
    }
    for registry in forms.values("registries") {
        forms.each(registry, &["user", "username"], |forms, value| {
            let name = forms.field(value, "secret")?;
            let [_only_entry] = forms.tree.entries(value)? else { return None };
            Some(Kind::Scalar { text: format!("${{{{ secret {name} }}}}"), plain: false })
        });
    }
    forms.require_programs();
    forms.check_restrictions();
    for group in forms.values("security-groups") {
        forms.each(group, INBOUND, Forms::rules);
        forms.each(group, OUTBOUND, Forms::rules);
    }
    for pool in forms.values("nodes") {
        forms.each(pool, &["sysctls"], |forms, value| forms.pairs(value, false));
    }
    forms.each(forms.tree.root, &["acme"], |forms, value| {
        forms.text(value)?;
        Some(Kind::Mapping(vec![(forms.part(value, None, "directory"), value)]))
    });
    forms.each(forms.tree.root, &["mesh"], |forms, value| {
        forms.text(value)?;
        Some(Kind::Mapping(vec![(forms.part(value, None, "kind"), value)]))
    });
    forms.add_omitted_keys();
    Unfolded { errors: forms.errors, corrected: forms.corrected.into_values().collect() }
}

/// Returns a list of `KEY=VALUE` as a mapping, and any other node as it is.
pub(super) fn as_pairs(
    tree: &mut Tree,
    node: NodeId,
    needs_value: bool,
    errors: &mut Vec<Diagnostic>,
) -> NodeId {
    let mut forms = Forms::new(tree);
    let mapping = forms.pairs(node, needs_value).map(|kind| forms.tree.add(forms.span(node), kind));
    errors.append(&mut forms.errors);
    mapping.unwrap_or(node)
}

/// Returns `build: FOLDER` as a mapping, and any other node as it is.
pub(super) fn as_build(tree: &mut Tree, node: NodeId) -> NodeId {
    let mut forms = Forms::new(tree);
    forms.build(node).map_or(node, |kind| forms.tree.add(forms.span(node), kind))
}

struct Forms<'t> {
    tree: &'t mut Tree,
    errors: Vec<Diagnostic>,
    /// By the location of the key, because an alias can repeat it.
    corrected: BTreeMap<Span, Diagnostic>,
}

impl<'t> Forms<'t> {
    const fn new(tree: &'t mut Tree) -> Self {
        Self { tree, errors: Vec::new(), corrected: BTreeMap::new() }
    }

    fn kind(&self, node: NodeId) -> &Kind {
        &self.tree.nodes[node].kind
    }

    fn span(&self, node: NodeId) -> Span {
        self.tree.nodes[node].span
    }

    fn text(&self, node: NodeId) -> Option<&str> {
        match self.kind(node) {
            Kind::Scalar { text, .. } if !self.kind(node).is_null() => Some(text),
            _ => None,
        }
    }

    /// The position of one of these keys in a mapping, and its value.
    fn find(&self, mapping: NodeId, keys: &[&str]) -> Option<(usize, NodeId)> {
        let Kind::Mapping(entries) = self.kind(mapping) else { return None };
        let is_key = |(name, _): &(NodeId, NodeId)| self.text(*name).is_some_and(|name| keys.contains(&name));
        entries.iter().position(is_key).map(|position| (position, entries[position].1))
    }

    /// Returns the position and the value of a top-level section, also under a wrong name that the decoder reads as this one.
    fn section(&self, name: &str) -> Option<(usize, NodeId)> {
        let entries = self.tree.entries(self.tree.root)?;
        let is_meant =
            |key: NodeId| self.text(key).is_some_and(|key| super::decode::stands_for("Document", key, name));
        let meant = || {
            entries.iter().position(|(key, _)| is_meant(*key)).map(|position| (position, entries[position].1))
        };
        self.find(self.tree.root, &[name]).or_else(meant)
    }

    /// Returns the items of a list, or a single value as the only item.
    fn items(&self, value: NodeId) -> Vec<NodeId> {
        match self.kind(value) {
            Kind::Sequence(items) => items.clone(),
            _ => vec![value],
        }
    }

    /// Returns the texts of a list, or a single text. `None` if anything else is there.
    fn texts(&self, value: NodeId) -> Option<Vec<&str>> {
        self.items(value).into_iter().map(|item| self.text(item)).collect()
    }

    /// Returns the values of a top-level section.
    fn values(&self, section: &str) -> Vec<NodeId> {
        match self.section(section).map(|(_, value)| self.kind(value)) {
            Some(Kind::Mapping(entries)) => entries.iter().map(|(_, value)| *value).collect(),
            _ => Vec::new(),
        }
    }

    /// Replaces the value of a key with the result of `unfold`, if there is one.
    fn each(&mut self, mapping: NodeId, keys: &[&str], unfold: impl Fn(&mut Self, NodeId) -> Option<Kind>) {
        let Some((position, value)) = self.find(mapping, keys) else { return };
        let Some(kind) = unfold(self, value) else { return };
        let new = self.tree.add(self.span(value), kind);
        if let Kind::Mapping(entries) = &mut self.tree.nodes[mapping].kind {
            entries[position].1 = new;
        }
    }

    fn refuse(&mut self, node: NodeId, message: impl Into<String>, help: impl Into<String>) {
        self.errors.push(Diagnostic::error("wrong-value", message, self.span(node)).help(help));
    }

    /// Reports services without `image`, `unit` or `run`. After decoding, a key with a wrong value would look missing.
    fn require_programs(&mut self) {
        let section = self.find(self.tree.root, &["services"]).map(|(_, value)| self.kind(value).clone());
        let Some(Kind::Mapping(services)) = section else { return };
        for (name, service) in services {
            let Kind::Mapping(entries) = self.kind(service) else { continue };
            let is_program = |(key, value): &(NodeId, NodeId)| {
                let key = self.text(*key).unwrap_or_default();
                let is = |own| super::decode::stands_for("Service", key, own);
                key == super::merge::MERGE
                    || is("image")
                    || (is("build") || is("unit") || is("run")) && !self.kind(*value).is_null()
            };
            if !entries.iter().any(is_program) {
                self.errors.push(
                    Diagnostic::error("missing-key", "`image` is missing", self.span(name))
                        .here("needs `image`")
                        .help("write `image: nginx:1.29.1` or `build: .`; for a host process, `unit: etcd` or `run: /usr/bin/agent`"),
                );
            }
        }
    }

    /// Converts a list of `KEY=VALUE` to a mapping. Only labels may omit the value.
    fn pairs(&mut self, value: NodeId, needs_value: bool) -> Option<Kind> {
        let items = match self.kind(value) {
            Kind::Sequence(items) => items.clone(),
            Kind::Scalar { .. } if self.text(value).is_some() => vec![value],
            _ => return None,
        };
        let (mut entries, mut first) = (Vec::new(), HashMap::new());
        for item in items {
            let Some(pair) = self.pair(item, needs_value) else { continue };
            let (name, span) = (self.text(pair.0).unwrap_or_default().to_owned(), self.span(pair.0));
            if let Some(first) = first.get(&name) {
                self.errors.push(
                    Diagnostic::error("duplicate-key", format!("`{name}` is set twice"), span)
                        .also(*first, "first set here")
                        .help("keep one of them"),
                );
            } else {
                first.insert(name, span);
                entries.push(pair);
            }
        }
        Some(Kind::Mapping(entries))
    }

    fn pair(&mut self, item: NodeId, needs_value: bool) -> Option<(NodeId, NodeId)> {
        match self.kind(item).clone() {
            Kind::Scalar { text, .. } => match text.split_once('=') {
                Some((key, value)) => {
                    let at = self.within(item, &text);
                    let value_at = at.map(|at| at + key.len() + 1);
                    let key = self.part(item, at, key);
                    return Some((key, self.part(item, value_at, value)));
                }
                None if !needs_value && !text.is_empty() => {
                    return Some((item, self.part(item, None, "")));
                }
                None => self.refuse(
                    item,
                    format!("`{text}` has no value"),
                    format!(
                        "write `{text}=VALUE`; for a secret, write \
                         `environment: {{{text}: {{secret: {text}}}}}`"
                    ),
                ),
            },
            Kind::Mapping(entries) => {
                // `- KEY: VALUE`, and the form of Kubernetes: `- {name: KEY, value: VALUE}`.
                let named = |name: &str| {
                    let is_it = |(key, _): &&(NodeId, NodeId)| self.text(*key) == Some(name);
                    entries.iter().find(is_it).map(|(_, value)| *value)
                };
                match (entries.as_slice(), named("name"), named("value")) {
                    ([_, _], Some(name), Some(value)) => return Some((name, value)),
                    ([pair], ..) => return Some(*pair),
                    _ => self.refuse(
                        item,
                        "expected one name and its value",
                        "write `NAME: VALUE`, or `NAME: {secret: SECRET}`",
                    ),
                }
            }
            Kind::Sequence(_) => {
                self.refuse(item, "expected `NAME=VALUE`, found a list", "write `NAME=VALUE`");
            }
        }
        None
    }

    /// Returns the offset of a scalar's text in the file. `None` if it is not there literally, as with escapes.
    fn within(&self, node: NodeId, text: &str) -> Option<usize> {
        let span = self.span(node);
        let quotes = (span.end - span.start).checked_sub(text.len())?;
        matches!(quotes, 0 | 2).then_some(span.start + quotes / 2)
    }

    /// Adds a node for a substring of a scalar.
    fn part(&mut self, whole: NodeId, start: Option<usize>, text: &str) -> NodeId {
        let span = start.map_or(self.span(whole), |start| Span { start, end: start + text.len() });
        self.tree.add(span, Kind::Scalar { text: text.to_owned(), plain: false })
    }

    /// Extracts the names from Compose's mapping of names to conditions, and reports the conditions as an error.
    fn names(&mut self, value: NodeId) -> Option<Kind> {
        let Kind::Mapping(entries) = self.kind(value) else { return None };
        let names: Vec<NodeId> = entries.iter().map(|(name, _)| *name).collect();
        let list: Vec<&str> = names.iter().filter_map(|name| self.text(*name)).collect();
        let instead = format!("write only the names: `after: [{}]`", list.join(", "));
        let first = names.first().copied().unwrap_or(value);
        self.refuse(first, "conditions are not supported: `after` only sets the start order", instead);
        Some(Kind::Sequence(names))
    }

    /// Converts a mapping from paths to a list of files. Each value is the text, or a mapping with the other keys.
    fn files(&mut self, value: NodeId) -> Option<Kind> {
        let Kind::Mapping(files) = self.kind(value).clone() else { return None };
        let is_path =
            |(path, _): &(NodeId, NodeId)| self.text(*path).is_some_and(|path| path.starts_with('/'));
        if !files.is_empty() && !files.iter().any(is_path) {
            return None;
        }
        let mut list = Vec::with_capacity(files.len());
        for (path, contents) in files {
            let mut entries = vec![(self.part(path, None, "path"), path)];
            match self.kind(contents).clone() {
                Kind::Mapping(others) => entries.extend(others),
                _ => entries.push((self.part(path, None, "text"), contents)),
            }
            let span = self.span(path).to(self.span(contents));
            list.push(self.tree.add(span, Kind::Mapping(entries)));
        }
        Some(Kind::Sequence(list))
    }

    /// Splits a command string into arguments.
    fn command(&mut self, value: NodeId) -> Option<Kind> {
        let words = words::split(self.text(value)?);
        let words = words.unwrap_or_else(|Unsplit { reason, instead }| {
            self.refuse(value, reason, format!("write {instead}"));
            Vec::new()
        });
        Some(Kind::Sequence(words.iter().map(|word| self.part(value, None, word)).collect()))
    }

    /// Like [`Self::command`]. A refused text gets a program, so that it causes no second error.
    fn run(&mut self, value: NodeId) -> Option<Kind> {
        let errors = self.errors.len();
        let words = self.command(value)?;
        Some(if self.errors.len() > errors {
            Kind::Sequence(vec![self.part(value, None, "sh")])
        } else {
            words
        })
    }

    /// Expands a rule with several ports into one rule per port. Each rule gets the span of its port, so that a fix can
    /// change or remove it alone.
    fn rules(&mut self, rules: NodeId) -> Option<Kind> {
        let rules = match self.kind(rules) {
            Kind::Sequence(rules) => rules.clone(),
            Kind::Mapping(_) => vec![rules],
            Kind::Scalar { .. } => return None,
        };
        let mut unfolded = Vec::with_capacity(rules.len());
        for rule in rules {
            let ports = self.find(rule, PORT).map(|(position, port)| (position, self.kind(port).clone()));
            let (Some((position, Kind::Sequence(ports))), Kind::Mapping(entries)) =
                (ports, self.kind(rule).clone())
            else {
                unfolded.push(rule);
                continue;
            };
            if ports.is_empty() {
                self.refuse(entries[position].1, "this rule has no port", "write `port: 443/tcp`");
            }
            for port in &ports {
                let mut entries = entries.clone();
                entries[position].1 = *port;
                let span = self.span(if ports.len() == 1 { rule } else { *port });
                unfolded.push(self.tree.add(span, Kind::Mapping(entries)));
            }
        }
        Some(Kind::Sequence(unfolded))
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use crate::diagnostic::Span;
    use crate::document::read;

    const REST: &str =
        "name: x\nnetwork: {name: lab, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}\n";

    #[test]
    fn a_list_of_variables_becomes_a_mapping_with_spans() {
        let text = format!(
            "{REST}services:
  web:
    image: a
    placement: box
    environment: [A=1, 'B=x=y', \"C=\\t\", {{name: D, value: 2}}, {{E: 3}}]
    labels: [com.example.plain, com.example.sum=1+1=2]
"
        );
        let document = read(&text).document.unwrap();
        let service = &document.services[0];
        let at = |span: Span| &text[span.start..span.end];
        let variables: Vec<(&str, &str)> =
            service.environment.iter().map(|(name, value)| (at(name.span), at(value.span))).collect();
        let escaped = "\"C=\\t\"";
        assert_eq!(variables, [("A", "1"), ("B", "x=y"), (escaped, escaped), ("D", "2"), ("E", "3")]);
        let labels: Vec<(&str, &str)> =
            service.labels.iter().map(|(key, value)| (key.as_str(), value.as_str())).collect();
        assert_eq!(labels, [("com.example.plain", ""), ("com.example.sum", "1+1=2")]);
    }

    #[test]
    fn a_rule_with_several_ports_is_one_rule_for_each_port() {
        let rule = "{port: [80, 443/tcp, 53/udp], from: internet, purpose: all}";
        let text = format!(
            "{REST}security-groups: {{web: {{inbound: {rule}, outbound: [{{port: [22], to: self}}]}}}}\n"
        );
        let document = read(&text).document.unwrap();
        let group = &document.security_groups[0];
        let rules: Vec<(String, &str)> = group
            .inbound
            .iter()
            .map(|rule| (rule.port.to_string(), &text[rule.span.start..rule.span.end]))
            .collect();
        let expected = [("80/tcp", "80"), ("443/tcp", "443/tcp"), ("53/udp", "53/udp")];
        assert_eq!(rules, expected.map(|(port, text)| (port.to_owned(), text)));
        let outbound = group.outbound.as_ref().unwrap();
        assert_eq!(&text[outbound[0].span.start..outbound[0].span.end], "{port: [22], to: self}");
    }

    #[test]
    fn a_single_address_belongs_to_the_only_subnet() {
        let pool = |subnets: &str| {
            let rest = REST.replace("{a: ", subnets);
            read(&format!(
                "{rest}nodes: {{box: {{first-address: 10.0.1.10, os: debian-12, engine: docker-27.3.1}}}}\n"
            ))
        };
        assert_eq!(pool("{a: ").document.unwrap().nodes[0].first_address[0].to_string(), "10.0.1.10");
        assert_eq!(pool("{b: {cidr: 10.0.2.0/24}, a: ").diagnostics.len(), 1);
    }

    #[test]
    fn errors_in_short_forms_have_exact_spans() {
        let errors = |line: &str| {
            let text = format!("{REST}services:\n  web:\n    image: a\n    placement: box\n    {line}\n");
            let errors = read(&text).diagnostics;
            errors
                .iter()
                .map(|one| text[one.labels[0].span.start..one.labels[0].span.end].to_owned())
                .collect::<Vec<_>>()
        };
        assert_eq!(
            errors("environment: [A=1, DEBUG, A=2, [x], {a: 1, b: 2}]"),
            ["DEBUG", "A", "[x]", "{a: 1, b: 2}"]
        );
        assert_eq!(errors("command: migrate && serve"), ["migrate && serve"]);
        assert_eq!(errors("command:"), [] as [&str; 0]);
    }
}
