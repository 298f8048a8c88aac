//! The place of jobs among the steps of an update.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;

use super::dependencies::dependencies;
use crate::scalar::Name;
use crate::topology::{Dependency, NodeId, Service, ServiceId, Topology, TrafficTarget};

/// One run of a job during an update.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct JobRun {
    /// The job.
    pub job: ServiceId,
    /// The node that it runs on.
    pub node: NodeId,
    /// The position of the step that follows it. After the last step, this is the number of steps.
    pub before: usize,
}

/// Returns why the playbook and `update.py` cannot install a topology: they lack a step that it needs. A job with a
/// schedule needs no step.
#[must_use]
pub fn needs_deploy(topology: &Topology) -> Option<String> {
    if topology.wireguard.is_some() {
        return Some("only `rancher-gen deploy` exchanges the keys of the mesh".to_owned());
    }
    if let Some(id) =
        topology.node_ids().find(|id| topology.ssh_destination(*id) != topology[*id].address.to_string())
    {
        return Some(format!(
            "{} has its own destination for ssh, which only `rancher-gen deploy` uses",
            topology[id].name
        ));
    }
    if let Some(service) = topology.services.iter().find(|own| own.build.is_some()) {
        return Some(format!("only `rancher-gen deploy` builds the image of {}", service.name));
    }
    let has_replicas_with_assets =
        |service: &&Service| !service.assets.is_empty() && service.placement.len() > 1;
    if let Some(service) = topology.services.iter().find(has_replicas_with_assets) {
        return Some(format!(
            "only `rancher-gen deploy` gives all nodes the new assets of {} before it replaces a container",
            service.name
        ));
    }
    if topology.acme.is_some() {
        return Some(
            "only `rancher-gen deploy` gives the proxies the account key for their certificates".to_owned(),
        );
    }
    let need = topology.services.iter().find_map(|service| {
        let name = &service.name;
        if topology.kubernetes.is_some() {
            return Some("the members of Kubernetes have to be checked and drained".to_owned());
        }
        if service.runs_once() {
            return Some(format!("the job {name} has to run"));
        }
        if service.starts_first() && !service.may_also_stop_first() {
            return Some(format!("the new version of {name} has to start first"));
        }
        service.update_delay.map(|_| format!("the `update-delay` of {name} has to pass"))
    })?;
    Some(format!("{need} between the updates of the nodes, and only `rancher-gen deploy` has such a step"))
}

/// Returns the services that have to work before a job runs: the services that it starts after, requires or connects to, and
/// their servers in turn. Services that wait for the job are left out.
#[must_use]
pub fn servers_of_job(topology: &Topology, job: ServiceId) -> BTreeSet<ServiceId> {
    let balanced = |service: &Service| {
        service
            .traffic_to
            .iter()
            .any(|own| own.through.is_some() || matches!(own.to, TrafficTarget::LoadBalancer(_)))
            || service.requires.iter().any(|own| matches!(own.what, Dependency::LoadBalancer(_)))
    };
    // Only the flow graph knows the servers behind a load balancer.
    let mut flows = None;
    let (mut all, mut next) = (BTreeSet::new(), vec![job]);
    while let Some(id) = next.pop() {
        let service = &topology[id];
        let mut servers = vec![topology.namespace_service(id)];
        servers.extend(&service.after);
        for traffic in &service.traffic_to {
            if let TrafficTarget::Services(own) = &traffic.to {
                servers.extend(own);
            }
        }
        for requirement in &service.requires {
            if let Dependency::Services(own) = &requirement.what {
                servers.extend(own);
            }
        }
        if balanced(service) {
            let pairs = flows.get_or_insert_with(|| dependencies(topology));
            let own = pairs.range((id, ServiceId(0))..=(id, ServiceId(usize::MAX)));
            servers.extend(own.map(|(_, server)| server));
        }
        next.extend(servers.into_iter().filter(|id| !topology[*id].awaits.contains(&job) && all.insert(*id)));
    }
    all.retain(|id| !topology[*id].is_job());
    all
}

/// The update of one node, as far as it matters to jobs.
#[derive(Debug, Clone)]
pub struct NodeUpdate {
    node: NodeId,
    is_new: bool,
    started: Vec<String>,
    created: Vec<String>,
    removed: Vec<String>,
}

impl NodeUpdate {
    /// Describes an update that starts or restarts these containers and processes. A new node can run no job before it.
    #[must_use]
    pub const fn new(node: NodeId, is_new: bool, started: Vec<String>) -> Self {
        Self { node, is_new, started, created: Vec::new(), removed: Vec::new() }
    }

    /// Names the containers and processes that the node gets for the first time, and the ones that it loses.
    #[must_use]
    pub fn exchanging(self, created: Vec<String>, removed: Vec<String>) -> Self {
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
#[non_exhaustive]
pub struct Turn {
    /// The node.
    pub node: NodeId,
    /// The job, or `None` for the update.
    pub job: Option<ServiceId>,
    /// The services that the update leaves as they are. If there are any, the node has a later turn for them.
    pub held: Vec<Name>,
}

/// Places jobs among the updates of the nodes, each as early as its servers allow. `due` has the nodes of each job.
///
/// The updates keep their order, except that one with waiting services moves behind their job. If the job needs that
/// update too, the node gets two turns. The removal of a waiting service waits too. While a waiting service is created
/// somewhere, so does the removal of a service that the topology lacks: it can be the same one with another name.
#[must_use]
pub fn turns(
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
                    topology.service_of_container(name).map_or(may_rename, |id| is_waiting(&id))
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
