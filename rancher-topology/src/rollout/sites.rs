//! The changes of who gets a site. They stop no service, so no step shows them.
//!
//! A site that closes to some clients is an `Unchecked`.

use std::collections::{BTreeMap, BTreeSet};

use super::gates::is_stricter;
use super::unchecked::Unchecked;
use crate::topology::{Listener, ListenerRule, LoadBalancer, RuleSettings, TargetGroup, Topology};

/// Returns the sites that some of their present clients lose.
pub(super) fn closed_sites(old: &Topology, new: &Topology) -> Vec<Unchecked> {
    let mut closed = Vec::new();
    for (site, before, after) in kept_sites(old, new) {
        if is_stricter(after, before) {
            closed.push(Unchecked::SiteCloses { site, restrictions: after.restrictions() });
        }
    }
    closed
}

/// Returns the sites and paths that lose their `clients` or their password, each with the restrictions that remain.
///
/// The rule itself can have lost them. Or another rule gets its requests now, because a rule was removed or added.
#[must_use]
pub fn opened_sites(old: &Topology, new: &Topology) -> Vec<(String, Vec<String>)> {
    let mut opened = BTreeMap::new();
    for address in addresses(old).into_iter().chain(addresses(new)) {
        let Some((after, group)) = address.route_in(new) else { continue };
        let before = match address.route_in(old) {
            Some((before, _)) => before,
            None => settings_at_former_address(old, new, group),
        };
        let loses_clients = !before.clients.is_empty() && after.clients.is_empty();
        let loses_password = !before.users.is_empty() && after.users.is_empty();
        if loses_clients || loses_password {
            // A closed path does not keep the site private.
            let remaining = RuleSettings { denied_paths: Vec::new(), ..after };
            opened.insert(address.name(), remaining.restrictions());
        }
    }
    opened.into_iter().collect()
}

/// Returns the paths that the old topology denies, and the new one forwards: `example.com/metrics`.
#[must_use]
pub fn opened_paths(old: &Topology, new: &Topology) -> BTreeSet<String> {
    let mut opened = BTreeSet::new();
    for site in addresses(old) {
        for path in site.rule.settings.denied_paths.iter().filter(|path| site.rule.takes(site.host, path)) {
            let address = RuleAddress { path, ..site };
            if address.route_in(new).is_some_and(|(after, _)| !after.denies(path)) {
                opened.insert(address.name());
            }
        }
    }
    opened
}

/// Returns the host names and paths that the old topology serves, and the new one neither serves nor redirects.
#[must_use]
pub fn removed_sites(old: &Topology, new: &Topology) -> BTreeSet<String> {
    let mut redirected = BTreeSet::new();
    for listener in new.load_balancers.iter().flat_map(|balancer| &balancer.listeners) {
        redirected.extend(listener.host_redirects.iter().map(|redirect| redirect.from.as_str()));
    }
    let mut removed = BTreeSet::new();
    for address in addresses(old) {
        if address.host != "*" && !redirected.contains(address.host) && address.route_in(new).is_none() {
            removed.insert(address.name());
        }
    }
    removed
}

/// A host and a path that a rule names.
struct RuleAddress<'t> {
    balancer: &'t LoadBalancer,
    listener: &'t Listener,
    rule: &'t ListenerRule,
    host: &'t str,
    /// Empty for every path.
    path: &'t str,
}

