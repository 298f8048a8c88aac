//! The rules of sites on an Application Load Balancer, with the real provider.

use std::fs;

use super::account::Account;
use crate::support::cli::{assert_says, rancher_gen};
use crate::support::fixtures::haproxy::{SITES_ON_AWS, private_sites_on_aws};
use crate::support::fixtures::terraform_edits::Project;
use crate::support::tools::run;

const ZONE: &str = r#"resource "aws_route53_zone" "public" { name = "example.com" }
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
