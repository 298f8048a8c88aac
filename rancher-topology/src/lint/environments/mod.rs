//! The section `environments`, and the things that two environments must not share.

mod environment;
mod shared_bucket;
mod shared_host;

use super::Family;
use crate::diagnostic::Diagnostic;
use crate::document::Document;
use crate::topology::Topology;

/// Lints about environments.
pub(super) const FAMILY: Family =
    Family { name: "Environments", lints: &[&environment::LINT, &shared_host::LINT, &shared_bucket::LINT] };

/// Compares the document's environment with each other one of `all`. Both environments of a pair get equal findings.
pub(crate) fn overlaps(document: &Document, all: &[Topology]) -> Vec<Diagnostic> {
    let chosen = document.chosen.as_ref().map(|chosen| &chosen.name);
    let Some(own) = all.iter().position(|topology| topology.environment.as_ref() == chosen) else {
        return Vec::new();
    };
    let mut found = Vec::new();
    for other in (0..all.len()).filter(|other| *other != own) {
        let pair = [&all[own.min(other)], &all[own.max(other)]];
        let names = pair.map(|topology| topology.environment.as_deref().unwrap_or_default());
        let both = format!("`{}` and `{}`", names[0], names[1]);
        found.extend(shared_host::check(pair, &both));
        found.extend(shared_bucket::check(pair, &both));
    }
    found
}

/// Returns whether the message of a finding already says which environments have it.
pub(crate) fn names_environments(finding: &Diagnostic) -> bool {
    [shared_host::LINT.id, shared_bucket::LINT.id].contains(&finding.id)
}
