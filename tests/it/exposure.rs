//! Nothing is more open than the topology file means, without a finding or a warning in the plan.

use rancher_topology::rollout::opened_sites;
use rancher_topology::topology::AwsAction;
use rancher_topology::{Diagnostic, load, validate};

use crate::support::edit::Edit as _;
use crate::support::fixtures::haproxy::{Project, SITES_ON_AWS, has, private_sites_on_aws};

const RENTED: &str = "name: club
nodes: {app: {os: debian-13, engine: docker-29, hosts: {club-1: {address: 10.0.0.2, public: 203.0.113.17}}}}
endpoints:
  admins: {addresses: 192.0.2.0/24, traffic-to: 'app:22'}
  vpn: {addresses: 10.8.0.0/24}
  office: {addresses: 198.51.100.0/24}
";

const ON_AWS: &str = "name: club
network: {name: vpc, provider: aws, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24, zone: eu-west-1a}, b: {cidr: 10.0.2.0/24, zone: eu-west-1b}}}
nodes: {app: {count: 2, first-address: {a: 10.0.1.10, b: 10.0.2.10}, os: debian-13, engine: docker-29}}
endpoints:
  office: {addresses: 198.51.100.0/24}
";

const PASSWORD: &str = "basic-auth: {team: {secret: TEAM}}";

#[track_caller]
fn findings(text: &str, id: &str) -> Vec<Diagnostic> {
    let report = validate(text);
    assert!(report.topology.is_some(), "{text}\n{:#?}", report.findings);
    report.findings.into_iter().filter(|finding| finding.id == id).collect()
}

#[track_caller]
fn messages(text: &str, id: &str) -> String {
    findings(text, id).into_iter().map(|finding| finding.message).collect::<Vec<_>>().join("; ")
}

/// Returns a file with the services `web` and `admin`. Without keys, there is no `admin`.
fn sites(start: &str, web: &str, admin: &str) -> String {
    let text = format!("{start}services:\n  web: {{listen: 3000, {web}}}\n");
    if admin.is_empty() { text } else { format!("{text}  admin: {{listen: 3000, {admin}}}\n") }
}

/// Returns a file with a written load balancer `front` for the service `web`.
fn behind_front(start: &str, keys: &str, listeners: &str) -> String {
    format!(
        "{start}services: {{web: {{image: 'club:1.0.0', publish: ['3000:3000', '4000:4000']}}}}
load-balancers: {{front: {{{keys}, targets: app, listeners: [{listeners}]}}}}\n"
    )
}

fn for_office(text: &str, server: &str) -> String {
    text.edited("198.51.100.0/24}", &format!("198.51.100.0/24, traffic-to: '{server}'}}"))
}

/// Applies the help of a finding to a topology file.
type Remedy<'r> = &'r dyn Fn(&str) -> String;

