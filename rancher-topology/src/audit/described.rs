//! Compares the resources that `topology::described` has rows for.

use serde_json::Value;

use crate::topology::{Described, in_words};

/// An attribute that differs from its row.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct AttributeDifference {
    /// The attribute, for messages.
    pub title: &'static str,
    /// The live value.
    pub live: String,
    /// The expected value.
    pub model: String,
}

/// Compares a resource with its `values` in a Terraform state.
#[must_use]
pub fn attributes(described: &Described, values: &Value) -> Vec<AttributeDifference> {
    let differences = described.attributes.iter().filter_map(|own| {
        let live = values.pointer(own.pointer?).unwrap_or(&Value::Null);
        (*live != own.value).then(|| AttributeDifference {
            title: own.title,
            live: in_words(live),
            model: in_words(&own.value),
        })
    });
    differences.collect()
}
