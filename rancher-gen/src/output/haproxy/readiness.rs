//! The check that a proxy offers to a balancer or a DNS service in front of it.

use rancher_topology::Topology;
use rancher_topology::topology::{Haproxy, Listener, LoadBalancer, TargetGroup};
use serde::Serialize;

use super::backends::backend_id;
use super::routes::{Pattern, pattern};
use crate::quote::Unquotable;
use crate::template::Raw;

#[derive(Serialize)]
pub(super) struct Readiness {
    path: &'static str,
    /// The hosts of all rules. A check with one of them asks only for that site.
    hosts: Vec<Pattern>,
    backends: Vec<NeededBackend>,
}

/// A backend that needs a healthy target.
#[derive(Serialize)]
struct NeededBackend {
    id: Raw,
    /// The targets whose second server has no weight, and so does not count for `nbsrv` while it serves.
    stand_ins: Vec<Raw>,
    /// The sites that need it.
    hosts: Vec<Pattern>,
    /// True if a check without the name of a site needs it.
    is_for_other_hosts: bool,
}

/// A backend with the rules that lead to it.
struct Destination<'t> {
    listener: &'t Listener,
    group: &'t TargetGroup,
    hosts: Vec<&'t String>,
}

impl Readiness {
    pub(super) fn of(
        topology: &Topology,
        balancer: &LoadBalancer,
        listener: &Listener,
    ) -> Result<Self, Unquotable> {
        // Many balancers check only port 80, so a listener also answers for the target of its redirect.
        let redirected = balancer.listeners.iter().find(|other| Some(other.listen) == listener.redirect);
        let listeners = || std::iter::once(listener).chain(redirected);
        let mut backends = Vec::new();
        let destinations: Vec<Destination<'_>> = listeners().flat_map(destinations).collect();
        let has_replicas = destinations.iter().any(|destination| destination.group.targets.len() > 1);
        for Destination { listener, group, hosts } in destinations {
            let mut stand_ins = Vec::new();
            if topology.second_port_behind(group).is_some_and(|second| !second.alternates) {
                stand_ins.extend(group.targets.iter().map(|node| Raw::name(&topology[*node].name)));
            }
            backends.push(NeededBackend {
                id: backend_id(balancer, listener, Some(group))?,
                stand_ins,
                hosts: patterns(hosts),
                // Otherwise the loss of one node would take all proxies out, and with them the sites that still work.
                is_for_other_hosts: group.targets.len() > 1 || !has_replicas,
            });
        }
        let hosts = listeners().flat_map(|listener| &listener.rules).flat_map(|rule| &rule.hosts);
        Ok(Self { path: Haproxy::READY_PATH, hosts: patterns(hosts.collect()), backends })
    }
}

/// A site counts as working if its main rule does: a part under another path must not take the whole site out.
fn destinations(listener: &Listener) -> Vec<Destination<'_>> {
    let has_main_rule =
        |host: &String| listener.rules.iter().any(|rule| rule.paths.is_empty() && rule.hosts.contains(host));
    let mut destinations = Vec::new();
    for (position, group) in listener.target_groups.iter().enumerate() {
        let is_default = position == 0 && listener.default_group().is_some();
        let mut hosts = Vec::new();
        if is_default {
            hosts.extend(
                listener.rules.iter().flat_map(|rule| &rule.hosts).filter(|host| !has_main_rule(host)),
            );
        }
        // The proxy itself serves the page of a site in maintenance.
        for rule in
            listener.rules.iter().filter(|rule| rule.group == position && !rule.settings.is_in_maintenance)
        {
            for host in &rule.hosts {
                if rule.paths.is_empty() || (!has_main_rule(host) && listener.default_group().is_none()) {
                    hosts.push(host);
                }
            }
        }
        if is_default || !hosts.is_empty() {
            destinations.push(Destination { listener, group, hosts });
        }
    }
    destinations
}

fn patterns(mut hosts: Vec<&String>) -> Vec<Pattern> {
    hosts.sort_unstable();
    hosts.dedup();
    hosts.into_iter().map(|host| pattern(host)).collect()
}
