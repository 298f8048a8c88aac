//! Programs that were written against the released API build and run.

#[path = "../released/0.1.1/fields.rs"]
mod fields;
#[path = "../released/0.1.6/examples/in-rust/main.rs"]
#[allow(dead_code, reason = "the test calls its modules in place of `main`")]
mod in_rust_0_1_6;
#[path = "../released/0.1.6/examples/inventory/main.rs"]
#[allow(dead_code, reason = "the test calls `run` in place of `main`")]
mod inventory_0_1_6;
#[path = "../released/names.rs"]
#[expect(deprecated, reason = "it uses the released names")]
mod names;
#[path = "../released/program.rs"]
#[expect(deprecated, reason = "it uses the released names")]
#[expect(clippy::assert_is_empty, reason = "it stays as it was released")]
mod program;
#[path = "../released/0.1.1/program.rs"]
mod program_0_1_1;
#[path = "../released/0.1.2/program.rs"]
mod program_0_1_2;
#[path = "../released/0.1.3/program.rs"]
mod program_0_1_3;
#[path = "../released/0.1.4/program.rs"]
#[expect(clippy::assert_is_empty, reason = "it stays as it was released")]
mod program_0_1_4;
#[path = "../released/0.1.5/program.rs"]
mod program_0_1_5;

use crate::support::examples::{top, topology, web_aws};
use crate::support::fixtures::open_ports::host;
use crate::support::fixtures::released::SMALL;

#[test]
fn a_program_written_against_0_1_0_builds_and_runs() {
    let inventory = program::inventory(SMALL);
    assert_eq!(inventory.containers.len(), 1, "the containers of both nodes have one name");
    let web = &inventory.containers["web"];
    for line in ["image nginx:1.27.2", "port 80:80 80", "listens 80/tcp", "LOG_LEVEL=info", "label team=shop"]
    {
        assert!(web.iter().any(|own| own == line), "{line} is missing in {web:#?}");
    }
    assert!(inventory.flows.iter().any(|flow| flow.starts_with("box internet 443/tcp direct stated")));
    assert!(inventory.answers.contains(&"internet to box: No".to_owned()), "{:#?}", inventory.answers);
    let folder = tempfile::tempdir().unwrap();
    assert!(program::write(SMALL, &folder.path().join("out")).unwrap() > 10);
    let formats = program::formats(SMALL).unwrap();
    assert!(formats[0].contains("\"findings\"") && formats[1].contains("\"runs\""));
    assert!(formats[3].contains("nginx:1.27.2") && formats[5].contains("name: small"));
    assert_eq!(formats[6..], ["'it'\\''s'", "\"a: b\"", "012345"]);
}

#[test]
fn a_program_written_against_0_1_1_builds_and_runs() {
    let (old, new) = (web_aws(), web_aws().replace("count: 3", "count: 2"));
    let lines = [
        program_0_1_1::describe(&old),
        program_0_1_1::describe(&SMALL.replace("count: 2", "count: 1")),
        program_0_1_1::update(&topology(&old), &topology(&new)).unwrap(),
        program_0_1_1::open_ports(&host("docker-28.5")).unwrap(),
    ]
    .concat();
    for line in [
        "on AWS",
        "public TLS on 443",
        "shlink: container, own network, restarted, needs one",
        "shlink: checks 8080/rest/health",
        "shlink: requires cache",
        "web: KEY is the secret KEY",
        "22/tcp from 203.0.113.0/24",
        "inside to shlink: stream, published 8080, stated, all",
        "front is open on 1 paths",
        "one part takes down a server",
        "uninstall app-3",
        "AWS loses a resource",
        "script nodes/web-1/install.sh",
        "22/tcp on the host",
        "8080/tcp forwarded",
    ] {
        assert!(lines.iter().any(|own| own == line), "{line} is missing in {lines:#?}");
    }
}

#[test]
fn a_program_written_against_0_1_2_builds_and_runs() {
    let generated = program_0_1_2::generate().unwrap();
    assert!(generated.contains("# From the inventory.\n"), "{generated}");
    let kubernetes = include_str!("../../examples/rancher-rke2/topology.yaml");
    let lines = [
        program_0_1_2::describe(&generated).unwrap(),
        program_0_1_2::describe(program_0_1_2::ENVIRONMENTS).unwrap(),
        program_0_1_2::describe(kubernetes).unwrap(),
    ]
    .concat();
    for line in [
        "web-1 has Docker",
        "environment staging",
        "migrate runs once",
        "report runs at *-*-* 03:00:00",
        "web waits for migrate",
        "web has the secret KEY",
        "only deploy can install it",
        "migrate runs on n-1",
        "/srv/db is copied to n-2",
        "rke2 with 3 servers",
    ] {
        assert!(lines.iter().any(|own| own == line), "{line} is missing in {lines:#?}");
    }
    assert!(program_0_1_2::mended(&SMALL.replace("publish:", "ports:")).contains("publish:"));
}

