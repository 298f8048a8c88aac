//! A user who sets no option and reads no warning loses no data and exposes nothing.

use std::fs;

use rancher_gen::output::{Selection, render_report};
use rancher_gen::template::Templates;
use rancher_topology::{Severity, validate};

use crate::support::cli::{Ran, rancher_gen};
use crate::support::edit::Edit as _;
use crate::support::examples::{file, terraform_tree};
use crate::support::tree::on_disk;

const HEAD: &str = "name: club
nodes:
  app:
    os: debian-13
    engine: docker-29
    hosts: {a: {address: 10.0.0.2, public: 203.0.113.17}, b: {address: 10.0.0.3, public: 203.0.113.18}}
endpoints:
  admins: {addresses: 198.51.100.0/24, traffic-to: 'app:22'}
";

const DATABASE: &str = "image: 'postgres:17.6', placement: a, environment: {POSTGRES_PASSWORD: {secret: DB}}";

fn with_service(keys: &str) -> String {
    format!("{HEAD}services:\n  one: {{{keys}}}\n")
}

fn run(folder: &tempfile::TempDir, command: &str) -> Ran {
    rancher_gen(folder.path(), &command.split(' ').collect::<Vec<_>>())
}

fn write(folder: &tempfile::TempDir, name: &str, text: &str) {
    fs::write(folder.path().join(name), text).unwrap();
}

#[test]
fn a_finding_is_an_error_if_it_means_lost_data_a_leak_or_a_false_answer() {
    use Severity::{Error, Warning};
    let app = |keys: &str| with_service(&format!("image: 'app:1.0', placement: a, {keys}"));
    let variable = |entry: &str| app(&format!("environment: {{{entry}}}"));
    let open = |server: &str| {
        with_service(&format!("{DATABASE}, volumes: 'db:/var/lib/postgresql/data', publish: '5432:5432'"))
            .edited(
                "endpoints:\n",
                &format!("endpoints:\n  all: {{addresses: internet, traffic-to: '{server}'}}\n"),
            )
    };
    for (text, id, severity) in [
        (with_service(DATABASE), "data-without-volume", Error),
        (with_service("image: 'app:1.0', schedule: '@daily'"), "job-on-each-node", Error),
        (
            with_service("image: 'mysql:8.4', placement: app, volumes: 'db:/var/lib/mysql'"),
            "data-divided",
            Error,
        ),
        (open("one"), "world-open", Error),
        (open("app:22"), "world-open", Warning),
        (open("app:22-6000"), "world-open", Error),
        (variable("DB_PASSWORD: '${DB_PASSWORD}'"), "literal-placeholder", Error),
        (variable("URL: 'postgres://${DB_USER}:${X}@db.example.com/'"), "literal-placeholder", Error),
        (variable("REGION: '${REGION}'"), "literal-placeholder", Warning),
        (variable("LOGIN: '${{ secrets.LOGIN }}'"), "reference-not-expanded", Error),
        (variable("NAME: '${{ nodes }}'"), "reference-not-expanded", Warning),
        (app("command: [sh, -c, 'exec app --password \"$$WORD\"']"), "doubled-dollar", Error),
        (app("command: [sh, -c, 'exec app --name \"$$HOSTNAME\"']"), "doubled-dollar", Warning),
        (variable("ENCRYPTION_KEY: change-me"), "possible-secret", Error),
        (variable("CACHE_KEY: a1b2c3d4e5f6a7b8c9"), "possible-secret", Warning),
        (variable("URL: 'smtp://a:${{ secret MAIL }}@mail.example.com'"), "secret-encoding", Error),
    ] {
        let report = validate(&text);
        let of_lint = report.findings.iter().filter(|finding| finding.id == id);
        assert_eq!(of_lint.map(|finding| finding.severity).min(), Some(severity), "{id} in {text}");
        let rendered = render_report(&report, &Templates::embedded(), &Selection::only(["compose"])).unwrap();
        assert_eq!(rendered.is_some(), severity == Warning, "{text}{:#?}", report.findings);
    }
}

