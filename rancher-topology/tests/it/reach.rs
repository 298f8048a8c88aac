//! Tests of reachability: paths, matching rules and suggested changes.

use rancher_topology::flow::{Connection, ConnectionEndpoint, FlowGraph, Route};
use rancher_topology::policy::{Admission, SecurityPolicy, Verdict};
use rancher_topology::reach::{Cause, HopKind, Pairs, Reach, Reachability, Via};
use rancher_topology::topology::{Endpoint, NodeId, Topology};
use rancher_topology::validate::complete;
use rancher_topology::{load, validate};

use crate::edit::Edit as _;

const AS_WRITTEN: &str = include_str!("../../../examples/rancher-1-ha-aws/as-written.yaml");
const HARDENED: &str = include_str!("../../../examples/rancher-1-ha-aws/hardened.yaml");

fn asked<T>(text: &str, then: impl FnOnce(&Topology, &Reach<'_>) -> T) -> T {
    let topology = load(text).unwrap();
    let flows = FlowGraph::of(&topology);
    let policy = SecurityPolicy::of(&topology, &flows);
    then(&topology, &Reach::of(&topology, &flows, &policy))
}

fn ask(text: &str, from: &str, to: &str, port: Option<&str>) -> Reachability {
    asked(text, |topology, reach| {
        let named = |word: &str| topology.endpoints_named(word).unwrap();
        reach.ask(&named(from), &named(to), port.map(|port| port.parse().unwrap()))
    })
}

/// Returns the suggested changes for the best path of the only answer.
fn missing(text: &str, from: &str, to: &str, port: &str) -> Vec<(String, String)> {
    let answer = ask(text, from, to, Some(port));
    assert_eq!(answer.verdict(), Verdict::No, "{answer:#?}");
    let [alike] = answer.alike.as_slice() else { panic!("{answer:#?}") };
    alike.ways[0].changes().iter().map(|change| (change.to.clone(), change.line.clone())).collect()
}

#[test]
fn cattle_reaches_zookeeper_of_another_node_over_four_sockets() {
    let answer = ask(AS_WRITTEN, "cattle@mgmt-host-1", "zookeeper@mgmt-host-2", Some("2181/tcp"));
    assert_eq!(answer.verdict(), Verdict::Yes);
    let [alike] = answer.alike.as_slice() else { panic!("{answer:#?}") };
    // The parent and cattle share a namespace, so they have the same answer.
    assert_eq!(alike.clients.len(), 2);
    let way = &alike.ways[0];
    assert!(matches!(way.via, Via::Tunnels(_)));
    let sockets: Vec<(String, Option<&str>)> = way
        .hops
        .iter()
        .filter(|hop| hop.kind != HopKind::Masquerade)
        .map(|hop| (format!("{}:{}", hop.destination, hop.ports), hop.taken_by.as_deref()))
        .collect();
    let expected = [
        ("127.0.0.1:2182", Some("rancher-ha-tunnel-zk-client-2@mgmt-host-1")),
        ("172.22.1.211:2181", None),
        ("rancher-ha-parent@mgmt-host-2:12181", Some("rancher-ha-tunnel-zk-client-2@mgmt-host-2")),
        ("127.0.0.1:2182", Some("rancher-ha-zk@mgmt-host-2")),
    ];
    assert_eq!(sockets, expected.map(|(at, by)| (at.to_owned(), by)));
    let wire = way.hops.iter().find(|hop| hop.kind == HopKind::Masquerade).unwrap();
    assert_eq!((wire.source.as_str(), wire.destination.as_str()), ("172.22.1.210", "172.22.1.211"));
    let inbound = wire.admitted.last().unwrap();
    let place = inbound.place.unwrap();
    assert!(AS_WRITTEN[place.start..place.end].contains("2181/tcp, from: 0.0.0.0/0"), "{inbound:?}");
}

/// `Reach` and `Admission` must agree on every declared connection.
#[test]
fn declared_connection_is_reachable_unless_a_rule_blocks_it() {
    let blocked_2888 = HARDENED.edited("{port: 2888/tcp, from: self,", "{port: 2889/tcp, from: self,");
    let no_way_out = HARDENED.edited("{port: 81/tcp, to: server-nodes,", "{port: 82/tcp, to: server-nodes,");
    let by_address =
        AS_WRITTEN.edited("port: 3888/tcp, from: 172.22.1.0/24", "port: 3888/tcp, from: 172.22.1.210/31");
    let mut refused = 0;
    for text in [AS_WRITTEN, HARDENED, &blocked_2888, &no_way_out, &by_address] {
        let topology = load(text).unwrap();
        let flows = FlowGraph::of(&topology);
        let policy = SecurityPolicy::of(&topology, &flows);
        let admission = Admission::of(&topology, &flows, &policy);
        let reach = Reach::of(&topology, &flows, &policy);
        for id in flows.flow_ids() {
            let flow = &flows[id];
            // A flow without a route has no path to check.
            if flow.route == Route::Nowhere {
                continue;
            }
            for connection in FlowGraph::connections(&topology, flow) {
                let is_among = |ends: &[rancher_topology::policy::ShutOut], end: ConnectionEndpoint| match end
                    .node(&topology)
                {
                    Some(node) => ends.iter().any(|end| end.nodes.contains(&node)),
                    None => true,
                };
                let own_node = connection.client.node(&topology).is_some()
                    && connection.client.node(&topology) == connection.server.node(&topology);
                let shut_out = !own_node
                    && admission.blocked().iter().any(|blocked| {
                        blocked.flow == id
                            && is_among(&blocked.from, connection.client)
                            && is_among(&blocked.to, connection.server)
                    });
                let answer =
                    reach.ask(&[place(&connection, true)], &[place(&connection, false)], Some(flow.ports));
                let open = answer.alike.iter().any(|alike| {
                    alike.ways.iter().any(|way| way.verdict == Verdict::Yes && is_of(&flow.route, way.via))
                });
                assert_eq!(open, !shut_out, "{flow:?} {connection:?} {answer:#?}");
                refused += usize::from(shut_out);
            }
        }
    }
    assert!(refused > 8, "{refused}");
}

fn is_of(route: &Route, via: Via) -> bool {
    match route {
        Route::Balanced { balancer, listen, .. } => via == Via::Balanced(*balancer, *listen),
        _ => !matches!(via, Via::Balanced(..)),
    }
}

fn place(connection: &Connection, client: bool) -> Endpoint {
    match if client { connection.client } else { connection.server } {
        ConnectionEndpoint::Internet => Endpoint::Internet,
        ConnectionEndpoint::External(id) => Endpoint::External(id),
        ConnectionEndpoint::LoadBalancer(id) => Endpoint::LoadBalancer(id),
        ConnectionEndpoint::Node(id) => Endpoint::Node(id),
        ConnectionEndpoint::Instance(id) => Endpoint::Instance(id),
        ConnectionEndpoint::Database(id) => Endpoint::Database(id),
    }
}

/// A class is evaluated once, so a query for any single member must give the same answer.
#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn a_class_answers_for_each_of_its_members() {
    let text = HARDENED
        .edited("{port: 6379/tcp, from: self,", "{port: 6379/tcp, from: 172.22.2.0/23,")
        .edited("{port: 2181/tcp, from: self,", "{port: 2181/tcp, from: [172.22.1.210/32, 172.22.3.210/32],");
    asked(&text, |topology, reach| {
        let words = [
            "mgmt-host",
            "cattle",
            "zookeeper",
            "redis",
            "websocket-proxy",
            "go-machine-service",
            "NetworkAgent",
        ];
        let mut pairs = 0;
        for from in words {
            for to in words {
                let [from, to] = [from, to].map(|word| topology.endpoints_named(word).unwrap());
                for alike in reach.ask(&from, &to, None).alike {
                    for client in &alike.clients {
                        for server in &alike.servers {
                            let node = |endpoint: &rancher_topology::reach::ReachEndpoint| -> NodeId {
                                let rancher_topology::reach::ReachEndpoint::End(end) = endpoint else {
                                    panic!()
                                };
                                end.node(topology).unwrap()
                            };
                            let same = node(client) == node(server);
                            let meant = match alike.pairs {
                                Pairs::All => true,
                                Pairs::SameNode => same,
                                Pairs::OtherNode => !same,
                            };
                            if !meant || client == server {
                                continue;
                            }
                            let [client, server] = [client, server].map(|endpoint| match endpoint {
                                rancher_topology::reach::ReachEndpoint::End(ConnectionEndpoint::Node(id)) => {
                                    Endpoint::Node(*id)
                                }
                                rancher_topology::reach::ReachEndpoint::End(
                                    ConnectionEndpoint::Instance(id),
                                ) => Endpoint::Instance(*id),
                                other => panic!("{other:?}"),
                            });
                            let alone = reach.ask(&[client], &[server], None);
                            let own = alone.alike.iter().find(|own| own.ports == alike.ports).unwrap();
                            assert_eq!(own.verdict, alike.verdict, "{client:?} {server:?} {:?}", alike.ports);
                            pairs += 1;
                        }
                    }
                }
            }
        }
        assert!(pairs > 400, "{pairs}");
    });
}

