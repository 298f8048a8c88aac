//! The one place in which the planner decides how a container is replaced: the model's way, less what the survey rules out.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::Topology;
use rancher_topology::scalar::Name;
use rancher_topology::topology::{
    NodeId, Replacement, ReplacementReason as Reason, SecondPort, Service, ServiceId,
};

use crate::answers::failure::words::listed;
use crate::deploy::plan::{PlanInput, Schedule};
use crate::deploy::step::stand_in::advice_against;
use crate::deploy::step::{Change, Effect, ServiceChange, StepEffect};
use crate::deploy::survey::Survey;
use crate::remote::protocol::changes::InstalledPath;
use crate::remote::protocol::state::NodeState;

/// A new version gets this share of the old one's memory, because it can need more at its start.
const MEMORY_PERCENT: u64 = 125;

/// Gives each container of a change its way. No phase changes it afterwards. `dividing_jobs` can run between two installations.
pub(in crate::deploy::plan) fn choose(
    input: PlanInput<'_>,
    dividing_jobs: &[ServiceId],
    change: &mut Change,
) {
    let limits =
        Limits { input, dividing_jobs, node: change.node, lacks_memory: lack_of_memory(input, change) };
    change.choose_replacements(input.topology, &|container, service, best| {
        let reasons = limits.reasons(container, service).into_iter().flatten();
        reasons.fold(best, |way, reason| way.limited_by(reason, service))
    });
}

struct Limits<'a> {
    input: PlanInput<'a>,
    dividing_jobs: &'a [ServiceId],
    node: NodeId,
    lacks_memory: BTreeMap<&'a str, Reason>,
}

impl Limits<'_> {
    fn reasons(&self, container: &ServiceChange, service: &Service) -> [Option<Reason>; 9] {
        let survey = self.input.survey;
        let machine = survey.of(self.node);
        let (state, pending, name) = (&machine.state, &machine.pending, &container.name);
        let changes_networks = pending.put.iter().any(InstalledPath::is_network_unit)
            && !pending.keeps_networks
            && !keeps_own_network(self.input, service);
        let probe_of = |service: &Service| service.health.as_ref().map(|health| health.probe.clone());
        // A switch trusts the probe, while a drain waits for the check of the proxy.
        let changes_probe = service.may_also_stop_first()
            && earlier_versions(survey, service).any(|old| probe_of(old) != probe_of(service));
        [
            (!state.health.is_healthy(name)).then_some(Reason::NotHealthy),
            state.with_anonymous_volumes.contains(name).then_some(Reason::AnonymousVolume),
            changes_networks.then_some(Reason::NetworksChange),
            changes_ports(survey, service).then_some(Reason::PortsChange),
            self.lacks_memory.get(name.as_str()).copied(),
            self.lacks_proxy(container, service).then_some(Reason::ProxyNotReady),
            changes_probe.then_some(Reason::ProbeChanges),
            // A stand-in that stays would replace a container that Compose may leave alone.
            (container.effect == Effect::Finish).then_some(Reason::Interrupted),
            self.changes_files(name, service).then_some(Reason::FilesChange),
        ]
    }

    /// True if the second port is new, and the container cannot wait until its node and its proxies have learnt it.
    fn lacks_proxy(&self, container: &ServiceChange, service: &Service) -> bool {
        let PlanInput { topology, survey, .. } = self.input;
        let Some(second) = service.second_port else { return false };
        let unprepared = survey.unprepared_for(topology, self.node, second);
        if service.may_also_stop_first() {
            return !unprepared.is_empty();
        }
        // Restarts follow all installations.
        if container.effect == Effect::Restart {
            return false;
        }
        // A job that the site does not wait for can come between its turn and a proxy's turn.
        let is_in_last_stage = self.dividing_jobs.iter().all(|job| service.awaits.contains(job));
        unprepared.iter().any(|node| survey.of(*node).is_skipped || (*node != self.node && !is_in_last_stage))
    }

    /// A container that stays mounts the installed files and secrets, so they have to belong to its version.
    fn changes_files(&self, container: &str, service: &Service) -> bool {
        let survey = self.input.survey;
        let pending = &survey.of(self.node).pending;
        let has_new_secret =
            |secret: &Name| pending.changed_secrets.iter().any(|name| name == secret.as_str());
        let has_other_mounts = |old: &Service| {
            let paths = |service: &Service| -> Vec<_> {
                service.files.iter().map(|file| file.path.clone()).collect()
            };
            let old_secrets: Vec<&Name> = mounted_secrets(old).collect();
            paths(old) != paths(service)
                || mounted_secrets(service).any(|secret| !old_secrets.contains(&secret))
        };
        (!service.files.is_empty() && pending.put.iter().any(|path| path.is_configuration_of(container)))
            || mounted_secrets(service).any(has_new_secret)
            || earlier_versions(survey, service).any(has_other_mounts)
    }
}

fn mounted_secrets(service: &Service) -> impl Iterator<Item = &Name> {
    service.options.secrets.iter().map(|file| &file.secret).chain(service.secrets_in_files())
}

fn earlier_versions<'s>(survey: &'s Survey, service: &Service) -> impl Iterator<Item = &'s Service> {
    survey.earlier.iter().filter_map(|old| Some(&old[old.service_named(&service.name)?]))
}

