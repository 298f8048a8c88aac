//! Edits the text of a topology file, and keeps its comments and layout.
//!
//! [`FileEditor`] changes typed values by their paths, and checks each result. [`Editor`] is the layer below it: it applies
//! the [`Fix`] of a finding, whose values are already YAML.

mod by_path;
mod comments;
mod file_editor;
mod insertion;
mod keys;
mod removal;
mod rewrite;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::ops::Range;

use crate::diagnostic::{Diagnostic, Edit, Fix, Span};
use crate::document::source::{Kind, NodeId, Tree, parse};
use crate::document::words;
pub use by_path::{EditError, EditErrorKind};
pub use file_editor::FileEditor;
use removal::Removal;
pub(crate) use words::{list, word};

/// New text for a range of bytes. An empty text deletes the range.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Replacement {
    /// The bytes to replace.
    pub span: Span,
    /// The new text.
    pub text: String,
}

/// Applies fixes to a YAML text. It rejects an edit that would also change another value.
#[derive(Debug)]
pub struct Editor<'t> {
    text: &'t str,
    tree: Tree,
    /// The collection and index of the item at each span. If items share a span, the outermost one is stored.
    holders: HashMap<(usize, usize), (NodeId, usize)>,
    /// The parent collection of each value, and the value's index in it.
    parents: HashMap<NodeId, (NodeId, usize)>,
    /// Collections with an alias in them.
    aliased: HashSet<NodeId>,
    /// Values that an alias repeats elsewhere.
    repeated: HashSet<NodeId>,
    /// The mappings by their spans.
    mappings: HashMap<(usize, usize), NodeId>,
    /// `true` if the text is JSON, where every string needs quotes.
    json: bool,
}

/// The combined effect of fixes: text to replace, and the items to remove from each collection.
#[derive(Debug, Default)]
struct Plan {
    replaced: Vec<Replacement>,
    removed: BTreeMap<NodeId, Vec<usize>>,
    /// New keys of mappings.
    created: BTreeSet<(NodeId, String)>,
    /// Lists that get more items.
    extended: BTreeSet<NodeId>,
}

impl<'t> Editor<'t> {
    /// Reads the text.
    ///
    /// # Errors
    /// When the text is not a single YAML document.
    pub fn new(text: &'t str) -> Result<Self, Diagnostic> {
        let tree = parse(text)?;
        let (mut holders, mut parents) = (HashMap::new(), HashMap::new());
        let (mut aliased, mut repeated, mut mappings) = (HashSet::new(), HashSet::new(), HashMap::new());
        for id in (0..tree.nodes.len()).rev() {
            let own = tree.nodes[id].span;
            if matches!(tree.nodes[id].kind, Kind::Mapping(_)) {
                mappings.insert((own.start, own.end), id);
            }
            for position in 0..tree.len(id) {
                let (item, value) = (tree.item(id, position), tree.value(id, position));
                if tree.is_alias(id, position) {
                    repeated.insert(value);
                } else {
                    parents.entry(value).or_insert((id, position));
                }
                // The span of an alias's value is at its anchor.
                if own.contains(item) {
                    holders.entry((item.start, item.end)).or_insert((id, position));
                } else {
                    aliased.insert(id);
                }
            }
        }
        let json = serde_json::from_str::<serde::de::IgnoredAny>(text).is_ok();
        Ok(Self { text, tree, holders, parents, aliased, repeated, mappings, json })
    }

    /// Converts one fix into text replacements, in file order. `None` if it cannot be applied.
    #[must_use]
    pub fn replacements(&self, fix: &Fix) -> Option<Vec<Replacement>> {
        self.together(&[fix])
    }

    /// Returns the text with all fixes applied. `None` if a fix cannot be applied, or if two fixes overlap.
    ///
    /// ```
    /// use rancher_topology::{Applicability, Edit, Fix, Span, fix::Editor};
    /// let editor = Editor::new("ports:\n  - 80 # web\n  - 443\n")?;
    /// let edits = vec![Edit::Remove { span: Span { start: 11, end: 13 } }];
    /// let fix = Fix { edits, applicability: Applicability::Safe };
    /// assert_eq!(editor.apply(&[&fix]).as_deref(), Some("ports:\n  - 443\n"));
    /// assert_eq!(editor.apply(&[&fix, &fix]), None);
    /// # Ok::<(), rancher_topology::Diagnostic>(())
    /// ```
    #[must_use]
    pub fn apply(&self, fixes: &[&Fix]) -> Option<String> {
        Some(replaced(self.text, &self.together(fixes)?))
    }

