//! `rancher-gen deploy`: asks the nodes (`survey`), plans (`proposal`), and runs the plan (`driver`).

mod aws;
mod balancers;
mod change;
mod data;
mod driver;
mod earlier;
mod firewalls;
mod haproxy;
pub(super) mod holder;
mod image;
mod jobs;
mod order;
mod pause;
mod problems;
mod progress;
mod proposal;
mod records;
mod report;
mod risk;
pub(super) mod rollback;
mod secrets;
mod session;
mod survey;
#[cfg(test)]
mod tests;
mod version;
mod words;

use std::io::{BufRead as _, BufReader, IsTerminal as _};
use std::path::PathBuf;
use std::time::Instant;

use rancher_gen::exit::Exit;
use rancher_gen::report::{Source, human_report, human_summary};
use rancher_gen::template::Templates;
use rancher_topology::Severity;
use rancher_topology::document::Deploy;

use super::input::{Input, look};
use super::project::SourceArgs;
use super::remote::{Connection, ConnectionArgs, Installer, Nodes, quoted};
use super::simulate::words::listed;
use super::{Failure, Format};
use progress::Progress;
use proposal::Proposal;
use report::Report;
use secrets::Secrets;
use session::Session;
use version::Version;

pub(super) use report::schema;
pub(super) use words::split_image;

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  rancher-gen deploy cluster.yaml --secrets secrets.env
  rancher-gen deploy cluster.yaml --dry-run
  rancher-gen deploy cluster.yaml --image web=example.com/shop:1.2 --yes

  # Secrets from a secret manager:
  sops -d secrets.env | rancher-gen deploy cluster.yaml --secrets -

Asks all nodes what they run, prints the steps from there to the file, and runs
them after your confirmation. After an interruption, the same command finishes
the rest. See docs/operation.md and docs/aws-nodes.md.
`rancher-gen schema deploy` prints the JSON Schema.

Exit codes:
  0  the nodes run the file and are healthy, or a dry run found no obstacle
  1  it was refused, or a step failed")]
pub(super) struct Args {
    /// Read secrets from this file, or `-` for standard input: NAME=VALUE lines, or YAML or JSON as for the playbook.
    /// Nodes keep the values that they have. Can be repeated
    #[arg(long, value_name = "FILE")]
    secrets: Vec<PathBuf>,
    /// Change the image of a service in the file, once you have confirmed the plan. Can be repeated
    #[arg(long, value_name = "SERVICE=IMAGE", value_parser = image::parse)]
    image: Vec<(String, String)>,
    /// The service moves to another node: stop it, and copy its data there
    #[arg(long = "move", value_name = "SERVICE", value_delimiter = ',')]
    moves: Vec<String>,
    /// Start the service although its data is not copied or converted
    #[arg(long, value_name = "SERVICE", value_delimiter = ',')]
    leave: Vec<String>,
    /// Install this many nodes at the same time, for example to start a new quorum on them
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..=64))]
    at_once: u8,
    /// Choose the mode of nodes that have two
    #[arg(long, value_parser = ["managed", "static"])]
    mode: Option<String>,
    /// Only let the firewalls of the running nodes also allow the traffic of the file, before a `terraform apply`
    #[arg(long, conflicts_with_all = ["secrets", "image", "moves", "leave", "mode", "dry_run", "format"])]
    open_firewalls: bool,
    #[command(flatten)]
    common: CommonArgs,
}

/// The options that `deploy` and `rollback` share.
#[derive(Debug, clap::Args)]
struct CommonArgs {
    #[command(flatten)]
    input: Input,
    /// Print the plan, and change nothing
    #[arg(long)]
    dry_run: bool,
    /// Do not ask for confirmation
    #[arg(long, short)]
    yes: bool,
    /// Stop the service on a node although it is down on another one
    #[arg(long, value_name = "SERVICE", value_delimiter = ',')]
    interrupt: Vec<String>,
    /// Leave out a node, for example one that does not answer
    #[arg(long, value_name = "NODE", value_delimiter = ',')]
    skip: Vec<String>,
    /// Also replace installed files that somebody has edited on a node
    #[arg(long)]
    force: bool,
    /// A folder of templates that override the built-in ones
    #[arg(long, value_name = "DIR")]
    templates: Option<PathBuf>,
    /// Output format. With JSON, the text for people goes to standard error
    #[arg(long, value_enum, default_value_t)]
    format: Format,
    #[command(flatten)]
    sources: SourceArgs,
    #[command(flatten)]
    connection: ConnectionArgs,
}

