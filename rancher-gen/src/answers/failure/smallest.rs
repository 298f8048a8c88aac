//! The answer of `simulate` without `--fail`: the smallest failures that take down each component.

use std::collections::BTreeSet;

use rancher_topology::Topology;
use rancher_topology::failure::{
    Cut, Durability, Found, Outcome, Search, Simulation, SmallestFailures, Subject, Thing,
};
use serde::Serialize;

use super::outcome::{Lost, Named, json_failovers, json_lost, json_partly_lost, mesh_of};
use super::{partition, verdict, words, writes};

/// The maximum number of rows per component in text output. JSON is complete.
const MOST: usize = 12;

/// A family of failure sets that take a component down, or a remark on the search.
pub(crate) struct Row<'s> {
    /// The number of failures in each set.
    pub size: String,
    pub text: String,
    pub cut: Option<&'s Cut>,
}

/// Describes the smallest failures of one component.
pub(crate) fn rows<'s>(simulation: &Simulation<'_>, answer: &'s SmallestFailures) -> Vec<Row<'s>> {
    let mut rows = found(simulation, &answer.smallest, "");
    rows.extend(answer.nodes.iter().flat_map(|nodes| found(simulation, nodes, "nodes only: ")));
    rows
}

/// Returns the kind, the names and the losses of each single failure.
pub(crate) fn singles(simulation: &Simulation<'_>, search: &Search) -> Vec<[String; 3]> {
    let rows = search.singles.iter().map(|single| {
        let names: Vec<&str> =
            single.failures.iter().map(|failure| simulation.failure_name(*failure)).collect();
        let kind = single.failures.first().map_or("", |failure| words::failure_kind(*failure));
        let of = if names.len() > 1 { "each of " } else { "" };
        [kind.to_owned(), format!("{of}{}", words::listed(&names)), loses(simulation, &single.outcome)]
    });
    rows.collect()
}

/// Returns the notes on the failovers that single failures cause, and on the confirmed writes that they may cost.
pub(crate) fn notes(simulation: &Simulation<'_>, search: &Search) -> Vec<String> {
    let failovers = search.singles.iter().flat_map(|single| simulation.failovers(&single.outcome));
    let names: BTreeSet<String> = failovers.map(|thing| simulation.thing_name(thing)).collect();
    let mut notes = Vec::new();
    if !names.is_empty() {
        notes.push(format!(
            "a failover briefly interrupts the clients of {}",
            words::listed(&Vec::from_iter(names))
        ));
    }
    let mut noted = BTreeSet::new();
    for fate in search.singles.iter().flat_map(|single| simulation.writes(&single.outcome)) {
        if fate.durability == Durability::Kept || !noted.insert(fate.thing) {
            continue;
        }
        let (name, explanation) = (simulation.thing_name(fate.thing), writes::explanation(&fate));
        notes.push(if fate.durability == Durability::AtRisk {
            format!("one failure can cost confirmed writes of {name}: {explanation}")
        } else {
            format!("it is unknown whether a failure costs confirmed writes of {name}: {explanation}")
        });
    }
    notes
}

/// Returns the kind and the name of a component.
pub(crate) fn subject(simulation: &Simulation<'_>, subject: Subject) -> (&'static str, String) {
    let topology = simulation.topology();
    match subject {
        Subject::Quorum(id) => ("quorum", topology[id].name.to_string()),
        Subject::Service(id) => ("service", topology[id].name.to_string()),
        Subject::Mesh(id) => ("tunnels", topology[id].name.to_string()),
        Subject::Entry(id) => ("entry-point", simulation.thing_name(Thing::Entry(id))),
        Subject::Database(id) => ("database", topology[id].name.to_string()),
        _ => ("", String::new()),
    }
}

fn found<'s>(simulation: &Simulation<'_>, found: &'s Found, among: &str) -> Vec<Row<'s>> {
    let row =
        |size: &str, text: &str, cut| Row { size: size.to_owned(), text: format!("{among}{text}"), cut };
    let (size, cuts, mut rows) = match found {
        Found::Sets { size, cuts } => (size.to_string(), cuts, Vec::new()),
        Found::NotSearched { from, cuts } => {
            let stopped = row("?", &format!("search stopped partway through sets of size {from}"), None);
            (format!("{from}?"), cuts, vec![stopped])
        }
        Found::Nothing => return vec![row("-", "only its own failure", None)],
    };
    rows.extend(cuts.iter().take(MOST).map(|cut| row(&size, &words::cut(simulation, cut), Some(cut))));
    if cuts.len() > MOST {
        rows.push(row("", &format!("and {} more (--format json)", cuts.len() - MOST), None));
    }
    rows
}

