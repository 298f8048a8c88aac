//! The sites of a topology, as a client asks for them. It starts nothing.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use rancher_topology::Topology;
use rancher_topology::scalar::ListenerProtocol;
use rancher_topology::topology::{
    Endpoint, Haproxy, Listener, ListenerRule, LoadBalancerId, NodeId, RuleSettings,
};

use super::clients::{Clients, outer_address};

/// One name and path on a listener, or the port of a listener for TCP.
pub(super) struct Site<'t> {
    pub(super) url: String,
    pub(super) balancer: LoadBalancerId,
    pub(super) port: u16,
    /// The position among the target groups of the listener.
    pub(super) group: usize,
    pub(super) rule: Option<&'t ListenerRule>,
    /// The proxy's node, if the URL has its address for want of a name.
    pub(super) node: Option<NodeId>,
    /// An address that may ask for it.
    pub(super) client: Ipv4Addr,
    /// An address that may connect to the listener, but need not be among the site's `clients`.
    pub(super) passer_by: Ipv4Addr,
    /// Behind a front, whose address is `client`: the visitor that it has to name.
    pub(super) visitor: Option<Ipv4Addr>,
}

pub(super) fn all<'t>(topology: &'t Topology, clients: &Clients<'_>) -> Vec<Site<'t>> {
    let mut sites = Vec::new();
    for (balancer, proxy) in topology.haproxies() {
        for listener in &topology[balancer].listeners {
            // For TCP, the drill only connects, which shows that the address has moved to another proxy.
            if matches!(listener.listen.protocol, ListenerProtocol::Udp | ListenerProtocol::TcpUdp) {
                continue;
            }
            let port = listener.listen.port;
            let any_client = clients.allowed_at(Endpoint::LoadBalancer(balancer), port);
            let default_rule = listener.default_group().map(|_| None);
            for rule in listener.rules.iter().map(Some).chain(default_rule) {
                let admitted = rule.and_then(|rule| admitted_address(&rule.settings, clients));
                let (client, visitor) = if proxy.fronts.is_empty() {
                    (admitted.unwrap_or(any_client), None)
                } else {
                    (any_client, admitted)
                };
                let path = example_of(rule.map_or("/", |rule| listener.path_to_check(rule)));
                for host in hosts(listener, rule, &addresses(topology, proxy)) {
                    if let Some(rule) = rule
                        && path != Haproxy::READY_PATH
                        && !listener.is_decided_by(rule, &host, &path)
                    {
                        continue;
                    }
                    let url = listener.origin(&host) + &path;
                    let node =
                        topology.node_ids().find(|node| outer_address(topology, *node).to_string() == host);
                    sites.push(Site {
                        url,
                        node,
                        balancer,
                        port,
                        group: rule.map_or(0, |rule| rule.group),
                        rule,
                        client,
                        passer_by: any_client,
                        visitor,
                    });
                }
            }
        }
    }
    sites
}

/// Returns an address among the `clients` and the `maintenance-clients`, if the site has any.
fn admitted_address(settings: &RuleSettings, clients: &Clients<'_>) -> Option<Ipv4Addr> {
    let ranges = settings.maintenance_ranges().into_iter().chain(settings.client_ranges());
    let mut addresses = ranges.filter_map(|range| clients.free_address(range));
    addresses.find(|address| settings.refusal_for((*address).into()) != Some(403))
}

/// Returns the host names of a rule. One for every host gets the domains that no other rule takes, or else an address.
fn hosts(listener: &Listener, rule: Option<&ListenerRule>, addresses: &[Ipv4Addr]) -> Vec<String> {
    if let Some(rule) = rule.filter(|rule| !rule.hosts.is_empty()) {
        return rule.hosts.iter().map(|host| example_of(host)).collect();
    }
    let is_taken = |name: &String| {
        listener.rules.iter().any(|rule| rule.paths.is_empty() && rule.hosts.contains(name))
            || listener.host_redirects.iter().any(|redirect| redirect.from.to_string() == *name)
    };
    let domains = listener.domains.iter().map(|domain| example_of(&domain.name.to_string()));
    let free: Vec<String> = domains.filter(|name| !is_taken(name)).collect();
    if free.is_empty() { addresses.iter().map(ToString::to_string).collect() } else { free }
}

/// Returns a text that a pattern matches.
fn example_of(pattern: &str) -> String {
    pattern.replace('*', "any").replace('?', "x")
}

/// Returns the host names that lead to a listener.
pub(super) fn names(listener: &Listener) -> BTreeSet<String> {
    let domains = listener.domains.iter().map(|domain| domain.name.to_string());
    let redirected = listener.host_redirects.iter().map(|redirect| redirect.from.to_string());
    let of_rules = listener.rules.iter().flat_map(|rule| rule.hosts.iter().cloned());
    domains.chain(redirected).chain(of_rules).map(|name| example_of(&name)).collect()
}

/// Returns the addresses that the DNS records of a load balancer would have.
pub(super) fn addresses(topology: &Topology, proxy: &Haproxy) -> Vec<Ipv4Addr> {
    match proxy.virtual_address() {
        Some(address) => vec![address],
        None => proxy.nodes.iter().map(|node| outer_address(topology, *node)).collect(),
    }
}
