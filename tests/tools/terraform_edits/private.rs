//! A network with private subnets: the first apply, drift, and edits.

use std::collections::BTreeSet;
use std::fs;

use serde_json::Value;

use super::account::Account;
use crate::support::cli::rancher_gen;
use crate::support::fixtures::terraform_edits::{Project, edited};

pub(crate) const PRIVATE: &str = include_str!("../../data/terraform/private.yaml");

/// Returns the planned deletions and replacements, without the parts that go with an announced resource.
fn losses(account: &Account, options: &str) -> BTreeSet<String> {
    let kinds = ["eip", "nat_gateway", "vpc_endpoint", "iam_role", "instance", "subnet", "elb"];
    let plan = account.terraform(&format!("plan -refresh=false -json {options}"));
    let loss = |line: &str| {
        let change = &serde_json::from_str::<Value>(line).unwrap()["change"];
        let (action, resource) = (change["action"].as_str()?, &change["resource"]);
        let is_whole = kinds.contains(&resource["resource_type"].as_str()?.strip_prefix("aws_")?);
        (is_whole && ["delete", "replace"].contains(&action))
            .then(|| format!("{action}d {}", resource["addr"]))
    };
    plan.lines().filter_map(loss).collect()
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn a_private_network_is_applied_audited_and_changed_as_announced() {
    let project = Project::new();
    let account = Account::start(&project);
    let old = edited(PRIVATE, &[("gate: {", "gate: {count: 2, ")]);
    project.render(&old, &[]);
    account.apply();
    account.terraform("plan -no-color -detailed-exitcode");
    account.audit();

    let smaller = [
        ("per-zone", "single"),
        (", elastic-ip: true", ""),
        ("s3, systems-manager, ", ""),
        ("    access:", "    # access:"),
    ];
    let renamed = [
        ("web", "host"),
        ("    count: 2", "    count: 2\n    renamed-from: web"),
        ("gate: {", "jump: {renamed-from: gate, access: {}, "),
    ];
    let moved = [
        ("    outer-b: {", "    first-b: {cidr: 10.20.3.0/24, zone: eu-central-1b}\n    outer-b: {"),
        ("targets:", "subnets: [outer-a, outer-b], targets:"),
        ("10.20.1.10", "10.20.1.20"),
    ];
    for (edits, count) in [(&smaller[..], 8), (&renamed, 0), (&moved, 3)] {
        let new = edited(&old, edits);
        let plan = project.plan(&old, &new);
        let changes = plan["terraform"]["changes"].as_array().unwrap().iter();
        let announced: BTreeSet<String> = changes
            .filter(|change| change["effect"] == "deleted" || change["effect"] == "replaced")
            .map(|change| format!("{} {}", change["effect"].as_str().unwrap(), change["address"]))
            .collect();
        project.render(&new, &[]);
        assert_eq!(announced, losses(&account, ""));
        assert_eq!(announced.len(), count);
    }
    // The target for the address of one node must not replace the other node.
    let one = losses(
        &account,
        r#"-target='aws_instance.gate["gate-1"]' -target='aws_eip_association.gate["gate-1"]'"#,
    );
    assert_eq!(one.len(), 1, "{one:?}");

    for (edit, phrase) in [
        (smaller[0], "to the NAT gateway in eu-central-1b"),
        (("uploads", "other"), "s3:PutObject on arn:aws:s3:::uploads/*"),
        (("containers: true", "containers: false"), "hops of metadata"),
        (smaller[2], "aws_vpc_endpoint.s3"),
    ] {
        fs::write(project.path().join("new.yaml"), edited(&old, &[edit])).unwrap();
        let ran = rancher_gen(project.path(), &["audit", "new.yaml", "state.json"]);
        assert!(ran.code == Some(1) && ran.out.contains(phrase), "{ran:?}");
    }
}
