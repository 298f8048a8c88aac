//! Bridges, aliases and fixed addresses: errors, lints and answers.

use std::fs;

use crate::support::cli::{assert_says, rancher_gen};
use crate::support::edit::Edit as _;
use crate::support::examples::{file, rendered, topology};
use crate::support::fixtures::containers::{TWO_PROJECTS, findings, with};

#[test]
fn two_projects_with_a_db_each_have_no_finding_about_names() {
    let found = findings(TWO_PROJECTS);
    assert!(!found.contains("db`"), "{found}");
    // An alias wins over a service of that name on another node.
    let services = "services:
  app: {image: 'a:1', placement: n-1, environment: {DB_HOST: db}}
  store: {image: 'b:1', placement: n-1, listen: 80, ALIAS}
  db: {image: 'b:1', placement: n-2, publish: '80:80'}";
    let found = ["", "aliases: db", "container-name: db"]
        .map(|key| findings(&with("29", &services.replace("ALIAS", key))));
    assert_eq!(found.map(|text| text.contains("cannot resolve `db`")), [true, false, false]);
}

#[test]
fn mistakes_name_their_remedy() {
    for (old, new, remedy) in [
        ("[shop, edge]", "edge", "write `network: [edge, shop]` in `shop`"),
        ("[shop, edge]", "[shop, edge, wiki]", "`db` can mean `shop-db` or `wiki-db`"),
        ("[shop, edge]", "[shop, host]", "cannot combine the networks `shop` and `host`"),
        ("[shop, edge]", "[shop, egde]", "did you mean `edge`?"),
        ("[shop, edge]", "[shop, edge], address: 172.22.1.254", "two containers on `n` have the address"),
        ("[shop, edge]", "[shop, edge], container-name: shop_db", "would have the same name"),
        ("[shop, edge]", "shop, publish: '80:80'", "add `default` to `network` of `shop`"),
        ("network: none", "network: none, traffic-to: 'internet:443'", "remove `network: none`"),
        ("172.22.1.254", "172.22.1.1", "is reserved"),
        ("172.22.1.254", "172.22.1.8, 172.22.1.9", "two addresses in `shop`"),
        ("172.22.1.254", "172.22.2.9", "write its range as `cidr`"),
        ("fd4d::/64", "fd4d::1/64", "is not an IPv6 network"),
        ("wiki: {}", "wiki: {cidr: 172.22.0.0/16}", "overlaps the bridge `shop`"),
        ("wiki: {}", "wiki: {cidr: 10.0.9.0/24}", "overlaps the network of the nodes"),
        ("wiki: {}", "wiki: {cidr: 172.17.9.0/24}", "container-network-collision"),
        ("wiki: {}", "wiki: {external: true}", "write `existing`"),
    ] {
        let found = findings(&TWO_PROJECTS.replace(old, new));
        assert!(found.contains(remedy), "{new}: {found}");
    }
}

#[test]
fn reach_explains_what_separates_two_services() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("t.yaml"), TWO_PROJECTS).unwrap();
    for (client, server, words) in [
        ("wiki", "shop-db", "add `shop` to `network` of `wiki`"),
        ("shop-db", "internet", "`shop-db` has only internal networks"),
        ("internet", "shop-db", "Docker publishes none of its ports"),
        ("alone", "internet", "`alone` has no network"),
    ] {
        let ran = rancher_gen(folder.path(), &["reach", "t.yaml", client, server, "--port", "80"]);
        assert_says(&ran.out, words);
        assert_eq!(ran.code, Some(1), "{}", ran.out);
    }
}

#[test]
fn the_firewall_covers_the_bridges_but_never_the_network_of_the_nodes() {
    let text = TWO_PROJECTS.edited("existing: true", "existing: true, cidr: 10.0.1.0/24");
    let tree = rendered(&text).tree;
    let rules = file(&tree, "nodes/n/iptables/chains.v4");
    assert!(
        rules.contains("-d 172.22.1.0/24 -j RANCHER-GEN-CTRS") && !rules.contains("-d 10.0.1.0/24"),
        "{rules}"
    );
}

#[test]
fn a_default_range_stays_when_other_bridges_come() {
    let ranges = |count: usize| {
        let others: Vec<String> = (0..count).map(|number| format!("b{number}: {{}}, ")).collect();
        let topology = topology(&with("29", &format!("bridges: {{{}back: {{}}}}", others.concat())));
        topology.bridges.iter().map(|bridge| bridge.cidr.as_ref().unwrap().value).collect::<Vec<_>>()
    };
    assert_eq!(ranges(0).last(), ranges(5).last());
    assert_eq!(ranges(300).into_iter().collect::<std::collections::BTreeSet<_>>().len(), 301);
}
