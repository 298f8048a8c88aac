//! `rancher-gen status`.

use std::collections::{BTreeMap, BTreeSet};

use rancher_gen::deploy::{
    Certificate, Deployment, build_commits, build_name, differences, has_ended, last_deployment, release,
    split_image,
};
use rancher_gen::exit::Exit;
use rancher_gen::output::map::{Health, Live};
use rancher_topology::Topology;
use rancher_topology::topology::{NodeId, Process, StartedBy};
use schemars::{JsonSchema, Schema};
use serde::Serialize;

use super::connection::ConnectionArgs;
use super::input::Input;
use super::remote::{
    Announced, BackupAges, Connection, Installer, JobState, Nodes, Reply, on_all, service_of, split_cluster,
    statuses,
};
use super::table::{paragraph, table};
use super::{Failure, Format, audit};

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  rancher-gen status cluster.yaml
  rancher-gen status cluster.yaml --audit
  rancher-gen status cluster.yaml --format json | jq .services

It changes nothing, and takes no lock. Times are in UTC. `rancher-gen schema
status` prints the JSON Schema.

Exit codes:
  0  all nodes answer, and all services are healthy
  1  a node does not answer, a service is not healthy, a domain lacks a valid
     certificate, a backup is overdue, the alerts do not work, or the audit
     found drift
  5  the result of the audit is unknown")]
pub(super) struct Args {
    #[command(flatten)]
    input: Input,
    /// Also compare each node's firewall, containers and units with the topology, as `audit` does
    #[arg(long)]
    audit: bool,
    /// Output format
    #[arg(long, value_enum, default_value_t)]
    format: Format,
    #[command(flatten)]
    connection: ConnectionArgs,
}

/// The output of `status`.
#[derive(Default, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
struct Status<'a> {
    services: Vec<Row>,
    /// The services that the file places on nodes that do not answer, or have nothing installed.
    unreported: Vec<Unreported>,
    /// The certificates that the proxies order.
    certificates: Vec<Certificate>,
    /// The nodes that do not answer or have nothing installed, and other problems that belong to no row.
    problems: Vec<String>,
    /// Disks that fill, certificates that expire, and nodes that a reporter of alerts cannot reach.
    warnings: Vec<String>,
    /// The holders of the locks of running deployments.
    deployments: BTreeSet<String>,
    /// The newest entry of the history.
    last_deployment: Option<Deployment>,
    /// Secrets and builds that differ between nodes, and tags that have moved. They are drift for `--audit`.
    differences: Vec<String>,
    /// The results of `--audit`.
    audit: Vec<&'a audit::Printed>,
}

/// A container, a host process or a job on a node.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
struct Row {
    name: String,
    node: String,
    /// The image that runs.
    image: Option<String>,
    /// The start of the id of its build, if the image is built from source.
    build: Option<String>,
    /// The Git commit of that build, followed by `-dirty` if its files differed from it.
    commit: Option<String>,
    /// The image in the topology file, if it is another one.
    image_in_file: Option<String>,
    /// The start time of the container, or of the last run of the job, in UTC.
    started: Option<String>,
    /// The reason why it is not healthy.
    problem: Option<String>,
    /// The number of restarts after a crash since its start, if the last one is less than a day ago.
    restarts: Option<u64>,
    /// The day on which its certificate expires.
    certificate_expires: Option<String>,
    /// The ages of its backups.
    backups: Option<BackupAges>,
    /// For a job, the result of its last run: `none`, `running`, `succeeded`, `failed` or `interrupted`.
    last_run: Option<&'static str>,
    /// The exit code of that run.
    exit_code: Option<u16>,
}

/// A container, a host process or a job that its node has not reported.
#[derive(Serialize, JsonSchema)]
struct Unreported {
    name: String,
    node: String,
    /// `unknown`, or `missing` if the node has nothing installed.
    state: &'static str,
}

