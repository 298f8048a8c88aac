//! The user, the time and the Git commit of a deployment.

use std::path::Path;
use std::process::{Command, Output};
use std::time::SystemTime;

use rancher_topology::Topology;

use super::{DIRTY, Deployment};
use crate::deploy::request::{Options, Request};

/// The variables in which GitHub Actions and GitLab CI name the person behind a run.
const ACTORS: [&str; 2] = ["GITHUB_ACTOR", "GITLAB_USER_LOGIN"];

/// Returns the entry of the history for a deployment that starts now.
pub(in crate::deploy) fn deployment(topology: &Topology, request: &Request, options: &Options) -> Deployment {
    Deployment {
        who: Some(actor_in_ci().unwrap_or_else(user)),
        time: Some(humantime::format_rfc3339_seconds(SystemTime::now()).to_string()),
        commit: options.repository.as_deref().and_then(commit),
        is_rollback: request.is_rollback(),
        restores: request.restored_services().to_vec(),
        ..Deployment::of(topology)
    }
}

/// Returns the names of the user and of this machine.
pub(in crate::deploy) fn user() -> String {
    format!("{}@{}", name_from("id", "-un"), name_from("uname", "-n"))
}

/// Returns true if a checkout certainly lacks a commit. A shallow clone cannot tell.
pub(in crate::deploy) fn lacks(folder: &Path, commit: &str) -> bool {
    let commit = commit.trim_end_matches(DIRTY);
    // The text comes from a node.
    if !commit.bytes().all(|byte| byte.is_ascii_hexdigit()) {
        return false;
    }
    let ancestry = git(folder, &["merge-base", "--is-ancestor", commit, "HEAD"]);
    if ancestry.is_none_or(|output| output.status.success()) {
        return false;
    }
    let shallowness = git(folder, &["rev-parse", "--is-shallow-repository"]);
    shallowness.is_some_and(|output| output.stdout.starts_with(b"false"))
}

pub(in crate::deploy) fn git(folder: &Path, arguments: &[&str]) -> Option<Output> {
    Command::new("git").arg("-C").arg(folder).args(arguments).output().ok()
}

fn actor_in_ci() -> Option<String> {
    let mut names = ACTORS.iter().filter_map(|variable| std::env::var(variable).ok());
    let name = names.find(|name| !name.is_empty())?;
    Some(format!("{} (CI)", name.replace(char::is_control, "")))
}

/// Returns the name that a program prints.
fn name_from(program: &str, option: &str) -> String {
    let text = Command::new(program).arg(option).output().map_or_default(|output| output.stdout);
    let name = String::from_utf8_lossy(&text).replace(char::is_control, "");
    if name.is_empty() { "unknown".to_owned() } else { name }
}

fn commit(folder: &Path) -> Option<String> {
    let output =
        git(folder, &["describe", "--always", "--abbrev=64", "--exclude=*", &format!("--dirty={DIRTY}")])?;
    if !output.status.success() {
        return None;
    }
    Some(String::from_utf8_lossy(&output.stdout).trim().to_owned())
}
