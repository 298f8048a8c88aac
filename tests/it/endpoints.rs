//! Endpoints outside the cluster and whole IP protocols, in the topology file and in the answers.

use std::fs;

use proptest::prelude::*;
use rancher_topology::scalar::{AddressRange, DnsName, Traffic};
use rancher_topology::{tighten, validate};

use crate::support::cli::{Ran, rancher_gen_fed};
use crate::support::edit::Edit as _;
use crate::support::examples::{file, rendered};
use crate::support::fixtures::endpoints::{DERIVED, has, on_aws};

const INBOUND: &str = "{port: 22/tcp, from: office}, {port: 8080/tcp, from: office}, {port: esp, from: gateway}, \
    {port: vrrp, from: self}, {port: 115/ip, from: gateway}";

const OUTBOUND: &str = "{port: 587/tcp, to: [relay, spare]}, {port: 500/udp, to: gateway}, \
    {port: esp, to: gateway}, {port: vrrp, to: self}";

fn written(inbound: &str, outbound: &str) -> String {
    let text = DERIVED.edited("count: 2,", "count: 2, groups: nodes,");
    format!("{text}security-groups:\n  nodes:\n    inbound: [{inbound}]\n    outbound: [{outbound}]\n")
}

fn ask(text: &str, words: &str) -> Ran {
    rancher_gen_fed(&std::env::temp_dir(), &words.split(' ').collect::<Vec<_>>(), text)
}

