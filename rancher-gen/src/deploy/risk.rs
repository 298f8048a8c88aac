//! The rule that keeps a deployment from stopping a service that is already down elsewhere.

use std::collections::BTreeSet;

use rancher_topology::Topology;
use rancher_topology::collections::CollectBTree as _;
use rancher_topology::topology::NodeId;

use super::obstacle::Obstacle;
use super::options::{Consent, Options};
use crate::answers::failure::words::listed;
use crate::remote::{Reply, service_of};

/// A service that is down on a node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Down {
    pub(super) service: String,
    pub(super) node: NodeId,
    /// A sentence with the service, the node and the reason.
    pub(super) text: String,
}

/// Returns the services that are down on a node. `reply` is `None` if it did not answer. A node without an installation
/// counts only if the cluster had it before.
pub(super) fn down_on(
    topology: &Topology,
    node: NodeId,
    reply: Option<&Reply>,
    is_recorded: bool,
) -> Vec<Down> {
    let name = &topology[node].name;
    let down = |service: &str, text: String| Down { service: service.to_owned(), node, text };
    let all = |state: &str| {
        let services = topology.instances_on(node).iter().map(|one| &topology[topology[*one].service]);
        let services = services.filter(|service| !service.is_job()).map(|service| service.name.as_str());
        let services: Vec<&str> = services.collect();
        let text = format!("{} {state} {name}", listed(&services));
        services.iter().map(|service| down(service, text.clone())).collect()
    };
    match reply {
        None => all("cannot be checked on"),
        Some(reply) if !reply.installed && is_recorded => all("must be installed again on"),
        Some(reply) => (reply.unhealthy())
            .map(|(own, why)| down(service_of(own), format!("{own} is not healthy on {name}: {why}")))
            .collect(),
    }
}

/// Returns the entries of `down` that forbid to stop some containers of a node. A container that is not healthy may
/// always stop, and so may the services in `interrupt`.
pub(super) fn at_risk<'d>(
    (node, reply): (Option<NodeId>, &Reply),
    stopping: &[&str],
    down: &'d [Down],
    interrupt: &[String],
) -> Vec<&'d Down> {
    let healthy =
        reply.health.iter().filter(|(name, why)| why.is_none() && stopping.contains(&name.as_str()));
    let healthy: BTreeSet<&str> = healthy.map(|(name, _)| service_of(name)).collect_btree();
    let is_at_risk =
        |one: &&Down| healthy.contains(one.service.as_str()) && !interrupt.contains(&one.service);
    down.iter().filter(|one| Some(one.node) != node).filter(is_at_risk).collect()
}

/// Explains why a deployment does not change a node.
pub(super) fn refusal(nodes: &[&String], risks: &[&Down], options: &Options) -> Obstacle {
    let names: BTreeSet<&str> =
        risks.iter().map(|one| &one.service).chain(&options.interrupt).map(String::as_str).collect_btree();
    let reason = format!(
        "{}\nOn {}, a service could lose its last instance or its quorum. Repair the other node first.",
        Vec::from_iter(risks.iter().map(|one| one.text.as_str()).collect_btree::<BTreeSet<_>>()).join("\n"),
        listed(nodes),
    );
    let names = names.into_iter().map(str::to_owned).collect();
    Obstacle::new("last-instance", reason).unless("To go on in spite of this", Consent::Interrupt(names))
}

/// The playbook and update.py pass the same table.
#[test]
fn the_risks_and_the_order_are_those_of_the_shared_table() {
    use serde_json::{Value, json};

    let table = include_str!("../../../tests/data/decisions/at-risk.json");
    for case in serde_json::from_str::<Vec<Value>>(table).unwrap() {
        let rows = case["nodes"].as_array().unwrap();
        let mut file = json!({"name": "a", "network": {"name": "n", "cidr": "10.0.0.0/16", "subnets": {"lan": {"cidr": "10.0.1.0/24"}}}});
        let mut placement = std::collections::BTreeMap::<&str, Vec<String>>::new();
        for (position, row) in rows.iter().enumerate() {
            let name = row["name"].as_str().unwrap();
            file["nodes"][name] = json!({"count": 1, "os": "debian-12", "engine": "docker-29", "first-address": {"lan": format!("10.0.1.1{position}")}});
            for service in row["services"].as_array().unwrap() {
                placement.entry(service.as_str().unwrap()).or_default().push(name.to_owned());
            }
        }
        for (service, pools) in placement {
            file["services"][service] = json!({"image": "app:1", "placement": pools});
        }
        let topology = rancher_topology::load(&file.to_string()).unwrap();
        let name = |node: NodeId| rows[node.position()]["name"].as_str().unwrap();
        let reply = |row: &Value| -> Reply {
            serde_json::from_value(json!({"installed": row["state"] == "installed", "health": row["health"]}))
                .unwrap()
        };
        let nodes = || topology.node_ids().zip(rows);
        let down = nodes().flat_map(|(node, row)| {
            down_on(
                &topology,
                node,
                (row["state"] != "unknown").then_some(&reply(row)),
                row["state"] != "new",
            )
        });
        let down: Vec<Down> = down.collect();
        let interrupt: Vec<String> = serde_json::from_value(case["interrupt"].clone()).unwrap();
        let (mut found, mut order) = (serde_json::Map::new(), Vec::new());
        for (node, row) in nodes() {
            let own = reply(row);
            let stopping: Vec<&str> = own.health.iter().map(|(name, _)| name.as_str()).collect();
            let risks = at_risk((Some(node), &own), &stopping, &down, &interrupt);
            let risks: BTreeSet<_> = risks.iter().map(|one| (&one.service, name(one.node))).collect();
            found.extend((!risks.is_empty()).then(|| (name(node).to_owned(), json!(risks))));
            order.push(name(node));
        }
        // The planner puts the waiting nodes last in this way.
        order.sort_by_key(|node| found.contains_key(*node));
        assert_eq!([&json!(found), &json!(order)], [&case["at-risk"], &case["order"]], "{}", case["name"]);
    }
}