impl RuleAddress<'_> {
    fn name(&self) -> String {
        match (self.host, self.path) {
            ("*", "") => format!("{}:{}", self.balancer.name, self.listener.listen.port),
            ("*", path) => path.to_owned(),
            (host, path) => format!("{host}{path}"),
        }
    }

    /// Returns the settings and the targets that the requests for this address get in a topology.
    fn route_in<'t>(&self, topology: &'t Topology) -> Option<(RuleSettings, &'t TargetGroup)> {
        let route =
            |listener: &'t Listener, rule: &ListenerRule| (rule.settings.clone(), listener.group_of(rule));
        let takes_it = |rule: &&ListenerRule| rule.takes(self.host, self.path);
        let same_balancers = topology.load_balancers.iter().filter(|balancer| {
            balancer.name == self.balancer.name
                || balancer.renamed_from.contains(&self.balancer.name)
                || self.balancer.renamed_from.contains(&balancer.name)
        });
        let mut listeners = same_balancers.flat_map(|balancer| &balancer.listeners);
        let same_listener = listeners.find(|listener| listener.listen.port == self.listener.listen.port);
        if let Some(listener) = same_listener
            && let Some(rule) = listener.rules.iter().find(takes_it)
        {
            return Some(route(listener, rule));
        }
        // A name can move to another listener, as it does with `https: false`.
        for listener in topology.load_balancers.iter().flat_map(|balancer| &balancer.listeners) {
            if let Some(rule) = listener.rules.iter().filter(|rule| !rule.hosts.is_empty()).find(takes_it) {
                return Some(route(listener, rule));
            }
        }
        // A whole site is gone if its name only falls to the default of a listener, which is another server.
        let default = same_listener?.default_group()?;
        if self.path.is_empty() && default.forward != self.listener.group_of(self.rule).forward {
            return None;
        }
        Some((RuleSettings::default(), default))
    }
}

fn addresses(topology: &Topology) -> Vec<RuleAddress<'_>> {
    let mut addresses = Vec::new();
    for balancer in &topology.load_balancers {
        for listener in &balancer.listeners {
            for rule in &listener.rules {
                for host in rule.host_patterns() {
                    for path in distinct_paths(rule) {
                        addresses.push(RuleAddress { balancer, listener, rule, host, path });
                    }
                }
            }
        }
    }
    addresses
}

/// Returns the paths of a rule, in which `/admin` also covers `/admin/*`.
fn distinct_paths(rule: &ListenerRule) -> Vec<&str> {
    if rule.paths.is_empty() {
        return vec![""];
    }
    let is_listed = |prefix: &str| rule.paths.iter().any(|path| path == prefix);
    rule.paths
        .iter()
        .map(String::as_str)
        .filter(|path| !path.strip_suffix("/*").is_some_and(is_listed))
        .collect()
}

/// Returns the old settings of a service that has a new address, if all its rules were private. Otherwise there are none.
fn settings_at_former_address(old: &Topology, new: &Topology, group: &TargetGroup) -> RuleSettings {
    for (id, _) in new.servers_of_group(group) {
        for old_id in old.services_named(&new[id].name) {
            let rules = old.rules_to(&old[*old_id]);
            if let Some((_, first)) = rules.first()
                && rules.iter().all(|(_, rule)| rule.settings.is_private())
            {
                return first.settings.clone();
            }
        }
    }
    RuleSettings::default()
}

/// Returns each host and path that both topologies have a rule for, with the old and the new settings.
fn kept_sites<'t>(old: &'t Topology, new: &'t Topology) -> Vec<(String, &'t RuleSettings, &'t RuleSettings)> {
    let before = sites(old);
    sites(new)
        .into_iter()
        .filter_map(|(site, after)| Some((site.clone(), *before.get(&site)?, after)))
        .collect()
}

fn sites(topology: &Topology) -> BTreeMap<String, &RuleSettings> {
    let mut sites = BTreeMap::new();
    let listeners = topology.load_balancers.iter().flat_map(|balancer| &balancer.listeners);
    for rule in listeners.flat_map(|listener| &listener.rules) {
        let path = rule.paths.first().map_or("", String::as_str);
        if rule.hosts.is_empty() {
            sites.entry(path.to_owned()).or_insert(&rule.settings);
        }
        for host in &rule.hosts {
            sites.entry(format!("{host}{path}")).or_insert(&rule.settings);
        }
    }
    sites
}
