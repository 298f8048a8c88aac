//! Terraform: the network, groups, nodes, databases and load balancers of a topology on AWS.
//!
//! Each kind of resource has a file, and so does each pool. A large fleet only adds short lines to the pools' files.
//! Repeated resources use `for_each` with names, addresses and ports as keys, never indexes. An addition to the
//! topology therefore changes no existing resource address.
//!
//! Other providers get no files. Values that AWS rejects are reported earlier, when the topology is resolved.

mod access;
mod addresses;
mod assumed;
mod database;
mod database_clients;
mod described;
mod digests;
mod existing;
mod group;
mod image;
pub(super) mod label;
mod load_balancer;
mod load_balancer_v2;
mod logs;
mod moved;
mod node;
mod permissions;
mod policy;
mod setup;
mod vpc;

use std::collections::BTreeSet;

use rancher_topology::Topology;
use rancher_topology::document::Provider;
use rancher_topology::policy::{GroupRef, Member};
use rancher_topology::scalar::{Name, Text};
use rancher_topology::topology::{Described, HostTarget, Service, Subnet, SubnetId};
use serde::Serialize;

use super::{Context, Output, RenderError, Rendering};
use crate::quote::Unquotable;
use crate::template::Raw;
pub(crate) use addresses::{address_of, described_address, target_group_address};
pub(crate) use digests::Digests;
pub(crate) use digests::is_release;
use label::{aligned, label};

/// The limit for `name_prefix` if no name sets a lower one.
const LONGEST_PREFIX: usize = 20;

/// The `terraform` output.
#[derive(Debug)]
pub(crate) struct Terraform;

/// The variables of the cluster-wide templates.
#[derive(Serialize)]
#[expect(clippy::struct_excessive_bools, reason = "independent conditions of a template")]
struct Cluster {
    topology: String,
    environment: Option<String>,
    name_prefix: String,
    /// The text before `name_prefix`. Unlike that variable, it is no part of the path of the secrets.
    unique_prefix: String,
    region: String,
    network: String,
    cidr: String,
    domain: String,
    /// True if any resource has a public address and therefore needs an internet gateway.
    public: bool,
    /// True if nodes are deployed through Systems Manager, and need no SSH.
    installs_itself: bool,
    /// The ARNs of the repositories to which `deploy` pushes.
    pushed_repositories: BTreeSet<String>,
    subnets: Vec<SubnetRow>,
    vpc: vpc::Vpc,
    net: existing::Network,
    existing_groups: Vec<(Raw, Raw)>,
    /// The records and certificates of the listeners' domains.
    described: described::Maps,
    /// The address of the load balancer of each domain.
    domain_targets: Vec<(Raw, Raw)>,
    /// The partition, for the ARNs of AWS's own policies.
    partition: &'static str,
    groups: Vec<group::Group>,
    databases: Vec<database::Database>,
    database_hosts: Vec<(Raw, Raw)>,
    cache_hosts: Vec<(Raw, Raw)>,
    has_rds: bool,
    has_roles: bool,
    load_balancers: Vec<load_balancer::LoadBalancer>,
    load_balancer_hosts: Vec<(Raw, Raw)>,
    certificates: Vec<load_balancer::Certificate>,
    pools: Vec<PoolName>,
    /// The domains of the network's former names and of its present name.
    domains: Vec<String>,
    /// The domain of each host name.
    host_domains: Vec<(Raw, String)>,
    /// The label of each security group, by its name.
    group_labels: Vec<(Raw, Raw)>,
    /// The number of characters that the names in AWS leave for `name_prefix`.
    longest_prefix: usize,
    moves: Vec<moved::Move>,
    logs: Option<logs::Logs>,
    kms_key: Option<String>,
    /// True if a bucket has settings for its encryption, or a disk has a throughput.
    needs_provider_6_40: bool,
}

#[derive(Serialize)]
struct SubnetRow {
    key: Raw,
    name: String,
    id: Option<Raw>,
    cidr: String,
    zone: String,
    tags: Vec<(Raw, String)>,
}

#[derive(Serialize)]
struct PoolName {
    name: String,
    label: Raw,
    elastic: bool,
}

