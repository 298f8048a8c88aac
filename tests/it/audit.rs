//! Command-line tests of `rancher-gen audit` for rule sets and containers.

use std::fmt::Write as _;
use std::fs;
use std::path::Path;

use serde_json::{Value, json};

use crate::support::cli::{Ran, rancher_gen};
use crate::support::edit::Edit as _;
use crate::support::fixtures::audit::{ADDRESSES, DOCKER, audit, change, containers, folder, put};

#[test]
fn a_host_with_the_rendered_rules_has_no_drift() {
    let folder = folder();
    let ran = audit(folder.path(), &[]);
    assert_eq!(ran.out, "live.txt: IPv4 of mgmt-host-1 matches the topology\n", "{}", ran.err);
    assert_eq!(ran.code, Some(0));
}

#[test]
fn opened_and_blocked_traffic_is_reported_with_its_rule_and_flow() {
    let folder = folder();
    change(
        folder.path(),
        "-A RANCHER-GEN-HOST -p icmp --icmp-type 3",
        "-A RANCHER-GEN-HOST -s 198.51.100.0/24 -p tcp --dport 5000:5001 -j RETURN\n\
         -A RANCHER-GEN-HOST -p icmp --icmp-type 3",
    );
    change(
        folder.path(),
        "-A FORWARD -o docker0 -j DOCKER",
        "-A INPUT -s 203.0.113.128/25 -p tcp --dport 22 -j DROP\n\
         -A FORWARD -s 172.22.3.0/24 -j DROP\n-A FORWARD -o docker0 -j DOCKER",
    );
    let ran = audit(folder.path(), &[]);
    assert_eq!(ran.code, Some(1), "{}", ran.err);
    let text = fs::read_to_string(folder.path().join("live.txt")).unwrap();
    let line = |words: &str| 1 + text.lines().position(|line| line.contains(words)).unwrap();
    let expected = format!(
        "\
live.txt: IPv4 of mgmt-host-1 differs from the topology

allowed, but the topology blocks it:
  5000-5001/tcp from 198.51.100.0/24 to 172.22.1.210
    for example tcp 198.51.100.1:40000 → 172.22.1.210:5000 on eth0
    allowed by line {open}: -A RANCHER-GEN-HOST -s 198.51.100.0/24 -p tcp --dport 5000:5001 -j RETURN (mangle)

blocked, but the topology allows it:
  22/tcp from 203.0.113.128/25 to 172.22.1.210
    for example tcp 203.0.113.129:40000 → 172.22.1.210:22 on eth0
    blocked by line {shut}: -A INPUT -s 203.0.113.128/25 -p tcp --dport 22 -j DROP (filter)
    needed by the rule 22/tcp from 203.0.113.0/24 (ssh)
  2181/tcp from 172.22.3.210 to 172.22.1.210
    for example tcp 172.22.3.210:40000 → 172.22.1.210:2181 on eth0
    blocked by line {forward}: -A FORWARD -s 172.22.3.0/24 -j DROP (filter)
    needed by the flow rancher-ha-cattle → rancher-ha-zk 2181/tcp

rules that the topology does not need:
  line {open}: -A RANCHER-GEN-HOST -s 198.51.100.0/24 -p tcp --dport 5000:5001 -j RETURN (mangle)
",
        open = line("5000:5001"),
        shut = line("203.0.113.128/25"),
        forward = line("172.22.3.0/24 -j DROP"),
    );
    assert_eq!(ran.out, expected);

    let ran = audit(folder.path(), &["--format", "json"]);
    assert_eq!(ran.code, Some(1));
    let all: Value = serde_json::from_str(&ran.out).unwrap();
    let one = &all[0];
    assert_eq!((&one["result"], &one["family"]), (&"differs".into(), &"v4".into()));
    let differences = one["differences"].as_array().unwrap();
    assert_eq!(differences.len(), 3);
    assert_eq!(differences[0]["kind"], "admits");
    assert_eq!(differences[0]["packets"]["sources"], json!(["198.51.100.0/24"]));
    assert_eq!(differences[0]["packets"]["ports"], serde_json::json!(["5000-5001"]));
    assert_eq!(differences[0]["decided-by"][0]["line"], line("5000:5001"));
    assert_eq!(differences[1]["example"]["dport"], 22);
    assert_eq!(one["unneeded-rules"][0]["chain"], "RANCHER-GEN-HOST");
}

