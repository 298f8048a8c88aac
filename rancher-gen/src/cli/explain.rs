//! `rancher-gen explain`.

use std::fmt::Write as _;

use rancher_topology::diagnostic::nearest;
use rancher_topology::validate::{lint, lints, sets};

use super::Failure;
use crate::exit::Exit;
use crate::report::{WIDTH, lint_page, wrapped};

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  rancher-gen explain             list all lints with a summary
  rancher-gen explain host-bits   describe one lint, with an example")]
pub(super) struct Args {
    /// The lint id, which a finding shows in brackets
    #[arg(value_name = "ID")]
    id: Option<String>,
}

pub(super) fn run(args: &Args) -> Result<Exit, Failure> {
    let Some(id) = &args.id else {
        super::print(&list())?;
        return Ok(Exit::Done);
    };
    let Some(lint) = lint(id) else {
        let failure = Failure::said(Exit::Usage, format!("unknown lint `{id}`"));
        return Err(match nearest(id, lints().map(|lint| lint.id)) {
            Some(near) => failure.and(format!("did you mean `{near}`?")),
            None => failure.and("`rancher-gen explain` lists all lints"),
        });
    };
    super::print(&lint_page::explained(lint, true))?;
    Ok(Exit::Done)
}

/// Lists all lints with their severity and summary, grouped by set and family.
fn list() -> String {
    let mut out = String::new();
    let width = lints().map(|lint| lint.id.len()).max().unwrap_or(0);
    for set in sets().filter(|set| set.families.iter().any(|family| !family.lints.is_empty())) {
        let _ = writeln!(out, "{}: {}", set.name, set.about);
        for family in set.families {
            let _ = writeln!(out, "\n  {}", family.name);
            for lint in family.lints {
                let severity = lint.severity;
                let text = wrapped(lint.summary, WIDTH.saturating_sub(width + 15).max(40));
                let text = text.replace('\n', &format!("\n{:1$}", "", width + 15));
                let _ = writeln!(out, "    {:width$}  {severity:7}  {text}", lint.id);
            }
        }
        out.push('\n');
    }
    out.push_str("`rancher-gen explain ID` describes a lint in detail.\n");
    out
}
