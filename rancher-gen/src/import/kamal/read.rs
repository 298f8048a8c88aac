//! Reads `deploy.yml`, and merges the file of a destination into it.

use crate::import::compose::{Files, Kind, Parsed, Read, Value, joined};
use crate::remote::quoted;

pub(super) fn merged(paths: &[String], read: Read<'_>, files: &mut Files) -> Value {
    let mut config = Value::default();
    for path in paths {
        let Some(file) = files.open(read, &joined("", path), None, true) else { continue };
        if let Some(offset) = first_erb(&file.text) {
            let evaluated: Vec<String> =
                paths.iter().map(|path| format!("<(erb -T - {})", quoted(path))).collect();
            let text = format!(
                "`import` runs no ERB. Export the variables that Kamal gets, with KAMAL_DESTINATION for a destination, and pass its results, as files in `config` or as: {}",
                evaluated.join(" ")
            );
            files.error(Some(file.place(offset)), text);
        } else if let Some(parsed) = Parsed::of(file, files) {
            merge(&mut config, parsed.value_for_kamal(files));
        }
    }
    config
}

/// Returns the offset of the first line with ERB. The file that Rails generates has values in its comments, which change nothing.
fn first_erb(text: &str) -> Option<usize> {
    let mut offset = 0;
    for line in text.split_inclusive('\n') {
        let is_comment = line.trim_start().starts_with('#');
        if line.split("<%").skip(1).any(|tag| !(is_comment && tag.starts_with('='))) {
            return Some(offset);
        }
        offset += line.len();
    }
    None
}

/// Merges mappings key by key, and replaces all other values, like Ruby's `deep_merge`.
pub(super) fn merge(base: &mut Value, mut other: Value) {
    match (&mut base.kind, &mut other.kind) {
        (Kind::Map(entries), Kind::Map(other_entries)) => {
            for (key, value) in other_entries.drain(..) {
                merge(entries.entry(key).or_default(), value);
            }
        }
        _ => *base = other,
    }
}
