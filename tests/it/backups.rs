//! The keys `backup` and `backups`, and what follows from them without a machine.

use rancher_topology::scalar::Schedule;

use crate::support::cli::assert_says;
use crate::support::edit::Edit as _;
use crate::support::examples::topology;

const NODES: &str = "name: shop
nodes: {n: {hosts: {n-1: 10.0.0.1, n-2: 10.0.0.2}, os: debian-13, engine: docker-29}}
";

const DB: &str = "image: 'postgres:17.6', placement: n-1, volumes: ['db:/var/lib/postgresql/data', '/srv/exports:/exports']";

fn file(to: &str, service: &str) -> String {
    format!("{NODES}backups: {{to: '{to}'}}\nservices: {{db: {{{service}}}}}\n")
}

#[test]
fn a_backup_that_could_not_be_restored_is_refused() {
    let (dump, running) = ("backup: '@daily'", "backup: {schedule: '@daily', copy: running}");
    for (text, message) in [
        (format!("{NODES}services: {{db: {{{DB}, {dump}}}}}"), "needs the section `backups`"),
        (
            file("/b", &format!("{DB}, {dump}, environment: {{POSTGRES_INITDB_WALDIR: /exports}}")),
            "uses `waldir`",
        ),
        (file("/b", "image: 'a:1', placement: n-1, volumes: '/a:/a'"), "no service has `backup`"),
        (file("/b", &format!("{DB}, {running}")), "open files can be damaged"),
        (file("/b", &format!("{}, {dump}", DB.edited("n-1", "n"))), "several instances"),
        (file("/b", &format!("image: 'postgres:17.6', placement: n-1, {dump}")), "is on no volume"),
        (file("/b", &format!("image: 'a:1', placement: n-1, volumes: '/a:/a', {dump}")), "needs `copy`"),
        (
            file("/a/b", &format!("image: 'a:1', placement: n-1, volumes: '/a:/a', {running}")),
            "inside the data",
        ),
        (file("/b", &format!("unit: redis, product: redis, placement: n-1, {dump}")), "is a host process"),
        (file("/b", &format!("{DB}, {dump}}}, backup-db: {{image: 'a:1'")), "cannot create the job"),
    ] {
        let errors = rancher_topology::load(&text).unwrap_err();
        assert_eq!(errors.len(), 1, "{errors:?}");
        assert_says(&errors[0].message, message);
    }
}

#[test]
fn a_random_root_password_is_refused_with_its_replacement() {
    let keys = "image: 'mysql:8.4.6', placement: n-1, volumes: '/a:/var/lib/mysql', backup: {schedule: '@daily'}, \
                environment: {MYSQL_RANDOM_ROOT_PASSWORD: 1}";
    let errors = rancher_topology::load(&file("/b", keys)).unwrap_err();
    assert_says(errors[0].help.as_ref().unwrap(), "set `MYSQL_ROOT_PASSWORD` to a secret");
}

#[test]
fn a_pattern_or_a_region_that_cannot_work_is_refused() {
    let excluding =
        |pattern: &str| format!("{DB}, backup: {{schedule: '@daily', copy: stopped, exclude: '{pattern}'}}");
    for (text, message) in [
        (file("/b", &excluding("*.part").edited("copy: stopped, ", "")), "a dump has no files"),
        (file("/b", &excluding("/**")), "all files"),
        (file("/b", &excluding("!kept")), "a leading `!`"),
        (file("/b', region: 'fr-par", &excluding("*.part")), "only a bucket has a region"),
    ] {
        let errors = rancher_topology::load(&text).unwrap_err();
        assert_eq!(errors.len(), 1, "{errors:?}");
        assert_says(&errors[0].message, message);
    }
    assert!(
        rancher_topology::load(&file("s3:s3.example.com/b', region: 'fr-par", &excluding("*.part"))).is_ok()
    );
}

