//! The steps of a deployment with all that a user has to know before, and their text.

use std::fmt;

use indexmap::IndexMap;
use rancher_topology::rollout;
use schemars::JsonSchema;
use serde::Serialize;

use super::backup::{self, Backup};
use super::task::Task;
use crate::answers::failure::words::listed;
use crate::deploy::history::Deployment;
use crate::deploy::refusal::Obstacle;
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
    /// The steps as the model has checked them, from the first earlier topology.
    #[serde(skip)]
    pub(crate) outline: Option<rollout::Plan>,
    /// The number for `rollback --to`, if the cluster is rolled back. `deploy` would undo that rollback.
    #[serde(skip)]
    pub(crate) last_rollback: Option<u64>,
    /// True if a service gets backups again after a reset to a snapshot. That needs no step.
    #[serde(skip)]
    pub(crate) resumes_backups: bool,
    #[serde(skip)]
    pub(in crate::deploy) changes_nodes: bool,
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

    /// False if the nodes run the version already. The tasks are then only builds, or orders of certificates.
    pub(crate) const fn changes_nodes(&self) -> bool {
        self.changes_nodes
    }

    /// Adds an interruption, or a further period of a known one.
    pub(in crate::deploy) fn interrupt(&mut self, name: &str, period: Option<String>, reason: String) {
        let known = self.interruptions.iter_mut().find(|known| known.name == name && known.reason == reason);
        let Some(known) = known else {
            let steps = Vec::from_iter(period);
            return self.interruptions.push(Interruption { name: name.to_owned(), reason, steps });
        };
        if let Some(period) = period
            && !known.steps.contains(&period)
        {
            known.steps.push(period);
        }
    }

    /// Adds a reason why availability is not promised.
    pub(in crate::deploy) fn add_unchecked(&mut self, reason: String) {
        if !self.unchecked.contains(&reason) {
            self.unchecked.push(reason);
        }
    }

    pub(in crate::deploy) fn refuse(&mut self, obstacle: Obstacle) {
        if !self.obstacles.contains(&obstacle) {
            self.obstacles.push(obstacle);
        }
    }

    #[must_use]
    pub(crate) fn interruptions_table(&self) -> String {
        let mut names: IndexMap<_, Vec<&str>> = IndexMap::new();
        for interruption in &self.interruptions {
            names.entry((&interruption.steps, &interruption.reason)).or_default().push(&interruption.name);
        }
        let mut rows = Vec::new();
        for ((steps, reason), names) in names {
            rows.push([listed(&names), listed(steps), reason.clone()]);
        }
        narrow_table(["INTERRUPTED", "STEP", "BECAUSE"], &rows)
    }

    /// Returns the steps, with the notes and the warnings below them.
    #[must_use]
    pub(crate) fn steps_table(&self) -> String {
        let rows = self.step_rows();
        let mut remarks: String = self.notes.iter().map(|note| paragraph("note: ", note)).collect();
        remarks.extend(self.warnings.iter().map(|warning| paragraph("warning: ", warning)));
        let gap = if remarks.is_empty() || rows.is_empty() { "" } else { "\n" };
        narrow_table(["STEP", "NODE", "WHAT HAPPENS"], &rows) + &remarks + gap
    }

    /// The tasks of a node in one step share a sentence, and consecutive nodes with the same sentence share a row.
    /// A range of steps means one node after another, so each batch has its own row.
    fn step_rows(&self) -> Vec<[String; 3]> {
        struct Turn<'a> {
            step: usize,
            node: &'a str,
            sentence: String,
        }
        let mut turns = Vec::new();
        for tasks in self.tasks.chunk_by(|task, next| task.step == next.step && task.node == next.node) {
            let descriptions: Vec<&str> = tasks.iter().map(|task| task.description.as_str()).collect();
            turns.push(Turn { step: tasks[0].step, node: &tasks[0].node, sentence: descriptions.join("; ") });
        }
        let mut rows = Vec::new();
        let mut sizes: IndexMap<usize, usize> = IndexMap::new();
        for turn in &turns {
            *sizes.entry(turn.step).or_default() += 1;
        }
        let shares_row = |turn: &Turn<'_>, next: &Turn<'_>| {
            let are_alone = sizes[&turn.step] == 1 && sizes[&next.step] == 1;
            turn.sentence == next.sentence && (turn.step == next.step || are_alone)
        };
        for turns in turns.chunk_by(shares_row) {
            let (first, last) = (turns[0].step, turns[turns.len() - 1].step);
            let steps = if first == last { first.to_string() } else { format!("{first} to {last}") };
            let nodes: Vec<&str> = turns.iter().map(|turn| turn.node).collect();
            rows.push([steps, listed(&nodes), turns[0].sentence.clone()]);
        }
        rows
    }
}

impl fmt::Display for Plan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&backup::table(&self.backups))?;
        if self.stays_available() && self.changes_nodes {
            f.write_str("all services stay available\n\n")?;
        }
        f.write_str(&self.interruptions_table())?;
        if !self.unchecked.is_empty() {
            let reasons: String = self.unchecked.iter().map(|reason| paragraph("  ", reason)).collect();
            writeln!(f, "availability is not promised:\n{reasons}")?;
        }
        f.write_str(&self.steps_table())?;
        match &self.last_deployment {
            Some(last) if self.changes_nodes => {
                writeln!(f, "{}", paragraph("last deployment: ", &last.to_string()))
            }
            _ => Ok(()),
        }
    }
}
