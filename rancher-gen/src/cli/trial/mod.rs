//! `rancher-gen trial`: the unchanged topology in containers on this machine.
//!
//! The real planner and installer deploy it. A trial replaces only the machines and the world around them, and nothing
//! in it can reach a real server.

mod addresses;
mod client_settings;
mod clients;
mod cluster;
mod containers;
mod docker;
pub(super) mod drill;
mod faults;
mod images;
pub(super) mod limits;
mod outcome;
mod secrets;
mod servers;
mod settings;
mod sites;

use std::path::PathBuf;

use crate::exit::Exit;
use crate::find;
use rancher_topology::Topology;

use super::deploy::{self, CommonArgs};
use super::input::Input;
use super::project::SourceArgs;
use super::{Failure, print, tell};
pub(super) use cluster::Trial;
use containers::Container;

const INTERNET_SCRIPT: &str = "/usr/local/lib/trial/internet";
const NODE_SCRIPT: &str = "/usr/local/lib/trial/node";

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  rancher-gen trial up cluster.yaml
  rancher-gen deploy cluster.yaml --trial    rehearse a release
  rancher-gen trial drill cluster.yaml
  rancher-gen trial down cluster.yaml

Each node is a container in this machine's Docker, with its real addresses, its
firewall and its own Docker. Nothing in a trial reaches a real server. The
commands that talk to nodes reach the trial with --trial.")]
pub(super) struct Args {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, clap::Subcommand)]
enum Command {
    /// Start all nodes, deploy the file, and show how to reach its sites
    Up(UpArgs),
    /// Switch a node off, as in a power failure
    Off(NodeArgs),
    /// Switch a node on again
    On(NodeArgs),
    /// Replace a node with an empty machine. Its data is lost
    Replace(NodeArgs),
    /// Print the alerts that have arrived
    Alerts {
        #[command(flatten)]
        input: Input,
    },
    /// Test the open ports, the failure of each node and each backup against the file
    Drill(drill::Args),
    /// Remove the trial with all its data
    Down {
        #[command(flatten)]
        input: Input,
    },
}

#[derive(Debug, clap::Args)]
struct UpArgs {
    #[command(flatten)]
    input: Input,
    /// Take secrets from this file, as `deploy` does. The trial remembers them, and generates values for the
    /// other secrets
    #[arg(long, value_name = "FILE")]
    secrets: Vec<PathBuf>,
    /// Build the nodes' image from this image of Debian 13 [default: debian:13]
    #[arg(long, value_name = "IMAGE")]
    base: Option<String>,
    /// A folder of templates that override the built-in ones
    #[arg(long, value_name = "DIR")]
    templates: Option<PathBuf>,
    #[command(flatten)]
    sources: SourceArgs,
}

#[derive(Debug, clap::Args)]
struct NodeArgs {
    #[command(flatten)]
    input: Input,
    /// A node of the file
    node: String,
}

pub(super) fn run(Args { command }: Args) -> Result<Exit, Failure> {
    match command {
        Command::Up(args) => return up(args),
        Command::Drill(args) => return drill::run(&args),
        Command::Off(args) => {
            let FoundNode { trial, container, .. } = args.find()?;
            trial.switch_off(&container)?;
            print(&format!("{} is off\n", args.node))?;
        }
        Command::On(args) => {
            let FoundNode { trial, container, .. } = args.find()?;
            trial.end_faults()?;
            container.switch_on()?;
            print(&format!("{} has booted, and starts its services\n", args.node))?;
        }
        Command::Replace(args) => replace(&args)?,
        Command::Alerts { input } => alerts(&input)?,
        Command::Down { input } => down(&input)?,
    }
    Ok(Exit::Done)
}

fn up(UpArgs { input, secrets, base, templates, sources }: UpArgs) -> Result<Exit, Failure> {
    let (source, report) = input.report(Some(&sources.project(&input)))?;
    let topology = deploy::without_errors(&source, report)?;
    limits::check(&topology)?;
    let trial = Trial::of(&input)?;
    docker::check_capacity(topology.nodes.len())?;
    deploy::on_interruption(format!(
        "the trial is unfinished\n  Run the same command again, or remove it: rancher-gen trial down {}",
        trial.file
    ));
    // An interrupted drill leaves these behind.
    trial.end_faults()?;
    trial.spare().remove()?;
    trial.start(base.as_deref())?;

    trial.owe_directions(false)?;
    let result = deploy::run(&deploy::Args::plain(CommonArgs::for_trial(input, sources, templates), secrets));
    if !matches!(result, Ok(Exit::Done)) {
        // The failure matters more than this note.
        let _ = trial.owe_directions(true);
    }
    let exit = result?;
    if exit == Exit::Done {
        print(&client_settings::directions(&trial, &topology)?)?;
    } else {
        let file = &trial.file;
        tell(&format!("\nThe trial keeps running. For further options, use: rancher-gen deploy {file}\n"));
    }
    Ok(exit)
}

struct FoundNode {
    topology: Topology,
    trial: Trial,
    container: Container,
}

impl NodeArgs {
    fn find(&self) -> Result<FoundNode, Failure> {
        let topology = self.input.topology()?;
        let address = topology[find::node(&self.node, &topology)?].machine_address;
        let trial = Trial::enter(&self.input, &topology)?;
        let Some(container) = trial.node_container(address)? else {
            return Err(Failure::said(Exit::No, format!("the trial has no node {} yet", self.node))
                .and(format!("to add it: rancher-gen deploy {}", trial.file)));
        };
        Ok(FoundNode { topology, trial, container })
    }
}

fn replace(args: &NodeArgs) -> Result<(), Failure> {
    let FoundNode { topology, trial, container } = args.find()?;
    trial.switch_off(&container)?;
    containers::remove(&container.name)?;
    trial.prepare(&topology)?;

    let node = find::node(&args.node, &topology)?;
    let with_backups = topology.all_backups().iter().map(|backup| &topology[backup.service]);
    let lost: Vec<&str> = with_backups
        .filter(|service| service.placement == [node])
        .map(|service| service.name.as_str())
        .collect();
    let next = if lost.is_empty() {
        format!("To install it: rancher-gen deploy {}", trial.file)
    } else {
        format!("To bring its data back: rancher-gen restore {} {}", trial.file, lost.join(" "))
    };
    print(&format!("{} is an empty machine now. {next}\n", args.node))
}

fn alerts(input: &Input) -> Result<(), Failure> {
    let topology = input.topology()?;
    let alerts = Trial::enter(input, &topology)?.read("alerts")?;
    if alerts.is_empty() {
        tell(if topology.alerts.is_some() { "no alert has arrived\n" } else { "the file has no `alerts`\n" });
    }
    print(&alerts)
}

/// It does not read the file, which can be invalid or gone by now.
fn down(input: &Input) -> Result<(), Failure> {
    let trial = Trial::of(input)?;
    let image = trial.internet_container()?.map(|internet| internet.image);
    trial.spare().remove()?;
    trial.remove()?;
    print(&match image {
        Some(image) => format!("the trial is removed. The image {image} stays in Docker\n"),
        None if input.environment().is_some() => "this file has no trial for this environment\n".to_owned(),
        None => "this file has no trial\n".to_owned(),
    })
}
