//! Planned changes of the shop.

use std::collections::BTreeSet;
use std::fs;
use std::process::Stdio;

use serde_json::Value;

use crate::shop::{MACHINES, PASSWORD, PROXY, Shop};
use crate::support::cli::assert_says;
use crate::support::cluster::Cluster;
use crate::support::tools::{feed, run};
use crate::support::visitor::get;

#[test]
fn services_and_nodes_change() {
    let mut shop = Shop::new();
    comes_up_from_nothing(&shop);
    shop.unnoticed("deployment without a change", |shop| {
        assert_says(
            &shop.deploy(shop.secrets(PASSWORD)),
            "nothing to do: all services on 3 nodes are healthy",
        );
    });
    shop.unnoticed("new image for two instances", takes_a_new_image);
    shop.unnoticed("rollback", goes_back);
    answers_questions(&shop);
    shop.event("environment of the database", |shop| {
        shop.edit("      POSTGRES_PASSWORD", "      TZ: UTC\n      POSTGRES_PASSWORD");
        shop.cluster.write(&shop.topology);
        let printed = run(&mut shop.cluster.rancher_gen("deploy --yes --format json"));
        let report: Value = serde_json::from_str(&printed).unwrap();
        assert_eq!([&report["result"], &report["tasks"][0]["services"][0]["name"]], ["done", "db"]);
        assert_says(&report["interruptions"].to_string(), "its only container stops and starts again");
        assert_eq!(shop.cluster.run("n-1", "docker exec db printenv TZ"), "UTC");
    });
    nodes_change(&mut shop);
    shop.event("secret rotated", rotates_a_secret);
    shop.unnoticed("rule narrowed and service removed", loses_a_rule_and_a_service);
    shop.event("database moved", |shop| {
        shop.edit("PGHOST: 10.50.1.11", "PGHOST: 10.50.1.12");
        shop.edit("placement: n-1\n    publish: [\"5432", "placement: n-2\n    publish: [\"5432");
        shop.fails("", "add: --move db");
        shop.deploy("--move db");
        assert_eq!(shop.cluster.run("n-1", "docker ps -aq --filter name=^db$; cat /srv/db/PG_VERSION"), "15");
    });
    shop.event("port changed", |shop| {
        shop.edit("8080", "8081");
        assert_says(&shop.deploy(""), "restarts proxy for new files");
        assert_says(&shop.cluster.run("n-3", "docker port app"), ":8081");
    });
    shop.event("proxy renamed", |shop| {
        shop.edit("  proxy:\n", "  web:\n");
        assert_says(&shop.deploy(""), "removes proxy; starts web");
        assert_eq!(shop.cluster.run("n-1", "docker ps -aq --filter name=^proxy$"), "");
    });
}

fn comes_up_from_nothing(shop: &Shop) {
    let path = shop.cluster.desk().join("ssh_config");
    let config = fs::read_to_string(&path).unwrap();
    fs::write(&path, config.replace("StrictHostKeyChecking no", "")).unwrap();
    shop.fails("", "Log in once with `ssh 10.50.1.11`, and check its key");
    fs::write(&path, config).unwrap();

    let printed = shop.deploy(&format!("--dry-run {}", shop.secrets(PASSWORD)));
    assert_says(&printed, "n-1 new node: starts cache, db, proxy (1)");
    assert_eq!(shop.cluster.run("n-1", "find /etc /var/lib /run -maxdepth 1 -name 'rancher-gen*'"), "");
    shop.fails("", "CACHE_PASSWORD on n-1, n-2, n-3 DB_PASSWORD on n-1, n-2, n-3");
    assert_says(&shop.cluster.ends_with(2, &format!("deploy {}", shop.secrets(PASSWORD))), "add --yes");
    assert_eq!(shop.cluster.run("n-1", "ls /etc/rancher-gen; docker ps -q"), "");

    let printed = shop.deploy(shop.secrets(PASSWORD));
    assert!(!printed.contains("note: n-") && !printed.contains("a-long-password"), "{printed}");
    assert_eq!(
        shop.cluster.run("n-1", "grep -rl a-long-password /run/rancher-gen* /var/lib/rancher-gen; true"),
        ""
    );
    shop.sold();
    assert_eq!(shop.cluster.stranger.inside(|| get(PROXY.parse().unwrap())), None);
    assert_eq!(shop.cluster.run("n-3", "stat -c %a /etc/rancher-gen/secrets.env"), "600");
    for reader in [
        "docker exec cache printenv REDIS_PASSWORD",
        ". /etc/rancher-gen/secrets.env; echo \"$CACHE_PASSWORD\"",
    ] {
        assert_eq!(shop.cluster.run("n-3", reader), PASSWORD);
    }
}