#[test]
fn a_program_written_against_0_1_3_builds_and_runs() {
    use program_0_1_3::SITE;
    let moved = SITE.replace("placement: shop-2", "placement: shop-1");
    let lines =
        [program_0_1_3::describe(SITE).unwrap(), program_0_1_3::update(SITE, &moved).unwrap()].concat();
    for line in [
        r#"web is built from app/Dockerfile with {"RUBY": "3.4"}"#,
        "web starts first",
        "web gets the port 21521",
        "db reads DB_PASSWORD once",
        "TYPO is unused",
        "db has to move",
        "0 obstacles",
        "db is interrupted",
        "install shop-2",
    ] {
        assert!(lines.iter().any(|own| own == line), "{line} is missing in {lines:#?}");
    }

    let folder = tempfile::tempdir().unwrap();
    let compose = folder.path().join("compose.yaml");
    let services =
        "services: {web: {build: ./app, image: 'web:${TAG}', environment: {DB_PASSWORD: k3Jx9qLm2v}}}";
    std::fs::write(&compose, services).unwrap();
    let (text, secrets) = program_0_1_3::import_project(&compose).unwrap();
    assert!(text.contains("web:1.4.2") && text.contains("build: app"), "{text}");
    assert_eq!(secrets, ["DB_PASSWORD"]);

    // A missing ssh, or else the missing configuration file, stops it before any connection.
    let refusal = program_0_1_3::operate(SITE, &folder.path().join("absent"), std::sync::mpsc::channel().0)
        .unwrap_err();
    let refusal = refusal.to_string();
    assert!(refusal.contains("`ssh` cannot be started") || refusal.contains("absent"), "{refusal}");
}

#[test]
fn a_program_written_against_0_1_4_builds_and_runs() {
    let folder = tempfile::tempdir().unwrap();
    let lines = [
        program_0_1_4::describe(program_0_1_4::SITE).unwrap(),
        program_0_1_4::rehearse(&folder.path().join("survey.json")).unwrap(),
    ]
    .concat();
    for line in [
        "shop.example.com/admin on 443 goes to admin: only for office",
        "www.example.com on 443 leads to shop.example.com",
        "the internet reaches shop.example.com",
        "shop-2 is part of shop",
        "line 3: unknown key `engin`",
        "web runs on shop-2: example/shop:1.0",
        "healthy after the first deployment",
        "the survey plans: install shop-1",
        "failed, and shop-1 runs example/shop:1.0",
        "web does not answer on shop-2",
        "db has to move: data-elsewhere",
        "an unknown service",
    ] {
        assert!(lines.iter().any(|own| own == line), "{line} is missing in {lines:#?}");
    }
}

#[test]
fn a_program_written_against_0_1_5_builds_and_runs() {
    use program_0_1_5::{SERVERS, describe, rehearse};
    let lines = [describe(SERVERS).unwrap(), rehearse(SERVERS).unwrap()].concat();
    for line in [
        "s2 has rgen-mesh at 198.51.100.42",
        "db has 3 members of version 17",
        "db keeps its writes without s1",
        "nodes/s1/mesh/mesh.conf is deployed",
        "it runs mesh",
        "healthy without s3: false",
    ] {
        assert!(lines.iter().any(|own| own == line), "{line} is missing in {lines:#?}");
    }
}

#[test]
fn the_example_programs_of_0_1_6_build_and_run() {
    assert_eq!(in_rust_0_1_6::three_servers::cluster().unwrap().to_topology().unwrap().nodes.len(), 3);
    assert!(in_rust_0_1_6::rancher::cluster().unwrap().to_yaml().contains("mgmt-host"));
    let folder = tempfile::tempdir().unwrap();
    let hosts = top().join("tests/released/0.1.6/examples/inventory/hosts.csv");
    inventory_0_1_6::run(&hosts, folder.path(), &mut std::io::sink()).unwrap();
    assert!(folder.path().join("prometheus/targets.json").is_file());
}

/// The released programs saved these surveys in the labs `released`, from real machines.
#[test]
fn surveys_of_the_releases_give_their_plans() {
    for (version, name, tasks) in [
        ("0.1.4", "release", ["run-job n-1", "install n-1", "install n-2"].as_slice()),
        ("0.1.4", "rollback", &["install n-1", "install n-2"]),
        ("0.1.4", "restore", &["restore shop-1"]),
        ("0.1.5", "release", &["run-job n-1", "install n-1", "install n-2"]),
        ("0.1.5", "rollback", &["install n-1", "install n-2"]),
        ("0.1.5", "restore", &["restore shop-1"]),
        ("0.1.5", "restart-database", &["restart s1", "restart s2", "restart s3"]),
    ] {
        let path = top().join(format!("tests/released/{version}/surveys/{name}.json"));
        let plan = rancher_gen::deploy::replay(&std::fs::read_to_string(path).unwrap()).unwrap();
        let planned: Vec<_> =
            plan.tasks.iter().map(|task| format!("{} {}", task.action, task.node)).collect();
        assert!(plan.obstacles.is_empty(), "{name}: {:?}", plan.obstacles);
        for task in tasks {
            assert!(
                planned.iter().any(|planned| planned == task),
                "{name}: {task} is missing in {planned:#?}"
            );
        }
    }
}
