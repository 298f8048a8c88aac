//! The answers of `simulate`.

mod data;
pub mod outcome;
pub mod smallest;
pub mod words;

use rancher_topology::failure::{Failure, NotNamed, Simulation};

use super::InvalidQuestion;

/// Resolves the names given to `--fail`. Reports all invalid names at once.
pub fn named(simulation: &Simulation<'_>, names: &[String]) -> Result<Vec<Failure>, InvalidQuestion> {
    let (mut failures, mut lines) = (Vec::new(), Vec::new());
    for name in names {
        match simulation.named(name) {
            Ok(found) => failures.extend(found),
            Err(NotNamed::Several(names)) => {
                lines.extend([
                    format!("--fail: `{name}` is ambiguous"),
                    format!("write {}", names.join(" or ")),
                ]);
            }
            Err(NotNamed::Unknown(near)) => lines.extend([
                format!("--fail: unknown name `{name}`"),
                near.map_or_else(
                    || "name a node, zone, service, role, database or load balancer".to_owned(),
                    |near| format!("did you mean `{near}`?"),
                ),
            ]),
        }
    }
    let mut lines = lines.into_iter();
    lines.next().map_or(Ok(failures), |message| Err(InvalidQuestion { message, more: lines.collect() }))
}
