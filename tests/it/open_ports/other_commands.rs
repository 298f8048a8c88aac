//! `reach`, `matrix` and `diff` on the rule sets of ordinary hosts.

use rancher_gen::read::{ip_address, iptables};
use rancher_topology::netfilter::{Filter, Hook, HostFacts, Verdict, openings};
use rancher_topology::packet::number;
use serde_json::{Value, json};

use super::{ADDRESSES, SSH, input, prerouting};
use crate::support::cli::rancher_gen;
use crate::support::edit::Edit as _;
use crate::support::fixtures::open_ports::{host, plain};

/// Runs a command in a folder with the files `a` and `b`.
fn run(command: &str, a: &str, b: &str) -> Value {
    let folder = tempfile::tempdir().unwrap();
    for (name, text) in [("a", a), ("b", b)] {
        std::fs::write(folder.path().join(name), text).unwrap();
    }
    let ran = rancher_gen(folder.path(), &command.split(' ').chain(["--format", "json"]).collect::<Vec<_>>());
    serde_json::from_str(&ran.out).unwrap_or_else(|_| panic!("{}", ran.err))
}

fn reach(text: &str, options: &str, ports: [u16; 2]) -> Value {
    let (src, dst) = if options.contains("v6") {
        ("2001:db8::7", "2001:db8:1::10")
    } else {
        ("198.51.100.7", "192.0.2.10")
    };
    let packets =
        ports.map(|port| json!({"iif": "eth0", "src": src, "dst": dst, "proto": "tcp", "dport": port}));
    run(&format!("reach --rules a --packets b --chain {options}"), text, &json!(packets).to_string())
}

fn diff(old: &str, new: &str) -> Value {
    run("diff --rules a b", old, new)
}

#[test]
fn reach_tells_an_open_port_from_a_closed_one() {
    for (text, options, ports) in [
        (host("docker-28.5"), "FORWARD --interfaces a --ipset a", [8080, 9090]),
        (host("k3s-flannel") + ADDRESSES, "FORWARD --interfaces a", [30080, 30082]),
        (plain("ufw-0.36"), "INPUT", [80, 81]),
        (host("ufw-0.36"), "INPUT --family v6", [80, 81]),
        (host("kube-proxy"), "INPUT", [22, 30080]),
        (
            input(&["-j ACCEPT -p tcp -m multiport --dports 22,23 -m comment --comment ssh"]),
            "INPUT",
            [22, 80],
        ),
        (
            input(&[SSH, "-m state -j REJECT --state NEW -m comment --comment x --reject-with tcp-reset"]),
            "INPUT",
            [22, 80],
        ),
    ] {
        assert_eq!(reach(&text, options, ports), json!(["admitted", "refused"]), "{options}\n{text}");
    }
}

#[test]
fn a_matrix_forwards_only_the_published_port() {
    let rules = iptables::read(&host("docker-1.10"), None).unwrap().rules;
    let facts = HostFacts::of_interfaces(ip_address::read(ADDRESSES).unwrap().interfaces, [].into());
    let verdicts = ["8080", "9090"].map(|port| {
        let matrix =
            Filter::new(&rules, &facts, Hook::Forward, &openings(port.parse().unwrap())).matrix().unwrap();
        let class = |address: [u8; 4]| matrix.class(number(address.into())).unwrap();
        matrix.verdict(class([198, 51, 100, 7]), class([192, 0, 2, 10]))
    });
    assert_eq!(verdicts, [Verdict::Admitted, Verdict::Refused]);
}