#[test]
fn port_without_a_listener_is_blocked() {
    let causes = |from, to, port| -> Vec<Cause> {
        let answer = ask(AS_WRITTEN, from, to, Some(port));
        answer.alike.iter().flat_map(|alike| alike.ways[0].refusals()).map(|refusal| refusal.cause).collect()
    };
    let of_service = causes("mgmt-host-1", "zookeeper@mgmt-host-2", "2182/tcp");
    assert!(of_service.ends_with(&[Cause::NotPublished, Cause::NothingListens]), "{of_service:?}");
    // The rule allows 3306, but the port has no listener.
    assert_eq!(causes("172.22.1.7", "mgmt-host-1", "3306/tcp"), [Cause::NothingListens]);
    assert_eq!(causes("mgmt-host-1", "mgmt-host-1", "9999/tcp"), [] as [Cause; 0]);
    assert_eq!(causes("internet", "rancher-ext-lb", "22/tcp").last(), Some(&Cause::NothingListens));
}

/// Only AWS enforces outbound rules.
fn on_aws(text: &str) -> String {
    text.edited("\nnetwork:\n", "\nnetwork:\n  provider: aws\n").edited("zone: ", "zone: eu-west-1")
}

const SHUT: &str = "\
container-firewall: off
nodes:
  front: {first-address: {a: 10.0.1.10}, os: debian-12, engine: docker-27.3.1, groups: fronts}
  back: {first-address: {b: 10.0.2.10}, os: debian-12, engine: docker-27.3.1, groups: backs, public-address: false}
