//! Each address that a service names is judged by the rules that apply to it, and the advice ends the finding.

use itertools::Itertools as _;
use rancher_topology::diagnostic::Fix;
use rancher_topology::fix::Editor;
use rancher_topology::{Diagnostic, Severity, validate};

use crate::support::cli::rancher_gen;
use crate::support::edit::Edit as _;
use crate::support::examples::{file, rendered};

const FORGE: &str = "\
name: forge
nodes:
  app: {os: debian-13, engine: docker-29, hosts: {forge-1: {address: 10.0.0.2, public: 203.0.113.17}}}
  data: {os: debian-13, engine: docker-29, hosts: {forge-2: {address: 10.0.0.3, public: 203.0.113.18}}}
endpoints:
  admins: {addresses: 198.51.100.0/24, traffic-to: ['app:22', 'data:22']}
services:
  git: {image: 'example/git:1.2.0', placement: app, domain: git.example.com, listen: 3000, health: /up, environment: {URL: 'https://git.example.com'}}
  exporter: {image: 'example/exporter:1.9.0', placement: [app, data], network: host}
  client:
    image: example/client:1.0.0
";

fn with_client(keys: &str) -> String {
    keys.lines().fold(FORGE.to_owned(), |text, line| format!("{text}    {line}\n"))
}

fn warnings(text: &str) -> Vec<Diagnostic> {
    validate(text).findings.into_iter().filter(|finding| finding.severity != Severity::Note).collect()
}

fn exit_code(text: &str, command: &str) -> Option<i32> {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("topology.yaml"), text).unwrap();
    rancher_gen(folder.path(), &command.split(' ').collect_vec()).code
}

#[test]
fn a_blocked_address_gets_one_warning_whose_edit_ends_it() {
    for (keys, entry) in [
        (
            "placement: app\ntraffic-to: 'internet:443'\nenvironment: {SMTP_HOST: smtp.example.net, SMTP_PORT: 587}",
            "internet:587",
        ),
        (
            "placement: app\ntraffic-to: 'internet:443'\nenvironment: {ISSUER_URL: 'https://git.example.com/login'}",
            "sites:443",
        ),
        ("placement: app\ncommand: [client, '--server=https://api.example.net']", "internet:443"),
        ("placement: app\nenvironment: {SYSLOG_ADDR: 'logs.example.net:514'}", "internet:514/udp"),
        ("placement: app\nenvironment: {SYSLOG_TCP_ADDR: 'logs.example.net:514'}", "`internet:514`"),
        ("placement: app\nenvironment: {LOG_UDP_ADDR: 'logs.example.net:5140'}", "internet:5140/udp"),
        ("placement: app\nenvironment: {LOG_ADDR: 'logs.example.net:5140'}", "the port is `5140/udp`"),
        ("placement: app\ncommand: [ping, -i, '0.5', example.net]", "internet:icmp"),
        ("placement: app\ncommand: [sh, -c, 'until ping -c 1 10.0.0.3; do sleep 1; done']", "data:icmp"),
        ("placement: app\nfiles: {/etc/client.yml: 'targets: [git:3000]'}", "git:3000"),
        ("placement: data\nfiles: {/etc/client.yml: 'targets: [git:3000]'}", "git:3000"),
        (
            "placement: app\ntraffic-to: 'app:9100'\nenvironment: {TARGETS: '${{ members exporter \"{address}:9100\" }}'}",
            "data:9100",
        ),
    ] {
        let text = with_client(keys);
        let [finding] = &warnings(&text)[..] else { panic!("{keys}: {:#?}", warnings(&text)) };
        assert!(finding.help.as_ref().unwrap().contains(entry), "{finding:#?}");
        let fix: &Fix = finding.fix.as_ref().unwrap();
        assert_eq!(warnings(&Editor::new(&text).unwrap().apply(&[fix]).unwrap()), [], "{keys}");
    }
}

#[test]
fn an_address_for_browsers_or_without_a_firewall_gets_no_warning() {
    let for_browsers = "placement: app\nenvironment: {NEXTAUTH_URL: 'https://git.example.com', VITE_API: 'https://api.example.net', DOCS_LINK: 'https://docs.example.net'}";
    assert_eq!(warnings(&with_client(for_browsers)), []);
    let outside = with_client("placement: app\nenvironment: {API_URL: 'https://api.example.net'}");
    assert_eq!(warnings(&format!("{outside}container-firewall: off\n")), []);
}

