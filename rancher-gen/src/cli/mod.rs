//! The command line. Each subcommand has a module that takes its arguments and returns an exit code.

mod advice;
mod audit;
mod changed_files;
mod completions;
mod connection;
mod default_file;
mod deploy;
mod diff;
mod earlier_render;
mod exec;
mod explain;
mod fix;
mod flows;
mod forward;
mod git;
mod help;
mod history;
mod import;
mod init;
mod input;
mod instances;
mod kubernetes;
mod logs;
mod matrix;
mod plan;
mod probe;
mod products;
mod project;
mod reach;
mod render;
mod replay;
mod restore;
mod rollback;
mod rules;
mod run;
mod schema;
mod serve;
mod show;
mod simulate;
mod status;
mod test_alert;
mod tighten;
mod trial;
mod validate;
mod versions;
mod words;

use std::borrow::Cow;
use std::fmt::Write as _;
use std::io::{IsTerminal as _, Write as _};

use clap::{CommandFactory as _, FromArgMatches as _, Parser, Subcommand};

use crate::error::Error as Failure;
use crate::exit::Exit;
use crate::{environment, remote, table};
use schemars::JsonSchema;
use serde::Serialize;

/// Checks the description of a cluster, renders it into compose files, Terraform, iptables rules and systemd units, and deploys it.
#[derive(Debug, Parser)]
#[command(name = "rancher-gen", version, after_help = EXIT_CODES, max_term_width = 100)]
struct Cli {
    #[command(subcommand)]
    command: Command,
    /// Use this entry of the topology's `environments`
    #[arg(long, global = true, value_name = "NAME", display_order = 900)]
    environment: Option<String>,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Render a topology into a folder
    Render(render::Args),
    /// Check a topology for problems and suggest fixes
    Validate(validate::Args),
    /// Show the map of a topology in a browser, and update it when the file changes
    Serve(serve::Args),
    /// Run the whole cluster in containers on this machine, and rehearse failures
    Trial(trial::Args),
    /// Deploy a topology to its nodes: show the steps, and run them
    Deploy(deploy::Args),
    /// Go back to an earlier version that was healthy on the whole cluster
    Rollback(rollback::Args),
    /// Replace the data of services with a backup, even on an empty machine
    Restore(restore::Args),
    /// List the deployments that the nodes have recorded
    History(history::Args),
    /// Recompute the plan of a deployment from a saved survey of its nodes
    Replay(replay::Args),
    /// Show the version and the health of each service on each node
    Status(status::Args),
    /// Send a test message to the alert webhook
    TestAlert(test_alert::Args),
    /// Print the logs of services from all their nodes
    Logs(logs::Args),
    /// Run a command in a container of a service, or on nodes
    Exec(exec::Args),
    /// Open a port on this machine that leads to a private service or a database
    Forward(forward::Args),
    /// Run a job now, or a command in a new container of a service
    Run(run::Args),
    #[command(flatten)]
    Maintenance(deploy::maintenance::Command),
    /// Fetch a kubeconfig, restore a snapshot, rotate certificates or remove a node
    Kubernetes(kubernetes::Args),
    /// Explain a lint
    Explain(explain::Args),
    /// Print the resolved topology, with each default and its source
    Show(show::Args),
    /// List the flows with their clients, servers, ports and routes
    Flows(flows::Args),
    /// Show the path between two endpoints, or what blocks it
    Reach(reach::Args),
    /// Propose the minimal security rules that allow every flow, as a diff of the topology
    Tighten(tighten::Args),
    /// Show the impact of a failure, or the smallest failures that cause each outage
    Simulate(simulate::Args),
    /// Print the connectivity matrix of a topology or of a host's rule set
    Matrix(matrix::Args),
    /// Compare two topologies, or two rule sets of a host
    Diff(diff::Args),
    /// List the steps of an update node by node, with interruptions and data to copy
    Plan(plan::Args),
    /// Find drift in a node's firewall and containers, or in a Terraform state
    Audit(audit::Args),
    /// List the open ports of a real host, from its firewall rules
    Rules(rules::command::Args),
    /// Print a script that tests the connections between running nodes against the topology
    Probe(probe::Args),
    /// List the known products, or describe the ports, quorum and data of one
    Products(products::Args),
    /// Write a topology for Compose projects, or for Kamal's deploy.yml
    Import(import::Args),
    /// Write a commented starter topology
    Init(init::Args),
    /// Print the JSON Schema of the topology file or of a command's output
    Schema(schema::Args),
    /// Print a shell completion script
    Completions(completions::Args),
}

const EXIT_CODES: &str = "\
Exit codes:
  0  success, or the answer is yes
  1  the answer is no, or differences were found
  2  invalid command line
  3  the topology or another input is invalid
  4  a file could not be read or written
  5  the answer is unknown";

