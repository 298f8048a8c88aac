//! The restrictions of one version that a proxy has to add while it runs the configuration of another version.
//!
//! During a deployment, a request gets through only if both versions allow it. So a site closes before the first job and
//! the first new container, and opens after the last one. A gate never changes where a request goes.

use std::collections::BTreeSet;

use ipnet::IpNet;

use crate::policy::Endpoints;
use crate::scalar::ListenerProtocol;
use crate::topology::domain_routes::accepts;
use crate::topology::{Listener, LoadBalancer, LoadBalancerId, RuleSettings, Topology};

/// The additional restrictions for one listener.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Gate {
    /// The load balancer, in the topology that the proxy runs.
    pub balancer: LoadBalancerId,
    /// The port of the listener.
    pub port: u16,
    /// The proxies in front, whose headers name the client.
    pub trusted_proxies: Vec<IpNet>,
    /// The first matching rule applies. One without restrictions only keeps its requests from the later ones.
    pub rules: Vec<GateRule>,
}

/// The condition and the restrictions of a listener's rule.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct GateRule {
    /// Patterns for the host. Empty for every host.
    pub hosts: Vec<String>,
    /// Patterns for the path. Empty for every path.
    pub paths: Vec<String>,
    /// True if it takes only the requests that a trusted proxy has received over HTTPS.
    pub was_secure: bool,
    /// Only its clients, its users, its denied paths and its maintenance count.
    pub settings: RuleSettings,
    /// True if no version has this rule. It closes a name whose service the other version has under another one.
    pub closes_former_name: bool,
    /// The port on the targets.
    forward: u16,
}

impl GateRule {
    /// Returns its hosts and paths, for people.
    #[must_use]
    pub fn site(&self) -> String {
        let words = [&self.hosts[..], &self.paths[..]].concat();
        if words.is_empty() { "every site".to_owned() } else { words.join(" ") }
    }
}

/// Returns the gates that keep the proxies of `running` from serving a request that `stricter` refuses.
#[must_use]
pub fn gates(running: &Topology, stricter: &Topology) -> Vec<Gate> {
    let mut gates = Vec::new();
    for id in running.load_balancer_ids() {
        for listener in &running[id].listeners {
            let running_rules = rules_of(&running[id], listener);
            let mut gate = Gate {
                balancer: id,
                port: listener.listen.port,
                trusted_proxies: Vec::new(),
                rules: Vec::new(),
            };
            if let Some((balancer, listener)) = counterpart(stricter, running, id, gate.port) {
                gate.rules = rules_of(balancer, listener);
                gate.trusted_proxies = trusted_proxies(balancer).to_vec();
            }
            // A name that the other version gives to another server still leads to the present one here.
            let other_names = rules_for_other_names(&running_rules, stricter);
            let mut reassigned = other_names.clone();
            reassigned.retain(|rule| rule.settings.is_in_maintenance && leads_elsewhere(rule, &gate.rules));
            gate.rules = [reassigned, gate.rules, other_names].concat();
            keep_stricter_rules(&mut gate.rules, &running_rules);
            if !gate.rules.is_empty() {
                gates.push(gate);
            }
        }
    }
    gates
}

/// Returns the listener with a port, of the load balancer with the same name, or else of one that `running` lacks.
fn counterpart<'t>(
    topology: &'t Topology,
    running: &Topology,
    id: LoadBalancerId,
    port: u16,
) -> Option<(&'t LoadBalancer, &'t Listener)> {
    let mut candidates = Vec::new();
    for balancer in &topology.load_balancers {
        let is_another = balancer.name != running[id].name
            && running.load_balancers.iter().any(|namesake| namesake.name == balancer.name);
        if !is_another {
            let listeners = balancer.listeners.iter().filter(|listener| listener.listen.port == port);
            candidates.extend(listeners.map(|listener| (balancer, listener)));
        }
    }
    candidates.into_iter().min_by_key(|(candidate, _)| candidate.name != running[id].name)
}

/// Returns whether `rules` send some requests of a rule to another port.
fn leads_elsewhere(rule: &GateRule, rules: &[GateRule]) -> bool {
    let path = rule.paths.first().map_or("/", String::as_str);
    let is_diverted = |host: &str| {
        let mut matching =
            rules.iter().filter(|other| accepts(&other.hosts, host) && accepts(&other.paths, path));
        matching.next().is_some_and(|first| first.forward != rule.forward)
    };
    rule.hosts.iter().any(|host| is_diverted(host)) || rule.hosts.is_empty() && is_diverted("")
}

fn trusted_proxies(balancer: &LoadBalancer) -> &[IpNet] {
    balancer.haproxy.as_ref().map_or(&[], |haproxy| &haproxy.trusted_proxies)
}

