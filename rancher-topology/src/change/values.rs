//! Changes to addresses, load balancers and IPv6 rules.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools as _;

use super::ValueChange;
use super::ends::{Matched, by_key};
use crate::document::Scheme;
use crate::policy::{Direction, RulePeer, SecurityPolicy};
use crate::topology::{Listener, ListenerRule, LoadBalancer, Node, NodeId, Pool, SubnetId, Topology};

fn mesh(topology: &Topology) -> Option<String> {
    topology.wireguard.as_ref().map(|mesh| format!("WireGuard, {} on {}/udp", *mesh.cidr, *mesh.port))
}

pub(super) fn images(old: &Topology, new: &Topology, matched: &Matched) -> Vec<ValueChange> {
    let mut changes = Vec::new();
    for (before, after) in super::kept(&matched.services) {
        let (before, after) = (&old[before], &new[after]);
        // A tunnel has its service's image.
        if before.image() != after.image() && !after.kind.is_tunnel() {
            changes.push(ValueChange {
                what: after.name.to_string(),
                before: before.image().map(str::to_owned),
                after: after.image().map(str::to_owned),
            });
        }
    }
    changes
}

pub(super) fn addresses(old: &Topology, new: &Topology, matched: &Matched) -> Vec<ValueChange> {
    let mut all = Values::of(old, new);
    let network = |topology: &Topology| Some(topology.network.extent());
    all.compare(|| "network".to_owned(), network(old), network(new));
    all.compare(|| "mesh".to_owned(), mesh(old), mesh(new));
    let services = |topology: &Topology| {
        topology.uses_service_network().then(|| topology.network.service_network.to_string())
    };
    all.compare(|| "service network".to_owned(), services(old), services(new));
    for pair in pairs(&old.bridges, &new.bridges, |bridge| bridge.name.as_str()) {
        all.both(
            "bridge",
            pair,
            |own| own.name.to_string(),
            |_, own| {
                let ranges = own
                    .cidr
                    .iter()
                    .map(|range| range.to_string())
                    .chain(own.ipv6_cidr.iter().map(|range| range.to_string()));
                let kinds = [(own.internal, "internal"), (own.existing, "existing")]
                    .into_iter()
                    .filter(|(is, _)| *is);
                let mtu = own.mtu.map(|bytes| format!("MTU {bytes}"));
                ranges.chain(kinds.map(|(_, word)| word.to_owned())).chain(mtu).join(", ")
            },
        );
    }
    for pair in pairs(old.stated_subnets(), new.stated_subnets(), |subnet| subnet.name.as_str()) {
        all.both(
            "subnet",
            pair,
            |own| own.name.to_string(),
            |_, own| match &own.zone {
                Some(zone) if own.private => format!("{} in {zone}, private", own.cidr),
                Some(zone) => format!("{} in {zone}", own.cidr),
                None => own.cidr.to_string(),
            },
        );
    }
    for pair in pairs(&old.overlays, &new.overlays, |overlay| overlay.name.as_str()) {
        all.both("overlay", pair, |own| own.name.to_string(), |_, own| own.cidr.to_string());
    }
    for pair in pairs(&old.externals, &new.externals, |external| external.name.as_str()) {
        all.both("endpoint", pair, |own| own.name.to_string(), |_, own| own.location().join(", "));
    }
    pools(old, new, &mut all);
    for (before, after) in &matched.nodes {
        let pair = (before.map(|id| &old[id]), after.map(|id| &new[id]));
        all.both(
            "node",
            pair,
            |own| own.name.to_string(),
            |topology, own| {
                let subnet = topology
                    .stated_subnets()
                    .get(own.subnet.position())
                    .map(|subnet| format!(" in {}", subnet.name));
                let public = own.other_addresses().map(|address| format!(", public {address}"));
                let zone = match &own.zone {
                    Some(zone) if own.zone != topology[own.subnet].zone => Some(format!(", zone {zone}")),
                    _ => None,
                };
                std::iter::once(own.address.to_string()).chain(subnet).chain(zone).chain(public).collect()
            },
        );
    }
    let subnets = |topology: &Topology, ids: &[SubnetId]| {
        let mut names: Vec<&str> = ids.iter().map(|id| topology[*id].name.as_str()).collect();
        names.sort_unstable();
        names.join(", ")
    };
    for (before, after) in &matched.load_balancers {
        let pair = (before.map(|id| &old[id]), after.map(|id| &new[id]));
        all.both(
            "load balancer",
            pair,
            |own| own.name.to_string(),
            |topology, own| {
                let scheme = match *own.scheme {
                    Scheme::InternetFacing => "internet-facing",
                    Scheme::Internal => "internal",
                };
                let kind = if own.kind.is_v2() { format!("{}, ", own.kind.as_str()) } else { String::new() };
                let at = own.virtual_address().map_or_default(|address| format!(" at {address}"));
                let place = (!topology.network.is_derived())
                    .then(|| format!(" in {}", subnets(topology, &own.subnets)));
                format!("{kind}{scheme}{at}{}", place.unwrap_or_default())
            },
        );
    }
    for (before, after) in &matched.databases {
        let pair = (before.map(|id| &old[id]), after.map(|id| &new[id]));
        all.both(
            "database",
            pair,
            |own| own.name.to_string(),
            |topology, own| format!("port {} in {}", own.port, subnets(topology, &own.subnets)),
        );
    }
    all.found
}

