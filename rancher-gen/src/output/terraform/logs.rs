//! The bucket for logs, and the services that write to it. The log groups of a database are beside that database.

use rancher_topology::Topology;
use rancher_topology::document::{AwsLog, LoadBalancerKind};
use serde::Serialize;

#[derive(Serialize)]
pub(super) struct Logs {
    bucket_prefix: String,
    days: u32,
    flows: bool,
    nodes_bucket: bool,
    /// The names of the load balancers that write access logs.
    load_balancers: Vec<String>,
    /// The kinds of these load balancers. The kind decides which service of AWS delivers the logs.
    kinds: Vec<LoadBalancerKind>,
}

/// Returns `None` if the topology has no bucket for logs.
pub(super) fn view(topology: &Topology) -> Option<Logs> {
    if !topology.has_log_bucket() {
        return None;
    }
    let balancers = || topology.load_balancers.iter().filter(|balancer| topology.has_access_logs(balancer));
    Some(Logs {
        bucket_prefix: super::setup::bucket_prefix(&topology.name, topology.environment.as_deref()) + "logs-",
        days: *topology.network.log_days,
        flows: topology.keeps_log(AwsLog::Flows),
        nodes_bucket: topology.keeps_log(AwsLog::NodesBucket),
        load_balancers: balancers().map(|balancer| balancer.name.to_string()).collect(),
        kinds: balancers().map(|balancer| *balancer.kind).collect(),
    })
}
