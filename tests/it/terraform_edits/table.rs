//! The table of edits: the announcements against the recorded plans.

use std::collections::BTreeSet;

use crate::support::fixtures::terraform_edits::{Project, SHOP, edits, recorded_plan};
use crate::support::terraform_state::RECORD;

/// Resource types that are announced through the resource that they belong to.
const PARTS: [&str; 6] = [
    "aws_db_parameter_group",
    "aws_db_subnet_group",
    "aws_load_balancer_",
    "aws_route.",
    "aws_route_table",
    "aws_route53_zone",
];

/// Drops the pool from the addresses of nodes. After a blocked move, Terraform deletes a node under another pool's label.
fn by_node_name<'a>(changes: BTreeSet<(&'a str, &'a str)>) -> BTreeSet<(&'a str, &'a str)> {
    let node = |address: &'a str| Some(address.strip_prefix("aws_instance.")?.split_once('[')?.1);
    changes.into_iter().map(|(action, address)| (action, node(address).unwrap_or(address))).collect()
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn diff_plan_and_render_announce_what_terraform_plans() {
    let project = Project::new();
    for edit in edits(&project) {
        let (name, text, says) = (&edit.name, &edit.text, &edit.says);
        project.render(SHOP, &["--only", "terraform"]);
        let applied = project.configuration();
        let rendered = project.render(text, &["--only", "terraform"]);
        let plan = recorded_plan(&edit.heading(&applied, &project.configuration())).unwrap_or_else(|| {
            panic!(
                "plans.txt has no current plan for `{name}`; regenerate it with the real provider: {RECORD}"
            )
        });
        let planned: BTreeSet<(&str, &str)> =
            plan.lines().map(|line| line.trim().split_once(' ').unwrap()).collect();
        let json = project.plan(SHOP, text);
        let changes = json["terraform"]["changes"].as_array().unwrap();
        let mut announced = BTreeSet::new();
        for change in changes {
            let address = change["address"].as_str().unwrap();
            match (change["effect"].as_str().unwrap(), change["kind"] == "listener") {
                ("interrupted" | "deferred", _) | (_, true) => {
                    assert!(planned.contains(&("update", address)), "{name}: {change}");
                }
                ("ignored", _) => {
                    assert!(planned.iter().all(|(_, other)| *other != address), "{name}: {change}");
                }
                ("deleted", _) => announced.extend([("delete", address)]),
                ("replaced", _) => announced.extend([("replace", address)]),
                _ => {}
            }
        }
        let goes_with_group = |address: &str| {
            let group = address.split_once("gress_rule.").and_then(|(_, rest)| rest.split('[').next());
            group.is_some_and(|group| {
                announced.iter().any(|(_, other)| *other == format!("aws_security_group.{group}"))
            })
        };
        let mut lost = planned.clone();
        lost.retain(|(action, _)| *action != "update");
        assert!(!says.is_empty() || (lost.is_empty() && changes.is_empty()), "{name}: {lost:?} {changes:?}");
        lost.retain(|(_, address)| {
            !PARTS.iter().any(|part| address.starts_with(part)) && !goes_with_group(address)
        });
        assert_eq!(by_node_name(announced), by_node_name(lost), "{name}");

        for output in
            [rendered, project.compare(&["diff"], SHOP, text), project.compare(&["plan"], SHOP, text)]
        {
            let words = output.split_whitespace().collect::<Vec<_>>().join(" ");
            for expected in says {
                assert!(words.contains(expected), "{name}: `{expected}` is not in\n{output}");
            }
        }
    }
}
