//! Lets sshd accept only keys. A node on which no new login proves that change keeps its passwords, and the deployment stops.

use rancher_topology::Topology;
use rancher_topology::topology::NodeId;

use super::{Errors, Step, StepContext, at_once};
use crate::answers::failure::words::listed;
use crate::deploy::builds::Builds;
use crate::deploy::report::Task;
use crate::remote::Host;
use crate::remote::protocol::logins::{ConfirmLogins, RestrictLogins, RevertLogins};

const ACTION: &str = "restrict-logins";

pub(in crate::deploy) struct AllowOnlyKeys {
    pub(in crate::deploy) nodes: Vec<RestrictedNode>,
}

pub(in crate::deploy) struct RestrictedNode {
    pub(in crate::deploy) node: NodeId,
    /// The users for whom the administrator has made an exception.
    pub(in crate::deploy) kept_passwords: Vec<String>,
}

impl Step for AllowOnlyKeys {
    fn tasks(&self, topology: &Topology, _: &Builds) -> Vec<Task> {
        let mut tasks = Vec::new();
        for RestrictedNode { node, kept_passwords } in &self.nodes {
            let exception = if kept_passwords.is_empty() {
                String::new()
            } else {
                format!(" except for {}", listed(kept_passwords))
            };
            let text = format!("turns off ssh passwords{exception}, if a new login with your key works");
            tasks.push(Task::new(&topology[*node].name, ACTION, text));
        }
        tasks
    }

    fn run(&self, context: &StepContext<'_>, number: usize) -> Result<(), Errors> {
        at_once(&self.nodes, |restricted| restrict(context, number, context.host(restricted.node)))
    }
}

fn restrict(context: &StepContext<'_>, number: usize, host: &Host) -> Result<(), Errors> {
    let name = &host.name;
    let outcome = context.task(number, ACTION, name, || {
        context.ask(host, &RestrictLogins)?;
        context.ask(host, &ConfirmLogins)
    });
    let Err(reasons) = outcome else { return Ok(()) };
    // The first connection is still open.
    let remedy = match context.ask(host, &RevertLogins) {
        Ok(_) => format!(
            "{name} still accepts passwords, because no new login has proven that your key is enough.\n\
             To keep passwords on purpose, make `PasswordAuthentication yes` the first line of /etc/ssh/sshd_config"
        ),
        Err(_) => "If sshd is the cause, its earlier settings return within two minutes".to_owned(),
    };
    Err(vec![format!("{}\n{remedy}", reasons.join("\n"))])
}
