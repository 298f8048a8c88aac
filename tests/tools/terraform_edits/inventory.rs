//! Listed hosts, settings for RDS, logs and the key, applied by the real provider.

use std::collections::BTreeSet;
use std::fs;

use serde_json::Value;

use super::account::Account;
use crate::support::cli::{assert_says, rancher_gen};
use crate::support::fixtures::inventory::{INVENTORY, NO_KEY, NO_LOGS, OTHER_KEY};
use crate::support::fixtures::terraform_edits::{Project, edited};
use crate::support::terraform_state::values;
use crate::support::tools::run;

const MANUAL: &str = include_str!("../../../docs/aws/logs-and-keys.md");

const WITHOUT_GUARDS: &str = r#"
resource "aws_ebs_volume" "files" {
  lifecycle { prevent_destroy = false }
}
resource "aws_elasticache_replication_group" "queue" {
  lifecycle { prevent_destroy = false }
}
"#;

/// Returns the code block of the manual that has some text.
fn block_with(text: &str) -> &'static str {
    let block = MANUAL.split("```").skip(1).step_by(2).find(|block| block.contains(text)).unwrap();
    block.split_once('\n').unwrap().1
}

/// Renders an edit, and returns the machines, disks and databases that Terraform would delete or replace.
fn planned_losses(project: &Project, account: &Account, text: &str) -> BTreeSet<String> {
    project.render(text, &[]);
    let kinds = ["aws_instance", "aws_ebs_volume", "aws_db_instance", "aws_elasticache_replication_group"];
    let mut losses = BTreeSet::new();
    for line in account.terraform("plan -refresh=false -json").lines() {
        let change = &serde_json::from_str::<Value>(line).unwrap()["change"];
        let is_lost = change["action"] == "delete" || change["action"] == "replace";
        if is_lost && kinds.iter().any(|kind| change["resource"]["resource_type"] == *kind) {
            losses.insert(change["resource"]["addr"].as_str().unwrap().to_owned());
        }
    }
    losses
}

/// Checks that `diff` announces exactly the planned losses, and returns their number.
#[track_caller]
fn losses(project: &Project, account: &Account, old: &str, new: &str) -> usize {
    let diff: Value =
        serde_json::from_str(&project.compare(&["diff", "--format", "json"], old, new)).unwrap();
    let announced: BTreeSet<String> = (diff["terraform"]["changes"].as_array().unwrap().iter())
        .filter(|change| change["effect"] == "deleted" || change["effect"] == "replaced")
        .filter(|change| {
            ["node", "data disk", "database", "cache"].contains(&change["kind"].as_str().unwrap())
        })
        .map(|change| change["address"].as_str().unwrap().to_owned())
        .collect();
    assert_eq!(announced, planned_losses(project, account, new));
    announced.len()
}

