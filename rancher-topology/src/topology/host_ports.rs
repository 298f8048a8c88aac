//! Finds the services for a port of the nodes, without a look at each service.

use std::collections::BTreeMap;

use itertools::Itertools as _;

use super::{Service, ServiceId, ServiceNetwork, TargetGroup, Topology};
use crate::scalar::PortRange;

/// The services by the ports that they publish.
#[derive(Debug, Clone, Default)]
pub(crate) struct HostPorts {
    by_single_port: BTreeMap<u16, Vec<ServiceId>>,
    /// The services with a range of ports, or without a network namespace of their own.
    at_any_port: Vec<ServiceId>,
}

impl HostPorts {
    /// For the resolver, which still adds ports.
    pub(crate) fn unknown(topology: &Topology) -> Self {
        Self { at_any_port: topology.service_ids().collect(), ..Self::default() }
    }

    pub(crate) fn of(topology: &Topology) -> Self {
        let mut index = Self::default();
        for id in topology.service_ids() {
            let service = &topology[id];
            let ranges: Vec<PortRange> =
                service.publish_with_second_port().map(|publish| publish.host).collect();
            if matches!(service.network, ServiceNetwork::Host | ServiceNetwork::Of(_))
                || ranges.iter().any(|range| range.len() > 1)
            {
                index.at_any_port.push(id);
                continue;
            }
            for range in ranges {
                index.by_single_port.entry(range.first()).or_default().push(id);
            }
        }
        index
    }
}

impl Topology {
    /// Returns the services to which one of these ports can lead on some node, in file order. The caller has to check each.
    pub(crate) fn candidates_at(&self, first: u16, last: u16) -> Vec<ServiceId> {
        let index = &self.indexes.host_ports;
        let with_port = index.by_single_port.range(first..=last).flat_map(|(_, services)| services);
        with_port.chain(&index.at_any_port).copied().sorted().dedup().collect()
    }

    /// Returns the candidates for a port on each target of a group.
    pub(crate) fn candidates_behind(&self, group: &TargetGroup, port: u16) -> impl Iterator<Item = &Service> {
        let placed = group.targets.iter().cartesian_product(self.candidates_at(port, port));
        placed.filter(|(node, id)| self.instance_on(*id, **node).is_some()).map(|(_, id)| &self[id])
    }
}
