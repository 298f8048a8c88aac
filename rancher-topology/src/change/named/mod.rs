//! The changes with names in place of handles. serde and `rancher-gen diff` print the same values, and `text` their lines.

pub mod data;
mod text;

use schemars::JsonSchema;
use serde::Serialize;

use self::data::Data;
pub use self::text::few;
use super::{
    Changes, Ends, Life, ListeningChange, PlacementChange, Quorum, QuorumChange, TrafficChange, ValueChange,
};
use crate::reach::names::{addresses_of, all_names, services};
use crate::topology::{NodeId, Topology};

/// A line of text, with an optional example.
type Line = (String, Option<String>);

/// The differences between two topologies, by name.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub struct NamedChanges {
    /// IPv4 traffic that only one topology allows; null if there are too many distinct endpoints to compare.
    pub traffic: Option<Vec<Traffic>>,
    /// Changes to IPv6 rules. A topology has no IPv6 addresses.
    over_ipv6: Vec<Value>,
    /// Changes to outbound rules that nothing enforces. They change no `traffic`.
    unenforced_rules: Vec<Value>,
    /// The mode of `container-firewall`, and the declared connections of the services that it covers.
    container_firewall: Vec<Value>,
    /// Ports whose listener changes, on machines that are in both topologies.
    listening: Vec<Listening>,
    /// Listeners and targets of load balancers.
    load_balancers: Vec<Value>,
    /// Changes to nodes and to the placement of services.
    placement: Vec<Placement>,
    /// Stored data that services can no longer find or read, and how to keep it.
    data: Vec<Data>,
    /// Changes to the number of containers that a service needs.
    quorum: Vec<QuorumOf>,
    /// Changes to addresses and networks.
    addresses: Vec<Value>,
    /// Changes to the versions of Kubernetes, Rancher and cert-manager.
    versions: Vec<Value>,
    /// The lines for `traffic`, under their titles.
    #[serde(skip)]
    pub traffic_sections: Vec<(&'static str, Vec<Line>)>,
    /// The lines for all other fields.
    #[serde(skip)]
    pub other_sections: Vec<(&'static str, Vec<String>)>,
}

/// Traffic that only one of the topologies allows.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Traffic {
    /// `newly admitted`, `newly refused`, `possibly newly admitted`, `possibly newly refused`.
    pub kind: &'static str,
    /// The clients.
    pub from: Vec<Parties>,
    /// The servers.
    pub to: Vec<Parties>,
    /// Ports and protocols: `2181/tcp`, `8000-8100/udp`, `icmp`, `other protocols`.
    pub services: Vec<String>,
    /// The current or former listeners on these ports; empty if there are none, null if unknown.
    listening: Option<Vec<String>>,
    example: Packet,
}

/// Endpoints that both topologies treat as one class.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Parties {
    /// The nodes, load balancer or database; `internet` for public addresses; empty for other addresses.
    pub names: Vec<String>,
    /// Addresses, as networks.
    pub addresses: Vec<String>,
    /// `stays`, `comes` or `goes`.
    life: &'static str,
}

