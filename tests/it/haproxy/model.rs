//! Errors and answers about load balancers on nodes.

use rancher_topology::validate::{complete, lint};
use rancher_topology::{load, validate};

use crate::support::edit::Edit as _;
use crate::support::fixtures::haproxy::{CLUSTER, Project, has};

fn findings(text: &str) -> Vec<String> {
    validate(text).findings.iter().map(|one| format!("{}: {} {:?}", one.id, one.message, one.help)).collect()
}

#[test]
fn examples_have_only_their_findings() {
    assert_eq!(findings(CLUSTER), [""; 0]);
    for id in ["haproxy-placement", "listener-port-taken", "text-reference", "reference-not-expanded"] {
        let lint = lint(id).unwrap();
        assert_eq!(findings(&complete(lint.good)), [""; 0], "{id}");
        has(&findings(&complete(lint.bad)).concat(), id);
    }
}

#[test]
fn mistakes_are_refused() {
    for (old, new, message) in [
        ("10.99.0.100", "10.99.0.11", "`db-1` already has the address"),
        ("10.99.0.100", "10.99.0.101", "`sql` already has the address"),
        ("10.99.0.100", "10.99.1.255", "not a host address"),
        ("10.99.0.100", "10.99.1.101", "router id 101"),
        ("    address: 10.99.0.100\n", "", "`groups` has no effect without `address`"),
        ("    kind: haproxy\n", "", "`placement` has no effect"),
        ("placement: lb", "placement: lb-1", "no second node"),
        ("placement: lb", "placement: [lb, db-1]", "shares only some nodes"),
        ("idle-timeout: 30m", "subnets: a", "`subnets` has no effect"),
        ("health-check: HTTP:8008/primary", "health-check-host: a.example.com", "such as `HTTP:8080/health`"),
        ("kind: haproxy", "health-check-host: a.example.com", "always send the target's address"),
        ("name: lan,", "name: lan, provider: aws,", "does not work on AWS"),
        ("debian-13", "centos-7", "too old"),
        ("services:", "services:\n  own: {unit: haproxy, placement: lb}", "both use the unit"),
    ] {
        has(&format!("{:?}", load(&CLUSTER.replacen(old, new, 1)).err()), message);
    }
}

#[test]
fn a_check_has_the_host_of_its_listener_or_balancer_or_probe() {
    let text = CLUSTER
        .edited("unit: store,", "unit: store, active-passive: true, health: {probe: {http: {port: 8008, path: /, host: probe.test}}},")
        .edited("\"HTTPS:8443/\"}", "\"HTTPS:8443/\"}\n      - {listen: 80/http, forward: 8080/http, proxy-protocol: header}");
    let stated = text
        .edited("idle-timeout: 30m", "health-check-host: sql.test")
        .edited("address: 10.99.0.101", "address: 10.99.0.101\n    health-check-host: web.test")
        .edited("\"HTTPS:8443/\"", "\"HTTPS:8443/\", health-check-host: own.test");
    for (text, [sql, web, own]) in
        [(text, ["probe.test", "10.99.0.101", "10.99.0.101"]), (stated, ["sql.test", "web.test", "own.test"])]
    {
        let tree = crate::support::examples::rendered(&text).tree;
        let file = |path| crate::support::examples::file(&tree, path);
        let config =
            file("nodes/lb-1/processes/haproxy/files/etc/haproxy/haproxy.cfg").replace(['\'', '"'], "");
        let sent: Vec<_> = config.lines().filter_map(|line| Some(line.split_once(" hdr Host ")?.1)).collect();
        let https = format!("{web} hdr X-Forwarded-Proto https");
        assert_eq!(sent, [sql, &https, own, &https]);
        has(file("nodes/db-1/node.conf"), &format!("store 8008 /primary {sql}"));
    }
}

#[test]
fn targets_see_the_nodes_and_not_the_virtual_address() {
    let from = |peer: &str| findings(&CLUSTER.edited("from: front", &format!("from: {peer}"))).concat();
    assert_eq!(from("balancers"), "");
    assert_eq!(from("[10.99.0.21/32, 10.99.0.22/32]"), "");
    has(&from("10.99.0.100/31"), "flow-not-admitted");
}

