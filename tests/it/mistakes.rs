//! Plants one mistake at a time in a working cluster, and records whether `validate` reports it. tests/data/mistakes has the format.
//!
//! `UPDATE=1 cargo test --test it mistakes::` writes the results.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::fs;

use itertools::Itertools as _;
use rancher_gen::Project;
use rancher_topology::lint::Report;
use rancher_topology::validate::validate_with;
use rancher_topology::{Diagnostic, Severity};

use crate::reference::current;
use crate::support::examples::top;
use crate::support::mistakes::{MistakeList, Planted};

/// How near to the mistake the best error or warning points.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Outcome {
    /// At a changed line. For a removed line, at the service, pool or other entry that had it.
    Line,
    /// At another line of the file.
    Elsewhere,
    Missed,
}

#[test]
fn the_mistakes_that_the_lints_were_written_with_have_the_recorded_results() {
    current("tests/data/mistakes/results.md", &results("tests/data/mistakes"));
}

#[test]
fn the_unseen_mistakes_have_the_recorded_results() {
    current("tests/data/mistakes/unseen/results.md", &results("tests/data/mistakes/unseen"));
}

fn results(folder: &str) -> String {
    let files = fs::read_dir(top().join(folder)).unwrap().map(|entry| entry.unwrap().path());
    let (mut rows, mut counts) = (String::new(), BTreeMap::<Outcome, usize>::new());
    for list in files.filter(|path| path.extension().is_some_and(|own| own == "txt")).sorted() {
        let MistakeList { correct_file, mistakes } = MistakeList::read(&list);
        let project = Project::open(correct_file).unwrap();
        let correct = project.validate(None);
        assert_eq!(
            serious(&correct).map(|finding| &finding.message).collect_vec(),
            [""; 0],
            "{}",
            list.display()
        );
        for mistake in &mistakes {
            let title = &mistake.title;
            let planted = mistake.plant(&correct.text);
            let (outcome, ids) = judge(&planted, &validate_with(&planted.text, project.sources()));
            *counts.entry(outcome).or_default() += 1;
            writeln!(
                rows,
                "| {} | {title} | {outcome:?} | {} |",
                list.file_stem().unwrap().display(),
                ids.iter().join(", ")
            )
            .unwrap();
        }
    }
    let summary = counts.iter().map(|(outcome, count)| format!("{outcome:?}: {count}")).join(". ");
    format!(
        "# Results\n\n{summary}.\n\n| cluster | mistake | reported | findings |\n| --- | --- | --- | --- |\n{rows}"
    )
}

fn judge(planted: &Planted, report: &Report) -> (Outcome, BTreeSet<&'static str>) {
    let places = planted.changes.iter().map(|change| {
        // A removed line at the end of an entry is just behind it.
        let owner =
            report.definitions.iter().rfind(|entry| entry.start < change.start).filter(|_| change.is_empty());
        owner.map_or(change.clone(), |entry| entry.start..entry.end)
    });
    let places = places.collect_vec();
    let is_at_mistake = |finding: &&Diagnostic| {
        finding.labels.iter().any(|label| {
            places.iter().any(|place| label.span.start < place.end && place.start < label.span.end)
        })
    };
    let (near, distant): (Vec<_>, Vec<_>) = serious(report).partition(is_at_mistake);
    let (outcome, findings) = match (near.is_empty(), distant.is_empty()) {
        (false, _) => (Outcome::Line, near),
        (true, false) => (Outcome::Elsewhere, distant),
        (true, true) => (Outcome::Missed, distant),
    };
    (outcome, findings.iter().map(|finding| finding.id).collect())
}

fn serious(report: &Report) -> impl Iterator<Item = &Diagnostic> {
    report.findings.iter().filter(|finding| finding.severity != Severity::Note)
}
