//! Named clients and servers that are not part of the cluster.
//!
//! Rules and `reach` work with the addresses of an entry, and `ReachEndpoint::name` finds the name again. An entry with only a
//! DNS name is never a client, because its inbound rule would allow the whole internet. An entry with `addresses: internet` has
//! neither addresses nor a name in the model, and the client of its flows is `FlowEndpoint::Internet`.

use std::net::IpAddr;

use ipnet::{IpNet, Ipv4Net, Ipv6Net};

use super::{ExternalId, Topology, Traffic};
use crate::diagnostic::Span;
use crate::scalar::{DnsName, Name, Peer, Ports, Text};

/// An entry of `endpoints`. It has addresses, a DNS name, or both. With neither, it is the internet.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct External {
    /// The name.
    pub name: Name,
    /// A short description.
    pub title: Option<Text>,
    /// The sorted address ranges. Empty if only the DNS name is known.
    pub addresses: Vec<IpNet>,
    /// The DNS name. It is never resolved.
    pub host: Option<DnsName>,
    /// The ports and protocols that it serves. Empty if the file lists none.
    pub ports: Vec<Ports>,
    /// The connections that it opens.
    pub traffic_to: Vec<Traffic>,
    /// The location in the topology file.
    pub span: Span,
}

impl External {
    /// Returns whether the addresses are unknown, so that rules allow every IPv4 address.
    #[must_use]
    pub const fn is_anywhere(&self) -> bool {
        self.addresses.is_empty()
    }

    /// Returns whether the endpoint stands for the whole internet.
    #[must_use]
    pub const fn is_internet(&self) -> bool {
        self.addresses.is_empty() && self.host.is_none()
    }

    /// Returns the ranges that a rule for this endpoint allows.
    #[must_use]
    pub fn networks(&self) -> Vec<IpNet> {
        if self.is_internet() {
            return vec![Ipv4Net::default().into(), Ipv6Net::default().into()];
        }
        if self.is_anywhere() { vec![Ipv4Net::default().into()] } else { self.addresses.clone() }
    }

    /// Returns the DNS name and the ranges, for display.
    #[must_use]
    pub fn location(&self) -> Vec<String> {
        if self.is_internet() {
            return vec!["internet".to_owned()];
        }
        self.host
            .iter()
            .map(ToString::to_string)
            .chain(self.addresses.iter().map(ToString::to_string))
            .collect()
    }

    /// Returns whether a client in `network` needs a route to the internet for this endpoint.
    pub(crate) fn is_public(&self, network: &super::Network) -> bool {
        if self.is_anywhere() {
            return !self.host.as_ref().is_some_and(DnsName::is_internal);
        }
        self.addresses.iter().any(|net| !is_private(net) && !network.contains(*net))
    }
}

/// Returns whether a range is private (RFC 1918, RFC 4193), shared (RFC 6598) or link-local (RFC 3927).
#[must_use]
pub fn is_private(net: &IpNet) -> bool {
    [net.network(), net.broadcast()].into_iter().all(|address| match address {
        IpAddr::V4(own) => {
            own.is_private() || own.is_link_local() || matches!(own.octets(), [100, 64..128, ..])
        }
        IpAddr::V6(own) => own.is_unique_local() || own.is_unicast_link_local(),
    })
}

impl Topology {
    /// The handles of all entries of `endpoints`.
    pub fn external_ids(&self) -> impl Iterator<Item = ExternalId> + use<> {
        (0..self.externals.len()).map(ExternalId)
    }

    /// Returns the endpoint that a rule's peer names, if it names one.
    pub(crate) fn external_of(&self, peer: &Peer) -> Option<ExternalId> {
        let Peer::Group(name) = peer else { return None };
        self.external_ids().find(|id| self[*id].name == *name)
    }
}
