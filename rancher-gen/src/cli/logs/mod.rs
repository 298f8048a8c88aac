//! `rancher-gen logs`.

mod health_checks;

use std::collections::BTreeMap;
use std::io::{BufRead as _, BufReader, Write as _};
use std::process::Stdio;
use std::sync::Mutex;

use crate::exit::Exit;
use crate::template::built_in_file;
use itertools::Itertools as _;
use rancher_topology::Topology;
use rancher_topology::scalar::Duration;
use rancher_topology::topology::ServiceId;

use self::health_checks::HealthChecks;
use super::Failure;
use super::connection::ConnectionArgs;
use super::input::Input;
use super::instances::{Instance, NEEDS_DOCKER, environment_check, find, service_name};
use super::remote::{Connection, MOST_AT_ONCE, Script, locked, on_all, quoted};

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  rancher-gen logs cluster.yaml web
  rancher-gen logs cluster.yaml web -f
  rancher-gen logs cluster.yaml web db --since 10m
  rancher-gen logs cluster.yaml --node app-2 -n 5
  rancher-gen logs cluster.yaml web --node app-2 -n 1000
  rancher-gen logs cluster.yaml sites

Each line starts with its node, and among several services with its service. The log of `sites` contains the failed requests of all domains. Exits with 1 if a log cannot be read.")]
pub(super) struct Args {
    #[command(flatten)]
    input: Input,
    /// The services, or load balancers of the kind haproxy [default: all]
    #[arg(value_name = "SERVICE")]
    services: Vec<String>,
    /// Keep printing new lines, until Ctrl-C or until the containers stop
    #[arg(long, short)]
    follow: bool,
    /// The number of lines from each log [default: 100, or all with --since]
    #[arg(long, short = 'n', visible_alias = "tail", value_name = "N")]
    lines: Option<u32>,
    /// Leave out older lines: a duration such as 10m, or a time in UTC such as '2026-01-31 03:00'
    #[arg(long, value_name = "TIME", value_parser = start_time)]
    since: Option<String>,
    /// Also print the lines about passed health checks
    #[arg(long)]
    health_checks: bool,
    /// Read only this node's logs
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

/// The log of one instance.
struct Log<'c> {
    instance: &'c Instance,
    checks: &'c HealthChecks,
    /// The node, and the container if the node alone would be ambiguous.
    name: String,
    logins: &'c Logins,
}

/// Lets the logins of a node take turns, because sshd allows ten sessions and ten pending logins (sshd_config(5)).
#[derive(Default)]
struct Logins {
    /// Kept, so that a dead node costs one timeout, and not one for each log.
    failure: Mutex<Option<String>>,
}

impl Logins {
    fn in_turn<T>(&self, login: impl FnOnce() -> Result<T, String>) -> Result<T, String> {
        let mut failure = locked(&self.failure);
        if let Some(reason) = &*failure {
            return Err(reason.clone());
        }
        login().inspect_err(|reason| *failure = Some(reason.clone()))
    }
}

pub(super) fn run(args: &Args) -> Result<Exit, Failure> {
    let topology = args.input.topology()?;
    let mut services = Vec::new();
    for id in chosen_services(&topology, args)? {
        let instances = find(&topology, id, args.node.as_deref())?;
        services.push((&topology[id], instances, HealthChecks::of(&topology[id], args.health_checks)));
    }
    let logins: BTreeMap<&str, Logins> =
        topology.nodes.iter().map(|node| (node.name.as_str(), Logins::default())).collect();
    let mut logs = Vec::new();
    for (service, instances, checks) in &services {
        for instance in instances {
            let node = instance.host.name.as_str();
            let is_plain = services.len() == 1 && instance.name == service.name.as_str();
            let name = if is_plain { node.to_owned() } else { format!("{node} {}", instance.name) };
            logs.push(Log { instance, checks, name, logins: &logins[node] });
        }
    }
    if args.follow && logs.len() > MOST_AT_ONCE {
        let message = format!("at most {MOST_AT_ONCE} logs can be followed, but {} are chosen", logs.len());
        return Err(
            Failure::said(Exit::Usage, message).and("name fewer services, or choose a node with --node")
        );
    }

    let connection = args.connection.open(&args.input, &topology)?;
    let width = logs.iter().map(|log| log.name.len()).max().unwrap_or(0);
    let texts = on_all(&logs, |log| {
        let text = fetch(&*connection, log, args, &format!("{:<width$} | ", log.name));
        // The other logs can be followed for hours, so this cannot wait.
        if let Err(reason) = &text {
            super::tell_failure(&Failure::said(Exit::No, format!("{}: {}", log.name, reason.trim_end())));
        }
        text.ok()
    });
    for text in texts.iter().flatten() {
        super::print(text)?;
    }
    for note in services.iter().filter_map(|(.., checks)| checks.note()) {
        super::tell(&note);
    }
    Ok(if texts.contains(&None) { Exit::No } else { Exit::Done })
}

