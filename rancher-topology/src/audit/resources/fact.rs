//! The resource attributes that an audit compares.

use std::collections::BTreeSet;
use std::fmt;
use std::net::IpAddr;

use ipnet::IpNet;
use itertools::Itertools as _;

use crate::scalar::ListenerPort;

/// The type of a resource.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ResourceKind {
    /// The network.
    Network,
    /// A subnet.
    Subnet,
    /// A node's machine.
    Instance,
    /// A load balancer.
    LoadBalancer,
    /// A database.
    Database,
    /// A DNS name inside the network.
    HostName,
    /// A target group of a load balancer.
    TargetGroup,
    /// A NAT gateway, named after its zone.
    NatGateway,
    /// A VPC endpoint.
    VpcEndpoint,
    /// The IAM role of a pool.
    Role,
}

/// A compared attribute of a resource.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fact {
    /// The private address of an instance.
    Address,
    /// Additional IPv4 and IPv6 addresses.
    MoreAddresses,
    /// The address range of a network or subnet.
    Cidr,
    /// The zone of a subnet.
    Zone,
    /// The network that a subnet belongs to.
    Network,
    /// The routes of a subnet, except the local route.
    Routes,
    /// DNS resolution in the network (Amazon VPC User Guide, "DNS attributes for your VPC").
    Names,
    /// The subnet of an instance.
    Subnet,
    /// The subnets of a load balancer or a database.
    Subnets,
    /// The security groups.
    Groups,
    /// The instance type.
    Machine,
    /// True if an instance has a public address, or a database is publicly accessible.
    Public,
    /// The source/destination check, which drops packets that are neither from nor to the instance (Amazon EC2 User
    /// Guide, "Elastic network interfaces").
    SourceCheck,
    /// Storage in GiB.
    Storage,
    /// True if the storage is encrypted.
    Encrypted,
    /// True if the instance metadata service requires a token.
    MetadataTokens,
    /// The hop limit of metadata token responses. Above 1, containers can get tokens.
    MetadataHops,
    /// True if the instance is running.
    Running,
    /// True if a load balancer has no public address.
    Internal,
    /// The listeners of a load balancer.
    Listeners,
    /// The instances behind a load balancer.
    Targets,
    /// The health check of a load balancer.
    HealthCheck,
    /// The idle timeout in seconds.
    IdleTimeout,
    /// The target ports that receive a PROXY protocol header, with their policies.
    ProxyProtocol,
    /// A database's engine.
    Engine,
    /// A database's major and minor version.
    Version,
    /// A database's port.
    Port,
    /// True if a database has a standby in a second zone.
    Standby,
    /// A database's connection limit.
    MaxConnections,
    /// The character set of a database's server.
    CharacterSet,
    /// The target of a DNS name.
    LeadsTo,
    /// The deletion protection of a database.
    DeletionProtection,
    /// A database's backup retention period in days.
    BackupDays,
    /// The connection draining of a load balancer.
    ConnectionDraining,
    /// The time that connections get to finish, in seconds.
    DrainingTimeout,
    /// The kind of a load balancer.
    Kind,
    /// The TLS policy of each listener.
    TlsPolicies,
    /// The rules of a load balancer's listeners.
    ListenerRules,
    /// The port and protocol of a target group.
    Forward,
    /// True if the targets see the client's address.
    ClientAddress,
    /// The operating system that an instance was created with.
    System,
    /// True if a database refuses clients without TLS.
    Tls,
    /// The maintenance window of a database.
    MaintenanceWindow,
    /// True if an instance has an Elastic IP.
    ElasticIp,
    /// The IAM role of an instance.
    Role,
    /// The actions and resources that a role's rendered policy allows.
    Permissions,
    /// The inbound rules of a VPC endpoint.
    Clients,
}

/// The value of an attribute.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Value {
    /// A string.
    Word(String),
    /// A number.
    Number(u64),
    /// Yes or no.
    Flag(bool),
    /// An address.
    Address(IpAddr),
    /// A range of addresses.
    Cidr(IpNet),
    /// The product's default.
    Default,
    /// A set of items.
    All(BTreeSet<Item>),
}

/// An element of [`Value::All`].
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Item {
    /// A string.
    Word(String),
    /// A live resource, by provider ID. Differences show it as an [`Item::Word`] with its name in the topology.
    Resource(String),
    /// A route of a subnet.
    Route(Route),
    /// A load balancer port, and the target port that it forwards to.
    Listener {
        /// The load balancer's side.
        listen: ListenerPort,
        /// The targets' side.
        forward: ListenerPort,
    },
    /// A policy for the connections to a target port.
    Policy {
        /// The port.
        port: u16,
        /// The policy's name.
        name: String,
    },
}