#[test]
fn commands_know_the_address_and_the_nodes() {
    let project = Project::new(CLUSTER).render();
    has(&project.run("show t.yaml"), "address: 10.99.0.100");
    has(&project.run("reach t.yaml app 10.99.0.100"), "`front` allows inbound 5432/tcp");
    has(&project.run("reach t.yaml app store --port 5432"), "10.99.0.21 or 10.99.0.22");
    has(&project.of_node("client-1/probe.sh"), "10.99.0.100 5432");
    has(&project.of_node("lb-2/probe.sh"), "10.99.0.12 8008");
    project.write("new.yaml", &CLUSTER.edited("30m", "20m"));
    has(&project.run("plan t.yaml new.yaml"), "all services stay available");
    project.write("new.yaml", &CLUSTER.edited("10.99.0.100", "10.99.0.102"));
    has(&project.run("plan t.yaml new.yaml"), "1 load balancer changes its address: sql");
}

#[test]
fn the_load_balancer_fails_with_its_last_node() {
    use rancher_topology::failure::{Failure, Simulation};

    let topology = load(CLUSTER).unwrap();
    let nodes = ["lb-1", "lb-2"].map(|name| Failure::Node(topology.node_named(name).unwrap()));
    let simulation = Simulation::of(&topology);
    assert!(simulation.outcome(&nodes[..1]).nothing_is_lost());
    assert!(simulation.outcome(&nodes).entries.iter().all(|entry| !entry.works));
}

#[test]
fn every_process_on_its_nodes_reaches_the_targets() {
    let project = Project::new(CLUSTER);
    has(&project.run("reach t.yaml haproxy store --port 5432"), "yes: haproxy");
    has(&project.run("reach t.yaml haproxy app --port 22"), "`traffic-to` of nodes `lb`");
    has(&project.run("reach t.yaml app haproxy"), "clients use the");
    has(&project.run("reach t.yaml app haproxy --port 5432"), "clients use the");
    let asserted = |text: &str| findings(&format!("{CLUSTER}assert: [{text}]")).concat();
    has(&asserted("lb cannot reach store on 8008"), "assertion-fails");
    assert_eq!(asserted("client cannot reach store on 8008"), "");
}

#[test]
fn a_public_database_is_reported_without_a_written_rule() {
    let with = |scheme: &str| findings(&CLUSTER.edited_once("groups: front", scheme)).concat();
    has(&with("scheme: internet-facing"), "world-open: the whole internet may reach 5432/tcp (PostgreSQL)");
    assert!(!with("scheme: internal").contains("world-open"));
}

#[test]
fn the_holder_of_the_virtual_address_reaches_it_without_a_rule() {
    let printed = Project::new(CLUSTER).run("reach t.yaml lb-1 sql --port 5432 --format json");
    has(&printed, "only while the node holds the virtual address");
}

#[test]
fn other_nodes_of_the_pool_get_their_own_answer() {
    let text = CLUSTER
        .edited("lb: {count: 2", "lb: {count: 3")
        .edited("placement: lb", "placement: [lb-2, lb-3]")
        .edited("services:", "services:\n  agent: {unit: agent, placement: lb}");
    has(&findings(&format!("{text}assert: [agent cannot reach store on 8008]")).concat(), "assertion-fails");
    let printed = Project::new(&text).run("reach t.yaml agent sql --port 5432 --format json");
    has(&printed, "only while the node holds the virtual address");
}

#[test]
fn the_matrix_lets_the_holder_reach_the_virtual_address() {
    let project = Project::new(include_str!("../../../examples/patroni/topology.yaml"));
    has(&project.run("matrix t.yaml --format csv"), "lb (2 nodes),postgres,5432/tcp,possibly");
    has(&project.run("matrix t.yaml --format json"), "10.60.1.100/32");
}

/// keepalived 2.3 disables a script below a link such as `/bin`, and only `env` is in `/usr/bin` without a merged `/usr`.
#[test]
fn the_check_of_keepalived_has_a_path_without_links_on_every_system() {
    let project = Project::new(CLUSTER).render();
    let file = project.of_node("lb-2/processes/keepalived/files/etc/keepalived/keepalived.conf");
    let scripts = file.lines().filter_map(|line| line.trim().strip_prefix("script \""));
    assert_eq!(scripts.map(|line| line.split(' ').next().unwrap()).collect::<Vec<_>>(), ["/usr/bin/env"; 2]);
}
