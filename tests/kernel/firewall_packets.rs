//! Sends real packets through the rendered rules. Allowed packets get a reply, and the rules drop all others.

use std::net::TcpStream;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use crate::support::cli::{assert_says, rancher_gen};
use crate::support::edit::Edit as _;
use crate::support::lab::{Lab, document, plain, with_peers};
use crate::support::netns::{BackEnd, answered, ask_for, exchange};
use crate::support::tools::run;
use crate::support::wait::eventually;

/// Runs each test with both back ends.
macro_rules! with_both_back_ends {
    ($($name:ident)*) => {
        mod nft { $( #[test] fn $name() { super::$name(super::BackEnd::Nft); } )* }
        mod legacy { $( #[test] fn $name() { super::$name(super::BackEnd::Legacy); } )* }
    };
}

with_both_back_ends! {
    rules_cover_host_sockets_and_published_ports
    direct_routing_to_a_container_is_blocked
    direct_ipv6_routing_to_a_container_is_blocked
    proxy_ndp_for_a_container_works
    ipv6_works_with_an_empty_neighbour_cache_and_is_closed_too
    udp_broadcast_and_multicast_are_filtered
    an_open_connection_stays_open_when_its_port_is_closed
    path_mtu_discovery_works
    a_node_answers_ping_at_a_limited_rate
    a_changed_peer_list_leaves_no_gap
}

const NODE: &str = "172.22.1.210";

fn rules_cover_host_sockets_and_published_ports(back_end: BackEnd) {
    let lab = Lab::new(back_end);
    let zookeeper = format!("{NODE}:2181");
    // Control: without the firewall the port is reachable, so the failures below are not due to a broken network.
    assert_eq!(answered(|time| lab.stranger.ask_tcp(&zookeeper, time)), "zookeeper saw 172.22.1.99");
    lab.done(&["load"]);

    assert_eq!(answered(|time| lab.friend.ask_tcp(&zookeeper, time)), "zookeeper saw 172.22.2.210");
    lab.dropped(|time| lab.stranger.ask_tcp(&zookeeper, time));
    lab.dropped(|time| lab.far.ask_tcp(&zookeeper, time));
    // A published port that no rule names.
    lab.dropped(|time| lab.friend.ask_tcp(&format!("{NODE}:18080"), time));
    // Sockets of the host.
    assert_eq!(answered(|time| lab.far.ask_tcp(&format!("{NODE}:22"), time)), "ssh saw 203.0.113.9");
    lab.dropped(|time| lab.friend.ask_tcp(&format!("{NODE}:22"), time));
    lab.dropped(|time| lab.friend.ask_tcp(&format!("{NODE}:9100"), time));
    assert_eq!(answered(|time| lab.friend.ask_udp(&format!("{NODE}:4500"), time)), "ipsec saw 172.22.2.210");
    lab.dropped(|time| lab.stranger.ask_udp(&format!("{NODE}:4500"), time));
    lab.dropped(|time| lab.friend.ask_udp(&format!("{NODE}:5353"), time));

    // Traffic from the node and its containers is not filtered.
    assert_eq!(answered(|time| lab.node.ask_tcp("172.22.2.210:9000", time)), "friend saw 172.22.1.210");
    assert_eq!(answered(|time| lab.container.ask_tcp("172.22.2.210:9000", time)), "friend saw 172.22.1.210");
    assert_eq!(
        answered(|time| lab.container.ask_tcp(&format!("{NODE}:9100"), time)),
        "metrics saw 172.17.0.2"
    );
    assert_eq!(answered(|time| lab.node.ask_tcp(&format!("{NODE}:9100"), time)), "metrics saw 172.22.1.210");
}

fn direct_routing_to_a_container_is_blocked(back_end: BackEnd) {
    let lab = Lab::new(back_end);
    for neighbour in [&lab.friend, &lab.stranger] {
        neighbour.ip(&format!("route add 172.17.0.0/16 via {NODE}"));
    }
    let inside = |time| lab.friend.ask_tcp("172.17.0.2:12181", time);
    assert_eq!(answered(inside), "zookeeper saw 172.22.2.210", "it is open without the firewall");
    lab.done(&["load"]);
    lab.dropped(inside);
    // A spoofed container address does not bypass the firewall.
    lab.stranger.address("eth0", "172.17.0.9/32");
    lab.stranger.ip(&format!("route change 172.17.0.0/16 via {NODE} src 172.17.0.9"));
    lab.dropped(|time| lab.stranger.ask_tcp("172.17.0.2:12181", time));
    lab.dropped(|time| lab.stranger.ask_tcp("172.17.0.1:9100", time));
    // The container's outbound connections get replies, with and without NAT.
    let outwards = |time| lab.container.ask_tcp("172.22.2.210:9000", time);
    assert_eq!(answered(outwards), "friend saw 172.22.1.210");
    run(lab.on_node("iptables").args(["-t", "nat", "-F", "POSTROUTING"]));
    assert_eq!(answered(outwards), "friend saw 172.17.0.2");
    // The published port still works.
    assert_eq!(
        answered(|time| lab.friend.ask_tcp(&format!("{NODE}:2181"), time)),
        "zookeeper saw 172.22.2.210"
    );

    lab.render(
        &document()
            .edited("    groups: server-nodes\n", "    groups: server-nodes\n    routed: 172.22.2.0/24\n"),
    );
    lab.done(&["load"]);
    assert_eq!(answered(inside), "zookeeper saw 172.22.2.210", "its network is declared as routed");
    lab.dropped(|time| lab.stranger.ask_tcp("172.17.0.2:12181", time));
}

/// An address of the container that is routed to the node (`fixed-cidr-v6`).
const CONTAINER_V6: &str = "2001:db8:17::2";

fn forget_neighbours(lab: &Lab) {
    for host in [&lab.node, &lab.friend, &lab.stranger, &lab.wire, &lab.far, &lab.container] {
        host.ip("-6 neighbour flush all");
    }
}

fn direct_ipv6_routing_to_a_container_is_blocked(back_end: BackEnd) {
    let lab = Lab::new(back_end);
    lab.wire.ip("route add 2001:db8:17::/64 via fd00:22::210");
    let redis = format!("[{CONTAINER_V6}]:6379");
    for client in [&lab.friend, &lab.far] {
        assert!(answered(|time| client.ask_tcp(&redis, time)).starts_with("redis saw"), "open without it");
    }
    lab.done(&["load"]);
    forget_neighbours(&lab);
    for client in [&lab.friend, &lab.far] {
        lab.dropped(|time| client.ask_tcp(&redis, time));
        lab.dropped(|time| client.ask_udp(&redis, time));
    }
    // The bridge's own address is the node's.
    lab.dropped(|time| lab.far.ask_tcp("[2001:db8:17::1]:9100", time));
    // The container's outbound connections get replies.
    let friend = |time| lab.container.ask_tcp("[fd00:22::211]:9000", time);
    assert_eq!(answered(friend), format!("friend saw {CONTAINER_V6}"));
    forget_neighbours(&lab);
    assert_eq!(answered(friend), format!("friend saw {CONTAINER_V6}"));

    // A router's "packet too big" reaches the container, with and without connection tracking.
    lab.wire.ip("link set p4 mtu 1300");
    for tracked in [true, false] {
        if !tracked {
            run(lab.on_node("ip6tables").args(["-t", "raw", "-A", "PREROUTING", "-j", "CT", "--notrack"]));
            lab.container.ip("-6 route flush cache");
        }
        let ping = ["-6", "-c1", "-W1", "-Mdo", "-s1400", "fd00:113::9"];
        let output = lab.container.command("ping").args(ping).output().unwrap();
        let output =
            String::from_utf8_lossy(&output.stdout).into_owned() + &String::from_utf8_lossy(&output.stderr);
        assert!(output.contains("mtu"), "{output}");
    }
}

fn proxy_ndp_for_a_container_works(back_end: BackEnd) {
    let lab = Lab::new(back_end);
    let address = "fd00:22::c0";
    lab.node.set("ipv6.conf.all.proxy_ndp", "1");
    lab.node.ip(&format!("neighbour add proxy {address} dev eth0"));
    lab.node.ip(&format!("route add {address} dev docker0"));
    lab.container.address("eth0", &format!("{address}/128"));
    lab.container.ip(&format!("route add fd00:22::/64 via 2001:db8:17::1 src {address}"));
    lab.done(&["load"]);
    let friend = |time| lab.container.ask_tcp("[fd00:22::211]:9000", time);
    assert_eq!(answered(friend), format!("friend saw {address}"));
    // The neighbour rechecks a cached address with a unicast solicitation.
    let before = lab.drops();
    lab.friend.ip(&format!("neighbour change {address} dev eth0 nud probe"));
    eventually("a reachable neighbour", || {
        lab.friend.ip(&format!("neighbour show {address}")).contains("REACHABLE")
    });
    assert_eq!(lab.drops(), before);
    lab.dropped(|time| lab.friend.ask_tcp(&format!("[{address}]:6379"), time));
}

fn ipv6_works_with_an_empty_neighbour_cache_and_is_closed_too(back_end: BackEnd) {
    let lab = Lab::new(back_end);
    assert_eq!(
        answered(|time| lab.stranger.ask_tcp("[fd00:22::210]:9100", time)),
        "metrics saw fd00:22::99",
        "it is open without the firewall"
    );
    lab.done(&["load"]);
    let forget = || forget_neighbours(&lab);
    forget();
    assert_eq!(answered(|time| lab.node.ask_tcp("[fd00:22::211]:9000", time)), "friend saw fd00:22::210");
    forget();
    assert_eq!(answered(|time| lab.far.ask_tcp("[fd00:22::210]:22", time)), "ssh saw fd00:113::9");
    forget();
    lab.dropped(|time| lab.stranger.ask_tcp("[fd00:22::210]:9100", time));
    lab.dropped(|time| lab.stranger.ask_tcp("[fd00:22::210]:22", time));
    // Neighbour unreachability detection uses unicast solicitations, not multicast.
    forget();
    answered(|time| lab.node.ask_tcp("[fd00:22::211]:9000", time));
    let before = lab.drops();
    lab.friend.ip("neighbour change fd00:22::210 dev eth0 nud probe");
    eventually("a reachable neighbour", || {
        lab.friend.ip("neighbour show fd00:22::210").contains("REACHABLE")
    });
    assert_eq!(lab.drops(), before);
}

fn udp_broadcast_and_multicast_are_filtered(back_end: BackEnd) {
    let lab = Lab::new(back_end);
    // Every host is a member of 224.0.0.1 and ff02::1, and wildcard sockets receive their packets.
    let everybody = ["172.22.255.255:5353", "224.0.0.1:5353", "[ff02::1%1]:5354"];
    let scope = |word: &str| {
        let index = lab.stranger.ip("-o link show dev eth0").split(':').next().unwrap().to_owned();
        word.replace("%1", &format!("%{index}"))
    };
    for to in everybody.map(scope) {
        assert!(answered(|time| lab.stranger.ask_udp(&to, time)).starts_with("undeclared"), "{to}");
    }
    lab.done(&["load"]);
    for to in everybody.map(scope) {
        lab.dropped(|time| lab.stranger.ask_udp(&to, time));
    }
    // DHCP still works. A reply to a broadcast request is recognised by the server's source port.
    let lab = &lab;
    let lease = |port| move |time| lab.stranger.ask_udp_from(port, &format!("{NODE}:68"), time);
    assert_eq!(answered(lease(67)), "dhcp saw 172.22.1.99");
    lab.dropped(lease(0));
    let own = lab.node.ip("-6 -o address show dev eth0 scope link");
    let own = own.split_whitespace().nth(3).unwrap().split('/').next().unwrap();
    let near = scope(&format!("[{own}%1]:546"));
    assert!(answered(|time| lab.stranger.ask_udp(&near, time)).starts_with("dhcp saw fe80:"));
    lab.dropped(|time| lab.stranger.ask_udp("[fd00:22::210]:546", time));
}

fn an_open_connection_stays_open_when_its_port_is_closed(back_end: BackEnd) {
    let lab = Lab::new(back_end);
    let open = |host: &crate::support::netns::Namespace, port: u16| {
        let mut stream = host.inside(move || TcpStream::connect(format!("{NODE}:{port}")).unwrap());
        stream.set_read_timeout(Some(Duration::from_secs(10))).unwrap();
        exchange(&mut stream).unwrap();
        stream
    };
    let mut streams = [open(&lab.stranger, 2181), open(&lab.stranger, 9100)];
    lab.done(&["load"]);
    for stream in &mut streams {
        exchange(stream).unwrap();
    }
    lab.dropped(|time| lab.stranger.ask_tcp(&format!("{NODE}:2181"), time));
}

fn path_mtu_discovery_works(back_end: BackEnd) {
    let lab = Lab::new(back_end);
    lab.wire.ip("link set p4 mtu 1300");
    lab.done(&["load"]);
    for to in ["172.22.1.210:22", "[fd00:22::210]:22"] {
        let length = lab.far.inside(move || {
            let mut stream = TcpStream::connect(to).unwrap();
            stream.set_read_timeout(Some(Duration::from_secs(10))).unwrap();
            ask_for(&mut stream, *b"L").unwrap().len()
        });
        assert_eq!(length, 300_001);
    }
    // The ICMP message is also allowed for an untracked connection, such as one from before a reboot.
    let before = lab.drops();
    for (kind, tool, to) in [("-4", "iptables", "203.0.113.9"), ("-6", "ip6tables", "fd00:113::9")] {
        for chain in ["OUTPUT", "PREROUTING"] {
            run(lab.on_node(tool).args(["-t", "raw", "-A", chain, "-j", "CT", "--notrack"]));
        }
        lab.node.ip(&format!("{kind} route flush cache"));
        let output =
            lab.node.command("ping").args([kind, "-c1", "-W1", "-Mdo", "-s1400", to]).output().unwrap();
        let output =
            String::from_utf8_lossy(&output.stdout).into_owned() + &String::from_utf8_lossy(&output.stderr);
        assert!(output.contains("mtu"), "{output}");
    }
    assert_eq!(lab.drops(), before);
}

fn a_node_answers_ping_at_a_limited_rate(back_end: BackEnd) {
    let lab = Lab::new(back_end);
    let answers = |host: &crate::support::netns::Namespace, count: &str, to: &str| {
        let output = host.command("ping").args(["-n", "-W1", "-c", count, "-l", count, to]).output().unwrap();
        String::from_utf8_lossy(&output.stdout).matches("bytes from").count()
    };
    let document = plain();
    lab.render(&document);
    lab.done(&["load"]);
    for to in [NODE, "fd00:22::210"] {
        assert_eq!(answers(&lab.stranger, "1", to), 1);
        let in_a_flood = answers(&lab.stranger, "100", to);
        assert!((15..60).contains(&in_a_flood), "{in_a_flood} answers from {to}");
        assert_eq!(answers(&lab.far, "1", to), 1, "another source has its own limit");
    }
    std::fs::write(lab.folder().join("t.yaml"), document).unwrap();
    std::fs::write(lab.folder().join("saved"), run(lab.on_node("iptables-save").args(["-t", "mangle"])))
        .unwrap();
    std::fs::write(lab.folder().join("addresses"), lab.node.ip("address")).unwrap();
    let audit = rancher_gen(
        lab.folder(),
        &["audit", "t.yaml", "saved", "--node", "mgmt-host-1", "--interfaces", "addresses"],
    );
    assert_says(&audit.out, "matches the topology");
}

fn a_changed_peer_list_leaves_no_gap(back_end: BackEnd) {
    let lab = Lab::new(back_end);
    let documents = [with_peers(20), with_peers(21)];
    lab.render(&documents[0]);
    lab.done(&["load"]);
    assert!(lab.loaded().contains("add rgen-server-nodes"), "{}", lab.loaded());

    let over = Arc::new(AtomicBool::new(false));
    let ask_on = |host: &crate::support::netns::Namespace, patience: u64| {
        let over = Arc::clone(&over);
        host.thread(move || {
            let to = format!("{NODE}:2181").parse().unwrap();
            let (mut asked, mut answers) = (0, 0);
            while !over.load(Ordering::Relaxed) {
                asked += 1;
                if let Ok(mut stream) = TcpStream::connect_timeout(&to, Duration::from_millis(patience)) {
                    stream.set_read_timeout(Some(Duration::from_secs(5))).unwrap();
                    answers += usize::from(exchange(&mut stream).is_some());
                }
            }
            (asked, answers)
        })
    };
    // A lost SYN is retransmitted after a second, so the retransmission counter shows any gap.
    let (friend, stranger) = (ask_on(&lab.friend, 10_000), ask_on(&lab.stranger, 3));
    let sent_again = || {
        let text = run(lab.friend.command("cat").arg("/proc/net/snmp"));
        let mut lines = text.lines().filter(|line| line.starts_with("Tcp:"));
        let names = lines.next().unwrap().split_whitespace();
        let values = lines.next().unwrap().split_whitespace();
        names.zip(values).find(|(name, _)| *name == "RetransSegs").unwrap().1.parse::<u64>().unwrap()
    };
    let before = sent_again();
    for round in 1..=6 {
        lab.render(&documents[round % 2]);
        lab.done(&["load"]);
    }
    let after = sent_again();
    over.store(true, Ordering::Relaxed);
    let (asked, answers) = friend.join().unwrap();
    assert!(asked > 50, "only {asked} connections were tried");
    assert_eq!(asked, answers);
    assert_eq!(before, after, "a packet of an allowed peer was lost");
    let (tried, wrong) = stranger.join().unwrap();
    assert!(tried > 50 && wrong == 0, "{wrong} of {tried} got in");
}
