//! The findings about the members of a cluster: their versions, ids, addresses and clients.

use rancher_topology::validate;

use super::findings::is_mistake_of_the_test;
use crate::support::edit::Edit as _;
use crate::support::examples::{self, rendered};
use crate::support::fixtures::products::file;

/// Checks that a lint has one finding with `expected` in its message or help, or none if that is empty.
#[track_caller]
fn says(text: &str, id: &str, expected: &str) {
    let findings = validate(text).findings;
    let is_other_error =
        |finding: &rancher_topology::Diagnostic| is_mistake_of_the_test(finding) && finding.id != id;
    assert!(!findings.iter().any(is_other_error), "{text}{findings:#?}");
    let said: Vec<String> = findings
        .iter()
        .filter(|finding| finding.id == id)
        .map(|finding| format!("{} {}", finding.message, finding.help.clone().unwrap_or_default()))
        .collect();
    assert_eq!(said.len(), usize::from(!expected.is_empty()), "{text}{said:#?}");
    assert!(said.concat().contains(expected), "{text}{said:#?}");
}

fn with_hosts(hosts: &str, rest: &str) -> String {
    format!("name: x\nnodes:\n  all: {{os: debian-13, engine: docker-29, hosts: {{{hosts}}}}}\n{rest}\n")
}

#[test]
fn a_version_that_loses_data_is_found_in_a_tag_or_a_system() {
    let patroni = "product: patroni, unit: patroni, packages: [patroni, python3-etcd]";
    for (os, keys, expected) in [
        ("debian-12", patroni.to_owned(), "Patroni 3.0.2 from Debian 12"),
        ("debian-12", format!("{patroni}, files: {{/etc/p.yml: 'etcd3: {{}}'}}"), "`os: debian-13`"),
        ("debian-12", format!("{patroni}, files: {{/etc/p.yml: 'consul: {{}}'}}"), ""),
        ("debian-12", "product: patroni, unit: patroni".to_owned(), ""),
        ("debian-13", patroni.to_owned(), ""),
        ("rocky-9", patroni.to_owned(), ""),
        ("debian-12", "product: patroni, image: 'team/patroni:2.1.0'".to_owned(), ""),
        ("debian-13", "image: 'gcr.io/etcd-development/etcd:v3.5.0'".to_owned(), "etcd 3.5.6 or later"),
        ("debian-13", "image: 'bitnami/etcd:3.5.5-debian-11-r3'".to_owned(), "runs etcd 3.5.5"),
        ("debian-13", "image: 'bitnami/etcd:3.5.6'".to_owned(), ""),
        ("debian-13", "image: 'bitnami/etcd:3.5.10'".to_owned(), ""),
        ("debian-13", "image: 'bitnami/etcd:3.5'".to_owned(), ""),
        ("debian-13", "image: 'quay.io/coreos/etcd:v3.5.0', command: [etcdctl, version]".to_owned(), ""),
    ] {
        let text = file(&format!("services:\n  s: {{placement: n, {keys}}}")).edited("debian-13", os);
        says(&text, "product-version", expected);
    }
}

#[test]
fn a_host_pins_its_index_and_the_others_keep_their_position() {
    let service = r#"services:
  s: {image: 's:1.0.0', placement: all, environment: {ID: 'id-${{ index }}', ALL: '${{ members s "{node}{index}" }}'}}"#;
    let text = with_hosts("a: {address: 10.0.0.1, index: 7}, b: 10.0.0.2", service);
    let tree = rendered(&text).tree;
    let compose = examples::file(&tree, "nodes/a/compose.yaml");
    assert!(compose.contains("id-7") && compose.contains("a7,b2"), "{compose}");
    for (hosts, expected) in [
        ("a: {address: 10.0.0.1, index: 2}, b: 10.0.0.2", "write `index: 1` in `b`"),
        ("a: 10.0.0.1, b: {address: 10.0.0.2, index: 1}", "write `index: 2` in `a`"),
        ("a: {address: 10.0.0.1, index: 0}", "cannot be 0"),
    ] {
        says(&with_hosts(hosts, service), "wrong-value", expected);
    }
}

