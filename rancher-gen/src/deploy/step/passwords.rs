//! Changes the copies of a password that a database container or the storage of the backups keeps.

use rancher_topology::Topology;
use rancher_topology::topology::NodeId;

use super::{Errors, Step, StepContext, at_once};
use crate::answers::failure::words::listed;
use crate::deploy::builds::Builds;
use crate::deploy::report::Task;
use crate::remote::protocol::passwords::ChangePasswords;

const ACTION: &str = "change-passwords";

pub(in crate::deploy) struct PasswordStep {
    pub(in crate::deploy) request: ChangePasswords,
    /// Each node with its services that keep a copy.
    pub(in crate::deploy) nodes: Vec<(NodeId, Vec<String>)>,
}

impl Step for PasswordStep {
    fn tasks(&self, topology: &Topology, _: &Builds) -> Vec<Task> {
        let mut tasks = Vec::new();
        for (node, names) in &self.nodes {
            let names = listed(names);
            let text = match self.request {
                ChangePasswords::OfDatabases => {
                    format!("changes the password in {names}, and logs in with it")
                }
                ChangePasswords::AddToBackups => format!("lets both passwords open the backups of {names}"),
                ChangePasswords::RetireFromBackups => {
                    format!("removes the former password from the backups of {names}")
                }
            };
            tasks.push(Task::new(&topology[*node].name, ACTION, text));
        }
        tasks
    }

    fn run(&self, context: &StepContext<'_>, number: usize) -> Result<(), Errors> {
        let change = |(node, _): &(NodeId, Vec<String>)| {
            let host = context.host(*node);
            context.task(number, ACTION, &host.name, || {
                for note in context.ask(host, &self.request)?.notes {
                    context.progress.note(format!("{}: {note}", host.name));
                }
                Ok(())
            })
        };
        // A replica waits for the change of its primary, and the nodes of a service share the files in the storage.
        if self.request == ChangePasswords::OfDatabases {
            at_once(&self.nodes, change)
        } else {
            self.nodes.iter().try_for_each(change)
        }
    }
}
