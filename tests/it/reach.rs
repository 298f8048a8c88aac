//! Command-line tests of `rancher-gen reach` and `rancher-gen matrix`.

use std::fs;

use serde_json::Value;

use crate::support::cli::{Ran, rancher_gen};
use crate::support::edit::Edit as _;
use crate::support::examples::{AS_WRITTEN, HARDENED};
use crate::support::fixtures::reach::OPEN_AND_SHUT;

fn reach(text: &str, arguments: &[&str]) -> Ran {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("cluster.yaml"), text).unwrap();
    rancher_gen(folder.path(), &[&["reach", "cluster.yaml"], arguments].concat())
}

#[test]
fn path_shows_each_socket_and_each_rule_with_its_line() {
    let ran = reach(AS_WRITTEN, &["cattle@mgmt-host-1", "zookeeper@mgmt-host-2", "--port", "2181/tcp"]);
    assert_eq!(ran.code, Some(0), "{}", ran.err);
    let expected = "\
yes: rancher-ha-parent@mgmt-host-1 and rancher-ha-cattle@mgmt-host-1 reach rancher-ha-zk@mgmt-host-2 on 2181/tcp

  through the tunnels of rancher-ha-tunnel-zk-client
  1  opens           127.0.0.1 -> 127.0.0.1:2182
       rancher-ha-tunnel-zk-client-2@mgmt-host-1 encrypts the traffic and
       forwards it
  2  tunnel out      rancher-ha-parent@mgmt-host-1 -> 172.22.1.211:2181
  3  masquerade      172.22.1.210 -> 172.22.1.211:2181
       `server-nodes` allows outbound 2181/tcp to self (derived from the
       declared flows)
       `server-nodes` allows inbound 2181/tcp from 0.0.0.0/0 (cluster.yaml:43)
  4  published port  172.22.1.210 -> rancher-ha-parent@mgmt-host-2:12181
       rancher-ha-tunnel-zk-client-2@mgmt-host-2 decrypts the traffic with the
       tunnel key and forwards it
  5  tunnel in       127.0.0.1 -> 127.0.0.1:2182
       rancher-ha-zk@mgmt-host-2 listens
";
    assert_eq!(ran.out, expected);
}

#[test]
fn path_from_the_internet_to_a_container_has_several_hops() {
    let ran = reach(HARDENED, &["internet", "management_load-balancer", "--port", "444"]);
    assert_eq!(ran.code, Some(0), "{}", ran.err);
    let expected = "\
yes: internet reaches management_load-balancer (3 instances) on 444/tcp

  through rancher-ext-lb:443
  1  opens           internet -> rancher-ext-lb:443
       `load-balancer` allows inbound 443/tcp from 0.0.0.0/0 (cluster.yaml:45)
       rancher-ext-lb opens a new connection to a target
  2  load balancer   rancher-ext-lb -> 172.22.1.210:444
       `load-balancer` allows outbound 444/tcp to server-nodes (cluster.yaml:48)
       `server-nodes` allows inbound 444/tcp from load-balancer
       (cluster.yaml:55)
  3  published port  rancher-ext-lb -> management_load-balancer_1@mgmt-host-1:444
       management_load-balancer_1@mgmt-host-1 listens
";
    assert_eq!(ran.out, expected);
}

#[test]
fn blocked_path_lists_every_required_change() {
    let ran = reach(HARDENED, &["rancher-ha@mgmt-host-1", "cattle@mgmt-host-2", "--port", "8080/tcp"]);
    assert_eq!(ran.code, Some(1), "{}", ran.err);
    let expected = "\
no: rancher-ha@mgmt-host-1 does not reach rancher-ha-cattle@mgmt-host-2 on 8080/tcp

  through published port 18080
  1  opens           172.22.1.210 -> 172.22.2.210:18080
       blocked: no rule of `server-nodes` allows outbound 18080/tcp to
       `mgmt-host-2`
       blocked: no rule of `server-nodes` allows inbound 18080/tcp from
       `mgmt-host-1`
  2  published port  172.22.1.210 -> rancher-ha-parent@mgmt-host-2:8080
       rancher-ha-cattle@mgmt-host-2 listens

  to allow it, add:
    in `traffic-to` of service `rancher-ha` (cluster.yaml:318):
      - \"rancher-ha-cattle:8080\"
    in `inbound` of security group `server-nodes` (cluster.yaml:50):
      - {port: 18080/tcp, from: self}
";
    assert_eq!(ran.out, expected);
}

