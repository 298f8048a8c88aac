//! Paths to hosts that are not part of the cluster, and the names of their addresses.

use ipnet::{IpNet, Ipv4Net};

use super::answer::{ReachEndpoint, Refusal, Via, Way};
use super::enforcement::Enforcement;
use super::path::{Path, Question, covers};
use super::{Reach, ports_of};
use crate::flow::{ConnectionEndpoint, Flow, ends};
use crate::policy::{Direction, Endpoints};
use crate::scalar::Ports;
use crate::topology::{External, ExternalId, Topology};

/// Returns the addresses that represent an endpoint in answers: those of IPv4 if it has any, without nodes.
fn addresses(topology: &Topology, external: &External) -> Endpoints {
    let all = Endpoints::from(external);
    let v4 = all.intersection(&Endpoints::networks([IpNet::V4(Ipv4Net::default())]));
    if v4.is_empty() {
        all
    } else {
        v4.difference(&Endpoints::hosts(topology.nodes.iter().map(|node| node.address)))
    }
}

/// Returns the names of the endpoints that together have exactly these addresses.
pub(super) fn names(topology: &Topology, all: &Endpoints) -> Option<String> {
    let near = topology.externals.iter().filter(|own| Endpoints::from(*own).meets(all));
    let near = near.map(|own| (own.name.as_str(), addresses(topology, own)));
    let (names, parts): (Vec<_>, Vec<_>) = near.filter(|(_, part)| part.is_subset(all)).unzip();
    (Endpoints::union_of(parts) == *all).then(|| names.join(", "))
}

impl ReachEndpoint {
    /// Returns the entries of `endpoints` that contain this endpoint, the smallest first.
    #[must_use]
    pub fn externals(&self, topology: &Topology) -> Vec<ExternalId> {
        match self {
            Self::End(ConnectionEndpoint::External(id)) => vec![*id],
            Self::End(_) => Vec::new(),
            Self::Internet(own) | Self::Addresses(own) => {
                let of = |id: &ExternalId| Endpoints::from(&topology[*id]);
                let mut all: Vec<_> = topology.external_ids().filter(|id| own.is_subset(&of(id))).collect();
                all.sort_by_key(|id| of(id).count_v4());
                all
            }
        }
    }
}

impl Reach<'_> {
    /// Returns the public addresses that no entry of `endpoints` has.
    pub(super) fn strangers(&self) -> Endpoints {
        self.gates.internet().difference(&self.named_addresses())
    }

    pub(super) fn named_addresses(&self) -> Endpoints {
        Endpoints::union_of(self.topology.externals.iter().map(Endpoints::from))
    }

    /// Expands an entry of `endpoints` into its public and its private addresses.
    pub(super) fn external_ends(&self, id: ExternalId) -> Vec<ReachEndpoint> {
        if self.topology[id].is_internet() {
            return vec![ReachEndpoint::Internet(self.strangers())];
        }
        if self.topology[id].is_anywhere() {
            return vec![ReachEndpoint::End(ConnectionEndpoint::External(id))];
        }
        let all = addresses(self.topology, &self.topology[id]);
        let (public, private) = (all.intersection(self.gates.public()), all.difference(self.gates.public()));
        let public = (!public.is_empty()).then_some(ReachEndpoint::Internet(public));
        public.into_iter().chain((!private.is_empty()).then_some(ReachEndpoint::Addresses(private))).collect()
    }

    /// Returns the missing route of a flow that no address of its client can use.
    pub(crate) fn missing_route(&self, client: ExternalId, flow: &Flow) -> Option<Refusal> {
        let (receiver, _) = flow.crossing(self.topology)?;
        let clients = self.external_ends(client);
        ends(self.topology, receiver).into_iter().find_map(|server| {
            let missing =
                clients.iter().map(|client| self.no_route(client, &ReachEndpoint::End(server)).pop());
            missing.collect::<Option<Vec<_>>>()?.pop()
        })
    }

    /// Returns whether packets to and from an endpoint cross the internet.
    pub(super) fn is_on_internet(&self, endpoint: &ReachEndpoint) -> bool {
        match endpoint {
            ReachEndpoint::End(ConnectionEndpoint::External(id)) => {
                self.topology[*id].is_public(&self.topology.network)
            }
            other => matches!(other, ReachEndpoint::Internet(_)),
        }
    }

    /// Returns the addresses that a DNS name may have.
    pub(super) fn addresses_of_host(&self, id: ExternalId) -> Endpoints {
        let nodes = Endpoints::hosts(self.topology.nodes.iter().map(|node| node.address));
        Endpoints::networks(self.topology[id].networks()).difference(&nodes)
    }

    /// Returns the ports that the file lists for a server outside the cluster.
    fn listed_ports(&self, server: &ReachEndpoint) -> Vec<Ports> {
        let all = server.externals(self.topology).into_iter();
        all.flat_map(|id| &self.topology[id].ports).copied().collect()
    }

    /// Returns the ports to check: the listed ones, or else all that the client's rules allow.
    pub(super) fn sockets_outside(&self, client: &ReachEndpoint, server: &ReachEndpoint) -> Vec<Ports> {
        let listed = self.listed_ports(server);
        let Some(member) = self.member(client).filter(|_| listed.is_empty()) else { return listed };
        if let Some(ports) = self.ports_of_confined(client, server) {
            return ports;
        }
        let peers = self.seen(Direction::Outbound, server, false);
        let allowed = ports_of(&self.gates.services(Direction::Outbound, member, &peers));
        // Without any port, the answer would be "blocked".
        if allowed.is_empty() && self.enforcement(Direction::Outbound, member) == Enforcement::Passes {
            return super::every_port().collect();
        }
        allowed
    }

    /// Returns the path to a server outside the cluster. Only routes and rules can block it.
    pub(super) fn to_outside(&self, question: &Question<'_>) -> Way {
        let Question { client, server, ports, .. } = *question;
        let topology = self.topology;
        let mut path = self.cross(Path::new(question), client, server, ports);
        let is_named = |end: &ReachEndpoint| !end.externals(topology).is_empty();
        let (name, listed) = (server.name(topology), self.listed_ports(server));
        let mut doubts = Vec::new();
        if self.member(client).is_none() && (is_named(client) || is_named(server)) {
            doubts.push("this connection does not pass through the cluster".to_owned());
        } else if !listed.is_empty() && !listed.iter().any(|own| covers(*own, ports)) {
            doubts.push(format!("{ports} is not among the `ports` of `{name}`"));
        } else if matches!(server, ReachEndpoint::Addresses(_)) && !is_named(server) {
            doubts = self.may_be_there(server, ports);
            if doubts.is_empty() {
                doubts.push(format!("`{name}` is outside the topology file; declare it under `endpoints`"));
            }
        }
        if let Some(last) = path.last() {
            last.doubts.append(&mut doubts);
        }
        path.done(Via::Direct)
    }
}
