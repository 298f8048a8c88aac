//! The first checks of each command: the right machines have answered, and can take part.
//!
//! Each function returns only the first kind of obstacle that it finds, because the other findings would follow from it.

use std::collections::BTreeMap;

use super::kubernetes::KubernetesCluster;
use super::problems::problems;
use crate::answers::failure::words::listed;
use crate::deploy::plan::PlanInput;
use crate::deploy::refusal::{AdvisedAction, Obstacle, Refusal};
use crate::deploy::request::Options;
use crate::deploy::survey::{Machine, copies, identity, unfinished};

/// Checks a command that installs a version.
pub(in crate::deploy::plan) fn for_new_version(
    input: PlanInput<'_>,
    kubernetes: Option<&KubernetesCluster<'_>>,
) -> Vec<Obstacle> {
    let mut obstacles = identity::obstacles(input.survey, input.options);
    if obstacles.is_empty() {
        obstacles = problems(input);
    }
    if obstacles.is_empty() {
        obstacles.extend(copies::shared_heartbeat(input.topology, input.survey));
    }
    if obstacles.is_empty()
        && let Some(cluster) = kubernetes
    {
        obstacles = cluster.obstacles();
    }
    obstacles
}

/// Checks a command that installs no version, and works with any.
pub(in crate::deploy::plan) fn for_any_version(input: PlanInput<'_>) -> Vec<Obstacle> {
    // Only a deployment adopts a machine, so the option is neither accepted nor advised.
    let options = Options { adopt: Vec::new(), retire: Vec::new(), ..input.options.clone() };
    let mut foreign = identity::obstacles(input.survey, &options);
    if foreign.is_empty() {
        return problems(input);
    }
    for obstacle in &mut foreign {
        obstacle.option = None;
        obstacle.advice.retain(|advice| !matches!(advice.action, AdvisedAction::Add(_)));
    }
    foreign
}

/// Checks a reboot or a restart. Its plan holds only for the version that runs, and a boot would finish an installation
/// without its checks.
pub(in crate::deploy::plan) fn for_running_version(
    input: PlanInput<'_>,
    restarted: Option<&str>,
) -> Vec<Obstacle> {
    let obstacles = for_any_version(input);
    if !obstacles.is_empty() {
        return obstacles;
    }
    let mut nodes_by_reason = BTreeMap::<&str, Vec<&str>>::new();
    for (_, machine) in input.survey.members() {
        if let Some(reason) = why_undeployed(input, machine, restarted) {
            nodes_by_reason.entry(reason).or_default().push(&machine.host.name);
        }
    }
    if nodes_by_reason.is_empty() {
        return Vec::new();
    }
    let mut lines: Vec<String> =
        nodes_by_reason.iter().map(|(reason, nodes)| format!("{reason} on {}.", listed(nodes))).collect();
    lines.push("Use the file that was deployed, or first bring the nodes to one version.".to_owned());
    let advice = unfinished::last_command(input.topology, &input.survey.machines, &input.survey.history);
    vec![Obstacle::new(Refusal::Undeployed, lines.join("\n")).advising_with_care(advice)]
}

fn why_undeployed(
    PlanInput { topology, record, .. }: PlanInput<'_>,
    machine: &Machine,
    restarted: Option<&str>,
) -> Option<&'static str> {
    let Machine { state, pending, .. } = machine;
    // An interrupted restart leaves its own stand-in, and the same command finishes it.
    let has_other_stand_in =
        state.stand_ins.iter().any(|name| Some(topology.service_name_of(machine.node, name)) != restarted);
    if !state.installed {
        Some("Nothing is installed")
    } else if pending.interrupted || !state.held.is_empty() || has_other_stand_in {
        Some("A deployment is unfinished")
    } else if !state.restoring.is_empty() {
        Some("A restore is unfinished")
    } else if !state.lost_data.is_empty() {
        Some("Data is gone")
    // Another release of this program renders other files from the same topology.
    } else if !pending.put.is_empty() && !machine.runs(record) {
        Some("Another version than this file runs")
    } else {
        None
    }
}
