//! The contents of the map and the page. tests/tools/page opens them in a browser.

use std::collections::{BTreeMap, BTreeSet};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use miniz_oxide::inflate::decompress_to_vec_zlib;

use rancher_gen::Project;
use rancher_gen::output::{Selection, render_report};
use rancher_gen::template::Templates;
use rancher_topology::{Severity, validate};
use serde_json::Value;

use crate::support::cli::rancher_gen;
use crate::support::edit::Edit as _;
use crate::support::examples::{despite_errors, top};
use crate::support::fixtures::map::{EXAMPLES, SITES, many};
use crate::support::markup::{between, row, texts};

const SHOP: &str = include_str!("../../examples/shop/topology.yaml");

const RANCHER_1: &str = include_str!("../../examples/rancher-1-ha-aws/as-written.yaml");

fn rendered(text: &str, only: &[&'static str]) -> [String; 2] {
    let selection = Selection { only: only.to_vec(), node: None };
    let tree = render_report(&despite_errors(validate(text)), &Templates::embedded(), &selection)
        .unwrap()
        .unwrap()
        .tree;
    ["docs/index.html", "docs/map.svg"].map(|path| tree.get(path).unwrap().contents.to_string())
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
        let report = despite_errors(Project::open(top().join(example)).unwrap().validate(None));
        let rendered =
            render_report(&report, &Templates::embedded(), &Selection::only(["docs"])).unwrap().unwrap();
        assert_complete(example, &rendered.tree.get("docs/index.html").unwrap().contents);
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
    let rows = "internet, proxy, web, migrate, worker, nightly, db, redis, office, pool app, pool data, internet, backup-storage";
    assert_eq!(texts(&svg, "name").join(", "), rows);
    assert_eq!(
        texts(&svg, "ports end"),
        ["80", "3000", "5432", "6379", "22", "22", "80, 443, 123/udp", "443"]
    );
    assert_eq!(page, rendered(SHOP, &[])[0]);
}

#[test]
fn a_large_pool_has_one_column_in_each_zone() {
    assert_eq!(texts(&rendered(&many(1, 13, 1), &["docs"])[1], "faint middle"), ["7 nodes", "6 nodes"]);
}

#[test]
fn a_finding_is_on_the_row_that_it_concerns() {
    let [_, svg] = rendered(
        &SHOP.edited("    volumes: [\"pgdata:/var/lib/postgresql/data\"]\n    backup: \"0 * * * *\"\n", ""),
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

#[test]
fn a_domain_is_on_the_row_of_its_service() {
    let [page, svg] = rendered(SITES, &["docs"]);
    assert_eq!(texts(row(&page, "service:web"), "domain"), ["shop.example.com"]);
    assert_eq!(texts(row(&page, "service:api"), "domain"), ["shop.example.com/api"]);
    assert_eq!(texts(row(&page, "service:admin"), "domain"), ["*.admin.example.com"]);
    assert_eq!(texts(&svg, "domain"), texts(&page, "domain"));
    assert_eq!(texts(&svg, "domain").len(), 3);

    let answers = answers(&page);
    assert_eq!(answers["from=internet&to=shop.example.com"]["title"], "Yes");
    assert_eq!(answers["from=internet&to=*.admin.example.com"]["title"], "No");
    assert!(answers["about=service:web"].to_string().contains("www.example.com"));
    assert!(!answers["about=service:api"].to_string().contains("Redirects"));

    let [_, svg] = rendered(include_str!("../../examples/rancher-rke2/topology.yaml"), &["docs"]);
    assert_eq!(texts(&svg, "domain"), ["rancher.example.com"]);
}

#[test]
fn a_row_counts_the_domains_that_do_not_fit() {
    let domains = "domain: [a.example.com, b.example.com, c.example.com, shop.example.com],";
    let [page, _] = rendered(&SITES.edited("domain: shop.example.com,", domains), &["docs"]);
    assert_eq!(
        texts(row(&page, "service:web"), "domain"),
        ["a.example.com", "b.example.com", "and 2 more domains"]
    );
    assert!(answers(&page)["about=service:web"].to_string().contains("c.example.com"));
}

#[test]
fn reach_follows_a_domain_through_its_listener() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("t.yaml"), SITES).unwrap();
    for (question, code, start) in [
        (
            "internet shop.example.com/cart --port 443",
            0,
            "yes: internet reaches web@shop-1 on 3000/tcp\n\n  through sites:443",
        ),
        ("internet Shop.Example.com./apiary --port 443", 0, "yes: internet reaches web@shop-1 "),
        ("internet shop.example.com/api/users --port 443", 0, "yes: internet reaches api@shop-1 "),
        ("internet shop.example.com", 0, "PORT"),
        // The load balancer answers a redirect itself.
        ("internet shop.example.com --port 80", 0, "yes: internet reaches sites on 80/tcp"),
        ("internet www.example.com --port 443", 0, "yes: internet reaches sites on 443/tcp"),
        ("internet shop.example.com --port 3000", 1, "no: internet does not reach sites on 3000/tcp"),
        ("office eu.admin.example.com --port 80", 0, "yes: "),
        ("internet eu.admin.example.com --port 80", 1, "no: internet does not reach admin@shop-1 "),
        // `web` reaches the container over their bridge, but it is not among the clients of the site.
        ("web admin --port 5000", 0, "yes: "),
        ("web eu.admin.example.com --port 80", 1, "no: "),
        (
            "internet shop.example.con",
            2,
            "error: there is nothing called `shop.example.con`\n  did you mean `shop.example.com`?",
        ),
        (
            "internet https://shop.example.com",
            2,
            "error: there is nothing called `https://shop.example.com`\n  did you mean `shop.example.com`?",
        ),
        ("admin eu.admin.example.com --port 80", 1, "no: admin@shop-1 does not reach sites "),
        ("web shop.example.com/ --port 443", 1, "no: web@shop-1 does not reach sites "),
        ("internet eu.admin.example.com --port 80-81", 1, "no: internet does not reach admin@shop-1 "),
        ("office eu.admin.example.com --port 443", 1, "no: office does not reach sites "),
        ("internet shop.example.com/api?page=2 --port 443", 0, "yes: internet reaches api@shop-1 "),
        (
            "internet shop.example.com:443",
            2,
            "error: there is nothing called `shop.example.com:443`\n  did you mean `shop.example.com --port 443`?",
        ),
        ("internet web@eu.admin.example.com", 2, "error: "),
        ("shop.example.com web", 2, "error: the domain `shop.example.com` cannot open a connection"),
    ] {
        let arguments: Vec<&str> = ["reach", "t.yaml"].into_iter().chain(question.split(' ')).collect();
        let ran = rancher_gen(folder.path(), &arguments);
        let printed = ran.out + &ran.err;
        assert!(ran.code == Some(code) && printed.starts_with(start), "{question}: {printed}");
    }
}

#[test]
fn reach_says_what_the_load_balancer_does_with_a_request() {
    let more_sites = "  old: {image: 'example/old:1.0.0', domain: old.example.com/v1, maintenance: true, listen: 6000}
  wiki: {image: 'example/wiki:1.0.0', domain: wiki, https: false, basic-auth: {team: {secret: TEAM}}, listen: 7000}";
    // The private rule and the default lead to the same port.
    let written = "name: shop
nodes: {app: {os: debian-13, engine: docker-29, hosts: {shop-1: 203.0.113.17}}}
endpoints:
  office: {addresses: 198.51.100.0/24, traffic-to: 'app:22'}
  users: {addresses: internet, traffic-to: 'front:80'}
services: {web: {image: 'example/shop:1.0.0', listen: 3000, publish: '8080:3000'}}
load-balancers:
  front:
    kind: haproxy
    placement: app
    targets: app
    listeners: {listen: 80/http, forward: 8080/http, rules: [{host: admin.example.com, clients: office, forward: 8080/http}]}";
    // Each rule leads to one instance of the same service.
    let divided = written
        .edited(
            "{shop-1: 203.0.113.17}}",
            "{shop-1: 10.0.0.2}}, more: {os: debian-13, engine: docker-29, hosts: {shop-2: 10.0.0.3}}",
        )
        .edited("listen: 3000,", "placement: [app, more], listen: 3000,")
        .edited(
            "clients: office,",
            "clients: office, targets: more, forward: 8080/http}, {host: shop.example.com,",
        );
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("divided"), divided).unwrap();
    std::fs::write(folder.path().join("starred"), written.edited("clients:", "path: '/*', clients:"))
        .unwrap();
    std::fs::write(folder.path().join("sites"), format!("{SITES}{more_sites}")).unwrap();
    std::fs::write(folder.path().join("written"), written).unwrap();
    for (question, code, words) in [
        ("sites internet www.example.com --port 443", 0, "www.example.com redirects to shop.example.com"),
        ("sites internet shop.example.com --port 80", 0, "port 80 redirects to port 443"),
        ("sites internet old.example.com/v1 --port 443", 0, "is in maintenance"),
        ("sites internet old.example.com/v2 --port 443", 1, "has no site for this address on port 443"),
        ("sites internet old.example.com/v2", 1, "has no site"),
        ("sites internet wiki --port 80", 1, "To ask about its site, write `wiki/`"),
        ("sites internet wiki/ --port 80", 0, "wiki asks for a password"),
        ("written internet admin.example.com --port 80", 1, "only for `office`"),
        ("written office admin.example.com --port 80", 0, "yes: office reaches web@shop-1"),
        ("starred internet admin.example.com", 1, "only for `office`"),
        ("divided more shop.example.com --port 80", 0, "yes: shop-2 reaches web@shop-1 on"),
        ("written internet web --port 3000", 0, "yes: "),
    ] {
        let arguments: Vec<&str> = ["reach"].into_iter().chain(question.split(' ')).collect();
        let ran = rancher_gen(folder.path(), &arguments);
        let printed = (ran.out + &ran.err).split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(ran.code == Some(code) && printed.contains(words), "{question}: {printed}");
    }
}

