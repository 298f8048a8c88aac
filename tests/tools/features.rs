//! A crate that depends on the library does not have to compile what only the program uses.

use std::collections::BTreeSet;
use std::process::Command;

use crate::support::examples::top;
use crate::support::tools::run;

#[test]
fn only_the_feature_cli_has_the_crates_of_the_program() {
    let with_cli = dependencies(&[]);
    let without_cli = dependencies(&["--no-default-features"]);
    for name in ["clap", "clap_complete", "console", "indicatif", "oxhttp", "signal-hook"] {
        assert!(with_cli.contains(name), "the program no longer uses {name}");
        assert!(!without_cli.contains(name), "the library depends on {name}");
    }
}

#[test]
fn a_program_that_only_renders_has_no_crate_for_deployment_or_import() {
    let only_rendering = dependencies(&["--no-default-features"]);
    for (feature, name) in [("deploy", "humantime"), ("deploy", "tempfile"), ("import", "percent-encoding")] {
        assert!(dependencies(&["--no-default-features", "--features", feature]).contains(name), "{name}");
        assert!(!only_rendering.contains(name), "{name}");
    }
}

/// Returns the names of the packages that a build of rancher-gen compiles.
fn dependencies(options: &[&str]) -> BTreeSet<String> {
    let tree = run(Command::new("cargo")
        .args(["tree", "--frozen", "--package", "rancher-gen", "--edges", "no-dev", "--prefix", "none"])
        .args(options)
        .current_dir(top()));
    tree.lines().filter_map(|line| line.split(' ').next()).map(str::to_owned).collect()
}