fn takes_a_new_image(shop: &mut Shop) {
    for node in ["n-2", "n-3"] {
        shop.cluster.run(node, "docker tag lab/servers:1 lab/servers:2");
    }
    let before = shop.started("n-2", "cache");
    let file = || fs::read_to_string(shop.cluster.desk().join("topology.yaml")).unwrap();
    let old_file = file();
    let mut terminal = shop.cluster.operator.command("script");
    let deploy = r#""$PROGRAM" deploy topology.yaml --ssh-config ssh_config --image app=lab/servers:2"#;
    terminal.args(["-qec", deploy, "/dev/null"]).current_dir(shop.cluster.desk());
    terminal.envs([("PROGRAM", env!("CARGO_BIN_EXE_rancher-gen")), ("TERM", "xterm"), ("SHELL", "/bin/sh")]);
    let printed = feed(&mut terminal, "y\n");
    assert_says(&printed, "Run these steps? [y/N]");
    assert_says(&printed, "n-3 0 s replaces app (1 -> 2)");
    assert_says(&printed, "all services stay available");
    assert_says(&printed, "n-3 replaces app (1 -> 2): done");
    assert_eq!(
        file(),
        old_file.replace("  app:\n    image: lab/servers:1", "  app:\n    image: lab/servers:2")
    );
    assert_eq!(shop.cluster.run("n-3", "docker inspect -f '{{.Config.Image}}' app"), "lab/servers:2");
    assert_eq!(shop.started("n-2", "cache"), before);
}

fn goes_back(shop: &mut Shop) {
    let printed = shop.cluster.ends_with(0, "rollback --yes");
    assert_says(&printed, "n-3 replaces app (2 -> 1): done");
    assert_says(&printed, "the file still describes the newer version");
    assert_says(&shop.cluster.ends_with(0, "status"), "healthy; the file has 2");
    assert_says(&shop.cluster.ends_with(1, "rollback --yes"), "the next one needs a number");
    shop.cluster.write(&shop.topology);
}

fn answers_questions(shop: &Shop) {
    let cluster = &shop.cluster;
    assert_says(&cluster.ends_with(0, "status --audit"), "the containers of n-3 match the topology");
    let logs = cluster.ends_with(0, "logs app -n 1");
    let lines: Vec<&str> = logs.lines().filter(|line| !line.starts_with("note: ")).collect();
    assert!(lines.len() == 2 && lines[0].starts_with("n-2 | ") && lines[1].starts_with("n-3 | "), "{logs}");
    assert_eq!(cluster.ends_with(0, "logs app --since 2999-01-01"), "");
    assert_says(&cluster.ends_with(0, "logs db --since 5h"), "ready to accept connections");
    let mut follower = cluster.rancher_gen("logs app -f --node n-2").stdout(Stdio::piped()).spawn().unwrap();
    cluster.wait_for("n-2", "pgrep -f '^docker logs'");
    drop(follower.stdout.take());
    follower.wait().unwrap();
    cluster.wait_for("n-2", "! pgrep -f '^docker logs'");
    assert_eq!(feed(&mut cluster.rancher_gen("exec db -- sed s/a/$'b/"), "a\n"), "$'b\n");
    cluster.ends_with(2, "exec app --node n-3 -- ls /nowhere");
    reads_several_logs(cluster);
    runs_commands_on_nodes(cluster);
}

fn reads_several_logs(cluster: &Cluster) {
    let labels = |words: &str| -> BTreeSet<String> {
        let logs = cluster.ends_with(0, words);
        logs.lines().filter_map(|line| Some(line.split_once(" | ")?.0.trim_end().to_owned())).collect()
    };
    let named = labels("logs app db -n 1");
    assert_eq!(Vec::from_iter(&named), ["n-1 db", "n-2 app", "n-3 app"]);
    let all = labels("logs -n 1");
    assert!(all.is_superset(&named) && all.contains("n-3 cache"), "{all:?}");
    assert_eq!(Vec::from_iter(labels("logs -n 1 --node n-3")), ["n-3 app", "n-3 cache"]);
    assert_eq!(Vec::from_iter(labels("logs app db cache -n 1 --node n-3")), ["n-3 app", "n-3 cache"]);

    let mut follower = cluster.rancher_gen("logs -f --node n-2").stdout(Stdio::piped()).spawn().unwrap();
    cluster.wait_for("n-2", "pgrep -f '^docker logs .* app' && pgrep -f '^docker logs .* cache'");
    follower.kill().unwrap();
    follower.wait().unwrap();
    cluster.wait_for("n-2", "! pgrep -f '^docker logs'");
}

