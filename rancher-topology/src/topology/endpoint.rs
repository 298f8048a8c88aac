//! Looks up endpoints by name: parts of the topology, the internet, or address ranges.

use std::fmt;
use std::net::IpAddr;

use ipnet::IpNet;

use super::{
    DatabaseId, ExternalId, InstanceId, LoadBalancerId, NodeId, PoolId, ServiceId, Topology, Traffic,
    TrafficTarget,
};
use crate::diagnostic::nearest;
use crate::names::{NameError, Names};

/// A client or server as a user names it. [`Topology::endpoints_named`] looks the name up.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Endpoint {
    /// Public addresses outside the cluster's network.
    Internet,
    /// A range of addresses.
    Network(IpNet),
    /// A node itself.
    Node(NodeId),
    /// The nodes of a pool.
    Pool(PoolId),
    /// Every instance of a service.
    Service(ServiceId),
    /// One container of a service.
    Instance(InstanceId),
    /// A load balancer.
    LoadBalancer(LoadBalancerId),
    /// A database.
    Database(DatabaseId),
    /// An entry of `endpoints`.
    External(ExternalId),
}

/// The error for a name that does not resolve to an endpoint.
#[derive(Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum EndpointError {
    /// The name is unknown. Contains a similar name, if there is one.
    Unknown(Option<String>),
    /// The text looks like an address or CIDR, but is invalid.
    NoAddress,
    /// The name is ambiguous. Contains the qualified name of each match.
    Several(Vec<String>),
    /// The name belongs to a tunnel, which is not an endpoint. Contains the service behind the tunnel.
    Tunnel(String),
    /// The service has no container on that node. Contains valid `NAME@NODE` alternatives.
    Elsewhere(Vec<String>),
}

/// A `main` prints this form of its error, so it is the message.
impl fmt::Debug for EndpointError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self}")
    }
}

impl EndpointError {
    /// Returns the error message for the name `word`.
    #[must_use]
    pub fn of(&self, word: &str) -> String {
        match self {
            Self::Unknown(_) => format!("there is nothing called `{word}`"),
            Self::NoAddress => format!("`{word}` is not a valid address or CIDR"),
            Self::Several(_) => format!("`{word}` is ambiguous"),
            Self::Tunnel(_) => format!("`{word}` is a tunnel"),
            Self::Elsewhere(words) if words.is_empty() => format!("`{word}` is not a container"),
            Self::Elsewhere(_) => format!("there is no `{word}`"),
        }
    }
}

/// The error does not hold the name. [`EndpointError::of`] words a message with it.
impl fmt::Display for EndpointError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unknown(None) => f.write_str("no endpoint has this name"),
            Self::Unknown(Some(near)) => write!(f, "no endpoint has this name; did you mean `{near}`?"),
            Self::NoAddress => f.write_str("the endpoint is not a valid address or CIDR"),
            Self::Several(names) => write!(f, "the name is ambiguous: {}", names.join(", ")),
            Self::Tunnel(service) => write!(f, "the name is that of a tunnel to `{service}`"),
            Self::Elsewhere(_) => f.write_str("the node has no such container"),
        }
    }
}

impl std::error::Error for EndpointError {}

impl Traffic {
    /// Returns the server's name as it is written in a topology file.
    #[must_use]
    pub fn endpoint<'t>(&'t self, topology: &'t Topology) -> &'t str {
        match self.to {
            TrafficTarget::Pool(id) => &topology[id].endpoint,
            _ => &self.word,
        }
    }
}

impl Topology {
    /// Resolves a name to its endpoints.
    ///
    /// Accepts `internet`, an address, a CIDR, or the name of a pool, node, service, role, database, load balancer or
    /// container. A role resolves to all its services. `zookeeper@mgmt-host-2` selects the containers on one node.
    ///
    /// A prefix such as `service:NAME` or `node:NAME` resolves an ambiguous name. Without a prefix, a service takes
    /// precedence over a pool.
    ///
    /// # Errors
    /// When the name is unknown or ambiguous.
    pub fn endpoints_named(&self, word: &str) -> Result<Vec<Endpoint>, EndpointError> {
        if word == "internet" {
            return Ok(vec![Endpoint::Internet]);
        }
        if let Ok(address) = word.parse::<IpAddr>() {
            return Ok(vec![Endpoint::Network(address.into())]);
        }
        if let Ok(network) = word.parse::<IpNet>() {
            return Ok(vec![Endpoint::Network(network.trunc())]);
        }
        match word.rsplit_once('@') {
            Some(("internet", _)) => Err(EndpointError::Elsewhere(Vec::new())),
            Some((what, node)) => self.on_node(what, node),
            None => self.named(word).map_err(|wrong| match wrong {
                EndpointError::Unknown(_) if is_like_address(word) => EndpointError::NoAddress,
                wrong => wrong,
            }),
        }
    }

