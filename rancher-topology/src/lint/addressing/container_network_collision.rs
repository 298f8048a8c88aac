//! A Docker bridge whose range contains the addresses of other hosts.

use std::collections::BTreeMap;

use ipnet::{IpNet, Ipv4Net};

use super::{listed, named, overlap};
use crate::diagnostic::{Diagnostic, Edit, MOST_PLACES, Severity, Span};
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::Peer;
use crate::topology::{DatabaseId, OverlayId, PoolId, SecurityGroup, SecurityRule};

pub(super) const LINT: Lint = Lint {
    id: "container-network-collision",
    severity: Severity::Warning,
    summary: "A node's container network overlaps the addresses of other hosts.",
    reason: "Docker adds a route to its bridge, which takes precedence over the route to the gateway. Packets for \
             other hosts in that range never leave the node. If no range is configured, newer Docker versions avoid \
             the ranges that they find in use at startup. They then pick a range that is neither documented nor \
             covered by any firewall.",
    source: "ip-route(8): the longest prefix wins; dockerd(8), `--bip` and `--default-address-pool`: docker0 uses \
             172.17.0.0/16 by default.",
    bad: "\
nodes:
  node:
    count: 3
    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}
    os: debian-13
    engine: docker-29
    groups: nodes
    container-networks: 10.0.0.0/22
",
    good: "\
nodes:
  node:
    count: 3
    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}
    os: debian-13
    engine: docker-29
    groups: nodes
    container-networks: 10.200.0.0/22
",
    instead_of: &["peer-outside-network"],
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

/// Addresses that a container network must not overlap.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Other {
    Network,
    Overlay(OverlayId),
    Routed(Ipv4Net),
    /// Another container network on the same nodes.
    Containers(Ipv4Net),
    Database(DatabaseId),
    /// The peer of a rule, and the rule's span.
    Peer(Ipv4Net, Span),
    External(Ipv4Net, Span),
}

/// A container network on the nodes of a pool.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Own {
    /// A bridge that Docker is configured with.
    Engine(Ipv4Net),
    /// The service network.
    Services(Ipv4Net),
    /// An entry of `bridges`.
    Bridge(Ipv4Net),
}

/// A pool, and the span where its container network is declared.
type Holder = (PoolId, Option<Span>);

fn check(cx: &Context<'_>, findings: &mut Findings) {
    // Pools with the same range and the same overlaps share one finding.
    let mut causes: BTreeMap<(Own, Vec<Other>), Vec<Holder>> = BTreeMap::new();
    // `kubernetes-network` covers the other pools.
    for id in cx.topology.pool_ids().filter(|id| cx.topology[*id].engine.distribution().is_none()) {
        let engine = cx.topology[id].container_networks.iter().enumerate();
        let engine = engine.map(|(position, net)| (Own::Engine(*net), stated(cx, id, position)));
        let place = cx.document.network.service_network.as_ref().map(|range| range.span);
        let services = cx.topology.service_network_of(id).map(|net| (Own::Services(net), place));
        let bridges = cx.topology.bridge_ranges(id).into_iter().map(|(bridge, net)| {
            (Own::Bridge(net), cx.document.bridges[bridge.position()].cidr.as_ref().map(|range| range.span))
        });
        // A default range avoids all others.
        for (own, place) in engine.chain(services).chain(bridges.filter(|(_, place)| place.is_some())) {
            let others = collisions(cx, id, own);
            if !others.is_empty() {
                causes.entry((own, others)).or_default().push((id, place));
            }
        }
    }
    for ((own, others), holders) in &causes {
        findings.found.extend(finding(cx, *own, others, holders));
    }
}

