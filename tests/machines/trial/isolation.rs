//! A trial beside production: the real servers have the file's addresses and names, and this machine reaches them.

use std::fs;

use super::laptop::Laptop;
use crate::support::cli::assert_says;
use crate::support::netns::{Namespace, answered};
use crate::support::tools::run;

const FILE: &str = r#"name: shop
nodes:
  server:
    os: debian-13
    engine: docker-29
    hosts: {shop-1: {address: 10.0.0.2, public: 203.0.113.17, ssh: admin@shop.example.com}}
    sysctls: {vm.max_map_count: 262147, net.core.netdev_max_backlog: 4711}
endpoints:
  admins: {addresses: 203.0.113.1, traffic-to: "server:22"}
  billing: {addresses: 203.0.113.99, ports: 5432}
alerts: {webhook: {secret: WEBHOOK}}
backups: {to: "s3:http://203.0.113.98:9000/backups"}
services:
  web:
    image: "203.0.113.98:5000/shop:1"
    build: {context: app, secrets: [TOKEN]}
    domain: shop.example.com
    listen: 3000
    health: /
    traffic-to: billing
  files: {image: "example/files:1", volumes: "files:/data", backup: {schedule: "@yearly", copy: running}}
"#;

/// The node, the storage with the registry, and the provider's database.
const REAL_ADDRESSES: [&str; 4] = ["10.0.0.2", "203.0.113.17", "203.0.113.98", "203.0.113.99"];

#[test]
fn production_gets_no_packet_and_this_machine_stays_as_it_is() {
    let laptop = project();
    let production = production(&laptop);
    let settings = || {
        run(&mut laptop.shell("ip -4 route show table all | sed 's/linkdown //'; sysctl vm.max_map_count"))
    };
    let before = settings();

    laptop.write("../real.env", "WEBHOOK=http://203.0.113.98/hook\n");
    let directions = laptop.ends_with(0, "trial up --secrets ../real.env");
    assert_says(&directions.replace("\n    ", " "), "cannot be reached: billing (203.0.113.99)");
    assert_says(&directions, "rancher-gen status --trial topology.yaml");
    let with_exception = directions.replace("  curl ", "  env NO_PROXY=.example.com curl ");
    assert_eq!(laptop.follow(&with_exception, "env", "--silent"), "version 1");
    assert_says(&laptop.follow(&directions, "chromium", "--headless --no-sandbox --dump-dom"), "version 1");

    laptop.ends_with(0, "test-alert --trial");
    assert_says(&laptop.ends_with(0, "trial alerts"), "shop");
    laptop.ends_with(0, "run --trial backup-files");
    laptop.ends_with(1, "exec --trial web -- busybox nc -w 5 203.0.113.99 5432");
    let printed = laptop.ends_with(0, "deploy --trial --yes --image files=example/files:2");
    assert_says(&printed, "trial: this is the trial of shop");
    assert!(
        !printed.contains("differs from production") && !printed.contains("building the image"),
        "{printed}"
    );
    assert_eq!(laptop.read("topology.yaml"), FILE);

    let on_node = laptop.follow(
        &directions,
        "ssh",
        "'sysctl -n vm.max_map_count; docker info -f {{.Driver}}; ls /dev'",
    );
    assert!(on_node.starts_with("262147\noverlay2\n") && !on_node.contains("loop"), "{on_node}");
    assert_eq!(settings(), before);
    let containers = laptop.engine.docker(&["ps", "--format", "{{.Ports}}"]);
    assert!(
        containers.lines().all(|ports| ports.is_empty() || ports.starts_with("127.0.0.1:")),
        "{containers}"
    );
    let privileged = run(&mut laptop.shell("docker inspect -f '{{.HostConfig.Privileged}}' $(docker ps -q)"));
    assert_eq!(privileged, "false\nfalse\n");

    // A release must not get the layer with the invented secret from Docker's cache.
    let build =
        "TOKEN=real DOCKER_BUILDKIT=1 docker build -q --platform linux/amd64 --secret id=TOKEN,env=TOKEN app";
    let token = format!("docker run --rm --network none --entrypoint cat $({build}) /token");
    assert_eq!(run(&mut laptop.shell(&token)), "real");

    assert_eq!(packets_at(&production), 0);
    for address in REAL_ADDRESSES {
        let answer = answered(|timeout| laptop.engine.network.ask_tcp(&format!("{address}:443"), timeout));
        assert!(answer.starts_with("real"), "{answer}");
    }
    assert_ne!(packets_at(&production), 0);

    assert_says(&laptop.ends_with(0, "trial down"), "the trial is removed");
    assert_says(&laptop.ends_with(0, "trial down"), "this file has no trial");
    assert_eq!(run(&mut laptop.shell("docker ps -aq; docker volume ls -q")), "");
    assert_eq!(fs::read_dir(laptop.state().join("rancher-gen")).unwrap().count(), 0);
}

fn project() -> Laptop {
    let laptop = Laptop::new();
    laptop.write("topology.yaml", FILE);
    laptop.build_application("example/shop", "1");
    fs::create_dir(laptop.project().join("app")).unwrap();
    laptop.write(
        "app/Dockerfile",
        "FROM example/shop:1\nRUN --mount=type=secret,id=TOKEN cat /run/secrets/TOKEN >/token\n",
    );
    for version in ["1", "2"] {
        let script =
            format!("#!/bin/bash\necho {version} >/data/file\ntrap exit TERM\nsleep infinity & wait\n");
        laptop.build_script(&format!("example/files:{version}"), &script, "");
    }
    laptop
}

/// Returns the real servers. They are the laptop's default route, and the laptop has the administrator's address.
fn production(laptop: &Laptop) -> Namespace {
    let (production, network) = (Namespace::new("production"), &laptop.engine.network);
    network.cable("wan", &production, "eth0");
    network.address("wan", "203.0.113.1/24");
    network.ip("route add default via 203.0.113.17");
    for address in REAL_ADDRESSES {
        production.address("eth0", &format!("{address}/24"));
    }
    production.serve_tcp("0.0.0.0:443", "real");
    run(production.command("iptables").args(["-t", "raw", "-A", "PREROUTING", "-i", "eth0"]));
    production
}

fn packets_at(production: &Namespace) -> u64 {
    let listed = run(production.command("iptables").args(["-t", "raw", "-L", "PREROUTING", "1", "-nvx"]));
    listed.split_whitespace().next().unwrap().parse().unwrap()
}
