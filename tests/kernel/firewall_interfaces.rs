//! The firewall of a machine whose interfaces the topology does not name.

use crate::support::edit::Edit as _;
use crate::support::lab::{Lab, document, plain, script};
use crate::support::netns::{BACK_ENDS, BackEnd, answered};
use crate::support::tools::run;
use crate::support::wait::eventually;

const NODE: &str = "172.22.1.210";

/// Asserts that the firewall allows the declared traffic and nothing else, and that containers still reach the node.
#[track_caller]
fn assert_protected(lab: &Lab) {
    let zookeeper = format!("{NODE}:2181");
    assert_eq!(answered(|time| lab.friend.ask_tcp(&zookeeper, time)), "zookeeper saw 172.22.2.210");
    lab.dropped(|time| lab.stranger.ask_tcp(&zookeeper, time));
    lab.dropped(|time| lab.stranger.ask_tcp("[fd00:22::210]:9100", time));
    lab.dropped(|time| lab.friend.ask_udp(&format!("{NODE}:5353"), time));
    let metrics = format!("{NODE}:9100");
    assert_eq!(answered(|time| lab.container.ask_tcp(&metrics, time)), "metrics saw 172.17.0.2");
    assert_eq!(answered(|time| lab.node.ask_tcp(&metrics, time)), "metrics saw 172.22.1.210");
    assert_eq!(answered(|time| lab.node.ask_tcp("172.22.2.210:9000", time)), "friend saw 172.22.1.210");
}

#[test]
fn the_firewall_works_with_any_interface_name() {
    // A systemd name, a VLAN on a bond, and two bridges. `br-lan` has the prefix of Docker's bridges.
    for (at, interface) in ["enp3s0", "bond0.100", "br0", "br-lan"].into_iter().enumerate() {
        let lab = Lab::with_interface(BACK_ENDS[at % 2], interface, &plain());
        lab.done(&["load"]);
        assert_protected(&lab);
        lab.done(&["load"]);
        assert_eq!(lab.firewall(&["status"]).status.code(), Some(0));
        lab.done(&["stop"]);
        assert!(!lab.loaded().contains("RANCHER-GEN"), "{}", lab.loaded());
    }
}

/// Debian and Ubuntu name the interface after the instance type.
#[test]
fn on_aws_the_firewall_covers_each_instance_type_and_no_tunnel() {
    let on_aws = document().edited("os: centos-7", "os: debian-12");
    for (at, interface) in ["ens5", "ens34", "enp39s0", "enX0", "eth0"].into_iter().enumerate() {
        let lab = Lab::with_interface(BACK_ENDS[at % 2], interface, &on_aws);
        lab.node.cable("vpn0", &lab.stranger, "vpn0");
        lab.node.address("vpn0", "198.51.100.1/24");
        lab.stranger.address("vpn0", "198.51.100.2/24");
        lab.done(&["start"]);
        assert_protected(&lab);
        let over_vpn = answered(|time| lab.stranger.ask_tcp("198.51.100.1:9100", time));
        assert_eq!(over_vpn, "metrics saw 198.51.100.2");
        assert!(!lab.done(&["load"]).contains("vpn0"));
        assert_eq!(lab.firewall(&["status"]).status.code(), Some(0));
    }
    let refusal = Lab::with_interface(BackEnd::Nft, "bond0", &on_aws).refused(&["load"]);
    assert!(
        refusal.contains("bond0, which is not among the interfaces of the firewall (ens+ enp+ enX+ eth+)"),
        "{refusal}"
    );
}

#[test]
fn an_interface_that_is_renamed_or_comes_later_is_covered() {
    let lab = Lab::with_interface(BackEnd::Nft, "eth0", &plain());
    lab.done(&["load"]);
    let default = "route add default via 172.22.0.1";
    lab.node.ip("link set eth0 down");
    lab.node.ip("link set eth0 name ens18 up");
    lab.node.address("ens18", "fd00:22::210/64");
    lab.node.ip(default);
    assert_protected(&lab);

    lab.node.cable("late0", &lab.stranger, "late0");
    lab.node.address("late0", "198.51.100.1/24");
    lab.stranger.address("late0", "198.51.100.2/24");
    lab.dropped(|time| lab.stranger.ask_tcp("198.51.100.1:9100", time));
}

