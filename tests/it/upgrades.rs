//! A new default changes nothing that runs, unless the file asks for it.

use std::fs;

use rancher_topology::document::ContainerFirewall;
use rancher_topology::load_in;
use rancher_topology::migration::from_0_1;

use crate::support::cli::{assert_says, rancher_gen};
use crate::support::edit::Edit as _;

const SHOP: &str = "name: shop
nodes: {all: {os: debian-13, engine: docker-29, hosts: {s1: 203.0.113.17}}}
endpoints: {admins: {addresses: 198.51.100.0/24, traffic-to: 'all:22'}}
services:
  web: {image: 'web:1.0.0'}
";

const WITH_DATA: &str = "  cache: &cache {image: 'redis:8.2.1', volumes: 'cache:/data'}
  queue: {<<: *cache, volumes: 'queue:/data'}
backups: {to: 'sftp:shop@storage.example.com:backups'}
databases:
  db: {engine: postgres-17, placement: all, backup: '@daily'}
";

#[test]
fn a_stored_version_keeps_its_firewall_and_its_backups() {
    use ContainerFirewall::{Off, Report};
    let staged = "environments:\n  production: {}\n  staging: {container-firewall: report}\n";
    for (text, environment, mode, saved) in [
        (SHOP.to_owned(), None, Off, ""),
        (format!("{SHOP}container-firewall: report\n"), None, Report, ""),
        (format!("{SHOP}{WITH_DATA}"), None, Off, "db"),
        (format!("{SHOP}{WITH_DATA}{staged}"), Some("production"), Off, "db"),
        (format!("{SHOP}{WITH_DATA}{staged}"), Some("staging"), Report, "db"),
    ] {
        let migrated = from_0_1(&text, environment);
        let topology = load_in(&migrated, environment).unwrap();
        assert_eq!(*topology.container_firewall, mode, "{migrated}");
        assert_eq!(topology.environment.as_deref(), environment);
        let backups = topology.all_backups();
        assert_eq!(
            String::from_iter(backups.iter().map(|backup| topology[backup.service].name.as_str())),
            saved,
            "{migrated}"
        );
        assert!(backups.iter().all(|backup| backup.archive.is_none()), "{migrated}");
        assert_eq!(from_0_1(&migrated, environment), migrated);
    }
}

#[test]
fn a_default_does_not_switch_the_container_firewall_of_a_folder() {
    let with = |mode: &str| format!("{SHOP}container-firewall: {mode}\n");
    let old_engine = SHOP.edited("docker-29", "docker-19.03");
    let only_processes = SHOP.edited("image: 'web:1.0.0'", "run: /usr/bin/web");
    for (before, is_of_0_1, after, refusal) in [
        (with("off"), true, SHOP.to_owned(), "container-firewall: report"),
        (with("off"), false, SHOP.to_owned(), "container-firewall: report"),
        (SHOP.to_owned(), false, old_engine.clone(), "would lose their firewall"),
        (with("off"), true, with("report"), ""),
        (with("report"), false, SHOP.to_owned(), ""),
        (old_engine.clone(), true, old_engine, ""),
        (only_processes, false, SHOP.to_owned(), ""),
    ] {
        let folder = tempfile::tempdir().unwrap();
        let render = |text: &str| {
            fs::write(folder.path().join("topology.yaml"), text).unwrap();
            rancher_gen(folder.path(), &["render", "--only", "compose,iptables", "--out", "out"])
        };
        assert_eq!(render(&before).code, Some(0));
        if is_of_0_1 {
            fs::remove_file(folder.path().join("out/.rancher-gen/container-firewall")).unwrap();
        }
        let ran = render(&after);
        assert_eq!(ran.code, Some(i32::from(!refusal.is_empty())), "{before}{after}{}", ran.err);
        assert_says(&ran.err, refusal);
    }
}
