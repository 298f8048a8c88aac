//! Times `deploy` beside a loop of `ssh` with `docker compose up --wait`, on three machines of the test lab. It needs root,
//! and `tests/install labs`.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::print_stdout, missing_docs)]
#![allow(clippy::case_sensitive_file_extension_comparisons)]

#[path = "../../tests/support"]
#[allow(dead_code, unreachable_pub, reason = "the benchmark uses only some of the helpers")]
mod support {
    pub mod cli;
    pub mod cluster;
    pub mod cost;
    pub mod examples;
    pub mod netns;
    pub mod tools;
    pub mod tree;
    pub mod wait;
}

use std::time::Instant;

use support::cluster::{Cluster, People, on_machines};
use support::cost::Cost;
use support::tools::{feed, run};

const MACHINES: [(&str, &str); 3] =
    [("n-1", "10.50.1.11/24"), ("n-2", "10.50.1.12/24"), ("n-3", "10.50.1.13/24")];

/// A web server that starts and stops at once, with a health check every second.
const TOPOLOGY: &str = "
name: bench
network: {name: rack, cidr: 10.50.0.0/16, subnets: {lan: {cidr: 10.50.1.0/24}}}
endpoints: {operator: {addresses: 10.50.1.70, traffic-to: ['n:22', web]}}
nodes: {n: {count: 3, first-address: 10.50.1.11, os: debian-12, engine: docker-20.10.24, interfaces: eth0}}
services:
  web:
    image: lab/web:TAG
    command: [/busybox, httpd, -f]
    stop-signal: SIGKILL
    publish: ['8080:80']
    health: {probe: {command: [/busybox, wget, -qO-, 'http://127.0.0.1/']}, interval: 1s}
";

/// The same for the loop.
const COMPOSE: &str = "
services:
  web:
    image: lab/web:${TAG}
    command: [/busybox, httpd, -f]
    stop_signal: SIGKILL
    ports: ['8081:80']
    healthcheck: {test: [CMD, /busybox, wget, -qO-, 'http://127.0.0.1/'], interval: 1s}
";

const ROUNDS: usize = 7;

fn main() {
    let cluster = Cluster::new(&People { operator: "10.50.1.70/24", stranger: "10.50.1.99/24" }, &MACHINES);
    let prepare = format!(
        "cat >/root/compose.yaml && mkdir /tmp/image && cd /tmp/image && cp {}/bin/busybox . && for tag in $(seq 0 $(({ROUNDS} + 1))); do \
         echo $tag >index.html && tar --mtime=@1 --sort=name -c . | docker import - lab/web:$tag; done",
        on_machines("docker")
    );
    for (node, _) in MACHINES {
        feed(&mut cluster.machines[node].command(&prepare), COMPOSE);
    }
    let with_loop = |tag: usize| {
        for (_, address) in MACHINES {
            let (address, up) =
                (address.trim_end_matches("/24"), format!("TAG={tag} docker compose up --wait"));
            run(cluster
                .operator
                .command("ssh")
                .args(["-F", "ssh_config", address, &up])
                .current_dir(cluster.desk()));
        }
    };
    let with_deploy = |tag: usize| drop(cluster.deploy(&TOPOLOGY.replace("TAG", &tag.to_string()), ""));
    let tools: [&dyn Fn(usize); 2] = [&with_loop, &with_deploy];
    // For a new tag and for the same one, the times of each tool. The first round installs.
    let mut times: [[Vec<f64>; 2]; 2] = Default::default();
    for tag in 0..=ROUNDS {
        for (tool, seconds) in times.iter_mut().flat_map(|case| tools.iter().zip(case)) {
            let start = Instant::now();
            tool(tag);
            seconds.extend((tag > 0).then(|| start.elapsed().as_secs_f64()));
        }
    }
    println!("| change | the loop | `deploy` | ratio |\n| --- | ---: | ---: | ---: |");
    for (name, case) in ["a new tag", "none"].into_iter().zip(times) {
        let [peer, deploy] = case.map(|mut seconds| {
            seconds.sort_by(f64::total_cmp);
            seconds[ROUNDS / 2]
        });
        println!("| {name} | {peer:.1} s | {deploy:.1} s | {:.2} |", deploy / peer);
    }
    // Tracing slows the machines down, so this has a round of its own. The nodes have never run this tag.
    let Cost { processes, docker_calls, sent_kilobytes } = Cost::of(&cluster, || with_deploy(ROUNDS + 1));
    println!(
        "\nA new tag: {processes} processes, {docker_calls} calls of `docker`, {sent_kilobytes} kB sent"
    );
}
