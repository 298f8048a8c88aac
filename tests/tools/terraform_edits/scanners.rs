//! `examples/web-aws` with logs and a key, under checkov and trivy. Each failed check needs a reason in a list.

use std::collections::BTreeSet;
use std::fs;
use std::process::Command;

use serde_json::Value;

use crate::support::examples::web_aws;
use crate::support::fixtures::terraform_edits::{Project, edited};
use crate::support::terraform_state::data;
use crate::support::tools::{installed, program, run};

const LOGS_AND_KEY: &str = "  provider: aws
  logs: [flows, load-balancers, databases, nodes-bucket]
  kms-key: arn:aws:kms:eu-west-1:111122223333:key/1234abcd-12ab-34cd-56ef-1234567890ab
";

fn reviewed_example() -> Project {
    let text = edited(&web_aws(), &[("  provider: aws\n", LOGS_AND_KEY)]);
    let project = Project::new();
    project.render(&text, &[]);
    // A comment that hides a result is no pass.
    for entry in fs::read_dir(project.terraform()).unwrap() {
        let contents = fs::read_to_string(entry.unwrap().path()).unwrap();
        assert!(![":skip=", "trivy:ignore", "tfsec:ignore"].iter().any(|comment| contents.contains(comment)));
    }
    project
}

/// Returns a scanner without a network, and without the user's settings and accounts.
fn offline(project: &Project, scanner: &str) -> Command {
    let mut command = program("unshare");
    command.args(["--map-root-user", "--net"]).arg(installed(scanner));
    command.env_clear().env("HOME", project.path()).env("AWS_EC2_METADATA_DISABLED", "true");
    command.current_dir(project.path());
    command
}

/// Compares the failures, as check and resource, with a list. An entry that no longer fails is a fault too.
#[track_caller]
fn assert_accepted(list: &str, failures: &BTreeSet<String>) {
    let mut accepted = BTreeSet::new();
    for line in fs::read_to_string(data(list)).unwrap().lines() {
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        let (entry, reason) = line.split_once(": ").unwrap();
        assert!(!reason.trim().is_empty(), "{line}");
        let (check, resources) = entry.split_once(' ').unwrap();
        accepted.extend(resources.split(", ").map(|resource| format!("{check} {resource}")));
    }
    let new: Vec<_> = failures.difference(&accepted).collect();
    let stale: Vec<_> = accepted.difference(failures).collect();
    assert!(new.is_empty() && stale.is_empty(), "not in {list}: {new:#?}\nno longer failing: {stale:#?}");
}

fn failure(check: &Value, resource: &Value) -> String {
    format!("{} {}", check.as_str().unwrap(), resource.as_str().unwrap())
}

#[test]
fn checkov_fails_only_the_accepted_checks() {
    let project = reviewed_example();
    let printed = run(offline(&project, "checkov/bin/checkov")
        .env("CKV_SKIP_PACKAGE_UPDATE_CHECK", "true")
        .args(["--directory", "rendered/terraform", "--framework", "terraform", "--output", "json"])
        .args(["--skip-download", "--skip-results-upload", "--soft-fail", "--compact"]));
    let report: Value = printed.parse().unwrap();
    assert_eq!([&report["summary"]["skipped"], &report["summary"]["parsing_errors"]], [0, 0]);
    let failed = report["results"]["failed_checks"].as_array().unwrap();
    assert_accepted(
        "checkov.txt",
        &failed.iter().map(|one| failure(&one["check_id"], &one["resource"])).collect(),
    );
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn trivy_fails_only_the_accepted_checks() {
    let project = reviewed_example();
    let printed = run(offline(&project, "trivy/trivy")
        .args(["config", "--skip-check-update", "--skip-version-check", "--disable-telemetry"])
        .args(["--format", "json", "rendered/terraform"]));
    let report: Value = printed.parse().unwrap();
    let files = report["Results"].as_array().unwrap();
    let failed = files.iter().filter_map(|file| file["Misconfigurations"].as_array()).flatten();
    assert_accepted(
        "trivy.txt",
        &failed.map(|one| failure(&one["ID"], &one["CauseMetadata"]["Resource"])).collect(),
    );
}
