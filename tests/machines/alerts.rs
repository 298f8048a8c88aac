//! Alerts from three machines, as their receiver sees them.

use std::fs;
use std::time::Duration;

use crate::shop::{MACHINES, PEOPLE};
use crate::support::cli::assert_says;
use crate::support::cluster::Cluster;
use crate::support::edit::Edit as _;
use crate::support::wait::eventually;
use crate::support::webhook::TOKEN;

const SITE: &str = "
name: shop
network: {name: rack, cidr: 10.50.0.0/16, subnets: {lan: {cidr: 10.50.1.0/24}}}
nodes: {n: {count: 3, first-address: 10.50.1.11, os: debian-12, engine: docker-20.10.24, interfaces: eth0}}
endpoints: {office: {addresses: 10.50.1.70/32, traffic-to: 'n:22'}}
services:
  queue: {placement: n-1, image: 'lab/idle:1'}
  web: {placement: n-3, image: 'lab/idle:1', requires: queue}
  sweep: {placement: n-3, run: [sh, -c, 'echo a line of the log; exit 4'], schedule: '0 0 29 feb *'}
";

const ALERTS: &str =
    "alerts: {webhook: {secret: HOOK}, heartbeat: {secret: BEAT}, traffic-to: 'office:8065'}";

#[test]
fn a_destroyed_node_gives_one_message_and_one_at_its_return() {
    let (mut cluster, all) = (Cluster::new(&PEOPLE, &MACHINES), ["n-1", "n-2", "n-3"]);
    let (hook, text) = (cluster.webhook("10.50.1.70:8065"), format!("{SITE}{ALERTS}"));
    fs::write(cluster.desk().join("secrets"), hook.secrets()).unwrap();
    cluster.deploy_fails(&text, "", "HOOK");
    assert_says(&cluster.deploy(&text, "--secrets secrets"), "alerts will come from n-1, n-2, n-3");
    assert!(cluster.deploy(&text, "").starts_with("nothing to do"));
    eventually("a heartbeat from the timers", || hook.beats() > 0);
    cluster.watch(&all, 3);
    cluster.ends_with(0, "status --audit");
    assert_eq!(cluster.stranger.ask_tcp("10.50.1.11:9909", Duration::from_secs(1)), None);

    // It is also the first reporter.
    cluster.off("n-1");
    cluster.watch(&all[1..], 7);
    let message = |line| format!("shop, reported by n-2\n{line}\nNext: rancher-gen status FILE");
    let lost = message("PROBLEM: n-1 does not answer. This stops queue and web.");
    assert_eq!(hook.texts(), [lost.as_str()]);
    cluster.replace("n-1", MACHINES[0].1);
    cluster.offer("n-1", "curl");
    cluster.deploy(&text, "--secrets secrets");
    cluster.watch(&all, 7);
    assert_eq!(hook.texts(), [lost, message("RESOLVED: n-1 answers again.")]);

    hook.answer_with(500);
    cluster.run("n-3", "docker stop web; ! systemctl start rancher-gen-job@sweep");
    cluster.watch(&all, 4);
    let status = cluster.ends_with(1, "status");
    assert_says(&status, "n-1: an alert is not delivered yet, because the webhook answers with status 500");
    assert_says(&status, "NOT HEALTHY: its last run ended with exit code 4");
    assert_says(&cluster.ends_with(1, "test-alert"), "n-2: the webhook answers with status 500");
    hook.answer_with(200);
    cluster.watch(&all, 1);
    let [_, _, last] = &hook.texts()[..] else { panic!("{:?}", hook.texts()) };
    assert_says(last, "n-3: job sweep: its last run ended with exit code 4.");
    assert_says(last, "n-3: web is not healthy: it ended with exit code");

    // The test message needs every node on the new port.
    cluster.deploy(&text.edited("alerts: {", "alerts: {port: 9910, reporters: n-2, "), "");
    assert_says(&cluster.ends_with(0, "test-alert"), "n-2: the webhook has accepted a test message");
    assert!(hook.texts().contains(&message("TEST: alerts arrive here.")));
    cluster.watch(&all, 1);
    assert!(!cluster.run("n-2", "journalctl").contains(TOKEN));
    assert_eq!(cluster.run("n-2", "journalctl -q -t bash -u rancher-gen-alerts"), "");
    cluster.run("n-1", "test ! -e /var/lib/rancher-gen/alerts/records");

    let traces = "find /etc /run /var/lib/rancher-gen -maxdepth 4 -name '*alerts*' ! -path '/run/systemd/*'; ss -Htln sport 9910";
    cluster.run("n-2", "/var/lib/rancher-gen/folder/install.sh --uninstall");
    assert_eq!(cluster.run("n-2", traces), "");
    cluster.deploy(SITE, "");
    assert_eq!(cluster.run("n-1", traces), "");
}
