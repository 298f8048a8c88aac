//! Public host names of load balancers.

use std::collections::BTreeMap;

use super::{Known, Listener, LoadBalancer, Topology};
use crate::diagnostic::Span;
use crate::scalar::DnsName;

/// A public host name of a listener.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Domain {
    /// The full name.
    pub name: DnsName,
    /// The existing public zone that gets the record on AWS.
    pub zone: Known<DnsName>,
    /// The location in the topology file.
    pub span: Span,
}

impl Listener {
    /// Returns the domains that get a certificate from ACM or by ACME. The first one is the listener's default.
    #[must_use]
    pub fn issued(&self) -> &[Domain] {
        &self.issued
    }

    /// Returns the name of the default certificate: that of its variable, or its domain.
    #[must_use]
    pub fn certificate_name(&self) -> Option<String> {
        let issued = || self.issued().first().map(|domain| domain.name.to_string());
        self.certificate.as_ref().map(ToString::to_string).or_else(issued)
    }
}

impl Topology {
    /// Returns each public host name once, with its load balancer.
    #[must_use]
    pub fn domains(&self) -> BTreeMap<String, (&Domain, &LoadBalancer)> {
        let all = self.load_balancers.iter().flat_map(|balancer| {
            balancer.listeners.iter().flat_map(|own| &own.domains).map(move |domain| (domain, balancer))
        });
        all.map(|pair| (pair.0.name.to_string(), pair)).collect()
    }
}
