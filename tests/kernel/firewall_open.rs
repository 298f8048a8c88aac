//! `firewall.sh open`: until the next load, a node allows the union of its loaded rules and the new rules.

use std::fmt::Write as _;
use std::net::IpAddr;
use std::path::Path;
use std::process::Command;

use fastrand::Rng;

use crate::support::edit::Edit as _;
use crate::support::kernel::{Case, Interface, Judge};
use crate::support::lab::{Lab, plain, with_peers};
use crate::support::netns::{BACK_ENDS, BackEnd, Namespace, answered};
use crate::support::packets::{Family, Packet, Protocol};
use crate::support::tools::run;
use crate::support::wait::eventually;

const PORTS: [u16; 5] = [22, 80, 2181, 6379, 8080];

/// A topology of a node at 10.0.0.1, whose rules allow random ports from random peers. The group `friends` has other members each
/// time, and is large enough for a set.
fn random_topology(rng: &mut Rng) -> String {
    let mut text =
        "name: lab\nnetwork: {name: lab, cidr: 10.0.0.0/8, subnets: {a: {cidr: 10.0.0.0/16}}}\nnodes:\n"
            .to_owned();
    let mut pool = |name: &str, last: u8, more: &str| {
        let node = format!("first-address: {{a: 10.0.0.{last}}}, os: debian-13, engine: docker-29");
        let _ = writeln!(text, "  {name}: {{{node}, {more}}}");
    };
    let named = if rng.bool() { ", interfaces: [eth0, eth1, eth2, br-lan, ppp0]" } else { "" };
    let routed = if rng.bool() { ", routed: [10.1.0.0/16]" } else { "" };
    pool("node", 1, &format!("groups: node{named}{routed}"));
    let mut lasts: Vec<u8> = (5..30).map(|half| half * 2).collect();
    rng.shuffle(&mut lasts);
    for last in &lasts[..rng.usize(9..20)] {
        pool(&format!("friend-{last}"), *last, "groups: friends");
    }
    text.push_str("security-groups:\n  friends: {inbound: []}\n  node:\n    inbound:\n");
    let peers = ["friends", "friends", "10.1.0.0/16", "10.0.0.20/32", "fd00:1::/64", "0.0.0.0/0", "'::/0'"];
    for _ in 0..rng.usize(1..6) {
        let protocol = if rng.u8(0..4) == 0 { "udp" } else { "tcp" };
        let (port, peer) = (PORTS[rng.usize(0..PORTS.len())], peers[rng.usize(0..peers.len())]);
        let _ =
            writeln!(text, "      - {{port: {port}/{protocol}, from: {peer}, purpose: a purpose -j DROP}}");
    }
    text
}

fn random_packets(rng: &mut Rng, family: Family) -> Vec<Packet> {
    let address = |interface: u8, number: u8| -> IpAddr {
        match family {
            Family::V4 => [10, interface, 0, number].into(),
            Family::V6 => [0xfd00, interface.into(), 0, 0, 0, 0, 0, number.into()].into(),
        }
    };
    let container: IpAddr = if family == Family::V4 { [172, 17, 0, 5].into() } else { address(2, 7) };
    let packet = |at: u16| {
        let interface = rng.u8(0..2);
        let source = address(interface, if interface == 0 { rng.u8(5..30) * 2 } else { rng.u8(2..9) });
        let destination = if rng.u8(0..5) == 0 { container } else { address(0, 1) };
        let protocol = if rng.u8(0..4) == 0 { Protocol::Udp } else { Protocol::Tcp };
        let mut packet = Packet::new(["eth0", "eth1"][usize::from(interface)], source, destination, protocol);
        packet.sport = 30_000 + at;
        packet.dport = PORTS[rng.usize(0..PORTS.len())];
        packet
    };
    (0..400).map(packet).collect()
}

/// A node that has the address of the random topologies, and the rules that its `firewall.sh` loads.
struct Node {
    namespace: Namespace,
    _neighbour: Namespace,
    path: std::ffi::OsString,
    back_end: BackEnd,
    folder: tempfile::TempDir,
}

impl Node {
    fn new(back_end: BackEnd) -> Self {
        let [namespace, neighbour] = ["node", "neighbour"].map(Namespace::new);
        for interface in ["eth0", "eth1", "eth2", "br-lan", "ppp0"] {
            namespace.cable(interface, &neighbour, interface);
        }
        namespace.address("eth0", "10.0.0.1/16");
        let folder = tempfile::tempdir().unwrap();
        Self { path: back_end.folder(folder.path()), namespace, _neighbour: neighbour, back_end, folder }
    }

    fn command(&self, program: impl AsRef<Path>) -> Command {
        let mut command = self.namespace.command("env");
        command.env("PATH", &self.path).env("RANCHER_GEN_STATE", self.folder.path().join("state"));
        command.arg(program.as_ref());
        command
    }

    fn firewall(&self, topology: &str, word: &str) {
        let out = self.folder.path().join("out");
        crate::support::machine::rendered(topology, &["iptables", "install"], Some("node"), &out);
        run(self.command("bash").arg(out.join("nodes/node/iptables/firewall.sh")).arg(word));
    }

