//! Flows, firewalls, failures and changes.

use crate::support::edit::Edit as _;
use crate::support::examples::rendered;
use crate::support::fixtures::aws_load_balancers::{SITE, edited, says};

#[test]
fn flows_follow_rules_and_protocols() {
    let clients = "pages: {traffic-to: ['intake:514/udp', 'intake:7000/udp', 'front:81', {to: orders, through: 'front:443'}], ";
    let topology = crate::support::examples::topology(&edited(&[("pages: {", clients)]));
    let graph = rancher_topology::flow::FlowGraph::of(&topology);
    let own = graph.flows().filter(|flow| flow.client.name(&topology) == "pages");
    let own: Vec<String> = own.map(|flow| format!("{} {:?}", flow.ports, flow.route)).collect();
    assert_eq!(own[..3], ["514/udp Direct", "7000/udp Nowhere", "81/tcp Nowhere"]);
    assert!(own[3].contains("listen: 443, forward: 9000"), "{own:?}");
}

#[test]
fn only_the_host_firewall_allows_preserved_clients() {
    let tree = rendered(SITE).tree;
    let ports = |node: &str| -> Vec<String> {
        let text = &tree.get(&format!("nodes/{node}/iptables/chains.v4")).unwrap().contents;
        text.lines()
            .filter_map(|line| {
                Some(line.split_once("-s 203.0.113.0/24 -p ")?.1.split_once(" -m")?.0.edited(" --dport", ""))
            })
            .collect()
    };
    assert_eq!(ports("back-1"), ["udp 5140", "tcp 7000", "tcp 7001", "udp 7001"]);
    assert_eq!(ports("web-1"), [""; 0]);
    says(
        "reach site.yaml 203.0.113.9 logs --port 5140/udp",
        "",
        &["yes:", "through intake:514", "with the client's address"],
    );
    says("reach site.yaml 203.0.113.9 logs --port 5141", "", &["yes:", "opens a new connection"]);
    says("reach site.yaml 198.51.100.9 logs --port 5140/udp", "", &["no:"]);
}

#[test]
fn a_rule_is_reached_and_lost_on_its_own() {
    says("reach site.yaml internet orders --port 9000", "", &["yes:", "through front:443"]);
    says("simulate site.yaml --fail orders", "", &["front:443 2 of 2 works", "/v1/* 0 of 2 lost"]);
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn edits_are_announced() {
    for (from, to, expected) in [
        ("8080", "8081", "can fail until its new targets are healthy: front:443"),
        ("/ready", "/up", "`health-check` changes from HTTP:9000/ready to HTTP:9000/up"),
        ("- {listen: 80/http, redirect: 443/https}", "", "this listener is deleted: front:80"),
        ("kind: network", "kind: network\n    scheme: internal", "is replaced, with its DNS name: intake"),
        ("proxy-protocol: v2", "preserve-client-address: true", "firewalls block the clients"),
        ("TLS, forward: 5141/tcp, certificate: site", "tcp, forward: 5141/tcp", "keeps the TLS policy"),
        ("redirect: 443/https", "forward: 8080/http", "new targets are healthy: front:80"),
        ("front:", "edge:", "Otherwise the apply deletes the listeners"),
        ("front:", "edge:", "renamed-from: front"),
        ("web: {", "web: {instance-type: m6i.xlarge, ", "aws elbv2 deregister-targets"),
    ] {
        says("diff site.yaml new", &edited(&[(from, to)]), &[expected]);
    }
}

#[test]
fn tighten_names_the_port_of_a_listener_and_its_check_once() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("new"), edited(&[("port: 9000/tcp", "port: 9001/tcp")])).unwrap();
    let ran = crate::support::cli::rancher_gen(folder.path(), &["tighten", "new"]);
    assert_eq!(ran.err.matches("`front` to `orders` on 9000/tcp").count(), 1, "{ran:?}");
}
