//! The certificates that the nodes of `haproxy` order by ACME.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use super::{Known, Listener, LoadBalancer, NodeId, Topology};
use crate::diagnostic::Span;
use crate::document::Scheme;
use crate::scalar::{ListenerProtocol, Name};

/// The certificate authority for the domains of `haproxy`.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Acme {
    /// The URL of its directory.
    pub directory: Known<String>,
    /// The contact address of the account.
    pub email: Known<String>,
    /// The nodes that order certificates. They share one account.
    pub proxies: Vec<NodeId>,
    /// The provider through which they prove their domains. Without one, the authority checks each domain on port 80.
    pub dns: Option<AcmeDns>,
}

/// A DNS provider of lego.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct AcmeDns {
    /// Its code in lego.
    pub provider: Name,
    /// The variables that have a text.
    pub settings: BTreeMap<String, String>,
    /// The variables that have a secret, with the name of that secret.
    pub secrets: BTreeMap<String, Name>,
    /// The DNS servers that lego asks. An empty list stands for those of the node.
    pub resolvers: Vec<IpAddr>,
    /// The location of `provider` in the topology file.
    pub span: Span,
}

impl Acme {
    /// The directory of Let's Encrypt.
    pub(crate) const LETS_ENCRYPT: &str = "https://acme-v02.api.letsencrypt.org/directory";
    /// The path of the script that orders the certificates.
    pub const SCRIPT: &str = "/etc/haproxy/acme.sh";
    /// The path of the script's settings.
    pub const SETTINGS: &str = "/etc/haproxy/acme.conf";
    /// The path of the file with the DNS provider's secrets.
    pub(crate) const SECRETS: &str = "/etc/haproxy/acme.secrets";
    /// The path of the drop-in that writes placeholders before `haproxy` starts.
    pub const DROP_IN: &str = "/etc/systemd/system/haproxy.service.d/placeholders.conf";

    /// Returns true for Let's Encrypt and its staging environment.
    #[must_use]
    pub fn is_lets_encrypt(&self) -> bool {
        self.directory.contains(".api.letsencrypt.org/")
    }

    /// Returns the path of the list of a listener's ordered certificates, if it has some.
    #[must_use]
    pub fn list_path(balancer: &LoadBalancer, listener: &Listener) -> Option<String> {
        listener
            .issued()
            .first()
            .map(|_| format!("/etc/haproxy/{}-{}.list", balancer.name, listener.listen.port))
    }
}

impl Listener {
    /// Source: RFC 8555, section 8.3.
    pub(crate) fn takes_http_challenges(&self) -> bool {
        (self.listen.port, self.listen.protocol) == (80, ListenerProtocol::Http)
    }
}

impl Topology {
    /// Returns the domains whose certificates a node orders, each with the addresses for its DNS records.
    #[must_use]
    pub fn ordered_on(&self, node: NodeId) -> BTreeMap<String, Vec<IpAddr>> {
        let mut all = BTreeMap::new();
        for (id, own) in self.haproxies().filter(|(_, own)| own.nodes.contains(&node)) {
            let addresses = self.record_addresses(own);
            let domains = self[id].listeners.iter().flat_map(Listener::issued);
            all.extend(domains.map(|domain| (domain.name.to_string(), addresses.clone())));
        }
        all
    }

    /// Returns those of a node's ordered domains that the authority may be able to check on port 80.
    #[must_use]
    pub fn provable_by_http(&self, node: NodeId) -> BTreeSet<String> {
        let mut names = BTreeSet::new();
        for (id, haproxy) in self.haproxies().filter(|(_, haproxy)| haproxy.nodes.contains(&node)) {
            let balancer = &self[id];
            let is_public = *balancer.scheme == Scheme::InternetFacing || !haproxy.fronts.is_empty();
            if is_public && balancer.listeners.iter().any(Listener::takes_http_challenges) {
                let domains = balancer.listeners.iter().flat_map(Listener::issued);
                names.extend(
                    domains.filter(|domain| !domain.name.is_wildcard()).map(|domain| domain.name.to_string()),
                );
            }
        }
        names
    }

    /// Returns the addresses for the DNS records of a load balancer on nodes, IPv4 first.
    #[must_use]
    pub fn record_addresses(&self, haproxy: &super::Haproxy) -> Vec<IpAddr> {
        let nodes = || haproxy.nodes.iter().map(|node| &self[*node]);
        let mut addresses: Vec<IpAddr> = match haproxy.virtual_address() {
            Some(address) => vec![address.into()],
            None if nodes().all(|node| node.public.is_empty()) => {
                nodes().map(|node| node.machine_address.into()).collect()
            }
            None => nodes().flat_map(|node| node.public.iter().copied()).collect(),
        };
        addresses.sort_by_key(IpAddr::is_ipv6);
        addresses
    }
}