    /// Returns whether the loaded rules allow each packet.
    fn passing(&self, judge: &mut Judge, family: Family, packets: &[Packet]) -> Vec<bool> {
        let (save, sets) = match family {
            Family::V4 => ("iptables-save", run(self.command("ipset").arg("save"))),
            Family::V6 => ("ip6tables-save", String::new()),
        };
        let rules = run(self.command(save).args(["-t", "mangle"]));
        let answer = judge.ask(&Case {
            family,
            back_end: self.back_end,
            rules,
            sets,
            packets: packets.to_vec(),
            fresh: false,
        });
        assert_eq!((answer.loaded, answer.error), (true, None));
        answer.verdicts.iter().map(Option::is_some).collect()
    }
}

#[test]
fn open_allows_the_union_of_both_rule_sets() {
    let mut judge = Judge::new(&Interface::numbered(&["eth0", "eth1", "eth2", "br-lan", "ppp0"]));
    let nodes = BACK_ENDS.map(Node::new);
    // Counts the packets allowed by the old rules only, by the new rules only, and by neither.
    let mut seen = [0; 3];
    for seed in 0..8 {
        let mut rng = Rng::with_seed(seed);
        let node = &nodes[usize::from(seed % 2 == 1)];
        let [old, new] = [(); 2].map(|()| random_topology(&mut rng));
        let packets = [Family::V4, Family::V6].map(|family| (family, random_packets(&mut rng, family)));
        let mut passing = |node: &Node| {
            packets.each_ref().map(|(family, packets)| node.passing(&mut judge, *family, packets)).concat()
        };
        node.firewall(&old, "load");
        let by_old = passing(node);
        node.firewall(&new, "open");
        let by_both = passing(node);
        // A third version, and then the second one again.
        node.firewall(&random_topology(&mut rng), "open");
        node.firewall(&new, "open");
        assert_eq!(passing(node), by_both, "seed {seed}");
        node.firewall(&new, "load");
        let by_new = passing(node);
        for (at, packet) in packets.iter().flat_map(|(_, packets)| packets).enumerate() {
            let either = by_old[at] || by_new[at];
            assert_eq!(by_both[at], either, "seed {seed}: {packet:?}\n{old}\n{new}");
            let kind = match (by_old[at], by_new[at]) {
                (true, true) => continue,
                (true, false) => 0,
                (false, true) => 1,
                (false, false) => 2,
            };
            seen[kind] += 1;
        }
    }
    assert!(seen.iter().all(|count| *count > 50), "the rule sets hardly differ: {seen:?}");
}

#[test]
fn open_ends_with_the_next_load_and_is_never_a_rollback_target() {
    for back_end in BACK_ENDS {
        let lab = Lab::new(back_end);
        let before = lab.loaded();
        assert!(lab.done(&["open"]).contains("everything is allowed already"));
        assert_eq!(lab.loaded(), before);

        lab.render(&with_peers(12));
        lab.done(&["load"]);
        let old = lab.loaded();
        lab.render(&with_peers(30).edited("purpose: redis", "purpose: another"));
        lab.done(&["open"]);
        assert_ne!(lab.loaded(), old);
        let status = lab.firewall(&["status"]);
        assert!(String::from_utf8_lossy(&status.stdout).contains("open for an update"), "{status:?}");
        assert_eq!(status.status.code(), Some(3), "install.sh loads the rules again");
        assert!(
            std::fs::read_to_string(lab.state().join("notice")).unwrap().contains("until install.sh is run")
        );

        // An unconfirmed update rolls back to the rules from before the first `open`.
        lab.done(&["load", "--way-back", "0"]);
        eventually("the rollback", || lab.loaded() == old);
        lab.done(&["open"]);
        lab.render(&with_peers(12));
        lab.done(&["load"]);
        assert_eq!(lab.loaded(), old);
        assert!(!lab.state().join("notice").exists());

        // Neither invalid rules nor another node's folder open anything.
        let rules = lab.rendered("chains.v4");
        let text = std::fs::read_to_string(&rules).unwrap();
        std::fs::write(&rules, text.edited("--dport", "--dprt")).unwrap();
        assert!(lab.refused(&["open"]).contains("could not be added"));
        std::fs::write(&rules, text).unwrap();
        lab.node.ip("address del 172.22.1.210/16 dev eth0");
        assert!(lab.refused(&["open"]).contains("this host does not have the address"));
        assert_eq!(lab.loaded(), old);
    }
}

#[test]
fn open_allows_only_the_union_on_an_external_bridge() {
    for back_end in BACK_ENDS {
        let lab = Lab::with_interface(back_end, "br0", &plain());
        for program in ["iptables", "ip6tables"] {
            lab.node.set(&format!("bridge.bridge-nf-call-{program}"), "1");
        }
        lab.done(&["load"]);
        let metrics = |time| lab.stranger.ask_tcp("172.22.1.210:9100", time);
        let everybody = |time| lab.stranger.ask_udp("172.22.255.255:5353", time);
        lab.dropped(metrics);
        lab.dropped(everybody);
        let rule = |port: &str| {
            let line = format!("      - {{port: {port}, from: 172.22.1.99/32, purpose: new}}\n");
            plain().edited("      - {port: 22/tcp", &(line + "      - {port: 22/tcp"))
        };
        lab.render(&rule("9100/tcp"));
        lab.done(&["open"]);
        assert!(answered(metrics).starts_with("metrics saw"));
        lab.dropped(everybody);
        let zookeeper = |time| lab.friend.ask_tcp("172.22.1.210:2181", time);
        assert!(answered(zookeeper).starts_with("zookeeper saw"));
        lab.render(&rule("5353/udp"));
        lab.done(&["open"]);
        lab.dropped(metrics);
        assert!(answered(everybody).starts_with("undeclared saw"));
    }
}