/// Adds IPv6 addresses from a router advertisement and from DHCP, and a lease for the IPv4 address.
fn dynamic_addresses(folder: &Path) {
    let global = "    inet6 2001:db8:22::210/64 scope global dynamic mngtmpaddr\n    \
                  inet6 2001:db8:22::5/128 scope global dynamic\n3: docker0";
    let text =
        ADDRESSES.edited("scope global eth0", "scope global dynamic eth0").edited("3: docker0", global);
    put(folder, "dynamic.txt", &text);
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn dropping_essential_host_traffic_is_drift() {
    let folder = folder();
    dynamic_addresses(folder.path());
    let audit = |file: &str, rule: &str, addresses: &str| {
        let text = fs::read_to_string(folder.path().join(file)).unwrap();
        let output = ":OUTPUT ACCEPT [0:0]\n";
        put(folder.path(), "changed.txt", &text.replace(output, &format!("{output}{rule}")));
        let known =
            ["audit", "cluster.yaml", "changed.txt", "--node", "mgmt-host-1", "--interfaces", addresses];
        rancher_gen(folder.path(), &known)
    };
    for file in ["live.txt", "live6.txt"] {
        let rendered = audit(file, "", "dynamic.txt");
        assert_eq!(rendered.code, Some(0), "{}{}", rendered.out, rendered.err);
    }
    for (file, rule, need) in [
        ("live.txt", "INPUT -p icmp -m icmp --icmp-type 3/4", "path MTU discovery"),
        (
            "live.txt",
            "INPUT -m conntrack --ctstate RELATED,ESTABLISHED",
            "packets of established connections",
        ),
        ("live.txt", "INPUT -p udp -m udp --sport 67 --dport 68", "DHCP replies"),
        ("live.txt", "INPUT -i lo", "packets between its own processes"),
        ("live6.txt", "INPUT -p ipv6-icmp -m icmp6 --icmpv6-type 2", "path MTU discovery"),
        (
            "live6.txt",
            "INPUT -p ipv6-icmp -m icmp6 --icmpv6-type 134",
            "its IPv6 address comes from a router's advertisements",
        ),
        ("live6.txt", "INPUT -p ipv6-icmp -m icmp6 --icmpv6-type 135", "neighbour discovery"),
        (
            "live6.txt",
            "INPUT -d 2001:db8:22::210/128 -p ipv6-icmp -m icmp6 --icmpv6-type 136",
            "neighbour discovery",
        ),
        ("live6.txt", "INPUT -s 2001:db8:22::/64 -p ipv6-icmp", "neighbour discovery"),
        ("live6.txt", "INPUT -p udp -m udp --dport 546", "DHCP replies"),
        (
            "live.txt",
            "OUTPUT -m conntrack --ctstate RELATED,ESTABLISHED",
            "packets of established connections",
        ),
        ("live.txt", "OUTPUT -o lo", "packets between its own processes"),
        ("live6.txt", "OUTPUT -p ipv6-icmp -m icmp6 --icmpv6-type 136", "neighbour discovery"),
    ] {
        let ran = audit(file, &format!("-A {rule} -j DROP\n"), "dynamic.txt");
        assert_eq!(ran.code, Some(1), "{rule}: {}{}", ran.out, ran.err);
        assert!(ran.out.contains(&format!("needed by the node itself: {need}")), "{rule}: {}", ran.out);
    }
    // Blocking one source is fine, and a host with a static address needs no DHCP.
    for rule in [
        "-A INPUT -s 198.51.100.0/24 -m conntrack --ctstate RELATED,ESTABLISHED -j DROP\n",
        "-A INPUT -p udp -m udp --sport 67 --dport 68 -j DROP\n",
    ] {
        let ran = audit("live.txt", rule, "addresses.txt");
        assert_eq!(ran.code, Some(0), "{rule}: {}{}", ran.out, ran.err);
    }
}

#[test]
fn a_note_about_a_shared_file_is_printed_once() {
    let folder = folder();
    put(folder.path(), "addresses.txt", &format!("{ADDRESSES}    something new\n"));
    let notes = |ran: &Ran| {
        let all = ran.out.lines().chain(ran.err.lines());
        all.filter(|line| line.starts_with("note: ")).map(str::to_owned).collect::<Vec<_>>()
    };
    let known = ["audit", "cluster.yaml", "live.txt", "live6.txt", "--node", "mgmt-host-1"];
    let ran = rancher_gen(folder.path(), &[&known[..], &["--interfaces", "addresses.txt"]].concat());
    assert_eq!(notes(&ran), ["note: addresses.txt:13: not understood: something new"]);
    assert_eq!(notes(&rancher_gen(folder.path(), &known)).len(), 1);
    let known = ["diff", "--rules", "live.txt", "live.txt", "--interfaces", "addresses.txt"];
    let ran = rancher_gen(folder.path(), &known);
    assert_eq!(notes(&ran).len(), 1, "{}{}", ran.out, ran.err);
}

#[test]
fn a_long_list_of_unused_rules_is_truncated() {
    let folder = folder();
    let open =
        |at: usize| format!("-A RANCHER-GEN-HOST -s 198.51.100.{at}/32 -p tcp --dport 5000 -j RETURN\n");
    let opened: String = (0..40).map(open).collect();
    let first = "-A RANCHER-GEN-HOST -p icmp --icmp-type 3";
    change(folder.path(), first, &(opened + first));
    let ran = audit(folder.path(), &["--format", "json"]);
    let all: Value = serde_json::from_str(&ran.out).unwrap();
    assert_eq!(all[0]["unneeded-rules"].as_array().unwrap().len(), 32, "{}", ran.err);
    assert_eq!(all[0]["all-unneeded-rules"], json!(false));
    let told = "\n  there may be more: not every rule was checked\n";
    let ran = audit(folder.path(), &[]);
    assert!(ran.out.contains(told), "{}", ran.out);

    // A short list is printed in full.
    let folder = self::folder();
    let opened: String = (0..3).map(open).collect();
    change(folder.path(), first, &(opened + first));
    let ran = audit(folder.path(), &["--format", "json"]);
    let all: Value = serde_json::from_str(&ran.out).unwrap();
    assert_eq!(all[0]["unneeded-rules"].as_array().unwrap().len(), 3, "{}", ran.err);
    assert_eq!(all[0]["all-unneeded-rules"], json!(true));
    assert!(!audit(folder.path(), &[]).out.contains(told));
}

/// The host allows thousands of sources, with one rule each.
#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn a_long_rule_set_is_compared() {
    let folder = folder();
    let mut number: u32 = 5;
    let mut next = |below: u32| {
        number = number.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        (number >> 8) % below + 1
    };
    let mut rules = "*filter\n:INPUT DROP [0:0]\n:FORWARD DROP [0:0]\n:OUTPUT ACCEPT [0:0]\n".to_owned();
    for _ in 0..5_000 {
        let address = format!("{}.{}.{}.{}", next(222), next(250), next(250), next(250));
        let port = next(65_000);
        let _ = writeln!(rules, "-A INPUT -s {address}/32 -p tcp -m tcp --dport {port} -j ACCEPT");
    }
    rules += "COMMIT\n";
    put(folder.path(), "live.txt", &rules);
    let ran = audit(folder.path(), &[]);
    assert_eq!(ran.code, Some(1), "{}", ran.err);
}

