//! The effects of a failure without a written `requires`.

use itertools::Itertools as _;
use rancher_gen::review::Review;
use rancher_topology::failure::{Durability, Simulation, Thing};
use rancher_topology::{Topology, validate};

use crate::support::edit::Edit as _;
use crate::support::examples::{file, rendered, topology};

const KAFKA: &str = include_str!("../data/mistakes/kafka.yaml");

/// `web` and its servers are on different nodes.
const SHOP: &str = "\
name: shop
nodes:
  all: {os: debian-13, engine: docker-29, hosts: {front: 10.0.0.2, back: 10.0.0.3}}
endpoints:
  admins: {addresses: 198.51.100.7, traffic-to: 'all:22'}
load-balancers:
  sql: {kind: haproxy, scheme: internal, placement: front, targets: back, listeners: {listen: 6432/tcp, forward: 5432/tcp}}
services:
  web: {image: 'example/shop:1.0.0', placement: front, labels: {owner: storefront, traefik.enable: 'true'}, KEYS}
  db: {image: 'postgres:17.6', placement: back, publish: '5432:5432', volumes: 'db:/var/lib/postgresql/data', environment: {POSTGRES_PASSWORD: {secret: DB}}}
  cache: {image: 'redis:8.2.1', placement: back, volumes: 'cache:/data'}
  api: {image: 'example/api:1.0.0', placement: back, listen: 8080}
";

fn shop(keys: &str) -> String {
    SHOP.edited("KEYS", keys)
}

/// Returns the lost services, each with `?` if it is only possibly lost.
fn lost(topology: &Topology, failed: &str) -> String {
    let simulation = Simulation::of(topology);
    let failures = failed.split(' ').flat_map(|name| simulation.named(name).unwrap()).collect_vec();
    let outcome = simulation.outcome(&failures);
    let services = outcome.lost().filter(|(thing, _)| matches!(thing, Thing::Service(_)));
    services
        .map(|(thing, loss)| simulation.thing_name(thing) + if loss.certain { "" } else { "?" })
        .sorted()
        .join(" ")
}

#[test]
fn a_service_needs_its_databases_unless_it_works_without_them() {
    for (keys, failed, is_lost) in [
        ("traffic-to: db", "db", true),
        ("traffic-to: cache", "cache", true),
        ("traffic-to: sql", "db", true),
        ("traffic-to: 'all:5432'", "db", true),
        ("traffic-to: 'all:5432', works-without: db", "db", false),
        ("traffic-to: 'all:5432', works-without: all", "db", false),
        ("traffic-to: 'all:1-65535'", "db", false),
        ("traffic-to: 'all:6379'", "cache", false),
        ("traffic-to: api", "api", false),
        ("traffic-to: [db, cache], works-without: cache", "cache", false),
        ("traffic-to: [db, cache], works-without: cache", "db", true),
        ("traffic-to: sql, works-without: sql", "db", false),
    ] {
        let topology = topology(&shop(keys));
        assert_eq!(lost(&topology, failed).contains("web"), is_lost, "{keys}");
        assert_eq!(topology[topology.service_named("web").unwrap()].after, []);
    }
}

#[test]
fn each_database_behind_the_port_of_a_pool_is_required_by_itself() {
    let second = "  db2: {image: 'postgres:17.6', placement: front, network: host, volumes: 'db2:/var/lib/postgresql/data'}\n";
    let topology = topology(&(shop("traffic-to: 'all:5432', works-without: db") + second));
    assert_eq!([lost(&topology, "db"), lost(&topology, "db2")], ["db", "db2 web"]);
}

#[test]
fn works_without_names_a_server_that_is_not_required() {
    for (keys, message) in [
        ("traffic-to: cache, works-without: cach", "`web` does not connect to `cach`"),
        ("traffic-to: db, requires: db, works-without: db", "`web` both requires `db` and works without it"),
    ] {
        assert_eq!(validate(&shop(keys)).findings[0].message, message);
    }
}

#[test]
fn the_handbook_names_the_client_of_a_cut_link_its_owner_and_its_connections() {
    let tree = rendered(&shop("traffic-to: api")).tree;
    let (_, cuts) = file(&tree, "docs/failures.md").split_once("## One link is cut").unwrap();
    assert!(cuts.contains("May fail too, for lack of a server: web."), "{cuts}");
    assert!(file(&tree, "docs/README.md").contains("| owner: storefront |"));
    assert!(file(&tree, "docs/access.md").contains("| web | api on 8080/tcp |"));

    let tree =
        rendered(&shop("network: host, privileged: true, allow: {weak-isolation: it reads the disks}")).tree;
    assert!(file(&tree, "docs/access.md").contains("| web | anything: it uses the network of its node |"));
}

