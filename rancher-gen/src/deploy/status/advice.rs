//! The commands for a cluster that is not healthy or half deployed, with causes before their consequences.

use rancher_topology::Topology;

use super::Status;
use crate::deploy::history::{DeploymentResult, History};
use crate::deploy::refusal::{Advice, AdviceEffect, AdvisedAction};
use crate::deploy::survey::{Machine, unfinished};
use crate::remote::protocol::state::ProblemKind;

/// The order of the advice.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    /// The other problems of a copy follow from its address.
    Machine,
    /// A deployment would refuse a node without its disk or without Docker's rules.
    OnNode,
    Unfinished,
    /// A deployment would wait for a database without one.
    Leader,
    /// A deployment would refuse a service without its data.
    Data,
    Deployment,
    /// A backup fails for as long as any of the above lasts.
    Backup,
    Look,
    Decision,
}

pub(super) fn all(
    topology: &Topology,
    status: &Status,
    machines: &[Machine],
    history: &History,
    for_databases: Vec<Advice>,
) -> Vec<Advice> {
    // The file may name the wrong machine, and a running deployment has its own steps.
    let is_foreign = machines.iter().any(|machine| machine.mismatch.is_some());
    let is_unfinished = is_unfinished(machines, history);
    if (status.is_healthy() && !is_unfinished) || is_foreign || !status.deployments.is_empty() {
        return Vec::new();
    }
    let mut ranked = of_nodes(machines);
    ranked.extend(for_databases.into_iter().map(|advice| (Rank::Leader, advice)));
    if is_unfinished {
        let last_command = unfinished::last_command(topology, machines, history);
        // A node that lacks its data would advise the newest backup, in place of the chosen one.
        if is_restore(&last_command) {
            ranked.retain(|(_, advice)| !is_restore(advice));
        }
        // No data is half restored, so a deployment can keep the running service, and start its paused backups.
        if last_command.effect == AdviceEffect::Discards
            && machines.iter().all(|machine| machine.state.restoring.is_empty())
        {
            ranked.push((Rank::Unfinished, unfinished::installation(history)));
        }
        ranked.push((Rank::Unfinished, last_command));
    } else if machines.iter().any(|machine| lacks_last_deployment(machine, history)) {
        ranked.push((Rank::Deployment, unfinished::installation(history)));
    }
    for instance in status.services.iter().filter(|instance| instance.problem.is_some()) {
        if let Some(service) =
            topology.service_of_container(topology.node_named(&instance.node), &instance.name)
        {
            let words = [topology[service].name.as_str(), "--node", &instance.node];
            ranked.push((Rank::Look, Advice::run("To read its log", AdviceEffect::Looks, "logs", &words)));
        }
    }

    let is_decision = |advice: &Advice| advice.effect == AdviceEffect::Discards;
    if ranked.iter().any(|(_, advice)| is_decision(advice)) {
        ranked.retain(|(rank, _)| *rank != Rank::Backup);
    }
    ranked.sort_by_key(|(rank, advice)| if is_decision(advice) { Rank::Decision } else { *rank });
    let mut distinct: Vec<Advice> = Vec::new();
    for (_, advice) in ranked {
        if distinct.iter().all(|known| known.action != advice.action) {
            distinct.push(advice);
        }
    }
    if distinct.first().is_some_and(is_decision) {
        distinct.insert(0, Advice::run("To see the last deployments", AdviceEffect::Looks, "history", &[]));
    }
    distinct
}

fn is_restore(advice: &Advice) -> bool {
    matches!(&advice.action, AdvisedAction::Run(command) if command.starts_with("rancher-gen restore "))
}

/// A node chooses between `deploy` and `rollback` by its own history, which is out of date if a deployment has skipped it.
pub(super) fn update_skipped_nodes(machines: &mut [Machine], history: &History) {
    let AdvisedAction::Run(installation) = unfinished::installation(history).action else { return };
    for machine in machines.iter_mut().filter(|machine| lacks_last_deployment(machine, history)) {
        for advice in &mut machine.state.advice {
            let installs = ["rancher-gen deploy ", "rancher-gen rollback "]
                .iter()
                .any(|start| advice.command.starts_with(start));
            // Only the file has the new address of a machine.
            if !installs || advice.effect != AdviceEffect::Repairs || advice.kind == ProblemKind::Machine {
                continue;
            }
            for problem in &mut machine.state.problems {
                if (problem.kind, &problem.name) == (advice.kind, &advice.name) {
                    problem.text = problem.text.replace(&advice.command, &installation);
                }
            }
            advice.command.clone_from(&installation);
        }
    }
}

fn of_nodes(machines: &[Machine]) -> Vec<(Rank, Advice)> {
    let mut ranked = Vec::new();
    for machine in machines {
        if machine.state.has_hung_disk {
            let advice = Advice::on_node(
                "To see why",
                AdviceEffect::Looks,
                &machine.host.name,
                "dmesg --level=err,warn",
            );
            ranked.push((Rank::OnNode, advice));
        }
        for reported in &machine.state.advice {
            let advice = Advice::of_node(&machine.host.name, reported);
            let rank = match reported.kind {
                // Problems of these kinds are only warnings.
                ProblemKind::Gap
                | ProblemKind::Memory
                | ProblemKind::Copy
                | ProblemKind::Failover
                | ProblemKind::Vanished => continue,
                _ if advice.effect == AdviceEffect::Looks => Rank::Look,
                _ if matches!(advice.action, AdvisedAction::RunOnNode { .. }) => Rank::OnNode,
                ProblemKind::Machine => Rank::Machine,
                ProblemKind::Data => Rank::Data,
                ProblemKind::Backup | ProblemKind::Archive | ProblemKind::Job => Rank::Backup,
                _ => Rank::Deployment,
            };
            ranked.push((rank, advice));
        }
    }
    ranked
}

/// A deployment that has failed without an interruption would only fail again, unless it has left something waiting.
fn is_unfinished(machines: &[Machine], history: &History) -> bool {
    let was_interrupted =
        history.deployments.first().is_some_and(|last| last.result == DeploymentResult::Unfinished);
    was_interrupted
        || machines.iter().any(|Machine { state, .. }| {
            let is_restoring = !state.restoring.is_empty() || !state.unfinished_choices.is_empty();
            is_restoring || !state.held.is_empty() || !state.stand_ins.is_empty()
        })
}

fn lacks_last_deployment(machine: &Machine, history: &History) -> bool {
    let last_number = |history: &History| history.deployments.first().map(|last| last.number);
    machine.problem.is_none()
        && (!machine.state.installed || last_number(&machine.history) < last_number(history))
}
