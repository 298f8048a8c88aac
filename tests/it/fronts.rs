//! The proxies in front of a site, and the ports behind it.

use std::collections::BTreeSet;

use rancher_topology::{load, validate};

use crate::support::cli::rancher_gen;
use crate::support::edit::Edit as _;
use crate::support::examples::{file, rendered};
use crate::support::fixtures::haproxy::{Project, has};

const CLUB: &str = "name: club
nodes: {app: {os: debian-13, engine: docker-29, hosts: {a: {address: 10.0.0.2, public: 203.0.113.17}}}}
endpoints:
  office: {addresses: 198.51.100.0/24, traffic-to: 'app:22'}
  cdn: {addresses: [192.0.2.0/24, '2001:db8::/32']}
load-balancers: {sites: {behind: cdn}}
services:
  web: {image: 'web:1.0.0', domain: example.com, listen: 3000}
  admin: {image: 'admin:1.0.0', domain: admin.example.com, listen: 3000, clients: office}
  tunnel: {image: 'tunnel:1.0.0', traffic-to: 'internet:7844'}
";

#[test]
fn only_the_front_reaches_the_proxy() {
    for front in ["cdn", "tunnel"] {
        let text = CLUB.edited("behind: cdn", &format!("behind: {front}"));
        assert!(validate(&text).findings.is_empty(), "{:#?}", validate(&text).findings);
        let project = Project::new(&text);
        for client in [front, "office", "198.18.0.2"] {
            let ran = rancher_gen(project.0.path(), &["reach", "t.yaml", client, "sites", "--port", "443"]);
            assert_eq!(ran.code, Some(i32::from(client != front)), "{client}: {}{}", ran.out, ran.err);
        }
    }
}

#[test]
fn a_front_that_others_could_imitate_is_an_error() {
    let text = CLUB.edited("behind: cdn", "behind: [cdn, tunnel]") + "container-firewall: off\n";
    for (old, new, message) in [
        ("[192.0.2.0/24, '2001:db8::/32']", "internet", "everyone could name a false visitor"),
        ("addresses: [192.0.2.0/24, '2001:db8::/32']", "host: cdn.example.com", "needs `addresses`"),
        ("'tunnel:1.0.0'", "'tunnel:1.0.0', network: default", "could not tell `tunnel` from other clients"),
        (
            "'web:1.0.0'",
            "'web:1.0.0', network: [default, tunnel]",
            "could not tell `tunnel` from other clients",
        ),
        ("'web:1.0.0'", "'web:1.0.0', network-of: tunnel", "could not tell `tunnel` from other clients"),
        ("behind:", "scheme: internet-facing, behind:", "`scheme` contradicts `behind`"),
        ("behind:", "trusted-proxies: 10.0.0.9, behind:", "`trusted-proxies` contradicts `behind`"),
        ("[cdn,", "[cnd,", "no endpoint or service called `cnd`"),
    ] {
        has(&load(&text.replace(old, new)).unwrap_err()[0].message, message);
    }
}

#[test]
fn five_hundred_sites_get_different_ports_and_earlier_ones_keep_theirs() {
    let ports = |count: usize| -> Vec<u16> {
        let sites = (0..count).map(|number| {
            format!("  site{number}: {{image: 'a:1', domain: s{number}.example.com, listen: 80}}\n")
        });
        let topology = load(&(CLUB.to_owned() + &sites.collect::<Vec<_>>().concat())).unwrap();
        topology
            .services
            .iter()
            .flat_map(|service| &service.publish)
            .map(|publish| publish.host.first())
            .collect()
    };
    let all = ports(500);
    assert_eq!(all.iter().collect::<BTreeSet<_>>().len(), 502);
    assert!(all.starts_with(&ports(100)));
}

