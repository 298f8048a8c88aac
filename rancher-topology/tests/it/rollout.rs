//! The order in which nodes are updated.

use std::fmt::Write as _;

use proptest::prelude::*;
use rancher_topology::document::Quorum;
use rancher_topology::failure::Thing;
use rancher_topology::load;
use rancher_topology::rollout::{
    Action, ActiveCheck, Change, Effect, Outline, Plan, Reason, ServiceChange, Step, active_check, order,
    sequence,
};
use rancher_topology::topology::{NodeId, Topology};

use crate::arbitrary;
use crate::edit::Edit as _;

const NODES: &str = "
name: lab
network: {name: lan, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.0.0/16}}}
nodes:
  n: {count: 5, first-address: {a: 10.0.1.1}, os: debian-13, engine: docker-29}
services:
";

fn cluster(services: &[&str]) -> Topology {
    load(&format!("{NODES}  {}\n", services.join("\n  "))).unwrap()
}

fn order_of(services: &[&str]) -> String {
    let topology = cluster(services);
    let names: Vec<&str> = order(&topology).into_iter().map(|id| topology[id].name.as_str()).collect();
    names.join(" ")
}

#[test]
fn servers_come_before_their_clients() {
    let shop = [
        "web: {image: w:1, placement: n-1, publish: [80:80], traffic-to: app}",
        "app: {image: a:1, placement: [n-2, n-4], publish: [81:81], traffic-to: db}",
        "db: {image: d:1, placement: n-5, publish: [82:82]}",
    ];
    assert_eq!(order_of(&shop), "n-3 n-5 n-2 n-4 n-1");
    // `requires` is enough. Traffic that stays on a node says nothing about other nodes.
    let requires = [
        "app: {image: a:1, placement: n-1, requires: db}",
        "db: {image: d:1, placement: n-2, requires: disk}",
        "disk: {image: d:1, placement: n-3}",
        "web: {image: w:1, placement: [n-4, n-5], requires: php, traffic-to: {to: 'php:90', scope: own-node}}",
        "php: {image: p:1, placement: [n-4, n-5], listen: [90]}",
    ];
    assert_eq!(order_of(&requires), "n-3 n-4 n-5 n-2 n-1");
}

#[test]
fn as_few_clients_as_possible_come_before_their_servers_in_a_cycle() {
    // n-1 has the database that three nodes need, and the proxy that needs two of them.
    let cycle = [
        "web: {image: w:1, placement: n-1, publish: [80:80], traffic-to: app}",
        "app: {image: a:1, placement: [n-2, n-3], publish: [81:81], traffic-to: db}",
        "mail: {image: m:1, placement: n-4, traffic-to: db}",
        "db: {image: d:1, placement: n-1, publish: [82:82]}",
        "probe: {image: p:1, placement: n-5, traffic-to: web}",
    ];
    assert_eq!(order_of(&cycle), "n-1 n-2 n-3 n-4 n-5");
}

#[test]
fn passive_members_come_before_the_active_one() {
    let pair = "entry: {image: e:1, placement: [n-2, n-3], active-passive: true, publish: [80:80]}";
    assert_eq!(order_of(&[pair]), "n-1 n-3 n-4 n-5 n-2");
    // Also where a client of the service runs on the node of the passive member.
    let client = "web: {image: w:1, placement: n-3, traffic-to: entry}";
    assert_eq!(order_of(&[pair, client]), "n-1 n-4 n-5 n-3 n-2");
}

#[test]
fn clients_of_a_load_balancer_depend_on_its_services() {
    let text = format!(
        "{NODES}  agent: {{image: a:1, placement: n-1, traffic-to: 'lb:443'}}
  server: {{image: s:1, placement: n-4, publish: [81:81]}}
  other: {{image: o:1, placement: n-5, publish: [82:82], traffic-to: agent}}
load-balancers:
  lb: {{targets: n, listeners: [{{listen: 443/tcp, forward: 81/tcp}}, {{listen: 80/tcp, forward: 82/tcp}}], health-check: 'TCP:81'}}
"
    );
    let topology = load(&text).unwrap();
    let names: Vec<&str> = order(&topology).into_iter().map(|id| topology[id].name.as_str()).collect();
    assert_eq!(names, ["n-2", "n-3", "n-4", "n-1", "n-5"]);
}

fn steps_of(topology: &Topology, plan: &Plan) -> String {
    let name = |step: &Step| match step.action {
        Action::Install(node) | Action::Update(node) => topology[node].name.as_str(),
        other => panic!("{other:?}"),
    };
    plan.steps.iter().map(name).collect::<Vec<_>>().join(" ")
}

#[test]
fn chosen_nodes_come_first_or_last_and_the_interruptions_follow() {
    let topology = cluster(&["db: {image: d:1, placement: n-2}"]);
    let n: Vec<NodeId> = topology.node_ids().collect();
    let plan = replacing_everything(&topology, &[n[4], n[3]], &[n[1], n[3]]);
    assert_eq!(steps_of(&topology, &plan), "n-5 n-4 n-1 n-3 n-2");
    let reversed = replacing_everything(&topology, &[], &[n[2], n[0]]);
    assert_eq!(steps_of(&topology, &reversed), "n-2 n-4 n-5 n-3 n-1");
    assert_eq!(plan.interruptions[0].steps, Some((4, 4)));
}

