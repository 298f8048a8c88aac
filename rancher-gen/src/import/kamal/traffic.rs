//! Guesses the connections between services. On one server, they open no port.

use std::collections::{HashMap, HashSet};

use indexmap::IndexSet;
use rancher_topology::foreign::{Client, client_port};
use rancher_topology::scalar::{Ports, Publish};

use super::{Converter, Service};
use crate::import::compose::Value;
use crate::import::service::traffic::{listen_on, usual_port};

impl Converter<'_> {
    pub(super) fn traffic(&mut self) {
        let guesses: Vec<_> = self.finished.iter().map(|client| servers_of(client, &self.finished)).collect();
        for (client, servers) in guesses.into_iter().enumerate() {
            for (server, port) in servers {
                let Service { name, new, .. } = &mut self.finished[server];
                if !new["listen"].items().iter().any(|heard| heard.word().parse().ok() == Some(port)) {
                    listen_on(new, port);
                }
                let entry = Value::new(format!("{name}:{port}"));
                self.finished[client].new.push("traffic-to", entry);
            }
        }
    }
}

/// Returns the positions of a client's servers, each with its port.
fn servers_of(client: &Service, services: &[Service]) -> IndexSet<(usize, Ports)> {
    let mut hosts = HashMap::new();
    let mut texts = Client {
        variables: client.new["environment"].entries().map(|(name, value)| (name, value.word())).collect(),
        command: client.new["command"].items().iter().map(Value::word).collect(),
        dependencies: Vec::new(),
    };
    let neighbours = services.iter().filter(|service| client.shares_deployment_with(service));
    let own_aliases: HashSet<&str> =
        neighbours.flat_map(|service| service.new["aliases"].items()).map(Value::word).collect();
    for server in services.iter().filter(|server| server.name != client.name && can_reach(client, server)) {
        let shares_deployment = client.shares_deployment_with(server);
        for alias in server.new["aliases"].items() {
            // Staging can have the same aliases as production, and each means its own service.
            if shares_deployment || !own_aliases.contains(alias.word()) {
                hosts.insert(alias.word(), server.name.as_str());
            }
            // The URL of a database is usually a secret, so no text names it.
            if client.is_role() && shares_deployment && client_port(server.new["image"].word()).is_some() {
                texts.dependencies.push(alias.word());
            }
        }
    }
    let mut servers = IndexSet::new();
    for (name, port) in texts.servers(&hosts) {
        let Some(position) = services.iter().position(|server| server.name == name) else { continue };
        servers.extend(port.or_else(|| usual_port(&services[position].new)).map(|port| (position, port)));
    }
    servers
}

/// Kamal's network ends at the server.
fn can_reach(client: &Service, server: &Service) -> bool {
    let mut ports =
        server.new["publish"].items().iter().filter_map(|port| port.word().parse::<Publish>().ok());
    client.servers.is_subset(&server.servers) || ports.any(|port| !port.is_on_loopback())
}
