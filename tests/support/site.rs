//! A site behind the proxy on some machines, and visitors who note each failure and each version.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::process::{Child, Stdio};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use super::cluster::{Cluster, People, System, on_machines};
use super::examples::top;
use super::tools::{program, run};

/// It is a module only for rustfmt and Clippy.
#[path = "site_program.rs"]
#[allow(clippy::print_stdout, clippy::exit, reason = "it is a program")]
mod site_program;

/// The server drops its requests when it has to stop, so only a complete drain saves them.
const FILE: &str = "
name: shop
network: {name: rack, cidr: 10.50.0.0/16, subnets: {lan: {cidr: 10.50.1.0/24}}}
endpoints: {operator: {addresses: 10.50.1.70, traffic-to: 'n:22'}}
nodes: {n: {count: COUNT, first-address: 10.50.1.11, os: debian-12, engine: docker-20.10.24, interfaces: eth0}}
services:
  web:
    image: lab/web:VERSION
    stop-signal: SIGKILL
    domain: shop.test
    https: false
    listen: 80
    health: /
";

pub struct Site {
    pub cluster: Cluster,
    /// The addresses of `n-1`, `n-2` and so on.
    pub addresses: Vec<String>,
}

impl Site {
    /// Boots machines that have the image `lab/web` in these versions. It also has `/busybox`.
    pub fn new(system: System, nodes: usize, versions: &str) -> Self {
        let addresses: Vec<String> = (11..11 + nodes).map(|host| format!("10.50.1.{host}")).collect();
        let people = People { operator: "10.50.1.70/24", stranger: "10.50.1.99/24" };
        let mut cluster = Cluster::with_system(system, &people, &[]);
        let binary = cluster.desk().join("site");
        let mut rustc = program("rustc");
        rustc.args(["--edition=2024", "-Ctarget-feature=+crt-static", "-Cstrip=symbols", "-o"]);
        run(rustc.arg(&binary).arg(top().join("tests/support/site_program.rs")));
        let prepare = format!(
            "systemctl unmask haproxy && mkdir /tmp/image && cd /tmp/image && install /dev/stdin site && cp {}/bin/busybox . && \
             for version in {versions}; do echo $version >version && \
             tar --mtime=@1 --sort=name -c . | docker import -c 'CMD [\"/site\"]' - lab/web:$version; done",
            on_machines("docker")
        );
        for (number, address) in (1..).zip(&addresses) {
            let name = format!("n-{number}");
            cluster.add(&name, &format!("{address}/24"));
            run(cluster.machines[&name].command(&prepare).stdin(File::open(&binary).unwrap()));
        }
        Self { cluster, addresses }
    }

    /// Returns the topology file. It ends within the service `web`.
    pub fn file(&self, version: &str) -> String {
        FILE.replace("COUNT", &self.addresses.len().to_string()).replace("VERSION", version)
    }

    /// Starts clients on the stranger's machine, and spreads them over these proxies.
    pub fn visitors(&self, method: &str, count: usize, proxies: &[String]) -> Visitors {
        let log = tempfile::NamedTempFile::new().unwrap();
        let mut command = self.cluster.stranger.command(self.cluster.desk().join("site").to_str().unwrap());
        command.args([method, &count.to_string()]).args(proxies);
        Visitors {
            process: command.stdin(Stdio::piped()).stdout(log.reopen().unwrap()).spawn().unwrap(),
            log,
        }
    }

    /// Returns the versions with which these proxies answer now, and their failures.
    pub fn answers(&self, proxies: &[String]) -> Vec<String> {
        let visitors = self.visitors("GET", 3 * proxies.len(), proxies);
        std::thread::sleep(Duration::from_millis(500));
        visitors.finish().answers
    }
}

pub struct Visitors {
    process: Child,
    log: tempfile::NamedTempFile,
}

pub struct Visits {
    /// The distinct versions and failures, sorted.
    pub answers: Vec<String>,
    /// The last time at which a client got another answer than before.
    pub last_change: SystemTime,
}

impl Visitors {
    /// Lets the open requests end.
    pub fn finish(mut self) -> Visits {
        assert!(self.process.wait().unwrap().success());
        let (mut answers, mut last_change) = (BTreeSet::new(), UNIX_EPOCH);
        for line in fs::read_to_string(self.log.path()).unwrap().lines() {
            let (time, answer) = line.split_once(' ').unwrap();
            last_change = last_change.max(UNIX_EPOCH + Duration::from_millis(time.parse().unwrap()));
            answers.insert(answer.to_owned());
        }
        Visits { answers: Vec::from_iter(answers), last_change }
    }
}