    fn on_node(&self, what: &str, node: &str) -> Result<Vec<Endpoint>, EndpointError> {
        let Some(id) = self.node_named(node) else {
            let near = nearest(node, self.nodes.iter().map(|node| node.name.as_str()));
            return Err(EndpointError::Unknown(near.map(|near| format!("{what}@{near}"))));
        };
        let named = self.named(what).map_err(|wrong| match wrong {
            EndpointError::Unknown(near) => EndpointError::Unknown(near.map(|near| format!("{near}@{node}"))),
            EndpointError::Several(names) => {
                EndpointError::Several(names.into_iter().map(|name| format!("{name}@{node}")).collect())
            }
            other => other,
        })?;
        let instances: Vec<InstanceId> = named
            .into_iter()
            .flat_map(|endpoint| match endpoint {
                Endpoint::Service(service) => self.instances_of(service).collect(),
                Endpoint::Instance(instance) => vec![instance],
                _ => Vec::new(),
            })
            .collect();
        let here: Vec<Endpoint> = instances
            .iter()
            .filter(|instance| self[**instance].node == id)
            .map(|instance| Endpoint::Instance(*instance))
            .collect();
        if here.is_empty() {
            let mut nodes: Vec<NodeId> = instances.iter().map(|instance| self[*instance].node).collect();
            nodes.sort_unstable();
            nodes.dedup();
            let words = nodes.iter().take(3).map(|node| format!("{what}@{}", self[*node].name));
            return Err(EndpointError::Elsewhere(words.collect()));
        }
        Ok(here)
    }

    fn named(&self, word: &str) -> Result<Vec<Endpoint>, EndpointError> {
        let names = self.endpoint_names();
        // A pool and its only node are not ambiguous, nor are a service and its only container.
        let precedence = [("pool", "node"), ("service", "container"), ("service", "pool")];
        names.find(word, &precedence).map_err(|error| match error {
            NameError::Unknown(name) => {
                let tunnel = self.meshes.iter().find(|mesh| {
                    mesh.name.as_str() == name
                        || mesh
                            .services
                            .iter()
                            .any(|id| self[*id].name.as_str() == name || self[*id].role.as_str() == name)
                });
                if let Some(mesh) = tunnel {
                    return EndpointError::Tunnel(self[mesh.carries].name.to_string());
                }
                EndpointError::Unknown(nearest(name, names.all().chain(["internet"])).map(str::to_owned))
            }
            NameError::Ambiguous(mut words) => {
                words.sort_unstable();
                EndpointError::Several(words)
            }
        })
    }

    /// Returns the endpoint names with their kinds.
    fn endpoint_names(&self) -> Names<'_, Endpoint> {
        let mut all = Names::new();
        for id in self.pool_ids() {
            all.add("pool", self[id].name.as_str(), Endpoint::Pool(id));
        }
        for id in self.node_ids() {
            all.add("node", self[id].name.as_str(), Endpoint::Node(id));
        }
        for id in self.external_ids() {
            let own = if self[id].is_internet() { Endpoint::Internet } else { Endpoint::External(id) };
            all.add("endpoint", self[id].name.as_str(), own);
        }
        for id in self.database_ids() {
            all.add("database", self[id].name.as_str(), Endpoint::Database(id));
        }
        for id in self.load_balancer_ids() {
            all.add("load-balancer", self[id].name.as_str(), Endpoint::LoadBalancer(id));
        }
        for id in self.service_ids().filter(|id| !self[*id].kind.is_tunnel()) {
            let service = &self[id];
            all.add("service", service.name.as_str(), Endpoint::Service(id));
            if service.role != service.name {
                all.add("service", service.role.as_str(), Endpoint::Service(id));
            }
            if service.naming == crate::document::Naming::Numbered {
                for instance in self.instances_of(id) {
                    all.add(
                        "container",
                        self.container_name(instance).to_string(),
                        Endpoint::Instance(instance),
                    );
                }
            }
        }
        all
    }
}

/// Returns whether `word` looks like a mistyped address.
fn is_like_address(word: &str) -> bool {
    let is_one = |c: char| c.is_ascii_hexdigit() || matches!(c, '.' | ':' | '/' | '-');
    let begins = word.starts_with(|c: char| c.is_ascii_digit()) && word.contains(['.', ':']);
    (begins || word.matches(':').count() > 1) && word.chars().all(is_one)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::Endpoint;
    use crate::flow::{FlowEndpoint, FlowGraph};
    use crate::topology::{PoolId, ServiceId};
    use crate::validate;

    #[test]
    fn a_service_takes_precedence_over_a_pool_of_the_same_name() {
        let text = "
name: shop
network: {name: lab, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}
nodes:
  web: {count: 2, first-address: {a: 10.0.1.10}, os: debian-13, engine: docker-29}
services:
  web: {image: 'nginx:1.29.1', placement: web, publish: ['80:80']}
  watch: {image: 'watch:1.0.0', placement: web, traffic-to: ['web:80', 'service:web', 'pool:web:22']}
assert: [watch can reach web on 80]
";
        let topology = validate(text).topology.unwrap();
        let (service, pool) = (Endpoint::Service(ServiceId(0)), Endpoint::Pool(PoolId(0)));
        assert_eq!(topology.endpoints_named("web"), Ok(vec![service]));
        assert_eq!(topology.endpoints_named("service:web"), Ok(vec![service]));
        assert_eq!(topology.endpoints_named("pool:web"), Ok(vec![pool]));
        let flows = FlowGraph::of(&topology);
        let mut servers: Vec<&str> =
            flows.from(FlowEndpoint::Service(ServiceId(1))).map(|flow| flow.server.name(&topology)).collect();
        servers.dedup();
        assert_eq!(servers, ["web", "pool:web"]);
    }
}
