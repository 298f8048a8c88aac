//! `rancher-gen simulate`.

mod failovers;
mod found;
mod left;
pub(super) mod words;

use rancher_gen::exit::Exit;
use rancher_topology::Severity;
use rancher_topology::failure::{self as model, NotNamed, Simulation};

use super::input::Input;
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

Exit codes with --fail:
  0  nothing is lost; a failover can still interrupt clients briefly
  1  at least one component is lost
  5  unknown: it depends on the zone that the provider chose for a database

Without --fail, the exit code is 5 if the search is incomplete (see --budget).")]
pub(super) struct Args {
    #[command(flatten)]
    input: Input,
    /// The nodes, zones, services, roles, databases or load balancers to fail. Add the kind to an ambiguous name, as in
    /// `zone:NAME`
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    fail: Vec<String>,
    /// Output format
    #[arg(long, value_enum, default_value_t)]
    format: Format,
    /// The maximum number of failure sets to try per component
    #[arg(long, value_name = "SETS", default_value_t = Simulation::BUDGET, conflicts_with = "fail")]
    budget: usize,
}

pub(super) fn run(args: &Args) -> Result<Exit, Failure> {
    let (source, report) = args.input.report(None)?;
    let Some(topology) = &report.topology else {
        return Err(Failure::Topology(source, report.findings));
    };
    let simulation = Simulation::of(topology);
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
    if args.fail.is_empty() {
        let search = simulation.search_losses(args.budget);
        super::print(&match args.format {
            Format::Human => found::human(simulation, &search),
            Format::Json => found::json(simulation, &search),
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
    let outcome = simulation.outcome(&failures(simulation, &args.fail)?);
    super::print(&match args.format {
        Format::Human => left::human(simulation, &outcome),
        Format::Json => left::json(simulation, &outcome),
    })?;
    Ok(if outcome.nothing_is_lost() {
        Exit::Done
    } else if outcome.lost().any(|(_, loss)| loss.certain) {
        Exit::No
    } else {
        Exit::Uncertain
    })
}

/// Resolves the names given to `--fail`. Reports all invalid names at once.
fn failures(simulation: &Simulation<'_>, names: &[String]) -> Result<Vec<model::Failure>, Failure> {
    let mut failures = Vec::new();
    let mut wrong: Vec<(String, String)> = Vec::new();
    for name in names {
        match simulation.named(name) {
            Ok(found) => failures.extend(found),
            Err(NotNamed::Several(names)) => {
                wrong.push((
                    format!("--fail: `{name}` is ambiguous"),
                    format!("write {}", names.join(" or ")),
                ));
            }
            Err(NotNamed::Unknown(near)) => wrong.push((
                format!("--fail: unknown name `{name}`"),
                near.map_or_else(
                    || "name a node, zone, service, role, database or load balancer".to_owned(),
                    |near| format!("did you mean `{near}`?"),
                ),
            )),
        }
    }
    let mut wrong = wrong.into_iter();
    let Some((message, help)) = wrong.next() else { return Ok(failures) };
    let first = Failure::said(Exit::Usage, message).and(help);
    Err(wrong.fold(first, |all, (message, help)| all.and(message).and(help)))
}
