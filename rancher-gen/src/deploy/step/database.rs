//! Changes the leader or the data of one member of a database with `placement`. Each step can be repeated.

use rancher_topology::Topology;

use super::{Errors, Step, StepContext, copy_backup, members};
use crate::deploy::builds::Builds;
use crate::deploy::report::Task;
use crate::deploy::request::PointInTime;
use crate::remote::Host;
use crate::remote::protocol::backups::Choice;
use crate::remote::protocol::database::{ChangeDatabase, DatabaseAction};

#[derive(Debug, Clone)]
pub(in crate::deploy) struct DatabaseStep {
    host: Host,
    request: ChangeDatabase,
}

impl DatabaseStep {
    pub(in crate::deploy) fn new(host: &Host, service: &str, action: DatabaseAction) -> Self {
        Self { host: host.clone(), request: ChangeDatabase { service: service.to_owned(), action } }
    }

    /// A step on the members would explain a later failover, so a copy has another action.
    const fn action(&self) -> &'static str {
        if matches!(self.request.action, DatabaseAction::StartCopy(_)) {
            copy_backup::ACTION
        } else {
            members::ACTION
        }
    }

    fn describe(&self) -> String {
        let service = &self.request.service;
        match &self.request.action {
            DatabaseAction::TakeLead { .. } => format!("takes the lead of {service}"),
            DatabaseAction::Renew => {
                format!("sets its data of {service} aside, and copies the data of the leader")
            }
            DatabaseAction::Found { store, .. } => {
                format!("founds a new {store} alone, and takes the lead of {service}")
            }
            DatabaseAction::StartCopy(Choice::Time { time: microseconds @ Some(_), .. }) => {
                format!(
                    "starts a copy of {service} as it was at {}",
                    PointInTime { microseconds: *microseconds }
                )
            }
            DatabaseAction::StartCopy(_) => format!("starts a copy of {service} from the end of its archive"),
        }
    }
}

impl Step for DatabaseStep {
    fn tasks(&self, _: &Topology, _: &Builds) -> Vec<Task> {
        vec![Task::new(&self.host.name, self.action(), self.describe())]
    }

    fn run(&self, context: &StepContext<'_>, number: usize) -> Result<(), Errors> {
        context
            .task(number, self.action(), &self.host.name, || context.ask(&self.host, &self.request).map(drop))
    }
}
