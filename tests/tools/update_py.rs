//! update.py against a stub of the AWS CLI, and the module of decisions that it shares with the playbook.

use crate::support::cli::assert_says;
use crate::support::edit::Edit as _;
use crate::support::examples::{file, onto, rendered, top};
use crate::support::fixtures::deploy::SITE;
use crate::support::tools::{python, run};

/// Returns the exit code and the output of update.py. The output has a line `step NODE STEP` for each step on a node.
fn update(topology: &str, fault_and_options: &str) -> (Option<i32>, String) {
    let folder = tempfile::tempdir().unwrap();
    onto(&rendered(topology).tree, folder.path());
    let output = python()
        .arg(top().join("tests/data/first_boot/faults.py"))
        .arg(folder.path())
        .args(fault_and_options.split(' '))
        .env_clear()
        .output()
        .unwrap();
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert!(!printed.contains("Traceback"), "{printed}");
    assert!(!folder.path().join("terraform/__pycache__").exists());
    (output.status.code(), printed)
}

#[test]
fn the_decisions_pass_the_tables_of_rust() {
    let (folder, tree) = (tempfile::tempdir().unwrap(), rendered(SITE).tree);
    assert_eq!(file(&tree, "terraform/decisions.py"), file(&tree, "ansible/filter_plugins/decisions.py"));
    onto(&tree, folder.path());
    run(python().arg(top().join("tests/data/decisions/check.py")).arg(folder.path().join("terraform")));
}

#[test]
fn it_learns_the_service_of_a_container_with_its_own_name() {
    let topology = format!("{SITE}  mail: {{image: 'mail:1', placement: n-1, container-name: post}}\n");
    assert_says(file(&rendered(&topology).tree, "terraform/setup.tf"), r#"renamed = { "post" = "mail" }, "#);
}

#[test]
fn a_service_runs_again_if_its_new_node_is_lost_during_the_copy() {
    let (code, printed) = update(&SITE.edited("placement: n-1", "placement: n-2"), "lost --move db");
    assert_eq!(code, Some(1), "{printed}");
    assert_says(&printed, "n-2 failed: Systems Manager has lost the connection to the node");
    assert_says(printed.split_once("step n-2 receive").unwrap().1, "step n-1 --resume");
    assert!(!printed.contains("--moved"), "{printed}");
}

#[test]
fn throttled_calls_do_not_end_an_update() {
    let (code, printed) = update(SITE, "throttled");
    assert_eq!(code, Some(0), "{printed}");
    assert_says(&printed, "Done: 2 of 2 nodes");
}

#[test]
fn the_lock_of_a_deployment_stops_it_before_any_change() {
    let (code, printed) = update(SITE, "locked");
    assert_eq!(code, Some(1), "{printed}");
    assert_says(&printed, "`rancher-gen deploy` holds the lock on n-2: ann@laptop");
    assert!(!printed.contains("--pull"), "{printed}");
}

#[test]
fn a_job_stops_it_before_any_call() {
    let (code, printed) =
        update(&format!("{SITE}  migrate: {{image: 'app:1', placement: n-1, job: true}}\n"), "none");
    assert_eq!(code, Some(1), "{printed}");
    assert!(
        printed.contains("migrate") && printed.contains("rancher-gen deploy") && !printed.contains("step n-"),
        "{printed}"
    );
}
