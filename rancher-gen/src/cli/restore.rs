//! `rancher-gen restore`.

use std::path::PathBuf;

use rancher_gen::exit::Exit;

use super::Failure;
use super::deploy::{CommonArgs, operate};

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # List the backups, and show the plan:
  rancher-gen restore cluster.yaml db --dry-run

  # Go back to an earlier day:
  rancher-gen restore cluster.yaml db --backup 4f1c9a2e

  # After the loss of a machine, on its empty replacement:
  rancher-gen restore cluster.yaml db uploads --secrets secrets.env

Restores each backup into a scratch copy, and checks it. Only then it stops the
clients and jobs, sets the present data aside, and puts the copy in its place.
It ends like `deploy`: it runs the migrations, and starts the file's services.

Exit codes:
  0  the services run on the restored data, or a dry run found no obstacle
  1  it was refused, or a step failed
  3  the file has errors")]
pub(super) struct Args {
    #[command(flatten)]
    common: CommonArgs,
    /// The services to restore, which need `backup`
    #[arg(required = true, value_name = "SERVICE", value_delimiter = ',')]
    services: Vec<String>,
    /// Restore this backup instead of the newest one. Can be repeated for several services
    #[arg(long, value_name = "ID", value_delimiter = ',')]
    backup: Vec<String>,
    /// Read secrets from this file, as `deploy` does. An empty machine needs them
    #[arg(long, value_name = "FILE")]
    secrets: Vec<PathBuf>,
    /// Start another service although its data is gone
    #[arg(long, value_name = "SERVICE", value_delimiter = ',')]
    leave: Vec<String>,
}

pub(super) fn run(Args { common, services, backup, secrets, leave }: Args) -> Result<Exit, Failure> {
    operate(common, secrets, |options| {
        (options.restore, options.backups, options.leave) = (services, backup, leave);
    })
}
