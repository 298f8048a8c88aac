//! Tests the readers on fixed and damaged texts.

use std::collections::BTreeSet;

use rancher_gen::read::{ip_address, ipset, iptables};
use rancher_topology::netfilter::AddressSet;
use rancher_topology::packet::Family;

use crate::support::edit::Edit as _;

/// Wherever a dump is truncated, verdicts that the missing part could change are uncertain.
#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn a_truncated_dump_gives_uncertain_verdicts() {
    use rancher_topology::netfilter::{Filter, Hook, HostFacts, Known, Packet, Verdict};
    let whole = "\
*raw
:PREROUTING ACCEPT [0:0]
:OUTPUT ACCEPT [0:0]
-A PREROUTING -s 192.0.2.66/32 -j DROP
COMMIT
*filter
:INPUT DROP [0:0]
:guarded - [0:0]
-A INPUT -s 192.0.2.77/32 -j DROP
-A INPUT -p tcp -m tcp --dport 23 -j ACCEPT
-A INPUT -p tcp -j guarded
-A guarded -s 192.0.2.0/24 -j ACCEPT
-A guarded -s 198.51.100.0/24 -j DROP
COMMIT
*nat
:PREROUTING ACCEPT [0:0]
-A PREROUTING -p tcp -m tcp --dport 8023 -j DNAT --to-destination 203.0.113.1:23
COMMIT
";
    let verdicts = |text: &str| {
        let read = iptables::read(text, Some(Family::V4)).unwrap_or_else(|told| panic!("{told:?}\n{text}"));
        let facts = HostFacts::default();
        let mut filter = Filter::new(&read.rules, &facts, Hook::Input, &Known::new());
        let packet = |source: [u8; 4], port| Packet {
            inbound: Some("eth0".to_owned()),
            outbound: None,
            source: source.into(),
            destination: [203, 0, 113, 1].into(),
            protocol: 6,
            source_port: Some(40000),
            destination_port: Some(port),
            icmp_type: None,
            icmp_code: None,
            tcp_flags: Some(2),
        };
        let sources = [[192, 0, 2, 66], [192, 0, 2, 77], [192, 0, 2, 1], [198, 51, 100, 1], [8, 8, 8, 8]];
        let packets = sources.into_iter().flat_map(|source| [22, 23, 8023].map(|port| packet(source, port)));
        (packets.map(|packet| filter.verdict(&packet)).collect::<Vec<_>>(), read.notes.len())
    };
    let (expected, notes) = verdicts(whole);
    assert!(notes == 0 && !expected.contains(&Verdict::Possible), "{expected:?}");
    let mut certain = BTreeSet::new();
    for end in "*raw\n".len()..whole.len() {
        // Truncation between two tables cannot be detected.
        let is_open = whole[..end].rfind('*') > whole[..end].rfind("COMMIT");
        if !is_open {
            continue;
        }
        let (said, notes) = verdicts(&whole[..end]);
        assert_eq!(notes, 1, "{}", &whole[..end]);
        for (at, (said, expected)) in said.iter().zip(&expected).enumerate() {
            assert!(said == expected || *said == Verdict::Possible, "{at} {said}\n{}", &whole[..end]);
            if said == expected {
                certain.insert(at);
            }
        }
    }
    // Earlier decisions stay certain: the raw table drops the first packet.
    assert_eq!(certain, [0, 1, 2].into());
    // A table without COMMIT before the next table may be incomplete too.
    let (said, notes) = verdicts(&whole.edited_once("COMMIT\n", ""));
    assert_eq!((notes, said[0], said[6]), (1, Verdict::Refused, Verdict::Possible));
}

/// A list without a final newline may be truncated.
#[test]
fn a_truncated_list_may_have_more_entries() {
    let whole = "create good hash:ip family inet\nadd good 10.0.0.1\nadd good 10.0.0.123\n";
    let unknown = |text: &str| {
        let read = ipset::read(text, Family::V4).unwrap();
        (matches!(read.sets["good"], AddressSet::Unknown(_)), read.notes.len())
    };
    assert_eq!(unknown(whole), (false, 0));
    for cut in [&whole[..whole.len() - 1], &whole[..whole.len() - 3], &whole[..whole.len() - 12]] {
        assert_eq!(unknown(cut), (true, 1), "{cut}");
    }
    let whole = "2: eth0: <UP> mtu 1500\n    inet 192.0.2.1/24 scope global eth0\n    inet 10.0.0.1/24 scope global eth0\n";
    let read = |text: &str| {
        let read = ip_address::read(text).unwrap();
        (read.has_more, read.notes.len(), read.interfaces[0].addresses.len())
    };
    assert_eq!(read(whole), (false, 0, 2));
    assert_eq!(read(&whole[..whole.len() - 20]), (true, 1, 1));
}

