//! Entries that are errors, but whose right form is clear.
//!
//! The error has that form as its help and its fix. The tree gets it too, so the same run finds the problems behind it.

use super::Forms;
use crate::diagnostic::{Applicability, Diagnostic, Edit, Fix, Span};
use crate::document::source::{Kind, NodeId, Tree, parse};
use crate::document::words::word;

/// The entries that take the place of a wrong one.
pub(super) struct Correction {
    /// Each key with its value, as YAML in one line. Without any, the wrong entry is removed.
    pub(super) entries: Vec<(String, String)>,
    /// The changes at other places of the file that belong to it.
    pub(super) other_edits: Vec<Edit>,
    pub(super) applicability: Applicability,
}

impl Correction {
    pub(super) fn to<const N: usize>(entries: [(&str, String); N]) -> Self {
        let entries = entries.into_iter().map(|(key, value)| (key.to_owned(), value)).collect();
        Self { entries, other_edits: Vec::new(), applicability: Applicability::Safe }
    }

    /// Marks a correction that contains a guess.
    pub(super) fn for_review(self) -> Self {
        Self { applicability: Applicability::Suggested, ..self }
    }

    fn lines(&self) -> Vec<String> {
        self.entries.iter().map(|(key, value)| format!("{}: {value}", word(key))).collect()
    }
}

impl Forms<'_> {
    /// Returns the error for a key that is unknown here.
    pub(super) fn unknown_key(&self, mapping: NodeId, position: usize) -> Diagnostic {
        let key = self.entry(mapping, position).0;
        let name = self.text(key).unwrap_or_default();
        Diagnostic::error("unknown-key", format!("unknown key `{name}`"), self.span(key))
    }

    pub(super) fn entry(&self, mapping: NodeId, position: usize) -> (NodeId, NodeId) {
        self.tree.entries(mapping).unwrap_or_default()[position]
    }

    /// Corrects a key, unless `conversion` cannot do so completely or the mapping has one of the new keys.
    pub(super) fn convert(
        &mut self,
        mapping: NodeId,
        keys: &[&str],
        conversion: impl Fn(&Self, NodeId) -> Option<Correction>,
    ) {
        let Some((position, value)) = self.find(mapping, keys) else { return };
        let Some(correction) = conversion(self, value) else { return };
        if correction.entries.iter().all(|(key, _)| self.find(mapping, &[key]).is_none()) {
            self.correct(mapping, position, self.unknown_key(mapping, position), correction);
        }
    }

    /// Reports an entry of a mapping with `error`, and replaces it. An existing help of the error follows the correction.
    pub(super) fn correct(
        &mut self,
        mapping: NodeId,
        position: usize,
        mut error: Diagnostic,
        correction: Correction,
    ) {
        let (key, value) = self.entry(mapping, position);
        // The location of an alias is that of its anchor. A copy of its value would not follow an environment.
        let is_written_here = |part: &NodeId| self.span(key).end <= self.span(*part).start;
        let has_alias = !self.tree.subtree(value).iter().all(is_written_here);
        let (key, value) = (self.span(key), self.span(value));
        let lines = correction.lines();
        let advice = if lines.is_empty() {
            "remove the key".to_owned()
        } else {
            format!("write `{}`", lines.join("` and `"))
        };
        error.help = Some(match error.help {
            Some(more) => format!("{advice}{more}"),
            None => advice,
        });
        if !has_alias {
            let mut edits = edits_for(key.to(value), &lines);
            edits.extend(correction.other_edits);
            error.fix = Some(Fix { edits, applicability: correction.applicability });
        }
        self.report_and_replace(mapping, position, error, &lines);
    }

    /// Like [`Self::correct`], for an error that has its complete help and fix already.
    pub(super) fn report_and_replace(
        &mut self,
        mapping: NodeId,
        position: usize,
        error: Diagnostic,
        lines: &[String],
    ) {
        self.corrected.insert(self.span(self.entry(mapping, position).0), error);
        self.replace_entry(mapping, position, lines);
    }

    /// Puts entries in the place of one. They get the location of its key.
    pub(super) fn replace_entry(&mut self, mapping: NodeId, position: usize, lines: &[String]) {
        let span = self.span(self.entry(mapping, position).0);
        let new = self.value_from(&format!("{{{}}}", lines.join(", ")), span);
        let new = new.and_then(|new| self.tree.entries(new)).unwrap_or_default().to_vec();
        if let Kind::Mapping(entries) = &mut self.tree.nodes[mapping].kind {
            entries.splice(position..=position, new);
        }
    }

    /// Adds a value that is given as YAML to the tree.
    pub(super) fn value_from(&mut self, yaml: &str, span: Span) -> Option<NodeId> {
        let Tree { nodes, root, .. } = parse(yaml).ok()?;
        let first = self.tree.nodes.len();
        for node in nodes {
            let kind = match node.kind {
                Kind::Sequence(items) => Kind::Sequence(items.iter().map(|item| first + item).collect()),
                Kind::Mapping(all) => {
                    Kind::Mapping(all.iter().map(|(key, value)| (first + key, first + value)).collect())
                }
                scalar @ Kind::Scalar { .. } => scalar,
            };
            self.tree.add(span, kind);
        }
        Some(first + root)
    }
}

fn edits_for(entry: Span, lines: &[String]) -> Vec<Edit> {
    match lines {
        [] => vec![Edit::Remove { span: entry }],
        [only] => vec![Edit::replace(entry, only)],
        [first, others @ ..] => {
            vec![Edit::replace(entry, first), Edit::Insert { after: entry, items: others.to_vec() }]
        }
    }
}
