//! Mistakes in the topology file.

use rancher_topology::validate;

use crate::support::edit::Edit as _;
use crate::support::fixtures::aws_load_balancers::{SITE, edited};

/// The expected finding, a text of the topology, and its replacement.
const MISTAKES: &str = include_str!("../../data/aws_load_balancers/mistakes.txt");

fn ids(text: &str) -> Vec<&'static str> {
    validate(text).findings.iter().map(|finding| finding.id).collect()
}

#[test]
fn each_mistake_is_reported() {
    assert_eq!(ids(&SITE.replace('\n', "\r\n")), [""; 0]);
    for line in MISTAKES.lines() {
        let line = line.replace("\\n", "\n");
        let row: Vec<&str> = line.split(" | ").collect();
        let found = ids(&edited(&[(row[1], row[2])]));
        assert!(found.contains(&row[0]), "{line}: {found:?}");
    }
}

#[test]
fn a_rule_can_have_six_wildcards() {
    assert_eq!(ids(&edited(&[("/v1/*", "/v1/*/*/*/*/*/*")])), [""; 0]);
}

#[test]
fn a_network_load_balancer_needs_eight_free_addresses_but_no_large_subnet() {
    for (count, expected) in [(3, 1), (4, 2)] {
        let small = format!(
            "\n    c: {{cidr: 10.20.3.0/28, zone: eu-central-1c}}\nnodes:\n  \
             more: {{count: {count}, first-address: {{c: 10.20.3.4}}, os: debian-13, engine: none}}"
        );
        let found = ids(&edited(&[("\nnodes:", &small)]));
        assert_eq!(found.iter().filter(|id| **id == "aws-load-balancer-room").count(), expected, "{found:?}");
    }
}

#[test]
fn a_target_cannot_be_a_client_with_a_preserved_address() {
    let is_refused = |port: u16| {
        let client = format!("orders: {{traffic-to: 'intake:{port}', ");
        ids(&edited(&[("kind: network", "kind: network\n    scheme: internal"), ("orders: {", &client)]))
            .contains(&"aws-client-address")
    };
    assert!(is_refused(7000) && !is_refused(6514));
}

#[test]
fn the_topology_resolves_or_has_a_finding_without_any_one_word() {
    let start = SITE.find("load-balancers:").unwrap();
    let mut at = start;
    for word in SITE[start..SITE.find("services:").unwrap()].split_inclusive([',', '\n', '{']) {
        let report = validate(&format!("{}{}", &SITE[..at], &SITE[at + word.len()..]));
        assert!(report.topology.is_some() || !report.findings.is_empty(), "{word}");
        at += word.len();
    }
}

#[test]
fn the_help_fits_the_kind() {
    let advises = |text: &str, part: &str| {
        validate(text).findings.into_iter().filter_map(|one| one.help).any(|help| help.contains(part))
    };
    for (short, kind) in [("alb", "application"), ("NLB", "network"), ("elb", "classic")] {
        let text = SITE.edited("kind: application", &format!("kind: {short}"));
        assert!(advises(&text, &format!("did you mean `{kind}`?")), "{short}");
    }
    let lines = SITE.lines().filter(|line| !line.contains("TCP:5141") && !line.contains("udp, forward"));
    let text = lines.collect::<Vec<_>>().join("\n");
    assert!(advises(&text, "`health-check: TCP:7000`") && !advises(&text, "HTTP:PORT"));
}
