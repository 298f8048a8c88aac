//! The network, its subnets, and the overlays inside it.

use std::fmt;

use ipnet::Ipv4Net;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Allow, AwsLog, Named, Nat, OneOrMany, Spanned, VpcEndpoint};
use crate::scalar::{KmsKey, Name, ResourceId, Text};

/// The cluster's network. On AWS, it is a VPC.
#[cfg_attr(
    doc,
    doc = r#"
```
use rancher_topology::prelude::*;

let network = Network::new("lan".parse()?, "10.0.0.0/16".parse()?);
assert!(!network.is_derived() && Network::derived().is_derived());
# Ok::<(), Box<dyn std::error::Error>>(())
```"#
)]
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Network {
    /// The network's name: `lan`. Host names of databases and load balancers end in `NAME.internal`.
    pub name: Spanned<Name>,
    /// The address range: `10.0.0.0/16`.
    #[schemars(with = "Cidr")]
    pub cidr: Spanned<Ipv4Net>,
    /// The infrastructure provider. Default: `plain`.
    #[serde(default)]
    pub provider: Option<Spanned<Provider>>,
    /// The number of subnets according to the source of this topology, such as a wiki page.
    #[serde(default)]
    pub stated_subnets: Option<Spanned<usize>>,
    /// The subnets: `{a: {cidr: 10.0.1.0/24, zone: eu-west-1a}}`.
    pub subnets: Named<Subnet>,
    /// The address range of the bridge network that connects the services of a node. It is the same on every node. The
    /// default is a range that nothing else in the file uses.
    #[serde(default)]
    #[schemars(with = "Option<Cidr>")]
    pub service_network: Option<Spanned<Ipv4Net>>,
    /// Accepted findings, as `LINT: REASON`.
    #[serde(default, deserialize_with = "super::allow::entries")]
    #[schemars(with = "super::allow::WrittenAllow")]
    pub allow: Allow,
    /// Former names, oldest first. On AWS, the host names under the former names keep resolving until you
    /// remove this key.
    #[serde(default)]
    pub renamed_from: OneOrMany<Spanned<Name>>,
    /// Renders Terraform without `provider.tf`, so that another configuration can call it with `count`, `for_each` or
    /// `depends_on`.
    #[serde(default)]
    pub terraform_module: bool,
    /// The NAT gateways of the private subnets on AWS. Default: `per-zone` if a private subnet has nodes, otherwise `none`.
    #[serde(default)]
    pub nat: Option<Spanned<Nat>>,
    /// The AWS services that nodes reach through VPC endpoints instead of the internet:
    /// `[s3, systems-manager, ecr]`.
    #[serde(default)]
    pub vpc_endpoints: OneOrMany<Spanned<VpcEndpoint>>,
    /// The id of an existing VPC, or a variable for it: `var.vpc_id`. Terraform then only reads the network, and `nat` and `vpc-endpoints`
    /// describe the VPC's existing gateways and endpoints.
    #[serde(default)]
    pub id: Option<Spanned<ResourceId>>,
    /// Prefixes the names of new load balancers and databases on AWS with the topology's name, so that
    /// several topologies can share one account. Resources that Terraform has already created keep their
    /// names, and secrets keep their path.
    #[serde(default)]
    pub unique_names: bool,
    /// The logs that AWS writes and keeps: `[flows, load-balancers, databases, nodes-bucket]`.
    #[serde(default)]
    pub logs: OneOrMany<Spanned<AwsLog>>,
    /// The number of days that AWS keeps the `logs`, such as 30, 90 or 731. Default: 365.
    #[serde(default)]
    pub log_days: Option<Spanned<u32>>,
    /// The customer managed KMS key that encrypts the disks, databases, caches, database logs and the nodes'
    /// bucket on AWS. Set it before the first apply, because the key of existing data cannot be changed.
    /// Default: the keys that AWS manages.
    #[serde(default)]
    pub kms_key: Option<Spanned<KmsKey>>,
}

impl Network {
    /// The placeholder in `cidr` of a derived network. No host has this address.
    pub const NO_RANGE: Ipv4Net = Ipv4Net::new_assert(std::net::Ipv4Addr::UNSPECIFIED, 32);
    /// The name of a derived network, and of its only subnet.
    pub(crate) const DERIVED: &str = "nodes";

    /// Creates the network of a file without `network`. It consists of the addresses of the nodes.
    #[must_use]
    pub fn derived() -> Self {
        Self::new(Name::literal(Self::DERIVED), Self::NO_RANGE)
    }

    /// Returns whether the file states no range. `name` and `cidr` are then placeholders.
    #[must_use]
    pub fn is_derived(&self) -> bool {
        *self.cidr == Self::NO_RANGE && self.subnets.is_empty()
    }
}

