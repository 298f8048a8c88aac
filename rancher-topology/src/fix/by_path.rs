//! Follows a path of keys through a text, and refuses the places that an edit cannot change alone.

use std::fmt;

use crate::diagnostic::nearest;
use crate::document::merge::MERGE;
use crate::document::source::{Kind, NodeId, Tree};
use crate::document::{KeyPath, PathStep};

/// The reason why a [`FileEditor`](super::FileEditor) has refused an edit. `Display` and `Debug` print it with the remedy.
///
/// ```
/// use rancher_topology::fix::EditErrorKind;
/// use rancher_topology::prelude::*;
///
/// let mut file = FileEditor::parse("
/// name: shop
/// nodes: {app: {os: debian-13, engine: docker-29, hosts: {shop-1: 10.0.0.2}}}
/// x-app: &app {image: 'example/shop:1.0.0'}
/// services:
///   web: {<<: *app}
///   worker: {<<: *app, command: work}
/// ")?;
/// let error = file.set(["services", "web", "image"], "example/shop:1.1.0").unwrap_err();
/// assert_eq!(error.kind(), EditErrorKind::Shared);
///
/// // Change it for both services.
/// let anchor = error.shared_at().ok_or("the value is not shared")?;
/// assert_eq!(anchor.to_string(), "x-app.image");
/// file.set(anchor, "example/shop:1.1.0")?;
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, PartialEq, Eq)]
pub struct EditError {
    kind: EditErrorKind,
    message: String,
    shared_at: Option<KeyPath>,
}

/// The kind of an [`EditError`], which has an example.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum EditErrorKind {
    /// The text is not YAML.
    Syntax,
    /// The path leads to nothing, or through a value of another form.
    NotFound,
    /// The key to add exists.
    Exists,
    /// An anchor shares the value with other places.
    Shared,
    /// The file would have an unknown key, a wrong value, or lack a key.
    Invalid,
    /// The text around the value has a form that the editor cannot change safely.
    Layout,
}

impl EditError {
    pub(super) fn new(kind: EditErrorKind, message: String) -> Self {
        Self { kind, message, shared_at: None }
    }

    /// Returns the kind. Unlike the wording of the message, it keeps its meaning from one version to the next.
    #[must_use]
    pub const fn kind(&self) -> EditErrorKind {
        self.kind
    }

    /// Returns the path at which a shared value is written, if the edit asked for one of its uses.
    #[must_use]
    pub const fn shared_at(&self) -> Option<&KeyPath> {
        self.shared_at.as_ref()
    }
}

impl fmt::Display for EditError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl fmt::Debug for EditError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for EditError {}

/// An entry of a mapping, or an item of a list.
#[derive(Clone, Copy)]
pub(super) struct Slot {
    pub(super) holder: NodeId,
    pub(super) position: usize,
}

/// The end of a path.
pub(super) enum Destination {
    Value(Slot),
    /// The path ends in `[0]`, and the list is written as a single value.
    OnlyItem(Slot),
    /// The mapping lacks the step at `depth`.
    MissingKey {
        mapping: NodeId,
        depth: usize,
    },
    /// The key before the step at `depth` has no value.
    EmptyParent {
        slot: Slot,
        depth: usize,
    },
}

/// Returns whether a value can be the only item of a list. A command line is a text too, but each of its words is an item.
pub(super) fn is_only_item(value: &Kind, path: &KeyPath) -> bool {
    let is_command = match path.steps() {
        [.., PathStep::Key(parent), _] if parent == "commands" => true,
        [.., PathStep::Key(key)] => matches!(key.as_str(), "command" | "entrypoint" | "run"),
        _ => false,
    };
    matches!(value, Kind::Scalar { .. }) && !value.is_null() && !is_command
}

pub(super) struct Walk<'a> {
    pub(super) tree: &'a Tree,
    pub(super) path: &'a KeyPath,
    /// The number of places that have each node. Aliases raise it above one.
    uses: Vec<usize>,
}

impl<'a> Walk<'a> {
    pub(super) fn new(tree: &'a Tree, path: &'a KeyPath) -> Self {
        let mut uses = vec![0; tree.nodes.len()];
        for value in (0..tree.nodes.len()).flat_map(|node| tree.values(node)) {
            uses[value] += 1;
        }
        Self { tree, path, uses }
    }

    /// Follows the path. With `may_override`, its last key can be one that the mapping inherits.
    pub(super) fn destination(&self, may_override: bool) -> Result<Destination, EditError> {
        let (tree, steps) = (self.tree, self.path.steps());
        let (mut node, mut slot) = (tree.root, None);
        for (depth, step) in steps.iter().enumerate() {
            let is_last = depth + 1 == steps.len();
            if let Some(slot) = slot {
                self.refuse_shared(slot, depth)?;
            }
            let position = match (step, &tree.nodes[node].kind, slot) {
                (PathStep::Key(key), Kind::Mapping(entries), _) => {
                    let Some(position) = entries.iter().position(|(own, _)| tree.scalar(*own) == Some(key))
                    else {
                        if !(may_override && is_last) {
                            self.refuse_inherited(node, depth)?;
                        }
                        return Ok(Destination::MissingKey { mapping: node, depth });
                    };
                    position
                }
                (PathStep::Key(_), kind, Some(slot)) if kind.is_null() => {
                    return Ok(Destination::EmptyParent { slot, depth });
                }
                (PathStep::Key(_), ..) => {
                    let parent = self.path.first(depth);
                    let reason = match &tree.nodes[node].kind {
                        Kind::Sequence(_) => {
                            format!("`{parent}` is a list; `KeyPath::index` selects an item")
                        }
                        _ => format!("`{parent}` is not written as a mapping; set its whole value"),
                    };
                    return Err(self.error(EditErrorKind::NotFound, &reason));
                }
                (PathStep::Index(index), Kind::Sequence(items), _) if *index < items.len() => *index,
                (PathStep::Index(0), kind, Some(slot))
                    if is_last && is_only_item(kind, &self.path.first(depth)) =>
                {
                    return Ok(Destination::OnlyItem(slot));
                }
                (PathStep::Index(_), ..) => return Err(self.not_found(None, depth)),
            };
            slot = Some(Slot { holder: node, position });
            node = tree.value(node, position);
        }
        slot.map(Destination::Value).ok_or_else(|| self.error(EditErrorKind::NotFound, "the path is empty"))
    }

