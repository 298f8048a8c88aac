//! The runs of jobs during an update, and the servers that they wait for.

use std::collections::BTreeSet;

use super::dependencies::dependencies;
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
