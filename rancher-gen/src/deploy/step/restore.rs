//! Runs one part of a restore on some nodes at the same time. `plan/phases/restore.rs` has the order of the parts.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};

use itertools::Itertools as _;
use rancher_topology::Topology;
use rancher_topology::topology::NodeId;

use super::{Errors, Step, StepContext, at_once};
use crate::deploy::builds::Builds;
use crate::deploy::report::Task;
use crate::remote::protocol::backups::{Choice, RestoreAction};

pub(in crate::deploy) const ACTION: &str = "restore";

#[derive(Default)]
pub(in crate::deploy) struct RestoreStep {
    pub(in crate::deploy) work: RestoreWork,
    /// The nodes of `work` without an installation. No service runs there, but `uninstall` can have left data.
    pub(in crate::deploy) new_nodes: Vec<NodeId>,
    /// The backup in words, such as `the backup of 2026-03-01 03:00:00 UTC`.
    pub(in crate::deploy) backup: String,
    /// The service whose data this step replaces. It is also set if no node has work, so that this cannot pass for success.
    pub(in crate::deploy) replaces: Option<String>,
    /// True if a database gets a new data folder on each member.
    pub(in crate::deploy) replaces_members: bool,
    /// True if an earlier step has stopped members of that database, which therefore cannot become healthy.
    pub(in crate::deploy) is_after_halt: bool,
    /// It runs after `work`, and records on the nodes that the restore has ended.
    pub(in crate::deploy) marks: RestoreWork,
}

/// The actions of each node. A node has one, or else a `Begin` or an `End` for each of its services.
pub(in crate::deploy) type RestoreWork = BTreeMap<NodeId, Vec<RestoreAction>>;

impl Step for RestoreStep {
    fn tasks(&self, topology: &Topology, _: &Builds) -> Vec<Task> {
        let mut tasks = Vec::new();
        for (node, actions) in &self.work {
            tasks.push(Task::new(&topology[*node].name, ACTION, self.describe(topology, *node, actions)));
        }
        tasks
    }

    fn run(&self, context: &StepContext<'_>, number: usize) -> Result<(), Errors> {
        // An earlier step can have started the empty server that gets the dump.
        context.await_quorums(|_| !self.is_after_halt)?;
        let has_replaced_data = AtomicBool::new(false);
        at_once(&Vec::from_iter(&self.work), |&(node, actions)| {
            let host = context.host(*node);
            context.task(number, ACTION, &host.name, || {
                for action in actions {
                    let progress = context.ask(host, action)?;
                    has_replaced_data.fetch_or(progress.has_replaced_data, Ordering::Relaxed);
                }
                Ok(())
            })
        })?;
        // Of several members, only the active one loads a dump. Each of them succeeds if none is active.
        if let Some(service) = &self.replaces
            && !has_replaced_data.into_inner()
        {
            return Err(vec![format!("no member of {service} was active")]);
        }
        for (node, actions) in &self.marks {
            for action in actions {
                context.ask(context.host(*node), action)?;
            }
        }
        Ok(())
    }
}

impl RestoreStep {
    fn describe(&self, topology: &Topology, node: NodeId, actions: &[RestoreAction]) -> String {
        let backup = &self.backup;
        match &actions[0] {
            RestoreAction::Receive { .. } => format!("receives {backup}"),
            RestoreAction::Freeze { service } if is_loaded_in_place(topology, service) => {
                format!("makes the last dump of {service} with the old version")
            }
            RestoreAction::Load { service, choice: Choice::Upgrade } => {
                format!("takes the lead of {service}, loads that dump, and compares the rows")
            }
            RestoreAction::Freeze { service } => {
                format!("stops {service}, and dumps its data with the old image and without a network")
            }
            RestoreAction::CheckLocales { service } => format!("checks the locales for {service}"),
            RestoreAction::CheckRoom { service } => format!("checks the room for a copy of {service}"),
            RestoreAction::Halt { service } => format!("stops {service}"),
            RestoreAction::Exchange { service, .. } => {
                format!(
                    "archives the last writes of {service}, sets its current data aside, and lets it lead with the copy"
                )
            }
            RestoreAction::Renew { service } => {
                format!("sets the current data of {service} aside, and copies the data of the leader")
            }
            RestoreAction::Stage { service, choice: Choice::Time { .. } } => {
                format!("restores {backup} into a copy beside {service}")
            }
            RestoreAction::Stage { service, choice: Choice::Undo }
                if self.replaces_members || !is_loaded_in_place(topology, service) =>
            {
                format!("copies {backup} for {service}")
            }
            RestoreAction::Stage { service, choice: Choice::Undo } => {
                format!("prepares {service} for the exchange")
            }
            RestoreAction::Stage { service, .. } if is_loaded_in_place(topology, service) => {
                format!("fetches {backup} for {service}, and checks the room")
            }
            RestoreAction::Stage { service, .. } => {
                format!("restores {backup} into a scratch copy of {service}, and checks it")
            }
            RestoreAction::Replace { service, choice: Choice::Upgrade } => {
                format!("sets the old files of {service} aside, and gives it the copy")
            }
            RestoreAction::Replace { service, .. } if self.new_nodes.contains(&node) => {
                format!("gives {service} the copy, and sets any earlier data aside")
            }
            RestoreAction::Replace { service, .. } => {
                format!("stops {service}, sets its current data aside, and gives it the copy")
            }
            RestoreAction::Load { service, choice: Choice::Undo } => {
                format!("if {service} is active here, exchanges its data for {backup}")
            }
            RestoreAction::Load { service, .. } => {
                format!("if {service} is active here, loads the backup, and sets its current data aside")
            }
            RestoreAction::Begin { .. } => {
                let mut services = actions.iter().filter_map(|action| match action {
                    RestoreAction::Begin { service } => Some(service.as_str()),
                    _ => None,
                });
                format!("marks the data of {} as incomplete", services.join(", "))
            }
            RestoreAction::End { service } => format!("marks the data of {service} as complete"),
        }
    }
}

fn is_loaded_in_place(topology: &Topology, service: &str) -> bool {
    topology
        .all_backups()
        .iter()
        .any(|backup| topology[backup.service].name.as_str() == service && backup.is_in_place())
}
