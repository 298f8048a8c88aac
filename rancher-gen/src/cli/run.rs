//! `rancher-gen run`.

use rancher_gen::exit::Exit;

use super::Failure;
use super::connection::ConnectionArgs;
use super::input::Input;
use super::instances::find;
use super::remote::{Action, Announced, Bundle, Installer, Nodes as _};

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  rancher-gen run cluster.yaml backup
  rancher-gen run cluster.yaml backup --node db-2

Starts the job as it is installed, on one node after another, and waits for its
end. If the job is running, it waits for that run. After Ctrl-C, the job runs
on. It prints the last 100 lines of the output, with *** for the values of
secrets. `rancher-gen logs` has the rest.

Exit codes:
  0  the job ended with exit code 0 on all nodes
  1  it failed, or a node does not answer; the remaining nodes were left out")]
pub(super) struct Args {
    #[command(flatten)]
    input: Input,
    /// A service with `job: true` or a `schedule`
    job: String,
    /// Run it only on this node
    #[arg(long, value_name = "NAME")]
    node: Option<String>,
    #[command(flatten)]
    connection: ConnectionArgs,
}

pub(super) fn run(args: &Args) -> Result<Exit, Failure> {
    let (topology, job) = (args.input.topology()?, &args.job);
    let instances = find(&topology, job, args.node.as_deref())?;
    if !instances[0].is_job {
        return Err(Failure::said(Exit::Usage, format!("{job} is not a job"))
            .and(format!("to run a command there: rancher-gen exec FILE {job} -- COMMAND")));
    }
    let connection = args.connection.open(&topology)?;
    let installer = Installer::new(&*connection, None, Vec::new());
    let nodes = Announced::new(&installer, &crate::cli::tell);
    for host in instances.iter().map(|one| &one.host) {
        let reply = nodes.call(host, Action::Run(&Bundle::bare(host), job));
        let reply = reply.map_err(|problem| Failure::said(Exit::No, problem.of(&host.name)))?;
        for note in reply.notes {
            super::tell(&format!("note: {}: {note}\n", host.name));
        }
        super::print(
            &reply.output.lines().flat_map(|line| [&host.name, " | ", line, "\n"]).collect::<String>(),
        )?;
        super::print(&format!("{}: {job} has succeeded\n", host.name))?;
    }
    Ok(Exit::Done)
}
