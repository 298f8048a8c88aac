//! Sets, adds and removes typed values by their paths. `by_path` finds the place, and `rewrite` the new text.

use std::collections::HashSet;
use std::fmt;

use serde::Serialize;

use super::Editor;
use super::by_path::{Destination, EditError, EditErrorKind, Walk, is_only_item};
use super::rewrite::Rewrite;
use crate::diagnostic::Diagnostic;
use crate::document::source::{self, Kind, NodeId, Tree};
use crate::document::write::value::{self, Value};
use crate::document::{self, KeyPath, PathStep};

/// The depth beyond which a text is refused. The comparison of two texts is recursive.
const DEEPEST: usize = 200;

/// Edits the text of a topology file, in YAML or JSON. All other lines stay as they are, with their comments.
///
/// A path is an array of keys, or a [`KeyPath`], which also has list positions and parses from `services.web.listen[0]`.
/// A value is anything with `Serialize`: a text, a number, a list, or a type of the [`document`] module. It gets quotes where
/// it needs them. The comments inside a value that is replaced move to the lines above it.
///
/// Each edit reads the new text back. If the file would say anything else than was asked, or would have a new unknown key or
/// wrong value, the edit fails with an [`EditError`] and changes nothing. Names and lints are left to
/// [`validate`](crate::validate()).
///
/// ```
/// use rancher_topology::document::Host;
/// use rancher_topology::prelude::*;
///
/// let mut file = FileEditor::parse("\
/// name: shop
/// nodes:
///   app:
///     os: debian-13
///     engine: docker-29
///     hosts:
///       shop-1: 10.0.0.2 # rack 4
/// services:
///   web:
///     image: example/shop:1.0.0 # set by the release job
///     domain: shop.example.com
///     scale: 1
/// ")?;
/// file.set(["services", "web", "image"], "example/shop:1.1.0")?;
/// file.set(["services", "web", "labels", "note"], "see issue #12")?;
/// file.add(["nodes", "app", "hosts", "shop-2"], Host::new("10.0.0.3".parse()?))?;
/// file.push(["services", "web", "domain"], "www.example.com")?;
/// file.remove(["services", "web", "scale"])?;
///
/// assert_eq!(file.as_str(), r#"name: shop
/// nodes:
///   app:
///     os: debian-13
///     engine: docker-29
///     hosts:
///       shop-1: 10.0.0.2 # rack 4
///       shop-2: {address: 10.0.0.3}
/// services:
///   web:
///     image: example/shop:1.1.0 # set by the release job
///     domain: [shop.example.com, www.example.com]
///     labels: {note: "see issue #12"}
/// "#);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileEditor {
    text: String,
}

enum Operation {
    Set(Value),
    Add(Value),
    Push(Value),
    Remove,
}

impl FileEditor {
    /// Takes the text of a file. It can have mistakes, as long as it is YAML.
    ///
    /// # Errors
    /// Fails if the text is not a single YAML document.
    pub fn parse(text: &str) -> Result<Self, EditError> {
        let tree = source::parse(text).map_err(|error| syntax_error(text, &error))?;
        let mut depths: Vec<usize> = Vec::new();
        for node in 0..tree.nodes.len() {
            depths.push(1 + tree.values(node).iter().map(|value| depths[*value]).max().unwrap_or(0));
        }
        if depths[tree.root] > DEEPEST {
            let message = format!("the file nests its values more than {DEEPEST} levels deep");
            return Err(EditError::new(EditErrorKind::Syntax, message));
        }
        Ok(Self { text: text.to_owned() })
    }

    /// Replaces the value at a path, or creates its key.
    ///
    /// Missing keys on the way are created if they belong to the format, like `labels`. A name on the way, such as a
    /// service's, has to exist. So a misspelt path creates no service. Below `environments`, a name of the shared part counts too.
    ///
    /// # Errors
    /// [`EditErrorKind`] lists the causes.
    pub fn set(&mut self, path: impl Into<KeyPath>, value: impl Serialize) -> Result<&mut Self, EditError> {
        self.edit(&path.into(), value::try_of(&value).map(Operation::Set))
    }

