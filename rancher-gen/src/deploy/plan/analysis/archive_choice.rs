//! The archive from which a database returns to a time.

use crate::deploy::plan::PlanInput;
use crate::deploy::refusal::{Obstacle, Refusal};
use crate::deploy::report::Plan;
use crate::deploy::request::PointInTime;
use crate::remote::protocol::database::ArchiveSpan;

/// Returns `None` after a refusal, and in a dry run on a node without pgBackRest. `named` has the values of `--backup`.
pub(in crate::deploy::plan) fn choose<'a>(
    input: PlanInput<'a>,
    service: &str,
    time: PointInTime,
    named: &[String],
    plan: &mut Plan,
) -> Option<&'a ArchiveSpan> {
    let Some(spans) = input.survey.spans.get(service) else {
        plan.notes.push("a node lacks pgBackRest, so a dry run cannot read the archive. A real run reads it before it asks".to_owned());
        return None;
    };
    match find(spans, time, named) {
        Ok(span) => {
            plan.notes.push(format!("the archive of {service} is {}", describe(span)));
            Some(span)
        }
        Err(problem) => {
            let rows: String = spans.iter().flat_map(|span| ["\n  ".to_owned(), describe(span)]).collect();
            let list = if rows.is_empty() { String::new() } else { format!("\nThe storage has:{rows}") };
            plan.refuse(Obstacle::new(
                Refusal::BackupChoice,
                format!("{service} cannot return to {time}: {problem}.{list}"),
            ));
            None
        }
    }
}

fn describe(span: &ArchiveSpan) -> String {
    let end = if span.is_open { "now".to_owned() } else { PointInTime::from_seconds(span.end).to_string() };
    format!("{}, from {} to {end}", span.archive, PointInTime::from_seconds(span.start))
}

/// The error is the reason. The archives of the present data come before all others, and never overlap.
fn find<'s>(
    spans: &'s [ArchiveSpan],
    time: PointInTime,
    named: &[String],
) -> Result<&'s ArchiveSpan, &'static str> {
    const SEVERAL: &str = "several clusters have an archive of that time. Choose one with --backup";
    let mut usable: Vec<&ArchiveSpan> = spans.iter().filter(|span| named.contains(&span.archive)).collect();
    if usable.is_empty() {
        usable = spans.iter().filter(|span| span.is_own).collect();
    }
    // An empty cluster has started after the loss of the servers, and its archive is too young.
    if usable.is_empty() || (named.is_empty() && usable.iter().all(|span| is_before(time, span))) {
        usable = spans.iter().collect();
    }
    let Some(microseconds) = time.microseconds else {
        let newest =
            *usable.iter().max_by_key(|span| span.end).ok_or("it has no base backup in the storage")?;
        let overlaps =
            |span: &&ArchiveSpan| span.archive != newest.archive && span.end > newest.start && !span.is_own;
        return if usable.iter().any(overlaps) { Err(SEVERAL) } else { Ok(newest) };
    };
    let seconds = |seconds: u32| u64::from(seconds) * 1_000_000;
    // The running database has written up to the end of that second by the time of the restore.
    let end_of = |span: &ArchiveSpan| seconds(span.end) + seconds(span.is_open.into());
    let covering: Vec<&ArchiveSpan> = usable
        .iter()
        .copied()
        .filter(|span| (seconds(span.start)..=end_of(span)).contains(&microseconds))
        .collect();
    match covering[..] {
        [span] => Ok(span),
        [_, ..] => Err(SEVERAL),
        [] if usable.is_empty() => Err("it has no base backup in the storage"),
        [] if usable.iter().all(|span| is_before(time, span)) => Err("that is before its first base backup"),
        [] if usable.iter().any(|span| span.is_open && microseconds > end_of(span)) => {
            Err("that is in the future")
        }
        [] if usable.iter().all(|span| microseconds > end_of(span)) => Err("its archive ends earlier"),
        [] => Err("that is inside a gap of its archive"),
    }
}

fn is_before(time: PointInTime, span: &ArchiveSpan) -> bool {
    time.microseconds.is_some_and(|microseconds| microseconds < u64::from(span.start) * 1_000_000)
}

#[test]
fn a_time_has_one_archive_or_a_reason() {
    // Each span has its archive, its start and its end. An archive with a capital is of the present data. It is 99 now.
    for (spans, seconds, named, expected) in [
        ("A 10 20, A 30 40", Some(10), "", "A 10"),
        ("A 10 20, A 30 40", Some(40), "", "A 30"),
        ("A 10 20, A 30 40", None, "", "A 30"),
        ("A 10 20, A 30 40", Some(25), "", "inside a gap"),
        ("A 10 20, A 30 40", Some(9), "", "before its first"),
        ("A 10 20, A 30 40", Some(41), "", "ends earlier"),
        ("A 10 20, A 30 99", Some(101), "", "in the future"),
        ("A 10 20, A 30 40, rehearsal 21 50", Some(25), "", "inside a gap"),
        ("A 10 40, rehearsal 21 50", None, "", "A 10"),
        ("A 10 40, rehearsal 21 50", Some(30), "rehearsal", "rehearsal 21"),
        ("lost 10 20, A 30 40", Some(15), "", "lost 10"),
        ("former 10 20, lost 21 40", None, "", "lost 21"),
        ("lost 10 40, rehearsal 21 30", None, "", "several clusters"),
        ("lost 10 40, rehearsal 21 30", Some(25), "", "several clusters"),
        ("lost 10 40, rehearsal 21 30", None, "lost", "lost 10"),
        ("", None, "", "no base backup"),
    ] {
        let parse = |text: &str| {
            let [archive, start, end] = text.split_whitespace().collect::<Vec<_>>()[..] else { return None };
            let (start, end) = (start.parse().ok()?, end.parse().ok()?);
            Some(ArchiveSpan {
                archive: archive.to_owned(),
                start,
                end,
                is_open: end == 99,
                is_own: archive == "A",
            })
        };
        let all: Vec<ArchiveSpan> = spans.split(',').filter_map(parse).collect();
        let named: Vec<String> = named.split_whitespace().map(str::to_owned).collect();
        let time = seconds.map_or(PointInTime::LATEST, PointInTime::from_seconds);
        let found = find(&all, time, &named)
            .map_or_else(str::to_owned, |span| format!("{} {}", span.archive, span.start));
        assert!(found.contains(expected), "{spans} at {seconds:?}: {found}");
    }
}
