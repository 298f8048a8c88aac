//! `rancher-gen validate`.

use clap::ValueEnum;
use rancher_topology::Severity;
use rancher_topology::diagnostic::Applicability;
use rancher_topology::lint::Report;
use rancher_topology::validate::{mend_with, validate_with};

use super::input::{Input, Text};
use super::project::SourceArgs;
use super::{Failure, fix};
use crate::exit::Exit;
use crate::project::SourceFiles;
use crate::report::{self, Source};

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  rancher-gen validate cluster.yaml                         exit 1 on errors
  rancher-gen validate cluster.yaml --deny warnings         in CI: exit 1 on warnings too
  rancher-gen validate cluster.yaml --format sarif > findings.sarif
  rancher-gen validate cluster.yaml --fix --diff            preview the changes of --fix
  rancher-gen validate - --fix < cluster.yaml > fixed.yaml

Without --environment, it checks all environments of the file.

Exit codes (the first that applies):
  3  the topology cannot be read or resolved
  1  there are errors, or findings that --deny rejects
  5  some checks could not run
  0  otherwise")]
pub(super) struct Args {
    #[command(flatten)]
    input: Input,
    /// Output format
    #[arg(long, value_enum, default_value_t)]
    format: Format,
    /// Exit 1 when there are findings of this severity or a worse one
    #[arg(long, value_name = "SEVERITY")]
    deny: Option<Deny>,
    /// Apply the safe fixes, then report the remaining findings
    #[arg(long)]
    fix: bool,
    /// Print the changes of --fix as a unified diff instead of writing them, and exit 1 if there are any. If the fixed
    /// topology still cannot be read or resolved, report the errors and exit 3
    #[arg(long, requires = "fix")]
    diff: bool,
    #[command(flatten)]
    sources: SourceArgs,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, ValueEnum)]
enum Format {
    /// Text with excerpts from the file
    #[default]
    Human,
    /// One object; `rancher-gen schema findings` prints its schema
    Json,
    /// SARIF 2.1.0, for code scanning
    Sarif,
    /// Annotations of GitHub Actions
    Github,
}

/// The lowest severity that fails the run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum Deny {
    #[value(alias = "errors")]
    Error,
    #[value(alias = "warnings")]
    Warning,
    #[value(alias = "notes")]
    Note,
}

impl Deny {
    /// Returns whether the report has a finding of this severity or worse.
    pub(super) fn refuses(self, report: &Report) -> bool {
        let least = match self {
            Self::Error => Severity::Error,
            Self::Warning => Severity::Warning,
            Self::Note => Severity::Note,
        };
        report.worst().is_some_and(|worst| worst <= least)
    }
}

pub(super) fn run(args: &Args) -> Result<Exit, Failure> {
    let text = args.input.text()?;
    if args.fix {
        if args.input.environment().is_some() {
            return Err(Failure::said(Exit::Usage, "--fix changes lines that all environments share")
                .and("leave out --environment, so that each fix is checked against all of them"));
        }
        if let Some(broken) = text.broken {
            return Err(Failure::Topology(text.source, vec![broken]));
        }
        return fixed(args, &text);
    }
    let Text { source, broken } = text;
    let project = args.sources.project(&args.input);
    let mut report = match (args.input.environment(), broken) {
        (None, None) => validate_with(&source.text, &project),
        (_, broken) => args.input.look(&source, broken, Some(&project)),
    };
    if matches!(args.format, Format::Human) {
        withdraw_skipped_fixes(&mut report, &source.text, &project);
    }
    super::print(&format_report(args.format, &source, &report)?)?;
    Ok(exit(args, &report))
}

/// Tries `--fix` before the report offers it, because a fix can fail beside an alias, or cause another error.
fn withdraw_skipped_fixes(report: &mut Report, text: &str, project: &SourceFiles) {
    // Each attempt validates the whole file.
    const MOST_BYTES: usize = 20_000;
    let mut fixes = report.findings.iter().flat_map(|finding| &finding.fix);
    if text.len() > MOST_BYTES || fixes.all(|fix| fix.applicability != Applicability::Safe) {
        return;
    }
    let mended = mend_with(text, project);
    for skipped in
        mended.harmful.iter().chain(&mended.unfit).map(|position| &mended.report.findings[*position])
    {
        let same = report.findings.iter_mut().filter(|finding| finding.message == skipped.message);
        if let Some(fix) =
            same.flat_map(|finding| &mut finding.fix).find(|fix| fix.applicability == Applicability::Safe)
        {
            fix.applicability = Applicability::Suggested;
        }
    }
}

fn fixed(args: &Args, text: &Text) -> Result<Exit, Failure> {
    let fixed = mend_with(&text.source.text, &args.sources.project(&args.input));
    if args.diff {
        super::print(&super::coloured(&fix::diff(&text.source, &fixed.text)))?;
        super::tell(&fix::told(&fixed, &text.source.name, "would be fixed"));
        if fixed.report.topology.is_none() {
            let after = Source { name: text.source.name.clone(), text: fixed.text };
            return Err(Failure::Topology(after, fixed.report.findings));
        }
        return Ok(if fixed.text == text.source.text { Exit::Done } else { Exit::No });
    }
    let after = Source { name: text.source.name.clone(), text: fixed.text.clone() };
    let findings = format_report(args.format, &after, &fixed.report)?;
    if let Some(path) = args.input.file() {
        if fixed.text != text.source.text {
            fix::write(path, text, &fixed.text)?;
        }
        super::print(&findings)?;
    } else {
        super::print(&fixed.text)?;
        super::tell(&findings);
    }
    super::tell(&fix::told(&fixed, &text.source.name, "fixed"));
    Ok(exit(args, &fixed.report))
}

fn format_report(format: Format, source: &Source, report: &Report) -> Result<String, Failure> {
    let broken = |error: serde_json::Error| Failure::said(Exit::Io, format!("{}: {error}", source.name));
    match format {
        Format::Human => Ok(report::human_report(source, report, true)),
        Format::Json => report::json(source, report).map_err(broken),
        Format::Sarif => report::sarif(source, report).map_err(broken),
        Format::Github => Ok(report::github(source, report)),
    }
}

fn exit(args: &Args, report: &Report) -> Exit {
    if report.topology.is_none() {
        Exit::Topology
    } else if args.deny.unwrap_or(Deny::Error).refuses(report) {
        Exit::No
    } else if report.unchecked.is_empty() {
        Exit::Done
    } else {
        Exit::Uncertain
    }
}
