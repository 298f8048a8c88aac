//! `rancher-gen test-alert`.

use crate::exit::Exit;

use super::Failure;
use super::connection::ConnectionArgs;
use super::input::Input;

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  rancher-gen test-alert cluster.yaml

Each reporter sends one message and one heartbeat with its installed secrets,
and connects to all other nodes.

Exit codes:
  0  all requests and connections succeeded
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
    let cluster = args.connection.cluster(&args.input, &topology)?;
    let have_succeeded = cluster.test_alerts(&alerts.reporters, super::print)?;
    Ok(if have_succeeded { Exit::Done } else { Exit::No })
}
