//! The documentation of a lint, as terminal text and as Markdown.

use std::fmt::Write as _;

use rancher_topology::Validator;
use rancher_topology::lint::Lint;
use rancher_topology::validate::complete;

use super::Source;
use super::human::{WIDTH, snippets, wrapped};

/// Returns the URL of a lint's documentation.
pub(crate) fn address(id: &str) -> String {
    format!("{}/blob/main/docs/lints.md#{id}", env!("CARGO_PKG_REPOSITORY"))
}

/// Describes a lint: its severity, summary, reason and source.
pub(crate) fn text(lint: &Lint) -> String {
    let mut out = format!("{} ({})\n\n{}\n", lint.id, lint.severity, wrapped(lint.summary, WIDTH));
    add_paragraph(&mut out, "", &wrapped(lint.reason, WIDTH));
    add_paragraph(&mut out, "Source: ", &wrapped(lint.source, WIDTH - 8));
    add_paragraph(&mut out, "More: ", lint.url.unwrap_or_default());
    if !lint.can_be_allowed() {
        out.push_str("\nThis error prevents rendering, and `allow` cannot suppress it.\n");
    }
    out
}

/// Describes a lint, followed by a bad example, its finding and the corrected example.
pub(crate) fn explained(lint: &Lint, colour: bool) -> String {
    let mut out = text(lint);
    if lint.bad.is_empty() {
        return out;
    }
    let _ = write!(out, "\nAn example:\n\n{}\n", indented(lint.bad));
    out.push_str(&found(lint, colour));
    let good = if lint.good.trim().is_empty() { "    (nothing)\n".to_owned() } else { indented(lint.good) };
    let _ = write!(out, "Instead:\n\n{good}");
    out
}

/// Returns the contents of [`text`] as Markdown.
pub(crate) fn description(lint: &Lint) -> String {
    let mut out = format!("**{}.** {}\n", capital(&lint.severity.to_string()), lint.summary);
    add_paragraph(&mut out, "", lint.reason);
    add_paragraph(&mut out, "Source: ", lint.source);
    add_paragraph(&mut out, "More: ", lint.url.unwrap_or_default());
    if !lint.can_be_allowed() {
        out.push_str("\nThis error prevents rendering, and `allow` cannot suppress it.\n");
    }
    out
}

/// Describes a lint in Markdown: its severity, summary and reason, and its examples.
///
/// ```
/// use rancher_topology::prelude::*;
///
/// const OWNER: Lint = Lint::new("company/owner-label", Severity::Error, "A service has no owner.", |_, _| {})
///     .with_reason("Nobody is called when it fails.");
///
/// let page = rancher_gen::explain::markdown(&OWNER);
/// assert_eq!(page, "**Error.** A service has no owner.\n\nNobody is called when it fails.\n");
/// ```
#[must_use]
pub fn markdown(lint: &Lint) -> String {
    let mut out = description(lint);
    if lint.bad.is_empty() {
        return out;
    }
    let _ = write!(
        out,
        "\n```yaml\n{}```\n\n```text\n{}```\n",
        lint.bad,
        found(lint, false).trim_end().to_owned() + "\n"
    );
    if lint.good.trim().is_empty() {
        out.push_str("\nInstead: leave it out.\n");
    } else {
        let _ = write!(out, "\nInstead:\n\n```yaml\n{}```\n", lint.good);
    }
    out
}

/// Formats the first finding that a lint reports for its bad example.
fn found(lint: &Lint, colour: bool) -> String {
    let source = Source { name: "example.yaml".to_owned(), text: complete(lint.bad) };
    let report = Validator::new().lint(lint).text(&source.text);
    let first = report.findings.iter().position(|finding| finding.id == lint.id);
    first.map_or_else(String::new, |at| snippets(&source, &report.findings[at..=at], colour))
}

/// The lint of another tool can lack any of its texts.
fn add_paragraph(out: &mut String, prefix: &str, text: &str) {
    if !text.is_empty() {
        let _ = writeln!(out, "\n{prefix}{text}");
    }
}

fn capital(word: &str) -> String {
    word[..1].to_ascii_uppercase() + &word[1..]
}

fn indented(text: &str) -> String {
    text.lines().map(|line| if line.is_empty() { "\n".to_owned() } else { format!("    {line}\n") }).collect()
}