#[test]
fn tunnels_follow_the_indexes_of_their_nodes() {
    let rest = "services:\n  s: {image: 's:1.0.0', placement: all, publish: '7000:17000'}\n\
                tunnels:\n  t: {carries: s, port: 7000, entry: 17000}";
    let topology = examples::topology(&with_hosts(
        "a: {address: 10.0.0.1, index: 2}, b: {address: 10.0.0.2, index: 1}",
        rest,
    ));
    let mesh = &topology.meshes[0];
    for node in &topology.nodes {
        let tunnel = &topology[mesh.services[node.index - 1]];
        let rancher_topology::topology::ServiceKind::Tunnel { peer, .. } = tunnel.kind else { panic!() };
        assert_eq!(
            (tunnel.name.to_string(), &topology[peer].name),
            (format!("t-{}", node.index), &node.name)
        );
    }
    says(
        &with_hosts("a: 10.0.0.1, b: {address: 10.0.0.2, index: 5}", rest),
        "mesh-placement",
        "the indexes 1 to 2",
    );
}

#[test]
fn a_virtual_address_needs_a_subnet_with_all_its_nodes() {
    for (hosts, address, expected) in [
        ("a: 192.0.2.10, b: 198.51.100.10", "192.0.2.99", "the subnet of `b`"),
        ("a: 192.0.2.10, b: 192.0.2.11", "203.0.113.9", "the subnet of `a` and `b`"),
        ("a: 10.0.0.2, b: 10.0.0.3", "203.0.113.9", "remove `address`"),
        ("a: 10.0.0.2, b: 192.168.0.3", "10.0.0.9", "the subnet of `b`"),
        ("a: 192.0.2.10, b: 192.0.2.11", "192.0.2.99", ""),
        ("a: 10.0.0.2, b: 10.0.3.3", "10.0.9.9", ""),
    ] {
        let rest = format!(
            "allow: {{public-node-traffic: A test, clear-text-traffic: A test}}
endpoints: {{users: {{addresses: 172.20.0.0/24, traffic-to: [front, 'all:22']}}}}
services: {{web: {{image: 'web:1.0.0', placement: all, publish: '8080:80'}}}}
load-balancers:
  front: {{kind: haproxy, placement: all, address: {address}, targets: all, listeners: [{{listen: 80/http, forward: 8080/http}}]}}"
        );
        says(&with_hosts(hosts, &rest), "virtual-address-apart", expected);
    }
}

#[test]
fn a_backup_leads_to_no_advice_that_shrinks_its_cluster() {
    let text = |keys: &str| {
        file(&format!(
            "backups: {{to: 's3://copies'}}\nservices:\n  db: {{product: patroni, unit: patroni, placement: n, backup: daily{keys}}}"
        ))
    };
    says(&text(""), "job-on-each-node", "");
    says(&text(""), "product-size", "");
    says(&text(", scale: 1"), "product-size", "has 1 member run 2 or 3 members");
}

#[test]
fn a_client_must_not_name_members_that_are_active_and_standby() {
    let sentinel = "  db: {product: redis-sentinel, product-role: redis, cluster: c, unit: r, placement: n}
  watch: {product: redis-sentinel, product-role: sentinel, cluster: c, unit: s, placement: n}";
    let patroni = "  db: {product: patroni, unit: patroni, placement: n}";
    let replicas = "  db: {product: redis, image: 'redis:7.4.1', command: [redis-server, --replicaof, 10.0.1.10, '6379'], placement: n}";
    for (servers, client, expected) in [
        (
            sentinel,
            "traffic-to: db, environment: {URL: 'redis://db'}",
            r#"${{ members watch "{address}:26379" }}"#,
        ),
        (sentinel, "traffic-to: [db, watch], environment: {URL: 'redis://db'}", "ask `watch`"),
        (sentinel, "traffic-to: [db, watch], environment: {URL: 'watch:26379', MASTER_SERVER: db}", ""),
        (patroni, "traffic-to: db, environment: {PGHOST: db}", "health-check: HTTP:8008/primary"),
        (patroni, "traffic-to: db, environment: {PGHOST: '${{ members db \"{address}\" }}'}", ""),
        (patroni, "traffic-to: 'db:8008', command: [scrape, 'http://db:8008']", ""),
        (&patroni.edited("placement: n", "placement: n-1"), "traffic-to: db, environment: {PGHOST: db}", ""),
        (replicas, "traffic-to: db, environment: {URL: 'redis://db'}", "only the active member passes"),
        (
            "  db: {product: etcd, unit: etcd, placement: n}",
            "traffic-to: db, environment: {URL: 'http://db:2379'}",
            "",
        ),
    ] {
        let text =
            file(&format!("services:\n{servers}\n  app: {{image: 'app:1.0.0', placement: n, {client}}}"));
        says(&text, "standby-client", expected);
    }
}
