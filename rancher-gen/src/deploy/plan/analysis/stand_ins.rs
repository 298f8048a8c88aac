//! Which containers get a stand-in, and when it can start.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use rancher_topology::rollout::local_servers;
use rancher_topology::rollout::planning::{hold_back, installed_on};
use rancher_topology::scalar::Name;
use rancher_topology::topology::{NodeId, Service, Topology};

use crate::deploy::plan::{PlanInput, Schedule};
use crate::deploy::step::Change;
use crate::deploy::step::stand_in::EarlyStarts;
use crate::deploy::survey::Survey;
use crate::remote::protocol::changes::InstalledPath;
use crate::remote::protocol::state::NodeState;
use rancher_topology::collections::CollectBTree as _;

/// A new version gets this share of the old one's memory, because it can need more at its start.
const MEMORY_PERCENT: u64 = 125;

/// Marks the containers of a change that start first.
pub(in crate::deploy::plan) fn add(input: PlanInput<'_>, change: &mut Change) {
    let health = &input.survey.of(change.node).state.health;
    let servers = LazyCell::new(|| -> BTreeSet<Name> {
        local_servers(input.topology, change.node).into_values().flatten().collect_btree()
    });
    let mut able = BTreeSet::new();
    for (name, service) in installed_on(input.topology, change.node) {
        if service.starts_first()
            && stops(change, &name)
            && health.is_healthy(&name)
            && hindrance(input, change, &name, service).is_none()
            && (!service.may_also_stop_first()
                || (!servers.contains(&name) && is_as_safe_as_a_drain(input, change.node, &name, service)))
        {
            able.insert(name);
        }
    }
    change.add_stand_ins(input.topology, &|container| able.contains(container));
}

/// Replicas can also stop one after another, so they start first only where that has no drawback.
fn is_as_safe_as_a_drain(input: PlanInput<'_>, node: NodeId, container: &Name, service: &Service) -> bool {
    let PlanInput { topology, survey, .. } = input;
    let Some(second) = survey.second_port(topology, node, container) else { return false };
    let probe_of = |service: &Service| service.health.as_ref().map(|health| health.probe.clone());
    survey.unprepared_for(topology, node, second).is_empty()
        && earlier_versions(survey, service).all(|old| probe_of(old) == probe_of(service))
}

fn earlier_versions<'s>(survey: &'s Survey, service: &Service) -> impl Iterator<Item = &'s Service> {
    survey.earlier.iter().flat_map(|old| &old.services).filter(|old| old.name == service.name)
}

/// Returns the reason why a container cannot start first on its node.
fn hindrance(input: PlanInput<'_>, change: &Change, container: &str, service: &Service) -> Option<String> {
    let machine = input.survey.of(change.node);
    let reason = if machine.state.with_anonymous_volumes.iter().any(|name| name == container) {
        "its image has an anonymous volume. To share it, name it in `volumes`, and write `update: start-first`"
    } else if machine.pending.put.iter().any(InstalledPath::is_network_unit)
        && !machine.pending.keeps_networks
    {
        "the unit that creates its node's Docker networks changes"
    } else if changes_ports(input.survey, service) {
        "its host ports, or their clients, change"
    } else {
        return lack_of_memory(&machine.state, change, container);
    };
    Some(reason.to_owned())
}

/// True if the running container can have a port that the proxies will no longer use for it.
fn changes_ports(survey: &Survey, service: &Service) -> bool {
    earlier_versions(survey, service).filter_map(|old| old.second_port).any(|old| match service.second_port {
        Some(new) => new.first.host != old.first.host || (old.alternates && !new.alternates),
        None => true,
    })
}

/// The stand-ins of a node run together, so each one gets what the ones before it leave.
fn lack_of_memory(state: &NodeState, change: &Change, container: &str) -> Option<String> {
    let mut available = state.available_memory?;
    for used in &state.used_memory {
        let needed = used.kibibytes.saturating_mul(MEMORY_PERCENT) / 100;
        if used.container == container && needed > available {
            let (needed, available) = (needed.div_ceil(1024), available / 1024);
            return Some(format!(
                "a second container needs about {needed} MiB, and the node has {available} MiB left"
            ));
        }
        if used.container == container {
            break;
        }
        if needed <= available && stops(change, &used.container) {
            available -= needed;
        }
    }
    None
}

fn stops(change: &Change, container: &str) -> bool {
    change
        .services
        .iter()
        .chain(&change.outdated)
        .any(|service| service.name == container && service.effect.stops())
}

