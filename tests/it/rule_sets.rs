//! Checks the analyses of rule sets against the verdicts for single packets.

use std::net::IpAddr;

use rancher_gen::read::iptables;
use rancher_topology::netfilter::{
    Change, Filter, Hook, HostFacts, Known, Packet, RuleSet, Verdict, openings,
};
use rancher_topology::packet;
use rancher_topology::packet::{Field, State};
use rancher_topology::scalar::{DifferenceKind, Intervals};

use crate::support::cli::rancher_gen;
use crate::support::fixtures::rule_sets::{RULES, folder};
use crate::support::packets::Family;
use crate::support::rule_sets;
use crate::support::rule_sets::INTERFACES;

const RULE_SETS: u64 = 60;

fn random(seed: u64, family: Family) -> RuleSet {
    let random = rule_sets::rule_set(&mut fastrand::Rng::with_seed(seed), family);
    let family = if family == Family::V4 { packet::Family::V4 } else { packet::Family::V6 };
    iptables::read(&random.rules, Some(family)).unwrap().rules
}

/// A filter has a lower and an upper bound of allowed packets. Between them, the verdict is unknown.
#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn a_filter_is_two_sets_of_packets() {
    let mut seen = std::collections::BTreeSet::new();
    for seed in 0..RULE_SETS {
        let rules = random(seed, Family::V4);
        let mut filter = Filter::new(&rules, &HostFacts::default(), Hook::Input, &Known::new());
        let [least, most] = filter.bounds();
        assert!(filter.space().difference(least, most).is_empty());
        for last in 0..20 {
            let packet = opening([10, 0, 0, last].into(), [10, 0, last % 3, 1].into());
            let set = filter.set_of(&packet);
            let (certain, possible) =
                (filter.space().difference(set, least), filter.space().intersection(set, most));
            let verdict = match (certain.is_empty(), possible.is_empty()) {
                (true, _) => Verdict::Admitted,
                (_, true) => Verdict::Refused,
                _ => Verdict::Possible,
            };
            assert_eq!(filter.verdict(&packet), verdict, "seed {seed}: {packet:?}");
            seen.insert(verdict);
        }
    }
    assert_eq!(seen.len(), 3, "{seen:?}");
}

fn one(value: u128) -> Intervals {
    Intervals::from_to(value, value)
}

