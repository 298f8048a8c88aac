//! `rancher-gen trial drill`: compares a running trial with the claims of its file. It keeps the trial's data.

mod accidents;
mod backups;
mod guards;
mod isolation;
mod losses;
mod ports;
mod rounds;
mod visits;
mod writes;

use std::path::PathBuf;
use std::sync::Arc;

use crate::deploy::{Cluster, End, Options, Secrets, Version};
use crate::exit::Exit;
use crate::template::Templates;
use itertools::Itertools as _;
use rancher_topology::Topology;
use schemars::JsonSchema;
use serde::Serialize;

use super::clients::Clients;
use super::sites::{self, Site};
use super::{Trial, docker, secrets};
use crate::cli::input::Input;
use crate::cli::project::SourceArgs;
use crate::cli::table::table;
use crate::cli::{Failure, Format, deploy, json, print, render, tell};

#[derive(Debug, clap::Args)]
#[command(after_help = "The drill scans each address from outside, and runs `probe` on each node. It
switches off, isolates and freezes one node after another, and compares the
sites and services with the predictions of `simulate`. Meanwhile it writes to
each database with `placement`. It also takes each backup, and restores it onto
empty nodes in a second trial.
`rancher-gen schema drill` prints the JSON Schema.

Exit codes:
  0  no result is worse than the file predicts
  1  there is a difference, or the trial is not running this file")]
pub(in crate::cli) struct Args {
    #[command(flatten)]
    input: Input,
    /// The folder of templates that `trial up` has used
    #[arg(long, value_name = "DIR")]
    templates: Option<PathBuf>,
    /// Output format
    #[arg(long, value_enum, default_value_t)]
    format: Format,
    #[command(flatten)]
    sources: SourceArgs,
}

/// The result of `rancher-gen trial drill`.
#[derive(Serialize, JsonSchema)]
struct DrillReport {
    /// The number of checks with the result `differs`.
    differences: usize,
    /// The checks, in the order in which they ran.
    checks: Vec<Check>,
}

/// One claim of the file, and what the trial has shown.
#[derive(Serialize, JsonSchema)]
struct Check {
    kind: CheckKind,
    /// The node that was scanned, probed or made to fail, the load balancer that was scanned, the URL of a private site, or the restored service.
    subject: String,
    #[serde(flatten)]
    finding: Finding,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
struct Finding {
    result: CheckResult,
    /// The observation, for people.
    found: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    writes: Option<writes::WriteCounts>,
}

impl Finding {
    fn ok(found: impl Into<String>) -> Self {
        Self { result: CheckResult::Ok, writes: None, found: found.into() }
    }

    fn unconfirmed(found: impl Into<String>) -> Self {
        Self { result: CheckResult::Unconfirmed, writes: None, found: found.into() }
    }

    /// The text can be an error of several lines.
    fn differs(found: &str) -> Self {
        Self { result: CheckResult::Differs, writes: None, found: found.split_whitespace().join(" ") }
    }
}

#[derive(Clone, Copy, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
enum CheckKind {
    /// The TCP ports that answer a stranger.
    Ports,
    /// The connections from a node to the others.
    Connections,
    /// The answer of a private site to a stranger without a password.
    Guard,
    /// A site or a service while a node is off.
    Loss,
    /// The health of the cluster after that node has booted again.
    Return,
    /// A site or a service while a node reaches no other node.
    Isolation,
    /// The health of the cluster after that node is connected again.
    Reconnection,
    /// A site or a service while a node is frozen.
    Freeze,
    /// The health of the cluster after that node has continued.
    Thaw,
    /// A new backup, restored onto empty nodes.
    Restore,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
enum CheckResult {
    /// The trial has behaved as the file claims.
    Ok,
    /// The drill could not confirm the claim, but has found nothing worse, such as a site that survives a predicted outage.
    Unconfirmed,
    /// The trial is more open or less available than the file claims.
    Differs,
}

/// What all parts of the drill work with.
struct Context<'a> {
    trial: &'a Trial,
    version: &'a Version,
    topology: &'a Topology,
    secrets: Secrets,
    options: Options,
    clients: Clients<'a>,
    sites: Vec<Site<'a>>,
    /// The status of each site before the drill.
    usual_statuses: Vec<String>,
}

pub(super) fn run(args: &Args) -> Result<Exit, Failure> {
    let project = args.sources.project(&args.input);
    let (source, report) = args.input.report(Some(&project))?;
    let topology = deploy::without_errors(&source, report)?;
    args.sources.check_builds(&args.input, &topology)?;
    let templates = render::templates(args.templates.as_deref())?;
    let version = Version::new(topology, source.text.clone(), &Arc::new(templates))?;
    let trial = Trial::enter(&args.input, version.topology())?;
    let mut context = Context::new(&trial, &version, &args.input)?;
    trial.end_faults()?;
    context.check_start(&source.text)?;
    context.usual_statuses = visits::all(&context, &trial).into_iter().map(|visit| visit.status).collect();
    deploy::on_interruption(format!(
        "the drill is unfinished, and a node can be off, isolated or frozen\n  To bring all back: rancher-gen trial up {}",
        trial.file
    ));

    let mut checks = ports::scan(&context);
    checks.extend(ports::probe(&context)?);
    checks.extend(guards::check(&context));
    checks.extend(accidents::check(&context)?);
    checks.extend(backups::check(&context)?);

    let differences = checks.iter().filter(|check| check.finding.result == CheckResult::Differs).count();
    let report = DrillReport { differences, checks };
    print(&match args.format {
        Format::Human => human(&report),
        Format::Json => json(&report),
    })?;
    Ok(if differences == 0 { Exit::Done } else { Exit::No })
}

impl<'a> Context<'a> {
    fn new(trial: &'a Trial, version: &'a Version, input: &Input) -> Result<Self, Failure> {
        let topology = version.topology();
        let mut values = Secrets::default();
        secrets::complete(trial, topology, &mut values, true)?;
        let options = Options { folder: input.folder(), ..Options::default() };
        let clients = Clients::of(topology);
        let mut sites = sites::all(topology, &clients);
        // The proxy answers for these, whatever becomes of their services.
        sites.retain(|site| !site.rule.is_some_and(|rule| rule.settings.is_in_maintenance));
        // Outside clients usually cannot reach these. `writes` uses them from the nodes.
        sites.retain(|site| {
            topology.database_clusters.iter().all(|database| !database.proxies.contains(&site.balancer))
        });
        Ok(Self {
            trial,
            version,
            topology,
            secrets: values,
            options,
            clients,
            sites,
            usual_statuses: Vec::new(),
        })
    }