#[test]
fn drift_that_depends_on_unknown_input_is_uncertain() {
    let folder = folder();
    change(
        folder.path(),
        "-A FORWARD -o docker0 -j DOCKER",
        "-A INPUT -p tcp --dport 22 -m geoip --src-cc DE -j DROP\n-A FORWARD -o docker0 -j DOCKER",
    );
    let ran = audit(folder.path(), &[]);
    assert_eq!(ran.code, Some(5), "{}{}", ran.out, ran.err);
    assert!(
        ran.out.contains("\nmay be blocked, but the topology allows it:\n  22/tcp from 203.0.113.0/24 to"),
        "{}",
        ran.out
    );
    assert!(ran.out.contains("not understood: -m geoip --src-cc DE\n"), "{}", ran.out);
    assert!(!ran.out.contains("\nblocked"), "{}", ran.out);
}

#[test]
fn ipsets_are_used_if_provided() {
    let folder = folder();
    let text = fs::read_to_string(folder.path().join("live.txt")).unwrap();
    let line =
        text.lines().find(|line| line.contains("-s 203.0.113.0/24") && line.contains("--dport 22")).unwrap();
    change(
        folder.path(),
        line,
        "-A RANCHER-GEN-HOST -p tcp --dport 22 -m set --match-set admins src -j RETURN",
    );
    let without = audit(folder.path(), &[]);
    assert_eq!(without.code, Some(5), "{}", without.out);
    put(folder.path(), "sets.txt", "create admins hash:net family inet\nadd admins 203.0.113.0/24\n");
    let with = audit(folder.path(), &["--ipset", "sets.txt"]);
    assert_eq!(with.code, Some(0), "{}{}", with.out, with.err);
    put(folder.path(), "sets.txt", "create admins hash:net family inet\nadd admins 203.0.113.0/25\n");
    let less = audit(folder.path(), &["--ipset", "sets.txt"]);
    assert!(less.out.contains("  22/tcp from 203.0.113.128/25 to 172.22.1.210\n"), "{}", less.out);
    assert_eq!(less.code, Some(1));
}

