//! Three servers with a database that fails over: a release while one is down, and the drill.

use super::laptop::Laptop;
use crate::support::cli::assert_says;
use crate::support::wait::eventually;

const FILE: &str = r#"name: shop
mesh: wireguard
container-firewall: enforce
nodes:
  all: {os: debian-13, engine: docker-29, hosts: {s1: 203.0.113.17, s2: 198.51.100.42, s3: 192.0.2.201}}
endpoints:
  admins: {addresses: 198.51.100.200, traffic-to: "all:22"}
databases:
  db: {engine: postgres-17, placement: all, users: {shop: {password: {secret: DB_PASSWORD}}}}
x-app: &app
  image: example/shop:1.0.0
  traffic-to: db
  requires: db
  environment: {DATABASE_URL: "host=db user=shop", PGPASSWORD: {secret: DB_PASSWORD}}
services:
  migrate: {<<: *app, command: migrate, job: true, scale: 1}
  web: {<<: *app, after: migrate, domain: shop.example.com, listen: 3000, health: /ready}
"#;

fn shop() -> Laptop {
    let laptop = Laptop::with_installed_packages();
    laptop.write("topology.yaml", FILE);
    laptop.build_application("example/shop", "1.0.0");
    laptop.ends_with(0, "trial up");
    laptop
}

#[test]
fn a_release_without_the_first_server_migrates_once() {
    let laptop = shop();
    laptop.build_application("example/shop", "1.0.1");
    laptop.edit("topology.yaml", "shop:1.0.0", "shop:1.0.1");
    laptop.ends_with(0, "trial off s1");
    eventually("the site works without s1", || {
        laptop.ends_with(1, "status --trial").matches(" 200\n").count() == 2
    });
    assert_says(&laptop.ends_with(0, "deploy --trial --yes --skip s1"), "s2 runs the job migrate");

    laptop.ends_with(0, "trial on s1");
    let printed = laptop.ends_with(0, "deploy --trial --yes");
    assert!(!printed.contains("runs the job"), "{printed}");
    assert_says(&laptop.ends_with(0, "status --trial"), "https://shop.example.com/ s1 200");
}

#[test]
fn the_drill_of_the_example_finds_each_confirmed_write() {
    let laptop = Laptop::with_installed_packages();
    laptop.copy_example("three-servers");
    laptop.import("django/python.tar", "python:3.13-slim");
    laptop.ends_with(0, "trial up");
    let rows = laptop.drill(0);
    assert_eq!(rows.matches(" s without writes; 0 of ").count(), 9, "{rows}");
    for node in ["s1", "s2", "s3"] {
        assert_says(
            &rows,
            &format!("proxy-ready at {node} answers 503, so a balancer in front avoids this proxy"),
        );
    }
}

#[test]
fn the_drill_restores_the_archive_of_a_single_server() {
    let laptop = Laptop::with_installed_packages();
    let database = FILE.split_once("x-app").unwrap().0;
    let file = database
        .replace("mesh: wireguard", "backups: {to: 'sftp:shop@storage.example.com:backups'}")
        .replace(", s2: 198.51.100.42, s3: 192.0.2.201", "")
        .replace("placement: all", "placement: all, backup: {schedule: daily, archive: true}");
    laptop.write("topology.yaml", &file);
    laptop.ends_with(0, "trial up");
    assert_says(&laptop.drill(0), "restore | db | ok");
}
