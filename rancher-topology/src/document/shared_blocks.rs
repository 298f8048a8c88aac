//! An environment's overrides of the `x-` blocks at the top of the file.
//!
//! An alias is the same node as its anchor, so a merged block has to take the place of that node in each of its users.

use std::collections::HashMap;

use super::merge::MERGE;
use super::source::{Kind, NodeId, Tree};
use crate::diagnostic::Span;

/// Returns the `x-` entries of a mapping.
fn blocks(tree: &Tree, mapping: NodeId) -> Vec<(String, NodeId, NodeId)> {
    let mut blocks = Vec::new();
    for (key, value) in tree.entries(mapping).unwrap_or_default() {
        if let Some(name) = tree.scalar(*key).filter(|name| name.starts_with("x-")) {
            blocks.push((name.to_owned(), *key, *value));
        }
    }
    blocks
}

/// Returns the value of a shared block, unless it is only an alias of another one.
fn shared_block(tree: &Tree, name: &str) -> Option<NodeId> {
    let (key, value) = tree.entries(tree.root)?.iter().find(|(key, _)| tree.scalar(*key) == Some(name))?;
    (tree.nodes[*key].span.end <= tree.nodes[*value].span.start).then_some(*value)
}

/// Returns the keys in an environment's `x-` blocks that reach no alias.
pub(super) fn unused(tree: &Tree, environment: NodeId) -> Vec<Span> {
    let mut users = vec![0_usize; tree.nodes.len()];
    for id in 0..tree.nodes.len() {
        for child in tree.values(id) {
            users[child] += 1;
        }
    }
    // Children come before their parents, so one pass is enough.
    let mut has_anchor = vec![false; tree.nodes.len()];
    for id in 0..tree.nodes.len() {
        let span = tree.nodes[id].span;
        let is_defined_here = |child: NodeId| span.contains(tree.nodes[child].span);
        has_anchor[id] = users[id] > 1
            || tree.values(id).into_iter().any(|child| has_anchor[child] && is_defined_here(child));
    }

    let mut unused = Vec::new();
    for (name, key, own) in blocks(tree, environment).into_iter().filter(|(.., own)| !has_anchor[*own]) {
        match shared_block(tree, &name) {
            Some(shared) if users[shared] > 1 => {}
            // The block only holds other anchors.
            Some(shared) if has_anchor[shared] => {
                for (key, _) in tree.entries(own).unwrap_or_default() {
                    let inner = tree.scalar(*key).and_then(|name| tree.value_of(shared, name));
                    if inner.is_none_or(|inner| !has_anchor[inner]) {
                        unused.push(*key);
                    }
                }
            }
            _ => unused.push(key),
        }
    }
    // Only the blocks of the top level can be overridden.
    for service in tree.value_of(environment, "services").map_or_default(|all| tree.values(all)) {
        unused.extend(
            blocks(tree, service).into_iter().filter(|(.., own)| !has_anchor[*own]).map(|(_, key, _)| key),
        );
    }
    unused.into_iter().map(|key| tree.nodes[key].span).collect()
}

/// Replaces the tree with a copy in which each overridden block is the result of `merge(tree, shared, key, own)`.
///
/// The copy is made in the order of the file. So an alias in an override means the merged form of an earlier block,
/// and the shared form of its own block.
pub(super) fn apply(
    tree: &mut Tree,
    environment: NodeId,
    mut merge: impl FnMut(&mut Tree, NodeId, NodeId, NodeId) -> NodeId,
) {
    let mut overrides = HashMap::new();
    for (name, key, own) in blocks(tree, environment) {
        if let Some(shared) = shared_block(tree, &name) {
            overrides.insert(shared, (key, own));
        }
    }
    if overrides.is_empty() {
        return;
    }
    let mut copies: HashMap<NodeId, NodeId> = HashMap::new();
    for id in 0..tree.nodes.len() {
        let copy = copy_node(tree, id, &|child| copies[&child]);
        copies.insert(id, copy);
        let Some((key, own)) = overrides.get(&id).copied() else { continue };
        let own = copy_override(tree, own, &copies);
        // A key that the block inherits is merged like one of its own.
        tree.expand_merge_keys(copy);
        tree.expand_merge_keys(own);
        let merged = merge(tree, copy, key, own);
        redirect_anchors(tree, id, merged, &mut copies);
    }
    tree.root = copies[&tree.root];
}

/// Copies the part of an override that has no copy yet.
fn copy_override(tree: &mut Tree, top: NodeId, copies: &HashMap<NodeId, NodeId>) -> NodeId {
    let mut own_copies = HashMap::new();
    for id in tree.subtree(top) {
        let copy = match copies.get(&id) {
            Some(earlier) => *earlier,
            None => copy_node(tree, id, &|child| own_copies[&child]),
        };
        own_copies.insert(id, copy);
    }
    own_copies[&top]
}

/// Keys are not copied, because nothing overrides them.
fn copy_node(tree: &mut Tree, id: NodeId, copy_of: &dyn Fn(NodeId) -> NodeId) -> NodeId {
    let kind = match &tree.nodes[id].kind {
        Kind::Scalar { .. } => return id,
        Kind::Sequence(items) => Kind::Sequence(items.iter().map(|item| copy_of(*item)).collect()),
        Kind::Mapping(entries) => {
            Kind::Mapping(entries.iter().map(|(key, value)| (*key, copy_of(*value))).collect())
        }
    };
    let copy = tree.add(tree.nodes[id].span, kind);
    tree.nodes[copy].flow = tree.nodes[id].flow;
    copy
}

/// Makes the merged block stand for the shared one. A value inside the block can have an anchor of its own.
fn redirect_anchors(tree: &mut Tree, shared: NodeId, merged: NodeId, copies: &mut HashMap<NodeId, NodeId>) {
    let removed = tree.add(tree.nodes[merged].span, Kind::Scalar { text: "~".to_owned(), plain: true });
    let mut pairs = vec![(shared, merged)];
    while let Some((shared, merged)) = pairs.pop() {
        copies.insert(shared, merged);
        let merged_entries = tree.entries(merged).unwrap_or_default().iter();
        let merged_values: HashMap<_, _> =
            merged_entries.map(|(key, value)| (tree.scalar(*key), *value)).collect();
        for (key, value) in tree.entries(shared).unwrap_or_default() {
            // An alias belongs to another block, which keeps its value.
            let is_alias = !tree.nodes[shared].span.contains(tree.nodes[*value].span);
            if !is_alias && tree.scalar(*key) != Some(MERGE) {
                pairs.push((*value, merged_values.get(&tree.scalar(*key)).copied().unwrap_or(removed)));
            }
        }
    }
}
