//! The `moved` blocks that follow from `renamed-from`.
//!
//! Terraform allows one move to each address. So the former addresses of a resource form a chain that ends at the present one.

use std::collections::BTreeSet;

use rancher_topology::Topology;
use rancher_topology::policy::{GroupRef, RulePeer, SecurityPolicy};
use rancher_topology::scalar::Name;
use rancher_topology::topology::Described;
use serde::Serialize;

use super::group::directions;
use super::label::address;
use crate::quote::{Format, Unquotable};
use crate::template::{Piece, Raw};

#[derive(Serialize)]
pub(super) struct Move {
    from: Raw,
    to: Raw,
}

/// The addresses of one resource, with the present one last.
type Chain = Vec<String>;

const ELASTIC_IP: [&str; 2] = ["aws_eip", "aws_eip_association"];

/// The resources of a pool with `access`.
const ROLE: [&str; 6] = [
    "aws_iam_role.pool",
    "aws_iam_policy.pool",
    "aws_iam_role_policy_attachment.pool",
    "aws_iam_role_policy.pool",
    "aws_iam_role_policy.pool_database_users",
    "aws_iam_instance_profile.pool",
];

/// The resources of a database: the type, and the text after the label.
const DATABASE: [(&str, &str); 3] =
    [("aws_db_instance", ""), ("aws_db_subnet_group", ""), ("aws_db_parameter_group", "")];

const CACHE: [(&str, &str); 2] =
    [("aws_elasticache_replication_group", ""), ("aws_elasticache_subnet_group", "")];

/// The resources of a load balancer. Terraform ignores the move of a resource that is not in the state.
const LOAD_BALANCER: [(&str, &str); 5] = [
    ("aws_elb", ""),
    ("aws_load_balancer_policy", ""),
    ("aws_load_balancer_policy", "_tls"),
    ("aws_load_balancer_listener_policy", ""),
    ("aws_load_balancer_backend_server_policy", ""),
];

pub(super) fn moves(
    topology: &Topology,
    policy: &SecurityPolicy,
    described: &[Described],
) -> Result<Vec<Move>, Unquotable> {
    let chain =
        |own: &Described| own.former.iter().chain([&own.address]).map(super::described_address).collect();
    let mut chains: Vec<Chain> = described.iter().map(chain).collect();
    for subnet in topology.subnets.iter().filter(|subnet| subnet.id.is_none()) {
        for resource in ["aws_subnet", "aws_route_table_association"] {
            let names = subnet.renamed_from.iter().chain([&subnet.name]);
            chains.push(names.map(|name| format!("{resource}.network[\"{name}\"]")).collect());
        }
    }
    for id in topology.node_ids().filter(|id| !topology[*id].renamed_from.is_empty()) {
        let names = topology[id].renamed_from.iter().cloned().chain([topology.node_name(id)]);
        let elastic = ELASTIC_IP.into_iter().filter(|_| topology.pool_of(id).elastic_ip);
        for resource in ["aws_instance"].into_iter().chain(elastic) {
            chains.push(names.clone().map(|name| address(resource, &name.pool, Some(&name.node))).collect());
        }
    }
    for id in topology.pool_ids().filter(|id| topology[*id].access.is_some()) {
        let names = [topology.former_pool_names(id), vec![&topology[id].name]].concat();
        chains.extend(
            ROLE.map(|resource| names.iter().map(|name| format!("{resource}[\"{name}\"]")).collect()),
        );
    }
    let databases = topology.databases.iter().map(|own| {
        (&own.renamed_from, &own.name, if own.create_as.is_cache() { &CACHE[..] } else { &DATABASE[..] })
    });
    let balancers = topology
        .load_balancers
        .iter()
        .filter(|own| !own.kind.is_v2())
        .map(|own| (&own.renamed_from, &own.name, &LOAD_BALANCER[..]));
    for (former, present, resources) in databases.chain(balancers) {
        for (resource, ending) in resources {
            chains.push(
                former.iter().chain([present]).map(|name| address(resource, name, None) + ending).collect(),
            );
        }
    }
    for balancer in &topology.load_balancers {
        if balancer.kind.is_v2() {
            chains.extend(super::load_balancer_v2::chains(topology, balancer));
        } else if !balancer.kind.is_assumed() {
            // The guard against a change of kind.
            let names = balancer.renamed_from.iter().chain([&balancer.name]);
            chains.push(names.map(|name| address("aws_lb", name, None)).collect());
        }
    }
    chains.extend(groups(topology, policy));
    let raw = |address: &str| Raw::quoted(Format::Hcl, &[Piece::Checked(address)]);
    let steps = chains.iter().flat_map(|chain| chain.iter().zip(chain.iter().skip(1)));
    steps.map(|(from, to)| Ok(Move { from: raw(from)?, to: raw(to)? })).collect()
}

/// The chains of groups and rules. The address of a rule contains the names of its group and of its peer.
fn groups(topology: &Topology, policy: &SecurityPolicy) -> Vec<Chain> {
    let former = policy.former_names(topology);
    let names = |id: GroupRef| former[id.position()].iter().chain([&policy[id].name]);
    let mut chains: Vec<Chain> = Vec::new();
    for id in policy.group_refs().filter(|id| topology.existing_group(*id).is_none()) {
        chains.push(names(id).map(|name| address("aws_security_group", name, None)).collect());
        for (resource, word, rules) in directions(&policy[id]) {
            let distinct: BTreeSet<_> = rules.iter().map(|rule| (rule.traffic, rule.peer)).collect();
            for (traffic, peer) in distinct {
                let rule = |group: &Name, peer: &str| {
                    address(resource, group, Some(&format!("{traffic} {word} {peer}")))
                };
                let under = |group: &Name| match peer {
                    RulePeer::Network(network) => vec![rule(group, &network.to_string())],
                    RulePeer::Group(peer) if peer == id => vec![rule(group, group)],
                    RulePeer::Group(peer) => names(peer).map(|peer| rule(group, peer)).collect(),
                };
                chains.push(names(id).flat_map(under).collect());
            }
        }
    }
    chains
}
