//! The workflows for GitHub Actions in the CI guide, and those of this repository.

use crate::support::cli::rancher_gen;
use crate::support::tools::{feed, program};

fn workflows() -> Vec<&'static str> {
    let blocks =
        include_str!("../../docs/guides/ci.md").split("```").filter_map(|block| block.strip_prefix("yaml\n"));
    let all: Vec<&str> = blocks.filter(|block| block.contains("\njobs:\n")).collect();
    assert_eq!(all.len(), 4);
    all
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn actionlint_accepts_the_workflows() {
    let own = [
        include_str!("../../.github/workflows/release.yaml"),
        include_str!("../../.github/workflows/nightly.yaml"),
        include_str!("../../.github/workflows/pull-request.yaml"),
        include_str!("../../.github/workflows/site.yaml"),
    ];
    for workflow in workflows().into_iter().chain(own) {
        feed(
            program("actionlint").arg("-shellcheck").arg(program("shellcheck").get_program()).arg("-"),
            workflow,
        );
    }
}

#[test]
fn the_commands_of_the_workflows_lack_only_their_file() {
    let (folder, text) = (tempfile::tempdir().unwrap(), workflows().concat());
    let lines = text.lines().map(|line| line.trim().trim_start_matches("- run: "));
    let commands: Vec<&str> =
        lines.filter_map(|line| line.strip_prefix("rancher-gen ")?.split(" >").next()).collect();
    assert_eq!(commands.len(), 6);
    for command in commands {
        let ran = rancher_gen(folder.path(), &command.split(' ').collect::<Vec<_>>());
        assert!(ran.err.contains("cluster.yaml") && !ran.err.contains("Usage"), "{command}: {ran:?}");
    }
}
