//! The effects of `terraform apply` on existing resources in AWS, when one topology replaces another.
//!
//! New resources and harmless updates are not listed. `tests/terraform_edits` compares the results with real plans.
//!
//! It works from the two topologies, without Terraform. `logins` finds the nodes that SSH cannot reach afterwards, and `targets`
//! the targets that are not ready.

mod access;
mod databases;
mod described;
mod existing;
mod groups;
mod kms_key;
mod listener_rules;
mod load_balancers;
mod load_balancers_v2;
mod logins;
mod network;
mod nodes;
mod renames;
mod setup;
mod targets;
mod vpc;

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

pub use described::DescribedChange;
use ipnet::IpNet;
pub use renames::{FormerNames, MissingRename};

use super::ends::{Pair, by_names};
use super::kept;
use crate::document::Provider;
use crate::flow::FlowGraph;
use crate::policy::{Direction, SecurityPolicy};
use crate::scalar::Name;
pub use crate::topology::described::Effect;
use crate::topology::{NodeId, NodeName, Subnet, SubnetId, Topology};

/// The effects of an apply that a person should know first.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ResourceChanges {
    /// The changes, the most severe effect first.
    pub changes: Vec<ResourceChange>,
    /// The changes that [`Resource`] has no variant for: data disks, domains, logs, keys, and resources that others own.
    pub described: Vec<DescribedChange>,
    /// Resources that look renamed and lack `renamed-from`.
    pub renames: Vec<MissingRename>,
    /// The load balancers and new nodes whose traffic the installed host firewalls block after the apply. Opening the
    /// firewalls first avoids that.
    pub blocked: BTreeSet<Name>,
}

/// One effect on one resource.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ResourceChange {
    /// The resource, under its new name if it has one.
    pub resource: Resource,
    /// The effect of the apply.
    pub effect: Effect,
    /// The reason.
    pub cause: Cause,
    /// The services whose stored data is deleted with a node's disk.
    pub lost_data: Vec<Name>,
    /// True if the node's next machine gets its data disk.
    pub keeps_data_disk: bool,
    /// The edit behind the cause, if the file has no entry for the thing that changes.
    pub explanation: Option<Explanation>,
}

/// The reason for a change in terms of the topology file.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Explanation {
    /// The reason.
    pub reason: String,
    /// The way to avoid the change. `None` if there is none.
    pub remedy: Option<&'static str>,
}

/// A resource in AWS.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Resource {
    /// The VPC.
    Network(Name),
    /// The internet gateway of the network with this name.
    Gateway(Name),
    /// A subnet.
    Subnet(Name),
    /// The machine of a node.
    Node(NodeName),
    /// A security group, with all its rules.
    Group(Name),
    /// A rule of a group that stays: the old name of the group, the direction, and a text like `22/tcp from 10.0.0.0/8`.
    Rule(Name, Direction, String),
    /// A load balancer.
    LoadBalancer(Name),
    /// The listener of a load balancer on a port.
    Listener(Name, u16),
    /// An application or network load balancer.
    LoadBalancerV2(Name),
    /// The listener of such a load balancer on a port, with its rules and target groups.
    ListenerV2(Name, u16),
    /// A database.
    Database(Name),
    /// A host name of a database.
    DatabaseHost(String),
    /// A host name of a load balancer.
    LoadBalancerHost(String),
    /// The role and bucket with which the nodes of this topology install themselves.
    Setup(Name),
    /// A database on ElastiCache.
    Cache(Name),
    /// The NAT gateway of a zone.
    NatGateway(Name),
    /// The public address of a zone's NAT gateway.
    NatAddress(Name),
    /// The fixed public address of a node.
    ElasticIp(NodeName),
    /// The VPC endpoint of a service.
    VpcEndpoint(&'static str),
    /// The IAM role of a pool.
    Role(Name),
}

