//! A cluster of RKE2 or K3s, and Rancher on it. Its processes and addresses are ordinary services and load balancers.

use std::net::Ipv4Addr;

use ipnet::Ipv4Net;
use serde_json::Value;

use super::{Known, LoadBalancerId, NodeId, ServiceId, Topology};
use crate::diagnostic::Span;
use crate::document::{Cni, IngressController};
use crate::scalar::{ChartVersion, Distribution, Duration, KubernetesVersion};

/// The resolved section `kubernetes`.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Kubernetes {
    /// The release.
    pub version: KubernetesVersion,
    /// The distribution of the release.
    pub distribution: Distribution,
    /// The nodes that run the control plane, in file order.
    pub servers: Vec<NodeId>,
    /// The other nodes, in file order.
    pub agents: Vec<NodeId>,
    /// The host process of the servers.
    pub server_service: ServiceId,
    /// The host process of the agents, if there are any.
    pub agent_service: Option<ServiceId>,
    /// The service that describes the pods behind the ports 80 and 443.
    pub ingress_service: Option<ServiceId>,
    /// The load balancer with the fixed address.
    pub address: LoadBalancerId,
    /// The load balancer for the ports 80 and 443. It can be the same as `address`.
    pub ingress: Option<LoadBalancerId>,
    /// The facts for the ingress controller, if `ingress` is a load balancer that ends TLS.
    pub external_tls: Option<ExternalTls>,
    /// The fixed address: an IP address, or a host name in the network.
    pub host: String,
    /// The names in the certificate of the API, starting with `host`.
    pub names: Vec<String>,
    /// The network plug-in.
    pub cni: Known<Cni>,
    /// The ingress controller.
    pub ingress_controller: Known<IngressController>,
    /// The addresses of pods.
    pub pod_network: Known<Ipv4Net>,
    /// The addresses of Kubernetes services.
    pub service_network: Known<Ipv4Net>,
    /// True if the nodes have the CIS profile.
    pub cis: bool,
    /// The sources for an installation without internet access.
    pub air_gap: Option<AirGap>,
    /// The pinned files of the release, each with its SHA-256 checksum in lower case.
    pub checksums: Vec<(String, String)>,
    /// The snapshots of etcd. `None` with a datastore.
    pub snapshots: Option<Snapshots>,
    /// True if a database stores the cluster instead of etcd.
    pub has_datastore: bool,
    /// The name of that database, or of its endpoint.
    pub(crate) datastore: Option<crate::scalar::Name>,
    /// The user's keys for `config.yaml` on the servers. None of them follows from another field.
    pub server_config: Vec<(String, Value)>,
    /// The user's keys for `config.yaml` on the agents.
    pub agent_config: Vec<(String, Value)>,
    /// Rancher, if the cluster runs it.
    pub rancher: Option<Rancher>,
    /// The location in the topology file.
    pub span: Span,
}

/// A load balancer that ends TLS, and sends plain HTTP to port 80 of the nodes.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ExternalTls {
    /// The addresses whose `X-Forwarded-*` headers count: the subnets of the load balancer.
    pub trusted_ranges: Vec<Ipv4Net>,
    /// The time for which the load balancer keeps a silent connection.
    pub idle_timeout: Duration,
}

impl ExternalTls {
    /// The path at which the ingress controller itself answers the checks of the load balancer.
    pub const HEALTH_PATH: &str = "/healthz";
}

/// The sources for an installation without internet access.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct AirGap {
    /// The absolute path of the folder on each node.
    pub folder: String,
    /// The registry, as `HOST` or `HOST:PORT`.
    pub registry: Option<String>,
}

/// The snapshots of etcd.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Snapshots {
    /// The schedule, in the syntax of cron.
    pub cron: Known<String>,
    /// The number of snapshots to keep.
    pub keep: Known<u16>,
    /// The S3 bucket that gets a copy.
    pub bucket: Option<String>,
    /// The folder in the bucket: the name of the topology, after that of its environment.
    pub folder: String,
}

/// Rancher 2.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Rancher {
    /// The version.
    pub version: ChartVersion,
    /// The host name, in lower case.
    pub hostname: String,
    /// The source of the certificate.
    pub certificate: RancherCertificate,
    /// The version of cert-manager. `None` if the certificate comes from secrets, or is in the load balancer.
    pub cert_manager: Option<Known<ChartVersion>>,
    /// The user's values for the chart. None of them follows from another field.
    pub values: Vec<(String, Value)>,
}

/// The source of Rancher's certificate.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum RancherCertificate {
    /// Rancher's own authority, through cert-manager.
    Own,
    /// Let's Encrypt, with the email address of the account.
    LetsEncrypt(String),
    /// The values of [`Rancher::TLS_SECRETS`].
    Private,
    /// The load balancer, with a certificate that the agents' systems trust.
    External,
    /// The load balancer, with a certificate of the authority in the last of [`Rancher::TLS_SECRETS`].
    ExternalPrivate,
}

impl Rancher {
    /// The secrets with the certificate, its key and its authority, for [`RancherCertificate::Private`].
    pub const TLS_SECRETS: [&str; 3] = ["RANCHER_TLS_CERT", "RANCHER_TLS_KEY", "RANCHER_TLS_CA"];
}

impl Kubernetes {
    /// The port of the Kubernetes API.
    pub(crate) const API_PORT: u16 = 6443;

    /// Returns whether a node is one of the servers.
    #[must_use]
    pub fn is_server(&self, node: NodeId) -> bool {
        self.servers.binary_search(&node).is_ok()
    }

    /// Returns the URL at which nodes join.
    #[must_use]
    pub fn join_url(&self) -> String {
        format!("https://{}:{}", self.host, self.distribution.join_port())
    }

    /// Returns the URL of the API.
    #[must_use]
    pub fn api_url(&self) -> String {
        format!("https://{}:{}", self.host, Self::API_PORT)
    }

    /// Returns the address of the cluster's DNS server: the tenth of the service network.
    #[must_use]
    pub fn cluster_dns(&self) -> Ipv4Addr {
        Ipv4Addr::from_bits(self.service_network.network().to_bits().saturating_add(10))
    }
}

impl Topology {
    /// Returns whether a service is derived from the section `kubernetes`, and so has no entry in the file.
    #[must_use]
    pub fn is_of_kubernetes(&self, service: ServiceId) -> bool {
        let services = |own: &Kubernetes| [Some(own.server_service), own.agent_service, own.ingress_service];
        self.kubernetes.as_ref().is_some_and(|own| services(own).contains(&Some(service)))
    }

    /// Returns the cluster if the node is one of its servers or agents.
    #[must_use]
    pub fn kubernetes_on(&self, node: NodeId) -> Option<&Kubernetes> {
        self.kubernetes.as_ref().filter(|_| self.pool_of(node).engine.distribution().is_some())
    }
}
