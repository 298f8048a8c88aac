//! The folders that had data, and are empty now.

use std::collections::BTreeSet;

use rancher_topology::product::stored_data;
use rancher_topology::rollout::{DataNeed, data_need};
use rancher_topology::topology::ServiceId;

use super::{Data, advice};
use crate::deploy::plan::PlanInput;
use crate::deploy::plan::analysis::members::last_member;
use crate::deploy::refusal::{Advice, AdviceEffect, Consent, Obstacle, Refusal};
use crate::deploy::step::move_data::place;
use crate::deploy::survey::Machine;

/// A member of a service that still has its data.
struct DataHolder<'a> {
    service: &'a str,
    machine: &'a Machine,
}

impl Data {
    /// Refuses a folder whose data is gone, unless the service can do without it.
    pub(super) fn check_presence(
        &mut self,
        input: PlanInput<'_>,
        id: ServiceId,
        machine: &Machine,
        path: &str,
    ) {
        let PlanInput { topology, request, options, .. } = input;
        let service = topology[id].name.to_string();
        let node_name = &machine.host.name;
        let is_lost = machine.state.lost_data.iter().any(|lost| lost == path);
        if !is_lost && !is_replaced(input, id, machine, path) {
            return;
        }
        if is_on_unmounted_disk(input, machine, path) {
            self.notes.push(format!(
                "{service} starts on {node_name} with the contents of its data disk, which is not mounted yet"
            ));
            return;
        }
        let missing_mount = machine.state.missing_mounts.iter().find(|missing| missing.folder == path);
        let cause = match missing_mount {
            Some(missing) => format!("but {} is not mounted", missing.mount_point),
            None => "which is empty now".to_owned(),
        };
        let problem = format!("{service} had data in {} on {node_name}, {cause}", place(path));
        // Even a replica would write to the wrong disk, and lose these writes at the next mount.
        if missing_mount.is_none()
            && let Some(excuse) = excuse(input, id, machine)
        {
            self.notes.push(format!("{problem}. {excuse}"));
            if is_lost && let Some(node) = machine.node {
                self.dispensable.push((node, path.to_owned()));
            }
        } else if options.leave.contains(&service) {
            self.accept_loss(topology, id, machine, format!("{problem}. It starts without that data"));
        } else {
            let mut obstacle = match missing_mount {
                Some(missing) => {
                    let command =
                        missing.command.clone().unwrap_or_else(|| format!("mount {}", missing.mount_point));
                    let purpose = "Attach the disk, and run there";
                    Obstacle::new(Refusal::DataGone, format!("{problem}.")).advising(Advice::on_node(
                        purpose,
                        AdviceEffect::Repairs,
                        node_name,
                        &command,
                    ))
                }
                None => with_remedy(
                    input,
                    id,
                    &format!("{problem}.\n{}", wait_for_members(input, id, machine).unwrap_or_default()),
                ),
            };
            if !request.is_rollback() {
                let purpose = if stored_data(topology, id).len() > 1 {
                    "To start it with this folder empty, and its other folders as they are"
                } else {
                    "To start it empty"
                };
                obstacle = obstacle.unless(purpose, Consent::Leave(service));
            }
            self.obstacles.push(obstacle);
        }
    }
}

/// True if a folder should have data, and is empty on a machine that knows nothing of it.
fn is_replaced(input: PlanInput<'_>, id: ServiceId, machine: &Machine, path: &str) -> bool {
    let PlanInput { topology, request, survey, .. } = input;
    let is_empty = machine.pending.empty_data.iter().any(|empty| empty == path);
    let is_claimed = machine.state.data.iter().any(|claim| claim.path == path);
    if !is_empty || is_claimed {
        return false;
    }
    // After the loss of all nodes, only the file tells which services had data.
    let had_data_by_file = request.restores_own_backups() && topology.backup_of(id).is_some();
    had_data_by_file || survey.had_data(machine.host.address, path)
}

fn is_on_unmounted_disk(input: PlanInput<'_>, machine: &Machine, path: &str) -> bool {
    !machine.state.installed
        && !input.survey.is_assumed
        && machine.node.is_some_and(|node| input.topology.is_on_data_disk(node, path))
}