#[test]
fn input_does_not_allow_packets_that_are_sent_elsewhere() {
    for (target, alone, with_addresses) in [
        ("DNAT --to 10.0.0.5:80", "possible", "refused"),
        ("NETMAP --to 10.0.0.0/24", "possible", "refused"),
        ("NETMAP --to 172.17.0.0/24", "possible", "refused"),
        ("DNAT --to 192.0.2.10-192.0.2.11", "possible", "possible"),
        ("DNAT --to 172.17.0.1", "possible", "admitted"),
        ("DNAT --to 192.0.2.10:80", "admitted", "admitted"),
        ("REDIRECT --to-ports 80", "admitted", "admitted"),
    ] {
        let text = prerouting("nat", &format!("-p tcp --dport 8080 -j {target}")) + ADDRESSES;
        assert_eq!(reach(&text, "INPUT", [8080, 22]), json!([alone, "admitted"]), "{target}");
        assert_eq!(reach(&text, "INPUT --interfaces a", [8080, 22])[0], with_addresses, "{target}");
    }
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn an_unchanged_rule_leaves_a_difference_certain() {
    let dnat = |to: &str| prerouting("nat", &format!("-p tcp -j DNAT --to {to}"));
    for matches in [
        "-m rpfilter --invert",
        "-m set --match-set banned src",
        "-m set ! --match-set friends src",
        "-m mac ! --mac-source 02:00:00:00:00:01",
        "-m geoip --src-cc AQ",
        "-m recent --rcheck --name scanners",
        "-m hashlimit --hashlimit-above 9/sec --hashlimit-name a",
        "-m addrtype ! --dst-type LOCAL",
    ] {
        let guard = prerouting("raw", &format!("{matches} -j DROP"));
        for (old, new) in [(input(&[]), input(&[SSH])), (dnat("10.0.0.5"), dnat("10.0.0.6"))] {
            assert_eq!(
                diff(&(guard.clone() + &old), &(guard.clone() + &new))["result"],
                "differs",
                "{matches}\n{new}"
            );
        }
    }
    let ufw = plain("ufw-0.36");
    assert_eq!(diff(&ufw, &ufw.edited("80,443", "80"))["result"], "differs");
    // The new rule itself has the unknown match.
    assert_eq!(
        diff(&input(&[]), &input(&["-m set --match-set friends src -j ACCEPT"]))["result"],
        "possible"
    );
}

#[test]
fn an_example_exists_and_shows_the_difference() {
    for (matches, key, value) in [
        ("-p tcp ! --syn", "flags", "ACK"),
        ("-p tcp --tcp-flags ALL NONE", "flags", "NONE"),
        ("-p gre", "proto", "protocol 47"),
        ("-d 127.0.0.2", "iif", "lo"),
        ("-s 127.0.0.2", "dst", "127.0.0.1"),
        ("-i lo", "src", "127.0.0.1"),
        ("-i wg+", "iif", "wg0"),
        ("-s 0.0.0.0/1", "src", "1.0.0.1"),
    ] {
        let texts = [input(&[]), input(&[&format!("{matches} -j ACCEPT")])];
        let example = diff(&texts[0], &texts[1])["chains"][0]["differences"][0]["example"].clone();
        assert_eq!(example[key], value, "{example}");
        let verdicts = texts
            .map(|text| run("reach --rules a --packets b --chain INPUT", &text, &format!("[{example}]")));
        assert_eq!(json!(verdicts), json!([["refused"], ["admitted"]]), "{example}");
    }
    let martians = diff(&input(&[]), &input(&["! -i lo -d 127.0.0.0/8 -j ACCEPT"]));
    assert_eq!([&martians["result"], &martians["chains"][0]["may-differ-in"][0]], ["possible", "martians"]);
}

/// Long lists of hosts are compared with another order of fields, and with samples first.
#[test]
fn a_long_block_list_is_compared_exactly() {
    let banned: Vec<String> =
        (0..600).map(|at| format!("-s 10.{}.{}.1 -j DROP", at / 200, at % 200)).collect();
    let rules: Vec<&str> = banned.iter().map(String::as_str).chain([SSH]).collect();
    let found = diff(&input(&rules), &input(&rules[1..]))["chains"][0]["differences"].clone();
    assert_eq!(
        json!([found[0]["packets"]["sources"], found[0]["packets"]["ports"], found[1]]),
        json!([["10.0.0.1/32"], ["22"], null])
    );
    let shadowed = [&rules[..], &["-s 10.0.0.1 -j ACCEPT"]].concat();
    assert_eq!(diff(&input(&rules), &input(&shadowed))["result"], "equal");
}
