//! Lets sshd accept only keys. A node on which no new login proves that change keeps its passwords, and the deployment goes on.

use rancher_topology::Topology;
use rancher_topology::topology::NodeId;

use super::{Errors, Step, StepContext, at_once};
use crate::deploy::builds::Builds;
use crate::deploy::report::Task;
use crate::remote::Host;
use crate::remote::protocol::logins::{ConfirmLogins, RestrictLogins, RevertLogins};

const ACTION: &str = "restrict-logins";

pub(in crate::deploy) struct AllowOnlyKeys {
    pub(in crate::deploy) nodes: Vec<NodeId>,
}

impl Step for AllowOnlyKeys {
    fn tasks(&self, topology: &Topology, _: &Builds) -> Vec<Task> {
        let text = "turns off ssh passwords, if a new login with your key works";
        self.nodes.iter().map(|node| Task::new(&topology[*node].name, ACTION, text)).collect()
    }

    fn run(&self, context: &StepContext<'_>, number: usize) -> Result<(), Errors> {
        at_once(&self.nodes, |node| {
            let host = context.host(*node);
            context.task(number, ACTION, &host.name, || restrict(context, host))
        })
    }
}

fn restrict(context: &StepContext<'_>, host: &Host) -> Result<(), Errors> {
    let name = &host.name;
    match context.ask(host, &RestrictLogins).and_then(|_| context.ask(host, &ConfirmLogins)) {
        Ok(remarks) => {
            for note in remarks.notes {
                context.progress.note(format!("{name}: {note}"));
            }
        }
        Err(reasons) => {
            let reasons = reasons.join("\n");
            // The first connection is still open.
            if context.ask(host, &RevertLogins).is_err() {
                return Err(vec![format!(
                    "{reasons}\nIf sshd is the cause, its earlier settings return within two minutes"
                )]);
            }
            context.progress.note(format!(
                "{name} still accepts passwords, because no login without them was proven:\n{reasons}"
            ));
        }
    }
    Ok(())
}