/// A node at boot: its interface has no address yet, or is not there at all.
fn without_network(document: &str, interface: bool) -> Lab {
    let lab = Lab::with_interface(BackEnd::Nft, "eth0", document);
    if interface {
        lab.node.ip(&format!("address del {NODE}/16 dev eth0"));
    } else {
        lab.node.ip("link set eth0 down");
        lab.node.ip("link set eth0 name late0");
        lab.node.ip("address flush dev late0");
    }
    lab
}

#[test]
fn the_rules_cover_an_address_that_appears_late_at_boot() {
    let named = plain().edited("    groups: server", "    interfaces: eth0\n    groups: server");
    for (document, interface) in [(&plain(), true), (&named, true), (&named, false)] {
        let lab = without_network(document, interface);
        // In a manual run, a missing address more likely means that the folder belongs to another node.
        lab.refused(&["load"]);
        let start = lab.on_node("bash").arg(lab.rendered("firewall.sh")).arg("start").spawn().unwrap();
        eventually("the rules hold before the address is there", || {
            lab.loaded().contains("RANCHER-GEN-HOST")
        });
        let mut start = start;
        assert!(start.try_wait().unwrap().is_none(), "the engine waits for the address");
        if !interface {
            lab.node.ip("link set late0 name eth0");
            lab.node.ip("link set eth0 up");
            lab.node.address("eth0", "fd00:22::210/64");
        }
        lab.node.address("eth0", &format!("{NODE}/16"));
        lab.node.ip("route add default via 172.22.0.1");
        assert!(start.wait().unwrap().success());
        assert_protected(&lab);
        assert_eq!(lab.firewall(&["status"]).status.code(), Some(0));
    }
}

#[test]
fn docker_starts_if_the_address_never_appears() {
    let lab = without_network(&plain(), true);
    script(&lab.folder().join("back-end"), "sleep", "#!/bin/bash\n[ \"$1\" = 1 ]\n");
    let stderr = lab.done(&["start"]);
    assert!(stderr.contains(&format!("this host still lacks the address {NODE} of mgmt-host-1")), "{stderr}");
    lab.node.address("eth0", &format!("{NODE}/16"));
    lab.node.ip("route add default via 172.22.0.1");
    assert_protected(&lab);
}

#[test]
fn a_late_address_on_an_uncovered_interface_keeps_docker_from_starting() {
    let named = plain().edited("    groups: server", "    interfaces: eth0\n    groups: server");
    let lab = without_network(&named, true);
    lab.node.ip("link add other0 type bridge");
    let words = format!("#!/bin/bash\nexec ip address replace {NODE}/16 dev other0\n");
    script(&lab.folder().join("back-end"), "sleep", &words);
    let stderr = lab.refused(&["start"]);
    assert!(stderr.contains(&format!("{NODE} is on other0, which is not among the interfaces")), "{stderr}");
}

#[test]
fn containers_on_every_docker_network_reach_the_node() {
    let lab = Lab::with_interface(BackEnd::Legacy, "eth0", &plain());
    lab.done(&["load"]);
    let other = crate::support::netns::Namespace::new("other");
    lab.node.ip("link add br-0a1b2c3d4e5f type bridge");
    lab.node.ip("link set br-0a1b2c3d4e5f up");
    lab.node.address("br-0a1b2c3d4e5f", "172.18.0.1/16");
    other.cable("eth0", &lab.node, "veth2");
    lab.node.ip("link set veth2 master br-0a1b2c3d4e5f");
    other.address("eth0", "172.18.0.2/16");
    other.ip("route add default via 172.18.0.1");
    assert_eq!(answered(|time| other.ask_tcp(&format!("{NODE}:9100"), time)), "metrics saw 172.18.0.2");
    assert_eq!(lab.firewall(&["status"]).status.code(), Some(0));
    // A spoofed container address does not bypass the firewall.
    lab.stranger.address("eth0", "172.18.0.9/32");
    lab.stranger.ip(&format!("route add 172.18.0.0/16 via {NODE} src 172.18.0.9"));
    lab.dropped(|time| lab.stranger.ask_tcp("172.18.0.1:9100", time));
}

#[test]
fn status_reports_an_uncovered_external_bridge_with_a_docker_like_name() {
    let lab = Lab::with_interface(BackEnd::Nft, "eth0", &plain());
    lab.done(&["load"]);
    lab.node.ip("link add br-lan type bridge");
    lab.node.ip("link set br-lan up");
    assert_eq!(lab.firewall(&["status"]).status.code(), Some(0), "nothing is connected to it");
    lab.node.ip("route replace default dev br-lan");
    let status = lab.firewall(&["status"]);
    assert_eq!(status.status.code(), Some(3));
    assert!(String::from_utf8_lossy(&status.stdout).contains("br-lan is new and not covered"), "{status:?}");
    lab.done(&["load"]);
    assert_eq!(lab.firewall(&["status"]).status.code(), Some(0));
}

