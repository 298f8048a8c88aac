//! Pools of nodes.

use std::net::{IpAddr, Ipv4Addr};

use indexmap::IndexMap;
use ipnet::Ipv4Net;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::network::Cidr;
use super::{Access, Allow, Named, OneOrMany, RenamedFrom, Spanned, TrafficTo};
use crate::scalar::{Engine, Key, Name, Os, Text};

/// A pool of identical nodes.
#[cfg_attr(
    doc,
    doc = r#"
```
use rancher_topology::prelude::*;

let mut pool = Pool::new("a".parse()?, "10.0.1.10".parse()?, Os::Debian13, "docker-29".parse()?);
pool.count = Some(3.into());
assert!(pool.first_address.contains_key("a"));
# Ok::<(), Box<dyn std::error::Error>>(())
```"#
)]
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[schemars(extend("if" = {"not": {"required": ["hosts"]}}, "then" = {"required": ["first-address"]}))]
pub struct Pool {
    /// The nodes by name, in place of `count` and `first-address`:
    /// `{shop-1: {address: 10.0.0.2, public: 203.0.113.17}}`. `shop-1: 10.0.0.2` is short for the address
    /// alone. On AWS, a node's address determines its subnet.
    #[serde(default)]
    #[schemars(schema_with = "super::schema::named_hosts")]
    pub hosts: Named<Host>,
    /// The number of nodes. They are named `NAME-1`, `NAME-2` and so on. Without `count`, the pool has one node, named
    /// `NAME`.
    #[serde(default)]
    pub count: Option<Spanned<usize>>,
    /// The first node address in each subnet: `{a: 10.0.1.10, b: 10.0.2.10}`. Nodes are assigned to the subnets in
    /// turn, and get consecutive addresses in each.
    #[schemars(default, schema_with = "super::schema::first_address")]
    pub first_address: IndexMap<Spanned<Name>, Spanned<Ipv4Addr>>,
    /// The operating system: `debian-13`. For any other Linux, write `other` and set `systemd`.
    pub os: Spanned<Os>,
    /// The version of systemd with `os: other`, as `systemctl --version` prints it: `systemd: 254`.
    #[serde(default)]
    pub systemd: Option<Spanned<u16>>,
    /// The container engine and its version: `docker-29`. Write `none` for nodes without containers.
    pub engine: Spanned<Engine>,
    /// The port of sshd on the nodes. Default: the port that all hosts specify in `ssh`, or else 22.
    #[serde(default, deserialize_with = "super::spanned::optional_port")]
    #[schemars(with = "Option<crate::scalar::PortNumber>")]
    pub ssh_port: Option<Spanned<u16>>,
    /// The security groups of the nodes: `[web, admin]`.
    #[serde(default)]
    pub groups: OneOrMany<Spanned<Name>>,
    /// The network interfaces that the host firewall filters: `eth0`. With `[]`, the firewall filters all
    /// interfaces except loopback and the bridges of containers and virtual machines. That is the default
    /// outside AWS. On AWS, the default works for every instance type.
    #[serde(default)]
    pub interfaces: Option<OneOrMany<Spanned<Name>>>,
    /// The address ranges of the engine's bridge networks. Default: `172.17.0.0/16`.
    #[serde(default)]
    #[schemars(with = "Option<OneOrMany<Cidr>>")]
    pub container_networks: Option<OneOrMany<Spanned<Ipv4Net>>>,
    /// Address ranges that may connect directly to container addresses. Docker 28 and later forward such connections
    /// only to published ports.
    #[serde(default)]
    #[schemars(with = "OneOrMany<Cidr>")]
    pub routed: OneOrMany<Spanned<Ipv4Net>>,
    /// The Compose projects on the nodes that the services replace: `takes-over: [shop]`. The installer stops
    /// their containers, and keeps them so that you can switch back. For a container that belongs to no
    /// project, list the container's name.
    #[serde(default)]
    pub takes_over: OneOrMany<Spanned<Name>>,
    /// Kernel parameters of the nodes, which `install.sh` applies immediately and for every later boot:
    /// `sysctls: {vm.swappiness: 1}`.
    #[serde(default)]
    #[schemars(schema_with = "super::schema::labels")]
    pub sysctls: IndexMap<Spanned<Key>, String>,
    /// The EC2 instance type. Default: `m5.large`.
    #[serde(default)]
    pub instance_type: Option<Spanned<Name>>,
    /// The size of the root volume in GiB. Default: 50.
    #[serde(default)]
    pub root_volume: Option<Spanned<u32>>,
    /// Gives the nodes public addresses. Default: `true`, and `false` in private subnets.
    #[serde(default)]
    pub public_address: Option<Spanned<bool>>,
    /// Gives each node on AWS an Elastic IP address, which does not change when the node is stopped or
    /// replaced.
    #[serde(default)]
    pub elastic_ip: Option<Spanned<bool>>,
    /// Gives the pool an IAM role of its own, with these permissions: `{ecr: true, write-buckets: shop-uploads}`.
    #[serde(default)]
    pub access: Option<Spanned<Access>>,
    /// Makes this pool the jump host for SSH. It connects to port 22 of all other pools, and the playbook logs in through it.
    #[serde(default)]
    pub bastion: Option<Spanned<bool>>,
    /// The destinations that the nodes themselves connect to, apart from their containers. Replaces the default, which
    /// is the internet on 80, 443 and 123/udp.
    #[serde(default)]
    pub traffic_to: Option<OneOrMany<Spanned<TrafficTo>>>,
    /// The pool's title in the rendered documentation.
    #[serde(default)]
    pub title: Option<Spanned<Text>>,
    /// Accepted findings, as `LINT: REASON`.
    #[serde(default, deserialize_with = "super::allow::entries")]
    #[schemars(with = "super::allow::WrittenAllow")]
    pub allow: Allow,
    /// Former names of the pool, oldest first, or of single nodes: `{app-1: web-3}`. Terraform keeps the machines.
    #[serde(default)]
    pub renamed_from: Option<Spanned<RenamedFrom>>,
    /// Attaches a persistent disk to each node on AWS. The disk is kept when the node is replaced:
    /// `{size: 100, mount: /srv}`.
    #[serde(default)]
    pub data_disk: Option<Spanned<DataDisk>>,
    /// Tags on AWS for the nodes and their disks: `{Team: shop}`.
    #[serde(default)]
    pub tags: IndexMap<Spanned<Key>, Spanned<String>>,
}