#[test]
fn a_group_and_the_name_of_an_endpoint_are_judged_and_an_allowed_ping_is_not() {
    for (keys, expected) in [
        (
            "environment: {MDNS_ADDR: '224.0.0.251:5353'}",
            "the multicast packets of `client` to `224.0.0.251` do not arrive",
        ),
        (
            "command: [grid, --mcast-group, 239.1.2.3]",
            "the multicast packets of `client` to `239.1.2.3` do not arrive",
        ),
        (
            "environment: {WAKE_ADDR: '255.255.255.255:9'}",
            "the broadcast packets of `client` to `255.255.255.255` do not arrive",
        ),
        ("network: host\nenvironment: {MDNS_ADDR: '224.0.0.251:5353'}", ""),
        ("traffic-to: mail\nenvironment: {SMTP_HOST: mail}", "`client` cannot resolve `mail`"),
        ("traffic-to: mail\nenvironment: {SMTP_HOST: smtp.example.net, QUEUE: mail}", ""),
        ("traffic-to: mail\nextra-hosts: 'mail:198.51.99.25'\nenvironment: {SMTP_HOST: mail}", ""),
        ("traffic-to: mail\nenvironment: {SMTP: 'mail:587'}", "`client` cannot resolve `mail`"),
        ("traffic-to: mail\nhostname: mail\nenvironment: {SMTP_HOST: mail}", ""),
        ("traffic-to: mail\nfiles: {/etc/ssh.conf: 'Host mail'}", ""),
        ("files: {/etc/vpn.conf: 'address 255.255.255.255 10'}", ""),
        ("files: {/etc/grid.yml: \"enabled: false\\nmulticast-group: 224.2.2.3\"}", ""),
        (
            "files: {/etc/grid.yml: \"multicast:\\n  multicast-group: 224.2.2.3\\ntcp-ip:\\n  enabled: false\"}",
            "the multicast packets of `client` to `224.2.2.3` do not arrive",
        ),
        (
            "files: {/etc/wake.yml: \"host: 10.0.0.255\\nport: 9\"}",
            "the broadcast packets of `client` to `10.0.0.255` do not arrive",
        ),
        (
            "command: [ping, -b, 10.0.0.255]",
            "the broadcast packets of `client` to `10.0.0.255` do not arrive",
        ),
        (
            "environment: {API_URL: 'https://10.0.0.255'}",
            "`client` connects to `10.0.0.255` on 443/tcp, but no rule allows that",
        ),
        ("environment: {SERVER_GROUP: eu.west, SERVER_PORT: 8080}", ""),
        ("traffic-to: 'internet:5140/udp'\nenvironment: {LOG_ADDR: 'logs.example.net:5140'}", ""),
        ("traffic-to: 'internet:514'\nenvironment: {LOG_ADDR: 'logs.example.net:514'}", ""),
        (
            "traffic-to: 'internet:123'\nenvironment: {NTP_SERVER: 'time.example.net:123'}",
            "`client` connects to `time.example.net` on 123/udp, but no rule allows that",
        ),
        ("files: {/etc/dhcpd.conf: 'option broadcast-address 10.0.0.255;'}", ""),
        ("files: {/etc/site.ini: 'ping = pong.html'}", ""),
        ("command: [sh, -c, 'ping -c1 localhost > ping.log; exec node server.js']", ""),
        (
            "command: [sh, -c, 'sleep 5; /bin/ping -I 10.0.0.2 example.net -c 1']",
            "`client` connects to `example.net` on icmp, but no rule allows that",
        ),
        (
            "environment: {PAYMENT_LINK_URL: 'https://example.net'}",
            "`client` connects to `example.net` on 443/tcp, but no rule allows that",
        ),
        ("network: host\ncommand: [ping, 10.0.0.3]", ""),
        ("command: [redis-cli, ping, a.example.net]", ""),
    ] {
        let text = with_client(&format!("placement: app\n{keys}"))
            .edited("endpoints:\n", "endpoints:\n  mail: {host: smtp.example.net, ports: 587}\n");
        let messages = warnings(&text).into_iter().map(|finding| finding.message).join("\n");
        assert_eq!(messages, expected, "{keys}");
    }
}

#[test]
fn no_entry_ends_the_finding_for_a_broadcast_and_the_advice_does() {
    let stated = "network: {name: lan, cidr: 10.0.0.0/16, subnets: {lan: {cidr: 10.0.0.0/23}}}\n";
    for (network, address, is_broadcast) in [
        ("", "10.0.0.255", true),
        ("", "10.0.7.255", false),
        (stated, "10.0.1.255", true),
        (stated, "10.0.0.255", false),
    ] {
        let findings = |keys: &str, endpoint: &str| {
            let variables = format!("environment: {{WAKE_HOST: {address}, WAKE_PORT: 9}}");
            let text = with_client(&format!("placement: app\n{variables}\n{keys}")) + network;
            let text = text.edited("endpoints:\n", &format!("endpoints:\n{endpoint}"));
            warnings(&text).into_iter().map(|finding| finding.id).collect_vec()
        };
        let declared = |range: &str| {
            findings("traffic-to: desks", &format!("  desks: {{addresses: {range}, ports: 9/udp}}\n"))
        };
        if is_broadcast {
            assert_eq!(findings("", ""), ["multicast-dropped"], "{address}");
            assert_eq!(declared(address), ["multicast-dropped"], "{address}");
            assert!(declared("10.0.0.0/8").contains(&"multicast-dropped"), "{address}");
            assert_eq!(findings("network: host", ""), [""; 0], "{address}");
        } else {
            assert_eq!(findings("", ""), ["undeclared-connection"], "{address}");
            assert_eq!(declared(address), [""; 0], "{address}");
        }
    }
}

