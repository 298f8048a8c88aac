//! The rule that keeps a deployment from stopping a service that is already down elsewhere.

use std::collections::BTreeSet;

use rancher_topology::Topology;
use rancher_topology::topology::NodeId;

use crate::answers::failure::words::listed;
use crate::deploy::refusal::{Consent, IN_SPITE_OF_THIS, Obstacle, Refusal};
use crate::deploy::request::Options;
use crate::remote::protocol::reports::HealthReport;
use crate::remote::protocol::state::Health;

/// A service that is down on a node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::deploy) struct Down {
    pub(in crate::deploy) service: String,
    pub(in crate::deploy) node: NodeId,
    /// A sentence with the service, the node and the reason.
    pub(in crate::deploy) text: String,
}

/// Returns the services that are down on a node. `report` is `None` if it did not answer. A node without an
/// installation counts only if the cluster had it before.
pub(in crate::deploy) fn down_on(
    topology: &Topology,
    node: NodeId,
    report: Option<&HealthReport>,
    is_recorded: bool,
) -> Vec<Down> {
    let Some(report) = report else { return whole_node_down(topology, node, "cannot be checked on") };
    if !report.installed && is_recorded {
        return whole_node_down(topology, node, "must be installed again on");
    }
    let mut down = Vec::new();
    for (instance, problem) in report.health.unhealthy() {
        let text = format!("{instance} is not healthy on {}: {problem}", topology[node].name);
        down.push(Down { service: topology.service_name_of(Some(node), instance).to_owned(), node, text });
    }
    down
}

/// Returns the entries of `down` that forbid to stop some containers of a node. A container that is not
/// healthy may always stop, and so may the services in `interrupt`.
pub(in crate::deploy) fn at_risk<'d>(
    topology: &Topology,
    node: Option<NodeId>,
    health: &Health,
    stopping: &[&str],
    down: &'d [Down],
    interrupt: &[String],
) -> Vec<&'d Down> {
    let stopping_services: BTreeSet<&str> = health
        .healthy()
        .filter(|name| stopping.contains(name))
        .map(|name| topology.service_name_of(node, name))
        .collect();
    down.iter()
        .filter(|entry| Some(entry.node) != node)
        .filter(|entry| stopping_services.contains(entry.service.as_str()))
        .filter(|entry| !interrupt.contains(&entry.service))
        .collect()
}

/// Explains why a deployment does not change a node.
pub(in crate::deploy) fn refusal(nodes: &[&String], risks: &[&Down], options: &Options) -> Obstacle {
    let sentences: BTreeSet<&str> = risks.iter().map(|risk| risk.text.as_str()).collect();
    let endangered: BTreeSet<&String> = risks.iter().map(|risk| &risk.service).collect();
    let reason = format!(
        "{}\nOn {}, {} could lose its last instance or its quorum. Repair the other node first.",
        Vec::from_iter(sentences).join("\n"),
        listed(nodes),
        listed(&Vec::from_iter(endangered)),
    );
    let services: BTreeSet<&String> =
        risks.iter().map(|risk| &risk.service).chain(&options.interrupt).collect();
    let consent = Consent::Interrupt(services.into_iter().cloned().collect());
    Obstacle::new(Refusal::LastInstance, reason).unless(IN_SPITE_OF_THIS, consent)
}

/// Returns an entry for each service of a node. `predicate` stands between their names and that of the node.
fn whole_node_down(topology: &Topology, node: NodeId, predicate: &str) -> Vec<Down> {
    let services: Vec<&str> = topology
        .instances_on(node)
        .iter()
        .map(|instance| &topology[topology[*instance].service])
        .filter(|service| !service.is_job())
        .map(|service| service.name.as_str())
        .collect();
    let text = format!("{} {predicate} {}", listed(&services), topology[node].name);
    services
        .into_iter()
        .map(|service| Down { service: service.to_owned(), node, text: text.clone() })
        .collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde_json::{Value, json};

    use super::*;

    /// The playbook and update.py pass the same table.
    #[test]
    fn the_risks_and_the_order_are_those_of_the_shared_table() {
        let table = include_str!("../../../../tests/data/decisions/at-risk.json");
        for case in serde_json::from_str::<Vec<Value>>(table).unwrap() {
            let rows = case["nodes"].as_array().unwrap();
            let topology = topology_of(rows);
            let down = down_in(&topology, rows);
            let name = |node: NodeId| rows[node.position()]["name"].as_str().unwrap();
            let interrupt: Vec<String> = serde_json::from_value(case["interrupt"].clone()).unwrap();
            let mut found = serde_json::Map::new();
            let mut order = Vec::new();
            for (node, row) in topology.node_ids().zip(rows) {
                let health = report_of(row).health;
                let stopping: Vec<&str> = health.names().collect();
                let risks = at_risk(&topology, Some(node), &health, &stopping, &down, &interrupt);
                let risks: BTreeSet<_> = risks.iter().map(|risk| (&risk.service, name(risk.node))).collect();
                if !risks.is_empty() {
                    found.insert(name(node).to_owned(), json!(risks));
                }
                order.push(name(node));
            }
            // The planner puts the waiting nodes last in this way.
            order.sort_by_key(|node| found.contains_key(*node));
            assert_eq!(json!(found), case["at-risk"], "{}", case["name"]);
            assert_eq!(json!(order), case["order"], "{}", case["name"]);
        }
    }

    fn topology_of(rows: &[Value]) -> Topology {
        let network =
            json!({"name": "n", "cidr": "10.0.0.0/16", "subnets": {"lan": {"cidr": "10.0.1.0/24"}}});
        let mut file = json!({"name": "a", "network": network});
        let mut placement = BTreeMap::<&str, Vec<&str>>::new();
        for (position, row) in rows.iter().enumerate() {
            let name = row["name"].as_str().unwrap();
            let address = json!({"lan": format!("10.0.1.1{position}")});
            file["nodes"][name] =
                json!({"count": 1, "os": "debian-12", "engine": "docker-29", "first-address": address});
            for service in row["services"].as_array().unwrap() {
                placement.entry(service.as_str().unwrap()).or_default().push(name);
            }
        }
        for (service, pools) in placement {
            file["services"][service] = json!({"image": "app:1", "placement": pools});
        }
        for (container, service) in rows.iter().filter_map(|row| row["renamed"].as_object()).flatten() {
            file["services"][service.as_str().unwrap()]["container-name"] = json!(container);
        }
        rancher_topology::load(&file.to_string()).unwrap()
    }

    fn down_in(topology: &Topology, rows: &[Value]) -> Vec<Down> {
        let mut down = Vec::new();
        for (node, row) in topology.node_ids().zip(rows) {
            let report = if row["state"] == "unknown" { None } else { Some(report_of(row)) };
            down.extend(down_on(topology, node, report.as_ref(), row["state"] != "new"));
        }
        down
    }

    fn report_of(row: &Value) -> HealthReport {
        serde_json::from_value(json!({"installed": row["state"] == "installed", "health": row["health"]}))
            .unwrap()
    }
}
