//! The network with its subnets, overlays, security groups, load balancers and databases.

use std::net::Ipv4Addr;

use ipnet::{IpNet, Ipv4Net};

use super::host_names::domain;
use super::{GroupId, Known, ListenerRule, NodeId, PoolId, ServiceId, SubnetId, TargetGroup};
use crate::diagnostic::Span;
use crate::document::{LoadBalancerKind, Provider, Scheme};
use crate::scalar::{
    DatabaseEngine, Duration, HealthTarget, ListenerPort, Name, Peer, ResourceId, Text, Traffic,
};

/// The cluster's network.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Network {
    /// The name.
    pub name: Name,
    /// The stated address range, or the placeholder `0.0.0.0/32`. [`Self::ranges`] also covers a derived network.
    pub cidr: Ipv4Net,
    /// The sorted addresses of the network: `cidr`, or those of the nodes and their virtual addresses.
    pub ranges: Vec<Ipv4Net>,
    /// The infrastructure provider.
    pub provider: Known<Provider>,
    /// The number of subnets according to the source of the topology.
    pub stated_subnets: Option<usize>,
    /// The address range of the service network, a separate bridge network on every node.
    pub service_network: Known<Ipv4Net>,
    /// The location in the topology file.
    pub span: Span,
    /// Former names, oldest first.
    pub renamed_from: Vec<Name>,
    /// True if Terraform is rendered without a provider configuration.
    pub terraform_module: bool,
    /// True if the names of load balancers and databases on AWS begin with the topology's name.
    pub unique_names: bool,
    /// The NAT gateways of the private subnets.
    pub nat: Known<crate::document::Nat>,
    /// The services of AWS that have endpoints in the network, sorted.
    pub vpc_endpoints: Vec<crate::document::VpcEndpoint>,
    /// The id of an existing VPC, which Terraform only reads.
    pub id: Option<ResourceId>,
    /// The kinds of logs that the file lists, sorted. [`Topology::keeps_log`](super::Topology::keeps_log) tells if one has a source.
    pub logs: Vec<crate::document::AwsLog>,
    /// The number of days that AWS keeps these logs.
    pub log_days: Known<u32>,
    /// The key that encrypts the stored data on AWS. `None` stands for the keys that AWS manages.
    pub kms_key: Option<crate::scalar::KmsKey>,
}

impl Network {
    /// Returns whether the file states no range, so that the network consists of the nodes.
    #[must_use]
    pub fn is_derived(&self) -> bool {
        self.cidr == crate::document::Network::NO_RANGE
    }

    /// Returns whether all addresses of a range belong to the network.
    #[must_use]
    pub fn contains(&self, range: impl Into<IpNet>) -> bool {
        let IpNet::V4(range) = range.into() else { return false };
        self.overlap(range).is_some_and(|own| own.contains(&range))
    }

    /// Returns the first range of the network that shares addresses with `other`.
    pub(crate) fn overlap(&self, other: Ipv4Net) -> Option<Ipv4Net> {
        let first = self.ranges.partition_point(|own| own.broadcast() < other.network());
        self.ranges.get(first).copied().filter(|own| own.network() <= other.broadcast())
    }

    /// Describes the addresses of the network for people.
    #[must_use]
    pub fn extent(&self) -> String {
        if self.is_derived() { "the addresses of the nodes".to_owned() } else { self.cidr.to_string() }
    }

    /// Returns the network's DNS domain: `NETWORK.internal`.
    ///
    /// Terraform creates it as a private zone. `internal` is reserved for private use (ICANN board resolution
    /// 2024.07.29.06).
    #[must_use]
    pub fn domain(&self) -> String {
        domain(&self.name)
    }
}

/// A subnet of the network.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Subnet {
    /// The name.
    pub name: Name,
    /// The address range. It is inside the network and overlaps no other subnet. A derived network has one subnet, with
    /// the placeholder `0.0.0.0/32`.
    pub cidr: Ipv4Net,
    /// The availability zone, rack or site.
    pub zone: Option<Name>,
    /// The id in an existing VPC.
    pub id: Option<ResourceId>,
    /// True if the subnet has no route to the internet gateway.
    pub private: bool,
    /// The public subnet with the NAT gateway that this private subnet uses.
    pub nat: Option<SubnetId>,
    /// The title in the rendered documentation.
    pub title: Option<Text>,
    /// The reason for adding the subnet, if the source of the topology does not list it.
    pub assumed: Option<Text>,
    /// The location in the topology file.
    pub span: Span,
    /// Former names, oldest first.
    pub renamed_from: Vec<Name>,
}

