//! An error is about what the user wrote, never about an entry that follows from a short form.

use rancher_topology::{Diagnostic, Severity, validate};

use crate::edit::Edit as _;

const SERVERS: &str = r#"name: library
mesh: wireguard
nodes:
  all: {os: debian-13, engine: docker-29, hosts: {n1: 203.0.113.5, n2: 198.51.100.6, n3: 192.0.2.7}}
backups: {to: "sftp:library@vault.example.com:copies"}
alerts: {webhook: {secret: PAGER}}
databases:
  books: {engine: postgres-17, placement: all, users: {app: {password: {secret: BOOKS}}}, backup: "5 4 * * *"}
endpoints:
  staff: {addresses: 198.51.100.99, traffic-to: "all:22"}
services:
  web: {image: "a/web:1.0.0", placement: all, traffic-to: books, domain: books.example.com, listen: 3000, health: /up}
"#;

const CLUSTER: &str = r#"name: platform
network: {name: lan, cidr: 10.7.0.0/16, subnets: {main: {cidr: 10.7.1.0/24}}}
nodes:
  control: {count: 3, first-address: 10.7.1.11, os: debian-13, engine: rke2}
kubernetes:
  version: v1.35.7+rke2r1
  servers: control
  address: 10.7.1.100
  snapshots: {bucket: copies}
  rancher: {version: 2.14.3, hostname: ui.example.com}
endpoints:
  staff: {addresses: 10.7.8.0/24, traffic-to: ["control:22", kubernetes]}
services:
  agent: {unit: agent, placement: control}
"#;

const AWS: &str = r#"name: library
network: {name: vpc, provider: aws, cidr: 10.7.0.0/16, subnets: {a: {cidr: 10.7.1.0/24, zone: eu-west-1a}, b: {cidr: 10.7.2.0/24, zone: eu-west-1b}}}
nodes:
  all: {count: 3, first-address: {a: 10.7.1.11, b: 10.7.2.11}, os: debian-13, engine: docker-29}
services:
  web: {image: "a/web:1.0.0", placement: all, domain: books.example.com, listen: 3000, health: /up}
"#;

/// The names that these files do not have, and that no help may ask the user to change.
const DERIVED: [&str; 9] = [
    "books-etcd",
    "books-proxy",
    "books-setup",
    "backup-books",
    "rke2-server",
    "rancher",
    "kubernetes-address",
    "ingress-address",
    "haproxy",
];

/// Applies edits that ` && ` separates: `OLD => NEW`, or else a line for the end of the file.
pub(crate) fn edited(text: &str, edits: &str) -> String {
    let mut text = text.to_owned();
    for edit in edits.split(" && ") {
        text = match edit.split_once(" => ") {
            Some((old, new)) => text.edited(old, new),
            None => format!("{text}{edit}\n"),
        };
    }
    text
}

fn errors(text: &str) -> Vec<Diagnostic> {
    let mut findings = validate(text).findings;
    findings.retain(|finding| finding.severity == Severity::Error);
    findings
}

