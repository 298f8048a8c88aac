//! Groups services into the clusters of their products, and derives the connections between members.

use std::collections::{BTreeMap, BTreeSet};

use super::Resolver;
use crate::diagnostic::Diagnostic;
use crate::document::{Quorum, Scope};
use crate::scalar::{self, Name, Ports};
use crate::topology::{Membership, Service, ServiceId, Topology, Traffic, TrafficTarget};

/// Sets the members and the common features of each cluster.
pub(super) fn join(services: &mut [Service]) {
    let key = |product: &Membership| (product.name.clone(), product.cluster.to_ascii_lowercase());
    let mut clusters: BTreeMap<_, (Vec<ServiceId>, BTreeSet<Name>)> = BTreeMap::new();
    for (id, _, product) in with_product(services) {
        let (members, features) = clusters.entry(key(product)).or_default();
        members.push(id);
        features.extend(product.features.iter().cloned());
    }
    for product in services.iter_mut().filter_map(|service| service.product.as_mut()) {
        let (members, features) = &clusters[&key(product)];
        product.members.clone_from(members);
        product.features = features.iter().cloned().collect();
    }
}

fn with_product(services: &[Service]) -> impl Iterator<Item = (ServiceId, &Service, &Membership)> {
    let all = services.iter().enumerate();
    all.filter_map(|(position, service)| Some((ServiceId(position), service, service.product.as_ref()?)))
}

impl Resolver<'_> {
    /// Rejects a service that is cut off from the other roles, and a quorum that spans several services.
    pub(super) fn check_clusters(&mut self, services: &[Service]) {
        for (id, service, product) in with_product(services) {
            let others =
                || with_product(services).filter(|(other, _, own)| *other != id && own.name == product.name);
            let needs_others =
                !product.is_voter() || (product.facts.voters.is_empty() && product.cluster.is_assumed());
            let complements = |other: &Membership| {
                other.is_voter() && other.roles.iter().any(|role| !product.roles.contains(role))
            };
            if product.members.len() == 1
                && needs_others
                && let Some((_, other, theirs)) = others().find(|(_, _, other)| complements(other))
            {
                self.error(
                    Diagnostic::error(
                        "missing-key",
                        format!("`{}` is alone in its cluster", service.name),
                        product.span,
                    )
                    .also(theirs.span, format!("`{}` is in the cluster `{}`", other.name, *theirs.cluster))
                    .why("the firewall blocks connections between different clusters")
                    .help("give the services of one cluster the same `cluster: NAME`"),
                );
            }
            let shares_vote = |other: &Membership| {
                let mut common = product.clone();
                common.roles.retain(|role| other.roles.contains(role));
                other.members.contains(&id) && common.is_voter()
            };
            if product.facts.quorum == Quorum::Majority
                && service.quorum.is_assumed()
                && let Some((_, other, theirs)) = others()
                    .find(|(at, other, theirs)| *at < id && other.quorum.is_assumed() && shares_vote(theirs))
            {
                self.error(
                    Diagnostic::error(
                        "missing-key",
                        format!("`{}` and `{}` vote in one cluster", other.name, service.name),
                        product.span,
                    )
                    .also(theirs.span, "the other voters")
                    .why("a majority is counted for each service, so `simulate` and `plan` would be wrong")
                    .help(
                        "list all voters in the `placement` of one service; write `quorum: one` for members \
                             without a vote, or `quorum: majority` for a separate vote",
                    ),
                );
            }
        }
    }

    /// Adds the connections between the members of each cluster to their `traffic-to`.
    pub(in super::super) fn member_traffic(&mut self, topology: &mut Topology) {
        self.check_client_ports(topology);
        for position in 0..topology.services.len() {
            for traffic in self.traffic_to_members(topology, ServiceId(position)) {
                let all = &mut topology.parts.services[position].traffic_to;
                let covers = |own: &Traffic| {
                    (&own.to, own.ports, own.through) == (&traffic.to, traffic.ports, None)
                        && [Scope::EveryNode, traffic.scope].contains(&own.scope)
                };
                if !all.iter().any(covers) {
                    all.push(traffic);
                }
            }
        }
    }

    fn traffic_to_members(&mut self, topology: &Topology, client: ServiceId) -> Vec<Traffic> {
        let mut all = Vec::new();
        let Some(product) = &topology[client].product else { return all };
        for id in product.members.iter().copied() {
            let server = &topology[id];
            let instances = server.placement.len();
            let Some(theirs) = server.product.as_ref().filter(|_| id != client || instances > 1) else {
                continue;
            };
            let is_spread = server.placement.iter().collect::<BTreeSet<_>>().len() == instances;
            for port in theirs.open_ports().filter(|port| product.uses(port)) {
                let ports = match port.port.value {
                    scalar::Traffic::Ports(ports) => ports,
                    scalar::Traffic::Protocol(number) => Ports::of_protocol(number),
                    scalar::Traffic::Icmp | scalar::Traffic::Any => continue,
                };
                if port.ports().is_some() && !server.listen.iter().any(|own| port.is_among(*own)) {
                    self.error(unlisted(server, theirs, ports));
                }
                all.push(Traffic {
                    word: server.name.clone(),
                    to: TrafficTarget::Services(vec![id]),
                    ports: Some(ports),
                    through: None,
                    scope: if id == client && is_spread { Scope::OtherNodes } else { Scope::EveryNode },
                    span: product.span,
                });
            }
        }
        all
    }

    /// Rejects a `traffic-to` without a port if the server has ports only for members and operators.
    fn check_client_ports(&mut self, topology: &Topology) {
        let of_services = topology.services.iter().flat_map(|service| &service.traffic_to);
        let of_pools = topology.pools.iter().flat_map(|pool| pool.traffic_to.iter());
        let of_externals = topology.externals.iter().flat_map(|external| &external.traffic_to);
        for traffic in
            of_services.chain(of_pools).chain(of_externals).filter(|traffic| traffic.ports.is_none())
        {
            let TrafficTarget::Services(ids) = &traffic.to else { continue };
            if ids.iter().all(|id| topology[*id].client_ports().next().is_none())
                && let Some(ports) = ids.iter().find_map(|id| topology[*id].listen.first())
            {
                self.error(
                    Diagnostic::error("missing-port", format!("`{}` has no port for clients", traffic.word), traffic.span)
                        .why("its product has ports only for members and operators, and members need no `traffic-to`")
                        .help(format!("remove the entry, or name a port: `{}:{ports}`", traffic.word)),
                );
            }
        }
    }
}

fn unlisted(server: &Service, product: &Membership, ports: Ports) -> Diagnostic {
    Diagnostic::error("missing-port", format!("`listen` of `{}` lacks {ports}", server.name), product.span)
        .why(format!("`listen` replaces the ports of {}, and its members connect to this one", product.facts.title))
        .help("add the port or remove `listen`; if the members use another port, define your own product under `products`")
}
