//! The rows, compared with the kernel and with a real Docker engine.

use std::collections::BTreeSet;
use std::time::Duration;

use rancher_gen::read;
use rancher_topology::netfilter::TranslatedTo;
use rancher_topology::netfilter::open::{Backend, OpenPort, Selection};
use rancher_topology::packet;
use rancher_topology::packet::number;
use rancher_topology::scalar::Intervals;

use crate::support::cli::rancher_gen;
use crate::support::engine::Engine;
use crate::support::examples::top;
use crate::support::fixtures::open_ports::{IN_ANY_ORDER, REFUSED, json, plain, restore_files, rows};
use crate::support::kernel::{Arrival, Case, Interface, Judge};
use crate::support::netns::{BackEnd, Namespace};
use crate::support::packets::{Family, Packet, Protocol, known};
use crate::support::rule_sets;
use crate::support::rule_sets::INTERFACES;
use crate::support::tools::{feed, program, run};

fn has(row: &OpenPort, packet: &Packet) -> bool {
    fn selects<T>(selection: &Selection<T>, contains: impl Fn(&T) -> bool) -> bool {
        match selection {
            Selection::All => true,
            Selection::Only(some) => contains(some),
            Selection::Except(others) => !contains(others),
        }
    }
    let with = |value: u128| move |set: &Intervals| set.contains(value);
    row.ports.protocol.number() == known(packet).protocol
        && (row.ports.range.first()..=row.ports.range.last()).contains(&packet.dport)
        && selects(&row.clients.sources, with(number(packet.src)))
        && selects(&row.clients.addresses, with(number(packet.dst)))
        && selects(&row.clients.source_ports, with(packet.sport.into()))
        && selects(&row.clients.interfaces, |names| names.contains(&packet.iif))
}

fn leads_to(backend: &Backend, packet: &Packet, arrival: &Arrival) -> bool {
    let (is_there, ports) = match backend {
        Backend::Host { ports, .. } => (arrival.to == "local", *ports),
        Backend::Forwarded(to) => match to.address {
            Some(TranslatedTo::Addresses(first, last)) => ((first..=last).contains(&arrival.dst), to.ports),
            Some(TranslatedTo::Network(network)) => (network.contains(&arrival.dst), to.ports),
            _ => return false,
        },
        Backend::Unknown => return false,
    };
    let (first, last) = ports.unwrap_or((packet.dport, packet.dport));
    is_there && (first..=last).contains(&arrival.dport.unwrap())
}

/// Sends the packets of a case, and returns the numbers of closed, open and unknown ones.
fn compare(judge: &mut Judge, case: &Case, facts: impl Fn(&Namespace) -> String) -> [usize; 3] {
    let answer = judge.ask(case);
    assert!(answer.loaded, "{:?}\n{}", answer.error, case.rules);
    let family = packet::Family::of(case.packets[0].src);
    let text = case.rules.clone() + &facts(&judge.node);
    let read = read::host::read(&text, Some(family)).unwrap();
    assert_eq!(read.refusals, [], "{text}");
    let rows = read.hosts[0].open_ports(None, None).unwrap();
    let mut counts = [0; 3];
    for (packet, arrival) in case.packets.iter().zip(&answer.verdicts) {
        let row = rows.iter().find(|row| has(row, packet));
        let agrees = match (row, arrival) {
            (None, arrival) => arrival.is_none(),
            (Some(row), None) => !row.doubts.is_empty(),
            (Some(row), Some(arrival)) => row.backends.iter().any(|one| leads_to(one, packet, arrival)),
        };
        assert!(agrees, "{}\n{packet:?}\n{arrival:?}\n{row:?}", case.rules);
        counts[row.map_or(0, |row| 1 + usize::from(!row.doubts.is_empty()))] += 1;
    }
    counts
}

