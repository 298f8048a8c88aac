//! References to a VPC, subnets and groups that Terraform creates, or only reads.

use rancher_topology::Topology;
use rancher_topology::policy::Member;
use serde::Serialize;

use super::map;
use crate::output::Context;
use crate::quote::Unquotable;
use crate::template::Raw;

#[derive(Serialize)]
pub(super) struct Network {
    /// The id of an existing VPC.
    id: Option<String>,
    /// The address of the VPC.
    vpc: Raw,
    /// The address of the subnets, which are indexed by name.
    subnets: Raw,
}

pub(super) fn network(topology: &Topology) -> Network {
    let (vpc, subnets) = match topology.network.id {
        Some(_) => ("data.aws_vpc._existing", "data.aws_subnet._existing"),
        None => ("aws_vpc.network", "aws_subnet.network"),
    };
    Network {
        id: topology.network.id.as_ref().map(ToString::to_string),
        vpc: Raw::word(vpc),
        subnets: Raw::word(subnets),
    }
}

/// Returns the id of each existing group by its key.
pub(super) fn groups(topology: &Topology) -> Result<Vec<(Raw, String)>, Unquotable> {
    map(topology.existing_groups().iter().map(|(key, id)| (key.as_str(), id.to_string())))
}

/// Returns the keys of a member's existing groups.
pub(super) fn groups_of(cx: &Context<'_>, member: Member) -> Vec<String> {
    let named =
        cx.policy.groups_of(member).iter().filter(|group| cx.topology.existing_group(**group).is_some());
    let attached = cx.topology.attached_groups(member).iter().map(ToString::to_string);
    named.map(|group| cx.policy[*group].name.to_string()).chain(attached).collect()
}