#[test]
fn without_a_port_every_one_is_listed_with_its_answer() {
    let ran = reach(AS_WRITTEN, &["internet", "zookeeper"]);
    assert_eq!(ran.code, Some(0), "{}", ran.err);
    let expected = "\
PORT           FROM      TO
2181/tcp  yes  internet  rancher-ha-zk (3 instances)
    `server-nodes` allows inbound 2181/tcp from 0.0.0.0/0 (line 43)
2888/tcp  no   internet  rancher-ha-zk (3 instances)
    no rule of `server-nodes` allows inbound 2888/tcp from internet
3888/tcp  no   internet  rancher-ha-zk (3 instances)
    no rule of `server-nodes` allows inbound 3888/tcp from internet

Add --port PORT to see the path, or the changes that would allow it.
";
    assert_eq!(ran.out, expected);
    assert_eq!(reach(HARDENED, &["internet", "zookeeper"]).code, Some(1));
}

#[test]
fn verdict_is_unknown_if_it_depends_on_an_unknown_address() {
    let ran = reach(AS_WRITTEN, &["rancher-ha-cattle", "172.22.1.26", "--port", "3306"]);
    assert_eq!(ran.code, Some(5), "{}", ran.out);
    assert!(
        ran.out.starts_with("unknown: rancher-ha-cattle (3 instances) may reach 172.22.1.26 on 3306/tcp\n")
    );
}

#[test]
fn invalid_name_or_port_is_a_usage_error_with_help() {
    for (arguments, message) in [
        (
            ["internet", "zookeper", "--port", "1"],
            "error: there is nothing called `zookeper`\n  did you mean `zookeeper`?\n",
        ),
        (
            ["tunnel", "redis", "--port", "1"],
            "error: `tunnel` is a tunnel\n  use the service behind the tunnel: `rancher-ha-redis`\n",
        ),
        (
            ["redis", "redis", "--port", "0"],
            "error: --port: `0` is not a port: ports are 1 to 65535\n  write it as `2181/tcp` or `80-81/tcp`, or a protocol as `vrrp` or `115/ip`\n",
        ),
    ] {
        let ran = reach(AS_WRITTEN, &arguments);
        assert_eq!((ran.code, ran.err.as_str()), (Some(2), message));
    }
}

#[test]
fn json_matches_its_schema_and_has_positions() {
    let ran = reach(AS_WRITTEN, &["internet", "zookeeper@mgmt-host-1", "--port", "2181", "--format", "json"]);
    let json: Value = serde_json::from_str(&ran.out).unwrap();
    assert_eq!((json["verdict"].as_str(), json["port"].as_str()), (Some("admitted"), Some("2181/tcp")));
    let way = &json["answers"][0]["ways"][0];
    assert_eq!(
        (way["via"].as_str(), way["through"].as_str()),
        (Some("tunnel-entry"), Some("rancher-ha-tunnel-zk-client"))
    );
    let kinds: Vec<&str> =
        way["hops"].as_array().unwrap().iter().map(|hop| hop["kind"].as_str().unwrap()).collect();
    assert_eq!(kinds, ["opens", "gateway", "published port", "tunnel in"]);
    assert_eq!(way["hops"][1]["admitted-by"][0]["place"]["line"], 43);
    let schema: Value =
        serde_json::from_str(&rancher_gen(&std::env::temp_dir(), &["schema", "reach"]).out).unwrap();
    let known = |name: &str, value: &Value| {
        let properties =
            if name.is_empty() { &schema["properties"] } else { &schema["$defs"][name]["properties"] };
        value.as_object().unwrap().keys().all(|key| properties.get(key).is_some())
    };
    assert!(known("", &json) && known("Group", &json["answers"][0]));
    assert!(known("OneWay", way) && known("Packet", &way["hops"][1]));
}

/// Rules distinguish some of ten thousand nodes. Each class is evaluated once, not each pair.
#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn ten_thousand_nodes_are_evaluated_by_class() {
    let text = "\
name: big
network: {name: lab, cidr: 10.0.0.0/8, subnets: {a: {cidr: 10.0.0.0/16}, b: {cidr: 10.1.0.0/16}}}
nodes:
  node: {count: 10000, first-address: {a: 10.0.0.10, b: 10.1.0.10}, os: debian-12, engine: docker-27.3.1, groups: nodes}
