//! Stored data: disposable volumes, renamed services, and the needs of a service that starts again.

use rancher_topology::change::{DataRisk, Folder, fates};
use rancher_topology::product::stored_data;
use rancher_topology::rollout::{DataNeed, data_changes, data_need, initial_secrets};
use rancher_topology::topology::ServiceId;
use rancher_topology::{Topology, load};

use crate::edit::Edit as _;

const FRAME: &str = "name: shop
network: {name: lan, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}
nodes: {n: {count: 3, first-address: 10.0.1.10, os: debian-13, engine: docker-29}}
";
const POSTGRES: &str = "image: 'postgres:17.6', volumes: 'store-data:/var/lib/postgresql/data'";
const OWN: &str = "image: 'shop/app:17.6', volumes: 'store-data:/data'";
const PROCESS: &str = "run: /bin/app, data: /srv/store-data";

fn cluster(services: &str) -> Topology {
    load(&format!("{FRAME}services: {{{services}}}")).unwrap()
}

fn first(topology: &Topology) -> ServiceId {
    topology.service_ids().next().unwrap()
}

/// Returns the service and the old folder of each change.
fn changes(old: &str, new: &str) -> Vec<String> {
    let new = cluster(new);
    let all = data_changes(&cluster(old), &new).into_iter();
    all.map(|change| format!("{} {}", new[change.service].name, change.folder.unwrap_or_default())).collect()
}

#[test]
fn a_cluster_has_former_names() {
    for (written, names) in [("[]", ""), ("store", "store"), ("[b, a, shop, b]", "b a")] {
        let topology = load(&format!("{FRAME}renamed-from: {written}")).unwrap();
        assert_eq!(
            topology.renamed_from.iter().map(ToString::to_string).collect::<Vec<_>>().join(" "),
            names
        );
    }
}

#[test]
fn disposable_names_a_writable_volume() {
    let volumes = "image: 'a:1', volumes: ['one:/a', '/srv/b/:/b', 'two:/c:ro']";
    for (keys, entry, expected) in [
        (volumes, "one", Ok("/srv/b")),
        (volumes, "[one, /srv/b/]", Ok("")),
        (PROCESS, "/srv/store-data", Ok("")),
        ("unit: etcd, product: etcd", "/var/lib/etcd", Ok("")),
        (volumes, "/a", Err("write the source of the volume: `one`")),
        (volumes, "'one:/a'", Err("write the source of the volume: `one`")),
        (volumes, "two", Err("write `one` or `/srv/b`, or remove")),
        ("image: 'a:1'", "a", Err("remove the entry")),
    ] {
        let text = format!("{FRAME}services: {{one: {{placement: n, {keys}, disposable: {entry}}}}}");
        match (load(&text), expected) {
            (Ok(topology), Ok(left)) => assert_eq!(stored_data(&topology, first(&topology)).join(" "), left),
            (Err(errors), Err(help)) => assert!(format!("{errors:?}").contains(help), "{errors:?}"),
            (found, _) => panic!("{entry}: {:?}", found.err()),
        }
    }
}

#[test]
fn nothing_stops_for_a_disposable_volume() {
    for (keys, path) in [(POSTGRES, "store-data"), (OWN, "store-data"), (PROCESS, "/srv/store-data")] {
        let plain = format!("db: {{placement: n-1, {keys}}}");
        let marked = format!("db: {{placement: n-1, {keys}, disposable: {path}}}");
        let moved = marked.edited("n-1", "n-2");
        for new in [moved.edited("db:", "orders:"), marked.replace("17.6", "16.1"), moved] {
            assert_eq!([changes(&plain, &new), changes(&marked, &new)].concat(), [""; 0], "{new}");
            assert_eq!(fates(&[Folder::new("n-1", "db", path)], &cluster(&new)), [], "{new}");
        }
        let replaced = marked.edited("store-", "other-");
        assert_eq!(changes(&marked, &replaced), [""; 0]);
        // No file has given up the old volume.
        assert_eq!(changes(&plain, &replaced), [format!("db {path}")]);
    }
    let two = "db: {placement: n-1, image: 'a:1', volumes: ['/srv/a:/a', '/srv/a/b:/b'], disposable: /srv/a}";
    assert_eq!(changes(two, &two.edited("n-1", "n-2")), ["db /srv/a/b"]);
}

#[test]
fn a_new_name_changes_nothing_about_the_data() {
    let two = "image: 'a:17.6', volumes: ['store-data:/a', 'more:/b']";
    let inside = "image: 'a:17.6', volumes: 'store-data:/var/lib/store-data'";
    for keys in [POSTGRES, OWN, PROCESS, two, inside] {
        let old = format!("db: {{placement: n-1, {keys}}}");
        for (node, tag) in [("n-1", "17.6"), ("n-2", "17.6"), ("n-1", "17.7"), ("n-2", "16.1")] {
            for volume in ["store-", "orders-"] {
                let edited = old.edited("n-1", node).replace("17.6", tag).edited("store-", volume);
                let [kept, renamed] = ["db:", "orders:"]
                    .map(|name| data_changes(&cluster(&old), &cluster(&edited.edited("db:", name))));
                assert_eq!(renamed, kept, "{edited}");
                assert_eq!(renamed.is_empty(), (node, volume) == ("n-1", "store-"), "{edited}");
                assert!(
                    node == "n-2"
                        || renamed.iter().all(|own| matches!(own.risk, DataRisk::OtherFolder { .. }))
                );
            }
        }
    }
}