impl Output for Terraform {
    fn name(&self) -> &'static str {
        "terraform"
    }

    fn cluster(&self, cx: &Context<'_>, out: &mut Rendering) -> Result<(), RenderError> {
        let topology = cx.topology;
        let (Provider::Aws, Some(region)) = (*topology.network.provider, topology.region()) else {
            return Ok(());
        };
        let described = topology.described();
        let view = cluster(cx, region, &described)?;
        let is_ours = topology.network.id.is_none();
        let named = !view.databases.is_empty() || !view.load_balancers.is_empty();
        let files = [
            ("versions.tf", true),
            ("variables.tf", true),
            ("provider.tf", !topology.network.terraform_module),
            ("environment.tf", view.environment.is_some()),
            ("moved.tf", !view.moves.is_empty()),
            ("network.tf", is_ours),
            ("network-existing.tf", !is_ours),
            ("network-addresses.tf", is_ours && view.vpc.reserves_addresses),
            ("network-private.tf", is_ours && !view.vpc.zones.is_empty()),
            ("network-endpoints.tf", is_ours && !topology.network.vpc_endpoints.is_empty()),
            ("security-groups.tf", true),
            ("databases.tf", view.has_rds),
            ("caches.tf", !view.cache_hosts.is_empty()),
            ("load-balancers.tf", !view.load_balancers.is_empty()),
            ("dns.tf", named),
            ("domains.tf", !view.domain_targets.is_empty()),
            ("logs.tf", view.logs.is_some()),
            ("snapshots.tf", permissions::has_snapshots(topology)),
            ("deploy-policy.tf", view.installs_itself),
            ("outputs.tf", true),
            ("proxy-protocol.sh", view.load_balancers.iter().any(load_balancer::LoadBalancer::has_policies)),
        ];
        for (file, _) in files.into_iter().filter(|(_, wanted)| *wanted) {
            out.template(cx, &format!("terraform/{file}"), &format!("terraform/{file}.j2"), &view)?;
        }
        for id in topology.pool_ids() {
            let pool = &topology[id];
            let own = node::pool(cx, id, &described)?;
            out.template(cx, &format!("terraform/nodes-{}.tf", pool.name), "terraform/nodes.tf.j2", &own)?;
            if pool.data_disk.is_some() {
                out.template(
                    cx,
                    &format!("terraform/disks-{}.tf", pool.name),
                    "terraform/disks.tf.j2",
                    &own,
                )?;
            }
            if pool.platform().image.is_none() {
                out.note(format!(
                    "terraform: `{}` has no public image; put yours into `image_ids`",
                    pool.name
                ));
            }
            if own.image_may_be_withdrawn() {
                out.note(format!(
                    "terraform: public images of {} may be withdrawn; set `image_ids` to use your own",
                    pool.os.title()
                ));
            }
        }
        policy::render(topology, region, out)?;
        note_zones(topology, out);
        access::render(cx, region, out)?;
        // It describes all other files, so it comes last.
        setup::render(cx, region, out)?;
        database_clients::note_endpoints(topology, out);
        for (name, id) in topology.groups.iter().filter_map(|group| Some((&group.name, group.id.as_ref()?))) {
            out.note(format!("terraform: `{name}` is the existing group {id}. Its owner has to give it the rules that `show` lists"));
        }
        if view.groups.iter().any(group::Group::has_tags) {
            out.note("terraform: AWS restricts rule descriptions; the tag `Purpose` has the original text");
        }
        Ok(())
    }
}

/// Names each default zone that is itself a subdomain. Many accounts have only the zone above it.
fn note_zones(topology: &Topology, out: &mut Rendering) {
    let zones = topology.domains().into_values().map(|(domain, _)| &domain.zone);
    let assumed: BTreeSet<String> =
        zones.filter(|zone| zone.is_assumed()).map(|zone| zone.value.to_string()).collect();
    for zone in assumed.iter().filter(|zone| zone.matches('.').count() > 1) {
        out.note(format!("terraform: Route 53 needs the zone {zone}. If your zone has another name, write `zone` beside `domain`"));
    }
}