#[test]
fn the_network_of_the_host_does_not_bring_a_broadcast_to_another_subnet() {
    let text = with_client("placement: app\nnetwork: host\nenvironment: {WAKE_ADDR: '10.0.1.255:9'}")
        .edited("address: 10.0.0.3", "address: 10.0.1.3");
    let [finding] = &warnings(&text)[..] else { panic!("{:#?}", warnings(&text)) };
    assert!(finding.help.as_ref().unwrap().starts_with("place `client` only on nodes in 10.0.1.0/24"));
    assert_eq!(warnings(&text.edited("    placement: app\n", "    placement: data\n")), []);
}

#[test]
fn a_group_with_its_port_in_another_variable_needs_the_entry_for_its_listeners() {
    let keys = "placement: [app, data]\nnetwork: host\nlisten: 4446/udp\n\
                environment: {MCAST_GROUP: 239.1.2.3, MCAST_PORT: 4446}";
    let helps = warnings(&with_client(keys)).into_iter().filter_map(|finding| finding.help).join("\n");
    assert!(helps.contains("add `client:4446/udp` to `traffic-to`"), "{helps}");
}

#[test]
fn only_a_service_with_the_entry_pings_and_every_node_answers() {
    let text = with_client("placement: app\ntraffic-to: 'internet:icmp'");
    for (question, code) in
        [("client internet", 0), ("git internet", 1), ("internet forge-1", 0), ("client forge-2", 1)]
    {
        assert_eq!(
            exit_code(&text, &format!("reach topology.yaml {question} --port icmp")),
            Some(code),
            "{question}"
        );
    }
}

#[test]
fn a_load_balancer_opens_only_its_targets() {
    let balancer = "load-balancers:\n  entry: {kind: haproxy, placement: app, targets: app, listeners: {listen: 81/tcp, forward: 8080/tcp}}\n";
    let text = with_client("placement: [app, data]\npublish: '8080:8080'") + balancer;
    let opens = |text: &str| {
        file(&rendered(text).tree, "nodes/forge-2/iptables/complete/rules.v4").contains("--dport 8080")
    };
    assert!(!opens(&text));
    assert!(opens(&text.edited("targets: app", "targets: [app, data]")));
}

#[test]
fn a_member_reaches_its_own_address_and_rancher_its_other_servers() {
    let keys = "placement: [app, data]\nproduct: rancher-server\ncommand: [--db-host, db, --advertise-address, '${{ address }}']";
    let text = with_client(keys);
    for server in ["client@forge-2", "10.0.0.2"] {
        assert_eq!(
            exit_code(&text, &format!("reach topology.yaml client@forge-1 {server} --port 9345")),
            Some(0),
            "{server}"
        );
    }
}

#[test]
fn accepting_open_ssh_accepts_no_database_beside_it() {
    let store = with_client("placement: data\npublish: '5432:5432'");
    let endpoint = "{addresses: internet, traffic-to: ENTRIES, allow: {world-open: needed}}";
    let admins = "{addresses: 198.51.100.0/24, traffic-to: ['app:22', 'data:22']}";
    let with = |entries| endpoint.replace("ENTRIES", entries);
    for (endpoints, expected) in [
        (with("['app:22', 'data:22']"), 0),
        (with("['app:22', 'data:22', client]"), 1),
        (with("['app:22', 'data:22', 'data:6379']"), 1),
        (format!("{}\n  partners: {}", with("['app:22', 'data:22']"), with("client")), 0),
    ] {
        let findings = warnings(&store.edited(admins, &endpoints));
        let errors =
            findings.iter().filter(|found| (found.id, found.severity) == ("world-open", Severity::Error));
        assert_eq!(errors.count(), expected, "{endpoints}");
    }
}

#[test]
fn a_resolver_must_not_be_public_and_an_authoritative_server_may() {
    let text = with_client("placement: app\npublish: '53:53/udp'")
        .edited("endpoints:\n", "endpoints:\n  everyone: {addresses: internet, traffic-to: client}\n");
    let is_reported = |text: &str| warnings(text).iter().any(|finding| finding.id == "world-open");
    assert!(!is_reported(&text));
    assert!(is_reported(&text.edited("example/client:1.0.0", "pihole/pihole:2026.02.0")));
}
