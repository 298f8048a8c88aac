//! Looks up `NAME` or `KIND:NAME`, as written in assertions and on the command line.

use std::borrow::Cow;
use std::collections::BTreeSet;

use indexmap::IndexMap;

/// Named values of several kinds. One name can have several values: a role names each of its services.
pub(crate) struct Names<'n, T> {
    entries: Vec<Entry<'n, T>>,
}

struct Entry<'n, T> {
    kind: &'static str,
    name: Cow<'n, str>,
    value: T,
}

/// The reason why a look-up failed.
pub(crate) enum NameError<'w> {
    /// No value has this name, which is given without its kind.
    Unknown(&'w str),
    /// Several kinds have the name. Lists `KIND:NAME` for each, in the order in which they were added.
    Ambiguous(Vec<String>),
}

impl<'n, T: Copy + Ord> Names<'n, T> {
    pub(crate) const fn new() -> Self {
        Self { entries: Vec::new() }
    }

    pub(crate) fn add(&mut self, kind: &'static str, name: impl Into<Cow<'n, str>>, value: T) {
        self.entries.push(Entry { kind, name: name.into(), value });
    }

    pub(crate) fn all(&self) -> impl Iterator<Item = &str> {
        self.entries.iter().map(|entry| &*entry.name)
    }

    /// Returns the values that `word` names, sorted and without duplicates.
    ///
    /// `precedence` lists pairs of kinds. If both kinds have the name, the first one hides the second.
    pub(crate) fn find<'w>(
        &self,
        word: &'w str,
        precedence: &[(&str, &str)],
    ) -> Result<Vec<T>, NameError<'w>> {
        let (kind, name) = match word.split_once(':') {
            Some((kind, name)) if self.entries.iter().any(|entry| entry.kind == kind) => (Some(kind), name),
            _ => (None, word),
        };
        let mut found: IndexMap<&str, BTreeSet<T>> = IndexMap::new();
        for entry in &self.entries {
            if entry.name == name && kind.is_none_or(|kind| kind == entry.kind) {
                found.entry(entry.kind).or_default().insert(entry.value);
            }
        }
        for (preferred, hidden) in precedence {
            if found.contains_key(preferred) {
                found.shift_remove(hidden);
            }
        }
        match found.len() {
            0 => Err(NameError::Unknown(name)),
            1 => Ok(found.into_values().flatten().collect()),
            _ => Err(NameError::Ambiguous(found.keys().map(|kind| format!("{kind}:{name}")).collect())),
        }
    }
}