pub(super) fn schema() -> Schema {
    schemars::schema_for!(Status<'_>)
}

pub(super) fn run(args: &Args) -> Result<Exit, Failure> {
    let topology = args.input.topology()?;
    let connection = args.connection.open(&topology)?;
    let (mut status, mut answering) =
        ask(&Announced::new(&Installer::new(&*connection, None, Vec::new()), &crate::cli::tell), &topology);
    answering.retain(|_| args.audit);
    let mut audits = Vec::new();
    for result in on_all(&answering, |node| audit::collect(&*connection, &topology, *node)) {
        match result {
            Ok(answers) => audits.extend(answers),
            Err(failure) => status.problems.push(failure.message()),
        }
    }
    status.audit = audits.iter().map(|answer| &answer.printed).collect();
    super::print(&match args.format {
        Format::Human if audits.is_empty() => status.human(),
        Format::Human => status.human() + "\n" + &audit::human(&audits),
        Format::Json => super::json(&status),
    })?;
    let has_drift = args.audit && !status.differences.is_empty();
    Ok(if status.is_healthy() && !has_drift { audit::exit(&audits) } else { Exit::No })
}

/// Asks all nodes. Also returns those that have something installed.
fn ask<'a>(nodes: &dyn Nodes, topology: &Topology) -> (Status<'a>, Vec<NodeId>) {
    let (mut status, mut answering) = (Status::default(), Vec::new());
    let answers = statuses(nodes, topology);
    let replies =
        answers.iter().filter_map(|(host, answer)| Some((host.name.as_str(), answer.as_ref().ok()?)));
    let replies: Vec<_> = replies.collect();
    status.differences = [differences::secrets(topology, &replies), differences::builds(&replies)].concat();
    (status.last_deployment, status.problems) = last_deployment(topology, answers.clone());
    let commits = build_commits(topology, answers.clone());
    status.problems.extend(split_cluster(replies.into_iter()));
    for (node, (host, answer)) in topology.node_ids().zip(answers) {
        let unreported = |state| {
            expected(topology, node).map(move |name| Unreported {
                name,
                node: topology[node].name.to_string(),
                state,
            })
        };
        match answer {
            Err(problem) => {
                status.problems.push(problem.of(&host.name));
                status.unreported.extend(unreported("unknown"));
            }
            Ok(reply) if !reply.installed => {
                status.problems.push(format!("{}: nothing is installed", host.name));
                status.unreported.extend(unreported("missing"));
            }
            Ok(reply) => {
                status.services.extend(rows(topology, node, &reply, &commits));
                status.add_problems(&host.name, &reply);
                status.certificates.extend(Certificate::all_on(topology, node, &reply));
                status
                    .deployments
                    .extend(reply.lock.map(|lock| lock.holder).filter(|holder| !has_ended(holder)));
                answering.push(node);
            }
        }
    }
    status.services.sort_by(|one, other| one.name.cmp(&other.name));
    (status, answering)
}

/// Asks all nodes, for the map.
pub(super) fn live(connection: &dyn Connection, topology: &Topology) -> Live {
    let (Status { services, problems, warnings, deployments, .. }, _) =
        ask(&Installer::new(connection, None, Vec::new()), topology);
    let mut live = Live::default();
    live.problems = [problems, warnings].concat();
    live.problems.extend(deployments.iter().map(|holder| format!("a deployment is running: {holder}")));
    for row in services {
        let mut health = Health::default();
        let has_result = row.problem.is_some() || matches!(row.last_run, None | Some("succeeded"));
        health.is_healthy = has_result.then_some(row.problem.is_none());
        health.state = row.state();
        health.version = row.version();
        live.instances.insert((row.name, row.node), health);
    }
    live
}

