//! The place of jobs among the installations of a deployment.

use std::collections::BTreeMap;
use std::mem::take;

use rancher_topology::rollout::servers_of_job;
use rancher_topology::scalar::Name;
use rancher_topology::topology::{NodeId, Service, ServiceId, Topology};

use crate::deploy::step::{Change, Effect, KubernetesPart};

/// Installations that need no job between them, and the run of a job after them.
pub(in crate::deploy::plan) type Stage = (Vec<Change>, Option<(ServiceId, NodeId)>);

/// Orders the installations and the due jobs. A node whose services wait for a job that needs the node is installed twice.
///
/// `brings_data` is true for a node whose installation copies the data of one of its jobs.
pub(in crate::deploy::plan) fn stages(
    topology: &Topology,
    mut changes: Vec<Change>,
    due: BTreeMap<ServiceId, Vec<NodeId>>,
    is_new_cluster: bool,
    brings_data: &dyn Fn(NodeId) -> bool,
) -> Vec<Stage> {
    let (mut all, mut batch) = (Vec::new(), Vec::new());
    // The members of a new quorum become healthy only together, so all nodes of a new cluster come before the first job.
    if is_new_cluster && !due.is_empty() {
        let waits = |own: &Service| !own.runs_once() && own.awaits.iter().any(|job| due.contains_key(job));
        batch = take(&mut changes);
        for change in &mut batch {
            let held = topology
                .instances_on(change.node)
                .iter()
                .filter(|instance| waits(&topology[topology[**instance].service]));
            changes.extend(hold_back(
                change,
                held.map(|instance| topology.container_name(*instance).to_string()).collect(),
            ));
        }
    }
    let updates = changes.iter().map(|change| {
        let started = change.services.iter().filter(|service| service.effect != Effect::Remove);
        let is_new = change.is_new || brings_data(change.node);
        let [created, removed] = [Effect::Start, Effect::Remove].map(|effect| {
            change
                .services
                .iter()
                .filter(|service| service.effect == effect)
                .map(|service| service.name.clone())
                .collect()
        });
        NodeUpdate::new(change.node, is_new, started.map(|service| service.name.clone()).collect())
            .exchanging(created, removed)
    });
    let turns = turns(topology, updates.collect(), due);
    let mut changes: BTreeMap<NodeId, Change> =
        changes.into_iter().map(|change| (change.node, change)).collect();
    for turn in turns {
        if let Some(job) = turn.job {
            all.push((take(&mut batch), Some((job, turn.node))));
        } else if let Some(mut change) = changes.remove(&turn.node) {
            let rest = hold_back(&mut change, turn.held.iter().map(ToString::to_string).collect());
            changes.extend(rest.map(|rest| (turn.node, rest)));
            batch.push(change);
        }
    }
    all.push((batch, None));
    all
}

/// Takes the `held` services out of a change, and returns the later change for them if there are any.
pub(in crate::deploy::plan) fn hold_back(change: &mut Change, held: Vec<String>) -> Option<Change> {
    if held.is_empty() {
        return None;
    }
    let services = change.services.extract_if(.., |service| held.contains(&service.name)).collect();
    let rest = Change {
        is_new: false,
        firewall: false,
        services,
        kubernetes: KubernetesPart::default(),
        ..change.clone()
    };
    change.held = held;
    Some(rest)
}

/// The update of one node, as far as it matters to jobs.
#[derive(Debug, Clone)]
struct NodeUpdate {
    node: NodeId,
    is_new: bool,
    started: Vec<String>,
    created: Vec<String>,
    removed: Vec<String>,
}

impl NodeUpdate {
    /// Describes an update that starts or restarts these containers and processes. A new node can run no job before it.
    const fn new(node: NodeId, is_new: bool, started: Vec<String>) -> Self {
        Self { node, is_new, started, created: Vec::new(), removed: Vec::new() }
    }

    /// Names the containers and processes that the node gets for the first time, and the ones that it loses.
    fn exchanging(self, created: Vec<String>, removed: Vec<String>) -> Self {
        Self { created, removed, ..self }
    }