pub(super) fn versions(old: &Topology, new: &Topology) -> Vec<ValueChange> {
    let [before, after] = [old, new].map(|topology| {
        let cluster = topology.kubernetes.as_ref();
        let rancher = cluster.and_then(|own| own.rancher.as_ref());
        [
            ("Kubernetes", cluster.map(|own| own.version.to_string())),
            ("Rancher", rancher.map(|own| own.version.to_string())),
            (
                "cert-manager",
                rancher.and_then(|own| own.cert_manager.as_ref()).map(|own| own.value.to_string()),
            ),
        ]
    });
    let rows = before.into_iter().zip(after);
    rows.filter_map(|((what, before), (_, after))| difference(|| what.to_owned(), before, after)).collect()
}

fn pools<'t>(old: &'t Topology, new: &'t Topology, all: &mut Values<'t>) {
    let list = |networks: &[ipnet::Ipv4Net]| {
        let words: Vec<String> = networks.iter().map(ToString::to_string).collect();
        if words.is_empty() { "none".to_owned() } else { words.join(", ") }
    };
    for pair in pairs(&old.pools, &new.pools, |pool| pool.name.as_str()) {
        if let (Some(_), Some(_)) = pair {
            let named = |pool: &Pool| pool.name.to_string();
            let public = |pool: &Pool| {
                if pool.elastic_ip {
                    "Elastic IPs"
                } else if *pool.public_address {
                    "yes"
                } else {
                    "no"
                }
                .to_owned()
            };
            all.both("public addresses of", pair, named, |_, pool| public(pool));
            all.both("firewall interfaces of", pair, named, |_, pool| {
                let names: Vec<String> = pool.interface_patterns().iter().map(ToString::to_string).collect();
                if names.is_empty() { "all external ones".to_owned() } else { names.join(", ") }
            });
            all.both("routed networks of", pair, named, |_, pool| list(&pool.routed));
            all.both("projects taken over by", pair, named, |_, pool| {
                let names: Vec<&str> = pool.takes_over.iter().map(crate::scalar::Name::as_str).collect();
                if names.is_empty() { "none".to_owned() } else { names.join(", ") }
            });
            all.both("container networks of", pair, named, |_, pool| list(&pool.container_networks));
        }
    }
}

