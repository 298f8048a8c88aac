//! The findings for small sites with derived rules, and the facts about Galera.

use rancher_topology::prelude::{FlowGraph, SecurityPolicy};
use rancher_topology::probe::Probes;
use rancher_topology::{load, validate};

use crate::edit::Edit as _;

const SITE: &str = "name: shop
network: {name: lan, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24, zone: eu-west-1a}}}
nodes: {n: {count: 3, first-address: 10.0.1.10, os: debian-13, engine: docker-29, takes-over: shop}}
endpoints: {office: {addresses: 10.0.9.0/24, traffic-to: 'n:22'}}
";

/// Returns the messages of one lint.
fn messages(text: &str, id: &str) -> String {
    let report = validate(text);
    assert!(
        report.topology.is_some() || report.findings.iter().any(|own| own.id == id),
        "{:?}",
        report.findings
    );
    report.findings.into_iter().filter(|own| own.id == id).map(|own| own.message).collect()
}

#[test]
fn a_finding_names_the_real_cause() {
    let list = "environment: {URL: 'http://${{ members b \"{address}:3000\" }}'}";
    for (a, b, id, expected) in [
        ("publish: ['53:53/udp']", "", "publish-closed", "53/udp"),
        ("publish: ['80:80', '8443:443']", "traffic-to: 'a:80'", "publish-closed", "8443/tcp"),
        ("publish: ['80:80', '127.0.0.1:81:81']", "traffic-to: 'a:80'", "publish-closed", ""),
        ("publish: ['80:80', '8080:80']", "traffic-to: 'a:80'", "publish-closed", "8080/tcp"),
        ("publish: ['80:80', '8080:80']", "traffic-to: ['a:80', 'pool:n:8080/tcp']", "publish-closed", ""),
        ("secret-labels: {users: 'ann:${HASH}'}", "", "literal-placeholder", "the label `users`"),
        ("secret-labels: {users: 'ann:${{ secret HASH }}'}", "", "literal-placeholder", ""),
        ("secret-labels: {db: 'pg://u:${{ secret PW }}@h/x'}", "", "secret-encoding", "PW"),
        ("publish: ['51413:51413']", "", "ephemeral-port", ""),
        ("publish: ['51413:80']", "", "ephemeral-port", "51413"),
        ("environment: {APP_URL: 'http://localhost:81'}", "publish: ['81:81']", "misdirected-address", ""),
        (
            "environment: {B_BASE_URL: 'http://localhost:81'}",
            "publish: ['81:81']",
            "misdirected-address",
            "connects to itself",
        ),
        (list, "", "undeclared-connection", "`b` does not publish"),
        (list, "publish: ['80:80']", "undeclared-connection", "`b` does not publish"),
        (list, "network: host", "undeclared-connection", "no rule allows"),
        (
            "product: mariadb-galera, command: ['--wsrep-cluster-address=gcomm://${{ members a }}']",
            "",
            "undeclared-connection",
            "",
        ),
        (
            "product: mariadb-galera",
            "environment: {DB_HOST: '${{ members a }}'}",
            "undeclared-connection",
            "3306",
        ),
        (
            "product: mariadb-galera, environment: {MARIADB_ROOT_PASSWORD: {secret: ROOT}}",
            "",
            "product-health",
            "not in sync",
        ),
        ("environment: {SMTP_HOST: host.docker.internal}", "", "misdirected-address", "cannot resolve"),
        ("command: [a, 'http://host.docker.internal:81']", "", "misdirected-address", "cannot resolve"),
        (
            "environment: {SMTP_HOST: host.docker.internal}, extra-hosts: 'host.docker.internal:host-gateway'",
            "",
            "misdirected-address",
            "",
        ),
        ("environment: {PUBLIC_URL: 'http://localhost:81'}", "publish: ['81:81']", "misdirected-address", ""),
    ] {
        let text = format!(
            "{SITE}services:\n  a: {{image: 'a:1', placement: n, {a}}}\n  b: {{image: 'b:1', placement: n, {b}}}"
        );
        let found = messages(&text, id);
        assert!(found.contains(expected) && found.is_empty() == expected.is_empty(), "{text}\n{found}");
    }
}

#[test]
fn settings_that_a_node_cannot_use_are_reported() {
    let on_aws = SITE.edited("name: lan", "name: lan, provider: aws").edited(", takes-over: shop", "");
    let old = SITE.edited("debian-13", "other, systemd: 232");
    for (site, rest, id, expected) in [
        (
            &*on_aws,
            "deploy: ansible\nlogging: {driver: awslogs, options: {awslogs-group: g}}\nservices: {a: {image: 'a:1', placement: n}}",
            "aws-access-incomplete",
            "CloudWatch",
        ),
        (
            &old,
            "services: {a: {run: a, placement: n, schedule: 'TZ=Asia/Tokyo @daily'}}",
            "job",
            "systemd 235",
        ),
        (SITE, "bridges: {a: {mtu: 1200, ipv6: true}}", "wrong-value", "below 1280"),
        (SITE, "bridges: {a: {create-options: --driver=macvlan}}", "wrong-value", "cannot have the option"),
    ] {
        assert!(messages(&format!("{site}{rest}"), id).contains(expected), "{rest}");
    }
}

