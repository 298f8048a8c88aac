//! `tests/touched` finds the tests for a change, and `tests/subjects` names only files and tests that exist.

use std::fs;
use std::process::Command;

use crate::support::examples::top;
use crate::support::tools::{feed, program, run};

fn touched(files: &str) -> String {
    let printed = feed(Command::new(top().join("tests/touched")).arg("-"), files);
    printed.lines().filter_map(|line| line.split(' ').next()).collect::<Vec<_>>().join(" ")
}

#[test]
fn a_change_needs_the_tests_of_its_subject() {
    for (files, words) in [
        ("", ""),
        ("docs/operation/alerts.md", "plain tools:manual tools:readme"),
        ("tests/it/plan.rs", "linters plain"),
        ("templates/mesh/mesh.sh", "kernel labs linters long-labs:mesh plain tools"),
        ("tests/machines/patroni.rs\nREADME.md", "kernel labs linters long-labs:patroni plain tools"),
        (
            "templates/terraform/nodes.tf.j2",
            "kernel labs linters plain provider scanners tools versions:terraform_edits",
        ),
    ] {
        assert_eq!(touched(files), words, "{files}");
    }
}

#[test]
fn each_entry_of_the_subjects_has_files_and_tests() {
    let [subjects, suites] =
        ["tests/subjects", "tests/suites"].map(|path| fs::read_to_string(top().join(path)).unwrap());
    for line in subjects.lines().filter(|line| !line.starts_with('#')) {
        for word in line.split_whitespace() {
            if line.starts_with(' ') {
                let files = run(program("git")
                    .args(["ls-files", "--cached", "--others", "--", word])
                    .current_dir(top()));
                assert!(!files.is_empty(), "no file matches {word}");
                continue;
            }
            let (suite, prefix) = word.split_once(':').unwrap_or((word, ""));
            let section = suites.split("\n\n").find(|section| section.starts_with(&format!("{suite} ")));
            let module = prefix.split("::").next().unwrap();
            assert!(
                section.is_some_and(|section| section.contains(&format!(" {module}"))),
                "no test matches {word}"
            );
        }
    }
}