/// `iptables-restore` accepts a protocol's options anywhere in the rule, so the reader must too.
#[test]
fn a_port_option_is_read_in_any_position() {
    let read = |rule: &str| {
        let text = format!("*filter\n:INPUT DROP [0:0]\n-A INPUT {rule}\nCOMMIT\n");
        iptables::read(&text, Some(Family::V4)).unwrap()
    };
    let plain = read("-p tcp -m tcp --dport 22 -j ACCEPT");
    for rule in [
        "-m comment --comment ssh -p tcp --dport 22 -j ACCEPT",
        "-p tcp -j ACCEPT --dport 22",
        "-p tcp -j ACCEPT -m tcp --dport 22",
        "-p tcp -m tcp -m comment --comment x --dport 22 -j ACCEPT",
        "-p tcp -m comment --comment x -m tcp --dport 22 -j ACCEPT",
    ] {
        let other = read(rule);
        assert!(other.notes.is_empty(), "{rule}: {:?}", other.notes);
        let rules = |read: &iptables::Read| {
            let rules = &read.rules.tables["filter"].chains["INPUT"].rules;
            rules.iter().map(|rule| (rule.conditions.clone(), rule.target.clone())).collect::<Vec<_>>()
        };
        assert_eq!(rules(&other), rules(&plain), "{rule}");
    }
    // An option of no loaded module is reported, and may or may not match.
    for rule in ["-p tcp -m comment --comment x --tos 4 -j ACCEPT", "-p tcp -j ACCEPT --tos 4"] {
        assert!(!read(rule).notes.is_empty(), "{rule}");
    }
}

#[test]
fn input_that_is_not_one_rule_set_gives_one_error() {
    let refused = |text: &str| iptables::read(text, None).unwrap_err();
    let topology = "name: web\nnetwork:\n  name: lab\nnodes:\n  - one\n";
    let wrong = refused(topology);
    assert_eq!((wrong.len(), wrong[0].message.as_str()), (1, "this is not an iptables rule set"));
    let v6 = "*filter\n:INPUT DROP [0:0]\n-A INPUT -s 2001:db8::/32 -j ACCEPT\nCOMMIT\n";
    let v4 = "*filter\n:INPUT DROP [0:0]\n-A INPUT -s 192.0.2.0/24 -j ACCEPT\nCOMMIT\n";
    let wrong = refused(&format!("{v6}{v4}"));
    assert_eq!(wrong.len(), 1, "{wrong:?}");
    assert!(wrong[0].message.contains("both families"), "{wrong:?}");
    let named =
        format!("# Generated by ip6tables-save v1.8.9\n{v6}# Generated by iptables-save v1.8.9\n{v4}");
    assert_eq!(iptables::read(&named, None).unwrap().rules.family, Family::V6);
}

/// The back end nft of iptables 1.8.2 printed both families under one name.
#[test]
fn the_family_is_inferred_from_the_rules() {
    let table = |rules: &str| {
        format!(
            "# Generated by xtables-save v1.8.2 on Mon May 11 18:31:04 2020\n*filter\n:INPUT DROP [0:0]\n{rules}COMMIT\n"
        )
    };
    let web = &table("-A INPUT -p tcp -m tcp --dport 22 -j ACCEPT\n");
    let local = &table("-A INPUT -s fe80::/10 -j ACCEPT\n");
    let private = &table("-A INPUT -s 10.0.0.0/8 -j ACCEPT\n");
    let empty = &table("");
    let rules = |texts: &[&String], family| {
        let text: String = texts.iter().map(|text| text.as_str()).collect();
        let read = iptables::read(&text, family).unwrap();
        let rules = read.rules.tables["filter"].chains["INPUT"].rules.iter();
        (read.rules.family, rules.map(|rule| rule.text.clone()).collect::<String>(), read.has_left_out)
    };
    let (v4, v6) = (Family::V4, Family::V6);
    for (texts, family, expected, line, is_half) in [
        (vec![web, empty], None, v4, "dport 22", true),
        (vec![web, empty], Some(v6), v6, "", true),
        (vec![private, local], None, v4, "10.0.0.0/8", true),
        (vec![private, local], Some(v6), v6, "fe80", true),
        (vec![local], None, v6, "fe80", false),
        (vec![local], Some(v6), v6, "fe80", false),
        (vec![web], Some(v6), v6, "dport 22", false),
        (vec![web], None, v4, "dport 22", false),
    ] {
        let (of, text, left_out) = rules(&texts, family);
        assert!(of == expected && text.contains(line) && left_out == is_half, "{texts:?} {family:?}: {text}");
    }
}

/// A misspelt chain is unreachable, and an undeclared policy is unknown. Both get a note.
#[test]
fn undeclared_chains_and_policies_are_reported() {
    let text = "*filter\n:INPUT DROP [0:0]\n-A INPTU -p tcp -j ACCEPT\n-A FORWARD -j LOG\nCOMMIT\n";
    let read = iptables::read(text, Some(Family::V4)).unwrap();
    let [chain] = read.remarks.as_slice() else { panic!("{:?}", read.remarks) };
    assert!(chain.line == 3 && chain.text.contains("`:INPTU - [0:0]` is missing"), "{chain:?}");
    let [policy] = read.notes.as_slice() else { panic!("{:?}", read.notes) };
    assert!(policy.line == 4 && policy.text.contains("policy of chain `FORWARD`"), "{policy:?}");
    // An earlier policy may still apply, and a truncated dump may declare more.
    let twice = "*filter\n:INPUT DROP [0:0]\nCOMMIT\n*filter\n:FORWARD DROP [0:0]\nCOMMIT\n";
    let read = iptables::read(twice, Some(Family::V4)).unwrap();
    assert!(read.notes.iter().any(|note| note.text.contains("`INPUT`")) && !read.has_more);
    assert!(iptables::read("*filter\n:INPUT DROP [0:0]\n", Some(Family::V4)).unwrap().has_more);
}
