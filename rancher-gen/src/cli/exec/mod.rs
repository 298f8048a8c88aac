//! `rancher-gen exec`.

mod on_nodes;

use std::io::{IsTerminal as _, Read, Write as _};
use std::process::Stdio;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use crate::exit::Exit;
use crate::remote::Connection;
use itertools::Itertools as _;
use rancher_topology::Topology;

use super::Failure;
use super::connection::ConnectionArgs;
use super::input::Input;
use super::instances::{NEEDS_DOCKER, environment_check, find};
use super::remote::{Host, SystemsManager, quoted};

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  rancher-gen exec cluster.yaml db -- psql -U shop
  rancher-gen exec cluster.yaml db -- pg_dump -U shop > shop.sql
  rancher-gen exec cluster.yaml web console
  rancher-gen exec cluster.yaml web --node app-2 -- sh
  rancher-gen exec cluster.yaml app-2 -- df -h
  rancher-gen exec cluster.yaml pool:web -- uptime

For a host process or a node, the command runs on the node as root. The exit
code is the command's code, or 255 if the node does not answer. For a job or a
stopped container, use `rancher-gen run FILE SERVICE -- COMMAND`.

In a pool, the command starts after its input has ended, and runs on one node
after another. Each line of its output and its errors starts with the node. The
first failure ends the run, with the exit code 1.

Through Systems Manager, the command has no terminal. It starts only after its
input has ended, and its output appears only when it has finished.")]
pub(super) struct Args {
    #[command(flatten)]
    input: Input,
    /// A service, a node or a pool. If a service has the same name, write `node:NAME` or `pool:NAME`
    target: String,
    /// One of the service's `commands`. The arguments after `--` are appended to it
    name: Option<String>,
    /// The node [default: the first node of the service]
    #[arg(long, value_name = "NAME")]
    node: Option<String>,
    /// The program and its arguments. They are not interpreted by a shell
    #[arg(last = true, required_unless_present = "name", value_name = "COMMAND")]
    command: Vec<String>,
    #[command(flatten)]
    connection: ConnectionArgs,
}

pub(super) fn run(args: &Args) -> Result<Exit, Failure> {
    let topology = args.input.topology()?;
    let code = match on_nodes::named(&topology, &args.target)? {
        Some(nodes) => on_nodes::run(&topology, &nodes, args)?,
        None => run_in_service(&topology, args)?,
    };
    // `Exit` has only the codes of this program.
    std::process::exit(code)
}

/// Returns the exit code.
fn run_in_service(topology: &Topology, args: &Args) -> Result<i32, Failure> {
    let instances = find(topology, crate::find::service(topology, &args.target)?, args.node.as_deref())?;
    let instance = &instances[0];
    if instance.is_job {
        return Err(Failure::said(
            Exit::Usage,
            format!("{} is a job, so it does not keep running", args.target),
        )
        .and(format!("to start it: rancher-gen run FILE {}", args.target))
        .and(format!(
            "to run a command in a new container: rancher-gen run FILE {} -- COMMAND",
            args.target
        )));
    }
    if instances.len() > 1 {
        super::tell(&format!("note: this runs on {}; --node chooses another node\n", instance.host.name));
    }
    let words = shell_words(topology, &args.target, args.name.as_deref(), &args.command)?;
    let command = |has_terminal| {
        if instance.unit.is_some() {
            return words.clone();
        }
        format!("docker exec {} {} {words}", if has_terminal { "-it" } else { "-i" }, quoted(&instance.name))
    };
    let mut checks = environment_check(&instance.host);
    if instance.unit.is_none() {
        checks = format!("{checks}; {NEEDS_DOCKER}; {}", running_check(&instance.name, &args.target));
    }
    let connection = args.connection.open(&args.input, topology)?;
    pass_through(connection.as_ref(), &instance.host, &checks, &command, Some(&command(true)))
}

/// Returns a command that ends a script unless a container runs.
fn running_check(container: &str, service: &str) -> String {
    let advice = format!(
        "{container} is not running. To run a command in a new container: rancher-gen run FILE {service} -- COMMAND"
    );
    format!(
        "case $(docker inspect --type=container -f '{{{{.State.Status}}}}' {} 2>/dev/null || echo absent) in \
         *absent | created | restarting | exited | dead) echo {} >&2; exit 1 ;; esac",
        quoted(container),
        quoted(&super::advice::in_message(&advice))
    )
}

/// Returns the service's command with this name, if one is named, followed by `arguments`. Each word is quoted for a shell.
pub(super) fn shell_words(
    topology: &Topology,
    service: &str,
    name: Option<&str>,
    arguments: &[String],
) -> Result<String, Failure> {
    let named = match name {
        Some(name) => named_command(topology, service, name)?,
        None => &[],
    };
    Ok(named.iter().chain(arguments).map(|word| quoted(word)).join(" "))
}