/// A packet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
struct Packet {
    /// An address, or the endpoint's name if it has no fixed address.
    source: String,
    /// An address or a name, like `source`.
    destination: String,
    /// `2181/tcp`, `icmp`, `other protocols`.
    service: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
struct Listening {
    at: Parties,
    services: Vec<String>,
    before: Vec<String>,
    after: Vec<String>,
}

/// A changed value. `before` is null if it was added, `after` if it was removed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
struct Value {
    what: String,
    before: Option<String>,
    after: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
struct Placement {
    /// `node` or `service`.
    what: &'static str,
    /// The name of the node or service.
    name: String,
    /// `comes` or `goes`; `grows`, `shrinks` or `moves` (a service); `is renamed` (a node).
    change: &'static str,
    /// The nodes that a service is added to, or the old name of a renamed node.
    more: Vec<String>,
    /// The nodes that a service is removed from.
    gone: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
struct QuorumOf {
    service: String,
    before: Option<Members>,
    after: Option<Members>,
}

/// The size of a quorum, in containers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
struct Members {
    members: usize,
    needed: usize,
    tolerated: usize,
}

/// Both topologies, which give the handles of their changes a meaning.
pub(super) struct Comparison<'a> {
    pub(super) old: &'a Topology,
    pub(super) new: &'a Topology,
    pub(super) changes: &'a Changes,
}

impl Comparison<'_> {
    pub(super) fn named(&self) -> NamedChanges {
        let changes = self.changes;
        let traffic = |change: &TrafficChange| Traffic {
            kind: change.kind.as_str(),
            from: change.from.iter().map(|ends| self.parties(ends)).collect(),
            to: change.to.iter().map(|ends| self.parties(ends)).collect(),
            services: services(&change.services),
            listening: change.listening.clone(),
            example: Packet {
                source: change.example.source.clone(),
                destination: change.example.destination.clone(),
                service: change.example.service.to_string(),
            },
        };
        let listening = |change: &ListeningChange| Listening {
            at: self.parties(&change.at),
            services: services(&change.services),
            before: change.before.clone(),
            after: change.after.clone(),
        };
        let value = |change: &ValueChange| Value {
            what: change.what.clone(),
            before: change.before.clone(),
            after: change.after.clone(),
        };
        let members = |quorum: Quorum| Members {
            members: quorum.members,
            needed: quorum.needed,
            tolerated: quorum.tolerated(),
        };
        let quorum = |change: &QuorumChange| QuorumOf {
            service: change.service.clone(),
            before: change.before.map(members),
            after: change.after.map(members),
        };
        let mut named = NamedChanges {
            traffic: changes.traffic.as_ref().map(|all| all.iter().map(traffic).collect()),
            over_ipv6: changes.over_v6.iter().map(value).collect(),
            unenforced_rules: changes.unenforced_rules.iter().map(value).collect(),
            container_firewall: changes.container_firewall.iter().map(value).collect(),
            listening: changes.listening.iter().map(listening).collect(),
            load_balancers: changes.load_balancers.iter().map(value).collect(),
            placement: changes.placement.iter().map(|change| self.placement(change)).collect(),
            data: data::all(self.old, self.new, &changes.data),
            quorum: changes.quorum.iter().map(quorum).collect(),
            addresses: changes.addresses.iter().map(value).collect(),
            versions: changes.versions.iter().map(value).collect(),
            traffic_sections: self.traffic_sections(),
            other_sections: Vec::new(),
        };
        named.other_sections = self.other_sections(&named.data);
        named
    }

    fn topology(&self, life: Life) -> &Topology {
        if life == Life::Goes { self.old } else { self.new }
    }

    fn placement(&self, change: &PlacementChange) -> Placement {
        let (old, new) = (self.old, self.new);
        let nodes = |topology: &Topology, nodes: &[NodeId]| {
            nodes.iter().map(|node| topology[*node].name.to_string()).collect::<Vec<_>>()
        };
        let row = |what, name: &str, change| Placement {
            what,
            name: name.to_owned(),
            change,
            more: Vec::new(),
            gone: Vec::new(),
        };
        match change {
            PlacementChange::NodeComes(id) => row("node", &new[*id].name, "comes"),
            PlacementChange::NodeGoes(id) => row("node", &old[*id].name, "goes"),
            PlacementChange::NodeRenamed(before, after) => {
                Placement { more: nodes(old, &[*before]), ..row("node", &new[*after].name, "is renamed") }
            }
            PlacementChange::ServiceComes(id) => {
                Placement { more: nodes(new, &new[*id].placement), ..row("service", &new[*id].name, "comes") }
            }
            PlacementChange::ServiceGoes(id) => {
                Placement { gone: nodes(old, &old[*id].placement), ..row("service", &old[*id].name, "goes") }
            }
            PlacementChange::ServiceMoves { service, comes, goes } => Placement {
                more: nodes(new, comes),
                gone: nodes(old, goes),
                ..row(
                    "service",
                    &new[*service].name,
                    match (comes.is_empty(), goes.is_empty()) {
                        (false, true) => "grows",
                        (true, false) => "shrinks",
                        _ => "moves",
                    },
                )
            },
        }
    }

    fn parties(&self, ends: &Ends) -> Parties {
        let topology = self.topology(ends.life);
        Parties {
            names: all_names(topology, &ends.members),
            addresses: addresses_of(topology, &ends.members),
            life: match ends.life {
                Life::Stays => "stays",
                Life::Comes => "comes",
                Life::Goes => "goes",
            },
        }
    }
}
