//! `rancher-gen status`.

mod usage;

use crate::deploy::{
    Absence, Advice, AdviceEffect, AdvisedAction, BackupAges, Certificate, Cluster, InstanceStatus,
    JobResult, MemberRole, Status, UnreportedInstance, build_name, split_image,
};
use crate::exit::Exit;
use crate::output::map::{Health, Live};
use rancher_topology::Topology;
use schemars::{JsonSchema, Schema};
use serde::Serialize;

use super::connection::ConnectionArgs;
use super::input::Input;
use super::remote::on_all;
use super::table::{paragraph, table};
use super::{Failure, Format, audit};

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  rancher-gen status cluster.yaml
  rancher-gen status cluster.yaml --usage
  rancher-gen status cluster.yaml --audit
  rancher-gen status cluster.yaml --format json | jq .services

It changes nothing, and takes no lock. It requests each site through each of its
proxies. Times are in UTC. `rancher-gen schema status` prints the JSON Schema.

Exit codes:
  0  all nodes answer, and all services are healthy
  1  a node does not answer, a service is not healthy, a site fails, a firewall,
     data or a version differs from what was deployed, a timer is stopped, a
     domain lacks a valid certificate, a backup is overdue, an archive is late,
     the alerts do not work, or the audit found drift
  5  the result of the audit is unknown")]
pub(super) struct Args {
    #[command(flatten)]
    input: Input,
    /// Also compare each node's firewall, containers and units with the topology, as `audit` does
    #[arg(long)]
    audit: bool,
    /// Also measure the load, the memory and the disks of each node, and the share of each service
    #[arg(long)]
    usage: bool,
    /// Output format
    #[arg(long, value_enum, default_value_t)]
    format: Format,
    #[command(flatten)]
    connection: ConnectionArgs,
}

/// The output of `status`.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Status")]
struct AuditedStatus<'a> {
    #[serde(flatten)]
    status: &'a Status,
    /// The results of `--audit`.
    audit: Vec<&'a audit::Printed>,
    /// The results of `--usage`.
    usage: &'a [usage::NodeUsage],
}

