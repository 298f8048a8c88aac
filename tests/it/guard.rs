//! The lists and the drop-ins of `guard.sh`.

use crate::support::cli::assert_says;
use crate::support::examples::{file, without_docs};
use crate::support::fixtures::processes::with_files;

const SITE: &str = "
name: shop
nodes: {n: {os: ubuntu-24.04, engine: docker-29, hosts: {a: 10.0.0.2, b: 10.0.0.3}}}
services:
  db: {image: 'postgres:17.6', placement: a, volumes: ['rows:/var/lib/postgresql/data', '/run/x:/run/x']}
  exporter: {image: 'exporter:1', placement: a, network-of: db}
  report: {image: 'report:1', placement: a, schedule: '@daily', volumes: 'rows:/rows:ro'}
  web: {image: 'web:1', placement: n, volumes: ['/srv/cache:/cache', 'tmp:/tmp'], disposable: tmp}
  queue: {unit: queue@main, placement: a, data: /srv/queue}
";

#[test]
fn each_user_of_data_waits_for_it() {
    let tree = without_docs(SITE).tree;
    let mut lines: Vec<String> =
        file(&tree, "nodes/a/installer/guarded.list").lines().map(|line| line.replace('\t', " ")).collect();
    lines.sort();
    assert_eq!(
        lines,
        [
            "db db rows own rancher-gen-person.service",
            "exporter exporter rows own rancher-gen-person.service",
            "queue queue /srv/queue own queue@main.service",
            "report report rows own rancher-gen-job@report.service",
            "web web /srv/cache mount rancher-gen-person.service",
        ]
    );
    for (path, text) in [
        ("systemd/docker.service.d/20-rancher-gen-data.conf", "guard.sh before-docker"),
        ("systemd/rancher-gen-person.service", "job.sh guard"),
        ("systemd/rancher-gen-job@report.service", "guard.sh may-start report"),
        (
            "systemd/queue@main.service.d/rancher-gen-data.conf",
            "ExecCondition=+/bin/bash /etc/rancher-gen/guard.sh may-start queue",
        ),
        ("needrestart.conf", r"$nrconf{override_rc}{qr(^queue\@main\.service$)} = 0;"),
    ] {
        assert_says(file(&tree, &format!("nodes/a/{path}")), text);
    }
}

#[test]
fn nothing_requires_the_firewall_at_boot() {
    let tree = without_docs(SITE).tree;
    let unit = file(&tree, "nodes/a/systemd/rancher-gen-firewall@boot.service");
    assert_says(unit, "Before=network-pre.target");
    assert!(!unit.contains("RequiredBy="));
    assert!(
        !tree.iter().any(
            |(path, file)| path.as_str().contains("/systemd/") && file.contents.contains("firewall@boot")
        )
    );
}

#[test]
fn an_audit_reports_only_the_drop_ins_that_were_not_rendered() {
    let folder = "/etc/systemd/system/queue@main.service.d";
    let mut drop_ins = vec![format!("{folder}/override.conf")];
    for (path, _) in without_docs(SITE).tree.iter() {
        if let Some((_, name)) = path.to_string().split_once("/queue@main.service.d/") {
            drop_ins.push(format!("{folder}/{name}"));
        }
    }
    assert_eq!(drop_ins.len(), 3, "{drop_ins:?}");
    let live = format!("Id=queue@main.service\nLoadState=loaded\nDropInPaths={}\n", drop_ins.join(" "));
    let printed = with_files(SITE, &live, "audit one two --node a").out;
    let reported: Vec<&str> = printed.lines().filter(|line| line.contains("more settings")).collect();
    assert_eq!(
        reported,
        [format!("  queue@main.service has more settings in {folder}/override.conf")],
        "{printed}"
    );
}
