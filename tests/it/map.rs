//! The contents of the map and the page. tests/tools/page opens them in a browser.

use std::collections::{BTreeMap, BTreeSet};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use miniz_oxide::inflate::decompress_to_vec_zlib;
use rancher_gen::output::map::{Health, Live, Page, Served};
use rancher_gen::output::{Selection, render_report};
use rancher_gen::template::Templates;
use rancher_topology::validate;
use serde_json::Value;

use crate::support::examples::top;
use crate::support::fixtures::map::{EXAMPLES, many};

const SHOP: &str = include_str!("../../examples/shop/topology.yaml");

fn rendered(text: &str, only: &[&'static str]) -> [String; 2] {
    let selection = Selection { only: only.to_vec(), node: None };
    let tree = render_report(&validate(text), &Templates::embedded(), &selection).unwrap().unwrap().tree;
    ["docs/index.html", "docs/map.svg"].map(|path| tree.get(path).unwrap().contents.to_string())
}

/// Returns each text between `start` and `end`.
fn between<'t>(text: &'t str, start: &str, end: &str) -> Vec<&'t str> {
    text.split(start).skip(1).map(|rest| rest.split(end).next().unwrap()).collect()
}

fn texts<'t>(svg: &'t str, class: &str) -> Vec<&'t str> {
    let elements = between(svg, &format!("<text class=\"{class}\""), "</text>");
    elements.into_iter().map(|element| element.split_once('>').unwrap().1).collect()
}

fn data(page: &str) -> Value {
    serde_json::from_str(between(page, "type=\"application/json\">", "</script>")[0]).unwrap()
}

/// Returns the stored answers by their questions.
fn answers(page: &str) -> BTreeMap<String, Value> {
    let part = |part: &Value| {
        let json = decompress_to_vec_zlib(&STANDARD.decode(part.as_str().unwrap()).unwrap()).unwrap();
        serde_json::from_slice::<Vec<(String, Value)>>(&json).unwrap()
    };
    data(page)["answers"].as_array().unwrap().iter().flat_map(part).collect()
}

/// Asserts that a page holds all single and double failures, and all pairs of rows.
fn assert_complete(name: &str, page: &str) {
    assert!(page.len() < 300_000, "{name}: {}", page.len());
    let (data, answers) = (data(page), answers(page));
    let switches: BTreeSet<&str> = between(page, "data-failure=\"", "\"").into_iter().collect();
    let rows = data["items"]
        .as_array()
        .unwrap()
        .iter()
        .filter(|item| !item[2].as_str().unwrap().starts_with("node"));
    let words: BTreeSet<&str> =
        rows.map(|item| item[3].as_str().unwrap()).filter(|word| !word.is_empty()).collect();
    assert!(switches.len() >= 3 && words.len() >= 4, "{name}");
    let singles = switches.iter().map(|one| format!("fail={one}"));
    let doubles = switches.iter().flat_map(|one| {
        switches
            .iter()
            .skip_while(move |own| *own != one)
            .skip(1)
            .map(move |other| format!("fail={one},{other}"))
    });
    let pairs = words.iter().flat_map(|from| {
        words.iter().filter(move |to| *to != from).map(move |to| format!("from={from}&to={to}"))
    });
    let missing: Vec<String> =
        singles.chain(doubles).chain(pairs).filter(|own| !answers.contains_key(own)).collect();
    assert!(missing.is_empty(), "{name}: {missing:?}");
}

#[test]
fn the_examples_hold_their_answers() {
    for example in EXAMPLES {
        // tests/it/golden.rs keeps the rendered examples current.
        let folder =
            example.replace("templates/", "examples/").replace("/topology.yaml", "").replace(".yaml", "");
        let (parent, name) = folder.rsplit_once('/').unwrap();
        assert_complete(
            name,
            &std::fs::read_to_string(top().join(parent).join("rendered").join(name).join("docs/index.html"))
                .unwrap(),
        );
    }
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "needs the feature slow-tests")]
fn a_page_of_ten_nodes_stays_below_300_kb() {
    assert_complete("ten nodes", &rendered(&many(2, 5, 10), &[])[0]);
    let [page, _] = rendered(&many(2, 5, 60), &[]);
    assert!(page.len() < 300_000 && answers(&page).contains_key("fail=pool-0-1,pool-1-5"), "{}", page.len());
}

#[test]
fn the_rows_follow_the_traffic_and_the_page_does_not_depend_on_the_selection() {
    let [page, svg] = rendered(SHOP, &["docs"]);
    let rows = "internet, proxy, web, migrate, worker, nightly, db, redis, backup-db, check-backup-db, backup-redis, check-backup-redis, office, pool app, pool data, backup-storage, internet";
    assert_eq!(texts(&svg, "name").join(", "), rows);
    assert_eq!(
        texts(&svg, "ports end"),
        ["80", "3000", "5432", "6379", "22", "22", "443", "80, 443, 123/udp"]
    );
    assert!(page == rendered(SHOP, &[])[0]);
}

