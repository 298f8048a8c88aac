//! Checks the AWS limits that would make `terraform apply` fail.
//!
//! Each check names the AWS page that documents its limit.

mod client_address;
mod database;
mod load_balancer;
mod load_balancer_v2;
mod settings;

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use indexmap::IndexMap;

use crate::diagnostic::{Diagnostic, MOST_PLACES, Span};
use crate::document::{Deploy, Document, Lost, OneOrMany, Provider, Spanned};
use crate::scalar::Name;
use crate::topology::{Known, NodeId, PoolId, Subnet, SubnetId, Topology};

/// Reports violations of AWS limits, if the provider is AWS.
///
/// Skips errors that may be caused by earlier ones. `lost` has the values that decoding dropped, and `diagnostics` has
/// the unknown names.
pub(super) fn refuse(
    document: &Document,
    topology: &Topology,
    lost: &Lost,
    diagnostics: &mut Vec<Diagnostic>,
) {
    if *topology.network.provider != Provider::Aws {
        return;
    }
    let names_are_known =
        lost.names.is_empty() && !diagnostics.iter().any(|diagnostic| diagnostic.id == "unknown-name");
    sizes(document, topology, diagnostics);
    let overfull = overfull(document, diagnostics);
    reserved_addresses(document, topology, &overfull, diagnostics);
    zones(document, topology, lost, diagnostics);
    groups(topology, names_are_known, diagnostics);
    machines(document, topology, diagnostics);
    ssh_destinations(document, topology, diagnostics);
    log_days(document, diagnostics);
    key_region(document, topology, diagnostics);
    host_names(topology, diagnostics);
    name_prefix(topology, diagnostics);
    for (balancer, spec) in topology.load_balancers.iter().zip(document.load_balancers.values()) {
        load_balancer::refuse(topology, balancer, spec, names_are_known, &overfull, diagnostics);
    }
    for (database, spec) in topology.databases.iter().zip(document.databases.values()) {
        database::refuse(topology, database, spec, names_are_known, diagnostics);
        settings::refuse(database, spec, diagnostics);
    }
}

/// "VPC CIDR blocks" and "Subnet CIDR blocks", Amazon VPC User Guide: /16 to /28.
fn sizes(document: &Document, topology: &Topology, diagnostics: &mut Vec<Diagnostic>) {
    let all = topology.subnets.iter().map(|subnet| (subnet.cidr, subnet.span));
    for (cidr, span) in std::iter::once((topology.network.cidr, document.network.cidr.span)).chain(all) {
        if !(16..=28).contains(&cidr.prefix_len()) {
            diagnostics.push(
                Diagnostic::error("aws-cidr-size", format!("{cidr} is not between /16 and /28"), span)
                    .why("AWS supports only these sizes for VPCs and subnets")
                    .help("use a prefix length from 16 to 28, or at most 27 for a load balancer's subnet"),
            );
        }
    }
}

/// Returns the pools whose nodes do not fit into their subnets. They were already reported, so other capacity checks
/// skip them.
fn overfull(document: &Document, diagnostics: &[Diagnostic]) -> BTreeSet<PoolId> {
    let outside = diagnostics.iter().filter(|diagnostic| diagnostic.id == "address-outside-subnet");
    let places: BTreeSet<Span> =
        outside.flat_map(|diagnostic| &diagnostic.labels).map(|label| label.span).collect();
    let pools = document.nodes.values().enumerate();
    pools
        .filter(|(_, spec)| spec.first_address.values().any(|start| places.contains(&start.span)))
        .map(|(position, _)| PoolId(position))
        .collect()
}

