//! The summary that `render --diff` prints before the diff.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use crate::tree::{Difference, DifferenceKind, node_and_file};

/// Returns a line for each file that differs. The same file on several nodes gets one line, as do all files of added or
/// removed nodes.
pub(super) fn summary(differences: &[Difference]) -> String {
    let verb = |kind| match kind {
        DifferenceKind::Missing => "add",
        DifferenceKind::Stale => "remove",
        DifferenceKind::Changed | DifferenceKind::Mode | DifferenceKind::Unfinished => "change",
    };
    let all = || differences.iter().map(|one| (verb(one.kind), pattern(&one.path)));
    let whole_nodes: BTreeSet<&str> = all()
        .filter(|(verb, (path, _))| *verb != "change" && path == "nodes/*/install.sh")
        .filter_map(|(_, (_, node))| node)
        .collect();
    let mut rows: BTreeMap<(&str, String), BTreeSet<&str>> = BTreeMap::new();
    for (verb, (path, node)) in all() {
        let is_whole = node.is_some_and(|node| whole_nodes.contains(node));
        rows.entry((verb, if is_whole { "all files".to_owned() } else { path })).or_default().extend(node);
    }
    let mut text = match differences.len() {
        0 => return String::new(),
        1 => "1 file differs:\n".to_owned(),
        count => format!("{count} files differ:\n"),
    };
    for ((verb, path), nodes) in rows {
        let nodes = Vec::from_iter(nodes);
        let files = match nodes.len() {
            0 => path,
            1 if path.contains('*') => path.replacen('*', nodes[0], 1),
            1..=3 => format!("{path} of {}", nodes.join(", ")),
            count => format!("{path} of {count} nodes"),
        };
        let _ = writeln!(text, "  {verb:6}  {files}");
    }
    text + "\n"
}

/// Returns a path with `*` in place of its node's name, and that name.
fn pattern(path: &str) -> (String, Option<&str>) {
    if let Some((node, file)) = node_and_file(path) {
        (format!("nodes/*/{file}"), Some(node))
    } else if let Some(node) = path.strip_prefix("docs/nodes/").and_then(|rest| rest.strip_suffix(".md")) {
        ("docs/nodes/*.md".to_owned(), Some(node))
    } else {
        (path.to_owned(), None)
    }
}
