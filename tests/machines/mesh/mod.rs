//! `mesh: wireguard` on servers that have only public addresses, with a capture of their network cards.

use std::collections::BTreeSet;
use std::fs;
use std::io::Read as _;
use std::process::{Child, Stdio};

use crate::support::cli::assert_says;
use crate::support::cluster::{Cluster, People};
use crate::support::edit::Edit as _;
use crate::support::tools::run;
use crate::support::wait::eventually;

pub(crate) const PEOPLE: People = People { operator: "203.0.113.200/24", stranger: "203.0.113.250/24" };
pub(crate) const SERVERS: [(&str, &str); 3] =
    [("s1", "203.0.113.11/24"), ("s2", "203.0.113.12/24"), ("s3", "203.0.113.13/24")];

/// `files` binds the node's address and is not restarted, so it shows whether the tunnel comes first.
const SITE: &str = "
name: shop
mesh: wireguard
nodes:
  all: {os: debian-12, engine: docker-20.10.24, hosts: {s1: 203.0.113.11, s2: 203.0.113.12, s3: 203.0.113.13}}
endpoints: {office: {addresses: 203.0.113.200, traffic-to: 'all:22'}}
services:
  files:
    run: [python3, -m, http.server, --bind, '${{ address }}', --directory, /usr/bin, '8000']
    placement: s2
    listen: 8000
    restart: 'no'
  client: {image: 'lab/idle:1', placement: all, traffic-to: files}
";

const ALERTS: &str = "alerts: {webhook: {secret: HOOK}, traffic-to: 'office:8065'}";
const UNIT: &str = "rancher-gen-mesh@wireguard";

/// Gives a machine the packages, and the default route that packets would take without their tunnel.
pub(crate) fn prepare(cluster: &Cluster, name: &str) {
    cluster.offer(name, "wireguard");
    cluster.run(name, "ip route replace default via 203.0.113.250");
}

fn servers() -> Cluster {
    let cluster = Cluster::new(&PEOPLE, &SERVERS);
    for (name, _) in SERVERS {
        prepare(&cluster, name);
    }
    // Without it, Python's server asks DNS for its own name.
    cluster.run("s2", "echo 'hosts: files' >/etc/nsswitch.conf");
    cluster
}

/// Returns the kinds of packets that the first three servers have exchanged with anyone but the operator during some work.
pub(crate) fn capture(cluster: &Cluster, work: impl FnOnce()) -> Vec<String> {
    let captures = SERVERS.map(|(name, _)| -> Child {
        let mut python = cluster.machines[name].network.command("python3");
        python.args(["-c", include_str!("capture.py"), "203.0.113.200"]);
        let mut child = python.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        child.stdout.as_mut().unwrap().read_exact(&mut [0; "ready\n".len()]).unwrap();
        child
    });
    work();
    let mut kinds = BTreeSet::new();
    for child in captures {
        let output = child.wait_with_output().unwrap();
        assert!(output.status.success());
        let text = String::from_utf8(output.stdout).unwrap();
        kinds.extend(text.trim().lines().map(str::to_owned));
    }
    Vec::from_iter(kinds)
}

/// True if the container on a node gets a file of a megabyte from s2.
fn downloads(cluster: &Cluster, node: &str) -> bool {
    let script = "import urllib.request as web; assert web.urlopen('http://files:8000/bash', timeout=10).read() == open('/bin/bash', 'rb').read()";
    let command = format!("docker exec client python3 -c \"{script}\"");
    cluster.machines[node].command(&command).output().unwrap().status.success()
}

fn has_peer(cluster: &Cluster, node: &str, key: &str) -> bool {
    cluster.run(node, "wg show rgen-mesh peers").contains(key)
}

