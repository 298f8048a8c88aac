//! The reasons why nodes cannot take part in a deployment.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::Topology;

use crate::answers::failure::words::listed;
use crate::deploy::plan::PlanInput;
use crate::deploy::refusal::{Consent, Obstacle, Refusal};
use crate::deploy::survey::Machine;
use crate::remote::protocol::failure::{Failure, Problem};

/// Returns why nodes could not say what would change. Nodes with the same reason share a text.
pub(in crate::deploy::plan) fn problems(input: PlanInput<'_>) -> Vec<Obstacle> {
    let PlanInput { request, survey, .. } = input;
    let problems = NodeProblems::of(input);
    let mut obstacles = Vec::new();
    if let Some(reason) = &survey.failed_build {
        obstacles.push(Obstacle::new(Refusal::BuildFailed, reason));
    }
    for (failure, nodes) in &problems.failures {
        obstacles.push(failed_nodes(failure, nodes));
    }
    if let Some(obstacle) = mistyped_address(input) {
        obstacles.push(obstacle);
    } else if !problems.unreachable.is_empty() {
        obstacles.push(unreachable_nodes(input, &problems.unreachable));
    }
    for (holder, seconds) in &problems.locks {
        let reason = format!(
            "Another deployment is running: {holder}.\nIf it was interrupted, its lock expires in {seconds} s"
        );
        let obstacle = Obstacle::new(Refusal::Locked, reason);
        obstacles.push(
            obstacle.unless("To take its lock, after which it changes nothing more", Consent::TakeLock),
        );
    }
    if request.rollback().is_some_and(|rollback| rollback.serial < survey.history.serial) {
        obstacles
            .push(Obstacle::new(Refusal::Locked, "Another deployment has run meanwhile. Run this again"));
    }
    if !problems.missing_secrets.is_empty() {
        obstacles.push(missing_secrets(input, &problems.missing_secrets));
    }
    obstacles
}

type NodeNames<'a> = Vec<&'a str>;

/// The problems of all nodes, by their kind.
#[derive(Default)]
struct NodeProblems<'a> {
    failures: BTreeMap<SharedFailure<'a>, NodeNames<'a>>,
    /// The key is the text that follows the names of the nodes.
    unreachable: BTreeMap<String, NodeNames<'a>>,
    /// The seconds until a lock expires, by its holder.
    locks: BTreeMap<&'a str, u64>,
    missing_secrets: BTreeMap<&'a str, NodeNames<'a>>,
}

/// A failure that several nodes can have.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct SharedFailure<'a> {
    /// It follows the names of the nodes.
    text: String,
    refusal_ids: BTreeSet<&'a str>,
}

impl<'a> NodeProblems<'a> {
    fn of(input: PlanInput<'a>) -> Self {
        let mut problems = Self::default();
        for machine in input.survey.machines.iter().filter(|machine| !machine.is_skipped) {
            let Some(problem) = &machine.problem else { continue };
            let node = machine.host.name.as_str();
            if let Some(failure) = problem.failure() {
                if let Some(lock) = &failure.lock
                    && !input.options.dry_run
                {
                    problems.locks.insert(&lock.holder, lock.seconds);
                    continue;
                }
                if !failure.missing_secrets.is_empty() {
                    problems.add_missing_secrets(input.topology, node, failure);
                    continue;
                }
            }
            // A machine that has left the topology only gets a note.
            if machine.node.is_some() {
                problems.add(node, problem);
            }
        }
        problems
    }

    fn add(&mut self, node: &'a str, problem: &'a Problem) {
        let text = problem.of("");
        match problem {
            Problem::Unreachable(_) => self.unreachable.entry(text).or_default().push(node),
            Problem::Failed(failure) => {
                let refusal_ids = failure.refusals.iter().map(String::as_str).collect();
                self.failures.entry(SharedFailure { text, refusal_ids }).or_default().push(node);
            }
        }
    }

    fn add_missing_secrets(&mut self, topology: &Topology, node: &'a str, failure: &'a Failure) {
        let withheld = topology.withheld_secrets();
        let secrets: BTreeSet<&str> = failure.missing_secrets.iter().map(String::as_str).collect();
        for secret in secrets {
            let is_withheld = withheld.iter().any(|name| name.as_str() == secret);
            let shown = if is_withheld { "a secret of a `source` outside the project" } else { secret };
            self.missing_secrets.entry(shown).or_default().push(node);
        }
    }
}

fn failed_nodes(failure: &SharedFailure<'_>, nodes: &[&str]) -> Obstacle {
    let ids = &failure.refusal_ids;
    let refusal = ids.first().and_then(|id| Refusal::with_id(id)).unwrap_or(Refusal::NodeFailed);
    let mut obstacle = Obstacle::new(refusal, listed(nodes) + &failure.text);
    if !ids.is_empty() {
        // The node's own message has the advice.
        obstacle.option = Some(Consent::Accept(ids.iter().copied().map(str::to_owned).collect()));
    }
    obstacle
}

/// With `--skip`, the deployment would uninstall the machine that works, and install none in its place.
fn mistyped_address(PlanInput { survey, request, .. }: PlanInput<'_>) -> Option<Obstacle> {
    if !request.installs_version() {
        return None;
    }
    let mut lines = Vec::new();
    for former in survey.machines.iter().filter(|machine| machine.node.is_none() && machine.state.installed) {
        let is_silent_successor = |machine: &&Machine| {
            machine.node.is_some()
                && former.host.name.split_once('@').is_some_and(|(name, _)| name == machine.host.name)
                && matches!(machine.problem, Some(Problem::Unreachable(_)))
        };
        if let Some(Machine { host, .. }) = survey.machines.iter().find(is_silent_successor) {
            lines.push(format!(
                "{} does not answer at {}, its address in this file. It still runs at {}.\n",
                host.name, host.address, former.host.address
            ));
        }
    }
    if lines.is_empty() {
        return None;
    }
    let remedy =
        "Check the address in the file. If a new machine is to replace the node, start that machine first";
    Some(Obstacle::new(Refusal::Unreachable, lines.concat() + remedy))
}

fn unreachable_nodes(input: PlanInput<'_>, nodes_by_text: &BTreeMap<String, NodeNames<'_>>) -> Obstacle {
    let lines: Vec<String> = nodes_by_text.iter().map(|(text, nodes)| listed(nodes) + text).collect();
    let obstacle = Obstacle::new(Refusal::Unreachable, lines.join("\n"));
    let names: Vec<String> = nodes_by_text.values().flatten().copied().map(str::to_owned).collect();
    // `--skip` has to leave a node.
    if names.len() >= input.survey.members().count() {
        return obstacle;
    }
    let purpose = if input.request.installs_version() {
        "To deploy to the other nodes"
    } else {
        "To go on with the other nodes"
    };
    obstacle.unless(purpose, Consent::Skip(names))
}

fn missing_secrets(
    PlanInput { request, .. }: PlanInput<'_>,
    nodes_by_secret: &BTreeMap<&str, NodeNames<'_>>,
) -> Obstacle {
    let lines: Vec<String> =
        nodes_by_secret.iter().map(|(secret, nodes)| format!("\n  {secret} on {}", listed(nodes))).collect();
    let remedy = if request.installs_version() && !request.is_rollback() {
        "Pass them as NAME=VALUE with: --secrets FILE"
    } else {
        "Only a deployment brings secrets. Write them there as NAME=VALUE into /etc/rancher-gen/secrets.env"
    };
    let reason = format!("These secrets have no value:{}\n{remedy}", lines.concat());
    Obstacle::new(Refusal::MissingSecret, reason)
}
