//! The tasks between deployments, on nodes with the container firewall: look at the load, reach a private port, close a path.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{Shutdown, TcpStream};
use std::process::{Child, Stdio};

use serde_json::Value;

use crate::support::cli::assert_says;
use crate::support::cluster::{Cluster, System};
use crate::support::edit::Edit as _;
use crate::support::netns::Namespace;
use crate::support::site::Site;
use crate::support::tools::run;
use crate::support::wait::eventually;

/// `count` answers only after its client has ended the request.
const SERVICES: &str = r"    deny-paths: /metrics
  private: {image: 'lab/web:1', placement: n-2, stop-signal: SIGKILL, listen: 80, volumes: 'notes:/notes', backup: none}
  scraper: {image: 'lab/web:1', placement: n-1, stop-signal: SIGKILL, traffic-to: 'haproxy:8405'}
  count:
    image: lab/web:1
    placement: n-1
    stop-signal: SIGKILL
    listen: 7000
    command: [/busybox, nc, -ll, -p, '7000', -e, /busybox, wc, -c]
  capable: {run: [sleep, infinity], placement: n-1, user: nobody, cap-add: SYS_NICE}
  ordinary: {run: [sleep, infinity], placement: n-1, user: nobody}
  local: {run: [python3, -m, http.server, -b, 127.0.0.2, -d, /srv, '7001'], placement: n-1}
load-balancers: {sites: {metrics: 8405}}
backups: none
alerts: none
";

/// A running `rancher-gen forward`.
pub(crate) struct Forward {
    process: Child,
    pub(crate) address: String,
}

impl Forward {
    pub(crate) fn start(cluster: &Cluster, words: &str) -> Self {
        let mut process =
            cluster.rancher_gen(&format!("forward {words}")).stdout(Stdio::piped()).spawn().unwrap();
        let mut line = String::new();
        BufReader::new(process.stdout.take().unwrap()).read_line(&mut line).unwrap();
        let address =
            line.split_once(" leads to ").unwrap_or_else(|| panic!("forward {words}: {line}")).0.to_owned();
        Self { process, address }
    }
}

impl Drop for Forward {
    fn drop(&mut self) {
        let _ = std::process::Command::new("kill").arg(self.process.id().to_string()).status();
        let _ = self.process.wait();
    }
}

fn curl(from: &Namespace, words: &[&str]) -> String {
    let output =
        from.command("curl").args(["-sim3", "--noproxy", "*", "--path-as-is"]).args(words).output().unwrap();
    String::from_utf8_lossy(&output.stdout).into_owned()
}

#[test]
fn the_daily_tasks_need_no_ssh() {
    let mut site = Site::new(System::Debian12, 2, "1 2");
    site.cluster.makes_decisions = false;
    let (cluster, file) = (&site.cluster, site.file("1") + SERVICES);
    cluster.deploy(&file, "");

    let status =
        |path: &str| curl(&cluster.stranger, &["-HHost:shop.test", &format!("http://10.50.1.11{path}")]);
    assert_says(&status("/"), "HTTP/1.1 200");
    assert_says(&status("//%4Detrics"), "HTTP/1.1 403");
    only_one_process_has_its_capability(cluster);
    shows_what_fills_a_node(cluster);
    forwards_private_ports(cluster, &file);
    // Its blocked connections are problems of `status`.
    only_the_scraper_reads_the_exporters(cluster);
}

fn only_the_scraper_reads_the_exporters(cluster: &Cluster) {
    for proxy in ["10.50.1.11", "10.50.1.12"] {
        let url = format!("http://{proxy}:8405/metrics");
        let scrape =
            |container: &str| format!("docker exec {container} /busybox timeout 3 /busybox wget -qO- {url}");
        assert_says(&cluster.run("n-1", &scrape("scraper")), "haproxy_backend_http_responses_total");
        cluster.run("n-1", &format!("! {}", scrape("count")));
        assert_eq!(curl(&cluster.stranger, &[&url]), "");
    }
}