#[test]
fn an_error_leaves_the_folder_as_it_is_until_the_file_accepts_it() {
    let folder = tempfile::tempdir().unwrap();
    write(&folder, "club.yaml", HEAD);
    assert_eq!(run(&folder, "render club.yaml --out out").code, Some(0));
    let before = on_disk(&folder.path().join("out"));

    write(&folder, "club.yaml", &with_service(DATABASE));
    for options in ["", " --only compose", " --node a", " --force", " --diff"] {
        let ran = run(&folder, &format!("render club.yaml --out out{options}"));
        assert_eq!((ran.code, ran.out.as_str()), (Some(1), ""), "{options}");
        assert!(ran.err.contains("add `/srv/one:/var/lib/postgresql/data` to `volumes`"), "{}", ran.err);
        assert_eq!(on_disk(&folder.path().join("out")), before);
    }

    write(
        &folder,
        "club.yaml",
        &with_service(&format!("{DATABASE}, allow: {{data-without-volume: A test}}")),
    );
    assert_eq!(run(&folder, "render club.yaml --out out").code, Some(0));
}

#[test]
fn a_part_of_the_outputs_leaves_no_other_one_stale() {
    for first_options in ["", " --only iptables"] {
        let folder = tempfile::tempdir().unwrap();
        write(&folder, "club.yaml", HEAD);
        run(&folder, &format!("render club.yaml --out out{first_options}"));
        write(&folder, "club.yaml", &HEAD.edited("198.51.100.0", "192.0.2.0"));
        assert_eq!(run(&folder, "render club.yaml --out out --only compose --force").code, Some(2));
        let ran = run(&folder, "render club.yaml --out out --only compose");
        assert!(ran.code == Some(0) && ran.err.contains("iptables"), "{ran:?}");
        let rules = fs::read_to_string(folder.path().join("out/nodes/b/iptables/complete/rules.v4")).unwrap();
        assert!(rules.contains("192.0.2.0/24") && !rules.contains("198.51.100."), "{rules}");
        assert_eq!(run(&folder, &format!("render club.yaml --out out --check{first_options}")).code, Some(0));
    }
}

/// The errors advise these edits, and a rollback undoes them. Neither may start a running server on an empty folder.
#[test]
fn a_new_volume_or_host_name_is_refused_until_the_data_is_ready() {
    let queue = "image: 'rabbitmq:4.1.4', placement: a, volumes: 'queue:/var/lib/rabbitmq'";
    let named = format!("{queue}, environment: {{RABBITMQ_NODENAME: rabbit}}");
    let keeper = "image: 'zookeeper:3.9.3', placement: a, volumes: ['snapshots:/data'";
    for (old, new) in [
        (DATABASE.to_owned(), format!("{DATABASE}, volumes: 'db:/var/lib/postgresql/data'")),
        (
            format!("{DATABASE}, volumes: 'db:/var/lib/postgresql'"),
            format!("{DATABASE}, volumes: 'db:/var/lib/postgresql/data'"),
        ),
        (format!("{keeper}]"), format!("{keeper}, 'log:/datalog']")),
        (format!("{DATABASE}, volumes: 'db:/var/lib/postgresql/data'"), DATABASE.to_owned()),
        (format!("{keeper}, 'log:/datalog']"), format!("{keeper}]")),
        (queue.to_owned(), format!("{queue}, hostname: queue")),
        (format!("{named}, hostname: old"), format!("{named}, hostname: new")),
        (queue.to_owned(), format!("{queue}, environment: {{RABBITMQ_NODENAME: rabbit@localhost}}")),
    ] {
        let folder = tempfile::tempdir().unwrap();
        write(&folder, "old.yaml", &with_service(&old));
        write(&folder, "new.yaml", &with_service(&new));
        let plan = run(&folder, "plan old.yaml new.yaml").out;
        let refusals = plan.split_once("WITHOUT IT, DEPLOY REFUSES").map_or("", |(_, rest)| rest);
        assert!(refusals.contains("\n--leave one "), "{new}\n{plan}");
    }

    let folder = tempfile::tempdir().unwrap();
    write(&folder, "old.yaml", &with_service(&format!("{queue}, hostname: mq")));
    let same_name = format!("{queue}, hostname: mq, environment: {{RABBITMQ_NODENAME: rabbit@mq}}");
    write(&folder, "new.yaml", &with_service(&same_name));
    let plan = run(&folder, "plan old.yaml new.yaml").out;
    assert!(plan.contains("replaces one") && !plan.contains("--leave"), "{plan}");
}

