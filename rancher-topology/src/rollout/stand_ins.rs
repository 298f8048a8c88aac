//! The clients that a stand-in does not help.

use std::collections::BTreeSet;

use super::local_servers;
use super::plan::{Action, Step, containers_on};
use super::unchecked::Unchecked;
use crate::flow::{FlowEndpoint, FlowGraph, Route};
use crate::scalar::ListenerProtocol;
use crate::topology::{LoadBalancerId, Replacement, Service, Topology};

/// Returns whether a load balancer leads the requests of its open connections to the stand-in too.
fn follows(topology: &Topology, id: LoadBalancerId, service: &Service) -> bool {
    let mut groups = topology[id].target_groups().filter(|own| service.is_switched(own)).peekable();
    topology[id].haproxy.is_some()
        && groups.peek().is_some()
        && groups.all(|own| matches!(own.listen.protocol, ListenerProtocol::Http | ListenerProtocol::Https))
}

/// Returns a doubt if a proxy sends requests to two containers at one port. When one of them stops, Docker can cut
/// the connections of the other. A replica leaves its load balancers for that time.
pub(super) fn shared_port(
    topology: &Topology,
    service: &Service,
    replacement: Replacement,
) -> Option<Unchecked> {
    let Replacement::StartTwice { reason, second_port: None } = replacement else { return None };
    let is_proxied = topology.haproxies().any(|(id, _)| follows(topology, id, service));
    (is_proxied && service.placement.len() == 1)
        .then(|| Unchecked::NoSecondPort { service: service.name.clone(), reason })
}

pub(super) fn doubts(old: &Topology, new: &Topology, steps: &[Step]) -> BTreeSet<Unchecked> {
    let (graph, mut all) = (std::cell::LazyCell::new(|| FlowGraph::of(new)), BTreeSet::new());
    for step in steps {
        let (Action::Update(node) | Action::Restart(node)) = step.action else { continue };
        if step.containers.start_first.is_empty() {
            continue;
        }
        let (containers, servers_by_client) = (containers_on(new, node), local_servers(new, node));
        for name in &step.containers.start_first {
            let id = new[containers[name]].service;
            let (own, service) = (&new[id], new[id].name.clone());
            let direct =
                graph.to(FlowEndpoint::Service(id)).filter(|flow| match (flow.client, &flow.route) {
                    (FlowEndpoint::LoadBalancer(balancer), _) | (_, &Route::Balanced { balancer, .. }) => {
                        !follows(new, balancer, own)
                    }
                    (client, _) => client != FlowEndpoint::Service(id),
                });
            let mut clients: BTreeSet<String> = direct.map(|flow| flow.client.name(new).to_owned()).collect();
            let by_name = servers_by_client.iter().filter(|(_, servers)| servers.contains(name));
            clients.extend(by_name.map(|(client, _)| new[new[containers[client]].service].name.to_string()));
            if !clients.is_empty() {
                all.insert(Unchecked::DirectClients {
                    service: service.clone(),
                    clients: Vec::from_iter(clients),
                });
            }
            let before = old.services_named(&service).iter().flat_map(|was| checks(old, &old[*was]));
            if before.collect::<BTreeSet<_>>() != checks(new, own) {
                all.insert(Unchecked::ProxyChanges(service));
            }
        }
    }
    all
}

/// Returns the health checks of the proxies that are prepared for the stand-in of a service.
fn checks(topology: &Topology, service: &Service) -> BTreeSet<String> {
    let groups = topology.haproxies().flat_map(|(id, _)| topology[id].target_groups());
    groups.filter(|own| service.is_switched(own)).map(|own| own.health_check.to_string()).collect()
}
