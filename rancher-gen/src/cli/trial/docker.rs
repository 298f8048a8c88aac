//! The user's Docker, and whether a trial can run in it.

use std::io::Write as _;
use std::process::{Command, Stdio};

use crate::exit::Exit;
use serde::Deserialize;

use crate::cli::Failure;

/// The memory of a node with small services, and of everything else.
const MIB_FOR_EACH_NODE: u64 = 256;
const MIB_FOR_THE_REST: u64 = 512;

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Info {
    #[serde(rename = "OSType")]
    system: String,
    mem_total: u64,
    security_options: Option<Vec<String>>,
}

pub(super) fn command(arguments: &[&str]) -> Command {
    let mut command = Command::new("docker");
    // The nodes need the engine's own architecture, because iptables does not work under emulation.
    command.args(arguments).env_remove("DOCKER_DEFAULT_PLATFORM").stdin(Stdio::null());
    command
}

/// Returns the standard output.
pub(super) fn run(arguments: &[&str]) -> Result<String, Failure> {
    finish(command(arguments).stdout(Stdio::piped()), &[])
}

/// Runs a program in a container. `docker exec` can lose the end of its input, for which the program would wait
/// forever, so `head` ends the input there.
pub(super) fn exec_with_input(container: &str, program: &[&str], input: &[u8]) -> Result<String, Failure> {
    let script = format!(r#"head -c {} | "$@""#, input.len());
    let arguments = [&["exec", "--interactive", container, "sh", "-c", &script, "sh"], program].concat();
    finish(command(&arguments).stdin(Stdio::piped()).stdout(Stdio::piped()), input)
}

/// Lets the user watch. The standard output is left to the results of our commands.
pub(super) fn run_visibly(command: &mut Command) -> Result<bool, Failure> {
    let status = command.stdout(std::io::stderr()).status().map_err(|error| not_started(&error))?;
    Ok(status.success())
}

/// The error has Docker's own words.
pub(super) fn finish(command: &mut Command, input: &[u8]) -> Result<String, Failure> {
    let mut child = command.stderr(Stdio::piped()).spawn().map_err(|error| not_started(&error))?;
    let pipe = child.stdin.take();
    let output = std::thread::scope(|scope| {
        // A program that ends early closes the pipe. Its message tells more than that error.
        scope.spawn(|| pipe.map(|mut pipe| pipe.write_all(input)));
        child.wait_with_output()
    });
    let output = output.map_err(|error| not_started(&error))?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
    }
    let name = command.get_args().next().unwrap_or_default().to_string_lossy();
    let failure = Failure::said(Exit::Io, format!("`docker {name}` has failed"));
    Err(String::from_utf8_lossy(&output.stderr).trim().lines().fold(failure, Failure::and))
}

fn not_started(error: &std::io::Error) -> Failure {
    Failure::said(Exit::Io, format!("a trial needs Docker, and `docker` cannot be started: {error}"))
        .and("install Docker Engine or Docker Desktop; on Debian: apt-get install docker.io")
}

/// Fails unless Docker runs on this machine. It reads only the client's settings, so a remote Docker is never contacted.
pub(super) fn check_is_local() -> Result<(), Failure> {
    let of_context = run(&["context", "inspect", "--format", "{{.Endpoints.docker.Host}}"])?;
    let of_variable = std::env::var("DOCKER_HOST").unwrap_or_default();
    for address in [of_variable.as_str(), of_context.trim()] {
        if !address.is_empty() && !address.starts_with("unix://") {
            return Err(Failure::said(
                Exit::No,
                format!("Docker at {address} can be a real server, so no trial uses it"),
            )
            .and("use the Docker of this machine: unset DOCKER_HOST, and run `docker context use default`"));
        }
    }
    Ok(())
}

pub(super) fn has_apparmor() -> bool {
    run(&["info", "--format", "{{.SecurityOptions}}"]).is_ok_and(|options| options.contains("name=apparmor"))
}

/// Fails unless Docker can run this many nodes.
pub(super) fn check_capacity(nodes: usize) -> Result<(), Failure> {
    let printed = run(&["info", "--format", "{{json .}}"])?;
    match serde_json::from_str::<Info>(&printed) {
        Ok(info) if info.system == "linux" => check_info(&info, nodes),
        _ => Err(Failure::said(
            Exit::Io,
            "`docker info` does not describe a running Docker for Linux containers",
        )
        .and("start Docker, and check that `docker run` works for your user")),
    }
}

fn check_info(info: &Info, nodes: usize) -> Result<(), Failure> {
    let mut options = info.security_options.iter().flatten();
    if options.any(|option| option == "name=rootless" || option == "name=userns") {
        return Err(Failure::said(Exit::No, "a trial cannot run in a rootless Docker, or with userns-remap")
            .and("each node runs systemd, a firewall and its own Docker, which need the capabilities of root")
            .and("use the system's Docker: `docker context use default`"));
    }
    let (needed, present) = (MIB_FOR_THE_REST + MIB_FOR_EACH_NODE * nodes as u64, info.mem_total >> 20);
    if present < needed {
        let problem =
            format!("{nodes} nodes need at least {needed} MiB of memory, and Docker has {present} MiB");
        return Err(Failure::said(Exit::No, problem)
            .and("give Docker more memory, or try an environment with fewer nodes"));
    }
    Ok(())
}
