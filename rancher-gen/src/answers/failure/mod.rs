//! The answers of `simulate`.

pub(crate) mod data;
pub(crate) mod outcome;
pub(crate) mod partition;
pub(crate) mod smallest;
pub(crate) mod verdict;
pub(crate) mod words;
pub(crate) mod writes;

use rancher_topology::failure::{Location, NotNamed, Outcome, Partition, Simulation};

use super::InvalidQuestion;

/// The most partitions in one question. The time grows with the cube of their number.
const MOST_PARTITIONS: usize = 100;

/// The values of the options of `simulate`.
#[derive(Default)]
pub(crate) struct Question {
    pub fail: Vec<String>,
    /// Each is a list of nodes and zones, separated by commas.
    pub isolate: Vec<String>,
    /// Each is `NAME/NAME`.
    pub cut: Vec<String>,
}

impl Question {
    /// Simulates the failures and partitions. Reports all invalid names at once.
    pub(crate) fn answer(&self, simulation: &Simulation<'_>) -> Result<Outcome, InvalidQuestion> {
        if self.isolate.len() + self.cut.len() > MOST_PARTITIONS {
            let message = format!("a question can have up to {MOST_PARTITIONS} partitions");
            return Err(InvalidQuestion::new(message, "name zones, or several nodes in one --isolate"));
        }
        let (mut failures, mut partitions, mut lines) = (Vec::new(), Vec::new(), Vec::new());
        for name in &self.fail {
            match simulation.named(name) {
                Ok(found) => failures.extend(found),
                Err(error) => {
                    let kinds = "a node, zone, service, role, database or load balancer";
                    lines.extend(not_named("--fail", name, error, kinds));
                }
            }
        }
        for list in &self.isolate {
            partitions.push(Partition::Isolate(locations(
                simulation,
                "--isolate",
                list.split(','),
                &mut lines,
            )));
        }
        for link in &self.cut {
            let ends: Vec<&str> = link.split('/').collect();
            if ends.len() != 2 {
                lines.extend([
                    format!("--cut: `{link}` is not a link"),
                    "write two nodes or zones with a slash between them: `--cut db-1/db-2`".to_owned(),
                ]);
                continue;
            }
            match locations(simulation, "--cut", ends.into_iter(), &mut lines)[..] {
                [first, second] if first == second => lines.extend([
                    format!("--cut: both ends of `{link}` are the same"),
                    "name two different nodes or zones".to_owned(),
                ]),
                [first, second] => partitions.push(Partition::Cut(first, second)),
                _ => {}
            }
        }
        let mut lines = lines.into_iter();
        match lines.next() {
            Some(message) => Err(InvalidQuestion { message, more: lines.collect() }),
            None => Ok(simulation.partitioned(&failures, &partitions)),
        }
    }
}

/// Resolves the names of nodes and zones. Adds the errors to `lines`.
fn locations<'n>(
    simulation: &Simulation<'_>,
    option: &str,
    names: impl Iterator<Item = &'n str>,
    lines: &mut Vec<String>,
) -> Vec<Location> {
    let mut found = Vec::new();
    for name in names.map(str::trim) {
        match simulation.location(name) {
            Ok(location) => found.push(location),
            Err(error) => lines.extend(not_named(option, name, error, "a node or a zone")),
        }
    }
    found
}

/// Returns the problem and its remedy.
fn not_named(option: &str, name: &str, error: NotNamed, kinds: &str) -> [String; 2] {
    match error {
        NotNamed::Several(names) => {
            [format!("{option}: `{name}` is ambiguous"), format!("write {}", names.join(" or "))]
        }
        NotNamed::Unknown(near) => [
            format!("{option}: unknown name `{name}`"),
            near.map_or_else(|| format!("name {kinds}"), |near| format!("did you mean `{near}`?")),
        ],
    }
}
