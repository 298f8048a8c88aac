//! A site with a volume for uploads: the plan of its release, its replicas, and the owner of its volume.

use crate::support::cli::assert_says;
use crate::support::edit::Edit as _;
use crate::support::examples::{file, without_docs};
use crate::support::fixtures::haproxy::Project;

fn site(keys: &str) -> String {
    format!(
        "name: a
nodes: {{box: {{os: debian-13, engine: docker-29, hosts: {{one: 10.0.0.2, two: 10.0.0.3}}}}}}
endpoints: {{office: {{addresses: 198.51.100.7, traffic-to: 'box:22'}}}}
services:
  web: {{image: 'web:1.0.0', listen: 3000, domain: a.example.com, {keys}}}
"
    )
}

fn release(keys: &str) -> String {
    let project = Project::new(&site(keys).edited("1.0.0", "1.1.0"));
    project.write("old.yaml", &site(keys));
    project.run("plan old.yaml t.yaml")
}

#[test]
fn the_plan_names_the_line_that_avoids_the_downtime() {
    let uploads = "placement: one, volumes: 'media:/media'";
    let plan = release(&format!("{uploads}, health: /up"));
    assert_says(&plan, "web stops first, because it has a writable volume.");
    assert_says(&plan, "`update: start-first`");
    assert_says(
        &release(&format!("{uploads}, health: /up, update: start-first")),
        "all services stay available",
    );
    // The line would be refused, or the user has chosen.
    for keys in ["stdin: false", "health: /up, product: redis", "health: /up, update: stop-first"] {
        let plan = release(&format!("{uploads}, {keys}"));
        assert_says(&plan, "its only container stops");
        assert!(!plan.contains("start-first"), "{plan}");
    }
}

#[test]
fn replicas_that_divide_their_uploads_get_a_warning() {
    for (keys, expected) in [
        ("placement: box, volumes: ['media:/media', '/srv/pictures/:/pictures']", 2),
        ("placement: one, volumes: 'media:/media'", 0),
        ("placement: box, volumes: 'media:/media:ro'", 0),
        ("placement: box, volumes: 'cache:/cache', disposable: cache", 0),
        ("placement: box, volumes: '/var/log/web:/log'", 0),
        ("placement: box, volumes: 'data:/data', active-passive: true", 0),
    ] {
        let report = rancher_topology::validate(&site(&format!("health: /up, {keys}")));
        assert!(report.topology.is_some(), "{keys}: {:?}", report.findings);
        assert_eq!(
            report.findings.iter().filter(|finding| finding.id == "data-divided").count(),
            expected,
            "{keys}"
        );
    }
}

#[test]
fn a_stated_owner_of_a_volume_comes_before_users_and_readers() {
    let text = site("placement: one, volumes: ['media:/media:ro', '/srv/a:/a']")
        + "  worker: {image: 'web:1.0.0', placement: one, user: app, volumes: 'media:/in'}
  import: {image: 'web:1.0.0', placement: one, volume-owner: 7, volumes: 'media:/out:z'}
";
    assert_eq!(
        file(&without_docs(&text).tree, "nodes/one/installer/volumes.list"),
        "media\timport\towner=7:0\tmedia:/out:z\nmedia\tworker\tuser=app\tmedia:/in\nmedia\tweb\tnone\tmedia:/media:ro\n"
    );
}

#[test]
fn the_example_has_no_findings() {
    let findings = rancher_topology::validate(include_str!("../../examples/django/topology.yaml")).findings;
    assert!(findings.is_empty(), "{findings:?}");
}
