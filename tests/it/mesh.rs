//! `mesh: wireguard` in the model and in the answers.

use rancher_topology::load;
use rancher_topology::validate::validate;

use crate::support::cli::{assert_says, rancher_gen};
use crate::support::edit::Edit as _;
use crate::support::examples::{file, rendered};

const SITE: &str = "name: shop
mesh: wireguard
nodes:
  all: {os: debian-13, engine: docker-29, hosts: {s1: 203.0.113.17, s2: 198.51.100.42}}
endpoints:
  admins: {addresses: 192.0.2.0/24, traffic-to: 'all:22'}
services:
  web: {image: 'shop:1.0.0', placement: s1, domain: shop.example.com, listen: 3000, health: /up, traffic-to: cache}
  cache: {image: 'cache:1.0.0', placement: s2, listen: 6000}
";

fn edited(old: &str, new: &str) -> String {
    SITE.edited(old, new)
}

/// Running clusters have these addresses, so the expected ones must never change.
#[test]
fn an_address_in_the_tunnel_follows_from_the_written_one_alone() {
    for (old, new, expected) in [
        ("s2", "s2", "10.213.241.130 203.0.113.17:51820 203.0.113.17"),
        ("{s1:", "{s0: 203.0.113.5, s1:", "10.213.241.130 203.0.113.17:51820 203.0.113.17"),
        (
            "203.0.113.17",
            "{address: 203.0.113.17, mesh-address: 10.213.0.7}",
            "10.213.0.7 203.0.113.17:51820 203.0.113.17",
        ),
        (
            "203.0.113.17",
            "{address: 10.0.0.2, public: 203.0.113.17}",
            "10.213.164.147 203.0.113.17:51820 203.0.113.17",
        ),
        ("203.0.113.17", "10.0.0.2", "10.213.164.147 10.0.0.2:51820 10.0.0.2"),
    ] {
        let topology = load(&edited(old, new)).unwrap();
        let node = topology.node_named("s1").unwrap();
        let endpoint = topology.wireguard.as_ref().unwrap().endpoint(node);
        assert_eq!(
            format!("{} {endpoint} {}", topology[node].address, topology.ssh_destination(node)),
            expected
        );
    }
}

#[test]
fn each_mistake_gives_one_error() {
    let virtual_address = "load-balancers: {sites: {placement: all, address: 203.0.113.99}}\nservices:";
    for (old, new, expected) in [
        ("wireguard", "{kind: wireguard, cidr: 11.0.0.0/16}", "11.0.0.0/16 is not a private range"),
        ("wireguard", "{kind: wireguard, cidr: 10.1.0.0/32}", "of at least 256 addresses"),
        ("wireguard", "{kind: wireguard, cidr: 10.1.0.1/16}", "has host bits set"),
        ("wireguard", "{kind: wireguard, cidr: 172.17.0.0/20}", "overlaps a container network of `all`"),
        ("192.0.2.0/24", "10.213.9.0/24", "overlaps the endpoint `admins`"),
        ("198.51.100.42", "10.213.9.9", "overlaps the address of `s2`"),
        (
            "198.51.100.42",
            "{address: 198.51.100.42, mesh-address: 10.213.241.130}",
            "both have 10.213.241.130 in the mesh",
        ),
        (
            "198.51.100.42",
            "{address: 198.51.100.42, mesh-address: 10.0.0.1}",
            "not a host address of the mesh",
        ),
        (
            "listen: 6000",
            "publish: ['6000:6000', '51820:51820/udp']",
            "needs port 51820/udp, which `cache` uses",
        ),
        ("admins", "wireguard", "`mesh` creates the endpoint `wireguard`"),
        ("services:", virtual_address, "a virtual address does not work"),
        ("os:", "bastion: true, os:", "a bastion does not work"),
        (
            "nodes:",
            "nodes:\n  more: {os: debian-13, engine: none, first-address: 203.0.113.50}",
            "needs the `hosts` of `more`",
        ),
    ] {
        let report = validate(&edited(old, new));
        let messages: Vec<&str> = report.findings.iter().map(|finding| finding.message.as_str()).collect();
        assert!(report.topology.is_none() && messages.len() == 1, "{new}: {messages:?}");
        assert_says(messages[0], expected);
    }
}

