//! A node whose IPv6 route comes from router advertisements keeps it when Docker turns on forwarding.

use crate::support::edit::Edit as _;
use crate::support::lab::Lab;
use crate::support::netns::BackEnd;
use crate::support::tools::run;
use crate::support::wait::eventually;

const FILE: &str = "name: club
nodes: {app: {os: debian-12, engine: docker-20.10, hosts: {mgmt-host-1: 172.22.1.210}}}
bridges: {mail: {ipv6: true}}
services: {mailer: {image: 'club/app:1', network: mail}}
";

const ADVERTISE: &str = "import socket, struct
router = socket.socket(socket.AF_INET6, socket.SOCK_RAW, socket.IPPROTO_ICMPV6)
router.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_HOPS, 255)
router.sendto(struct.pack('!BBHBBHII', 134, 0, 0, 64, 0, 9000, 0, 0), ('ff02::1', 0, 0, socket.if_nametoindex('br0')))";

fn has_route(lab: &Lab) -> bool {
    lab.node.ip("-6 route show default").contains("proto ra")
}

fn await_route(lab: &Lab) {
    eventually("the advertised route", || {
        run(lab.wire.command("python3").args(["-c", ADVERTISE]));
        has_route(lab)
    });
}

fn accept_ra(lab: &Lab, interface: &str) -> String {
    run(lab.on_node("cat").arg(format!("/proc/sys/net/ipv6/conf/{interface}/accept_ra"))).trim().to_owned()
}

#[test]
fn an_advertised_route_outlasts_forwarding_and_a_lost_one_returns() {
    let lab = Lab::with_interface(BackEnd::Nft, "eth0", FILE);
    lab.wire.address("br0", "fe80::1/64");
    lab.node.ip("-6 route del default");
    for action in ["load", "open", "start"] {
        lab.node.set("ipv6.conf.all.forwarding", "0");
        lab.node.set("ipv6.conf.eth0.accept_ra", "1");
        await_route(&lab);
        lab.done(&[action]);
        lab.node.set("ipv6.conf.all.forwarding", "1");
        assert!(has_route(&lab), "{action}");
    }

    lab.node.set("ipv6.conf.eth0.accept_ra", "1");
    lab.node.ip("-6 route del default");
    lab.done(&["load"]);
    await_route(&lab);
    for interface in ["docker0", "veth1", "default"] {
        assert_eq!(accept_ra(&lab, interface), "1", "a container behind {interface} is no router");
    }
}

#[test]
fn other_nodes_keep_their_setting() {
    let lab = Lab::with_interface(BackEnd::Nft, "eth0", FILE);
    lab.done(&["load"]);
    assert_eq!(accept_ra(&lab, "eth0"), "1", "it forwards already, with a static route");

    lab.node.set("ipv6.conf.all.forwarding", "0");
    lab.node.set("ipv6.conf.eth0.accept_ra", "0");
    lab.done(&["load"]);
    assert_eq!(accept_ra(&lab, "eth0"), "0");

    lab.node.set("ipv6.conf.eth0.accept_ra", "1");
    lab.render(&FILE.edited("ipv6: true", ""));
    lab.done(&["load"]);
    assert_eq!(accept_ra(&lab, "eth0"), "1", "no bridge has IPv6");
}
