//! The keys that lead to a value, and the path of a location in a text.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use serde_json::Value;
use thiserror::Error;

use super::decode::definition;
use super::source::{Kind, Node, NodeId, Tree};
use super::words::quoted;
use crate::diagnostic::Span;

/// The keys and list positions that lead to a value of a topology file: `services.web.traffic-to[0]`.
///
/// The empty path is the whole file. A key with other characters than letters, digits, `-` and `_` is printed in brackets,
/// as a JSON string. `parse` reads the printed form, which serde writes too.
///
/// ```
/// use rancher_topology::document::{KeyPath, PathStep};
///
/// let web = KeyPath::from(["services", "web"]);
/// assert_eq!(web.clone().key("traffic-to").index(0).to_string(), "services.web.traffic-to[0]");
/// assert_eq!(web.clone().key("labels").key("a.b").to_string(), r#"services.web.labels["a.b"]"#);
/// assert_eq!(web.steps()[1], PathStep::Key("web".to_owned()));
/// assert_eq!("services.web".parse(), Ok(web));
/// assert!("services..web".parse::<KeyPath>().is_err());
/// ```
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct KeyPath(Vec<PathStep>);

/// A part of a [`KeyPath`], which has an example.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum PathStep {
    /// A key of a mapping.
    Key(String),
    /// A position in a list, counted from 0.
    Index(usize),
}

impl KeyPath {
    /// Appends a key.
    #[must_use]
    pub fn key(mut self, key: &str) -> Self {
        self.0.push(PathStep::Key(key.to_owned()));
        self
    }

    /// Appends a position in a list, counted from 0.
    #[must_use]
    pub fn index(mut self, index: usize) -> Self {
        self.0.push(PathStep::Index(index));
        self
    }

    /// Returns the keys and positions, from the top of the file.
    #[must_use]
    pub fn steps(&self) -> &[PathStep] {
        &self.0
    }

    /// Returns the first steps.
    pub(crate) fn first(&self, count: usize) -> Self {
        Self(self.0.iter().take(count).cloned().collect())
    }

    /// Returns whether the last key belongs to the format, like `labels`, and is not a name that the user chooses.
    pub(crate) fn ends_in_key_of_format(&self) -> bool {
        let Some((PathStep::Key(last), parents)) = self.0.split_last() else { return false };
        // An environment has the keys of the top level.
        let parents = match parents {
            [PathStep::Key(section), _, rest @ ..] if section == "environments" => rest,
            _ => parents,
        };
        let mut forms = vec![definition("Document")];
        for step in parents {
            forms =
                forms.into_iter().filter_map(|form| schema_below(form, step)).flat_map(forms_of).collect();
        }
        forms.iter().any(|form| form["properties"].get(last).is_some())
    }
}

/// Returns a part of the JSON Schema without its references and alternatives.
fn forms_of(schema: &'static Value) -> Vec<&'static Value> {
    if let Some(name) = schema["$ref"].as_str().and_then(|reference| reference.rsplit('/').next()) {
        return forms_of(definition(name));
    }
    let alternatives = ["anyOf", "oneOf"].into_iter().filter_map(|key| schema[key].as_array()).flatten();
    alternatives.flat_map(forms_of).chain([schema]).collect()
}

fn schema_below(schema: &'static Value, step: &PathStep) -> Option<&'static Value> {
    match step {
        PathStep::Index(_) => schema.get("items"),
        PathStep::Key(key) => {
            let of_any_name = || schema["patternProperties"].as_object()?.values().next();
            schema["properties"].get(key).or_else(of_any_name).or_else(|| schema.get("additionalProperties"))
        }
    }
}

impl From<&[&str]> for KeyPath {
    fn from(keys: &[&str]) -> Self {
        keys.iter().fold(Self::default(), |path, key| path.key(key))
    }
}

impl<const N: usize> From<[&str; N]> for KeyPath {
    fn from(keys: [&str; N]) -> Self {
        keys.as_slice().into()
    }
}

impl From<&Self> for KeyPath {
    fn from(path: &Self) -> Self {
        path.clone()
    }
}

impl fmt::Display for KeyPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut text = String::new();
        for step in &self.0 {
            match step {
                PathStep::Key(key) if is_plain(key) => {
                    text.extend([if text.is_empty() { "" } else { "." }, key]);
                }
                PathStep::Key(key) => text.extend(["[", &quoted(key), "]"]),
                PathStep::Index(index) => text.extend(["[", &index.to_string(), "]"]),
            }
        }
        f.pad(&text)
    }
}

