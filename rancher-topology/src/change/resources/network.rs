//! The network, its subnets, its gateway and its host names.

use itertools::Itertools as _;

use super::renames::removed;
use super::{Cause, Comparison, Effect, Resource, Setting, changed, kept};
use crate::topology::{HostName, HostTarget, SubnetId, Topology};

impl Comparison<'_> {
    pub(super) fn network(&mut self) {
        let (old, new) = (self.old, self.new);
        if old.network.id.is_some() {
            return self.host_names();
        }
        self.add(&Resource::Network(new.network.name.clone()), Effect::Replaced, self.replaces_network());
        let pairs = self.subnets.clone();
        for (before, after) in kept(&pairs) {
            self.add(
                &Resource::Subnet(new[after].name.clone()),
                Effect::Replaced,
                self.replaces_subnet(before, after),
            );
        }
        let is_alike = |before: SubnetId, after: SubnetId| self.replaces_subnet(before, after).is_none();
        let gone = removed(&pairs, &[&is_alike]);
        for (before, successor) in gone {
            let successor = successor.map(|id| (&new[id].name, &new[id].renamed_from));
            self.deleted(Resource::Subnet, &old[before].name, "network.subnets", successor);
        }
        let unused =
            (old.is_public() && (!new.is_public() || new.network.id.is_some())).then_some(Cause::Removed);
        self.add(&Resource::Gateway(new.network.name.clone()), Effect::Deleted, unused);
        self.host_names();
    }

    pub(super) fn replaces_network(&self) -> Option<Cause> {
        if self.old.network.id.is_some() || self.new.network.id.is_some() {
            return (self.old.network.id != self.new.network.id).then_some(Cause::Network);
        }
        changed(Setting::Region, self.old.region().unwrap_or_default(), self.new.region().unwrap_or_default())
            .or_else(|| changed(Setting::Cidr, &self.old.network.cidr, &self.new.network.cidr))
    }

    pub(super) fn replaces_subnet(&self, before: SubnetId, after: SubnetId) -> Option<Cause> {
        let (before, after) = (&self.old[before], &self.new[after]);
        if before.id.is_some() {
            return self.replaces_network();
        }
        self.replaces_network()
            .and(Some(Cause::Network))
            .or_else(|| changed(Setting::Cidr, &before.cidr, &after.cidr))
            .or_else(|| changed(Setting::Zone, before.zone.as_ref()?, after.zone.as_ref()?))
    }

    /// Returns a cause if one of these old subnets is replaced or deleted.
    pub(super) fn loses_subnet(&self, subnets: &[SubnetId]) -> Option<Cause> {
        let lost = subnets.iter().find(|id| !self.kept_subnets.contains_key(id))?;
        Some(if self.replaces_network().is_some() {
            Cause::Network
        } else {
            Cause::Subnet(self.old[*lost].name.clone())
        })
    }

    /// Returns true if an old subnet keeps its id and is among the new subnets.
    pub(super) fn stays_among(&self, before: SubnetId, after: &[SubnetId]) -> bool {
        self.kept_subnets.get(&before).is_some_and(|id| after.contains(id))
    }

    /// Returns the cause for leaving old subnets.
    pub(super) fn other_subnets(&self, before: &[SubnetId], after: &[SubnetId]) -> Cause {
        let names = |topology: &Topology, ids: &[SubnetId]| {
            ids.iter().map(|id| topology[*id].name.as_str()).join(", ")
        };
        self.loses_subnet(before).unwrap_or_else(|| {
            Cause::Changed(Setting::Subnets, names(self.old, before), names(self.new, after))
        })
    }

    fn host_names(&mut self) {
        let (old, new) = (&self.old.network, &self.new.network);
        let resource = |host: HostName| match host.target {
            HostTarget::Database(_) => Resource::DatabaseHost(host.name),
            HostTarget::LoadBalancer(_) => Resource::LoadBalancerHost(host.name),
        };
        let [before, after] = [self.old, self.new]
            .map(|topology| topology.host_names().into_iter().map(resource).collect::<Vec<_>>());
        if !before.is_empty() && !after.is_empty() && !new.domains().contains(&old.domain()) {
            self.suggest("network".to_owned(), &new.renamed_from, &old.name);
        }
        // A single zone moves to the oldest domain.
        let zone = match (old.domains().as_slice(), new.domains().first()) {
            ([only], Some(oldest)) => changed(Setting::Domain, only, oldest),
            _ => None,
        };
        for host in &before {
            if after.contains(host) {
                self.add(host, Effect::Replaced, zone.clone());
            } else {
                self.add(host, Effect::Deleted, zone.clone().or(Some(Cause::Removed)));
            }
        }
    }
}