fn cluster(cx: &Context<'_>, region: &str, described: &[Described]) -> Result<Cluster, Unquotable> {
    let topology = cx.topology;
    let own_groups = || cx.policy.group_refs().filter(|group| topology.existing_group(*group).is_none());
    let load_balancers: Vec<_> =
        topology.load_balancer_ids().map(|id| load_balancer::view(cx, id)).collect::<Result<_, _>>()?;
    let hosts = topology.host_names();
    let unique_prefix = topology.unique_prefix();
    let database_hosts = |is_cache: bool| {
        map(hosts.iter().filter_map(|host| match host.target {
            HostTarget::Database(id) if topology[id].create_as.is_cache() == is_cache => {
                Some((host.name.as_str(), label(&topology[id].name)))
            }
            _ => None,
        }))
    };
    Ok(Cluster {
        topology: topology.name.to_string(),
        environment: topology.environment.as_ref().map(ToString::to_string),
        name_prefix: topology.name_prefix(),
        region: region.to_owned(),
        network: topology.network.name.to_string(),
        cidr: topology.network.cidr.to_string(),
        domain: topology.network.domain(),
        public: topology.is_public(),
        installs_itself: setup::is_rendered(topology),
        pushed_repositories: topology.services.iter().filter_map(Service::pushed_repository).collect(),
        subnets: subnets(topology)?,
        vpc: vpc::view(topology, region)?,
        net: existing::network(topology)?,
        existing_groups: existing::groups(topology)?,
        described: described::maps(described, None)?,
        domain_targets: load_balancer::domain_targets(topology)?,
        partition: rancher_topology::topology::partition(region).0,
        groups: own_groups().map(|group| group::view(cx, group)).collect::<Result<_, _>>()?,
        databases: topology
            .database_ids()
            .map(|id| database::view(cx, id, described))
            .collect::<Result<_, _>>()?,
        database_hosts: database_hosts(false)?,
        cache_hosts: database_hosts(true)?,
        has_roles: permissions::has_roles(topology),
        has_rds: topology.databases.iter().any(|own| !own.create_as.is_cache()),
        load_balancer_hosts: map(hosts.iter().filter_map(|host| match host.target {
            HostTarget::LoadBalancer(id) => Some((host.name.as_str(), label(&topology[id].name))),
            HostTarget::Database(_) => None,
        }))?,
        domains: topology.network.domains(),
        host_domains: map(hosts.iter().map(|host| (host.name.as_str(), host.domain.clone())))?,
        group_labels: map(own_groups().map(|id| (cx.policy[id].name.as_str(), label(&cx.policy[id].name))))?,
        longest_prefix: topology
            .room_for_prefix()
            .map(|(room, _)| room.saturating_sub(unique_prefix.len()))
            .fold(LONGEST_PREFIX, usize::min),
        unique_prefix,
        moves: moved::moves(topology, cx.policy, described)?,
        logs: logs::view(topology),
        kms_key: kms_key(topology),
        needs_provider_6_40: topology.has_log_bucket()
            || topology.network.kms_key.is_some() && setup::is_rendered(topology)
            || topology
                .pools
                .iter()
                .flat_map(|pool| &pool.data_disk)
                .any(|disk| disk.throughput > Some(1_000)),
        certificates: load_balancer::certificates(topology),
        load_balancers,
        pools: topology
            .pools
            .iter()
            .map(|pool| PoolName {
                name: pool.name.to_string(),
                label: label(&pool.name),
                elastic: pool.elastic_ip,
            })
            .collect(),
    })
}

fn kms_key(topology: &Topology) -> Option<String> {
    topology.network.kms_key.as_ref().map(ToString::to_string)
}

fn subnets(topology: &Topology) -> Result<Vec<SubnetRow>, Unquotable> {
    let keys = aligned(topology.subnets.iter().map(|subnet| subnet.name.as_str()))?;
    let row = |(key, subnet): (Raw, &Subnet)| {
        let title = subnet.title.as_ref().map(|title| (Raw::word("Title"), title.to_string()));
        let assumed = subnet.assumed.as_ref().map(|why| (Raw::word("Assumed"), why.to_string()));
        Ok(SubnetRow {
            key,
            name: subnet.name.to_string(),
            id: subnet.id.as_ref().map(existing::expression).transpose()?,
            cidr: subnet.cidr.to_string(),
            zone: subnet.zone.as_ref().map_or_default(ToString::to_string),
            tags: title.into_iter().chain(assumed).collect(),
        })
    };
    keys.into_iter().zip(&topology.subnets).map(row).collect()
}

/// The labels of the groups that a member is in, and that Terraform creates.
fn groups_of(cx: &Context<'_>, member: Member) -> Vec<Raw> {
    let groups: &[GroupRef] = cx.policy.groups_of(member);
    groups
        .iter()
        .filter(|group| cx.topology.existing_group(**group).is_none())
        .map(|group| label(&cx.policy[*group].name))
        .collect()
}

/// Returns the comment above a resource's blocks: its name and title.
fn heading(name: &Name, title: Option<&Text>) -> String {
    title.map_or_else(|| name.to_string(), |title| format!("{name}: {title}"))
}

/// The entries of a map, with aligned keys.
fn map<'k, T>(entries: impl Iterator<Item = (&'k str, T)>) -> Result<Vec<(Raw, T)>, Unquotable> {
    let (keys, values): (Vec<&str>, Vec<T>) = entries.unzip();
    Ok(aligned(keys.into_iter())?.into_iter().zip(values).collect())
}

fn names_of(topology: &Topology, subnets: &[SubnetId]) -> Vec<String> {
    subnets.iter().map(|subnet| topology[*subnet].name.to_string()).collect()
}