/// "Subnet CIDR blocks", Amazon VPC User Guide: AWS reserves the first four addresses and the last one.
fn reserved_addresses(
    document: &Document,
    topology: &Topology,
    overfull: &BTreeSet<PoolId>,
    diagnostics: &mut Vec<Diagnostic>,
) {
    let mut taken: BTreeMap<(PoolId, SubnetId), Vec<NodeId>> = BTreeMap::new();
    for id in topology.node_ids() {
        let node = &topology[id];
        let cidr = topology[node.subnet].cidr;
        let (first, last, own) =
            (u32::from(cidr.network()), u32::from(cidr.broadcast()), u32::from(node.address));
        // A node outside its subnet was already reported.
        let is_inside = cidr.contains(&node.address) && !overfull.contains(&node.pool);
        if is_inside && (own - first < 4 || own == last) {
            taken.entry((node.pool, node.subnet)).or_default().push(id);
        }
    }
    for ((pool, subnet), nodes) in taken {
        let Some(first) = nodes.first().map(|id| &topology[*id]) else { continue };
        let cidr = topology[subnet].cidr;
        let Some((_, spec)) = document.nodes.get_index(pool.position()) else { continue };
        let start = spec.first_address.iter().find(|(name, _)| name.value == topology[subnet].name);
        let is_reserved = |address: Ipv4Addr| nodes.iter().any(|id| topology[*id].address == address);
        let listed =
            spec.hosts.values().map(|host| &host.address).filter(|address| is_reserved(address.value));
        let mut places = start.map(|(_, start)| start).into_iter().chain(listed).map(|address| address.span);
        let place = places.next().unwrap_or(topology[pool].span);
        let message = match nodes.len() {
            1 => format!("node `{}` has the address {}, which AWS reserves", first.name, first.address),
            count => format!(
                "`{}` and {} more nodes of `{}` have addresses that AWS reserves, such as {}",
                first.name,
                count - 1,
                topology[pool].name,
                first.address
            ),
        };
        let (low, high) =
            (u32::from(cidr.network()).saturating_add(4), u32::from(cidr.broadcast()).saturating_sub(1));
        diagnostics.push(
            Diagnostic::error("aws-reserved-address", message, place)
                .also_up_to(MOST_PLACES, places.map(|span| (span, "also reserved".to_owned())))
                .why(format!("AWS reserves the first four addresses and the last one of {cidr}"))
                .help(format!("use addresses from {} to {}", Ipv4Addr::from(low), Ipv4Addr::from(high))),
        );
    }
}

/// Returns the span of a list of names, or `name` if the list is not set.
fn names_place(spec: Option<&OneOrMany<Spanned<Name>>>, name: Span) -> Span {
    let ends = spec.and_then(|names| Some((names.first()?.span, names.last()?.span)));
    ends.map_or(name, |(first, last)| first.to(last))
}

/// Returns the span of a value, or `name` if the value is not set.
fn place<T>(spec: Option<&Spanned<T>>, name: Span) -> Span {
    spec.map_or(name, |spec| spec.span)
}

/// Checks group names (CreateSecurityGroup). A pool, load balancer or database without a group gets one named after it.
fn groups(topology: &Topology, names_are_known: bool, diagnostics: &mut Vec<Diagnostic>) {
    let stated = topology.groups.iter().map(|group| (&group.name, group.span));
    let pools = topology.pools.iter().filter(|p| p.groups.is_empty()).map(|p| (&p.name, p.span));
    let balancers = topology.load_balancers.iter().filter(|b| b.groups.is_empty()).map(|b| (&b.name, b.span));
    let databases = topology.databases.iter().filter(|d| d.groups.is_empty()).map(|d| (&d.name, d.span));
    let own = pools.chain(balancers).chain(databases).filter(|_| names_are_known);
    for (name, span) in stated.chain(own) {
        if name.starts_with("sg-") || name.as_str() == "default" {
            diagnostics.push(
                Diagnostic::error(
                    "aws-group-name",
                    format!("`{name}` is not a valid security group name on AWS"),
                    span,
                )
                .why("AWS reserves `default` and names that begin with `sg-` (CreateSecurityGroup)")
                .help("choose another name"),
            );
        }
    }
}

