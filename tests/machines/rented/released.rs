//! Today's program takes over a site that a release has built, deployed and backed up. Clients on the internet judge.

use std::fs;

use super::lab::{Lab, SERVERS};
use super::{POSTGRES, SITE};
use crate::released::{assert_replays, run_released};
use crate::support::cli::assert_says;
use crate::support::cluster::{Cluster, System};
use crate::support::edit::Edit as _;
use crate::support::fixtures::released::assert_keeps_keys;
use crate::support::tools::run;

/// The database has the keys whose defaults are new, so the upgrade replaces no container.
const FILE: &str = r#"
name: shop
acme: https://198.51.100.250:14000/dir
nodes:
  app:
    os: debian-12
    engine: docker-20.10.24
    hosts:
      shop-1: {address: 10.0.0.2, public: [203.0.113.17, "2001:db8::17"]}
endpoints:
  admins: {addresses: internet, traffic-to: "app:22"}
backups: {to: /var/backups}
services:
  migrate: {build: app, job: true, after: db, entrypoint: [sh, -c, "echo run >>/runs/log"], volumes: "/srv/runs:/runs"}
  web: {build: app, after: migrate, domain: shop.example.com, listen: 3000, health: /up, traffic-to: db,
    environment: {PGHOST: db, PGPASSWORD: {secret: DB_PASSWORD}}}
  db: {image: "postgres:17.6", product: postgresql, volumes: "db:/var/lib/postgresql/data", environment: {POSTGRES_PASSWORD: {secret: DB_PASSWORD}},
    shm-size: 256m, backup: "@yearly"}
  uploads: {image: "lab/idle:1", volumes: "uploads:/data", backup: {schedule: "@yearly", copy: stopped}}
"#;

#[track_caller]
fn assert_json(cluster: &Cluster, words: &str, before: &str) {
    let after = run(&mut cluster.rancher_gen(&format!("{words} --format json")));
    let [before, after] = [before, &after].map(|text| serde_json::from_str(text).unwrap());
    assert_keeps_keys(words, &before, &after);
}

#[test]
fn a_site_of_0_1_3_keeps_its_containers_builds_certificate_backups_and_history() {
    take_over_site_of("0.1.3");
}

#[test]
fn a_site_of_0_1_4_keeps_its_containers_builds_certificate_backups_and_history() {
    take_over_site_of("0.1.4");
}

#[test]
fn a_site_of_0_1_6_keeps_its_containers_builds_certificate_backups_and_history() {
    take_over_site_of("0.1.6");
}

fn take_over_site_of(version: &str) {
    let (mut lab, server) = (Lab::new(), &SERVERS[0]);
    lab.cluster.add_builder(System::Debian12, "198.51.100.201/4");
    let cluster = &lab.cluster;
    lab.trust_pebble(server);
    lab.point("shop", &server.public);
    cluster.offer(server.name, "restic");
    cluster.build(server.name, "postgres:17.6", POSTGRES);
    cluster.write(FILE);
    cluster.write_source(
        "Dockerfile",
        "FROM lab/servers:1\nCOPY site /\nENTRYPOINT [\"/usr/bin/python3\", \"/site\"]\n",
    );
    fs::write(
        cluster.desk().join("secrets.env"),
        "DB_PASSWORD=a-long-password\nBACKUP_PASSWORD=a-long-phrase\n",
    )
    .unwrap();
    let released = |words: &str| run_released(cluster, version, words);
    let edit = |number: u8| cluster.write_source("site", &SITE.replace("TITLE", &format!("shop {number}")));
    let page = |path: &str| lab.page(server.public[0], "shop", path).unwrap();
    let on_node = |command: &str| cluster.run(server.name, command);
    let starts = || {
        on_node(
            "docker inspect -f '{{.Name}} {{.Id}} {{.State.StartedAt}}' db uploads web && cat /srv/runs/log",
        )
    };

    edit(1);
    released("deploy --yes --secrets secrets.env");
    page("/fill");
    on_node("docker exec uploads sh -c 'echo saved >/data/file'");
    released("run backup-uploads");
    assert_replays(cluster, version, "restore uploads", "restore");
    edit(2);
    let deployed = released("deploy --yes --format json");
    let reports = ["status", "history", "rollback --dry-run"]
        .map(|words| (words, released(&format!("{words} --format json"))));
    let (before, serial, visitors) = (starts(), lab.serial(server), lab.visit(&SERVERS[..1]));

    for (words, report) in &reports {
        assert_json(cluster, words, report);
    }
    cluster.write(&FILE.edited("job: true", "job: true, backup: none"));
    let printed = cluster.ends_with(0, "deploy --yes");
    assert!(!printed.contains("building the image"), "{printed}");
    assert_eq!(starts(), before);
    assert_says(&cluster.ends_with(0, "deploy --yes"), "no service has changed");
    let history = cluster.ends_with(0, "history");
    assert!(!history.contains("latest"), "{history}");
    assert_says(&history, "migrate and web build ");
    cluster.ends_with(0, "status --audit");

    // The decisions that today's program asks for have made a third version.
    cluster.ends_with(0, "rollback --to 1 --yes");
    assert_eq!(page("/"), "shop 1");
    // With a commit, the records have the fields that 0.1.3 does not know.
    edit(3);
    cluster.commit_source();
    assert_json(cluster, "deploy --yes", &deployed);
    assert_eq!([page("/"), page("/rows")], ["shop 3", "1000"]);
    assert_eq!(visitors.failures(), "");
    assert_eq!(lab.serial(server), serial);

    on_node("docker exec uploads rm /data/file");
    cluster.ends_with(0, "restore uploads --yes");
    assert_eq!(on_node("docker exec uploads cat /data/file"), "saved");

    // No release reads `backup: none`.
    cluster.write(FILE);
    assert_says(&released("history"), "restore of uploads done");
    // The way back to the earlier program stays open with the earlier file, because that program cannot read the keys
    // of a version that today's has stored. An older installer cannot remove a file of the firewall.
    if version >= "0.1.6" {
        edit(1);
        cluster.commit_source();
        released("deploy --yes");
        assert_eq!(page("/"), "shop 1");
    }
}
