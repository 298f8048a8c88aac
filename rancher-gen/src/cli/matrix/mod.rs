//! `rancher-gen matrix`.

mod services;
mod topology;

use std::path::PathBuf;

use crate::exit::Exit;
use rancher_topology::scalar::Ports;

use super::Failure;
use super::input::Input;
use super::rules::{self, ChainName, Host};

pub(super) use topology::schema;

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  rancher-gen matrix cluster.yaml
  rancher-gen matrix cluster.yaml --services
  rancher-gen matrix cluster.yaml --all
  rancher-gen matrix cluster.yaml --port 22/tcp --format csv
  rancher-gen matrix --rules rules.txt --chain FORWARD --port 22/tcp
  rancher-gen matrix --rules rules.txt --chain INPUT --port 53/udp \\
    --interfaces ip-addr.txt --format json

For a topology, the table lists the connections that routes and enforced rules
allow between nodes, load balancers, databases and address ranges. `(?)` and
`possibly` mark connections that depend on addresses or routes that are unknown
before deployment. `reach` shows the rule that allows a connection, and the path
behind a published port. `rancher-gen schema matrix` prints the JSON Schema.

With --rules, a class is a set of addresses that the rules treat the same, as
sources and as destinations. `possibly` means that the answer also depends on
the source port, the interface, a rate limit or an unsupported part of a rule.")]
pub(super) struct Args {
    /// The topology file (YAML or JSON), or `-` for standard input. Default: topology.yaml
    #[arg(value_name = "FILE", required_unless_present = "rules", conflicts_with = "rules")]
    path: Option<PathBuf>,
    /// Analyse a host's rule set instead of a topology: the output of `iptables-save` or `ip6tables-save`
    #[arg(long, value_name = "FILE", requires = "chain", requires = "port")]
    rules: Option<PathBuf>,
    /// The chain that the packets traverse
    #[arg(long, value_enum, requires = "rules")]
    chain: Option<ChainName>,
    /// The destination port or range: `22/tcp`, `8000-8100`, `53/udp`. With FILE, also a protocol: `vrrp`
    #[arg(long, value_parser = Ports::or_protocol)]
    port: Option<Ports>,
    /// Show more rows and address ranges than the short table. Only JSON and CSV are complete
    #[arg(long, conflicts_with = "rules")]
    all: bool,
    /// List the connections between services and endpoints, and whether the file declares each one
    #[arg(long, conflicts_with_all = ["rules", "all"])]
    services: bool,
    #[command(flatten)]
    host: Host,
    /// Output format
    #[arg(long, value_enum, default_value_t)]
    format: Format,
}

/// The output format of `matrix`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, clap::ValueEnum)]
pub(super) enum Format {
    #[default]
    Table,
    Csv,
    Json,
}

pub(super) fn run(args: &Args, environment: Option<&str>) -> Result<Exit, Failure> {
    match args {
        Args { rules: Some(_), port: Some(port), .. } if port.whole_protocol().is_some() => {
            Err(Failure::said(Exit::Usage, format!("--rules needs a TCP or UDP port, not `{port}`"))
                .and("check a protocol with `rancher-gen reach --rules FILE --chain CHAIN --packets FILE`"))
        }
        Args { rules: Some(rules), chain: Some(chain), port: Some(port), .. } => {
            rules::matrix::run(rules, &args.host, *chain, *port, args.format)
        }
        Args { path: Some(path), .. } => topology::run(&Input::new(path, environment), args),
        _ => Err(Failure::said(Exit::Usage, "expected FILE, or --rules, --chain and --port")),
    }
}