pub(super) fn load_balancers(old: &Topology, new: &Topology, matched: &Matched) -> Vec<ValueChange> {
    let mut all = Values::of(old, new);
    for (before, after) in &matched.load_balancers {
        let (before, after) = (before.map(|id| &old[id]), after.map(|id| &new[id]));
        let Some(either) = after.or(before) else { continue };
        let [listened, listens] = [before, after].map(|own| own.map_or(&[][..], |own| &own.listeners));
        for pair in pairs(listened, listens, |listener| listener.listen.port) {
            let named = |listener: &Listener| format!("{} of {}", listener.listen, either.name);
            all.both("listener", pair, named, |_, listener| {
                let proxy = listener.proxy_protocol.as_ref();
                let proxy = proxy.map_or_else(String::new, |policy| format!(" with proxy protocol {policy}"));
                if listener.redirect.is_none() && listener.default_group().is_none() {
                    return format!("{}, forwarded by rules{proxy}", listener.listen);
                }
                let action = if listener.redirect.is_some() { "redirected" } else { "forwarded" };
                format!("{}, {action} to {}{proxy}", listener.listen, listener.forward)
            });
        }
        if either.kind.is_v2() || either.haproxy.is_some() {
            let [had, has] = [listened, listens].map(listener_details);
            for what in had.keys().chain(has.keys().filter(|what| !had.contains_key(*what))) {
                all.found.extend(difference(
                    || format!("{what} of {}", either.name),
                    had.get(what).cloned(),
                    has.get(what).cloned(),
                ));
            }
        } else if let pair @ (Some(_), Some(_)) = (before, after) {
            let check = |_: &Topology, own: &LoadBalancer| own.health_check.to_string();
            all.both("health check of", pair, |own| own.name.to_string(), check);
        }
        let targets = |own: Option<&LoadBalancer>| {
            own.iter().flat_map(|own| &own.targets).copied().collect::<BTreeSet<NodeId>>()
        };
        let (had, has) = (targets(before), targets(after));
        for (old_node, new_node) in &matched.nodes {
            let before = old_node.filter(|id| had.contains(id)).map(|id| &old[id]);
            let after = new_node.filter(|id| has.contains(id)).map(|id| &new[id]);
            // `addresses` reports a target that only changes its address.
            if before.is_none() || after.is_none() {
                let named = |own: &Node| format!("{} of {}", own.name, either.name);
                all.both("target", (before, after), named, |_, own| own.address.to_string());
            }
        }
    }
    all.found
}

/// Returns the rules, target groups and TLS policies of listeners, by their names.
fn listener_details(listeners: &[Listener]) -> BTreeMap<String, String> {
    let mut all = BTreeMap::new();
    for listener in listeners {
        let port = listener.listen.port;
        for (number, rule) in (1..).zip(&listener.rules) {
            all.insert(
                format!("rule {number} on {port}"),
                format!("{}: {}", rule.condition(), rule_details(listener, rule).join(", ")),
            );
        }
        for redirect in &listener.host_redirects {
            all.insert(format!("redirect from {} on {port}", redirect.from), redirect.to.to_string());
        }
        let source = if *listener.preserve_client_address { ", with the client's address" } else { "" };
        let host = listener.health_check_host.as_ref().map_or_default(|host| format!(" as {host}"));
        for group in &listener.target_groups {
            all.insert(
                format!("target group {}", group.key()),
                format!("checked by {}{host}{source}", *group.health_check),
            );
        }
        all.extend(
            listener
                .tls_policy
                .as_deref()
                .map(|policy| (format!("TLS policy on {port}"), policy.to_string())),
        );
    }
    all
}

fn rule_details(listener: &Listener, rule: &ListenerRule) -> Vec<String> {
    let (group, settings) = (listener.group_of(rule), &rule.settings);
    let mut details = vec![group.key()];
    details.extend(settings.restrictions());
    details.extend(settings.users.iter().map(|(user, _)| format!("user {user}")));
    details.extend(settings.maintenance_page.iter().map(|page| format!("page {}", page.source)));
    details.extend(group.error_page.iter().map(|page| format!("error page {}", page.source)));
    details.extend(settings.response_headers.iter().map(|(name, value)| format!("{name}: {value}")));
    details.extend(settings.stripped_prefix.iter().map(|prefix| format!("without {prefix}")));
    if group.is_http2 {
        details.push("over HTTP/2".to_owned());
    }
    if group.streams_requests {
        details.push("streamed requests".to_owned());
    }
    if group.compresses {
        details.push("compressed".to_owned());
    }
    if settings.logs_all {
        details.push("all requests logged".to_owned());
    }
    details
}

