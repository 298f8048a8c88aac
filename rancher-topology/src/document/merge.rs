//! Shared settings of services and pools, as compose files write them: `x-NAME: &NAME {…}` and `<<: *NAME`.
//!
//! Other sections have no merge keys, because `tighten` needs each rule to have its own text.
//! Source: YAML 1.1, "Merge Key Language-Independent Type"; Compose Specification, "Extensions".

use std::collections::{BTreeSet, HashSet};

use super::source::{Kind, NodeId, Tree};

/// The key of YAML 1.1 that merges another mapping's entries.
pub(crate) const MERGE: &str = "<<";

type Entry = (NodeId, NodeId);

impl Tree {
    /// Expands the merge keys under `services` and `nodes`, and drops the `x-` keys of the file and of each service.
    pub(super) fn expand_shared(&mut self) {
        self.drop_extensions(self.root);
        for section in ["nodes", "services"] {
            if let Some(top) = self.value_of(self.root, section) {
                self.expand_merge_keys(top);
            }
        }
        let Some(services) = self.value_of(self.root, "services") else { return };
        for (_, service) in self.entries(services).unwrap_or_default().to_vec() {
            self.drop_extensions(service);
        }
    }

    pub(super) fn expand_merge_keys(&mut self, top: NodeId) {
        for id in self.subtree(top) {
            if let Some(entries) = self.merged(id) {
                self.nodes[id].kind = Kind::Mapping(entries);
            }
        }
    }

    /// Returns whether a mapping has a merge key.
    pub(crate) fn inherits(&self, id: NodeId) -> bool {
        self.value_of(id, MERGE).is_some()
    }

    /// Returns a node and all nodes below it, children first.
    pub(crate) fn subtree(&self, top: NodeId) -> Vec<NodeId> {
        let mut found = BTreeSet::from([top]);
        let mut next = vec![top];
        while let Some(id) = next.pop() {
            next.extend(self.values(id).into_iter().filter(|child| found.insert(*child)));
        }
        found.into_iter().collect()
    }

    /// Returns the items of a list, or the values of a mapping.
    pub(crate) fn values(&self, id: NodeId) -> Vec<NodeId> {
        match &self.nodes[id].kind {
            Kind::Scalar { .. } => Vec::new(),
            Kind::Sequence(items) => items.clone(),
            Kind::Mapping(entries) => entries.iter().map(|(_, value)| *value).collect(),
        }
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

    pub(crate) fn value_of(&self, id: NodeId, wanted: &str) -> Option<NodeId> {
        self.entries(id)?.iter().find(|(key, _)| self.scalar(*key) == Some(wanted)).map(|(_, value)| *value)
    }

    pub(crate) fn entries(&self, id: NodeId) -> Option<&[Entry]> {
        if let Kind::Mapping(entries) = &self.nodes[id].kind { Some(entries) } else { None }
    }

    /// Returns the text of a node, or `None` for a sequence or a mapping.
    #[must_use]
    pub fn scalar(&self, id: NodeId) -> Option<&str> {
        if let Kind::Scalar { text, .. } = &self.nodes[id].kind { Some(text) } else { None }
    }
}
