//! The resolved cluster: names are handles, defaults are filled in with their reasons, and addresses are checked.
//!
//! Only the resolver creates a [`Topology`], so code that reads one does not need to check it again.

mod access;
mod acme;
mod alerts;
mod amendments;
mod assertion;
mod aws_priorities;
pub(crate) mod aws_rules;
pub(crate) mod backups;
pub(crate) mod bridges;
pub(crate) mod build;
mod certificate;
mod checked_host;
pub(crate) mod data_disk;

mod database;
mod database_cluster;
pub(crate) mod derived;
pub(crate) mod described;
mod domain;
pub(crate) mod domain_routes;
mod endpoint;
mod existing;
pub(crate) mod external;
pub(crate) mod files;
mod fronts;

mod haproxy;
mod health;
pub(crate) mod host_names;
mod host_ports;
mod instances;
mod job;
mod known;
mod kubernetes;
mod logs;
mod membership;
pub(crate) mod mounted;
mod network;
mod node_index;
pub(crate) mod nodes;
mod options;
mod own_network;
mod probe_headers;
pub(crate) mod process;
mod programs;
mod rancher;
pub(crate) mod references;
mod replacement;

mod rule_settings;
mod runtime;
pub(crate) mod sandbox;
mod second_port;
mod service_network;
mod services;
mod stand_in;
mod target_group;
mod unique_names;
mod volumes;
mod vpc;
mod wireguard;
mod workloads;

use std::collections::BTreeMap;
use std::ops::{Deref, Index};

pub use access::{Access, Permission};
pub use acme::{Acme, AcmeDns};
pub use alerts::Alerts;
pub use assertion::Assertion;
pub use aws_rules::{AwsAction, AwsRule};
pub use backups::{Archive, ArchiveStorage, Backup, BackupMethod, Backups};
pub use bridges::Bridge;
pub use build::Build;
pub use certificate::Certificate;
pub use data_disk::DataDisk;
pub(crate) use host_ports::HostPorts;
pub use programs::PortChecker;

pub use database::DatabaseUser;
pub use database_cluster::DatabaseCluster;
pub use database_cluster::PatroniSettings;
pub use described::{Address, Attribute, Described};
pub(crate) use described::{NEW_CACHE_PASSWORD, in_words};
pub use domain::Domain;
pub use domain_routes::{DomainRoute, RouteAction};
pub use endpoint::{Endpoint, EndpointError};
pub use external::External;
pub use files::{ConfigFile, Sources};
pub use haproxy::Haproxy;
pub use host_names::{HostName, HostTarget};
pub use instances::{Instance, Namespace};
pub use job::Job;
pub use known::{Known, Origin};
pub use kubernetes::{AirGap, ExternalTls, Kubernetes, Rancher, RancherCertificate, Snapshots};
pub use membership::Membership;
pub use mounted::MountedFile;
pub(crate) use mounted::{as_config_file, is_configuration, is_read_only, is_secret_path, made_writable};
pub use network::{Database, Listener, LoadBalancer, Network, Overlay, SecurityGroup, SecurityRule, Subnet};
pub use nodes::{Node, NodeName, Pool};
pub use options::{ContainerOptions, OptionValue, Registry, SecretFile};
pub(crate) use own_network::Loophole;
pub use own_network::OwnNetwork;
pub use probe_headers::ProbeHeaders;
pub use process::Process;
pub use rancher::Rancher1;
pub use references::Segment;
pub use replacement::Drawback;
pub use replacement::{Replacement, ReplacementReason};

pub use health::{Health, Probe};
pub use rule_settings::{HostRedirect, Page, RuleClient, RuleClientId, RuleSettings};
pub use runtime::{Container, Runtime};
pub use sandbox::Sandbox;
pub use second_port::SecondPort;
pub use service_network::ServiceNetwork;
pub use services::{
    Dependency, EnvironmentValue, Logging, Mesh, Requirement, Service, ServiceKind, StartedBy, Starter,
    Traffic, TrafficTarget, TunnelEnd, TunnelMode,
};
pub use target_group::{ListenerRule, TargetGroup};
pub(crate) use volumes::{contains, is_of_system, writable_volumes, written_volumes};
pub(crate) use vpc::one_per_zone;
pub use wireguard::Wireguard;
pub use workloads::Workload;

