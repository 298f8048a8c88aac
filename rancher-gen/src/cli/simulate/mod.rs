//! `rancher-gen simulate`.

mod outcome;
mod smallest;

use crate::answers::failure::verdict::Availability;
pub(super) use crate::answers::failure::words;
use crate::answers::failure::{self, Question};
use crate::exit::Exit;
use rancher_topology::Severity;
use rancher_topology::failure::Simulation;

use super::input::{Input, Text};
use super::project::SourceArgs;
use super::{Failure, Format};

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  Find the smallest failures that cause an outage:
    rancher-gen simulate cluster.yaml
    rancher-gen simulate cluster.yaml --format json | jq .smallest
  Show what still works without one node:
    rancher-gen simulate cluster.yaml --fail mgmt-host-2
  Fail a zone and a database at the same time:
    rancher-gen simulate cluster.yaml --fail us-west-2a,ext-db
  Cut a node or a zone off from the others, while visitors still reach it:
    rancher-gen simulate cluster.yaml --isolate mgmt-host-2
  Cut only the link between two nodes or zones:
    rancher-gen simulate cluster.yaml --cut us-west-2a/us-west-2b

Exit codes with --fail, --isolate or --cut:
  0  everything stays available; a failover can still interrupt clients briefly
  1  at least one component is lost
  5  the result depends on chance, such as which proxy DNS returns to a client,
     which member is active, or which zone a database is in

The exit code is about availability. The table CONFIRMED WRITES, or `writes` in the JSON, tells whether data survives.
Without these options, the exit code is 5 if the search is incomplete (see --budget).")]
pub(super) struct Args {
    #[command(flatten)]
    input: Input,
    /// The nodes, zones, services, roles, databases or load balancers to fail. Add the kind to an ambiguous name, as in
    /// `zone:NAME`
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    fail: Vec<String>,
    /// Cut these nodes and zones off from the rest of the cluster. They can still reach each other. Repeat
    /// the option to create more partitions
    #[arg(long, value_name = "NAME,...")]
    isolate: Vec<String>,
    /// Cut the link between two nodes or zones. Both still reach the others
    #[arg(long, value_name = "NAME/NAME", value_delimiter = ',')]
    cut: Vec<String>,
    /// Output format
    #[arg(long, value_enum, default_value_t)]
    format: Format,
    /// The maximum number of failure sets to try per component
    #[arg(long, value_name = "SETS", default_value_t = Simulation::BUDGET, conflicts_with_all = ["fail", "isolate", "cut"])]
    budget: usize,
}

pub(super) fn run(args: &Args) -> Result<Exit, Failure> {
    // The configuration files tell how a product replicates. All other answers need none of them.
    let Text { source, broken } = args.input.text()?;
    let mut report =
        args.input.look(&source, broken.clone(), Some(&SourceArgs::INSIDE_ONLY.project(&args.input)));
    if report.topology.is_none() {
        report = args.input.look(&source, broken, None);
        if report.topology.is_some() {
            super::tell(
                "note: a `source` is outside the project or cannot be used, so the configuration files are not read\n",
            );
        }
    }
    let (Some(topology), Some(flows)) = (&report.topology, &report.flows) else {
        return Err(Failure::Topology(source, report.findings));
    };
    let simulation = Simulation::with_flows(topology, flows);
    let exit = simulated(args, &simulation)?;
    let errors = report.findings.iter().filter(|finding| finding.severity == Severity::Error).count();
    if errors > 0 {
        let noun = if errors == 1 { "error" } else { "errors" };
        let file = args.input.file().map_or_else(|| "-".to_owned(), |path| path.display().to_string());
        super::tell(&format!("note: this topology has {errors} {noun}; run `rancher-gen validate {file}`\n"));
    }
    Ok(exit)
}

fn simulated(args: &Args, simulation: &Simulation<'_>) -> Result<Exit, Failure> {
    if args.fail.is_empty() && args.isolate.is_empty() && args.cut.is_empty() {
        let search = simulation.search_losses(args.budget);
        super::print(&match args.format {
            Format::Human => smallest::human(simulation, &search),
            Format::Json => super::json(&failure::smallest::json(simulation, &search)),
        })?;
        if search.is_partial() {
            super::tell(&format!(
                "note: the search stopped at {} sets per component; raise --budget to finish\n",
                search.budget
            ));
            return Ok(Exit::Uncertain);
        }
        return Ok(Exit::Done);
    }
    let question = Question { fail: args.fail.clone(), isolate: args.isolate.clone(), cut: args.cut.clone() };
    let outcome = question.answer(simulation)?;
    super::print(&match args.format {
        Format::Human => outcome::human(simulation, &outcome),
        Format::Json => super::json(&failure::outcome::json(simulation, &outcome)),
    })?;
    Ok(match Availability::of(simulation, &outcome) {
        Availability::Whole => Exit::Done,
        Availability::Partial | Availability::MayBeLost => Exit::Uncertain,
        Availability::Lost => Exit::No,
    })
}
