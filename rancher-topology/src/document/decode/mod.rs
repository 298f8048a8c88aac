//! Decodes the YAML tree into typed values with serde.
//!
//! serde stops at its first error. So each error is reported, the wrong value is cut out of the tree, and the rest is
//! decoded again until it succeeds. An error caused by an earlier cut is not reported. If the intended key of an
//! unknown key is clear, the value is not cut out but decoded under the intended key.

mod foreign;
mod mistake;
mod reader;

use std::cell::RefCell;
use std::collections::BTreeMap;

use serde::de;

use self::mistake::{Key, Mistaken};
pub(super) use self::mistake::{definition, needed_keys};
pub(crate) use self::mistake::{read_as, stands_for};
use self::reader::Reader;
pub(super) use self::reader::truth;
use super::Lost;
use super::source::{Kind, NodeId, Tree};
use crate::diagnostic::{Diagnostic, MOST_MISTAKES, nearest};

/// The result of decoding a tree.
pub(crate) struct Decoded<T> {
    /// The value without its wrong parts; `None` if nothing is left.
    pub(crate) value: Option<T>,
    /// All errors.
    pub(crate) diagnostics: Vec<Diagnostic>,
    /// The parts that were cut out.
    pub(crate) lost: Lost,
}

/// Decodes a whole tree.
pub(crate) fn decode<T: de::DeserializeOwned>(tree: &Tree) -> Decoded<T> {
    let cut = Cut {
        gone: RefCell::new(vec![false; tree.nodes.len()]),
        meant: RefCell::default(),
        parents: parents(tree),
    };
    let (mut diagnostics, mut lost) = (Vec::new(), Lost::default());
    loop {
        match T::deserialize(Reader { tree, cut: &cut, node: tree.root }) {
            Ok(value) => return Decoded { value: Some(value), diagnostics, lost },
            Err(mistake) => {
                let node = mistake.node.unwrap_or(tree.root);
                // A value may be wrong only because a part of it was cut out. That part was reported.
                let follows = match &mistake.kind {
                    Mistaken::Key(_) | Mistaken::Variant { .. } => false,
                    Mistaken::Missing(keys, _) => keys.is_empty(),
                    Mistaken::Word { .. } | Mistaken::Other(_) => cut.lost_a_child(node, tree),
                };
                if !follows {
                    diagnostics.push(mistake.report(tree, node, &cut));
                }
                if node == tree.root || diagnostics.len() >= MOST_MISTAKES {
                    return Decoded { value: None, diagnostics, lost };
                }
                match &mistake.kind {
                    Mistaken::Key(key) if cut.is_meant(node, key, tree) => {}
                    kind => {
                        let section = cut.section_that_loses_a_name(node, tree);
                        if let (Some(section), Mistaken::Key(Key { known, .. })) = (&section, kind) {
                            lost.names.extend(nearest(section, known.iter().copied()).map(str::to_owned));
                        }
                        lost.names.extend(section);
                        lost.values |= !matches!(kind, Mistaken::Key(_));
                        cut.gone.borrow_mut()[node] = true;
                    }
                }
            }
        }
    }
}

fn parents(tree: &Tree) -> Vec<Option<NodeId>> {
    let mut parents = vec![None; tree.nodes.len()];
    for (id, node) in tree.nodes.iter().enumerate() {
        match &node.kind {
            Kind::Scalar { .. } => {}
            Kind::Sequence(items) => items.iter().for_each(|item| parents[*item] = Some(id)),
            Kind::Mapping(entries) => {
                for (key, value) in entries {
                    parents[*key] = Some(id);
                    parents[*value] = Some(id);
                }
            }
        }
    }
    parents
}

/// The parts of a tree that were cut out. A mapping's entry is gone if its key or its value is.
struct Cut {
    gone: RefCell<Vec<bool>>,
    /// The intended key for each unknown key that has one.
    meant: RefCell<BTreeMap<NodeId, &'static str>>,
    parents: Vec<Option<NodeId>>,
}

impl Cut {
    fn is_gone(&self, node: NodeId) -> bool {
        self.gone.borrow()[node]
    }

    /// Records the intended key for an unknown key. Returns `false` if there is none, or if the mapping already has it.
    fn is_meant(&self, node: NodeId, key: &Key, tree: &Tree) -> bool {
        let Some(own) = key.own() else { return false };
        let Some(Kind::Mapping(entries)) = self.parents[node].map(|parent| &tree.nodes[parent].kind) else {
            return false;
        };
        let mut meant = self.meant.borrow_mut();
        let is_own = |other: &NodeId| match &tree.nodes[*other].kind {
            Kind::Scalar { text, .. } => text == own || meant.get(other) == Some(&own),
            _ => false,
        };
        let is_free = !entries.iter().any(|(other, _)| is_own(other));
        if is_free {
            meant.insert(node, own);
        }
        is_free
    }

    fn lost_a_child(&self, node: NodeId, tree: &Tree) -> bool {
        match &tree.nodes[node].kind {
            Kind::Scalar { .. } => false,
            Kind::Sequence(items) => items.iter().any(|item| self.is_gone(*item)),
            Kind::Mapping(entries) => {
                entries.iter().any(|(key, value)| self.is_gone(*key) || self.is_gone(*value))
            }
        }
    }

    /// The key of the entry whose value is this node.
    fn key_of(&self, node: NodeId, tree: &Tree) -> Option<NodeId> {
        let Kind::Mapping(entries) = &tree.nodes[self.parents[node]?].kind else { return None };
        entries.iter().find(|(_, value)| *value == node).map(|(key, _)| *key)
    }

    /// An item of a list counts as the value of the list's key.
    fn is_value_of(&self, key: &str, node: NodeId, tree: &Tree) -> bool {
        let list = self.parents[node].filter(|parent| matches!(tree.nodes[*parent].kind, Kind::Sequence(_)));
        let node = list.unwrap_or(node);
        let written = self.key_of(node, tree).map(|written| &tree.nodes[written].kind);
        matches!(written, Some(Kind::Scalar { text, .. }) if text == key)
    }

    /// Returns the top-level section that loses a name if `node` is cut out. That happens if the node is the section,
    /// one of its entries, a subnet of the network, or a host of a pool. Deeper cuts do not remove names.
    fn section_that_loses_a_name(&self, mut node: NodeId, tree: &Tree) -> Option<String> {
        let (mut depth, mut is_host) = (1, false);
        while let Some(parent) = self.parents[node] {
            is_host |= depth <= 2 && self.is_value_of("hosts", node, tree);
            if parent == tree.root {
                let key = self.key_of(node, tree).unwrap_or(node);
                let Kind::Scalar { text, .. } = &tree.nodes[key].kind else { return None };
                let names_at = if text == "network" { 3 } else { 2 };
                return (depth <= names_at || text == "nodes" && is_host).then(|| text.clone());
            }
            node = parent;
            depth += 1;
        }
        None
    }
}
