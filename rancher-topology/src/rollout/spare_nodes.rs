//! The jobs that run on a spare node while a deployment leaves out their own.

use super::servers_of_job;
use crate::document::{self, Provider};
use crate::foreign;
use crate::product::stored_data;
use crate::resolve::{MovedJobs, resolve_with};
use crate::topology::{NodeId, ServiceId, Topology};

/// Returns the topology with these jobs on their spare nodes, or `None` if no job moves. Its `source` files are not read.
///
/// `text` is the file of `topology`. It is resolved again, because names, ports and rules follow from the node of a job.
#[must_use]
pub fn with_jobs_on_spare_nodes(topology: &Topology, text: &str, skipped: &[String]) -> Option<Topology> {
    // There, Terraform has applied the rules and the access to secrets for the placement in the file.
    if *topology.network.provider == Provider::Aws {
        return None;
    }
    let skipped: Vec<NodeId> = skipped.iter().filter_map(|name| topology.node_named(name)).collect();
    let mut moved_jobs = MovedJobs::new();
    for job in topology.service_ids() {
        if let Some(node) = spare_node(topology, job, &skipped) {
            moved_jobs.insert(topology[job].name.clone(), node);
        }
    }
    if moved_jobs.is_empty() {
        return None;
    }
    let read =
        document::read_with_products(text, topology.environment.as_deref(), foreign::client_port, &[]).read;
    resolve_with(&read.document?, &read.lost, moved_jobs).topology
}

/// A scheduled job has none: its node may only be cut off, and would then run it too.
fn spare_node(topology: &Topology, job: ServiceId, skipped: &[NodeId]) -> Option<NodeId> {
    let is_skipped =
        |service: ServiceId| topology[service].placement.iter().all(|node| skipped.contains(node));
    if !topology[job].runs_once() || !is_skipped(job) {
        return None;
    }
    // Elsewhere, it would lack its data or its database.
    if !stored_data(topology, job).is_empty() || servers_of_job(topology, job).into_iter().any(is_skipped) {
        return None;
    }
    topology[job].job.as_ref()?.spare_nodes.iter().copied().find(|node| !skipped.contains(node))
}
