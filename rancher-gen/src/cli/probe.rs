//! `rancher-gen probe`.

use crate::exit::Exit;
use crate::output::probe::script;
use crate::template::Templates;
use clap::builder::StyledStr;
use rancher_topology::probe::{MOST_BLOCKED, MOST_DECLARED};

use super::Failure;
use super::input::Input;

#[derive(Debug, clap::Args)]
#[command(after_help = after_help())]
pub(super) struct Args {
    #[command(flatten)]
    input: Input,
    /// Print a script for this node only
    #[arg(long, value_name = "NAME")]
    node: Option<String>,
}

fn after_help() -> StyledStr {
    format!(
        "Examples:
  rancher-gen probe cluster.yaml > probe.sh # runs on any node

  # Run it on n-1 and print the differences from the topology:
  rancher-gen probe cluster.yaml --node n-1 | ssh root@n-1 bash -s
  ... | ssh root@n-1 bash -s -- --format json

The script needs bash and coreutils. It tries at most {MOST_DECLARED} declared and {MOST_BLOCKED}
blocked connections, 5 per second, with a timeout of 5 seconds each. It runs
only on the topology's nodes, and connects only to their addresses.

With `container-firewall`, it also tries declared and undeclared connections from
inside each service's network. That needs root, but no tools in the images.

If a service's protocol is known, the script expects a reply, because tunnels,
proxies and Docker accept connections even when the service is down. It does not
test UDP, load balancers, or databases outside the nodes.

Exit codes of the script:
  0  no differences
  1  differences found
  2  it cannot run on this host"
    )
    .into()
}

pub(super) fn run(args: &Args) -> Result<Exit, Failure> {
    let topology = args.input.topology()?;
    let nodes = match &args.node {
        Some(name) => vec![crate::find::node(name, &topology)?],
        None => topology.node_ids().collect(),
    };
    super::print(&script(&topology, &Templates::embedded(), &nodes)?)?;
    Ok(Exit::Done)
}
