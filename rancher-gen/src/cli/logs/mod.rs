//! `rancher-gen logs`.

mod health_checks;

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::Stdio;

use crate::exit::Exit;
use crate::template::built_in_file;
use rancher_topology::Topology;
use rancher_topology::scalar::Duration;

use self::health_checks::HealthChecks;
use super::Failure;
use super::connection::ConnectionArgs;
use super::input::Input;
use super::instances::{Instance, NEEDS_DOCKER, environment_check, find};
use super::remote::{Connection, MOST_AT_ONCE, Script, on_all, quoted};

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  rancher-gen logs cluster.yaml web
  rancher-gen logs cluster.yaml web -f
  rancher-gen logs cluster.yaml web --since 10m
  rancher-gen logs cluster.yaml web --node app-2 -n 1000
  rancher-gen logs cluster.yaml sites

Each line starts with its node. The log of `sites` contains the failed requests of all domains. Exits with 1 if a log cannot be read.")]
pub(super) struct Args {
    #[command(flatten)]
    input: Input,
    /// The service, or a load balancer of the kind haproxy
    service: String,
    /// Keep printing new lines, until Ctrl-C or until the containers stop
    #[arg(long, short)]
    follow: bool,
    /// The number of lines from each node [default: 100, or all with --since]
    #[arg(long, short = 'n', visible_alias = "tail", value_name = "N")]
    lines: Option<u32>,
    /// Leave out older lines: a duration such as 10m, or a time in UTC such as '2026-01-31 03:00'
    #[arg(long, value_name = "TIME", value_parser = start_time)]
    since: Option<String>,
    /// Also print the lines about passed health checks
    #[arg(long)]
    health_checks: bool,
    /// Read only this node's log
    #[arg(long, value_name = "NAME")]
    node: Option<String>,
    #[command(flatten)]
    connection: ConnectionArgs,
}

/// Returns a shell expression for the value of `--since`, in seconds since 1970. The node's clock decides.
fn start_time(text: &str) -> Result<String, String> {
    if let Ok(age) = text.parse::<Duration>() {
        return Ok(format!("$(($(date +%s) - {}))", age.milliseconds.div_ceil(1_000)));
    }
    let time = text.trim_end_matches('Z').replace('T', " ");
    let shape = time.replace(|one: char| one.is_ascii_digit(), "0");
    if ["0000-00-00", "0000-00-00 00:00", "0000-00-00 00:00:00"].contains(&shape.as_str()) && exists(&time) {
        return Ok(format!("$(date -ud '{time}' +%s)"));
    }
    Err("expected a duration such as 10m or 2h, or a time in UTC such as '2026-01-31 03:00'".to_owned())
}

/// Returns whether the numbers of a date and its time are in their ranges.
fn exists(time: &str) -> bool {
    let mut numbers = time.split(['-', ' ', ':']).map(|number| number.parse::<u16>().unwrap_or_default());
    let [year, month, day, hour, minute, second] = [(); 6].map(|()| numbers.next().unwrap_or_default());
    let days = match month {
        2 => 28 + u16::from(year % 4 == 0 && (year % 100 != 0 || year % 400 == 0)),
        4 | 6 | 9 | 11 => 30,
        _ => 31,
    };
    (1..=12).contains(&month) && (1..=days).contains(&day) && hour < 24 && minute < 60 && second < 60
}

pub(super) fn run(args: &Args) -> Result<Exit, Failure> {
    let topology = args.input.topology()?;
    let service = service_name(&topology, &args.service);
    let instances = find(&topology, service, args.node.as_deref())?;
    let checks = HealthChecks::of(&topology, service, args.health_checks);
    if args.follow && instances.len() > MOST_AT_ONCE {
        let message = format!(
            "at most {MOST_AT_ONCE} logs can be followed, and {} has {}",
            args.service,
            instances.len()
        );
        return Err(Failure::said(Exit::Usage, message).and("choose a node with --node"));
    }
    let connection = args.connection.open(&args.input, &topology)?;
    let label = |one: &Instance| {
        if one.name == service { one.host.name.clone() } else { format!("{} {}", one.host.name, one.name) }
    };
    let width = instances.iter().map(|one| label(one).len()).max().unwrap_or(0);
    let lines = args.lines.or_else(|| args.since.is_none().then_some(100));
    let read_lines = if args.follow { lines } else { lines.map(|lines| checks.lines_to_read(lines)) };
    let mut range = format!("-n {}", read_lines.map_or_else(|| "all".to_owned(), |lines| lines.to_string()));
    range.extend(args.since.iter().map(|time| format!(" --since @{time}")));
    let results = on_all(&instances, |one| {
        let label = format!("{:<width$} | ", label(one));
        match (args.follow, connection.systems_manager()) {
            (true, None) => follow(&*connection, one, &command(one, &format!("{range} -f")), &label, &checks)
                .map(|()| String::new()),
            (true, Some(_)) => poll(&*connection, one, &range, &label, &checks).map(|()| String::new()),
            (false, _) => {
                let log = read(&*connection, one, command(one, &range))?;
                Ok(labelled(&label, &checks.other_lines(&log, lines)))
            }
        }
    });
    let mut exit = Exit::Done;
    for (one, result) in instances.iter().zip(results) {
        match result {
            Ok(text) => super::print(&text)?,
            Err(reason) => {
                exit = super::tell_failure(&Failure::said(
                    Exit::No,
                    format!("{}: {}", label(one), reason.trim_end()),
                ));
            }
        }
    }
    if let Some(note) = checks.note() {
        super::tell(&note);
    }
    Ok(exit)
}

