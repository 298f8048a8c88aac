//! The IAM policy for whoever runs Terraform, with a statement for each kind of resource that the topology has.
//!
//! Source: AWS Service Authorization Reference. `tests/tools/terraform_edits/company.rs` compares it with the provider's calls.

use rancher_topology::Topology;
use rancher_topology::topology::partition;
use serde_json::{Value, json};

use super::setup;

struct Row {
    name: &'static str,
    applies: fn(&Topology) -> bool,
    service: &'static str,
    actions: &'static str,
    scope: Scope,
}

enum Scope {
    /// AWS chooses the ids, or the actions have no resource.
    Any,
    /// Resources with the tags of this topology and its environment.
    Tagged,
    /// ARNs, without `arn:PARTITION:`.
    Arns(&'static str),
    /// The parameters with the names of the caches' secrets, below any `secrets_path`.
    CachePasswords,
}

use Scope::{Any, Arns, CachePasswords, Tagged};

const fn row(
    name: &'static str,
    applies: fn(&Topology) -> bool,
    service: &'static str,
    actions: &'static str,
    scope: Scope,
) -> Row {
    Row { name, applies, service, actions, scope }
}

const ROWS: &[Row] = &[
    row(
        "NodesAndGroups",
        |_| true,
        "ec2",
        "Describe* GetInstanceUefiData GetSecurityGroupsForVpc CreateTags DeleteTags RunInstances ModifyInstance* ModifyVolume \
         ModifyNetworkInterfaceAttribute *IamInstanceProfile* CreateSecurityGroup AuthorizeSecurityGroup* RevokeSecurityGroup* \
         ModifySecurityGroupRules",
        Any,
    ),
    row(
        "StopAndDelete",
        |_| true,
        "ec2",
        "StartInstances StopInstances TerminateInstances DeleteSecurityGroup DeleteVolume",
        Tagged,
    ),
    row(
        "Network",
        |own| own.network.id.is_none(),
        "ec2",
        "CreateVpc DeleteVpc ModifyVpcAttribute CreateSubnet DeleteSubnet *SubnetCidrReservation* CreateRouteTable \
         DeleteRouteTable AssociateRouteTable DisassociateRouteTable ReplaceRouteTableAssociation CreateRoute ReplaceRoute \
         DeleteRoute *InternetGateway CreateNatGateway DeleteNatGateway CreateVpcEndpoint ModifyVpcEndpoint DeleteVpcEndpoints",
        Any,
    ),
    row(
        "PublicAddresses",
        |own| !own.nat_gateways().is_empty() || own.pools.iter().any(|pool| pool.elastic_ip),
        "ec2",
        "AllocateAddress ReleaseAddress AssociateAddress DisassociateAddress",
        Any,
    ),
    row(
        "DataDisks",
        |own| own.pools.iter().any(|pool| pool.data_disk.is_some()),
        "ec2",
        "CreateVolume AttachVolume DetachVolume CreateSnapshot",
        Any,
    ),
    row(
        "Snapshots",
        has_snapshots,
        "dlm",
        "*LifecyclePolicy ListTagsForResource TagResource UntagResource",
        Any,
    ),
    row(
        "LoadBalancers",
        |own| !own.load_balancers.is_empty(),
        "elasticloadbalancing",
        "Describe* *Tags *LoadBalancer* *Listener* *Target* *Rule* SetSecurityGroups SetSubnets ConfigureHealthCheck",
        Any,
    ),
    row(
        "Databases",
        has_rds,
        "rds",
        "Describe* *Tags* CreateDBInstance ModifyDBInstance DeleteDBInstance CreateDBSnapshot *DBSubnetGroup *DBParameterGroup",
        Any,
    ),
    row(
        "DatabasePasswords",
        has_rds,
        "secretsmanager",
        "CreateSecret TagResource",
        Arns("secretsmanager:*:*:secret:rds!*"),
    ),
    row("Keys", |own| !own.databases.is_empty(), "kms", "DescribeKey", Any),
    row(
        "Caches",
        |own| own.databases.iter().any(|database| database.create_as.is_cache()),
        "elasticache",
        "Describe* *Tags* CreateReplicationGroup ModifyReplicationGroup DeleteReplicationGroup *ReplicaCount CreateSnapshot \
         *CacheSubnetGroup",
        Any,
    ),
    row("CacheUsers", has_cache_password, "elasticache", "*User *UserGroup", Any),
    row("CachePasswords", has_cache_password, "ssm", "GetParameter", CachePasswords),
    row(
        "HostNames",
        has_host_names,
        "route53",
        "Get* List* CreateHostedZone DeleteHostedZone *VPC*HostedZone UpdateHostedZoneComment ChangeResourceRecordSets \
         ChangeTagsForResource",
        Any,
    ),
    row(
        "Certificates",
        |own| {
            own.load_balancers
                .iter()
                .flat_map(|balancer| &balancer.listeners)
                .any(|listener| listener.certificate_name().is_some())
        },
        "acm",
        "RequestCertificate DescribeCertificate DeleteCertificate *Tags*",
        Any,
    ),
    row(
        "Roles",
        has_roles,
        "iam",
        "Get* List* Tag* Untag* CreateRole DeleteRole PassRole *RolePolicy *RolePermissionsBoundary *InstanceProfile CreatePolicy* \
         DeletePolicy*",
        Arns("iam::*:role/rancher-gen-* iam::*:instance-profile/rancher-gen-* iam::*:policy/rancher-gen-*"),
    ),
    row(
        "RolesOfServices",
        has_host_names,
        "iam",
        "CreateServiceLinkedRole",
        Arns("iam::*:role/aws-service-role/*"),
    ),
    row("FilesOfNodes", setup::is_rendered, "s3", "*", Arns("s3:::rancher-gen-*")),
];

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

/// Returns the policy as JSON.
pub(super) fn policy(topology: &Topology, region: &str) -> String {
    let statement = |row: &Row| {
        let actions: Vec<String> =
            row.actions.split(' ').map(|action| format!("{}:{action}", row.service)).collect();
        let mut statement = json!({"Sid": row.name, "Effect": "Allow", "Action": actions, "Resource": "*"});
        match row.scope {
            Any => {}
            Tagged => {
                statement["Condition"] =
                    json!({"StringEquals": {"aws:ResourceTag/Topology": topology.name.as_str()}});
                if let Some(name) = topology.environment.as_deref() {
                    statement["Condition"]["StringEqualsIfExists"] =
                        json!({"aws:ResourceTag/Environment": name});
                }
            }
            CachePasswords => {
                let names = topology.databases.iter().filter_map(|own| own.password.as_ref());
                statement["Resource"] = names
                    .map(|name| format!("arn:{}:ssm:{region}:*:parameter/*/{name}", partition(region).0))
                    .collect();
            }
            Arns(all) => {
                statement["Resource"] =
                    all.split(' ').map(|own| format!("arn:{}:{own}", partition(region).0)).collect();
            }
        }
        statement
    };
    let statements: Vec<Value> = ROWS.iter().filter(|row| (row.applies)(topology)).map(statement).collect();
    format!("{:#}\n", json!({"Version": "2012-10-17", "Statement": statements}))
}
