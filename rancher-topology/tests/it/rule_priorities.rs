//! The priorities of the listener rules for sites on AWS.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use rancher_topology::change::resources::ResourceChanges;
use rancher_topology::topology::{AwsRule, Listener};
use rancher_topology::{Topology, load};

use crate::short_forms::edited;

const SITES: &str = "name: museum
network: {name: vpc, provider: aws, cidr: 10.4.0.0/16, subnets: {a: {cidr: 10.4.1.0/24, zone: eu-west-3a}, b: {cidr: 10.4.2.0/24, zone: eu-west-3b}}}
nodes: {all: {count: 2, first-address: {a: 10.4.1.10, b: 10.4.2.10}, os: debian-13, engine: docker-29}}
endpoints: {staff: {addresses: [192.0.2.0/24, 198.51.100.0/25, 203.0.113.0/26]}}
services:
  home: {image: 'a:1.0.0', listen: 80, domain: [example.org, example.net], redirect-from: www.example.org}
  desk: {image: 'a:1.0.0', listen: 80, domain: example.org/desk, clients: staff}
  help: {image: 'a:1.0.0', listen: 80, domain: example.org/desk/help}
  keys: {image: 'a:1.0.0', listen: 80, domain: example.org/desk/help/a/b/c, clients: staff, maintenance: true}
  shop: {image: 'a:1.0.0', listen: 80, domain: shop.example.org, maintenance: true}
";

fn site(name: &str, domain: &str) -> String {
    format!("  {name}: {{image: 'a:1.0.0', listen: 80, domain: {domain}}}")
}

fn https(topology: &Topology) -> &Listener {
    topology.load_balancers[0].listeners.iter().find(|listener| listener.listen.port == 443).unwrap()
}

fn rules(text: &str) -> BTreeMap<usize, String> {
    let describe = |rule: AwsRule<'_>| {
        (
            rule.priority,
            format!("{} {:?}: {}", [rule.hosts, rule.paths].concat().join(" "), rule.sources, rule.action),
        )
    };
    https(&load(text).unwrap()).aws_rules().into_iter().map(describe).collect()
}

/// Returns the action of the matching rule with the lowest priority.
fn answer(listener: &Listener, host: &str, path: &str, client: IpAddr) -> Option<String> {
    let has_path =
        |pattern: &String| pattern.strip_suffix('*').map_or(pattern == path, |start| path.starts_with(start));
    let matching = listener.aws_rules().into_iter().filter(|rule| {
        (rule.hosts.is_empty() || rule.hosts.iter().any(|name| name == host))
            && (rule.paths.is_empty() || rule.paths.iter().any(has_path))
            && (rule.sources.is_empty() || rule.sources.iter().any(|range| range.contains(&client)))
    });
    matching.min_by_key(|rule| rule.priority).map(|rule| rule.action.to_string())
}

fn remedies(before: &str, after: &str) -> BTreeSet<&'static str> {
    let changes = ResourceChanges::between(&load(before).unwrap(), &load(after).unwrap()).changes;
    changes
        .into_iter()
        .map(|change| change.explanation.and_then(|words| words.remedy).unwrap_or("other"))
        .collect()
}

#[test]
fn a_request_gets_the_answer_of_the_longest_path() {
    let topology = load(SITES).unwrap();
    let answer = |host, path, client: &str| answer(https(&topology), host, path, client.parse().unwrap());
    let (staff, stranger) = ("192.0.2.1", "203.0.113.200");
    let [home, desk, help] = ["/", "/desk", "/desk/help"].map(|path| answer("example.org", path, staff));
    assert!(home != desk && desk != help && help != home);
    let status = |code: u16| Some(format!("the status {code}"));
    for (host, path, client, expected) in [
        ("example.net", "/desk", stranger, home.clone()),
        ("example.org", "/desktop", stranger, home),
        ("example.org", "/desk/a", staff, desk),
        ("example.org", "/desk/a", stranger, status(403)),
        ("example.org", "/desk/help/y", stranger, help),
        ("example.org", "/desk/help/a/b/c/d", staff, status(503)),
        ("example.org", "/desk/help/a/b/c/d", stranger, status(403)),
        ("shop.example.org", "/", stranger, status(503)),
        ("www.example.org", "/desk", staff, Some("a redirect to example.org".to_owned())),
        ("other.example.org", "/", staff, None),
    ] {
        assert_eq!(answer(host, path, client), expected, "{host}{path} from {client}");
    }
}

/// Applied states have these numbers, so a change of them would delete and create every rule.
#[test]
fn the_priorities_never_change() {
    assert_eq!(
        rules(SITES).into_keys().collect::<Vec<_>>(),
        [
            12_618, 12_629, 12_718, 14_500, 22_168, 22_379, 23_168, 32_336, 33_912, 39_321, 40_537, 46_418,
            47_321
        ]
    );
}

#[test]
fn an_addition_leaves_every_rule_alone() {
    let before = SITES.to_owned();
    for edit in [
        site("new", "example.org/api"),
        site("new", "example.org/desk/help/a"),
        site("new", "a.example.org, clients: staff, redirect-from: b.example.org"),
        format!("  desk: => {}\n  desk:", site("new", "shop.example.org/cart")),
        "example.net] => example.net, a.example.com]".to_owned(),
        "load-balancers: {sites: {listeners: {listen: 443/https, rules: [{host: a.example.org, forward: 9/http}]}}}".to_owned(),
    ] {
        let after = edited(&before, &edit);
        let (mut old_rules, new_rules) = (rules(&before), rules(&after));
        old_rules.retain(|priority, rule| new_rules.get(priority) != Some(rule));
        assert_eq!(old_rules, BTreeMap::new(), "{edit}");
        assert_eq!(remedies(&before, &after), BTreeSet::new(), "{edit}");
    }
}

#[test]
fn the_remedy_for_moved_rules_fits_the_file() {
    let rule = |host: &str, port: u16| format!("{{host: {host}, forward: {port}/http}}");
    let written = format!(
        "load-balancers: {{sites: {{listeners: {{listen: 443/https, rules: [{}]}}}}}}",
        rule("a.example.org", 8)
    );
    let inserted = format!("rules: [ => rules: [{}, ", rule("b.example.org", 9));
    let before = edited(SITES, &written);
    let found = remedies(&before, &edited(&before, &inserted));
    assert!(found.len() == 1 && found.iter().all(|text| text.contains("at the end of `rules`")), "{found:?}");
}

#[test]
fn of_two_domains_with_one_priority_the_first_keeps_it() {
    // The band of such long paths has only 100 priorities, and these two get the same.
    let before = edited(SITES, &site("old", "example.org/a/b/c/d"));
    let old_rules = rules(&before);
    let keeps_rules = |after: &str| {
        let new_rules = rules(after);
        old_rules.iter().all(|(priority, rule)| new_rules.get(priority) == Some(rule))
    };
    let new = site("new", "example.org/a/b/c/29");
    assert!(keeps_rules(&edited(&before, &new)));
    let above = edited(&before, &format!("  old: => {new}\n  old:"));
    assert!(!keeps_rules(&above));
    assert!(remedies(&before, &above).iter().any(|text| text.contains("below the others")));
}
