//! References to a VPC, subnets and groups that Terraform creates, or only reads.

use rancher_topology::Topology;
use rancher_topology::policy::Member;
use rancher_topology::scalar::{Name, ResourceId};
use serde::Serialize;

use super::map;
use crate::output::Context;
use crate::quote::{Format, Unquotable};
use crate::template::{Piece, Raw};

#[derive(Serialize)]
pub(super) struct Network {
    /// The id of an existing VPC.
    id: Option<Raw>,
    /// The variables for ids, each with its description.
    variables: Vec<(Raw, String)>,
    /// The address of the VPC.
    vpc: Raw,
    /// The address of the subnets, which are indexed by name.
    subnets: Raw,
}

pub(super) fn network(topology: &Topology) -> Result<Network, Unquotable> {
    let (vpc, subnets) = match topology.network.id {
        Some(_) => ("data.aws_vpc._existing", "data.aws_subnet._existing"),
        None => ("aws_vpc.network", "aws_subnet.network"),
    };
    Ok(Network {
        id: topology.network.id.as_ref().map(expression).transpose()?,
        variables: variables(topology),
        vpc: Raw::word(vpc),
        subnets: Raw::word(subnets),
    })
}

/// Returns an id as a string, or the reference to its variable.
pub(super) fn expression(id: &ResourceId) -> Result<Raw, Unquotable> {
    let text = id.to_string();
    Raw::quoted(
        Format::Hcl,
        &[if id.variable().is_some() { Piece::Checked(&text) } else { Piece::Value(&text) }],
    )
}

fn variables(topology: &Topology) -> Vec<(Raw, String)> {
    let network = [(&topology.network.id, "VPC", &topology.network.name)];
    let subnets = topology.subnets.iter().map(|subnet| (&subnet.id, "subnet", &subnet.name));
    let groups = topology.groups.iter().map(|group| (&group.id, "security group", &group.name));
    let variable = |(id, kind, name): (&Option<ResourceId>, &str, &Name)| {
        Some((Raw::identifier(id.as_ref()?.variable()?)?, format!("The id of the existing {kind} {name}.")))
    };
    network.into_iter().chain(subnets).chain(groups).filter_map(variable).collect()
}

/// Returns the id of each existing group by its key.
pub(super) fn groups(topology: &Topology) -> Result<Vec<(Raw, Raw)>, Unquotable> {
    let groups = topology.existing_groups();
    let ids: Vec<Raw> = groups.values().map(|id| expression(id)).collect::<Result<_, _>>()?;
    map(groups.keys().map(String::as_str).zip(ids))
}

/// Returns the keys of a member's existing groups.
pub(super) fn groups_of(cx: &Context<'_>, member: Member) -> Vec<String> {
    let named =
        cx.policy.groups_of(member).iter().filter(|group| cx.topology.existing_group(**group).is_some());
    let attached = cx.topology.attached_groups(member).iter().map(ToString::to_string);
    named.map(|group| cx.policy[*group].name.to_string()).chain(attached).collect()
}