#[test]
fn check_warns_that_tunnel_clients_will_be_blocked() {
    let lab = Lab::with_interface(BackEnd::Nft, "eth0", &plain());
    assert_eq!(lab.done(&["check"]), "");
    lab.node.cable("wg0", &lab.far, "wg0");
    lab.node.address("wg0", "10.8.0.1/24");
    let stderr = lab.done(&["check"]);
    assert!(stderr.contains("clients that come through wg0 need a rule too"), "{stderr}");
    lab.render(
        &plain().edited("    groups: server-nodes\n", "    groups: server-nodes\n    interfaces: eth0\n"),
    );
    assert_eq!(lab.done(&["check"]), "");
}

/// A VM on the node's external bridge is a separate host on the network, so the node's firewall must not filter it.
#[test]
fn guests_on_a_bridge_to_the_network_are_left_alone() {
    for (at, document) in
        [plain(), plain().edited("    groups: server", "    interfaces: br0\n    groups: server")]
            .into_iter()
            .enumerate()
    {
        let lab = Lab::with_interface(BACK_ENDS[at % 2], "br0", &document);
        for program in ["iptables", "ip6tables"] {
            lab.node.set(&format!("bridge.bridge-nf-call-{program}"), "1");
        }
        let guest = crate::support::netns::Namespace::new("guest");
        guest.cable("eth0", &lab.node, "vnet0");
        lab.node.ip("link set vnet0 master br0");
        guest.address("eth0", "172.22.1.77/16 brd 172.22.255.255");
        guest.address("eth0", "fd00:22::77/64");
        guest.serve_tcp("[::]:80", "guest");
        lab.friend.serve_udp("0.0.0.0:67", "dhcp");
        lab.wire.ip("route add 2001:db8:17::/64 via fd00:22::210");
        lab.done(&["load"]);
        for to in ["172.22.1.77:80", "[fd00:22::77]:80"] {
            assert!(answered(|time| lab.stranger.ask_tcp(to, time)).starts_with("guest saw"), "{to}");
        }
        for to in ["172.22.2.210:9000", "[fd00:22::211]:9000"] {
            assert!(answered(|time| guest.ask_tcp(to, time)).starts_with("friend saw"), "{to}");
        }
        assert!(answered(|time| guest.ask_udp("172.22.255.255:67", time)).starts_with("dhcp saw"));
        // The node and its containers are still protected.
        assert_protected(&lab);
        for stranger in [&guest, &lab.stranger] {
            lab.dropped(|time| stranger.ask_udp("172.22.255.255:5353", time));
        }
        let redis = |time| lab.far.ask_tcp("[2001:db8:17::2]:6379", time);
        lab.dropped(redis);
        let outwards = |time| lab.container.ask_tcp("[fd00:22::211]:9000", time);
        assert_eq!(answered(outwards), "friend saw 2001:db8:17::2");
        assert_eq!(lab.firewall(&["status"]).status.code(), Some(0));
        let loaded = lab.loaded();
        lab.done(&["load"]);
        assert_eq!(lab.loaded(), loaded);
        lab.done(&["stop"]);
        assert!(!lab.loaded().contains("RANCHER-GEN"), "{}", lab.loaded());
    }
}

/// Docker's DNAT rewrites the destination to the container's address before the FORWARD hook.
#[test]
fn a_published_port_of_a_container_is_reached_by_ipv6_through_a_bridge() {
    for back_end in BACK_ENDS {
        let lab = Lab::with_interface(back_end, "br0", &plain());
        let words = "-t nat -A PREROUTING -d fd00:22::210 -p tcp --dport 22 -j DNAT --to-destination [2001:db8:17::2]:6379";
        run(lab.on_node("ip6tables").args(words.split(' ')));
        lab.wire.ip("route add 2001:db8:17::/64 via fd00:22::210");
        lab.done(&["load"]);
        let published = "[fd00:22::210]:22";
        assert_eq!(answered(|time| lab.far.ask_tcp(published, time)), "redis saw fd00:113::9");
        lab.dropped(|time| lab.stranger.ask_tcp(published, time));
        lab.dropped(|time| lab.far.ask_tcp("[2001:db8:17::2]:6379", time));
    }
}