/// Returns the name of the process behind a load balancer, and any other name as it is.
fn service_name<'t>(topology: &'t Topology, name: &'t str) -> &'t str {
    let is_service = topology.services.iter().any(|service| service.name.as_str() == name);
    match topology.haproxies().find(|(id, _)| topology[*id].name.as_str() == name) {
        Some((_, haproxy)) if !is_service => topology[haproxy.services[0]].name.as_str(),
        _ => name,
    }
}

/// Returns the script that prints a log. It takes the options of `journalctl`, and translates them for Docker.
fn command(instance: &Instance, options: &str) -> String {
    let (check, reader) = if let Some(unit) = &instance.unit {
        ("true", format!("journalctl --no-pager -q -o short-iso {options} -u {}", quoted(unit)))
    } else {
        let options = options.replace("-n ", "--tail ").replace('@', "");
        (NEEDS_DOCKER, format!("docker logs {options} {}", quoted(&instance.name)))
    };
    // The secrets never leave the node, so it applies the mask.
    let functions = ["secrets/insert.sh", "secrets/read.sh", "secrets/mask.sh"].map(built_in_file).concat();
    format!(
        "{}; {check}\n{functions}\n{READ_SECRETS}\n{reader} 2>&1 | mask_values \"${{ALL_VALUES[@]}}\"",
        environment_check(&instance.host)
    )
}

const READ_SECRETS: &str = r#"set -o pipefail
if [ -e /etc/rancher-gen/secrets.env ]; then read_secrets /etc/rancher-gen/secrets.env; fi
[ -z "$SECRET_PROBLEMS" ] || { printf 'the secrets to mask cannot be read:\n%s' "$SECRET_PROBLEMS" >&2; exit 1; }"#;

fn read(connection: &dyn Connection, instance: &Instance, script: String) -> Result<String, String> {
    let output = connection.run(&instance.host, &Script::new(script))?;
    if output.succeeded { Ok(output.stdout) } else { Err(output.stdout + &output.stderr) }
}

fn labelled(label: &str, lines: &[&str]) -> String {
    lines.iter().flat_map(|line| [label, line, "\n"]).collect()
}

/// Asks for the new lines again and again, because Systems Manager has no streams. The node's clock separates the answers.
fn poll(
    connection: &dyn Connection,
    instance: &Instance,
    range: &str,
    label: &str,
    checks: &HealthChecks,
) -> Result<(), String> {
    let mut start = range.to_owned();
    loop {
        let log = command(instance, &format!("{start} --until @$now"));
        let answer = read(connection, instance, format!("now=$(date +%s.%6N); echo $now; {log}"))?;
        let (now, log) = answer.split_once('\n').unwrap_or_default();
        start = format!("--since {}", quoted(&format!("@{now}")));
        let text = labelled(label, &checks.other_lines(log, None));
        if anstream::stdout().write_all(super::visible(&text).as_bytes()).is_err() {
            return Ok(());
        }
        std::thread::sleep(std::time::Duration::from_secs(3));
    }
}

/// Prints the lines of a log as they come.
fn follow(
    connection: &dyn Connection,
    instance: &Instance,
    command: &str,
    label: &str,
    checks: &HealthChecks,
) -> Result<(), String> {
    // The standard input ends with the connection. Without this, the reader would stay on the node.
    // It is a pipeline, so it gets a process group.
    let script = format!(
        "exec 3<&0; set -m; {{ {command}; }} </dev/null & reader=$!; set +m; {{ cat <&3; kill -- -$reader; }} >/dev/null 2>&1 & wait $reader"
    );
    let mut child = connection.attach(&instance.host, &script, Stdio::piped(), false)?;
    let lines = child
        .stdout
        .take()
        .into_iter()
        .flat_map(|pipe| BufReader::new(pipe).split(b'\n').map_while(Result::ok));
    let mut lines = lines
        .map(|line| String::from_utf8_lossy(&line).into_owned())
        .filter(|line| !checks.hides(line))
        .map(|line| format!("{label}{}\n", line.trim_end_matches('\r')));
    // A closed pipe, as with `| head`, ends the command.
    let is_closed = lines.any(|line| anstream::stdout().write_all(super::visible(&line).as_bytes()).is_err());
    drop(lines);
    let status = child.wait().map_err(|error| error.to_string())?;
    if status.success() || is_closed { Ok(()) } else { Err("the log cannot be followed".to_owned()) }
}
