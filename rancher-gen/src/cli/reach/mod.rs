//! `rancher-gen reach`.

mod human;

use std::path::PathBuf;

use crate::answers::Analysis;
use crate::answers::reach::{self, Reached, Said};
use crate::exit::Exit;
use rancher_topology::flow::FlowGraph;
use rancher_topology::policy::SecurityPolicy;

use super::input::{Input, Text};
use super::rules::{self, ChainName, Host};
use super::{Failure, Format};

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  rancher-gen reach cluster.yaml app@web-1 cache@web-2 --port 6379/tcp
  rancher-gen reach cluster.yaml internet web      # yes or no for each port
  rancher-gen reach cluster.yaml internet shop.example.com --port 443
  rancher-gen reach cluster.yaml 10.0.0.0/24 db --port 3306/tcp --format json
  rancher-gen reach --rules rules.txt --chain INPUT --packets packets.json

FROM and TO each name a pool, node, service, role, container, load balancer,
database, endpoint, address, CIDR range or `internet`. NAME@NODE selects the
containers on one node. If a name is ambiguous, add its kind: `service:NAME`.
For a service, --port is the port it listens on; for a node, it is a host port.

TO can also be a domain, with or without a path. The answer then follows the
requests through the load balancer, and --port is a port of the load balancer.

With --packets, each packet gets one answer, in input order: `admitted`
(allowed), `refused` (blocked) or `possible` (unknown). An example packet:
  {\"iif\": \"eth0\", \"src\": \"10.0.0.1\", \"dst\": \"10.0.0.2\", \"proto\": \"tcp\",
   \"sport\": 40000, \"dport\": 22, \"flags\": \"SYN\"}
The other keys are `oif` and, for ICMP, `type` and `code`. An omitted key can
have any value.

`rancher-gen schema reach` prints the schema of --format json.

Exit codes:
  0  every client in FROM reaches every server in TO
     without --port: at least one client reaches at least one port
     with --packets: the packets were evaluated
  1  blocked
  5  unknown")]
pub(super) struct Args {
    /// The topology file (YAML or JSON), or `-` for standard input. Default: topology.yaml
    #[arg(value_name = "FILE", required_unless_present = "rules", conflicts_with = "rules")]
    path: Option<PathBuf>,
    /// The client, which opens the connection
    #[arg(value_name = "FROM", required_unless_present = "rules")]
    from: Option<String>,
    /// The server, which accepts the connection
    #[arg(value_name = "TO", required_unless_present = "rules")]
    to: Option<String>,
    /// The port, range or protocol to check, such as `443/tcp` or `vrrp`. Default: every port that TO listens on
    #[arg(long, value_name = "PORT", conflicts_with = "rules")]
    port: Option<String>,
    /// Check a host's rule set instead of a topology: the output of `iptables-save` or `ip6tables-save`
    #[arg(long, value_name = "FILE", requires = "chain", requires = "packets")]
    rules: Option<PathBuf>,
    /// The chain that the packets traverse
    #[arg(long, value_enum, requires = "rules")]
    chain: Option<ChainName>,
    /// A JSON file with a list of packets, or `-` for standard input
    #[arg(long, value_name = "FILE", requires = "rules")]
    packets: Option<PathBuf>,
    #[command(flatten)]
    host: Host,
    /// Output format
    #[arg(long, value_enum, default_value_t)]
    format: Format,
}

pub(super) fn run(args: &Args, environment: Option<&str>) -> Result<Exit, Failure> {
    match args {
        Args { rules: Some(rules), chain: Some(chain), packets: Some(packets), .. } => {
            rules::packets::run(rules, &args.host, *chain, packets, args.format == Format::Json)
        }
        Args { path: Some(path), from: Some(from), to: Some(to), .. } => {
            in_topology(args, &Input::new(path, environment), from, to)
        }
        _ => Err(Failure::said(Exit::Usage, "expected FILE FROM TO, or --rules, --chain and --packets")),
    }
}

fn in_topology(args: &Args, input: &Input, from: &str, to: &str) -> Result<Exit, Failure> {
    let port = args.port.as_deref().map(reach::port).transpose()?;
    let Text { source, broken } = input.text()?;
    if let Some(broken) = broken {
        return Err(Failure::Topology(source, vec![broken]));
    }
    let topology = match rancher_topology::load_in(&source.text, input.environment()) {
        Ok(topology) => topology,
        Err(diagnostics) => return Err(Failure::Topology(source, diagnostics)),
    };
    let flows = FlowGraph::of(&topology);
    let policy = SecurityPolicy::of(&topology, &flows);
    let answer = reach::ask(
        &Analysis::new(&topology, &flows, &policy, &source.text),
        from,
        to,
        port,
        reach::Detail::Everything,
    )?;
    super::print(&match args.format {
        Format::Human => human::human(&source.name, &answer),
        Format::Json => super::json(&answer),
    })?;
    Ok(match answer.verdict {
        Said::Admitted => Exit::Done,
        Said::Refused => Exit::No,
        Said::Possible => Exit::Uncertain,
    })
}

/// Returns the JSON Schema (2020-12) of the output.
pub(super) fn schema() -> schemars::Schema {
    schemars::schema_for!(Reached)
}
