//! The consequences of each single failure, as the sentences of an alert.

use std::collections::{BTreeMap, BTreeSet};

use std::net::Ipv4Addr;

use indexmap::IndexSet;
use itertools::Itertools as _;
use rancher_topology::document::Quorum;
use rancher_topology::failure::{Entry, Failure, Outcome, Simulation, Thing};
use rancher_topology::topology::{LoadBalancerId, NodeId, ServiceId, ServiceKind, Topology};
use rancher_topology::wording::with_and_at_most;
use serde::Serialize;

/// The number of weakened services that the sentences about a node describe.
const MOST_SERVICES: usize = 3;

/// The maximum length of a list of names in a sentence.
const MOST_NAMES: usize = 8;

#[derive(Serialize)]
pub(super) struct OfNode {
    name: String,
    address: String,
    meaning: String,
    /// The services that stop with it.
    stops: String,
    /// The DNS records that send visitors to it, although other proxies could serve them.
    records: Option<String>,
}

#[derive(Serialize)]
pub(super) struct OfService {
    name: String,
    instances: BTreeSet<String>,
    meaning: String,
}

struct Meanings<'s> {
    simulation: &'s Simulation<'s>,
    /// For each service apart from jobs and tunnels, the other things that stop with it.
    dependents: BTreeMap<ServiceId, Vec<String>>,
}

pub(super) fn all(simulation: &Simulation<'_>) -> (Vec<OfNode>, Vec<OfService>) {
    let topology = simulation.topology();
    let ids =
        || topology.service_ids().filter(|id| !matches!(topology[*id].kind, ServiceKind::Tunnel { .. }));
    let dependents = ids().filter(|id| !topology[*id].is_job()).map(|id| {
        let mut names = lost(simulation, &simulation.outcome(&[Failure::Service(id)]));
        names.retain(|name| name != topology[id].name.as_str());
        (id, names)
    });
    let meanings = Meanings { simulation, dependents: dependents.collect() };
    // Nodes with the same roles fail alike, so a large pool needs one simulation.
    let mut alike = BTreeMap::new();
    let nodes = topology.node_ids().map(|node| {
        let services: Vec<_> = topology.instances_on(node).iter().map(|one| topology[*one].service).collect();
        let entries: Vec<_> =
            simulation.entry_ids().filter(|id| simulation.entry(*id).targets.contains(&node)).collect();
        let first_proxy = if simulation.is_first_proxy(node) { Some(node) } else { None };
        let (meaning, stops) = alike
            .entry((topology[node].pool, services, entries, first_proxy))
            .or_insert_with(|| meanings.of_node(node))
            .clone();
        OfNode {
            name: topology[node].name.to_string(),
            address: topology[node].address.to_string(),
            meaning,
            stops,
            records: dns_records(simulation, node),
        }
    });
    let services = ids().map(|id| OfService {
        name: topology[id].name.to_string(),
        instances: topology.instances_of(id).map(|one| topology.container_name(one).to_string()).collect(),
        meaning: meanings.of_service(id, topology[id].placement.len().saturating_sub(1)).unwrap_or_default(),
    });
    (nodes.collect(), services.collect())
}

/// Names the things that stop.
fn lost(simulation: &Simulation<'_>, outcome: &Outcome) -> Vec<String> {
    let topology = simulation.topology();
    let mut names = IndexSet::new();
    for (thing, loss) in outcome.lost() {
        let doubt = if loss.certain { "" } else { " (possibly)" };
        match thing {
            Thing::Service(id) if topology[id].is_job() => {}
            Thing::Entry(id) => {
                let entry = simulation.entry(id);
                let sites = sites_of(topology, entry);
                if sites.is_empty() && !outcome.losses.contains_key(&Thing::LoadBalancer(entry.balancer)) {
                    let part = if entry.rule.is_some() { "a route of " } else { "" };
                    names.insert(format!("{part}{}:{}{doubt}", topology[entry.balancer].name, entry.listen));
                }
                names.extend(sites.into_iter().map(|site| site + doubt));
            }
            _ => {
                names.insert(simulation.thing_name(thing) + doubt);
            }
        }
    }
    for stranded in &outcome.stranded {
        names.insert(format!("some instances of {}", topology[stranded.service].name));
    }
    Vec::from_iter(names)
}

/// Returns the domains of all rules that lead to an entry point. A path is free text, and stays out of messages.
fn sites_of(topology: &Topology, entry: &Entry) -> Vec<String> {
    let mut sites = Vec::new();
    for listener in &topology[entry.balancer].listeners {
        // The entry has the condition of its first rule.
        let first = listener.rules.iter().find(|rule| {
            listener.target_groups[rule.group].listen.port == entry.listen
                && Some(rule.condition()) == entry.rule
        });
        let Some(first) = first else { continue };
        for rule in listener.rules.iter().filter(|rule| rule.group == first.group) {
            let part = if rule.paths.is_empty() { "" } else { "a part of " };
            sites.extend(rule.hosts.iter().map(|host| format!("{part}{host}")));
        }
    }
    sites
}

