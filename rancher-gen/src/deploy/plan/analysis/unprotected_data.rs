//! The data that a deployment would leave without a backup, or without anyone who watches its backups.

use rancher_topology::Topology;
use rancher_topology::topology::ServiceId;

use crate::answers::failure::data::has_own_data;
use crate::answers::failure::words::listed;
use crate::deploy::plan::PlanInput;
use crate::deploy::refusal::{Obstacle, Refusal};

/// Only the user knows whether data matters, so the file has to say it. No option accepts these.
pub(in crate::deploy::plan) fn obstacles(PlanInput { topology, survey, .. }: PlanInput<'_>) -> Vec<Obstacle> {
    // A plan without the nodes reviews an edit, and the user may install it with another tool.
    if survey.is_trial || survey.is_assumed {
        return Vec::new();
    }
    without_backup(topology).into_iter().chain(without_alerts(topology)).collect()
}

fn without_backup(topology: &Topology) -> Option<Obstacle> {
    let mut lines = Vec::new();
    for id in topology.service_ids().filter(|id| needs_backup(topology, *id)) {
        let folders: Vec<&str> =
            topology.folders_without_backup(id).filter(|path| !has_snapshots(topology, id, path)).collect();
        if !folders.is_empty() {
            lines.push(format!("  {}: {}\n", topology[id].name, listed(&folders)));
        }
    }
    if lines.is_empty() {
        return None;
    }
    let remedy = if topology.backups.is_some() {
        "To copy the folders of a service, write there: backup: {schedule: \"@daily\", copy: stopped}\n\
         If a service can lose its data, write there: backup: none"
    } else {
        "To dump each known database every night, write at the top of the file: backups: {to: \"s3://BUCKET\"}\n\
         For other data, also write in its service: backup: {schedule: \"@daily\", copy: stopped}\n\
         If the data may be lost, write `backup: none` in its service, or `backups: none` at the top"
    };
    Some(Obstacle::new(Refusal::NoBackup, format!("This data has no backup:\n{}{remedy}", lines.concat())))
}

/// The etcd of a database has only the state of its election.
fn needs_backup(topology: &Topology, id: ServiceId) -> bool {
    !topology[id].needs_no_backup
        && has_own_data(topology, id)
        && topology.database_clusters.iter().all(|cluster| cluster.store != id)
}

fn has_snapshots(topology: &Topology, id: ServiceId, path: &str) -> bool {
    topology[id].placement.iter().all(|node| topology.has_snapshots_of(*node, path))
}

fn without_alerts(topology: &Topology) -> Option<Obstacle> {
    let is_unwatched = topology.backups.is_some() && topology.alerts.is_none() && !topology.needs_no_alerts;
    let reason = "A failed backup would go unnoticed.\n\
                  To get a message, write at the top of the file: alerts: {webhook: {secret: HOOK}}\n\
                  If something else watches the backups, write: alerts: none";
    is_unwatched.then(|| Obstacle::new(Refusal::NoAlerts, reason))
}
