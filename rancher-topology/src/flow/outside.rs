//! The ports whose clients cannot use the server's loopback address.
//!
//! A lint and `health.sh` share the list.

use std::collections::{BTreeMap, BTreeSet};

use super::{Flow, FlowEndpoint, FlowGraph, Route};
use crate::document::Scope;
use crate::scalar::{PortRange, Protocol};
use crate::topology::{NodeId, Service, ServiceId, ServiceKind, ServiceNetwork, Topology};

/// A longer range is for ports that come and go, and a local helper can take one of them by chance.
const LONGEST_RANGE: usize = 16;

impl FlowGraph {
    /// Returns the TCP ports of each service that have clients outside its network namespace.
    ///
    /// Clients need at least one port of each set. A set has several ports if a `traffic-to` names none, because the
    /// service can also have a port for local use.
    #[must_use]
    pub fn outside_ports(&self, topology: &Topology) -> BTreeMap<ServiceId, BTreeSet<BTreeSet<u16>>> {
        let mut declared: BTreeMap<_, BTreeSet<u16>> = BTreeMap::new();
        for flow in self.flows().filter(|flow| flow.ports.protocol == Protocol::Tcp) {
            if let FlowEndpoint::Service(server) = flow.server
                && comes_from_outside(topology, flow, server)
            {
                declared.entry((server, flow.client, flow.span)).or_default().extend(each(flow.ports.range));
            }
        }
        let declared = declared.into_iter().map(|((server, ..), ports)| (server, ports));
        let mut guests: BTreeMap<ServiceId, Vec<ServiceId>> = BTreeMap::new();
        for id in topology.service_ids() {
            if let ServiceNetwork::Of(owner) = topology[id].network {
                guests.entry(owner).or_default().push(id);
            }
        }
        let published = topology
            .service_ids()
            .flat_map(|id| published(topology, id, guests.remove(&id).unwrap_or_default()));
        let mut all: BTreeMap<ServiceId, BTreeSet<BTreeSet<u16>>> = BTreeMap::new();
        for (id, ports) in declared.chain(published) {
            if !ports.is_empty()
                && topology[id].kind == ServiceKind::Declared
                && !topology.is_of_kubernetes(id)
            {
                all.entry(id).or_default().insert(ports);
            }
        }
        all
    }
}

fn each(range: PortRange) -> impl Iterator<Item = u16> {
    (range.first()..=range.last()).filter(move |_| usize::from(range.last() - range.first()) < LONGEST_RANGE)
}

/// Returns each port that the file publishes on `owner`, with the service that listens there. `guests` use its network.
fn published(
    topology: &Topology,
    owner: ServiceId,
    guests: Vec<ServiceId>,
) -> impl Iterator<Item = (ServiceId, BTreeSet<u16>)> {
    let service = &topology[owner];
    // A product publishes all its ports, also those that nobody uses.
    let is_stated = service.product.as_ref().is_none_or(|product| !product.publishes);
    let all = service.publish.iter().filter(move |own| {
        own.protocol == Protocol::Tcp && is_stated && service.network != ServiceNetwork::Host
    });
    all.flat_map(|own| each(own.container)).map(move |port| {
        let listens = |own: &Service| own.listen.iter().any(|own| own.range.contains(port));
        (guests.iter().copied().find(|id| listens(&topology[*id])).unwrap_or(owner), [port].into())
    })
}

fn comes_from_outside(topology: &Topology, flow: &Flow, server: ServiceId) -> bool {
    match flow.route {
        Route::Bridge | Route::Overlay(_) | Route::Published(_) | Route::Direct => {}
        // A load balancer has flows of its own, which can end at a proxy on the server's node.
        Route::Loopback | Route::Tunnels(_) | Route::Balanced { .. } | Route::Nowhere => return false,
    }
    let clients = match flow.client {
        FlowEndpoint::Service(id) if id == server => return topology[id].placement.len() > 1,
        _ if flow.route != Route::Direct => return true,
        FlowEndpoint::Service(id) if topology.is_in_host_network(id) => &topology[id].placement,
        FlowEndpoint::Pool(id) => &topology[id].nodes,
        _ => return true,
    };
    let nodes = |all: &[NodeId]| all.iter().copied().collect::<BTreeSet<_>>();
    // Where each client has a server beside it and each server a client, they can use the node's loopback address.
    flow.scope == Scope::OtherNodes
        || flow.scope != Scope::OwnNode && nodes(clients) != nodes(&topology[server].placement)
}

#[cfg(test)]
mod tests {
    use crate::flow::FlowGraph;
    use crate::validate::complete;

    #[test]
    fn only_ports_with_clients_in_another_network_namespace_count() {
        let host = "listen: 80, network: host, placement";
        for (server, client, expected) in [
            ("listen: [80, 81], placement: node", "placement: node", ""),
            ("publish: ['127.0.0.1:8080:80', 53:53/udp], placement: node", "placement: node", "web{80}"),
            (
                "publish: [80-81:80-81, 30000-31000:30000-31000], placement: node",
                "placement: node",
                "web{80}web{81}",
            ),
            ("listen: [80, 81], placement: node", "placement: node, traffic-to: 'web:80'", "web{80}"),
            ("listen: [80, 81], placement: node", "placement: node, traffic-to: web", "web{80, 81}"),
            ("listen: 80, placement: node", "placement: node, network-of: web, traffic-to: web", ""),
            (
                "publish: [80:80], placement: node",
                "placement: node, network-of: web, listen: 80",
                "other{80}",
            ),
            (&format!("{host}: node"), "placement: node, network: host, traffic-to: web", ""),
            (&format!("{host}: node"), "placement: node, traffic-to: web", "web{80}"),
            (&format!("{host}: node-1"), "placement: node-2, network: host, traffic-to: web", "web{80}"),
            (&format!("{host}: node-1, traffic-to: web"), "placement: node", ""),
            (&format!("{host}: node, traffic-to: web"), "placement: node", "web{80}"),
            ("product: etcd, placement: node-1", "placement: node", ""),
        ] {
            let text = format!(
                "services:\n  web: {{image: 'a:1', {server}}}\n  other: {{image: 'b:1', {client}}}\n"
            );
            let topology = crate::load(&complete(&text)).unwrap();
            let mut found = Vec::new();
            for (id, sets) in FlowGraph::of(&topology).outside_ports(&topology) {
                found.extend(sets.iter().map(|ports| format!("{}{ports:?}", topology[id].name)));
            }
            assert_eq!(found.concat(), expected, "{text}");
        }
    }
}
