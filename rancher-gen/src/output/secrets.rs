//! Texts with secrets, in the forms from which a node builds their values.
//!
//! Compose and systemd replace a variable. The node's scripts fill in a template (`templates/secrets/insert.sh`).
//!
//! This module knows no value. `templates/secrets/` has the node's only reader of `secrets.env`, and its only encoder.

use std::sync::Arc;

use rancher_topology::topology::{ConfigFile, NodeId, SecretReference, Segment, Topology};

use crate::quote::{Format, Unquotable};
use crate::template::{Piece, Raw};

/// The start of a reference in a template.
const START: &str = "${{ secret ";

pub(super) fn has_secret(segments: &[Segment]) -> bool {
    segments.iter().any(|segment| segment.secret.is_some())
}

/// Returns the template of a text. A reference without a name stands for the literal text `${{ secret `.
pub(super) fn template(segments: &[Segment]) -> String {
    let parts = segments.iter().flat_map(|segment| {
        let secret = segment.secret.as_ref().map(ToString::to_string);
        std::iter::once(segment.text.replace(START, "${{ secret }}")).chain(secret)
    });
    parts.collect()
}

/// Returns the rendered contents of a file, which are a template if it has a secret. `None` if it has not been read.
pub(super) fn file_on(topology: &Topology, node: NodeId, file: &ConfigFile) -> Option<Arc<str>> {
    match &file.text {
        Some(text) if file.has_secret() => Some(template(&topology.segments_on(node, text)).into()),
        _ => topology.file_on(node, file),
    }
}

/// Returns the name of the variable that the node sets to the value of a reference.
pub(super) fn variable(secret: &SecretReference) -> String {
    format!("RANCHER_GEN_{}_{}", secret.encoding.unwrap_or("secret").to_ascii_uppercase(), secret.name)
}

/// Quotes a text for Compose or systemd. `reference` returns the contents of the `${…}` for a secret.
pub(super) fn word(
    format: Format,
    segments: &[Segment],
    reference: impl Fn(&SecretReference) -> String,
) -> Result<Raw, Unquotable> {
    if let [only] = segments {
        return Raw::quoted(format, &[Piece::Value(&only.text)]);
    }
    let mut word = String::new();
    for Segment { text, secret, .. } in segments {
        // Both formats write a text either bare or in double quotes.
        let quoted = format.quote(text)?;
        word += quoted.strip_circumfix('"', '"').unwrap_or(&quoted);
        word.extend(secret.iter().map(|secret| format!("${{{}}}", reference(secret))));
    }
    Raw::quoted(format, &[Piece::Word("\""), Piece::Checked(&word), Piece::Word("\"")])
}