pub(super) fn schema() -> Schema {
    schemars::schema_for!(AuditedStatus<'_>)
}

pub(super) fn run(args: &Args) -> Result<Exit, Failure> {
    let topology = args.input.topology()?;
    let cluster = args.connection.cluster(&args.input, &topology)?;
    let mut status = cluster.status();
    let audits = if args.audit { audit_nodes(&cluster, &topology, &mut status) } else { Vec::new() };
    let usage = if args.usage { usage::measure(&cluster, &topology, &mut status) } else { Vec::new() };
    super::print(&match args.format {
        Format::Human if audits.is_empty() => human(&status, &usage),
        Format::Human => human(&status, &usage) + "\n" + &audit::human(&audits),
        Format::Json => {
            let audit = audits.iter().map(|answer| &answer.printed).collect();
            super::json(&AuditedStatus { status: &status, audit, usage: &usage })
        }
    })?;
    let has_drift = args.audit && !status.differences.is_empty();
    Ok(if status.is_healthy() && !has_drift { audit::exit(&audits) } else { Exit::No })
}

/// Returns a status as the map shows it.
pub(super) fn live(status: Status) -> Live {
    let mut live = Live { problems: [status.problems, status.warnings].concat(), ..Live::default() };
    live.problems.extend(status.deployments.iter().map(|holder| running_deployment(holder)));
    for instance in status.services {
        let mut health = Health::default();
        if instance.problem.is_some() {
            health.is_healthy = Some(false);
        } else if matches!(instance.last_run, None | Some(JobResult::Succeeded)) {
            health.is_healthy = Some(true);
        }
        health.state = state_in_words(&instance);
        health.version = version(&instance);
        live.instances.insert((instance.name, instance.node), health);
    }
    live
}

/// Audits the installed nodes. A node that cannot be audited becomes a problem of the status.
fn audit_nodes(cluster: &Cluster<'_>, topology: &Topology, status: &mut Status) -> Vec<audit::Answer> {
    let Some(connection) = cluster.connection() else { return Vec::new() };
    let results = on_all(&status.installed_nodes, |node| audit::collect(connection, topology, *node));
    let mut audits = Vec::new();
    for result in results {
        match result {
            Ok(answers) => audits.extend(answers),
            Err(failure) => status.problems.push(failure.message()),
        }
    }
    audits
}

fn human(status: &Status, usage: &[usage::NodeUsage]) -> String {
    let mut text = instances_table(status);
    text += &sites_table(status);
    text += &Certificate::tables(&status.certificates);
    text += &spans_table(status);
    text += &usage::tables(usage);
    for holder in &status.deployments {
        text += &paragraph("note: ", &running_deployment(holder));
    }
    if let Some(last) = &status.last_deployment {
        text += &paragraph("last deployment: ", &last.to_string());
    }
    for warning in status.differences.iter().chain(&status.warnings) {
        text += &paragraph("warning: ", warning);
    }
    for problem in &status.problems {
        // One line keeps its command in one piece.
        text += "problem: ";
        text += problem;
        text += "\n";
    }
    text + &next_steps(status) + &summary(status)
}

/// Returns the next command, and the decisions that no problem has named.
fn next_steps(status: &Status) -> String {
    let Some((next, further)) = status.advice.split_first() else { return String::new() };
    let mut lines = vec![match &next.action {
        AdvisedAction::Run(command) => format!("next: {command}\n"),
        AdvisedAction::RunOnNode { node, command, .. } => format!("next, on {node}: {command}\n"),
        _ => format!("next: {next}\n"),
    }];
    for decision in
        further.iter().filter(|advice| advice.effect == AdviceEffect::Discards).map(Advice::to_string)
    {
        if !status.problems.iter().any(|problem| problem.ends_with(&decision)) {
            lines.push(format!("your decision: {decision}\n"));
        }
    }
    lines.concat()
}

fn instances_table(status: &Status) -> String {
    let mut rows: Vec<_> = status.services.iter().map(reported_row).collect();
    for instance in &status.unreported {
        let position = rows.partition_point(|[name, ..]| *name <= instance.name);
        rows.insert(position, unreported_row(instance));
    }
    table(["SERVICE", "NODE", "VERSION", "STARTED", "STATE"], &rows)
}

fn sites_table(status: &Status) -> String {
    if status.sites.is_empty() {
        return String::new();
    }
    let mut rows = Vec::new();
    for site in &status.sites {
        let answer = match &site.problem {
            Some(problem) => format!("FAILS: it {problem}"),
            None => site.status.unwrap_or_default().to_string(),
        };
        rows.push([site.url.clone(), site.node.clone(), answer]);
    }
    table(["SITE", "PROXY", "ANSWER"], &rows)
}

fn spans_table(status: &Status) -> String {
    if status.recovery_spans.is_empty() {
        return String::new();
    }
    let mut rows = Vec::new();
    for span in &status.recovery_spans {
        rows.push([
            span.database.clone(),
            span.from.clone(),
            span.to.clone(),
            span.delay_seconds.map_or_else(|| "-".to_owned(), |seconds| format!("{seconds} s")),
        ]);
    }
    table(["ARCHIVE OF", "RETURNS TO ANY TIME FROM", "TO", "DELAY"], &rows)
}

fn reported_row(instance: &InstanceStatus) -> [String; 5] {
    [
        instance.name.clone(),
        instance.node.clone(),
        version(instance).unwrap_or_else(|| "-".to_owned()),
        instance.started.clone().unwrap_or_else(|| "-".to_owned()),
        state_in_words(instance),
    ]
}

fn unreported_row(instance: &UnreportedInstance) -> [String; 5] {
    let state = if instance.state == Absence::Missing { "MISSING" } else { "UNKNOWN" };
    [instance.name.as_str(), instance.node.as_str(), "-", "-", state].map(str::to_owned)
}

fn summary(status: &Status) -> String {
    let unhealthy = status.services.iter().filter(|instance| instance.problem.is_some()).count();
    if unhealthy > 0 {
        format!("not healthy: {unhealthy} of {}\n", status.services.len())
    } else if !status.problems.is_empty() {
        String::new()
    } else if status.is_healthy() {
        "all services are healthy\n".to_owned()
    } else {
        "the services are healthy, but not all certificates are ready\n".to_owned()
    }
}

fn running_deployment(holder: &str) -> String {
    format!("a deployment is running: {holder}")
}

fn version(instance: &InstanceStatus) -> Option<String> {
    match &instance.build {
        Some(id) => Some(build_name(id, instance.commit.as_deref())),
        None => instance.image.as_deref().map(|image| tag(image).to_owned()),
    }
}

fn state_in_words(instance: &InstanceStatus) -> String {
    let health = health_in_words(instance);
    // The node's reason for a service that keeps crashing has the number already. No field tells that reason.
    let has_restarts = health.contains(" restarts");
    let mut parts = vec![health];
    parts.extend(role_in_words(instance));
    if let Some(count) = instance.restarts
        && !has_restarts
    {
        parts.push(if count == 1 { "1 restart".to_owned() } else { format!("{count} restarts") });
    }
    if let Some(image) = &instance.image_in_file {
        let wanted = if instance.build.is_some() { "`build`" } else { tag(image) };
        parts.push(format!("the file has {wanted}"));
    }
    if let Some(day) = &instance.certificate_expires {
        parts.push(format!("certificate until {day}"));
    }
    if let Some(ages) = instance.backups {
        parts.push(backups_in_words(ages));
    }
    parts.join("; ")
}

fn role_in_words(instance: &InstanceStatus) -> Option<String> {
    let role = match instance.role? {
        MemberRole::Leader => "leader",
        MemberRole::Synchronous => "synchronous replica",
        MemberRole::Replica => "replica",
        MemberRole::Learner => "no vote yet",
        _ => return None,
    };
    Some(match instance.lag_bytes {
        Some(bytes) => format!("{role}, {} KiB behind", bytes.div_ceil(1024)),
        None => role.to_owned(),
    })
}

fn health_in_words(instance: &InstanceStatus) -> String {
    if let Some(problem) = &instance.problem {
        return format!("NOT HEALTHY: {problem}");
    }
    let words = match instance.last_run {
        None => "healthy",
        Some(JobResult::NotRun) => "job, has not run yet",
        Some(JobResult::Running) => "job, running",
        Some(JobResult::Succeeded) => "job, succeeded",
        Some(_) => "job; a run of another version has failed",
    };
    words.to_owned()
}

fn backups_in_words(ages: BackupAges) -> String {
    let Some(last) = ages.last else { return "no backup yet".to_owned() };
    match ages.proven {
        Some(proven) => format!("backup {} old, last proven backup {} old", age(last), age(proven)),
        None => format!("backup {} old, none proven", age(last)),
    }
}

fn age(seconds: u64) -> String {
    match seconds / 3600 {
        0..2 => format!("{} min", seconds / 60),
        hours @ 2..48 => format!("{hours} h"),
        hours => format!("{} days", hours / 24),
    }
}

fn tag(image: &str) -> &str {
    split_image(image).1
}
