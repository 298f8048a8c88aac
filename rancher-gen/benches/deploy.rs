//! Times `deploy` and `rollback` beside a loop of `ssh` with `docker compose up --wait`, on machines of the test lab. It needs root,
//! and `tests/install labs`. Numbers among its arguments choose the sizes of the cluster, and `ROUNDS` sets the repetitions.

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
    pub mod site;
    pub mod tools;
    pub mod tree;
    pub mod wait;
}

use std::time::{Instant, SystemTime};

use support::cluster::System;
use support::cost::Cost;
use support::site::Site;
use support::tools::{feed, run};

/// The keys of the service without a proxy. It has the health check of the loop.
const PUBLISHED: &str = "publish: ['8080:80']
    health: {probe: {command: [/busybox, wget, -qO-, 'http://127.0.0.1/']}, interval: 1s}
";

/// The same server for the loop.
const COMPOSE: &str = "
services:
  web:
    image: lab/web:${TAG}
    stop_signal: SIGKILL
    ports: ['8081:80']
    healthcheck: {test: [CMD, /busybox, wget, -qO-, 'http://127.0.0.1/'], interval: 1s}
";

/// The seconds for which a new version runs before it gets a request.
const OBSERVATION: f64 = 5.0;

fn main() {
    let rounds = std::env::var("ROUNDS").map_or(7, |text| text.parse().unwrap());
    let mut sizes: Vec<usize> = std::env::args().filter_map(|word| word.parse().ok()).collect();
    if sizes.is_empty() {
        sizes = vec![1, 3, 12];
    }
    println!("| nodes | change | the loop | ours | ratio |\n| ---: | --- | ---: | ---: | ---: |");
    let mut costs = Vec::new();
    for nodes in sizes {
        let site = Site::new(System::Debian12, nodes, &format!("slow $(seq 0 {})", 2 * rounds + 1));
        for machine in site.cluster.machines.values() {
            feed(&mut machine.command("cat >/root/compose.yaml"), COMPOSE);
        }
        with_loop(&site, 0);
        if nodes > 1 {
            costs.push(("A new tag", nodes, without_proxy(&site, rounds)));
        }
        costs.push(("A release of a site", nodes, behind_proxy(&site, rounds)));
    }
    for (change, nodes, Cost { processes, docker_calls, sent_kilobytes }) in costs {
        println!(
            "\n{change} on {nodes} nodes: {processes} processes, {docker_calls} calls of `docker`, {sent_kilobytes} kB sent"
        );
    }
}

fn without_proxy(site: &Site, rounds: usize) -> Cost {
    let deploy = |tag: usize| {
        let file = site.file(&tag.to_string()).replace("'n:22'", "['n:22', web]");
        site.cluster.deploy(&[file.split_once("domain:").unwrap().0, PUBLISHED].concat(), "");
    };
    deploy(0);
    let [mut new_tag, mut no_change] = [Times::default(), Times::default()];
    for tag in 1..=rounds {
        for times in [&mut new_tag, &mut no_change] {
            times.add(with_loop(site, tag), seconds_of(|| deploy(tag)));
        }
    }
    new_tag.print(site, "a new tag without a proxy");
    no_change.print(site, "none");
    // Tracing slows the machines down, so this has a round of its own. The nodes have never run this tag.
    Cost::of(&site.cluster, || deploy(rounds + 1))
}

fn behind_proxy(site: &Site, rounds: usize) -> Cost {
    let deploy = |version: &str| drop(site.cluster.deploy(&site.file(version), "--interrupt web"));
    deploy("0");
    let [mut release, mut rollback, mut slow_boot] = [(); 3].map(|()| Times::default());
    for tag in rounds + 2..=2 * rounds + 1 {
        let visitors = site.visitors("GET", 2, &site.addresses);
        let peer = with_loop_then_stop(site, tag);
        release.add(peer, seconds_of(|| deploy(&tag.to_string())) - OBSERVATION);
        let start = SystemTime::now();
        site.cluster.ends_with(0, "rollback --yes");
        let visits = visitors.finish();
        assert_eq!(visits.answers, ["0", &tag.to_string()]);
        rollback.add(peer, visits.last_change.duration_since(start).unwrap().as_secs_f64());
    }
    slow_boot.add(with_loop_then_stop(site, 0), seconds_of(|| deploy("slow")) - 10.0);
    release.print(site, "a release of a site, excluding 5 s of observation");
    slow_boot.print(site, "one release that boots in 10 s, excluding those");
    rollback.print(site, "a rollback, until all requests get the earlier version");
    deploy("0");
    Cost::of(&site.cluster, || deploy("1"))
}

/// Returns the seconds of the loop.
fn with_loop(site: &Site, tag: usize) -> f64 {
    let up = format!("TAG={tag} docker compose up --wait");
    seconds_of(|| {
        for address in &site.addresses {
            let mut ssh = site.cluster.operator.command("ssh");
            run(ssh.args(["-F", "ssh_config", address, &up]).current_dir(site.cluster.desk()));
        }
    })
}

/// The health checks of the loop start programs each second on every node. A site has none that could slow down the loop in return.
fn with_loop_then_stop(site: &Site, tag: usize) -> f64 {
    let on_all =
        |command: &str| site.cluster.machines.keys().for_each(|node| drop(site.cluster.run(node, command)));
    on_all("docker start root-web-1");
    let seconds = with_loop(site, tag);
    // If a container is paused during its health check, `docker inspect` can hang for 30 s.
    on_all("docker stop root-web-1");
    seconds
}

fn seconds_of(work: impl FnOnce()) -> f64 {
    let start = Instant::now();
    work();
    start.elapsed().as_secs_f64()
}

/// The seconds of each round.
#[derive(Default)]
struct Times {
    peer: Vec<f64>,
    ours: Vec<f64>,
}

impl Times {
    fn add(&mut self, peer: f64, ours: f64) {
        self.peer.push(peer);
        self.ours.push(ours);
    }

    fn print(self, site: &Site, change: &str) {
        let [peer, ours] = [self.peer, self.ours].map(|mut seconds| {
            seconds.sort_by(f64::total_cmp);
            seconds[seconds.len() / 2]
        });
        println!("| {} | {change} | {peer:.1} s | {ours:.1} s | {:.2} |", site.addresses.len(), ours / peer);
    }
}