/// Returns a SYN packet to port 22 with no other details.
fn opening(source: IpAddr, destination: IpAddr) -> Packet {
    Packet {
        inbound: None,
        outbound: None,
        source,
        destination,
        protocol: 6,
        source_port: None,
        destination_port: Some(22),
        icmp_type: None,
        icmp_code: None,
        tcp_flags: Some(0b10),
    }
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn a_class_verdict_holds_for_each_of_its_addresses() {
    for seed in 0..RULE_SETS {
        for family in [Family::V4, Family::V6] {
            let rules = random(seed, family);
            let mut rng = fastrand::Rng::with_seed(seed);
            let known = openings("22/tcp".parse().unwrap());
            let matrix = Filter::new(&rules, &HostFacts::default(), Hook::Forward, &known).matrix().unwrap();
            let unmarked = Known::from([(Field::Mark, one(0)), (Field::ConnectionMark, one(0))]);
            let mut filter = Filter::new(&rules, &HostFacts::default(), Hook::Forward, &unmarked);
            for _ in 0..60 {
                let (from, to) = (rule_sets::host(&mut rng, family), rule_sets::host(&mut rng, family));
                let class = |address| matrix.class(packet::number(address)).unwrap();
                let said = matrix.verdict(class(from), class(to));
                assert_eq!(said, filter.verdict(&opening(from, to)), "{seed} {family:?} {from} {to}");
            }
            let classes = matrix.classes().len();
            let alike = |a: usize, b: usize| {
                (0..classes).all(|c| {
                    matrix.verdict(a, c) == matrix.verdict(b, c)
                        && matrix.verdict(c, a) == matrix.verdict(c, b)
                })
            };
            let twins = (0..classes).flat_map(|a| (0..a).map(move |b| (a, b))).find(|&(a, b)| alike(a, b));
            assert_eq!(twins, None, "{seed} {family:?}: two classes are alike");
        }
    }
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn a_diff_agrees_with_the_verdict_for_each_packet() {
    let mut seen = [0; 4];
    for seed in 0..RULE_SETS {
        for family in [Family::V4, Family::V6] {
            let (before, after) = (random(seed, family), random(seed + 1000, family));
            let facts = HostFacts::default();
            let mut change = Change::of((&before, &facts), (&after, &facts), Hook::Forward);
            let space = Known::from([(Field::Mark, one(0)), (Field::ConnectionMark, one(0))]);
            let mut was = Filter::new(&before, &facts, Hook::Forward, &space);
            let mut is = Filter::new(&after, &facts, Hook::Forward, &space);
            for (at, kind) in DifferenceKind::ALL.into_iter().enumerate() {
                let (differences, _) = change.differences(kind);
                for difference in differences {
                    // An example can only show the first packet of a connection.
                    let new = difference.packets.get(&Field::State);
                    if difference.example.protocol != 6
                        || new.is_some_and(|set| !set.contains(State::New.number()))
                        || difference.example.tcp_flags != Some(0b10)
                        || ![Field::Inbound, Field::Outbound].iter().all(|side| {
                            let named = if *side == Field::Inbound {
                                &difference.example.inbound
                            } else {
                                &difference.example.outbound
                            };
                            difference.packets.contains_key(side) == named.is_some()
                        })
                    {
                        continue;
                    }
                    // A packet set without an interface matches any interface.
                    let mut example = difference.example;
                    example.inbound.get_or_insert_with(|| INTERFACES[0].to_owned());
                    example.outbound.get_or_insert_with(|| INTERFACES[1].to_owned());
                    let answers = (was.verdict(&example), is.verdict(&example));
                    let right = match kind {
                        DifferenceKind::Admits => answers == (Verdict::Refused, Verdict::Admitted),
                        DifferenceKind::Refuses => answers == (Verdict::Admitted, Verdict::Refused),
                        DifferenceKind::MayAdmit => matches!(
                            answers,
                            (Verdict::Refused | Verdict::Possible, Verdict::Possible)
                                | (Verdict::Possible, Verdict::Admitted)
                        ),
                        DifferenceKind::MayRefuse => matches!(
                            answers,
                            (Verdict::Admitted | Verdict::Possible, Verdict::Possible)
                                | (Verdict::Possible, Verdict::Refused)
                        ),
                    };
                    assert!(right, "{seed} {family:?} {kind:?} {example:?}: {answers:?}");
                    seen[at] += 1;
                }
            }
        }
    }
    assert!(seen.iter().all(|count| *count > 20), "{seen:?}");
}

#[test]
fn a_rule_set_is_equal_to_itself() {
    for seed in 0..RULE_SETS {
        let rules = random(seed, Family::V4);
        let facts = HostFacts::default();
        let change = Change::of((&rules, &facts), (&rules, &facts), Hook::Input);
        assert!(change.is_equal() && !change.may_differ_unseen());
    }
}

#[test]
fn each_packet_of_a_list_is_answered() {
    let packets = r#"[
        {"iif": "eth0", "src": "192.0.2.1", "dst": "203.0.113.2", "proto": "tcp", "sport": 40000, "dport": 22},
        {"iif": "eth0", "src": "192.0.2.1", "dst": "203.0.113.2", "proto": 6, "sport": 40000, "dport": 23, "flags": "SYN"},
        {"iif": "eth0", "src": "192.0.2.1", "dst": "203.0.113.2", "proto": "tcp", "flags": ["SYN", "ACK"], "dport": 22},
        {"src": "192.0.2.1", "dst": "203.0.113.2", "proto": "tcp"},
        {"iif": "eth0", "src": "192.0.2.1", "dst": "203.0.113.2", "proto": "icmp", "type": 8, "code": 0}
    ]"#;
    let folder = folder(&[
        ("packets.json", packets),
        (
            "wrong.json",
            "[{\"src\": \"10.0.0.1\",\n  \"dst\": 5},\n {\"src\": \"10.0.0.1\", \"dst\": \"10.0.0.2\", \"proto\": \"tcp\", \"dport\": 70000},\n {\"src\": \"10.0.0.1\", \"dst\": \"10.0.0.2\", \"proto\": \"tpc\"}]",
        ),
    ]);
    let base = ["reach", "--rules", "rules.txt", "--chain", "INPUT", "--packets"];
    let text = rancher_gen(folder.path(), &[&base[..], &["packets.json"]].concat());
    assert_eq!((text.code, text.out.as_str()), (Some(0), "admitted\nrefused\nadmitted\npossible\nrefused\n"));
    let json = rancher_gen(folder.path(), &[&base[..], &["packets.json", "--format", "json"]].concat());
    let verdicts: Vec<String> = serde_json::from_str(&json.out).unwrap();
    assert_eq!(verdicts.join("\n") + "\n", text.out);
    let wrong = rancher_gen(folder.path(), &[&base[..], &["wrong.json"]].concat());
    assert_eq!(wrong.code, Some(3));
    // Each error is reported with its location.
    for words in [
        "wrong.json:2:",
        "write a list of packets",
        "packet 2: invalid value: integer `70000`, expected a number from 0 to 65535",
        "wrong.json:3:",
        "packet 3: \"tpc\" is not a known protocol",
        "wrong.json:4:2",
    ] {
        assert!(wrong.err.contains(words), "{words}: {}", wrong.err);
    }
}

#[test]
fn locally_generated_packets_have_no_incoming_interface() {
    for (conditions, said) in [
        ("-i eth0", Verdict::Admitted),
        ("! -i eth0", Verdict::Refused),
        ("-i +", Verdict::Refused),
        ("! -i +", Verdict::Admitted),
    ] {
        for (table, chain) in [("filter", "OUTPUT"), ("mangle", "POSTROUTING")] {
            let text = format!(
                "*{table}\n:{chain} ACCEPT [0:0]\n:one - [0:0]\n-A {chain} -j one\n-A one {conditions} -j DROP\nCOMMIT\n"
            );
            let rules = iptables::read(&text, None).unwrap().rules;
            let mut packet = opening([10, 0, 0, 1].into(), [10, 0, 0, 9].into());
            for inbound in [None, Some("eth0".to_owned())] {
                packet.inbound = inbound;
                let whole = &Known::new();
                let mut filter = Filter::new(&rules, &HostFacts::default(), Hook::Output, whole);
                assert_eq!(filter.verdict(&packet), said, "{text}");
                let list = std::slice::from_ref(&packet);
                let mut filter = Filter::for_packets(&rules, &HostFacts::default(), Hook::Output, list);
                assert_eq!(filter.verdict(&packet), said, "{text}");
            }
        }
    }
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn a_mask_with_holes_makes_no_endless_matrix() {
    let rules =
        "*filter\n:INPUT DROP [0:0]\n-A INPUT -s ::1:0:0:0:1/::ffff:ffff:ffff:ffff -j ACCEPT\nCOMMIT\n";
    let folder = folder(&[("holes.txt", rules)]);
    let arguments = ["matrix", "--rules", "holes.txt", "--chain", "INPUT", "--port", "22/tcp"];
    let ran = rancher_gen(folder.path(), &arguments);
    assert_eq!(ran.code, Some(5), "{}{}", ran.out, ran.err);
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn chain_loops_are_rejected() {
    let chains = (0..20_000).map(|at| format!(":c{at} - [0:0]\n")).collect::<Vec<_>>().concat();
    let jumps = (0..20_000).map(|at| format!("-A c{at} -j c{}\n", at + 1)).collect::<Vec<_>>().concat();
    let rules = format!("*filter\n:INPUT DROP [0:0]\n{chains}-A INPUT -j c0\n{jumps}COMMIT\n");
    let circle = "*filter\n:INPUT DROP [0:0]\n:a - [0:0]\n-A INPUT -j a\n-A a -j a\nCOMMIT\n";
    for rules in [rules.as_str(), circle] {
        let folder = folder(&[("deep.txt", rules)]);
        let arguments = ["matrix", "--rules", "deep.txt", "--chain", "INPUT", "--port", "22/tcp"];
        assert_eq!(rancher_gen(folder.path(), &arguments).code, Some(3));
    }
}

#[test]
fn a_table_that_was_not_printed_may_do_anything() {
    let rules = RULES.to_owned() + "# Table `mangle' is incompatible, use 'nft' tool.\n";
    let packets = r#"[{"iif": "eth0", "src": "192.0.2.1", "dst": "203.0.113.2", "proto": "tcp", "sport": 40000, "dport": 22}]"#;
    let twice = format!("{}{RULES}", RULES.replace("DROP", "ACCEPT"));
    let folder = folder(&[("nft.txt", &rules), ("twice.txt", &twice), ("packets.json", packets)]);
    let ask = |rules: &str| {
        let arguments = ["reach", "--rules", rules, "--chain", "INPUT", "--packets", "packets.json"];
        rancher_gen(folder.path(), &arguments)
    };
    assert_eq!(ask("rules.txt").out, "admitted\n");
    assert_eq!(ask("nft.txt").out, "possible\n");
    // The last one counts.
    let twice = ask("twice.txt");
    assert_eq!(twice.out, "admitted\n");
    assert!(twice.err.contains("note: twice.txt:12: table `filter` is repeated"), "{}", twice.err);
}

/// An unknown result has a reason. Rules without effect are not differences.
#[test]
fn an_unknown_difference_names_its_cause() {
    let folder = tempfile::tempdir().unwrap();
    let forward = |rules: &str| {
        format!("*filter\n:INPUT DROP [0:0]\n:FORWARD DROP [0:0]\n:OUTPUT ACCEPT [0:0]\n{rules}COMMIT\n")
    };
    let limited = "-A FORWARD -m limit --limit 1/sec -j ACCEPT\n";
    let nat = |to: &str| {
        format!(
            "*nat\n:PREROUTING ACCEPT [0:0]\n-A PREROUTING -d 192.0.2.1/32 -p tcp -m tcp --dport 80 -j DNAT --to-destination {to}\nCOMMIT\n"
        )
    };
    let accept = "-A FORWARD -j ACCEPT\n";
    let files = [
        ("limited", forward(limited)),
        (
            "logged",
            forward(&format!("-A FORWARD -j LOG\n-A FORWARD -m comment --comment nothing\n{limited}")),
        ),
        (
            "opened",
            forward(&format!(
                "{limited}-A FORWARD -p udp -m udp --dport 53 -m limit --limit 2/sec -j ACCEPT\n"
            )),
        ),
        ("five", nat("10.0.0.5:8080") + &forward(accept)),
        ("six", nat("10.0.0.6:8080") + &forward(accept)),
        (
            "elsewhere",
            format!(
                "# Warning: iptables-legacy tables present, use iptables-legacy-save to see them\n{}",
                forward(accept)
            ),
        ),
    ];
    for (name, text) in files {
        std::fs::write(folder.path().join(name), text).unwrap();
    }
    let diff = |old: &str, new: &str| rancher_gen(folder.path(), &["diff", "--rules", old, new]);
    assert_eq!(diff("limited", "logged").code, Some(0));
    let opened = diff("limited", "opened");
    assert_eq!(opened.code, Some(5));
    assert!(
        opened.out.contains("opened:6: -A FORWARD -p udp -m udp --dport 53 -m limit --limit 2/sec"),
        "{}",
        opened.out
    );
    let moved = diff("five", "six");
    assert_eq!(moved.code, Some(1));
    let sent = "\nFORWARD: sent elsewhere\n  80/tcp from anywhere to 192.0.2.1: 10.0.0.5:8080 before, 10.0.0.6:8080 now\n";
    assert!(moved.out.contains(sent), "{}", moved.out);
    assert_eq!(diff("five", "five").code, Some(0));
    let matrix = rancher_gen(
        folder.path(),
        &["matrix", "--rules", "elsewhere", "--chain", "FORWARD", "--port", "22/tcp"],
    );
    assert!(matrix.out.contains("unknown") && !matrix.out.contains("allowed"), "{}", matrix.out);
}

/// An unknown target or a user-space program may change a packet, so later matches are unknown.
#[test]
fn matches_after_an_unknown_target_are_unknown() {
    let v6: [IpAddr; 2] = ["fd00::5".parse().unwrap(), "fd02::1".parse().unwrap()];
    let v4: [IpAddr; 2] = [[192, 0, 2, 1].into(), [203, 0, 113, 2].into()];
    let translated = "-p tcp -j DNAT --to-destination 10.0.0.1 --to-destination 10.0.0.2";
    for (addresses, table, chain, target, accepted) in [
        (v6, "mangle", "INPUT", "-j SNPT --src-pfx fd00::/64 --dst-pfx fd01::/64", "-s fd01::/64"),
        (v6, "mangle", "PREROUTING", "-j DNPT --src-pfx fd02::/64 --dst-pfx fd01::/64", "-d fd01::/64"),
        (v4, "raw", "PREROUTING", "-j RAWSNAT --to-source 10.0.0.1/32", "-s 10.0.0.1/32"),
        (v4, "raw", "PREROUTING", "-j RAWSNAT --to-source 10.0.0.1/32", "-p tcp -m tcp --sport 1"),
        (v4, "raw", "PREROUTING", "-j UNHEARD", "-m conntrack --ctstate UNTRACKED"),
        (v4, "nat", "PREROUTING", translated, "-m conntrack --ctstate DNAT"),
        (v4, "nat", "PREROUTING", "-p tcp -g nowhere", "-m conntrack --ctstate DNAT"),
        (v4, "mangle", "PREROUTING", "-j NFQUEUE --queue-num 1", "-m mark --mark 0x1"),
        (v4, "mangle", "INPUT", "-j NFQUEUE --queue-num 1", "-s 10.0.0.1/32"),
    ] {
        let text = |target: &str| {
            format!(
                "*{table}\n:{chain} ACCEPT [0:0]\n-A {chain} {target}\nCOMMIT\n\
                 *filter\n:INPUT DROP [0:0]\n-A INPUT {accepted} -j ACCEPT\nCOMMIT\n"
            )
        };
        let packet = Packet { source_port: Some(40000), ..opening(addresses[0], addresses[1]) };
        let said = |text: &str| {
            let rules = iptables::read(text, None).unwrap().rules;
            let facts = HostFacts::default();
            let whole = Filter::new(&rules, &facts, Hook::Input, &Known::new()).verdict(&packet);
            let list = std::slice::from_ref(&packet);
            assert_eq!(
                Filter::for_packets(&rules, &facts, Hook::Input, list).verdict(&packet),
                whole,
                "{text}"
            );
            whole
        };
        assert_eq!(said(&text(target)), Verdict::Possible, "{target} {accepted}");
        assert_eq!(said(&text("-j RETURN")), Verdict::Refused, "{accepted}");
    }
}