#[test]
fn a_host_with_another_interface_is_not_protected() {
    let folder = folder();
    put(folder.path(), "addresses.txt", &ADDRESSES.edited("eth0", "ens5"));
    let ran = audit(folder.path(), &[]);
    assert_eq!(ran.code, Some(1));
    assert!(ran.out.contains("interface eth0 is not on the host"), "{}", ran.out);
    assert!(
        ran.out.contains("172.22.1.210 is on none of the interfaces that the topology declares"),
        "{}",
        ran.out
    );
    assert!(
        ran.out.contains("  every protocol but icmp and tcp and udp from anywhere to 172.17.0.1, 172.17.255.255, 172.22.1.210\n"),
        "{}",
        ran.out
    );
}

#[test]
fn a_host_without_rules_allows_everything() {
    let folder = folder();
    put(folder.path(), "live.txt", "# Generated by iptables-save\n");
    let ran = audit(folder.path(), &[]);
    assert_eq!(ran.code, Some(1), "{}", ran.err);
    assert!(ran.out.contains("the file has no rules, so nothing is blocked"), "{}", ran.out);
}

#[test]
fn an_unreadable_address_makes_the_result_uncertain() {
    let folder = folder();
    let line = "    inet 172.22.1.210/24 brd 172.22.1.255 scope global eth0\n";
    assert!(ADDRESSES.contains(line));
    let more = format!("{line}    inet 198.51.100.300/32 scope global eth0\n");
    put(folder.path(), "addresses.txt", &ADDRESSES.replace(line, &more));
    let ran = audit(folder.path(), &[]);
    assert_eq!(ran.code, Some(5), "{}{}", ran.out, ran.err);
    assert!(ran.out.contains("addresses.txt:8: not understood: inet 198.51.100.300/32"), "{}", ran.out);
    assert!(!ran.out.contains("\nallowed") && !ran.out.contains("\nblocked"), "{}", ran.out);
}