/// The two kinds of rules whose changes the comparison of traffic cannot show.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum RuleKind {
    /// Nodes have no IPv6 addresses in a topology.
    OverV6,
    Unenforced,
}

pub(super) fn rules(kind: RuleKind, versions: [(&Topology, &SecurityPolicy); 2]) -> Vec<ValueChange> {
    let [old, new] = versions.map(|(topology, policy)| peers_of_rules(kind, topology, policy));
    let mut found = Vec::new();
    for what in old.keys().chain(new.keys().filter(|what| !old.contains_key(*what))) {
        found.extend(difference(|| what.clone(), old.get(what).cloned(), new.get(what).cloned()));
    }
    found
}

/// Returns the peers by group, direction and traffic.
fn peers_of_rules(kind: RuleKind, topology: &Topology, policy: &SecurityPolicy) -> BTreeMap<String, String> {
    let mut all: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for (place, rule) in policy.rules() {
        let is_enforced = place.direction == Direction::Inbound || topology.enforces_outbound_rules();
        let peer = match (kind, &rule.peer) {
            (RuleKind::OverV6, RulePeer::Network(net @ ipnet::IpNet::V6(_))) if is_enforced => {
                net.to_string()
            }
            (RuleKind::Unenforced, RulePeer::Network(net)) if !is_enforced => net.to_string(),
            // A derived rule for a group only mirrors an inbound rule.
            (RuleKind::Unenforced, RulePeer::Group(group)) if !is_enforced && rule.place.is_some() => {
                policy[*group].name.to_string()
            }
            _ => continue,
        };
        let word = match place.direction {
            Direction::Inbound => "in",
            Direction::Outbound => "out",
        };
        let what = format!("{} lets {word} {}", policy[place.group].name, rule.traffic);
        all.entry(what).or_default().push(peer);
    }
    let sorted = |(what, mut nets): (String, Vec<String>)| {
        nets.sort();
        nets.dedup();
        (what, nets.join(", "))
    };
    all.into_iter().map(sorted).collect()
}

/// The values of two topologies that differ.
struct Values<'t> {
    old: &'t Topology,
    new: &'t Topology,
    found: Vec<ValueChange>,
}

impl<'t> Values<'t> {
    const fn of(old: &'t Topology, new: &'t Topology) -> Self {
        Self { old, new, found: Vec::new() }
    }

    fn compare(&mut self, what: impl Fn() -> String, before: Option<String>, after: Option<String>) {
        self.found.extend(difference(what, before, after));
    }

    /// Compares an item's value in the old topology with its value in the new one.
    fn both<T>(
        &mut self,
        kind: &str,
        (before, after): (Option<&T>, Option<&T>),
        name: impl Fn(&T) -> String,
        value: impl Fn(&Topology, &T) -> String,
    ) {
        let named = || format!("{kind} {}", after.or(before).map_or_else(String::new, &name));
        let (old, new) = (self.old, self.new);
        self.compare(named, before.map(|own| value(old, own)), after.map(|own| value(new, own)));
    }
}

fn difference(
    what: impl Fn() -> String,
    before: Option<String>,
    after: Option<String>,
) -> Option<ValueChange> {
    (before != after).then(|| ValueChange { what: what(), before, after })
}

fn pairs<'t, T, Key: Ord>(
    old: &'t [T],
    new: &'t [T],
    key: impl Fn(&'t T) -> Key,
) -> Vec<(Option<&'t T>, Option<&'t T>)> {
    by_key(old.iter().map(|one| (key(one), one)), new.iter().map(|one| (key(one), one)))
}