/// With `container-firewall`, each new service brings a network, and that is no concern of the others.
fn keeps_own_network(PlanInput { topology, survey, .. }: PlanInput<'_>, service: &Service) -> bool {
    let network_in = |version: &Topology| {
        Some(version.own_network(version.service_named(&service.name)?)?.bridge.docker_name())
    };
    let Some(network) = network_in(topology) else { return false };
    let mut earlier = survey.earlier.iter().peekable();
    earlier.peek().is_some() && earlier.all(|old| network_in(old).as_ref() == Some(&network))
}

/// True if the running container can have a port that the proxies will no longer use for it.
fn changes_ports(survey: &Survey, service: &Service) -> bool {
    earlier_versions(survey, service).any(|old| match (old.second_port, service.second_port) {
        (Some(old), Some(new)) => new.first.host != old.first.host || loses_second_port(old, service),
        (Some(_), None) => true,
        // No order of deployments lets the proxies learn a second port before the first one has changed.
        (None, Some(new)) => {
            service.may_also_stop_first() && old.publish.iter().all(|publish| publish.host != new.first.host)
        }
        (None, None) => false,
    })
}

/// True if the regular container may run at a second port that it no longer has.
fn loses_second_port(old: SecondPort, service: &Service) -> bool {
    old.alternates && !service.second_port.is_some_and(|new| new.alternates && new.port == old.port)
}

/// The stand-ins of a node run together, so each one gets what the ones before it leave.
fn lack_of_memory<'a>(input: PlanInput<'a>, change: &Change) -> BTreeMap<&'a str, Reason> {
    let NodeState { available_memory, used_memory, .. } = &input.survey.of(change.node).state;
    let mut lacking = BTreeMap::new();
    let Some(mut available) = *available_memory else { return lacking };
    let changes = change.services.iter().chain(&change.outdated);
    let stopping: BTreeSet<&str> =
        changes.filter(|service| service.effect.stops()).map(|service| service.name.as_str()).collect();
    for used in used_memory.iter().filter(|used| stopping.contains(used.container.as_str())) {
        let needed = used.kibibytes.saturating_mul(MEMORY_PERCENT) / 100;
        if needed > available {
            let reason = Reason::LowMemory { needed: needed.div_ceil(1024), available: available / 1024 };
            lacking.insert(used.container.as_str(), reason);
        } else {
            available -= needed;
        }
    }
    lacking
}

/// Explains each way of a service that is not the best one, unless the file asks for it.
pub(in crate::deploy::plan) fn notes(input: PlanInput<'_>, schedule: &Schedule) -> Vec<String> {
    let topology = input.topology;
    let mut ways: BTreeMap<(ServiceId, String), BTreeSet<NodeId>> = BTreeMap::new();
    for effect in schedule.effects() {
        let node = match effect {
            StepEffect::Installs(change) => change.node,
            StepEffect::Restarts { node, .. } => node,
            _ => continue,
        };
        for instance in topology.containers_on(node) {
            let id = topology[instance].service;
            let name = topology.container_name(instance);
            // The stand-in of an earlier deployment has its own note.
            let is_served =
                input.survey.of(node).state.stand_ins.iter().any(|served| served == name.as_str());
            if is_served || !could_do_better(&topology[id]) {
                continue;
            }
            let change = effect.services().iter().find(|change| change.name == name.as_str());
            if let Some(explanation) = change.and_then(|change| explain(change.replacement?)) {
                ways.entry((id, explanation)).or_default().insert(node);
            }
        }
    }
    let mut notes = Vec::new();
    for ((id, explanation), nodes) in ways {
        let service = &topology[id];
        if service.placement.iter().all(|node| nodes.contains(node)) {
            notes.push(format!("{} {explanation}", service.name));
        } else {
            let names: Vec<&str> = nodes.iter().map(|node| topology[*node].name.as_str()).collect();
            notes.push(format!("{}: {} {explanation}", listed(&names), service.name));
        }
    }
    notes
}

/// Without `domain` and `update`, nobody expects a second container. So only an outage needs a reason, and replicas have none.
fn could_do_better(service: &Service) -> bool {
    service.update.is_some() || (!service.is_job() && service.placement.len() == 1)
}

fn explain(replacement: Replacement) -> Option<String> {
    let reason = replacement.reason().filter(|reason| *reason != Reason::Written)?;
    Some(format!("{replacement}{}", advice_against(reason)))
}

/// Names the sites that have to return to their first port. Only the nodes know which port a container has.
pub(super) fn forgotten_ports(PlanInput { topology, survey, .. }: PlanInput<'_>) -> Vec<String> {
    let mut reasons = Vec::new();
    for id in topology.service_ids() {
        let service = &topology[id];
        let mut old_ports = earlier_versions(survey, service).filter_map(|old| old.second_port);
        let Some(lost) = old_ports.find(|old| loses_second_port(*old, service)) else { continue };
        let moves = topology.instances_of(id).any(|instance| {
            let restarts = &survey.of(topology[instance].node).pending.restarts;
            restarts.contains(&topology.container_name(instance).to_string())
        });
        if moves || survey.is_assumed {
            reasons.push(format!(
                "{name} loses its second port {}. If its containers have that port, requests can fail until they have restarted. \
                 To avoid that, deploy this while `docker port {name}` shows {}. Each release changes to the other port",
                lost.port,
                lost.first.host,
                name = service.name
            ));
        }
    }
    reasons
}
