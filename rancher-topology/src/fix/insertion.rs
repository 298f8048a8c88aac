//! Inserts items after an existing item, in the same layout.

use super::removal::{Removal, after_sign, line_end, line_start};
use super::words::{json, json_entry};
use super::{Editor, Replacement};
use crate::diagnostic::Span;
use crate::document::source::{Kind, NodeId};

impl Editor<'_> {
    /// Inserts items after the item at the span `after`.
    pub(super) fn inserted(&self, after: Span, new: &[String]) -> Option<Vec<Replacement>> {
        let (collection, position) = *self.holders.get(&(after.start, after.end))?;
        self.behind(collection, position, new)
    }

    /// Inserts items after the item at `position`. `None` if that item shares its line with something else.
    pub(super) fn behind(
        &self,
        collection: NodeId,
        position: usize,
        new: &[String],
    ) -> Option<Vec<Replacement>> {
        let json =
            if matches!(self.tree.nodes[collection].kind, Kind::Mapping(_)) { json_entry } else { json };
        let in_json: Option<Vec<String>> =
            if self.json { Some(new.iter().map(|item| json(item)).collect::<Option<_>>()?) } else { None };
        let new = in_json.as_deref().unwrap_or(new);
        let end = Removal { editor: self, collection, positions: &[] }.item(position).end;
        let node = &self.tree.nodes[collection];
        if node.flow {
            let start = self.tree.item(collection, position).start;
            return Some(self.in_brackets(start, end, new));
        }
        let sign = Removal { editor: self, collection, positions: &[] }.sign(position)?;
        let dash = if matches!(node.kind, Kind::Mapping(_)) { "" } else { "- " };
        // In `- a: 1`, new entries line up with `a`, not with the dash.
        let column = self.text[line_start(self.text, sign)..sign].chars().count();
        let indent = " ".repeat(column);
        let lines: Vec<String> = new.iter().map(|new| format!("{indent}{dash}{new}")).collect();
        Some(vec![self.lines(end, &lines.join(self.line_break()))?])
    }

    /// Inserts into a flow collection: on new lines if the existing item starts its line, and otherwise on the same
    /// line.
    fn in_brackets(&self, start: usize, end: usize, new: &[String]) -> Vec<Replacement> {
        let put = |at: usize, text: String| Replacement { span: Span { start: at, end: at }, text };
        let indent = &self.text[line_start(self.text, start)..start];
        if !indent.trim().is_empty() || !self.text[..start].contains('\n') {
            return vec![put(end, format!(", {}", new.join(", ")))];
        }
        let below = new.join(&format!(",{}{indent}", self.line_break()));
        match after_sign(self.text, end, ',') {
            Some(comma) => match self.lines(comma, &format!("{indent}{below},")) {
                Some(lines) => vec![lines],
                None => vec![put(comma, format!(" {},", new.join(", ")))],
            },
            None => match self.lines(end, &format!("{indent}{below}")) {
                Some(lines) => vec![put(end, ",".to_owned()), lines],
                None => vec![put(end, format!(",{}{indent}{below}", self.line_break()))],
            },
        }
    }

    /// Inserts lines below the line that contains the offset `behind`.
    fn lines(&self, behind: usize, new: &str) -> Option<Replacement> {
        let at = line_end(self.text, behind)?;
        let (before, after) =
            if self.text[..at].ends_with('\n') { ("", self.line_break()) } else { (self.line_break(), "") };
        Some(Replacement { span: Span { start: at, end: at }, text: format!("{before}{new}{after}") })
    }

    pub(super) fn line_break(&self) -> &'static str {
        if self.text.contains("\r\n") { "\r\n" } else { "\n" }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use crate::diagnostic::{Applicability, Edit, Fix, Span};
    use crate::fix::Editor;

    fn with(text: &str, after: &str, new: &str) -> Option<String> {
        let start = text.find(after).unwrap();
        let after = Span { start, end: start + after.len() };
        let edits = vec![Edit::Insert { after, items: new.split('+').map(str::to_owned).collect() }];
        Editor::new(text).unwrap().apply(&[&Fix { edits, applicability: Applicability::Safe }])
    }

    #[test]
    fn block_items_are_inserted_on_new_lines() {
        let list = "a:\n  - b # 1\n  # of C\n  - c # 2\nd: 1\n";
        let after = |item| with(list, item, "new").unwrap();
        assert_eq!(after("b"), "a:\n  - b # 1\n  - new\n  # of C\n  - c # 2\nd: 1\n");
        assert_eq!(after("c"), "a:\n  - b # 1\n  # of C\n  - c # 2\n  - new\nd: 1\n");
        assert_eq!(after("d: 1"), format!("{list}new\n"));
        assert_eq!(with("- a", "a", "b").unwrap(), "- a\n- b");
        assert_eq!(with("- a\n- d\n", "a", "b+c").unwrap(), "- a\n- b\n- c\n- d\n");
        assert_eq!(with("- a\r\n- c\r\n", "a", "b").unwrap(), "- a\r\n- b\r\n- c\r\n");
        assert_eq!(with("- k: 1\n  l: 2\n", "k: 1", "m: 3").unwrap(), "- k: 1\n  m: 3\n  l: 2\n");
    }

    #[test]
    fn flow_collections_keep_their_layout() {
        assert_eq!(with("[a, b]", "a", "new").unwrap(), "[a, new, b]");
        assert_eq!(with("[a, b]", "b", "new").unwrap(), "[a, b, new]");
        assert_eq!(with("{k: 1} # c", "k: 1", "l: 2").unwrap(), "{k: 1, l: 2} # c");
        assert_eq!(
            with("[\n  a, # 1\n  b # 2\n]\n", "a", "new").unwrap(),
            "[\n  a, # 1\n  new,\n  b # 2\n]\n"
        );
        assert_eq!(
            with("[\n  a, # 1\n  b # 2\n]\n", "b", "new").unwrap(),
            "[\n  a, # 1\n  b, # 2\n  new\n]\n"
        );
        assert_eq!(with("[\n  a,\n]\n", "a", "new").unwrap(), "[\n  a,\n  new,\n]\n");
        assert_eq!(with("[\n  a]\n", "a", "new").unwrap(), "[\n  a,\n  new]\n");
        assert_eq!(with("[\n  a\n]\n", "a", "b+c").unwrap(), "[\n  a,\n  b,\n  c\n]\n");
        assert_eq!(with("[a]\n", "a", "b+c").unwrap(), "[a, b, c]\n");
        assert_eq!(with("[\n  a, b]\n", "a", "new").unwrap(), "[\n  a, new, b]\n");
    }

    #[test]
    fn inserting_after_a_span_that_is_not_an_item_fails() {
        assert_eq!(with("a: [1, 2]\n", "1, 2", "3"), None);
        assert_eq!(with("- - a\n  - b\n- c\n", "- a", "x"), None);
    }
}
