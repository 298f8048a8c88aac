//! The manual's Redis with Sentinel on three Docker engines, with the rendered firewalls and Debian's Redis.

use std::fs;
use std::os::unix::fs::{chown, symlink};
use std::path::Path;

use crate::support::engine::Engine;
use crate::support::examples::{onto, rendered_with_firewall_off};
use crate::support::netns::Namespace;
use crate::support::tools::{installed, program, run};
use crate::support::wait::eventually;

const ADDRESSES: [&str; 3] = ["10.0.1.10", "10.0.1.11", "10.0.1.12"];

const MANUAL: &str = include_str!("../../../docs/configuration/known-products.md");

const START: &str = "bash prepare.person.sh; docker compose -f compose.yaml up -d";

fn topology() -> &'static str {
    let (_, rest) = MANUAL.split_once("```yaml file=cache.yaml\n").unwrap();
    rest.split_once("```").unwrap().0
}

/// Fills a folder like the image `redis`. One program of Debian's `redis-tools` is also the server and the Sentinel.
fn image(root: &Path) {
    let redis = run(program("bash").args(["-c", "command -v redis-check-rdb"]));
    for folder in ["bin", "lib", "data"] {
        fs::create_dir_all(root.join(folder)).unwrap();
    }
    chown(root.join("data"), Some(999), Some(999)).unwrap();
    fs::copy(redis.trim(), root.join("bin/redis-server")).unwrap();
    fs::copy(installed("docker/bin/busybox"), root.join("bin/sh")).unwrap();
    symlink("redis-server", root.join("bin/redis-sentinel")).unwrap();
    let client = run(program("bash").args(["-c", "command -v redis-cli"]));
    fs::copy(client.trim(), root.join("bin/redis-cli")).unwrap();
    for name in ["cat", "cp", "grep", "mv", "sleep", "sync", "timeout"] {
        symlink("sh", root.join("bin").join(name)).unwrap();
    }
    for line in run(program("ldd").args([redis.trim(), client.trim()])).lines() {
        let (library, copy) = match line.split_whitespace().collect::<Vec<_>>()[..] {
            [name, "=>", path, _] => (path, root.join("lib").join(name)),
            [loader, _] if loader.starts_with('/') => (loader, root.join(&loader[1..])),
            _ => continue,
        };
        fs::create_dir_all(copy.parent().unwrap()).unwrap();
        fs::copy(library, copy).unwrap();
    }
}

/// Asks a server on a node, from that node. The answer is empty if the server is down.
fn ask(node: &Engine, port: &str, question: &str) -> String {
    let mut client = node.network.command("timeout");
    let output = client.args(["10", "redis-cli", "-p", port]).args(question.split(' ')).output().unwrap();
    String::from_utf8(output.stdout).unwrap()
}

fn master_for(node: &Engine) -> String {
    ask(node, "26379", "sentinel get-master-addr-by-name main").lines().next().unwrap_or_default().to_owned()
}

/// Returns the addresses of the Sentinels or replicas that a node's Sentinel knows.
fn known(node: &Engine, kind: &str) -> Vec<String> {
    let answer = ask(node, "26379", &format!("sentinel {kind} main"));
    let lines: Vec<&str> = answer.lines().collect();
    let mut all: Vec<String> =
        lines.windows(2).filter(|pair| pair[0] == "ip").map(|pair| pair[1].to_owned()).collect();
    all.sort();
    all
}

fn is_master(node: &Engine) -> bool {
    ask(node, "6379", "role").starts_with("master")
}

fn replicates(node: &Engine, master: &str) -> bool {
    ask(node, "6379", "role").starts_with(&format!("slave\n{master}\n6379\nconnected"))
}

