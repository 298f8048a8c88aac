//! `rancher-gen restore`.

mod fetch;
mod plain;

use std::path::PathBuf;

use crate::deploy::{DatabaseCopy, Maintenance, PointInTime, Request, Restore, Source};
use crate::exit::Exit;

use super::Failure;
use super::deploy::{self, CommonArgs, maintenance};

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # List the backups, and show the plan:
  rancher-gen restore cluster.yaml db --dry-run

  # Go back to an earlier day:
  rancher-gen restore cluster.yaml db --backup 4f1c9a2e

  # Look at a backup in a copy, while the service runs on:
  rancher-gen restore cluster.yaml db --beside

  # With an archive, go back to any time, or look at it in a copy:
  rancher-gen restore cluster.yaml db --at '2027-01-04 13:59:30 UTC'
  rancher-gen restore cluster.yaml db --at '2027-01-04 13:59:30 UTC' --beside

  # After the loss of a machine, on its empty replacement:
  rancher-gen restore cluster.yaml db web --secrets secrets.env

  # Correct a dump that does not load:
  rancher-gen restore cluster.yaml db --fetch db.sql
  rancher-gen restore cluster.yaml db --from-file db.sql

  # Give staging the data of production:
  rancher-gen restore cluster.yaml db --environment staging \\
      --from-environment production --from-secrets production.env

Restores each backup into a scratch copy, and checks it. Only then does it stop
the clients and jobs, set the current data aside, and put the copy in its place.
It ends like `deploy`: it runs the migrations, and starts the file's services.

Exit codes:
  0  the services run on the restored data, or a dry run found no obstacle
  1  the operation was refused, or a step failed
  3  the file has errors")]
pub(super) struct Args {
    /// Restore this backup instead of the newest one. Can be repeated for several services. With --at, the
    /// value is the name of an archive
    #[arg(long, value_name = "ID", value_delimiter = ',')]
    backup: Vec<String>,
    /// Restore a database with `archive` to this point in time, which must include a time zone. `latest`
    /// means the end of the archive
    #[arg(long, value_name = "TIME", group = "source", value_parser = parse_time)]
    at: Option<PointInTime>,
    /// Only start a copy beside the running service, with the data of the backup or of --at
    #[arg(long, conflicts_with_all = ["secrets", "leave", "fetch", "from_file", "from_environment", "undo"])]
    beside: bool,
    /// Only write the dump of the backup into this new file. An SQL client loads one database from it, into
    /// the database that you name there
    #[arg(long, value_name = "FILE", group = "source", conflicts_with = "dry_run")]
    fetch: Option<PathBuf>,
    /// With --fetch, choose that one database [default: the first with a table]
    #[arg(long, value_name = "NAME", requires = "fetch")]
    database: Option<String>,
    /// Restore this file: a dump written by --fetch, or by the database's native tool. It can be compressed
    /// with gzip
    #[arg(long, value_name = "FILE", group = "source", conflicts_with = "backup")]
    from_file: Option<PathBuf>,
    /// Restore the backups of this other environment. Nothing is written to its storage
    #[arg(long, value_name = "NAME", group = "source")]
    from_environment: Option<String>,
    /// Read the password and the login of that storage from this file. No node keeps them
    #[arg(long, value_name = "FILE", requires = "from_environment")]
    from_secrets: Vec<PathBuf>,
    /// Bring back the data that the last restore or upgrade has set aside
    #[arg(long, group = "source", conflicts_with = "backup")]
    undo: bool,
    /// Read secrets from this file, as `deploy` does. An empty machine needs them
    #[arg(long, value_name = "FILE")]
    secrets: Vec<PathBuf>,
    /// Start another service even if its data is gone
    #[arg(long, value_name = "SERVICE", value_delimiter = ',', help_heading = super::help::OVERRIDES, hide_short_help = true)]
    leave: Vec<String>,
    #[command(flatten)]
    common: CommonArgs,
    /// The services to restore, which need `backup`
    #[arg(required = true, value_name = "SERVICE", value_delimiter = ',', help_heading = None)]
    services: Vec<String>,
}

pub(super) fn run(args: Args) -> Result<Exit, Failure> {
    if let Some(path) = &args.fetch {
        return fetch::run(&args, path);
    }
    if args.beside {
        return start_copy(&args);
    }
    let source = match (args.from_file, args.from_environment, args.at) {
        (Some(path), ..) => Source::File(path),
        (_, Some(name), _) => Source::Environment(name),
        (.., Some(time)) => Source::Time(time),
        _ if args.undo => Source::SetAside,
        _ => Source::Backups,
    };
    let request = Request::Restore(Restore { services: args.services, backups: args.backup, source });
    let mut deploy_args = deploy::Args::plain(args.common, args.secrets);
    deploy_args.leave = args.leave;
    deploy::run_with(&deploy_args, &request, &args.from_secrets)
}

fn parse_time(text: &str) -> Result<PointInTime, String> {
    text.parse().map_err(|error: Failure| error.message())
}

fn start_copy(args: &Args) -> Result<Exit, Failure> {
    let ([database], [] | [_]) = (&args.services[..], &args.backup[..]) else {
        return Err(Failure::said(Exit::Usage, "--beside takes one service, and one backup or archive"));
    };
    let mut copy = DatabaseCopy::new(database, args.at);
    copy.backup = args.backup.first().cloned();
    maintenance::perform(&args.common, &Maintenance::StartCopy(copy), "the copy", "again")
}
