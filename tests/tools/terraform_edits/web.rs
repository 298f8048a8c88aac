//! `examples/web-aws`: its first apply, and edits.

use std::collections::BTreeSet;
use std::fs;

use rancher_gen::tree::Tree;
use serde_json::Value;

use super::account::Account;
use super::project::CERTIFICATE;
use crate::support::cli::rancher_gen;
use crate::support::examples::{topology, web_aws};
use crate::support::fixtures::terraform_edits::{Project, edited};
use crate::support::terraform::{Folder, lift_guards};
use crate::support::tools::run;

fn project_of(text: &str) -> Project {
    let project = Project::new();
    project.render(text, &[]);
    let variables = format!("site_certificate = \"{}\"\n", CERTIFICATE.1);
    fs::write(project.terraform().join("terraform.tfvars"), variables).unwrap();
    project
}

#[test]
fn the_whole_example_fits_the_schema_and_passes_the_audit() {
    let project = project_of(&web_aws());
    let steps = "fmt -check -diff && apply -auto-approve && show -json >../../state.json";
    run(Folder::new(&Tree::default()).terraform(&[], steps).current_dir(project.terraform()));
    let ran = rancher_gen(project.path(), &["audit", "new.yaml", "state.json"]);
    assert_eq!(ran.code, Some(0), "{ran:?}");
}

/// Runs `plan` or `apply` for an edit, and checks that Terraform deletes and replaces what `diff` announces.
/// Returns the number of these resources.
#[track_caller]
fn losses(project: &Project, account: &Account, command: &str, old: &str, new: &str) -> usize {
    // These go with an announced node, load balancer or database.
    let parts = ["aws_lb_", "aws_ec2_subnet_cidr_reservation.", "aws_db_parameter_group."];
    let diff: Value =
        serde_json::from_str(&project.compare(&["diff", "--format", "json"], old, new)).unwrap();
    let announced: BTreeSet<String> = (diff["terraform"]["changes"].as_array().unwrap().iter())
        .filter(|change| change["effect"] == "deleted" || change["effect"] == "replaced")
        .map(|change| ["effect", "address"].map(|key| change[key].as_str().unwrap()).join(" "))
        .collect();
    project.render(new, &[]);
    let planned: BTreeSet<String> = (account.changes(&format!("{command} -refresh=false")).into_iter())
        .filter(|(action, _)| action == "delete" || action == "replace")
        .filter(|(_, address)| !parts.iter().any(|part| address.starts_with(part)))
        .map(|(action, address)| format!("{action}d {address}"))
        .collect();
    assert_eq!(announced, planned);
    planned.len()
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn the_example_is_applied_audited_and_changed_as_announced() {
    // The mock cannot create a cache, so that is only planned.
    let old = edited(
        &web_aws(),
        &[
            ("  cache:", "  #"),
            (", cache]", "]"),
            ("{host-of: cache}", "none"),
            (" internet cannot reach cache,", ""),
        ],
    );
    let project = project_of(&old);
    let account = Account::start(&project);
    account.terraform("apply -parallelism=30");
    account.terraform("plan -no-color -detailed-exitcode");

    project.render(&web_aws(), &[]);
    let cache = account.changes("plan -refresh=false");
    assert!(cache.contains(&("create".into(), "aws_elasticache_replication_group.cache".into())));
    assert!(
        cache.iter().all(|(action, address)| action == "create" && address.contains("cache")),
        "{cache:?}"
    );

    lift_guards(&project.terraform(), &topology(&old));
    let smaller = [("count: 3", "count: 2"), ("per-zone", "single"), ("10.50.2.11", "10.50.2.12")];
    let internal =
        [("kind: application", "kind: application\n    scheme: internal"), ("postgres-17", "postgres-18")];
    for (edits, count) in [(&smaller[..], 4), (&internal, 3)] {
        assert_eq!(losses(&project, &account, "plan", &old, &edited(&old, edits)), count);
    }

    let group = "\nsecurity-groups:\n  app:\n    inbound: [{port: esp, from: self}, {port: 8080/tcp, from: 10.50.0.0/16}]\nnodes:";
    let new = edited(
        &old,
        &[("\nnodes:", group), ("count: 3", "count: 3\n    groups: app"), ("/rest/health", "/up")],
    );
    assert_eq!(losses(&project, &account, "apply", &old, &new), 1);
    account.terraform("plan -no-color -detailed-exitcode");
    account.audit();
    assert!(fs::read_to_string(project.path().join("state.json")).unwrap().contains(r#""ip_protocol":"50""#));
}