/// The infrastructure provider of a network.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Provider {
    /// A network of machines, rendered without Terraform.
    #[default]
    Plain,
    /// A VPC of Amazon Web Services.
    Aws,
}

impl fmt::Display for Provider {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Plain => "plain",
            Self::Aws => "aws",
        })
    }
}

/// A subnet of the network.
#[cfg_attr(
    doc,
    doc = r#"
```
use rancher_topology::prelude::*;

let mut subnet = Subnet::new("10.0.1.0/24".parse()?);
subnet.zone = Some("eu-west-1a".parse()?);
assert_eq!(subnet.cidr.prefix_len(), 24);
# Ok::<(), Box<dyn std::error::Error>>(())
```"#
)]
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Subnet {
    /// The address range, inside the network's range: `10.0.1.0/24`.
    #[schemars(with = "Cidr")]
    pub cidr: Spanned<Ipv4Net>,
    /// The subnet's availability zone, rack or site: `eu-west-1a`.
    #[serde(default)]
    pub zone: Option<Spanned<Name>>,
    /// Makes a subnet on AWS unreachable from the internet. Its nodes connect to the internet through `nat`.
    #[serde(default)]
    pub private: Option<Spanned<bool>>,
    /// The subnet's title in the rendered documentation.
    #[serde(default)]
    pub title: Option<Spanned<Text>>,
    /// The reason for adding this subnet, if the source of this topology does not list it.
    #[serde(default)]
    pub assumed: Option<Spanned<Text>>,
    /// Accepted findings, as `LINT: REASON`.
    #[serde(default, deserialize_with = "super::allow::entries")]
    #[schemars(with = "super::allow::WrittenAllow")]
    pub allow: Allow,
    /// Former names, oldest first. Terraform keeps the subnet and its nodes.
    #[serde(default)]
    pub renamed_from: OneOrMany<Spanned<Name>>,
    /// The subnet's id in an existing VPC, or a variable for it: `var.data_a_id`.
    #[serde(default)]
    pub id: Option<Spanned<ResourceId>>,
}

/// A network that connects containers on different nodes.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Overlay {
    /// The address range of its containers: `10.42.0.0/16`.
    #[schemars(with = "Cidr")]
    pub cidr: Spanned<Ipv4Net>,
    /// The services that tunnel the overlay's packets between nodes.
    #[serde(default)]
    pub carried_by: OneOrMany<Spanned<Name>>,
    /// Accepted findings, as `LINT: REASON`.
    #[serde(default, deserialize_with = "super::allow::entries")]
    #[schemars(with = "super::allow::WrittenAllow")]
    pub allow: Allow,
}

/// A range of addresses: `10.0.0.0/16`.
#[derive(JsonSchema)]
#[schemars(transparent)]
#[expect(dead_code, reason = "only its schema is used")]
pub(crate) struct Cidr(#[schemars(regex(pattern = r"^[0-9]{1,3}(\.[0-9]{1,3}){3}/[0-9]{1,2}$"))] String);

/// A Docker bridge network. It exists on each node that runs one of its services, and does not connect nodes.
#[derive(Debug, Clone, PartialEq, Eq, Default, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[expect(clippy::struct_excessive_bools, reason = "each is a key of the file")]
pub struct Bridge {
    /// If `true`, the network has no route to other hosts, and Docker publishes no port through it.
    #[serde(default)]
    pub internal: bool,
    /// If `true`, you create the network yourself, and its name in Docker is this entry's name. The other
    /// keys then describe that network.
    #[serde(default)]
    pub existing: bool,
    /// The IPv4 range: `172.22.1.0/24`. Default: a free private range with 256 addresses, derived from the
    /// network's name.
    #[serde(default)]
    #[schemars(with = "Option<Cidr>")]
    pub cidr: Option<Spanned<Ipv4Net>>,
    /// If `true`, the containers also get IPv6 addresses.
    #[serde(default)]
    pub ipv6: bool,
    /// The IPv6 range, which implies `ipv6`: `fd4d:6169:6c63::/64`. Default: a private range, derived from
    /// the network's name.
    #[serde(default)]
    pub ipv6_cidr: Option<Spanned<String>>,
    /// The MTU in bytes. Set it if the MTU of the nodes' network is below 1500: `mtu: 1400`.
    #[serde(default)]
    pub mtu: Option<Spanned<u16>>,
    /// If `true`, a node that lacks this `existing` network creates it. The network is never changed or removed.
    #[serde(default)]
    pub create: bool,
    /// Additional options for `docker network create`, used with `create`:
    /// `[--driver=macvlan, --opt=parent=eth0]`.
    #[serde(default)]
    pub create_options: OneOrMany<Spanned<String>>,
}
