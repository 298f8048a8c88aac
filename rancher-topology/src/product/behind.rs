//! The products behind a load balancer.

use std::collections::BTreeSet;

use super::announced::inner_port;
use super::named_or_recognised;
use crate::scalar::{Duration, Protocol};
use crate::topology::{LoadBalancer, ServiceId, TargetGroup, Topology};

/// Returns the services that get the connections of a target group, each with its own port.
pub(crate) fn behind(topology: &Topology, group: &TargetGroup) -> BTreeSet<(ServiceId, u16)> {
    let port = group.forward.port;
    let is_tcp = group.forward.protocol.transports().contains(&Protocol::Tcp);
    let is_on_target = |id: &ServiceId| topology[*id].placement.iter().any(|node| group.has(*node));
    let served = |id: ServiceId| Some((id, inner_port(&topology[id], port)?));
    let candidates = topology.candidates_at(port, port).into_iter();
    candidates.filter(|id| is_tcp && is_on_target(id)).filter_map(served).collect()
}

/// Returns the services behind a load balancer whose sessions stay idle for long, each with that time.
pub(crate) fn long_sessions(topology: &Topology, balancer: &LoadBalancer) -> Vec<(Duration, ServiceId)> {
    let all = balancer.target_groups().flat_map(|group| behind(topology, group));
    all.filter_map(|(id, port)| {
        let mut own = named_or_recognised(topology, id)?.ports.iter();
        let idle = own.find_map(|own| {
            own.idle_timeout.filter(|_| own.ports().is_some_and(|ports| ports.range.contains(port)))
        });
        Some((idle?, id))
    })
    .collect()
}
