//! The actions that Terraform needs for each kind of resource, and the limit that AWS supports for each.
//!
//! Source: AWS Service Authorization Reference. `tests/tools/terraform_edits/company.rs` compares it with the provider's calls.
//! `docs/aws/permissions.md` names each action that can reach a resource of others.
//!
//! The actions of a scope share its resources, so check each new pair.

use rancher_topology::Topology;
use rancher_topology::document::AwsLog;
use rancher_topology::topology::Listener;

use super::setup;

/// The limit of an action, and the name of its statement. A call needs a permission for each resource that it involves.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Scope {
    Read,
    /// The actions fail for a resource that exists.
    Create,
    /// Resources with the tags of this topology and its environment.
    Own,
    /// Further resources of a call whose main resource must be in `Own`.
    Parts,
    /// The same for subnets and route tables, which other calls must not use.
    NetworkParts,
    /// Network interfaces, which have no tags, and the existing groups that they join.
    Interfaces,
    /// Tags in the call that creates a resource.
    TagNewEc2,
    TagNewElb,
    /// Resources that get their tags in a call of its own, unless they have those of another owner.
    Unclaimed,
    /// A deleted NAT gateway takes its association along. EC2 checks the stale id against `*/*`, which has no tags.
    Disassociate,
    /// Root volumes, which start with only the default tags of the provider.
    TagVolumes,
    /// The topology's host names.
    Records,
    /// Keys, when EC2 uses them for a volume.
    DiskKeys,
    /// The topology's `kms-key`, when another service uses it.
    OwnKey,
    ServiceRoles,
    /// The parameters with the names of the caches' secrets, below any `secrets_path`.
    CachePasswords,
    /// AWS supports no limit that is known before the apply.
    Unlimited,
}

use Scope::{
    CachePasswords, Create, Disassociate, DiskKeys, Interfaces, NetworkParts, Own, OwnKey, Parts, Read,
    Records, ServiceRoles, TagNewEc2, TagNewElb, TagVolumes, Unclaimed, Unlimited,
};

pub(super) struct Row {
    pub(super) applies: fn(&Topology) -> bool,
    pub(super) service: &'static str,
    /// The scope, the actions, and the last part of the ARNs. `policy` adds the ARNs that depend on the topology.
    pub(super) grants: &'static [(Scope, &'static str, &'static str)],
}

const fn row(
    applies: fn(&Topology) -> bool,
    service: &'static str,
    grants: &'static [(Scope, &'static str, &'static str)],
) -> Row {
    Row { applies, service, grants }
}