impl Subnet {
    /// Returns the AWS region of the zone: `us-west-2` for `us-west-2a`. `None` if the zone is not an AWS zone.
    ///
    /// Source: Amazon EC2 User Guide, "Regions and Zones". A zone code is the region code and a letter. A Local Zone
    /// also has a location (`us-west-2-lax-1a`).
    #[must_use]
    pub fn region(&self) -> Option<&str> {
        let zone = self.zone.as_deref()?;
        let digits = zone.find(|c: char| c.is_ascii_digit())?;
        let behind = zone[digits..].trim_start_matches(|c: char| c.is_ascii_digit());
        let region = &zone[..zone.len() - behind.len()];
        let words = region[..digits].strip_suffix('-')?;
        let is_word = |word: &str| !word.is_empty() && word.bytes().all(|b| b.is_ascii_lowercase());
        let known = |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-';
        let good = words.contains('-')
            && words.split('-').all(is_word)
            && behind.bytes().all(known)
            && behind.ends_with(|c: char| c.is_ascii_lowercase());
        good.then_some(region)
    }
}

/// A network between containers of different nodes.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Overlay {
    /// The name.
    pub name: Name,
    /// The address range of its containers.
    pub cidr: Ipv4Net,
    /// The services that tunnel the overlay's packets between nodes.
    pub carried_by: Vec<ServiceId>,
    /// The location in the topology file.
    pub span: Span,
}

/// A declared security group.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct SecurityGroup {
    /// The name.
    pub name: Name,
    /// A short description.
    pub title: Option<Text>,
    /// The id of an existing group. Terraform creates neither the group nor its rules.
    pub id: Option<ResourceId>,
    /// The inbound rules.
    pub inbound: Vec<SecurityRule>,
    /// The outbound rules. `None` if the file sets none, so that they are derived from the members' flows.
    pub outbound: Option<Vec<SecurityRule>>,
    /// The pools whose nodes are members.
    pub pools: Vec<PoolId>,
    /// The location in the topology file.
    pub span: Span,
    /// Former names, oldest first.
    pub renamed_from: Vec<Name>,
}

/// A rule of a security group.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct SecurityRule {
    /// The rule's type in the AWS console.
    pub kind: Known<Text>,
    /// The allowed protocol and ports.
    pub traffic: Traffic,
    /// The sources or destinations. A [`Peer::Group`] names a group or an endpoint of this topology.
    pub peers: Vec<Peer>,
    /// The reason for the rule.
    pub purpose: Option<Text>,
    /// True if the cluster works without the rule.
    pub optional: bool,
    /// The location in the topology file.
    pub span: Span,
}

/// A load balancer.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct LoadBalancer {
    /// The name.
    pub name: Name,
    /// The kind.
    pub kind: Known<LoadBalancerKind>,
    /// The nodes and the virtual address, if the kind is `haproxy`.
    pub haproxy: Option<super::Haproxy>,
    /// The nodes behind any of its listeners.
    pub targets: Vec<NodeId>,
    /// Its listeners.
    pub listeners: Vec<Listener>,
    /// The load balancer's subnets.
    pub subnets: Known<Vec<SubnetId>>,
    /// The declared security groups. If empty, the policy generates one.
    pub groups: Vec<GroupId>,
    /// The existing groups that it has in addition. Their rules are unknown.
    pub attached_groups: Vec<ResourceId>,
    /// Internet-facing or internal.
    pub scheme: Known<Scheme>,
    /// The health check for the targets.
    pub health_check: Known<HealthTarget>,
    /// The time until an idle connection is closed.
    pub idle_timeout: Known<Duration>,
    /// The time that open connections have to finish when a target is taken out of the load balancer.
    pub drain_timeout: Known<Duration>,
    /// A short description.
    pub title: Option<Text>,
    /// The location in the topology file.
    pub span: Span,
    /// Former names, oldest first.
    pub renamed_from: Vec<Name>,
}