services:
  web: {image: 'web:1.0', placement: front, publish: ['80:80']}
  store: {image: 'store:1.0', placement: back, network: bridge, listen: [7000]}
security-groups:
  fronts: {inbound: [{port: 80/tcp, from: internet}], outbound: []}
  backs: {inbound: []}
";

#[test]
fn suggested_changes_are_necessary_and_sufficient() {
    let shut = complete(SHUT);
    let expected = [
        ("`outbound` of security group `fronts`", "- {port: 7000/tcp, to: backs}"),
        ("`inbound` of security group `backs`", "- {port: 7000/tcp, from: fronts}"),
        ("`publish` of service `store`", "- \"7000:7000\""),
    ];
    let reported = missing(&shut, "web", "store", "7000");
    assert_eq!(reported, expected.map(|(to, line)| (to.to_owned(), line.to_owned())));
    let mended = shut
        .edited("outbound: []", "outbound: [{port: 7000/tcp, to: backs}]")
        .edited("backs: {inbound: []}", "backs: {inbound: [{port: 7000/tcp, from: fronts}]}")
        .edited("network: bridge, listen", "network: bridge, publish: ['7000:7000'], listen");
    assert_eq!(ask(&mended, "web", "store", Some("7000")).verdict(), Verdict::Yes);
    // Each change is necessary, apart from the outbound rule: nothing enforces that outside AWS.
    let unwritten = mended.edited("outbound: [{port: 7000/tcp, to: backs}]", "outbound: []");
    let answer = ask(&unwritten, "web", "store", Some("7000"));
    assert_eq!((answer.verdict(), answer.alike[0].ways[0].unenforced().count()), (Verdict::Yes, 1));
    for (one, without) in [
        ("backs: {inbound: [{port: 7000/tcp, from: fronts}]}", "backs: {inbound: []}"),
        ("publish: ['7000:7000'], ", ""),
    ] {
        assert_eq!(ask(&mended.replace(one, without), "web", "store", Some("7000")).verdict(), Verdict::No);
    }
}