fn refusal(account: &Account) -> String {
    let plan =
        account.shell("terraform -chdir=rendered/terraform plan -no-color -refresh=false").output().unwrap();
    assert!(!plan.status.success());
    String::from_utf8(plan.stderr).unwrap()
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn a_new_cluster_has_its_hosts_logs_and_key_and_changes_as_announced() {
    let project = Project::new();
    let account = Account::start(&project);
    project.render(INVENTORY, &[]);
    account.terraform("fmt -check -diff");
    account.terraform("apply -parallelism=30");
    account.terraform("plan -parallelism=30 -no-color -detailed-exitcode");
    assert_eq!(account.unallowed_calls("rendered"), "");
    account.audit();

    let state: Value = fs::read_to_string(project.path().join("state.json")).unwrap().parse().unwrap();
    let oak = values(&state, r#"aws_instance.web["oak"]"#);
    assert_eq!(oak["private_ip"], "10.30.12.200");
    assert_eq!(oak["subnet_id"], values(&state, r#"aws_subnet.network["inner-b"]"#)["id"]);
    let parameters = values(&state, "aws_db_parameter_group.stock")["parameter"].as_array().unwrap();
    assert!(parameters.len() == 2 && parameters.iter().all(|one| one["apply_method"] == "pending-reboot"));
    assert_eq!(values(&state, "aws_s3_object.data")["server_side_encryption"], "aws:kms");
    for (edit, difference) in [
        (OTHER_KEY, "instance oak: `kms-key`"),
        (OTHER_KEY, "database stock: `kms-key`"),
        (("log-days: 90", "log-days: 30"), "log expiry depot: `log-days`: 90, expected 30"),
    ] {
        fs::write(project.path().join("other.yaml"), edited(INVENTORY, &[edit])).unwrap();
        assert_says(&rancher_gen(project.path(), &["audit", "other.yaml", "state.json"]).out, difference);
    }

    project.render(&edited(INVENTORY, &[OTHER_KEY]), &[]);
    assert_says(&refusal(&account), "prevent_destroy");
    fs::write(project.terraform().join("destroy_override.tf"), WITHOUT_GUARDS).unwrap();
    for (edits, count) in [
        (&[OTHER_KEY][..], 3),
        (&[NO_KEY], 1),
        (&[("oak: 10.30.12.200, ", ""), ("11.77}", "11.77, oak: 10.30.12.200}")], 0),
        (&[(" elm: 10.30.11.9,", ""), ("11.77", "11.78")], 2),
        (&[("{yew:", "{fir:"), ("files: {", "files: {renamed-from: {fir: yew}, ")], 0),
        (&[("web", "front"), ("front: {", "front: {renamed-from: web, ")], 0),
        (&[("stock", "goods"), ("goods: {", "goods: {renamed-from: stock, ")], 0),
    ] {
        assert_eq!(losses(&project, &account, INVENTORY, &edited(INVENTORY, edits)), count, "{edits:?}");
    }
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn a_running_cluster_gets_logs_and_a_key_and_loses_nothing() {
    let project = Project::new();
    let account = Account::start(&project);
    let old = edited(INVENTORY, &[NO_KEY, NO_LOGS, ("edition: 2027", ""), ("work_mem: 8192, ", "")]);
    project.render(&old, &[]);
    account.terraform("apply -parallelism=30");

    // The database keeps its identifier, so new log groups would get the wrong name.
    let renamed =
        edited(INVENTORY, &[NO_KEY, ("stock", "goods"), ("goods: {", "goods: {renamed-from: stock, ")]);
    project.render(&renamed, &[]);
    assert_says(&refusal(&account), "This database is called stock in AWS");

    let own_file = |name: &str| project.terraform().join(name);
    fs::write(own_file("destroy_override.tf"), WITHOUT_GUARDS).unwrap();
    assert_eq!(losses(&project, &account, &old, INVENTORY), 3);
    fs::remove_file(own_file("destroy_override.tf")).unwrap();
    fs::write(own_file("key_override.tf"), block_with("kms_key_id = null")).unwrap();
    assert_eq!(account.apply(), [""; 0]);
    account.terraform("plan -parallelism=30 -no-color -detailed-exitcode");

    let bucket = account.terraform("output -raw log_bucket");
    run(&mut account.shell(block_with("state rm")));
    project.render(&edited(INVENTORY, &[NO_LOGS]), &[]);
    assert_eq!(account.apply(), [""; 0]);
    account.terraform("plan -parallelism=30 -no-color -detailed-exitcode");
    let state: Value = account.terraform("show -json").parse().unwrap();
    assert_eq!(values(&state, "aws_lb.requests")["access_logs"][0]["enabled"], false);
    let remains = format!(
        r#"python -c 'if True:
            import boto3
            boto3.client("s3").get_bucket_lifecycle_configuration(Bucket="{bucket}")
            print(len(boto3.client("logs", region_name="eu-north-1").describe_log_groups()["logGroups"]))'"#
    );
    assert_eq!(run(&mut account.shell(&remains)), "2\n");
}
