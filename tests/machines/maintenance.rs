//! `restart`, `reboot` and `uninstall` on two machines.

use std::process::Stdio;
use std::time::Duration;

use crate::shop::{MACHINES, PEOPLE};
use crate::support::cli::assert_says;
use crate::support::cluster::Cluster;
use crate::support::visitor::Visitor;

/// `worker` needs `db`, and lacks the `requires`.
const FILE: &str = "
name: site
nodes: {n: {os: debian-12, engine: docker-20.10.24, hosts: {n-1: 10.50.1.11, n-2: 10.50.1.12}}}
endpoints: {operator: {addresses: 10.50.1.70, traffic-to: ['n:22', web]}}
x-server: &server {image: 'lab/servers:1', stop-signal: SIGKILL}
services:
  db: {<<: *server, placement: n-1, command: [redis-server], publish: '6379:6379', volumes: 'rows:/data', health: {probe: {tcp: 6379}}}
  web: {<<: *server, placement: n-2, command: [python3, -m, http.server], publish: '80:8000', health: {probe: {tcp: 8000}}, update: start-first}
  side: {<<: *server, placement: n-1, command: [sleep, 1d], network-of: db}
  report: {run: [sh, -c, 'until [ -e /run/go ]; do sleep 1; done; touch /srv/report'], placement: n-1, schedule: '@yearly'}
  worker:
    run: [sleep, infinity]
    placement: n-2
    traffic-to: db
    health: {probe: {command: [timeout, '1', bash, -c, ': </dev/tcp/10.50.1.11/6379']}}
";

/// Offers an update that asks for a reboot, and a Docker that the file does not name.
const UPDATES: &str = r#"set -e; mkdir -p /srv/updates /tmp/p/DEBIAN; cd /srv/updates
package() {
    printf 'Package: %s\nVersion: %s\nArchitecture: all\nMaintainer: lab\nDescription: lab\n' "$@" | tee -a Packages >/tmp/p/DEBIAN/control
    dpkg-deb -b /tmp/p "$1$2.deb"
    printf 'Filename: ./%s\nSize: %s\nSHA256: %.64s\n\n' "$1$2.deb" "$(stat -c %s "$1$2.deb")" "$(sha256sum "$1$2.deb")" >>Packages
}
for version in 20.10.24-1 20.10.24-2 99; do package docker-cli $version; done
package core 1
dpkg -i core1.deb docker-cli20.10.24-1.deb
printf '#!/bin/sh\ntouch /run/reboot-required\n' | install /dev/stdin /tmp/p/DEBIAN/postinst
package core 2
rm -f /etc/apt/sources.list.d/*
echo 'deb [trusted=yes] file:/srv/updates ./' >/etc/apt/sources.list"#;

#[test]
fn a_cluster_is_restarted_rebooted_and_removed_and_keeps_its_data() {
    let cluster = Cluster::new(&PEOPLE, &MACHINES[..2]);
    cluster.deploy(FILE, "");
    cluster.run("n-1", "docker exec db sh -c 'echo kept >/data/row'");
    restarts(&cluster);
    reboots(&cluster);

    assert_says(&cluster.ends_with(2, "uninstall"), "n-1 keeps the volume rows");
    cluster.ends_with(0, "uninstall --yes --accept firewall-removal");
    for node in ["n-1", "n-2"] {
        assert_eq!(
            cluster
                .run(node, "docker ps -aq; pgrep -xf '.*sleep infinity'; iptables -t mangle -S | sed /^-P/d"),
            ""
        );
    }
    assert_says(&cluster.ends_with(0, "uninstall"), "nothing is installed");
    cluster.deploy(FILE, "");
    assert_eq!(cluster.run("n-1", "docker exec db cat /data/row"), "kept");
}

fn restarts(cluster: &Cluster) {
    let visitor = Visitor::new(&cluster.operator, "10.50.1.12:80");
    for (service, process) in
        [("web", "docker inspect -f '{{.State.Pid}}' web"), ("worker", "pgrep -xf '.*sleep infinity'")]
    {
        let before = cluster.run("n-2", process);
        cluster.ends_with(0, &format!("restart {service} --yes"));
        assert_ne!(cluster.run("n-2", process), before);
    }
    assert_eq!(visitor.away(), Duration::ZERO);
    assert_says(&cluster.ends_with(0, "restart db --yes"), "restarts db, side");
    cluster.run("n-1", "docker exec side redis-cli ping");
    assert_says(&cluster.ends_with(2, "restart report"), "is a job");
}

fn reboots(cluster: &Cluster) {
    assert_says(&cluster.ends_with(0, "reboot --if-needed"), "nothing to do");
    cluster.run("n-1", "docker tag lab/servers:1 former && docker tag lab/idle:1 lab/servers:1");
    assert_says(&cluster.ends_with(1, "reboot --yes"), "--accept other-build");
    cluster.run("n-1", "docker tag former lab/servers:1 && touch /run/rancher-gen-rebooting");
    assert_says(&cluster.ends_with(1, "reboot n-2 --yes"), "about to reboot");
    cluster.run("n-1", "rm /run/rancher-gen-rebooting");

    cluster.run("n-1", "printf '#!/bin/sh\n[ $1 != reboot ] && exec /bin/systemctl \"$@\"' | install /dev/stdin /usr/local/bin/systemctl");
    assert_says(&cluster.ends_with(1, "reboot n-1 --yes"), "has refused the reboot");
    cluster.run("n-1", "rm /usr/local/bin/systemctl /run/rancher-gen-reboot-due && touch /run/old");

    cluster.run("n-1", UPDATES);
    cluster.run("n-1", "systemctl start --no-block rancher-gen-job@report");
    let reboot =
        cluster.rancher_gen("reboot n-1 --upgrade --if-needed --yes").stdout(Stdio::piped()).spawn().unwrap();
    cluster.wait_for(
        "n-1",
        "pgrep -f 'maintain job[s]' && sleep 3 && pgrep -f 'maintain job[s]' && touch /run/go",
    );
    cluster.wait_for("n-1", "[ -e /srv/report ] && [ ! -e /run/old ] && [ -e /run/rancher-gen-deployment ]");
    let output = reboot.wait_with_output().unwrap();
    assert!(output.status.success(), "{output:?}");
    assert_says(&String::from_utf8_lossy(&output.stdout), "while n-1 was away, worker failed on n-2");
    assert_eq!(cluster.run("n-1", "dpkg-query -Wf '${Version} ' core docker-cli"), "2 20.10.24-2");
}