/// With two external interfaces, the address list does not show which one leads to a third network.
#[test]
fn the_outgoing_interface_is_known_only_for_connected_networks() {
    let folder = folder();
    let second = "4: eth1: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 9001 qdisc mq state UP group default\n    \
                  inet 172.30.0.5/24 brd 172.30.0.255 scope global eth1\n";
    put(folder.path(), "addresses.txt", &format!("{ADDRESSES}{second}"));
    // Forwarded traffic is blocked for eth1 only.
    let send = |to: &str| {
        let live = folder.path().join("live.txt");
        let text = fs::read_to_string(&live).unwrap();
        let rules = format!(
            "*nat\n:PREROUTING ACCEPT [0:0]\n-A PREROUTING -p tcp -m tcp --dport 2181 -j DNAT --to-destination {to}\nCOMMIT\n\
             *filter\n:INPUT ACCEPT [0:0]\n:FORWARD ACCEPT [0:0]\n-A FORWARD -o eth1 -p tcp -j DROP\nCOMMIT\n"
        );
        put(folder.path(), "sent.txt", &(text.replace(DOCKER, "") + &rules));
        rancher_gen(
            folder.path(),
            &["audit", "cluster.yaml", "sent.txt", "--node", "mgmt-host-1", "--interfaces", "addresses.txt"],
        )
    };
    let elsewhere = send("192.0.2.9");
    assert_eq!(elsewhere.code, Some(5), "{}{}", elsewhere.out, elsewhere.err);
    assert!(
        elsewhere.out.contains("\nmay be blocked, but the topology allows it:\n  2181/tcp"),
        "{}",
        elsewhere.out
    );
    let own = send("172.30.0.9");
    assert_eq!(own.code, Some(1), "{}{}", own.out, own.err);
    let container = send("172.17.0.2:12181");
    assert_eq!(container.code, Some(0), "{}{}", container.out, container.err);
}

#[test]
fn names_that_differ_only_in_invalid_bytes_are_refused() {
    let folder = folder();
    let rule = |name: u8| {
        [b"*raw\n:PREROUTING ACCEPT [0:0]\n-A PREROUTING -i v".as_slice(), &[name], b" -j DROP\nCOMMIT\n"]
            .concat()
    };
    fs::write(folder.path().join("old.txt"), rule(0xE4)).unwrap();
    fs::write(folder.path().join("new.txt"), rule(0xF6)).unwrap();
    let ran = rancher_gen(folder.path(), &["diff", "--rules", "old.txt", "new.txt"]);
    assert_eq!(ran.code, Some(4), "{}{}", ran.out, ran.err);
    assert!(ran.err.contains("old.txt:3: this is not UTF-8") && ran.err.contains("iconv"), "{}", ran.err);
}

#[test]
fn the_help_fits_into_a_terminal() {
    let folder = folder();
    let help = rancher_gen(folder.path(), &["audit", "--help"]).out;
    let long: Vec<&str> = help.lines().filter(|line| line.chars().count() > 100).collect();
    assert!(long.is_empty(), "{long:#?}");
}

#[test]
fn usage_errors_have_help() {
    let folder = folder();
    let no_node = rancher_gen(folder.path(), &["audit", "cluster.yaml", "live.txt"]);
    assert_eq!(no_node.code, Some(2));
    assert!(no_node.err.contains("--node NAME"), "{}", no_node.err);
    let wrong = rancher_gen(folder.path(), &["audit", "cluster.yaml", "live.txt", "--node", "mgmt-hots-1"]);
    assert_eq!(wrong.code, Some(2));
    assert!(wrong.err.contains("did you mean `mgmt-host-1`?"), "{}", wrong.err);
    let swapped = audit(folder.path(), &["--ipset", "addresses.txt"]);
    assert_eq!(swapped.code, Some(3));
    assert!(swapped.err.contains("unreadable-sets"), "{}", swapped.err);
}

fn audit_containers(folder: &Path, text: &str) -> Ran {
    put(folder, "containers.json", text);
    rancher_gen(folder, &["audit", "cluster.yaml", "containers.json", "--node", "mgmt-host-1"])
}

