//! `examples/django` on one server, judged by clients on the internet: neither a busy worker nor a release fails a request.

use std::fs;
use std::io::{BufRead as _, BufReader, Read as _};
use std::process::{Command, Stdio};

use crate::support::builder::BUILDER;
use crate::support::cli::assert_says;
use crate::support::cluster::{Cluster, People, System, on_machines};
use crate::support::edit::Edit as _;
use crate::support::examples::top;
use crate::support::tools::{program, run};

const SERVER: &str = "docs-1";

/// The lab has no certificate authority.
const OWN_CERTIFICATE: &str =
    "load-balancers: {sites: {listeners: {listen: 443/https, certificate-secret: SITE_PEM}}}\n";

/// The old version knows no title, and still inserts rows.
const SECOND_MIGRATION: &str = r#"from django.db import migrations, models

class Migration(migrations.Migration):
    dependencies = [("documents", "0001_initial")]
    operations = [migrations.AddField("document", "title", models.TextField(null=True))]
"#;

#[test]
fn slow_uploads_a_locked_table_and_a_release_fail_no_request() {
    let cluster = lab();
    let printed = cluster.ends_with(0, "deploy --yes --secrets secrets.env");
    assert_says(&printed, "Applying documents.0001_initial... OK");

    run(&mut client(&cluster, "upload first.bin 0"));
    run(&mut client(&cluster, "download first.bin 1"));
    assert_ne!(cluster.run(SERVER, "docker exec web id -u"), "0");

    // Each of these occupies the only worker, so the health checks time out too.
    let started = || cluster.run(SERVER, "docker inspect -f '{{.State.StartedAt}}' web");
    let first_start = started();
    let longest = with_visitors(&cluster, || run(&mut client(&cluster, "upload slow.bin 16")));
    assert!(longest >= 10, "no request waited for the upload: {longest} s");
    let lock = "docker exec db psql -U documents -c 'lock table documents_document; select pg_sleep(14)'";
    let longest = with_visitors(&cluster, || cluster.run(SERVER, lock));
    assert!(longest >= 10, "no request waited for the table: {longest} s");
    assert_eq!(started(), first_start);

    add_titles(&cluster);
    with_visitors(&cluster, || {
        let printed = cluster.ends_with(0, "deploy --yes");
        assert_says(&printed, "Applying documents.0002_title... OK");
        printed
    });
    assert_says(&run(&mut client(&cluster, "page")), "<h1>Documents with titles</h1>");
    run(&mut client(&cluster, "download first.bin 1"));
}

/// Boots the server and the operator's Docker, each with a stand-in for its base image, and copies the example to the operator.
fn lab() -> Cluster {
    // With this prefix, all public addresses are on one link.
    let people = People { operator: "198.51.100.200/4", stranger: "192.0.2.50/4" };
    let mut cluster = Cluster::new(&people, &[(SERVER, "203.0.113.17/4")]);
    cluster.add_builder(System::Debian12, "198.51.100.201/4");
    cluster.run(BUILDER, &format!("docker import {}/python.tar python:3.13-slim", on_machines("django")));
    cluster.run(SERVER, "systemctl unmask haproxy");
    cluster.build(SERVER, "postgres:17.6", include_str!("postgres"));

    // The operator's folder also has the disks of the machines, so the build gets a folder of its own.
    let source = cluster.desk().join("site");
    run(program("cp").arg("-r").arg(top().join("examples/django")).arg(&source));
    let topology = fs::read_to_string(source.join("topology.yaml"))
        .unwrap()
        .edited("os: debian-13, engine: docker-29", "os: debian-12, engine: docker-20.10.24")
        .edited("build: .", "build: site");
    cluster.write(&(topology + OWN_CERTIFICATE + "container-firewall: enforce\n"));

    let request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout site.key -out site.crt \
                   -subj /CN=docs.example.com -addext subjectAltName=DNS:docs.example.com";
    run(program("openssl").args(request.split(' ')).current_dir(cluster.desk()));
    let pem = ["site.crt", "site.key"].map(|name| fs::read_to_string(cluster.desk().join(name)).unwrap());
    let secrets =
        format!("SECRET_KEY=a-long-key\nDB_PASSWORD=a-long-password\nSITE_PEM='{}'\n", pem.concat());
    fs::write(cluster.desk().join("secrets.env"), secrets).unwrap();
    cluster
}

/// Edits the source: a new column with its migration, and another heading.
fn add_titles(cluster: &Cluster) {
    let application = cluster.desk().join("site/documents");
    let edit = |path: &str, old: &str, new: &str| {
        let path = application.join(path);
        fs::write(&path, fs::read_to_string(&path).unwrap().replace(old, new)).unwrap();
    };
    edit("models.py", "    file =", "    title = models.TextField(null=True)\n    file =");
    edit("templates/documents/index.html", "<h1>Documents", "<h1>Documents with titles");
    fs::write(application.join("migrations/0002_title.py"), SECOND_MIGRATION).unwrap();
}

fn client(cluster: &Cluster, words: &str) -> Command {
    let mut command = cluster.stranger.command("/usr/bin/python3");
    command
        .arg("-u")
        .arg(top().join("tests/machines/django/client.py"))
        .args(words.split(' '))
        .current_dir(cluster.desk());
    command
}

/// Does some work while visitors read and upload. None of their requests may fail. Returns the seconds of the longest one.
#[track_caller]
fn with_visitors(cluster: &Cluster, work: impl FnOnce() -> String) -> u32 {
    // The visitors end when their input closes, so also if the work panics.
    let mut visitors = client(cluster, "visit").stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    let mut output = BufReader::new(visitors.stdout.take().unwrap());
    let mut line = String::new();
    output.read_line(&mut line).unwrap();
    assert_eq!(line, "started\n");

    let printed = work();

    drop(visitors.stdin.take());
    let mut text = String::new();
    output.read_to_string(&mut text).unwrap();
    assert!(visitors.wait().unwrap().success(), "{text}");
    let (longest, failures) = text.split_once('\n').unwrap();
    // The proxy logs which side has ended a failed request.
    let logs = "journalctl -u haproxy -u docker -o short-unix | tail -n 25; \
                docker events --since 5m --until $(date +%s) -f type=container --format '{{.TimeNano}} {{.Action}} {{.Actor.Attributes.name}}' \
                | grep -v exec_ | tail -n 25; docker logs -t --tail 15 web 2>&1";
    assert_eq!(failures, "", "{printed}\n{}", cluster.run(SERVER, logs));
    longest.parse().unwrap()
}
