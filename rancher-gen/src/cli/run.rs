//! `rancher-gen run`.

use crate::deploy::Cluster;
use crate::exit::Exit;
use rancher_topology::Topology;

use super::Failure;
use super::connection::ConnectionArgs;
use super::exec::{pass_through, shell_words};
use super::input::Input;
use super::instances::{environment_check, find};
use super::remote::quoted;

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  rancher-gen run cluster.yaml backup
  rancher-gen run cluster.yaml backup --node db-2
  rancher-gen run cluster.yaml web console
  rancher-gen run cluster.yaml web -- bin/rails console
  rancher-gen run cluster.yaml migrate -- bin/rails db:migrate:status

Without a command, it starts the job as it is installed, on one node after
another, and waits for it to finish. If the job is already running, `run` waits
for that run. After Ctrl-C, the job keeps running. `run` prints the last 100
lines of the output, with *** for the values of secrets. `rancher-gen logs`
shows the rest.

A command runs on one node, in a new container with the installed image,
variables, secrets, files, volumes and networks of the service or job. The
service does not have to be running. The container receives no traffic from the
service's clients, and is removed at the end. Input, output and the exit code
pass through as with `exec`.

Exit codes without a command:
  0  the job ended with exit code 0 on all nodes
  1  the job failed, or a node does not answer; the remaining nodes were skipped")]
pub(super) struct Args {
    #[command(flatten)]
    input: Input,
    /// A service with `job: true` or a `schedule`. If you give a command, it can be any service that runs in
    /// a container
    service: String,
    /// One of the service's `commands`. The arguments after `--` are appended to it
    name: Option<String>,
    /// Run it only on this node [default: all nodes of the job; with a command, the first node of the service]
    #[arg(long, value_name = "NAME")]
    node: Option<String>,
    /// The program and its arguments, which replace the `command` of the service. They are not interpreted by
    /// a shell
    #[arg(last = true, value_name = "COMMAND")]
    command: Vec<String>,
    #[command(flatten)]
    connection: ConnectionArgs,
}

pub(super) fn run(args: &Args) -> Result<Exit, Failure> {
    let topology = args.input.topology()?;
    if args.name.is_some() || !args.command.is_empty() {
        // `Exit` has only the codes of this program.
        std::process::exit(run_one_off(args, &topology)?);
    }
    let job = &args.service;
    let nodes = Cluster::nodes_of_job(&topology, job, args.node.as_deref())?;
    let cluster = args.connection.cluster(&args.input, &topology)?;
    for node in nodes {
        let node = topology[node].name.as_str();
        let finished = cluster.run_job(job, node)?;
        for note in &finished.notes {
            super::tell(&format!("note: {node}: {note}\n"));
        }
        let output: String = finished.output.lines().flat_map(|line| [node, " | ", line, "\n"]).collect();
        super::print(&output)?;
        super::print(&format!("{node}: {job} has succeeded\n"))?;
    }
    Ok(Exit::Done)
}

/// Runs the command in a new container, and returns its exit code.
fn run_one_off(args: &Args, topology: &Topology) -> Result<i32, Failure> {
    let service = &args.service;
    let id = crate::find::service(topology, service)?;
    let instances = find(topology, id, args.node.as_deref())?;
    if topology[id].process().is_some() {
        let failure = Failure::said(Exit::Usage, format!("{service} runs on the host, and has no container"));
        if instances[0].is_job {
            return Err(failure.and(format!("to start it: rancher-gen run FILE {service}")));
        }
        return Err(
            failure.and(format!("to run a command on its node: rancher-gen exec FILE {service} -- COMMAND"))
        );
    }
    let words = shell_words(topology, service, args.name.as_deref(), &args.command)?;
    let instance = &instances[0];
    let name = if instance.is_job { service } else { &instance.name };

    let cluster = args.connection.cluster(&args.input, topology)?;
    let Some(connection) = cluster.connection() else {
        return Err(Failure::said(Exit::Usage, "simulated nodes run no command"));
    };
    let script = quoted(&cluster.prepare_one_off(&instance.host, name)?);
    let command =
        |has_terminal| format!("bash {script} {} {words}", if has_terminal { "terminal" } else { "pipe" });
    // The script works only once, so it is no use in a session that the user opens afterwards.
    pass_through(connection, &instance.host, &environment_check(&instance.host), &command, None)
}
