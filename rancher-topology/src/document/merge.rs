//! Shared settings of services and pools, as compose files write them: `x-NAME: &NAME {…}` and `<<: *NAME`.
//!
//! Other sections have no merge keys, because `tighten` needs each rule to have its own text.
//! Source: YAML 1.1, "Merge Key Language-Independent Type"; Compose Specification, "Extensions".

use std::collections::HashSet;

use super::source::{Kind, NodeId, Tree};

/// The key of YAML 1.1 that merges another mapping's entries.
pub(super) const MERGE: &str = "<<";

type Entry = (NodeId, NodeId);

impl Tree {
    /// Expands the merge keys under `services` and `nodes`, and drops the `x-` keys of the file and of each service.
    pub(super) fn expand_shared(&mut self) {
        self.drop_extensions(self.root);
        for section in ["nodes", "services"] {
            for id in self.value_of(self.root, section).map(|top| self.subtree(top)).unwrap_or_default() {
                if let Some(entries) = self.merged(id) {
                    self.nodes[id].kind = Kind::Mapping(entries);
                }
            }
        }
        let Some(services) = self.value_of(self.root, "services") else { return };
        for (_, service) in self.entries(services).unwrap_or_default().to_vec() {
            self.drop_extensions(service);
        }
    }

    /// Returns whether a mapping has a merge key.
    pub(crate) fn inherits(&self, id: NodeId) -> bool {
        self.value_of(id, MERGE).is_some()
    }

    /// Returns a node and all nodes below it, children first.
    fn subtree(&self, top: NodeId) -> Vec<NodeId> {
        let mut is_below = vec![false; top + 1];
        is_below[top] = true;
        for id in (0..=top).rev() {
            match &self.nodes[id].kind {
                Kind::Sequence(items) if is_below[id] => items.iter().for_each(|item| is_below[*item] = true),
                Kind::Mapping(all) if is_below[id] => {
                    for (_, value) in all {
                        is_below[*value] = true;
                    }
                }
                _ => {}
            }
        }
        (0..=top).filter(|id| is_below[*id]).collect()
    }

    /// Own entries win, then those of earlier sources. `None` leaves a wrong merge key for the decoder to report.
    fn merged(&self, id: NodeId) -> Option<Vec<Entry>> {
        let value = self.value_of(id, MERGE)?;
        let sources = match &self.nodes[value].kind {
            Kind::Sequence(items) => items.as_slice(),
            _ => std::slice::from_ref(&value),
        };
        let mut all = self.entries(id)?.to_vec();
        all.retain(|(key, _)| self.scalar(*key) != Some(MERGE));
        for source in sources {
            all.extend_from_slice(self.entries(*source)?);
        }
        let mut seen = HashSet::new();
        all.retain(|(key, _)| seen.insert(self.scalar(*key)));
        Some(all)
    }

    fn drop_extensions(&mut self, id: NodeId) {
        let Some(mut all) = self.entries(id).map(<[Entry]>::to_vec) else { return };
        all.retain(|(key, _)| !self.scalar(*key).is_some_and(|key| key.starts_with("x-")));
        self.nodes[id].kind = Kind::Mapping(all);
    }

    pub(super) fn value_of(&self, id: NodeId, wanted: &str) -> Option<NodeId> {
        self.entries(id)?.iter().find(|(key, _)| self.scalar(*key) == Some(wanted)).map(|(_, value)| *value)
    }

    pub(super) fn entries(&self, id: NodeId) -> Option<&[Entry]> {
        if let Kind::Mapping(entries) = &self.nodes[id].kind { Some(entries) } else { None }
    }

    pub(super) fn scalar(&self, id: NodeId) -> Option<&str> {
        if let Kind::Scalar { text, .. } = &self.nodes[id].kind { Some(text) } else { None }
    }
}