#[test]
fn environments_that_can_delete_each_others_backups_get_one_finding() {
    for (production, staging, expected) in [
        ("s3://shop-backups/a", "s3://shop-backups/b", 1),
        ("s3://shop-backups", "s3://staging-backups", 0),
        ("s3:https://s3.example.com/shop/a", "s3:s3.example.com/shop", 1),
        ("s3:https://s3.example.com/shop", "s3:https://s3.example.com/staging", 0),
        ("sftp:shop@box.example.com:a", "sftp://shop@box.example.com/b", 1),
        ("sftp:shop@box.example.com:a", "sftp:staging@box.example.com:a", 0),
        ("/mnt/backups", "/mnt/backups", 1),
    ] {
        let text = file(production, &format!("{DB}, backup: '@daily'"))
            + &format!("environments: {{production: {{}}, staging: {{backups: {{to: '{staging}'}}}}}}");
        let findings = rancher_topology::validate::validate_in(&text, Some("staging"), None).findings;
        let count = findings.iter().filter(|finding| finding.id == "shared-bucket").count();
        assert_eq!(count, expected, "{production}, {staging}: {findings:?}");
    }
}

#[test]
fn the_longest_gap_of_a_schedule_is_the_most_that_a_backup_lacks() {
    let day = 24 * 60;
    for (text, minutes) in [
        ("*/7 * * * *", 7),
        ("30 2 * * *", day),
        ("0 1,22 * * *", 21 * 60),
        ("0 8-18 * * mon-fri", 62 * 60),
        ("0 0 31 * *", 61 * day),
        ("0 0 1 * sun", 7 * day),
        ("0 0 29 feb *", 1461 * day),
    ] {
        assert_eq!(text.parse::<Schedule>().unwrap().longest_gap(), minutes, "{text}");
    }
}

#[test]
fn simulate_says_which_data_is_lost() {
    let folder = tempfile::tempdir().unwrap();
    let losses = |to: &str, node: &str| {
        let path = folder.path().join("t.yaml");
        std::fs::write(&path, file(to, &format!("{DB}, backup: '0 */6 * * *'"))).unwrap();
        let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_rancher-gen"));
        let output =
            command.arg("simulate").arg(path).args(["--fail", node, "--format=json"]).output().unwrap();
        let answer: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
        answer["data"]
            .as_array()
            .into_iter()
            .flatten()
            .map(|one| format!("{} {}", one["folders"][0], one["hours"]))
            .collect::<Vec<_>>()
    };
    assert_eq!(losses("s3://shop-backups", "n-1"), [r#""db" 6"#, r#""/srv/exports" null"#]);
    assert_eq!(losses("/backups", "n-1"), [r#""db" null"#, r#""/srv/exports" null"#]);
    assert_eq!(losses("sftp:a@10.0.0.1:b', traffic-to: 'n:22", "n-1")[0], r#""db" null"#);
    assert_eq!(losses("/backups", "n-2"), [""; 0]);
}

#[test]
fn on_aws_only_the_pool_with_the_data_may_use_the_bucket() {
    let cluster = topology(&format!(
        "name: shop
network: {{name: vpc, provider: aws, cidr: 10.0.0.0/16, subnets: {{a: {{cidr: 10.0.1.0/24, zone: eu-west-1a}}}}}}
nodes:
  n: {{count: 2, first-address: 10.0.1.10, os: debian-13, engine: docker-29}}
  web: {{first-address: 10.0.1.20, os: debian-13, engine: docker-29}}
backups: {{to: 's3://shop-backups/all'}}
services: {{db: {{{DB}, backup: '@daily'}}}}"
    ));
    let may_write = |pool| {
        let mut all = cluster.permissions(pool).into_iter();
        all.any(|own| {
            own.actions.contains(&"s3:DeleteObject") && own.resources == ["arn:aws:s3:::shop-backups/*"]
        })
    };
    assert_eq!(cluster.pool_ids().map(may_write).collect::<Vec<_>>(), [true, false]);
    let backup = &cluster.all_backups()[0];
    assert_eq!(backup.repository, "s3:s3.eu-west-1.amazonaws.com/shop-backups/all/shop/db");
    assert_eq!(cluster[backup.jobs[0]].secrets().count(), 1);
}
