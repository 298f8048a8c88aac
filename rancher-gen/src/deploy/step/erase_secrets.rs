//! Erases the cluster's secrets on the machines that have left it.

use rancher_topology::Topology;

use super::{Errors, Stage, Step, StepContext};
use crate::deploy::builds::Builds;
use crate::deploy::report::Task;
use crate::remote::Host;
use crate::remote::protocol::installation::EraseSecrets;

const ACTION: &str = "erase-secrets";

pub(in crate::deploy) struct EraseOnFormerNodes {
    pub(in crate::deploy) hosts: Vec<Host>,
    pub(in crate::deploy) request: EraseSecrets,
}

impl Step for EraseOnFormerNodes {
    fn tasks(&self, _: &Topology, _: &Builds) -> Vec<Task> {
        let task =
            |host: &Host| Task::new(&host.name, ACTION, "erases the secrets of the cluster".to_owned());
        self.hosts.iter().map(task).collect()
    }

    /// The rollback of a failed deployment would need these secrets.
    fn stage(&self) -> Stage {
        Stage::Afterwards
    }

    fn run(&self, context: &StepContext<'_>, number: usize) -> Result<(), Errors> {
        for host in &self.hosts {
            // No later deployment knows this machine, so only the user can finish the work.
            if let Err(reasons) =
                context.task(number, ACTION, &host.name, || context.ask(host, &self.request))
            {
                context.progress.note(format!(
                    "{} still has the secrets. Delete /etc/rancher-gen/secrets.env and /etc/haproxy/acme there:\n{}",
                    host.name,
                    reasons.join("\n")
                ));
            }
        }
        Ok(())
    }
}