#[test]
fn only_encrypted_packets_cross_also_while_the_tunnel_is_dead() {
    let (mut cluster, all) = (servers(), ["s1", "s2", "s3"]);
    let (hook, site) = (cluster.webhook("203.0.113.200:8065"), format!("{SITE}{ALERTS}"));
    fs::write(cluster.desk().join("secrets"), hook.secrets()).unwrap();
    cluster.deploy(&site, "--secrets secrets");
    assert!(cluster.deploy(&site, "").starts_with("nothing to do"));
    cluster.ends_with(0, "status --audit");
    cluster.watch(&all, 3);
    assert_eq!(cluster.run("s1", "docker exec client cat /sys/class/net/eth0/mtu"), "1420");
    let key = cluster.run("s1", "wg show rgen-mesh private-key");
    let search = format!("grep -rlsF -D skip '{key}' /etc /run /var/lib/rancher-gen /var/log || true");
    assert_eq!(
        all.map(|node| cluster.run(node, &search)),
        ["/var/lib/rancher-gen/mesh/key.203.0.113.11", "", ""]
    );

    let kinds = capture(&cluster, || {
        assert!(downloads(&cluster, "s1") && downloads(&cluster, "s3"));
        cluster.run("s1", &format!("systemctl stop {UNIT}"));
        assert!(!downloads(&cluster, "s1"));
        cluster.watch(&["s1"], 5);
        assert_says(&hook.texts().concat(), "s1: the WireGuard tunnel is down");
        assert_says(&cluster.ends_with(1, "status"), "s1: the WireGuard tunnel is down");
        assert_says(&cluster.deploy(&site, ""), "sets up its tunnel again");
        assert!(downloads(&cluster, "s1"));

        cluster.run("s1", "ip link delete rgen-mesh");
        eventually("the guard's repair", || downloads(&cluster, "s1"));

        // The provider blocks the port, until the sessions have expired.
        cluster.run("s3", "iptables -t raw -I PREROUTING -p udp -s 203.0.113.12 -j DROP");
        assert!(!downloads(&cluster, "s3"));
        cluster.wait_for("s3", "bash /var/lib/rancher-gen/mesh/mesh.sh silent | grep s2");
        assert_says(&cluster.ends_with(1, "status"), "s3: the WireGuard tunnel to s2 is dead");
        cluster.run("s3", "iptables -t raw -F PREROUTING");
    });
    assert_eq!(kinds, ["wireguard"]);

    cluster.off("s2");
    // A real kernel forgets its routes.
    cluster.machines["s2"].network.ip("route flush type unreachable");
    cluster.on("s2");
    eventually("the files after a power loss", || downloads(&cluster, "s1") && downloads(&cluster, "s3"));
    eventually("a healthy cluster", || cluster.rancher_gen("status").output().unwrap().status.success());
}

