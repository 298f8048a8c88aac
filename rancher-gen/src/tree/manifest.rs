//! The manifest lists the written files with their digests. It distinguishes generated files from the user's files and
//! edits.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use super::TreeError;

/// The version of the manifest format.
const FORM: u32 = 1;

/// The manifest entry of a generated file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Entry {
    /// SHA-256 of its contents, in hexadecimal.
    pub sha256: String,
    /// The output that rendered it.
    pub output: String,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Manifest {
    form: u32,
    pub(super) files: BTreeMap<String, Entry>,
    /// The files whose text no diff shows.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(super) withheld: BTreeSet<String>,
}

impl Manifest {
    pub(super) fn new(files: BTreeMap<String, Entry>) -> Self {
        Self { form: FORM, files, withheld: BTreeSet::new() }
    }

    /// Reads a manifest. A missing file counts as empty.
    pub(super) fn read(path: &Path) -> Result<Self, TreeError> {
        let text = match std::fs::read_to_string(path) {
            Ok(text) => text,
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
                return Ok(Self::new(BTreeMap::new()));
            }
            Err(source) => return Err(TreeError::Io { path: path.to_owned(), source }),
        };
        let wrong = |reason: String| TreeError::Manifest { path: path.to_owned(), reason };
        let manifest: Self = serde_json::from_str(&text).map_err(|error| wrong(error.to_string()))?;
        if manifest.form != FORM {
            return Err(wrong(format!(
                "it has format version {}, but this program needs {FORM}",
                manifest.form
            )));
        }
        if let Some(path) = manifest.files.keys().find(|path| path.parse::<super::TreePath>().is_err()) {
            return Err(wrong(format!("`{}` is outside the output folder", path.escape_debug())));
        }
        Ok(manifest)
    }

    /// Serialises the manifest deterministically.
    pub(super) fn text(&self) -> String {
        let mut text = serde_json::to_string_pretty(self).unwrap_or_default();
        text.push('\n');
        text
    }
}

/// SHA-256 in hexadecimal.
#[must_use]
pub(crate) fn digest(contents: &[u8]) -> String {
    let digits = Sha256::digest(contents).into_iter().flat_map(|byte| [byte >> 4, byte & 15]);
    digits.map(|digit| char::from(b"0123456789abcdef"[usize::from(digit)])).collect()
}