#[test]
fn the_answers_know_the_tunnel() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("plain.yaml"), edited("mesh: wireguard\n", "")).unwrap();
    std::fs::write(folder.path().join("mesh.yaml"), SITE).unwrap();
    for (words, code, expected) in [
        ("validate plain.yaml", 1, "write `mesh: wireguard`"),
        (
            "reach mesh.yaml web cache --port 6000/tcp",
            0,
            "WireGuard encrypts it: 203.0.113.17 -> 198.51.100.42:51820/udp",
        ),
        ("reach mesh.yaml web 198.51.100.42 --port 6000/tcp", 1, "no:"),
        ("reach mesh.yaml internet s2 --port 51820/udp", 1, "no:"),
        ("matrix mesh.yaml", 0, "51820/udp"),
        ("show mesh.yaml", 0, "10.213.0.0/16"),
    ] {
        let ran = rancher_gen(folder.path(), &words.split(' ').collect::<Vec<_>>());
        let printed = ran.out + &ran.err;
        assert_eq!(ran.code, Some(code), "{words}\n{printed}");
        assert_says(&printed, expected);
    }
}

#[test]
fn the_pods_of_kubernetes_use_the_tunnel() {
    let rke2 = include_str!("../data/kubernetes/mesh.yaml");
    let k3s = rke2.edited("rke2r1", "k3s1").edited("rke2", "k3s");
    for (text, path, setting) in [
        (
            rke2,
            "rke2-server/files/var/lib/rancher/rke2/server/manifests/rancher-gen-canal.yaml",
            "iface: rgen-mesh",
        ),
        (&k3s, "k3s-server/files/etc/rancher/k3s/config.yaml", "flannel-iface: \"rgen-mesh\""),
    ] {
        assert_says(file(&rendered(text).tree, &format!("nodes/s1/processes/{path}")), setting);
    }
    for (text, expected) in [
        (format!("{rke2}  cni: calico"), "`cni: calico` does not work with `mesh`"),
        (format!("{k3s}  server-config: {{flannel-iface: eth0}}"), "`mesh` sets `flannel-iface`"),
        (rke2.edited("k8s.example.com", "203.0.113.99"), "a virtual address does not work with `mesh`"),
        (
            rke2.edited("k8s.example.com", "203.0.113.999"),
            "`203.0.113.999` is neither an IP address nor a load balancer",
        ),
    ] {
        assert!(validate(&text).findings.iter().any(|finding| finding.message == expected), "{expected}");
    }
}

#[test]
fn a_private_rancher_answers_its_own_pods_and_an_alert_names_its_records() {
    let text = include_str!("../data/kubernetes/mesh.yaml")
        .edited("addresses: internet", "addresses: 192.0.2.9")
        + "  rancher: {version: 2.13.1, hostname: rancher.example.com}\nalerts: {webhook: {secret: HOOK}}\n";
    let tree = rendered(&text).tree;
    let texts: String = tree
        .iter()
        .filter(|(path, _)| path.to_string().starts_with("nodes/s1/alerts/"))
        .map(|(_, file)| file.contents.to_string())
        .collect();
    assert_says(&texts, "the DNS records of k8s.example.com and rancher.example.com for 203.0.113.12");
    let topology = rancher_topology::Topology::from_yaml(&text).unwrap();
    let outside = topology.externals.iter().find(|endpoint| endpoint.name.as_str() == "wireguard").unwrap();
    assert_eq!(outside.traffic_to.iter().filter(|traffic| traffic.through.is_some()).count(), 2);
}
