//! The way in which each service is replaced, as far as the topology decides it.

use std::collections::BTreeMap;

use super::clients::{local_servers, resolves_each_time};
use super::plan::containers_on;
use crate::topology::{NodeId, Replacement, ReplacementReason, Service, ServiceId, Topology};

/// Returns the way in which each service gets a new version. If its nodes differ, it is the worst of their ways.
///
/// A deployment can find further reasons against that way, such as a lack of memory.
///
/// ```
/// use rancher_topology::rollout::replacements;
///
/// let topology = rancher_topology::load(
///     "name: shop
/// nodes: {app: {os: debian-13, engine: docker-29, hosts: {shop-1: 203.0.113.17}}}
/// services:
///   web: {image: 'shop:1.0.0', domain: shop.example.com, listen: 3000}",
/// )
/// .unwrap();
/// let web = topology.service_named("web").unwrap();
/// assert_eq!(replacements(&topology)[&web].to_string(), "stops first, because it has no health check");
/// ```
#[must_use]
pub fn replacements(topology: &Topology) -> BTreeMap<ServiceId, Replacement> {
    let mut all: BTreeMap<_, _> = topology.service_ids().map(|id| (id, topology[id].replacement)).collect();
    if topology.services.iter().any(Service::starts_first) {
        for node in topology.node_ids() {
            let on_node = replacements_on(topology, node).into_iter();
            all.extend(on_node.filter(|(id, replacement)| *replacement != topology[*id].replacement));
        }
    }
    all
}

/// Adds the clients on a node as a reason. They can be in `source` files, which the resolver has not read.
pub(super) fn replacements_on(topology: &Topology, node: NodeId) -> BTreeMap<ServiceId, Replacement> {
    let containers = containers_on(topology, node);
    let ids = containers.values().map(|instance| topology[*instance].service);
    let mut all: BTreeMap<_, _> = ids.map(|id| (id, topology[id].replacement)).collect();
    for (client, servers) in local_servers(topology, node) {
        let keeps_address = !resolves_each_time(&topology[topology[containers[&client]].service]);
        for server in servers {
            let id = topology[containers[&server]].service;
            let service = &topology[id];
            // Even a client that follows the name loses its open connections, which replicas can avoid.
            if keeps_address || service.may_also_stop_first() {
                all.insert(id, service.replacement.limited_by(ReplacementReason::ClientsByName, service));
            }
        }
    }
    all
}
