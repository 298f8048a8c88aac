//! Changes one member of a service, or gives new members their key. Each step can be repeated.

use crate::answers::failure::words::listed;
use rancher_topology::Topology;
use rancher_topology::product::member_scripts;
use rancher_topology::topology::ServiceId;

use super::{Errors, Step, StepContext, at_once};
use crate::deploy::builds::Builds;
use crate::deploy::report::Task;
use crate::remote::Host;
use crate::remote::protocol::members::{ChangeMembers, ExportMemberKey, ImportMemberKey, Member};

pub(in crate::deploy) const ACTION: &str = "members";

/// Returns the services whose leader hands over before a planned stop, whether `databases` or `services` has them.
pub(in crate::deploy) fn switching_services(topology: &Topology) -> impl Iterator<Item = ServiceId> + '_ {
    topology
        .service_ids()
        .filter(|id| member_scripts(topology, *id).is_some_and(|scripts| !scripts.switch.is_empty()))
}

#[derive(Debug, Clone)]
pub(in crate::deploy) enum MemberStep {
    /// A node that leaves hands over the lead, while the others still reach it.
    Stop {
        host: Host,
        service: String,
    },
    /// `voter` is a healthy member that stays.
    Remove {
        voter: Host,
        member: Member,
    },
    /// If the cluster does not know the member, any data on its node is of a former membership.
    Add {
        voter: Host,
        member: Member,
        host: Host,
        is_known: bool,
    },
    Promote {
        voter: Host,
        member: Member,
        host: Host,
    },
    ShareKey {
        database: String,
        source: Host,
        targets: Vec<Host>,
    },
}

impl MemberStep {
    /// Returns the node of its row in the plan, and the text.
    fn describe(&self) -> (&Host, String) {
        match self {
            Self::Stop { host, service } => {
                (host, format!("switches {service} over if it leads, and stops it"))
            }
            Self::Remove { voter, member: Member { service, name, address } } => {
                (voter, format!("removes the member {name} ({address}) from {service}"))
            }
            Self::Add { host, member, .. } => {
                (host, format!("becomes a member of {}, without a vote", member.service))
            }
            Self::Promote { host, member, .. } => (host, format!("gets its vote in {}", member.service)),
            Self::ShareKey { database, source, targets } if targets.is_empty() => {
                (source, format!("creates the key for the certificates of {database}"))
            }
            Self::ShareKey { database, source, targets } => {
                let names: Vec<&str> = targets.iter().map(|host| host.name.as_str()).collect();
                (source, format!("shares the key for the certificates of {database} with {}", listed(&names)))
            }
        }
    }

    fn perform(&self, context: &StepContext<'_>) -> Result<(), Errors> {
        match self.clone() {
            Self::Stop { host, service } => context.ask(&host, &ChangeMembers::Stop(service)).map(drop),
            Self::Remove { voter, member } => context.ask(&voter, &ChangeMembers::Remove(member)).map(drop),
            Self::Add { voter, member, host, is_known } => {
                let service = member.service.clone();
                if !is_known {
                    context.ask(&host, &ChangeMembers::Reset(service.clone()))?;
                }
                let variables =
                    context.ask_for(&host.name, &voter, &ChangeMembers::Add(member))?.join_variables;
                context.ask(&host, &ChangeMembers::Join { service, variables }).map(drop)
            }
            Self::Promote { voter, member, host } => {
                let service = member.service.clone();
                context.ask_for(&host.name, &voter, &ChangeMembers::Promote(member))?;
                // After a total loss, these variables would keep the node from founding a new cluster.
                context.ask(&host, &ChangeMembers::Join { service, variables: String::new() })?;
                // The next node stops its members only when this one works.
                context.await_quorums(|node| *context.host(node) == host)
            }
            Self::ShareKey { source, targets, .. } => {
                let import = ImportMemberKey(context.ask(&source, &ExportMemberKey)?);
                at_once(&targets, |host| context.ask(host, &import).map(drop))
            }
        }
    }
}

impl Step for MemberStep {
    fn tasks(&self, _: &Topology, _: &Builds) -> Vec<Task> {
        let (host, text) = self.describe();
        vec![Task::new(&host.name, ACTION, text)]
    }

    fn run(&self, context: &StepContext<'_>, number: usize) -> Result<(), Errors> {
        context.task(number, ACTION, &self.describe().0.name, || self.perform(context))
    }
}