#[test]
fn only_a_successor_stops_for_the_data_of_a_removed_service() {
    let server = |name: &str, keys: &str| {
        format!("{name}: {{placement: n-1, listen: 5432, {}}}, ", keys.replace("store", name))
    };
    let client =
        |name: &str, to: &str| format!("{name}: {{placement: n-1, image: 'web:1', traffic-to: [{to}]}}, ");
    let (db, orders) = (server("db", POSTGRES), server("orders", POSTGRES));
    let used = db.clone() + &client("web", "db");
    let other_image = server("orders", &OWN.edited("app", "orders"));
    let stops = ["orders db-data"];
    for (old, new, expected) in [
        (used.clone(), orders.clone() + &client("web", "orders"), &stops[..]),
        (used.clone(), orders.clone() + &client("site", "orders"), &stops),
        (used.clone(), server("stock", POSTGRES) + &orders + &client("web", "orders"), &stops),
        (used, orders.clone() + &client("web", "") + &client("wiki", "orders"), &[]),
        (db.clone(), orders.clone() + &db.edited("db:", "main:"), &[]),
        (db.clone(), db.clone() + &orders, &[]),
        (db.clone(), server("orders", "image: 'mysql:8.4', volumes: 'one:/var/lib/mysql'"), &[]),
        (db, server("dump", "image: 'postgres:17.6', command: pg_dump, volumes: 'one:/out'"), &[]),
        (server("db", OWN) + &client("web", "db"), other_image.clone() + &client("web", "orders"), &stops),
        (server("db", OWN), other_image, &[]),
        (
            server("db", OWN),
            server("mail", "image: 'shop/app:17.6', command: mail, volumes: 'one:/spool'"),
            &[],
        ),
    ] {
        assert_eq!(changes(&old, &new), expected, "{old}\n{new}");
    }
}

#[test]
fn the_need_for_data_follows_from_the_product_and_the_replicas() {
    let etcd = "image: 'quay.io/coreos/etcd:v3.5.17', volumes: 'one:/data'";
    for (keys, alone, several) in [
        (POSTGRES, DataNeed::Own, DataNeed::Own),
        ("unit: postgresql, product: postgresql", DataNeed::Own, DataNeed::Own),
        ("unit: patroni, product: patroni", DataNeed::Own, DataNeed::AnyMember),
        (etcd, DataNeed::Own, DataNeed::AnyMember),
        (OWN, DataNeed::Own, DataNeed::None),
        (&format!("{POSTGRES}, disposable: store-data"), DataNeed::None, DataNeed::None),
        ("image: 'a:1'", DataNeed::None, DataNeed::None),
    ] {
        for (placement, need) in [("n-1", alone), ("n", several)] {
            let topology = cluster(&format!("one: {{placement: {placement}, {keys}}}"));
            assert_eq!(data_need(&topology, first(&topology)), need, "{keys} on {placement}");
        }
    }
    let example = include_str!("../../../examples/rancher-rke2/topology.yaml");
    for text in [example, &example.edited("count: 3", "count: 1")] {
        let topology = load(text).unwrap();
        assert!(topology.service_ids().all(|id| data_need(&topology, id) != DataNeed::Own));
    }
}

#[test]
fn initial_secrets_are_found_in_every_form() {
    for (keys, variables, expected) in [
        (POSTGRES, "POSTGRES_PASSWORD: {secret: A}, OTHER: {secret: B}", "A"),
        ("image: 'mariadb:11'", "MARIADB_ROOT_PASSWORD: {secret: B}, MYSQL_PASSWORD: {secret: A}", "A B"),
        ("image: 'mysql:8'", "MYSQL_ROOT_PASSWORD: {secret: A}, MYSQL_PASSWORD: {secret: A}", "A"),
        ("image: 'neo4j:5'", "NEO4J_AUTH: 'neo4j/${{ secret A }}'", "A"),
        ("image: 'mongo:8', secrets: [A, B]", "MONGO_INITDB_ROOT_PASSWORD_FILE: /run/secrets/B", "B"),
        ("image: 'postgres:17', files: {/a: '${{ secret A }}'}", "POSTGRES_PASSWORD_FILE: /a", "A"),
        ("image: 'a:1', product: rabbitmq", "RABBITMQ_DEFAULT_PASS: {secret: A}", "A"),
        ("image: 'postgres:17', command: pg_dump", "POSTGRES_PASSWORD: {secret: A}", ""),
        (OWN, "POSTGRES_PASSWORD: {secret: A}", ""),
    ] {
        let topology = cluster(&format!("one: {{placement: n-1, {keys}, environment: {{{variables}}}}}"));
        let found = initial_secrets(&topology, first(&topology));
        assert_eq!(found.iter().map(ToString::to_string).collect::<Vec<_>>().join(" "), expected, "{keys}");
    }
}
