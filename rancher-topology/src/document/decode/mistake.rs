//! Decoding errors and their messages.

use std::fmt;
use std::sync::OnceLock;

use itertools::Itertools as _;
use serde::de;

use super::Cut;
use super::foreign::{self, Foreign};
use crate::diagnostic::{Diagnostic, Edit, Span, nearest};
use crate::document::merge::MERGE;
use crate::document::source::{Kind, NodeId, Tree};
use crate::scalar::Os;

/// The maximum number of keys that a message lists.
const MOST_KEYS: usize = 8;

/// An error at the innermost value that it concerns.
#[derive(Debug)]
pub(super) struct Mistake {
    pub(super) node: Option<NodeId>,
    pub(super) kind: Mistaken,
}

#[derive(Debug)]
pub(super) enum Mistaken {
    Key(Key),
    /// An unknown keyword.
    Variant {
        name: String,
        known: &'static [&'static str],
    },
    /// The required keys that are missing. Empty if they were only cut out because of earlier errors.
    /// The keys, and the name of the type that needs them.
    Missing(Vec<String>, &'static str),
    /// A value that does not parse: the problem, and the expected form.
    Word {
        refused: String,
        expected: String,
    },
    Other(String),
}

/// An unknown key.
#[derive(Debug)]
pub(super) struct Key {
    pub(super) name: String,
    pub(super) known: &'static [&'static str],
    /// The name of the type that was being decoded.
    pub(super) of: &'static str,
}

impl Key {
    /// Returns the intended key, if this one is a misspelling or another tool's name for it.
    pub(super) fn own(&self) -> Option<&'static str> {
        match foreign::of(self.of, &self.name) {
            Some(Foreign::Key(own)) => Some(own),
            Some(Foreign::Help(_)) => None,
            None => nearest(&self.name, self.known.iter().copied()),
        }
    }

    /// Returns whether the key is a misspelling of `own` and resembles no other known key.
    fn is_only_misspelt(&self, own: &str) -> bool {
        let others = self.known.iter().copied().filter(|known| *known != own);
        self.name != MERGE
            && foreign::of(self.of, &self.name).is_none()
            && (self.name.replace('_', "-") == own || nearest(&self.name, others).is_none())
    }

    /// Returns whether the key is another tool's name for a key of a service, with the same meaning.
    fn is_only_renamed(&self) -> bool {
        self.of == "Service" && matches!(foreign::of(self.of, &self.name), Some(Foreign::Key(_)))
    }

    fn help(&self) -> String {
        if self.name == MERGE {
            return "`<<` merges only mappings, and only under `services` and `nodes`: write the entries out"
                .to_owned();
        }
        match (foreign::of(self.of, &self.name), self.own()) {
            (None, None) if self.name == "allow" => {
                "to accept a finding here, write `allow: {ID: REASON}` at the top level of the file"
                    .to_owned()
            }
            (Some(Foreign::Help(help)), _) => help.to_owned(),
            (Some(Foreign::Key(own)), _) => format!("write `{own}`"),
            (None, Some(near)) => format!("did you mean `{near}`?"),
            (None, None) if self.known.is_empty() => "remove the key".to_owned(),
            (None, None) if self.known.len() <= MOST_KEYS => format!("valid keys: {}", list(self.known)),
            (None, None) => "remove the key; `rancher-gen schema` prints all valid keys".to_owned(),
        }
    }
}

impl Mistake {
    pub(super) fn at(mut self, node: NodeId) -> Self {
        self.node.get_or_insert(node);
        self
    }

    pub(super) fn word(refused: impl Into<String>, expected: impl Into<String>) -> Self {
        Self { node: None, kind: Mistaken::Word { refused: refused.into(), expected: expected.into() } }
    }

    /// Adds what to write instead.
    pub(super) fn instead(self, expected: impl Into<String>) -> Self {
        match self.kind {
            Mistaken::Other(refused) => {
                Self { kind: Mistaken::Word { refused, expected: expected.into() }, ..self }
            }
            _ => self,
        }
    }

