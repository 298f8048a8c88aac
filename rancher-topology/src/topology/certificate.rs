//! TLS certificates of services. Each instance has its own, which reaches the node as a secret.

use std::collections::BTreeSet;

use super::{InstanceId, Known, Topology};
use crate::scalar::{FileOwner, Name};

/// The settings of a service's TLS certificates.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Certificate {
    /// The folder in which the service finds `tls.crt`, `tls.key` and `ca.crt`.
    pub folder: String,
    /// The owner of the key.
    pub owner: Known<FileOwner>,
    /// Additional host names and IP addresses, in lower case.
    pub names: Vec<String>,
}

impl Topology {
    /// Returns the name of the secret that holds an instance's certificate and key.
    #[must_use]
    pub fn certificate_secret(&self, instance: InstanceId) -> Option<Name> {
        let (service, node) = (&self[self[instance].service], &self[self[instance].node]);
        service.certificate.as_ref()?;
        let name = format!("TLS_{}_ON_{}", service.name, node.name);
        name.replace(['-', '.'], "_").to_ascii_uppercase().parse().ok()
    }

    /// Returns the host names and IP addresses that an instance's certificate must cover.
    #[must_use]
    pub fn certificate_names(&self, instance: InstanceId) -> BTreeSet<String> {
        let (service, node) = (&self[self[instance].service], &self[self[instance].node]);
        let Some(certificate) = &service.certificate else { return BTreeSet::new() };
        let own =
            [service.name.as_str(), node.name.as_str(), &node.address.to_string(), "localhost", "127.0.0.1"]
                .map(str::to_ascii_lowercase);
        own.into_iter().chain(certificate.names.iter().cloned()).collect()
    }
}
