//! Restarts containers and processes on one node, without a change of their definition.

use rancher_topology::Topology;
use rancher_topology::topology::NodeId;

use super::drain::{Drain, Readiness};
use super::stand_in::StandIns;
use super::{Effect, Errors, ServiceChange, Step, StepContext, StepEffect, peers, service_text};
use crate::deploy::builds::Builds;
use crate::deploy::report::Task;
use crate::deploy::survey::Survey;
use crate::remote::locked;
use crate::remote::protocol::installation::{RestartOutdated, RestoreFiles};
use crate::remote::protocol::maintenance::RestartServices;

const ACTION: &str = "restart";

pub(in crate::deploy) struct Restart {
    node: NodeId,
    services: Vec<ServiceChange>,
    cause: RestartCause,
    stand_ins: StandIns,
    drain: Drain,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::deploy) enum RestartCause {
    /// The containers have to read their new configuration files. The node knows which ones.
    NewFiles,
    User,
}

impl Restart {
    pub(in crate::deploy) fn new(
        topology: &Topology,
        survey: &Survey,
        node: NodeId,
        services: Vec<ServiceChange>,
        cause: RestartCause,
    ) -> Self {
        let stand_ins = StandIns::for_restarts(topology, node, &services);
        let drain = Drain::for_changes(topology, survey, node, &services);
        Self { node, services, cause, stand_ins, drain }
    }
}

impl Step for Restart {
    fn tasks(&self, topology: &Topology, _: &Builds) -> Vec<Task> {
        let cause = if self.cause == RestartCause::NewFiles { " for new files" } else { "" };
        let text = service_text::describe(&self.services, cause, &service_text::version_of);
        let restart = Task::new(&topology[self.node].name, ACTION, text).with_services(&self.services);
        [self.stand_ins.task(topology), self.drain.task(), Some(restart)].into_iter().flatten().collect()
    }

    fn effects(&self) -> Vec<StepEffect<'_>> {
        vec![StepEffect::Restarts { node: self.node, services: &self.services }]
    }

    fn run(&self, context: &StepContext<'_>, number: usize) -> Result<(), Errors> {
        peers::check(context, self.node, &self.services)?;
        self.stand_ins.run(context, number)?;
        self.drain.run(context, number)?;
        context.task(number, ACTION, &context.host(self.node).name, || {
            self.restart(context)?;
            self.drain.rejoin(context, Readiness::Complete)
        })
    }

    /// A container that has not restarted yet would read the new files after a crash or a reboot.
    fn give_up(&self, context: &StepContext<'_>) -> Vec<String> {
        // The files that a rollback replaces have failed before.
        if self.cause != RestartCause::NewFiles
            || context.request.is_rollback()
            || context.options.no_rollback
        {
            return Vec::new();
        }
        let host = context.host(self.node);
        let restarted = self.services.iter().filter(|service| service.effect == Effect::Restart);
        let request = RestoreFiles { containers: restarted.map(|service| service.name.clone()).collect() };
        match context.ask(host, &request) {
            Ok(restored) if restored.changed => {
                vec![format!("{} has its earlier configuration files again", host.name)]
            }
            Ok(_) => Vec::new(),
            Err(_) => vec![format!(
                "{} may have the new configuration files, which its containers would read after a crash or a reboot",
                host.name
            )],
        }
    }
}

impl Restart {
    fn restart(&self, context: &StepContext<'_>) -> Result<(), Errors> {
        let host = context.host(self.node);
        match self.cause {
            RestartCause::NewFiles => {
                // The same request also waits for a new quorum.
                locked(&context.results).awaiting_quorum.remove(&self.node);
                context.ask(host, &RestartOutdated)?;
            }
            RestartCause::User => {
                // The node restarts their clients by itself, if a dependency gets another address.
                let chosen = self.services.iter().filter(|service| service.effect == Effect::Restart);
                context.ask(
                    host,
                    &RestartServices { names: chosen.map(|service| service.name.clone()).collect() },
                )?;
            }
        }
        Ok(())
    }
}
