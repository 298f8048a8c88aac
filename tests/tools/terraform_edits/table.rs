//! The table of edits: the announcements against the recorded plans, and these against the real provider.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::fs;
use std::process::Command;

use super::account::Account;
use crate::support::examples::topology;
use crate::support::fixtures::terraform_edits::{Project, SHOP, edits};
use crate::support::terraform::lift_guards;
use crate::support::terraform_state::data;
use crate::support::tools::{installed, run};

#[test]
fn a_released_state_is_upgraded_in_place_and_has_the_recorded_plans() {
    let project = Project::new();
    let Some(account) = Account::start(&project) else { return };
    let mut released = Command::new(installed("released/rancher-gen"));
    run(released
        .arg("render")
        .arg(data("shop.yaml"))
        .args(["--out", "rendered"])
        .current_dir(project.path()));
    account.apply();
    project.render(SHOP, &[]);
    assert_eq!(account.apply(), [""; 0]);
    assert_eq!(account.changes("plan"), BTreeSet::new());

    let mut plans = String::new();
    for edit in edits(&project) {
        project.render(&edit.text, &[]);
        lift_guards(&project.terraform(), &topology(&edit.text));
        writeln!(plans, "{}", edit.name).unwrap();
        for (action, address) in account.changes(&format!("plan -refresh=false{}", edit.options)) {
            let serves = ["aws_instance.", "aws_elb.", "aws_db_instance."]
                .iter()
                .any(|start| address.starts_with(start));
            if action == "delete" || action == "replace" || (action == "update" && serves) {
                writeln!(plans, "  {action} {address}").unwrap();
            }
        }
        plans.push('\n');
    }
    if std::env::var_os("UPDATE").is_some() {
        fs::write(data("plans.txt"), &plans).unwrap();
    }
    let recorded = fs::read_to_string(data("plans.txt")).unwrap();
    assert!(plans == recorded, "{}", similar::TextDiff::from_lines(&recorded, &plans).unified_diff());
}