/// Runs the program with the arguments of the process.
pub(crate) fn run() -> Exit {
    let command = default_file::in_usage(help::grouped(Cli::command()), "");
    let words: Vec<_> = std::env::args_os().collect();
    let matches = default_file::parse(&command, &words).inspect(advice::follow);
    let cli = match matches.and_then(|mut all| Cli::from_arg_matches_mut(&mut all)) {
        Ok(cli) => cli,
        Err(error) => {
            let _ = error.print();
            return if error.use_stderr() { Exit::Usage } else { Exit::Done };
        }
    };
    let environment = cli.environment.as_deref();
    let result = match cli.command {
        Command::Render(args) => render::run(&args),
        Command::Validate(args) => validate::run(&args),
        Command::Serve(args) => serve::run(&args),
        Command::Trial(args) => trial::run(args),
        Command::Deploy(args) => deploy::run(&args),
        Command::Rollback(args) => rollback::run(&args),
        Command::Restore(args) => restore::run(args),
        Command::History(args) => history::run(&args),
        Command::Replay(args) => replay::run(&args),
        Command::Status(args) => status::run(&args),
        Command::TestAlert(args) => test_alert::run(&args),
        Command::Logs(args) => logs::run(&args),
        Command::Exec(args) => exec::run(&args),
        Command::Forward(args) => forward::run(&args),
        Command::Run(args) => run::run(&args),
        Command::Maintenance(command) => deploy::maintenance::run(command),
        Command::Kubernetes(args) => kubernetes::run(args),
        Command::Explain(args) => explain::run(&args),
        Command::Show(args) => show::run(&args),
        Command::Flows(args) => flows::run(&args),
        Command::Reach(args) => reach::run(&args, environment),
        Command::Tighten(args) => tighten::run(&args),
        Command::Simulate(args) => simulate::run(&args),
        Command::Matrix(args) => matrix::run(&args, environment),
        Command::Diff(args) => diff::run(&args, environment),
        Command::Plan(args) => plan::run(&args, environment),
        Command::Audit(args) => audit::run(&args),
        Command::Rules(args) => rules::command::run(&args),
        Command::Probe(args) => probe::run(&args),
        Command::Products(args) => products::run(&args, environment),
        Command::Import(args) => import::run(&args),
        Command::Init(args) => init::run(&args),
        Command::Schema(args) => schema::run(&args),
        Command::Completions(args) => completions::run(&args),
    };
    result.unwrap_or_else(|failure| tell_failure(&failure))
}

/// Prints an error to the standard error, and returns its exit code.
fn tell_failure(failure: &Failure) -> Exit {
    match failure {
        Failure::Topology(source, diagnostics) => {
            tell(&crate::report::human(source, diagnostics, true));
        }
        _ => tell(&format!("error: {failure}\n")),
    }
    failure.exit()
}

/// The output format.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, clap::ValueEnum)]
enum Format {
    #[default]
    Human,
    Json,
}

/// The result of a comparison.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
enum Compared {
    /// There is no difference.
    Equal,
    /// There is at least one difference.
    Differs,
    /// Unknown: the result depends on information that the input lacks.
    Possible,
}

impl Compared {
    const fn of(exit: Exit) -> Self {
        match exit {
            Exit::Done => Self::Equal,
            Exit::No => Self::Differs,
            _ => Self::Possible,
        }
    }
}

/// Prints to the standard output. A closed pipe (`| head`) is not an error and does not change the exit code.
fn print(text: &str) -> Result<(), Failure> {
    let text = &*advice::in_output(text);
    let text = if std::io::stdout().is_terminal() { visible(text) } else { text.into() };
    let mut out = anstream::stdout().lock();
    match out.write_all(text.as_bytes()).and_then(|()| out.flush()) {
        Ok(()) => Ok(()),
        Err(error) if error.kind() == std::io::ErrorKind::BrokenPipe => Ok(()),
        Err(error) => Err(Failure::io("the standard output", &error)),
    }
}

/// Formats a value as JSON. This cannot fail, because all printed maps have string keys.
fn json(value: &impl Serialize) -> String {
    serde_json::to_string_pretty(value).unwrap_or_default() + "\n"
}

/// Prints to the standard error.
fn tell(text: &str) {
    let text = &*advice::in_message(text);
    let text = if std::io::stderr().is_terminal() { visible(text) } else { text.into() };
    let _ = write!(anstream::stderr().lock(), "{text}");
}

/// Escapes control characters, so that an input file cannot control the terminal. Colour sequences (ECMA-48 SGR) stay:
/// this program prints them, and they are harmless.
fn visible(text: &str) -> Cow<'_, str> {
    let is_control = |one: char| one.is_control() && !matches!(one, '\n' | '\t');
    if !text.contains(is_control) {
        return text.into();
    }
    let mut out = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(at) = rest.find(is_control) {
        let (before, control) = rest.split_at(at);
        out.push_str(before);
        let colour = control.strip_prefix("\u{1b}[").and_then(|numbers| {
            let length = numbers.find(|one: char| !one.is_ascii_digit() && one != ';')?;
            numbers[length..].starts_with('m').then_some(length + 3)
        });
        let length = colour.unwrap_or_else(|| control.chars().next().map_or(0, char::len_utf8));
        let (this, after) = control.split_at(length);
        if colour.is_some() {
            out.push_str(this);
        } else {
            out.extend(this.chars().flat_map(char::escape_default));
        }
        rest = after;
    }
    out.push_str(rest);
    out.into()
}

/// Colours a unified diff. The output stream strips the colours if it does not support them.
fn coloured(diff: &str) -> String {
    let mut out = String::with_capacity(diff.len() * 2);
    for line in diff.split_inclusive('\n') {
        let colour = match line.as_bytes().first() {
            Some(b'+') => "32",
            Some(b'-') => "31",
            Some(b'@') => "36",
            _ => {
                out.push_str(line);
                continue;
            }
        };
        let _ = write!(out, "\u{1b}[{colour}m{}\u{1b}[0m", line.trim_end_matches('\n'));
        if line.ends_with('\n') {
            out.push('\n');
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use super::{Cli, EXIT_CODES};
    use crate::exit::Exit;

    #[test]
    fn the_arguments_are_well_defined() {
        <Cli as clap::CommandFactory>::command().debug_assert();
    }

    #[test]
    fn the_help_lists_every_exit_code() {
        let lines: Vec<String> =
            Exit::ALL.iter().map(|exit| format!("  {}  {}", exit.code(), exit.meaning())).collect();
        assert_eq!(EXIT_CODES, format!("Exit codes:\n{}", lines.join("\n")));
    }
}