#[test]
fn a_large_pool_has_one_column_in_each_zone() {
    assert_eq!(texts(&rendered(&many(1, 13, 1), &["docs"])[1], "faint middle"), ["7 nodes", "6 nodes"]);
}

#[test]
fn a_finding_is_on_the_row_that_it_concerns() {
    let [_, svg] = rendered(
        &SHOP.replace("    volumes: [\"pgdata:/var/lib/postgresql/data\"]\n    backup: \"0 * * * *\"\n", ""),
        &["docs"],
    );
    let rows = between(&svg, "<text class=\"name\"", "</g>");
    let marked: Vec<&str> =
        rows.into_iter().filter(|row| row.contains("#warning") || row.contains("#error")).collect();
    assert!(marked.len() == 1 && marked[0].contains(">db<"), "{marked:?}");
}

#[test]
fn each_word_on_the_page_names_one_thing() {
    let text = "name: same
network: {name: lan, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24, zone: db}}}
nodes: {db: {first-address: 10.0.1.10, os: debian-13, engine: docker-29}}
services: {db: {image: 'example.com/db:1.0.0', placement: db, publish: ['5432:5432']}}";
    let [page, _] = rendered(text, &["docs"]);
    assert_eq!(between(&page, "data-failure=\"", "\""), ["zone:db", "node:db"]);
    let answers = answers(&page);
    assert!(
        answers.contains_key("fail=service:db")
            && answers.values().all(|answer| answer["title"] != "No answer")
    );
}

#[test]
fn only_an_instance_that_has_answered_is_healthy() {
    let (report, templates) = (validate(SHOP), Templates::embedded());
    let (mut served, mut live) = (Served::default(), Live::default());
    for (name, node, is_healthy, version) in
        [("web", "app-1", true, "1.0"), ("web", "app-2", false, "1.1"), ("haproxy", "app-1", true, "")]
    {
        let mut health = Health::default();
        (health.is_healthy, health.version) =
            (Some(is_healthy), (!version.is_empty()).then(|| version.to_owned()));
        live.instances.insert((name.to_owned(), node.to_owned()), health);
    }
    served.live = Some(live);
    let page = Page::served(&report, &templates).unwrap().html(Some(&served)).unwrap();
    let marks = |id: &str| {
        between(between(&page, &format!("href=\"#about={id}\""), "</a>")[0], "<use href=\"#", "\"")
    };
    assert_eq!(marks("service:web"), ["healthy", "unhealthy"]);
    assert_eq!(marks("load-balancer:proxy"), ["unknown", "unknown"]);
    assert_eq!(texts(&page, "status")[..2], ["3 of 4 unknown", "1 of 2 not healthy"]);
    assert_eq!(texts(&page, "version faint middle"), ["1.0", "1.1"]);
}

#[test]
fn a_node_with_another_service_leaves_the_column_of_its_pool() {
    let text = many(1, 13, 1) + "  db: {image: 'example.com/db:1.0.0', placement: pool-0-7}\n";
    let [page, svg] = rendered(&text, &["docs"]);
    assert_eq!(texts(&svg, "faint middle"), ["6 nodes", "10.0.1.13", "6 nodes"]);
    assert_eq!(answers(&page)["fail=pool-0-7"]["tone"], "bad");
}

#[test]
fn ports_that_only_a_rule_opens_are_on_the_map() {
    let text = "name: open
network: {name: lan, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}
endpoints: {customers: {addresses: internet, traffic-to: 'web:80'}}
nodes: {box: {first-address: 10.0.1.10, os: debian-13, engine: docker-29, groups: own}}
security-groups:
  own: {inbound: [{port: 80, from: [0.0.0.0/0, '::/0']}, {port: 9001, from: 0.0.0.0/0}, {port: 22, from: '::/0'}]}
services: {web: {image: 'example.com/web:1.0.0', placement: box, publish: ['80:80', '9000-9002:8000-8002']}}";
    let [_, svg] = rendered(text, &["docs"]);
    assert_eq!(texts(&svg, "name"), ["internet", "web", "::/0", "pool box", "internet"]);
    assert_eq!(texts(&svg, "ports end")[..2], ["80, 8001", "22"]);
}

#[test]
fn a_failure_names_the_data_that_a_lost_disk_costs() {
    let [page, _] = rendered(SHOP, &["docs"]);
    let answer = answers(&page)["fail=data"].to_string();
    assert!(answer.contains("db loses up to"), "{answer}");
}