#[test]
fn first_attempts_lead_to_the_right_key() {
    let without_front = CLUB.edited("load-balancers: {sites: {behind: cdn}}\n", "");
    for (old, new, help) in [
        ("::/32']", "::/32'], traffic-to: 'app:443'", "{behind: cdn}"),
        ("::/32']", "::/32'], traffic-to: 'web:443'", "{behind: cdn}"),
        ("  admin:", "  app:", "`pool:app:22`"),
        ("clients: office", "tls: {cert: a.pem}", "certificate-secret"),
        ("clients: office", "volumes: './conf:/etc/web'", "files: {/etc/web: {source: ./conf}}"),
        (
            "'tunnel:1.0.0'",
            "'postgres:17.6', placement: app, scale: 2, volumes: 'db:/var/lib/postgresql/data'",
            "For a failover",
        ),
        ("clients: office", "health: {probe: tcp}", "`{tcp: PORT}`"),
        ("clients: office", "publish: '2222:22'", "and 22/tcp to `listen`"),
        ("clients: office", "environment: {RELEASE: '${{ commit }}'}", "`build.args`"),
        ("3000, clients: office", "9090/grpc", "`protocol: grpc`"),
    ] {
        let findings = validate(&without_front.replace(old, new)).findings;
        has(&findings.into_iter().filter_map(|finding| finding.help).collect::<String>(), help);
    }
}

#[test]
fn the_further_statuses_of_a_probe_lead_no_client_to_a_standby() {
    for has_standby in [false, true] {
        let keys = format!(
            "'web:1.0.0', active-passive: {has_standby}, health: {{probe: {{http: {{port: 3000, path: /up, status: 429}}}}}}"
        );
        let tree = rendered(&CLUB.edited("'web:1.0.0'", &keys)).tree;
        let settings = file(&tree, "nodes/a/processes/haproxy/files/etc/haproxy/haproxy.cfg");
        let accepts_status = settings.lines().any(|line| line.contains("expect") && line.contains("429"));
        assert_eq!(accepts_status, !has_standby, "{settings}");
    }
}

#[test]
fn a_site_behind_a_tunnel_is_not_called_private() {
    let text = CLUB.edited("behind: cdn", "behind: tunnel");
    for (assertion, holds) in [
        ("internet cannot reach web", false),
        ("office cannot reach admin", false),
        ("cdn cannot reach admin", true),
        ("internet cannot reach sites", true),
    ] {
        assert_eq!(
            validate(&format!("{text}assert: [{assertion}]\n")).findings.is_empty(),
            holds,
            "{assertion}"
        );
    }
    for server in ["web", "example.com"] {
        has(
            &Project::new(&text).run(&format!("reach t.yaml internet {server}")),
            "can arrive through `tunnel`",
        );
    }
    has(
        file(&rendered(&text).tree, "docs/access.md"),
        "| `https://example.com` | everyone, through tunnel |",
    );
}

#[test]
fn only_a_listener_without_a_destination_takes_the_plain_sites() {
    for (listener, ports) in [
        ("{listen: 8080/http}", &[8080][..]),
        ("{listen: 8080/http, forward: 9000/http}", &[8080, 80]),
        ("{listen: 8080/http, redirect: 80/http}", &[8080, 80]),
        ("{listen: 8080/http, rules: [{path: /a, forward: 9000/http}]}", &[8080, 80]),
    ] {
        let keys = format!("listeners: {listener}, scheme: internal, trusted-proxies: 127.0.0.1");
        let report = validate(&CLUB.edited("behind: cdn", &keys).edited("domain:", "https: false, domain:"));
        let findings = format!("{:#?}", report.findings);
        let listeners = &report.topology.expect(&findings).load_balancers[0].listeners;
        assert_eq!(listeners.iter().map(|listener| listener.listen.port).collect::<Vec<_>>(), ports);
        assert!(listeners.last().unwrap().rules.iter().any(|rule| rule.hosts == ["example.com"]));
        assert!(!findings.contains("balancer-without-clients"), "{findings}");
    }
}
