//! The consequences of a deployment with `container-firewall`.

use std::collections::BTreeMap;

use itertools::Itertools as _;
use rancher_topology::Topology;
use rancher_topology::document::ContainerFirewall;
use rancher_topology::flow::{FlowEndpoint, FlowGraph, Route};
use rancher_topology::topology::ServiceId;

use crate::answers::failure::words::listed;
use crate::deploy::Plan;
use crate::deploy::plan::{PlanInput, Schedule};
use crate::deploy::step::StepEffect;

/// True if the containers move to other networks.
pub(super) fn comes_or_goes(PlanInput { topology, survey, .. }: PlanInput<'_>) -> bool {
    let has_own_networks =
        |version: &Topology| version.service_ids().any(|id| version.own_network(id).is_some());
    survey.earlier.iter().any(|old| has_own_networks(old) != has_own_networks(topology))
}

fn runs_job(schedule: &Schedule) -> bool {
    schedule.effects().any(|effect| matches!(effect, StepEffect::RunsJob { .. }))
}

/// Describes the effects of an edit while the key stays.
pub(super) fn describe_changes(PlanInput { topology, survey, .. }: PlanInput<'_>, schedule: &mut Schedule) {
    if !topology.has_container_firewall() {
        return;
    }
    for old in &survey.earlier {
        add_displaced(old, topology, &mut schedule.plan);
        if runs_job(schedule) {
            add_blocked_clients(old, topology, &mut schedule.plan);
        }
    }
}

fn add_displaced(old: &Topology, new: &Topology, plan: &mut Plan) {
    let subnets =
        new.service_ids().filter_map(|id| Some((new.own_network(id)?.subnet, new.namespace_service(id))));
    let owners: BTreeMap<_, _> = subnets.collect();
    for id in old.service_ids().filter(|id| old.namespace_service(*id) == *id) {
        let name = &old[id].name;
        let Some(owner) = old.own_network(id).and_then(|network| owners.get(&network.subnet)) else {
            continue;
        };
        let owner = &new[*owner].name;
        let note = format!(
            "{name} is replaced, because {owner} gets its subnet. To avoid that, write {owner} below {name} in the file"
        );
        if owner != name && new.service_named(name).is_some() && !plan.warnings.contains(&note) {
            plan.warnings.push(note);
        }
    }
}

/// A node gets its new rules before a job runs, while a client that waits for the job still has its old version.
fn add_blocked_clients(old: &Topology, new: &Topology, plan: &mut Plan) {
    let (old_flows, new_flows) = (FlowGraph::of(old), FlowGraph::of(new));
    for id in waiting_services(new).filter(|id| new.confines(*id)) {
        let Some(old_id) = old.service_named(&new[id].name) else { continue };
        for flow in old_flows.from(FlowEndpoint::Service(old_id)) {
            let server = flow.server.name(old);
            let mut kept = new_flows.from(FlowEndpoint::Service(id));
            if !kept.any(|new_flow| new_flow.server.name(new) == server && new_flow.ports == flow.ports) {
                let reason = format!(
                    "its old container is blocked from {server} while it waits for its job. To avoid that, remove that `traffic-to` in a later deployment"
                );
                plan.interrupt(&new[id].name, None, reason);
            }
        }
    }
}

fn waiting_services(topology: &Topology) -> impl Iterator<Item = ServiceId> {
    topology.service_ids().filter(|id| !topology[*id].awaits.is_empty() && !topology[*id].is_job())
}

pub(super) fn describe_move(topology: &Topology, schedule: &mut Schedule) {
    if runs_job(schedule) {
        add_waiting_clients(topology, &mut schedule.plan);
    }
    let plan = &mut schedule.plan;
    if !topology.has_container_firewall() {
        plan.notes.push("with `container-firewall: off`, the services share their networks again. So each container is replaced once, and stops first".to_owned());
        return;
    }

    plan.notes.push(format!(
        "`container-firewall` gives each service its own network in {}. So each container is replaced once, and stops first. \
         Afterwards, a server sees its own gateway as the address of each client on its node",
        *topology.network.service_network
    ));
    let scaled = with_several_on_a_node(topology);
    if !scaled.is_empty() {
        plan.notes.push(format!(
            "the names of other services are now in /etc/hosts, so most clients use only the first container of {} on their node",
            listed(&scaled)
        ));
    }
    if *topology.container_firewall == ContainerFirewall::Enforce {
        plan.warnings.push(
            "no node has recorded the containers' connections yet, and the undeclared ones will be blocked. \
             To list them first, deploy `container-firewall: report`"
                .to_owned(),
        );
    }
}

/// A client that waits for a job stays in its old network, while its servers on that node have left it.
fn add_waiting_clients(topology: &Topology, plan: &mut Plan) {
    let flows = FlowGraph::of(topology);
    for id in waiting_services(topology) {
        if let Some(flow) = flows.from(FlowEndpoint::Service(id)).find(|flow| flow.route == Route::Bridge) {
            let reason = format!(
                "it cannot reach {} until it has moved to its new network too",
                flow.server.name(topology)
            );
            plan.interrupt(&topology[id].name, None, reason);
        }
    }
}

fn with_several_on_a_node(topology: &Topology) -> Vec<&str> {
    let mut names = Vec::new();
    for id in topology.service_ids().filter(|id| topology.own_network(*id).is_some()) {
        if !topology[id].placement.iter().all_unique() {
            names.push(topology[id].name.as_str());
        }
    }
    names
}