#[test]
fn backups_are_a_mark_on_their_service() {
    let [page, svg] = rendered(SHOP, &["docs"]);
    assert_eq!(between(&page, "<span class=\"badge\">", "<"), ["3 nodes", "6 services"]);
    assert!(svg.contains("<desc>6 services on 3 nodes."));
    assert_eq!(texts(row(&page, "service:db"), "backups"), ["backup 0 * * * *"]);
    assert_eq!(texts(&svg, "backups").len(), 2);

    let answers = answers(&page);
    assert!(answers["about=service:db"].to_string().contains("check-backup-db"));
    assert!(answers["about=pool:data~endpoint:backup-storage"].to_string().contains("the job backup-redis"));
}

#[test]
fn only_one_row_counts_a_finding_and_all_its_rows_list_it() {
    let mut report = validate(RANCHER_1);
    report.findings.retain(|finding| finding.id == "rancher-1-moving-tag");
    report.findings.truncate(1);
    report.findings[0].severity = Severity::Warning;
    let tree =
        render_report(&report, &Templates::embedded(), &Selection::only(["docs"])).unwrap().unwrap().tree;
    let [page, svg] =
        ["docs/index.html", "docs/map.svg"].map(|path| tree.get(path).unwrap().contents.to_string());
    assert!(page.contains(">1 warning"));
    assert_eq!(svg.matches(">1 warning<").count(), 1);
    let details = answers(&page).into_iter().filter(|(question, _)| question.starts_with("about="));
    assert!(details.filter(|(_, answer)| answer.to_string().contains("rancher-1-moving-tag")).count() > 1);
}

#[test]
fn the_overview_names_a_network_only_if_the_file_has_one() {
    let overview = |text| answers(&rendered(text, &["docs"])[0])[""].to_string();
    assert!(overview(SHOP).contains("[\"Network\",\"lan, 10.70.0.0/16\"]"));
    assert!(!overview(SITES).contains("Network"));
}
