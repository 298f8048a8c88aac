//! `rancher-gen rollback`.

use crate::exit::Exit;

use super::Failure;
use super::deploy::{CommonArgs, Kind, Run};

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  rancher-gen rollback cluster.yaml
  rancher-gen rollback cluster.yaml --to 12 --dry-run

After a failed deployment, this installs the version before that deployment.
Otherwise it installs the version before the running one. --to can select one of
five earlier versions, which the nodes have recorded. The topology file is used
only to find the nodes, and is not changed.

A rollback runs no jobs, and keeps the data and the current secrets. Only the
passwords that a failed deployment has changed in a database or in the backups
go back, both there and on the nodes. It refuses a version that would move data
or start an older database, or whose builds are no longer available.

Exit codes:
  0  the earlier version runs and is healthy, or a dry run found no obstacle
  1  the operation was refused, or a step failed")]
pub(super) struct Args {
    /// Install the version of this deployment, as `history` numbers it
    #[arg(long, value_name = "NUMBER")]
    to: Option<u64>,
    /// Install this many nodes at the same time. Default: as in `deploy`, but start-first sites switch to the
    /// earlier version on all nodes at once
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(1..=64))]
    at_once: Option<u8>,
    #[command(flatten)]
    common: CommonArgs,
}

pub(super) fn run(Args { to, at_once, common }: &Args) -> Result<Exit, Failure> {
    let topology = common.input.topology()?;
    let mut run = Run::new(common, &topology)?;
    run.kind = Kind::Rollback;
    let mut earlier =
        run.cluster.earlier(*to, Some(&common.sources.project(&common.input)), &common.templates()?)?;
    if common.input.text()?.source.text != earlier.text() {
        earlier.note("the file still describes the newer version, and the next `deploy` installs that again");
    }
    if !common.options().dry_run
        && let Some(trial) = common.connection.trial(&common.input, &topology)?
    {
        // The earlier version can have nodes that the trial has removed since.
        trial.prepare(earlier.topology())?;
    }
    let mut options = common.options();
    options.at_once = at_once.unwrap_or_default().into();
    run.finish(&run.cluster.roll_back(&earlier, &options, |plan| run.confirm(plan, false))?)
}