/// A load balancer port, and the target port that it forwards to.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Listener {
    /// The port and protocol on the load balancer.
    pub listen: ListenerPort,
    /// The port and protocol on the targets, or those of the redirect or of the first rule.
    /// [`Self::target_groups`] also covers the rules.
    pub forward: ListenerPort,
    /// The health check in effect for the listener's targets.
    pub health_check: Known<HealthTarget>,
    /// The stated `Host` header of an HTTP check by `haproxy`. [`Topology::health_check_host`] adds its default.
    ///
    /// [`Topology::health_check_host`]: super::Topology::health_check_host
    pub health_check_host: Option<crate::scalar::DnsName>,
    /// The policy that sends a PROXY protocol header on each connection.
    pub proxy_protocol: Option<Name>,
    /// The public host names, in file order.
    pub domains: Vec<super::Domain>,
    /// The name of the certificate, if the listener terminates TLS with one that the user provides.
    pub certificate: Option<Name>,
    /// True if `certificate` is the name of a secret.
    pub certificate_is_secret: bool,
    pub(crate) issued: Vec<super::Domain>,
    /// True if the first target group gets the traffic that matches no rule.
    pub(crate) has_default_group: bool,
    /// The names of more certificates, chosen by the requested host name.
    pub extra_certificates: Vec<Name>,
    /// The AWS security policy, if the listener of an application or network load balancer terminates TLS.
    pub tls_policy: Option<Known<Name>>,
    /// The listener to which requests are redirected, unless a rule matches.
    pub redirect: Option<ListenerPort>,
    /// The host names that are redirected before any rule.
    pub host_redirects: Vec<super::HostRedirect>,
    /// True if HAProxy also logs the successful requests that match no rule.
    pub logs_all: bool,
    /// The rules, in the order in which they are tried.
    pub rules: Vec<ListenerRule>,
    /// The distinct destinations of the listener and its rules. The listener's own one, if it has one, is first.
    pub target_groups: Vec<TargetGroup>,
    /// True if the targets see the client's address as the source.
    pub preserve_client_address: Known<bool>,
    /// The location in the topology file.
    pub span: Span,
}

/// A database outside the nodes.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Database {
    /// The name.
    pub name: Name,
    /// Labels, in file order.
    pub labels: Vec<(crate::scalar::Key, String)>,
    /// The engine and version, as written in the file.
    pub engine: DatabaseEngine,
    /// The TCP port that it listens on.
    pub port: u16,
    /// The observed address of an existing database.
    pub observed_address: Option<Ipv4Addr>,
    /// The engine and version to create.
    pub create_as: Known<DatabaseEngine>,
    /// The subnets that the database may run in.
    pub subnets: Known<Vec<SubnetId>>,
    /// The declared security groups. If empty, the policy generates one.
    pub groups: Vec<GroupId>,
    /// The existing groups that it has in addition. Their rules are unknown.
    pub attached_groups: Vec<ResourceId>,
    /// The RDS instance class.
    pub instance_type: Known<Name>,
    /// Storage in GiB. See [`Self::disk`].
    pub storage: Known<u32>,
    /// The size in GiB up to which RDS enlarges the storage by itself.
    pub max_storage: Option<u32>,
    /// The connection limit. See [`Self::connection_limit`].
    pub max_connections: Known<u32>,
    /// The character set of its server. See [`Self::server_character_set`].
    pub character_set: Known<Name>,
    /// True if there is a standby in a second zone.
    pub standby: Known<bool>,
    /// The origin of `port`.
    pub port_origin: super::Origin,
    /// True if AWS refuses clients without TLS.
    pub tls: Known<bool>,
    /// The secret that carries the endpoint at AWS, if clients need the name in the certificate.
    ///
    /// AWS chooses that name during the apply, so `host-of` resolves to this secret instead of a text.
    pub host_secret: Option<Name>,
    /// The number of days that AWS keeps backups.
    pub backup_days: Known<u32>,
    /// The weekly time for maintenance. `None` lets AWS choose.
    pub maintenance_window: Option<crate::scalar::WeeklyWindow>,
    /// The parameters of RDS that the file sets, by their names in lowercase.
    pub settings: std::collections::BTreeMap<String, String>,
    /// The users for applications.
    pub users: Vec<super::DatabaseUser>,
    /// The secret with the password of a cache.
    pub password: Option<Name>,
    /// A short description.
    pub title: Option<Text>,
    /// The location in the topology file.
    pub span: Span,
    /// Former names, oldest first.
    pub renamed_from: Vec<Name>,
}

impl LoadBalancer {
    /// Returns the host name inside the network, `NAME.NETWORK.internal`. It does not depend on the provider's DNS
    /// name.
    #[must_use]
    pub fn host_name(&self, network: &Network) -> String {
        format!("{}.{}", self.name.to_ascii_lowercase(), network.domain())
    }
}

impl Database {
    /// Returns the host name for clients, `NAME.NETWORK.internal`. It stays the same when the database is replaced.
    ///
    /// Terraform creates it as a record in a private zone, pointing to the database's endpoint.
    #[must_use]
    pub fn host_name(&self, network: &Network) -> String {
        format!("{}.{}", self.name.to_ascii_lowercase(), network.domain())
    }
}
