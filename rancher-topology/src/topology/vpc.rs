//! Private subnets, NAT gateways and VPC endpoints.
//!
//! Terraform, `change` and `audit` share them.

use std::collections::BTreeMap;

use indexmap::IndexMap;

use super::{NodeId, PoolId, Subnet, SubnetId, Topology};
use crate::scalar::Name;

impl Topology {
    /// Returns the subnet of each NAT gateway, by its zone.
    #[must_use]
    pub fn nat_gateways(&self) -> BTreeMap<&Name, SubnetId> {
        let used = self.subnets.iter().filter_map(|subnet| subnet.nat);
        used.filter_map(|id| Some((self[id].zone.as_ref()?, id))).collect()
    }

    /// Returns the zone of the NAT gateway that a subnet uses.
    #[must_use]
    pub fn nat_zone(&self, subnet: SubnetId) -> Option<&Name> {
        self[self[subnet].nat?].zone.as_ref()
    }

    /// Returns whether a pool is in private subnets. No pool has subnets of both kinds.
    #[must_use]
    pub fn is_private(&self, pool: PoolId) -> bool {
        self[pool].nodes.first().is_some_and(|node| self[self[*node].subnet].private)
    }

    /// Returns whether the nodes of a pool have a route to the internet.
    #[must_use]
    pub fn has_internet_route(&self, pool: PoolId) -> bool {
        let has_nat = |node: &NodeId| self[self[*node].subnet].nat.is_some();
        let has_own_route = self.network.id.is_some() && *self.network.nat != crate::document::Nat::None;
        *self[pool].public_address
            || (has_own_route && self.is_private(pool))
            || self[pool].nodes.first().is_some_and(has_nat)
    }

    /// Returns the services that have a VPC endpoint, such as `ecr.api`.
    pub fn vpc_endpoint_services(&self) -> impl Iterator<Item = &'static str> {
        self.network.vpc_endpoints.iter().flat_map(|endpoint| endpoint.services()).copied()
    }

    /// Returns the subnets in which VPC endpoints have their interfaces.
    #[must_use]
    pub fn vpc_endpoint_subnets(&self) -> Vec<SubnetId> {
        one_per_zone(&self.subnets, true)
    }
}

/// Returns the first public subnet of each zone. For an internal resource, a zone's first private subnet takes precedence.
pub(crate) fn one_per_zone(subnets: &[Subnet], is_internal: bool) -> Vec<SubnetId> {
    let mut zones = IndexMap::new();
    for (position, subnet) in subnets.iter().enumerate().filter(|(_, own)| is_internal || !own.private) {
        let chosen = zones.entry(&subnet.zone).or_insert(position);
        if subnet.private && !subnets[*chosen].private {
            *chosen = position;
        }
    }
    zones.into_values().map(SubnetId).collect()
}