#[test]
fn three_sentinels_fail_over_once_and_no_replacement_becomes_an_empty_master() {
    let findings = rancher_topology::validate(topology()).findings;
    assert!(findings.is_empty(), "{findings:#?}");
    let (tree, folder) = (rendered_with_firewall_off(topology()).tree, tempfile::tempdir().unwrap());
    let path = |name: &str| folder.path().join(name);
    onto(&tree, &path("out"));
    image(&path("image"));

    let switch = Namespace::new("switch");
    switch.ip("link add lan up type bridge");
    let nodes = [0, 1, 2].map(|at| {
        let (node, name) = (Engine::new(), format!("cache-{}", at + 1));
        node.network.cable("eth0", &switch, &name);
        node.network.address("eth0", &format!("{}/24", ADDRESSES[at]));
        switch.ip(&format!("link set {name} master lan"));
        let own = path(&format!("out/nodes/{name}"));
        let mut firewall = node.network.command("bash");
        run(firewall.arg(own.join("iptables/firewall.sh")).arg("load").env("RANCHER_GEN_STATE", path(&name)));
        node.import(&path("image"), "redis:7.4.1");
        node.create_network(&tree, &name);
        let etc = node.install(&tree, &name);
        run(program("cp").arg("-r").arg(own.join("files")).arg(&etc));
        run(node.command("bash").current_dir(&etc).args(["-ec", START]));
        (node, etc)
    });
    let folders = nodes.each_ref().map(|(_, etc)| etc.clone());
    let nodes = nodes.map(|(node, _)| node);
    assert!(MANUAL.contains("redis --node cache-1 -- cp /etc/redis.conf /data/"));
    nodes[0].docker(&["exec", "redis", "cp", "/etc/redis.conf", "/data/"]);
    for (node, own) in nodes.iter().zip(ADDRESSES) {
        eventually("two other Sentinels", || known(node, "sentinels").len() == 2);
        assert_eq!(
            known(node, "sentinels"),
            ADDRESSES.into_iter().filter(|one| *one != own).collect::<Vec<_>>()
        );
        eventually("both replicas", || known(node, "replicas") == ADDRESSES[1..]);
    }
    assert_eq!(ask(&nodes[0], "6379", "set order 42"), "OK\n");
    eventually("copies", || nodes.iter().all(|node| ask(node, "6379", "get order") == "42\n"));

    switch.ip("link set cache-1 down");
    eventually("a failover", || {
        let master = master_for(&nodes[1]);
        ADDRESSES[1..].contains(&master.as_str()) && master_for(&nodes[2]) == master
    });
    let master = master_for(&nodes[1]);
    assert_eq!(master_for(&nodes[0]), ADDRESSES[0], "one Sentinel alone must decide nothing");

    switch.ip("link set cache-1 up");
    for (node, own) in nodes.iter().zip(ADDRESSES) {
        eventually("the new master", || {
            master_for(node) == master && (own == master || replicates(node, &master))
        });
    }
    assert_eq!(nodes.iter().filter(|node| is_master(node)).count(), 1);
    for node in &nodes {
        assert_eq!(ask(node, "6379", "get order"), "42\n");
        let log = node.docker(&["logs", "sentinel"]);
        assert_eq!(log.matches("+switch-master").count(), 1, "{log}");
    }

    // The state outlasts the container, which the first configuration would otherwise reset.
    nodes[0].docker(&["restart", "--time", "0", "redis", "sentinel"]);
    eventually("the restarted node", || replicates(&nodes[0], &master) && master_for(&nodes[0]) == master);

    // The first node was the first master. The present master is replaced before the sentinels miss it.
    let position = ADDRESSES.iter().position(|address| *address == master).unwrap();
    for replaced in [0, position] {
        replace(&nodes, replaced, &folders[replaced]);
    }
}

/// Starts the servers of a node again with empty volumes. They have to become a replica with the data, and a voter.
fn replace(nodes: &[Engine; 3], position: usize, etc: &Path) {
    let node = &nodes[position];
    let empty = format!("docker rm -f redis sentinel; docker volume rm $(docker volume ls -q); {START}");
    run(node.command("bash").current_dir(etc).args(["-ec", &empty]));
    eventually("the replacement", || {
        assert!(!is_master(node), "an empty server has become a master");
        let master = master_for(node);
        replicates(node, &master) && nodes.iter().all(|member| master_for(member) == master)
    });
    for member in nodes {
        eventually("the data", || ask(member, "6379", "get order") == "42\n");
        eventually("two other Sentinels", || known(member, "sentinels").len() == 2);
    }
}