/// A node that the file lists by name.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[non_exhaustive]
pub struct Host {
    /// The IPv4 address that the other nodes connect to: `10.0.0.2`. It has to be on an interface of the
    /// node. For a server without a private network, write its public address.
    #[schemars(schema_with = "super::schema::host_address")]
    pub address: Spanned<Ipv4Addr>,
    /// The addresses at which the internet reaches the node: `[203.0.113.17, "2001:db8::1"]`. The provider
    /// may map them to the node through NAT. Not on AWS.
    #[serde(default)]
    #[schemars(schema_with = "super::schema::ip_addresses")]
    pub public: OneOrMany<Spanned<IpAddr>>,
    /// The destination for ssh: an alias, `deploy@shop.example.com` or `ssh://deploy@203.0.113.17:2222`.
    /// Default: the public address, or else `address`. On AWS, this key requires `deploy: ssh`.
    #[serde(default)]
    pub ssh: Option<Spanned<Text>>,
    /// The data centre or room of the node: `zone: fsn1`. The nodes of a zone can fail together, or lose their link to
    /// the other zones. Default: the zone of its subnet.
    #[serde(default)]
    pub zone: Option<Spanned<Name>>,
    /// The value of `${{ index }}` on this node: `index: 2`. Set it so that a cluster member keeps its id
    /// when you remove a host that is listed before it. Default: the position under `hosts`, counted from 1.
    #[serde(default)]
    pub index: Option<Spanned<u32>>,
    /// The node's address inside the `mesh` tunnel: `10.213.0.7`. Default: an address that is derived only
    /// from `address`.
    #[serde(default)]
    pub mesh_address: Option<Spanned<Ipv4Addr>>,
}

/// An encrypted EBS volume for each node of a pool.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, serde::Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[non_exhaustive]
pub struct DataDisk {
    /// The size in GiB: `100`. It can grow, and cannot shrink.
    pub size: Spanned<u32>,
    /// The folder where the node mounts the disk before its services start: `/srv`. For Docker's named volumes, write
    /// `/var/lib/docker/volumes`.
    pub mount: Spanned<String>,
    /// The number of daily snapshots that AWS keeps, or 0 for none. Default: 7.
    #[serde(default)]
    pub snapshots: Option<Spanned<u32>>,
    /// The operations per second, from 3000 to 80000, and above 3000 at most 500 for each GiB. AWS starts a disk with 3000.
    #[serde(default)]
    pub iops: Option<Spanned<u32>>,
    /// The MiB per second, from 125 to 2000, and at most a quarter of `iops`. AWS starts a disk with 125.
    #[serde(default)]
    pub throughput: Option<Spanned<u32>>,
}