#[test]
fn galera_has_its_check_and_its_start_and_no_probe_of_transfers() {
    let text = format!("{SITE}services: {{sql: {{product: mariadb-galera, unit: mariadb, placement: n}}}}");
    assert!(messages(&text, "product-health").contains("not in sync"));
    let topology = load(&text).unwrap();
    let steps = topology.cold_start(topology.service_ids().next().unwrap());
    assert!(steps.iter().any(|step| step.as_str().contains("galera_new_cluster")));
    let flows = FlowGraph::of(&topology);
    let probes = Probes::of(&topology, &flows, &SecurityPolicy::of(&topology, &flows));
    let all = probes.attempts(&topology, &flows, topology.node_ids().next().unwrap());
    let ports: Vec<u16> = all.iter().filter(|own| !own.clients.is_empty()).map(|own| own.port).collect();
    assert_eq!(ports, [4567, 4567]);
}

#[test]
fn a_help_keeps_the_intention() {
    let site = format!("{SITE}services: {{a: {{image: 'a:1', domain: a.example.com, listen: 80}}}}\n");
    for (old, new, expected) in [
        ("listen: 80", "listen: 80, allow: office", "`clients: [office]`"),
        ("listen: 80", "listen: 80, allow: [10.0.9.0/24]", "`clients: ENDPOINT`"),
        ("listen: 80", "listen: 80, pre-deploy: bin/migrate", "job: true"),
        (
            "listen: 80",
            "listen: 80, cron: [{schedule: daily, command: tidy}]",
            "each job is a separate service",
        ),
        ("listen: 80", "listen: 80, cron: daily", "each job is a separate service"),
        ("listen: 80", "listen: 80, paths: {/admin: {allow: office}}", "cannot protect one path"),
        ("listen: 80", "listen: 80, public: true", "addresses: internet"),
        ("services:", "cdn: cloudflare\nservices:", "all ranges"),
        ("services:", "jobs: {report: daily}\nservices:", "`schedule`"),
        ("count: 3", "count: 3, ssh-user: admin", "`--user NAME`"),
        ("services:", "load-balancers: {sites: {trusted-proxies: fastly}}\nservices:", "write its ranges"),
    ] {
        let findings = validate(&site.replace(old, new)).findings;
        let helps: String = findings.into_iter().filter_map(|finding| finding.help).collect();
        assert!(helps.contains(expected), "{new}: {helps}");
    }
}

#[test]
fn an_error_hides_only_the_findings_that_it_could_cause() {
    for (wrong, expected) in [
        ("mem-limit: lots", &["literal-placeholder", "publish-closed", "unpinned-image"][..]),
        (
            "placement: n-1, volumes: ./data:/data",
            &["literal-placeholder", "publish-closed", "unpinned-image"],
        ),
        ("health: {command: alive}", &["literal-placeholder", "publish-closed", "unpinned-image"]),
        ("host: 10.0.1.10", &["literal-placeholder", "unpinned-image"]),
        // This entry was meant to open the port.
        ("traffic-to: 'wbe:80'", &["literal-placeholder", "unpinned-image"]),
        ("placement: nowhere", &["literal-placeholder", "unpinned-image"]),
    ] {
        let text = format!(
            "{SITE}services:
  web: {{image: web, publish: ['80:80'], environment: {{URL: '${{URL}}'}}}}
  worker: {{image: 'worker:1.0.0', {wrong}}}"
        );
        let report = validate(&text);
        let (_, of_web) = report.findings.split_last().unwrap();
        let mut found: Vec<&str> = of_web.iter().map(|finding| finding.id).collect();
        found.sort_unstable();
        assert!(report.topology.is_none() && found == expected, "{wrong}: {:#?}", report.findings);
    }
}

#[test]
fn an_error_in_the_only_pool_hides_no_placeholder() {
    for (old, new) in [("debian-13", "linux"), ("10.0.1.10", "10.0.2.10"), ("engine: docker-29, ", "")] {
        let text = SITE.replace(old, new)
            + "services: {web: {image: web, placement: n, environment: {URL: '${URL}'}}}";
        let ids: Vec<&str> = validate(&text).findings.iter().map(|finding| finding.id).collect();
        assert_eq!(ids[1..], ["unpinned-image", "literal-placeholder"], "{new}: {ids:?}");
    }
}

