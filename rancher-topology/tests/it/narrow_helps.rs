//! No help opens more than `tighten` does.

use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};
use rancher_topology::fix::Editor;
use rancher_topology::flow::FlowGraph;
use rancher_topology::policy::{
    Admission, Direction, Endpoints, PacketSet, SecurityPolicy, Side, StatedRule, Usage,
};
use rancher_topology::validate::{complete, lints};
use rancher_topology::{Diagnostic, load, tighten, validate};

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

/// The ranges that helps use in place of addresses that only the user knows (RFC 5737).
const PLACEHOLDERS: [&str; 2] = ["203.0.113.0/24", "198.51.100.0/24"];

fn networks<'a>(texts: impl IntoIterator<Item = &'a str>) -> Endpoints {
    Endpoints::networks(texts.into_iter().filter_map(|text| text.parse().ok()))
}

/// Returns the written rules, each with a text that identifies its list and its peer. `None` if the file has errors.
fn rules(text: &str) -> Option<Vec<(String, StatedRule)>> {
    let topology = load(text).ok()?;
    let flows = FlowGraph::of(&topology);
    let admission = Admission::of(&topology, &flows, &SecurityPolicy::of(&topology, &flows));
    let named =
        |rule: &StatedRule| (format!("{:?}", (rule.group, rule.direction, &rule.peers)), rule.clone());
    Some(admission.rules().iter().map(named).collect())
}

fn peers(rule: &StatedRule) -> Endpoints {
    rule.packets.endpoints(if rule.direction == Direction::Inbound {
        Side::Source
    } else {
        Side::Destination
    })
}

/// Checks the rules and endpoints that an edit writes against the rules that `tighten` writes for the edited file.
fn check_edit(text: &str, fixed: &str) -> Result<(), String> {
    let (Some(before), Some(after)) = (rules(text), rules(fixed)) else { return Ok(()) };
    let ranges = |text: &str| {
        Endpoints::networks(
            load(text).unwrap().externals.iter().flat_map(|external| external.addresses.clone()),
        )
    };
    if !ranges(fixed).is_subset(&ranges(text).union(&networks(PLACEHOLDERS))) {
        return Err("a new endpoint has real addresses".to_owned());
    }
    let is_new = |(name, rule): &&(String, StatedRule)| {
        !before.iter().any(|(other, old)| other == name && old.traffic == rule.traffic)
            && !peers(rule).is_subset(&networks(PLACEHOLDERS))
    };
    for (name, rule) in after.iter().filter(is_new) {
        // `tighten` keeps the rules that it cannot judge, so only those of flows count.
        let mut tight = rules(&tighten(fixed).unwrap().text).unwrap();
        tight.retain(|(_, own)| own.direction == rule.direction && matches!(own.usage, Usage::Flows(_)));
        // A rule with a new peer has to be exact. A known peer may keep what it had.
        let known = before.iter().filter(|(other, _)| other == name);
        let enough =
            tight.iter().chain(known).fold(PacketSet::empty(), |all, (_, own)| all.union(&own.packets));
        let was_allowed = rule.packets.is_subset(&allowed(text, rule.direction));
        let needed = Endpoints::union_of(tight.iter().map(|(_, own)| peers(own)));
        if !(rule.packets.is_subset(&enough) || was_allowed && peers(rule).is_subset(&needed)) {
            return Err(format!("{} for {name} is wider than needed", rule.traffic));
        }
    }
    Ok(())
}

/// Checks that a help without an edit proposes no network as a peer, unless `tighten` writes it too.
fn check_words(text: &str, help: &str) -> Result<(), String> {
    let proposals =
        ["from: ", "to: ", "addresses: ", "such as `"].into_iter().flat_map(|key| help.split(key).skip(1));
    let words = proposals.flat_map(|rest| rest.split(['`', '}']).next().unwrap().split([' ', ',', '[', ']']));
    let mut wide = words.filter(|word| {
        let own = networks([*word]);
        own.count_v4() > 1 && !own.is_subset(&networks(PLACEHOLDERS))
    });
    let is_tight = |word: &str| {
        let groups =
            |text: &str| text.split("security-groups:").nth(1).is_some_and(|rest| rest.contains(word));
        tighten(text).is_ok_and(|tight| groups(&tight.text))
    };
    wide.find(|word| !is_tight(word)).map_or(Ok(()), |word| Err(format!("it proposes {word}")))
}

/// Returns a complaint for each finding whose help opens too much.
fn wide_helps(text: &str) -> Vec<String> {
    let check = |finding: &Diagnostic| match &finding.fix {
        Some(fix) => check_edit(text, &Editor::new(text).ok()?.apply(&[fix])?).err(),
        None => check_words(text, finding.help.as_ref()?).err(),
    };
    let findings = validate(text).findings;
    findings
        .iter()
        .filter_map(|one| Some(format!("{}: {}: {:?}\n{text}", one.id, check(one)?, one.help)))
        .collect()
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn no_help_of_any_lint_opens_more_than_tighten() {
    let rng = TestRng::from_seed(RngAlgorithm::ChaCha, &[11; 32]);
    let mut runner = TestRunner::new_with_rng(Config::default(), rng);
    let generated = (0..cases(100)).map(|_| arbitrary::document().new_tree(&mut runner).unwrap().current());
    let texts = lints().map(|lint| complete(lint.bad)).chain(generated);
    let wrong: Vec<String> = texts.flat_map(|text| wide_helps(&text)).collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn helps_stay_narrow_for_many_clients_and_for_administrators() {
    // No two clients have adjacent addresses.
    let clients: Vec<String> = (0..12).map(|at| format!("many-{}", 1 + 2 * at)).collect();
    let text = format!(
        "\
name: lab
network: {{name: lan, cidr: 10.8.0.0/16, subnets: {{a: {{cidr: 10.8.1.0/24}}}}}}
nodes:
  many: {{count: 24, first-address: 10.8.1.10, os: debian-13, engine: docker-29}}
  one: {{first-address: 10.8.1.50, os: debian-13, engine: docker-29, groups: one}}
  other: {{first-address: 10.8.1.60, os: debian-13, engine: docker-29}}
security-groups:
  one: {{inbound: [{{port: 7000, from: 10.8.0.0/16}}]}}
services:
  job: {{image: 'job:1.0.0', placement: [{}], traffic-to: store}}
  store: {{image: 'store:1.0.0', placement: one, publish: ['7000:7000']}}
",
        clients.join(", ")
    );
    assert_eq!(wide_helps(&text), [""; 0]);
    let findings = validate(&text).findings;
    assert_eq!(findings.iter().filter(|one| one.id == "administrators-blocked").count(), 2);
    let wide = findings.iter().find(|one| one.id == "rule-wider-than-flows").unwrap();
    assert!(wide.help.as_ref().unwrap().contains("`rancher-gen tighten`: the exact rule has 12 peers"));
}