/// Root volumes: "Constraints on the size and configuration of an EBS volume", Amazon EBS User Guide, and the image
/// sizes.
///
/// Instance types: `FAMILY.SIZE` ("Naming conventions", Amazon EC2 Instance Types). The prefix `db.` belongs to RDS.
fn machines(document: &Document, topology: &Topology, diagnostics: &mut Vec<Diagnostic>) {
    for (pool, spec) in topology.pools.iter().zip(document.nodes.values()) {
        if !pool.instance_type.contains('.') || pool.instance_type.starts_with("db.") {
            let message = format!("`{}` is not an EC2 instance type", *pool.instance_type);
            diagnostics.push(
                Diagnostic::error(
                    "aws-instance-type",
                    message,
                    place(spec.instance_type.as_ref(), pool.span),
                )
                .why(
                    "instance types have the form FAMILY.SIZE (Amazon EC2 Instance Types, \"Naming \
                     conventions\")",
                )
                .help("write `instance-type: m5.large`"),
            );
        }
        let image = pool.os.platform().image.as_ref().map_or(1, |image| image.root_volume);
        if !(image..=65_536).contains(&*pool.root_volume) {
            diagnostics.push(
                Diagnostic::error(
                    "aws-root-volume",
                    format!("`{}` has a root volume of {} GiB", pool.name, *pool.root_volume),
                    place(spec.root_volume.as_ref(), pool.span),
                )
                .why(format!(
                    "the {} image needs {image} GiB, and the maximum volume size is 65536 GiB",
                    pool.os.title()
                ))
                .help(format!("set `root-volume` to a number from {image} to 65536")),
            );
        }
    }
}

/// Systems Manager finds a node by the id of its machine.
fn ssh_destinations(document: &Document, topology: &Topology, diagnostics: &mut Vec<Diagnostic>) {
    if *topology.deploy != Deploy::SystemsManager {
        return;
    }
    let hosts = document.nodes.values().flat_map(|pool| pool.hosts.values());
    for ssh in hosts.filter_map(|host| host.ssh.as_ref()) {
        diagnostics.push(
            Diagnostic::error("wrong-value", "`ssh` has no effect here", ssh.span)
                .why("`deploy` reaches nodes on AWS through Systems Manager")
                .help("remove the key, or write `deploy: ssh` at the top level"),
        );
    }
}

/// Amazon CloudWatch Logs API Reference, `PutRetentionPolicy`. A bucket takes any number, but one value covers all logs.
fn log_days(document: &Document, diagnostics: &mut Vec<Diagnostic>) {
    const OFFERED: [u32; 22] = [
        1, 3, 5, 7, 14, 30, 60, 90, 120, 150, 180, 365, 400, 545, 731, 1096, 1827, 2192, 2557, 2922, 3288,
        3653,
    ];
    if let Some(days) = &document.network.log_days
        && !OFFERED.contains(&days.value)
    {
        diagnostics.push(
            Diagnostic::error(
                "wrong-value",
                format!("AWS cannot keep logs for {} days", days.value),
                days.span,
            )
            .help(format!("write one of {}", OFFERED.map(|days| days.to_string()).join(", "))),
        );
    }
}

/// "AWS KMS keys", AWS KMS Developer Guide: a key never leaves its region.
fn key_region(document: &Document, topology: &Topology, diagnostics: &mut Vec<Diagnostic>) {
    let (Some(key), Some(region)) = (&document.network.kms_key, topology.region()) else { return };
    if key.region() != region {
        let message = format!("the key is in {}, and the subnets are in {region}", key.region());
        diagnostics.push(
            Diagnostic::error("wrong-value", message, key.span)
                .why("AWS encrypts a resource only with a key of its own region")
                .help(format!("write the ARN of a key in {region}, or of a replica of this key there")),
        );
    }
}

/// The prefixes have to fit in front of the names of load balancers and databases.
fn name_prefix(topology: &Topology, diagnostics: &mut Vec<Diagnostic>) {
    let prefix = topology.unique_prefix() + &topology.name_prefix();
    for (room, span) in topology.room_for_prefix().filter(|(room, _)| *room < prefix.len()) {
        diagnostics.push(
            Diagnostic::error(
                "environment",
                format!("with the prefix `{prefix}`, this name is too long for AWS"),
                span,
            )
            .here(format!("leaves room for a prefix of {room}"))
            .why("the prefix keeps the names of topologies and environments apart in one account")
            .help(if topology.environment.is_some() {
                "shorten this name or the name of the environment"
            } else {
                "shorten this name, or remove `unique-names`"
            }),
        );
    }
}