fn named_command<'t>(topology: &'t Topology, service: &str, name: &str) -> Result<&'t [String], Failure> {
    let commands = &topology[crate::find::service(topology, service)?].commands;
    if let Some((_, words)) = commands.iter().find(|(known, _)| known.as_str() == name) {
        return Ok(words);
    }
    let names: Vec<&str> = commands.iter().map(|(known, _)| known.as_str()).collect();
    let known = if names.is_empty() {
        "it has no `commands`".to_owned()
    } else {
        format!("its `commands` are: {}", names.join(", "))
    };
    Err(Failure::said(Exit::Usage, format!("{service} has no command called `{name}`"))
        .and(known)
        .and(format!("to run a program, write `--` before it: -- {}", quoted(name))))
}

/// Runs `checks` and then a command on a node, with the streams of this program. Returns the exit code.
///
/// The argument of `command` is true if it gets a terminal. `by_hand` is for a user who cannot get one.
pub(super) fn pass_through(
    connection: &dyn Connection,
    host: &Host,
    checks: &str,
    command: &dyn Fn(bool) -> String,
    by_hand: Option<&str>,
) -> Result<i32, Failure> {
    let script = |has_terminal| format!("{checks}; exec -- {}", command(has_terminal));
    if let Some(manager) = connection.systems_manager() {
        return relay(manager, host, &script(false), by_hand);
    }
    let has_terminal = std::io::stdin().is_terminal() && std::io::stdout().is_terminal();
    match connection.attach(host, &script(has_terminal), Stdio::inherit(), has_terminal) {
        Ok(mut child) => {
            #[cfg(unix)]
            end_with_this_program(child.id());
            let copied = child.stdout.take().map_or(Ok(()), pass_on);
            let status = child.wait().map_err(|error| Failure::io("ssh", &error))?;
            copied?;
            Ok(status.code().unwrap_or(255))
        }
        Err(reason) => {
            super::tell_failure(&Failure::said(Exit::No, format!("{}: {reason}", host.name)));
            Ok(255)
        }
    }
}

/// A supervisor signals only this process. Its `ssh` would live on, and keep a one-off command running.
#[cfg(unix)]
fn end_with_this_program(ssh: u32) {
    let Ok(mut signals) = signal_hook::iterator::Signals::new([signal_hook::consts::SIGTERM]) else { return };
    std::thread::spawn(move || {
        for signal in signals.forever() {
            // `Child::kill` would give `ssh` no time to restore the terminal.
            let _ = std::process::Command::new("sh").args(["-c", &format!("kill {ssh}")]).status();
            let _ = signal_hook::low_level::emulate_default_handler(signal);
        }
    });
}

/// Copies a stream to the standard output without delay. A closed pipe, as with `| head`, is no error.
fn pass_on(mut stream: impl Read) -> Result<(), Failure> {
    let (mut out, mut buffer) = (std::io::stdout(), vec![0; 1 << 16]);
    loop {
        let length = stream.read(&mut buffer).map_err(|error| Failure::io("ssh", &error))?;
        match out.write_all(&buffer[..length]).and_then(|()| out.flush()) {
            Ok(()) if length > 0 => {}
            Err(error) if error.kind() != std::io::ErrorKind::BrokenPipe => {
                return Err(Failure::io("the standard output", &error));
            }
            _ => return Ok(()),
        }
    }
}

/// Runs a script through Systems Manager, which has no streams. Returns its exit code.
///
/// A session would have a terminal, but AWS logs its command and loses its exit code. So the user gets `by_hand`.
fn relay(manager: &SystemsManager, host: &Host, script: &str, by_hand: Option<&str>) -> Result<i32, Failure> {
    if std::io::stdin().is_terminal() {
        let note = "note: the command has no terminal, and gets no input";
        if let (Some(by_hand), Ok(login)) = (by_hand, manager.login(host)) {
            super::tell(&format!("{note}. To use it interactively:\n  {login}\n  sudo {by_hand}\n"));
        } else {
            super::tell(&format!("{note}\n"));
        }
    }
    match manager.relay(host, script, &whole_input()?) {
        Ok(answer) => {
            let _ = std::io::stderr().write_all(&answer.stderr);
            pass_on(answer.stdout.as_slice()).map(|()| answer.code)
        }
        Err(reason) => {
            super::tell(&format!("error: {} does not answer: {reason}\n", host.name));
            Ok(255)
        }
    }
}

/// Reads the standard input to its end, unless it is a terminal.
fn whole_input() -> Result<Vec<u8>, Failure> {
    let mut input = Vec::new();
    if std::io::stdin().is_terminal() {
        return Ok(input);
    }
    let (_while_reading, end) = mpsc::channel::<()>();
    std::thread::spawn(move || {
        if end.recv_timeout(Duration::from_secs(2)) == Err(RecvTimeoutError::Timeout) {
            super::tell(
                "note: waiting for the end of the input. If the command needs none, add </dev/null\n",
            );
        }
    });
    std::io::stdin().read_to_end(&mut input).map_err(|error| Failure::io("the standard input", &error))?;
    Ok(input)
}
