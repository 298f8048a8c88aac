//! Times `deploy` beside the playbook of version 0.1.1, on three machines of the test lab. It needs root, and
//! `tests/install machine-tests`.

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

use std::process::Command;
use std::time::Instant;

use support::cluster::{Cluster, People};
use support::tools::{installed, run};

const MACHINES: [(&str, &str); 3] =
    [("n-1", "10.50.1.11/24"), ("n-2", "10.50.1.12/24"), ("n-3", "10.50.1.13/24")];

/// Two replicas and a cache, which start and stop at once.
const TOPOLOGY: &str = "
name: bench
network: {name: rack, cidr: 10.50.0.0/16, subnets: {lan: {cidr: 10.50.1.0/24}}}
endpoints: {operator: {addresses: 10.50.1.70, traffic-to: ['n:22']}}
nodes: {n: {count: 3, first-address: 10.50.1.11, os: debian-12, engine: docker-20.10.24, interfaces: eth0}}
x-server: &server
  command: [redis-server, --protected-mode, 'no', --save, '']
  health: {probe: {tcp: 6379}}
services:
  cache: {<<: *server, image: 'lab/servers:1', placement: n-1, publish: ['6379:6379']}
  app: {<<: *server, image: 'lab/app:TAG', placement: [n-2, n-3], publish: ['8080:6379'], traffic-to: cache}
";

const ROUNDS: usize = 3;

fn main() {
    let mut cluster =
        Cluster::new(&People { operator: "10.50.1.70/24", stranger: "10.50.1.99/24" }, &MACHINES);
    // The playbook of 0.1.1 fails with ansible-core 2.19 and later.
    cluster.ansible = "ansible-oldest";
    for (node, _) in MACHINES {
        cluster.run(node, "for tag in 1 2; do docker tag lab/servers:1 lab/app:$tag; done");
    }
    let time = |is_playbook: bool, tag: &str| {
        let (topology, start) = (TOPOLOGY.replace("TAG", tag), Instant::now());
        if is_playbook {
            cluster.write(&topology);
            let mut render = Command::new(installed("released/0.1.1/rancher-gen"));
            run(render.args(["render", "topology.yaml", "--out", "rendered"]).current_dir(cluster.desk()));
            cluster.update(&cluster.desk().join("rendered"), &[]);
        } else {
            cluster.deploy(&topology, "");
        }
        let seconds = start.elapsed().as_secs_f64();
        println!("{}, tag {tag}: {seconds:.1} s", if is_playbook { "playbook" } else { "deploy" });
        seconds
    };
    // For each tool, the times without a change and with a new tag.
    let mut times: [[Vec<f64>; 2]; 2] = Default::default();
    for _ in 0..ROUNDS {
        for (is_playbook, [same, new]) in [true, false].into_iter().zip(&mut times) {
            // Each tool installs its own files first.
            time(is_playbook, "1");
            new.push(time(is_playbook, "2"));
            same.push(time(is_playbook, "2"));
        }
    }
    let [playbook, deploy] = times.map(|cases| {
        cases.map(|mut seconds| {
            seconds.sort_by(f64::total_cmp);
            seconds[ROUNDS / 2]
        })
    });
    println!("| change | playbook of 0.1.1 | `deploy` | ratio |\n| --- | ---: | ---: | ---: |");
    for (name, (playbook, deploy)) in ["none", "a new tag"].iter().zip(playbook.iter().zip(deploy)) {
        println!("| {name} | {playbook:.1} s | {deploy:.1} s | {:.2} |", deploy / playbook);
    }
}