/// Checks that each row's edits give only errors that are on a line with its first text, and have a help with its second.
#[track_caller]
pub(crate) fn assert_errors(valid: &str, rows: &[(&str, &str, &str)]) {
    assert_eq!(errors(valid), []);
    let mut wrong = Vec::new();
    for (edits, in_line, in_help) in rows {
        let text = edited(valid, edits);
        let found = errors(&text);
        if found.is_empty() {
            wrong.push(format!("{edits}: no error"));
        }
        for error in found {
            let line = text.lines().nth(text[..error.labels[0].span.start].matches('\n').count()).unwrap();
            let help = error.help.clone().unwrap_or_default();
            let is_named = |text: &str, name: &str| text.contains(&format!("`{name}`"));
            let has_origin = error.id == "reserved-name"
                || error.why.as_ref().is_some_and(|why| why.contains("comes from"));
            let is_about_derived = DERIVED.iter().any(|name| {
                is_named(&help, name) || *name != "haproxy" && is_named(&error.message, name) && !has_origin
            });
            if is_about_derived || !line.contains(in_line) || !help.contains(in_help) {
                wrong.push(format!("{edits}: {} | {:?} | {help} | at {line}", error.message, error.why));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn a_database_with_placement() {
    assert_errors(
        SERVERS,
        &[
            (
                "  mine: {unit: mine, placement: n1, listen: 2379}",
                "mine:",
                "make `mine` listen on another port",
            ),
            (
                "  mine: {unit: mine, placement: n1, listen: 8008}",
                "mine:",
                "make `mine` listen on another port",
            ),
            (
                "  mine: {unit: mine, placement: n1, listen: 5432}",
                "books:",
                "move `mine` to another host port, or give the database another `port`",
            ),
            ("  mine: {unit: etcd, placement: n1}", "mine:", "place `mine` on other nodes"),
            ("  mine: {unit: patroni, placement: n1}", "mine:", "place `mine` on other nodes"),
            ("postgres-17, => postgres-17, port: 2379,", "books:", "give the database another `port`"),
            ("postgres-17, => postgres-17, port: 443,", "books:", "give the database another `port`"),
            ("postgres-17, => postgres-17, port: 22,", "books:", "give the database another `port`"),
        ],
    );
    assert_errors(
        AWS,
        &[("databases: {books: {engine: postgres-17, placement: all}}", "books:", "remove `placement`")],
    );
}

#[test]
fn a_name_that_a_short_form_needs() {
    for name in ["books", "books-etcd", "books-proxy", "backup-books", "sites"] {
        assert_errors(SERVERS, &[(&format!("staff: => {name}:"), "198.51.100.99", "choose another name")]);
    }
    for name in ["books-proxy", "sites", "wireguard", "backup-storage"] {
        let service = format!("  {name}: {{unit: mine, placement: n1}}");
        assert_errors(SERVERS, &[(&service, "unit: mine", "choose another name")]);
    }
    for name in ["rancher", "rke2-server", "kubernetes-address"] {
        assert_errors(CLUSTER, &[(&format!("staff: => {name}:"), "10.7.8.0/24", "choose another name")]);
    }
}

#[test]
fn backup_mesh_and_alerts() {
    assert_errors(
        SERVERS,
        &[
            ("staff: => backup-storage:", "198.51.100.99", "add `ports: 22`"),
            ("copies\"} => copies\", traffic-to: stuff}", "backups:", "did you mean `staff`?"),
            ("staff: => wireguard:", "198.51.100.99", "rename it"),
            ("  mine: {unit: mine, placement: n1, listen: 51820/udp}", "mesh:", "write a free port"),
            (
                "mesh: wireguard => mesh: {kind: wireguard, cidr: 172.17.0.0/16}",
                "mesh:",
                "free private range",
            ),
            ("PAGER} => PAGER}, port: 2379", "alerts:", "set `port` of `alerts`"),
            ("  mine: {unit: mine, placement: n1, listen: 9909}", "alerts:", "set `port` of `alerts`"),
        ],
    );
}

#[test]
fn domain_and_behind() {
    let sites = |keys: &str| format!("load-balancers: {{sites: {{{keys}}}}}");
    let shadow = "listeners: {listen: 443/https, rules: [{host: '*.example.com', forward: 21521/http}]}";
    for text in [SERVERS, AWS] {
        assert_errors(
            text,
            &[
                (&sites("kind: classic"), "sites:", "remove `kind`"),
                (&sites("kind: network"), "sites:", "remove `kind`"),
                (&sites("listeners: {listen: 443/tcp, forward: 443/tcp}"), "sites:", "write `443/https`"),
                (&sites("listeners: {listen: 443/http}"), "sites:", "write `443/https`"),
                (&sites("listeners: {listen: 80/tcp}"), "sites:", "write `80/http`"),
                (&sites("listeners: {listen: 443/https, redirect: 80/http}"), "sites:", "remove `redirect`"),
                (&sites(shadow), "web:", "remove that rule"),
            ],
        );
    }
    assert_errors(
        AWS,
        &[
            (&sites("kind: haproxy"), "sites:", "remove `kind`"),
            (&sites("health-check: 'TCP:3000'"), "sites:", "write `HTTP:3000/PATH`"),
            (&sites("behind: web"), "sites:", "remove the key"),
        ],
    );
    assert_eq!(errors(&edited(AWS, &sites("health-check: 'HTTP:3000/cheap'"))), []);
    assert_errors(
        SERVERS,
        &[
            (&sites("kind: application"), "sites:", "remove `kind`"),
            (&sites("behind: staff, scheme: internet-facing"), "sites:", "remove `scheme`"),
            (&sites("behind: stuff"), "sites:", "did you mean `staff`?"),
            ("  mine: {unit: haproxy, placement: n1}", "mine:", "place `mine` on other nodes"),
            ("  mine: {unit: mine, placement: n1, listen: 443}", "web:", "move `mine`"),
        ],
    );
}

#[test]
fn kubernetes() {
    let balancer = |kind: &str| {
        format!(
            "address: 10.7.1.100 => address: front && load-balancers: {{front: {{kind: {kind}, placement: edge, address: 10.7.1.100}}}} \
                 && nodes: => nodes:\n  edge: {{count: 2, first-address: 10.7.1.31, os: debian-13, engine: none}} \
                 && kubernetes] => kubernetes, 'edge:22']"
        )
    };
    assert_errors(
        CLUSTER,
        &[
            ("unit: agent, => unit: agent, listen: 80,", "agent:", "make `agent` listen on another port"),
            ("unit: agent, => unit: agent, listen: 6443,", "agent:", "make `agent` listen on another port"),
            ("unit: agent => unit: rke2-server", "agent:", "place `agent` on other nodes"),
            ("unit: agent => unit: keepalived", "agent:", "place `agent` on other nodes"),
            (
                "unit: agent, => unit: agent, listen: 3000, domain: a.example.com,",
                "agent:",
                "away from the nodes of Kubernetes",
            ),
            (
                "databases: {books: {engine: postgres-17, placement: control}}",
                "books:",
                "the nodes of Kubernetes and the nodes of the database apart",
            ),
            ("debian-13 => centos-7", "control:", "choose a current system"),
            (
                "rancher: {version: 2.14.3, hostname: ui.example.com} => ingress-controller: none\n  ingress: 10.7.1.101",
                "ingress:",
                "remove the key",
            ),
            (&balancer("application"), "front:", "write `kind: haproxy`"),
            (&balancer("network"), "front:", "write `kind: haproxy`"),
            (&balancer("classic"), "front:", "write `kind: haproxy`"),
        ],
    );
}
