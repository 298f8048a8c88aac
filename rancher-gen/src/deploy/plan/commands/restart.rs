//! `restart`: restarts a service on one node after another, in the order of a deployment.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::topology::{NodeId, Topology};

use crate::deploy::plan::analysis::turns::Turns;
use crate::deploy::plan::analysis::{notes, preflight, replacements};
use crate::deploy::plan::{PlanInput, Schedule};
use crate::deploy::refusal::{Obstacle, Refusal};
use crate::deploy::step::restart::{Restart, RestartCause};
use crate::deploy::step::{Change, Effect, ServiceChange};
use crate::output::compose;

pub(in crate::deploy::plan) fn plan(input: PlanInput<'_>, service: &str, schedule: &mut Schedule) {
    let PlanInput { topology, survey, .. } = input;
    schedule.plan.obstacles = preflight::for_running_version(input, Some(service));
    if !schedule.plan.obstacles.is_empty() {
        return;
    }
    let changes = restarts_by_node(input, service);
    if changes.is_empty() {
        let reason = format!(
            "None of these nodes starts {service} itself. Leave out --skip, or restart the service that starts it"
        );
        schedule.plan.refuse(Obstacle::new(Refusal::Undeployed, reason));
    }

    let turns = Turns::order(input, changes, &mut schedule.plan);
    for change in turns.changes() {
        let services = change.with_clients(topology).outdated;
        turns.check(change.node, &services, &mut schedule.plan);
        schedule.append(topology, Restart::new(topology, survey, change.node, services, RestartCause::User));
    }

    turns.describe(schedule);
    let ways = replacements::notes(input, schedule);
    schedule.plan.notes.extend(ways);
    notes::of_nodes(input, &mut schedule.plan);
}

fn restarts_by_node(input: PlanInput<'_>, service: &str) -> BTreeMap<NodeId, Change> {
    let PlanInput { topology, survey, .. } = input;
    let mut changes = BTreeMap::new();
    for (node, machine) in survey.members() {
        let names = restarting_together(topology, node, service);
        let installed = machine.state.health.names().filter(|name| names.contains(*name));
        let outdated: Vec<_> = installed.map(|name| ServiceChange::new(name, Effect::Restart)).collect();
        if outdated.is_empty() {
            continue;
        }
        let mut change = Change { outdated, ..Change::without_effects(node) };
        replacements::choose(input, &[], &mut change);
        changes.insert(node, change);
    }
    changes
}

/// Returns the instances of a service on a node. A supervised stack stops as a whole, so its other containers count too.
fn restarting_together(topology: &Topology, node: NodeId, service: &str) -> BTreeSet<String> {
    let mut instances = topology.instances_on(node).to_vec();
    instances.retain(|instance| topology[topology[*instance].service].name.as_str() == service);
    for stack in compose::stacks(topology, node) {
        if stack.supervised() && stack.instances.iter().any(|instance| instances.contains(instance)) {
            instances.extend(&stack.instances);
        }
    }
    instances.iter().map(|instance| topology.container_name(*instance).to_string()).collect()
}
