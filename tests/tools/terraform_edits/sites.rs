//! The rules of sites on an Application Load Balancer, with the real provider.

use std::collections::BTreeSet;
use std::fs;
use std::process::Command;

use super::account::Account;
use crate::support::cli::{assert_says, rancher_gen};
use crate::support::fixtures::haproxy::{SITES_ON_AWS, private_sites_on_aws};
use crate::support::fixtures::terraform_edits::Project;
use crate::support::tools::{released_program, run};

pub(super) const ZONE: &str = r#"resource "aws_route53_zone" "public" { name = "example.com" }
provider "aws" { region = "eu-west-1" }
"#;

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn the_rules_are_applied_audited_and_changed() {
    let project = Project::new();
    let account = Account::start(&project);
    fs::write(project.path().join("zone.tf"), ZONE).unwrap();
    run(&mut account.shell("terraform apply"));
    // The second file changes the actions of existing rules and listeners, and ends the stickiness.
    for text in [SITES_ON_AWS.to_owned(), private_sites_on_aws().replace(", sticky: true", "")] {
        project.render(&text, &[]);
        account.terraform("fmt -check -diff");
        account.terraform("apply -parallelism=30");
        // The mock forgets the extra certificates of a listener that it modifies.
        let left = account.changes("plan");
        assert!(
            left.iter().all(|(_, address)| address.starts_with("aws_lb_listener_certificate.")),
            "{left:?}"
        );
        account.audit();
        let state = fs::read_to_string(project.path().join("state.json")).unwrap();
        assert_eq!(state.contains(r#""enabled":true,"type":"lb_cookie""#), text.contains("sticky"));
        for (from, to) in [(r#"["2001:db8::/32"]"#, r#"["::/0"]"#), (r#""403""#, r#""200""#)] {
            fs::write(project.path().join("changed.json"), state.replace(from, to)).unwrap();
            assert_says(
                &rancher_gen(project.path(), &["audit", "new.yaml", "changed.json"]).out,
                "listener rules",
            );
        }
    }
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn rules_of_0_1_6_move_once_after_a_stop_and_a_new_path_leaves_them_alone() {
    let project = Project::new();
    let account = Account::start(&project);
    fs::write(project.path().join("zone.tf"), ZONE).unwrap();
    run(&mut account.shell("terraform apply"));
    // Applies a file, and returns the changes.
    let apply = |text: &str| {
        project.render(text, &[]);
        let mut changes = account.changes("apply -parallelism=30");
        // The mock forgets the extra certificates of a listener that it modifies.
        changes.retain(|(_, address)| !address.starts_with("aws_lb_listener_certificate."));
        changes
    };
    let count = |changes: &BTreeSet<(String, String)>, wanted: &str| {
        changes
            .iter()
            .filter(|(action, address)| action == wanted && address.starts_with("aws_lb_listener_rule."))
            .count()
    };
    fs::write(project.path().join("old.yaml"), SITES_ON_AWS).unwrap();
    let mut released = Command::new(released_program("0.1.6"));
    run(released.args(["render", "old.yaml", "--out", "rendered"]).current_dir(project.path()));
    account.terraform("apply -parallelism=30");

    let upgraded = format!("container-firewall: off\n{SITES_ON_AWS}");
    assert_says(&project.render(&upgraded, &[]), "Terraform stops until you delete");
    assert_says(
        &run(&mut account.shell("! terraform -chdir=rendered/terraform apply 2>&1")),
        "requests can reach the wrong site",
    );
    fs::remove_file(project.terraform().join("moved-listener-rules.tf")).unwrap();
    let step = apply(&upgraded);
    assert_eq!([count(&step, "delete"), count(&step, "create")], [8, 8], "{step:?}");
    assert!(
        step.iter()
            .all(|(action, address)| action == "update" || address.starts_with("aws_lb_listener_rule.")),
        "{step:?}"
    );

    let api = "  api: {image: 'api:1.0.0', domain: example.com/api/v1, listen: 9000}\n";
    let added = apply(&format!("{upgraded}{api}"));
    assert!(added.iter().all(|(action, _)| action == "create"), "{added:?}");
    assert_eq!(count(&added, "create"), 1, "{added:?}");
    account.audit();
}