/// Setting a key replaces its defaults, so a suggestion must include them. It must also avoid host ports in use.
#[test]
fn suggested_changes_block_no_other_traffic() {
    let before = complete(
        "\
services:
  web: {image: 'web:1.0', placement: node, publish: ['8080:80'], traffic-to: [store]}
  store: {image: 'store:1.0', placement: node, publish: ['7000:80']}
security-groups:
  nodes: {inbound: [{port: 7000/tcp, from: self}]}
",
    );
    let changes = |text: &str, from, to, port| -> Vec<(String, Vec<String>)> {
        let answer = ask(text, from, to, Some(port));
        assert_eq!(answer.verdict(), Verdict::No, "{answer:#?}");
        let changes = answer.alike[0].ways[0].changes();
        changes.into_iter().map(|change| (change.line.clone(), change.with.clone())).collect()
    };
    let lines = |all: &[(&str, &[&str])]| -> Vec<(String, Vec<String>)> {
        let own = |line: &&str| (*line).to_owned();
        all.iter().map(|(line, with)| (own(line), with.iter().map(own).collect())).collect()
    };
    let expected: &[(&str, &[&str])] = &[
        ("- \"store:8080\"", &[]),
        ("- {port: 8081/tcp, from: self}", &[]),
        ("- \"8081:8080\"", &[]),
        ("- 8080", &["- 80"]),
    ];
    assert_eq!(changes(&before, "web@node-1", "store@node-2", "8080"), lines(expected));
    let after = before
        .edited("traffic-to: [store]", "traffic-to: [store, 'store:8080']")
        .edited("publish: ['7000:80']", "publish: ['7000:80', '8081:8080'], listen: [80, 8080]")
        .edited("from: self}]", "from: self}, {port: 8081/tcp, from: self}]");
    for port in ["80", "8080"] {
        assert_eq!(ask(&after, "web@node-1", "store@node-2", Some(port)).verdict(), Verdict::Yes, "{port}");
    }
    // The default `traffic-to` of nodes.
    let defaults: &[(&str, &[&str])] =
        &[("- \"internet:53/udp\"", &["- \"internet:443\"", "- \"internet:80\"", "- \"internet:123/udp\""])];
    assert_eq!(changes(&on_aws(&before), "node-1", "internet", "53/udp"), lines(defaults));
}

#[test]
fn traffic_to_is_suggested_for_derived_rules() {
    let text = complete(
        "\
services:
  web: {image: 'web:1.0', placement: node, network: host, listen: [80]}
  store: {image: 'store:1.0', placement: node, publish: ['7000:7000']}
security-groups:
  nodes: {inbound: [{port: 7000/tcp, from: self}]}
",
    );
    let text = on_aws(&text);
    assert_eq!(
        missing(&text, "web@node-1", "store@node-2", "7000"),
        [("`traffic-to` of service `web`".to_owned(), "- \"store:7000\"".to_owned())]
    );
    let declared = text.edited("listen: [80]}", "listen: [80], traffic-to: ['store:7000']}");
    assert_eq!(ask(&declared, "web@node-1", "store@node-2", Some("7000")).verdict(), Verdict::Yes);
}

#[test]
fn a_node_without_a_public_address_has_no_route_to_the_internet_or_from_it() {
    let shut = complete(SHUT)
        .edited("backs: {inbound: []}", "backs: {inbound: [{port: 8080/tcp, from: internet}]}")
        .edited("network: bridge, listen: [7000]", "publish: ['8080:80']");
    let expected = [("nodes `back`".to_owned(), "public-address: true".to_owned())];
    assert_eq!(missing(&shut, "internet", "back", "8080"), expected);
    let open = shut.edited("public-address: false", "public-address: true");
    assert_eq!(ask(&open, "internet", "back", Some("8080")).verdict(), Verdict::Yes);
}

