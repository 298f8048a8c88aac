//! What an operator sees of crashes and of waits, and the move of a host process.

use std::io::{BufRead as _, BufReader};
use std::process::Stdio;

use crate::pair::{PAIR, Pair};
use crate::support::cli::assert_says;
use crate::support::wait::eventually;

fn with(services: &str) -> String {
    format!("{}services:\n{services}", PAIR.split("services:").next().unwrap())
}

#[test]
fn a_service_is_not_healthy_between_its_crashes_and_a_hanging_job_is_named() {
    let cluster = Pair::new(1).cluster;
    let services = "  app: {placement: n-1, image: 'lab/idle:1'}\n  agent: {placement: n-1, run: [/usr/bin/sleep, infinity]}\n";
    let topology = with(services).replace("count: 2", "count: 1");
    cluster.deploy(&topology, "");
    let crash = "kill -9 $(docker inspect -f '{{.State.Pid}}' app) $(systemctl show -p MainPID --value rancher-gen-run@agent)";
    let status = || String::from_utf8(cluster.rancher_gen("status").output().unwrap().stdout).unwrap();
    cluster.run("n-1", crash);
    eventually("one restart each", || status().matches("healthy; 1 restart").count() == 2);

    // The job keeps the node busy, so the services run for a while before their next crash.
    let job = "  migrate: {placement: n-1, image: 'lab/servers:1', command: [sleep, infinity], job: true, stop-grace-period: 1s}\n";
    cluster.write(&format!("{topology}{job}"));
    let remedy = "systemctl stop rancher-gen-job@migrate.service";
    let waiting = |words: &str| {
        let mut child = cluster.rancher_gen(words).stdout(Stdio::piped()).spawn().unwrap();
        let mut lines = BufReader::new(child.stdout.as_mut().unwrap()).lines().map(Result::unwrap);
        assert!(lines.any(|line| line.contains("waiting for the job migrate")));
        child
    };
    let mut deployment = waiting("deploy --yes");
    deployment.kill().unwrap();
    deployment.wait().unwrap();
    let rollback = waiting("rollback --yes");
    cluster.run("n-1", remedy);
    assert!(rollback.wait_with_output().unwrap().status.success());
    assert_eq!(cluster.run("n-1", "docker ps -a --format '{{.Names}}'"), "app");

    cluster.write(&topology);
    cluster.run("n-1", crash);
    eventually("the crashes in the status", || {
        status().matches("it keeps crashing: after 2 restarts").count() == 2
    });
    assert_says(&cluster.ends_with(1, "status --format json"), r#""restarts": 2"#);
}

#[test]
fn a_host_process_does_not_start_at_boot_after_its_data_has_moved() {
    let mut cluster = Pair::new(2).cluster;
    let on = |node: &str| {
        with(&format!(
            "  log: {{placement: {node}, run: [/bin/sh, -c, 'mkdir -p /srv/log; hostname >>/srv/log/starts; exec sleep infinity'], data: /srv/log}}
  app: {{placement: n-1, image: 'lab/idle:1'}}\n"
        ))
    };
    cluster.run("n-1", "sed -i '1i printf Welcome' /root/.bashrc");
    cluster.deploy(&on("n-1"), "");
    // The old node cannot be installed, so the deployment ends after the copy.
    cluster.run("n-1", "mkdir /var/lib/rancher-gen/installed.new");
    let printed = cluster.deploy_fails(&on("n-2"), "--move log", "installed cannot be written");
    assert!(!printed.contains("rollback"), "{printed}");
    cluster.run("n-1", "rmdir /var/lib/rancher-gen/installed.new");
    cluster.off("n-1");
    cluster.on("n-1");
    assert_says(
        &cluster.run("n-1", "! /var/lib/rancher-gen/folder/install.sh 2>&1"),
        "has moved to another node",
    );
    assert_eq!(
        cluster.run("n-1", "! systemctl -q is-active rancher-gen-run@log && cat /srv/log/starts"),
        "n-1"
    );

    cluster.deploy_fails(&on("n-1"), "", "add: --move log");
    cluster.deploy(&on("n-1"), "--move log");
    assert_eq!(cluster.run("n-1", "cat /srv/log/starts"), "n-1\nn-1");
}
