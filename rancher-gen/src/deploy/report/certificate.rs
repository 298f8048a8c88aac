//! The state of the certificates that proxies order by ACME, for `deploy` and `status`.

use std::net::IpAddr;

use indexmap::IndexSet;
use rancher_topology::Topology;
use rancher_topology::topology::NodeId;
use schemars::JsonSchema;
use serde::Serialize;

use crate::remote::protocol::acme::{CertificateState, DomainState};
use crate::table::{narrow_table, table};

/// The certificate of a domain on one proxy.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct Certificate {
    /// The domain.
    pub domain: String,
    /// The proxy.
    pub node: String,
    /// Its state.
    pub state: CertificateState,
    /// The day on which it expires, if the authority has issued certificate.
    pub expires: Option<String>,
    /// The reason why the last attempt brought no certificate.
    pub problem: Option<String>,
    /// The addresses for the A and AAAA records of the domain.
    pub addresses: Vec<IpAddr>,
    /// True if the domain has to lead to the proxy in `behind`, and not to `addresses`.
    #[serde(skip)]
    has_front: bool,
}

impl Certificate {
    /// Returns the state of each certificate that the topology has on a node.
    pub(in crate::deploy) fn all_on(
        topology: &Topology,
        node: NodeId,
        reported: &[DomainState],
    ) -> Vec<Self> {
        let unless_empty = |text: &String| if text.is_empty() { None } else { Some(text.clone()) };
        let has_front = topology.has_front(node);
        let mut certificates = Vec::new();
        for (domain, addresses) in topology.ordered_on(node) {
            let (state, expires, problem) = match reported.iter().find(|report| report.domain == domain) {
                Some(report) => (report.state, unless_empty(&report.expires), unless_empty(&report.problem)),
                None => {
                    (CertificateState::Pending, None, Some("it is in the file, and not installed".to_owned()))
                }
            };
            let node = topology[node].name.to_string();
            certificates.push(Self { domain, node, state, expires, problem, addresses, has_front });
        }
        certificates
    }

    /// Returns true if the proxy serves it, and its renewal is not overdue.
    #[must_use]
    pub fn is_valid(&self) -> bool {
        self.state == CertificateState::Valid
    }

    fn state_in_words(&self) -> String {
        let day = self.expires.as_deref().unwrap_or_default();
        let state = match self.state {
            CertificateState::Valid if self.problem.is_some() => {
                format!("valid until {day}, and not renewed yet")
            }
            CertificateState::Valid => format!("valid until {day}"),
            CertificateState::WaitingForDns => "waiting for DNS".to_owned(),
            CertificateState::Pending => "not ordered yet".to_owned(),
            CertificateState::Failed => "FAILED".to_owned(),
            CertificateState::Overdue => format!("NOT RENEWED, and expires on {day}"),
            CertificateState::Expired => format!("EXPIRED on {day}"),
        };
        self.problem.iter().fold(state, |state, problem| format!("{state}: {problem}"))
    }

    /// Returns a table of the states, and one of the DNS records that domains wait for.
    #[must_use]
    pub(crate) fn tables(certificates: &[Self]) -> String {
        let mut rows: Vec<_> = certificates
            .iter()
            .map(|certificate| {
                [certificate.domain.clone(), certificate.node.clone(), certificate.state_in_words()]
            })
            .collect();
        rows.sort_by(|row, next| row[0].cmp(&next[0]));
        let states = narrow_table(["DOMAIN", "NODE", "CERTIFICATE"], &rows);
        let mut records = IndexSet::new();
        for certificate in
            certificates.iter().filter(|certificate| certificate.state == CertificateState::WaitingForDns)
        {
            records.extend(certificate.addresses.iter().map(|address| {
                [
                    certificate.domain.clone(),
                    if address.is_ipv4() { "A" } else { "AAAA" }.to_owned(),
                    address.to_string(),
                ]
            }));
        }
        if records.is_empty() {
            return states;
        }
        let advice = if certificates.iter().any(|certificate| certificate.has_front) {
            "Point these names at the proxy in `behind`. Unless it is a tunnel, it has to forward to these addresses."
        } else {
            "Create these DNS records, and remove other A and AAAA records of these names.\n\
             Behind a router or another load balancer, use its address instead."
        };
        format!(
            "{states}{advice}\n\
             The proxies check every 5 minutes, and then order the certificates themselves.\n\n{}",
            table(["NAME", "TYPE", "VALUE"], &Vec::from_iter(records))
        )
    }
}
