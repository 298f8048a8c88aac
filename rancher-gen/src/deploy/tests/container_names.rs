//! A service is treated in the same way, whatever the name of its container is.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::json;

use super::{Simulation, deploy, options, version_of};
use crate::remote::locked;

/// The name of the service, and its further keys.
const NAMINGS: [(&str, &str); 4] =
    [("db", ""), ("db_1", ""), ("db", "container-name: shop_db,"), ("db", "naming: numbered,")];

fn file(name: &str, keys: &str, image: &str) -> String {
    format!(
        "name: shop
nodes: {{n: {{os: debian-13, engine: docker-29, hosts: {{a: 10.0.0.2, b: 10.0.0.3}}}}}}
services:
  {name}: {{image: '{image}', {keys} placement: a, volumes: '/srv/db:/var/lib/postgresql/data'}}"
    )
}

#[test]
fn another_major_version_is_refused_on_a_node_without_a_record() {
    for (name, keys) in NAMINGS {
        let nodes = Simulation::default();
        deploy(&nodes, &version_of(file(name, keys, "postgres:16.9")), &options());
        for node in locked(&nodes.0).nodes.values_mut() {
            node.records.clear();
        }
        let (outcome, plan) = deploy(&nodes, &version_of(file(name, keys, "postgres:17.6")), &options());
        assert!(
            outcome.result.is_none() && plan.contains(&format!("--leave {name}")),
            "{name} {keys}: {plan}"
        );
    }
}

#[test]
fn the_name_of_a_container_leads_back_to_its_service() {
    for (name, keys) in NAMINGS {
        let version = version_of(file(name, keys, "postgres:17.6"));
        let topology = &version.topology;
        let service = topology.service_named(name).unwrap();
        let container = topology.container_name(topology.instances_of(service).next().unwrap());
        assert_eq!(topology.service_of_container(None, &container), Some(service), "{container}");
    }
}

#[test]
fn a_container_belongs_to_the_service_that_gives_it_its_name() {
    for (other, container, expected) in [
        ("db_1: {image: o:1, placement: a, naming: numbered}", "db_1", "db"),
        ("db_1: {image: o:1, placement: a, naming: numbered}", "db_1_1", "db_1"),
        ("db_1: {image: o:1, placement: b}", "db_1", "db"),
        ("cache: {image: o:1, placement: b, container-name: db}", "db", "cache"),
        ("cache: {image: o:1, placement: b}", "cache_2", "cache"),
        ("cache: {image: o:1, placement: b}", "gone_2", "gone"),
    ] {
        let text = format!("{}\n  {other}", file("db", "naming: numbered,", "postgres:17.6"));
        let topology = rancher_topology::load(&text).unwrap();
        assert_eq!(topology.service_name_of(topology.node_named("a"), container), expected, "{other}");
    }
}

#[test]
fn the_node_tells_two_containers_of_one_name_apart() {
    let other = "wiki: {image: o:1, placement: b, container-name: main}";
    let text = format!("{}\n  {other}", file("db", "container-name: main,", "postgres:17.6"));
    let topology = rancher_topology::load(&text).unwrap();
    let services = ["a", "b"].map(|node| topology.service_name_of(topology.node_named(node), "main"));
    assert_eq!(services, ["db", "wiki"]);
}

/// The installer and the playbook pass the same table.
#[test]
fn the_service_of_a_container_is_that_of_the_shared_table() {
    #[derive(Deserialize)]
    struct Case {
        name: String,
        services: Vec<String>,
        processes: Vec<String>,
        renamed: BTreeMap<String, String>,
        reported: String,
        service: String,
    }
    let table = include_str!("../../../../tests/data/decisions/service-of-container.json");
    for case in serde_json::from_str::<Vec<Case>>(table).unwrap() {
        let pool = json!({"os": "debian-13", "engine": "docker-29", "hosts": {"a": "10.0.0.2"}});
        let mut file = json!({"name": "shop", "nodes": {"n": pool}});
        for service in &case.services {
            file["services"][service] = json!({"image": "app:1"});
        }
        for process in &case.processes {
            file["services"][process] = json!({"run": "/usr/bin/app"});
        }
        for (container, service) in &case.renamed {
            file["services"][service]["container-name"] = json!(container);
        }
        let topology = rancher_topology::load(&file.to_string()).expect(&case.name);
        assert_eq!(
            topology.service_name_of(topology.node_named("a"), &case.reported),
            case.service,
            "{}",
            case.name
        );
    }
}