#[test]
fn a_new_haproxy_node_follows_the_others_of_its_load_balancer() {
    let with = |count: usize| {
        let pool =
            format!("nodes:\n  lb: {{count: {count}, first-address: 10.0.2.1, os: debian-13, engine: none}}");
        let text = NODES.edited("nodes:", &pool)
            + "  web: {image: w:1, placement: n-1, publish: [80:80]}
load-balancers:
  front: {kind: haproxy, placement: lb, address: 10.0.2.100, targets: n-1, listeners: [{listen: 80/tcp, forward: 80/tcp}], health-check: 'TCP:80'}";
        load(&text).unwrap()
    };
    let (old, new) = (with(2), with(4));
    let proxies = |first: &[NodeId], last: &[NodeId]| {
        let nodes = sequence(&new, &|node| old.node_named(&new[node].name).is_some(), first, last);
        let names = nodes.into_iter().map(|node| new[node].name.as_str());
        names.filter(|name| name.starts_with("lb")).collect::<Vec<_>>().join(" ")
    };
    assert_eq!(proxies(&[], &[]), "lb-2 lb-1 lb-3 lb-4");
    let [second, third] = ["lb-2", "lb-3"].map(|name| new.node_named(name).unwrap());
    assert_eq!(proxies(&[third], &[second]), "lb-1 lb-2 lb-3 lb-4");
}

#[test]
fn the_product_or_else_the_load_balancer_tells_which_member_is_active() {
    let port = |port, path: &str| Some(ActiveCheck::Port(port, path.to_owned()));
    for (service, expected) in [
        ("image: p:1, product: patroni, publish: ['81:5432', '9008:8008']", port(9008, "/primary")),
        ("unit: patroni, product: patroni", port(8008, "/primary")),
        ("image: e:1, active-passive: true, publish: ['81:80']", port(90, "/leader")),
        ("image: e:1, active-passive: true, publish: ['82:80']", None),
        ("image: e:1, publish: ['81:80']", None),
    ] {
        let topology = load(&format!(
            "{NODES}  s: {{placement: [n-1, n-2], {service}}}
load-balancers:
  lb: {{targets: n, listeners: [{{listen: 80/tcp, forward: 81/tcp}}], health-check: 'HTTP:90/leader'}}"
        ))
        .unwrap();
        let instance = topology.instances_on(topology.node_named("n-2").unwrap())[0];
        assert_eq!(active_check(&topology, instance), expected, "{service}");
    }
}

#[test]
fn a_thousand_nodes_in_one_cycle_are_ordered() {
    let mut services = String::new();
    for number in 1..=1000 {
        let server = number % 1000 + 1;
        writeln!(
            services,
            "  s{number}: {{image: s:1, placement: n-{number}, publish: [80:80], traffic-to: s{server}}}"
        )
        .unwrap();
    }
    let topology = load(&format!("{}{services}", NODES.edited("count: 5", "count: 1000"))).unwrap();
    let order = order(&topology);
    // Each node needs the next one: only one of them can come before its server.
    assert_eq!(order.iter().map(|id| id.position()).take(3).collect::<Vec<_>>(), [0, 999, 998]);
}

/// A cluster of five nodes: for each service the nodes that it is on, whether its members vote, and a server that it needs.
fn services() -> impl Strategy<Value = String> {
    let service = (1u8..32, any::<bool>(), any::<proptest::sample::Index>());
    proptest::collection::vec(service, 1..7).prop_map(|services| {
        let count = services.len();
        let mut text = NODES.to_owned();
        for (number, (on, votes, server)) in services.into_iter().enumerate() {
            let nodes: Vec<String> =
                (0..5).filter(|bit| on >> bit & 1 == 1).map(|bit| format!("n-{}", bit + 1)).collect();
            let quorum = if votes { "majority" } else { "one" };
            let server = server.index(count);
            writeln!(
                text,
                "  s{number}: {{image: s:1, placement: [{}], quorum: {quorum}, publish: [{}:80], traffic-to: s{server}}}",
                nodes.join(", "),
                8000 + number
            )
            .unwrap();
        }
        text
    })
}

/// Replaces all containers of all nodes.
fn replacing_everything(topology: &Topology, first: &[NodeId], last: &[NodeId]) -> Plan {
    let mut outline = Outline::new(topology, topology);
    for node in sequence(topology, &|_| true, first, last) {
        let mut change: Change = Change::without_effects(node);
        for instance in topology.instances_on(node) {
            change.services.push(ServiceChange::new(&topology.container_name(*instance), Effect::Replace));
        }
        outline.install(&change);
    }
    outline.check(false)
}

proptest! {
    #![proptest_config(crate::cases::seeded(400))]

    #[test]
    fn each_node_comes_once_and_always_at_the_same_place(text in arbitrary::document()) {
        let Ok(topology) = load(&text) else { return Ok(()) };
        let found = order(&topology);
        let mut sorted = found.clone();
        sorted.sort_unstable();
        prop_assert_eq!(sorted, topology.node_ids().collect::<Vec<_>>());
        prop_assert_eq!(found, order(&load(&text).unwrap()));
    }

    #[test]
    fn no_step_takes_more_members_than_a_service_can_lose(text in services()) {
        let topology = load(&text).unwrap();
        let plan = replacing_everything(&topology, &[], &[]);
        let mut nodes: Vec<NodeId> = Vec::new();
        for step in &plan.steps {
            let Action::Update(node) = step.action else { panic!("{step:?}") };
            prop_assert_eq!(step.containers.recreated.len(), topology.instances_on(node).len());
            nodes.push(node);
        }
        prop_assert_eq!(nodes, order(&topology));
        for id in topology.service_ids() {
            // Each node has one member of a service here, and a step is about one node.
            let members = topology[id].placement.len();
            let needed = if *topology[id].quorum == Quorum::Majority { members / 2 + 1 } else { 1 };
            let of_service = plan.interruptions.iter().filter(|one| one.thing == Thing::Service(id));
            let is_interrupted =
                of_service.into_iter().any(|one| matches!(one.reason, Reason::TooFew { .. }));
            prop_assert_eq!(is_interrupted, members - 1 < needed, "{}", topology[id].name);
        }
    }
}