#[test]
fn no_suggestion_opens_a_private_server_to_the_internet() {
    let text = complete(
        "\
services:
  store: {image: 'postgres:17.2', placement: node, publish: ['15432:5432']}
security-groups:
  nodes: {inbound: []}
",
    );
    for (server, port) in [("node-1", "22"), ("node-1", "15432"), ("store@node-1", "5432")] {
        assert_eq!(missing(&text, "internet", server, port), [], "{server}");
        let answer = ask(&text, "internet", server, Some(port));
        assert_eq!(answer.verdict(), Verdict::No, "{server}");
    }
    // Allowing a single address counts as deliberate.
    let one = missing(&text, "198.51.100.7", "node-1", "15432");
    assert_eq!(one[0].1, "- {port: 15432/tcp, from: 198.51.100.7/32}");
}

#[test]
fn address_range_is_split_where_rules_differ() {
    let text = complete(
        "\
services:
  web: {image: 'web:1.0', placement: node, network: host, listen: [80]}
security-groups:
  nodes: {inbound: [{port: 80/tcp, from: [198.51.100.0/25, 10.0.9.0/24]}]}
",
    );
    let reported = |from: &str| -> Vec<(String, Verdict)> {
        let answer = ask(&text, from, "node", Some("80"));
        let topology = load(&text).unwrap();
        answer.alike.iter().map(|alike| (alike.clients[0].name(&topology), alike.verdict)).collect()
    };
    assert_eq!(
        reported("198.51.100.0/24"),
        [
            ("internet (198.51.100.0/25)".to_owned(), Verdict::Yes),
            ("internet (198.51.100.128/25)".to_owned(), Verdict::No)
        ]
    );
    assert_eq!(reported("10.0.9.7"), [("10.0.9.7".to_owned(), Verdict::Yes)]);
    // The topology has no route from this network.
    assert_eq!(reported("192.168.1.1"), [("192.168.1.1".to_owned(), Verdict::No)]);
    assert_eq!(ask(&text, "internet", "node", Some("80")).verdict(), Verdict::No);
}

#[test]
fn port_range_is_split_where_rules_differ() {
    let text = complete(
        "\
services:
  store: {image: 'store:1.0', placement: node, publish: ['9000-9003:7000-7003'], traffic-to: store}
security-groups:
  nodes: {inbound: [{port: 9001-9002/tcp, from: self}]}
",
    );
    let answer = ask(&text, "store@node-1", "store@node-2", None);
    let reported: Vec<(String, Verdict)> =
        answer.alike.iter().map(|alike| (alike.ports.unwrap().to_string(), alike.verdict)).collect();
    let expected = [("7000/tcp", Verdict::No), ("7001-7002/tcp", Verdict::Yes), ("7003/tcp", Verdict::No)];
    assert_eq!(reported, expected.map(|(ports, verdict)| (ports.to_owned(), verdict)));
}

#[test]
fn overlay_is_blocked_if_its_carrier_traffic_is_blocked() {
    let way = |text: &str| {
        let answer = ask(text, "websocket-proxy@mgmt-host-1", "cattle@mgmt-host-2", Some("8080"));
        answer.alike[0].ways.iter().find(|way| matches!(way.via, Via::Overlay(_))).unwrap().verdict
    };
    assert_eq!(way(AS_WRITTEN), Verdict::Yes);
    assert_eq!(
        way(&AS_WRITTEN.edited("port: 4500/udp, from: 172.22.1.0/24", "port: 4501/udp, from: 172.22.1.0/24")),
        Verdict::No
    );
}

/// Returns the findings for an assertion added to the hardened example.
fn asserted(sentence: &str) -> Vec<(&'static str, String)> {
    let report = validate(&format!("{HARDENED}assert: [\"{sentence}\"]\n"));
    report.findings.iter().map(|finding| (finding.id, finding.message.clone())).collect()
}

