//! The NAT gateways, VPC endpoints and roles that a topology expects.

use ipnet::Ipv4Net;

use super::fact::{Destination, Fact, Item, ResourceKind, Route, Value, Way};
use super::model::{ExpectedResource, ExpectedValue, assumed, known, names_of, stated, words};
use crate::topology::{SubnetId, Topology};

pub(super) fn resources(topology: &Topology) -> impl Iterator<Item = ExpectedResource> {
    let gateways = topology.nat_gateways().into_iter().map(|(zone, subnet)| ExpectedResource {
        kind: ResourceKind::NatGateway,
        name: zone.to_string(),
        facts: [(Fact::Subnet, assumed(names_of(topology, &[subnet])))].into(),
    });
    let endpoints =
        topology.vpc_endpoint_services().filter(|_| topology.network.id.is_none()).map(|service| {
            ExpectedResource {
                kind: ResourceKind::VpcEndpoint,
                name: service.to_owned(),
                facts: if service == "s3" {
                    [(Fact::Subnets, assumed(words(topology.subnets.iter().map(|subnet| &subnet.name))))]
                        .into()
                } else {
                    [
                        (Fact::Subnets, assumed(names_of(topology, &topology.vpc_endpoint_subnets()))),
                        (Fact::Names, assumed(Value::Flag(true))),
                        (Fact::Clients, assumed(words([format!("443/tcp from {}", topology.network.cidr)]))),
                    ]
                    .into()
                },
            }
        });
    let roles = topology.pool_ids().filter(|id| topology[*id].access.is_some()).map(|id| {
        let mut allowed = Vec::new();
        for permission in topology.permissions(id) {
            for action in permission.actions {
                allowed.extend(permission.resources.iter().map(|resource| format!("{action} on {resource}")));
            }
        }
        ExpectedResource {
            kind: ResourceKind::Role,
            name: topology[id].name.to_string(),
            facts: [(Fact::Permissions, stated(words(allowed)))].into(),
        }
    });
    gateways.chain(endpoints).chain(roles)
}

/// The routes of a private subnet.
pub(super) fn routes(topology: &Topology, subnet: SubnetId) -> ExpectedValue {
    let route = topology.nat_zone(subnet).map(|zone| {
        Item::Route(Route {
            to: Destination::Network(Ipv4Net::default().into()),
            way: Way::NatGateway(zone.to_string()),
        })
    });
    known(&topology.network.nat, |_| Value::All(route.into_iter().collect()))
}