/// The user's decisions about a deployment.
#[derive(Debug, Clone, Default)]
struct Choices {
    moves: Vec<String>,
    leave: Vec<String>,
    interrupt: Vec<String>,
    skip: Vec<String>,
    at_once: usize,
    mode: Option<String>,
    is_dry: bool,
    /// For a rollback, the serial of the history from which it took its version.
    rollback_from: Option<u64>,
}

pub(super) fn run(args: &Args) -> Result<Exit, Failure> {
    let common = &args.common;
    let file = common.input.file();
    if file.is_none() && (!args.image.is_empty() || args.secrets.iter().any(|path| path.as_os_str() == "-")) {
        return Err(Failure::said(
            Exit::Usage,
            "--image and `--secrets -` need the topology in a file, not on standard input",
        ));
    }
    let read = common.input.text()?;
    let text = if args.image.is_empty() {
        read.source.text.clone()
    } else {
        image::edit(&read.source.text, &args.image)?
    };
    let source = Source { name: read.source.name.clone(), text };
    let mut report = look(&source, read.broken.clone(), Some(&common.sources.project(&common.input)));
    if report.worst() == Some(Severity::Error) {
        super::tell(&human_report(&source, &report, true));
        return Err(Failure::said(
            Exit::Topology,
            "nothing was changed, because the cluster would not work with these errors",
        ));
    }
    if report.worst() == Some(Severity::Warning) {
        super::tell(&human_summary(&source, &report, true));
    }
    let Some(topology) = report.topology.take() else {
        return Err(Failure::Topology(source, report.findings));
    };
    if *topology.deploy == Deploy::SystemsManager && !args.secrets.is_empty() {
        return Err(Failure::said(
            Exit::Usage,
            "--secrets is for ssh, and these nodes read their secrets from Parameter Store",
        )
        .and("leave it out: `deploy` prints the command that creates each missing parameter"));
    }
    for name in args.moves.iter().chain(&args.leave) {
        super::instances::service(&topology, name)?;
    }
    let secrets = Secrets::read(&args.secrets)?;
    if let unused @ [_, ..] = &secrets.unused(&topology)[..] {
        super::tell(&format!(
            "warning: no service uses these secrets, so they are ignored: {}\n",
            listed(unused)
        ));
    }
    let version = Version::new(topology, source.text, &common.templates()?)?;
    let (moves, leave, mode) = (args.moves.clone(), args.leave.clone(), args.mode.clone());
    let choices = Choices { moves, leave, mode, at_once: args.at_once.into(), ..common.choices() };
    let edit = || match file.filter(|_| version.record.topology != read.source.text) {
        Some(path) => super::fix::write(path, &read, &version.record.topology)
            .map(|()| super::tell(&format!("{} has the new image now\n", path.display()))),
        None => Ok(()),
    };
    let connection = common.connection.open(&version.topology)?;
    if args.open_firewalls {
        return firewalls::open(&*connection, &version, &common.skip);
    }
    let unapplied =
        connection.systems_manager().map(|manager| aws::unapplied(manager, &version, &common.skip));
    if let Some(nodes) = unapplied.filter(|nodes| !nodes.is_empty()) {
        let failure = aws::apply_first(common, &nodes);
        // Terraform needs the edit before there can be a plan to confirm.
        if !common.dry_run {
            edit()?;
        }
        return Err(failure);
    }
    common.deploy(&*connection, &version, &secrets, &choices, &[], &edit)
}

impl CommonArgs {
    fn choices(&self) -> Choices {
        let (interrupt, skip) = (self.interrupt.clone(), self.skip.clone());
        Choices { interrupt, skip, at_once: 1, is_dry: self.dry_run, ..Choices::default() }
    }