/// Returns the rules of an HTTP listener in the order in which HAProxy tries them.
fn rules_of(balancer: &LoadBalancer, listener: &Listener) -> Vec<GateRule> {
    if !matches!(listener.listen.protocol, ListenerProtocol::Http | ListenerProtocol::Https) {
        return Vec::new();
    }
    let mut rules = Vec::new();
    for rule in &listener.rules {
        rules.push(GateRule {
            hosts: rule.hosts.clone(),
            paths: rule.paths.clone(),
            was_secure: false,
            closes_former_name: false,
            settings: rule.settings.clone(),
            forward: listener.group_of(rule).forward.port,
        });
    }
    // Behind a proxy that terminates TLS, the plain listener serves the sites of its redirect's listener.
    if listener.listen.protocol == ListenerProtocol::Http
        && !trusted_proxies(balancer).is_empty()
        && let Some(secure) =
            balancer.listeners.iter().find(|secure| Some(secure.listen) == listener.redirect)
        && secure.listen.protocol == ListenerProtocol::Https
    {
        rules
            .extend(rules_of(balancer, secure).into_iter().map(|rule| GateRule { was_secure: true, ..rule }));
    }
    if let Some(group) = listener.default_group() {
        rules.push(GateRule { forward: group.forward.port, ..GateRule::default() });
    }
    rules
}

/// Closes the names that only the running version has, if the other version restricts every way to their server.
///
/// They get the status 503, because a password must not be asked for on a listener that may have no TLS.
fn rules_for_other_names(running_rules: &[GateRule], stricter: &Topology) -> Vec<GateRule> {
    let mut stricter_rules = Vec::new();
    for id in stricter.load_balancer_ids() {
        stricter_rules
            .extend(stricter[id].listeners.iter().flat_map(|listener| rules_of(&stricter[id], listener)));
    }
    let mut rules = Vec::new();
    for running in running_rules {
        let ways: Vec<&GateRule> =
            stricter_rules.iter().filter(|rule| rule.forward == running.forward).collect();
        let is_closed =
            !ways.is_empty() && ways.iter().all(|way| is_stricter(&way.settings, &running.settings));
        let settings = RuleSettings { is_in_maintenance: is_closed, ..RuleSettings::default() };
        rules.push(GateRule { settings, closes_former_name: is_closed, ..running.clone() });
    }
    rules
}

/// Takes the restrictions from the rules that refuse nothing more than the running ones, and drops those at the end.
fn keep_stricter_rules(rules: &mut Vec<GateRule>, running_rules: &[GateRule]) {
    let needed = stricter_positions(rules, running_rules);
    rules.truncate(needed.last().map_or(0, |last| last + 1));
    for (position, rule) in rules.iter_mut().enumerate() {
        if !needed.contains(&position) {
            rule.settings = RuleSettings::default();
        }
    }
}

/// Each pattern represents the requests that it matches, and the empty host represents all other names.
fn stricter_positions(rules: &[GateRule], running_rules: &[GateRule]) -> BTreeSet<usize> {
    let mut positions = BTreeSet::new();
    if rules.iter().all(|rule| rule.settings.restrictions().is_empty()) {
        return positions;
    }
    let both = || rules.iter().chain(running_rules);
    let mut hosts = BTreeSet::from([""]);
    hosts.extend(both().flat_map(|rule| &rule.hosts).map(String::as_str));
    for host in hosts {
        let mut paths = BTreeSet::from(["/"]);
        let of_host = both().filter(|rule| accepts(&rule.hosts, host));
        paths.extend(of_host.flat_map(|rule| &rule.paths).map(String::as_str));
        for path in paths {
            let matches = |rule: &GateRule| accepts(&rule.hosts, host) && accepts(&rule.paths, path);
            if let Some(position) = rules.iter().position(matches)
                && let Some(running) = running_rules.iter().find(|rule| matches(rule))
                && is_stricter(&rules[position].settings, &running.settings)
            {
                positions.insert(position);
            }
        }
    }
    positions
}

/// True if `settings` refuse a request that `running` lets through.
pub(super) fn is_stricter(settings: &RuleSettings, running: &RuleSettings) -> bool {
    if running.is_in_maintenance && running.maintenance_clients.is_empty() {
        return false;
    }
    let addresses = |settings: &RuleSettings| Endpoints::networks(settings.client_ranges());
    let loses_addresses = !settings.clients.is_empty()
        && (running.clients.is_empty() || !addresses(running).is_subset(&addresses(settings)));
    let loses_users = !settings.users.is_empty()
        && (running.users.is_empty() || running.users.iter().any(|user| !settings.users.contains(user)));
    let exempt = |settings: &RuleSettings| Endpoints::networks(settings.maintenance_ranges());
    let is_closed_already = running.is_in_maintenance && exempt(running).is_subset(&exempt(settings));
    let loses_paths = settings.paths_denied_beyond(running).next().is_some();
    settings.is_in_maintenance && !is_closed_already || loses_addresses || loses_users || loses_paths
}
