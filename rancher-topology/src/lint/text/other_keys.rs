//! The texts of all keys that `places` does not list. Nothing expands any of them.

use std::collections::BTreeSet;

use crate::document::decode::read_as;
use crate::document::{Document, Spanned, WrittenKey};

/// The keys of services and tunnels that have their own checks.
const LISTED: &str = "environment labels secret-labels command entrypoint run health files volumes tmpfs env-file data hostname sysctls";

/// Returns each text with its key. A text that an alias repeats comes once.
pub(in crate::lint) fn other_texts(document: &Document) -> Vec<(&WrittenKey, &Spanned<String>)> {
    let mut seen = BTreeSet::new();
    let mut texts = Vec::new();
    for key in document.written_keys.iter().filter(|key| !has_own_checks(key)) {
        texts.extend(key.texts.iter().filter(|text| seen.insert(text.span)).map(|text| (key, text)));
    }
    texts
}

fn has_own_checks(key: &WrittenKey) -> bool {
    let is_listed = match &key.path[..] {
        [section, _, name, ..] if matches!(&**section, "services" | "tunnels") => {
            let name = read_as("Service", name);
            LISTED.split(' ').any(|listed| listed == name)
        }
        _ => false,
    };
    // A product has scripts for a shell, and a reason can quote the text that it accepts.
    is_listed
        || ["services * build args", "services * logging options", "products"]
            .iter()
            .any(|path| key.is_below(path))
        || key.path.iter().rev().nth(1).is_some_and(|parent| &**parent == "allow")
}
