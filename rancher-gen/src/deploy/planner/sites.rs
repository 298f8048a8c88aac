//! The warnings about sites that get more clients, or are in maintenance.

use std::collections::BTreeSet;

use rancher_topology::rollout::planning::opened_sites;
use rancher_topology::topology::ListenerRule;

use super::Context;

pub(super) fn warnings(Context { topology, survey, .. }: Context<'_>) -> BTreeSet<String> {
    let mut warnings = BTreeSet::new();
    for old in &survey.earlier {
        for (site, restrictions) in opened_sites(old, topology) {
            warnings.insert(if restrictions.is_empty() {
                format!("{site} becomes public: it has neither `clients` nor `basic-auth` any more")
            } else {
                format!(
                    "{site} loses one of `clients` and `basic-auth`. It will be {}",
                    restrictions.join(", ")
                )
            });
        }
    }
    for listener in topology.load_balancers.iter().flat_map(|balancer| &balancer.listeners) {
        let (closed, open): (Vec<_>, Vec<_>) =
            listener.rules.iter().partition(|rule| rule.settings.is_in_maintenance);
        warnings.extend(closed.into_iter().map(|rule| maintenance_warning(rule, &open)));
    }
    warnings
}

/// The key applies to one service. A team that closes a site for a migration has to know which of its paths still answer.
fn maintenance_warning(closed: &ListenerRule, open: &[&ListenerRule]) -> String {
    let warning = format!("{} has `maintenance`, so visitors get the status 503", closed.condition());
    let same_name = open.iter().filter(|rule| rule.hosts.iter().any(|host| closed.hosts.contains(host)));
    let conditions: Vec<String> = same_name.map(|rule| rule.condition()).collect();
    if conditions.is_empty() {
        return warning;
    }
    format!("{warning}. Other services stay open: {}", conditions.join(", "))
}