    /// Returns new connections to the nodes. An earlier one would hang at a node that was switched off since.
    fn cluster(&self) -> Result<Cluster<'a>, Failure> {
        Cluster::open(self.topology, self.trial.access(), |_| {})
    }

    /// A difference says something about the file only if the trial runs that file, and is healthy.
    fn check_start(&self, text: &str) -> Result<(), Failure> {
        if !self.topology.all_backups().is_empty() {
            docker::check_capacity(2 * self.topology.nodes.len())?;
        }
        if self.trial.containers()?.iter().any(|container| !container.is_running) || !self.runs_file(text)? {
            let failure = Failure::said(
                Exit::No,
                "the drill cannot start, because the trial does not run this file on all nodes",
            );
            return Err(failure.and(format!("first run: rancher-gen trial up {}", self.trial.file)));
        }
        match losses::await_health(self)?[..] {
            [] => Ok(()),
            ref problems => {
                let failure =
                    Failure::said(Exit::No, "the drill cannot start, because the trial is not healthy");
                Err(problems.iter().fold(failure, Failure::and))
            }
        }
    }

    /// A plan alone cannot tell, because it also repairs what was changed by hand. The drill is there to find that.
    fn runs_file(&self, text: &str) -> Result<bool, Failure> {
        let cluster = self.cluster()?;
        if let Some(last) = cluster.history()?.first()
            && let Ok(running) = cluster.earlier(Some(last.number), None, &Arc::new(Templates::embedded()))
            && running.text() == text
        {
            return Ok(true);
        }
        // After an edit of a comment, `deploy` has nothing to do.
        let mut options = self.options.clone();
        options.dry_run = true;
        Ok(cluster.deploy(self.version, &self.secrets, &options, |_| Ok(false))?.result == End::Unchanged)
    }
}

fn progress(text: &str) {
    tell(&format!("{text}\n"));
}

fn human(DrillReport { differences, checks }: &DrillReport) -> String {
    let row = |Check { kind, subject, finding: Finding { result, found, .. } }: &Check| {
        let title = match kind {
            CheckKind::Ports => format!("ports of {subject}"),
            CheckKind::Connections => format!("probe on {subject}"),
            CheckKind::Guard => "a stranger".to_owned(),
            CheckKind::Loss => format!("{subject} off"),
            CheckKind::Return => format!("{subject} on again"),
            CheckKind::Isolation => format!("{subject} isolated"),
            CheckKind::Reconnection => format!("{subject} connected"),
            CheckKind::Freeze => format!("{subject} frozen"),
            CheckKind::Thaw => format!("{subject} thawed"),
            CheckKind::Restore => format!("restore of {subject}"),
        };
        let result = match result {
            CheckResult::Ok => "ok",
            CheckResult::Unconfirmed => "unconfirmed",
            CheckResult::Differs => "DIFFERS",
        };
        [title, result.to_owned(), found.clone()]
    };
    let rows: Vec<[String; 3]> = checks.iter().map(row).collect();
    let unconfirmed = checks.iter().filter(|check| check.finding.result == CheckResult::Unconfirmed).count();
    let confirmed = checks.len() - differences - unconfirmed;
    format!(
        "\n{}{} checks in the trial: {confirmed} ok, {unconfirmed} unconfirmed, {differences} different\n",
        table(["check", "result", "found"], &rows),
        checks.len()
    )
}

pub(in crate::cli) fn schema() -> schemars::Schema {
    schemars::schema_for!(DrillReport)
}