    pub(super) fn report(&self, tree: &Tree, node: NodeId, cut: &Cut) -> Diagnostic {
        let whole = tree.nodes[node].span;
        let is_scalar = matches!(tree.nodes[node].kind, Kind::Scalar { .. });
        // A block spans many lines, so point at its key.
        let span = if is_scalar {
            whole
        } else {
            cut.key_of(node, tree)
                .map_or(Span { start: whole.start, end: whole.start }, |key| tree.nodes[key].span)
        };
        match &self.kind {
            Mistaken::Key(key) => {
                let error = Diagnostic::error("unknown-key", format!("unknown key `{}`", key.name), span)
                    .help(key.help());
                let edit = |own: &str| vec![Edit::Replace { span, text: own.to_owned() }];
                match key.own() {
                    Some(own) if key.is_only_misspelt(own) || key.is_only_renamed() => error.fix(edit(own)),
                    Some(own) if key.name != MERGE => error.suggest(edit(own)),
                    _ => error,
                }
            }
            Mistaken::Variant { name, known } => {
                let error = Diagnostic::error("unknown-word", format!("unknown value `{name}`"), span);
                if is_newer_system(name, known) {
                    return error.help("this version of rancher-gen does not know that release: upgrade it, or write `os: other`");
                }
                match abbreviated(name, known).or_else(|| nearest(name, known.iter().copied())) {
                    Some(near) => error
                        .help(format!("did you mean `{near}`?"))
                        .suggest(vec![Edit::Replace { span, text: near.to_owned() }]),
                    None => error.help(format!("valid values: {}", list(known))),
                }
            }
            Mistaken::Missing(keys, of) => {
                let keys: Vec<&str> = keys.iter().map(String::as_str).collect();
                // A file with `nodes` needs no `network`.
                let shown: Vec<&str> =
                    keys.iter().map(|key| if *key == "network" { "nodes" } else { key }).collect();
                let verb = if keys.len() == 1 { "is" } else { "are" };
                Diagnostic::error("missing-key", format!("{} {verb} missing", list(&shown)), span)
                    .here(format!("needs {}", list(&shown)))
                    .help(format!(
                        "write {}",
                        keys.iter().map(|key| example(of, key)).join(", ")
                    ))
            }
            // In nginx and other proxies, `allow` names the clients.
            Mistaken::Word { refused, .. } if cut.is_value_of("allow", node, tree) && refused.contains("a mapping") => {
                Diagnostic::error("wrong-value", refused.clone(), span).help(
                    "to limit who can visit a site, write `clients: ENDPOINT`. To accept a finding, write `allow: {LINT: REASON}`",
                )
            }
            Mistaken::Other(_) if is_scalar && cut.is_value_of("probe", node, tree) => {
                Diagnostic::error("wrong-value", "this probe is incomplete", span)
                    .help("write `{tcp: PORT}`, `{command: [PROGRAM]}`, or a path such as `/up`")
            }
            Mistaken::Word { refused, .. } if cut.is_value_of("trusted-proxies", node, tree) => {
                Diagnostic::error("wrong-value", refused.clone(), span).help(
                    "write its ranges, such as `203.0.113.0/24`. For the name of an endpoint or a service, write `behind` in place of `trusted-proxies`",
                )
            }
            Mistaken::Word { refused, expected } => {
                let error =
                    Diagnostic::error("wrong-value", refused.clone(), span).help(format!("write {expected}"));
                // If the help is a single value in backticks, suggest it as the replacement.
                let value = expected.strip_circumfix('`', '`');
                match value.filter(|value| is_scalar && !value.contains('`')) {
                    Some(value) => error.suggest(vec![Edit::Replace { span, text: value.to_owned() }]),
                    None => error,
                }
            }
            Mistaken::Other(message) => Diagnostic::error("wrong-value", message.clone(), span),
        }
    }
}

/// Returns the kind of load balancer that an AWS abbreviation stands for, if `known` has it.
fn abbreviated<'a>(written: &str, known: &[&'a str]) -> Option<&'a str> {
    let kind = match written.to_ascii_lowercase().as_str() {
        "alb" => "application",
        "nlb" => "network",
        "elb" | "clb" => "classic",
        _ => return None,
    };
    known.contains(&kind).then_some(kind)
}

/// Returns whether `written` is the key `own` of type `of`, a misspelling of it, or another tool's name for it.
pub(crate) fn stands_for(of: &'static str, written: &str, own: &str) -> bool {
    written == own
        || match foreign::of(of, written) {
            Some(Foreign::Key(key)) => key == own,
            Some(Foreign::Help(help)) => help.contains(&format!("`{own}:")),
            None => nearest(written, [own]).is_some(),
        }
}

/// Returns our name for another tool's key with the same values, and any other key as it is.
pub(crate) fn read_as<'k>(of: &'static str, written: &'k str) -> &'k str {
    if let Some(Foreign::Key(key)) = foreign::of(of, written) { key } else { written }
}

pub(super) fn list(words: &[&str]) -> String {
    words.iter().map(|word| format!("`{word}`")).join(", ")
}

impl fmt::Display for Mistake {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.kind)
    }
}

impl std::error::Error for Mistake {}

impl de::Error for Mistake {
    fn custom<T: fmt::Display>(message: T) -> Self {
        let message = message.to_string();
        let kind = foreign_word(&message).unwrap_or(Mistaken::Other(message));
        Self { node: None, kind }
    }

