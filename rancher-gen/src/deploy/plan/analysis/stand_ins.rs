//! When a stand-in can start. `replacements` has decided which containers get one.

use std::collections::BTreeSet;

use rancher_topology::rollout::installed_on;
use rancher_topology::topology::{NodeId, Replacement, Topology};

use crate::deploy::plan::stages::hold_back;
use crate::deploy::plan::{PlanInput, Schedule};
use crate::deploy::step::stand_in::{EarlyStarts, has_started};
use crate::deploy::step::{Change, ServiceChange};

/// Postpones each site whose second port is new, until its node and its proxies are installed.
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
        for service in &change.services {
            let Some(second) = service.replacement.and_then(Replacement::second_port) else { continue };
            if survey
                .unprepared_for(topology, change.node, second)
                .iter()
                .any(|node| !installed.contains(node))
            {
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
pub(in crate::deploy::plan) fn early_starts(steps: &[Vec<Change>], started: &EarlyStarts) -> EarlyStarts {
    let candidates = |change: &Change| -> Vec<(u16, ServiceChange)> {
        let waiting = change.services.iter().filter(|service| !has_started(started, change.node, service));
        waiting.filter_map(|service| Some((service.alternating_port()?.port, service.clone()))).collect()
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

/// Describes the stand-ins of earlier deployments.
pub(super) fn notes(input: PlanInput<'_>, schedule: &Schedule) -> BTreeSet<String> {
    let mut notes = BTreeSet::new();
    for change in schedule.installations() {
        let node = &input.topology[change.node].name;
        for name in &input.survey.of(change.node).state.stand_ins {
            notes.insert(format!(
                "{node}: the stand-in of an earlier deployment is drained and removed as soon as {name} is healthy"
            ));
        }
    }
    notes
}
