//! The keys of the file as a flat list, for lints that apply to any key.

use std::sync::Arc;

use super::Spanned;
use super::source::{NodeId, Tree};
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
    add_keys(tree, tree.root, &[], &mut keys);
    keys.into()
}

fn add_keys(tree: &Tree, mapping: NodeId, parents: &[Arc<str>], keys: &mut Vec<WrittenKey>) {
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
        keys.push(WrittenKey { path: path.clone(), span, texts, is_empty });
        for item in items {
            add_keys(tree, item, &path, keys);
        }
    }
}
