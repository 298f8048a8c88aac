//! The file has no entry for a NAT gateway, so a plan names the edit that moves or deletes one.

use rancher_topology::change::resources::{Resource, ResourceChanges};
use rancher_topology::load;

use crate::edit::Edit as _;
use crate::short_forms::edited;

const NETWORK: &str = "name: mill
nodes: {work: {count: 1, first-address: {inner-a: 10.3.1.10}, os: debian-13, engine: docker-29}}
network:
  name: vpc
  provider: aws
  cidr: 10.3.0.0/16
  nat: single
  subnets:
    inner-a: {cidr: 10.3.1.0/24, zone: us-east-2a, private: true}
    inner-b: {cidr: 10.3.2.0/24, zone: us-east-2b, private: true}
    outer-b: {cidr: 10.3.12.0/24, zone: us-east-2b}
    outer-a: {cidr: 10.3.11.0/24, zone: us-east-2a}
";

/// Returns the reason for each change of a gateway, and whether it has its own remedy.
fn explanations(before: &str, edits: &str) -> Vec<(String, bool)> {
    let changes =
        ResourceChanges::between(&load(before).unwrap(), &load(&edited(before, edits)).unwrap()).changes;
    let gateways = changes.into_iter().filter(|change| matches!(change.resource, Resource::NatGateway(_)));
    gateways
        .map(|change| change.explanation.unwrap())
        .map(|words| (words.reason, words.remedy.is_some()))
        .collect()
}

#[test]
fn each_cause_is_named() {
    let per_zone = NETWORK.edited("single", "per-zone");
    let first = |zone: &str| format!("subnets: => subnets:\n    extra: {{cidr: 10.3.13.0/24, zone: {zone}}}");
    let order = "the public subnet extra now comes before outer-b";
    for (before, edits, reason, can_stay) in [
        (NETWORK, first("us-east-2a").as_str(), order, true),
        (NETWORK, &first("us-east-2b"), order, true),
        (&per_zone, &first("us-east-2b"), order, true),
        (NETWORK, "outer-b: => #", "moves from outer-b to outer-a", false),
        (NETWORK, "inner-b: => #", "moves from outer-b to outer-a", false),
        (&per_zone, "per-zone => single", "`nat` changes from per-zone to single", false),
        (&per_zone, "inner-b: => #", "no private subnet uses", false),
    ] {
        let found = explanations(before, edits);
        assert!(
            matches!(&found[..], [only] if only.0.contains(reason) && only.1 == can_stay),
            "{edits}: {found:?}"
        );
    }
    assert_eq!(explanations(NETWORK, "    extra: {cidr: 10.3.13.0/24, zone: us-east-2a}"), []);
}
