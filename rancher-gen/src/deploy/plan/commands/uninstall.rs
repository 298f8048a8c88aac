//! `uninstall`: removes the cluster from all its machines, and keeps its data.

use std::collections::BTreeSet;

use rancher_topology::rollout;

use rancher_topology::Topology;

use crate::deploy::plan::analysis::{notes, preflight};
use crate::deploy::plan::phases::removals::former_nodes;
use crate::deploy::plan::{PlanInput, Schedule};
use crate::deploy::refusal::Refusal;
use crate::deploy::report::Plan;
use crate::deploy::step::move_data::place;
use crate::deploy::step::uninstall::UninstallNode;
use crate::deploy::survey::Machine;

pub(in crate::deploy::plan) fn plan(input: PlanInput<'_>, schedule: &mut Schedule) {
    let PlanInput { topology, survey, .. } = input;
    schedule.plan.obstacles = preflight::for_any_version(input);
    if !schedule.plan.obstacles.is_empty() {
        return;
    }

    // Former nodes come first, because only the records of the others name them.
    for machine in former_nodes(survey) {
        schedule.append(topology, UninstallNode::with_its_cluster(machine));
    }

    // Clients stop before their servers, so the order is the reverse of an installation.
    for node in rollout::order(topology).into_iter().rev() {
        let machine = survey.of(node);
        // A first installation can have stopped after the mesh or the firewall.
        let has_files = machine.state.installed
            || machine.state.installed_address.or(machine.state.mesh_address).is_some();
        if has_files && !machine.is_skipped {
            schedule.append(topology, UninstallNode::with_its_cluster(machine));
        }
    }

    for machine in survey.machines.iter().filter(|machine| machine.takes_part()) {
        describe_removal(input.topology, machine, &mut schedule.plan);
    }
    if schedule.plan.changes_nodes() {
        schedule.plan.warnings.push("the history of deployments is removed too".to_owned());
        if input.options.accepts(Refusal::FirewallRemoval) {
            schedule
                .plan
                .warnings
                .push("the machines lose their firewall and their automatic updates".to_owned());
        } else {
            let note = "the firewall and the automatic updates stay. To remove them too, add: --accept firewall-removal";
            schedule.plan.notes.push(note.to_owned());
        }
    }
    notes::of_nodes(input, &mut schedule.plan);
}

fn describe_removal(topology: &Topology, Machine { host, node, state, .. }: &Machine, plan: &mut Plan) {
    for name in state.health.names() {
        plan.interrupt(topology.service_name_of(*node, name), None, "it is removed".to_owned());
    }
    let places: BTreeSet<String> = state.data.iter().map(|claim| place(&claim.path)).collect();
    if !places.is_empty() {
        plan.notes.push(format!("{} keeps {}", host.name, Vec::from_iter(places).join(", ")));
    }
}
