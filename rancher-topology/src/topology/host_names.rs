//! Host names inside the network, including the former ones that `renamed-from` keeps.

use std::collections::BTreeSet;

use super::{DatabaseId, LoadBalancerId, Network, Topology};
use crate::scalar::Name;

/// A record of a private DNS zone.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct HostName {
    /// The full name: `store.shop.internal`.
    pub name: String,
    /// The domain of its zone.
    pub domain: String,
    /// The resource that the name resolves to.
    pub target: HostTarget,
}

/// A resource that has a host name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HostTarget {
    /// A database.
    Database(DatabaseId),
    /// A load balancer.
    LoadBalancer(LoadBalancerId),
}

pub(crate) fn domain(network: &Name) -> String {
    format!("{network}.internal").to_ascii_lowercase()
}

impl Network {
    /// Returns the domains of the former names, oldest first, and of the present name. Each domain occurs once.
    #[must_use]
    pub fn domains(&self) -> Vec<String> {
        let mut seen = BTreeSet::new();
        let all = self.renamed_from.iter().chain([&self.name]).map(domain);
        all.filter(|domain| seen.insert(domain.clone())).collect()
    }
}

impl Topology {
    /// Returns the host names of databases and load balancers. A present name wins over an equal former one.
    #[must_use]
    pub fn host_names(&self) -> Vec<HostName> {
        let databases =
            self.database_ids().map(|id| (HostTarget::Database(id), &self[id].name, &self[id].renamed_from));
        let balancers = self
            .load_balancer_ids()
            .map(|id| (HostTarget::LoadBalancer(id), &self[id].name, &self[id].renamed_from));
        let targets: Vec<_> = databases.chain(balancers).collect();
        let present = targets.iter().map(|(target, name, _)| (*target, *name));
        let former = targets.iter().flat_map(|(target, _, names)| names.iter().map(|name| (*target, name)));
        let (mut all, mut seen) = (Vec::new(), BTreeSet::new());
        for (target, host) in present.chain(former) {
            for domain in self.network.domains() {
                let name = format!("{}.{domain}", host.to_ascii_lowercase());
                if seen.insert(name.clone()) {
                    all.push(HostName { name, domain, target });
                }
            }
        }
        all
    }
}
