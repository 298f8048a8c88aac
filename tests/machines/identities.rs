//! Deployments that nobody reads: rebuilt images, failures, other clusters, other addresses and lost data.

use std::fs;

use serde_json::Value;

use crate::pair::{PAIR, Pair};
use crate::support::cli::assert_says;
use crate::support::cluster::Cluster;
use crate::support::edit::Edit as _;
use crate::support::tools::{program, run};

const NODES: [&str; 2] = ["n-1", "n-2"];

fn topology() -> String {
    PAIR.split_once("services:\n").unwrap().0.to_owned()
        + "services:
  db: {placement: n-2, image: 'lab/idle:1', volumes: 'rows:/data'}
  migrate: {placement: n-2, image: 'shop/web:1', command: [migrate], job: true, after: db, volumes: 'rows:/data'}
  web: {placement: n, image: 'shop/web:1', after: migrate, environment: {KEY: {secret: KEY}}}
  files: {placement: n, image: 'lab/idle:1', volumes: '/srv/files:/data'}
"
}

fn build(cluster: &Cluster, nodes: &[&str], version: &str) {
    let script = format!(
        "#!/bin/sh\nif [ $1 = migrate ]; then echo {version} >>/data/log; exit; fi
         [ {version} != bad ] || exit 1; echo {version} >/version; trap exit TERM; sleep infinity & wait"
    );
    for node in nodes {
        cluster.build(node, "shop/web:1", &script);
    }
}

fn deployed() -> Cluster {
    let cluster = Pair::new(2).cluster;
    build(&cluster, &NODES, "one");
    fs::write(cluster.desk().join("old.env"), "KEY=first-value\n").unwrap();
    fs::write(cluster.desk().join("new.env"), "KEY=second-value\n").unwrap();
    assert_says(&cluster.deploy(&topology(), "--secrets old.env"), "first installation");
    cluster
}

/// Returns the versions of both replicas, and those of the migrations that have run.
fn versions(cluster: &Cluster) -> String {
    let replicas = NODES.map(|node| cluster.run(node, "docker exec web cat /version")).join(" ");
    format!("{replicas}; {}", cluster.run("n-2", "docker exec db cat /data/log | xargs"))
}

#[test]
fn a_rebuilt_image_is_a_version_that_rolls_back() {
    let (cluster, topology) = (deployed(), topology());
    let git = |words: &str| {
        run(program("git")
            .current_dir(cluster.desk())
            .args(["-c", "user.name=a", "-c", "user.email=a@example.com"])
            .args(words.split(' ')))
    };
    for words in ["init -q", "commit --allow-empty -m one", "commit --allow-empty -m two"] {
        git(words);
    }
    build(&cluster, &["n-1"], "two");
    assert_says(&cluster.ends_with(1, "status --audit"), "shop/web:1 was rebuilt or pulled on n-1");
    cluster.deploy_fails(&topology, "--force --rollback-on-failure", "--accept other-build");
    assert_eq!(versions(&cluster), "one one; one");
    build(&cluster, &["n-2"], "two");
    assert_says(&cluster.deploy(&topology, ""), "replaces web (build");
    assert_eq!(versions(&cluster), "two two; one two");

    let commit = git("rev-parse HEAD");
    git("reset --soft HEAD~");
    build(&cluster, &NODES, "bad");
    let opened =
        topology.edited("inbound: [", "inbound: [{port: 4242/tcp, from: 10.50.1.70/32, purpose: test}, ");
    cluster.deploy_fails(&opened, "--secrets new.env", "--accept stale-checkout");
    assert_eq!(versions(&cluster), "two two; one two");
    let options = "--rollback-on-failure --secrets new.env --accept stale-checkout";
    let printed = cluster.deploy_fails(&opened, options, "was rolled back");
    for part in [
        "checkout lacks the last deployed commit",
        "the work of the job migrate on n-2",
        "the new value of the secret KEY on n-",
    ] {
        assert_says(&printed, part);
    }
    assert_eq!(versions(&cluster), "two two; one two bad");
    for node in NODES {
        let rules = cluster.run(node, "iptables-save");
        assert!(rules.contains("10.50.1.70") && !rules.contains("4242"), "{rules}");
    }

    cluster.write(&topology);
    let status = cluster.ends_with(0, "status");
    assert_says(&status, "last deployment: 4 (a rollback, done) by");
    assert_says(&status, "the secret KEY has different values: one on n-1, another on n-2");
    cluster.deploy_fails(&topology, "--secrets old.env", "--accept old-secret");
    assert_says(
        &cluster.deploy(&topology, "--secrets old.env --accept old-secret --accept stale-checkout"),
        "KEY goes back to a value",
    );
    cluster.ends_with(0, "rollback --to 1 --yes");
    assert_eq!(versions(&cluster), "one one; one two bad");
    assert_says(&cluster.deploy(&topology, ""), "nothing to do");

    cluster.run("n-2", "docker image prune -af");
    assert_says(&cluster.ends_with(1, "rollback --to 2 --yes"), "is not on n-2");
    assert_eq!(versions(&cluster), "one one; one two bad");
    let history: Value =
        serde_json::from_str(&run(&mut cluster.rancher_gen("history --format json"))).unwrap();
    let results: Vec<_> =
        history["deployments"].as_array().unwrap().iter().map(|one| &one["result"]).collect();
    assert_eq!(results, ["done", "done", "done", "failed", "done", "done"]);
    assert_eq!(history["deployments"][4]["commit"], commit.trim());
    assert_says(&cluster.ends_with(0, "history"), "failed migrate 1 (build");
}

