//! The node's scripts pass the tables in tests/data/decisions, as Rust or Python does.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;

use rancher_topology::product::stored_data;
use serde::Deserialize;
use serde::de::DeserializeOwned;

use super::{Node, backups};
use crate::support::examples::top;

fn table<T: DeserializeOwned>(name: &str) -> T {
    serde_json::from_str(&fs::read_to_string(top().join("tests/data/decisions").join(name)).unwrap()).unwrap()
}

#[test]
fn the_backups_of_the_data() {
    #[derive(Deserialize)]
    struct Table {
        backups: Vec<Backup>,
        cases: Vec<Case>,
    }
    #[derive(Deserialize)]
    struct Backup {
        id: String,
        time: u32,
        #[serde(flatten)]
        maker: Option<Maker>,
    }
    #[derive(Deserialize)]
    struct Maker {
        cluster: String,
        term: u64,
        number: u64,
    }
    #[derive(Deserialize)]
    struct Case {
        line: String,
        own: Vec<String>,
    }

    let table: Table = table("own-backups.json");
    let mut snapshots = String::new();
    for Backup { id, time, maker } in table.backups {
        let made_by = maker.map_or_default(|Maker { cluster, term, number }| {
            format!(r#","made-by={cluster}:{term}:{number}:n-1:m""#)
        });
        writeln!(snapshots, r#"echo '"tags":["backup={time}:d:1:1:dump"{made_by}],"short_id":"{id}"'"#)
            .unwrap();
    }
    for Case { line, own } in table.cases {
        let commands = format!("echo '{line}' >work/terms; list_backups | own_backups | cut -d' ' -f2");
        backups::check(&format!("snapshots() {{ {snapshots} }}"), &[(&commands, &own.join("\n"))]);
    }
}

#[test]
fn the_users_of_data_in_the_topology_and_on_the_node() {
    #[derive(Deserialize)]
    struct Case {
        name: String,
        folder: String,
        /// The one entry of the service's `volumes`.
        volume: String,
        /// The folders that the node claims for that service.
        stored: Vec<String>,
        uses: bool,
    }

    let node = Node::new();
    for Case { name, folder, volume, stored, uses } in table::<Vec<Case>>("data-users.json") {
        let topology = rancher_topology::load(&format!(
            "name: shop
nodes: {{n: {{os: debian-13, engine: docker-29, hosts: {{a: 10.0.0.2}}}}}}
services: {{web: {{image: 'web:1', volumes: '{volume}'}}}}"
        ))
        .unwrap();
        assert_eq!(stored_data(&topology, topology.service_named("web").unwrap()), stored, "{name}");
        let users = topology.data_users(topology.node_ids().next().unwrap(), &folder);
        assert_eq!(!users.is_empty(), uses, "{name}");

        let source = volume.split_once(':').unwrap().0;
        let printed =
            node.run(&format!("names_with_data {folder} '{}' <<<'web {source}'", stored.join("\n")));
        assert_eq!(printed, if uses { "web" } else { "" }, "{name}");
    }
}

#[test]
fn the_copies_of_a_machine() {
    #[derive(Deserialize)]
    #[serde(rename_all = "kebab-case")]
    struct Case {
        name: String,
        record: Option<String>,
        machine_id: String,
        addresses: Vec<String>,
        is_copy: bool,
    }

    for case in table::<Vec<Case>>("machine-copies.json") {
        let node = Node::new();
        if let Some(record) = &case.record {
            node.write("var/lib/rancher-gen/machine", record);
        }
        node.write("etc/machine-id", &format!("{}\n", case.machine_id));
        let printed = node.run(&format!(
            r#"ip() {{ if has_line '{}' "$5"; then echo "2: eth0 inet $5/24"; fi; }}
            if is_other_machine; then echo true; else echo false; fi"#,
            case.addresses.join("\n")
        ));
        assert_eq!(printed, case.is_copy.to_string(), "{}", case.name);
    }
}

#[test]
fn the_service_of_a_container() {
    #[derive(Deserialize)]
    struct Case {
        name: String,
        services: Vec<String>,
        processes: Vec<String>,
        /// The service of each container with a `container-name`.
        renamed: BTreeMap<String, String>,
        reported: String,
        service: String,
    }

    let node = Node::new();
    for case in table::<Vec<Case>>("service-of-container.json") {
        let mut rows = String::new();
        for service in &case.services {
            let renamed = case.renamed.iter().find(|(_, owner)| *owner == service);
            write!(rows, "'{} {service}' ", renamed.map_or(service, |(container, _)| container)).unwrap();
        }
        let processes = case.processes.join(" ");
        let printed =
            node.run(&format!("NAMES=({rows}) PROCESSES='{processes}'; service_of {}", case.reported));
        assert_eq!(printed, case.service, "{}", case.name);
    }
}