use crate::document::Scheme;
pub use crate::provider::arn::partition;
pub use crate::scalar::interpolation::SecretReference;
use crate::scalar::{Name, Text};

/// Defines handle types. A handle is an index, and is valid only for the topology that it came from.
macro_rules! handles {
    ($($(#[$about:meta])* $handle:ident => $field:ident: $thing:ident),* $(,)?) => {
        $(
            $(#[$about])*
            #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
            pub struct $handle(pub(crate) usize);

            impl $handle {
                /// Returns the zero-based position among the items of this kind, in file order.
                #[must_use]
                pub const fn position(self) -> usize {
                    self.0
                }
            }

            impl Index<$handle> for Topology {
                type Output = $thing;

                fn index(&self, handle: $handle) -> &$thing {
                    &self.parts.$field[handle.0]
                }
            }
        )*
    };
}

handles! {
    /// A subnet of a topology.
    SubnetId => subnets: Subnet,
    /// An overlay of a topology.
    OverlayId => overlays: Overlay,
    /// An entry of `bridges` of a topology.
    BridgeId => bridges: Bridge,
    /// A pool of a topology.
    PoolId => pools: Pool,
    /// A node of a topology.
    NodeId => nodes: Node,
    /// An entry of `endpoints` of a topology.
    ExternalId => externals: External,
    /// A security group of a topology.
    GroupId => groups: SecurityGroup,
    /// A database of a topology.
    DatabaseId => databases: Database,
    /// A load balancer of a topology.
    LoadBalancerId => load_balancers: LoadBalancer,
    /// A starter of a topology.
    StarterId => starters: Starter,
    /// A service of a topology.
    ServiceId => services: Service,
    /// A tunnel mesh of a topology.
    MeshId => meshes: Mesh,
    /// An instance of a topology.
    InstanceId => instances: Instance,
}

/// A cluster: its network, nodes, services and declared connections.
///
/// Its parts refer to each other by ids, which index it. It is read-only: make changes in a [`Document`](crate::Document).
/// serde writes what `rancher-gen show --format json` prints, with names in place of ids.
///
/// ```
/// use rancher_topology::Topology;
///
/// let topology = Topology::from_yaml("
/// name: shop
/// nodes: {app: {os: debian-13, engine: docker-29, hosts: {shop-1: 10.0.0.2}}}
/// services: {web: {image: 'example/shop:1.0.0'}}
/// ")?;
/// let web = topology.service_named("web").ok_or("no such service")?;
/// assert_eq!(topology[topology[web].placement[0]].name, "shop-1");
/// assert_eq!(serde_json::to_value(&topology)?["services"]["web"]["placement"][0], "app");
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug, Clone)]
pub struct Topology {
    pub(crate) parts: Parts,
    pub(crate) indexes: Indexes,
}

/// A topology has no `DerefMut`, because a changed list would leave its handles pointing to nothing.
///
/// ```compile_fail,E0596
/// fn remove_nodes(topology: &mut rancher_topology::Topology) {
///     topology.nodes.clear();
/// }
/// ```
impl Deref for Topology {
    type Target = Parts;

    fn deref(&self) -> &Parts {
        &self.parts
    }
}

/// The fields of a [`Topology`].
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Parts {
    /// The name.
    pub name: Name,
    /// The former names of the cluster, oldest first.
    pub renamed_from: Vec<Name>,
    /// A one-line description.
    pub title: Option<Text>,
    /// The environment, if the file has `environments`.
    pub environment: Option<Name>,
    /// The cluster's network.
    pub network: Network,
    /// The treatment of the connections that containers open without a `traffic-to`.
    pub container_firewall: Known<crate::document::ContainerFirewall>,
    /// True if the file has `alerts: none`.
    pub needs_no_alerts: bool,
    /// The encrypted network between the nodes, from the key `mesh`.
    pub wireguard: Option<Wireguard>,
    /// The tool that deploys the rendered files to the nodes.
    pub deploy: Known<crate::document::Deploy>,
    /// The network's subnets.
    pub subnets: Vec<Subnet>,
    /// Networks between containers of different nodes.
    pub overlays: Vec<Overlay>,
    /// Networks that separate the containers of a node.
    pub bridges: Vec<Bridge>,
    /// Pools of identical nodes.
    pub pools: Vec<Pool>,
    /// The nodes, pool by pool.
    pub nodes: Vec<Node>,
    /// The clients and servers under `endpoints`.
    pub externals: Vec<External>,
    /// The security groups that the file declares.
    pub groups: Vec<SecurityGroup>,
    /// Databases.
    pub databases: Vec<Database>,
    /// The databases with `placement`.
    pub database_clusters: Vec<DatabaseCluster>,
    /// Load balancers.
    pub load_balancers: Vec<LoadBalancer>,
    /// Programs that start containers automatically.
    pub starters: Vec<Starter>,
    /// The products that the file defines.
    pub products: Vec<(Name, std::sync::Arc<crate::document::Product>)>,
    /// The declared services and those of `kubernetes`, followed by the services generated for tunnel meshes and load balancers.
    pub services: Vec<Service>,
    /// The tunnel meshes.
    pub meshes: Vec<Mesh>,
    /// The backups of the services.
    pub backups: Option<Backups>,
    /// The containers, grouped by service.
    pub instances: Vec<Instance>,
    /// The certificate authority, if nodes order certificates.
    pub acme: Option<Acme>,
    /// The messages about failures of the running cluster.
    pub alerts: Option<Alerts>,
    /// The cluster of RKE2 or K3s.
    pub kubernetes: Option<Kubernetes>,
    /// The settings of a Rancher 1.0 or 1.1 cluster.
    pub rancher_1: Option<Rancher1>,
    /// The reachability assertions.
    pub assertions: Vec<Assertion>,
    /// The entries that follow from short forms.
    pub(crate) derived: Vec<derived::DerivedEntry>,
    /// The entries of `traffic-to` that come from an anchor, as YAML, by the location of their service or pool.
    pub(crate) inherited_traffic: BTreeMap<crate::diagnostic::Span, Vec<String>>,
}

/// The look-up tables that the resolver fills once the services are complete.
#[derive(Debug, Clone, Default)]
pub(crate) struct Indexes {
    pub(crate) instances_of_nodes: Vec<Vec<InstanceId>>,
    pub(crate) first_instances: Vec<usize>,
    /// The instances by the names of their containers. Each node has a name at most once.
    pub(crate) instances_by_container: BTreeMap<Name, Vec<InstanceId>>,
    /// The services by name and by role.
    pub(crate) services_by_name: BTreeMap<String, Vec<ServiceId>>,
    /// The services by their `aliases` and `container-name`, in lower case.
    pub(crate) services_by_alias: BTreeMap<String, Vec<ServiceId>>,
    /// The services by the owner of their network namespace.
    pub(crate) services_by_namespace: BTreeMap<ServiceId, Vec<ServiceId>>,
    pub(crate) host_ports: HostPorts,
}

impl Topology {
    /// Returns whether the nodes answer every ping. On AWS, that needs a rule.
    pub(crate) fn answers_ping(&self) -> bool {
        *self.network.provider != crate::document::Provider::Aws
    }

    /// The handles of all nodes.
    pub fn node_ids(&self) -> impl Iterator<Item = NodeId> + use<> {
        (0..self.nodes.len()).map(NodeId)
    }

    /// The handles of all services.
    pub fn service_ids(&self) -> impl Iterator<Item = ServiceId> + use<> {
        (0..self.services.len()).map(ServiceId)
    }

    /// The handles of all databases.
    pub fn database_ids(&self) -> impl Iterator<Item = DatabaseId> + use<> {
        (0..self.databases.len()).map(DatabaseId)
    }

    /// The handles of all load balancers.
    pub fn load_balancer_ids(&self) -> impl Iterator<Item = LoadBalancerId> + use<> {
        (0..self.load_balancers.len()).map(LoadBalancerId)
    }

    /// The handles of all pools.
    pub fn pool_ids(&self) -> impl Iterator<Item = PoolId> + use<> {
        (0..self.pools.len()).map(PoolId)
    }

    /// The handles of all declared security groups.
    pub(crate) fn group_ids(&self) -> impl Iterator<Item = GroupId> + use<> {
        (0..self.groups.len()).map(GroupId)
    }

    /// The handles of all starters.
    pub fn starter_ids(&self) -> impl Iterator<Item = StarterId> + use<> {
        (0..self.starters.len()).map(StarterId)
    }

    /// The handles of all tunnel meshes.
    pub fn mesh_ids(&self) -> impl Iterator<Item = MeshId> + use<> {
        (0..self.meshes.len()).map(MeshId)
    }

    /// The handles of all subnets.
    pub fn subnet_ids(&self) -> impl Iterator<Item = SubnetId> + use<> {
        (0..self.subnets.len()).map(SubnetId)
    }

    /// Returns the subnets without the placeholder of a derived network.
    #[must_use]
    pub fn stated_subnets(&self) -> &[Subnet] {
        if self.network.is_derived() { &[] } else { &self.subnets }
    }

    /// Returns the AWS region of the subnets, or `None` if no subnet has an AWS zone.
    #[must_use]
    pub fn region(&self) -> Option<&str> {
        self.subnets.iter().find_map(Subnet::region)
    }

    /// Returns whether a pool, NAT gateway or load balancer has public addresses, so that the network needs an internet route.
    #[must_use]
    pub fn is_public(&self) -> bool {
        self.subnets.iter().any(|subnet| subnet.nat.is_some())
            || self.pools.iter().any(|pool| *pool.public_address)
            || self.load_balancers.iter().any(|balancer| *balancer.scheme == Scheme::InternetFacing)
    }

    /// Returns the default prefix for the names that must be unique in an AWS account: `staging-`, or nothing.
    #[must_use]
    pub fn name_prefix(&self) -> String {
        self.environment.as_ref().map_or_default(|name| format!("{name}-"))
    }

    /// Returns the characters that the names of load balancers and databases leave for a prefix, with their locations.
    ///
    /// AWS allows 32 characters in the name of a load balancer, 40 for a cache, and 63 for a database.
    pub fn room_for_prefix(&self) -> impl Iterator<Item = (usize, crate::Span)> {
        let balancers = self.load_balancers.iter().map(|own| (32_usize, &own.name, own.span));
        let databases = self
            .databases
            .iter()
            .map(|own| (if own.create_as.is_cache() { 40 } else { 63 }, &own.name, own.span));
        balancers.chain(databases).map(|(longest, name, span)| (longest.saturating_sub(name.len()), span))
    }

    /// Returns the names of a node and of its pool.
    #[must_use]
    pub fn node_name(&self, node: NodeId) -> NodeName {
        NodeName { pool: self.pool_of(node).name.clone(), node: self[node].name.clone() }
    }

    /// Finds a node by name.
    #[must_use]
    pub fn node_named(&self, name: &str) -> Option<NodeId> {
        self.nodes.iter().position(|node| node.name.as_str() == name).map(NodeId)
    }

    /// Returns the pool that a node belongs to.
    #[must_use]
    pub fn pool_of(&self, node: NodeId) -> &Pool {
        &self[self[node].pool]
    }
}