/// Postpones each site whose second port is new, until its node and its proxies are installed.
///
/// A site stops first if one of them has its turn only after these changes, or never.
pub(in crate::deploy::plan) fn after_proxies(
    input: PlanInput<'_>,
    changes: &[Change],
    schedule: &Schedule,
) -> Vec<Change> {
    let PlanInput { topology, survey, .. } = input;
    let installed: BTreeSet<NodeId> = schedule.installations().map(|change| change.node).collect();
    let mut ordered = changes.to_vec();
    let mut postponed = Vec::new();
    for change in &mut ordered {
        let mut sites = BTreeSet::new();
        for service in change.services.iter_mut().filter(|service| service.starts_first) {
            let Some(second) = survey.second_port(topology, change.node, &service.name) else { continue };
            let mut awaited = survey.unprepared_for(topology, change.node, second);
            awaited.retain(|node| !installed.contains(node));
            service.starts_first = awaited.iter().all(|node| changes.iter().any(|other| other.node == *node));
            if service.starts_first && !awaited.is_empty() {
                sites.insert(service.name.clone());
            }
        }
        if !sites.is_empty() {
            let mut held = with_followers(topology, change.node, sites);
            held.extend(change.held.iter().cloned());
            postponed.extend(hold_back(change, Vec::from_iter(held)));
        }
    }
    [ordered, postponed].concat()
}

/// Adds the containers that start `after` these, because Compose would change these together with them.
fn with_followers(topology: &Topology, node: NodeId, mut containers: BTreeSet<String>) -> BTreeSet<String> {
    let services = installed_on(topology, node);
    loop {
        let follower = services.iter().find(|(name, service)| {
            let mut before = service.after.iter().filter_map(|id| topology.instance_on(*id, node));
            !containers.contains(name.as_str())
                && before.any(|instance| containers.contains(topology.container_name(instance).as_str()))
        });
        let Some((name, _)) = follower else { return containers };
        containers.insert(name.to_string());
    }
}

/// Returns the stand-ins that start before the first of these steps: its own, and those of the same sites on later nodes.
pub(in crate::deploy::plan) fn early_starts(
    input: PlanInput<'_>,
    steps: &[Vec<Change>],
    started: &EarlyStarts,
) -> EarlyStarts {
    let PlanInput { topology, survey, .. } = input;
    let candidates = |change: &Change| -> Vec<(u16, String)> {
        let has_started = |name: &String| started.get(&change.node).is_some_and(|names| names.contains(name));
        let waiting =
            change.services.iter().filter(|service| service.starts_first && !has_started(&service.name));
        waiting
            .filter_map(|service| {
                Some((
                    survey.alternating_port(topology, change.node, &service.name)?.port,
                    service.name.clone(),
                ))
            })
            .collect()
    };
    let Some(next_step) = steps.first() else { return EarlyStarts::new() };
    let sites: BTreeSet<u16> = next_step.iter().flat_map(candidates).map(|(port, _)| port).collect();
    if sites.is_empty() {
        return EarlyStarts::new();
    }

    let mut starts = EarlyStarts::new();
    let mut seen = BTreeSet::new();
    for change in steps.iter().flatten() {
        // A stand-in in a later round of its node needs the servers of the earlier rounds.
        if !seen.insert(change.node) {
            continue;
        }
        for (port, container) in candidates(change) {
            if sites.contains(&port) {
                starts.entry(change.node).or_default().push(container);
            }
        }
    }
    // A separate step gains nothing for the nodes whose turn is next.
    if starts.keys().all(|node| next_step.iter().any(|change| change.node == *node)) {
        starts.clear();
    }
    starts
}

/// Describes the stand-ins that end, and those that cannot start.
pub(super) fn notes(input: PlanInput<'_>, schedule: &Schedule) -> BTreeSet<String> {
    let mut notes = BTreeSet::new();
    for change in schedule.installations() {
        let node = &input.topology[change.node].name;
        for name in &input.survey.of(change.node).state.stand_ins {
            notes.insert(format!(
                "{node}: the stand-in of an earlier deployment gives its clients back and ends, as soon as {name} is healthy"
            ));
        }
        for (name, service) in installed_on(input.topology, change.node) {
            if service.starts_first()
                && stops(change, &name)
                && let Some(reason) = hindrance(input, change, &name, service)
            {
                notes.insert(format!("{node}: {name} cannot start first, because {reason}"));
            }
        }
    }
    notes
}

/// Names the sites that have to return to their first port. Only the nodes know which port a container has.
pub(super) fn forgotten_ports(PlanInput { topology, survey, .. }: PlanInput<'_>) -> Vec<String> {
    let alternates = |service: &Service| service.second_port.is_some_and(|second| second.alternates);
    let mut reasons = Vec::new();
    for id in topology.service_ids() {
        let service = &topology[id];
        if alternates(service) || !earlier_versions(survey, service).any(alternates) {
            continue;
        }
        let moves = topology.instances_of(id).any(|instance| {
            survey
                .of(topology[instance].node)
                .pending
                .restarts
                .contains(&topology.container_name(instance).to_string())
        });
        if moves || survey.is_assumed {
            reasons.push(format!(
                "the ports of {} no longer take turns. A container at its second port restarts, and the proxies can miss it until then. \
                 To avoid that, make this edit after a release that has led back to the first port",
                service.name
            ));
        }
    }
    reasons
}
