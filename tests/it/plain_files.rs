//! The files of a selection without `install`. `tests/machines/one_output.rs` runs them.

use rancher_gen::output::{Rendered, Selection};

use crate::support::cli::assert_says;
use crate::support::edit::Edit as _;
use crate::support::examples::{file, rendered_part};

const SHOP: &str = "
name: shop
nodes: {app: {os: debian-13, engine: docker-29, hosts: {a: 10.0.0.2, b: 10.0.0.3}}}
endpoints:
  admins: {addresses: 10.0.9.0/24, traffic-to: 'app:22'}
  visitors: {addresses: internet, traffic-to: web}
services:
  web:
    image: nginx:1.29.1
    placement: app
    publish: '8080:80'
    health: /
    after: cache
    traffic-to: [cache, 'internet:443']
    environment: {KEY: {secret: KEY}}
  cache: {image: 'redis:8.2-alpine', placement: app, listen: 6379, health: {probe: {tcp: 6379}}, volumes: 'cache:/data'}
";

fn plain(text: &str) -> Rendered {
    rendered_part(text, &Selection::only(["systemd"]))
}

#[test]
fn two_containers_take_few_files_without_a_script_which_are_equal_on_equal_nodes() {
    let Rendered { tree, notes, .. } = plain(SHOP);
    assert_eq!(notes, [""; 0]);
    let files: Vec<(&str, &str)> = tree
        .below("nodes/a/")
        .map(|(path, file)| (&path.as_str()["nodes/a/".len()..], &*file.contents))
        .collect();
    let names: Vec<&str> = files.iter().map(|(name, _)| *name).collect();
    assert_eq!(
        names,
        [
            "compose.yaml",
            "iptables/complete/rules.v4",
            "iptables/complete/rules.v6",
            "secrets.env.example",
            "sysctl.d/59-shop.conf",
            "systemd/rancher-gen-firewall.service",
            "systemd/shop-containers.service"
        ]
    );
    let lines: usize = files.iter().map(|(_, text)| text.lines().count()).sum();
    assert!(lines <= 250, "{lines}");
    for (name, text) in files {
        assert_eq!(file(&tree, &format!("nodes/b/{name}")), text, "{name}");
        for word in ["person", "managed", "--match-set", "*filter", "*nat", "*raw", "/var/lib/rancher-gen"] {
            assert!(!text.contains(word), "{name} has {word}");
        }
    }
}

#[test]
fn the_compose_file_has_the_names_the_order_and_the_checks() {
    let tree = plain(SHOP).tree;
    let compose = file(&tree, "nodes/a/compose.yaml");
    for expected in [
        "docker volume create cache",
        r#""cache": {condition: service_healthy}"#,
        r#"test: ["CMD", "nc", "-z", "127.0.0.1", "6379"]"#,
        r#"extra_hosts: ["cache:10.255."#,
    ] {
        assert_says(compose, expected);
    }
    // Only a declared client gets a name.
    assert_eq!(compose.matches("extra_hosts").count(), 1);
    assert_says(
        file(&tree, "nodes/a/iptables/complete/rules.v4"),
        r#"--dport 8080 -m comment --comment "visitors to web""#,
    );
}

#[test]
fn a_note_names_each_key_that_needs_the_installer() {
    let web = |keys: &str| SHOP.edited("    health: /\n", &format!("    health: /\n    {keys}\n"));
    for (text, expected) in [
        (SHOP.edited("nginx:1.29.1", "example/web:1.0"), "`health` of web"),
        (SHOP.edited("docker-29", "docker-26.1"), "the DNS queries of web"),
        (SHOP.edited("volumes:", "user: '999', volumes:"), "the owner of the volumes of cache"),
        (web("assets: /usr/share/nginx/html"), "`assets` of web"),
        (web("update-delay: 5s"), "`update` or `update-delay` of web"),
        (
            format!("{SHOP}  migrate: {{image: 'example/web:1.0', placement: a, job: true}}"),
            "the job of migrate",
        ),
        (format!("container-firewall: report{SHOP}"), "`container-firewall: report`"),
        (format!("alerts: {{webhook: {{secret: HOOK}}}}{SHOP}"), "`alerts`"),
    ] {
        let notes = plain(&text).notes;
        assert!(
            notes.len() == 1 && notes[0].starts_with(&format!("without install: {expected}: ")),
            "{expected}: {notes:?}"
        );
    }
    assert_eq!(plain(&web("dns: 10.0.0.1").edited("docker-29", "docker-26.1")).notes, [""; 0]);
}

#[test]
fn the_unit_needs_the_password_of_a_registry_only_if_a_container_has_it_too() {
    let text = format!("registries: {{example.com: {{user: me, password: {{secret: TOKEN}}}}}}{SHOP}")
        .edited("nginx:", "example.com/web:");
    for (secret, expected) in [("KEY", "KEY=\n"), ("TOKEN", "TOKEN=\n")] {
        let tree = plain(&text.edited("{secret: KEY}", &format!("{{secret: {secret}}}"))).tree;
        let names = file(&tree, "nodes/a/secrets.env.example")
            .split_inclusive('\n')
            .filter(|line| !line.starts_with('#'));
        assert_eq!(names.collect::<String>(), expected);
    }
}

#[test]
fn only_the_plain_rules_expect_the_resolver_of_a_vpc() {
    let aws = "name: shop\nnetwork: {name: vpc, provider: aws, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24, zone: eu-west-1a}}}\n\
               nodes: {app: {first-address: 10.0.1.10, os: debian-13, engine: docker-26.1}}\nservices: {web: {image: 'nginx:1.29.1'}}\n";
    for (text, is_needed) in [(aws.to_owned(), true), (aws.edited("26.1", "28.0"), false)] {
        let tree = rendered_part(&text, &Selection::only(["iptables", "install"])).tree;
        let has_rule = |name: &str| {
            file(&tree, &format!("nodes/app/iptables/{name}")).contains("-d 10.0.0.2/32 -p udp --dport 53")
        };
        assert_eq!([has_rule("complete/rules.v4"), has_rule("chains.v4")], [is_needed, false]);
    }
}

#[test]
fn a_default_owner_spares_an_existing_folder() {
    for (keys, entry) in
        [("user: '999'", "d /srv/cache - :999 :0"), ("volume-owner: '999:998'", "d /srv/cache - 999 998")]
    {
        let tree = plain(&SHOP.edited("volumes: 'cache:", &format!("{keys}, volumes: '/srv/cache:"))).tree;
        assert_says(file(&tree, "nodes/a/tmpfiles.d/containers.conf"), entry);
    }
}
