//! The steps for the ordered changes of the nodes, one function for each phase.

use std::collections::BTreeMap;

use rancher_topology::rollout::planning::stages;
use rancher_topology::topology::{NodeId, ServiceId, Topology};

use super::Context;
use super::kubernetes::Cluster;
use crate::deploy::builds::Builds;
use crate::deploy::machine::Machine;
use crate::deploy::steps::{Change, Effect, Move, ServiceChange, Step};
use crate::deploy::survey::Survey;
use crate::remote::service_of;

pub(super) fn pulls(
    Context { topology, survey, .. }: Context<'_>,
    changes: &[Change],
    builds: &Builds,
) -> Option<Step> {
    let mut nodes = Vec::new();
    for change in changes {
        let reply = &survey.of(change.node).reply;
        if reply.pull || builds.are_missing(change.node, reply) || brings_assets(topology, change) {
            nodes.push(change.node);
        }
    }
    (!nodes.is_empty()).then_some(Step::Pull(nodes))
}

/// The pull also gives the running containers the new assets, so it is needed even if the node has the image.
fn brings_assets(topology: &Topology, change: &Change) -> bool {
    let mut with_assets = topology.services.iter().filter(|service| !service.assets.is_empty());
    with_assets.any(|service| {
        change.services.iter().any(|container| service_of(&container.name) == service.name.as_str())
    })
}

pub(super) fn open_firewalls(changes: &[Change]) -> Option<Step> {
    let nodes: Vec<NodeId> =
        changes.iter().filter(|one| one.firewall && !one.is_new).map(|one| one.node).collect();
    (!nodes.is_empty()).then_some(Step::Open(nodes))
}

pub(super) fn installations_and_jobs(
    Context { topology, survey, options }: Context<'_>,
    cluster: Option<&Cluster<'_>>,
    changes: Vec<Change>,
    due: BTreeMap<ServiceId, Vec<NodeId>>,
    mut moves: Vec<Move>,
) -> Vec<Step> {
    // The members of a new quorum become healthy only together.
    let size = if survey.is_new() { changes.len() } else { options.at_once }.max(1);
    let brings_data = |node: NodeId| {
        let is_job = |name: &str| {
            topology.jobs_on(node).iter().any(|one| topology.container_name(*one).as_str() == name)
        };
        moves.iter().any(|one| one.to == node && is_job(&one.folder.service))
            // A job that shares a restored folder cannot start before the next installation.
            || options.restored(topology).any(|own| topology[own.service].placement.contains(&node))
    };
    let (stages, mut steps) = (stages(topology, changes, due, survey.is_new(), &brings_data), Vec::new());
    for (changes, job) in stages {
        for batch in cluster.map_or_else(|| changes.chunks(size).collect(), |own| own.batches(&changes, size))
        {
            let rounds: Vec<Vec<Change>> = batch
                .iter()
                .map(|one| one.rounds(topology, &|name| survey.of(one.node).reply.is_healthy(name)))
                .collect();
            for round in 0..rounds.iter().map(Vec::len).max().unwrap_or_default() {
                let changes: Vec<Change> =
                    rounds.iter().filter_map(|own| Some(own.get(round)?.with_clients(topology))).collect();
                let moves = take_moves(survey, &changes, &mut moves);
                steps.push(Step::Install(changes, moves));
            }
        }
        steps.extend(job.map(|(job, node)| Step::Job(job, node)));
    }
    steps
}

/// The copy comes before the old node loses the service, so that a failed copy can start it there again.
fn take_moves(survey: &Survey, batch: &[Change], moves: &mut Vec<Move>) -> Vec<Move> {
    let needs_copy = |change: &Change, one: &Move| {
        let is_held = |name: &String| service_of(name) == one.folder.service;
        (change.node == one.to || survey.of(change.node).host == one.from) && !change.held.iter().any(is_held)
    };
    let now: Vec<Move> =
        moves.extract_if(.., |one| batch.iter().any(|change| needs_copy(change, one))).collect();
    // A second copy for a held service would undo what a job has done to the first one.
    let shared = moves.extract_if(.., |one| now.iter().any(|own| own.copy() == one.copy())).collect();
    [now, shared].concat()
}

pub(super) fn restarts(topology: &Topology, changes: &[Change]) -> impl Iterator<Item = Step> {
    changes
        .iter()
        .filter(|one| !one.outdated.is_empty())
        .map(|one| Step::Restart(one.node, one.with_clients(topology).outdated))
}

pub(super) fn removals(survey: &Survey) -> impl Iterator<Item = Step> {
    let leaving =
        survey.machines.iter().filter(|one| one.leaves() && one.takes_part() && one.reply.installed);
    leaving.map(removal)
}

pub(super) fn removal(Machine { host, reply, .. }: &Machine) -> Step {
    let jobs = reply.jobs.iter().map(|job| (&job.name, Effect::RemoveJob));
    let removed =
        reply.health.iter().map(|(name, _)| (name, Effect::Remove)).chain(jobs).map(|(name, effect)| {
            let mut change = ServiceChange::new(name, effect);
            change.old = reply.image_of(name).map(str::to_owned);
            change
        });
    let mut removed: Vec<_> = removed.collect();
    removed.sort_by(|one, other| (one.effect, &one.name).cmp(&(other.effect, &other.name)));
    Step::Uninstall(host.clone(), removed)
}