#[test]
fn only_false_assertions_are_reported_with_a_counterexample() {
    for sentence in [
        "internet cannot reach zookeeper",
        "internet cannot reach rancher-ext-db",
        "cattle can reach zookeeper on 2181/tcp",
        "cattle can reach rancher-ext-db on 3306/tcp",
        "internet can reach rancher-ext-lb on 443/tcp",
        "internet can reach load-balancer on 444",
        "203.0.113.9 can reach mgmt-host on 22",
        "internet cannot reach mgmt-host on 6379",
        "mgmt-host can reach rancher-ext-db",
    ] {
        assert_eq!(asserted(sentence), [], "{sentence}");
    }
    for (sentence, message) in [
        ("internet cannot reach rancher-ext-lb", "`internet` can reach `rancher-ext-lb` on 80/tcp"),
        (
            "internet can reach zookeeper on 2181/tcp",
            "`internet` cannot reach `rancher-ha-zk@mgmt-host-1` on 2181/tcp",
        ),
        (
            "internet cannot reach mgmt-host on 22",
            "`internet (203.0.113.0/24)` can reach `mgmt-host-1` on 22/tcp",
        ),
        (
            "cattle can reach zookeeper on 2180-2181",
            "`rancher-ha-parent@mgmt-host-1` cannot reach `rancher-ha-zk@mgmt-host-1` on 2180/tcp",
        ),
        ("172.22.1.77 cannot reach mgmt-host on 81", "`172.22.1.77` may reach `mgmt-host-1` on 81/tcp"),
    ] {
        assert_eq!(asserted(sentence), [("assertion-fails", message.to_owned())], "{sentence}");
    }
}

#[test]
fn error_in_an_assertion_points_at_the_wrong_word() {
    for (item, id, place, help) in [
        ("internet cannot reach zookeper", "unknown-name", "zookeper", "did you mean `zookeeper`?"),
        ("\"catle can reach redis on 6379\"", "unknown-name", "catle", "did you mean `cattle`?"),
        (
            "redis@mgmt-host-9 can reach redis",
            "unknown-name",
            "redis@mgmt-host-9",
            "did you mean `redis@mgmt-host-1`?",
        ),
        (
            "internet cannot reach tunnel",
            "unknown-name",
            "tunnel",
            "write the service behind the tunnel: `rancher-ha-redis`",
        ),
        (
            "websocket-proxy@mgmt-host-2 can reach cattle",
            "unknown-name",
            "websocket-proxy@mgmt-host-2",
            "write `websocket-proxy@mgmt-host-1` or `websocket-proxy@mgmt-host-3`",
        ),
        (
            "internet may reach redis",
            "wrong-value",
            "internet may reach redis",
            "write an assertion: `CLIENT can reach SERVER on PORT`, or the same with `cannot`; `on PORT` is optional",
        ),
    ] {
        let text = format!("{HARDENED}assert:\n  - {item}\n");
        let report = validate(&text);
        let finding = report
            .findings
            .iter()
            .find(|finding| finding.id == id)
            .unwrap_or_else(|| panic!("{item}: {:#?}", report.findings));
        let span = finding.labels[0].span;
        assert_eq!(&text[span.start..span.end].trim_end(), &place, "{item}");
        assert_eq!(finding.help.as_deref(), Some(help), "{item}");
    }
}

