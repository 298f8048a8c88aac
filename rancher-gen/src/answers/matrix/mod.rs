//! The answer of `matrix FILE`. Its JSON Schema is generated from the same types.

mod services;
mod summary;

use rancher_topology::Topology;
use rancher_topology::flow::ConnectionEndpoint;
use rancher_topology::policy::Verdict;
use rancher_topology::reach::{Class, Matrix, Opening, ReachEndpoint};
use schemars::JsonSchema;
use serde::Serialize;

pub(crate) use services::{ByService, by_service};
pub(crate) use summary::{Summary, service, summary};

use super::names::{self, addresses_of};

/// All allowed IPv4 connections.
#[derive(Serialize, JsonSchema)]
#[schemars(title = "Matrix")]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Printed {
    /// Groups of endpoints with the same inbound access, outbound access and listeners.
    classes: Vec<Alike>,
    /// The allowed traffic between classes. All other IPv4 traffic on the selected ports is blocked.
    openings: Vec<Open>,
    /// Descriptions of the IPv6 rules. The topology has no IPv6 addresses.
    over_ipv6: Vec<String>,
    /// The rules of load balancers that have `clients`. Other clients can connect to the port, and get the status 403.
    restricted: Vec<Restricted>,
    /// With `--services`: the open connections by service.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub services: Option<Vec<ByService>>,
}

/// Requests that a load balancer forwards only for some endpoints.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Restricted {
    /// The name of the load balancer.
    load_balancer: String,
    /// The port of its listener.
    pub port: u16,
    /// Patterns for the host. Empty for every host.
    hosts: Vec<String>,
    /// Patterns for the path. Empty for every path.
    paths: Vec<String>,
    /// The names of the endpoints.
    clients: Vec<String>,
}

impl Restricted {
    /// Describes the rule: `sites:443 admin.example.com: only office`.
    pub(crate) fn words(&self) -> String {
        let condition = [&self.hosts[..], &self.paths[..]].concat().join(" ");
        format!("{}:{} {condition}: only {}", self.load_balancer, self.port, self.clients.join(", "))
    }
}

/// Returns the rules with `clients`, in the order of the file.
pub(crate) fn restricted(topology: &Topology) -> Vec<Restricted> {
    let mut all = Vec::new();
    for balancer in &topology.load_balancers {
        for listener in &balancer.listeners {
            let rules = listener.rules.iter().filter(|rule| !rule.settings.clients.is_empty());
            all.extend(rules.map(|rule| Restricted {
                load_balancer: balancer.name.to_string(),
                port: listener.listen.port,
                hosts: rule.hosts.clone(),
                paths: rule.paths.clone(),
                clients: rule.settings.clients.iter().map(|client| client.name.to_string()).collect(),
            }));
        }
    }
    all
}

/// A class of equivalent endpoints.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
struct Alike {
    /// The names of the nodes, load balancer or database. `internet` for public addresses; empty for other addresses.
    names: Vec<String>,
    /// The addresses, as networks. Empty if they are unknown before deployment.
    addresses: Vec<String>,
    /// The listeners, or null if unknown.
    listening: Option<Vec<Listens>>,
}

/// A listener and its ports.
#[derive(Serialize, JsonSchema)]
struct Listens {
    /// The ports: `2181/tcp`, `80-81/tcp`.
    ports: String,
    /// The service or the mesh of tunnels; `itself` for the node, the load balancer or the database.
    by: String,
}

/// Allowed traffic from one class to another.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Open {
    /// The index of the source class, from 0.
    pub from: usize,
    /// The index of the destination class. If it equals `from`, the traffic is between different members.
    pub to: usize,
    /// The ports and protocols: `2181/tcp`, `8000-8100/udp`, `icmp`, `other protocols`.
    pub services: Vec<String>,
    /// `possibly` if the answer depends on addresses that are unknown before deployment.
    pub admitted: Certainty,
    /// The listeners on these ports. Empty if there are none; null if unknown.
    pub listening: Option<Vec<String>>,
}

#[derive(Serialize, JsonSchema, Clone, Copy)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Certainty {
    Certainly,
    Possibly,
}

impl Certainty {
    const fn of(verdict: Verdict) -> Self {
        match verdict {
            Verdict::Yes => Self::Certainly,
            Verdict::Possible | Verdict::No => Self::Possibly,
        }
    }

    pub(crate) const fn as_str(self) -> &'static str {
        match self {
            Self::Certainly => "certainly",
            Self::Possibly => "possibly",
        }
    }
}

pub(crate) fn json(
    topology: &Topology,
    matrix: &Matrix,
    openings: &[Opening],
    over_ipv6: Vec<String>,
) -> Printed {
    Printed {
        classes: matrix.classes().iter().map(|class| alike(topology, class)).collect(),
        openings: openings.iter().map(|opening| open(topology, opening)).collect(),
        over_ipv6,
        restricted: restricted(topology),
        services: None,
    }
}

fn alike(topology: &Topology, class: &Class) -> Alike {
    let name = |member: &ReachEndpoint| match member {
        ReachEndpoint::End(end) => Some(end.name(topology)),
        ReachEndpoint::Internet(_) => Some("internet".to_owned()),
        ReachEndpoint::Addresses(_) => None,
    };
    let listening = class.listening.as_ref().map(|all| {
        let all = all.iter();
        all.map(|own| Listens { ports: own.ports.to_string(), by: own.by.name(topology).to_owned() })
            .collect()
    });
    let mut addresses = addresses_of(topology, &class.members);
    if let ReachEndpoint::End(ConnectionEndpoint::LoadBalancer(id)) = class.members[0] {
        addresses.extend(topology[id].virtual_address().map(|own| format!("{own}/32")));
    }
    Alike {
        names: match class.members[0].externals(topology).as_slice() {
            [] => class.members.iter().filter_map(name).collect(),
            all => all.iter().map(|id| topology[*id].name.to_string()).collect(),
        },
        addresses,
        listening,
    }
}

pub(crate) fn open(topology: &Topology, opening: &Opening) -> Open {
    let Opening { from, to, services, verdict, listening, .. } = opening;
    Open {
        from: *from,
        to: *to,
        services: names::services(services),
        admitted: Certainty::of(*verdict),
        listening: listening
            .as_ref()
            .map(|all| all.iter().map(|own| own.name(topology).to_owned()).collect()),
    }
}
