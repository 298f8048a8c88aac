//! The ports that a stand-in takes over. That container of the new version serves them while the regular one is replaced.

use super::{Service, TargetGroup, Topology};
use crate::scalar::{Protocol, Publish};

impl Topology {
    /// Returns whether the requests for a target group can reach the stand-in of any service.
    #[must_use]
    pub fn has_stand_in_behind(&self, group: &TargetGroup) -> bool {
        self.candidates_behind(group, group.forward.port).any(|service| service.is_switched(group))
    }
}

impl Service {
    /// Returns the published ports that lead to the stand-in of a service.
    pub fn switched_ports(&self) -> impl Iterator<Item = &Publish> {
        let all = self.publish.iter().filter(|_| self.starts_first());
        all.filter(|port| {
            port.protocol == Protocol::Tcp && port.host.first() == port.host.last() && !port.is_on_loopback()
        })
    }

    /// Returns whether the requests for a target group can reach the stand-in of a service.
    #[must_use]
    pub fn is_switched(&self, group: &TargetGroup) -> bool {
        self.switched_ports().any(|port| port.host.contains(group.forward.port))
            && self.placement.iter().any(|node| group.targets.contains(node))
    }
}
