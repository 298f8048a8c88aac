//! Finds the keys that lead to a location in a file with errors.

use std::collections::HashMap;

use super::{is_ignored_key, place};
use crate::diagnostic::{Diagnostic, Edit, Span};
use crate::document::decode::stands_for;
use crate::document::source::{self, Kind, Tree};
use crate::lint::Lint;
use crate::lint::inputs::Keys;
use crate::validate::lint;

pub(super) struct Outline {
    /// Each unknown key that has a fix has its right name here.
    tree: Tree,
    ignored_keys: Vec<Span>,
}

impl Outline {
    pub(super) fn of(text: &str, errors: &[Diagnostic]) -> Option<Self> {
        let mut tree = source::parse(text).ok()?;
        let right_names: HashMap<usize, &str> = errors.iter().filter_map(right_name).collect();
        for node in &mut tree.nodes {
            if let (Kind::Scalar { text, .. }, Some(name)) =
                (&mut node.kind, right_names.get(&node.span.start))
            {
                (*name).clone_into(text);
            }
        }
        let ignored_keys = errors.iter().filter(|error| is_ignored_key(error)).filter_map(place).collect();
        Some(Self { tree, ignored_keys })
    }

    /// Returns the findings that none of the `gaps` can have caused.
    pub(super) fn certain(&self, mut findings: Vec<Diagnostic>, gaps: &[Span]) -> Vec<Diagnostic> {
        // Each location costs a walk through the file.
        if findings.is_empty() {
            return findings;
        }
        // Unknown keys do not hold back the lints in a file without other errors either.
        let values = gaps.iter().filter(|gap| !self.ignored_keys.contains(gap));
        let mut gap_keys: Vec<Keys<'_>> = values.flat_map(|gap| self.uses_of(*gap)).collect();
        let ignored = self.ignored_keys.iter().flat_map(|key| self.uses_of(*key));
        gap_keys.extend(ignored.filter(|keys| gets_wrong_default(keys)));
        if gap_keys.is_empty() {
            return findings;
        }
        findings.retain(|finding| {
            let places: Vec<Keys<'_>> =
                finding.labels.iter().flat_map(|label| self.uses_of(label.span)).collect();
            let inputs = lint(finding.id).map_or(Lint::DEFAULTS.inputs, |lint| lint.inputs);
            !inputs.iter().any(|input| gap_keys.iter().any(|gap| input.contains(gap, &places)))
        });
        findings
    }

    /// Returns the keys of each use of a location. Aliases give it several.
    pub(super) fn uses_of(&self, place: Span) -> Vec<Keys<'_>> {
        let tree = &self.tree;
        let mut has_place = Vec::new();
        for node in &tree.nodes {
            let is_in_child = match &node.kind {
                Kind::Scalar { .. } => false,
                Kind::Sequence(items) => items.iter().any(|item| has_place[*item]),
                Kind::Mapping(entries) => entries.iter().any(|(_, value)| has_place[*value]),
            };
            has_place.push(is_in_child || node.span.contains(place));
        }
        let (mut uses, mut open) = (Vec::new(), vec![(Vec::new(), tree.root)]);
        while let Some((keys, node)) = open.pop() {
            let open_before = open.len();
            for (key, value) in tree.entries(node).unwrap_or_default() {
                if keys.len() < 3
                    && let Kind::Scalar { text, .. } = &tree.nodes[*key].kind
                    && (has_place[*key] || has_place[*value])
                {
                    // The keys of a merged block count as the entry's own.
                    let is_merged = text == "<<" && tree.entries(*value).is_some();
                    let own = if is_merged { &[][..] } else { &[text.as_str()] };
                    open.push(([&keys[..], own].concat(), *value));
                }
            }
            if open.len() == open_before {
                uses.push(keys);
            }
        }
        // A shared block means something only where it is used.
        uses.retain(|keys| !keys.first().is_some_and(|section| section.starts_with("x-")));
        uses
    }
}

/// Returns the offset of an unknown key, and the name that its fix gives it.
fn right_name(error: &Diagnostic) -> Option<(usize, &str)> {
    match error.fix.as_ref()?.edits.first()? {
        // The edit replaces the key, or the whole entry.
        Edit::Replace { span, text } if error.id == "unknown-key" => {
            Some((span.start, text.split(':').next()?))
        }
        _ => None,
    }
}

/// True if a service would get all nodes without an unknown key that was meant to choose some.
fn gets_wrong_default(keys: &[&str]) -> bool {
    matches!(keys, ["services", _, key] if stands_for("Service", key, "placement"))
}
