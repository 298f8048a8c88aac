//! The Terraform addresses of resources, for messages and commands.

use rancher_topology::change::resources::Resource;
use rancher_topology::policy::Direction;
use rancher_topology::topology::{Address, LoadBalancer, TargetGroup};

use super::group::{EGRESS, INGRESS};
use super::label::address;

/// Returns the address of a resource in the rendered configuration. A classic listener has the address of its load balancer.
#[must_use]
pub(crate) fn address_of(resource: &Resource) -> String {
    match resource {
        Resource::Network(_) => "aws_vpc.network".to_owned(),
        Resource::Gateway(_) => "aws_internet_gateway.network".to_owned(),
        Resource::NatGateway(zone) => format!("aws_nat_gateway.network[\"{zone}\"]"),
        Resource::NatAddress(zone) => format!("aws_eip._nat[\"{zone}\"]"),
        Resource::ElasticIp(name) => address("aws_eip", &name.pool, Some(&name.node)),
        Resource::VpcEndpoint("s3") => "aws_vpc_endpoint.s3".to_owned(),
        Resource::VpcEndpoint(service) => format!("aws_vpc_endpoint.interface[\"{service}\"]"),
        Resource::Role(pool) => format!("aws_iam_role.pool[\"{pool}\"]"),
        Resource::Setup(_) => "aws_iam_role.nodes".to_owned(),
        Resource::Subnet(name) => format!("aws_subnet.network[\"{name}\"]"),
        Resource::Node(name) => address("aws_instance", &name.pool, Some(&name.node)),
        Resource::Group(name) => address("aws_security_group", name, None),
        Resource::Rule(group, Direction::Inbound, key) => address(INGRESS, group, Some(key)),
        Resource::Rule(group, Direction::Outbound, key) => address(EGRESS, group, Some(key)),
        Resource::LoadBalancer(name) | Resource::Listener(name, _) => address("aws_elb", name, None),
        Resource::LoadBalancerV2(name) => address("aws_lb", name, None),
        Resource::ListenerV2(name, port) => address("aws_lb_listener", name, Some(&port.to_string())),
        Resource::Database(name) => address("aws_db_instance", name, None),
        Resource::Cache(name) => address("aws_elasticache_replication_group", name, None),
        Resource::DatabaseHost(name) => format!("aws_route53_record.database[\"{name}\"]"),
        Resource::LoadBalancerHost(name) => format!("aws_route53_record.load_balancer[\"{name}\"]"),
    }
}

/// Returns the address of a target group of an application or network load balancer.
#[must_use]
pub(crate) fn target_group_address(balancer: &LoadBalancer, group: &TargetGroup) -> String {
    address("aws_lb_target_group", &balancer.name, Some(&group.key()))
}

/// Returns the address of a resource that is described by rows.
#[must_use]
pub(crate) fn described_address(Address { resource, owner, key, .. }: &Address) -> String {
    match (owner, key.as_str()) {
        (Some(name), "") => address(resource, name, None),
        (Some(name), key) => address(resource, name, Some(key)),
        (None, "") => format!("{resource}._logs"),
        (None, key) => format!("{resource}._domain[\"{key}\"]"),
    }
}
