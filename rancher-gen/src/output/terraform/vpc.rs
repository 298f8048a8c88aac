//! Private route tables, NAT gateways and VPC endpoints.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools as _;
use rancher_topology::Topology;
use rancher_topology::policy::Member;
use rancher_topology::topology::{PoolId, partition};
use serde::Serialize;

use super::group::EGRESS;
use super::label::address;
use super::{map, names_of};
use crate::output::Context;
use crate::quote::{Format, Unquotable};
use crate::template::{Piece, Raw};

#[derive(Serialize)]
pub(super) struct Vpc {
    /// The zones that have a private subnet.
    pub(super) zones: BTreeSet<String>,
    /// The zone of each private subnet.
    subnets: Vec<(Raw, String)>,
    /// The subnet of each zone's NAT gateway.
    gateways: Vec<(Raw, String)>,
    /// The zone of the gateway that each zone uses.
    routes: Vec<(Raw, String)>,
    /// The service name of the gateway endpoint.
    s3: Option<String>,
    /// The service names of the interface endpoints.
    interfaces: Vec<(Raw, String)>,
    interface_subnets: Vec<String>,
    pub(super) reserves_addresses: bool,
    /// The resources that keep the nodes' addresses from being taken.
    addresses: Raw,
}

pub(super) fn view(topology: &Topology, region: &str) -> Result<Vpc, Unquotable> {
    let private = || {
        let ids = topology.subnet_ids().filter(|id| topology[*id].private);
        ids.filter_map(|id| Some((id, topology[id].zone.as_deref()?)))
    };
    let routes: BTreeMap<_, _> =
        private().filter_map(|(id, zone)| Some((zone, topology.nat_zone(id)?.to_string()))).collect();
    let gateways = topology.nat_gateways().into_iter();
    let services =
        || topology.vpc_endpoint_services().map(|service| (service, service_name(region, service)));
    Ok(Vpc {
        zones: private().map(|(_, zone)| zone.to_owned()).collect(),
        subnets: map(private().map(|(id, zone)| (topology[id].name.as_str(), zone.to_owned())))?,
        gateways: map(gateways.map(|(zone, id)| (zone.as_str(), topology[id].name.to_string())))?,
        routes: map(routes.into_iter())?,
        s3: services().find(|(service, _)| *service == "s3").map(|(_, name)| name),
        interfaces: map(services().filter(|(service, _)| *service != "s3"))?,
        interface_subnets: names_of(topology, &topology.vpc_endpoint_subnets()),
        reserves_addresses: reserves_addresses(topology),
        addresses: Raw::quoted(Format::Hcl, &[Piece::Checked(&addresses(topology))])?,
    })
}

/// Returns whether AWS could give a node's address to another resource before the node exists. A classic load balancer
/// waits for its targets, and public nodes start long before a database does.
/// Source: Amazon VPC User Guide, "Subnet CIDR reservations".
fn reserves_addresses(topology: &Topology) -> bool {
    !topology.nodes.is_empty()
        && (topology.network.id.is_some()
            || topology.subnets.iter().any(|subnet| subnet.private)
            || topology.vpc_endpoint_services().any(|service| service != "s3")
            || topology.load_balancers.iter().any(|balancer| balancer.kind.is_v2()))
}

/// A subnet of an existing VPC gets no reservations, so the nodes themselves come first.
fn addresses(topology: &Topology) -> String {
    if topology.network.id.is_none() {
        return "aws_ec2_subnet_cidr_reservation.nodes".to_owned();
    }
    topology.pools.iter().map(|pool| address("aws_instance", &pool.name, None)).join(", ")
}

/// ECR has another prefix in China. Source: AWS CDK, the tests of `InterfaceVpcEndpointAwsService`.
fn service_name(region: &str, service: &str) -> String {
    let prefix = if partition(region).0 == "aws-cn" && service.starts_with("ecr.") { "cn." } else { "" };
    format!("{prefix}com.amazonaws.{region}.{service}")
}

/// Returns the resources that must exist before a private node boots.
pub(super) fn prerequisites(cx: &Context<'_>, pool: PoolId) -> Result<Vec<Raw>, Unquotable> {
    let topology = cx.topology;
    if !topology.is_private(pool) {
        return Ok(Vec::new());
    }
    let mut all = BTreeSet::new();
    if topology.network.id.is_none() {
        all.insert("aws_route_table_association.network".to_owned());
        all.extend(topology.has_internet_route(pool).then(|| "aws_route.nat".to_owned()));
        let label = |service| if service == "s3" { service } else { "interface" };
        all.extend(
            topology.vpc_endpoint_services().map(|service| format!("aws_vpc_endpoint.{}", label(service))),
        );
    }
    let groups = cx.policy.groups_of(Member::Pool(pool)).iter();
    let groups = groups.filter(|id| topology.existing_group(**id).is_none()).map(|id| &cx.policy[*id]);
    all.extend(
        groups.filter(|group| !group.outbound.is_empty()).map(|group| address(EGRESS, &group.name, None)),
    );
    all.iter().map(|address| Raw::quoted(Format::Hcl, &[Piece::Checked(address)])).collect()
}