#[test]
fn brokers_need_their_controllers_and_survive_a_zone_only_with_racks() {
    let with_racks = topology(KAFKA);
    let controllers = with_racks[with_racks.service_named("kraft").unwrap()]
        .placement
        .iter()
        .map(|node| &with_racks[*node].name);
    assert!(lost(&with_racks, &controllers.take(2).join(" ")).contains("kafka kraft"));

    let simulation = Simulation::of(&with_racks);
    for single in simulation.single_losses() {
        assert!(!single.outcome.lost().any(|(thing, _)| matches!(thing, Thing::Service(_))), "{single:?}");
        let outcome = simulation.outcome(&single.failures[..1]);
        assert!(simulation.writes(&outcome).iter().all(|writes| writes.durability != Durability::AtRisk));
    }
    let six = KAFKA.edited("  broker:\n    count: 3", "  broker:\n    count: 6");
    let zone = with_racks.zones()[0].to_string();
    assert_eq!(lost(&topology(&six), &zone), "");
    let without_racks = topology(&six.edited("      KAFKA_BROKER_RACK: ${{ zone }}\n", ""));
    assert!(lost(&without_racks, &zone).contains("kafka?"));
}

#[test]
fn a_review_has_the_new_finding_the_new_single_point_of_failure_and_the_interruption() {
    let strict = KAFKA.edited("KAFKA_MIN_INSYNC_REPLICAS: 2", "KAFKA_MIN_INSYNC_REPLICAS: 3");
    let review = Review::between(&validate(KAFKA), &validate(&strict)).unwrap().unwrap();
    assert_eq!(review.new_findings.iter().map(|finding| finding.id).collect_vec(), ["product-members"]);
    let single = &review.new_single_points_of_failure[0];
    assert!(single.takes_down.contains(&"kafka".to_owned()) && !single.is_certain);
    assert!(review.interruptions.iter().any(|interruption| interruption.name == "kafka"));

    let back = Review::between(&validate(&strict), &validate(KAFKA)).unwrap().unwrap();
    assert_eq!(back.resolved_findings, review.new_findings);
    assert!(back.new_findings.is_empty() && back.new_single_points_of_failure.is_empty());

    let accepted = format!("{strict}allow: {{product-members: we accept it}}\n");
    let review = Review::between(&validate(&strict), &validate(&accepted)).unwrap().unwrap();
    assert_eq!(review.new_findings[0].accepted_because.as_deref(), Some("we accept it"));
    assert_eq!(review.resolved_findings, []);
}

#[test]
fn the_handbook_lists_the_connections_of_a_shared_network_for_each_of_its_services() {
    let text = shop("traffic-to: db")
        + "  sidecar: {image: 'example/agent:1.0.0', placement: front, network-of: web, traffic-to: 'internet:443'}\n";
    let tree = rendered(&text).tree;
    for service in ["web", "sidecar"] {
        let mut rows = file(&tree, "docs/access.md").lines();
        let row = rows.find(|row| row.starts_with(&format!("| {service} |"))).unwrap();
        assert!(row.contains("db on 5432/tcp") && row.contains("internet on 443/tcp"), "{row}");
    }
}

#[test]
fn a_review_shows_changes_that_are_in_no_file_of_a_node_and_a_site_that_opens() {
    let site = "domain: shop.example.com, listen: 3000";
    let in_two_zones = |keys: &str| {
        let hosts = "front: {address: 10.0.0.2, zone: a}, back: {address: 10.0.0.3, zone: b}, spare: {address: 10.0.0.4, zone: b}";
        shop(keys)
            .edited("front: 10.0.0.2, back: 10.0.0.3", hosts)
            .edited("back, listen: 8080", "[back, spare], listen: 8080, publish: '8080:8080'")
    };
    for (old, new, expected) in [
        (shop("traffic-to: api"), shop("traffic-to: api, requires: api"), "a failure of back takes down web"),
        (
            in_two_zones("traffic-to: api"),
            in_two_zones("traffic-to: api, requires: api"),
            "zone b takes down web",
        ),
        (shop("traffic-to: db"), shop("traffic-to: db, works-without: db"), "web now works without db"),
        (shop(&format!("{site}, clients: admins")), shop(site), "shop.example.com becomes public"),
    ] {
        let review = Review::between(&validate(&old), &validate(&new)).unwrap().unwrap().to_markdown();
        assert!(review.contains("the topologies differ") && review.contains(expected), "{review}");
    }
}
