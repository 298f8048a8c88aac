//! The second host port of a site, at which the proxies reach its new version during a release.

use super::{Service, TargetGroup, Topology};
use crate::scalar::{PortNumber, PortRange, Publish};

/// A host port for the new container of a site, while the old container has the first one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct SecondPort {
    /// The entry of `publish` that the proxies forward to.
    pub first: Publish,
    /// The second port on the node.
    pub port: u16,
    /// True if the new container keeps its port, so that the two ports take turns. Otherwise the first port has other
    /// clients than the proxies, and only a temporary container uses the second one.
    pub alternates: bool,
}

impl SecondPort {
    /// Returns the entry of `publish` that a container at the second port has.
    #[must_use]
    pub fn publish(&self) -> Publish {
        Publish { host: PortNumber::saturating(self.port).range(), ..self.first }
    }
}

impl Service {
    /// Returns `publish`, and then the second port.
    pub fn publish_with_second_port(&self) -> impl Iterator<Item = Publish> {
        self.publish.iter().copied().chain(self.second_port.map(|second| second.publish()))
    }
}

impl Topology {
    /// True if a target group uses one of these host ports, as its first or its second one.
    pub(crate) fn forwards_to(&self, group: &TargetGroup, host_ports: PortRange) -> bool {
        host_ports.contains(group.forward.port)
            || self.second_port_behind(group).is_some_and(|second| host_ports.contains(second.port))
    }

    /// Returns the second port of the site behind a target group.
    #[must_use]
    pub fn second_port_behind(&self, group: &TargetGroup) -> Option<SecondPort> {
        let (node, port) = (*group.targets.first()?, group.forward.port);
        let services =
            self.candidates_at(port, port).into_iter().filter(|id| self.instance_on(*id, node).is_some());
        services.filter_map(|id| self[id].second_port).find(|second| second.first.host.contains(port))
    }
}
