//! Containers come back with Docker and with the machine, whatever their restart policy and their kind of unit.

use crate::pair::{PAIR, Pair};
use crate::support::cli::assert_says;
use crate::support::cluster::Cluster;

/// In managed mode, `boss` starts `late` after a health check, in a separate unit. In static mode, a supervising unit
/// runs `owner` and `guest`.
const SERVICES: &str = "\
services:
  boss: {placement: n-1, image: 'lab/idle:1', restart: unless-stopped, health: {probe: {command: ['true']}, interval: 1s}}
  late: {placement: n-1, image: 'lab/idle:1', restart: unless-stopped, after: boss}
  retried: {placement: n-1, image: 'lab/idle:1', restart: on-failure}
  steady: {placement: n-1, image: 'lab/idle:1', restart: always}
  owner: {placement: n-1, image: 'lab/idle:1', restart: unless-stopped, started-by: boss}
  guest: {placement: n-1, image: 'lab/idle:1', restart: on-failure, started-by: boss, network-of: owner}
  process: {placement: n-1, run: [/bin/sleep, infinity]}
starters:
  boss: {service: boss, replaceable: true, because: it only starts them}
";

#[test]
fn every_policy_survives_a_stop_a_restart_and_a_reboot() {
    let mut pair = Pair::new(1);
    let topology = format!("{}{SERVICES}", PAIR.split_once("services:").unwrap().0);
    let install = pair.cluster.copy("n-1", &pair.render(&topology));
    let cluster = &mut pair.cluster;
    for (mode, names) in [("managed", "boss late retried steady"), ("static", "guest owner")] {
        cluster.run("n-1", &format!("{install} --no-way-back --mode {mode}"));
        // A unit that is still starting would hide the next event.
        let running = format!(
            "[ -z \"$(systemctl list-jobs --no-legend)\" ] && systemctl is-active rancher-gen-{mode}.target && \
             [ \"$(docker ps --format '{{{{.Names}}}}' | sort | xargs)\" = '{names}' ] && pgrep -f '^/bin/sleep infinity'"
        );
        cluster.run("n-1", "systemctl stop docker");
        for check in [format!("{install} --health"), "bash /etc/rancher-gen/health.sh".to_owned()] {
            assert_says(&cluster.run("n-1", &format!("! {check} 2>&1")), "Docker is stopped");
        }
        cluster.run("n-1", "! systemctl is-active docker");
        for event in ["systemctl start docker", "systemctl restart docker"] {
            cluster.run("n-1", event);
            cluster.wait_for("n-1", &running);
        }
        // As in a clean shutdown, the units stop their containers before the machine goes off.
        cluster.run("n-1", "systemctl stop docker.socket docker");
        cluster.off("n-1");
        cluster.on("n-1");
        cluster.wait_for("n-1", &running);
    }
}

/// The folder behind the volume stands for a file server that comes up after the node.
const LATE_VOLUME: &str = "\
services:
  web: {placement: n-1, image: 'lab/idle:1', volumes: 'uploads:/uploads', health: {probe: {command: ['true']}, interval: 1s}}
  late: {placement: n-1, image: 'lab/idle:1', after: web}
  other: {placement: n-1, image: 'lab/idle:1'}
";

#[test]
fn a_start_that_fails_at_boot_is_repeated_for_what_nobody_has_stopped() {
    const RUNNING: &str = "docker ps --format '{{.Names}}' | sort | xargs";
    const RETRY: &str = "systemctl is-active rancher-gen-retry@person";
    let mut pair = Pair::new(1);
    let topology = format!("{}{LATE_VOLUME}", PAIR.split_once("services:").unwrap().0);
    let install = pair.cluster.copy("n-1", &pair.render(&topology));
    let cluster = &mut pair.cluster;
    cluster.run(
        "n-1",
        "mkdir /srv/share && docker volume create -o type=none -o o=bind -o device=/srv/share uploads",
    );
    cluster.run("n-1", &format!("{install} --no-way-back"));
    let boot_without_share = |cluster: &mut Cluster| {
        cluster.run("n-1", "mv /srv/share /srv/away");
        cluster.off("n-1");
        cluster.on("n-1");
        cluster.wait_for("n-1", RETRY);
        cluster.run("n-1", &format!("! {RUNNING} | grep web"));
    };
    let is_complete = format!(
        "[ \"$({RUNNING})\" = 'late other web' ] && systemctl is-active rancher-gen-person && ! {RETRY}"
    );

    boot_without_share(cluster);
    cluster.run("n-1", "sleep 20; mv /srv/away /srv/share");
    cluster.wait_for("n-1", &is_complete);

    boot_without_share(cluster);
    cluster.run("n-1", "sleep 3; docker stop other && mv /srv/away /srv/share");
    cluster.wait_for("n-1", &format!("{RUNNING} | grep web"));
    assert_eq!(cluster.run("n-1", &format!("sleep 20; {RUNNING}")), "late web");
    cluster.run("n-1", "docker start other");
    cluster.wait_for("n-1", &is_complete);

    // A person stops the unit or Docker, or a restore stops the clients of a database.
    boot_without_share(cluster);
    for stop in [
        "systemctl stop rancher-gen-person",
        &format!("{install} --backup 'stop web'"),
        "systemctl stop rancher-gen-managed.target",
        "systemctl stop docker",
    ] {
        cluster.run("n-1", "! systemctl start rancher-gen-person");
        cluster.wait_for("n-1", RETRY);
        cluster.run("n-1", &format!("{stop} && ! {RETRY}"));
    }
}
