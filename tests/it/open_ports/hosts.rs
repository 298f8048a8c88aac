//! The rows for ordinary hosts and for single rules.

use super::{ADDRESSES, SSH, input, prerouting};
use crate::support::edit::Edit as _;
use crate::support::fixtures::open_ports::{
    IN_ANY_ORDER, REFUSED, host, json, open, plain, restore_files, rows,
};

const OPEN_SSH: &str = "22/tcp everyone > host";

const PUBLISHED: &str = "8080/tcp everyone > 172.17.0.2:80";

const NODE_PORT: &str = "30080/tcp everyone > 10.42.0.5:8080 10.42.1.7:8080";

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn docker_is_certain_from_the_rules_alone() {
    for name in ["docker-20.10", "docker-26.1", "docker-28.5"] {
        let mut expected = [
            OPEN_SSH,
            PUBLISHED,
            "8443/tcp everyone at 192.0.2.10 > 172.18.0.2:443",
            "9000-9002/tcp everyone > 172.17.0.2:9000-9002",
            "5353/udp everyone > 172.17.0.2:53",
        ];
        assert_eq!(rows(&plain(name), &[]), expected, "{name}");
        (expected[0], expected[2]) = ("22/tcp everyone > busybox", "8443/tcp everyone > 172.18.0.2:443");
        assert_eq!(rows(&host(name), &["--family", "v4"]), expected, "{name}");
        assert_eq!(rows(&host(name), &["--port", "8080"]), [PUBLISHED, "8080/tcp6 everyone > docker-proxy"]);
    }
    for name in ["docker-1.10", "docker-28.0", "docker-29"] {
        assert_eq!(rows(&host(name), &[]), [OPEN_SSH, PUBLISHED], "{name}");
    }
    assert_eq!(rows(&host("rancher-1"), &[]), [OPEN_SSH, "80/tcp everyone > 10.42.0.5:8080", PUBLISHED]);
}

#[test]
fn kubernetes_shows_node_ports_and_no_cluster_ips() {
    assert_eq!(
        rows(&host("kube-proxy"), &[]),
        [
            "1-30079/tcp everyone > host",
            NODE_PORT,
            "30082-65535/tcp everyone > host",
            "1-65535/udp everyone > host"
        ]
    );
    assert_eq!(rows(&host("k3s-flannel"), &[]), [OPEN_SSH, "80/tcp everyone > 10.42.0.6:80", NODE_PORT]);
    let balanced = host("kube-proxy").edited(
        "10.43.0.80/32 -p tcp -m comment --comment \"shop/web cluster IP\" -m tcp --dport 80 -j KUBE-SVC",
        "192.0.2.200/32 -p tcp --dport 80 -j KUBE-EXT",
    );
    assert_eq!(
        rows(&format!("{balanced}{ADDRESSES}Netid State Recv-Q\n"), &[]),
        ["80/tcp everyone at 192.0.2.200 > 10.42.0.5:8080 10.42.1.7:8080", NODE_PORT]
    );
}

#[test]
fn calico_names_the_input_that_settles_a_row() {
    let calico = host("calico");
    assert_eq!(rows(&calico, &[]), [OPEN_SSH, NODE_PORT, "4789/udp everyone > host ?ipset"]);
    let sets = "create cali40all-vxlan-net hash:net family inet\nadd cali40all-vxlan-net 192.0.2.11";
    assert_eq!(rows(&(calico.clone() + sets), &[])[2], "4789/udp 192.0.2.11 > host");
    let isolated = calico.edited(
        "-A cali-to-wl-dispatch -o",
        "-A cali-to-wl-dispatch -o cali2 -j DROP\n-A cali-to-wl-dispatch -o",
    );
    assert_eq!(rows(&isolated, &[])[1], format!("{NODE_PORT} ?routes ?routes"));
    let routes =
        "default via 192.0.2.1 dev eth0\nblackhole 10.42.0.0/26 proto 80\n10.42.0.5 dev cali1 scope link\n";
    assert_eq!(rows(&(isolated + routes), &[])[1], NODE_PORT);
}

