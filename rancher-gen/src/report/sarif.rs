//! Findings as SARIF 2.1.0, which code scanning services and editors read.
//!
//! Source: OASIS, "Static Analysis Results Interchange Format (SARIF) Version 2.1.0". Numbers refer to its sections.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::fix::Editor;
use rancher_topology::lint::{Lint, Report};
use rancher_topology::validate::{self, lints};
use rancher_topology::{Diagnostic, Span};
use serde::Serialize;
use serde_json::{Value, json};

use super::Source;
use super::lint_page;
use super::place::{Lines, Position};
use crate::quote;

const SCHEMA: &str =
    "https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/schemas/sarif-schema-2.1.0.json";

/// A `result` object (3.27).
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Found {
    rule_id: &'static str,
    rule_index: usize,
    level: &'static str,
    message: Message,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    locations: Vec<Location>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    related_locations: Vec<Location>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    fixes: Vec<Fix>,
    suppressions: Vec<Suppression>,
}

#[derive(Serialize)]
struct Message {
    text: String,
}

/// A location with an optional message (3.28).
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Location {
    #[serde(skip_serializing_if = "Option::is_none")]
    id: Option<usize>,
    physical_location: Physical,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    logical_locations: Vec<Logical>,
    #[serde(skip_serializing_if = "Option::is_none")]
    message: Option<Message>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Physical {
    artifact_location: Artifact,
    region: Region,
}

/// The path of keys (3.33).
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Logical {
    fully_qualified_name: String,
}

#[derive(Serialize, Clone)]
struct Artifact {
    uri: String,
}

/// Lines and columns start at 1, and the end column is exclusive (3.30).
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Region {
    start_line: usize,
    start_column: usize,
    end_line: usize,
    end_column: usize,
}

/// A proposed fix (3.55).
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Fix {
    description: Message,
    artifact_changes: [Change; 1],
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Change {
    artifact_location: Artifact,
    replacements: Vec<Replacement>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Replacement {
    deleted_region: Region,
    inserted_content: Message,
}

/// Marks a finding as accepted, with the reason (3.35).
#[derive(Serialize)]
struct Suppression {
    kind: &'static str,
    justification: String,
}

/// Formats a report as a SARIF log.
///
/// # Errors
/// Returns any error of the JSON serialiser.
pub fn sarif(source: &Source, report: &Report) -> Result<String, serde_json::Error> {
    let rules = Rules::of(report);
    let maker = Maker {
        lines: Lines::of(&source.text),
        editor: Editor::new(&source.text).ok(),
        artifact: Artifact { uri: quote::uri(&source.name) },
        rules: &rules,
        report,
    };
    let found = report.findings.iter().map(|finding| maker.found(finding, None));
    let allowed = report.allowed.iter().map(|allowed| maker.found(&allowed.finding, Some(&allowed.reason)));
    let results: Vec<Found> = found.chain(allowed).collect();
    let unchecked: Vec<Value> = report
        .unchecked
        .iter()
        .map(|one| {
            json!({
                "level": "warning",
                "message": {"text": format!("not checked: {}", one.because)},
                "associatedRule": {"id": one.id, "index": rules.index(one.id)},
            })
        })
        .collect();
    let log = json!({
        "$schema": SCHEMA,
        "version": "2.1.0",
        "runs": [{
            "tool": {"driver": {
                "name": env!("CARGO_PKG_NAME"),
                "semanticVersion": env!("CARGO_PKG_VERSION"),
                "informationUri": env!("CARGO_PKG_REPOSITORY"),
                "rules": rules.all,
            }},
            "columnKind": "utf16CodeUnits",
            "invocations": [{
                "executionSuccessful": report.topology.is_some(),
                "toolExecutionNotifications": unchecked,
            }],
            "results": results,
        }],
    });
    Ok(serde_json::to_string_pretty(&log)? + "\n")
}

/// The SARIF rules: all lints, followed by any other diagnostic ids in the report.
struct Rules {
    all: Vec<Value>,
    positions: BTreeMap<&'static str, usize>,
}

impl Rules {
    fn of(report: &Report) -> Self {
        let mut rules = Self { all: Vec::new(), positions: BTreeMap::new() };
        let allowed = report.allowed.iter().map(|allowed| &allowed.finding);
        let reported: BTreeSet<&str> = report.findings.iter().chain(allowed).map(|one| one.id).collect();
        for lint in lints() {
            rules.add(lint.id, || rule(lint, reported.contains(lint.id)));
        }
        for lint in &report.added_lints {
            rules.add(lint.id, || rule(lint, reported.contains(lint.id)));
        }
        for finding in &report.findings {
            rules.add(finding.id, || json!({"id": finding.id}));
        }
        rules
    }

    fn add(&mut self, id: &'static str, rule: impl FnOnce() -> Value) {
        if let std::collections::btree_map::Entry::Vacant(free) = self.positions.entry(id) {
            free.insert(self.all.len());
            self.all.push(rule());
        }
    }

    fn index(&self, id: &str) -> usize {
        self.positions.get(id).copied().unwrap_or_default()
    }
}

/// Only a rule with results gets its examples, because each of them has to be validated.
fn rule(lint: &Lint, has_results: bool) -> Value {
    let markdown = if has_results { lint_page::markdown(lint) } else { lint_page::description(lint) };
    let mut rule = json!({
        "id": lint.id,
        "shortDescription": {"text": lint.summary},
        "fullDescription": {"text": if lint.reason.is_empty() { lint.summary } else { lint.reason }},
        "help": {"text": lint_page::text(lint), "markdown": markdown},
    });
    if validate::lint(lint.id).is_some() {
        rule["helpUri"] = lint_page::address(lint.id).into();
    } else if let Some(url) = lint.url {
        rule["helpUri"] = url.into();
    }
    rule["defaultConfiguration"] = json!({"level": lint.severity.as_str()});
    rule
}

struct Maker<'s> {
    lines: Lines<'s>,
    editor: Option<Editor<'s>>,
    artifact: Artifact,
    rules: &'s Rules,
    report: &'s Report,
}

impl Maker<'_> {
    fn found(&self, finding: &Diagnostic, reason: Option<&String>) -> Found {
        let mut labels = finding.labels.iter();
        let mut first = labels.next().map(|label| self.location(label, None));
        let path = self.report.path_of(finding);
        if let Some(first) = first.as_mut().filter(|_| !path.steps().is_empty()) {
            first.logical_locations.push(Logical { fully_qualified_name: path.to_string() });
        }
        let more = labels.enumerate().map(|(at, label)| self.location(label, Some(at)));
        Found {
            rule_id: finding.id,
            rule_index: self.rules.index(finding.id),
            level: finding.severity.as_str(),
            message: Message { text: super::in_full(finding) },
            locations: first.into_iter().collect(),
            related_locations: more.collect(),
            fixes: self.fix(finding).into_iter().collect(),
            suppressions: reason
                .map(|reason| Suppression { kind: "inSource", justification: reason.clone() })
                .into_iter()
                .collect(),
        }
    }

    fn location(&self, label: &rancher_topology::Label, id: Option<usize>) -> Location {
        let message = (!label.text.is_empty()).then(|| Message { text: label.text.clone() });
        let region = self.region(self.lines.range(label.span));
        Location {
            id,
            physical_location: Physical { artifact_location: self.artifact.clone(), region },
            logical_locations: Vec::new(),
            message,
        }
    }

    fn region(&self, (start, end): (Position, Position)) -> Region {
        Region {
            start_line: start.line,
            start_column: self.lines.utf16_column(start),
            end_line: end.line,
            end_column: self.lines.utf16_column(end),
        }
    }

    fn fix(&self, finding: &Diagnostic) -> Option<Fix> {
        let changes = self.editor.as_ref()?.replacements(finding.fix.as_ref()?)?;
        let region = |span: Span| self.region(self.lines.points(span));
        let replacements = changes
            .into_iter()
            .map(|change| Replacement {
                deleted_region: region(change.span),
                inserted_content: Message { text: change.text },
            })
            .collect();
        let text = finding.help.clone().unwrap_or_else(|| finding.message.clone());
        Some(Fix {
            description: Message { text },
            artifact_changes: [Change { artifact_location: self.artifact.clone(), replacements }],
        })
    }
}
