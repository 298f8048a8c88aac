//! A user who sets no option, reads no warning, and only follows the refusals.

use std::collections::BTreeSet;
use std::fs;

use crate::backups::ENTRYPOINT;
use crate::released::run_released;
use crate::shop::PEOPLE;
use crate::support::cli::assert_says;
use crate::support::cluster::{Cluster, System};
use crate::support::edit::Edit as _;
use crate::support::site::Site;

const SECRETS: &str = "--secrets secrets.env";

const STRANGER: &str = "10.50.1.99";

const SHOP: &str = "name: shop
nodes: {n: {hosts: {node: 10.50.1.11}, os: debian-12, engine: docker-20.10.24}}
endpoints: {operator: {addresses: 10.50.1.70, traffic-to: 'n:22'}}
services:
  db: {image: 'postgres:15', environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: {secret: DB}}, health: {probe: {tcp: 5432}}}
  till: {image: 'till:1', stop-signal: KILL, traffic-to: 'db:5432', environment: {PGPASSWORD: {secret: DB}}, volumes: '/srv/till:/till'}
";

/// It notes each order that the database has confirmed.
const TILL: &str = r#"#!/bin/bash
export PGCONNECT_TIMEOUT=2 PATH=$PATH:/usr/lib/postgresql/15/bin
while sleep 0.1; do
    order=$(date +%s%N)
    psql -h db -U shop -qc "create table if not exists orders (id bigint); insert into orders values ($order)" && echo $order >>/till/confirmed
done
"#;

fn await_orders(cluster: &Cluster) {
    let count = "cat /srv/till/confirmed 2>/dev/null | wc -l";
    let before = cluster.run("node", count);
    cluster.wait_for("node", &format!("test $({count}) -gt $(({before} + 3))"));
}

/// Returns the first text between backticks that starts with these words.
#[track_caller]
pub(crate) fn advised<'t>(printed: &'t str, start: &str) -> &'t str {
    printed.split('`').find(|part| part.starts_with(start)).unwrap_or_else(|| panic!("{printed}"))
}

#[test]
fn a_database_of_0_1_6_in_an_anonymous_volume_keeps_each_confirmed_write() {
    let mut cluster = Cluster::new(&PEOPLE, &[("node", "10.50.1.11/24")]);
    cluster.makes_decisions = false;
    cluster.build("node", "server:1", ENTRYPOINT);
    cluster.run(
        "node",
        "docker commit -c 'VOLUME /var/lib/postgresql/data' $(docker create server:1 true) postgres:15",
    );
    cluster.build("node", "till:1", TILL);
    fs::write(cluster.desk().join("secrets.env"), "DB=a-long-password\n").unwrap();
    cluster.write(SHOP);
    run_released(&cluster, "0.1.6", &format!("deploy --yes {SECRETS}"));
    await_orders(&cluster);

    let printed = cluster.ends_with(3, "deploy --yes");
    assert_says(&printed, "data-without-volume");
    let mut file = SHOP.edited("health:", &format!("volumes: '{}', health:", advised(&printed, "/srv/db:")));
    let printed = cluster.deploy_fails(&file, "", "container-firewall: report");
    assert_says(&printed, "backups: none");
    file += "container-firewall: report\nbackups: none\n";
    let printed = cluster.deploy_fails(&file, "", "--leave db");
    await_orders(&cluster);
    cluster.run("node", &advised(&printed, "docker stop").split_whitespace().collect::<Vec<_>>().join(" "));
    cluster.deploy(&file, "--leave db");
    await_orders(&cluster);

    // The stored version has no volume, so it would start empty.
    assert_says(&cluster.ends_with(1, "rollback --yes"), "has no volume for its data any more");
    cluster.deploy(&file.edited("report", "enforce"), "");
    await_orders(&cluster);
    cluster.run("node", "docker stop till");
    let stored = cluster.run("node", "docker exec db psql -U shop -Atc 'select id from orders'");
    let confirmed = cluster.run("node", "cat /srv/till/confirmed");
    let [stored, confirmed] = [&stored, &confirmed].map(|text| BTreeSet::from_iter(text.lines()));
    assert_eq!(Vec::from_iter(confirmed.difference(&stored)), [&""; 0]);
}

