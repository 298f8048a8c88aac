//! `rancher-gen replay`.

use std::path::PathBuf;

use crate::deploy::replay;
use crate::exit::Exit;

use super::deploy::{Kind, refusal};
use super::{Failure, Format, input};

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  rancher-gen deploy cluster.yaml --dry-run --save-survey survey.json
  rancher-gen replay survey.json
  rancher-gen replay survey.json --format json | jq .obstacles

Prints the plan that results from the saved survey, and any obstacles to it. It
contacts no node, and changes nothing.

Exit codes:
  0  the plan has no obstacle
  1  the deployment would be refused
  3  the file is not a valid survey")]
pub(super) struct Args {
    /// A file that --save-survey has written, or `-` for the standard input
    #[arg(value_name = "SURVEY")]
    survey: PathBuf,
    /// Output format
    #[arg(long, value_enum, default_value_t)]
    format: Format,
}

pub(super) fn run(args: &Args) -> Result<Exit, Failure> {
    let plan = replay(&input::source(&args.survey)?.text)?;
    super::print(&match args.format {
        Format::Human => plan.to_string(),
        Format::Json => super::json(&plan),
    })?;
    if plan.obstacles.is_empty() {
        return Ok(Exit::Done);
    }
    if args.format == Format::Human {
        let reasons: Vec<String> = plan.obstacles.iter().map(ToString::to_string).collect();
        super::tell(&refusal(Kind::Deployment, &reasons));
    }
    Ok(Exit::No)
}