/// A route of a subnet.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Route {
    /// The destination.
    pub to: Destination,
    /// The target.
    pub way: Way,
}

/// The destination of a route.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Destination {
    /// An address range.
    Network(IpNet),
    /// A prefix list, by ID.
    PrefixList(String),
}

/// The target of a route.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Way {
    /// The network's internet gateway.
    InternetGateway,
    /// Another target, by provider ID.
    Other(String),
    /// The rendered NAT gateway of a zone.
    NatGateway(String),
}

impl ResourceKind {
    /// Returns the name used in reports.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Network => "network",
            Self::Subnet => "subnet",
            Self::Instance => "instance",
            Self::NatGateway => "NAT gateway",
            Self::VpcEndpoint => "VPC endpoint",
            Self::Role => "role",
            Self::LoadBalancer => "load balancer",
            Self::Database => "database",
            Self::HostName => "host name",
            Self::TargetGroup => "target group",
        }
    }
}

impl Fact {
    /// Returns the name used in reports.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Address => "address",
            Self::MoreAddresses => "more addresses",
            Self::Cidr => "addresses",
            Self::Zone => "zone",
            Self::Network => "network",
            Self::Routes => "routes",
            Self::Names => "answers to names",
            Self::Subnet => "subnet",
            Self::Subnets => "subnets",
            Self::Groups => "security groups",
            Self::Machine => "kind of machine",
            Self::Public => "public address",
            Self::ElasticIp => "Elastic IP",
            Self::Role => "role",
            Self::Permissions => "permissions",
            Self::Clients => "clients",
            Self::SourceCheck => "source and destination check",
            Self::Storage => "storage in GiB",
            Self::Encrypted => "encrypted storage",
            Self::MetadataTokens => "metadata with tokens only",
            Self::MetadataHops => "hops of metadata",
            Self::Running => "running",
            Self::Internal => "internal",
            Self::Listeners => "listeners",
            Self::Targets => "targets",
            Self::HealthCheck => "health check",
            Self::IdleTimeout => "idle timeout in seconds",
            Self::ProxyProtocol => "PROXY headers to ports",
            Self::Engine => "engine",
            Self::Version => "version",
            Self::Port => "port",
            Self::Standby => "standby",
            Self::MaxConnections => "most connections",
            Self::CharacterSet => "character set",
            Self::LeadsTo => "leads to",
            Self::DeletionProtection => "deletion protection",
            Self::BackupDays => "days of backups",
            Self::Tls => "TLS required",
            Self::MaintenanceWindow => "maintenance window",
            Self::ConnectionDraining => "connection draining",
            Self::DrainingTimeout => "connection draining in seconds",
            Self::Kind => "kind",
            Self::TlsPolicies => "TLS policies",
            Self::ListenerRules => "listener rules",
            Self::Forward => "target port",
            Self::ClientAddress => "preserved client address",
            Self::System => "operating system (kept until the node is replaced)",
        }
    }
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Word(word) => f.write_str(word),
            Self::Number(number) => number.fmt(f),
            Self::Flag(flag) => f.write_str(if *flag { "yes" } else { "no" }),
            Self::Address(address) => address.fmt(f),
            Self::Cidr(net) => net.fmt(f),
            Self::Default => f.write_str("the product's own"),
            Self::All(items) if items.is_empty() => f.write_str("none"),
            Self::All(items) => f.write_str(&items.iter().join(", ")),
        }
    }
}

impl fmt::Display for Item {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Word(word) | Self::Resource(word) => f.write_str(word),
            Self::Route(Route { to, way }) => {
                to.fmt(f)?;
                match way {
                    Way::InternetGateway => f.write_str(" to the internet gateway"),
                    Way::NatGateway(zone) => write!(f, " to the NAT gateway in {zone}"),
                    Way::Other(id) => write!(f, " to {id}"),
                }
            }
            Self::Listener { listen, forward } => write!(f, "{listen} to {forward}"),
            Self::Policy { port, name } => write!(f, "{port} by {name}"),
        }
    }
}

impl fmt::Display for Destination {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Network(net) => net.fmt(f),
            Self::PrefixList(id) => f.write_str(id),
        }
    }
}
