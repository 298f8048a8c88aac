//! Restores a backup into a copy beside its service. The service runs on.

use rancher_topology::Topology;

use super::{Errors, Step, StepContext};
use crate::deploy::builds::Builds;
use crate::deploy::report::Task;
use crate::remote::Host;
use crate::remote::protocol::backups::StartCopy;

pub(super) const ACTION: &str = "start-copy";

pub(in crate::deploy) struct CopyBackup {
    pub(in crate::deploy) host: Host,
    pub(in crate::deploy) request: StartCopy,
    /// The time of the backup, in words.
    pub(in crate::deploy) time: String,
}

impl Step for CopyBackup {
    fn tasks(&self, _: &Topology, _: &Builds) -> Vec<Task> {
        let text =
            format!("restores the backup of {} into a copy beside {}", self.time, self.request.service);
        vec![Task::new(&self.host.name, ACTION, text)]
    }

    fn run(&self, context: &StepContext<'_>, number: usize) -> Result<(), Errors> {
        context.task(number, ACTION, &self.host.name, || context.ask(&self.host, &self.request).map(drop))
    }
}
