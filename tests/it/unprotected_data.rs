//! Data gets a backup without being asked, or `deploy` refuses it until the file decides.

use std::fs;

use rancher_gen::Project;
use rancher_gen::deploy::{Cluster, Options, Secrets, SimulatedNodes, Version};
use rancher_topology::document::read;

use crate::support::examples::{top, topology};

const HEAD: &str = "name: shop
nodes: {all: {os: debian-13, engine: docker-29, hosts: {s1: 203.0.113.17}}}
endpoints: {admins: {addresses: 198.51.100.0/24, traffic-to: 'all:22'}}
";

const BUCKET: &str = "backups: {to: 's3://shop-backups', region: eu-west-1}";
const DATABASE: &str = "image: 'postgres:17.6', volumes: 'db:/var/lib/postgresql/data', environment: {POSTGRES_PASSWORD: {secret: DB}}";
const UPLOADS: &str = "image: 'web:1.0.0', volumes: 'uploads:/uploads'";
const PLACED: &str = "engine: postgres-17, placement: all";

fn service(top: &str, keys: &str) -> String {
    format!("{HEAD}{top}\nservices: {{one: {{{keys}}}}}\n")
}

fn database(top: &str, keys: &str) -> String {
    format!("{HEAD}{top}\ndatabases: {{one: {{{keys}}}}}\n")
}

#[test]
fn with_a_storage_a_known_database_gets_its_dump_and_its_archive() {
    for (text, expected) in [
        (service(BUCKET, DATABASE), "dump"),
        (service(BUCKET, &format!("{DATABASE}, backup: none")), ""),
        (service(BUCKET, &format!("{DATABASE}, disposable: db}}, two: {{{UPLOADS}, backup: none")), ""),
        (service("backups: none", DATABASE), ""),
        (database(BUCKET, PLACED), "dump archive"),
        (database(BUCKET, &format!("{PLACED}, backup: '@hourly'")), "dump archive"),
        (database(BUCKET, &format!("{PLACED}, backup: {{schedule: '@daily', archive: false}}")), "dump"),
        (database("backups: {to: /mnt/backups}", PLACED), "dump"),
        (database(BUCKET, &format!("{PLACED}, backup: none")), ""),
    ] {
        let kinds = |has_archive| if has_archive { "dump archive" } else { "dump" };
        let found: String =
            topology(&text).all_backups().iter().map(|backup| kinds(backup.archive.is_some())).collect();
        assert_eq!(found, expected, "{text}");

        let document = read(&text).document.unwrap();
        assert_eq!(read(&document.to_yaml()).document.as_ref(), Some(&document));
        crate::written::check_json(&document);
    }
}

#[test]
fn deploy_refuses_data_and_backups_that_nobody_looks_after() {
    let watched = format!("{BUCKET}\nalerts: {{webhook: {{secret: HOOK}}}}");
    let copied = format!("{UPLOADS}, backup: {{schedule: '@daily', copy: running}}");
    for (text, expected) in [
        (service("", "image: 'web:1.0.0'"), ""),
        (service("", DATABASE), "no-backup"),
        (database("", PLACED), "no-backup"),
        (service("", "run: /usr/bin/agent, data: /srv/agent"), "no-backup"),
        (service("", &format!("{UPLOADS}, disposable: uploads")), ""),
        (service("", &format!("{UPLOADS}, backup: none")), ""),
        (service("backups: none", DATABASE), ""),
        (database("", &format!("{PLACED}, backup: none")), ""),
        (service(BUCKET, DATABASE), "no-alerts"),
        (service(&format!("{BUCKET}\nalerts: none"), DATABASE), ""),
        (service(&watched, &copied), ""),
        (database(&watched, PLACED), ""),
        (service(BUCKET, &format!("{DATABASE}}}, two: {{{UPLOADS}")), "no-backup no-alerts"),
    ] {
        let (nodes, version) = (SimulatedNodes::default(), Version::load(&text, None, None).unwrap());
        let cluster = Cluster::simulated(version.topology(), &nodes, |_| {});
        let report =
            cluster.deploy(&version, &Secrets::default(), &Options::default(), |_| Ok(false)).unwrap();
        let ids = Vec::from_iter(report.plan.obstacles.iter().map(|obstacle| obstacle.refusal.id()));
        assert_eq!(ids.join(" "), expected, "{text}\n{:?}", report.errors);
    }
}

/// A trial and the labs make these decisions themselves, so they would not notice a missing one.
#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn each_example_decides_on_its_backups_and_alerts() {
    let folders = fs::read_dir(top().join("examples")).unwrap().map(|entry| entry.unwrap().path());
    let mut refused = Vec::new();
    for folder in folders.filter(|folder| folder.join("topology.yaml").exists()) {
        let project = Project::open(folder.join("topology.yaml")).unwrap();
        let version = Version::load(&project.source().text, None, Some(project.sources())).unwrap();
        let nodes = SimulatedNodes::default();
        let cluster = Cluster::simulated(version.topology(), &nodes, |_| {});
        let report =
            cluster.deploy(&version, &Secrets::default(), &Options::default(), |_| Ok(false)).unwrap();
        assert!(!report.plan.tasks.is_empty(), "{}: {:?}", folder.display(), report.errors);
        let obstacles = report.plan.obstacles.iter();
        let undecided =
            obstacles.filter(|obstacle| ["no-backup", "no-alerts"].contains(&obstacle.refusal.id()));
        refused.extend(undecided.map(|obstacle| format!("{}: {obstacle:?}", folder.display())));
    }
    assert!(refused.is_empty(), "{}", refused.join("\n"));
}
