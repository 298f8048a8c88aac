//! The key `alerts`, and the things that follow from it.

use rancher_gen::deploy::{Options, Version, plan};
use rancher_gen::read::systemctl;
use rancher_topology::audit::units;

use crate::support::cli::{assert_says, rancher_gen_fed};
use crate::support::edit::Edit as _;
use crate::support::examples::{file, top, topology, web_aws, without_docs};

const ALERTS: &str = "\nalerts: {webhook: {secret: HOOK}}\n";

const SITE: &str = "
name: shop
network: {name: lan, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}
nodes:
  db: {count: 3, first-address: 10.0.1.10, os: debian-13, engine: docker-29}
  app: {count: 4, first-address: 10.0.1.20, os: debian-13, engine: docker-29}
endpoints:
  admins: {addresses: 10.0.9.0/24, traffic-to: ['app:22', 'db:22']}
  chat: {addresses: 10.0.8.1/32, ports: 8065}
services:
  etcd: {image: 'store:1.0.0', placement: db, quorum: majority}
  patroni: {image: 'sql:1.0.0', placement: db, requires: etcd}
  shop: {image: 'shop:1.0.0', placement: app, requires: patroni, publish: '8080:80'}
  mail: {image: 'mail:1.0.0', placement: app-4}
  sweep: {image: 'mail:1.0.0', placement: app-4, schedule: '@daily'}
";

fn says(words: &str, text: &str) -> String {
    let ran = rancher_gen_fed(&top(), &words.split(' ').collect::<Vec<_>>(), text);
    ran.out + &ran.err
}

fn with(keys: &str) -> String {
    format!("{SITE}alerts: {{webhook: {{secret: HOOK}}, {keys}}}")
}

#[test]
fn mistakes_have_a_remedy_and_defaults_are_shown() {
    for (keys, expected) in [
        ("", "spread over zones and pools"),
        ("", "port: 9909"),
        ("heartbeat: 'https://beat.test/a'", "write `heartbeat: {secret: HEARTBEAT_URL}`"),
        ("heartbeat: {secret: a-b}", "cannot be the name of a secret"),
        ("reporters: [db, app]", "7 nodes are too many reporters"),
        ("reporters: dbb", "did you mean `db`?"),
        ("port: 8080", "which `shop` uses"),
        ("port: 22", "which `sshd` uses"),
        ("port: 0", "0 is not a port"),
        ("traffic-to: internet", "needs a port"),
    ] {
        assert_says(&says("show -", &with(keys)), expected);
    }
    assert_says(&says("test-alert -", SITE), "the topology has no alerts");
}

#[test]
fn only_the_reporters_get_the_secret_and_the_meanings() {
    let tree = without_docs(&with("")).tree;
    for expected in [
        "REPORTERS='db-1 db-2 app-1'",
        "NODE_MEANS[db-2]='etcd has 2 of 3 members; one more failure stops patroni and shop.'",
        "NODE_MEANS[app-1]='shop has 3 of 4 instances.'",
        "NODE_MEANS[app-4]='This stops mail. sweep cannot run.' NODE_STOPS[app-4]='mail sweep'",
        "SERVICE_MEANS[mail]='This stops mail.'",
    ] {
        assert_says(file(&tree, "nodes/app-1/alerts/node.conf"), expected);
    }
    assert_says(file(&tree, "nodes/app-1/node.conf"), "'- HOOK'");
    assert_says(file(&tree, "nodes/app-1/secrets.env.example"), "HOOK=");
    assert!(!file(&tree, "nodes/app-2/node.conf").contains("HOOK"));
    let plan = crate::support::fixtures::processes::with_files(SITE, &with(""), "plan one two").out;
    let nodes = plan.lines().find_map(|line| line.strip_prefix("HOOK ")).expect(&plan);
    assert_eq!(nodes.split(", ").count(), 3, "{nodes}");
}