    /// Like [`Self::set`], for a key that the mapping does not have yet. The new key can override one from `<<`.
    ///
    /// # Errors
    /// Fails if the key exists. [`EditErrorKind`] lists the other causes.
    pub fn add(&mut self, path: impl Into<KeyPath>, value: impl Serialize) -> Result<&mut Self, EditError> {
        self.edit(&path.into(), value::try_of(&value).map(Operation::Add))
    }

    /// Appends an item to the list at a path. A single value becomes the first item, and a missing key is created.
    ///
    /// # Errors
    /// [`EditErrorKind`] lists the causes.
    pub fn push(&mut self, path: impl Into<KeyPath>, item: impl Serialize) -> Result<&mut Self, EditError> {
        self.edit(&path.into(), value::try_of(&item).map(Operation::Push))
    }

    /// Removes a key or an item of a list, with the comments in its lines. Comments above it stay.
    ///
    /// # Errors
    /// Fails if the path leads to nothing. [`EditErrorKind`] lists the other causes.
    pub fn remove(&mut self, path: impl Into<KeyPath>) -> Result<&mut Self, EditError> {
        self.edit(&path.into(), Some(Operation::Remove))
    }

    /// Returns the text with all edits so far.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.text
    }

    fn edit(&mut self, path: &KeyPath, operation: Option<Operation>) -> Result<&mut Self, EditError> {
        let editor = Editor::new(&self.text).map_err(|error| syntax_error(&self.text, &error))?;
        let walk = Walk::new(&editor.tree, path);
        let operation = operation.ok_or_else(|| {
            walk.error(EditErrorKind::Invalid, "a topology file has no form for this value")
        })?;
        let rewrite = rewrite_for(&walk, operation)?;

        let expected = content(&editor.tree, editor.tree.root, Some(&rewrite));
        let says_that =
            |text: &String| source::parse(text).is_ok_and(|tree| content(&tree, tree.root, None) == expected);
        let Some(text) = rewrite.text(&editor).filter(says_that) else {
            let reason = "the text around it has a form that cannot be changed safely; edit it by hand";
            return Err(walk.error(EditErrorKind::Layout, reason));
        };
        if let Some(error) = new_error(&self.text, &text) {
            let help = error.help.map_or_default(|help| format!("; {help}"));
            return Err(walk.error(EditErrorKind::Invalid, &format!("{}{help}", error.message)));
        }
        self.text = text;
        Ok(self)
    }
}

impl fmt::Display for FileEditor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

fn syntax_error(text: &str, error: &Diagnostic) -> EditError {
    let offset = error.labels.first().map_or(0, |label| label.span.start);
    let line = 1 + text.bytes().take(offset).filter(|byte| *byte == b'\n').count();
    EditError::new(EditErrorKind::Syntax, format!("line {line}: {}", error.message))
}

