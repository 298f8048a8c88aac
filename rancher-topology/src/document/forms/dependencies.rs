//! Compose's `depends_on`, which becomes the start order and the connections of a service.

use std::collections::HashMap;

use indexmap::{IndexMap, IndexSet};

use super::correction::Correction;
use super::{Forms, PUBLISH};
use crate::diagnostic::Edit;
use crate::document::ClientPort;
use crate::document::conversion::{Client, usual_port};
use crate::document::source::{Kind, NodeId};
use crate::document::words::list;
use crate::scalar::{Ports, Protocol};

const DEPENDS_ON: &[&str] = &["depends_on", "depends-on"];

/// The services of the file by their names.
pub(super) type Services = IndexMap<String, NodeId>;

/// The servers of a client, each with its port.
type Connections = Vec<(String, Ports)>;

/// A key that another service needs, so that a dependency on it means the same as in Compose.
struct Addition {
    service: String,
    key: &'static str,
    value: String,
}

impl Forms<'_> {
    pub(super) fn convert_dependencies(&mut self, services: &Services, client_port: ClientPort) {
        let hosts = self.hosts_of(services);
        let hosts = hosts.iter().map(|(host, service)| (host.as_str(), service.as_str())).collect();
        let connections: Vec<Connections> =
            services.keys().map(|client| self.connections(client, services, &hosts, client_port)).collect();
        // A server gets one `listen`, for all its clients.
        let mut asked: HashMap<&str, IndexSet<Ports>> = HashMap::new();
        for (server, port) in connections.iter().flatten() {
            asked.entry(server).or_default().insert(*port);
        }

        let mut users: HashMap<_, usize> = HashMap::new();
        for (_, value) in services.values().filter_map(|service| self.find(*service, DEPENDS_ON)) {
            *users.entry(self.span(value)).or_default() += 1;
        }
        // A job waits and is awaited across nodes.
        let is_server = |name: &str| hosts.contains_key(name);
        for ((client, service), connections) in services.iter().zip(&connections) {
            let Some((position, value)) = self.find(*service, DEPENDS_ON) else { continue };
            // Another user of a shared block can be on the node of its server.
            let is_own = users.get(&self.span(value)) == Some(&1);
            let Some(dependencies) =
                self.dependencies(*service).filter(|_| self.find(*service, &["after"]).is_none())
            else {
                continue;
            };
            let (distant, near): (Vec<_>, Vec<_>) =
                dependencies.iter().map(|(name, _)| name.as_str()).partition(|name| {
                    is_own
                        && is_server(client)
                        && is_server(name)
                        && services.get(*name).is_some_and(|server| self.are_apart(*service, *server))
                });
            let mut correction = Correction::to([]);
            // The start order ends at the node.
            for (key, names) in [("after", near), ("requires", distant)] {
                if !names.is_empty() {
                    correction.entries.push((key.to_owned(), list(names)));
                }
            }
            if !connections.is_empty() {
                let entries: Vec<String> =
                    connections.iter().map(|(server, port)| format!("{server}:{}", short(*port))).collect();
                correction.entries.push(("traffic-to".to_owned(), list(entries.iter().map(String::as_str))));
            }
            let mut additions = self.for_conditions(&dependencies, services, client_port);
            additions.extend(
                connections
                    .iter()
                    .filter_map(|(server, _)| self.for_ports(server, services, &asked[server.as_str()])),
            );
            self.correct_with_additions(*service, position, correction, services, additions);
        }
    }

    /// True if `requires` can take the place of `after`, because the services share no node.
    fn are_apart(&self, client: NodeId, server: NodeId) -> bool {
        let (Some(of_client), Some(of_server)) = (self.listed_nodes_of(client), self.listed_nodes_of(server))
        else {
            return false;
        };
        self.find(client, &["requires"]).is_none() && of_client.is_disjoint(&of_server)
    }

    /// Returns the nodes of a `placement`, unless a pool has no `hosts`.
    fn listed_nodes_of(&self, service: NodeId) -> Option<IndexSet<&str>> {
        let mut nodes = IndexSet::new();
        for name in self.texts(self.find(service, &["placement"])?.1)? {
            let Some((_, pool)) = self.find(self.section("nodes")?.1, &[name]) else {
                nodes.insert(name);
                continue;
            };
            let hosts = self.tree.entries(self.find(pool, &["hosts"])?.1)?;
            nodes.extend(hosts.iter().filter_map(|(host, _)| self.text(*host)));
        }
        Some(nodes)
    }

    /// Guesses the connections of a service with `depends_on`.
    fn connections(
        &self,
        client: &str,
        services: &Services,
        hosts: &HashMap<&str, &str>,
        client_port: ClientPort,
    ) -> Connections {
        let service = services[client];
        let Some((position, _)) = self.find(service, DEPENDS_ON) else { return Vec::new() };
        // A written `traffic-to` is the user's own list. The users of a shared block can have different servers.
        let is_shared = !self.span(service).contains(self.span(self.entry(service, position).0));
        if is_shared || self.find(service, &["traffic-to", "after"]).is_some() {
            return Vec::new();
        }
        let dependencies = self.dependencies(service).unwrap_or_default();
        let mut connections = Vec::new();
        for (server, port) in self.client(service, &dependencies).servers(hosts) {
            let of_product = self.field(services[server], "image").and_then(client_port);
            let port = port.or_else(|| usual_port(of_product, &self.declared_ports(services[server])));
            connections.extend(port.filter(|_| server != client).map(|port| (server.to_owned(), port)));
        }
        connections
    }

    fn for_conditions(
        &self,
        dependencies: &[(String, String)],
        services: &Services,
        client_port: ClientPort,
    ) -> Vec<Addition> {
        let mut additions = Vec::new();
        for (name, condition) in dependencies {
            let image = services.get(name).and_then(|service| self.field(*service, "image"));
            let (key, value) = match condition.as_str() {
                "service_completed_successfully" => ("job", "true"),
                // The official images of databases have no check of their own.
                "service_healthy" if image.and_then(client_port).is_none() => ("health", "image"),
                _ => continue,
            };
            additions.push(Addition { service: name.clone(), key, value: value.to_owned() });
        }
        additions
    }

    /// Returns the `listen` of a server whose clients ask for more than its published ports.
    fn for_ports(&self, server: &str, services: &Services, asked: &IndexSet<Ports>) -> Option<Addition> {
        let mut ports = self.published_ports(services[server]);
        // With a domain, or in the network of the host, `listen` can make a port public. A guess must not do that.
        let mode = ["network", "network_mode"].iter().find_map(|key| self.find(services[server], &[key]));
        let is_on_host =
            mode.is_some_and(|(_, names)| self.texts(names).is_some_and(|names| names.contains(&"host")));
        if asked.is_subset(&ports)
            || is_on_host
            || self.find(services[server], &["domain", "product", "unit", "run"]).is_some()
        {
            return None;
        }
        ports.extend(asked);
        let ports: Vec<String> = ports.into_iter().map(short).collect();
        Some(Addition { service: server.to_owned(), key: "listen", value: format!("[{}]", ports.join(", ")) })
    }

    fn correct_with_additions(
        &mut self,
        service: NodeId,
        position: usize,
        mut correction: Correction,
        services: &Services,
        additions: Vec<Addition>,
    ) {
        let mut error = self.unknown_key(service, position);
        for Addition { service: name, key, value } in additions {
            let Some(other) = services.get(&name).copied().filter(|other| !self.has(*other, "Service", key))
            else {
                continue;
            };
            let Some(new) = self.value_from(&value, error.labels[0].span) else { continue };
            self.supply(other, key, self.kind(new).clone());
            error.help =
                Some(format!("{}; and `{key}: {value}` in `{name}`", error.help.unwrap_or_default()));
            correction.other_edits.push(Edit::set(None, ["services", &name, key], value));
        }
        self.correct(service, position, error, correction);
    }

    /// Returns the names in the `depends_on` of a service, each with its condition.
    fn dependencies(&self, service: NodeId) -> Option<Vec<(String, String)>> {
        let (_, value) = self.find(service, DEPENDS_ON)?;
        let Some(entries) = self.tree.entries(value) else {
            return Some(
                self.texts(value)?.into_iter().map(|name| (name.to_owned(), String::new())).collect(),
            );
        };
        let mut dependencies = Vec::new();
        for (name, wait) in entries {
            let condition = self.field(*wait, "condition").unwrap_or_default();
            dependencies.push((self.text(*name)?.to_owned(), condition.to_owned()));
        }
        Some(dependencies)
    }

    /// Returns the service behind each name that a container can connect to. A job is no server.
    fn hosts_of(&self, services: &Services) -> HashMap<String, String> {
        let mut hosts = HashMap::new();
        for (name, service) in services {
            if self.find(*service, &["job", "schedule"]).is_none() {
                let container = self.find(*service, &["container_name", "container-name"]);
                hosts.extend(
                    container.and_then(|(_, own)| self.text(own)).map(|own| (own.to_owned(), name.clone())),
                );
                hosts.insert(name.clone(), name.clone());
            }
        }
        for (name, condition) in services.values().filter_map(|service| self.dependencies(*service)).flatten()
        {
            if condition == "service_completed_successfully" {
                hosts.remove(&name);
            }
        }
        hosts
    }

    fn client<'c>(&'c self, service: NodeId, dependencies: &'c [(String, String)]) -> Client<'c> {
        let value_of = |key| self.find(service, &[key]).map(|(_, value)| value);
        let mut client = Client {
            command: value_of("command").and_then(|command| self.texts(command)).unwrap_or_default(),
            dependencies: dependencies.iter().map(|(name, _)| name.as_str()).collect(),
            variables: Vec::new(),
        };
        let Some(variables) = value_of("environment") else { return client };
        if let Kind::Mapping(entries) = self.kind(variables) {
            client
                .variables
                .extend(entries.iter().filter_map(|(name, value)| self.text(*name).zip(self.text(*value))));
        } else {
            client
                .variables
                .extend(self.texts(variables).into_iter().flatten().filter_map(|pair| pair.split_once('=')));
        }
        client
    }

    /// Returns the container's side of the ports under a key.
    fn ports_under(&self, service: NodeId, keys: &[&str]) -> IndexSet<Ports> {
        let items = self.find(service, keys).map_or_default(|(_, value)| self.items(value));
        let texts =
            items.into_iter().filter_map(|item| self.text(item).or_else(|| self.field(item, "target")));
        texts.filter_map(|text| text.trim().rsplit(':').next()?.parse().ok()).collect()
    }

    fn published_ports(&self, service: NodeId) -> IndexSet<Ports> {
        self.ports_under(service, PUBLISH)
    }

    fn declared_ports(&self, service: NodeId) -> IndexSet<Ports> {
        let mut ports = self.published_ports(service);
        ports.extend(self.ports_under(service, &["expose"]));
        ports.extend(self.ports_under(service, &["listen"]));
        ports
    }
}

/// Formats ports as people write them, without the default protocol.
fn short(ports: Ports) -> String {
    if ports.protocol == Protocol::Tcp { ports.range.to_string() } else { ports.to_string() }
}
