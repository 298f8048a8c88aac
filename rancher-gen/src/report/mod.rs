//! Formats findings as terminal text, JSON, SARIF or GitHub annotations.
//!
//! A diagnostic has only byte ranges. This module adds lines, columns, colours and wrapping.

mod excerpt;
mod github;
mod human;
mod json;
pub(crate) mod lint_page;
pub mod place;
mod sarif;

pub use github::github;
pub(crate) use human::{WIDTH, human_summary, wrapped};
pub use human::{human, human_report};
pub use json::json;
pub(crate) use json::schema;
pub use sarif::sarif;

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools as _;
use rancher_topology::Diagnostic;
use rancher_topology::lint::Unchecked;

/// An input text and its display name.
#[derive(Debug, Clone)]
pub struct Source {
    /// The file's name as it was given, or `<stdin>`.
    pub name: String,
    /// Its text.
    pub text: String,
}

/// Lists the lints that could not run, one line per reason. Long lists become a count; JSON and SARIF have all ids.
fn unchecked(all: &[Unchecked]) -> Vec<String> {
    const MOST_NAMES: usize = 3;
    let mut reasons: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for one in all {
        reasons.entry(&one.because).or_default().insert(one.id);
    }
    let line = |(because, ids): (&str, BTreeSet<&str>)| {
        let lints =
            if ids.len() > MOST_NAMES { format!("{} lints", ids.len()) } else { ids.into_iter().join(", ") };
        format!("{lints} could not run: {because}")
    };
    reasons.into_iter().map(line).collect()
}

/// Formats a finding without an excerpt: message, why and help, each on one line.
fn in_full(finding: &Diagnostic) -> String {
    let why = finding.why.iter().map(|why| format!("\nWhy: {why}"));
    let help = finding.help.iter().map(|help| format!("\nHelp: {help}"));
    std::iter::once(finding.message.clone()).chain(why).chain(help).collect()
}
