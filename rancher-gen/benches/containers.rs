//! Counts the requests per second between two containers with `container-firewall`, beside the same two on a shared bridge.
//! It needs root, and `tests/install benchmarks`.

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

use support::cluster::{Cluster, People, on_machines};
use support::tools::feed;

const TOPOLOGY: &str = "
name: bench
nodes: {app: {os: debian-12, engine: docker-20.10.24, hosts: {NODE: ADDRESS}}}
endpoints: {operator: {addresses: 10.50.1.70, traffic-to: 'app:22'}}
services:
  server: {image: 'lab/server:1', command: /script, listen: 3000}
  client: {image: 'lab/idle:1', traffic-to: server}
";

/// nginx with a short answer, so that the kernel does much of the work.
const SERVER: &str = r#"#!/bin/sh
mkdir -p /var/lib/nginx /var/log/nginx
echo 'daemon off; user root; events {} http { access_log off; keepalive_requests 1000000; server { listen 3000; return 200 "ok"; } }' >/nginx.conf
exec /nginx -c /nginx.conf
"#;

/// Each node is a separate cluster, and has this key.
const NODES: [(&str, &str, &str); 3] = [
    ("shared", "10.50.1.11", ""),
    ("filtered", "10.50.1.12", "container-firewall: enforce\n"),
    ("routed", "10.50.1.13", "container-firewall: enforce\n"),
];
const ROUNDS: usize = 9;

fn main() {
    let people = People { operator: "10.50.1.70/24", stranger: "10.50.1.99/24" };
    let mut cluster = Cluster::new(&people, &[]);
    for (node, address, key) in NODES {
        cluster.add(node, &format!("{address}/24"));
        let build = format!(
            "cat >/tmp/script && chmod +x /tmp/script && id=$(docker create lab/idle:1) && docker cp /tmp/script $id:/script && \
             docker cp {}/usr/sbin/nginx $id:/nginx && docker commit $id lab/server:1 && docker rm $id",
            on_machines("nginx")
        );
        feed(&mut cluster.machines[node].command(&build), SERVER);
        cluster.deploy(&(TOPOLOGY.replace("NODE", node).replace("ADDRESS", address) + key), "");
    }
    // Without our chains, only the cost of two networks remains.
    cluster.run("routed", "systemctl stop rancher-gen-guard@node.timer rancher-gen-guard@node && iptables -t mangle -D PREROUTING -j RANCHER-GEN");

    println!("| connections | shared bridge | `container-firewall` | ratio | ratio without its chains |");
    println!("| --- | ---: | ---: | ---: | ---: |");
    for (title, header) in [("kept open", "keep-alive"), ("one for each request", "close")] {
        let mut rates: [Vec<f64>; 3] = Default::default();
        for _ in 0..ROUNDS {
            for ((node, ..), rates) in NODES.iter().zip(&mut rates) {
                rates.push(requests_per_second(&cluster, node, header));
            }
        }
        let [shared, filtered, routed] = rates.map(|mut rates| {
            rates.sort_by(f64::total_cmp);
            rates[ROUNDS / 2]
        });
        println!(
            "| {title} | {shared:.0} | {filtered:.0} | {:.2} | {:.2} |",
            filtered / shared,
            routed / shared
        );
    }
}

/// Runs wrk with 32 connections in the network namespace of the client.
fn requests_per_second(cluster: &Cluster, node: &str, connection_header: &str) -> f64 {
    let tools = on_machines("proxies");
    let wrk = format!(
        "address=$(docker inspect -f '{{{{range .NetworkSettings.Networks}}}}{{{{.IPAddress}}}}{{{{end}}}}' server)
         LD_LIBRARY_PATH={tools}/usr/lib/{}-linux-gnu nsenter -n -t $(docker inspect -f '{{{{.State.Pid}}}}' client) \
         {tools}/usr/bin/wrk -t1 -c32 -d3s -H 'Connection: {connection_header}' http://$address:3000/",
        std::env::consts::ARCH
    );
    let report = cluster.run(node, &wrk);
    assert!(!report.contains("Non-2xx"), "{report}");
    let line = report.lines().find(|line| line.starts_with("Requests/sec")).expect(&report);
    line.split_whitespace().nth(1).unwrap().parse().unwrap()
}
