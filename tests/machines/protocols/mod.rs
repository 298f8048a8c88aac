//! A protocol that is more than one connection works exactly when `validate` has no finding for it.

use std::fmt::Write as _;

use rancher_topology::validate;

use crate::shop::{MACHINES, PEOPLE};
use crate::support::cli::rancher_gen;
use crate::support::cluster::Cluster;
use crate::support::wait::eventually;

const PEER: &str = include_str!("peer.py");
const SERVER: &str = "10.50.1.11";

/// Each service with its keys in three files: in its own network, in the host's, and as the findings advise.
const SERVICES: [(&str, [&str; 3]); 6] = [
    (
        "ftp",
        ["publish: '21:21'", "network: host, listen: 21", "publish: ['21:21', '50000-50003:50000-50003']"],
    ),
    (
        "sip",
        [
            "publish: '5060:5060/udp'",
            "network: host, listen: 5060/udp",
            "network: host, listen: [5060/udp, 10000-10100/udp]",
        ],
    ),
    ("tftp", ["publish: '69:69/udp'", "network: host, listen: 69/udp", "network: host, listen: 69/udp"]),
    ("dhcp", ["publish: '67:67/udp'", "network: host, listen: 67/udp", "network: host, listen: 67/udp"]),
    (
        "mdns",
        ["publish: '5353:5353/udp'", "network: host, listen: 5353/udp", "network: host, listen: 5353/udp"],
    ),
    (
        "grid",
        [
            "publish: '23688:23688/udp', environment: {GROUP_ADDR: '230.0.0.4:23688'}",
            "network: host, listen: 23688/udp, environment: {GROUP_ADDR: '230.0.0.4:23688'}",
            "network: host, listen: 23688/udp, traffic-to: [discovery, 'grid:23688/udp']",
        ],
    ),
];

fn topology(stage: usize) -> String {
    let new_clients = if stage == 1 { "" } else { ", 0.0.0.0/32" };
    let mut text = format!(
        "name: lan
container-firewall: enforce
nodes:
  all: {{os: debian-12, engine: docker-20.10.24, hosts: {{n-1: {SERVER}, n-2: 10.50.1.12}}}}
endpoints:
  operator: {{addresses: 10.50.1.70, traffic-to: 'all:22'}}
  lan: {{addresses: 10.50.1.96/28, traffic-to: [ftp, sip, tftp, mdns]}}
  guests: {{addresses: [10.50.1.112/28{new_clients}], traffic-to: dhcp}}
  discovery: {{addresses: 230.0.0.4, ports: 23688/udp}}
services:
"
    );
    for (name, keys) in SERVICES {
        let placement = if name == "grid" { "all" } else { "n-1" };
        let common = format!("image: 'lab/peer:1', command: [serve, {name}], stop-signal: SIGKILL");
        writeln!(text, "  {name}: {{{common}, placement: {placement}, {}}}", keys[stage]).unwrap();
    }
    text
}

fn exchange_works(cluster: &Cluster, name: &str) -> bool {
    let mut client = if name == "grid" {
        cluster.machines["n-2"].command("docker exec grid /script ask grid -")
    } else {
        let mut python = cluster.stranger.command("python3");
        python.args(["-c", PEER, "ask", name, SERVER]);
        python
    };
    client.output().unwrap().status.success()
}

#[test]
fn a_protocol_works_exactly_when_it_has_no_finding() {
    let cluster = Cluster::new(&PEOPLE, &MACHINES[..2]);
    for node in ["n-1", "n-2"] {
        cluster.build(node, "lab/peer:1", PEER);
    }
    // The working file is first, so a later silence does not come from a broken client.
    for (stage, expected) in [(2, ""), (1, "ftp sip dhcp grid"), (0, "ftp sip tftp dhcp mdns grid")] {
        let text = topology(stage);
        let mut findings = validate(&text).findings;
        findings.retain(|finding| ["protocol-incomplete", "multicast-dropped"].contains(&finding.id));
        cluster.deploy(&text, "");
        for (name, _) in SERVICES {
            let is_reported = findings.iter().any(|finding| finding.message.contains(&format!("`{name}`")));
            assert_eq!(is_reported, expected.split(' ').any(|word| word == name), "{name}\n{text}");
            if is_reported {
                cluster.wait_for(
                    "n-1",
                    &format!("docker exec {name} sh -c 'ls -l /proc/*/fd | grep -q socket'"),
                );
                assert!(!exchange_works(&cluster, name), "{name} works\n{text}");
            } else {
                eventually(&format!("{name} with\n{text}"), || exchange_works(&cluster, name));
            }
        }
        for (name, question) in [
            ("ftp", "lan n-1 --port 50000"),
            ("sip", "lan n-1 --port 10000/udp"),
            ("grid", "grid@n-2 grid@n-1 --port 23688/udp"),
        ] {
            let words: Vec<&str> =
                ["reach", "topology.yaml"].into_iter().chain(question.split(' ')).collect();
            let answer = rancher_gen(cluster.desk(), &words);
            assert_eq!(answer.code, Some(i32::from(expected.contains(name))), "{question}: {answer:?}");
        }
    }
}