#[test]
fn the_rows_of_random_rule_sets_agree_with_the_kernel() {
    let interfaces = Interface::numbered(&INTERFACES);
    let mut judge = Judge::new(&interfaces);
    let facts = |node: &Namespace| {
        run(node
            .command("sh")
            .args(["-c", "ipset save; ip address; ip route; echo '$ ip -6 route'; ip -6 route"]))
    };
    let cases = std::env::var("KERNEL_CASES").map_or(40, |cases| cases.parse().unwrap());
    let mut counts = [0; 3];
    for (family, seed) in
        [Family::V4, Family::V6].into_iter().flat_map(|family| (0..cases).map(move |seed| (family, seed)))
    {
        let mut rng = fastrand::Rng::with_seed(seed);
        let random = rule_sets::rule_set(&mut rng, family);
        // The packets of one case share rate limits, so they are no ordinary clients.
        if random.rules.contains("-m limit") || random.rules.contains("-m recent") {
            continue;
        }
        let address =
            |one: &Interface| if family == Family::V4 { one.v4.addr().into() } else { one.v6.addr().into() };
        let own: Vec<std::net::IpAddr> = interfaces.iter().map(address).collect();
        let mut packets = rule_sets::packets(&mut rng, family, 80);
        let mut clients = BTreeSet::new();
        packets.retain(|one| {
            matches!(one.proto, Protocol::Tcp | Protocol::Udp) && one.iif != "lo" && !own.contains(&one.src)
        });
        packets.retain(|one| one.sport.min(one.dport) > 0 && clients.insert((one.src, one.sport)));
        for packet in &mut packets {
            (packet.dst, packet.flags) = (own[rng.usize(..own.len())], vec!["SYN".to_owned()]);
        }
        let case = Case {
            family,
            back_end: BackEnd::Nft,
            rules: random.rules,
            sets: random.sets,
            packets,
            fresh: false,
        };
        let more = compare(&mut judge, &case, facts);
        counts = std::array::from_fn(|at| counts[at] + more[at]);
    }
    assert!(counts[0].min(counts[1]) > 300 && counts[2] * 10 < counts[1], "{counts:?}");
}

#[test]
fn both_back_ends_refuse_the_files_that_get_a_warning_and_load_the_others() {
    let mut judge = Judge::new(&Interface::numbered(&["eth0"]));
    for back_end in [BackEnd::Nft, BackEnd::Legacy] {
        for rules in restore_files(REFUSED).chain(restore_files(IN_ANY_ORDER)) {
            let has_warning = !read::host::read(&rules, None).unwrap().refusals.is_empty();
            let (sets, packets) = Default::default();
            let case = Case { family: Family::V4, back_end, rules, sets, packets, fresh: false };
            let answer = judge.ask(&case);
            assert_eq!(answer.loaded, !has_warning, "{:?}\n{}", answer.error, case.rules);
        }
    }
}

#[test]
fn a_port_that_opens_above_a_rate_limit_is_not_closed() {
    let interfaces = Interface::numbered(&["eth0"]);
    let mut judge = Judge::new(&interfaces);
    let limit = "-m hashlimit --hashlimit-above 1/hour --hashlimit-burst 1 --hashlimit-name slow";
    let rules = format!("*filter\n:INPUT DROP [0:0]\n-A INPUT -p tcp --dport 22 {limit} -j ACCEPT\nCOMMIT\n");
    let mut packets = rule_sets::packets(&mut fastrand::Rng::with_seed(1), Family::V4, 40);
    packets.retain(|one| matches!(one.proto, Protocol::Tcp));
    for (packet, port) in packets.iter_mut().zip(40_000..) {
        (packet.src, packet.dst) = ([198, 51, 100, 7].into(), interfaces[0].v4.addr().into());
        (packet.sport, packet.dport, packet.iif, packet.flags) =
            (port, 22, "eth0".to_owned(), vec!["SYN".to_owned()]);
    }
    let case = Case {
        family: Family::V4,
        back_end: BackEnd::Nft,
        rules,
        sets: String::new(),
        packets,
        fresh: false,
    };
    assert!(judge.ask(&case).verdicts.iter().any(Option::is_some));
    assert_eq!(compare(&mut judge, &case, |_| String::new()), [0, 0, case.packets.len()]);
}