#[test]
fn a_public_load_balancer_with_one_declared_client_gets_the_line_that_closes_it() {
    let http = "{listen: 80/http, forward: 3000/http}";
    let group = "security-groups: {front: {inbound: [{port: 80/tcp, from: office}]}}";
    let with_group = |text: &str| text.edited("targets: app", "groups: front, targets: app") + group;
    let internal = "load-balancers: {front: {scheme: internal}}";
    let with_internal = |text: &str| text.edited("internet-facing", "internal");
    let cases: [(_, _, _, _, Remedy<'_>); 4] = [
        (ON_AWS, "kind: application", http, group, &with_group),
        (
            ON_AWS,
            "kind: network, scheme: internet-facing",
            "{listen: 80/tcp, forward: 3000/tcp}",
            group,
            &with_group,
        ),
        (ON_AWS, "kind: classic", http, group, &with_group),
        (RENTED, "kind: haproxy, placement: app, scheme: internet-facing", http, internal, &with_internal),
    ];
    for (start, keys, listeners, line, follow) in cases {
        let public = behind_front(start, keys, listeners);
        assert_eq!(messages(&public, "site-is-public"), "", "{keys}");

        let text = for_office(&public, "front");
        assert_eq!(
            messages(&text, "site-is-public"),
            "everyone reaches `front` on 80/tcp, and not only `office`"
        );
        has(findings(&text, "site-is-public")[0].help.as_ref().unwrap(), line);

        let closed = follow(&text) + "\nassert: [internet cannot reach front, office can reach front]\n";
        assert_eq!(messages(&closed, "site-is-public") + &messages(&closed, "assertion-fails"), "", "{keys}");
    }
}

#[test]
fn a_port_that_is_declared_for_everyone_does_not_excuse_another_one() {
    let listeners = "{listen: 80/tcp, forward: 3000/tcp}, {listen: 81/tcp, forward: 4000/tcp}";
    let start = format!("{ON_AWS}  visitors: {{addresses: internet, traffic-to: 'front:80'}}\n");
    let text = behind_front(&start, "kind: network", listeners);
    assert_eq!(messages(&for_office(&text, "front:80"), "site-is-public"), "");
    has(&messages(&for_office(&text, "front:81"), "site-is-public"), "`front` on 81/tcp");
}

#[test]
fn a_proxy_in_front_of_the_sites_is_advised_behind_and_never_clients() {
    let text = sites(&for_office(RENTED, "sites"), "image: 'club:1.0.0', domain: example.com", "")
        + "load-balancers: {sites: {trusted-proxies: 198.51.100.0/24}}\n";
    let help = findings(&text, "site-is-public").remove(0).help.unwrap();
    assert!(help.contains("{sites: {behind: office}}") && !help.contains("clients:"), "{help}");
    assert_eq!(
        messages(&text.edited("trusted-proxies", "scheme: internal, trusted-proxies"), "site-is-public"),
        ""
    );
}

#[test]
fn a_private_site_for_another_endpoint_does_not_close_the_load_balancer() {
    let text = sites(
        &for_office(RENTED, "sites"),
        "image: 'club:1.0.0', domain: example.com",
        "image: 'panel:1.0.0', domain: admin.example.com, clients: vpn",
    );
    assert_eq!(
        messages(&text, "site-is-public"),
        "everyone reaches the domains of `sites`, and not only `office`"
    );
}

#[test]
fn a_private_path_needs_an_application_of_its_own() {
    let (club, path) = ("image: 'club:1.0.0'", "domain: example.com/admin, clients: office");
    let nginx = |folder: &str| format!("image: 'nginx:1.29.1', volumes: '{folder}:/usr/share/nginx/html:ro'");
    for (web, admin, is_reported) in [
        (club.to_owned(), format!("{club}, {path}"), true),
        (club.to_owned(), format!("image: 'club:1.1.0', {path}"), true),
        (club.to_owned(), format!("{club}, domain: example.com/admin, {PASSWORD}"), true),
        ("build: .".to_owned(), format!("build: {{context: ., args: {{A: b}}}}, {path}"), true),
        (format!("{club}, clients: [office, vpn]"), format!("{club}, {path}"), true),
        (format!("{club}, clients: office"), format!("{club}, {path}, {PASSWORD}"), true),
        (nginx("/srv/a"), format!("{}, {path}", nginx("/srv/a")), true),
        (nginx("/srv/a"), format!("{}, {path}", nginx("/srv/b")), false),
        (club.to_owned(), format!("image: 'panel:1.0.0', {path}"), false),
        ("build: .".to_owned(), format!("build: panel, {path}"), false),
        (format!("{club}, clients: office"), format!("{club}, {path}"), false),
        (club.to_owned(), format!("{club}, domain: example.com/admin"), false),
        (club.to_owned(), format!("{club}, domain: preview.example.com, clients: office"), false),
        (club.to_owned(), format!("{club}, domain: preview.example.com/admin, clients: office"), false),
    ] {
        let text = sites(RENTED, &format!("{web}, domain: example.com"), &admin);
        let expected = if is_reported { "`web` also serves the private path example.com/admin" } else { "" };
        assert_eq!(messages(&text, "private-path-served"), expected, "{web} and {admin}");
    }
    // On AWS, the first public site gets every request that matches no rule.
    let admin = format!("{club}, domain: b.example.com/admin, clients: office");
    let text = sites(ON_AWS, &format!("{club}, domain: example.com"), &admin);
    has(&messages(&text, "private-path-served"), "b.example.com/admin");
}

#[test]
fn a_written_rule_for_a_private_path_needs_a_port_of_its_own() {
    for (port, expected) in [(3000, "`web` also serves the private path /admin"), (4000, "")] {
        let rule = format!("{{path: /admin, clients: office, forward: {port}/http}}");
        let listener = format!("{{listen: 80/http, forward: 3000/http, rules: [{rule}]}}");
        let text = behind_front(ON_AWS, "kind: application", &listener);
        assert_eq!(messages(&text, "private-path-served"), expected);
    }
}

#[test]
fn a_password_needs_tls_on_the_internet() {
    let in_a_lan = RENTED.edited(", public: 203.0.113.17", "");
    let cdn = for_office(RENTED, "sites");
    for (start, keys, balancer, is_reported) in [
        (RENTED, "https: false", "", true),
        (RENTED, "https: false, clients: office", "", true),
        (RENTED, "https: false", "trusted-proxies: 198.51.100.0/24", true),
        (cdn.as_str(), "https: false", "scheme: internal", true),
        (in_a_lan.as_str(), "https: false", "scheme: internet-facing", true),
        (in_a_lan.as_str(), "https: false", "", false),
        (RENTED, "https: true", "", false),
        (RENTED, "https: false, clients: vpn", "", false),
        (RENTED, "https: false", "trusted-proxies: 10.0.0.254", false),
        (RENTED, "https: false", "scheme: internal", false),
        (RENTED, "https: false", "scheme: internal, trusted-proxies: 127.0.0.1", false),
        (RENTED, "https: false", "trusted-proxies: 127.0.0.1", true),
    ] {
        let web =
            format!("image: 'club:1.0.0', domain: [a.example.com, b.example.com/b], {PASSWORD}, {keys}");
        let text = sites(start, &web, "") + &format!("load-balancers: {{sites: {{{balancer}}}}}\n");
        assert_eq!(findings(&text, "password-without-tls").len(), usize::from(is_reported), "{text}");
    }
    let listener =
        format!("{{listen: 80/http, rules: [{{host: a.example.com, forward: 3000/http, {PASSWORD}}}]}}");
    let text = behind_front(RENTED, "kind: haproxy, placement: app, scheme: internet-facing", &listener);
    has(findings(&text, "password-without-tls")[0].help.as_ref().unwrap(), "listen: 443/https");
}

#[test]
fn an_allow_for_tls_hides_no_clear_text() {
    let allow = "allow: {public-node-traffic: TLS}";
    let file = |top: &str, web: &str, db: &str, more: &str| {
        format!(
            "name: club
{top}
nodes: {{app: {{os: debian-13, engine: docker-29, hosts: {{a: 203.0.113.17, b: 198.51.100.42}}}}}}
services:
  web: {{image: 'club:1.0.0', placement: app, listen: 3000, {web}}}
  db: {{image: 'db:1.0.0', placement: b, listen: 5000, {db}}}
  cache: {{image: 'cache:1.0.0', placement: b, listen: 6000}}
{more}"
        )
    };
    let certificate = "certificate: {folder: /tls}";
    let (site, proxy) =
        ("domain: example.com, traffic-to: db", "`sites` connects to `web` over the internet in plain HTTP");
    let tls_site = format!("{site}, health: {{probe: {{http: {{port: 3000, path: /, tls: true}}}}}}");
    let tcp_balancer = "load-balancers: {pool: {kind: haproxy, placement: app, targets: b, listeners: {listen: 5001/tcp, forward: 5000/tcp}}}";
    let published = format!("{certificate}, publish: '5000:5000'");
    for (text, expected) in [
        (file(allow, site, certificate, ""), proxy),
        (file(allow, site, "", ""), proxy),
        (file("", &format!("{site}, {allow}"), certificate, ""), proxy),
        (file(allow, "domain: example.com, traffic-to: pool", &published, tcp_balancer), proxy),
        (
            file(allow, "traffic-to: [db, cache]", certificate, ""),
            "`web` connects to `cache` over the internet with no sign of TLS",
        ),
        (file(allow, &tls_site, certificate, ""), ""),
        (file(allow, &format!("{site}, allow: {{clear-text-traffic: A test}}"), certificate, ""), ""),
        // The entry can only be meant for these connections.
        (file(allow, "domain: example.com", "", ""), ""),
        (file(allow, "traffic-to: [db, cache]", "", ""), ""),
        // Without an entry, each connection is an error already.
        (file("", site, certificate, ""), ""),
    ] {
        assert_eq!(messages(&text, "clear-text-traffic"), expected, "{text}");
    }
}

/// Terraform changes the rules one by one, so no rule may rely on the one before it.
#[test]
fn no_rule_on_aws_forwards_a_private_site_for_every_address() {
    let in_maintenance = private_sites_on_aws()
        .edited(", maintenance: true", "")
        .edited("listen: ", "maintenance: true, listen: ");
    for text in [private_sites_on_aws(), in_maintenance] {
        let topology = load(&text).unwrap();
        let mut forwarded = 0;
        for rule in topology.load_balancers[0]
            .listeners
            .iter()
            .flat_map(rancher_topology::topology::Listener::aws_rules)
        {
            assert!(rule.hosts.len() + rule.paths.len() + rule.sources.len() <= 5, "{rule:?}");
            if matches!(rule.action, AwsAction::Forward(_)) {
                assert!(!rule.sources.is_empty(), "{rule:?}");
                forwarded += 1;
            }
        }
        assert!(forwarded >= 4, "AWS checks only the targets that a rule forwards to");
    }
}

#[test]
fn a_path_or_a_name_that_another_rule_takes_over_becomes_public() {
    let web = "image: 'club:1.0.0', domain: example.com";
    let private_web = format!("{web}, clients: office");
    let admin = |keys: &str| format!("image: 'panel:1.0.0', domain: {keys}");
    let (path, name) =
        (admin("example.com/admin, clients: office"), admin("admin.example.com, clients: office"));
    let none = String::new();
    for start in [RENTED, ON_AWS] {
        for (old_web, old_admin, new_web, new_admin, expected) in [
            (web, &path, web, &none, "example.com/admin"),
            (web, &path, web, &admin("example.com/admin"), "example.com/admin"),
            (web, &path, web, &admin("example.com/staff, clients: office"), "example.com/admin"),
            (web, &path, web, &admin("example.com/admin/users, clients: office"), "example.com/admin"),
            (web, &name, web, &admin("staff.example.com"), "staff.example.com"),
            (web, &name, web, &admin("admin.example.com, https: false"), "admin.example.com"),
            (&private_web, &none, &private_web, &admin("example.com/api"), "example.com/api"),
            (web, &path, &private_web, &none, ""),
            (web, &path, web, &path, ""),
            (web, &name, web, &none, ""),
            (web, &name, web, &admin("staff.example.com, clients: office"), ""),
            (web, &none, web, &admin("example.com/api"), ""),
        ] {
            let [old, new] = [sites(start, old_web, old_admin), sites(start, new_web, new_admin)];
            let opened = opened_sites(&load(&old).unwrap(), &load(&new).unwrap());
            let opened: Vec<_> = opened.into_iter().map(|(site, _)| site).collect();
            assert_eq!(opened.join(" "), expected, "{old}\n{new}");
        }
    }
}

#[test]
fn a_path_that_a_written_rule_loses_becomes_public() {
    let file = |paths: &str| {
        let rule = format!("{{path: {paths}, clients: office, forward: 4000/http}}");
        let listener = format!("{{listen: 80/http, forward: 3000/http, rules: [{rule}]}}");
        load(&behind_front(ON_AWS, "kind: application", &listener)).unwrap()
    };
    assert_eq!(opened_sites(&file("[/admin, /users]"), &file("/admin")), [("/users".to_owned(), Vec::new())]);
}

#[test]
fn the_plan_warns_of_a_path_that_becomes_public() {
    let lines: Vec<_> = SITES_ON_AWS.lines().filter(|line| !line.starts_with("  admin:")).collect();
    let project = Project::new(&lines.join("\n"));
    project.write("old.yaml", SITES_ON_AWS);
    has(&project.run("plan old.yaml t.yaml"), "warning: example.com/admin becomes public");
}