fn finding(cx: &Context<'_>, own: Own, others: &[Other], holders: &[Holder]) -> Option<Diagnostic> {
    let names = named(holders.iter().map(|(id, _)| cx.topology[*id].name.as_str()));
    let what: Vec<String> = others.iter().map(|other| other.name(cx)).collect();
    let mut message = format!("the container network of {names} overlaps {}", listed(&what));
    let mut why =
        "the nodes route these addresses to their own bridge, so other hosts in the range are unreachable";
    let range = own.range();
    if holders.iter().all(|(_, place)| place.is_none()) && matches!(own, Own::Engine(_)) {
        message = format!("{message}: `container-networks` is not set, and Docker's default is {range}");
        why = "the nodes cannot reach other hosts in this range, or Docker has picked another, undocumented range";
    }
    let mut stated: Vec<Span> = holders.iter().filter_map(|(_, place)| *place).collect();
    stated.dedup();
    let colliding = others.iter().take(MOST_PLACES).map(|other| other.place(cx, holders[0].0));
    let mut places = stated.iter().map(|span| (*span, range.to_string())).take(MOST_PLACES).chain(colliding);
    let (first, text) = places.next()?;
    let finding = LINT.finding(message, first).here(text);
    let finding = places.fold(finding, |finding, (span, text)| finding.also(span, text)).why(why);
    Some(match (own, stated.first()) {
        (Own::Services(_), Some(span)) => {
            let free = cx.document.free_range().to_string();
            finding.help(format!("write `service-network: {free}`")).suggest(vec![Edit::replace(*span, free)])
        }
        (Own::Services(_), None) => finding.help("set `service-network` under `network` to an unused range"),
        (Own::Bridge(_), _) => finding.help("give the bridge an unused range as `cidr`"),
        (Own::Engine(_), _) => finding.help(
            "give Docker's bridge an unused range (`bip` in daemon.json), and list it under `container-networks`",
        ),
    })
}

fn collisions(cx: &Context<'_>, id: PoolId, own: Own) -> Vec<Other> {
    let (topology, range) = (cx.topology, own.range());
    let pool = &topology[id];
    let mut others = Vec::new();
    others.extend(topology.network.overlap(range).map(|_| Other::Network));
    let overlays = topology.overlays.iter().enumerate().filter(|(_, overlay)| overlap(range, overlay.cidr));
    others.extend(overlays.map(|(position, _)| Other::Overlay(OverlayId(position))));
    others.extend(pool.routed.iter().filter(|net| overlap(range, **net)).map(|net| Other::Routed(*net)));
    if !matches!(own, Own::Engine(_)) {
        let bridges = pool.container_networks.iter().filter(|net| overlap(range, **net));
        others.extend(bridges.map(|net| Other::Containers(*net)));
    }
    // Addresses inside the network are already reported as `Other::Network`. A rule for the whole range of a Docker
    // bridge means the containers. A rule for the range of the service network means other hosts, which the nodes can
    // no longer answer.
    let is_own = |net: &Ipv4Net| !matches!(own, Own::Services(_)) && *net == range;
    let collides = |net: &Ipv4Net| range.contains(net) && !is_own(net) && !topology.network.contains(*net);
    let at = |id: &DatabaseId| topology[*id].observed_address.map(Ipv4Net::from);
    let databases = topology.database_ids().filter(|id| at(id).as_ref().is_some_and(collides));
    others.extend(databases.map(Other::Database));
    // The first address of a bridge is the node's.
    let gateway = range.hosts().next().map(Ipv4Net::from);
    for rule in pool.groups.iter().flat_map(|group| rules(&topology[*group])) {
        others.extend(rule.peers.iter().filter_map(|peer| match peer {
            Peer::Network(IpNet::V4(net)) if collides(net) && Some(*net) != gateway => {
                Some(Other::Peer(*net, rule.span))
            }
            _ => None,
        }));
    }
    for external in &topology.externals {
        others.extend(external.addresses.iter().filter_map(|net| match net {
            IpNet::V4(net)
                if range.contains(net) && !topology.network.contains(*net) && Some(*net) != gateway =>
            {
                Some(Other::External(*net, external.span))
            }
            _ => None,
        }));
    }
    others
}