/// Lists the lost components. A completely lost mesh is listed once, by its own name.
fn loses(simulation: &Simulation<'_>, outcome: &Outcome) -> String {
    let topology = simulation.topology();
    let lost: BTreeSet<Thing> = outcome.lost().map(|(thing, _)| thing).collect();
    let proxies = simulation.dead_proxies(outcome);
    if lost.is_empty() && proxies.is_empty() && outcome.stranded.is_empty() {
        return "nothing".to_owned();
    }
    if is_everything(topology, outcome) {
        return "everything".to_owned();
    }
    let (mut names, mut seen) = (Vec::new(), BTreeSet::new());
    for (thing, loss) in outcome.lost() {
        let mesh = mesh_of(topology, thing)
            .filter(|mesh| topology[*mesh].services.iter().all(|id| lost.contains(&Thing::Service(*id))));
        let mut name =
            mesh.map_or_else(|| simulation.thing_name(thing), |mesh| topology[mesh].name.to_string());
        if !loss.certain {
            name.push_str(" (possibly)");
        }
        if seen.insert(name.clone()) {
            names.push(name);
        }
    }
    names.extend(
        proxies.iter().map(|(id, _)| format!("{} for some clients (round robin)", topology[*id].name)),
    );
    let stranded =
        outcome.stranded.iter().map(|stranded| format!("{} on some nodes", topology[stranded.service].name));
    names.extend(stranded);
    names.dedup();
    names.join(", ")
}

fn is_everything(topology: &Topology, outcome: &Outcome) -> bool {
    let servers = topology.service_ids().filter(|id| !topology[*id].is_job());
    let all = servers.map(Thing::Service).chain(topology.database_ids().map(Thing::Database));
    topology.services.iter().any(|service| !service.is_job())
        && all.into_iter().all(|thing| outcome.losses.contains_key(&thing))
        && outcome.losses.values().all(|loss| loss.certain)
}

#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
struct Report {
    smallest: Vec<Answer>,
    singles: Vec<Single>,
    /// The maximum number of sets tried per component.
    budget: usize,
    /// True if the search finished within the budget.
    complete: bool,
}

#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
struct Answer {
    kind: &'static str,
    name: String,
    of_all: Sets,
    #[serde(skip_serializing_if = "Option::is_none")]
    of_nodes_alone: Option<Sets>,
}

#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
struct Sets {
    /// False if the search stopped partway through the sets of size `no-fewer-than`.
    searched: bool,
    /// The minimum number of failures for an outage. Absent if no set causes one.
    #[serde(skip_serializing_if = "Option::is_none")]
    no_fewer_than: Option<usize>,
    sets: Vec<Set>,
}

#[derive(Serialize)]
struct Set {
    certain: bool,
    /// A set combines `count` failures from each entry.
    take: Vec<Take>,
}

#[derive(Serialize)]
struct Take {
    count: usize,
    /// The candidates. Each is one failure, or several with the same effect.
    of: Vec<Vec<Named>>,
}

#[derive(Serialize)]
struct Single {
    failures: Vec<Named>,
    loses: Vec<Lost>,
    failovers: Vec<Named>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    partly_lost: Vec<Named>,
    /// The worst fate of any confirmed write, including those on the failed disks alone.
    durability: String,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    writes: Vec<writes::WritesJson>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    stranded: Vec<partition::StrandedJson>,
}

pub(crate) fn json(simulation: &Simulation<'_>, search: &Search) -> impl Serialize + use<> {
    let named = |failure: &rancher_topology::failure::Failure| Named {
        kind: words::failure_kind(*failure),
        name: simulation.failure_name(*failure).to_owned(),
    };
    let set = |cut: &Cut| Set {
        certain: cut.certain,
        take: cut
            .choices
            .iter()
            .map(|choice| Take {
                count: choice.count,
                of: choice.of.iter().map(|alike| alike.iter().map(named).collect()).collect(),
            })
            .collect(),
    };
    let sets = |found: &Found| match found {
        Found::Sets { size, cuts } => {
            Sets { searched: true, no_fewer_than: Some(*size), sets: cuts.iter().map(set).collect() }
        }
        Found::Nothing => Sets { searched: true, no_fewer_than: None, sets: Vec::new() },
        Found::NotSearched { from, cuts } => {
            Sets { searched: false, no_fewer_than: Some(*from), sets: cuts.iter().map(set).collect() }
        }
    };
    Report {
        smallest: search
            .answers
            .iter()
            .map(|answer| {
                let (kind, name) = subject(simulation, answer.subject);
                let (of_all, of_nodes_alone) = (sets(&answer.smallest), answer.nodes.as_ref().map(sets));
                Answer { kind, name, of_all, of_nodes_alone }
            })
            .collect(),
        singles: search
            .singles
            .iter()
            .map(|single| Single {
                failures: single.failures.iter().map(named).collect(),
                loses: json_lost(simulation, &single.outcome),
                failovers: json_failovers(simulation, &single.outcome),
                partly_lost: json_partly_lost(simulation, &single.outcome),
                durability: writes::json_verdict(verdict::durability(simulation, &single.outcome)),
                writes: writes::json(simulation, &single.outcome),
                stranded: partition::json_stranded(simulation, &single.outcome),
            })
            .collect(),
        budget: search.budget,
        complete: !search.is_partial(),
    }
}
