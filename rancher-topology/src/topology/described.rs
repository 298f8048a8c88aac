//! AWS resources that are described by rows: data disks, their snapshots, public records, certificates, logs and the users of caches.
//!
//! A row has an attribute's value, its place in Terraform, and the effect of a change with its remedy. The Terraform output,
//! `change::resources` and `audit` read the same row, so a new attribute needs only its row and a line in its template.
//!
//! A new kind of resource belongs here, because the enums `Resource` and `Fact` are closed.

use std::collections::BTreeSet;

use serde_json::Value;

use super::{DataDisk, Database, Listener, NodeId, Pool, Topology};
use crate::scalar::Name;

/// The effect of an apply on a resource.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Effect {
    /// Terraform deletes it.
    Deleted,
    /// Terraform deletes it and creates an empty one.
    Replaced,
    /// The plan succeeds, and AWS can refuse the change during the apply.
    Refused,
    /// The apply succeeds, and the resource stops working unless the nodes are prepared for the change.
    Endangered,
    /// It is unavailable for some time.
    Interrupted,
    /// The change waits for the maintenance window.
    Deferred,
    /// The change applies only when the resource is replaced.
    Ignored,
}

/// An effect of an apply, and the safe way.
pub(crate) type Consequence = (Effect, &'static str);

/// The consequence if a cache gets its first password, or another one.
pub(crate) const NEW_CACHE_PASSWORD: Consequence = (
    Effect::Interrupted,
    "clients cannot log in from the apply until their update. Create the parameter first, and deploy directly after the apply",
);

/// A resource with its attributes.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Described {
    /// The kind, for messages: `data disk`.
    pub kind: &'static str,
    /// The name, for messages.
    pub name: String,
    /// The address in Terraform.
    pub address: Address,
    /// The addresses under former names, oldest first.
    pub former: Vec<Address>,
    /// The attributes.
    pub attributes: Vec<Attribute>,
    /// The consequence if the topology no longer has the resource.
    pub(crate) removal: Option<Consequence>,
}

/// The address of a resource in Terraform.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct Address {
    /// The resource type.
    pub resource: &'static str,
    /// The pool, database or load balancer that names the block. `None` for the blocks `_domain` and `_logs`.
    pub owner: Option<Name>,
    /// The key in `for_each`. It is empty if the block has none.
    pub key: String,
}

impl Address {
    /// Returns the address of a block without `for_each`. Without an owner, that is the block `_logs`.
    pub(crate) fn of_block(resource: &'static str, owner: Option<&Name>) -> Self {
        Self { resource, owner: owner.cloned(), key: String::new() }
    }

    pub(crate) fn of_node(resource: &'static str, name: super::NodeName) -> Self {
        Self { resource, owner: Some(name.pool), key: name.node.to_string() }
    }

    pub(crate) fn of_database(database: &Database) -> Self {
        let is_cache = database.create_as.is_cache();
        let resource = if is_cache { "aws_elasticache_replication_group" } else { "aws_db_instance" };
        Self::of_block(resource, Some(&database.name))
    }
}

/// An attribute of a described resource.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Attribute {
    /// The attribute, for messages: `the size in GiB`.
    pub title: &'static str,
    /// The name under which the template finds the value.
    pub argument: &'static str,
    /// The value.
    pub value: Value,
    /// The JSON pointer of the value in the state, if the state has it.
    pub(crate) pointer: Option<&'static str>,
    /// Returns the consequence of a change from the first value to the second.
    pub(crate) change: fn(&Value, &Value) -> Option<Consequence>,
}

impl Attribute {
    pub(crate) fn new(
        title: &'static str,
        argument: &'static str,
        pointer: Option<&'static str>,
        value: impl Into<Value>,
    ) -> Self {
        Self { title, argument, value: value.into(), pointer, change: |_, _| None }
    }

    pub(super) fn changing(self, change: fn(&Value, &Value) -> Option<Consequence>) -> Self {
        Self { change, ..self }
    }
}

