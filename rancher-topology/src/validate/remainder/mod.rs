//! Runs the lints on the rest of a file that has errors, so that the user needs fewer rounds.
//!
//! The wrong values are left out until the rest resolves. A finding counts only if it cannot follow from such a gap.
//! So the lints still count as unchecked.

mod outline;

use self::outline::Outline;
use super::{lints_for, place, silences};
use crate::diagnostic::{Diagnostic, Span};
use crate::document::Document;
use crate::lint::{Context, Findings, Found};
use crate::{Resolved, Topology, resolved_without};

/// A gap can cause an error in its entry, and a missing entry one in each entry that names it.
const MOST_ROUNDS: usize = 16;

/// Each round reads the whole file. A larger file is no first attempt, and its errors should come at once.
const MOST_BYTES: usize = 100_000;

/// A file without its wrong values.
struct Remainder {
    document: Document,
    topology: Topology,
    /// The locations of those values.
    gaps: Vec<Span>,
    /// The contradictions that the resolver keeps to itself while any value is unreadable.
    hidden_errors: Vec<Diagnostic>,
}

/// Returns the findings that need a whole topology.
pub(super) fn findings(text: &str, environment: Option<&str>, errors: &[Diagnostic]) -> Vec<Diagnostic> {
    if text.len() > MOST_BYTES {
        return Vec::new();
    }
    let Some(outline) = Outline::of(text, errors) else { return Vec::new() };
    let mut wrong_keys = errors.iter().filter_map(place).flat_map(|span| outline.uses_of(span));
    let has_wrong_nodes = wrong_keys.any(|keys| matches!(keys[..], ["nodes" | "network", ..]));
    let rest = match remainder(text, environment, &outline) {
        Some(rest) if !rest.topology.services.is_empty() => Some(rest),
        _ if has_wrong_nodes => remainder(&with_any_node(text), environment, &outline).map(|mut rest| {
            // That node is not the user's, so the errors in the real ones still count as gaps.
            rest.gaps.extend(errors.iter().filter_map(place));
            rest.hidden_errors.clear();
            rest
        }),
        _ => None,
    };
    let Some(Remainder { document, topology, gaps, hidden_errors }) = rest else { return Vec::new() };
    let context = Context::new(&document, &topology);
    let mut findings = Findings::default();
    // The caller has its own check for the administrators' access.
    for lint in lints_for(&document).filter(|lint| lint.id != "administrators-blocked") {
        if let Found::Whole(check) | Found::WholeOrParts(check, _) = lint.found {
            check(&context, &mut findings);
        }
    }
    topology.explain_derived_names(&mut findings.found);

    // The caller also has the open ports of written rules, which `world-open` finds without a topology.
    let is_in_endpoint = |span| outline.uses_of(span).iter().all(|keys| keys.first() == Some(&"endpoints"));
    let mut found = outline.certain(findings.found, &gaps);
    found.retain(|finding| {
        finding.id != "world-open" || finding.labels.iter().all(|label| is_in_endpoint(label.span))
    });
    // The caller has no entries of `allow` if the file is unreadable.
    let allowances = document.allowances();
    found.retain(|finding| !allowances.iter().any(|allow| silences(allow, finding)));
    found.extend(hidden_errors.into_iter().filter(|error| !errors.contains(error)));
    // An edit that rewrites a list would drop the wrong value from it.
    for finding in &mut found {
        finding.fix = None;
    }
    found
}

/// Without its only pool, no service would be left. So the machines become shared blocks, and one node takes their place.
///
/// The new keys have the lengths of the old ones, so all locations stay.
fn with_any_node(text: &str) -> String {
    let without_machines = text.replace("\nnodes:", "\nx-old:").replace("\nnetwork:", "\nx-older:");
    without_machines
        + "\nnodes: {any-pool: {os: debian-13, engine: docker-29, hosts: {any-node: 10.255.0.2}}}\n"
}

fn remainder(text: &str, environment: Option<&str>, outline: &Outline) -> Option<Remainder> {
    let (mut gaps, mut hidden_errors) = (Vec::new(), Vec::new());
    for _ in 0..MOST_ROUNDS {
        let Resolved { document, topology, mut obstacles, .. } = resolved_without(text, environment, &gaps);
        if let Some(topology) = topology {
            return Some(Remainder { document: document?, topology, gaps, hidden_errors });
        }
        // The reader understands an unknown key with a fix. Any other can hide the error about a missing key.
        obstacles.retain(|error| error.id != "unknown-key" || is_ignored_key(error));
        let next_gaps: Vec<Span> =
            obstacles.iter().filter_map(place).filter(|span| !gaps.contains(span)).collect();
        if next_gaps.is_empty() {
            return None;
        }
        obstacles.retain(|error| error.id == "wrong-value");
        hidden_errors.extend(outline.certain(obstacles, &gaps));
        gaps.extend(next_gaps);
    }
    None
}

fn is_ignored_key(error: &Diagnostic) -> bool {
    error.id == "unknown-key" && error.fix.is_none()
}
