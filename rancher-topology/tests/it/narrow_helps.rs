//! The edit for a blocked flow opens no more than `tighten` does.

use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};
use rancher_topology::fix::Editor;
use rancher_topology::flow::FlowGraph;
use rancher_topology::policy::{Admission, Direction, PacketSet, SecurityPolicy};
use rancher_topology::{load, tighten, validate};

use crate::arbitrary;
use crate::cases::cases;

/// Returns the packets that the written rules allow.
fn allowed(text: &str, direction: Direction) -> PacketSet {
    let topology = load(text).unwrap();
    let flows = FlowGraph::of(&topology);
    let admission = Admission::of(&topology, &flows, &SecurityPolicy::of(&topology, &flows));
    let rules = admission.rules().iter().filter(|rule| rule.direction == direction);
    rules.fold(PacketSet::empty(), |all, rule| all.union(&rule.packets))
}

/// Checks each edit, and returns their number.
fn assert_narrow(text: &str) -> usize {
    let mut findings = validate(text).findings;
    findings.retain(|one| one.id == "flow-not-admitted");
    // Other edits change ports, members or schemes.
    findings.retain(|one| {
        one.fix.is_some()
            && one.message.starts_with("no rule")
            && !one.help.as_ref().unwrap().contains("scheme")
    });
    let Some(tight) = findings.first().and_then(|_| tighten(text).ok()) else { return 0 };
    for finding in &findings {
        let fixed = Editor::new(text).unwrap().apply(&[finding.fix.as_ref().unwrap()]).unwrap();
        assert!(validate(&fixed).findings.iter().all(|one| one.message != finding.message), "{fixed}");
        for direction in [Direction::Inbound, Direction::Outbound] {
            let enough = allowed(text, direction).union(&allowed(&tight.text, direction));
            assert!(allowed(&fixed, direction).is_subset(&enough), "{:?}\n{text}", finding.help);
        }
    }
    findings.len()
}

#[test]
fn a_missing_or_mistyped_rule_is_replaced_with_the_narrowest_one() {
    for (clients, rule) in [
        ("", ""),
        (", groups: all", ""),
        (", groups: [all, front]", ""),
        ("", "{port: 7001, from: 10.8.0.0/16}"),
        ("", "{port: 6000-8000/udp, from: 10.8.1.10/32}"),
        ("", "{port: 7000/udp, from: 10.8.1.8/29}"),
        ("", "{port: 6000-8000, from: 10.8.7.0/24}"),
        ("", "{port: 7001, from: [10.8.1.10/31, 10.8.1.50/32]}"),
    ] {
        let text = format!(
            "\
name: lab
network: {{name: lan, cidr: 10.8.0.0/16, subnets: {{a: {{cidr: 10.8.1.0/24}}}}}}
nodes:
  front: {{count: 3, first-address: 10.8.1.10, os: debian-13, engine: docker-29{clients}}}
  one: {{first-address: 10.8.1.30, os: debian-13, engine: docker-29, groups: [all, one]}}
  two: {{first-address: 10.8.1.40, os: debian-13, engine: docker-29, groups: [all, two]}}
  other: {{first-address: 10.8.1.50, os: debian-13, engine: docker-29, groups: all}}
security-groups:
  all: {{inbound: []}}
  front: {{inbound: []}}
  one: {{inbound: [{rule}]}}
  two: {{inbound: []}}
services:
  job: {{image: 'job:1.0.0', placement: [front-1, front-2], traffic-to: store}}
  store: {{image: 'store:1.0.0', placement: SERVERS, publish: ['7000:7000']}}
"
        );
        for servers in ["one", "[one, two]"] {
            assert_eq!(assert_narrow(&text.replace("SERVERS", servers)), 1, "{text}");
        }
    }
}

#[test]
fn the_edits_of_generated_topologies_are_narrow() {
    let rng = TestRng::from_seed(RngAlgorithm::ChaCha, &[9; 32]);
    let mut runner = TestRunner::new_with_rng(Config::default(), rng);
    let texts = (0..cases(150)).map(|_| arbitrary::document().new_tree(&mut runner).unwrap().current());
    assert!(texts.map(|text| assert_narrow(&text)).sum::<usize>() > 0);
}