#[test]
fn a_rollback_to_a_version_of_0_1_6_keeps_its_containers_without_a_firewall() {
    let mut site = Site::new(System::Debian12, 1, "1 2");
    site.cluster.makes_decisions = false;
    let cluster = &site.cluster;
    let file = |version| site.file(version) + "  store: {image: 'lab/volume:1'}\n";
    cluster.write(&file("1"));
    run_released(cluster, "0.1.6", "deploy --yes");
    let store = || cluster.run("n-1", "docker inspect -f '{{.Id}} {{.State.StartedAt}}' store");
    let before = store();

    cluster.ends_with(0, "restart web --yes");
    cluster.deploy_fails(&file("2"), "", "container-firewall: off");
    let rendered = crate::support::examples::without_docs(&file("2")).tree;
    crate::support::examples::onto(&rendered, &cluster.desk().join("rendered"));
    let install = cluster.copy("n-1", &cluster.desk().join("rendered"));
    assert_says(&cluster.run("n-1", &format!("! {install} 2>&1")), "container-firewall: off");

    cluster.deploy(&(file("2") + "container-firewall: off\n"), "");
    cluster.write(&file("2"));
    cluster.ends_with(0, "rollback --yes");
    assert_eq!(site.answers(&site.addresses), ["1"]);
    assert_eq!(store(), before);
}

/// `tool` ends unless its file says `good`. It prints its secret, as careless programs do.
const TOOL: &str = r#"  tool:
    image: lab/web:1
    placement: n
    stop-signal: SIGKILL
    command: [/busybox, sh, -c, 'echo "key $KEY"; /busybox grep -q good /conf && /busybox sleep 9999']
    environment: {KEY: {secret: KEY}}
    files: {/conf: good}
"#;

#[test]
fn a_short_file_blocks_connections_undoes_failures_and_protects_a_removed_node() {
    let mut site = Site::new(System::Debian12, 2, "1");
    site.cluster.makes_decisions = false;
    site.cluster.stranger.serve_tcp(&format!("{STRANGER}:25"), "mail");
    let cluster = &site.cluster;
    fs::write(cluster.desk().join("secrets.env"), "KEY=correct-horse\n").unwrap();
    let file = site.file("1") + TOOL;
    cluster.deploy(&file, SECRETS);
    for server in ["web 80", "10.50.1.11 22", &format!("{STRANGER} 25")] {
        cluster.run("n-1", &format!("! docker exec tool /busybox nc -w1 {server} -e /busybox true"));
    }
    assert_says(&cluster.ends_with(0, "logs tool --node n-1"), "n-1 | key ***");

    let files = || ["n-1", "n-2"].map(|node| cluster.run(node, "cat /etc/rancher-gen/files/tool/conf"));
    let broken = file.edited("/conf: good", "/conf: bad");
    cluster.deploy_fails(&broken, "", "was rolled back");
    assert_eq!(files(), ["good", "good"]);
    // A service with data gets no rollback, so the files alone come back.
    let file = file + "    volumes: notes:/notes\n    backup: none\n";
    cluster.deploy(&file, "");
    let printed = cluster.deploy_fails(
        &file.edited("/conf: good", "/conf: bad"),
        "",
        "has its earlier configuration files again",
    );
    assert_says(&printed, "rancher-gen rollback");
    assert_eq!(files(), ["good", "good"]);
    cluster.deploy(&file, "");

    cluster.run("n-2", "echo BACKUP_PASSWORD=last-copy >>/etc/rancher-gen/secrets.env");
    cluster.deploy(&file.edited("count: 2", "count: 1"), "");
    assert_eq!(cluster.run("n-2", "cat /etc/rancher-gen/secrets.env"), "BACKUP_PASSWORD=last-copy");
    cluster.run("n-2", "! grep -rs correct-horse /etc/rancher-gen /var/lib/rancher-gen");
    site.cluster.off("n-2");
    site.cluster.on("n-2");
    let cluster = &site.cluster;
    cluster.wait_for("n-2", "systemctl is-active rancher-gen-firewall");
    let reaches_ssh = |from: &crate::support::netns::Namespace| {
        from.command("timeout")
            .args(["2", "bash", "-c", ": </dev/tcp/10.50.1.12/22"])
            .status()
            .unwrap()
            .success()
    };
    assert_eq!([reaches_ssh(&cluster.operator), reaches_ssh(&cluster.stranger)], [true, false]);

    // The files that have stayed do not stop a new installation.
    cluster.deploy(&file, SECRETS);
    cluster.ends_with(0, "uninstall --yes --accept firewall-removal");
    assert!(reaches_ssh(&cluster.stranger));
}