/// Returns a value for a message.
pub(crate) fn in_words(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

impl Topology {
    /// Returns the resources that are described by rows.
    #[must_use]
    pub fn described(&self) -> Vec<Described> {
        let mut all = Vec::new();
        for id in self.pool_ids() {
            let Some(disk) = &self[id].data_disk else { continue };
            all.extend(self[id].nodes.iter().flat_map(|node| self.disk(*node, disk)));
            all.extend(
                (*disk.snapshots > 0).then(|| snapshots(&self[id], &self.former_pool_names(id), disk)),
            );
        }
        all.extend(self.databases.iter().filter_map(cache_user).flatten());
        let listeners = self.load_balancers.iter().flat_map(|balancer| &balancer.listeners);
        let issued: BTreeSet<_> = listeners.flat_map(Listener::issued).map(|domain| &domain.name).collect();
        for (name, (domain, _)) in self.domains() {
            let zone = Attribute::new("`zone`", "zone", None, domain.zone.to_string());
            all.extend(issued.contains(&domain.name).then(|| certificate(&name, zone.clone())));
            all.push(record(&name, zone));
        }
        all.extend(self.described_logs());
        all
    }

    /// Returns the keys and logs of nodes, databases and load balancers, for `audit`. Other code renders these resources.
    #[must_use]
    pub fn described_in_part(&self) -> Vec<Described> {
        let mut all = Vec::new();
        let mut add = |kind, name: &Name, address, attribute: Option<Attribute>| {
            let Some(attribute) = attribute else { return };
            let (name, attributes) = (name.to_string(), vec![attribute]);
            all.push(Described { kind, name, address, former: Vec::new(), attributes, removal: None });
        };
        for id in self.node_ids() {
            let address = Address::of_node("aws_instance", self.node_name(id));
            add("instance", &self[id].name, address, self.key_attribute("/root_block_device/0/kms_key_id"));
        }
        for database in &self.databases {
            add(
                "database",
                &database.name,
                Address::of_database(database),
                self.key_attribute("/kms_key_id"),
            );
        }
        for balancer in self.load_balancers.iter().filter(|balancer| self.has_access_logs(balancer)) {
            let resource = if balancer.kind.is_v2() { "aws_lb" } else { "aws_elb" };
            let enabled = Attribute::new("access logs", "enabled", Some("/access_logs/0/enabled"), true);
            add(
                "load balancer",
                &balancer.name,
                Address::of_block(resource, Some(&balancer.name)),
                Some(enabled),
            );
        }
        all
    }

    /// Returns the row for `kms-key`, if the file has one. It comes last, because the rows of two files are compared by position.
    /// `change::resources` has the effects of another key.
    pub(super) fn key_attribute(&self, pointer: &'static str) -> Option<Attribute> {
        let key = self.network.kms_key.as_ref()?;
        Some(Attribute::new("`kms-key`", "kms_key", Some(pointer), key.to_string()))
    }

    fn disk(&self, node: NodeId, disk: &DataDisk) -> [Described; 2] {
        let described = |kind, resource, attributes, removal| {
            let address = |name| Address::of_node(resource, name);
            let former = self[node].renamed_from.iter().cloned().map(address).collect();
            let (name, address) = (self[node].name.to_string(), address(self.node_name(node)));
            Described { kind, name, address, former, attributes, removal }
        };
        let zone = self[self[node].subnet].zone.as_deref().unwrap_or_default();
        let mut volume = vec![
            Attribute::new("the zone", "zone", Some("/availability_zone"), zone).changing(|_, _| {
                Some((
                    Effect::Replaced,
                    "a disk cannot leave its zone, so `prevent_destroy` stops the plan. Keep the order of `first-address` or the \
                     subnet of the host, or add a pool in the new zone and move the services there",
                ))
            }),
            Attribute::new("the size in GiB", "size", Some("/size"), disk.size).changing(|old, new| {
                (new.as_u64() < old.as_u64()).then_some((Effect::Refused, "a disk cannot shrink. Keep `size`"))
            }),
            Attribute::new("the volume type", "type", Some("/type"), "gp3"),
            Attribute::new("the encryption", "encrypted", Some("/encrypted"), true),
        ];
        volume.extend(disk.iops.map(|iops| Attribute::new("`iops`", "iops", Some("/iops"), iops)));
        volume.extend(
            disk.throughput
                .map(|rate| Attribute::new("`throughput`", "throughput", Some("/throughput"), rate)),
        );
        volume.extend(self.key_attribute("/kms_key_id"));
        let attachment = vec![
            Attribute::new("the device name", "device", Some("/device_name"), format!("/dev/{}", DataDisk::DEVICE)),
            Attribute::new("`mount`", "mount", None, disk.mount.as_str()).changing(|_, _| {
                Some((
                    Effect::Endangered,
                    "the data appears in the new folder, and leaves the old one at the next boot. Change the `volumes` of the \
                     services in the same edit",
                ))
            }),
        ];
        let removal = concat!(
            "its data is lost except for a final snapshot, and its node is stopped. `prevent_destroy` stops the plan only \
             while the pool has a `data-disk`. First move the services, and see ",
            env!("CARGO_PKG_REPOSITORY"),
            "/blob/main/docs/aws/disks.md#remove-a-disk"
        );
        [
            described("data disk", "aws_ebs_volume", volume, Some((Effect::Deleted, removal))),
            described("disk attachment", "aws_volume_attachment", attachment, None),
        ]
    }
}

fn snapshots(pool: &Pool, former: &[&Name], disk: &DataDisk) -> Described {
    let address = |pool: &Name| Address {
        resource: "aws_dlm_lifecycle_policy",
        owner: Some(pool.clone()),
        key: "daily".to_owned(),
    };
    let count = Some("/policy_details/0/schedule/0/retain_rule/0/count");
    Described {
        kind: "snapshot schedule",
        name: pool.name.to_string(),
        address: address(&pool.name),
        former: former.iter().copied().map(address).collect(),
        attributes: vec![
            Attribute::new("`snapshots`", "count", count, *disk.snapshots).changing(|old, new| {
                let remedy = "AWS deletes the older snapshots. To keep one, copy it first";
                (new.as_u64() < old.as_u64()).then_some((Effect::Endangered, remedy))
            }),
            Attribute::new("the state", "state", Some("/state"), "ENABLED"),
        ],
        removal: Some((
            Effect::Deleted,
            "no more snapshots are taken. The current ones stay until you delete them",
        )),
    }
}

/// A replication group keeps its own password in the state, but a user does not.
fn cache_user(cache: &Database) -> Option<[Described; 2]> {
    let described = |kind, resource, attributes, removal| {
        let address =
            |name: &Name| Address { resource, owner: Some(name.clone()), key: "default".to_owned() };
        let former = cache.renamed_from.iter().map(address).collect();
        Described {
            kind,
            name: cache.name.to_string(),
            address: address(&cache.name),
            former,
            attributes,
            removal,
        }
    };
    let attributes = vec![
        Attribute::new("`password`", "secret", None, cache.password.as_ref()?.as_str())
            .changing(|_, _| Some(NEW_CACHE_PASSWORD)),
        Attribute::new("the user name", "name", Some("/user_name"), "default"),
        Attribute::new(
            "the authentication",
            "authentication",
            Some("/authentication_mode/0/type"),
            "password",
        ),
    ];
    let removal = "only the security groups protect the cache then. Some clients fail if they still send a password, so deploy \
                   directly after the apply";
    Some([
        described("cache login", "aws_elasticache_user", attributes, Some((Effect::Deleted, removal))),
        described("user group", "aws_elasticache_user_group", Vec::new(), None),
    ])
}

fn of_domain(
    kind: &'static str,
    resource: &'static str,
    name: &str,
    attributes: Vec<Attribute>,
) -> Described {
    let address = Address { resource, owner: None, key: name.to_owned() };
    Described { kind, name: name.to_owned(), address, former: Vec::new(), attributes, removal: None }
}

fn certificate(name: &str, zone: Attribute) -> Described {
    let status = Attribute::new("the status", "status", Some("/status"), "ISSUED");
    let remedy = "AWS deletes no certificate that is in use. First remove it from resources of your own";
    Described {
        removal: Some((Effect::Deleted, remedy)),
        ..of_domain("certificate", "aws_acm_certificate", name, vec![zone, status])
    }
}

fn record(name: &str, zone: Attribute) -> Described {
    let zone = zone.changing(|_, _| {
        Some((
            Effect::Replaced,
            "the name resolves again only if the new zone is delegated. Check its NS records first",
        ))
    });
    let remedy = "the name stops resolving at once. To change a name, list both in `domain` until all clients have moved";
    Described {
        removal: Some((Effect::Deleted, remedy)),
        ..of_domain("DNS record", "aws_route53_record", name, vec![zone])
    }
}
