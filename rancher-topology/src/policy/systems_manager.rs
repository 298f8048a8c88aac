//! Access to nodes through AWS Systems Manager, and from nodes to other services of AWS.

use ipnet::IpNet;

use super::{Member, RulePeer, SecurityPolicy};
use crate::document::{Deploy, VpcEndpoint};
use crate::scalar::{PortRange, Protocol};
use crate::topology::{PoolId, Topology};

/// Returns whether the nodes of a pool run the agent of Systems Manager, and can connect to AWS.
#[must_use]
pub fn reaches_systems_manager(topology: &Topology, policy: &SecurityPolicy, pool: PoolId) -> bool {
    let has_agent = *topology.deploy == Deploy::SystemsManager
        || topology[pool].access.as_ref().is_some_and(|access| *access.session_manager);
    has_agent && reaches_aws(topology, policy, pool, VpcEndpoint::SystemsManager)
}

/// Returns whether a pool has a route and an outbound rule for HTTPS to a service of AWS.
pub(crate) fn reaches_aws(
    topology: &Topology,
    policy: &SecurityPolicy,
    pool: PoolId,
    service: VpcEndpoint,
) -> bool {
    (topology.network.vpc_endpoints.contains(&service) || topology.has_internet_route(pool))
        && allows_aws(topology, policy, pool, Some(service))
}

/// Returns whether a pool has an outbound rule for HTTPS to a service of AWS, which may have a kind of VPC endpoint.
///
/// An interface endpoint has addresses in the network. S3 keeps its public addresses behind its endpoint.
pub(crate) fn allows_aws(
    topology: &Topology,
    policy: &SecurityPolicy,
    pool: PoolId,
    endpoint: Option<VpcEndpoint>,
) -> bool {
    let is_inside =
        endpoint.is_some_and(|own| own != VpcEndpoint::S3 && topology.network.vpc_endpoints.contains(&own));
    let addresses = IpNet::V4(if is_inside { topology.network.cidr } else { ipnet::Ipv4Net::default() });
    let mut outbound = policy.groups_of(Member::Pool(pool)).iter().flat_map(|group| &policy[*group].outbound);
    outbound.any(|rule| {
        matches!(rule.peer, RulePeer::Network(range) if range.contains(&addresses))
            && PortRange::single(443).is_ok_and(|https| rule.traffic.admits(Protocol::Tcp, https))
    })
}
