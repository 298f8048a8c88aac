//! `update: start-first`, and the turns of containers on one node.

use rancher_gen::output::{Selection, render};
use rancher_gen::template::Templates;
use serde_json::Value;

use crate::support::edit::Edit as _;
use crate::support::fixtures::haproxy::{Project, has};

const SITE: &str = "domain: a.example.com, health: /up";

fn file(keys: &str, others: &str) -> String {
    format!(
        "name: a
nodes: {{box: {{os: debian-13, engine: docker-29, hosts: {{box: 203.0.113.17}}}}}}
endpoints: {{office: {{addresses: 198.51.100.7, traffic-to: 'box:22'}}}}
services:
  web: {{image: 'web:1.0.0', listen: 3000, {keys}}}
  {others}
"
    )
}

#[test]
fn the_default_is_for_a_site_without_data() {
    for (keys, expected) in [
        (SITE.to_owned(), true),
        (format!("{SITE}, volumes: '/srv/pages:/pages:ro'"), true),
        (format!("{SITE}, volumes: 'data:/data'"), false),
        (format!("{SITE}, volumes: 'data:/data', update: start-first"), true),
        (format!("{SITE}, update: stop-first"), false),
        (format!("{SITE}, network: host"), false),
        ("domain: a.example.com".to_owned(), false),
        ("health: /up".to_owned(), false),
    ] {
        assert_eq!(
            rancher_topology::load(&file(&keys, "")).unwrap().services[0].starts_first(),
            expected,
            "{keys}"
        );
    }
}

#[test]
fn a_site_gets_a_second_port_where_nothing_in_the_file_is_against_it() {
    let rules = |ports: &str| format!("\nsecurity-groups: {{g: {{inbound: [{{port: {ports}, from: g}}]}}}}");
    // The keys of the site and further lines; then whether its ports take turns with one node, and with two.
    for (keys, others, expected) in [
        ("", "", [Some(true); 2]),
        ("update: stop-first", "", [None; 2]),
        ("volumes: 'data:/data'", "", [None; 2]),
        ("volumes: 'data:/data', update: start-first", "", [Some(true); 2]),
        ("sticky: true", "", [Some(true), None]),
        ("publish: '8080:3000'", "", [Some(false), None]),
        ("", "monitor: {image: 'm:1', network: host, traffic-to: web}", [Some(false), None]),
        ("", "other: {image: 'o:1', publish: '11521:80'}", [Some(true); 2]),
        ("", &rules("21521"), [None; 2]),
        ("", &rules("10000-29999"), [Some(true); 2]),
    ] {
        let single = file(&format!("{SITE}, placement: box, {keys}"), others);
        let replicas = single.edited("box: 203.0.113.17", "a: 10.0.0.2, b: 10.0.0.3");
        let sites = [single, replicas].map(|text| rancher_topology::load(&text).unwrap().services[0].clone());
        assert_eq!(sites[1].starts_first(), expected[1].is_some(), "{keys} {others}");
        assert_eq!(sites.map(|site| Some(site.second_port?.alternates)), expected, "{keys} {others}");
    }
}

#[test]
fn a_substitute_for_a_taken_port_is_never_the_port_of_another_site() {
    let port_of = |text: &str, name: &str| {
        let topology = rancher_topology::load(text).unwrap();
        topology[topology.service_named(name).unwrap()].second_port.unwrap().port
    };
    let taken = "other: {image: 'o:1', publish: '11521:80'}";
    assert_eq!(port_of(&file(SITE, taken), "web"), 12518);
    // The name of this later site gives that port.
    let text = file(
        SITE,
        &format!("{taken}\n  site8585: {{image: 's:1', listen: 80, domain: b.example.com, health: /}}"),
    );
    assert_eq!([port_of(&text, "web"), port_of(&text, "site8585")], [13515, 12518]);
}