fn only_one_process_has_its_capability(cluster: &Cluster) {
    // CAP_SYS_NICE is bit 23. Source: linux/capability.h.
    for (name, expected) in [("capable", "0000000000800000"), ("ordinary", "0000000000000000")] {
        let process = format!("/proc/$(systemctl show --value -p MainPID rancher-gen-run@{name})");
        let status = cluster.run("n-1", &format!("cat {process}/status"));
        assert_says(&status, &format!("CapEff: {expected}"));
        assert_says(&status, "NoNewPrivs: 1");
    }
}

fn shows_what_fills_a_node(cluster: &Cluster) {
    cluster.run("n-2", "docker exec private /busybox dd if=/dev/zero of=/notes/large bs=1M count=30");
    cluster.run("n-2", "docker exec private /busybox ln /notes/large /notes/same");
    assert_says(&cluster.ends_with(0, "status --usage"), "notes 30 MiB");

    let status: Value = run(&mut cluster.rancher_gen("status --usage --format json")).parse().unwrap();
    let names = |node: &Value| {
        Vec::from_iter(node["services"].as_array().unwrap().iter().map(|row| row["name"].clone()))
    };
    assert_eq!(
        names(&status["usage"][0]),
        ["capable", "count", "haproxy", "local", "ordinary", "scraper", "web"]
    );
    let node = &status["usage"][1];
    assert_eq!(names(node), ["haproxy", "private", "web"]);
    assert_eq!(node["cores"].to_string(), cluster.run("n-2", "nproc"));
    assert_eq!(node["memory-bytes"].to_string(), cluster.run("n-2", "free -b | awk '/^Mem/ { print $2 }'"));
    assert!(node["disks"].as_array().unwrap().iter().any(|disk| disk["path"] == "/"), "{node}");

    // A `find` that never ends simulates a volume with many millions of files.
    let endless = r#"printf '#!/bin/sh\ncase "$*" in *-xdev*) echo 20480 1 1; exec sleep 999;; esac\nexec /usr/bin/find "$@"\n'"#;
    cluster.run("n-2", &format!("{endless} >/usr/local/bin/find && chmod +x /usr/local/bin/find"));
    assert_says(&cluster.ends_with(0, "status --usage"), "notes over 20 MiB");
    cluster.run("n-2", "rm /usr/local/bin/find");
}

fn forwards_private_ports(cluster: &Cluster, file: &str) {
    let get = |forward: &Forward| curl(&cluster.operator, &[&format!("http://{}/", forward.address)]);
    assert_says(&get(&Forward::start(cluster, "local 7001")), "Directory listing");

    let count = Forward::start(cluster, "count");
    let address = count.address.clone();
    let mut stream = cluster.operator.inside(move || TcpStream::connect(address).unwrap());
    stream.write_all(&vec![0; 3_000_000]).unwrap();
    stream.shutdown(Shutdown::Write).unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).unwrap();
    assert_eq!(answer.trim(), "3000000");

    let private = Forward::start(cluster, "private --local-port 8080");
    assert_eq!(private.address, "127.0.0.1:8080");
    assert_says(&get(&private), "Version: 1");
    assert_eq!(curl(&cluster.stranger, &["http://10.50.1.70:8080/"]), "");
    // With a new container, the proxies first get the closed path as a gate.
    let release = file
        .edited("private: {image: 'lab/web:1'", "private: {image: 'lab/web:2'")
        .edited("/metrics", "[/metrics, /debug]");
    assert_says(&cluster.deploy(&release, ""), "closes shop.test: closed at /debug and /metrics");
    eventually("the new container answers", || get(&private).contains("Version: 2"));

    cluster.run("n-2", "docker stop private");
    assert_eq!(get(&private), "");
    assert_says(&cluster.ends_with(1, "forward private"), "private is not running");
    assert_says(&cluster.ends_with(2, "forward scraper"), "scraper has no TCP port in `listen`");
}
