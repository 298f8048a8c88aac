//! Reads `deploy.yml`, and merges the file of a destination into it.

use rancher_topology::foreign::first_erb;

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
