//! A new Debian 13 server after one `deploy`. The clock, the mirror and the clients are stand-ins.

mod logins;
mod updates;

use std::io::Read as _;
use std::net::TcpStream;
use std::time::Duration;

use crate::support::cli::assert_says;
use crate::support::cluster::{Cluster, People, System, on_machines};
use crate::support::tools::{installed, program, run};

const PEOPLE: People = People { operator: "203.0.113.200/24", stranger: "203.0.113.250/24" };

const SERVER: &str = "
name: shop
nodes: {all: {os: debian-13, engine: docker-26, hosts: {s1: 203.0.113.11}}}
endpoints:
  admins: {addresses: 203.0.113.200, traffic-to: 'all:22'}
";

const SERVICES: &str = r#"
  visitors: {addresses: internet, traffic-to: holder}
load-balancers:
  sites: {idle-timeout: 4s, listeners: {listen: 443/https, certificate-secret: CERTIFICATE}}
services:
  web: {image: 'python:3.13', command: [python3, -m, http.server, '3000'], stop-signal: SIGKILL, domain: shop.example.com, listen: 3000, health: /}
  holder:
    image: 'python:3.13'
    stop-signal: SIGKILL
    publish: '7000:7000'
    command:
      - python3
      - -c
      - |
        import socket
        server, clients = socket.create_server(("", 7000), backlog=1024), []
        while True:
            clients.append(server.accept()[0])
            clients[-1].send(b"!")
  plain: {run: [sleep, infinity], data: '/etc/plain 100%'}
  admin: {run: [sleep, infinity], privileged: true}
"#;

fn server() -> Cluster {
    let cluster = Cluster::with_system(System::Debian13, &PEOPLE, &[("s1", "203.0.113.11/24")]);
    cluster.run("s1", "echo 'hosts: files' >/etc/nsswitch.conf");
    cluster
}

/// Asserts that `systemd-analyze security` gives these units at most 5 of 10.
#[track_caller]
pub(crate) fn assert_sandboxed(cluster: &Cluster, machine: &str, units: &[&str]) {
    for unit in units {
        let verdict = cluster.run(machine, &format!("systemd-analyze security {unit} | tail -n 1"));
        let exposure: f64 = verdict.split_once(": ").unwrap().1.split(' ').next().unwrap().parse().unwrap();
        assert!(exposure <= 5.0, "{verdict}");
        // The verdict is about the unit's files, which the running process can predate.
        cluster.run(
            machine,
            &format!("grep -qx 'NoNewPrivs:.1' /proc/$(systemctl show -P MainPID {unit})/status"),
        );
    }
}

/// Installs Docker as version 29 would leave it: with a soft limit of 1,024 files.
fn install_limited_engine(cluster: &Cluster) {
    cluster.run(
        "s1",
        &format!(
            "set -e; mkdir -p /etc/systemd/system/containerd.service.d
            printf '[Service]\\nLimitNOFILE=1024:524288\\n' >/etc/systemd/system/containerd.service.d/00-engine.conf
            apt-get -qq update && apt-get -qqy install --no-install-recommends docker.io docker-cli docker-compose
            systemctl start docker; docker import {}/python.tar python:3.13",
            on_machines("django")
        ),
    );
    assert_eq!(cluster.run("s1", "docker run --rm --pull never python:3.13 sh -c 'ulimit -n'"), "1024");
}

/// Writes the operator's `secrets` with a certificate for the site, and `ca.pem` with its authority.
fn issue_certificate(cluster: &Cluster) {
    let script = "set -e; key='-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 60'
        openssl req -x509 $key -subj /CN=lab -addext keyUsage=critical,keyCertSign -keyout ca.key -out ca.pem
        openssl req -x509 $key -subj /CN=shop.example.com -CA ca.pem -CAkey ca.key -keyout site.key -out site.pem \
            -addext subjectAltName=DNS:shop.example.com -addext basicConstraints=CA:FALSE -addext extendedKeyUsage=serverAuth
        echo \"CERTIFICATE='$(cat site.pem site.key)'\" >secrets";
    run(program("bash").args(["-c", script]).current_dir(cluster.desk()));
}

/// Sends a body of twelve chunks to the site, with a pause after each, and returns the status line.
fn upload(cluster: &Cluster, pause: &str) -> String {
    let script = format!(
        "{{ printf 'POST / HTTP/1.1\\r\\nHost: shop.example.com\\r\\nTransfer-Encoding: chunked\\r\\nConnection: close\\r\\n\\r\\n'
          for _ in $(seq 12); do printf '1\\r\\nx\\r\\n'; sleep {pause}; done; printf '0\\r\\n\\r\\n'; }} |
        openssl s_client -quiet -servername shop.example.com -connect 203.0.113.11:443 2>/dev/null | head -n 1"
    );
    run(cluster.stranger.command("bash").args(["-c", &script]))
}

#[test]
fn a_new_server_has_a_strict_proxy_sandboxes_and_enough_files() {
    let cluster = server();
    install_limited_engine(&cluster);
    issue_certificate(&cluster);
    cluster.run("s1", "mkdir '/etc/plain 100%'");
    let file = format!("{SERVER}{SERVICES}");
    cluster.deploy(&file, "--secrets secrets");
    assert!(cluster.deploy(&file, "").starts_with("nothing to do"));
    assert!(!cluster.ends_with(0, "status --audit").contains("differ"));

    let held = cluster.stranger.inside(|| {
        let connect = |_| {
            let mut stream = TcpStream::connect("203.0.113.11:7000").ok()?;
            stream.set_read_timeout(Some(Duration::from_secs(10))).unwrap();
            stream.read_exact(&mut [0]).ok().map(|()| stream)
        };
        (0..5_000).map_while(connect).collect::<Vec<_>>()
    });
    assert_eq!(held.len(), 5_000);
    drop(held);

    assert_sandboxed(&cluster, "s1", &["haproxy", "rancher-gen-run@plain"]);
    for (service, folder, is_writable) in [
        ("plain", "/etc", false),
        ("plain", "/etc/plain 100%", true),
        ("plain", "/srv", true),
        ("admin", "/etc", true),
    ] {
        let write = format!(
            "touch \"/proc/$(systemctl show -P MainPID rancher-gen-run@{service})/root{folder}/written\""
        );
        let has_written = cluster.machines["s1"].command(&write).output().unwrap().status.success();
        assert_eq!(has_written, is_writable, "{service} {folder}");
    }

    // Python's server takes no POST. It answers as soon as it has the headers.
    assert_says(&upload(&cluster, "0"), " 501 ");
    assert_says(&upload(&cluster, "1"), " 408 ");

    let mut sslyze = cluster.stranger.command(installed("sslyze/bin/sslyze").to_str().unwrap());
    sslyze.args([
        "--mozilla_config=intermediate",
        "--certinfo_ca_file=ca.pem",
        "shop.example.com:443{203.0.113.11}",
    ]);
    assert_says(&run(sslyze.current_dir(cluster.desk())), "OK - Compliant");

    let writer = format!("{file}  writer: {{run: [touch, /etc/written]}}\n");
    cluster.deploy_fails(&writer, "", "The sandbox can be the cause");
}
