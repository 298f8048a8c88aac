//! `rancher-gen rules`.

use crate::exit::Exit;
use crate::read::host::COLLECT;

use super::open;
use crate::cli::Failure;

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  sudo iptables-save | rancher-gen rules open -
  rancher-gen rules collect | ssh web-1 sudo sh | rancher-gen rules open -")]
pub(in crate::cli) struct Args {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, clap::Subcommand)]
enum Command {
    /// List the open ports of a host, with their clients, destinations and deciding rules
    Open(open::Args),
    /// Print a read-only shell script that collects the input for `rules open`
    #[command(after_help = "Examples:
  rancher-gen rules collect | sudo sh > host.txt
  rancher-gen rules collect | ssh web-1 sudo sh > web-1.txt")]
    Collect,
}

pub(in crate::cli) fn run(args: &Args) -> Result<Exit, Failure> {
    match &args.command {
        Command::Open(args) => open::run(args),
        Command::Collect => crate::cli::print(COLLECT).map(|()| Exit::Done),
    }
}