#[test]
fn ufw_and_fail2ban_are_certain() {
    let web = ["80/tcp everyone > host", "443/tcp everyone > host"];
    assert_eq!(
        rows(&plain("ufw-0.36"), &[]),
        [OPEN_SSH, web[0], web[1], "5432/tcp 10.0.0.0/8 > host", "68/udp everyone from port 67 > host"]
    );
    assert_eq!(
        rows(&host("ufw-0.36"), &[]),
        ["22/tcp everyone > busybox", "5432/tcp 10.0.0.0/8 > busybox", "22/tcp6 everyone > busybox"]
    );
    let ports = &json(&host("ufw-0.36"), &[])["ports"];
    assert_eq!([&ports[0]["rate-limited"], &ports[1]["rate-limited"]], [true, false]);
    assert_eq!(
        rows(&host("fail2ban-1.0"), &[])[0],
        "22/tcp everyone except 203.0.113.66, 203.0.113.99 > busybox"
    );
}

#[test]
fn a_row_describes_its_clients() {
    for (matches, facts, from) in [
        ("-i wg0", "", "on wg0: everyone > host"),
        ("-i br-+", "", "on br-+: everyone > host"),
        ("-i veth1", "", "on veth1: everyone > host"),
        ("! -i eth0", "", "not on eth0: everyone > host"),
        ("-i eth0", ADDRESSES, "everyone > host"),
        ("-s 192.0.2.0/24", ADDRESSES, "local networks (192.0.2.0/24) > host"),
        ("-i veth0", &ADDRESSES.edited("eth0", "veth0"), "on veth0: everyone > host"),
        ("-s 172.16.0.0/12", ADDRESSES, "172.16.0.0/12 > host"),
        ("-m hashlimit --hashlimit-upto 5/sec --hashlimit-name a", "", "everyone > host"),
        ("-m connlimit ! --connlimit-above 5", "", "everyone > host"),
        ("-i tun0 ! -s 10.0.0.0/8", "", "on tun0: everyone except 10.0.0.0/8 > host"),
        ("-m hashlimit --hashlimit-above 5/sec --hashlimit-name a", "", "everyone > host ?match"),
        ("-m hashlimit ! --hashlimit-upto 5/sec --hashlimit-name a", "", "everyone > host ?match"),
        ("-m connlimit --connlimit-above 5", "", "everyone > host ?match"),
        ("-m recent --rcheck --name knocked", "", "everyone > host ?match"),
        ("-m recent --rcheck --hitcount 2 --name knocked", "", "everyone > host ?match"),
        ("-m mac --mac-source 02:00:00:00:00:01", "", "everyone > host ?match"),
        ("-s x.x.x.x/32", "", "everyone > host ?unreadable"),
    ] {
        assert_eq!(
            rows(&(input(&[&format!("{matches} {SSH}")]) + facts), &[]),
            [format!("22/tcp {from}")],
            "{matches}"
        );
    }
}

