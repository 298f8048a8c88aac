//! The warnings about sites that get more clients, are removed or are in maintenance, and the refusal of a port that changes its site.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::Topology;
use rancher_topology::rollout::{opened_paths, opened_sites, removed_sites};
use rancher_topology::topology::ListenerRule;

use crate::deploy::plan::PlanInput;
use crate::deploy::refusal::{Obstacle, Refusal};

pub(super) fn warnings(input: PlanInput<'_>) -> BTreeSet<String> {
    let PlanInput { topology, survey, .. } = input;
    let mut warnings = BTreeSet::new();
    for old in &survey.earlier {
        for (site, restrictions) in opened_sites(old, topology) {
            warnings.insert(opening_warning(&site, &restrictions));
        }
        for path in opened_paths(old, topology) {
            warnings.insert(format!("{path} opens: it is no longer in `deny-paths`"));
        }
        for site in removed_sites(old, topology) {
            warnings.insert(format!("{site} is no longer served"));
        }
    }
    for listener in topology.load_balancers.iter().flat_map(|balancer| &balancer.listeners) {
        for rule in listener.rules.iter().filter(|rule| rule.settings.is_in_maintenance) {
            warnings.insert(maintenance_warning(rule, &listener.rules));
            if input.request.is_rollback() {
                warnings.insert(
                    "for a version before the maintenance, add --to with its number in `history`".to_owned(),
                );
            }
        }
    }
    warnings
}

/// `restrictions` are those that the site keeps.
fn opening_warning(site: &str, restrictions: &[String]) -> String {
    if restrictions.is_empty() {
        return format!("{site} becomes public: it has neither `clients` nor `basic-auth` any more");
    }
    format!("{site} loses one of `clients` and `basic-auth`. It will be {}", restrictions.join(", "))
}

/// The key applies to one service. A team that closes a site for a migration has to know which of its paths still answer.
fn maintenance_warning(closed: &ListenerRule, rules: &[ListenerRule]) -> String {
    let warning = format!("{} has `maintenance`, so visitors get the status 503", closed.condition());
    let open = rules.iter().filter(|rule| !rule.settings.is_in_maintenance);
    let of_same_site = open.filter(|rule| rule.hosts.iter().any(|host| closed.hosts.contains(host)));
    let conditions: Vec<String> = of_same_site.map(ListenerRule::condition).collect();
    if conditions.is_empty() {
        return warning;
    }
    format!("{warning}. Other services stay open: {}", conditions.join(", "))
}

/// Of two names that give the same port, the first one in the file gets it.
pub(super) fn moved_port(input: PlanInput<'_>) -> Option<Obstacle> {
    let owners = owners_of_ports(input.topology);
    for (port, running) in input.survey.earlier.iter().flat_map(owners_of_ports) {
        if let Some(next) = owners.get(&port).filter(|next| **next != running)
            && owners.values().any(|name| *name == running)
        {
            let reason = format!(
                "{next} would take the host port {port} from {running}. Write {next} below {running} in the file, or give it a port with `publish`"
            );
            return Some(Obstacle::new(Refusal::MovedPort, reason));
        }
    }
    None
}

/// Returns the service of each port that follows from a `domain`. Other derived ports have the number of the container's port.
fn owners_of_ports(topology: &Topology) -> BTreeMap<u16, &str> {
    let mut owners = BTreeMap::new();
    for service in &topology.services {
        let of_domain = service.derived_ports.iter().filter(|publish| publish.host != publish.container);
        owners.extend(of_domain.map(|publish| (publish.host.first(), service.name.as_str())));
    }
    owners
}
