//! Ports and data folders of built-in products, as their sources state them.

use rancher_topology::product::stored_data;

use crate::support::examples::topology;
use crate::support::fixtures::products::{file, finding, flows};

#[test]
fn clients_and_members_reach_their_own_ports() {
    for (product, clients, members) in [
        ("clickhouse, features: replication", "8123 9000", "9000 9009"),
        ("cockroachdb", "26257", "26257"),
        ("couchbase", "11210 8091 8092-8097", ""),
        ("couchdb, features: cluster", "5984", "4369 5984 9100"),
        ("influxdb, features: v3", "8086 8181", ""),
        ("neo4j", "7474 7687", ""),
        ("nomad, product-role: client", "4646", "4646"),
        ("rethinkdb", "28015", "29015"),
    ] {
        let text = file(&format!(
            "services:
  s: {{unit: s, placement: n, product: {product}}}
  app: {{unit: app, placement: m, traffic-to: s}}"
        ));
        let clients = clients.split_whitespace().map(|port| format!("app s {port}/tcp"));
        let members = members.split_whitespace().map(|port| format!("s s {port}/tcp"));
        assert_eq!(flows(&text), clients.chain(members).collect::<Vec<_>>(), "{product}");
    }
}

#[test]
fn a_host_process_has_the_data_folder_of_its_package() {
    for (product, folder) in [
        ("cassandra", "/var/lib/cassandra"),
        ("citus", "/var/lib/postgresql"),
        ("consul, product-role: server", "/opt/consul"),
        ("vault", "/opt/vault/data"),
        ("couchdb", "/var/lib/couchdb"),
        ("jenkins", "/var/lib/jenkins"),
        ("neo4j", "/var/lib/neo4j/data"),
        ("nomad, product-role: server", "/opt/nomad/data"),
    ] {
        let topology =
            topology(&file(&format!("services: {{s: {{unit: s, placement: n, product: {product}}}}}")));
        let id = topology.service_ids().next().unwrap();
        assert_eq!(stored_data(&topology, id), vec![folder], "{product}");
    }
}

#[test]
fn the_advised_volume_follows_the_version_and_settings_of_an_image() {
    for (image, folder) in [
        ("'gvenzl/oracle-xe:11.2.0.2'", "/u01/app/oracle/oradata"),
        ("'gvenzl/oracle-xe:18.4.0'", "/opt/oracle/oradata"),
        ("'gvenzl/oracle-xe:slim'", "/opt/oracle/oradata"),
        ("'mssql/server:2022', volumes: '/srv/a:/var/opt/mssql', environment: {MSSQL_DATA_DIR: /db}", "/db"),
    ] {
        let text = file(&format!("services: {{s: {{placement: n-1, image: {image}}}}}"));
        let help = finding(&text, "no volume").help.unwrap();
        assert!(help.contains(&format!(":{folder}`")), "{image}: {help}");
    }
}
