//! Findings as terminal text: the source excerpt, why it matters, and what to write instead.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use annotate_snippets::{AnnotationKind, Group, Level, Renderer, Snippet};
use indexmap::IndexMap;
use rancher_topology::lint::Report;
use rancher_topology::{Applicability, Diagnostic, Severity, validate};
use textwrap::core::Word;
use textwrap::{WordSeparator, WordSplitter};

use super::Source;
use super::excerpt::Excerpt;
use super::place::{Lines, Position};

/// The column at which text wraps.
pub(crate) const WIDTH: usize = 80;

/// Formats diagnostics with their source lines, followed by a count.
///
/// With `colour`, the text contains ANSI escape sequences.
#[must_use]
pub fn human(source: &Source, diagnostics: &[Diagnostic], colour: bool) -> String {
    let mut out = snippets(source, diagnostics, colour);
    let _ = writeln!(out, "{}: {}", source.name, tally(diagnostics));
    out
}

/// Formats a whole report: findings, accepted findings, lints that could not run, and a summary line.
#[must_use]
pub fn human_report(source: &Source, report: &Report, colour: bool) -> String {
    let mut out = snippets(source, &report.findings, colour);
    let lines = Lines::of(&source.text);
    for allowed in &report.allowed {
        let line = allowed.finding.labels.first().map(|label| lines.range(label.span).0);
        let place = line.map_or_else(String::new, |at| format!(":{}:{}", at.line, at.column));
        let _ = writeln!(out, "allowed[{}] {}{place}: {}", allowed.finding.id, source.name, allowed.reason);
    }
    out + &totals(source, report) + &hints(&report.findings)
}

/// Formats errors in full, and one entry for each kind of warning or note. Returns nothing for a clean report.
pub(crate) fn human_summary(source: &Source, report: &Report, colour: bool) -> String {
    if report.findings.is_empty() && report.unchecked.is_empty() {
        return String::new();
    }
    let (errors, others): (Vec<_>, Vec<_>) =
        report.findings.iter().cloned().partition(|finding| finding.severity == Severity::Error);
    let mut out = snippets(source, &errors, colour);
    for (severity, word) in [(Severity::Warning, "warning"), (Severity::Note, "note")] {
        let mut kinds: IndexMap<&str, Vec<&str>> = IndexMap::new();
        for finding in others.iter().filter(|finding| finding.severity == severity) {
            kinds.entry(finding.id).or_default().push(&finding.message);
        }
        for (id, messages) in kinds {
            let more = if messages.len() > 1 {
                format!(" (and {} more)", messages.len() - 1)
            } else {
                String::new()
            };
            let _ = writeln!(out, "{}", hanging(&format!("{word}[{id}]: {}{more}", messages[0])));
        }
    }
    out += &totals(source, report);
    let _ = writeln!(out, "`rancher-gen validate {}` shows each finding and its remedy", source.name);
    out
}

/// Wraps a text, and indents all lines but the first.
fn hanging(text: &str) -> String {
    wrapped(text, WIDTH - 4).replace('\n', "\n    ")
}

/// Lists the lints that could not run, and counts the findings.
fn totals(source: &Source, report: &Report) -> String {
    let mut out = String::new();
    // After an error that hides the topology, the summary says enough.
    let explained = if report.topology.is_some() { &report.unchecked[..] } else { &[] };
    for text in super::unchecked(explained) {
        let _ = writeln!(out, "{}", hanging(&text));
    }
    let _ = write!(out, "{}: {}", source.name, tally(&report.findings));
    if !report.allowed.is_empty() {
        let _ = write!(out, "; {} allowed", report.allowed.len());
    }
    if !report.unchecked.is_empty() {
        let ids: BTreeSet<&str> = report.unchecked.iter().map(|one| one.id).collect();
        let _ = write!(out, "; {} not checked", count(ids.len(), "lint"));
        if explained.is_empty() {
            out += " until the errors are fixed";
        }
    }
    out.push('\n');
    out
}

/// Formats diagnostics without a summary line.
pub(crate) fn snippets(source: &Source, diagnostics: &[Diagnostic], colour: bool) -> String {
    let renderer = if colour { Renderer::styled() } else { Renderer::plain() };
    let lines = Lines::of(&source.text);
    let mut out = String::new();
    for diagnostic in diagnostics {
        let excerpt = Excerpt::of(&source.text, &lines, &diagnostic.labels);
        let text = renderer.render(&[group(source, excerpt.as_ref(), diagnostic)]);
        out.push_str(&with_original_column(source, &lines, excerpt.as_ref(), diagnostic, text));
        out.push_str("\n\n");
    }
    out
}

/// Corrects the column in the `FILE:LINE:COLUMN` header if the excerpt's line was shortened.
fn with_original_column(
    source: &Source,
    lines: &Lines<'_>,
    excerpt: Option<&Excerpt<'_>>,
    diagnostic: &Diagnostic,
    text: String,
) -> String {
    let (Some(excerpt), Some(label)) = (excerpt, diagnostic.labels.first()) else { return text };
    let (Position { line, column, .. }, shown) = (lines.range(label.span).0, excerpt.column());
    if column == shown {
        return text;
    }
    let place = |column| format!("{}:{line}:{column}", source.name);
    // Skip the title in the first line, which may contain the same text.
    let Some((title, rest)) = text.split_once('\n') else { return text };
    format!("{title}\n{}", rest.replacen(&place(shown), &place(column), 1))
}

