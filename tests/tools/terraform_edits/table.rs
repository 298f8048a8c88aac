//! The table of edits: the recorded plans against the real provider.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::process::Command;

use super::account::Account;
use crate::recordings::assert_recorded;
use crate::support::examples::topology;
use crate::support::fixtures::terraform_edits::{Project, SHOP, edits, recorded_plan};
use crate::support::terraform::lift_guards;
use crate::support::terraform_state::data;
use crate::support::tools::{released_program, run};

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn a_released_state_is_upgraded_in_place_and_has_the_recorded_plans() {
    let project = Project::new();
    let account = Account::start(&project);
    let mut released = Command::new(released_program("0.1.0"));
    run(released
        .arg("render")
        .arg(data("shop.yaml"))
        .args(["--out", "rendered"])
        .current_dir(project.path()));
    account.apply();
    // The folder of a release without the container firewall takes only a file that names the mode.
    project.render(&format!("{SHOP}container-firewall: enforce\n"), &[]);
    assert_eq!(account.apply(), [""; 0]);
    assert_eq!(account.changes("plan"), BTreeSet::new());

    let applied = project.configuration();
    let mut plans = String::new();
    for edit in edits(&project) {
        project.render(&edit.text, &[]);
        let heading = edit.heading(&applied, &project.configuration());
        plans.push_str(&heading);
        if let Some(plan) = recorded_plan(&heading) {
            writeln!(plans, "{plan}").unwrap();
            continue;
        }
        lift_guards(&project.terraform(), &topology(&edit.text));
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
    assert_recorded("plans.txt", &plans);
}