    fn templates(&self) -> Result<Templates, Failure> {
        self.templates.as_deref().map_or_else(|| Ok(Templates::embedded()), super::render::own_templates)
    }

    /// Brings a version to the nodes. `notes` follow the plan, and `before_steps` runs after the confirmation.
    fn deploy(
        &self,
        connection: &dyn Connection,
        version: &Version,
        secrets: &Secrets,
        choices: &Choices,
        notes: &[String],
        before_steps: &dyn Fn() -> Result<(), Failure>,
    ) -> Result<Exit, Failure> {
        let topology = &version.topology;
        for name in &self.skip {
            super::render::node(name, topology)?;
        }
        let checked =
            topology.nodes.iter().filter(|node| !self.skip.contains(&node.name.to_string())).count();
        if checked == 0 {
            return Err(Failure::said(Exit::Usage, "--skip leaves no node"));
        }
        let say: fn(&str) =
            if self.format == Format::Json { super::tell } else { |text| drop(super::print(text)) };
        let mode = choices.mode.iter().flat_map(|mode| ["--mode", mode]);
        let options = mode
            .chain(self.force.then_some("--force"))
            .chain(choices.rollback_from.is_some().then_some("--skip-jobs"))
            .map(str::to_owned)
            .collect();
        let nodes = Installer::new(connection, (!self.dry_run).then(holder::own), options);
        let recorded = connection
            .systems_manager()
            .map(|manager| aws::Recorded::new(&nodes, manager, version, choices))
            .transpose()?;
        let balancers = aws::balancers(self, connection, topology);
        let (progress, start) = (Progress::new(say), std::cell::Cell::new(Instant::now()));
        let decide = |proposal: &Proposal| {
            let tasks = words::tasks(topology, &proposal.steps);
            say(&words::plan(proposal, &tasks));
            progress.expect(tasks);
            if !proposal.obstacles.is_empty() {
                return Ok(false);
            }
            for note in notes {
                progress.note(note.clone());
            }
            let asked = Instant::now();
            let starts = !self.dry_run && (self.yes || proposal.steps.is_empty() || confirm()?);
            start.set(start.get() + asked.elapsed());
            if starts { before_steps().map(|()| true) } else { Ok(false) }
        };
        let session = Session {
            nodes: recorded.as_ref().map_or(&nodes as &dyn Nodes, |own| own),
            balancers: &balancers,
            version,
            secrets,
            choices,
            progress: &progress,
        };
        let mut outcome = session.run(&decide)?;
        if let (Some(recorded), Some(Ok(())), []) = (&recorded, &outcome.result, &self.skip[..]) {
            outcome.result = Some(recorded.complete().map_err(|reason| vec![reason]));
        }
        let report = Report::new(outcome, progress.take(), choices);
        let file =
            self.input.file().map_or_else(|| "FILE".to_owned(), |path| quoted(&path.to_string_lossy()));
        let summary = report.summary(&(file + &super::environment::option()), checked, start.get().elapsed());
        if report.exit() == Exit::Done {
            say(&summary);
        } else {
            super::tell(&summary);
        }
        if self.format == Format::Json {
            super::print(&super::json(&report))?;
        }
        Ok(report.exit())
    }
}

/// Asks on the terminal, because the standard input can have carried the secrets.
fn confirm() -> Result<bool, Failure> {
    let terminal = std::fs::File::open(if cfg!(windows) { "CONIN$" } else { "/dev/tty" });
    let Some(terminal) = terminal.ok().filter(|_| std::io::stderr().is_terminal()) else {
        return Err(Failure::said(
            Exit::Usage,
            "nothing was changed, because there is no terminal to confirm the plan",
        )
        .and("to run it without a question, add --yes"));
    };
    super::tell("Run these steps? [y/N] ");
    let mut answer = String::new();
    BufReader::new(terminal).read_line(&mut answer).map_err(|error| Failure::io("the terminal", &error))?;
    Ok(matches!(answer.trim().to_lowercase().as_str(), "y" | "yes"))
}
