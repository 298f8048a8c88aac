//! Counts the requests per second over HTTPS through the deployed HAProxy, beside Caddy and Traefik on the same machine and in
//! front of the same container. It then releases new versions under that load. It needs root, and `tests/install benchmarks`.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::print_stdout, missing_docs)]
#![allow(clippy::case_sensitive_file_extension_comparisons)]

#[path = "../../tests/support"]
#[allow(dead_code, unreachable_pub, reason = "the benchmark uses only some of the helpers")]
mod support {
    pub mod cli;
    pub mod cluster;
    pub mod examples;
    pub mod netns;
    pub mod tools;
    pub mod tree;
    pub mod wait;
}

use std::fs;
use std::process::{Child, Stdio};

use support::cluster::{Cluster, People, on_machines};
use support::tools::{feed, installed, program, run};

const TOPOLOGY: &str = "
name: bench
nodes: {app: {os: debian-12, engine: docker-20.10.24, hosts: {n-1: 10.50.1.11}}}
endpoints: {operator: {addresses: 10.50.1.70, traffic-to: ['app:22', 'app:8443', 'app:9443']}}
load-balancers: {sites: {listeners: {listen: 443/https, certificate-secret: TLS}}}
services:
  web: {image: 'lab/web:TAG', domain: shop.example.com, listen: 3000, publish: '3000:3000', health: /up}
";

/// nginx with a short answer, so that the proxies do most of the work.
const SERVER: &str = r#"#!/bin/sh
mkdir -p /var/lib/nginx /var/log/nginx
echo 'daemon off; user root; events {} http { access_log off; keepalive_requests 1000000; server { listen 3000; return 200 "TAG"; } }' >/nginx.conf
exec /nginx -c /nginx.conf
"#;

const CADDY: &str = "{
admin off
auto_https off
}
:8443 {
tls /root/both.pem /root/both.pem
reverse_proxy 10.50.1.11:3000
}
";

const TRAEFIK: &str = r#"
tls: {stores: {default: {defaultCertificate: {certFile: /root/both.pem, keyFile: /root/both.pem}}}}
http:
  routers: {web: {rule: "PathPrefix(`/`)", service: web, tls: {}}}
  services: {web: {loadBalancer: {servers: [{url: "http://10.50.1.11:3000"}]}}}
"#;

const PROXIES: [(&str, u16); 3] = [("rancher-gen", 443), ("Caddy", 8443), ("Traefik", 9443)];
const ROUNDS: usize = 7;
const RELEASES: usize = 3;

fn main() {
    let people = People { operator: "10.50.1.70/24", stranger: "10.50.1.99/24" };
    let cluster = Cluster::new(&people, &[("n-1", "10.50.1.11/24")]);
    let pem = certificate();
    fs::write(cluster.desk().join("secrets.env"), format!("TLS='{pem}'\n")).unwrap();
    build_images(&cluster);
    cluster.run("n-1", "systemctl unmask haproxy");
    cluster.deploy(&TOPOLOGY.replace("TAG", "0"), "--secrets secrets.env");
    start_peers(&cluster, &pem);

    let mut rates: [Vec<f64>; 3] = Default::default();
    for _ in 0..ROUNDS {
        for ((name, port), rates) in PROXIES.iter().zip(&mut rates) {
            let load = Load::finish(start_load(&cluster, *port, "4s"));
            assert_eq!(load.failures, "", "{name}");
            rates.push(load.per_second);
        }
    }
    let medians = rates.map(|mut rates| {
        rates.sort_by(f64::total_cmp);
        rates[ROUNDS / 2]
    });
    println!("| proxy | requests per second | ours divided by it |\n| --- | ---: | ---: |");
    for ((name, _), median) in PROXIES.iter().zip(medians) {
        println!("| {name} | {median:.0} | {:.2} |", medians[0] / median);
    }

    // The idle connections of the peers would keep the old container waiting.
    cluster.run("n-1", "systemctl stop caddy traefik");
    let client = start_load(&cluster, 443, "1h");
    for tag in 1..=RELEASES {
        let printed = cluster.deploy(&TOPOLOGY.replace("TAG", &tag.to_string()), "");
        assert!(!printed.contains("still has open connections"), "{printed}");
    }
    run(program("kill").args(["-INT", &client.id().to_string()]));
    let load = Load::finish(client);
    assert_eq!(load.failures, "");
    println!("\nNone of {} requests failed in {RELEASES} releases.", load.requests);
}

