//! "Blocked" means that something blocks it, in each answer.

use serde_json::{Value, json};

use crate::support::cli::assert_says;
use crate::support::edit::Edit as _;
use crate::support::fixtures::haproxy::Project;

/// The range of `company` contains the nodes, so only outbound rules stand between `web` and `db`.
const SHOP: &str = "name: shop
container-firewall: off
nodes:
  app: {os: debian-13, engine: docker-29, hosts: {shop-1: 10.0.0.2}}
  data: {os: debian-13, engine: docker-29, hosts: {shop-2: 10.0.0.4}}
endpoints:
  company: {addresses: 10.0.0.0/16, traffic-to: ['app:22', 'data:22', db]}
services:
  web: {image: 'shop:1.0.0', placement: app, domain: shop.example.com, listen: 3000, health: /up}
  db: {image: 'db:1.0.0', placement: data, publish: '5432:5432'}
";

const ON_AWS: &str = "name: shop
container-firewall: off
network: {name: lan, provider: aws, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24, zone: eu-west-1a}}}
nodes:
  app: {os: debian-13, engine: docker-29, first-address: 10.0.1.10}
services:
  web: {image: 'shop:1.0.0', placement: app}
";

const BRIDGES: &str = "name: apps
container-firewall: off
nodes: {app: {os: debian-13, engine: docker-29, hosts: {apps-1: 203.0.113.17}}}
endpoints: {admins: {addresses: 198.51.100.0/24, traffic-to: 'app:22'}}
bridges: {shop: {}, wiki: {}, jail: {internal: true}}
services:
  shop: {image: 'shop:1.0.0', network: shop, traffic-to: sessions, domain: shop.example.com, listen: 3000, health: /up}
  sessions: {image: 'redis:8.2.1', product: redis, network: shop, volumes: 'sessions:/data'}
  wiki: {image: 'wiki:1.0.0', network: wiki}
  converter: {image: 'converter:1.0.0', network: jail}
";

const THREE_SERVERS: &str = include_str!("../../examples/three-servers/topology.yaml");

fn answer(file: &str, command: &str) -> Value {
    serde_json::from_str(&Project::new(file).run(&format!("{command} --format json"))).unwrap()
}

fn finding_ids(file: &str, starts: &[&str]) -> Vec<String> {
    let findings =
        rancher_topology::validate(file).findings.into_iter().map(|finding| finding.id.to_string());
    findings.filter(|id| starts.iter().any(|start| id.starts_with(start))).collect()
}

#[test]
fn reach_says_no_only_if_an_enforced_rule_blocks() {
    let narrow = SHOP.edited("10.0.0.0/16", "10.0.9.0/24");
    let outside = format!(
        "{narrow}databases: {{store: {{engine: postgres-17}}}}\nnetwork: {{name: lan, cidr: 10.0.0.0/16, subnets: {{a: {{cidr: 10.0.0.0/24}}}}}}"
    );
    for (file, question, verdict, is_unenforced) in [
        (SHOP, "web db", "admitted", true),
        (SHOP, "web internet --port 25", "admitted", true),
        (SHOP, "web internet --port 443", "admitted", false),
        (&narrow, "web db", "refused", true),
        (&outside, "web store", "possible", true),
        (ON_AWS, "web internet --port 25", "refused", false),
        (BRIDGES, "converter sites --port 443", "possible", false),
        (BRIDGES, "converter internet --port 443", "refused", false),
    ] {
        let reached = answer(file, &format!("reach t.yaml {question}"));
        assert_eq!(reached["verdict"], verdict, "{question}: {reached}");
        assert_eq!(reached.to_string().contains("\"unenforced\""), is_unenforced, "{question}: {reached}");
    }
    assert_says(&Project::new(SHOP).run("reach t.yaml web internet"), "filters only inbound packets");
}

#[test]
fn an_assertion_that_only_a_written_rule_keeps_is_a_warning() {
    let narrow = SHOP.edited("10.0.0.0/16", "10.0.9.0/24");
    for (file, assertion, expected) in [
        (SHOP, "web cannot reach db", "assertion-unenforced"),
        (SHOP, "web cannot reach internet on 25/tcp", "assertion-unenforced"),
        // The rules allow a part of it, so it fails whatever enforces them.
        (SHOP, "web cannot reach internet on 25-443/tcp", "assertion-fails"),
        (SHOP, "sites cannot reach internet on 25/tcp", "assertion-unenforced"),
        // A connection to the client's own node needs no rule.
        (THREE_SERVERS, "web cannot reach db-proxy", "assertion-fails"),
        (SHOP, "web can reach db", ""),
        (&narrow, "web cannot reach db", ""),
        (&narrow, "web can reach db", "assertion-fails"),
        (ON_AWS, "web cannot reach internet on 25/tcp", ""),
    ] {
        let ids = finding_ids(&format!("{file}assert: [{assertion}]"), &["assertion"]);
        assert_eq!(ids.join(" "), expected, "{assertion}");
    }
}

