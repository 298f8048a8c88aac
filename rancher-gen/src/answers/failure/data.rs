//! The data that is lost if the failed nodes never return.

use std::collections::BTreeSet;

use rancher_topology::Topology;
use rancher_topology::failure::{Failure, Outcome, Simulation, Thing};
use rancher_topology::product::stored_data;
use rancher_topology::rollout::{DataNeed, data_need};
use rancher_topology::topology::{NodeId, ServiceId, Traffic, TrafficTarget};
use serde::Serialize;

use super::words::listed;

#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct DataLoss {
    #[serde(skip)]
    pub(crate) id: ServiceId,
    pub(crate) service: String,
    pub(crate) folders: Vec<String>,
    /// The most hours of writes that a backup lacks. `None` if all data is lost.
    pub(crate) hours: Option<u32>,
    /// The extent, for people.
    pub(crate) text: String,
}

pub(crate) fn losses(simulation: &Simulation<'_>, outcome: &Outcome) -> Vec<DataLoss> {
    let topology = simulation.topology();
    let instances = outcome.nodes_down().flat_map(|node| topology.instances_on(node));
    let affected: BTreeSet<ServiceId> = instances.map(|instance| topology[*instance].service).collect();
    let is_lost = |node: &NodeId| outcome.losses.contains_key(&Thing::Node(*node));
    let mut all = Vec::new();
    for id in affected.into_iter().filter(|id| !topology.is_of_kubernetes(*id)) {
        let (service, mut folders) = (&topology[id], stored_data(topology, id));
        let Some(node) = service.placement.iter().find(|node| !folders.is_empty() && is_lost(node)) else {
            continue;
        };
        if !topology.replica_services(id).flat_map(|id| &topology[id].placement).all(is_lost)
            && (simulation.has_copies(id) || data_need(topology, id) != DataNeed::Own)
        {
            continue;
        }
        folders.retain(|path| goes_with_node(topology, outcome, *node, path));
        let fates: Vec<_> =
            folders.into_iter().map(|path| (path, extent(topology, id, *node, path, &is_lost))).collect();
        for same in fates.chunk_by(|one, other| one.1 == other.1) {
            let (folders, (hours, extent)) =
                (same.iter().map(|one| one.0.to_owned()).collect::<Vec<_>>(), &same[0].1);
            let text =
                format!("if the disk with {} is gone, {} loses {extent}", listed(&folders), service.name);
            all.push(DataLoss { id, service: service.name.to_string(), folders, hours: *hours, text });
        }
    }
    all
}

/// True if a folder of a failed node is lost too. A data disk outlasts its machine, but not its zone.
pub(crate) fn goes_with_node(topology: &Topology, outcome: &Outcome, node: NodeId, path: &str) -> bool {
    !topology.is_on_data_disk(node, path)
        || outcome.failures.iter().any(|failure| matches!(failure, Failure::Zone(_)))
}

/// Kubernetes has the snapshots of its etcd. Rancher 1.x keeps its data in its database, and its containers only share their settings.
pub(crate) fn has_own_data(topology: &Topology, id: ServiceId) -> bool {
    let service = &topology[id];
    let is_of_rancher =
        topology.rancher_1.is_some() && service.started_by != rancher_topology::topology::StartedBy::Person;
    !is_of_rancher && !service.kind.is_tunnel() && !topology.is_of_kubernetes(id)
}

/// Returns the most hours of writes that go with a folder's disk, or `None` for all its data, and the same in words.
pub(crate) fn extent(
    topology: &Topology,
    id: ServiceId,
    node: NodeId,
    path: &str,
    is_lost: &dyn Fn(&NodeId) -> bool,
) -> (Option<u32>, String) {
    let backup = topology.backup_with(id, node, path);
    let has_failed = |storage: &Traffic| match &storage.to {
        TrafficTarget::Pool(pool) => topology[*pool].nodes.iter().any(is_lost),
        TrafficTarget::Services(ids) => ids.iter().flat_map(|id| &topology[*id].placement).all(is_lost),
        _ => false,
    };
    match backup {
        Some(backup)
            if topology.backups.as_ref().is_some_and(|own| !own.to.is_folder())
                && !topology[backup.jobs[0]].traffic_to.iter().any(has_failed) =>
        {
            if backup.archive.is_some() {
                return (Some(1), "up to a minute of writes, those that its archive lacks".to_owned());
            }
            let hours = backup.schedule.longest_gap().div_ceil(60);
            let excluded = if backup.exclude.is_empty() { "" } else { ", and its excluded files" };
            (Some(hours), format!("up to {hours} h of writes, those since its last backup{excluded}"))
        }
        _ if topology.has_snapshots_of(node, path) => {
            (Some(24), "up to 24 h of writes, those since the last snapshot".to_owned())
        }
        Some(_) => (None, "that data for good, unless its backups are on another machine".to_owned()),
        None => (None, "that data for good: it has no `backup`".to_owned()),
    }
}
