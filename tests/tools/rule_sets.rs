//! The commands for rule sets print text and JSON that matches its schema.

use crate::support::cli::rancher_gen;
use crate::support::edit::Edit as _;
use crate::support::fixtures::rule_sets::{RULES, folder};
use crate::support::tools::against_schema;

fn schema(of: &str) -> serde_json::Value {
    serde_json::from_str(&rancher_gen(&std::env::temp_dir(), &["schema", of]).out).unwrap()
}

#[test]
fn a_matrix_is_printed_for_people_and_programs() {
    let folder = folder(&[]);
    let ask = |more: &[&str]| {
        let base = ["matrix", "--rules", "rules.txt", "--chain", "FORWARD", "--port", "22/tcp"];
        rancher_gen(folder.path(), &[&base, more].concat())
    };
    let table = ask(&["--interfaces", "addresses.txt"]);
    assert_eq!(table.code, Some(0));
    // Clients in the network of eth1 arrive there. Packets to the host's own addresses are not forwarded.
    let expected = "\
class 0: 0.0.0.0-10.0.255.255, 10.2.0.0-126.255.255.255, 128.0.0.0-192.0.1.255, 192.0.3.0-198.51.100.6, \
198.51.100.8-203.0.113.1, 203.0.113.3-255.255.255.255
class 1: 10.1.0.0, 10.1.0.2-10.1.255.255, 192.0.2.0/24
class 2: 10.1.0.1
class 3: 127.0.0.0/8, 203.0.113.2
class 4: 198.51.100.7

allowed: class 1 to 0, 1, 4
allowed: class 2 to 0, 1, 4
unknown: class 4 to 0, 1, 4

Everything else is blocked.
";
    assert_eq!(table.out, expected);
    assert_eq!(
        table.err,
        "note: rules.txt:9: not understood, may match or not: -m geoip --source-country DE\n\
         note: unknown answers depend on more than the packet, or on missing sets and\n\
         addresses (--ipset, --interfaces). These rules may be the cause:\n  \
         rules.txt:9: -A FORWARD -s 198.51.100.7/32 -p tcp -m geoip --source-country DE -j ACCEPT\n"
    );

    let json = ask(&["--format", "json"]);
    let value: serde_json::Value = serde_json::from_str(&json.out).unwrap();
    // Without the addresses, a packet of that network may come in anywhere.
    assert_eq!(value["classes"][1], serde_json::json!(["10.1.0.0/16", "198.51.100.7/32"]));
    assert_eq!(value["verdicts"][1], serde_json::json!(["possibly", "possibly", "possibly"]));
    assert_eq!(value["verdicts"][2][0], "certainly");
    assert_eq!(value["verdicts"][0][2], "refused");
    assert_eq!(value["not-understood"][0]["line"], 9);
    assert_eq!(against_schema(&schema("matrix-rules"), &value), 0);

    let csv = ask(&["--format", "csv"]);
    assert_eq!(csv.out.lines().count(), 10);
    assert!(csv.out.contains("\n192.0.2.0/24,10.1.0.0/16 198.51.100.7/32,certainly\n"), "{}", csv.out);
}

#[test]
fn a_diff_shows_an_example_packet() {
    let new = RULES.edited("-s 192.0.2.0/24", "-s 192.0.2.0/25");
    let other_unknown = RULES.edited("--source-country DE", "--source-country FR");
    let geoip = "-A FORWARD -s 198.51.100.7/32 -p tcp -m geoip --source-country DE -j ";
    let opposite = RULES.replace(
        &format!("{geoip}ACCEPT\n"),
        &format!("{geoip}DROP\n-A FORWARD -s 198.51.100.7/32 -p tcp -j ACCEPT\n"),
    );
    let folder = folder(&[
        ("new.txt", &new),
        ("unknown.txt", &other_unknown),
        ("opposite.txt", &opposite),
        ("empty.txt", ""),
    ]);
    let diff = |new: &str, more: &[&str]| {
        rancher_gen(folder.path(), &[&["diff", "--rules", "rules.txt", new], more].concat())
    };
    let same = diff("rules.txt", &[]);
    assert_eq!(
        (same.code, same.out.as_str()),
        (Some(0), "both rule sets allow the same packets and send them to the same destinations\n")
    );
    let changed = diff("new.txt", &[]);
    let expected = "\
the rule sets differ

FORWARD: newly blocked
  22/tcp from 192.0.2.128/25
    for example tcp 192.0.2.129:40000 → 203.0.113.1:22
";
    assert_eq!((changed.code, changed.out.as_str()), (Some(1), expected));
    let markdown = diff("new.txt", &["--format", "markdown"]);
    assert!(
        markdown.out.contains("### FORWARD: newly blocked\n\n- `22/tcp from 192.0.2.128/25`"),
        "{}",
        markdown.out
    );
    let json: serde_json::Value = serde_json::from_str(&diff("new.txt", &["--format", "json"]).out).unwrap();
    assert_eq!(json["result"], "differs");
    assert_eq!(against_schema(&schema("diff-rules"), &json), 0);
    assert_eq!(
        json["chains"][1]["differences"][0]["packets"]["sources"],
        serde_json::json!(["192.0.2.128/25"])
    );
    // The same match with the opposite target.
    let opposite = diff("opposite.txt", &[]);
    assert_eq!(opposite.code, Some(5), "{}", opposite.out);
    let unknown = diff("unknown.txt", &[]);
    assert_eq!(unknown.code, Some(5), "{}", unknown.out);
    let empty = diff("empty.txt", &[]);
    assert_eq!(empty.code, Some(3));
    assert!(empty.err.contains("no iptables table found"), "{}", empty.err);
}
