//! `rancher-gen explain`.

use rancher_topology::diagnostic::nearest;
use rancher_topology::validate::{lint, lints};

use super::Failure;
use crate::exit::Exit;
use crate::explain;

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
        super::print(&explain::list())?;
        return Ok(Exit::Done);
    };
    let Some(lint) = lint(id) else {
        let failure = Failure::said(Exit::Usage, format!("unknown lint `{id}`"));
        return Err(match nearest(id, lints().map(|lint| lint.id)) {
            Some(near) => failure.and(format!("did you mean `{near}`?")),
            None => failure.and("`rancher-gen explain` lists all lints"),
        });
    };
    super::print(&explain::explained(lint, true))?;
    Ok(Exit::Done)
}
