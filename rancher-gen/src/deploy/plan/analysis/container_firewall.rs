//! The consequences of a deployment that adds or removes `container-firewall`.

use rancher_topology::Topology;
use rancher_topology::document::ContainerFirewall;
use rancher_topology::flow::{FlowEndpoint, FlowGraph, Route};

use crate::answers::failure::words::listed;
use crate::deploy::Plan;
use crate::deploy::plan::{PlanInput, Schedule};
use crate::deploy::step::StepEffect;

/// True if the containers move to other networks.
pub(super) fn comes_or_goes(PlanInput { topology, survey, .. }: PlanInput<'_>) -> bool {
    survey.earlier.iter().any(|old| old.container_firewall.is_some() != topology.container_firewall.is_some())
}

pub(super) fn describe_move(topology: &Topology, schedule: &mut Schedule) {
    if schedule.effects().any(|effect| matches!(effect, StepEffect::RunsJob { .. })) {
        add_waiting_clients(topology, &mut schedule.plan);
    }
    let plan = &mut schedule.plan;
    if topology.container_firewall.is_none() {
        plan.notes.push("without `container-firewall`, the services share their networks again. So each container is replaced once, and stops first".to_owned());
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
    if topology.container_firewall == Some(ContainerFirewall::Enforce) {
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
    for id in topology.service_ids().filter(|id| !topology[*id].awaits.is_empty() && !topology[*id].is_job())
    {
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
        let mut nodes = topology[id].placement.clone();
        nodes.sort_unstable();
        if nodes.windows(2).any(|pair| pair[0] == pair[1]) {
            names.push(topology[id].name.as_str());
        }
    }
    names
}
