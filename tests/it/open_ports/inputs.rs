//! Input as people have it.

use rancher_gen::read;

use super::{ADDRESSES, SSH, input};
use crate::support::cases::cases;
use crate::support::edit::Edit as _;
use crate::support::fixtures::open_ports::{host, json, open, plain, rows};

const WARNING: &str = "# Warning: iptables-legacy tables present, use iptables-legacy-save to see them\n";

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn a_pasted_text_gives_the_same_rows() {
    for text in [plain("docker-28.5"), host("docker-28.5")] {
        let prefixed =
            |prefix: &str| text.lines().map(|line| [prefix, line, "\n"].concat()).collect::<String>();
        let expected = rows(&text, &[]);
        for pasted in [
            format!("root@web:~# iptables-save\n{text}root@web:~# "),
            format!(
                "\u{1b}[01;32m[me@web ~]\u{1b}[0m$ sudo iptables-save\n[sudo] password for me:\n{text}[me@web ~]$"
            ),
            format!("## Steps\n* start it\n- see below\n\n```console\n{text}```\n\n---\nThanks!"),
            prefixed("> "),
            prefixed("    "),
            format!("\u{feff}{}", text.replace('\n', "\r\n")),
            text.edited("\n-A", "\n[12:3456] -A"),
            text.replace(' ', "\u{a0}"),
            text.replace('\n', "\r"),
            text.trim_end().to_owned(),
        ] {
            assert_eq!(rows(&pasted, &[]), expected, "{pasted}");
        }
    }
}

#[test]
fn prompts_separate_the_families_of_lists() {
    let list = |port| format!("-P INPUT DROP\n-A INPUT -p tcp --dport {port} -j ACCEPT\n");
    let text = format!("$ sudo iptables -S\n{}$ sudo ip6tables -S\n{}$", list(22), list(80));
    assert_eq!(rows(&text, &[]), ["22/tcp everyone > host", "80/tcp6 everyone > host"]);
    assert_eq!(json(&text, &[])["missing"][0]["name"], "table nat");
    assert!(read::iptables::read(&text, None).unwrap().has_left_out);
}

#[test]
fn another_text_gets_one_error() {
    let collected = host("ufw-0.36");
    for (text, hint) in [
        ("Status: active\n\nTo  Action  From\n--  ------  ----\n22  ALLOW   Anywhere\n", "ufw status"),
        ("Chain INPUT (policy DROP)\ntarget prot opt source\nACCEPT tcp -- anywhere\n", "iptables -L"),
        ("$ iptables-save\niptables-save v1.8.9: Permission denied (you must be root)\n$\n", "needs root"),
        ("$ iptables-save\n$\n", "sudo iptables-save"),
        (read::host::COLLECT, "a script"),
        ("", "without root"),
        (&collected[..collected.len() / 2], "cut off"),
    ] {
        let ran = open(text, &[]);
        assert_eq!((ran.code, ran.err.matches("error[").count()), (Some(3), 1), "{text}{}", ran.err);
        assert!(ran.err.contains(hint), "{}", ran.err);
    }
}

#[test]
fn both_back_ends_have_to_allow_a_port() {
    let nft = format!("$ iptables-save\n{WARNING}{}", input(&["-p tcp --dport 22:23 -j ACCEPT"]));
    assert_eq!(rows(&nft, &[]), ["22-23/tcp everyone > host ?iptables-legacy"]);
    let both = format!("{nft}$ iptables-legacy-save\n{}", input(&["-p tcp --dport 21:22 -j ACCEPT"]));
    assert_eq!(rows(&both, &[]), ["22/tcp everyone > host"]);
}

#[test]
fn a_native_table_matters_only_on_the_paths_that_it_can_block() {
    for (table, hook, rule, unknown) in [
        ("inet filter", "input", "counter comment \"drop }\"", [false, false]),
        ("inet firewalld", "input", "jump deny", [true, false]),
        ("ip filter", "forward", "iifname vmap { \"eth0\" : goto deny }", [false, true]),
        ("netdev edge", "ingress", "ip saddr 203.0.113.1 drop", [true, true]),
        ("inet filter", "output", "drop", [false, false]),
        ("ip6 filter", "input", "drop", [false, false]),
    ] {
        let text = host("docker-29")
            + &format!(
                "table {table} {{\nchain c {{\ntype filter hook {hook} priority 0; policy accept;\n{rule}\n}}\nchain deny {{\nreject\n}}\n}}\n"
            );
        let found: Vec<bool> = rows(&text, &[]).iter().map(|row| row.ends_with("?nftables")).collect();
        assert_eq!(found, unknown, "{table} {hook}");
        assert_eq!(open(&text, &[]).out.contains(table), unknown.contains(&true));
    }
}

#[test]
fn listeners_are_read_from_ss_and_netstat() {
    for sockets in [
        "State Recv-Q Send-Q Local Peer\nLISTEN 0 9 *:ssh *:* users:((\"sshd\",pid=1,fd=3))\nLISTEN 0 9 127.0.0.53%lo:53 0.0.0.0:*\nLISTEN 0 9 [::]:80 [::]:*",
        "Proto Recv-Q Send-Q\ntcp6 0 0 :::22 :::* LISTEN 1/sshd: /usr/sbin\ntcp 0 0 192.0.2.10:41000 192.0.2.1:80 ESTABLISHED -\n",
    ] {
        let text = input(&["-j ACCEPT"]) + sockets;
        assert_eq!(rows(&text, &[]), ["22/tcp everyone > sshd", "1-65535/udp everyone > host"]);
    }
}