/// Load balancers and databases need distinct records in the private DNS zone, where names are case-insensitive.
fn host_names(topology: &Topology, diagnostics: &mut Vec<Diagnostic>) {
    let network = &topology.network;
    let balancers = topology.load_balancers.iter().map(|b| (b.host_name(network), b.span));
    let databases = topology.databases.iter().map(|d| (d.host_name(network), d.span));
    let mut taken: BTreeMap<String, Span> = BTreeMap::new();
    for (name, span) in databases.chain(balancers) {
        if let Some(first) = taken.get(&name) {
            diagnostics.push(
                Diagnostic::error(
                    "aws-host-name",
                    format!("two resources would get the host name {name}"),
                    span,
                )
                .also(*first, "has the same host name")
                .why("names in AWS and DNS are case-insensitive")
                .help("rename one of them"),
            );
        }
        taken.insert(name, span);
    }
}

/// Checks that each subnet has an availability zone, and that all zones are in one region.
fn zones(document: &Document, topology: &Topology, lost: &Lost, diagnostics: &mut Vec<Diagnostic>) {
    if topology.subnets.is_empty() && !lost.values {
        let message = "the network has no subnet, so its region is not known";
        diagnostics.push(
            Diagnostic::error("aws-zone", message, topology.network.span)
                .help("add a subnet with a `zone` under `subnets`"),
        );
    }
    let has_none = |subnet: &Subnet| subnet.region().is_none() && (subnet.zone.is_some() || !lost.values);
    let subnets = topology.subnets.iter().zip(document.network.subnets.values());
    let subnets: Vec<(&Subnet, Span)> =
        subnets.map(|(subnet, spec)| (subnet, place(spec.zone.as_ref(), subnet.span))).collect();
    for (subnet, span) in subnets.iter().filter(|(subnet, _)| has_none(subnet)) {
        let message = match &subnet.zone {
            None => format!("subnet `{}` has no zone", subnet.name),
            Some(zone) => format!("`{zone}` is not an AWS availability zone"),
        };
        diagnostics.push(
            Diagnostic::error("aws-zone", message, *span)
                .why("an AWS subnet belongs to exactly one availability zone")
                .help("write `zone: us-west-2a`"),
        );
    }
    regions(&subnets, diagnostics);
}

/// Reports subnets outside the most common region. In a tie, the region that comes first wins.
fn regions(subnets: &[(&Subnet, Span)], diagnostics: &mut Vec<Diagnostic>) {
    let mut counts: IndexMap<&str, usize> = IndexMap::new();
    for region in subnets.iter().filter_map(|(subnet, _)| subnet.region()) {
        *counts.entry(region).or_default() += 1;
    }
    let meant = counts.iter().rev().max_by_key(|(_, count)| **count).map(|(region, _)| *region);
    let (Some(meant), 2..) = (meant, counts.len()) else { return };
    let elsewhere = |(subnet, span): &(&Subnet, Span)| {
        subnet.region().filter(|region| *region != meant).map(|region| (*span, format!("in {region}")))
    };
    let mut others = subnets.iter().filter_map(elsewhere);
    let Some((span, text)) = others.next() else { return };
    diagnostics.push(
        Diagnostic::error("aws-regions", "the subnets' zones are in several regions", span)
            .here(text)
            .also_up_to(MOST_PLACES, others)
            .why("a VPC cannot span regions")
            .help(format!("choose a zone in {meant}, like the other subnets")),
    );
}

/// Returns the zones of `subnets`, or `None` if a subnet has no zone.
fn zones_of<'t>(topology: &'t Topology, subnets: &Known<Vec<SubnetId>>) -> Option<BTreeSet<&'t str>> {
    subnets.iter().map(|subnet| topology[*subnet].zone.as_deref()).collect()
}