fn rows(topology: &Topology, node: NodeId, reply: &Reply, commits: &BTreeMap<String, String>) -> Vec<Row> {
    let instances = || topology.instances_on(node).iter().map(|one| &topology[topology[*one].service]);
    let row = |name: &str, problem: Option<String>| {
        let container = reply.containers.iter().find(|[own, ..]| own == name);
        let wanted = instances().find(|service| service.name.as_str() == service_of(name));
        let built = wanted.filter(|own| own.build.is_some());
        let build = built.and_then(|own| reply.build_of(name).or_else(|| reply.tagged(&own.image)));
        // The only host processes with a version are those of Kubernetes.
        let wanted = wanted
            .and_then(|own| if own.is_container() { Some(own.image.clone()) } else { release(topology) });
        let job = reply.jobs.iter().find(|job| job.name == name);
        let image = reply.image_of(name).map(str::to_owned);
        Row {
            name: name.to_owned(),
            node: topology[node].name.to_string(),
            image_in_file: wanted.filter(|wanted| image.as_ref().is_some_and(|own| own != wanted)),
            image,
            build: build.and_then(|id| id.get(..12)).map(str::to_owned),
            commit: build.and_then(|id| commits.get(id)).cloned(),
            started: container.map(|[.., started]| started.clone()).or_else(|| job?.started.clone()),
            backups: reply.backup_ages.iter().find(|(own, _)| own == service_of(name)).map(|(_, ages)| *ages),
            last_run: job.map(last_run),
            exit_code: job.and_then(|job| job.exit_code),
            problem,
            restarts: reply.crashes.iter().find(|(own, _)| own == name).map(|(_, count)| *count),
            certificate_expires: reply
                .certificates
                .iter()
                .find(|[own, _]| own == name)
                .map(|[_, day]| day.clone()),
        }
    };
    let mut all: Vec<Row> = reply.health.iter().map(|(name, problem)| row(name, problem.clone())).collect();
    for job in &reply.jobs {
        let found = reply.problems.iter().find(|[kind, name, _]| kind == "job" && *name == job.name);
        all.push(row(&job.name, found.and_then(|[.., text]| Some(text.split_once(": ")?.1.to_owned()))));
    }
    for name in &reply.held {
        all.retain(|one| one.name != *name);
        let awaited = if topology.services.iter().any(rancher_topology::topology::Service::runs_once) {
            "a job"
        } else {
            "its turn"
        };
        all.push(row(name, Some(format!("it waits for {awaited}: run `rancher-gen deploy`"))));
    }
    for name in &reply.stand_ins {
        let own = reply
            .unhealthy()
            .find(|(own, _)| own == name)
            .map(|(_, why)| format!("{why}; "))
            .unwrap_or_default();
        all.retain(|one| one.name != *name);
        all.push(row(
            name,
            Some(format!("{own}it has the stand-in of an unfinished update: run `rancher-gen deploy`")),
        ));
    }
    for name in expected(topology, node) {
        if !all.iter().any(|one| one.name == name) {
            all.push(row(&name, Some("it is in the file, and not installed".to_owned())));
        }
    }
    all
}

/// Returns the names that a node has to report in any mode.
fn expected(topology: &Topology, node: NodeId) -> impl Iterator<Item = String> {
    let ours = topology.instances_on(node).iter().filter(|one| {
        let service = &topology[topology[**one].service];
        service.started_by == StartedBy::Person && service.process.as_ref().is_none_or(Process::is_installed)
    });
    ours.map(|one| topology.container_name(*one).to_string())
}

const fn last_run(job: &JobState) -> &'static str {
    match job {
        JobState { running: true, .. } => "running",
        JobState { started: None, .. } => "none",
        JobState { exit_code: Some(0), .. } => "succeeded",
        JobState { exit_code: Some(_), .. } => "failed",
        JobState { exit_code: None, .. } => "interrupted",
    }
}

impl Row {
    fn version(&self) -> Option<String> {
        match &self.build {
            Some(id) => Some(build_name(id, self.commit.as_deref())),
            None => self.image.as_deref().map(|image| version(image).to_owned()),
        }
    }

