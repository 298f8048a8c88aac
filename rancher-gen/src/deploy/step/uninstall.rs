//! Removes the services and their files from one machine. Its data, its firewall and its automatic updates stay.

use rancher_topology::Topology;

use super::drain::Drain;
use super::{Effect, Errors, ServiceChange, Step, StepContext, StepEffect, service_text};
use crate::deploy::builds::Builds;
use crate::deploy::report::Task;
use crate::deploy::survey::{Machine, Survey};
use crate::remote::Host;
use crate::remote::protocol::installation::Uninstall;
use crate::remote::protocol::reports::CheckHealth;

const ACTION: &str = "uninstall";

pub(in crate::deploy) struct UninstallNode {
    host: Host,
    services: Vec<ServiceChange>,
    scope: Scope,
}

enum Scope {
    /// The other nodes take its clients.
    Node(Drain),
    /// No node would take its clients, so it is not drained.
    Cluster,
}

impl UninstallNode {
    pub(in crate::deploy) fn from_running_cluster(
        topology: &Topology,
        survey: &Survey,
        machine: &Machine,
    ) -> Self {
        let drain = Drain::of_machine(topology, survey, &machine.host);
        Self { scope: Scope::Node(drain), ..Self::with_its_cluster(machine) }
    }

    pub(in crate::deploy) fn with_its_cluster(Machine { host, state, .. }: &Machine) -> Self {
        let mut services = Vec::new();
        services.extend(state.health.names().map(|name| ServiceChange::new(name, Effect::Remove)));
        services.extend(state.jobs.iter().map(|job| ServiceChange::new(&job.name, Effect::RemoveJob)));
        for service in &mut services {
            service.old = state.image_of(&service.name).map(str::to_owned);
        }
        services.sort_by_cached_key(|service| (service.effect, service.name.clone()));
        Self { host: host.clone(), services, scope: Scope::Cluster }
    }
}

impl Step for UninstallNode {
    fn tasks(&self, _: &Topology, _: &Builds) -> Vec<Task> {
        let mut tasks = Vec::new();
        if let Scope::Node(drain) = &self.scope {
            tasks.extend(drain.task());
        }
        let mut removals = service_text::describe(&self.services, "", &service_text::version_of);
        if !removals.is_empty() {
            removals.push_str("; ");
        }
        let text = format!("leaves the cluster: {removals}data stays");
        tasks.push(Task::new(&self.host.name, ACTION, text).with_services(&self.services));
        tasks
    }

    fn effects(&self) -> Vec<StepEffect<'_>> {
        vec![StepEffect::Uninstalls { host: &self.host, services: &self.services }]
    }

    fn run(&self, context: &StepContext<'_>, number: usize) -> Result<(), Errors> {
        let host = &self.host;
        if let Scope::Node(drain) = &self.scope {
            drain.run(context, number)?;
        }
        context.task(number, ACTION, &host.name, || {
            context.ask(host, &Uninstall)?;
            // The command `uninstall` has no final check that could find the rest.
            if matches!(self.scope, Scope::Cluster) && context.ask(host, &CheckHealth)?.installed {
                let remedy = "Deploy to it, and uninstall it again";
                return Err(vec![format!("{} still has units of the cluster. {remedy}", host.name)]);
            }
            Ok(())
        })
    }
}
