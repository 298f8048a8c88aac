//! Runs the lints on the rest of a file that has errors, so that the user needs fewer rounds.
//!
//! The wrong values are left out until the rest resolves. A finding counts only if it cannot follow from such a gap.
//! So the lints still count as unchecked.

use super::{lints_for, place, silences};
use crate::diagnostic::{Diagnostic, Span};
use crate::document::Document;
use crate::document::decode::stands_for;
use crate::document::source::{self, Kind, Tree};
use crate::lint::{Context, Findings, Found};
use crate::{Resolved, Topology, resolved_without};

/// A gap can cause an error in its entry, and a missing entry one in each entry that names it.
const MOST_ROUNDS: usize = 10;

/// Each round reads the whole file. A larger file is no first attempt, and its errors should come at once.
const MOST_BYTES: usize = 100_000;

/// The lints that judge one written value, whatever else the file lacks.
const OF_ONE_VALUE: [&str; 9] = [
    "dangerous-capability",
    "docker-socket",
    "doubled-dollar",
    "file-secret",
    "possible-secret",
    "reference-not-expanded",
    "secret-encoding",
    "secret-in-command",
    "secret-in-quotes",
];

/// The lints that need only the nodes, the ports and the connections.
const OF_CONNECTIONS: [&str; 7] = [
    "container-address-unknown",
    "ephemeral-port",
    "port-conflict",
    "publish-closed",
    "undeclared-connection",
    "undeclared-dependency",
    "unheard-traffic",
];

/// The sections and the keys of a service whose gaps leave the nodes, the ports and the connections between services intact.
const SEPARATE_SECTIONS: &str = "acme alerts assert backups logging registries title";
const SEPARATE_KEYS: &str = "assets backup build cap-add cap-drop command commands cpus disposable entrypoint env-file environment \
    error-page files gpus health labels logging maintenance mem-limit mem-reservation redirect-from response-headers restart secrets \
    shm-size stop-grace-period stop-signal time-limit title tmpfs ulimits user volume-owner volumes working-dir";

/// Returns the findings of the lints that need a whole topology.
pub(super) fn findings(text: &str, environment: Option<&str>, errors: &[Diagnostic]) -> Vec<Diagnostic> {
    if text.len() > MOST_BYTES {
        return Vec::new();
    }
    let Ok(tree) = source::parse(text) else { return Vec::new() };
    let mut wrong_keys = errors.iter().filter_map(place).flat_map(|span| uses_of(&tree, span));
    let has_wrong_nodes = wrong_keys.any(|keys| matches!(keys[..], ["nodes" | "network", ..]));
    let rest = match remainder(text, environment, errors) {
        Some(rest) if !rest.1.services.is_empty() => Some(rest),
        _ if has_wrong_nodes => remainder(&with_any_node(text), environment, errors),
        _ => None,
    };
    let Some((document, topology, gaps)) = rest else { return Vec::new() };
    let context = Context::new(&document, &topology);
    let mut findings = Findings::default();
    // The caller has its own check for the administrators' access.
    for lint in lints_for(&document).filter(|lint| lint.id != "administrators-blocked") {
        if let Found::Whole(check) | Found::WholeOrParts(check, _) = lint.found {
            check(&context, &mut findings);
        }
    }

    // Unknown keys do not hold back the lints in a file without other errors either.
    let ignored_keys: Vec<Span> =
        errors.iter().filter(|error| is_ignored_key(error)).filter_map(place).collect();
    let mut gap_keys = Vec::new();
    for gap in gaps {
        let mut uses = uses_of(&tree, gap);
        if ignored_keys.contains(&gap) {
            uses.retain(|keys| gets_wrong_default(keys));
        }
        gap_keys.extend(uses);
    }
    findings.found.retain(|finding| is_independent(finding, &tree, &gap_keys));
    // The caller has no entries of `allow` if the file is unreadable.
    let allowances = document.allowances();
    findings.found.retain(|finding| !allowances.iter().any(|allow| silences(allow, finding)));
    // An edit that rewrites a list would drop the wrong value from it.
    for finding in &mut findings.found {
        finding.fix = None;
    }
    findings.found
}

/// True if a service would get all nodes without an unknown key that was meant to choose some.
fn gets_wrong_default(keys: &[&str]) -> bool {
    matches!(keys, ["services", _, key] if stands_for("Service", key, "placement"))
}

