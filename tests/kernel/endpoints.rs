//! The kernel applies the rules for endpoints outside the cluster and for whole IP protocols.

use std::fs;

use crate::support::cli::rancher_gen;
use crate::support::edit::Edit as _;
use crate::support::examples::{file, rendered};
use crate::support::fixtures::endpoints::{DERIVED, has};
use crate::support::netns::{BACK_ENDS, Namespace};
use crate::support::tools::{feed, run};
use crate::support::wait::eventually;

/// Counters decide, because connection tracking lets a protocol pass without a rule once both sides have sent.
#[test]
fn the_kernel_counts_each_protocol_at_its_rule() {
    const SEND: &str = "import socket, sys
s = socket.socket(socket.AF_INET, socket.SOCK_RAW, int(sys.argv[2]))
s.bind((sys.argv[1], 0))
s.sendto(bytes(24), ('10.0.1.10', 0))";
    let text = DERIVED.edited("'edge:22'", "'edge:22', 'edge:gre', 'edge:ipip', 'edge:ah'");
    let tree = rendered(&text).tree;
    for back_end in BACK_ENDS {
        let folder = tempfile::tempdir().unwrap();
        let path = back_end.folder(folder.path());
        let [node, peer] = ["node", "peer"].map(Namespace::new);
        node.cable("eth0", &peer, "eth0");
        node.address("eth0", "10.0.1.10/16");
        for address in ["10.0.2.10/16", "10.0.1.99/16", "192.168.7.5/24"] {
            peer.address("eth0", address);
        }
        let shell =
            |line: &str, input: &str| feed(node.command("sh").env("PATH", &path).args(["-ec", line]), input);
        shell(
            "iptables-restore; iptables -t mangle -A PREROUTING -j RANCHER-GEN",
            file(&tree, "nodes/edge-1/iptables/chains.v4"),
        );
        assert_eq!(shell("ip6tables-restore 2>&1", file(&tree, "nodes/edge-1/iptables/chains.v6")), "");
        for (source, protocol, comment) in [
            ("10.0.2.10", "112", "edge"),
            ("10.0.1.99", "50", "gateway"),
            ("10.0.1.99", "115", "gateway"),
            ("192.168.7.5", "47", "office"),
            ("192.168.7.5", "4", "office"),
            ("192.168.7.5", "51", "office"),
            ("10.0.1.99", "112", "everything else"),
            ("10.0.2.10", "50", "everything else"),
            ("192.168.7.5", "94", "everything else"),
        ] {
            let count = || -> u64 {
                let list = shell("iptables -t mangle -nvxL RANCHER-GEN-HOST", "");
                let own = list.lines().filter(|line| line.contains(&format!("/* {comment} ")));
                own.map(|line| line.split_whitespace().next().unwrap().parse::<u64>().unwrap()).sum()
            };
            let before = count();
            run(peer.command("python3").args(["-c", SEND, source, protocol]));
            eventually(&format!("{protocol} from {source} counts for {comment}"), || count() == before + 1);
        }
        fs::write(folder.path().join("rules"), shell("iptables-save", "")).unwrap();
        fs::write(folder.path().join("addresses"), node.ip("address")).unwrap();
        let audit = |text: &str| {
            fs::write(folder.path().join("t.yaml"), text).unwrap();
            rancher_gen(
                folder.path(),
                &["audit", "t.yaml", "--node", "edge-1", "rules", "--interfaces", "addresses"],
            )
        };
        let same = audit(&text);
        assert_eq!(same.code, Some(0), "{same:?}");
        has(&audit(&text.edited("115/ip", "ospf")).out, "gateway → edge ospf");
    }
}
