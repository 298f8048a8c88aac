//! The life of a database while a customer orders.

use std::time::Instant;

use super::shop::{SECRETS, Shop};
use crate::support::builder::BUILDER;
use crate::support::cli::assert_says;
use crate::support::tools::run;
use crate::support::wait::eventually;

/// Tries the internal ports of its own node, as an application could.
const INTRUDER: &str = r#"
import http.client, psycopg, ssl
for port, method, path in [(8008, "GET", "/health"), (8008, "PATCH", "/config"), (2379, "POST", "/v3/kv/range"), (2380, "GET", "/members")]:
    try:
        connection = http.client.HTTPSConnection("db", port, context=ssl._create_unverified_context())
        connection.request(method, path, "{}" if path == "/v3/kv/range" else None)
        print(connection.getresponse().status)
    except (ssl.SSLError, ConnectionResetError, BrokenPipeError):
        print("closed")
for user in ["postgres", "replicator"]:
    try:
        psycopg.connect(user=user, dbname="postgres")
    except psycopg.OperationalError as error:
        print("certificate" in str(error))
"#;

#[test]
fn settings_and_restarts_keep_all_orders() {
    let mut shop = Shop::new();
    // The container firewall would stop the intruder before these ports can refuse it.
    shop.edit("container-firewall: enforce", "container-firewall: off");
    shop.deploy("");
    shop.open();
    let answers = shop.cluster.run("s1", &format!("docker exec web python -c '{INTRUDER}'"));
    assert_eq!(answers, "200\n403\nclosed\nclosed\nTrue\nTrue");

    switch_over(&shop, "restart db");
    change_settings(&mut shop);
}

#[test]
fn reboots_a_dead_leader_and_a_total_loss_keep_all_orders() {
    let mut shop = Shop::new();
    // `long_disasters` restores from the archive.
    shop.edit("backup: \"15 3 * * *\"", "backup: {schedule: \"15 3 * * *\", archive: false}");
    shop.deploy("");
    shop.open();
    switch_over(&shop, "reboot");
    replace_dead_leader(&mut shop);

    shop.customer.leave_all();
    assert_says(&shop.cluster.ends_with(0, "run backup-db"), "was restored into a scratch copy");
    for server in shop.servers.clone().keys() {
        shop.discard(server);
        shop.rent();
    }
    assert_says(&shop.cluster.ends_with(1, &format!("deploy --yes {SECRETS}")), "restore");
    shop.cluster.ends_with(0, &format!("restore db --yes {SECRETS}"));
    shop.assert_whole();
}

#[expect(clippy::print_stdout, reason = "docs/reference/performance.md has this figure")]
fn switch_over(shop: &Shop, command: &str) {
    let leader = shop.assert_whole().remove(0);
    let start = Instant::now();
    assert_says(&shop.cluster.ends_with(0, &format!("{command} --yes")), "db has switched over");
    println!("{command}: {:.1} s without an order", shop.customer.longest_gap(start, ""));
    assert_ne!(shop.assert_whole()[0], leader);
    assert!(!shop.cluster.ends_with(0, "status").contains("failed over"));
}

fn sql(shop: &Shop, server: &str, statement: &str) -> String {
    shop.cluster.run(server, &format!("runuser -u postgres -- psql -p 15432 shop -Atc \"{statement}\""))
}

fn change_settings(shop: &mut Shop) {
    let keys =
        "    settings: {max_conections: 150}\n    extensions: vector\n    packages: postgresql-17-pgvector\n";
    shop.edit("    users:", &format!("{keys}    users:"));
    assert_says(&shop.cluster.ends_with(1, "deploy --yes"), "PostgreSQL refuses `settings`");
    shop.set_secret("DB_PASSWORD", "second");
    for (old, new) in [("max_conections: 150", "150"), ("max_connections: 150", "120")] {
        shop.edit(old, &format!("max_connections: {new}"));
        shop.deploy("");
        for server in shop.assert_whole() {
            assert_eq!(
                sql(shop, &server, "select current_setting('max_connections'), '[1]'::vector"),
                format!("{new}|[1]")
            );
        }
    }
}

fn replace_dead_leader(shop: &mut Shop) {
    let roles = shop.assert_whole();
    shop.discard(&roles[0]);
    let alert = format!("db has failed over to {}", roles[1]);
    shop.await_order("");
    eventually("the alert", || {
        for server in &roles[1..] {
            shop.cluster.run(server, "systemctl start rancher-gen-alerts");
        }
        shop.webhook.texts().concat().contains(&alert)
    });
    shop.rent();
    assert_says(&shop.deploy(""), "gets its vote in db-etcd");
    shop.assert_whole();
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs conda-forge")]
fn a_container_becomes_a_cluster_and_gets_the_next_major_version() {
    let mut shop = Shop::new();
    shop.cluster.build(BUILDER, "postgres:15.14", include_str!("../django/postgres"));
    shop.cluster.run(
        "s2",
        "apt-get update && apt-get install -y --no-install-recommends docker.io docker-cli docker-compose",
    );
    let mut save = shop.cluster.machines[BUILDER].command("docker save postgres:15.14");
    let mut save = save.stdout(std::process::Stdio::piped()).spawn().unwrap();
    run(shop.cluster.machines["s2"].command("docker load").stdin(save.stdout.take().unwrap()));
    assert!(save.wait().unwrap().success());

    let with_cluster = shop.file.clone();
    let database = with_cluster.find("databases:").unwrap()..with_cluster.find("x-app:").unwrap();
    shop.file.replace_range(database, "");
    shop.file += "  db: {image: 'postgres:15.14', product: postgresql, placement: s2, volumes: 'db:/var/lib/postgresql/data', \
                  backup: '@daily', environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: {secret: DB_PASSWORD}}}\n";
    shop.deploy("");
    shop.open();

    shop.file = with_cluster.clone();
    upgrade(&shop, "17");
    shop.servers.keys().for_each(|server| shop.cluster.offer(server, "postgresql-18"));
    shop.edit(
        "postgres-17",
        "postgres-18\n    allow: {database-package: The nodes have a repository with it}",
    );
    upgrade(&shop, "18");

    shop.file = with_cluster;
    shop.write();
    assert_says(&shop.cluster.ends_with(1, "deploy --yes"), "has its latest data in /var/lib/postgresql/18/");
}

fn upgrade(shop: &Shop, major: &str) {
    shop.write();
    assert_says(&shop.cluster.ends_with(1, &format!("deploy --yes {SECRETS}")), "--upgrade db");
    shop.deploy("--upgrade db");
    shop.await_order("");
    for server in shop.assert_whole() {
        let facts = "select left(current_setting('server_version'), 2), rolsuper from pg_roles where rolname = 'shop'";
        assert_eq!(sql(shop, &server, facts), format!("{major}|f"));
    }
}