    fn state(&self) -> String {
        let mut state = match (&self.problem, self.last_run) {
            (Some(why), _) => format!("NOT HEALTHY: {why}"),
            (None, None) => "healthy".to_owned(),
            (None, Some("none")) => "job, has not run yet".to_owned(),
            (None, Some(result @ ("running" | "succeeded"))) => format!("job, {result}"),
            (None, Some(_)) => "job; a run of another version has failed".to_owned(),
        };
        state.extend(self.restarts.filter(|_| !state.contains(" restarts")).map(|count| match count {
            1 => "; 1 restart".to_owned(),
            _ => format!("; {count} restarts"),
        }));
        if let Some(image) = &self.image_in_file {
            state += "; the file has ";
            state += if self.build.is_some() { "`build`" } else { version(image) };
        }
        state.extend(self.certificate_expires.iter().map(|day| format!("; certificate until {day}")));
        state.extend(self.backups.map(|ages| match (ages.last.map(age), ages.proven.map(age)) {
            (None, _) => "; no backup yet".to_owned(),
            (Some(last), None) => format!("; backup {last} old, none proven"),
            (Some(last), Some(proven)) => format!("; backup {last} old, last proven backup {proven} old"),
        }));
        state
    }
}

impl Status<'_> {
    fn add_problems(&mut self, node: &str, reply: &Reply) {
        for [kind, _, text] in &reply.problems {
            match kind.as_str() {
                // The tables have these.
                "service" | "job" | "domain" => {}
                "disk" | "certificate" | "maintenance" | "neighbour" => {
                    self.warnings.push(format!("{node}: {text}"));
                }
                _ => self.problems.push(format!("{node}: {text}")),
            }
        }
    }

    fn is_healthy(&self) -> bool {
        self.problems.is_empty()
            && self.certificates.iter().all(Certificate::is_valid)
            && self.services.iter().all(|row| row.problem.is_none())
    }

    fn human(&self) -> String {
        let line = |row: &Row| {
            let [version, started] =
                [row.version(), row.started.clone()].map(|text| text.unwrap_or_else(|| "-".to_owned()));
            [row.name.clone(), row.node.clone(), version, started, row.state()]
        };
        let mut rows: Vec<_> = self.services.iter().map(line).collect();
        for Unreported { name, node, state } in &self.unreported {
            let position = rows.partition_point(|[own, ..]| own <= name);
            rows.insert(position, [name, node, "-", "-", &state.to_uppercase()].map(str::to_owned));
        }
        let mut text = table(["SERVICE", "NODE", "VERSION", "STARTED", "STATE"], &rows);
        text += &Certificate::tables(&self.certificates);
        text.extend(
            self.deployments
                .iter()
                .map(|holder| paragraph("note: ", &format!("a deployment is running: {holder}"))),
        );
        text.extend(
            self.last_deployment.iter().map(|last| paragraph("last deployment: ", &last.to_string())),
        );
        text.extend(self.differences.iter().chain(&self.warnings).map(|own| paragraph("warning: ", own)));
        text.extend(self.problems.iter().map(|problem| format!("{problem}\n")));
        let unhealthy = self.services.iter().filter(|row| row.problem.is_some()).count();
        text + &match (unhealthy, self.problems.is_empty()) {
            (0, true) if !self.is_healthy() => {
                "the services are healthy, but not all certificates are ready\n".to_owned()
            }
            (0, true) => "all services are healthy\n".to_owned(),
            (0, false) => String::new(),
            _ => format!("not healthy: {unhealthy} of {}\n", self.services.len()),
        }
    }
}

fn age(seconds: u64) -> String {
    match seconds / 3600 {
        0..2 => format!("{} min", seconds / 60),
        hours @ 2..48 => format!("{hours} h"),
        hours => format!("{} days", hours / 24),
    }
}

fn version(image: &str) -> &str {
    split_image(image).1
}
