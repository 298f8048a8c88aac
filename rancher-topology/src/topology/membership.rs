//! The product that a service runs, and the service's place in the product's cluster.

use std::sync::Arc;

use super::{Known, Service, ServiceId, Topology};
use crate::diagnostic::Span;
use crate::document::{Product, ProductPort, ProductSizes, Quorum, Spanned};
use crate::scalar::{FileOwner, Name, Ports};

/// The product that a service names with `product`.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Membership {
    /// The name of the product.
    pub name: Name,
    /// The facts about the product.
    pub facts: Arc<Product>,
    /// The service's roles. Empty if the product has none.
    pub roles: Vec<Name>,
    /// The name of the cluster.
    pub cluster: Known<Name>,
    /// The services of the cluster, including this one.
    pub members: Vec<ServiceId>,
    /// The features that any service of the cluster lists.
    pub features: Vec<Name>,
    /// The data folders that come from the product, as the server sees them.
    pub data: Vec<String>,
    /// `true` if the service's published ports come from the product.
    pub publishes: bool,
    /// The values that the product adds to keys of the service, each with its key: `environment`, `extra-hosts`.
    pub additions: Vec<(&'static str, String)>,
    /// The user that the product's server runs as, if that is known and not root.
    pub(crate) user: Option<FileOwner>,
    /// The location of `product` in the topology file. Connections that follow from the product have it too.
    pub span: Span,
}

impl Membership {
    /// The reason for a default that comes from a product.
    pub const REASON: &'static str = "from the service's product: see `rancher-gen products`";

    /// Returns whether the service has one of the roles. An empty list means all roles.
    pub(crate) fn has_role(&self, roles: &[Spanned<Name>]) -> bool {
        roles.is_empty()
            || roles.iter().any(|role| self.roles.iter().any(|own| own.eq_ignore_ascii_case(role)))
    }

    /// Returns whether the product's quorum and sizes apply to the service.
    pub(crate) fn is_voter(&self) -> bool {
        self.has_role(&self.facts.voters)
    }

    /// Returns whether a new member gets its data from the other members.
    pub(crate) fn replicates(&self) -> bool {
        self.is_voter() && (self.facts.quorum == Quorum::Majority || self.facts.active_passive)
            || self.has_active_passive_role()
    }

    /// Returns whether the product has one active member at a time among the service's instances.
    pub(crate) fn is_active_passive(&self, instances: usize) -> bool {
        self.facts.active_passive || instances > 1 && self.has_active_passive_role()
    }

    fn has_active_passive_role(&self) -> bool {
        !self.facts.active_passive_roles.is_empty() && self.has_role(&self.facts.active_passive_roles)
    }

    /// Returns whether the product is RKE2 or K3s.
    pub(crate) fn is_kubernetes(&self) -> bool {
        matches!(self.name.as_str(), "rke2" | "k3s")
    }

    pub(crate) fn sizes(&self) -> Option<&ProductSizes> {
        self.facts.sizes.as_deref().filter(|_| self.is_voter())
    }

    /// Returns the ports of the service's roles, including closed ones.
    pub(crate) fn ports(&self) -> impl Iterator<Item = &ProductPort> {
        self.facts.ports.iter().filter(|port| self.has_role(&port.role))
    }

    /// Returns the ports and protocols on which the service accepts packets from other hosts.
    pub(crate) fn open_ports(&self) -> impl Iterator<Item = &ProductPort> {
        let is_on = |feature: &Name| self.features.iter().any(|own| own.eq_ignore_ascii_case(feature));
        self.ports().filter(move |port| {
            !port.is_for("local") && (port.feature.is_empty() || port.feature.iter().any(is_on))
        })
    }

    /// Returns whether the service connects to this port of the other members.
    pub(crate) fn uses(&self, port: &ProductPort) -> bool {
        port.is_for("members") || self.roles.iter().any(|role| port.is_for(role))
    }
}

impl Topology {
    /// Returns the services of a cluster that can have copies of a service's data, including that service.
    ///
    /// Voters and the other members store different things: a sentinel has none of the data of Redis.
    pub fn replica_services(&self, service: ServiceId) -> impl Iterator<Item = ServiceId> {
        let is_voter = move |id: ServiceId| self[id].product.as_ref().is_some_and(Membership::is_voter);
        let members = self[service].product.iter().flat_map(|product| product.members.iter().copied());
        let peers = members.filter(move |id| *id != service && is_voter(*id) == is_voter(service));
        std::iter::once(service).chain(peers)
    }

    /// Returns the voters that decide on the failover of an active-passive service, if they are another service.
    pub(crate) fn arbiter_of(&self, service: ServiceId) -> Option<ServiceId> {
        let product = self[service].product.as_ref()?;
        if !*self[service].active_passive || product.is_voter() {
            return None;
        }
        product.members.iter().copied().find(|id| *id != service && *self[*id].quorum == Quorum::Majority)
    }
}

impl Service {
    /// Returns the ports that a `traffic-to` without a port means: all listeners, except those that the product
    /// reserves for members and operators.
    pub fn client_ports(&self) -> impl Iterator<Item = Ports> {
        self.listen.iter().flat_map(|ports| {
            let known = || self.product.iter().flat_map(Membership::ports).filter(|own| own.is_among(*ports));
            if known().all(|own| own.is_for("clients")) {
                return vec![*ports];
            }
            known().filter(|own| own.is_for("clients")).filter_map(ProductPort::ports).collect()
        })
    }

    /// Returns whether the connection or flow with this location follows from the service's product.
    #[must_use]
    pub fn is_from_product(&self, span: Span) -> bool {
        self.product.as_ref().is_some_and(|product| product.span == span)
    }
}
