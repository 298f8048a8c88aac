//! The text in the box of a row: its name, its domains, its description, its backups and its findings.

use rancher_topology::Severity;

use super::layout::{bold, plain, widest};
use super::rows::Row;
use super::words::counted;

pub(super) const NAME_HEIGHT: usize = 15;
pub(super) const LINE_HEIGHT: usize = 14;

/// The room for a mark in front of a line.
const MARK_WIDTH: usize = 16;

/// A longer name gets two lines, so that the names and the arrows fit on a phone.
const LONGEST_NAME: usize = 24;

/// Further domains are counted. The details of the row list them.
const MOST_DOMAINS: usize = 3;

/// The text that replaces the schedule while `serve --live` reports a job as not healthy.
pub(super) const BACKUP_PROBLEM: &str = "backup not healthy";

pub(super) struct Label {
    /// One or two lines.
    pub(super) name: Vec<String>,
    pub(super) lines: Vec<(LineKind, String)>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum LineKind {
    Domain,
    Detail,
    Backup,
    Findings(Severity),
}

impl Label {
    pub(super) fn of(row: &Row) -> Self {
        let mut lines = Vec::new();
        let shown = if row.domains.len() > MOST_DOMAINS { MOST_DOMAINS - 1 } else { row.domains.len() };
        lines.extend(row.domains.iter().take(shown).map(|domain| (LineKind::Domain, domain.clone())));
        if shown < row.domains.len() {
            let more = counted(row.domains.len() - shown, "more domain");
            lines.push((LineKind::Domain, format!("and {more}")));
        }
        lines.push((LineKind::Detail, row.detail.clone()));
        if let Some(schedule) = &row.backup_schedule {
            lines.push((LineKind::Backup, format!("backup {schedule}")));
        }
        if let Some((severity, count)) = row.worst {
            lines.push((LineKind::Findings(severity), counted(count, severity.as_str())));
        }
        Self { name: wrapped(&row.name), lines }
    }

    pub(super) fn width(&self) -> usize {
        let lines = self.lines.iter().map(|(kind, text)| match kind {
            LineKind::Domain => bold(text, 11),
            LineKind::Detail => plain(text, 11),
            LineKind::Backup => MARK_WIDTH + plain(text, 11).max(plain(BACKUP_PROBLEM, 11)),
            LineKind::Findings(_) => MARK_WIDTH + plain(text, 11),
        });
        widest(self.name.iter().map(|line| bold(line, 13)).chain(lines))
    }

    pub(super) fn height(&self) -> usize {
        self.name.len() * NAME_HEIGHT + self.lines.len() * LINE_HEIGHT
    }
}

/// Breaks a long name after the `-` or `_` that is nearest to its middle.
fn wrapped(name: &str) -> Vec<String> {
    let breaks = name.match_indices(['-', '_']).map(|(position, _)| position + 1);
    match breaks.min_by_key(|position| position.abs_diff(name.len() / 2)) {
        Some(position) if name.len() > LONGEST_NAME && position < name.len() => {
            vec![name[..position].to_owned(), name[position..].to_owned()]
        }
        _ => vec![name.to_owned()],
    }
}