#[rustfmt::skip]
pub(super) const ROWS: &[Row] = &[
    row(|_| true, "ec2", &[
        (Read, "Describe* GetSecurityGroupsForVpc", ""),
        (Create, "RunInstances CreateSecurityGroup", ""),
        (Own, "*Tags *Instance* *SecurityGroup* *Volume ModifyNetworkInterfaceAttribute", ""),
        (Parts, "AuthorizeSecurityGroup*", "security-group-rule/*"),
        (Interfaces, "ModifyNetworkInterfaceAttribute", "network-interface/*"),
        (TagNewEc2, "CreateTags", ""),
        (Unclaimed, "CreateTags", "security-group-rule/*"),
        (TagVolumes, "CreateTags", "volume/*"),
    ]),
    row(|_| true, "kms", &[
        (Read, "DescribeKey", ""),
        (DiskKeys, "CreateGrant Decrypt GenerateDataKeyWithoutPlaintext ReEncrypt*", ""),
    ]),
    row(|own| own.network.id.is_none(), "ec2", &[
        (Read, "GetSubnetCidrReservations", ""),
        (Create, "CreateVpc CreateInternetGateway", ""),
        (Own, "*Vpc* *Subnet* *Route* *Gateway", ""),
        (Parts, "CreateNatGateway CreateVpcEndpoint", "natgateway/* vpc-endpoint/*"),
        (NetworkParts, "CreateSubnet CreateRouteTable", "subnet/* route-table/*"),
        (Unlimited, "DeleteSubnetCidrReservation", ""),
    ]),
    row(|own| !own.nat_gateways().is_empty() || own.pools.iter().any(|pool| pool.elastic_ip), "ec2", &[
        (Create, "AllocateAddress", ""),
        (Own, "*Address", ""),
        (Interfaces, "AssociateAddress", "network-interface/*"),
        (Disassociate, "DisassociateAddress", ""),
    ]),
    row(has_interface_endpoints, "route53", &[(Unlimited, "AssociateVPCWithHostedZone", "")]),
    row(|own| own.pools.iter().any(|pool| pool.data_disk.is_some()), "ec2", &[
        (Create, "CreateVolume", ""),
        (Own, "CreateSnapshot", ""),
        (Parts, "CreateSnapshot", "snapshot/*"),
    ]),
    row(has_snapshots, "dlm", &[
        (Read, "Get* List*", ""),
        (Create, "CreateLifecyclePolicy", ""),
        (Own, "*", ""),
        (Unclaimed, "TagResource", "policy/*"),
    ]),
    row(|own| !own.load_balancers.is_empty(), "elasticloadbalancing", &[
        (Read, "Describe*", ""),
        (Create, "CreateLoadBalancer CreateTargetGroup", ""),
        (Own, "*", ""),
        (TagNewElb, "AddTags", ""),
    ]),
    row(has_rds, "rds", &[
        (Read, "Describe* ListTags*", ""),
        (Create, "CreateDBInstance CreateDBSubnetGroup CreateDBParameterGroup", ""),
        (Own, "*Tags* *DBInstance *Group CreateDBSnapshot", ""),
        (Parts, "ModifyDBInstance CreateDBSnapshot", "og:default* snapshot:*"),
        (Unclaimed, "AddTagsToResource", ""),
    ]),
    row(has_rds, "secretsmanager", &[(Unclaimed, "CreateSecret TagResource", "secret:rds!*")]),
    row(|own| own.databases.iter().any(|database| database.create_as.is_cache()), "elasticache", &[
        (Read, "Describe* ListTags*", ""),
        (Create, "CreateReplicationGroup CreateCacheSubnetGroup", ""),
        (Own, "*Tags* *Group *Count *User CreateSnapshot", ""),
        (Parts, "*ReplicationGroup CreateSnapshot", "parametergroup:default* snapshot:*"),
        (Unclaimed, "AddTagsToResource", ""),
    ]),
    row(has_cache_password, "elasticache", &[(Create, "CreateUser*", "")]),
    row(has_cache_password, "ssm", &[(CachePasswords, "GetParameter", "")]),
    row(has_host_names, "route53", &[
        (Read, "Get* List*", ""),
        (Records, "ChangeResourceRecordSets", ""),
        (Unlimited, "CreateHostedZone AssociateVPCWithHostedZone DeleteHostedZone ChangeTagsForResource", ""),
    ]),
    row(|own| listeners(own).any(|one| one.certificate_name().is_some()), "acm", &[(Read, "Describe* ListTags*", "")]),
    row(|own| listeners(own).any(|one| !one.issued().is_empty()), "acm", &[
        (Create, "RequestCertificate", ""),
        (Own, "DeleteCertificate RemoveTags*", ""),
        (Unclaimed, "AddTagsToCertificate", "certificate/*"),
    ]),
    row(has_roles, "iam", &[(
        Unclaimed,
        "Get* List* Tag* Untag* CreateRole DeleteRole PassRole *RolePolicy *RolePermissionsBoundary *InstanceProfile CreatePolicy* \
         DeletePolicy*",
        "role/rancher-gen-* instance-profile/rancher-gen-* policy/rancher-gen-*",
    )]),
    row(has_host_names, "iam", &[(ServiceRoles, "CreateServiceLinkedRole", "role/aws-service-role/*")]),
    row(|own| setup::is_rendered(own) || own.has_log_bucket(), "s3", &[(Unclaimed, "*", "")]),
    row(|own| own.network.kms_key.is_some(), "kms", &[(OwnKey, "CreateGrant Decrypt GenerateDataKey*", "")]),
    row(|own| own.keeps_log(AwsLog::Flows), "ec2", &[
        (Own, "*FlowLogs", ""),
        (Parts, "CreateFlowLogs", "vpc-flow-log/*"),
    ]),
    row(|own| own.keeps_log(AwsLog::Flows), "logs", &[(Unlimited, "CreateLogDelivery DeleteLogDelivery", "")]),
    // Terraform neither reads nor deletes the entries of a log group.
    row(|own| own.keeps_log(AwsLog::Databases), "logs", &[
        (Read, "DescribeLogGroups ListTags*", ""),
        (Unclaimed, "CreateLogGroup PutRetentionPolicy *KmsKey Tag* Untag*", ""),
    ]),
];

pub(super) fn listeners(topology: &Topology) -> impl Iterator<Item = &Listener> {
    topology.load_balancers.iter().flat_map(|balancer| &balancer.listeners)
}

/// Their private DNS is a zone that AWS adds to the VPC with the caller's permissions.
fn has_interface_endpoints(topology: &Topology) -> bool {
    topology.network.id.is_none() && topology.vpc_endpoint_services().any(|service| service != "s3")
}

fn has_rds(topology: &Topology) -> bool {
    topology.databases.iter().any(|own| !own.create_as.is_cache())
}

fn has_cache_password(topology: &Topology) -> bool {
    topology.databases.iter().any(|own| own.password.is_some())
}

fn has_host_names(topology: &Topology) -> bool {
    !topology.databases.is_empty() || !topology.load_balancers.is_empty()
}

pub(super) fn has_snapshots(topology: &Topology) -> bool {
    topology.pools.iter().filter_map(|pool| pool.data_disk.as_ref()).any(|disk| *disk.snapshots > 0)
}

pub(super) fn has_roles(topology: &Topology) -> bool {
    setup::is_rendered(topology)
        || has_snapshots(topology)
        || topology.pools.iter().any(|pool| pool.access.is_some())
}