fn rules(group: &SecurityGroup) -> impl Iterator<Item = &SecurityRule> {
    group.inbound.iter().chain(group.outbound.iter().flatten())
}

/// Returns the span of the pool's container network at `position`, if it is declared.
fn stated(cx: &Context<'_>, id: PoolId, position: usize) -> Option<Span> {
    let (_, declared) = cx.document.nodes.get_index(id.position())?;
    declared.container_networks.as_ref()?.get(position).map(|network| network.span)
}

impl Own {
    const fn range(self) -> Ipv4Net {
        match self {
            Self::Engine(range) | Self::Services(range) | Self::Bridge(range) => range,
        }
    }
}

impl Other {
    fn name(self, cx: &Context<'_>) -> String {
        match self {
            Self::Network => "the network".to_owned(),
            Self::Overlay(id) => format!("overlay `{}`", cx.topology[id].name),
            Self::Routed(routed) => format!("the routed range {routed}"),
            Self::Containers(range) => format!("Docker's own bridge {range}"),
            Self::Database(id) => format!("database `{}`", cx.topology[id].name),
            Self::External(range, _) => format!("{range} (an endpoint)"),
            Self::Peer(peer, _) => format!("{peer} (used in a rule)"),
        }
    }

    fn place(self, cx: &Context<'_>, pool: PoolId) -> (Span, String) {
        let of_pool = cx.topology[pool].span;
        match self {
            Self::Network if cx.topology.network.is_derived() => (of_pool, cx.topology.network.extent()),
            Self::Network => (cx.document.network.cidr.span, "the network's addresses".to_owned()),
            Self::Overlay(id) => {
                let declared = cx.document.overlays.get_index(id.position());
                (
                    declared.map_or(cx.topology[id].span, |(_, declared)| declared.cidr.span),
                    "the overlay's addresses".to_owned(),
                )
            }
            Self::Routed(routed) => {
                let declared =
                    cx.document.nodes.get_index(pool.position()).map(|(_, declared)| &declared.routed);
                let at = declared.and_then(|declared| declared.iter().find(|net| net.value == routed));
                (at.map_or(of_pool, |net| net.span), "hosts that open connections to containers".to_owned())
            }
            Self::Containers(_) => (of_pool, "the nodes of this pool have that bridge".to_owned()),
            Self::Database(id) => {
                let declared = cx.document.databases.get_index(id.position());
                let at = declared.and_then(|(_, declared)| declared.observed_address.as_ref());
                (at.map_or(cx.topology[id].span, |at| at.span), "the database's address".to_owned())
            }
            Self::Peer(_, span) | Self::External(_, span) => {
                (span, "hosts that the nodes cannot answer".to_owned())
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::validate;

    fn network(cidr: &str, nodes: &str) -> String {
        format!(
            "name: x\nnetwork: {{name: lab, cidr: {cidr}, subnets: {{a: {{cidr: {cidr}, zone: a}}}}}}\nnodes:\n{nodes}"
        )
    }

    fn found(text: &str) -> Vec<(String, usize)> {
        let report = validate(text);
        assert!(report.topology.is_some(), "{:?}", report.findings);
        let own = report.findings.into_iter().filter(|finding| finding.id == super::LINT.id);
        own.map(|finding| (finding.message, finding.labels.len())).collect()
    }

    fn pool(name: &str, address: &str, more: &str) -> String {
        format!("  {name}: {{first-address: {{a: {address}}}, os: debian-13, engine: docker-29{more}}}\n")
    }

    #[test]
    fn default_bridge_collision_is_reported_once_for_all_pools() {
        let text =
            network("172.17.4.0/24", &(pool("one", "172.17.4.5", "") + &pool("two", "172.17.4.6", "")));
        let expected = "the container network of `one` and `two` overlaps the network: `container-networks` is \
                        not set, and Docker's default is 172.17.0.0/16";
        assert_eq!(found(&text), [(expected.to_owned(), 1)]);
    }

    #[test]
    fn a_database_and_the_peer_of_a_rule_are_hosts_too() {
        let more = |range: &str, peer: &str| {
            network(
                "10.1.0.0/16",
                &pool("one", "10.1.0.5", &format!(", groups: one, container-networks: {range}")),
            ) + "databases: {billing: {engine: mysql-8.4, port: 3306, observed-address: 172.17.9.30}}\n"
                + &format!("security-groups: {{one: {{inbound: [{{port: 22/tcp, from: {peer}}}]}}}}\n")
        };
        let both =
            "the container network of `one` overlaps database `billing` and 172.17.4.0/24 (used in a rule)";
        assert_eq!(found(&more("172.17.0.0/16", "172.17.4.0/24")), [(both.to_owned(), 3)]);
        let database = "the container network of `one` overlaps database `billing`";
        for peer in ["172.17.0.0/16", "172.17.0.1/32", "172.16.0.0/12"] {
            assert_eq!(found(&more("172.17.0.0/16", peer)), [(database.to_owned(), 2)], "{peer}");
        }
        assert_eq!(found(&more("10.9.0.0/16", "172.17.4.0/24")), []);
    }

    #[test]
    fn long_peer_lists_are_truncated() {
        let peers: Vec<String> = (1..=40).map(|host| format!("172.17.4.{host}/32")).collect();
        let rule = format!("{{port: 22/tcp, from: [{}]}}", peers.join(", "));
        let text = network("10.1.0.0/16", &pool("one", "10.1.0.5", ", groups: one"))
            + &format!("security-groups: {{one: {{inbound: [{rule}]}}}}\n");
        let [(message, labels)] = found(&text).try_into().unwrap();
        assert!(message.contains("172.17.4.6/32 (used in a rule) and 34 more"), "{message}");
        assert!(labels <= 1 + super::MOST_PLACES, "{labels}");
    }

    #[test]
    fn the_fix_moves_the_service_network_to_a_free_range() {
        let services = "services: {web: {image: 'web:1', placement: one}}\n";
        let text = network("10.1.0.0/16", &pool("one", "10.1.0.5", ", groups: one")) + services;
        let text = text + "security-groups: {one: {inbound: [{port: 22/tcp, from: 203.0.113.0/24}]}}\n";
        assert_eq!(found(&text), []);
        for range in ["10.1.4.0/22", "172.17.4.0/22", "203.0.113.0/24"] {
            let text = text.replace("subnets:", &format!("service-network: {range}, subnets:"));
            assert_eq!(found(&text).len(), 1, "{range}");
            let own = validate(&text).findings.into_iter().find(|finding| finding.id == super::LINT.id);
            let fixed = crate::fix::Editor::new(&text).unwrap().apply(&[&own.unwrap().fix.unwrap()]).unwrap();
            assert_eq!(found(&fixed), [], "{fixed}");
        }
    }

    #[test]
    fn ranges_that_docker_may_use_later_are_not_reported() {
        assert_eq!(found(&network("172.22.0.0/16", &pool("one", "172.22.1.5", ""))), []);
        let moved = pool("one", "172.17.4.5", ", container-networks: 10.9.0.0/16");
        assert_eq!(found(&network("172.17.4.0/24", &moved)), []);
    }

    #[test]
    fn identical_pools_share_one_finding_with_all_locations() {
        let more = ", container-networks: [10.9.0.0/16, 10.42.128.0/17], routed: 10.9.3.0/24";
        let nodes = pool("one", "10.1.0.5", more) + &pool("two", "10.1.0.6", more);
        let text = network("10.1.0.0/16", &nodes) + "overlays: {managed: {cidr: 10.42.0.0/16}}\n";
        let expected = [
            ("the container network of `one` and `two` overlaps the routed range 10.9.3.0/24".to_owned(), 3),
            ("the container network of `one` and `two` overlaps overlay `managed`".to_owned(), 3),
        ];
        assert_eq!(found(&text), expected);
    }
}
