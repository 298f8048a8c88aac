//! The keys of the file as a flat list, for lints that apply to any key.

use std::collections::BTreeMap;
use std::sync::Arc;

use itertools::Itertools as _;

use super::Spanned;
use super::source::{Kind, NodeId, Tree};
use super::words::word;
use crate::diagnostic::Span;

/// A key that the file has, after the merge of its anchors and its environment.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct WrittenKey {
    /// The keys from the top of the file to this one. The items of a list add nothing to it.
    pub(crate) path: Vec<Arc<str>>,
    pub(crate) span: Span,
    /// Its value, or the items of its list, as far as they are texts.
    pub(crate) texts: Vec<Spanned<String>>,
    /// True if its value is null, `[]` or `{}`.
    pub(crate) is_empty: bool,
    /// If a service or pool has this key from an anchor: the items of its value as YAML, or the keys of its mapping.
    pub(crate) inherited: Vec<String>,
}

impl WrittenKey {
    pub(crate) fn name(&self) -> &str {
        self.path.last().map_or("", |name| name)
    }

    /// Returns whether the path is `pattern`, which has spaces between its keys and `*` for any key.
    pub(crate) fn is(&self, pattern: &str) -> bool {
        self.is_below(pattern) && self.path.len() == pattern.split(' ').count()
    }

    /// Like [`Self::is`], and also true for the keys inside that one.
    pub(crate) fn is_below(&self, pattern: &str) -> bool {
        let mut path = self.path.iter();
        pattern.split(' ').all(|wanted| path.next().is_some_and(|name| wanted == "*" || wanted == &**name))
    }
}

/// No key is as deep as this, apart from the values of a Helm chart.
const DEEPEST: usize = 12;

pub(super) fn keys(tree: &Tree) -> Arc<[WrittenKey]> {
    let mut keys = Vec::new();
    add_keys(tree, tree.root, &[], Span::default(), &mut keys);
    keys.into()
}

fn add_keys(tree: &Tree, mapping: NodeId, parents: &[Arc<str>], parent: Span, keys: &mut Vec<WrittenKey>) {
    for (key, value) in tree.entries(mapping).unwrap_or_default() {
        let (span, name) = (tree.nodes[*key].span, tree.scalar(*key).unwrap_or_default());
        // A key that follows from the rest of the file has an empty location.
        if span.start == span.end
            || parents.len() >= DEEPEST
            || (parents.is_empty() && name == "environments")
        {
            continue;
        }
        let path = [parents, &[name.into()]].concat();
        let is_list = tree.scalar(*value).is_none() && tree.entries(*value).is_none();
        let items = if is_list { tree.values(*value) } else { vec![*value] };
        let mut texts = Vec::new();
        for item in &items {
            texts
                .extend(tree.scalar(*item).map(|text| Spanned::new(text.to_owned(), tree.nodes[*item].span)));
        }
        let is_empty = tree.nodes[*value].kind.is_null()
            || tree.scalar(*value).is_none() && tree.values(*value).is_empty();
        // An anchor comes before its uses.
        let is_inherited = parents.len() == 2 && span.start < parent.start && !is_empty;
        let inherited = match tree.entries(*value) {
            _ if !is_inherited => Vec::new(),
            Some(entries) => entries.iter().map(|(key, _)| in_one_line(tree, *key)).collect(),
            None => items.iter().map(|item| in_one_line(tree, *item)).collect(),
        };
        keys.push(WrittenKey { path: path.clone(), span, texts, is_empty, inherited });
        for item in items {
            add_keys(tree, item, &path, span, keys);
        }
    }
}

fn in_one_line(tree: &Tree, id: NodeId) -> String {
    match &tree.nodes[id].kind {
        Kind::Scalar { text, .. } => word(text),
        Kind::Sequence(items) => {
            format!("[{}]", items.iter().map(|item| in_one_line(tree, *item)).join(", "))
        }
        Kind::Mapping(entries) => {
            let entry = |(key, value): &(NodeId, NodeId)| {
                format!("{}: {}", in_one_line(tree, *key), in_one_line(tree, *value))
            };
            format!("{{{}}}", entries.iter().map(entry).join(", "))
        }
    }
}

impl super::Document {
    /// Returns the values that services and pools have from anchors, by section, name and key.
    ///
    /// A written key replaces such a value as a whole, so advice that adds to it has to repeat it.
    pub(crate) fn inherited_values(&self) -> BTreeMap<[&str; 3], &[String]> {
        let mut values = BTreeMap::new();
        for key in self.written_keys.iter().filter(|key| !key.inherited.is_empty()) {
            values.insert([0, 1, 2].map(|depth| &*key.path[depth]), key.inherited.as_slice());
        }
        values
    }

    /// Returns the end of a help that adds to the value at this section, name and key. It is empty without an anchor.
    pub(crate) fn reminder_of_anchor(&self, place @ [_, name, key]: [&str; 3]) -> String {
        let mut keys = self.written_keys.iter().filter(|written| !written.inherited.is_empty());
        let Some(written) = keys.find(|written| written.path.iter().map(|part| &**part).eq(place)) else {
            return String::new();
        };
        let entries = written.inherited.iter().map(|entry| format!("`{entry}`")).join(", ");
        format!(
            ". `{name}` has `{key}` from an anchor, and its own key replaces that value, so repeat {entries} there"
        )
    }
}