#[test]
fn diff_calls_no_traffic_blocked_for_an_outbound_rule_without_effect() {
    let file = |base: &str, outbound: &str| {
        let pool = base.edited_once("app: {os:", "app: {groups: locked, os:");
        format!(
            "{pool}security-groups: {{locked: {{inbound: [], outbound: [{{port: {outbound}, to: internet}}]}}}}"
        )
    };
    for (base, is_enforced) in [(SHOP, false), (ON_AWS, true)] {
        let project = Project::new(&file(base, "443"));
        project.write("old.yaml", &file(base, "[25, 443]"));
        let text = project.run("diff old.yaml t.yaml");
        assert_eq!(text.contains("now blocked"), is_enforced, "{text}");
        assert_eq!(
            text.contains("which no node enforces\n  locked lets out 25/tcp removed"),
            !is_enforced,
            "{text}"
        );
    }
}

/// Returns a line for each row of `matrix --services`.
fn by_service(file: &str) -> Vec<String> {
    let matrix = answer(file, "matrix t.yaml --services");
    let words =
        |row: &Value| json!([row["clients"], row["server"], row["ports"], row["through"], row["declared"]]);
    matrix["services"].as_array().unwrap().iter().map(|row| words(row).to_string().replace('"', "")).collect()
}

#[test]
fn the_matrix_by_service_has_the_undeclared_connections_too() {
    let rows = by_service(SHOP);
    for row in [
        "[[internet],web,[3000/tcp],sites:443,true]",
        "[[company],db,[5432/tcp],null,true]",
        "[[web],db,[5432/tcp],null,false]",
    ] {
        assert!(rows.iter().any(|found| found == row), "{row}: {rows:#?}");
    }
    let rows = by_service(&format!("container-firewall: off\n{THREE_SERVERS}"));
    let is_of_web =
        |row: &&String| row.contains("web") && row.ends_with(",db,[15432/tcp],db-proxy:5432,true]");
    assert!(rows.iter().any(|row| is_of_web(&row)), "{rows:#?}");
    let avoids_proxy = |row: &String| {
        row.contains("web") && row.contains("],db,[") && row.contains("15432") && row.ends_with("null,false]")
    };
    assert!(rows.iter().any(avoids_proxy), "{rows:#?}");
    assert!(!by_service(THREE_SERVERS).iter().any(avoids_proxy));
    assert_says(
        &Project::new(SHOP).run("matrix t.yaml --services --format csv"),
        "web,db,5432/tcp,,false,certainly",
    );
}

#[test]
fn a_port_that_only_other_bridges_gain_is_a_finding() {
    let starts = ["product-port", "private-site"];
    let file = BRIDGES.edited("network: jail", "network: none");
    for (from, to, expected) in [
        ("", "", "product-port-exposed"),
        ("product: redis", "product: redis, publish: []", ""),
        ("network: wiki", "network: shop", ""),
        ("network: wiki", "network: wiki, traffic-to: sessions", ""),
        ("network: wiki", "network: jail", "product-port-exposed"),
        ("'app:22'", "['app:22', sessions]", ""),
        ("traffic-to: sessions", "clients: admins", "product-port-exposed private-site-exposed"),
    ] {
        let mut ids = finding_ids(&file.replacen(from, to, 1), &starts);
        ids.sort_by(|one, other| other.cmp(one));
        assert_eq!(ids.join(" "), expected, "{to}");
    }
}

#[test]
fn an_empty_publish_replaces_the_ports_of_a_product() {
    let published = |file: &str| {
        let topology = rancher_topology::load(file).unwrap();
        topology[topology.service_named("sessions").unwrap()].publish.len()
    };
    let closed = BRIDGES.edited("product: redis", "product: redis, publish: []");
    assert_eq!([published(BRIDGES), published(&closed)], [1, 0]);
    assert_eq!(answer(&closed, "reach t.yaml wiki sessions")["verdict"], "refused");
    assert_eq!(answer(&closed, "reach t.yaml shop sessions")["verdict"], "admitted");

    // The writer keeps the meaning of both files, and a serialiser's empty lists have none.
    let document = |file: &str| rancher_topology::document::read(file).document.unwrap();
    assert_eq!([published(&document(BRIDGES).to_yaml()), published(&document(&closed).to_yaml())], [1, 0]);
    let json = |file: &str| serde_json::to_string(&document(file)).unwrap();
    assert_eq!([published(&json(BRIDGES)), published(&json(&closed))], [1, 0]);
}