/// Returns the named services, or else all. Among several, `--node` keeps only the services on that node.
fn chosen_services(topology: &Topology, args: &Args) -> Result<Vec<ServiceId>, Failure> {
    let mut services = Vec::new();
    for name in args.services.iter().map(|name| service_name(topology, name)).unique() {
        let mut id = crate::find::service(topology, name);
        if topology.node_named(name).is_some() {
            id = id
                .map_err(|failure| failure.and(format!("for the logs of that node, write `--node {name}`")));
        }
        services.push(id?);
    }
    if args.services.is_empty() {
        services.extend(topology.service_ids().filter(|id| !topology[*id].is_in_pods()));
    }
    if let Some(name) = &args.node
        && args.services.len() != 1
    {
        let node = crate::find::node(name, topology)?;
        services.retain(|id| topology[*id].placement.contains(&node));
    }
    if services.is_empty() {
        let place = args.node.as_deref().unwrap_or("the nodes");
        return Err(Failure::said(Exit::Usage, format!("there is no such log on {place}")));
    }
    Ok(services)
}

/// Returns the lines of a log with their label. With `--follow`, it prints them instead.
fn fetch(connection: &dyn Connection, log: &Log<'_>, args: &Args, label: &str) -> Result<String, String> {
    let lines = args.lines.or_else(|| args.since.is_none().then_some(100));
    let read_lines = if args.follow { lines } else { lines.map(|lines| log.checks.lines_to_read(lines)) };
    let mut range = format!("-n {}", read_lines.map_or_else(|| "all".to_owned(), |lines| lines.to_string()));
    range.extend(args.since.iter().map(|time| format!(" --since @{time}")));
    if !args.follow {
        let text = read(connection, log, command(log.instance, &range))?;
        return Ok(labelled(label, &log.checks.other_lines(&text, lines)));
    }
    if connection.systems_manager().is_some() {
        poll(connection, log, &range, label)?;
    } else {
        follow(connection, log, &command(log.instance, &format!("{range} -f")), label)?;
    }
    Ok(String::new())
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

fn read(connection: &dyn Connection, log: &Log<'_>, script: String) -> Result<String, String> {
    let output = log.logins.in_turn(|| connection.run(&log.instance.host, &Script::new(script)))?;
    if output.succeeded { Ok(output.stdout) } else { Err(output.stdout + &output.stderr) }
}

fn labelled(label: &str, lines: &[&str]) -> String {
    lines.iter().flat_map(|line| [label, line, "\n"]).collect()
}

/// Asks for the new lines again and again, because Systems Manager has no streams. The node's clock separates the answers.
fn poll(connection: &dyn Connection, log: &Log<'_>, range: &str, label: &str) -> Result<(), String> {
    let mut start = range.to_owned();
    loop {
        let reader = command(log.instance, &format!("{start} --until @$now"));
        let answer = read(connection, log, format!("now=$(date +%s.%6N); echo $now; {reader}"))?;
        let (now, lines) = answer.split_once('\n').unwrap_or_default();
        start = format!("--since {}", quoted(&format!("@{now}")));
        let text = labelled(label, &log.checks.other_lines(lines, None));
        if anstream::stdout().write_all(super::visible(&text).as_bytes()).is_err() {
            return Ok(());
        }
        std::thread::sleep(std::time::Duration::from_secs(3));
    }
}

/// Prints the lines of a log as they come.
fn follow(connection: &dyn Connection, log: &Log<'_>, command: &str, label: &str) -> Result<(), String> {
    // The standard input ends with the connection. Without this, the reader would stay on the node.
    // It is a pipeline, so it gets a process group.
    let script = format!(
        "exec 3<&0; set -m; {{ {command}; }} </dev/null & reader=$!; set +m; {{ cat <&3; kill -- -$reader; }} >/dev/null 2>&1 & wait $reader"
    );
    let mut child =
        log.logins.in_turn(|| connection.attach(&log.instance.host, &script, Stdio::piped(), false))?;
    let lines = child
        .stdout
        .take()
        .into_iter()
        .flat_map(|pipe| BufReader::new(pipe).split(b'\n').map_while(Result::ok));
    let mut lines = lines
        .map(|line| String::from_utf8_lossy(&line).into_owned())
        .filter(|line| !log.checks.hides(line))
        .map(|line| format!("{label}{}\n", line.trim_end_matches('\r')));
    // A closed pipe, as with `| head`, ends the command.
    let is_closed = lines.any(|line| anstream::stdout().write_all(super::visible(&line).as_bytes()).is_err());
    drop(lines);
    let status = child.wait().map_err(|error| error.to_string())?;
    if status.success() || is_closed { Ok(()) } else { Err("the log cannot be followed".to_owned()) }
}
