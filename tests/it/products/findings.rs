//! Helpers for the tables of findings about one service.

use rancher_topology::fix::Editor;
use rancher_topology::{Diagnostic, Severity, validate};

use crate::support::examples::{self, rendered};
use crate::support::fixtures::products::file;

/// Returns a file with the service `s` on the pool `n`. `rest` has further services and sections.
pub(super) fn with(keys: &str, rest: &str) -> String {
    let placement = if keys.contains("placement") { "" } else { "placement: n, " };
    file(&format!("services:\n  s: {{{placement}{keys}}}\n{rest}"))
}

/// The short files of these tests leave out the volumes and settings that a real server needs.
pub(super) fn is_mistake_of_the_test(finding: &Diagnostic) -> bool {
    const LEFT_OUT: [&str; 12] = [
        "backup-exclude",
        "data-divided",
        "data-partly-in-container",
        "data-under-host-name",
        "data-without-volume",
        "product-address",
        "product-health",
        "product-peers",
        "product-replication",
        "product-settings",
        "product-version",
        "quorum-unstated",
    ];
    finding.severity == Severity::Error && !LEFT_OUT.contains(&finding.id)
}

#[track_caller]
pub(super) fn found(text: &str, id: &str) -> Vec<Diagnostic> {
    let all = validate(text).findings;
    assert!(!all.iter().any(is_mistake_of_the_test), "{text}{all:#?}");
    all.into_iter().filter(|one| one.id == id).collect()
}

/// Checks that a lint says `expected`, or nothing if that is empty, and that its edit leaves no new finding.
#[track_caller]
pub(super) fn says(text: &str, id: &str, expected: &str) {
    let own = found(text, id);
    let said = |one: &Diagnostic| format!("{} {:?} {}", one.message, one.why, one.help.as_ref().unwrap());
    let words = own.first().map_or_default(said);
    assert!(own.len() == usize::from(!expected.is_empty()) && words.contains(expected), "{text}{own:#?}");
    let Some(fix) = own.first().and_then(|one| one.fix.as_ref()) else { return };
    let fixed = Editor::new(text).unwrap().apply(&[fix]).unwrap();
    let before: Vec<_> =
        validate(text).findings.into_iter().map(|one| one.id).filter(|own| *own != id).collect();
    let after = validate(&fixed).findings;
    assert!(after.iter().all(|one| before.contains(&one.id)), "{fixed}{after:#?}");
}

pub(super) fn of_node(text: &str, name: &str) -> String {
    examples::file(&rendered(text).tree, &format!("nodes/n-2/{name}")).to_owned()
}
