//! `rancher-gen kubernetes`.

use std::io::Write as _;
use std::path::PathBuf;

use crate::deploy::{Operation, Request};
use crate::exit::Exit;
use crate::find::{kubernetes, with_etcd};

use super::Failure;
use super::connection::ConnectionArgs;
use super::deploy::{self, CommonArgs};
use super::input::Input;

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  rancher-gen kubernetes kubeconfig cluster.yaml --out rancher.kubeconfig
  rancher-gen kubernetes snapshot cluster.yaml
  rancher-gen kubernetes restore cluster.yaml rancher-gen-server-1-1798282800

`rancher-gen deploy` installs and upgrades the cluster, adds, replaces and
removes nodes, and rotates the tokens. `restore`, `rotate-certificates` and
`remove` are deployments with further steps: they print their plan, and ask
before they start.

Exit codes:
  0  the operation succeeded, or a dry run found no obstacle
  1  the operation was refused, or a step failed")]
pub(super) struct Args {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, clap::Subcommand)]
enum Command {
    /// Write the administrator's kubeconfig, with the fixed address
    Kubeconfig {
        #[command(flatten)]
        input: Input,
        /// The new file, which only you can read
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
        #[command(flatten)]
        connection: ConnectionArgs,
    },
    /// Take a snapshot of etcd now, and print its name
    Snapshot {
        #[command(flatten)]
        input: Input,
        #[command(flatten)]
        connection: ConnectionArgs,
    },
    /// Stop all servers, and bring the cluster back to the state of a snapshot
    Restore {
        /// Read secrets from this file, as `deploy` does: for new machines, or for the token of an earlier snapshot
        #[arg(long, value_name = "FILE")]
        secrets: Vec<PathBuf>,
        #[command(flatten)]
        common: CommonArgs,
        /// The name of a snapshot on a server or in the bucket. If the name is unknown, the command lists the
        /// snapshots on the servers
        #[arg(help_heading = None)]
        snapshot: String,
    },
    /// Restart one node after another with new certificates
    RotateCertificates {
        #[command(flatten)]
        common: CommonArgs,
    },
    /// Drain a node and take it out of the cluster, before Terraform or you delete its machine
    Remove {
        #[command(flatten)]
        common: CommonArgs,
        /// A node of the file
        #[arg(help_heading = None)]
        node: String,
    },
}

fn operate(common: deploy::CommonArgs, secrets: Vec<PathBuf>, operation: Operation) -> Result<Exit, Failure> {
    deploy::run_with(&deploy::Args::plain(common, secrets), &Request::Kubernetes { operation }, &[])
}

pub(super) fn run(Args { command }: Args) -> Result<Exit, Failure> {
    match command {
        Command::Kubeconfig { input, out, connection } => kubeconfig(&input, &out, &connection),
        Command::Snapshot { input, connection } => {
            let topology = input.topology()?;
            with_etcd(&topology)?;
            super::print(&connection.cluster(&input, &topology)?.take_snapshot()?)?;
            Ok(Exit::Done)
        }
        Command::Restore { common, snapshot, secrets } => {
            operate(common, secrets, Operation::Restore(snapshot))
        }
        Command::RotateCertificates { common } => operate(common, Vec::new(), Operation::RotateCertificates),
        Command::Remove { common, node } => operate(common, Vec::new(), Operation::Remove(node)),
    }
}

fn kubeconfig(input: &Input, out: &std::path::Path, connection: &ConnectionArgs) -> Result<Exit, Failure> {
    let topology = &input.topology()?;
    let (url, name) = (kubernetes(topology)?.api_url(), out.display().to_string());
    // The file can have the keys of other clusters.
    if out.symlink_metadata().is_ok() {
        return Err(Failure::said(Exit::No, format!("{name} exists, and stays as it is"))
            .and("remove it, or choose another name"));
    }
    let text = connection.cluster(input, topology)?.kubeconfig()?;
    let mut options = std::fs::OpenOptions::new();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    let mut file =
        options.write(true).create_new(true).open(out).map_err(|error| Failure::io(&name, &error))?;
    if let Err(error) = writeln!(file, "{text}") {
        let _ = std::fs::remove_file(out);
        return Err(Failure::io(&name, &error));
    }
    super::print(&format!("{name} has the administrator's key for {url}\n"))?;
    Ok(Exit::Done)
}
