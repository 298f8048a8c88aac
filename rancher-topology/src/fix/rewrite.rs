//! One change of a YAML tree: its new text, in the style of the text around it, and its effect on the content.

use super::by_path::Slot;
use super::removal::{Removal, line_end, line_start};
use super::{Editor, Plan, Replacement, replaced, words};
use crate::diagnostic::Span;
use crate::document::source::{NodeId, Tree};
use crate::document::write::print;
use crate::document::write::value::Value;

pub(super) enum Rewrite {
    Replace(Slot, Value),
    Insert { mapping: NodeId, key: String, value: Value },
    Append { list: NodeId, item: Value },
    Remove(Slot),
}

impl Rewrite {
    /// Returns the whole new text. `None` if the text at that place has an unusual form.
    pub(super) fn text(&self, editor: &Editor<'_>) -> Option<String> {
        let mut plan = Plan::default();
        match self {
            Self::Replace(slot, value) => plan.replaced = editor.with_value(*slot, value)?,
            Self::Insert { mapping, key, value } => {
                plan.replaced = editor.with_entry(*mapping, key, value)?;
            }
            Self::Append { list, item } => {
                plan.replaced = editor.at_the_end(*list, &[print::one_line(item)])?;
            }
            Self::Remove(slot) => drop(plan.removed.insert(slot.holder, vec![slot.position])),
        }
        Some(replaced(editor.text, &editor.text_of(plan)?))
    }

    /// Applies the change to the content of a node, if it concerns that node.
    pub(super) fn change_content(&self, tree: &Tree, node: NodeId, content: &mut Value) {
        match (self, content) {
            // A text with an anchor changes at each of its uses.
            (Self::Replace(slot, value), content) if is_written_in(tree, *slot, node) => {
                *content = as_texts(value);
            }
            (Self::Replace(slot, value), Value::Map(entries)) if slot.holder == node => {
                if let Some((_, old)) = entries.get_index_mut(slot.position) {
                    *old = as_texts(value);
                }
            }
            (Self::Replace(slot, value), Value::List(items)) if slot.holder == node => {
                items[slot.position] = as_texts(value);
            }
            (Self::Insert { mapping, key, value }, Value::Map(entries)) if *mapping == node => {
                entries.insert(key.clone(), as_texts(value));
            }
            (Self::Append { list, item }, Value::List(items)) if *list == node => items.push(as_texts(item)),
            (Self::Remove(slot), Value::Map(entries)) if slot.holder == node => {
                entries.shift_remove_index(slot.position);
            }
            (Self::Remove(slot), Value::List(items)) if slot.holder == node => {
                items.remove(slot.position);
            }
            _ => {}
        }
    }
}

fn is_written_in(tree: &Tree, slot: Slot, node: NodeId) -> bool {
    tree.value(slot.holder, slot.position) == node && !tree.is_alias(slot.holder, slot.position)
}

fn as_texts(value: &Value) -> Value {
    match value {
        Value::Word(text) | Value::Text(text) | Value::OnlyItem(text) => Value::Text(text.clone()),
        Value::List(items) => Value::List(items.iter().map(as_texts).collect()),
        Value::Map(entries) | Value::Anchor(_, entries) => {
            Value::Map(entries.iter().map(|(key, value)| (key.clone(), as_texts(value))).collect())
        }
    }
}

impl Editor<'_> {
    fn with_value(&self, slot: Slot, value: &Value) -> Option<Vec<Replacement>> {
        let old = self.tree.value(slot.holder, slot.position);
        let is_alias = self.tree.is_alias(slot.holder, slot.position);
        let old_span = self.without_anchor(old);
        let line = in_style_of(self.at(old_span), value);
        // The aliases of a text need its anchor.
        if !is_alias && old_span != self.tree.nodes[old].span {
            return Some(vec![Replacement { span: old_span, text: line }]);
        }
        let Some(entries) = self.tree.entries(slot.holder) else {
            // In a list, an alias has no location.
            if is_alias {
                return None;
            }
            let text = if self.json { words::json(&line)? } else { line };
            return Some(vec![Replacement { span: old_span, text }]);
        };

        let key = self.tree.scalar(entries[slot.position].0)?;
        let entry = self.entry_text(slot.holder, key, value, self.is_block(old) && !is_alias)?;
        let has_lines = entry.contains('\n');
        // Where both values have one line, the key and the spaces after it stay too.
        if !is_alias
            && !has_lines
            && let Some(replacement) = self.instead(old, &line)
        {
            return Some(replacement);
        }
        let range = Removal { editor: self, collection: slot.holder, positions: &[] }.item(slot.position);
        // A comment after the old value would become a part of a text with several lines.
        let end =
            if has_lines { self.text[..line_end(self.text, range.end)?].trim_end().len() } else { range.end };
        let text = if self.json { words::json_entry(&entry)? } else { entry };
        Some(vec![Replacement { span: Span { start: range.start, end }, text }])
    }

    fn with_entry(&self, mapping: NodeId, key: &str, value: &Value) -> Option<Vec<Replacement>> {
        let Some((_, last)) = self.tree.entries(mapping)?.last() else {
            return self.instead(mapping, &format!("{{{}}}", print::one_line_entry(key, value)));
        };
        // An entry gets its own lines if its neighbour has them, as services do.
        let is_open = matches!(value, Value::Map(_)) && self.is_block(*last);
        self.at_the_end(mapping, &[self.entry_text(mapping, key, value, is_open)?])
    }

    fn is_block(&self, node: NodeId) -> bool {
        self.tree.len(node) > 0 && !self.tree.nodes[node].flow
    }

    /// Prints an entry for a mapping. The lines after the first are indented.
    fn entry_text(&self, mapping: NodeId, key: &str, value: &Value, is_open: bool) -> Option<String> {
        if !self.is_block(mapping) {
            return Some(print::one_line_entry(key, value));
        }
        let first_key = Removal { editor: self, collection: mapping, positions: &[] }.sign(0)?;
        let before = self.text[line_start(self.text, first_key)..first_key].trim_start_matches('\u{FEFF}');
        Some(print::entry(key, value, before.chars().count(), is_open).replace('\n', self.line_break()))
    }

    /// Returns the location of a value, without the anchor of a text.
    fn without_anchor(&self, node: NodeId) -> Span {
        let span = self.tree.nodes[node].span;
        let anchored = self.tree.scalar(node).and(self.at(span).strip_prefix('&'));
        match anchored.and_then(|rest| rest.split_once(char::is_whitespace)) {
            Some((_name, text)) => Span { start: span.end - text.trim_start().len(), ..span },
            None => span,
        }
    }
}

/// Prints a value in one line. A text that needs no quotes keeps the old quotes.
fn in_style_of(old: &str, value: &Value) -> String {
    let line = print::one_line(value);
    let is_plain_text = matches!(value, Value::Text(text) if *text == line);
    match old.chars().next() {
        Some(quote @ ('"' | '\'')) if is_plain_text => format!("{quote}{line}{quote}"),
        _ => line,
    }
}
