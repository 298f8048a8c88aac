//! `rancher-gen test-alert`.

use rancher_gen::exit::Exit;

use super::Failure;
use super::connection::ConnectionArgs;
use super::input::Input;
use super::remote::{Action, Announced, Bundle, Host, Installer, Nodes as _};

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  rancher-gen test-alert cluster.yaml

Each reporter sends one message and one heartbeat with its installed secrets,
and connects to all other nodes.

Exit codes:
  0  all of that worked
  1  a request failed, or a node does not answer")]
pub(super) struct Args {
    #[command(flatten)]
    input: Input,
    #[command(flatten)]
    connection: ConnectionArgs,
}

pub(super) fn run(args: &Args) -> Result<Exit, Failure> {
    let topology = args.input.topology()?;
    let Some(alerts) = &topology.alerts else {
        return Err(Failure::said(Exit::Usage, "the topology has no alerts")
            .and("add `alerts: {webhook: {secret: HOOK}}`, and deploy it with the URL in that secret"));
    };
    let connection = args.connection.open(&topology)?;
    let installer = Installer::new(&*connection, None, Vec::new());
    let (nodes, mut exit) = (Announced::new(&installer, &super::tell), Exit::Done);
    for host in alerts.reporters.iter().map(|node| Host::of(&topology, *node)) {
        super::print(&match nodes.call(&host, Action::TestAlert(&Bundle::bare(&host))) {
            Ok(reply) => reply.output.lines().flat_map(|line| [&host.name, ": ", line, "\n"]).collect(),
            Err(problem) => {
                exit = Exit::No;
                problem.of(&host.name) + "\n"
            }
        })?;
    }
    Ok(exit)
}