fn dns_records(simulation: &Simulation<'_>, node: NodeId) -> Option<String> {
    let topology = simulation.topology();
    let is_in_dns = |balancer: LoadBalancerId| {
        let Some(proxy) = &topology[balancer].haproxy else { return false };
        let visited = simulation.visited_nodes(balancer);
        // Otherwise DNS has the virtual address, or the address of the balancer in front.
        let is_direct = proxy.virtual_address().is_none() && proxy.trusted_proxies.is_empty();
        is_direct && visited.len() > 1 && visited.contains(&node)
    };
    let mut domains = IndexSet::new();
    for (balancer, _) in topology.haproxies() {
        if is_in_dns(balancer) {
            for listener in &topology[balancer].listeners {
                domains.extend(listener.domains.iter().map(|domain| domain.name.to_string()));
                domains.extend(listener.rules.iter().flat_map(|rule| rule.hosts.iter().cloned()));
            }
        }
    }
    if let Some(cluster) = &topology.kubernetes {
        if is_in_dns(cluster.address) && cluster.host.parse::<Ipv4Addr>().is_err() {
            domains.insert(cluster.host.clone());
        }
        if cluster.ingress.is_some_and(is_in_dns) {
            domains.extend(cluster.rancher.iter().map(|rancher| rancher.hostname.clone()));
        }
    }
    if domains.is_empty() {
        return None;
    }
    let mut addresses: Vec<String> = topology[node].public.iter().map(ToString::to_string).collect();
    if addresses.is_empty() {
        addresses.push(topology[node].machine_address.to_string());
    }
    Some(format!("the DNS records of {} for {}", joined(&Vec::from_iter(domains)), joined(&addresses)))
}

fn joined(names: &[String]) -> String {
    with_and_at_most(names, MOST_NAMES)
}

impl Meanings<'_> {
    /// Describes a service that has `left` instances.
    fn of_service(&self, id: ServiceId, left: usize) -> Option<String> {
        let (service, dependents) = (&self.simulation.topology()[id], self.dependents.get(&id)?);
        let needed = self.simulation.needed(id);
        if left < needed {
            return Some(format!(
                "This stops {}.",
                joined(&[&[service.name.to_string()], &dependents[..]].concat())
            ));
        }
        let unit = if *service.quorum == Quorum::Majority { "members" } else { "instances" };
        let state = format!("{} has {left} of {} {unit}", service.name, service.placement.len());
        Some(match (left > needed, dependents.is_empty()) {
            (true, _) => format!("{state}."),
            (false, true) => format!("{state}; one more failure stops it."),
            (false, false) => format!("{state}; one more failure stops {}.", joined(dependents)),
        })
    }

    /// Returns the sentences, and the names of the services that stop.
    fn of_node(&self, node: NodeId) -> (String, String) {
        let (topology, outcome) =
            (self.simulation.topology(), self.simulation.outcome(&[Failure::Node(node)]));
        let names = lost(self.simulation, &outcome);
        let mut sentences =
            Vec::from_iter((!names.is_empty()).then(|| format!("This stops {}.", joined(&names))));
        let mut weakened: Vec<_> =
            outcome.services.iter().filter(|own| own.works && own.left < own.of).collect();
        // The sentence about keepalived would repeat the one about HAProxy.
        weakened.dedup_by(|one, other| {
            topology[one.service].kind == ServiceKind::Balancer
                && self.dependents.get(&one.service) == self.dependents.get(&other.service)
        });
        // Services with reserves would distract from those without.
        if !names.is_empty() || weakened.iter().any(|own| own.left == own.needed) {
            weakened.retain(|own| own.left == own.needed);
        }
        sentences.extend(
            weakened.iter().filter_map(|own| self.of_service(own.service, own.left)).take(MOST_SERVICES),
        );
        let down = outcome.services.iter().filter(|own| !own.works).map(|own| &topology[own.service]);
        let jobs = down.clone().filter(|own| own.is_job() && !own.runs_once());
        let jobs: Vec<String> = jobs.map(|own| own.name.to_string()).collect();
        if !jobs.is_empty() {
            sentences.push(format!("{} cannot run.", joined(&jobs)));
        }
        if sentences.is_empty() {
            sentences.push("No service stops.".to_owned());
        }
        (sentences.join(" "), down.map(|own| own.name.as_str()).join(" "))
    }
}