    /// Returns the span of the mapping entry (key and value) whose value is at `value`.
    pub(crate) fn entry(&self, value: Span) -> Option<Span> {
        let id = self.tree.nodes.iter().position(|node| node.span == value)?;
        let (mapping, position) = *self.parents.get(&id)?;
        matches!(self.tree.nodes[mapping].kind, Kind::Mapping(_)).then(|| self.tree.item(mapping, position))
    }

    /// Returns whether `span` is a list item or a mapping entry.
    pub(crate) fn is_item(&self, span: Span) -> bool {
        self.holders.contains_key(&(span.start, span.end))
    }

    /// Returns whether `span` is a key with its value, and not also an item of a list.
    fn is_whole_entry(&self, span: Span) -> bool {
        self.holders.get(&(span.start, span.end)).is_some_and(|(holder, position)| {
            matches!(self.tree.nodes[*holder].kind, Kind::Mapping(_))
                && self.tree.key(*holder, *position) != span
        })
    }

    /// Returns whether `span` is a mapping.
    pub(crate) fn is_mapping(&self, span: Span) -> bool {
        self.mappings.contains_key(&(span.start, span.end))
    }

    /// Returns whether the fixes can be applied together.
    #[must_use]
    pub fn fit(&self, fixes: &[&Fix]) -> bool {
        self.together(fixes).is_some()
    }

    fn together(&self, fixes: &[&Fix]) -> Option<Vec<Replacement>> {
        let mut spans: Vec<Span> = fixes.iter().flat_map(|fix| &fix.edits).filter_map(place).collect();
        spans.sort_unstable();
        let disjoint = spans.windows(2).all(|pair| pair[0].end < pair[1].start);
        let mut plan = Plan::default();
        for fix in fixes {
            self.take(fix, &mut plan)?;
        }
        disjoint.then(|| self.text_of(plan)).flatten()
    }

    /// Adds a fix to a plan. `None` if any of its edits cannot be applied.
    fn take(&self, fix: &Fix, plan: &mut Plan) -> Option<()> {
        let within = |span: &Span| self.text.get(span.start..span.end).is_some();
        let mut removed = Vec::new();
        for edit in &fix.edits {
            match edit {
                // The replacement would drop the value's anchor or tag, and break its aliases.
                Edit::Replace { span, .. } if !within(span) || self.at(*span).starts_with(['&', '!']) => {
                    return None;
                }
                Edit::Replace { .. } | Edit::Insert { .. } | Edit::Set { .. } | Edit::Append { .. } => {}
                Edit::Remove { span } => removed.push(*self.holders.get(&(span.start, span.end))?),
            }
        }
        for (collection, position) in removed {
            // An inherited value could take the place of a removed one.
            if self.tree.inherits(collection) {
                return None;
            }
            plan.removed.entry(collection).or_default().push(position);
        }
        for edit in &fix.edits {
            if let Edit::Set { within, keys, .. } | Edit::Append { within, keys, .. } = edit
                && let Some(key) = self.new_key(*within, keys)
                && !plan.created.insert(key)
            {
                return None;
            }
            plan.extended.extend(self.extended(edit));
            match edit {
                Edit::Replace { span, text } if self.is_whole_entry(*span) => {
                    let text = if self.json { words::json_entry(text)? } else { text.clone() };
                    plan.replaced.push(Replacement { span: *span, text });
                }
                Edit::Replace { span, text } => {
                    plan.replaced.push(Replacement { span: *span, text: self.like(self.at(*span), text)? });
                }
                Edit::Insert { after, items } => plan.replaced.extend(self.inserted(*after, items)?),
                Edit::Set { within, keys, value } => plan.replaced.extend(self.set(*within, keys, value)?),
                Edit::Append { within, keys, items } => {
                    plan.replaced.extend(self.append(*within, keys, items)?);
                }
                Edit::Remove { .. } => {}
            }
        }
        Some(())
    }