#[test]
fn addresses_are_read_in_every_form() {
    for addresses in [
        "1: lo    inet 127.0.0.1/8 scope host lo\\   valid_lft forever\n2: eth0    inet 192.0.2.10/24 scope global eth0\\ valid_lft forever\n",
        "lo   UNKNOWN   127.0.0.1/8 ::1/128\neth0@if4   UP   192.0.2.10/24 metric 100 xxxx::xxxx/64\n",
        &format!("me@web:~$ ip a\n{ADDRESSES}    inet6 xxxx:xxxx::xxxx/64 scope global\nme@web:~$ "),
    ] {
        let text = input(&[&format!("-d 192.0.2.10 -i eth0 {SSH}")]) + addresses;
        assert_eq!(rows(&text, &[]), ["22/tcp everyone > host"], "{addresses}");
        assert!(
            !read::ip_address::read_family(addresses, rancher_topology::packet::Family::V4).unwrap().has_more
        );
    }
}

#[test]
fn a_damaged_text_gets_an_answer_or_an_error_with_a_place() {
    let whole: Vec<char> = host("docker-28.5").chars().collect();
    let mut answered = 0;
    for seed in 0..u64::from(cases(60)) {
        let (mut rng, mut text) = (fastrand::Rng::with_seed(seed), whole.clone());
        for _ in 0..6 {
            text[rng.usize(..whole.len())] =
                rng.choice(['\n', 'é', '\u{1b}', '{', '}', '"', '$', ' ', '\\']).unwrap();
        }
        let text = String::from_iter(text);
        match read::host::read(&text, None) {
            Ok(read) => answered += read.hosts.iter().filter_map(|host| host.open_ports(None, None)).count(),
            Err(_) => assert!(open(&text, &[]).err.contains("<stdin>:"), "seed {seed}"),
        }
    }
    assert!(answered > cases(20) as usize, "{answered}");
}

#[test]
fn a_filtered_list_of_sockets_closes_no_port() {
    let text = |command: &str| format!("{}{command}\ntcp LISTEN 0 9 0.0.0.0:80 0.0.0.0:*\n", input(&[SSH]));
    for command in
        ["$ ss -tulnp | grep 80", "# ss -tulnp|head -2", "$ sudo ss -tuln sport = :80", "$ ss -4tuln"]
    {
        assert_eq!(rows(&text(command), &[]), ["22/tcp everyone > host"], "{command}");
    }
    for command in ["$ ss -tuan", "$ ss -tulnp | grep LISTEN"] {
        assert!(rows(&text(command), &[]).is_empty(), "{command}");
    }
}

#[test]
fn a_list_of_connections_closes_no_port() {
    for prompt in ["$ ss -tun\n", ""] {
        let text =
            input(&[SSH]) + prompt + "Netid State Recv-Q\ntcp ESTAB 0 0 192.0.2.10:22 192.0.2.7:41000\n";
        assert_eq!(rows(&text, &[]), ["22/tcp everyone > host"], "{prompt}");
    }
}

#[test]
fn a_cut_off_list_of_sockets_closes_no_port() {
    for end in ["", "0.0.0.0:2", "0.0.0.0:22 0.0.0.0:", "[::]:22 [::]"] {
        let text = input(&[SSH]) + "tcp LISTEN 0 9 0.0.0.0:80 0.0.0.0:*\ntcp LISTEN 0 9 " + end;
        assert_eq!(rows(&text, &[]), ["22/tcp everyone > host"], "{end}");
        assert!(open(&text, &[]).err.contains("cut off"), "{end}");
    }
}

#[test]
fn a_failed_command_is_no_empty_rule_set() {
    let text = "# begin of rancher-gen rules collect\n$ iptables-save\nfailed: iptables-save\n\
                $ nft list ruleset\n$ ipset save\n# end of rancher-gen rules collect\n";
    let ran = open(text, &[]);
    assert_eq!(ran.code, Some(3));
    assert!(ran.err.contains("could not be collected"), "{}", ran.err);
}

#[test]
fn a_dump_into_a_file_is_no_empty_rule_set() {
    for option in ["-f saved", "--file=saved"] {
        let text = format!("$ iptables-save\n{}$ ip6tables-save {option}\n$ ", input(&[SSH]));
        assert_eq!(rows(&text, &[]), ["22/tcp everyone > host"], "{option}");
    }
}

#[test]
fn a_mark_from_a_native_table_is_unknown() {
    let text = input(&[SSH, "-p tcp --dport 80 -m mark --mark 0x4 -j ACCEPT"])
        + "table ip tag {\nchain c {\ntype filter hook input priority -10;\nmeta mark set 0x4\n}\n}\n";
    assert_eq!(rows(&text, &[]), ["22/tcp everyone > host", "80/tcp everyone > host ?match ?nftables"]);
}

#[test]
fn container_chains_without_a_nat_table_make_the_answer_uncertain() {
    for (chain, code) in [("DOCKER", 5), ("KUBE-FORWARD", 5), ("OTHER", 1)] {
        let text = format!("-P INPUT DROP\n-P FORWARD DROP\n-N {chain}\n");
        let ran = open(&text, &["--port", "15432"]);
        assert_eq!(ran.code, Some(code), "{}", ran.err);
        assert_eq!(ran.out.contains("Warning: The nat table is missing"), code == 5, "{}", ran.out);
    }
}