#[test]
fn neither_a_name_nor_an_address_stands_for_a_cluster_or_its_data() {
    let (cluster, topology) = (deployed(), topology());
    let starts =
        || NODES.map(|node| cluster.run(node, "docker inspect -f '{{.State.StartedAt}}' $(docker ps -q)"));
    let before = starts();
    let blog = PAIR.edited("name: pair", "name: blog").edited("count: 2", "count: 1");
    cluster.deploy_fails(&blog, "--force", "The cluster pair runs on n-1");
    assert_says(&cluster.ends_with(1, "rollback --yes"), "no node runs the cluster blog");

    // The playbook records neither a topology nor a history.
    cluster.run("n-1", "cd /var/lib/rancher-gen && rm record history");
    cluster.deploy_fails(&blog, "", "The cluster pair runs on n-1");

    cluster.run("n-1", "touch /srv/files/picture");
    // One machine keeps its old address beside the new one.
    cluster.run("n-1", "ip address add 10.50.1.21/24 dev eth0");
    cluster.run("n-2", "ip address flush dev eth0 && ip address add 10.50.1.22/24 dev eth0");
    cluster.operator.ip("route add unreachable 10.50.1.12");
    let topology = topology.replace("10.50.1.11", "10.50.1.21").replace("name: pair", "name: shop");
    let printed = cluster.deploy(&topology, "");
    assert_says(&printed, "n-2: it is the machine that had the address 10.50.1.12, and keeps its data");
    assert!(!printed.contains("n-1@") && !printed.contains("n-2@"), "{printed}");
    assert_says(&cluster.deploy(&topology, ""), "nothing to do");

    let mounting = topology.edited("after: migrate", "after: migrate, volumes: '/srv/site:/site:ro'");
    cluster.deploy_fails(&mounting, "--force --format json", r#""option": "--accept missing-mount""#);
    cluster.run("n-1", "test ! -e /srv/site");
    assert_eq!(starts(), before);

    cluster.run("n-1", "docker rm -f files && rm -r /srv/files");
    assert_says(&cluster.deploy(&topology, ""), "Its other replicas keep theirs");
    cluster.run("n-2", "docker rm -f $(docker ps -aq --filter volume=rows) && docker volume rm rows");
    cluster.deploy_fails(&topology, "--force", "db had data in the volume rows on n-2");
    cluster.deploy(&topology, "--leave db,migrate");
    assert_eq!(versions(&cluster), "one one; one");
    assert_says(&cluster.deploy(&topology, ""), "nothing to do");
}