    /// Returns true if removed services can stay on the node while everything but `waiting` is updated.
    ///
    /// Another new service can need their ports or their data. A node without containers loses the unit that runs them.
    fn has_room(&self, topology: &Topology, waiting: &[Name]) -> bool {
        let mut services =
            topology.instances_on(self.node).iter().map(|one| &topology[topology[*one].service]);
        self.created.iter().all(|name| has(waiting, name))
            && (!topology.pool_of(self.node).has_docker()
                || services.any(|own| own.is_container() && !own.is_job()))
    }
}

fn has(names: &[Name], name: &str) -> bool {
    names.iter().any(|own| own.as_str() == name)
}

/// The run of a job on a node, or the update of a node.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Turn {
    /// The node.
    node: NodeId,
    /// The job, or `None` for the update.
    job: Option<ServiceId>,
    /// The services that the update leaves as they are. If there are any, the node has a later turn for them.
    held: Vec<Name>,
}

/// Places jobs among the updates of the nodes, each as early as its servers allow. `due` has the nodes of each job.
///
/// The updates keep their order, except that one with waiting services moves behind their job. If the job needs that
/// update too, the node gets two turns. The removal of a waiting service waits too. While a waiting service is created
/// somewhere, so does the removal of a service that the topology lacks: it can be the same one with another name.
fn turns(
    topology: &Topology,
    mut later: Vec<NodeUpdate>,
    mut due: BTreeMap<ServiceId, Vec<NodeId>>,
) -> Vec<Turn> {
    let servers: BTreeMap<_, _> = due.keys().map(|job| (*job, servers_of_job(topology, *job))).collect();
    let mut all = Vec::new();
    loop {
        let waits = |id: &ServiceId| topology[*id].awaits.iter().any(|job| due.contains_key(job));
        // A job follows the jobs that it waits for, and if possible the jobs that its servers wait for.
        let next = due.iter().min_by_key(|(job, _)| (waits(job), servers[job].iter().any(waits)));
        let Some((&job, nodes)) = next else { break };
        let names = |node: NodeId, is_chosen: &dyn Fn(&ServiceId) -> bool| -> Vec<Name> {
            let own = topology.instances_on(node).iter().filter(|one| is_chosen(&topology[**one].service));
            own.map(|one| topology.container_name(*one)).collect()
        };
        let is_needed = |update: &NodeUpdate| {
            let here = names(update.node, &|id| servers[&job].contains(id) && !waits(id));
            (update.is_new && nodes.contains(&update.node))
                || here.iter().any(|server| update.started.iter().any(|name| name == server.as_str()))
        };
        let is_waiting = |id: &ServiceId| waits(id) && !topology[*id].runs_once();
        let may_rename = later.iter().any(|update| {
            names(update.node, &is_waiting)
                .iter()
                .any(|name| update.created.iter().any(|own| own == name.as_str()))
        });
        let rest = later.split_off(later.iter().rposition(is_needed).map_or(0, |last| last + 1));
        for mut update in take(&mut later) {
            let (node, mut held) = (update.node, names(update.node, &is_waiting));
            if !is_needed(&update) || update.has_room(topology, &held) {
                let stays = |name: &&String| {
                    topology.service_of_container(Some(node), name).map_or(may_rename, |id| is_waiting(&id))
                };
                held.extend(update.removed.iter().filter(stays).filter_map(|name| name.parse().ok()));
            }
            if held.is_empty() {
                all.push(Turn { node, job: None, held });
                continue;
            }
            if is_needed(&update) {
                update.is_new = false;
                for list in [&mut update.started, &mut update.created, &mut update.removed] {
                    list.retain(|name| has(&held, name));
                }
                all.push(Turn { node, job: None, held });
            }
            later.push(update);
        }
        later.extend(rest);
        all.extend(nodes.iter().map(|node| Turn { node: *node, job: Some(job), held: Vec::new() }));
        due.remove(&job);
    }
    all.extend(later.iter().map(|update| Turn { node: update.node, job: None, held: Vec::new() }));
    all
}