fn group<'a>(source: &'a Source, excerpt: Option<&'a Excerpt<'a>>, diagnostic: &'a Diagnostic) -> Group<'a> {
    let level = match diagnostic.severity {
        Severity::Error => Level::ERROR,
        Severity::Warning => Level::WARNING,
        Severity::Note => Level::NOTE,
    };
    let mut group = Group::with_title(level.primary_title(&diagnostic.message).id(diagnostic.id));
    if let Some(excerpt) = excerpt {
        let places = diagnostic.labels.iter().zip(&excerpt.places);
        let annotations = places.enumerate().map(|(position, (label, place))| {
            let kind = if position == 0 { AnnotationKind::Primary } else { AnnotationKind::Context };
            kind.span(place.clone()).label(Some(label.text.as_str()).filter(|text| !text.is_empty()))
        });
        group = group.element(
            Snippet::source(&*excerpt.text)
                .line_start(excerpt.line)
                .path(&source.name)
                .fold(true)
                .annotations(annotations),
        );
    }
    // Leave room for the prefix ` = why: `.
    if let Some(why) = &diagnostic.why {
        group = group.element(Level::NOTE.with_name("why").message(wrapped(why, WIDTH - 12)));
    }
    if let Some(help) = &diagnostic.help {
        group = group.element(Level::HELP.message(wrapped(help, WIDTH - 12)));
    }
    group
}

fn tally(diagnostics: &[Diagnostic]) -> String {
    let of = |severity| diagnostics.iter().filter(|one| one.severity == severity).count();
    let (errors, warnings, notes) = (of(Severity::Error), of(Severity::Warning), of(Severity::Note));
    let each = [(errors, "error"), (warnings, "warning"), (notes, "note")];
    let counts: Vec<String> = each
        .into_iter()
        .filter(|(number, _)| *number > 0)
        .map(|(number, what)| count(number, what))
        .collect();
    if counts.is_empty() { "no findings".to_owned() } else { counts.join(", ") }
}

/// Returns hints about `--fix` and `explain`.
fn hints(findings: &[Diagnostic]) -> String {
    let mut out = String::new();
    let safe = |finding: &&Diagnostic| {
        finding.fix.as_ref().is_some_and(|fix| fix.applicability == Applicability::Safe)
    };
    let fixable = findings.iter().filter(safe).count();
    if fixable > 0 {
        let _ = writeln!(out, "`--fix` can fix {fixable} of them; `--fix --diff` shows how");
    }
    let mut helps = findings.iter().filter_map(|finding| finding.help.as_deref());
    if helps.any(|help| help.contains("allow this finding") || help.contains("with `allow`")) {
        out.push_str("`allow: {ID: REASON}` in a service, or at the top level, accepts a finding\n");
    }
    let known: BTreeSet<&str> =
        findings.iter().map(|finding| finding.id).filter(|id| validate::lint(id).is_some()).collect();
    match (known.len(), known.first()) {
        (1, Some(id)) => {
            let _ = writeln!(out, "`rancher-gen explain {id}` shows details");
        }
        (0, _) => {}
        _ => out.push_str("`rancher-gen explain ID` shows details about a finding\n"),
    }
    out
}

fn count(number: usize, what: &str) -> String {
    format!("{number} {what}{}", if number == 1 { "" } else { "s" })
}

/// Wraps text between words at `width` characters. Text in backticks stays on one line, so that it can be pasted.
pub(crate) fn wrapped(text: &str, width: usize) -> String {
    let options = textwrap::Options::new(width)
        .word_separator(WordSeparator::Custom(words_and_code))
        .word_splitter(WordSplitter::NoHyphenation)
        .break_words(false);
    textwrap::fill(text, options)
}

fn words_and_code(line: &str) -> Box<dyn Iterator<Item = Word<'_>> + '_> {
    let (has_pairs, mut is_in_code) = (line.matches('`').count().is_multiple_of(2), false);
    let words = line.split_inclusive(move |sign| {
        is_in_code ^= has_pairs && sign == '`';
        sign == ' ' && !is_in_code
    });
    Box::new(words.map(Word::from))
}

#[cfg(test)]
mod tests {
    use super::human;
    use crate::report::Source;
    use rancher_topology::{Diagnostic, Span};

    #[test]
    fn a_label_in_a_long_line_keeps_its_column_and_context() {
        let fill = "é, ".repeat(40_000);
        let text = format!("a: 1\nb: [{fill}WRONG, {fill}]\n");
        let start = 4 + 5 + fill.len();
        let finding = Diagnostic::error("x", "cluster.yaml:2:152 is wrong", Span { start, end: start + 5 });
        let source = Source { name: "cluster.yaml".to_owned(), text };
        let printed = human(&source, &[finding], false);
        assert!(
            printed.contains("error[x]: cluster.yaml:2:152 is wrong\n --> cluster.yaml:2:120005\n"),
            "{printed}"
        );
        let shown = printed.lines().find(|line| line.starts_with("2 | ")).unwrap_or_default();
        assert!(shown.contains("é, WRONG, é") && shown.chars().count() < 200, "{printed}");
    }
}