/// Decides what an operation does at the end of its path.
fn rewrite_for(walk: &Walk<'_>, operation: Operation) -> Result<Rewrite, EditError> {
    let (tree, length) = (walk.tree, walk.path.steps().len());
    let destination = walk.destination(matches!(operation, Operation::Add(_)))?;
    let new_value = |operation| match operation {
        Operation::Set(value) | Operation::Add(value) => Some(value),
        Operation::Push(item) => Some(Value::List(vec![item])),
        Operation::Remove => None,
    };
    match (destination, operation) {
        (Destination::MissingKey { mapping, depth }, operation) => {
            let (key, value) = new_entry(walk, Some(mapping), depth, new_value(operation))?;
            Ok(Rewrite::Insert { mapping, key, value })
        }
        (Destination::EmptyParent { slot, depth }, operation) => {
            let entry = new_entry(walk, None, depth, new_value(operation))?;
            Ok(Rewrite::Replace(slot, Value::Map([entry].into())))
        }
        (Destination::Value(_) | Destination::OnlyItem(_), Operation::Add(_)) => {
            Err(walk.error(EditErrorKind::Exists, "the file has it already; use `set` to replace it"))
        }
        (Destination::Value(slot) | Destination::OnlyItem(slot), Operation::Set(value)) => {
            walk.refuse_anchors(slot, tree.scalar(tree.value(slot.holder, slot.position)).is_some())?;
            Ok(Rewrite::Replace(slot, value))
        }
        // Without its key, the list could get a default.
        (Destination::OnlyItem(slot), Operation::Remove) => {
            walk.refuse_anchors(slot, false)?;
            Ok(Rewrite::Replace(slot, Value::List(Vec::new())))
        }
        (Destination::Value(slot), Operation::Remove) => {
            walk.refuse_anchors(slot, false)?;
            if walk.refuse_inherited(slot.holder, length - 1).is_err() {
                return Err(
                    walk.error(EditErrorKind::Shared, "a value from `<<` would take its place; use `set`")
                );
            }
            Ok(Rewrite::Remove(slot))
        }
        (Destination::OnlyItem(_), Operation::Push(_)) => {
            Err(walk.error(EditErrorKind::NotFound, "it is not a list"))
        }
        (Destination::Value(slot), Operation::Push(item)) => {
            walk.refuse_shared(slot, length)?;
            let list = tree.value(slot.holder, slot.position);
            match &tree.nodes[list].kind {
                Kind::Sequence(items) if !items.is_empty() => Ok(Rewrite::Append { list, item }),
                kind if kind.is_null() || matches!(kind, Kind::Sequence(_)) => {
                    Ok(Rewrite::Replace(slot, Value::List(vec![item])))
                }
                kind @ Kind::Scalar { text, .. } if is_only_item(kind, walk.path) => {
                    Ok(Rewrite::Replace(slot, Value::List(vec![Value::Text(text.clone()), item])))
                }
                _ => {
                    Err(walk
                        .error(EditErrorKind::NotFound, "it is not written as a list; set its whole value"))
                }
            }
        }
    }
}

/// Returns the entry that has the steps of the path from `depth` on, with the value at their end.
fn new_entry(
    walk: &Walk<'_>,
    mapping: Option<NodeId>,
    depth: usize,
    value: Option<Value>,
) -> Result<(String, Value), EditError> {
    let steps = walk.path.steps();
    let missing = |at: usize| walk.not_found(mapping.filter(|_| at == depth), at);
    let mut keys = Vec::new();
    for (at, step) in steps.iter().enumerate().skip(depth) {
        match step {
            PathStep::Key(key) if at + 1 == steps.len() || walk.may_create_parent(at) => {
                keys.push(key.clone());
            }
            _ => return Err(missing(at)),
        }
    }
    let mut value = value.ok_or_else(|| missing(depth))?;
    for key in keys.drain(1..).rev() {
        value = Value::Map([(key, value)].into());
    }
    Ok((keys.remove(0), value))
}

/// Returns what a node says, after a rewrite. Aliases are expanded, and all scalars are texts.
fn content(tree: &Tree, node: NodeId, rewrite: Option<&Rewrite>) -> Value {
    let mut value = match &tree.nodes[node].kind {
        Kind::Scalar { text, .. } => Value::Text(text.clone()),
        Kind::Sequence(items) => {
            Value::List(items.iter().map(|item| content(tree, *item, rewrite)).collect())
        }
        Kind::Mapping(entries) => {
            let entry = |(key, value): &(NodeId, NodeId)| {
                (tree.scalar(*key).unwrap_or_default().to_owned(), content(tree, *value, rewrite))
            };
            Value::Map(entries.iter().map(entry).collect())
        }
    };
    if let Some(rewrite) = rewrite {
        rewrite.change_content(tree, node, &mut value);
    }
    value
}

/// Returns an error of the reader that only the new text has.
fn new_error(old: &str, new: &str) -> Option<Diagnostic> {
    let after = reading_errors(new);
    if after.is_empty() {
        return None;
    }
    let known: HashSet<String> = reading_errors(old).into_iter().map(|error| error.message).collect();
    after.into_iter().find(|error| !known.contains(&error.message))
}

fn reading_errors(text: &str) -> Vec<Diagnostic> {
    let environments = document::environments(text);
    if environments.is_empty() {
        return document::read(text).diagnostics;
    }
    environments.iter().flat_map(|name| document::read_in(text, Some(name)).diagnostics).collect()
}