fn is_plain(key: &str) -> bool {
    !key.is_empty() && key.chars().all(|sign| sign.is_ascii_alphanumeric() || matches!(sign, '-' | '_'))
}

/// The error for a text that is not a [`KeyPath`], which has an example.
#[derive(Clone, PartialEq, Eq, Error)]
#[error("`{0}` is not a path such as `services.web.traffic-to[0]` or `labels[\"a.b\"]`")]
pub struct InvalidKeyPath(String);

/// A `main` prints this form of its error, so it is the message.
impl fmt::Debug for InvalidKeyPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self}")
    }
}

impl FromStr for KeyPath {
    type Err = InvalidKeyPath;

    fn from_str(text: &str) -> Result<Self, InvalidKeyPath> {
        let (mut steps, mut rest) = (Vec::new(), text);
        while !rest.is_empty() {
            let (step, later) =
                next_step(rest, steps.is_empty()).ok_or_else(|| InvalidKeyPath(text.to_owned()))?;
            steps.push(step);
            rest = later;
        }
        Ok(Self(steps))
    }
}

/// Splits the first step from the printed form.
fn next_step(text: &str, is_first: bool) -> Option<(PathStep, &str)> {
    let Some(inside) = text.strip_prefix('[') else {
        let text = if is_first { text } else { text.strip_prefix('.')? };
        let (key, rest) = text.split_at(text.find(['.', '[']).unwrap_or(text.len()));
        return is_plain(key).then(|| (PathStep::Key(key.to_owned()), rest));
    };
    let mut values = serde_json::Deserializer::from_str(inside).into_iter::<Value>();
    let step = match values.next()?.ok()? {
        Value::String(key) => PathStep::Key(key),
        index => PathStep::Index(index.as_u64()?.try_into().ok()?),
    };
    Some((step, inside[values.byte_offset()..].strip_prefix(']')?))
}

impl<'de> Deserialize<'de> for KeyPath {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(de::Error::custom)
    }
}

impl Serialize for KeyPath {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl Tree {
    /// Returns the path of the innermost key or item that has `place` in its text, and whether `place` is in the value.
    ///
    /// The path of a shared value leads to its anchor, which is the place to edit.
    pub(crate) fn path_of(&self, place: Span) -> (KeyPath, bool) {
        let (mut path, mut node) = (KeyPath::default(), self.root);
        // Without indentation, a list of one item has the location of that item.
        let is_bare_list = |node: &Node| matches!(node.kind, Kind::Sequence(_)) && !node.flow;
        while self.nodes[node].span != place || is_bare_list(&self.nodes[node]) {
            match &self.nodes[node].kind {
                Kind::Scalar { .. } => break,
                Kind::Sequence(items) => {
                    let Some(index) = items.iter().position(|item| self.nodes[*item].span.contains(place))
                    else {
                        break;
                    };
                    (path, node) = (path.index(index), items[index]);
                }
                Kind::Mapping(entries) => {
                    let Some((key, value)) = self.entry_around(entries, place) else { break };
                    path = path.key(self.scalar(key).unwrap_or_default());
                    if !self.nodes[value].span.contains(place) {
                        return (path, false);
                    }
                    node = value;
                }
            }
        }
        (path, true)
    }

    fn entry_around(&self, entries: &[(NodeId, NodeId)], place: Span) -> Option<(NodeId, NodeId)> {
        let later = entries.partition_point(|(key, _)| self.nodes[*key].span.start <= place.start);
        let (key, value) = entries[later.checked_sub(1)?];
        let (key_span, value_span) = (self.nodes[key].span, self.nodes[value].span);
        // An omitted key has an empty location at the start of its mapping, where the first key starts too.
        let is_omitted = place.start == place.end && place.start == key_span.start;
        if is_omitted || place.end > key_span.end.max(value_span.end) {
            return None;
        }
        Some((key, value))
    }
}