#[test]
fn a_load_balancer_is_named_once() {
    let front = "\nload-balancers: {front: {kind: haproxy, placement: [app-1, app-2], address: 10.0.1.99, targets: app,
      listeners: [{listen: 80/tcp, forward: 8080/tcp}]}}";
    assert_says(
        file(&without_docs(&(with("") + front)).tree, "nodes/db-1/alerts/node.conf"),
        "NODE_MEANS[app-1]='haproxy has 1 of 2 instances; one more failure stops front.'",
    );
}

#[test]
fn a_site_is_named_by_its_domains() {
    let sites = with("")
        .edited(
            "placement: app-4}",
            "placement: app-4, domain: [mail.example.com, post.example.com], listen: 80}",
        )
        .edited("publish: '8080:80'", "domain: shop.example.com, listen: 80");
    assert_says(
        file(&without_docs(&sites).tree, "nodes/db-1/alerts/node.conf"),
        "SERVICE_MEANS[mail]='This stops mail, mail.example.com and post.example.com.'",
    );
}

#[test]
fn the_rules_allow_the_connections_of_the_reporters_and_no_others() {
    let text = with("reporters: db, traffic-to: chat");
    for (from, to, port, code) in [
        ("db-1", "app-2", "9909", 0),
        ("db-1", "db-2", "9909", 0),
        ("db-1", "chat", "8065", 0),
        ("app-1", "db-2", "9909", 1),
        ("db-1", "app-2", "22", 1),
    ] {
        let ran = rancher_gen_fed(&top(), &["reach", "-", from, to, "--port", port], &text);
        assert_eq!(ran.code, Some(code), "{ran:?}");
    }
    let stated = text.edited("count: 4", "count: 4, groups: own")
        + "\nsecurity-groups: {own: {inbound: [{port: 22/tcp, from: 10.0.9.0/24}]}}";
    assert_says(&says("validate -", &stated), "port: 9909/tcp");
}

#[test]
fn one_line_is_enough_on_aws_and_on_public_addresses() {
    let public = "name: a
nodes: {n: {os: debian-13, engine: docker-29, hosts: {a: 203.0.113.17, b: 198.51.100.42}}}
endpoints: {admins: {addresses: 192.0.2.0/24, traffic-to: 'n:22'}}";
    let aws = web_aws().lines().filter(|line| !line.starts_with("alerts:")).collect::<Vec<_>>().join("\n");
    for text in [public, &aws] {
        assert_eq!(says("validate -", &format!("{text}{ALERTS}")), says("validate -", text));
    }
    let tree = without_docs(&(aws + ALERTS)).tree;
    assert_says(file(&tree, "terraform/security-groups.tf"), "9909");
    assert_says(file(&tree, "terraform/setup.tf"), "HOOK");
}

#[test]
fn the_plan_names_alerts_that_begin_or_end() {
    let [without, with] = [SITE, &with("")].map(|text| Version::load(text, None, None).unwrap());
    let notes = |old, new| plan(old, new, &Options::default()).notes.concat();
    assert_says(&notes(&without, &with), "alerts will come from db-1, db-2, app-1");
    assert_says(&notes(&with, &without), "the alerts and their heartbeat end");
    assert_eq!(notes(&with, &with), "");
}

#[test]
fn the_audit_finds_a_watcher_that_is_stopped_or_left_over() {
    let unit = |ending, state| {
        format!("Id=rancher-gen-alerts.{ending}\nActiveState={state}\nUnitFileState=enabled\n\n")
    };
    for (text, live, expected) in [
        (with(""), unit("timer", "active") + &unit("socket", "active"), "[]"),
        (with(""), unit("timer", "inactive") + &unit("socket", "active"), "timer\", Property"),
        (with(""), unit("timer", "active"), "socket\", Missing"),
        (with(""), unit("service", "inactive"), "timer\", NotShown"),
        (SITE.to_owned(), unit("timer", "active"), "timer\", Unknown"),
    ] {
        let topology = topology(&text);
        let found = units(&topology, topology.node_named("db-3").unwrap(), &systemctl::read(&live));
        assert_says(&format!("{found:?}"), expected);
    }
}
