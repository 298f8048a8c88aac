//! `rancher-gen completions`.

use crate::exit::Exit;
use clap::CommandFactory as _;
use clap_complete::Shell;

use super::{Cli, Failure};

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  source <(rancher-gen completions bash)    in ~/.bashrc
  source <(rancher-gen completions zsh)     in ~/.zshrc, after compinit
  rancher-gen completions fish | source     in ~/.config/fish/config.fish")]
pub(super) struct Args {
    /// The shell to print the script for
    shell: Shell,
}

pub(super) fn run(args: &Args) -> Result<Exit, Failure> {
    let mut script = Vec::new();
    clap_complete::generate(args.shell, &mut Cli::command(), "rancher-gen", &mut script);
    // clap_complete 4.6 spells a name with a hyphen in two ways for bash, and then completes no option of a subcommand.
    super::print(&String::from_utf8_lossy(&script).replace("rancher__subcmd__gen", "rancher__gen"))?;
    Ok(Exit::Done)
}