    /// Returns the collection that an edit adds items to.
    fn extended(&self, edit: &Edit) -> Option<NodeId> {
        match edit {
            Edit::Insert { after, .. } => Some(self.holders.get(&(after.start, after.end))?.0),
            Edit::Append { within, keys, .. } => self.value_at(*within, keys),
            _ => None,
        }
    }

    /// Quotes `new` in the same style as `old`.
    fn like(&self, old: &str, new: &str) -> Option<String> {
        match old.chars().next() {
            Some('"') => Some(words::quoted(new)),
            Some('\'') => Some(format!("'{}'", new.replace('\'', "''"))),
            _ if self.json => words::json(&words::as_value(new)),
            _ => Some(words::as_value(new)),
        }
    }

    fn at(&self, span: Span) -> &str {
        self.text.get(span.start..span.end).unwrap_or_default()
    }

    /// Converts a plan into replacements that do not overlap. `None` if that is impossible.
    fn text_of(&self, plan: Plan) -> Option<Vec<Replacement>> {
        let Plan { replaced: mut all, removed, extended, .. } = plan;
        let mut gone = Vec::new();
        for (collection, mut positions) in removed {
            positions.sort_unstable();
            positions.dedup();
            if self.aliased.contains(&collection) {
                return None;
            }
            let removal = Removal { editor: self, collection, positions: &positions };
            if positions.len() == self.tree.len(collection) {
                // No item would remain to insert the new items after.
                if extended.contains(&collection) {
                    return None;
                }
                removal.everything(&mut all, &mut gone)?;
            } else if self.tree.nodes[collection].flow {
                removal.in_brackets(&mut gone)?;
            } else {
                removal.on_lines(&mut gone)?;
            }
        }
        let comments: Vec<Replacement> =
            all.iter().filter_map(|change| self.comments_above(change)).collect();
        all.extend(comments);
        let removed = merged(gone);
        all.extend(
            removed
                .into_iter()
                .map(|Range { start, end }| Replacement { span: Span { start, end }, text: String::new() }),
        );
        all.sort_by_key(|change| (change.span, change.text.is_empty(), outwards(&change.text)));
        let disjoint = all.windows(2).all(|pair| pair[0].span.end <= pair[1].span.start);
        disjoint.then_some(all)
    }
}

impl Tree {
    fn len(&self, id: NodeId) -> usize {
        match &self.nodes[id].kind {
            Kind::Scalar { .. } => 0,
            Kind::Sequence(items) => items.len(),
            Kind::Mapping(entries) => entries.len(),
        }
    }

    /// Returns the span of a sequence item, or of a mapping's key and value.
    fn item(&self, id: NodeId, position: usize) -> Span {
        let (key, value) = (self.key(id, position), self.nodes[self.value(id, position)].span);
        // The span of an alias's value is at its anchor.
        Span {
            start: key.start,
            end: if value.start >= key.start { value.end.max(key.end) } else { key.end },
        }
    }

    fn key(&self, id: NodeId, position: usize) -> Span {
        match &self.nodes[id].kind {
            Kind::Mapping(entries) => self.nodes[entries[position].0].span,
            _ => self.nodes[self.value(id, position)].span,
        }
    }

    /// Returns whether the item is an alias. The span of its value is then earlier in the text.
    fn is_alias(&self, id: NodeId, position: usize) -> bool {
        let from = match &self.nodes[id].kind {
            Kind::Mapping(_) => self.key(id, position).start,
            _ => self.nodes[id].span.start,
        };
        self.nodes[self.value(id, position)].span.start < from
    }

    fn value(&self, id: NodeId, position: usize) -> NodeId {
        match &self.nodes[id].kind {
            Kind::Scalar { .. } => id,
            Kind::Sequence(items) => items[position],
            Kind::Mapping(entries) => entries[position].1,
        }
    }
}

/// Returns the span that an edit overwrites, if the edit contains it.
fn place(edit: &Edit) -> Option<Span> {
    match edit {
        Edit::Replace { span, .. } | Edit::Remove { span } => Some(*span),
        Edit::Insert { .. } | Edit::Set { .. } | Edit::Append { .. } => None,
    }
}

