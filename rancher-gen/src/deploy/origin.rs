//! The user, the time and the Git commit of a deployment.

use std::path::Path;
use std::process::{Command, Output};
use std::time::SystemTime;

use rancher_topology::Topology;

use super::history::Deployment;
use super::holder;
use super::options::Options;
use super::version::DIRTY;

/// The variables in which GitHub Actions and GitLab CI name the person behind a run.
const ACTORS: [&str; 2] = ["GITHUB_ACTOR", "GITLAB_USER_LOGIN"];

/// Returns the entry of the history for a deployment that starts now.
pub(super) fn deployment(topology: &Topology, options: &Options) -> Deployment {
    let actor = ACTORS.iter().find_map(|name| std::env::var(name).ok().filter(|name| !name.is_empty()));
    Deployment {
        who: Some(
            actor.map_or_else(holder::user, |name| format!("{} (CI)", name.replace(char::is_control, ""))),
        ),
        time: Some(humantime::format_rfc3339_seconds(SystemTime::now()).to_string()),
        commit: options.repository.as_deref().and_then(commit),
        is_rollback: options.rolls_back(),
        restores: options.restore.clone(),
        ..Deployment::of(topology)
    }
}

fn commit(folder: &Path) -> Option<String> {
    let output =
        git(folder, &["describe", "--always", "--abbrev=64", "--exclude=*", &format!("--dirty={DIRTY}")])?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

/// Returns true if a checkout certainly lacks a commit. A shallow clone cannot tell.
pub(super) fn lacks(folder: &Path, commit: &str) -> bool {
    let commit = commit.trim_end_matches(DIRTY);
    // The text comes from a node.
    commit.bytes().all(|byte| byte.is_ascii_hexdigit())
        && git(folder, &["merge-base", "--is-ancestor", commit, "HEAD"])
            .is_some_and(|own| !own.status.success())
        && git(folder, &["rev-parse", "--is-shallow-repository"])
            .is_some_and(|own| own.stdout.starts_with(b"false"))
}

pub(super) fn git(folder: &Path, arguments: &[&str]) -> Option<Output> {
    Command::new("git").arg("-C").arg(folder).args(arguments).output().ok()
}
