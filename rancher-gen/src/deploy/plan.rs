//! The steps of a deployment with all that a user has to know before, and their text.

use std::fmt;

use indexmap::IndexMap;
use rancher_topology::rollout;
use rancher_topology::topology::NodeId;
use schemars::JsonSchema;
use serde::Serialize;

use super::backups::{self, Backup};
use super::builds::Builds;
use super::history::Deployment;
use super::obstacle::Obstacle;
use super::steps::Step;
use super::tasks::Task;
use crate::answers::failure::words::listed;
use crate::table::{narrow_table, paragraph};

/// The steps from the state of a cluster to a version. `Display` prints all but the obstacles.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub struct Plan {
    /// The services and listeners that the steps interrupt.
    pub interruptions: Vec<Interruption>,
    /// The reasons why availability is not promised.
    pub unchecked: Vec<String>,
    /// The steps, node by node.
    pub tasks: Vec<Task>,
    /// Further facts about the steps and the nodes.
    pub notes: Vec<String>,
    /// Signs that the deployment is a mistake, which do not stop it.
    pub warnings: Vec<String>,
    /// The reasons why the deployment must not start.
    pub obstacles: Vec<Obstacle>,
    /// For a restore, the backups of its services, the oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub backups: Vec<Backup>,
    /// The deployment before this one.
    pub last_deployment: Option<Deployment>,
    #[serde(skip)]
    pub(super) steps: Vec<Step>,
    /// The steps as the model has checked them, from the first earlier topology.
    #[doc(hidden)]
    #[serde(skip)]
    pub outline: Option<rollout::Plan>,
    #[serde(skip)]
    pub(super) builds: Builds,
    /// The jobs that run again, although their version has succeeded.
    #[serde(skip)]
    pub(super) reruns: Vec<String>,
    /// The lost folders that their services can do without.
    #[serde(skip)]
    pub(super) dispensable: Vec<(NodeId, String)>,
    /// True if a rollback cannot undo the steps.
    #[serde(skip)]
    pub(super) is_final: bool,
}

/// A time in which a service or a listener is down, or can be.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct Interruption {
    /// The service or the listener.
    pub name: String,
    /// The cause, for people.
    pub reason: String,
    /// Its periods, such as `2 to 3`.
    #[serde(skip)]
    steps: Vec<String>,
}

impl Plan {
    /// True if every state between two steps was checked, and nothing is interrupted or refused.
    #[must_use]
    pub const fn stays_available(&self) -> bool {
        self.interruptions.is_empty() && self.unchecked.is_empty() && self.obstacles.is_empty()
    }

    pub(super) fn interrupt(&mut self, name: &str, steps: Option<String>, reason: String) {
        match self.interruptions.iter_mut().find(|one| one.name == name && one.reason == reason) {
            Some(known) => known.steps.extend(steps.filter(|steps| !known.steps.contains(steps))),
            None => self.interruptions.push(Interruption {
                name: name.to_owned(),
                reason,
                steps: Vec::from_iter(steps),
            }),
        }
    }

    pub(super) fn doubt(&mut self, reason: String) {
        if !self.unchecked.contains(&reason) {
            self.unchecked.push(reason);
        }
    }

    pub(super) fn refuse(&mut self, obstacle: Obstacle) {
        if !self.obstacles.contains(&obstacle) {
            self.obstacles.push(obstacle);
        }
    }

    #[doc(hidden)]
    #[must_use]
    pub fn interruptions_table(&self) -> String {
        let mut names: IndexMap<_, Vec<&str>> = IndexMap::new();
        for one in &self.interruptions {
            names.entry((&one.steps, &one.reason)).or_default().push(&one.name);
        }
        let rows =
            names.into_iter().map(|((steps, reason), names)| [listed(&names), listed(steps), reason.clone()]);
        narrow_table(["INTERRUPTED", "STEP", "BECAUSE"], &rows.collect::<Vec<_>>())
    }

    /// Returns the steps, with the notes and the warnings below them.
    #[doc(hidden)]
    #[must_use]
    pub fn steps_table(&self) -> String {
        let row = |same: &[Task]| {
            let (first, last) = (same[0].step, same[same.len() - 1].step);
            let steps = if first == last { first.to_string() } else { format!("{first} to {last}") };
            let nodes: Vec<&str> = same.iter().map(|task| task.node.as_str()).collect();
            [steps, listed(&nodes), same[0].description.clone()]
        };
        let rows: Vec<_> =
            self.tasks.chunk_by(|one, other| one.description == other.description).map(row).collect();
        let notes = self.notes.iter().map(|note| paragraph("note: ", note));
        let notes: String =
            notes.chain(self.warnings.iter().map(|text| paragraph("warning: ", text))).collect();
        let gap = if notes.is_empty() || rows.is_empty() { "" } else { "\n" };
        narrow_table(["STEP", "NODE", "WHAT HAPPENS"], &rows) + &notes + gap
    }
}

impl fmt::Display for Plan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&backups::table(&self.backups))?;
        if self.stays_available() && !self.tasks.is_empty() {
            f.write_str("all services stay available\n\n")?;
        }
        f.write_str(&self.interruptions_table())?;
        if !self.unchecked.is_empty() {
            let reasons: String = self.unchecked.iter().map(|reason| paragraph("  ", reason)).collect();
            writeln!(f, "availability is not promised:\n{reasons}")?;
        }
        f.write_str(&self.steps_table())?;
        match &self.last_deployment {
            Some(last) if !self.tasks.is_empty() => {
                writeln!(f, "{}", paragraph("last deployment: ", &last.to_string()))
            }
            _ => Ok(()),
        }
    }
}
