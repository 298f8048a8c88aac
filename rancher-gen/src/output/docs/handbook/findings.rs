//! The errors and warnings of `validate`, for the weak points on the main page.

use itertools::Itertools as _;
use rancher_topology::Severity;
use rancher_topology::lint::Report;
use serde::Serialize;

/// More findings than this would hide the rest of the page.
const MOST_LISTED: usize = 30;

#[derive(Default, Serialize)]
pub(super) struct Findings {
    listed: Vec<FindingRow>,
    more: usize,
    most_listed: usize,
    /// The errors and warnings that `allow` accepts.
    accepted: Vec<AcceptedRow>,
}

#[derive(Serialize)]
struct FindingRow {
    is_error: bool,
    id: &'static str,
    message: String,
}

#[derive(Serialize, PartialEq, Eq, PartialOrd, Ord)]
struct AcceptedRow {
    id: &'static str,
    message: String,
    reason: String,
}

/// Returns the errors first, in an order that the layout of the file does not change.
pub(super) fn of(report: Option<&Report>) -> Findings {
    let Some(report) = report else { return Findings::default() };
    let mut findings: Vec<_> =
        report.findings.iter().filter(|finding| finding.severity != Severity::Note).collect();
    findings.sort_by_key(|finding| (finding.severity, finding.id, finding.message.as_str()));
    let rows = findings.iter().take(MOST_LISTED).map(|finding| FindingRow {
        is_error: finding.severity == Severity::Error,
        id: finding.id,
        message: finding.message.replace('`', ""),
    });
    let serious = report.allowed.iter().filter(|allowed| allowed.finding.severity != Severity::Note);
    let accepted = serious.map(|allowed| AcceptedRow {
        id: allowed.finding.id,
        message: allowed.finding.message.replace('`', ""),
        reason: allowed.reason.trim_end_matches('.').to_owned(),
    });
    Findings {
        listed: rows.collect(),
        more: findings.len().saturating_sub(MOST_LISTED),
        most_listed: MOST_LISTED,
        accepted: accepted.sorted().collect(),
    }
}