/// Returns the reason why a service can start on a machine without its data.
fn excuse(input: PlanInput<'_>, id: ServiceId, machine: &Machine) -> Option<&'static str> {
    if can_join_kubernetes(input, id) {
        return Some("It joins the cluster again");
    }
    if input.topology.database_cluster_of(id).is_some_and(|cluster| last_member(input, cluster).is_some()) {
        return Some("It gets a copy from the last member");
    }
    let holders = other_holders(input, id, machine);
    match data_need(input.topology, id) {
        DataNeed::AnyMember
            if holders.iter().any(|holder| holder.machine.runs_service(input.topology, holder.service)) =>
        {
            Some("It gets a copy from the other members")
        }
        DataNeed::None if !holders.is_empty() => Some("Its other replicas keep theirs"),
        _ => None,
    }
}

/// True for a service of Kubernetes that is an agent, or whose cluster has its state somewhere else.
fn can_join_kubernetes(input: PlanInput<'_>, id: ServiceId) -> bool {
    let PlanInput { topology, request, survey, .. } = input;
    let Some(cluster) = &topology.kubernetes else { return false };
    if !topology.is_of_kubernetes(id) {
        return false;
    }
    let has_members = survey.machines.iter().any(|machine| machine.state.kubernetes.has_joined);
    cluster.has_datastore
        || cluster.server_service != id
        || has_members
        || request.kubernetes_snapshot().is_some()
}

/// Returns the members of a service that have data on other machines.
fn other_holders<'a>(input: PlanInput<'a>, id: ServiceId, empty_machine: &Machine) -> Vec<DataHolder<'a>> {
    let PlanInput { topology, survey, .. } = input;
    // The other members of a product can be other services.
    let members = topology[id].product.as_ref().map_or(std::slice::from_ref(&id), |product| &product.members);
    let mut holders = Vec::new();
    for member in members {
        let service = topology[*member].name.as_str();
        for node in &topology[*member].placement {
            let machine = survey.of(*node);
            if machine.host != empty_machine.host && has_data(machine, service) {
                holders.push(DataHolder { service, machine });
            }
        }
    }
    holders
}

fn has_data(machine: &Machine, service: &str) -> bool {
    let state = &machine.state;
    state.data.iter().any(|claim| claim.service == service && !state.lost_data.contains(&claim.path))
}

/// Returns the advice to wait, if other members still have the data.
fn wait_for_members(input: PlanInput<'_>, id: ServiceId, machine: &Machine) -> Option<String> {
    let holders = other_holders(input, id, machine);
    if data_need(input.topology, id) != DataNeed::AnyMember || holders.is_empty() {
        return None;
    }
    let nodes: BTreeSet<&str> = holders.iter().map(|holder| holder.machine.host.name.as_str()).collect();
    let mut advice = format!(
        "The data is still on {}, but no member there is healthy.\n\
         If a failover is in progress, wait for it. Otherwise repair a member. Then run the command again.\n",
        Vec::from_iter(nodes).join(", ")
    );
    if input.topology.backup_of(id).is_some() {
        advice.push_str("A restore discards the writes since the backup, so use it only as a last resort.\n");
    }
    Some(advice)
}

/// `problem` ends with a line break.
fn with_remedy(input: PlanInput<'_>, id: ServiceId, problem: &str) -> Obstacle {
    let obstacle = Obstacle::new(Refusal::DataGone, problem.trim_end());
    if input.topology.backup_of(id).is_some() {
        return advice::with_restore(input, id, obstacle);
    }
    if input.topology.is_of_kubernetes(id) {
        let purpose = "To bring the cluster back";
        return obstacle.advising(Advice::run(
            purpose,
            AdviceEffect::Discards,
            "kubernetes restore",
            &["SNAPSHOT"],
        ));
    }
    let remedy = "Attach its disk, or restore the data there. If it is only a cache, list it in `disposable` of the service.";
    Obstacle::new(Refusal::DataGone, format!("{problem}{remedy}"))
}
