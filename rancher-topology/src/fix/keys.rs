//! Edits by key: setting a value, and adding items to a list. Missing keys are created.

use super::{Editor, Replacement, words};
use crate::diagnostic::Span;
use crate::document::source::{Kind, NodeId};

/// The result of following a path of keys.
enum Place<'k> {
    Value(NodeId),
    /// The last mapping on the path, and the keys that it lacks.
    Missing(NodeId, &'k [String]),
}

impl Editor<'_> {
    /// Sets the value at a path of keys. `None` if an alias repeats the text, or the old value has several lines.
    pub(super) fn set(&self, within: Option<Span>, keys: &[String], value: &str) -> Option<Vec<Replacement>> {
        match self.find(within, keys)? {
            Place::Value(id) => self.instead(id, value),
            Place::Missing(mapping, keys) => self.new_entry(mapping, keys, value),
        }
    }

    /// Adds items to the list at a path of keys. A single value becomes the first item of a list.
    pub(super) fn append(
        &self,
        within: Option<Span>,
        keys: &[String],
        items: &[String],
    ) -> Option<Vec<Replacement>> {
        match self.find(within, keys)? {
            Place::Missing(mapping, keys) => {
                self.new_entry(mapping, keys, &format!("[{}]", items.join(", ")))
            }
            Place::Value(id)
                if self.tree.len(id) > 0 && matches!(self.tree.nodes[id].kind, Kind::Sequence(_)) =>
            {
                self.at_the_end(id, items)
            }
            Place::Value(id) => {
                let first = match &self.tree.nodes[id].kind {
                    Kind::Sequence(_) => None,
                    Kind::Scalar { text, plain: true } => Some(words::as_value(text)),
                    Kind::Mapping(_) if !self.tree.nodes[id].flow => return None,
                    _ => Some(self.at(self.tree.nodes[id].span).to_owned()),
                };
                let items: Vec<&str> = first.iter().chain(items).map(String::as_str).collect();
                self.instead(id, &format!("[{}]", items.join(", ")))
            }
        }
    }

    /// Returns the mapping that needs a new entry for this path, and the entry's key. `None` if the whole path exists.
    pub(super) fn new_key(&self, within: Option<Span>, keys: &[String]) -> Option<(NodeId, String)> {
        match self.find(within, keys)? {
            Place::Missing(mapping, keys) => Some((mapping, keys.first()?.clone())),
            Place::Value(_) => None,
        }
    }

    /// The value that a path of keys leads to.
    pub(super) fn value_at(&self, within: Option<Span>, keys: &[String]) -> Option<NodeId> {
        match self.find(within, keys)? {
            Place::Value(id) => Some(id),
            Place::Missing(..) => None,
        }
    }

    fn find<'k>(&self, within: Option<Span>, keys: &'k [String]) -> Option<Place<'k>> {
        let mut at = match within {
            Some(span) => *self.mappings.get(&(span.start, span.end))?,
            None => self.tree.root,
        };
        for (depth, key) in keys.iter().enumerate() {
            if self.is_repeated(at) {
                return None;
            }
            let Kind::Mapping(entries) = &self.tree.nodes[at].kind else { return None };
            let Some(position) = entries.iter().position(|(name, _)| self.tree.scalar(*name) == Some(key))
            else {
                // A new key could hide an inherited value.
                return (!self.tree.inherits(at)).then_some(Place::Missing(at, &keys[depth..]));
            };
            if self.tree.is_alias(at, position) {
                return None;
            }
            at = entries[position].1;
        }
        (!self.is_repeated(at)).then_some(Place::Value(at))
    }

    /// Returns whether an alias refers to the value or to one of its parents. An edit would then change both uses.
    fn is_repeated(&self, mut id: NodeId) -> bool {
        loop {
            if self.repeated.contains(&id) {
                return true;
            }
            match self.parents.get(&id) {
                Some((parent, _)) => id = *parent,
                None => return false,
            }
        }
    }

    fn new_entry(&self, mapping: NodeId, keys: &[String], value: &str) -> Option<Vec<Replacement>> {
        let (first, inner) = keys.split_first()?;
        let wrap = |value: String, key: &String| format!("{{{}: {value}}}", words::word(key));
        let value = inner.iter().rev().fold(value.to_owned(), wrap);
        let entry = format!("{}: {value}", words::word(first));
        if self.tree.len(mapping) == 0 {
            return self.instead(mapping, &format!("{{{entry}}}"));
        }
        self.at_the_end(mapping, &[entry])
    }

    /// Inserts after the last item. In a list, an alias has no location, and does not count.
    pub(super) fn at_the_end(&self, collection: NodeId, items: &[String]) -> Option<Vec<Replacement>> {
        let is_mapping = self.tree.entries(collection).is_some();
        let positions = (0..self.tree.len(collection)).rev();
        let mut own = positions.filter(|position| is_mapping || !self.tree.is_alias(collection, *position));
        own.find_map(|position| self.behind(collection, position, items))
    }

    /// Replaces the value `id` with YAML text.
    pub(super) fn instead(&self, id: NodeId, value: &str) -> Option<Vec<Replacement>> {
        let node = &self.tree.nodes[id];
        let old = self.at(node.span);
        let start = match &node.kind {
            Kind::Scalar { plain, .. } => {
                let in_line = (*plain || old.starts_with(['"', '\'']))
                    && !old.is_empty()
                    && !old.starts_with(['&', '!']);
                in_line.then_some(node.span.start)?
            }
            // An anchor or a tag stays.
            _ if node.flow => node.span.start + old.find(['[', '{'])?,
            _ => return None,
        };
        let text = if self.json { words::json(value)? } else { value.to_owned() };
        Some(vec![Replacement { span: Span { start, ..node.span }, text }])
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use crate::diagnostic::{Applicability, Edit, Fix};
    use crate::fix::Editor;

    fn edited(text: &str, edit: Edit) -> Option<String> {
        Editor::new(text).unwrap().apply(&[&Fix { edits: vec![edit], applicability: Applicability::Safe }])
    }

    fn set(text: &str, keys: &str, value: &str) -> Option<String> {
        edited(text, Edit::set(None, keys.split('/'), value))
    }

    fn append(text: &str, keys: &str, item: &str) -> Option<String> {
        edited(text, Edit::append(None, keys.split('/'), [item.to_owned()]))
    }

    #[test]
    fn a_key_gets_a_value() {
        let services = "services:\n  web:\n    image: a # 1\n\n  db: {image: b}\n# end\n";
        let scaled = "services:\n  web:\n    image: a # 1\n    scale: 2\n\n  db: {image: b}\n# end\n";
        assert_eq!(set(services, "services/web/scale", "2").unwrap(), scaled);
        assert_eq!(set(scaled, "services/web/scale", "3").unwrap(), scaled.replace('2', "3"));
        assert_eq!(set(services, "services/db/scale", "2").unwrap(), services.replace("b}", "b, scale: 2}"));
        assert_eq!(
            set(services, "groups/web/inbound", "[a]").unwrap(),
            "services:\n  web:\n    image: a # 1\n\n  db: {image: b}\ngroups: {web: {inbound: [a]}}\n# end\n"
        );
        assert_eq!(set("a: {} # 1\n", "a/b", "c").unwrap(), "a: {b: c} # 1\n");
        assert_eq!(set("a: 'x' # 1\n", "a", "[b, c]").unwrap(), "a: [b, c] # 1\n");
        assert_eq!(set("a: [x,\n  y]\n", "a", "b").unwrap(), "a: b\n");
        assert_eq!(
            set("{\"a\": {\"b\": 1}}", "a/c", "{d: e}").unwrap(),
            "{\"a\": {\"b\": 1, \"c\": {\"d\": \"e\"}}}"
        );
    }

    #[test]
    fn a_list_gets_an_item() {
        assert_eq!(append("a:\n  - b # 1\n", "a", "c").unwrap(), "a:\n  - b # 1\n  - c\n");
        assert_eq!(append("a: []\n", "a", "{b: c}").unwrap(), "a: [{b: c}]\n");
        assert_eq!(append("a: b\n", "a", "c").unwrap(), "a: [b, c]\n");
        assert_eq!(append("a: 'b c'\n", "a", "c").unwrap(), "a: ['b c', c]\n");
        assert_eq!(append("a: b, c\n", "a", "d").unwrap(), "a: [\"b, c\", d]\n");
        assert_eq!(append("x: 1\n", "a/b", "c").unwrap(), "x: 1\na: {b: [c]}\n");
        assert_eq!(
            append("{\"a\": [\"b\"]}", "a", "{c: 22/tcp}").unwrap(),
            "{\"a\": [\"b\", {\"c\": \"22/tcp\"}]}"
        );
    }

    #[test]
    fn aliased_values_are_not_edited() {
        let text = "a: &x {b: 1}\nc: *x\nd: [*x]\ne: {f: {g: 1}, h: *x}\n";
        assert_eq!(set(text, "a/b", "2"), None);
        assert_eq!(set(text, "c/b", "2"), None);
        assert_eq!(append(text, "d", "2"), None);
        assert_eq!(set(text, "e/i", "2").unwrap(), text.replace("h: *x", "h: *x, i: 2"));
        assert_eq!(set("a: |\n  b\n", "a", "c"), None);
        assert_eq!(set("a:\n  - b\n", "a", "c"), None);
        assert_eq!(set("a:\n", "a/b", "c"), None);
    }
}
