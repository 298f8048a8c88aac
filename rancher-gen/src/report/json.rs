//! Findings as one JSON object. The JSON Schema is derived from the same types.

use rancher_topology::fix::Editor;
use rancher_topology::lint::Report;
use rancher_topology::{Applicability, Diagnostic, Severity};
use schemars::{JsonSchema, Schema};
use serde::Serialize;

use super::Source;
use super::place::{Lines, Position};

/// The result of validating a topology.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(title = "Findings")]
struct Findings {
    /// The program: `rancher-gen`.
    tool: &'static str,
    /// The version of the program.
    version: &'static str,
    /// The path of the topology file as given, or `<stdin>`.
    source: String,
    /// The findings that are not accepted, in file order.
    findings: Vec<Finding>,
    /// The findings accepted with `allow`, with their reasons.
    allowed: Vec<Allowed>,
    /// The checks that could not run. A topology without findings has passed only if this list is empty.
    unchecked: Vec<Unchecked>,
}

/// One reported problem.
#[derive(Debug, Serialize, JsonSchema)]
struct Finding {
    /// The lint id. `rancher-gen explain ID` describes the lint.
    id: &'static str,
    /// The severity.
    severity: Level,
    /// The problem, in one line.
    message: String,
    /// The keys that lead to the primary location: `services.web.traffic-to[0]`. A key with a dot or another sign is in
    /// brackets, as in `labels["com.example.team"]`. It is empty for the whole file, and for a text that is not YAML.
    path: String,
    /// The consequence of the problem.
    #[serde(skip_serializing_if = "Option::is_none")]
    why: Option<String>,
    /// Advice on how to fix it.
    #[serde(skip_serializing_if = "Option::is_none")]
    help: Option<String>,
    /// The locations in the file, the primary one first.
    labels: Vec<Label>,
    /// The edits that fix the problem, if known.
    #[serde(skip_serializing_if = "Option::is_none")]
    fix: Option<Fix>,
}

/// The severity of a finding.
#[derive(Debug, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
enum Level {
    /// The topology is invalid, or the cluster would not work, lose data, leak something or get a false answer.
    Error,
    /// The cluster can be unavailable, fail loudly, or have a risk that the file asks for.
    Warning,
    /// Worth knowing.
    Note,
}

/// A location in the file.
#[derive(Debug, Serialize, JsonSchema)]
struct Label {
    /// The role of this location in the finding. May be empty.
    text: String,
    /// The start, inclusive.
    start: Position,
    /// The end, exclusive.
    end: Position,
}

/// A change to the file that fixes a finding.
#[derive(Debug, Serialize, JsonSchema)]
struct Fix {
    /// `--fix` applies only safe fixes.
    applicability: Readiness,
    /// The replacements, in file order. They do not overlap.
    edits: Vec<Edit>,
}

/// The confidence in a fix.
#[derive(Debug, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
enum Readiness {
    /// The fix can be applied automatically.
    Safe,
    /// The fix needs a review.
    Suggested,
}

/// A text replacement.
#[derive(Debug, Serialize, JsonSchema)]
struct Edit {
    /// The start of the replaced text, inclusive.
    start: Position,
    /// The end of the replaced text, exclusive.
    end: Position,
    /// The new text.
    text: String,
}

/// A finding that the topology allows.
#[derive(Debug, Serialize, JsonSchema)]
struct Allowed {
    /// The finding.
    finding: Finding,
    /// The reason given in `allow`.
    reason: String,
}

/// A check that could not run.
#[derive(Debug, Serialize, JsonSchema)]
struct Unchecked {
    /// The lint id.
    id: &'static str,
    /// The reason why it could not run.
    because: String,
}

/// Formats a report as one JSON object.
///
/// # Errors
/// Returns any error of the JSON serialiser.
pub fn json(source: &Source, report: &Report) -> Result<String, serde_json::Error> {
    let maker = Maker { lines: Lines::of(&source.text), editor: Editor::new(&source.text).ok(), report };
    let findings = Findings {
        tool: env!("CARGO_PKG_NAME"),
        version: env!("CARGO_PKG_VERSION"),
        source: source.name.clone(),
        findings: report.findings.iter().map(|finding| maker.finding(finding)).collect(),
        allowed: report
            .allowed
            .iter()
            .map(|allowed| Allowed {
                finding: maker.finding(&allowed.finding),
                reason: allowed.reason.clone(),
            })
            .collect(),
        unchecked: report
            .unchecked
            .iter()
            .map(|one| Unchecked { id: one.id, because: one.because.clone() })
            .collect(),
    };
    Ok(serde_json::to_string_pretty(&findings)? + "\n")
}

/// Returns the JSON Schema (2020-12) for the output of [`json`].
#[must_use]
pub(crate) fn schema() -> Schema {
    schemars::generate::SchemaSettings::draft2020_12()
        .for_serialize()
        .into_generator()
        .into_root_schema_for::<Findings>()
}

struct Maker<'s> {
    lines: Lines<'s>,
    editor: Option<Editor<'s>>,
    report: &'s Report,
}

impl Maker<'_> {
    fn finding(&self, finding: &Diagnostic) -> Finding {
        Finding {
            id: finding.id,
            severity: match finding.severity {
                Severity::Error => Level::Error,
                Severity::Warning => Level::Warning,
                Severity::Note => Level::Note,
            },
            message: finding.message.clone(),
            path: self.report.path_of(finding).to_string(),
            why: finding.why.clone(),
            help: finding.help.clone(),
            labels: finding.labels.iter().map(|label| self.label(label)).collect(),
            fix: finding.fix.as_ref().and_then(|fix| self.fix(fix)),
        }
    }

    fn label(&self, label: &rancher_topology::Label) -> Label {
        let (start, end) = self.lines.range(label.span);
        Label { text: label.text.clone(), start, end }
    }

    fn fix(&self, fix: &rancher_topology::Fix) -> Option<Fix> {
        let edits = self.editor.as_ref()?.replacements(fix)?.into_iter().map(|change| {
            let (start, end) = self.lines.points(change.span);
            Edit { start, end, text: change.text }
        });
        let applicability = match fix.applicability {
            Applicability::Safe => Readiness::Safe,
            Applicability::Suggested => Readiness::Suggested,
        };
        Some(Fix { applicability, edits: edits.collect() })
    }
}
