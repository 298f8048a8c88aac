//! The firewall, the data and the links of a node after its deployment. `accidents/long_days.rs` has the series with alerts.

use std::net::TcpStream;
use std::time::Duration;

use crate::shop::{MACHINES, PEOPLE};
use crate::support::cli::assert_says;
use crate::support::cluster::{Cluster, System};
use crate::support::edit::Edit as _;
use crate::support::tools::{installed, run};
use crate::support::wait::eventually;

/// Each store writes the id of its data at its first start.
const SITE: &str = "
name: club
nodes: {n: {os: debian-12, engine: docker-20.10.24, hosts: {n-1: 10.50.1.11}}}
endpoints: {office: {addresses: 10.50.1.70/32, traffic-to: 'n:22'}}
x-store: &store
  image: 'lab/tiny:1'
  command: [/busybox, sh, -c, '[ -e /data/id ] || /busybox cat /proc/sys/kernel/random/uuid >/data/id; exec /busybox sleep 99999']
  stop-signal: KILL
services:
  files: {<<: *store, volumes: '/mnt/disk/files:/data', restart: always}
  rows: {<<: *store, volumes: 'rows:/data'}
  cache: {<<: *store, volumes: 'cache:/data', disposable: cache}
  web: {<<: *store, tmpfs: /data, after: files}
  queue: {run: [sh, -c, 'touch /mnt/disk/queue/id; exec sleep 99999'], data: /mnt/disk/queue}
";

/// These machines make no units from fstab, so no boot mounts this disk.
const DISK: &str = "mkdir -p /srv/volume/queue /mnt/disk && echo '/srv/volume /mnt/disk none bind,nofail 0 0' >>/etc/fstab && mount /mnt/disk";

const ROUND: &str = "systemctl start rancher-gen-guard@node.service";

fn machine(system: System) -> Cluster {
    let cluster = Cluster::with_system(system, &PEOPLE, &MACHINES[..1]);
    let import =
        "cat >/tmp/busybox && chmod +x /tmp/busybox && tar -C /tmp -c busybox | docker import - lab/tiny:1";
    run(cluster.machines["n-1"]
        .command(import)
        .stdin(std::fs::File::open(installed("docker/bin/busybox")).unwrap()));
    cluster.run("n-1", DISK);
    cluster
}

fn stranger_reaches_ssh(cluster: &Cluster) -> bool {
    let socket = "10.50.1.11:22".parse().unwrap();
    cluster.stranger.inside(move || TcpStream::connect_timeout(&socket, Duration::from_millis(500)).is_ok())
}

fn running(cluster: &Cluster) -> String {
    cluster.run("n-1", "{ docker ps --format {{.Names}}; systemctl -q is-active rancher-gen-run@queue && echo queue; } | sort | xargs")
}

fn services_wait_for_a_late_disk(cluster: &mut Cluster) {
    let ids = "docker exec files /busybox cat /data/id; docker inspect -f {{.Id}} files web";
    let before = cluster.run("n-1", ids);
    cluster.off("n-1");
    cluster.on("n-1");
    assert_eq!(running(cluster), "cache rows web");
    assert_eq!(cluster.run("n-1", "find /mnt/disk -type f"), "");
    let status = cluster.ends_with(1, "status");
    assert_says(&status, "NOT HEALTHY: it waits for its data");
    assert_says(&status, "n-1: /mnt/disk is not mounted, so files lacks its data");
    assert_says(&cluster.ends_with(1, "deploy --yes"), "but /mnt/disk is not mounted");

    cluster.run("n-1", &format!("mount /mnt/disk && {ROUND}"));
    eventually("all services", || running(cluster) == "cache files queue rows web");
    assert_eq!(cluster.run("n-1", ids), before);
}

#[test]
fn the_firewall_and_the_data_outlast_accidents() {
    let mut cluster = machine(System::Debian12);
    // Only the installation itself finds out that a later file overrides a value.
    cluster.run(
        "n-1",
        "ip link set eth0 mtu 1400 && echo net.ipv4.tcp_fin_timeout=41 >/etc/sysctl.d/99-own.conf",
    );
    cluster.operator.ip("link set eth0 mtu 1400");
    let site = SITE.edited("hosts:", "sysctls: {net.ipv4.tcp_fin_timeout: 42}, hosts:");
    let printed = cluster.deploy(&site, "");
    assert_eq!(printed.matches("tcp_fin_timeout is 41").count(), 1, "{printed}");
    assert_eq!(
        cluster
            .run("n-1", "rm /etc/sysctl.d/99-own.conf; docker exec web /busybox cat /sys/class/net/eth0/mtu"),
        "1400"
    );

    // The real timer brings the firewall back. Only Docker can write its own rules.
    run(cluster.machines["n-1"].network.command("nft").args(["flush", "ruleset"]));
    eventually("the firewall", || !stranger_reaches_ssh(&cluster));
    cluster.run("n-1", ROUND);
    let status = cluster.ends_with(1, "status");
    assert_says(&status, "warning: n-1: the firewall was gone or changed, and was loaded again");
    assert_says(&status, "run there: systemctl restart docker");
    cluster.deploy_fails(&site, "", "--accept docker-rules");

    // The restart that repairs them finds two volumes gone.
    cluster.run("n-1", "docker rm -f rows cache && docker volume rm rows cache && systemctl restart docker");
    cluster.run("n-1", "systemctl start rancher-gen-managed.target");
    assert_eq!(running(&cluster), "cache files queue web");
    assert_says(&cluster.ends_with(1, "status"), "--leave rows");
    assert_says(&cluster.ends_with(1, "run rows -- true"), "the data in the volume rows is gone");

    // A locked-out operator stays in.
    cluster.run("n-1", &format!("/etc/rancher-gen/iptables/firewall.sh stop && {ROUND}"));
    assert!(stranger_reaches_ssh(&cluster));
    assert_says(&cluster.ends_with(1, "status"), "n-1: the firewall is not loaded");
    cluster.deploy(&site, "--leave rows");
    assert!(!stranger_reaches_ssh(&cluster));

    services_wait_for_a_late_disk(&mut cluster);
    let starts =
        "systemctl show --value -p ActiveEnterTimestampMonotonic rancher-gen-firewall@boot.service &&
        systemctl show --value -p InactiveExitTimestampMonotonic ssh.service";
    let starts: Vec<u64> = cluster.run("n-1", starts).lines().map(|line| line.parse().unwrap()).collect();
    assert!(0 < starts[0] && starts[0] <= starts[1], "{starts:?}");

    // Somebody starts a container by hand, before its disk is there.
    cluster.run("n-1", "docker stop files && umount -l /mnt/disk && docker start files && mount /mnt/disk");
    assert_says(&cluster.ends_with(1, "status"), "files does not see the data in /mnt/disk/files");
    cluster.deploy_fails(&site, "", "--accept hidden-data");
    cluster.run(
        "n-1",
        "test -s /proc/$(docker inspect -f {{.State.Pid}} files)/root/data/id && docker restart files",
    );
    eventually("a good status", || cluster.rancher_gen("status").output().unwrap().status.success());
}

#[test]
fn the_newest_docker_waits_for_a_late_disk() {
    let mut cluster = machine(System::DebianUnstable);
    cluster.deploy(&SITE.edited("debian-12, engine: docker-20.10.24", "debian-13, engine: docker-28"), "");
    services_wait_for_a_late_disk(&mut cluster);
}
