//! A VPC and security groups that another configuration owns.
//!
//! A group with an `id` is an ordinary group for the analysis. An id in `groups` is not in the policy.

use std::collections::BTreeMap;

use super::Topology;
use crate::document::Nat;
use crate::scalar::ResourceId;

impl Topology {
    /// Returns the ids of all existing groups, by their names. A group without a name is listed under its id.
    #[must_use]
    pub fn existing_groups(&self) -> BTreeMap<String, &ResourceId> {
        let pools = self.pools.iter().flat_map(|own| &own.attached_groups);
        let balancers = self.load_balancers.iter().flat_map(|own| &own.attached_groups);
        let databases = self.databases.iter().flat_map(|own| &own.attached_groups);
        let named = self.groups.iter().filter_map(|group| Some((group.name.to_string(), group.id.as_ref()?)));
        named.chain(pools.chain(balancers).chain(databases).map(|id| (id.to_string(), id))).collect()
    }

    /// Returns the assumptions about routes and rules that the topology does not own, a sentence each.
    #[must_use]
    pub fn assumptions_about_network(&self) -> Vec<String> {
        let Some(vpc) = &self.network.id else { return Vec::new() };
        let mut all =
            vec![format!("the network ACLs and routes of {vpc} pass all traffic that the groups allow")];
        if self.subnets.iter().any(|subnet| !subnet.private) {
            all.push("subnets without `private` have a route to an internet gateway".to_owned());
        }
        if self.subnets.iter().any(|subnet| subnet.private) {
            let route = if *self.network.nat == Nat::None { "no route" } else { "a route" };
            all.push(format!("private subnets have {route} to the internet"));
        }
        if !self.network.vpc_endpoints.is_empty() {
            all.push("the services in `vpc-endpoints` have endpoints that accept the nodes".to_owned());
        }
        all.extend(self.existing_groups().into_iter().map(|(name, id)| {
            if name == id.to_string() {
                format!("the group {id} allows nothing more than the other groups of its members")
            } else {
                format!("the group `{name}` ({id}) has exactly the rules that `rancher-gen show` lists")
            }
        }));
        all
    }
}