/// An address range includes a database that may get one of its addresses.
#[test]
fn range_includes_endpoints_that_may_be_in_it() {
    let text = |assertion: &str| {
        format!(
            "
name: small
network: {{name: lab, cidr: 10.0.0.0/16, subnets: {{a: {{cidr: 10.0.1.0/24}}, b: {{cidr: 10.0.2.0/24}}}}}}
nodes: {{app: {{count: 2, first-address: {{a: 10.0.1.10}}, os: debian-12, engine: docker-27.3.1, groups: app}}}}
databases: {{db: {{engine: mariadb-10.11, port: 3306, subnets: [a, b], groups: db}}}}
security-groups: {{app: {{inbound: []}}, db: {{inbound: [{{port: 3306/tcp, from: app}}]}}}}
services: {{web: {{image: 'nginx:1.27.2', placement: app, traffic-to: db}}}}
assert: ['{assertion}']
"
        )
    };
    let contradicted = |assertion: &str| {
        asked(&text(assertion), |topology, reach| {
            let found = reach.contradicted(&topology.assertions[0]);
            found.map(|found| (found.server.name(topology), found.certain))
        })
    };
    let rest = "10.0.1.0-10.0.1.9, 10.0.1.12-10.0.1.255".to_owned();
    assert_eq!(contradicted("app cannot reach 10.0.1.0/24 on 3306/tcp"), Some((rest, false)));
    assert_eq!(contradicted("app cannot reach 10.0.1.0/24"), Some(("db".to_owned(), true)));
    assert_eq!(contradicted("app cannot reach 10.0.1.0/24 on 3307/tcp"), None);
    assert_eq!(contradicted("app cannot reach 10.0.1.8/30 on 3307/tcp"), None);
    // Within one class, the counterexample uses two different members.
    let open = text("app cannot reach app on 22/tcp")
        .edited("inbound: []", "inbound: [{port: 22/tcp, from: self}], outbound: [{port: 22/tcp, to: self}]");
    let found = asked(&open, |topology, reach| {
        let found = reach.contradicted(&topology.assertions[0])?;
        Some((found.client.name(topology), found.server.name(topology)))
    });
    assert_eq!(found, Some(("app-1".to_owned(), "app-2".to_owned())));
}

/// A port is not blocked just because it has no listener. An IPv6 rule makes the answer unknown.
#[test]
fn cannot_reach_fails_for_open_ports_without_a_listener_and_for_ipv6() {
    let text = |rule: &str, assertion: &str| {
        format!(
            "
name: small
network: {{name: lab, cidr: 10.0.0.0/16, subnets: {{a: {{cidr: 10.0.1.0/24}}}}}}
nodes: {{box: {{first-address: {{a: 10.0.1.10}}, os: debian-12, engine: docker-27.3.1, interfaces: eth0, public-address: true, groups: [open]}}}}
security-groups: {{open: {{inbound: [{rule}]}}}}
services: {{pg: {{image: 'postgres:16.4', placement: box, network: host, listen: [5432]}}}}
assert: ['{assertion}']
"
        )
    };
    let contradicted = |rule: &str, assertion: &str| {
        asked(&text(rule, assertion), |topology, reach| {
            let found = reach.contradicted(&topology.assertions[0]);
            found.map(|found| (found.client.name(topology), found.certain))
        })
    };
    let v4 = |certain| Some(("internet".to_owned(), certain));
    let v6 = Some(("internet over IPv6".to_owned(), false));
    assert_eq!(
        contradicted("{port: 9999/tcp, from: 0.0.0.0/0}", "internet cannot reach box on 9999/tcp"),
        v4(true)
    );
    assert_eq!(
        contradicted("{port: 9999/tcp, from: 0.0.0.0/0}", "internet cannot reach box on 9998/tcp"),
        None
    );
    assert_eq!(
        contradicted("{port: 9999/tcp, from: 0.0.0.0/0}", "internet cannot reach pg on 9999/tcp"),
        None
    );
    assert_eq!(contradicted("{port: 9999/tcp, from: 0.0.0.0/0}", "internet cannot reach box"), None);
    assert_eq!(contradicted("{port: 5432/tcp, from: '::/0'}", "internet cannot reach pg on 5432/tcp"), v6);
    assert_eq!(contradicted("{port: 5432/tcp, from: '::/0'}", "internet cannot reach pg on 5433/tcp"), None);
    assert_eq!(contradicted("{port: 5432/tcp, from: internet}", "internet can reach pg on 5432/tcp"), None);
    let asked = ask(
        &text("{port: 5432/tcp, from: '::/0'}", "internet can reach pg"),
        "2001:db8::/32",
        "pg",
        Some("5432/tcp"),
    );
    assert_eq!(asked.verdict(), Verdict::Possible);
}