/// The reason for an effect.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Cause {
    /// The new topology does not have the resource.
    Removed,
    /// The resource seems to have another name, without `renamed-from`.
    Renamed,
    /// A setting changes from the first value to the second.
    Changed(Setting, String, String),
    /// The network is replaced.
    Network,
    /// A subnet of the resource is replaced or deleted.
    Subnet(Name),
    /// The ids of these new subnets are unknown during the plan. Creating them first avoids the effect.
    NewSubnets(Vec<Name>),
    /// The node with this name still has the address.
    AddressInUse(Ipv4Addr, Name),
    /// A role loses these permissions.
    Revoked(Vec<String>),
    /// The node's pool has no `access` any more, and Terraform gives the node no other role.
    RoleRemoved,
    /// No source of SSH passes both the new security groups, which allow these ranges, and the node's installed firewall.
    LockedOut(Vec<IpNet>),
}

/// A setting whose change affects an existing resource.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Setting {
    /// The provider of the network.
    Provider,
    /// The region.
    Region,
    /// The address range of a network or subnet.
    Cidr,
    /// The zone of a subnet.
    Zone,
    /// The domain of the private DNS zone.
    Domain,
    /// The address of a node.
    Address,
    /// The instance type, with another processor architecture.
    Processor,
    /// The instance type.
    InstanceType,
    /// The size of a disk.
    Storage,
    /// The operating system.
    Os,
    /// The public address of a node.
    PublicAddress,
    /// The scheme of a load balancer.
    Scheme,
    /// The subnets of a load balancer or database.
    Subnets,
    /// The protocols, target port or certificate of a listener.
    Listener,
    /// The product or major version of a database.
    Engine,
    /// The port of a database.
    Port,
    /// The standby of a database.
    Standby,
    /// The health check of a load balancer.
    HealthCheck,
    /// The port and protocol with which a listener connects to the nodes.
    Forward,
    /// The kind of a load balancer.
    Kind,
    /// The target group of a listener or rule.
    TargetGroup,
    /// The preservation of the client's address.
    ClientAddress,
    /// The version of Docker.
    Docker,
    /// The tool that updates the nodes.
    Deploy,
    /// The name of the topology, which is a part of the path of its secrets.
    TopologyName,
    /// The requirement of TLS at a database.
    Tls,
    /// The number of days that backups are kept.
    BackupDays,
    /// The connection limit of a database.
    MaxConnections,
    /// The route of a subnet to the internet.
    Route,
    /// The privacy of a subnet.
    Private,
    /// The fixed public address of a node.
    ElasticIp,
    /// The IAM role of a node.
    Role,
    /// The database of an application's user.
    UserDatabase,
    /// The secret with a user's password.
    UserPassword,
}

impl ResourceChanges {
    /// Compares an applied topology with the next one. The result is empty unless the old one is on AWS.
    #[must_use]
    pub fn between(old: &Topology, new: &Topology) -> Self {
        if !is_on_aws(old) {
            return Self::default();
        }
        let mut comparison = Comparison::new(old, new);
        if is_on_aws(new) {
            comparison.nodes();
            comparison.databases();
            comparison.load_balancers();
            comparison.network();
            comparison.vpc();
            comparison.access();
            let policies = [old, new].map(|topology| SecurityPolicy::of(topology, &FlowGraph::of(topology)));
            comparison.groups(&policies);
            comparison.targets(&policies[0]);
            comparison.setup();
            comparison.described();
            comparison.kms_key();
            comparison.existing(&policies);
            comparison.logins(&policies);
        } else {
            let cause = changed(Setting::Provider, &*old.network.provider, &*new.network.provider);
            comparison.add(&Resource::Network(old.network.name.clone()), Effect::Deleted, cause);
        }
        comparison.found.changes.sort_by_key(|change| change.effect);
        comparison.found
    }