fn runs_commands_on_nodes(cluster: &Cluster) {
    cluster.ends_with(2, "exec n-2 -- ls /nowhere");
    cluster.ends_with(0, "exec node:n-2 -- touch /run/taken");
    assert_eq!(feed(&mut cluster.rancher_gen("exec n -- cat"), "a\n"), "n-1 | a\nn-2 | a\nn-3 | a\n");
    let printed = cluster.ends_with(1, "exec pool:n -- mkdir /run/taken");
    assert_says(&printed, "n-2 | mkdir: cannot create directory");
    assert_says(&printed, "it has not run on n-3");
    assert_says(&printed, "n-2: the command has exited with 1");
    cluster.run("n-1", "test -d /run/taken");
    cluster.run("n-3", "test ! -e /run/taken");
}

fn nodes_change(shop: &mut Shop) {
    let three = shop.topology.clone();
    shop.event("node added", gets_a_node_more);
    shop.event("node removed", |shop| {
        shop.topology = three;
        assert_says(&shop.deploy(""), "n-4 leaves the cluster: removes app, cache");
        assert_eq!(
            shop.cluster.run("n-4", "docker ps -q; ls /etc/rancher-gen /srv | xargs"),
            "/etc/rancher-gen: iptables /srv: cache"
        );
    });
    shop.cluster.replace("n-3", "10.50.1.13/24");
    // n-2 has the only application now, so n-3 has to come before it.
    shop.unnoticed("node replaced", |shop| {
        shop.edit("GREETING: hello", "GREETING: hi");
        assert_says(
            &shop.deploy(shop.secrets(PASSWORD)),
            "on n-3, which is empty now. Its other replicas keep theirs",
        );
    });
}

/// The cache becomes a known product with standbys at the same time, and n-2 has its active member.
fn rotates_a_secret(shop: &mut Shop) {
    let before = shop.started("n-1", "db proxy");
    for (node, master) in [("n-2", "no one"), ("n-1", "10.50.1.12 6379")] {
        let follow = format!("sh -c 'REDISCLI_AUTH=$REDIS_PASSWORD redis-cli replicaof {master}'");
        assert_eq!(shop.cluster.run(node, &format!("docker exec cache {follow}")), "OK");
    }
    for (node, _) in MACHINES {
        shop.cluster.run(node, "docker tag lab/servers:1 redis:7.0.15");
    }
    shop.edit(
        "  cache:\n    image: lab/servers:1",
        "  cache:\n    active-passive: true\n    image: redis:7.0.15",
    );
    shop.cluster.write(&shop.topology);
    let printed = feed(&mut shop.cluster.rancher_gen("deploy --yes --secrets -"), "CACHE_PASSWORD=rotated\n");
    assert_says(&printed, "these secrets get a new value: CACHE_PASSWORD");
    assert_says(&printed, "cache is active on n-2");
    assert_says(&printed, "[3/3] n-2 replaces app; replaces cache");
    assert_eq!(shop.cluster.run("n-3", "docker exec cache printenv REDIS_PASSWORD"), "rotated");
    assert_eq!(shop.started("n-1", "db proxy"), before);
}

/// The proxy learns of the new node from its file, and restarts last.
fn gets_a_node_more(shop: &mut Shop) {
    shop.cluster.add("n-4", "10.50.1.14/24");
    shop.edit("count: 3", "count: 4");
    shop.edit("[n-2, n-3]", "[n-2, n-3, n-4]");
    shop.edit("server n-3", "server n-4 10.50.1.14:8080 check\n            server n-3");
    shop.deploy(shop.secrets(PASSWORD));
    shop.cluster.wait_for("n-4", "docker logs app 2>&1 | grep 'GET / .* 200'");
}

fn loses_a_rule_and_a_service(shop: &mut Shop) {
    shop.cluster.stranger.ip("-4 address flush dev eth0");
    shop.cluster.stranger.address("eth0", "10.50.1.71/24");
    let is_customer = |shop: &Shop| shop.cluster.stranger.inside(|| get(PROXY.parse().unwrap())).is_some();
    assert!(is_customer(shop));
    let before = shop.started("n-1", "db proxy");
    shop.edit("80/tcp, from: 10.50.1.64/28", "80/tcp, from: 10.50.1.70/32");
    shop.edit("placement: n\n", "placement: [n-2, n-3]\n");
    assert_says(&shop.deploy(""), "the data of cache stays in /srv/cache on n-1");
    assert!(!is_customer(shop));
    assert_eq!(shop.cluster.run("n-1", "docker ps -aq --filter name=^cache$"), "");
    assert_eq!(shop.started("n-1", "db proxy"), before);
}