security-groups:
  nodes: {inbound: [{port: 7000/tcp, from: self}, {port: 7001/tcp, from: 10.0.0.0/17}]}
services:
  store: {image: 'store:1.0.0', placement: node, publish: ['7000-7001:7000-7001'], traffic-to: store}
";
    let ran = reach(text, &["store", "store"]);
    assert!(ran.out.contains("7000/tcp  yes  store (10000 instances)  "), "{}", ran.out);
    assert!(ran.out.contains(
        "7001/tcp  yes  store@node-1, store@node-3, store@node-5 and 4997 more  store (10000 instances)\n"
    ));
    assert!(ran.out.contains(
        "7001/tcp  no   store@node-2, store@node-4, store@node-6 and 4997 more  store (10000 instances)\n"
    ));
    assert_eq!(ran.out.lines().filter(|line| line.starts_with("700")).count(), 3, "{}", ran.out);
}

fn matrix_of(text: &str, arguments: &[&str]) -> String {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("cluster.yaml"), text).unwrap();
    let ran = rancher_gen(folder.path(), &[&["matrix", "cluster.yaml"], arguments].concat());
    assert_eq!(ran.code, Some(0), "{}", ran.err);
    ran.out
}

#[test]
fn matrix_prints_a_table_of_open_connections() {
    let text = OPEN_AND_SHUT.edited("outbound: []", "outbound: [{port: any, to: 10.0.0.0/16}]");
    let expected = "\
FROM                  TO             PORTS          SERVICE
box (2 nodes)         box (2 nodes)  22/tcp         (host process)
box (2 nodes)         box (2 nodes)  8080/tcp       web
box (2 nodes)         box (2 nodes)  8081-8090/tcp  (no listener)
box (2 nodes)         box (2 nodes)  icmp           -
parts of 10.0.1.0/25  box (2 nodes)  22/tcp         (host process)
box (2 nodes)         internet       any            -

Some rows for other IP addresses are hidden; --all shows them.
IPv4 only. Use --all for more detail, or --format json for the complete list.
Containers appear as their nodes; --services lists them by name.
";
    assert_eq!(matrix_of(&text, &[]), expected);
    let fifty = matrix_of(&text.edited("count: 2", "count: 50"), &[]);
    let words = |table: &str| table.split_whitespace().collect::<Vec<_>>().join(" ");
    assert_eq!(words(&fifty), words(&expected.edited("(2 nodes)", "(50 nodes)")));
    for format in ["json", "csv"] {
        assert_eq!(matrix_of(&text, &["--format", format]), matrix_of(&text, &["--format", format, "--all"]));
    }
    // Outside AWS nothing blocks an outbound connection.
    let unused = matrix_of(OPEN_AND_SHUT, &["--port", "9"]);
    assert!(unused.contains("SERVICE\nbox (2 nodes)  internet  9/tcp  -\n\n"), "{unused}");
    let aws = OPEN_AND_SHUT
        .edited("name: lab,", "name: lab, provider: aws,")
        .edited("10.0.1.0/24}", "10.0.1.0/24, zone: eu-west-1a}");
    assert_eq!(matrix_of(&aws, &["--port", "9"]), "No connection is allowed on 9/tcp over IPv4.\n");
}

#[test]
fn matrix_marks_a_range_with_an_unknown_route() {
    let out = matrix_of(&OPEN_AND_SHUT.edited("10.0.1.0/25", "192.168.7.0/24"), &[]);
    assert!(out.contains("192.168.7.0/24  box (2 nodes)  22/tcp (?)     (host process)\n"), "{out}");
    assert!(out.contains("\n(?) depends on"), "{out}");
}

#[test]
fn matrix_of_the_init_file_omits_redundant_ranges_and_fits_80_columns() {
    let folder = tempfile::tempdir().unwrap();
    assert_eq!(rancher_gen(folder.path(), &["init", "web.yaml"]).code, Some(0));
    let out = rancher_gen(folder.path(), &["matrix", "web.yaml"]).out;
    assert_eq!(out.matches("203.0.113.0/24").count(), 1, "only the SSH rule needs this range: {out}");
    assert!(
        !out.contains("10.20.") && out.contains("\nSome rows for other IP addresses are hidden"),
        "{out}"
    );
    assert!(out.lines().all(|line| line.len() <= 80), "{out}");
}

