//! The refusals of `trial` before anything starts, with a mock of Docker's client.

#![cfg(unix)]

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;

use crate::support::cli::assert_says;
use crate::support::edit::Edit as _;
use crate::support::examples::top;

const FILE: &str = include_str!("../../examples/rented-servers/topology.yaml");

/// Any other call would start something.
const DOCKER: &str = r#"#!/bin/sh
case $1 in
context) echo "${CONTEXT:-unix:///run/docker.sock}" ;;
info) echo "{\"OSType\": \"${SYSTEM-linux}\", \"MemTotal\": ${MEMORY:-8000000000}, \"SecurityOptions\": [\"$OPTION\"]}" ;;
ps) ;;
*) echo "unexpected call: $*" >&2 && exit 1 ;;
esac
"#;

#[track_caller]
fn refusal(file: &str, words: &str, variable: Option<(&str, &str)>) -> String {
    let folder = tempfile::tempdir().unwrap();
    let docker = folder.path().join("docker");
    fs::write(folder.path().join("topology.yaml"), file).unwrap();
    fs::write(&docker, DOCKER).unwrap();
    fs::set_permissions(&docker, fs::Permissions::from_mode(0o755)).unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_rancher-gen"));
    command.args(words.split(' ')).current_dir(folder.path()).env_clear();
    let output =
        command.env("PATH", folder.path()).env("HOME", folder.path()).envs(variable).output().unwrap();
    let printed = String::from_utf8(output.stderr).unwrap();
    assert!(!output.status.success() && !printed.contains("unexpected call"), "{printed}");
    printed
}

#[test]
fn a_docker_that_cannot_run_a_trial_is_named_before_anything_starts() {
    for (variable, words) in [
        (("PATH", "/nowhere"), "a trial needs Docker"),
        (("DOCKER_HOST", "ssh://root@shop-1"), "Docker at ssh://root@shop-1 can be a real server"),
        (("CONTEXT", "tcp://localhost:2375"), "Docker at tcp://localhost:2375 can be a real server"),
        (("OPTION", "name=rootless"), "cannot run in a rootless Docker"),
        (("SYSTEM", ""), "start Docker"),
        (("MEMORY", "1073741824"), "3 nodes need at least 1280 MiB of memory, and Docker has 1024 MiB"),
    ] {
        assert_says(&refusal(FILE, "trial up", Some(variable)), words);
    }
}

#[test]
fn a_topology_that_cannot_run_in_a_trial_gets_the_reason() {
    let read = |path: &str| fs::read_to_string(top().join(path)).unwrap();
    let digest = format!("postgres:17.6@sha256:{}", "a".repeat(64));
    for (file, words) in [
        (read("templates/init/topology.yaml"), "it is on AWS"),
        (read("examples/rancher-rke2/topology.yaml"), "it has `kubernetes`"),
        (
            read("examples/shop/topology.yaml")
                .edited("count: 2, first-address: 10.70.1.11", "count: 100, first-address: 10.70.1.101"),
            "it has 101 nodes, and the limit is 100",
        ),
        (FILE.edited("product: postgresql", "privileged: true"), "db is `privileged`"),
        (FILE.edited("postgres:17.6", &digest), "has a digest"),
    ] {
        assert_says(&refusal(&file, "status --trial", None), words);
    }
}

/// The test has no `ssh`, so a command that went on to the real nodes would end with another message.
#[test]
fn no_command_falls_back_to_the_real_nodes() {
    for words in [
        "deploy --trial --yes",
        "rollback --trial --yes",
        "restore --trial --yes db",
        "restore --trial db --fetch db.sql",
        "reboot --trial --yes",
        "restart --trial --yes web",
        "uninstall --trial --yes",
        "status --trial",
        "history --trial",
        "logs --trial web",
        "exec --trial web -- true",
        "run --trial nightly",
        "run --trial web -- true",
        "serve --trial --live",
        "trial off data",
        "trial alerts",
        "trial drill",
    ] {
        let printed = refusal(include_str!("../../examples/shop/topology.yaml"), words, None);
        assert_says(&printed, "this file has no running trial");
    }
}

#[test]
fn advice_about_the_command_line_leads_to_the_trial_too() {
    let printed = refusal(include_str!("../../examples/shop/topology.yaml"), "run --trial web", None);
    assert_says(&printed, "rancher-gen exec --trial topology.yaml web");
}
