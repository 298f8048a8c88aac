//! The result of the planner: the plan that the user reads, and the steps behind it.

use std::collections::BTreeMap;

use rancher_topology::Topology;
use rancher_topology::topology::NodeId;

use crate::deploy::builds::Builds;
use crate::deploy::history::{Handover, SingleJob};
use crate::deploy::report::Plan;
use crate::deploy::step::move_data::DataMove;
use crate::deploy::step::{Change, Stage, Step, StepEffect, members, restore};

#[derive(Default)]
pub(in crate::deploy) struct Schedule {
    pub(in crate::deploy) plan: Plan,
    /// It is private, so that a phase can only append.
    steps: Vec<Box<dyn Step>>,
    pub(in crate::deploy) builds: Builds,
    /// The jobs that run again, although their version has succeeded.
    pub(in crate::deploy) reruns: Vec<String>,
    /// The state of the jobs with `scale: 1` before the first step, by their names.
    pub(in crate::deploy) single_jobs: BTreeMap<String, SingleJob>,
    /// The names of the jobs that have succeeded on another node, each with its new node.
    pub(in crate::deploy) adopted_jobs: Vec<(NodeId, String)>,
    /// The lost folders that their services can do without.
    pub(in crate::deploy) dispensable: Vec<(NodeId, String)>,
    /// The services that get their data from another place, by their names.
    pub(in crate::deploy) handovers: BTreeMap<String, Handover>,
    /// The data that each restored service gets, as the nodes record it.
    pub(in crate::deploy) choices: BTreeMap<String, String>,
    /// The quorums whose voters the steps change, so that the user needs no command of their product.
    pub(super) managed_quorums: std::collections::BTreeSet<rancher_topology::topology::ServiceId>,
    /// The quorums that a step founds anew.
    pub(super) refounded_quorums: std::collections::BTreeSet<rancher_topology::topology::ServiceId>,
    /// True if a rollback cannot undo the steps.
    pub(in crate::deploy) is_final: bool,
}

impl Schedule {
    /// Adds a step and its tasks, and returns its number.
    pub(super) fn append(&mut self, topology: &Topology, step: impl Step + 'static) -> usize {
        // The stages run one after another, so any other order would not be the printed one.
        debug_assert!(self.steps.last().is_none_or(|last| last.stage() <= step.stage()));
        let number = self.steps.len() + 1;
        for mut task in step.tasks(topology, &self.builds) {
            task.step = number;
            self.plan.tasks.push(task);
        }
        self.plan.changes_nodes |= matches!(step.stage(), Stage::Download | Stage::Change);
        self.steps.push(Box::new(step));
        number
    }

    /// Returns the steps with their numbers.
    pub(in crate::deploy) fn steps(&self) -> impl Iterator<Item = (usize, &dyn Step)> {
        (1..).zip(self.steps.iter().map(Box::as_ref))
    }

    pub(in crate::deploy) fn steps_of(&self, stage: Stage) -> Vec<(usize, &dyn Step)> {
        self.steps().filter(|(_, step)| step.stage() == stage).collect()
    }

    /// Returns the number of the last step that changes a node, or 0.
    pub(super) fn last_change(&self) -> usize {
        let changes =
            self.steps().filter(|(_, step)| matches!(step.stage(), Stage::Download | Stage::Change));
        changes.last().map_or(0, |(number, _)| number)
    }

    /// Returns the effects of all steps, in their order.
    pub(in crate::deploy) fn effects(&self) -> impl Iterator<Item = StepEffect<'_>> {
        self.steps.iter().flat_map(|step| step.effects())
    }

    pub(in crate::deploy) fn installations(&self) -> impl Iterator<Item = &Change> {
        self.effects().filter_map(StepEffect::installation)
    }

    /// True if a step can give a database another leader on purpose.
    pub(in crate::deploy) fn can_switch_over(&self, topology: &Topology) -> bool {
        let actions = [members::ACTION, restore::ACTION];
        let changes_members = self.plan.tasks.iter().any(|task| actions.contains(&task.action));
        members::switching_services(topology).any(|service| {
            let database = topology.database_cluster_of(service);
            let stops_member = |effect: StepEffect<'_>| match effect {
                // The job restarts the members for a changed setting.
                StepEffect::RunsJob { job, .. } => database.is_some_and(|database| job == database.setup),
                _ => effect.services().iter().any(|change| change.name == topology[service].name.as_str()),
            };
            changes_members || self.effects().any(stops_member)
        })
    }

    pub(in crate::deploy) fn moves(&self) -> Vec<&DataMove> {
        let mut moves = Vec::new();
        for effect in self.effects() {
            if let StepEffect::MovesData(data_move) = effect {
                moves.push(data_move);
            }
        }
        moves
    }
}