    fn unknown_field(field: &str, expected: &'static [&'static str]) -> Self {
        // `deserialize_struct` adds the type.
        let key = Key { name: field.to_owned(), known: expected, of: "" };
        Self { node: None, kind: Mistaken::Key(key) }
    }

    fn unknown_variant(variant: &str, expected: &'static [&'static str]) -> Self {
        Self { node: None, kind: Mistaken::Variant { name: variant.to_owned(), known: expected } }
    }

    fn missing_field(field: &'static str) -> Self {
        Self { node: None, kind: Mistaken::Missing(vec![field.to_owned()], "") }
    }

    fn invalid_type(found: de::Unexpected<'_>, expected: &dyn de::Expected) -> Self {
        let found = match found {
            de::Unexpected::Map => "a mapping".to_owned(),
            de::Unexpected::Seq => "a list".to_owned(),
            de::Unexpected::Unit => "nothing".to_owned(),
            de::Unexpected::Str(text) => format!("`{}`", shortened(text)),
            de::Unexpected::Unsigned(number) => format!("`{number}`"),
            de::Unexpected::Signed(number) => format!("`{number}`"),
            de::Unexpected::Bool(truth) => format!("`{truth}`"),
            other => other.to_string(),
        };
        let expected = in_plain_words(&expected.to_string());
        let refused = format!("expected {expected}, found {found}");
        if expected.starts_with("a whole number") {
            return Self::word(refused, format!("{expected}, in digits"));
        }
        if expected.starts_with('`') {
            return Self::word(refused, expected);
        }
        Self::custom(refused)
    }

    fn invalid_value(found: de::Unexpected<'_>, expected: &dyn de::Expected) -> Self {
        match found {
            de::Unexpected::Other(refused) => Self::word(refused, expected.to_string()),
            found => Self::invalid_type(found, expected),
        }
    }
}

/// Truncates a long text.
fn shortened(text: &str) -> String {
    const MOST: usize = 60;
    match text.char_indices().nth(MOST) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

/// Translates serde's names of Rust types into the terms of a topology file.
fn in_plain_words(expected: &str) -> String {
    match expected {
        "a map" => "a mapping".to_owned(),
        "a sequence" => "a list".to_owned(),
        "a boolean" => "`true` or `false`".to_owned(),
        "u16" => format!("a whole number up to {}", u16::MAX),
        "u32" => format!("a whole number up to {}", u32::MAX),
        "usize" | "u64" => "a whole number".to_owned(),
        other => other.to_owned(),
    }
}

/// Replaces the parse errors of other crates with our own messages.
fn foreign_word(message: &str) -> Option<Mistaken> {
    let (refused, expected) = match message {
        // These messages come from ipnet and the standard library.
        "invalid IP address syntax" => {
            ("this is not an IPv4 network", "its address and prefix length: `10.0.0.0/16`")
        }
        "invalid IPv4 address syntax" => {
            ("this is not an IPv4 address", "four numbers up to 255: `10.0.1.10`")
        }
        _ => return None,
    };
    Some(Mistaken::Word { refused: refused.to_owned(), expected: expected.to_owned() })
}

/// Returns the part of the topology file's JSON Schema that describes a type.
pub(in crate::document) fn definition(type_name: &str) -> &'static serde_json::Value {
    static SCHEMA: OnceLock<serde_json::Value> = OnceLock::new();
    let schema = SCHEMA.get_or_init(|| crate::document::schema().to_value());
    if schema["title"] == type_name { schema } else { &schema["$defs"][type_name] }
}

/// Returns the required keys of a type.
pub(in crate::document) fn needed_keys(type_name: &str) -> Option<Vec<String>> {
    let keys = definition(type_name)["required"].as_array()?;
    Some(keys.iter().filter_map(|key| key.as_str().map(str::to_owned)).collect())
}

/// Returns a key with the first example in its description.
fn example(type_name: &str, key: &str) -> String {
    match key {
        "network" => {
            "`nodes: {web: {hosts: {web-1: 10.0.0.2}, os: debian-13, engine: docker-29}}`".to_owned()
        }
        "first-address" => "`hosts: {web-1: 10.0.0.2}` or `first-address: 10.0.1.10`".to_owned(),
        _ => {
            let about = definition(type_name)["properties"][key]["description"]
                .as_str()
                .unwrap_or_default()
                .replace('\n', " ");
            let value = about.split_once(": `").and_then(|(_, rest)| rest.split('`').next()).unwrap_or("…");
            format!("`{key}: {}`", value.strip_prefix(&format!("{key}: ")).unwrap_or(value))
        }
    }
}

#[test]
fn each_required_key_has_an_example() {
    let types = definition("Document")["$defs"].as_object().unwrap().keys().map(String::as_str);
    let required = types
        .chain(["Document"])
        .flat_map(|name| needed_keys(name).into_iter().flatten().map(move |key| (name, key)));
    let supplied = [
        ("Service", "placement"),
        ("LoadBalancer", "targets"),
        ("LoadBalancer", "listeners"),
        ("Listener", "forward"),
    ];
    let mut all: Vec<_> = required.chain(supplied.map(|(name, key)| (name, key.to_owned()))).collect();
    all.retain(|(name, key)| example(name, key).contains('…'));
    assert_eq!(all, []);
}

/// True for a later release of a known system, such as `debian-14`. It is no misspelling of an earlier one.
fn is_newer_system(name: &str, known: &[&str]) -> bool {
    let parts = |word: &str| -> Option<(String, f32)> {
        let (system, release) = word.rsplit_once('-')?;
        Some((system.to_owned(), release.parse().ok()?))
    };
    let Some((system, release)) = parts(name).filter(|_| known.contains(&Os::Other.as_str())) else {
        return false;
    };
    let releases = known.iter().filter_map(|word| parts(word)).filter(|(other, _)| *other == system);
    releases.map(|(_, known_release)| known_release).reduce(f32::max).is_some_and(|newest| release > newest)
}
