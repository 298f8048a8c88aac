//! The findings on the page. It gives their lines, and no text of the file.

use rancher_topology::lint::Report;
use rancher_topology::{Diagnostic, Severity};
use serde::Serialize;

use super::Page;
use super::panel::{Block, Cell, Form, MOST_ROWS, Panel, Tone};

use crate::output::map::words::counted;

/// The summary in the page's header.
#[derive(Serialize)]
pub(super) struct Badge {
    text: String,
    tone: Tone,
}

pub(super) fn badge(report: &Report) -> Badge {
    let count = |severity| {
        let count = report.findings.iter().filter(|finding| finding.severity == severity).count();
        (count > 0).then(|| counted(count, severity.as_str()))
    };
    let counts: Vec<String> =
        [Severity::Error, Severity::Warning, Severity::Note].into_iter().filter_map(count).collect();
    match report.worst() {
        Some(worst) => Badge { text: counts.join(", "), tone: tone(worst) },
        None if report.unchecked.is_empty() => Badge { text: "no findings".to_owned(), tone: Tone::Good },
        None => Badge { text: "not fully checked".to_owned(), tone: Tone::Doubt },
    }
}

const fn tone(severity: Severity) -> Tone {
    match severity {
        Severity::Error => Tone::Bad,
        Severity::Warning => Tone::Doubt,
        Severity::Note => Tone::Plain,
    }
}

impl Page<'_> {
    pub(super) fn findings(&self) -> Panel {
        let report = self.report;
        let mut all: Vec<&Diagnostic> = report.findings.iter().collect();
        all.sort_by_key(|finding| finding.severity);
        let more =
            (all.len() > MOST_ROWS).then(|| format!("The command lists {} more.", all.len() - MOST_ROWS));
        let accepted = report.allowed.iter().map(|one| {
            vec![
                self.line(&one.finding).into(),
                one.finding.id.into(),
                Cell::message(&one.finding.message),
                (&one.reason).into(),
            ]
        });
        let unchecked = report.unchecked.iter().map(|one| vec![one.id.into(), Cell::message(&one.because)]);
        let blocks = all.iter().take(MOST_ROWS).map(|finding| self.finding(finding)).chain([
            Block::notes(more),
            Block::table("Accepted with allow", &["Line", "Lint", "Finding", "Reason"], accepted),
            Block::table("Not checked", &["Lint", "Reason"], unchecked),
        ]);
        Panel { subtitle: badge(report).text, ..Panel::new("Findings", blocks) }
    }

    pub(super) fn finding(&self, finding: &Diagnostic) -> Block {
        let heading = format!("{} at line {}: {}", finding.severity.as_str(), self.line(finding), finding.id);
        let lines = [
            Some(finding.message.clone()),
            finding.why.as_ref().map(|why| format!("Why: {why}")),
            finding.help.as_ref().map(|help| format!("Help: {help}")),
        ];
        let rows = lines.into_iter().flatten().map(|text| vec![Cell::message(text)]);
        Block { tone: tone(finding.severity), ..Block::new(Form::Card, heading, rows) }
    }

    pub(super) fn line(&self, finding: &Diagnostic) -> String {
        finding.labels.first().map_or(1, |label| self.analysis.position(label.span).line).to_string()
    }
}
