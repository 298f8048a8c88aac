//! The rendered health checks.

use crate::support::examples::{file, rendered, topology};
use crate::support::fixtures::health::containers;

/// The names of the containers that a node's unit starts at once, and whether others wait.
fn first(services: &str) -> (String, bool) {
    let tree = rendered(&containers(services)).tree;
    let unit = file(&tree, "nodes/box/systemd/rancher-gen-person.service");
    let start = unit.lines().find_map(|line| line.strip_prefix("ExecStart=")).unwrap();
    (start.split(" up -d").nth(1).unwrap().trim().into(), tree.get("nodes/box/start.person.sh").is_some())
}

#[test]
fn no_container_waits_for_a_check_that_needs_the_container() {
    let check = "health: {probe: {http: {port: 80, path: /}}, HEALTH}";
    let waits = format!("  proxy: {{SHOP, {check}}}\n  app: {{SHOP, after: proxy}}\n");
    assert_eq!(first(&waits), ("proxy".into(), true));
    for needs in ["traffic-to: app", "requires: app", "traffic-to: middle"] {
        let both = format!(
            "  proxy: {{SHOP, {check}, {needs}}}\n  app: {{SHOP, listen: [80], after: proxy}}\n  \
             middle: {{SHOP, listen: [81], traffic-to: app}}\n"
        );
        assert_eq!(first(&both), (String::new(), false), "{needs}");
    }
}

/// Docker replaces a container whose check changes.
#[test]
fn the_check_in_a_container_has_no_default_host() {
    let db = "  db: {image: 'postgres:17', placement: box, health: {probe: {http: {port: 80, path: /}}}}\n";
    assert!(!file(&rendered(&containers(db)).tree, "nodes/box/compose.yaml").contains("Host"));
}

#[test]
fn a_host_is_a_dns_name() {
    for host in [r#""a\r\nX: y""#, "'$(id)'", "a%s", "'a b'", "''"] {
        let web =
            format!("  web: {{SHOP, health: {{probe: {{http: {{port: 80, path: /, host: {host}}}}}}}}}\n");
        let errors = rancher_topology::load(&containers(&web)).unwrap_err();
        assert_eq!(errors[0].id, "wrong-value", "{host}");
    }
}

/// One node with a load balancer, which has one listener.
fn balanced(service: &str, listener: &str) -> String {
    format!(
        "name: a
nodes: {{box: {{os: debian-13, engine: docker-29, hosts: {{box: 203.0.113.17}}}}}}
load-balancers: {{front: {{kind: haproxy, placement: box, targets: box, listeners: [{{{listener}}}]}}}}
services:
  web: {{{service}}}
  other: {{image: 'other:1', publish: '9000:80', health: /up}}
"
    )
}

#[test]
fn a_probe_has_the_headers_of_its_load_balancer() {
    let (container, process) =
        ("image: 'web:1', publish: '8000:80', health: /up", "run: web, listen: 8000, health: /up");
    let named =
        "image: 'web:1', publish: '8000:80', health: {probe: {http: {port: 80, path: /up, host: own.test}}}";
    let https = "listen: 443/https, certificate-secret: PEM";
    let checked = "forward: 8000/http, health-check: 'HTTP:8000/up', health-check-host: a.test";
    for (service, listener, expected) in [
        (container, format!("{https}, forward: 8000/http"), ("localhost", true)),
        (process, format!("{https}, {checked}"), ("a.test", true)),
        (named, format!("{https}, {checked}"), ("own.test", true)),
        (
            container,
            format!("{https}, forward: 9000/http, health-check: 'HTTP:8000/up'"),
            ("localhost", true),
        ),
        (container, format!("listen: 80/http, {checked}"), ("a.test", false)),
        (container, format!("{https}, forward: 9000/http"), ("localhost", false)),
        (process, format!("{https}, forward: 9000/http"), ("localhost", false)),
    ] {
        let topology = topology(&balanced(service, &listener));
        let headers = topology.probe_headers(&topology.services[0]).unwrap();
        assert_eq!((headers.host.as_str(), headers.is_https), expected, "{service}; {listener}");
    }
}

/// Docker replaces a container whose check changes.
#[test]
fn the_node_sends_the_headers_that_the_check_in_a_container_lacks() {
    let queue = "image: 'rabbitmq:4.1.0', network: host, listen: 15672, health: /up";
    let tree =
        rendered(&balanced(queue, "listen: 443/https, certificate-secret: PEM, forward: 15672/http")).tree;
    let compose = file(&tree, "nodes/box/compose.yaml");
    assert!(compose.contains("healthcheck") && !compose.contains("Forwarded"), "{compose}");
    assert!(file(&tree, "nodes/box/installer/health.sh").contains("AS_HTTPS=yes ask \"$1\" 5 15672"));
}

#[test]
fn a_probe_can_be_a_path_beside_other_keys() {
    let health = |keys: &str| {
        let loaded = rancher_topology::load(&containers(&format!("  web: {{SHOP, {keys}}}\n")));
        loaded.map(|topology| topology.services[0].health.clone())
    };
    assert_eq!(
        health("listen: 80, health: {probe: /up, start-period: 2m}").unwrap(),
        health("listen: 80, health: {probe: {http: {port: 80, path: /up}}, start-period: 2m}").unwrap(),
    );
    let errors = health("health: {probe: /up, start-period: 2m}").unwrap_err();
    assert_eq!(
        errors.iter().map(|error| error.message.as_str()).collect::<Vec<_>>(),
        ["this health check has no port"]
    );
}
