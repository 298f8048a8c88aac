//! Private subnets, NAT gateways, VPC endpoints, roles and the bastion. `terraform_edits/private.rs` applies them.

mod answers;
mod logins;

use crate::support::cli::{Ran, rancher_gen};
use crate::support::fixtures::vpc::{Edit, SHOP, edited};

const SINGLE: Edit<'_> = ("nat: per-zone", "nat: single");

/// Runs a command in a folder with the files `old` and `new`, and checks a phrase of its output.
#[track_caller]
fn says(edits: &[Edit<'_>], command: &str, phrase: &str) -> Ran {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("old"), SHOP).unwrap();
    std::fs::write(folder.path().join("new"), edited(edits)).unwrap();
    let ran = rancher_gen(folder.path(), &command.split(' ').collect::<Vec<_>>());
    let words: Vec<&str> = ran.out.split_whitespace().chain(ran.err.split_whitespace()).collect();
    assert!(words.join(" ").contains(phrase), "{phrase}\n{}{}", ran.out, ran.err);
    ran
}
