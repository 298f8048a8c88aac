//! The values and findings that follow from `product`.

use rancher_topology::product::stored_data;
use rancher_topology::validate;

use crate::support::edit::Edit as _;
use crate::support::examples;
use crate::support::examples::{rendered, topology};
use crate::support::fixtures::products::{file, finding, flows, printed};

#[test]
fn clients_reach_only_the_client_port_of_processes_and_containers() {
    for how in ["unit: etcd", "image: 'etcd:3.5.1'", "image: 'etcd:3.5.1', network: host"] {
        let text = file(&format!(
            "services:
  kv: {{{how}, product: Etcd, features: METRICS, placement: n}}
  app: {{unit: app, placement: m-1, traffic-to: kv}}
  watch: {{unit: watch, placement: m-2, traffic-to: 'kv:2381'}}
assert: [app can reach kv on 2379/tcp, app cannot reach kv on 2380/tcp, watch can reach kv on 2381/tcp]"
        ));
        assert_eq!(
            flows(&text),
            ["app kv 2379/tcp", "kv kv 2379/tcp", "kv kv 2380/tcp", "watch kv 2381/tcp"]
        );
        let all = validate(&text).findings;
        assert!(
            all.iter()
                .all(|one| !super::findings::is_mistake_of_the_test(one) && one.id != "quorum-unstated"),
            "{all:#?}"
        );
        assert_eq!(topology(&text).services[0].needed(), 2);
        assert!(printed("show -", &text).contains("kv:2380/tcp"));
        let tree = rendered(&text).tree;
        assert!(examples::file(&tree, "docs/assumptions.md").contains("kv 2380/tcp"));
        let closed = finding(&text.edited("features: METRICS, ", ""), "2381/tcp of `kv`");
        assert_eq!(closed.help.unwrap(), "add `metrics` to `features` of `kv`");
    }
}

#[test]
fn services_are_separate_clusters_unless_they_share_a_name() {
    let text = file(
        "services:
  a: {unit: redis, product: redis, placement: n-1, cluster: main}
  b: {unit: redis, product: redis, placement: n-2, cluster: Main}
  c: {unit: redis, product: redis, placement: m}",
    );
    assert_eq!(flows(&text), ["a b 6379/tcp", "b a 6379/tcp", "c c 6379/tcp"]);
}

#[test]
fn written_values_replace_those_of_the_product() {
    for (more, needed, data) in [("", 2, "/var/lib/etcd"), (", quorum: one, data: /srv/kv", 1, "/srv/kv")] {
        let topology =
            topology(&file(&format!("services: {{kv: {{unit: etcd, product: etcd, placement: n{more}}}}}")));
        let id = topology.service_ids().next().unwrap();
        assert_eq!((topology[id].needed(), stored_data(&topology, id)), (needed, vec![data]));
    }
}

#[test]
fn an_own_product_is_listed_and_linted() {
    let text = file(
        "products:
  ring: {title: Our ring, ports: {port: 7100, from: clients, private: database}, sizes: {max: 2}, data: {folder: /ring}}
services: {s: {image: 'ring:1.0.0', product: ring, placement: n}}
security-groups: {g: {inbound: {port: 7100, from: internet}}}",
    )
    .edited("engine:", "groups: g, engine:");
    assert!(printed("products --file -", &text).contains("Our ring (from the file)"));
    assert!(printed("products RING --file -", &text).contains("7100/tcp"));
    assert_eq!(finding(&text, "7100/tcp (Our ring)").id, "world-open");
    assert_eq!(finding(&text, "has 3 members").id, "product-size");
    assert_eq!(finding(&text, "no volume").id, "data-without-volume");
}

#[test]
fn mistakes_have_a_place_and_a_remedy() {
    let swarm = "unit: docker, product: docker-swarm, product-role:";
    let second = "}, b: {placement: m,";
    for (keys, words, place) in [
        ("unit: a, product: ectd", "no product called", "ectd"),
        ("unit: docker, user: nobody", "no effect", "nobody"),
        ("unit: a, cluster: c", "no effect", "c"),
        ("unit: a, product: consul", "needs a `product-role`", "consul"),
        ("unit: a, product: etcd, product-role: boss", "no role", "boss"),
        ("unit: a, product: etcd, features: tls", "no feature", "tls"),
        ("unit: a, product: etcd, listen: [2379]", "lacks 2380", "etcd"),
        ("image: 'a:1', product: etcd, publish: ['2379:2379']", "no route from `a` to 2380", "etcd"),
        ("image: 'a:1', product: keepalived", "host network", "keepalived"),
        (&format!("{swarm} manager{second} {swarm} worker"), "`b` is alone", "docker-swarm"),
        (&format!("{swarm} manager{second} cluster: a, {swarm} manager"), "vote in one", "docker-swarm"),
        (&format!("{swarm} manager{second} unit: b, traffic-to: a"), "no port for clients", "a"),
    ] {
        let text = file(&format!("services: {{a: {{placement: n, {keys}}}}}"));
        let found = finding(&text, words);
        assert_eq!(&text[found.labels[0].span.start..found.labels[0].span.end], place, "{keys}");
        assert!(found.help.is_some());
    }
    let text = file(
        "products: {p: {title: P, voters: boss, data: {folder: here}, ports: [{port: any, from: peers}]}}",
    );
    assert_eq!(rancher_topology::load(&text).unwrap_err().len(), 4);
}

#[test]
fn ports_of_products_conflict_without_a_fix_that_replaces_the_product() {
    for how in ["run: /bin/redis", "image: 'redis:7.4.1'"] {
        let service = format!("{{{how}, product: redis, placement: n}}");
        let found = finding(&file(&format!("services: {{a: {service}, b: {service}}}")), "used by both");
        assert!(found.fix.is_none());
    }
}

#[test]
fn lints_advise_neither_volumes_nor_copies_for_a_process_with_data() {
    let text = file(
        "services:
  db: {unit: db, product: postgresql, placement: n-1}
  app: {unit: app, placement: m, traffic-to: db}",
    );
    let found = validate(&text).findings;
    assert!(found.iter().all(|one| one.id == "administrators-blocked"), "{found:#?}");
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn the_text_fits_80_columns_except_for_single_long_words() {
    let each =
        rancher_topology::document::Product::built_in().iter().map(|(name, _)| format!("products {name}"));
    for command in each.chain(["products".to_owned()]) {
        for line in printed(&command, "")
            .lines()
            .filter(|line| line.trim_start_matches("source").trim().contains(' '))
        {
            assert!(line.chars().count() <= 80, "{command}: {line}");
        }
    }
}