fn init_file() -> String {
    let folder = tempfile::tempdir().unwrap();
    assert_eq!(rancher_gen(folder.path(), &["init", "web.yaml"]).code, Some(0));
    fs::read_to_string(folder.path().join("web.yaml")).unwrap()
}

#[test]
fn first_outbound_rule_is_suggested_with_the_derived_rules() {
    let out = reach(&init_file(), &["app", "10.20.9.5", "--port", "389"]).out;
    for rule in
        ["- {port: 389/tcp, to: 10.20.9.5/32}", "- {port: 6379/tcp, to: self}", "- {port: 443/tcp, to: "]
    {
        assert!(out.contains(rule), "{out}");
    }
    assert!(out.contains("is outside the topology file") && !out.contains("host firewalls"), "{out}");
}

#[test]
fn published_port_of_a_service_points_to_the_container_port() {
    let ran = reach(OPEN_AND_SHUT, &["10.0.1.5", "web", "--port", "8080"]);
    assert_eq!(ran.code, Some(1), "{}", ran.err);
    assert!(ran.out.contains("ask with --port 80/tcp") && !ran.out.contains("to allow it"), "{}", ran.out);
}

#[test]
fn outbound_rules_of_plain_machines_are_reported_as_not_enforced() {
    let out = reach(
        &format!("container-firewall: off\n{OPEN_AND_SHUT}"),
        &["web", "198.51.100.7", "--port", "587"],
    )
    .out;
    assert!(out.starts_with("yes: ") && out.contains("not enforced: no rule of `open`"), "{out}");
}

#[test]
fn suggested_listener_forwards_to_a_served_port() {
    let out = reach(&init_file(), &["internet", "front", "--port", "443"]).out;
    assert!(out.contains("- {listen: 443/https, forward: 8080/http, certificate: certificate_arn}"), "{out}");
}

#[test]
fn list_names_the_load_balancer_of_an_indirect_connection() {
    let out = reach(&init_file(), &["internet", "web"]).out;
    assert!(out.contains("only through load balancer front:80"), "{out}");
}

#[test]
fn private_server_gets_a_reason_instead_of_a_suggestion() {
    let out = reach(&init_file(), &["internet", "cache", "--port", "6379"]).out;
    assert!(out.contains("must not be open to the internet") && !out.contains("to allow it"), "{out}");
}

#[test]
fn a_derived_group_is_not_offered_for_editing() {
    let text = "
name: shop
network: {name: rack, cidr: 10.50.0.0/16, subnets: {lan: {cidr: 10.50.1.0/24}}}
nodes: {n: {first-address: {lan: 10.50.1.11}, os: debian-12, engine: docker-29}}
services: {app: {image: 'a:1', placement: n, publish: ['80:80']}}
";
    for (client, remedy) in [("internet", "listener"), ("10.50.1.99", "`endpoints`")] {
        let out = reach(text, &[client, "app", "--port", "80"]).out;
        assert!(out.contains(remedy) && !out.contains("of security group"), "{out}");
    }
}

const THREE_SERVERS: &str = include_str!("../../examples/three-servers/topology.yaml");

#[test]
fn the_advice_repeats_the_entries_of_an_anchor() {
    let out = reach(THREE_SERVERS, &["web", "internet", "--port", "443"]).out;
    assert!(out.contains("- \"internet:443\"\n    and, to keep what it has now:\n      - db\n"), "{out}");

    let with_own_key = THREE_SERVERS.edited("after: migrate,", "after: migrate, traffic-to: db,");
    let out = reach(&with_own_key, &["web", "internet", "--port", "443"]).out;
    assert!(out.contains("internet:443") && !out.contains("to keep"), "{out}");
}

#[test]
fn a_client_gets_no_advice_to_open_the_ports_of_members() {
    let out = reach(THREE_SERVERS, &["web", "db"]).out;
    assert!(!out.contains(" no ") && out.contains("8008/tcp"), "{out}");
    assert!(reach(THREE_SERVERS, &["web", "db", "--port", "8008"]).out.starts_with("no"));
}