/// The sort key for lines inserted at the same offset. Lines of the innermost collection come first.
fn outwards(text: &str) -> (Reverse<usize>, bool) {
    let line = text.trim_start_matches(['\r', '\n']);
    let words = line.trim_start_matches(' ');
    // List items may have the same indentation as their parent key.
    (Reverse(line.len() - words.len()), !words.starts_with("- "))
}

/// Sorts ranges, and merges overlapping and adjacent ones.
fn merged(mut ranges: Vec<Range<usize>>) -> Vec<Range<usize>> {
    ranges.sort_by_key(|range| (range.start, range.end));
    let mut all: Vec<Range<usize>> = Vec::new();
    for range in ranges {
        match all.last_mut() {
            Some(last) if range.start <= last.end => last.end = last.end.max(range.end),
            _ => all.push(range),
        }
    }
    all
}

fn replaced(text: &str, changes: &[Replacement]) -> String {
    let mut out = String::with_capacity(text.len());
    let mut at = 0;
    for change in changes {
        out.push_str(&text[at..change.span.start]);
        out.push_str(&change.text);
        at = change.span.end;
    }
    out.push_str(&text[at..]);
    out
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use proptest::prelude::*;

    use super::Editor;
    use crate::diagnostic::{Applicability, Edit, Fix, Span};
    use crate::document::source::{Kind, NodeId, Tree, parse};

    /// Removes `items` from `text`, with one fix for each.
    fn without(text: &str, items: &[&str]) -> String {
        let spans =
            items.iter().map(|item| text.find(item).map(|at| Span { start: at, end: at + item.len() }));
        let fixes: Vec<Fix> = spans.map(|span| removal(span.unwrap())).collect();
        Editor::new(text).unwrap().apply(&fixes.iter().collect::<Vec<_>>()).unwrap()
    }

    fn removal(span: Span) -> Fix {
        Fix { edits: vec![Edit::Remove { span }], applicability: Applicability::Safe }
    }

    #[test]
    fn removing_an_item_removes_its_line_and_comment() {
        let list = "a:\n  # of B\n  - b # 1\n  # of C\n  - c # 2\nd: 1\n";
        assert_eq!(without(list, &["b"]), "a:\n  # of B\n  # of C\n  - c # 2\nd: 1\n");
        assert_eq!(without(list, &["c"]), "a:\n  # of B\n  - b # 1\n  # of C\nd: 1\n");
        assert_eq!(without(list, &["b", "c"]), "a: []\n  # of B\n  # of C\nd: 1\n");
        let entries = "- a: 1 # 1\n  b: |\n    two\n  c: 3\n- d:\n";
        assert_eq!(without(entries, &["a: 1"]), "- b: |\n    two\n  c: 3\n- d:\n");
        assert_eq!(without(entries, &["b: |\n    two"]), "- a: 1 # 1\n  c: 3\n- d:\n");
        assert_eq!(without(entries, &["a: 1", "b: |\n    two"]), "- c: 3\n- d:\n");
        assert_eq!(without("x: 1\r\ny: 2\r\n", &["x: 1"]), "y: 2\r\n");
    }

    #[test]
    fn removing_an_item_removes_its_comma() {
        assert_eq!(without("[a, b, c]", &["a"]), "[b, c]");
        assert_eq!(without("[a, b, c]", &["b"]), "[a, c]");
        assert_eq!(without("[a, b, c]", &["c"]), "[a, b]");
        assert_eq!(without("[a, b, c]", &["b", "c"]), "[a]");
        assert_eq!(without("{a: 1, b: 2} # c", &["a: 1", "b: 2"]), "{} # c");
        assert_eq!(without("[\n  a, # 1\n  b # 2\n]\n", &["a"]), "[\n  b # 2\n]\n");
        assert_eq!(without("[\n  a, # 1\n  b # 2\n]\n", &["b"]), "[\n  a # 1\n]\n");
        assert_eq!(without("k: {p: 1, allow: {x: 'y'}}\n", &["allow: {x: 'y'}"]), "k: {p: 1}\n");
        assert_eq!(without("k: {p: 1, allow: {x: 'y'}}\n", &["x: 'y'"]), "k: {p: 1, allow: {}}\n");
    }

    #[test]
    fn impossible_removals_are_rejected() {
        let text = "a: &x [1, 2]\nb: [*x, 3]\n";
        let editor = Editor::new(text).unwrap();
        let three = text.find('3').unwrap();
        assert_eq!(editor.apply(&[&removal(Span { start: three, end: three + 1 })]), None);
        assert_eq!(editor.apply(&[&removal(Span { start: 4, end: 900 })]), None);
    }

    #[test]
    fn two_fixes_that_create_one_key_are_not_applied_together() {
        let editor = Editor::new("a: {}\nb: {c: [1]}\n").unwrap();
        let add = |keys: [&str; 2], item: &str| Fix {
            edits: vec![Edit::append(None, keys, [item.to_owned()])],
            applicability: Applicability::Safe,
        };
        assert_eq!(editor.apply(&[&add(["a", "c"], "1"), &add(["a", "c"], "2")]), None);
        let both = editor.apply(&[&add(["b", "c"], "2"), &add(["a", "c"], "3")]);
        assert_eq!(both.as_deref(), Some("a: {c: [3]}\nb: {c: [1, 2]}\n"));
    }

    #[test]
    fn a_list_is_not_emptied_and_extended_together() {
        let text = "a:\n  - 1\n  - 2\n";
        let editor = Editor::new(text).unwrap();
        let add = Fix {
            edits: vec![Edit::append(None, ["a"], ["3".to_owned()])],
            applicability: Applicability::Safe,
        };
        let [one, two] = ["1", "2"].map(|item| {
            let start = text.find(item).unwrap();
            removal(Span { start, end: start + 1 })
        });
        assert_eq!(editor.apply(&[&one, &add]).as_deref(), Some("a:\n  - 2\n  - 3\n"));
        assert_eq!(editor.apply(&[&one, &two, &add]), None);
    }

    #[test]
    fn new_lines_of_the_innermost_collection_come_first() {
        for list in ["a:\n  b:\n    - 1\n", "a:\n  b:\n  - 1\n"] {
            let edits = vec![
                Edit::set(None, ["d"], "4"),
                Edit::set(None, ["a", "c"], "3"),
                Edit::append(None, ["a", "b"], ["2".to_owned()]),
            ];
            let fix = Fix { edits, applicability: Applicability::Safe };
            let more = list.replace("- 1\n", "- 1\nX- 2\n  c: 3\nd: 4\n");
            let more = more.replace('X', if list.contains("    -") { "    " } else { "  " });
            assert_eq!(Editor::new(list).unwrap().apply(&[&fix]), Some(more));
        }
    }

    #[test]
    fn overlapping_fixes_are_not_applied_together() {
        let editor = Editor::new("[a, b]").unwrap();
        let replace = |start, end, text: &str| Fix {
            edits: vec![Edit::Replace { span: Span { start, end }, text: text.to_owned() }],
            applicability: Applicability::Safe,
        };
        let (one, two, other) = (replace(1, 2, "x"), replace(1, 2, "y"), replace(4, 5, "z"));
        assert_eq!(editor.apply(&[&one, &two, &other]), None);
        assert_eq!(editor.apply(&[&other, &two]).as_deref(), Some("[y, z]"));
    }

    /// A document of collections in any style, with comments.
    fn value(depth: u32) -> BoxedStrategy<Vec<String>> {
        let scalar =
            prop_oneof!["[a-z]{1,3}", "'[a-z #,]{0,4}'", "\"[a-z:]{0,3}\""].prop_map(|text| vec![text]);
        if depth == 0 {
            return scalar.boxed();
        }
        let inner = proptest::collection::vec(value(depth - 1), 1..4);
        let comments = proptest::collection::vec(0..4_u8, 4);
        let collection =
            (inner, any::<bool>(), any::<bool>(), comments).prop_map(|(items, mapping, flow, comments)| {
                // A flow collection cannot contain a block collection.
                let alone =
                    |item: &Vec<String>| item.len() == 1 && !item[0].starts_with("- ") && !is_entry(&item[0]);
                if flow && items.iter().all(alone) {
                    return vec![bracketed(&items, mapping, comments[3])];
                }
                let mut lines = Vec::new();
                for (position, item) in items.into_iter().enumerate() {
                    let comment = comments[position % 4];
                    if comment == 1 && position > 0 {
                        lines.push(format!("# before {position}"));
                    }
                    let behind = if comment == 2 { " # behind" } else { "" };
                    let sign = if mapping { format!("k{position}:") } else { "-".to_owned() };
                    let block = item.len() > 1 || item[0].starts_with("- ") || is_entry(&item[0]);
                    if !block {
                        lines.push(format!("{sign} {}{behind}", item[0]));
                    } else if mapping || comment == 3 {
                        lines.push(format!("{sign}{behind}"));
                        lines.extend(item.into_iter().map(|line| format!("  {line}")));
                    } else {
                        lines.extend(item.into_iter().enumerate().map(|(at, line)| {
                            if at == 0 { format!("- {line}") } else { format!("  {line}") }
                        }));
                    }
                }
                lines
            });
        prop_oneof![1 => scalar, 3 => collection].boxed()
    }

    fn is_entry(line: &str) -> bool {
        line.starts_with('k') && line[1..].starts_with(|c: char| c.is_ascii_digit())
    }

    fn bracketed(items: &[Vec<String>], mapping: bool, comma: u8) -> String {
        let inner: Vec<String> = items
            .iter()
            .enumerate()
            .map(
                |(position, item)| {
                    if mapping { format!("k{position}: {}", item[0]) } else { item[0].clone() }
                },
            )
            .collect();
        let end = if comma == 0 { "," } else { "" };
        let (open, close) = if mapping { ('{', '}') } else { ('[', ']') };
        format!("{open}{}{end}{close}", inner.join(", "))
    }

    /// Formats the content of a tree, without the removed items.
    fn content(tree: &Tree, id: NodeId, removed: &[(NodeId, usize)]) -> String {
        let rest = |count: usize| (0..count).filter(|position| !removed.contains(&(id, *position)));
        match &tree.nodes[id].kind {
            Kind::Scalar { text, .. } => format!("{text:?}"),
            Kind::Sequence(items) => {
                format!(
                    "{:?}",
                    rest(items.len()).map(|at| content(tree, items[at], removed)).collect::<Vec<_>>()
                )
            }
            Kind::Mapping(entries) => {
                let entry =
                    |at: usize| (content(tree, entries[at].0, &[]), content(tree, entries[at].1, removed));
                format!("{:?}", rest(entries.len()).map(entry).collect::<std::collections::BTreeMap<_, _>>())
            }
        }
    }

    proptest! {
        #![proptest_config(crate::cases::seeded(500))]

        #[test]
        fn removal_keeps_all_other_items(
            lines in value(3),
            picks in proptest::collection::vec(any::<prop::sample::Index>(), 1..5),
        ) {
            let text = lines.join("\n") + "\n";
            let editor = Editor::new(&text).unwrap();
            let all: Vec<(NodeId, usize)> =
                (0..editor.tree.nodes.len()).flat_map(|id| (0..editor.tree.len(id)).map(move |at| (id, at))).collect();
            prop_assume!(!all.is_empty());
            let mut removed: Vec<(NodeId, usize)> = Vec::new();
            for pick in picks {
                let (id, at) = *pick.get(&all);
                let own = editor.tree.item(id, at);
                let disjoint = |(id, at): &(NodeId, usize)| {
                    let other = editor.tree.item(*id, *at);
                    !own.contains(other) && !other.contains(own)
                };
                if editor.holders[&(own.start, own.end)] == (id, at) && removed.iter().all(disjoint) {
                    removed.push((id, at));
                }
            }
            let fixes: Vec<Fix> = removed.iter().map(|(id, at)| removal(editor.tree.item(*id, *at))).collect();
            let fixed = editor.apply(&fixes.iter().collect::<Vec<_>>());
            prop_assert!(fixed.is_some(), "{}", text);
            let fixed = fixed.unwrap();
            let after = parse(&fixed);
            prop_assert!(after.is_ok(), "{}became\n{}", text, fixed);
            let after = after.unwrap();
            let expected = content(&editor.tree, editor.tree.root, &removed);
            prop_assert_eq!(content(&after, after.root, &[]), expected, "{}became\n{}", text, fixed);
        }
    }
}