    /// Returns true if a person has to act before the apply, because it would fail, lose data or access,
    /// or replace resources needlessly.
    #[must_use]
    pub fn needs_preparation(&self) -> bool {
        !self.renames.is_empty()
            || self.described.iter().any(|change| change.needs_preparation)
            || self.changes.iter().any(|change| match (&change.resource, change.effect) {
                _ if matches!(change.cause, Cause::NewSubnets(_)) => false,
                _ if matches!(change.cause, Cause::LockedOut(_) | Cause::Changed(Setting::Os, ..)) => true,
                (_, Effect::Endangered)
                    if matches!(change.cause, Cause::Changed(Setting::Private, ..) | Cause::RoleRemoved) =>
                {
                    true
                }
                (Resource::Node(_), Effect::Deleted | Effect::Replaced) => !change.lost_data.is_empty(),
                (
                    Resource::LoadBalancerV2(_)
                    | Resource::Database(_)
                    | Resource::Cache(_)
                    | Resource::Network(_)
                    | Resource::NatAddress(_)
                    | Resource::ElasticIp(_),
                    Effect::Deleted,
                )
                | (_, Effect::Replaced | Effect::Refused) => true,
                _ => false,
            })
    }
}

/// Returns the nodes of the old topology whose machines Terraform deletes or replaces.
#[must_use]
pub fn lost_machines(old: &Topology, new: &Topology) -> BTreeSet<NodeId> {
    if !is_on_aws(old) || !is_on_aws(new) {
        return BTreeSet::new();
    }
    let comparison = Comparison::new(old, new);
    let lost = |(before, after): Pair<NodeId>| {
        before.filter(|before| after.is_none_or(|after| comparison.replaces_node(*before, after).is_some()))
    };
    comparison.machines().into_iter().filter_map(lost).collect()
}

fn is_on_aws(topology: &Topology) -> bool {
    *topology.network.provider == Provider::Aws
}

/// Returns a cause if the two values differ.
fn changed<T: ToString + PartialEq + ?Sized>(setting: Setting, before: &T, after: &T) -> Option<Cause> {
    (before != after).then(|| Cause::Changed(setting, before.to_string(), after.to_string()))
}

struct Comparison<'t> {
    old: &'t Topology,
    new: &'t Topology,
    subnets: Vec<Pair<SubnetId>>,
    /// The subnets that keep their id in AWS: the new handle by the old one.
    kept_subnets: BTreeMap<SubnetId, SubnetId>,
    found: ResourceChanges,
}

impl<'t> Comparison<'t> {
    fn new(old: &'t Topology, new: &'t Topology) -> Self {
        // An existing subnet stays the same under any name.
        let key =
            |subnet: &Subnet| subnet.id.as_ref().map_or_else(|| subnet.name.to_string(), ToString::to_string);
        let subnets = by_names(
            old.subnet_ids().map(|id| (key(&old[id]), id)),
            new.subnet_ids().map(|id| {
                let former = new[id].renamed_from.iter().filter(move |_| new[id].id.is_none());
                (key(&new[id]), former.map(ToString::to_string), id)
            }),
        );
        let mut own =
            Self { old, new, subnets, kept_subnets: BTreeMap::new(), found: ResourceChanges::default() };
        own.kept_subnets = kept(&own.subnets)
            .filter(|(before, after)| own.replaces_subnet(*before, *after).is_none())
            .collect();
        own
    }

    /// Records an effect if it has a cause, and returns true in that case.
    fn add(&mut self, resource: &Resource, effect: Effect, cause: Option<Cause>) -> bool {
        let Some(cause) = cause else { return false };
        self.add_explained(resource, effect, cause, None);
        true
    }

    fn add_explained(
        &mut self,
        resource: &Resource,
        effect: Effect,
        cause: Cause,
        explanation: Option<Explanation>,
    ) {
        self.found.changes.push(ResourceChange {
            resource: resource.clone(),
            effect,
            cause,
            lost_data: Vec::new(),
            keeps_data_disk: false,
            explanation,
        });
    }
}
