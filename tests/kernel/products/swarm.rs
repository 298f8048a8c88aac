//! The firewalls of a Docker Swarm in the kernel, against the ports that Docker documents.
//!
//! Source: docker/docs, `content/manuals/engine/swarm/swarm-tutorial/_index.md`, "Open protocols and ports between the hosts".

use crate::support::examples::{onto, rendered_with_firewall_off};
use crate::support::fixtures::products::{finding, printed, swarm};
use crate::support::netns::{Namespace, answered};
use crate::support::tools::run;

/// Sends a packet to each TCP and UDP port up to 10000, and one with each of ESP, AH, GRE and VRRP.
const SEND: &str = "
import socket, struct, sys
source, target = sys.argv[1:]
def raw(protocol):
    one = socket.socket(socket.AF_INET, socket.SOCK_RAW, protocol)
    one.bind((source, 0))
    return one
tcp, udp = raw(6), raw(17)
for port in range(1, 10001):
    syn = struct.pack('!HHIIBBH', 40000, port, 1, 0, 80, 2, 1024)
    total = sum(struct.unpack('!12H', socket.inet_aton(source) + socket.inet_aton(target) + syn)) + 26
    tcp.sendto(syn + struct.pack('!HH', -total % 65535, 0), (target, 0))
    udp.sendto(struct.pack('!4H', 40000, port, 8, 0), (target, 0))
for protocol in 47, 50, 51, 112:
    raw(protocol).sendto(bytes(16), (target, 0))
";

/// Records the packets that passed the firewall.
const RECORD: &str = "table ip seen {
    set ports { typeof meta l4proto . th dport; flags dynamic; }
    chain input { type filter hook input priority 100; ip protocol != icmp add @ports { meta l4proto . th dport }; }
}";

/// Loads the firewall of a node, and returns the traffic that it lets in from a manager, a worker and another host.
fn let_in(text: &str, name: &str, address: &str) -> [String; 3] {
    let folder = tempfile::tempdir().unwrap();
    onto(&rendered_with_firewall_off(text).tree, &folder.path().join("out"));
    let [node, peer] = ["node", "peer"].map(Namespace::new);
    node.cable("eth0", &peer, "eth0");
    node.address("eth0", &format!("{address}/24"));
    let sources = ["10.0.1.11", "10.0.1.21", "10.0.1.99"];
    for source in sources {
        peer.address("eth0", &format!("{source}/24"));
    }
    node.serve_udp("0.0.0.0:20000", "node");
    answered(|timeout| peer.ask_udp(&format!("{address}:20000"), timeout));
    let loader = folder.path().join(format!("out/nodes/{name}/iptables/firewall.sh"));
    run(node.command("bash").arg(loader).arg("load").env("RANCHER_GEN_STATE", folder.path().join("state")));
    run(node.command("nft").arg(RECORD));
    sources.map(|source| {
        run(node.command("nft").arg("flush set ip seen ports"));
        run(peer.command("python3").args(["-c", SEND, source, address]));
        let set = run(node.command("nft").args(["-jn", "list set ip seen ports"]));
        let set: serde_json::Value = serde_json::from_str(&set).unwrap();
        let seen = set["nftables"][1]["set"]["elem"].as_array().into_iter().flatten();
        let seen = seen.map(|one| match (one["concat"][0].as_u64().unwrap(), &one["concat"][1]) {
            (6, port) => format!("{port}/tcp"),
            (17, port) => format!("{port}/udp"),
            (protocol, _) => format!("protocol-{protocol}"),
        });
        // The rule for SSH does not come from the product.
        let mut seen: Vec<String> = seen.filter(|one| one != "22/tcp").collect();
        seen.sort();
        seen.join(" ")
    })
}

#[track_caller]
fn has_documented_ports(text: &str, more: &str) {
    let worker = format!("4789/udp 7946/tcp 7946/udp{more}");
    let manager = format!("2377/tcp {worker}");
    assert_eq!(let_in(text, "n-1", "10.0.1.10"), [&manager, &manager, ""]);
    assert_eq!(let_in(text, "m-1", "10.0.1.20"), [&worker, &worker, ""]);
}

#[test]
fn only_members_reach_the_documented_ports() {
    has_documented_ports(&swarm(""), "");
}

#[test]
fn encryption_adds_esp_between_all_members() {
    has_documented_ports(&swarm("encryption"), " protocol-50");
}

#[test]
fn tighten_and_the_lints_arrive_at_the_same_ports() {
    let groups = "security-groups: {gn: {inbound: RULE}, gm: {inbound: RULE}}\n";
    let text =
        swarm("encryption").replace("  n: {", "  n: {groups: gn, ").replace("  m: {", "  m: {groups: gm, ")
            + groups;
    assert_eq!(finding(&text.replace("RULE", "[]"), "2377").id, "flow-not-admitted");
    let wide = text.replace("RULE", "[{port: any, from: 10.0.0.0/16}]");
    let result: serde_json::Value = serde_json::from_str(&printed("tighten - --format json", &wide)).unwrap();
    let tight = result["text"].as_str().unwrap();
    has_documented_ports(tight, " protocol-50");
    let found = rancher_topology::validate(tight).findings;
    assert!(found.iter().all(|one| !one.id.contains("flow") && !one.id.contains("rule")), "{found:#?}");
}
