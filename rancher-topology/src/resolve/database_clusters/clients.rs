//! The proxies of a database, and the connections of its clients.
//!
//! Each client uses the proxy on its own node, so no other node is on its way to the leader.

use std::collections::BTreeSet;

use super::{Placed, at, nodes_of};
use crate::diagnostic::Diagnostic;
use crate::document::{
    Document, Environment, FromModel, Listener, LoadBalancer, LoadBalancerKind, OneOrMany, Scope, Service,
    Spanned, TrafficTo,
};
use crate::scalar::{Connection, EndpointKind, ListenerPort, ListenerProtocol, Name};
use crate::topology::DatabaseCluster;

/// Other ports, such as Patroni's metrics, belong to the members.
fn is_for_proxy(database: &Placed, traffic: &TrafficTo) -> bool {
    let Connection { kind, to, ports } = &traffic.to;
    *to == database.name.value
        && matches!(kind, None | Some(EndpointKind::Database))
        && ports.is_none_or(|ports| ports.range.contains(database.port()))
}

fn is_client(database: &Placed, service: &Service) -> bool {
    service.traffic_to.iter().any(|traffic| is_for_proxy(database, traffic))
}

/// Adds load balancers that together cover the nodes of the members and of the clients, and returns their names.
///
/// Load balancers that share a node have to share all their nodes. So each such group gets one, and the other nodes get another.
pub(super) fn add_proxies(document: &mut Document, database: &Placed) -> Vec<Spanned<Name>> {
    let clients = document.services.values().filter(|service| is_client(database, service));
    let places = database.spec.placement.iter().chain(clients.flat_map(|service| &service.placement));
    let mut uncovered = &nodes_of(document, places) & &nodes_of(document, document.nodes.keys());
    let mut placements = Vec::new();
    for balancer in document.load_balancers.values() {
        let nodes = nodes_of(document, &balancer.placement);
        if !nodes.is_disjoint(&uncovered) {
            uncovered = &uncovered - &nodes;
            placements.push(balancer.placement.clone());
        }
    }
    if !uncovered.is_empty() {
        placements.push(uncovered.into_iter().map(|node| Spanned::new(node, database.span)).collect());
    }
    let mut names = Vec::new();
    for (number, placement) in (1..).zip(placements) {
        let name =
            if number == 1 { database.part("proxy") } else { database.part(&format!("proxy-{number}")) };
        document.load_balancers.insert(name.clone(), Spanned::new(proxy(database, placement), database.span));
        names.push(name);
    }
    names
}

fn proxy(database: &Placed, placement: OneOrMany<Spanned<Name>>) -> LoadBalancer {
    let span = database.span;
    let [listen, forward] = [database.port(), DatabaseCluster::SERVER_PORT]
        .map(|port| Spanned::new(ListenerPort { port, protocol: ListenerProtocol::Tcp }, span));
    let listener = Listener { forward, listen: listen.clone(), ..Listener::new(listen.value) };
    LoadBalancer {
        kind: Some(Spanned::new(LoadBalancerKind::Haproxy, span)),
        placement,
        title: database.spec.title.clone(),
        targets: database.spec.placement.clone(),
        health_check: Some(at("HTTPS:8008/primary", span)),
        listeners: vec![Spanned::new(listener, span)],
        ..LoadBalancer::new(database.name.value.clone())
    }
}

pub(super) fn lead_to_proxies(document: &mut Document, database: &Placed, errors: &mut Vec<Diagnostic>) {
    let proxies: Vec<(&Spanned<Name>, BTreeSet<Name>)> = database
        .proxies
        .iter()
        .map(|name| (name, nodes_of(document, &document.load_balancers[name].placement)))
        .collect();
    for position in 0..document.services.len() {
        replace_references(&mut document.services[position], database);
        if !is_client(database, &document.services[position]) {
            continue;
        }
        let nodes = nodes_of(document, &document.services[position].placement);
        let beside = proxies.iter().filter(|(_, covered)| !covered.is_disjoint(&nodes));
        let names: Vec<Spanned<Name>> = beside.map(|(name, _)| (*name).clone()).collect();
        let service = &mut document.services[position];
        redirect(&mut service.traffic_to, database, &names, Scope::OwnNode, errors);
        if service.requires.contains(&database.name) {
            service.requires.0.extend(names);
        }
        // Its user has to exist, and has to have its present password.
        if service.started_by.is_none() && !service.after.contains(&database.setup()) {
            service.after.0.push(database.setup());
        }
        add_host_name(document, position, database);
    }
    for endpoint in document.endpoints.values_mut() {
        redirect(&mut endpoint.traffic_to, database, &database.proxies, Scope::EveryNode, errors);
    }
    for traffic in document.nodes.values_mut().filter_map(|pool| pool.traffic_to.as_mut()) {
        redirect(traffic, database, &database.proxies, Scope::EveryNode, errors);
    }
}

fn redirect(
    connections: &mut OneOrMany<Spanned<TrafficTo>>,
    database: &Placed,
    proxies: &[Spanned<Name>],
    scope: Scope,
    errors: &mut Vec<Diagnostic>,
) {
    for traffic in std::mem::take(&mut connections.0) {
        if !is_for_proxy(database, &traffic) {
            connections.0.push(traffic);
            continue;
        }
        if traffic.through.is_some() || ![Scope::EveryNode, scope].contains(&traffic.scope) {
            let name = &database.name.value;
            let error =
                Diagnostic::error("wrong-value", format!("`{name}` has its own proxies"), traffic.span);
            errors.push(error.help(format!("write only `{name}`, without `through` and `scope`")));
        }
        for proxy in proxies {
            let to = Connection { kind: None, to: proxy.value.clone(), ports: None };
            connections.0.push(Spanned::new(TrafficTo { to, through: None, scope }, traffic.span));
        }
    }
}

/// Unlike the node's address, `host-gateway` gives a container the same definition when the addresses change.
fn add_host_name(document: &mut Document, client: usize, database: &Placed) {
    let owner =
        document.services[client].network_of.as_ref().and_then(|name| document.services.get_index_of(name));
    let owner = &mut document.services[owner.unwrap_or(client)];
    let has_name = |entry: &Spanned<String>| entry.split([':', '=']).next() == Some(&database.name);
    if owner.is_container() && !owner.extra_hosts.iter().any(has_name) {
        owner
            .extra_hosts
            .0
            .push(Spanned::new(format!("{}:host-gateway", database.name.value), database.span));
    }
}

/// Gives `host-of` and `port-of` their values, so that a service needs no change between RDS and the nodes.
fn replace_references(service: &mut Service, database: &Placed) {
    let host = if service.is_container() { database.name.as_str() } else { "127.0.0.1" };
    for variable in service.environment.values_mut() {
        variable.value = match &variable.value {
            Environment::Model(FromModel::HostOf(name)) if *name == database.name => {
                Environment::Literal(host.to_owned())
            }
            Environment::Model(FromModel::PortOf(name)) if *name == database.name => {
                Environment::Literal(database.port().to_string())
            }
            _ => continue,
        };
    }
}
