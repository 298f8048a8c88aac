//! A pattern in `exclude` that restic refuses, or that misses the files that it is meant for.

use crate::diagnostic::{Diagnostic, Edit, Severity, Span};
use crate::lint::{Context, Findings, Found, Lint, inputs};
use crate::topology::{Backup, Service, contains, written_volumes};

macro_rules! with_pattern {
    ($pattern:literal) => {
        concat!(
            "services:
  wiki:
    image: wiki:1.4.2
    placement: node-1
    volumes: media:/app/media
    backup: {schedule: '@daily', copy: running, exclude: ",
            $pattern,
            "}
backups: {to: s3://shop-backups}
"
        )
    };
}

pub(super) const LINT: Lint = Lint {
    id: "backup-exclude",
    severity: Severity::Error,
    summary: "A pattern in `exclude` makes every backup fail, or does not match the intended files.",
    reason: "restic supports `*`, `**`, `?` and character classes such as `[0-9]`, and refuses a malformed pattern. A \
             leading `/` means the top of a data folder, and neither the root of the container nor that of the node. If \
             the data folder really has a subfolder with that path, allow this finding.",
    source: "The patterns that `restic backup --exclude` accepts in version 0.14.",
    bad: with_pattern!("/app/media/thumbs"),
    good: with_pattern!("/thumbs"),
    found: Found::Whole(check),
    inputs: inputs::OF_BACKUPS,
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for backup in cx.topology.all_backups() {
        let Some((_, written)) = cx.document.services.get_index(backup.service.position()) else { continue };
        for pattern in written.wanted_backup().into_iter().flat_map(|backup| &backup.exclude) {
            let (text, span) = (pattern.as_str(), pattern.span);
            if let Some(finding) = wrong_syntax(text, span)
                .or_else(|| wrong_root(&cx.topology[backup.service], backup, text, span))
            {
                findings.push(finding);
            }
        }
    }
}

fn wrong_syntax(pattern: &str, span: Span) -> Option<Diagnostic> {
    let braces = pattern.split_once('{').and_then(|(_, rest)| rest.split_once('}'));
    let (problem, help) = if !pattern.split('/').all(is_well_formed) {
        (
            "is malformed, so restic can refuse each backup",
            "write a class as `[0-9]`, and a `\\` before a literal `[`, `\\`, or `-` in a class",
        )
    } else if braces.is_some_and(|(inside, _)| inside.contains(',')) {
        ("has braces, which restic does not expand", "write one pattern for each alternative")
    } else if pattern.contains("[!") {
        (
            "leaves out the files that it should keep, because `!` does not negate a class",
            "write `[^` for `[!`",
        )
    } else {
        return None;
    };
    Some(LINT.finding(format!("the pattern `{pattern}` {problem}"), span).help(help))
}

/// Returns whether the pattern for one name has the grammar of Go's `filepath.Match`.
fn is_well_formed(name: &str) -> bool {
    let mut rest = name.as_bytes();
    loop {
        rest = match rest {
            [] => return true,
            [b'\\'] => return false,
            [b'[', b'^', class @ ..] | [b'[', class @ ..] => match after_class(class) {
                Some(after) => after,
                None => return false,
            },
            [b'\\', _, after @ ..] | [_, after @ ..] => after,
        };
    }
}

/// Skips at least one character or range, and the closing bracket.
fn after_class(mut rest: &[u8]) -> Option<&[u8]> {
    loop {
        rest = after_character(rest)?;
        if let [b'-', end @ ..] = rest {
            rest = after_character(end)?;
        }
        if let [b']', after @ ..] = rest {
            return Some(after);
        }
    }
}

const fn after_character(class: &[u8]) -> Option<&[u8]> {
    match class {
        [] | [b'-' | b']', ..] => None,
        [b'\\', _, after @ ..] | [_, after @ ..] => Some(after),
    }
}

/// Reports a pattern that starts with the path of a data folder, in the container or on the node.
fn wrong_root(service: &Service, backup: &Backup, pattern: &str, span: Span) -> Option<Diagnostic> {
    let (source, root) = written_volumes(service)
        .flat_map(|(source, target)| [(source, source), (source, target)])
        .filter(|(_, root)| root.starts_with('/') && contains(root, pattern))
        .max_by_key(|(_, root)| root.len())?;
    // The volume can lie inside another one, and patterns start at the outer one.
    let top = &backup.folders[backup.folder_with(source)?];
    let corrected = format!("{}{}", &source[top.len()..], &pattern[root.len()..]);
    if corrected == pattern {
        return None;
    }
    let finding = LINT
        .finding(format!("the pattern `{pattern}` starts with the path of its data folder"), span)
        .why("a leading `/` already means the top of that folder, so the backup still has these files");
    if corrected.chars().all(|sign| matches!(sign, '/' | '*' | '.')) {
        return Some(finding.help(format!(
            "remove the pattern; if the service can lose all these files, write `disposable: {source}`"
        )));
    }
    Some(finding.help(format!("write `{corrected}`")).suggest(vec![Edit::replace(span, corrected)]))
}
