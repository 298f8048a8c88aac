//! Today's program goes on with a trial that a release has started.

use super::laptop::Laptop;
use crate::support::cli::assert_says;
use crate::support::tools::{released_program, run};
use crate::support::wait::eventually;

const FILE: &str = r#"name: club
nodes:
  app: {os: debian-13, engine: docker-29, hosts: {app-1: {address: 10.0.0.2, public: 203.0.113.17}}}
endpoints:
  admins: {addresses: 198.51.100.0/24, traffic-to: "app:22"}
backups: {to: "sftp://u1@box.example.com:23/club"}
services:
  web:
    image: "example/club:1.0.0"
    domain: club.example.com
    listen: 3000
    health: /up
    traffic-to: db
    requires: db
    environment: {PGHOST: db, PGPASSWORD: {secret: DB_PASSWORD}}
  db:
    image: "postgres:17.6"
    product: postgresql
    volumes: "db:/var/lib/postgresql/data"
    backup: "@yearly"
    environment: {POSTGRES_PASSWORD: {secret: DB_PASSWORD}}
"#;

#[test]
fn a_trial_of_0_1_4_keeps_its_nodes_data_secrets_and_backups() {
    take_over_trial_of("0.1.4");
}

#[test]
fn a_trial_of_0_1_6_keeps_its_nodes_data_secrets_and_backups() {
    take_over_trial_of("0.1.6");
}

fn take_over_trial_of(version: &str) {
    let laptop = Laptop::with_installed_packages();
    laptop.write("topology.yaml", FILE);
    laptop.build_application("example/club", "1.0.0");
    laptop.build_application("example/club", "1.0.1");
    laptop.build_database("postgres:17.6");
    let released = |words: &str| {
        run(&mut laptop.shell(&format!("{} {words} 2>&1", released_program(version).display())))
    };
    let sql = |text: &str| laptop.ends_with(0, &format!("exec --trial db -- psql -U postgres -Atc '{text}'"));
    let containers = || laptop.engine.docker(&["ps", "--all", "--format", "{{.ID}} {{.Names}}"]);

    let directions = released("trial up");
    sql("create table members as select 4711");
    released("run --trial backup-db");
    let before = containers();

    laptop.ends_with(0, "status --trial");
    assert_says(&laptop.ends_with(1, "trial up"), "container-firewall: off");
    laptop.write("topology.yaml", &format!("container-firewall: off\n{FILE}"));
    assert_says(&laptop.ends_with(1, "trial up --base debian:13-slim"), "another base, debian:13");
    laptop.ends_with(0, "trial up");
    assert_eq!(containers(), before);
    laptop.edit("topology.yaml", "club:1.0.0", "club:1.0.1");
    laptop.ends_with(0, "deploy --trial --yes");
    assert_eq!(laptop.page(&directions), "version 1.0.1");
    assert_says(&sql("select * from members"), "4711");

    laptop.ends_with(0, "trial replace app-1");
    laptop.ends_with(0, "restore --trial --yes db");
    assert_says(&sql("select * from members"), "4711");
    eventually("a healthy trial", || {
        laptop.shell("rancher-gen status --trial").output().unwrap().status.success()
    });

    laptop.ends_with(0, "trial down");
    assert_eq!(containers().trim(), "");
}
