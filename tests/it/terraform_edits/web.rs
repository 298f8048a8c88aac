//! `examples/web-aws`: its answers, and the steps that `plan` prints for edits.

use crate::support::cli::{assert_says, rancher_gen};
use crate::support::examples::{top, web_aws};
use crate::support::fixtures::terraform_edits::{Project, edited};

#[test]
fn the_example_gives_the_answers_of_its_readme() {
    for (command, answer) in [
        ("validate topology.yaml", "no findings"),
        ("reach topology.yaml internet store", "`store` has no public address"),
        ("reach topology.yaml internet nginx", "only through load balancer front:443"),
        ("simulate topology.yaml --fail eu-west-1b", "all stays available; confirmed writes are at risk"),
        ("simulate topology.yaml --fail store", "front:443 0 of 2 lost"),
    ] {
        let ran = rancher_gen(&top().join("examples/web-aws"), &command.split(' ').collect::<Vec<_>>());
        assert_says(&(ran.out + &ran.err), answer);
    }
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn plan_prints_the_steps_that_an_edit_needs() {
    let (project, old) = (Project::new(), web_aws());
    for (edits, present, absent) in [
        (&[("redis-7.1", "redis-7.0")][..], "/update.py", "Parameter Store"),
        (&[("postgres-17", "postgres-18")], "stopped and started", "update.py"),
        (&[("shlink: {", "other: {")], "/update.py", "Parameter Store"),
        (&[("shlink: {", "other: {"), ("DB_PASSWORD", "OTHER")], "/update.py", "Parameter Store"),
        (&[("DB_PASSWORD", "OTHER")], "put the secret OTHER", "STOP"),
        (&[("cache", "locks")], "/update.py", "HOST_OF_LOCKS"),
        (&[("count: 2", "count: 3")], "firewalls block web-3", "STOP"),
        (&[("10.50.2.11", "10.50.2.12")], "block web-2, so they open first", "restarts"),
        (&[("count: 3", "count: 4")], "nginx for new files", "block"),
    ] {
        let plan = project.compare(&["plan"], &old, &edited(&old, edits));
        assert!(plan.contains(present) && !plan.contains(absent), "{edits:?}\n{plan}");
    }
}