    pub(super) fn error(&self, kind: EditErrorKind, reason: &str) -> EditError {
        EditError::new(kind, format!("cannot edit `{}`: {reason}", self.path))
    }

    /// Returns the error for the step at `depth`, with a similar key of its mapping.
    pub(super) fn not_found(&self, mapping: Option<NodeId>, depth: usize) -> EditError {
        let entries = mapping.and_then(|mapping| self.tree.entries(mapping)).unwrap_or_default();
        let near = match &self.path.steps()[depth] {
            PathStep::Key(key) => nearest(key, entries.iter().filter_map(|(own, _)| self.tree.scalar(*own))),
            PathStep::Index(_) => None,
        };
        let advice = near.map_or_default(|near| format!("; did you mean `{near}`?"));
        self.error(
            EditErrorKind::NotFound,
            &format!("the file has no `{}`{advice}", self.path.first(depth + 1)),
        )
    }

    /// Returns whether the missing key at `depth` is certain to be meant: the format has it, or an environment overrides it.
    pub(super) fn may_create_parent(&self, depth: usize) -> bool {
        let parent = self.path.first(depth + 1);
        let shared_value = |node, step: &PathStep| match step {
            PathStep::Key(key) => self.tree.value_of(node, key),
            PathStep::Index(_) => None,
        };
        match parent.steps() {
            _ if parent.ends_in_key_of_format() => true,
            [PathStep::Key(section), _, inner @ ..] if section == "environments" && !inner.is_empty() => {
                inner.iter().try_fold(self.tree.root, shared_value).is_some()
            }
            _ => false,
        }
    }

    /// A block under an `x-` key exists to be shared, so an edit there is meant for all its uses.
    fn is_in_shared_block(&self) -> bool {
        matches!(self.path.steps(), [PathStep::Key(section), ..] if section.starts_with("x-"))
    }

    /// Refuses an edit inside the value that the first `depth` steps lead to, if other places have that value too.
    pub(super) fn refuse_shared(&self, slot: Slot, depth: usize) -> Result<(), EditError> {
        let value = self.tree.value(slot.holder, slot.position);
        if self.tree.is_alias(slot.holder, slot.position) {
            let advice = format!("or set the whole `{}`", self.path.first(depth));
            return Err(self.written_elsewhere(value, depth, &advice));
        }
        if self.uses[value] > 1 && !self.is_in_shared_block() {
            return Err(self.has_anchor(value));
        }
        Ok(())
    }

    /// Refuses to replace or remove a value with an anchor that is in use. A text keeps its anchor if it is only replaced.
    pub(super) fn refuse_anchors(&self, slot: Slot, keeps_own_anchor: bool) -> Result<(), EditError> {
        if self.tree.is_alias(slot.holder, slot.position) {
            return Ok(());
        }
        let value = self.tree.value(slot.holder, slot.position);
        let span = self.tree.nodes[value].span;
        for node in self.tree.subtree(value) {
            let is_kept = node == value && keeps_own_anchor && self.is_in_shared_block();
            if self.uses[node] > 1 && span.contains(self.tree.nodes[node].span) && !is_kept {
                return Err(self.has_anchor(node));
            }
        }
        Ok(())
    }

    /// Refuses if the mapping gets the key at `depth` through `<<`.
    pub(super) fn refuse_inherited(&self, mapping: NodeId, depth: usize) -> Result<(), EditError> {
        let PathStep::Key(key) = &self.path.steps()[depth] else { return Ok(()) };
        let mut sources: Vec<NodeId> = self.tree.value_of(mapping, MERGE).into_iter().collect();
        while let Some(source) = sources.pop() {
            if let Kind::Sequence(items) = &self.tree.nodes[source].kind {
                sources.extend(items.iter().rev());
            } else if self.tree.value_of(source, key).is_some() {
                let advice = format!(
                    "or `add` a whole `{}`, which replaces all of the shared value",
                    self.path.first(depth + 1)
                );
                return Err(self.written_elsewhere(source, depth, &advice));
            } else {
                sources.extend(self.tree.value_of(source, MERGE));
            }
        }
        Ok(())
    }

    /// `anchored` is the node that the first `depth` steps lead to.
    fn written_elsewhere(&self, anchored: NodeId, depth: usize, advice: &str) -> EditError {
        let mut origin = self.tree.path_of(self.tree.nodes[anchored].span).0;
        for step in &self.path.steps()[depth..] {
            origin = match step {
                PathStep::Key(key) => origin.key(key),
                PathStep::Index(index) => origin.index(*index),
            };
        }
        let reason = format!("it is shared through an anchor; edit `{origin}` for all its uses, {advice}");
        EditError { shared_at: Some(origin), ..self.error(EditErrorKind::Shared, &reason) }
    }

    fn has_anchor(&self, anchored: NodeId) -> EditError {
        let anchor = self.tree.path_of(self.tree.nodes[anchored].span).0;
        let reason = format!(
            "`{anchor}` has an anchor, and other places would change with it; an edit of shared values has to be inside \
             a top-level `x-` key"
        );
        self.error(EditErrorKind::Shared, &reason)
    }
}