#[test]
fn a_service_that_cannot_run_twice_is_refused() {
    for (keys, reason) in [
        ("restart: always", "it has no health check"),
        ("health: /up, product: postgresql", "it is a database"),
        ("health: /up, product: redis", "it is a database"),
        ("health: /up, network: host", "it uses the network of the host"),
        ("health: /up, network: inner, address: 172.30.0.9", "it has a fixed address"),
    ] {
        let text = file(&format!("update: start-first, {keys}"), "\nbridges: {inner: {cidr: 172.30.0.0/24}}");
        has(&format!("{:?}", rancher_topology::validate(&text).findings), reason);
    }
}

/// Plans new tags. Returns the changed containers of each step with `+` for a stand-in, the interruptions and the doubts.
fn release(old: &str, new: &str) -> String {
    let project = Project::new(&new.edited("1.0.0", "1.1.0"));
    project.write("old.yaml", old);
    let plan: Value = serde_json::from_str(&project.run("plan old.yaml t.yaml --format json")).unwrap();
    let each = |list: &Value, word: &dyn Fn(&Value) -> String| {
        list.as_array().unwrap().iter().map(word).collect::<Vec<_>>().join(" ")
    };
    let name = |one: &Value| {
        format!("{}{}", one["name"].as_str().unwrap(), if one["starts-first"] == true { "+" } else { "" })
    };
    let steps = each(&plan["tasks"], &|task| format!("[{}]", each(&task["services"], &name)));
    format!(
        "{} down: {}; {}",
        steps.replace("[] ", ""),
        each(&plan["interruptions"], &name),
        plan["unchecked"]
    )
}

#[test]
fn the_plan_has_the_turns_and_the_clients_that_notice() {
    let scaled = "scale: 2, naming: numbered, health: /up";
    let (client, second) = (
        format!("{SITE}, traffic-to: api"),
        format!("api: {{image: 'api:1.0.0', listen: 80, after: web, {scaled}}}"),
    );
    for (keys, others, expected) in [
        (SITE, "", "[web+] down: ; []"),
        (SITE, "worker: {image: 'web:1.0.0'}", "[web+ worker] down: worker; []"),
        (SITE, "bot: {image: 'bot:2.0', traffic-to: web}", "can lose their connections: bot"),
        (&client, "api: {image: 'api:1.0.0', listen: 80}", "[api web] [web+] down: api web"),
        (scaled, "edge: {image: 'caddy:2.10.0', traffic-to: web}", "[web_1] [web_2] down: ; []"),
        (scaled, "edge: {image: 'nginx:1.28.0', traffic-to: web}", "[web_1 edge] [web_2 edge] down: edge"),
        (
            &client,
            "api: {image: 'api:1.0.0', listen: 80, health: /, update: start-first, traffic-to: db}\n  db: {image: 'db:1.0.0', listen: 1}",
            "[db api web] [api+ web] [web+]",
        ),
        ("update: start-first, health: /, publish: '127.0.0.1:80:3000'", "", "[web+] down: web"),
        (scaled, &second, "[web_1 api_1 api_2] [api_1 web_2 api_2] [api_2]"),
    ] {
        has(&release(&file(keys, others), &file(keys, others)), expected);
    }
    let site = file(SITE, "");
    has(&release(&site, &file(&client, "api: {image: 'api:2.0', listen: 80}")), "[api] [web+] down: ; []");
    has(&release(&site, &site.edited("/up", "/ready")), "its health check changes too");
    has(&release(&site, &file(&format!("{SITE}, update: stop-first"), "")), "down: web");
}

#[test]
fn the_file_sets_the_time_in_which_the_old_instance_finishes() {
    let topology =
        rancher_topology::load(&(file(SITE, "") + "load-balancers: {sites: {drain-timeout: 7s}}")).unwrap();
    let tree = render(&topology, &Templates::embedded(), &Selection::default()).unwrap().tree;
    assert!(
        tree.get("nodes/box/installer/stand-ins/web/settings").unwrap().contents.starts_with("drain 7\n")
    );
}