/// Returns true if no gap can have caused a finding. Each gap is given by its keys.
fn is_independent(finding: &Diagnostic, tree: &Tree, gaps: &[Vec<&str>]) -> bool {
    let places: Vec<Vec<&str>> = finding.labels.iter().flat_map(|label| uses_of(tree, label.span)).collect();
    let has_gap_in = |keys: &[&str]| {
        gaps.iter().any(|gap| {
            gap.get(2).is_some_and(|written| keys.iter().any(|key| stands_for("Service", written, key)))
        })
    };
    let is_whole_service = |place: &Vec<&str>| match place[..] {
        ["services", name, ..] => gaps.iter().all(|gap| {
            !gap.starts_with(&["services", name])
                || gap.get(2) == Some(&"backup") && !finding.id.contains("backup")
        }),
        _ => false,
    };
    let is_about_whole_services = places.iter().all(is_whole_service);
    let has_only_gaps_in_services =
        gaps.iter().all(|gap| gap.first() == Some(&"services") || is_separate(gap));
    match finding.id {
        // Outside of `environment`, a program can expand a variable that the gap has defined.
        "literal-placeholder" => {
            is_about_whole_services
                || places.iter().all(|place| place.get(2) == Some(&"environment"))
                || !has_gap_in(&["command", "entrypoint", "env-file", "environment"])
        }
        "mounted-file" if has_gap_in(&["files", "volumes"]) => false,
        // These keys can set the port of a product.
        "unheard-traffic" if has_gap_in(&["command", "entrypoint"]) => false,
        "unpinned-image" => is_about_whole_services || !has_gap_in(&["allow", "build"]),
        "data-without-volume" => is_about_whole_services && has_only_gaps_in_services,
        // A gap can remove a connection, but only these keys can lead it to other nodes.
        "public-node-traffic" => has_only_gaps_in_services && !has_gap_in(&["allow", "placement", "scale"]),
        // The caller has the findings about written rules.
        "world-open" => {
            has_only_gaps_in_services && places.iter().all(|place| place.first() == Some(&"endpoints"))
        }
        id if OF_ONE_VALUE.contains(&id) => true,
        id => {
            gaps.iter().all(|gap| is_separate(gap))
                && (is_about_whole_services || OF_CONNECTIONS.contains(&id))
        }
    }
}

/// Returns the section, the entry and the key of each use of a location. Aliases give it several.
fn uses_of(tree: &Tree, place: Span) -> Vec<Vec<&str>> {
    let mut has_place = Vec::new();
    for node in &tree.nodes {
        let is_in_child = match &node.kind {
            Kind::Scalar { .. } => false,
            Kind::Sequence(items) => items.iter().any(|item| has_place[*item]),
            Kind::Mapping(entries) => entries.iter().any(|(_, value)| has_place[*value]),
        };
        has_place.push(is_in_child || node.span.contains(place));
    }
    let (mut uses, mut open) = (Vec::new(), vec![(Vec::new(), tree.root)]);
    while let Some((keys, node)) = open.pop() {
        let open_before = open.len();
        for (key, value) in tree.entries(node).unwrap_or_default() {
            if keys.len() < 3
                && let Kind::Scalar { text, .. } = &tree.nodes[*key].kind
                && (has_place[*key] || has_place[*value])
            {
                open.push(([&keys[..], &[text.as_str()]].concat(), *value));
            }
        }
        if open.len() == open_before {
            uses.push(keys);
        }
    }
    uses
}

/// Without its only pool, no service would be left. So the machines become shared blocks, and one node takes their place.
///
/// The new keys have the lengths of the old ones, so all locations stay.
fn with_any_node(text: &str) -> String {
    let without_machines = text.replace("\nnodes:", "\nx-old:").replace("\nnetwork:", "\nx-older:");
    without_machines
        + "\nnodes: {any-pool: {os: debian-13, engine: docker-29, hosts: {any-node: 10.255.0.2}}}\n"
}

/// Returns the file without its wrong values, and their locations.
fn remainder(
    text: &str,
    environment: Option<&str>,
    errors: &[Diagnostic],
) -> Option<(Document, Topology, Vec<Span>)> {
    let mut gaps = Vec::new();
    let mut next_gaps = next_gaps_for(errors, &gaps)?;
    for _ in 0..MOST_ROUNDS {
        gaps.extend(next_gaps);
        let Resolved { document, topology, refused, .. } = resolved_without(text, environment, &gaps);
        if let Some(topology) = topology {
            return Some((document?, topology, gaps));
        }
        next_gaps = next_gaps_for(&refused, &gaps)?;
    }
    None
}

/// The reader understands unknown keys and many values with a fix. So those values go only if nothing else is left.
fn next_gaps_for(errors: &[Diagnostic], gaps: &[Span]) -> Option<Vec<Span>> {
    let kinds: [fn(&Diagnostic) -> bool; 3] = [
        |error| error.id != "unknown-key" && error.fix.is_none(),
        |error| error.id != "unknown-key" && error.fix.is_some(),
        // Such a key can hide the error about a missing one.
        is_ignored_key,
    ];
    for is_chosen in kinds {
        let chosen = errors.iter().filter(|error| is_chosen(error));
        let places: Vec<Span> = chosen.filter_map(place).filter(|span| !gaps.contains(span)).collect();
        if !places.is_empty() {
            return Some(places);
        }
    }
    None
}

fn is_ignored_key(error: &Diagnostic) -> bool {
    error.id == "unknown-key" && error.fix.is_none()
}

fn is_separate(keys: &[&str]) -> bool {
    let has =
        |words: &str, wanted: &str| words.split_whitespace().any(|word| word == wanted.replace('_', "-"));
    match keys {
        ["services", _, key, ..] => has(SEPARATE_KEYS, key),
        [section, ..] => section.starts_with("x-") || has(SEPARATE_SECTIONS, section),
        [] => false,
    }
}