fn certificate() -> String {
    let request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout - -days 60 -subj /CN=shop.example.com \
                   -addext subjectAltName=DNS:shop.example.com";
    run(program("openssl").args(request.split(' ')))
}

fn build_images(cluster: &Cluster) {
    for tag in 0..=RELEASES {
        let script = format!(
            "cat >/tmp/script && chmod +x /tmp/script && id=$(docker create lab/idle:1) && docker cp /tmp/script $id:/script && \
             docker cp {}/usr/sbin/nginx $id:/nginx && docker commit $id lab/web:{tag} && docker rm $id",
            on_machines("nginx")
        );
        feed(&mut cluster.machines["n-1"].command(&script), &SERVER.replace("TAG", &tag.to_string()));
    }
}

fn start_peers(cluster: &Cluster, pem: &str) {
    for (file, text) in [("both.pem", pem), ("Caddyfile", CADDY), ("traefik.yaml", TRAEFIK)] {
        feed(&mut cluster.machines["n-1"].command(&format!("cat >/root/{file}")), text);
    }
    // The machines of the lab set GOGC. The peers get Go's default, as after an ordinary installation.
    let start =
        |name: &str| format!("systemd-run -u {name} -E GOGC=100 {}/usr/bin/{name}", on_machines("proxies"));
    cluster.run("n-1", &format!("{} run --config /root/Caddyfile", start("caddy")));
    cluster.run(
        "n-1",
        &format!(
            "{} --global.checknewversion=false --global.sendanonymoususage=false \
             --entrypoints.web.address=:9443 --providers.file.filename=/root/traefik.yaml",
            start("traefik")
        ),
    );
    for (_, port) in PROXIES {
        let request = "GET / HTTP/1.0\\r\\nHost: shop.example.com\\r\\n\\r\\n";
        cluster.wait_for(
            "n-1",
            &format!(
                "printf '{request}' | openssl s_client -quiet -connect 10.50.1.11:{port} | grep ' 200 '"
            ),
        );
    }
}

/// Starts wrk with 32 connections.
fn start_load(cluster: &Cluster, port: u16, time: &str) -> Child {
    let mut wrk = cluster.operator.command(installed("proxies/usr/bin/wrk").to_str().unwrap());
    wrk.env("LD_LIBRARY_PATH", installed(&format!("proxies/usr/lib/{}-linux-gnu", std::env::consts::ARCH)));
    wrk.args(["-t1", "-c32", "-d", time, "--timeout", "60s", "-H", "Host: shop.example.com"]);
    wrk.arg(format!("https://10.50.1.11:{port}/")).stdout(Stdio::piped()).spawn().unwrap()
}

/// The report of wrk.
struct Load {
    requests: u64,
    per_second: f64,
    /// Its lines about errors.
    failures: String,
}

impl Load {
    fn finish(wrk: Child) -> Self {
        let report = String::from_utf8(wrk.wait_with_output().unwrap().stdout).unwrap();
        let word = |marker: &str, position: usize| {
            let line = report.lines().find(|line| line.contains(marker)).expect(&report);
            line.split_whitespace().nth(position).unwrap()
        };
        Self {
            requests: word("requests in", 0).parse().unwrap(),
            per_second: word("Requests/sec", 1).parse().unwrap(),
            failures: report
                .lines()
                .filter(|line| line.contains("Non-2xx") || line.contains("Socket errors"))
                .collect(),
        }
    }
}
