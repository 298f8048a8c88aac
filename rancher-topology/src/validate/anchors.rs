//! Completes the advice that adds to a value which a service or pool has from an anchor.

use itertools::Itertools as _;

use crate::diagnostic::{Diagnostic, Edit};
use crate::document::Document;

/// Names the inherited entries that a new key would drop.
pub(super) fn keep_inherited(document: &Document, findings: &mut [Diagnostic]) {
    for finding in findings {
        let (Some(fix), Some(help)) = (&finding.fix, &mut finding.help) else { continue };
        for place in fix.edits.iter().filter_map(extended_value).unique() {
            help.push_str(&document.reminder_of_anchor(place));
        }
    }
}

/// Returns the section, the name and the key of the value that an edit changes only in part.
fn extended_value(edit: &Edit) -> Option<[&str; 3]> {
    let keys = match edit {
        Edit::Append { within: None, keys, .. } => keys,
        Edit::Set { within: None, keys, .. } if keys.len() > 3 => keys,
        _ => return None,
    };
    Some(keys.first_chunk::<3>()?.each_ref().map(String::as_str))
}