#[test]
fn the_containers_of_a_node_are_compared_by_name_image_ports_and_network() {
    let folder = folder();
    let (_, mut inspected) = containers();
    let same = audit_containers(folder.path(), &Value::from(inspected.clone()).to_string());
    assert_eq!(
        (same.code, same.out.as_str()),
        (Some(0), "containers.json: the containers of mgmt-host-1 match the topology\n"),
        "{}",
        same.err
    );
    let parent = inspected.iter_mut().find(|one| one["Name"] == "/rancher-ha-parent").unwrap();
    parent["NetworkSettings"]["Ports"]["8080/tcp"][0]["HostIp"] = json!("127.0.0.1");
    let is_child = |one: &&mut Value| one["HostConfig"]["NetworkMode"] == "container:id-of-rancher-ha-parent";
    let mut children = inspected.iter_mut().filter(is_child);
    children.next().unwrap()["HostConfig"]["NetworkMode"] = json!("host");
    children.next().unwrap()["HostConfig"]["NetworkMode"] = json!("container:gone");
    drop(children);
    inspected.push(json!({
        "Id": "id-of-debug", "Name": "/debug", "Config": {"Image": "busybox"}, "State": {"Running": true, "Status": "running"},
        "HostConfig": {"NetworkMode": "host"}, "NetworkSettings": {"Ports": {}},
    }));
    let differs = audit_containers(folder.path(), &Value::from(inspected).to_string());
    assert_eq!(differs.code, Some(1), "{}", differs.err);
    for told in [
        "  rancher-ha-parent unexpectedly publishes 127.0.0.1:18080->8080/tcp\n",
        "  rancher-ha-parent should publish 18080->8080/tcp, but does not\n",
        " is in the host network, expected the network of rancher-ha-parent\n",
        " is in the network of gone, expected the network of rancher-ha-parent\n",
        "  debug is not in the topology, and uses the host network, so it can listen without publishing ports\n",
    ] {
        assert!(differs.out.contains(told), "{told}\n{}", differs.out);
    }
    assert_eq!(differs.out.lines().count(), 6, "{}", differs.out);
}

#[test]
fn an_equivalent_image_name_is_not_drift() {
    let folder = folder();
    let (_, mut inspected) = containers();
    let parent = inspected.iter().position(|one| one["Name"] == "/rancher-ha-parent").unwrap();
    let image = inspected[parent]["Config"]["Image"].as_str().unwrap().to_owned();
    let digest = "0123456789abcdef".repeat(4);
    for (live, code) in [
        (format!("docker.io/{image}"), 0),
        (format!("{image}@sha256:{digest}"), 0),
        (format!("sha256:{digest}"), 5),
        (format!("{image}-rc1"), 1),
    ] {
        inspected[parent]["Config"]["Image"] = json!(live);
        let ran = audit_containers(folder.path(), &Value::from(inspected.clone()).to_string());
        assert_eq!(ran.code, Some(code), "{live}: {}{}", ran.out, ran.err);
        assert_eq!(ran.out.contains("docker image inspect"), code == 5, "{}", ran.out);
    }
}

#[test]
fn a_docker_ps_table_is_rejected_with_the_right_command() {
    let folder = folder();
    let ran = audit_containers(
        folder.path(),
        "CONTAINER ID   IMAGE   COMMAND   CREATED   STATUS   PORTS   NAMES\n",
    );
    assert_eq!(ran.code, Some(3), "{}{}", ran.out, ran.err);
    assert!(ran.err.contains("docker ps --all --format json"), "{}", ran.err);
}

#[test]
fn docker_ps_leaves_a_shared_network_uncertain() {
    let folder = folder();
    let (listed, _) = containers();
    let ran = audit_containers(folder.path(), &listed);
    assert_eq!(ran.code, Some(5), "{}{}", ran.out, ran.err);
    assert!(
        ran.out.contains("only `docker inspect` shows which container's network it shares\n"),
        "{}",
        ran.out
    );
    let changed = listed.edited("\"Networks\":\"\"", "\"Networks\":\"host\"")
        + "{\"Names\":\"debug\",\"Image\":\"busybox\",\"State\":\"running\",\"Ports\":\"0.0.0.0:2375->2375/tcp\",\"Networks\":\"bridge\"}\n";
    let ran = audit_containers(folder.path(), &changed);
    assert_eq!(ran.code, Some(1), "{}", ran.err);
    assert!(
        ran.out.contains("  debug is not in the topology, and publishes 2375->2375/tcp\n"),
        "{}",
        ran.out
    );
    assert!(ran.out.contains(" is in the host network, expected the network of "), "{}", ran.out);
}