#[test]
fn an_error_elsewhere_hides_no_exposure_and_no_missing_volume() {
    let text = "name: shop
nodes: {app: {os: debian-13, engine: docker-29, hosts: {a: 203.0.113.1, b: 203.0.113.2}}}
endpoints: {admins: {addresses: internet, traffic-to: 'app:22'}}
services:
  web: {image: 'web:1.0.0', placement: a, traffic-to: cache, domain: '?'}
  cache: {image: redis, placement: b}
";
    let warnings = |text: &str| -> Vec<&str> {
        let ids = validate(text).findings.into_iter().map(|finding| finding.id);
        ids.filter(|id| !matches!(*id, "wrong-value" | "missing-key")).collect()
    };
    let mut found = warnings(text);
    found.sort_unstable();
    assert_eq!(found, ["data-without-volume", "public-node-traffic", "unpinned-image", "world-open"]);

    let unreadable = format!("{text}network: {{name: lan}}\n");
    assert_eq!(warnings(&unreadable), ["unpinned-image"]);
    assert_eq!(warnings(&(unreadable + "allow: {unpinned-image: a test}")), [""; 0]);
}

#[test]
fn a_wrong_value_causes_no_finding_in_another_line() {
    let text = "name: shop
mesh: wireguard
nodes:
  app:
    os: debian-13
    engine: docker-29
    hosts: {a: 203.0.113.1, b: 203.0.113.2}
endpoints:
  admins: {addresses: 198.51.100.0/24, traffic-to: 'app:22'}
backups:
  to: s3://shop
services:
  web:
    image: web:1.0.0
    placement: a
    listen: 80
    health: /up
    environment: {DB_HOST: db}
    command: sh -c 'serve ${DB_HOST}'
    traffic-to: db
    volumes: uploads:/uploads
    backup:
      schedule: daily
      copy: stopped
  db:
    image: postgres:17.6
    placement: b
    environment: {POSTGRES_PASSWORD: {secret: DB}}
    volumes: data:/var/lib/postgresql/data
    backup: daily
";
    let usual: Vec<String> = validate(text).findings.into_iter().map(|finding| finding.message).collect();
    assert!(load(text).is_ok(), "{usual:?}");
    for line in text.lines() {
        let Some((key, _)) = line.split_once(": ") else { continue };
        let mut findings = validate(&text.replace(line, &format!("{key}: [[wrong]]"))).findings;
        findings.retain(|finding| !usual.contains(&finding.message));
        assert_eq!(findings.len(), 1, "{line}: {findings:#?}");
    }
}

#[test]
fn a_database_on_the_nodes_has_no_name_in_dns() {
    for (host, expected) in
        [("db.lan.internal", "`web` cannot resolve `db.lan.internal`"), ("db", ""), ("db.example.com", "")]
    {
        let text = format!(
            "{SITE}databases: {{db: {{engine: postgres-17, placement: n}}}}
services: {{web: {{image: 'web:1.0.0', traffic-to: db, environment: {{URL: 'postgres://{host}:5432/shop'}}}}}}"
        );
        assert_eq!(messages(&text, "misdirected-address"), expected);
    }
}

#[test]
fn the_outer_address_of_a_node_leads_only_to_public_servers() {
    let mesh = "mesh: wireguard
nodes: {n: {os: debian-13, engine: docker-29, hosts: {a: 203.0.113.1, b: 203.0.113.2, c: 203.0.113.3}}}";
    let private =
        "nodes: {n: {os: debian-13, engine: docker-29, hosts: {a: {address: 10.0.0.1, public: 203.0.113.1},
  b: {address: 10.0.0.2, public: 203.0.113.2}, c: {address: 10.0.0.3, public: 203.0.113.3}}}}";
    for (keys, is_reported) in [
        ("traffic-to: cache, environment: {URL: 'redis://203.0.113.2:6379'}", true),
        ("traffic-to: cache, environment: {CACHE_HOST: 203.0.113.2}", true),
        ("traffic-to: cache, environment: {URL: 'redis://b:6379'}, extra-hosts: 'b:203.0.113.2'", true),
        ("environment: {URL: 'redis://203.0.113.2:6379'}", true),
        ("traffic-to: cache, environment: {URL: 'redis://cache:6379'}", false),
        ("environment: {URL: 'http://203.0.113.3:8080'}", false),
        ("environment: {URL: 'http://203.0.113.3'}", false),
        ("environment: {ANNOUNCED_HOST: 203.0.113.3}", false),
    ] {
        for nodes in [mesh, private] {
            let text = format!(
                "name: shop
{nodes}
endpoints: {{players: {{addresses: internet, traffic-to: game}}}}
services:
  worker: {{image: 'worker:1.0.0', placement: a, {keys}}}
  cache: {{image: 'cache:1.0.0', placement: b, listen: 6379}}
  game: {{image: 'game:1.0.0', placement: c, publish: '8080:8080'}}
  web: {{image: 'web:1.0.0', placement: c, listen: 80, domain: example.com}}"
            );
            assert_eq!(
                messages(&text, "misdirected-address").contains("outer address"),
                is_reported,
                "{text}"
            );
        }
    }
}