#[test]
fn terraform_keeps_each_root_volume_with_data() {
    let is_kept = |pool: &str, service: &str| {
        let text = format!(
            "name: club
network: {{name: vpc, provider: aws, cidr: 10.20.0.0/16, subnets: {{a: {{cidr: 10.20.1.0/24, zone: eu-central-1a}}}}}}
nodes: {{app: {{first-address: 10.20.1.10, os: debian-13, engine: docker-29{pool}}}}}
services: {{one: {{{service}}}}}"
        );
        let tree = terraform_tree(&text);
        let nodes = file(&tree, "terraform/nodes-app.tf");
        let is_kept = nodes.contains("delete_on_termination = false");
        assert_ne!(nodes.contains("root_block_device[0].delete_on_termination"), is_kept, "{nodes}");
        is_kept
    };
    let disk = ", data-disk: {size: 10, mount: /srv}";
    for (pool, service, expected) in [
        ("", "image: 'app:1.0'", false),
        ("", "image: 'app:1.0', volumes: 'uploads:/data'", true),
        ("", "image: 'app:1.0', volumes: 'cache:/data', disposable: cache", false),
        ("", "image: 'postgres:17.6'", true),
        (disk, "image: 'app:1.0', volumes: '/srv/uploads:/data'", false),
        (disk, "image: 'app:1.0', volumes: '/opt/uploads:/data'", true),
    ] {
        assert_eq!(is_kept(pool, service), expected, "{pool} {service}");
    }
}

#[test]
fn import_opens_no_database_to_the_internet() {
    let folder = tempfile::tempdir().unwrap();
    let compose = "services:
  web: {image: 'nginx:1.29.1', ports: ['80:80']}
  db: {image: 'postgres:17.6', ports: ['15432:5432'], volumes: ['/srv/db:/var/lib/postgresql/data']}
  cache: {image: 'redis:8.2.1', ports: ['6379:6379']}
";
    write(&folder, "compose.yaml", compose);
    let ran = run(&folder, "import compose.yaml --node a=203.0.113.17/32 --out club.yaml");
    assert_eq!(ran.code, Some(0), "{ran:?}");
    for (server, code) in [("web", 0), ("db", 1), ("cache", 1)] {
        assert_eq!(run(&folder, &format!("reach club.yaml internet {server}")).code, Some(code), "{server}");
    }
    let text = fs::read_to_string(folder.path().join("club.yaml")).unwrap();
    assert_eq!(text.matches("stays closed").count(), 2, "{text}");
    assert_eq!(run(&folder, "render club.yaml --out out").code, Some(0));
}

#[test]
fn import_keeps_a_database_open_to_its_other_nodes_and_accepts_no_loss_of_data() {
    let folder = tempfile::tempdir().unwrap();
    for (project, service) in
        [("api", "image: 'api:1.0'"), ("db", "image: 'postgres:17.6', ports: ['5432:5432']")]
    {
        fs::create_dir(folder.path().join(project)).unwrap();
        write(
            &folder,
            &format!("{project}/compose.yaml"),
            &format!("services: {{{project}: {{{service}}}}}"),
        );
    }
    let ran = run(&folder, "import api db --node a=10.0.1.10/24 --node b=10.0.1.11/24 --out club.yaml");
    assert!(ran.code == Some(1) && ran.err.contains("data-without-volume"), "{ran:?}");
    for (client, code) in [("a", 0), ("internet", 1)] {
        assert_eq!(run(&folder, &format!("reach club.yaml {client} db")).code, Some(code), "{client}");
    }
}