#[test]
fn a_running_cluster_gets_the_mesh_and_exchanges_its_servers() {
    let mut cluster = servers();
    let accepted = "allow: {public-node-traffic: a test, clear-text-traffic: a test}";
    cluster.deploy(&SITE.edited("mesh: wireguard", accepted), "");
    let kinds = capture(&cluster, || assert!(downloads(&cluster, "s1")));
    assert_eq!(kinds[0], "protocol 6 from 203.0.113.11 to 203.0.113.12");

    // Neither a range that is in use nor a blocked port stops a service.
    cluster.run("s3", "ip route add 10.213.7.0/24 dev eth0");
    cluster.deploy_fails(SITE, "", "already has a route to 10.213.7.0/24");
    cluster.run("s3", "ip route del 10.213.7.0/24; iptables -t raw -I PREROUTING -p udp -j DROP");
    cluster.deploy_fails(SITE, "", "no answer from s3 at 203.0.113.13:51820");
    assert!(downloads(&cluster, "s3"));
    cluster.run("s3", "iptables -t raw -F PREROUTING");
    cluster.deploy(SITE, "");
    assert_eq!(capture(&cluster, || assert!(downloads(&cluster, "s1"))), ["wireguard"]);

    // Only s3 blocks the new port, and all nodes go back.
    cluster.run("s3", "iptables -t raw -I PREROUTING -p udp --dport 51999 -j DROP");
    let other_port = SITE.edited("mesh: wireguard", "mesh: {kind: wireguard, port: 51999}");
    cluster.deploy_fails(&other_port, "", "s1 has its earlier tunnel again");
    eventually("the earlier tunnel", || downloads(&cluster, "s3") && downloads(&cluster, "s1"));

    let device = format!("cat /sys/class/net/rgen-mesh/ifindex; systemctl show -p InvocationID {UNIT}");
    let first_device = cluster.run("s2", &device);
    let [key_of_s1, key_of_s3] = ["s1", "s3"].map(|node| cluster.run(node, "wg show rgen-mesh public-key"));
    cluster.off("s3");
    cluster.add("s4", "203.0.113.14/24");
    prepare(&cluster, "s4");
    let site = SITE.edited("{s1:", "{s4: 203.0.113.14, s1:");
    cluster.deploy(&site, "--skip s3");
    assert!(downloads(&cluster, "s4") && has_peer(&cluster, "s4", &key_of_s3));

    // s3 returns with an empty disk, and s1 leaves.
    cluster.replace("s3", SERVERS[2].1);
    prepare(&cluster, "s3");
    cluster.deploy(&site.replace(" s1: 203.0.113.11,", ""), "");
    assert!(downloads(&cluster, "s3"));
    assert!(!has_peer(&cluster, "s2", &key_of_s1) && !has_peer(&cluster, "s2", &key_of_s3));
    assert_eq!(cluster.run("s2", &device), first_device);
    let traces = "find /etc/systemd /var/lib/rancher-gen /sys/class/net -name '*mesh*' 2>/dev/null; ip route show type unreachable";
    assert_eq!(cluster.run("s1", traces), "");
}

#[test]
fn a_server_behind_a_router_joins_a_public_one() {
    let mut cluster = Cluster::new(&PEOPLE, &[SERVERS[0], ("s2", "192.168.50.138/24")]);
    for name in ["s1", "s2"] {
        cluster.offer(name, "wireguard");
    }
    // The stranger is the router. It lets no connection in.
    cluster.stranger.address("eth0", "192.168.50.1/24");
    cluster.operator.address("eth0", "192.168.50.2/24");
    let router = "sysctl -qw net.ipv4.ip_forward=1 net.ipv4.conf.{all,eth0}.send_redirects=0 && \
        iptables -t nat -A POSTROUTING -s 192.168.50.0/24 -j SNAT --to-source 203.0.113.250 --random && \
        iptables -A FORWARD -d 192.168.50.0/24 -m conntrack ! --ctstate ESTABLISHED -j DROP";
    run(cluster.stranger.command("bash").args(["-c", router]));
    cluster.run("s1", "ip route replace default via 203.0.113.250");
    cluster.run("s2", "ip route replace default via 192.168.50.1 && echo 'hosts: files' >/etc/nsswitch.conf");

    let site = SITE
        .edited("203.0.113.12, s3: 203.0.113.13", "192.168.50.138")
        .edited("addresses: 203.0.113.200", "addresses: [203.0.113.200, 192.168.50.2]")
        .edited(
            "endpoints: {",
            "endpoints: {router: {addresses: 203.0.113.250, traffic-to: 'all:51820/udp'}, ",
        );
    cluster.deploy(&site, "");
    assert!(downloads(&cluster, "s1"));
    assert_says(&cluster.run("s1", "wg show rgen-mesh endpoints"), "203.0.113.250:");
    assert!(cluster.deploy(&site, "").starts_with("nothing to do"));

    // The public server forgets the router's address.
    cluster.off("s1");
    cluster.machines["s1"].network.ip("route flush type unreachable");
    cluster.on("s1");
    eventually("the tunnel after a power loss", || downloads(&cluster, "s1"));
    eventually("a healthy cluster", || cluster.rancher_gen("status").output().unwrap().status.success());
}
