//! The versions of products that are known to lose data.
//!
//! Only a new cluster is refused. A running one has to stay repairable, so it gets a warning.

use std::collections::BTreeMap;

use rancher_topology::document::ProductFault;
use rancher_topology::product::{KnownFaults, stored_data};
use rancher_topology::scalar::ChartVersion;
use rancher_topology::topology::{Service, ServiceId};

use crate::answers::failure::words::listed;
use crate::deploy::plan::PlanInput;
use crate::deploy::refusal::{IN_SPITE_OF_THIS, Obstacle, Refusal};
use crate::deploy::report::Plan;
use crate::deploy::request::Request;
use crate::deploy::survey::Machine;
use crate::remote::protocol::state::{ProcessVersion, ProgramState};

/// The nodes of a service by their version. `None` is for the nodes that cannot tell.
type NodesByVersion<'a> = BTreeMap<Option<ChartVersion>, Vec<&'a str>>;

pub(super) fn check(input: PlanInput<'_>, plan: &mut Plan) {
    for id in input.topology.service_ids() {
        let Some(faults) = KnownFaults::of(input.topology, id) else { continue };
        let service = &input.topology[id];
        for (version, nodes) in versions(input, service, &faults) {
            let nodes = listed(&nodes);
            let Some(version) = version else {
                plan.notes.push(format!(
                    "{nodes}: the version of {} is unknown, so it is not compared with the versions that lose data",
                    service.name
                ));
                continue;
            };
            let Some(fault) = faults.fault_in(version) else { continue };
            let problem = format!(
                "{} on {nodes} has {} {version}, which can lose data: {}",
                service.name,
                faults.title(),
                fault.loss
            );
            if is_new_cluster(input, id) && !input.options.accepts(Refusal::UnsafeVersion) {
                let reason = format!("{problem}.\n{}", advice_for_new_cluster(&faults, fault));
                plan.refuse(Obstacle::new(Refusal::UnsafeVersion, reason).unless_accepted(IN_SPITE_OF_THIS));
            } else {
                plan.warnings
                    .push(format!("{problem}. {}", advice_for_running_cluster(service, &faults, fault)));
            }
        }
    }
}

fn versions<'a>(input: PlanInput<'a>, service: &Service, faults: &KnownFaults<'_>) -> NodesByVersion<'a> {
    let mut nodes = NodesByVersion::new();
    for (node, machine) in input.survey.members().filter(|(node, _)| service.placement.contains(node)) {
        let version = if let Some(version) = faults.version_of_image() {
            Some(version)
        } else if let Some(report) = report_of(machine, service) {
            match report.version.parse() {
                Ok(version) => Some(version),
                // A new machine often has no package lists yet.
                Err(_) if report.state == ProgramState::Offered => {
                    faults.version_in(input.topology.pool_of(node).os)
                }
                Err(_) => None,
            }
        } else {
            continue;
        };
        nodes.entry(version).or_default().push(&machine.host.name);
    }
    nodes
}

fn report_of<'a>(machine: &'a Machine, service: &Service) -> Option<&'a ProcessVersion> {
    machine.state.versions.iter().find(|report| report.name == service.name.as_str())
}

/// True if no member of the service's cluster has run or stored data, also under another name or before this program.
fn is_new_cluster(input: PlanInput<'_>, id: ServiceId) -> bool {
    let PlanInput { topology, survey, request, .. } = input;
    if !matches!(request, Request::Deploy) {
        return false;
    }
    let folders = survey.stored(topology);
    let members = topology[id].product.as_ref().map_or(std::slice::from_ref(&id), |product| &product.members);
    for member in members {
        let service = &topology[*member];
        let name = service.name.as_str();
        let paths = stored_data(topology, *member);
        if folders.iter().any(|folder| folder.service == name || paths.contains(&folder.path.as_str())) {
            return false;
        }
        for machine in &survey.machines {
            let is_installed = machine
                .state
                .health
                .names()
                .any(|instance| topology.service_name_of(machine.node, instance) == name);
            let runs =
                report_of(machine, service).is_some_and(|report| report.state == ProgramState::Running);
            let is_taken_over = service.is_container() && !machine.pending.takes_over.is_empty();
            if is_installed || runs || is_taken_over {
                return false;
            }
        }
    }
    true
}

fn advice_for_new_cluster(faults: &KnownFaults<'_>, fault: &ProductFault) -> String {
    let remedy = faults.remedy(fault);
    match faults.safe_system() {
        Some(system) => format!("First {remedy}, or use machines with {}", system.title()),
        None => format!("First {remedy}"),
    }
}

fn advice_for_running_cluster(service: &Service, faults: &KnownFaults<'_>, fault: &ProductFault) -> String {
    let remedy = faults.remedy(fault);
    if service.is_container() {
        format!("To end this risk, {remedy}")
    } else {
        format!("To end this risk, {remedy}, and then run: rancher-gen restart FILE {}", service.name)
    }
}