#[test]
fn ps_and_inspect_agree_on_containers_that_are_not_running() {
    let folder = folder();
    let (listed, inspected) = containers();
    for (state, status) in [
        ("paused", "Up 3 days (Paused)"),
        ("restarting", "Restarting (1) 5 seconds ago"),
        ("removing", "Removal In Progress"),
        ("dead", "Dead"),
        ("created", "Created"),
        ("exited", "Exited (0) 2 hours ago"),
    ] {
        let told = "  rancher-ha-parent is not running\n";
        let mut changed = inspected.clone();
        let parent = changed.iter_mut().find(|one| one["Name"] == "/rancher-ha-parent").unwrap();
        parent["HostConfig"]["PortBindings"] = parent["NetworkSettings"]["Ports"].clone();
        let is_up = ["paused", "restarting"].contains(&state);
        parent["State"] = json!({"Running": is_up, "Paused": state == "paused", "Restarting": state == "restarting",
                                 "Dead": state == "dead", "Status": state});
        let one = audit_containers(folder.path(), &Value::from(changed).to_string());
        assert_eq!(one.code, Some(1), "{state} {}{}", one.out, one.err);
        assert!(one.out.ends_with(&format!("the topology\n{told}")), "{state} {}", one.out);
        let lines = listed.lines().map(|line| {
            let mut line: Value = serde_json::from_str(line).unwrap();
            if line["Names"] == "rancher-ha-parent" {
                (line["State"], line["Status"]) = (json!(state), json!(status));
                if !is_up {
                    line["Ports"] = json!("");
                }
            }
            line
        });
        let lines: Vec<Value> = lines.collect();
        let print = |lines: &[Value]| lines.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n");
        let of_state = audit_containers(folder.path(), &print(&lines));
        let without: Vec<Value> = lines
            .iter()
            .cloned()
            .map(|mut line| {
                if line["Names"] == "rancher-ha-parent" {
                    line["State"] = Value::Null;
                } else {
                    line["Status"] = json!("Up 3 days");
                }
                line
            })
            .collect();
        for other in [of_state, audit_containers(folder.path(), &print(&without))] {
            assert_eq!(other.code, Some(1), "{state} {}{}", other.out, other.err);
            let lines: Vec<&str> = other.out.lines().filter(|line| line.starts_with("  ")).collect();
            assert_eq!(lines, [told.trim_end()], "{state} {}", other.out);
        }
    }
}

/// An edit to a container, and the expected message.
type ContainerChange = (fn(&mut Value), &'static str);

#[test]
fn missing_container_fields_are_reported() {
    let folder = folder();
    let (_, inspected) = containers();
    let changes: [ContainerChange; 2] = [
        (
            |one| one["State"] = json!({"Status": "sleeping"}),
            "not understood: rancher-ha-parent: its state is \"sleeping\"\n",
        ),
        (
            |one| one["NetworkSettings"] = json!({}),
            "not understood: rancher-ha-parent: its ports are null (`NetworkSettings.Ports`)\n",
        ),
    ];
    for (change, told) in changes {
        let mut changed = inspected.clone();
        change(changed.iter_mut().find(|one| one["Name"] == "/rancher-ha-parent").unwrap());
        let ran = audit_containers(folder.path(), &Value::from(changed).to_string());
        assert_eq!(ran.code, Some(5), "{told}{}{}", ran.out, ran.err);
        assert!(ran.out.contains(told), "{told}{}", ran.out);
        assert_eq!(ran.out.lines().count(), 3, "{}", ran.out);
    }
}

/// Without loaded tables the dump is empty, so its address family cannot be detected.
#[test]
fn an_empty_rule_set_needs_an_explicit_family() {
    let folder = folder();
    put(folder.path(), "empty.txt", "");
    let audit = |more: &[&str]| {
        let known = ["audit", "cluster.yaml", "empty.txt", "--node", "mgmt-host-1"];
        rancher_gen(folder.path(), &[&known, more].concat())
    };
    let unsaid = audit(&[]);
    assert_eq!(unsaid.code, Some(2), "{}", unsaid.out);
    assert!(unsaid.err.contains("--family v4 or --family v6"), "{}", unsaid.err);
    for (family, name) in [("v4", "IPv4"), ("v6", "IPv6")] {
        let said = audit(&["--family", family]);
        assert_eq!(said.code, Some(1), "{}{}", said.out, said.err);
        assert!(said.out.contains(name), "{}", said.out);
    }
}
