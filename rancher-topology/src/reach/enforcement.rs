//! Tells the rules that something enforces from those that are only written.

use super::Reach;
use crate::document::Provider;
use crate::policy::{Direction, Member, Passing, Services};
use crate::topology::Topology;

/// The effect of a missing rule on a packet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Enforcement {
    /// A security group of AWS, or a node's firewall, drops it.
    Blocks,
    /// It passes, because a node's firewall filters only inbound packets.
    Passes,
    /// The endpoint runs outside the nodes, and no rendered file configures its firewall.
    Unknown,
}

impl Enforcement {
    /// Returns the traffic that really passes, if the rules allow `allowed`.
    pub(super) fn applied_to(self, allowed: Passing) -> Passing {
        match self {
            Self::Blocks => allowed,
            Self::Passes => Passing { certain: Services::everything(), possible: Services::default() },
            Self::Unknown => {
                Passing { possible: Services::everything().difference(&allowed.certain), ..allowed }
            }
        }
    }
}

impl Topology {
    /// Returns whether anything drops the packets that no outbound rule allows.
    #[must_use]
    pub fn enforces_outbound_rules(&self) -> bool {
        *self.network.provider == Provider::Aws
    }

    /// True if a member runs on the nodes, so that their firewalls filter its inbound packets.
    pub(crate) fn is_behind_host_firewall(&self, member: Member) -> bool {
        match member {
            Member::Pool(_) => true,
            Member::LoadBalancer(id) => self[id].haproxy.is_some(),
            Member::Database(_) => false,
        }
    }
}

impl Reach<'_> {
    pub(super) fn enforcement(&self, direction: Direction, member: Member) -> Enforcement {
        if self.topology.enforces_outbound_rules() {
            return Enforcement::Blocks;
        }
        let runs_on_nodes = self.topology.is_behind_host_firewall(member);
        match direction {
            Direction::Inbound if runs_on_nodes => Enforcement::Blocks,
            Direction::Outbound if runs_on_nodes => Enforcement::Passes,
            // Any other load balancer or database opens only the connections that its rules describe.
            Direction::Outbound => Enforcement::Blocks,
            Direction::Inbound => Enforcement::Unknown,
        }
    }
}
