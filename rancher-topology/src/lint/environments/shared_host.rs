//! An address or a domain that two environments have.

use std::collections::BTreeSet;

use crate::diagnostic::{Diagnostic, Severity, Span};
use crate::document::Provider;
use crate::lint::{Found, Lint};
use crate::topology::{NodeId, Topology};

pub(super) const LINT: Lint = Lint {
    id: "shared-host",
    severity: Severity::Error,
    summary: "Two environments have the same node, virtual address or domain.",
    reason: "A machine can run only one environment, and a domain can point to only one. Environments on AWS can use \
             the same addresses if each has a VPC of its own. If machines outside AWS have the same address but are in \
             separate networks, accept the finding with `allow`. Each node still rejects the files of another \
             environment.",
    source: "The addresses and domains of the environments in the file.",
    bad: "\
nodes:
  node: {first-address: {a: 10.0.1.10}, os: debian-13, engine: docker-29, groups: nodes}
environments:
  production: {}
  staging: {title: For tests}
",
    good: "\
nodes:
  node: {first-address: {a: 10.0.1.10}, os: debian-13, engine: docker-29, groups: nodes}
environments:
  production: {}
  staging: {nodes: {node: {first-address: {a: 10.0.1.50}}}}
",
    found: Found::Afterwards,
    ..Lint::DEFAULTS
};

/// The addresses of each pool and each virtual address, with the location of its item and the key that sets it.
fn addresses(topology: &Topology) -> impl Iterator<Item = (Vec<String>, Span, &'static str)> {
    let pools = topology.pools.iter().map(|pool| {
        let all = pool.nodes.iter().flat_map(|id| addresses_of_node(topology, *id));
        (all.collect(), pool.span, if pool.is_listed { "hosts" } else { "first-address" })
    });
    let balancers = topology.load_balancers.iter();
    pools.chain(
        balancers.filter_map(|own| Some((vec![own.virtual_address()?.to_string()], own.span, "address"))),
    )
}

/// Rented servers in separate private networks can have equal private addresses, so those do not count.
fn addresses_of_node(topology: &Topology, node: NodeId) -> impl Iterator<Item = String> {
    topology[node].public.iter().map(ToString::to_string).chain([topology.ssh_destination(node)])
}

fn advice([first, second]: [&Topology; 2], key: &str, address: &str) -> String {
    let owner = second.node_ids().find(|id| addresses_of_node(second, *id).any(|own| own == address));
    match owner.map(|id| &second[id]).filter(|node| key == "hosts" && first.node_named(&node.name).is_some())
    {
        Some(node) => format!(
            "an environment adds its `hosts` to the shared ones. Move `{0}` into its environment, or remove it from the \
             other one with `hosts: {{{0}: ~}}`",
            node.name
        ),
        None => format!("set another `{key}` in one of the environments"),
    }
}

pub(super) fn check([first, second]: [&Topology; 2], both: &str) -> Vec<Diagnostic> {
    let mut found = Vec::new();
    // Each environment gives a variable its own value.
    let has_known_vpc = first.network.id.as_ref().is_some_and(|id| id.variable().is_none());
    let share_vpc = has_known_vpc && first.network.id == second.network.id;
    if share_vpc || [first, second].iter().all(|own| *own.network.provider == Provider::Plain) {
        let taken: BTreeSet<String> = addresses(first).flat_map(|(all, ..)| all).collect();
        for (all, span, key) in addresses(second) {
            found.extend(all.iter().find(|address| taken.contains(*address)).map(|address| {
                LINT.finding(format!("{both} both use the address {address}"), span)
                    .why("an address belongs to one machine, and a machine runs one environment")
                    .help(advice([first, second], key, address))
            }));
        }
    }
    let has_zone = [first, second].iter().all(|own| !own.host_names().is_empty());
    let taken = first.network.domains();
    if let Some(name) =
        second.network.domains().iter().find(|name| share_vpc && has_zone && taken.contains(name))
    {
        found.push(
            LINT.finding(format!("{both} both have the private zone {name} in one VPC"), second.network.span)
                .why("Route 53 allows a VPC only one zone of each name")
                .help("set another `name` under `network` in one of the environments"),
        );
    }
    let taken = first.domains();
    for (name, (domain, _)) in second.domains().into_iter().filter(|(name, _)| taken.contains_key(name)) {
        found.push(
            LINT.finding(format!("{both} both have the domain {name}"), domain.span)
                .why("a domain has one record, which points to one environment")
                .help("set another one in an environment: `domain: staging.example.com` in the service, or `listeners: {443/https: {domain: staging.example.com}}`"),
        );
    }
    found
}