#[test]
fn the_rows_of_ordinary_hosts_agree_with_the_kernel() {
    let mut interfaces = Interface::numbered(&["eth0", "docker0", "cali1"]);
    for (interface, address) in interfaces.iter_mut().zip(["192.0.2.10/24", "172.17.0.1/16", "10.42.0.1/24"])
    {
        interface.v4 = address.parse().unwrap();
    }
    let mut judge = Judge::new(&interfaces);
    let mut packets = Vec::new();
    for source in [[198, 51, 100, 7], [203, 0, 113, 66], [10, 1, 2, 3]] {
        for dport in [22, 23, 80, 443, 5353, 5432, 6379, 8080, 9001, 30080, 30081] {
            let packet = |protocol| Packet {
                dport,
                sport: 30_000 + dport,
                ..Packet::new("eth0", source.into(), [192, 0, 2, 10].into(), protocol)
            };
            packets.extend([Protocol::Tcp, Protocol::Udp].map(packet));
        }
    }
    let sets = "create cali40all-vxlan-net hash:net\ncreate docker-ext-bridges-v4 hash:net\nadd docker-ext-bridges-v4 172.17.0.0/16\n";
    for file in std::fs::read_dir(top().join("tests/hosts")).unwrap() {
        let file = file.unwrap().file_name();
        let Some(name) = file.to_str().unwrap().strip_suffix(".txt") else { continue };
        let (rules, sets, packets) = (plain(name), sets.to_owned(), packets.clone());
        let case = Case { family: Family::V4, back_end: BackEnd::Nft, rules, sets, packets, fresh: true };
        let [closed, open, unknown] = compare(&mut judge, &case, |_| String::new());
        assert!(closed > 0 && open > 0 && unknown == 0, "{name}");
    }
}

#[test]
fn a_second_machine_connects_to_exactly_the_open_ports_of_a_docker_host() {
    let (engine, client) = (Engine::new(), Namespace::new("client"));
    let host = &engine.network;
    host.cable("eth0", &client, "eth0");
    host.address("eth0", "192.0.2.10/24");
    client.address("eth0", "192.0.2.77/24");
    engine.image("web", false);
    let start = "run -d --name web -p 8080:80 -p 8081:80 -p 127.0.0.1:8082:80 -p 192.0.2.10:8083:80 web /busybox httpd -f";
    engine.docker(&start.split(' ').collect::<Vec<_>>());
    engine.wait(&["exec", "web", "/busybox", "netstat", "-ltn"], |output| {
        String::from_utf8_lossy(&output.stdout).contains(":80")
    });
    for address in ["0.0.0.0:8001", "0.0.0.0:8002", "127.0.0.1:8003", "[::]:8004", "0.0.0.0:8005"] {
        host.serve_tcp(address, "host");
    }
    // Resets answer at once, so the scan needs no time limit. INPUT does not protect the published port 8080.
    let reject = "-j REJECT --reject-with tcp-reset";
    feed(
        host.command("sh").arg("-e"),
        &format!(
            "iptables -A INPUT -p tcp -m multiport --dports 8002,8080 {reject}
             iptables-legacy -A INPUT -p tcp --dport 8005 {reject}
             iptables -I DOCKER-USER ! -s 10.0.0.0/8 -p tcp -m conntrack --ctorigdstport 8081 {reject}"
        ),
    );
    let script = rancher_gen(&top(), &["rules", "collect"]).out;
    feed(program("shellcheck").arg("-"), &script);
    let state =
        || run(host.command("sh").args(["-c", "nft -s list ruleset; cat /proc/net/ip*_tables_names"]));
    let before = state();
    let collected = feed(&mut host.command("sh"), &script);
    assert_eq!(state(), before);

    let connects = |port: &u16| {
        std::net::TcpStream::connect_timeout(&([192, 0, 2, 10], *port).into(), Duration::from_secs(60))
            .is_ok()
    };
    let reached: Vec<u16> = client.inside(move || (8000..8100).filter(connects).collect());
    assert_eq!(reached, [8001, 8004, 8080, 8083]);
    let answer = json(&collected, &["--from", "192.0.2.77"]);
    let listed = answer["ports"].as_array().unwrap();
    assert_eq!(
        listed.iter().map(|row| row["first-port"].clone()).collect::<Vec<_>>(),
        reached,
        "{collected}"
    );
    assert!(
        listed.iter().all(|row| row["state"] == "open" && row["first-port"] == row["last-port"]),
        "{answer}"
    );
    assert_eq!(answer["missing"], serde_json::json!([]));

    feed(
        host.command("nft").args(["-f", "-"]),
        "table inet own {\nchain c {\ntype filter hook forward priority 0; policy drop;\n}\n}\n",
    );
    let collected = feed(&mut host.command("sh"), &script);
    assert_eq!(
        rows(&collected, &["--port", "8080"]),
        [
            "8080/tcp everyone > 172.17.0.2:80 ?nftables",
            "8080/tcp6 local networks (fe80::/64) > docker-proxy"
        ]
    );
}