#[test]
fn a_translation_leads_where_the_addresses_say() {
    for (target, facts, expected) in [
        ("REDIRECT --to-ports 22", "", "22"),
        ("DNAT --to 192.0.2.10:22", ADDRESSES, "22"),
        ("DNAT --to 192.0.2.11:80", ADDRESSES, "192.0.2.11:80"),
        ("DNAT --to 192.0.2.11:80", "", "192.0.2.11:80 ?addresses"),
        ("DNAT --to 127.0.0.1:22", "", "22 ?route-localnet"),
        ("DNAT --to x.x.x.x:22", "", "unknown ?unreadable"),
    ] {
        let text = prerouting("nat", &format!("-p tcp --dport 2222 -j {target}")) + &input(&[SSH]) + facts;
        assert_eq!(rows(&text, &["--port", "2222"]), [format!("2222/tcp everyone > {expected}")]);
    }
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn the_exit_code_answers_a_narrow_question() {
    let ufw = host("ufw-0.36");
    for (from, code) in [
        ("10.1.2.3", 0),
        ("10.1.0.0/16", 0),
        ("203.0.113.7", 1),
        ("2001:db8::7", 1),
        ("192.0.2.10", 2),
        ("web", 2),
    ] {
        assert_eq!(open(&ufw, &["--port", "5432", "--from", from]).code, Some(code), "{from}");
    }
    assert_eq!(open(&host("calico"), &[]).code, Some(5));
    let for_containers = input(&[&format!("-i docker0 {SSH}")]) + ADDRESSES;
    assert_eq!(rows(&for_containers, &[]), [""; 0]);
    assert_eq!(rows(&for_containers, &["--from", "172.17.0.2"]), ["22/tcp 172.17.0.2 > host"]);
}

#[test]
fn a_service_without_endpoints_hides_no_address() {
    let service = ":KUBE-SERVICES - [0:0]\n-A KUBE-SERVICES -d 192.0.2.10 -p tcp --dport 443 \
                   -m comment --comment \"shop/idle has no endpoints\" -j REJECT\n-A INPUT";
    let text = input(&[&format!("-d 192.0.2.10 {SSH}")]).edited("-A INPUT", service);
    assert_eq!(rows(&text, &[]), ["22/tcp everyone at 192.0.2.10 > host"]);
}

#[test]
fn a_stateful_match_is_followed_into_chains() {
    for (rules, verdict) in [
        (["-p tcp --dport 22 -m recent --rcheck --name door -j A", "-j DROP"], "ACCEPT"),
        (["-p tcp --dport 22 -m limit --limit 2/min -j A", SSH], "DROP"),
    ] {
        let chains = format!("[0:0]\n:A - [0:0]\n:B - [0:0]\n-A A -j B\n-A B -j {verdict}");
        let text = input(&rules).edited("[0:0]", &chains);
        assert_eq!(rows(&text, &[]), ["22/tcp everyone > host ?match"], "{text}");
    }
}

#[test]
fn a_limit_is_unknown_only_if_clients_above_it_get_through() {
    let limit =
        |side: &str| format!("-p tcp --dport 22 -m hashlimit --hashlimit-{side} 5/s --hashlimit-name a");
    let in_chain = |rest: &str| {
        let own = format!(":OWN - [0:0]\n-A OWN {} -j RETURN\n-A OWN {rest}\n-A", limit("above"));
        input(&["-j OWN", SSH]).edited_once("-A", &own)
    };
    for (text, doubt) in [
        (input(&[&format!("{} -j DROP", limit("above")), SSH]), ""),
        (input(&[&format!("{} -j ACCEPT", limit("above")), SSH]), ""),
        (input(&[&format!("{} -j DROP", limit("upto")), SSH]), " ?match"),
        (in_chain("-j LOG"), ""),
        (in_chain("-j DROP"), " ?match"),
    ] {
        assert_eq!(rows(&text, &[]), [format!("{OPEN_SSH}{doubt}")], "{text}");
    }
}

#[test]
fn a_closed_port_shows_what_closes_it() {
    let forwarded = prerouting("nat", "-p tcp --dport 22 -j DNAT --to 172.17.0.2")
        + "*filter\n:FORWARD ACCEPT [0:0]\n-A FORWARD -o docker0 -j REJECT\n-A FORWARD -j ACCEPT\nCOMMIT\n"
        + ADDRESSES;
    let sockets = "Netid State Recv-Q Send-Q Local Address:Port Peer Address:Port\ntcp LISTEN 0 9 127.0.0.1:22 0.0.0.0:*\n";
    for (text, ports, expected, lines) in [
        (
            input(&[]),
            "22",
            "closed.\nBlocked by:\n       the policy DROP of INPUT in table filter\n",
            "[null]",
        ),
        (
            input(&["-p udp -j DROP", "-p tcp -j REJECT", SSH]),
            "22",
            "by:\n    4  -A INPUT -p tcp -j REJECT\n",
            "[4]",
        ),
        (
            input(&[SSH, "-p tcp --dport 23 -j DROP"]),
            "22-23",
            "other ports are closed.\nBlocked by:\n    4",
            "[4]",
        ),
        (forwarded, "22", "Blocked by:\n    7  -A FORWARD -o docker0 -j REJECT\n", "[3,7]"),
        (input(&[SSH]) + sockets, "22", "no process listens", "[]"),
    ] {
        let out = open(&text, &["--port", ports]).out;
        assert!(out.contains(expected), "{out}");
        let closed = &json(&text, &["--port", ports])["closed"][0];
        let found = closed["rules"].as_array().unwrap().iter().map(|rule| rule["line"].clone());
        assert_eq!(found.collect::<serde_json::Value>().to_string(), lines, "{out}");
    }
    for options in [&["--port", "22"][..], &[]] {
        assert_eq!(json(&input(&[SSH]), options)["closed"], serde_json::json!([]));
    }
}

#[test]
fn a_file_that_cannot_be_loaded_gets_a_warning() {
    for text in restore_files(REFUSED) {
        let ran = open(&text, &[]);
        assert!(ran.code == Some(5) && ran.out.contains("`iptables-restore` refuses"), "{text}{}", ran.out);
    }
    for text in restore_files(IN_ANY_ORDER) {
        assert_eq!((rows(&text, &[]), open(&text, &[]).code), (vec![OPEN_SSH.to_owned()], Some(0)), "{text}");
    }
}