fn findings(text: &str) -> String {
    let all = validate(text).findings.into_iter();
    all.map(|one| [one.id.to_owned(), one.message, one.help.unwrap_or_default()].join(": ") + "\n").collect()
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn reach_answers_alike_for_derived_and_written_rules() {
    for text in [DERIVED.to_owned(), written(INBOUND, OUTBOUND), on_aws()] {
        assert_eq!(findings(&text), "");
        // Only AWS blocks what no outbound rule allows.
        let undeclared = if text == on_aws() { 1 } else { 5 };
        for (question, code, part) in [
            ("office edge --port 22", 0, "office"),
            ("192.168.7.5 web --port 80", 0, "office (192.168.7.5)"),
            ("internet web", 1, "no rule"),
            ("gateway edge --port 22", 1, "gateway"),
            ("gateway edge --port 50/ip", 0, "(esp)"),
            ("gateway edge --port gre", 1, "inbound gre"),
            ("gateway edge --port 50", 1, "50/tcp"),
            ("gateway web --port esp", 1, "cannot publish esp"),
            ("edge-1 edge-2 --port vrrp", 0, "on vrrp"),
            ("web relay", 0, "587/tcp"),
            ("web endpoint:relay --port 25", undeclared, "outbound 25/tcp"),
            ("web gateway", 0, "esp"),
            ("web 192.168.50.5 --port 587", 5, "outside the topology"),
            ("web 192.168.50.5", 5, "587/tcp"),
            ("web 192.168.50.5 --port 25", undeclared, "no rule"),
            ("office relay --port 587", 5, "does not pass"),
        ] {
            let ran = ask(&text, &format!("reach - {question}"));
            assert_eq!(ran.code, Some(code), "{question}\n{}{}", ran.out, ran.err);
            has(&ran.out, part);
        }
    }
}

#[test]
fn assertions_know_endpoints_and_protocols() {
    let with = |sentence: &str| findings(&format!("{DERIVED}assert: [{sentence}]\n"));
    assert_eq!(with("office can reach web, internet cannot reach edge, office cannot reach edge on esp"), "");
    has(&with("gateway cannot reach edge on ESP"), "`gateway` can reach `edge-1` on esp");
    has(&with("gateway can reach edge on gre"), "`- \"edge:gre\"` in `traffic-to` of endpoint `gateway`");
    let over_v6 = written(&format!("{INBOUND}, {{port: gre, from: '2001:db8:7::/64'}}"), OUTBOUND);
    has(&findings(&(over_v6 + "assert: [office cannot reach edge on gre]")), "may reach");
}

#[test]
fn tighten_keeps_and_writes_names() {
    assert!(tighten(&written(INBOUND, OUTBOUND)).unwrap().is_tight());
    for text in [written("", ""), written("{port: any, from: internet}", "{port: any, to: [relay, spare]}")] {
        let tight = tighten(&text).unwrap().text;
        for rule in
            ["22/tcp, from: office", "vrrp, from: self", "115/ip, from: gateway", "to: [relay, spare]"]
        {
            has(&tight, rule);
        }
        assert_eq!(findings(&tight), "");
        assert!(tighten(&tight).unwrap().is_tight(), "{tight}");
    }
    // The user knows where the relays are.
    let narrowed = written(INBOUND, &OUTBOUND.edited("[relay, spare]", "10.0.8.0/24"));
    assert_eq!(findings(&narrowed), "");
    assert!(tighten(&narrowed).unwrap().is_tight());
}

#[test]
fn mistakes_name_their_remedy() {
    let text = written(INBOUND, OUTBOUND);
    for (old, new, part) in [
        ("{port: 8080/tcp, from: office}, ", "", "`- {port: 8080/tcp, from: office}`"),
        ("vrrp, from", "112, from", "write `vrrp`"),
        ("vrrp, from", "6/ip, from", "`1-65535/tcp`"),
        ("vrrp, from", "0/ip, from", "1 to 255"),
        ("from: office", "from: ofice", "did you mean `office`"),
        ("from: office", "from: relay", "needs `addresses`"),
        ("from: office", "from: [office, 192.168.9.0/24]", "`endpoints: "),
        ("10.0.1.99", "0.0.0.0/1", "large part of the internet"),
        ("10.0.1.99", "10.0.1.10", "only addresses of nodes"),
        ("10.0.1.99", "172.17.0.0/16", "container-network-collision"),
        ("10.0.1.99", "vpn.example.com", "`host: vpn.example.com`"),
        ("host: smtp.example.net,", "", "neither"),
        ("  spare:", "  nodes:", "used twice"),
        (", ports: 587", "", "needs a port"),
        ("ports: 587", "ports: any", "only for rules"),
        ("gateway]", "'relay:25']", "add 25/tcp to its `ports`"),
        ("gateway]", "{to: relay, scope: own-node}]", "no effect"),
        ("'edge:esp'", "'web:esp'", "`network: host`"),
        ("'edge:esp'", "'web:8080'", "write `web:80`"),
        ("'edge:esp'", "relay", "does not pass"),
        ("publish:", "listen: [vrrp], publish:", "is not a port"),
    ] {
        has(&findings(&text.replace(old, new)), part);
    }
    let private = on_aws().edited("count: 2,", "count: 2, public-address: false,");
    has(&findings(&private), "aws-no-internet");
    assert!(!findings(&private).contains("no route from"));
    has(&findings(&private.edited(" 192.168.7.0/24,", "")), "no route from `office` to `edge`");
}

#[test]
fn access_to_one_pool_opens_no_pool_with_the_same_services() {
    let pool = "  back: {first-address: {a: 10.0.1.50}, os: debian-13, engine: docker-29}\nendpoints:";
    let text = DERIVED.edited("endpoints:", pool).edited("placement: edge", "placement: [edge, back]");
    assert_eq!(ask(&text, "reach - office back --port 22").code, Some(1));
}

#[test]
fn reports_show_the_names() {
    has(&ask(DERIVED, "flows - --hops").out, "server smtp.example.com:587");
    has(&ask(DERIVED, "matrix - --port esp --format csv").out, "gateway,edge (2 nodes),esp,");
    has(&ask(DERIVED, "show -").out, "a rule cannot match a DNS name");
    assert!(!rendered(DERIVED).notes.iter().any(|note| note.contains("block SSH")));
    let tree = rendered(DERIVED).tree;
    has(file(&tree, "docs/configuration.md"), "| edge (22/tcp), web (80/tcp) |");
    has(file(&tree, "docs/topology.mmd"), "| endpoint2");
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("old.yaml"), DERIVED).unwrap();
    let new = DERIVED.edited("115/ip", "gre").edited("example.net", "example.org");
    let out = rancher_gen_fed(folder.path(), &["diff", "old.yaml", "-"], &new).out;
    for part in ["gateway", "gre", "115/ip", "smtp.example.org"] {
        has(&out, part);
    }
}

#[test]
fn every_protocol_number_has_one_spelling() {
    for number in 0..=u8::MAX {
        let read = format!("{number}/IP").parse::<Traffic>();
        if [0, 1, 6, 17, 58].contains(&number) {
            assert!(read.is_err());
        } else {
            assert_eq!(read.unwrap().to_string().parse(), Ok(Traffic::Protocol(number)));
        }
    }
}

proptest! {
    #![proptest_config(crate::support::cases::seeded(256))]

    #[test]
    fn a_dns_name_round_trips_and_is_no_address(word in "([aZé :/-]{0,2}[0-9]\\.?){0,4}|([0-9]\\.){3}[0-9]") {
        if let Ok(name) = word.parse::<DnsName>() {
            prop_assert!(word.parse::<AddressRange>().is_err());
            prop_assert_eq!(name.to_string().parse(), Ok(name));
        }
    }
}
