//! Fails each question to Docker and systemd in turn. The action has to stop, or to reach the same state as without the failure.

mod mesh;

use std::fs;
use std::path::Path;

use crate::support::edit::Edit as _;
use crate::support::examples::top;
use crate::support::machine::{Machine, Snapshot, rendered};
use crate::support::tools::{program, run};

const SERVICES: &str = "
name: club
nodes: {app: {os: debian-12, engine: docker-1.12.6, hosts: {mgmt-host-1: 172.22.1.210}}}
services:
  db: {image: 'app:1', volumes: '/var/lib/db:/data'}
  files: {image: 'app:1', volumes: 'files:/data'}
  report: {image: 'app:1', schedule: '@daily'}
";

const LEAVING: &str = "  cache: {image: 'app:1'}\n";
const INSTALLER: &str = "/var/lib/rancher-gen/folder/install.sh";
const OUTPUTS: [&str; 3] = ["compose", "systemd", "install"];

/// The folders that an action can change.
const FOLDERS: [&str; 5] = ["etc/rancher-gen", "etc/systemd", "var-lib", "run", "active"];

#[derive(Debug, PartialEq)]
struct Outcome {
    succeeds: bool,
    output: String,
    changes: String,
    files: Snapshot,
}

/// Returns a node that runs the services, and has the folder of a version without `cache`.
fn installed_node() -> Machine {
    let machine = Machine::new();
    let bin = machine.path("bin");
    fs::rename(bin.join("systemctl"), bin.join("reliable-systemctl")).unwrap();
    for (source, name) in
        [("docker", "reliable-docker"), ("unreliable", "docker"), ("unreliable", "systemctl")]
    {
        fs::copy(top().join("tests/data/installer").join(source), bin.join(name)).unwrap();
    }
    let anonymous = format!("true /var/lib/docker/volumes/{}", "a".repeat(64));
    for (path, text) in [
        ("var-lib/docker/db", "true /var/lib/db"),
        ("var-lib/docker/files", "true /var/lib/docker/volumes/files"),
        ("var-lib/docker/cache", &anonymous),
        ("var-lib/docker/volumes/files/upload", "1"),
        ("var-lib/db/rows", "1"),
        ("active/docker.service", ""),
    ] {
        fs::create_dir_all(machine.path(path).parent().unwrap()).unwrap();
        fs::write(machine.path(path), format!("{text}\n")).unwrap();
    }
    let first = rendered(&format!("{SERVICES}{LEAVING}"), &OUTPUTS, None, &machine.out());
    let installation = perform(&machine, &format!("bash {}/install.sh", first.display()), 0);
    assert!(installation.succeeds, "{}", installation.output);
    rendered(&SERVICES.edited("app:1", "app:2"), &OUTPUTS, None, &machine.out());
    machine
}

fn perform(machine: &Machine, commands: &str, failing: usize) -> Outcome {
    let logs = machine.path("logs");
    fs::create_dir_all(&logs).unwrap();
    for name in ["questions", "changes"] {
        fs::write(logs.join(name), "").unwrap();
    }
    let mut command = machine.command("bash");
    command.args(["-c", commands]).env("LOGS", &logs).env("FAILING", failing.to_string());
    let output = command.env("NEW", machine.out().join("nodes/mgmt-host-1/install.sh")).output().unwrap();
    // A copy of a folder has another time of birth.
    let mut files = machine.state();
    files.remove(Path::new("var-lib/rancher-gen/identities"));
    Outcome {
        succeeds: output.status.success(),
        output: String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned(),
        changes: fs::read_to_string(logs.join("changes")).unwrap(),
        files,
    }
}

/// Runs `setup` without failures, and then `action` with each of its questions failing. An expected failure is a refusal.
fn fail_each_question(setup: &str, action: &str, succeeds: bool) {
    let machine = installed_node();
    assert!(perform(&machine, setup, 0).succeeds, "{setup}");
    // The folders with data stay in place, because a copy would not be the recorded one.
    let tar = |options: &str| {
        run(program("tar").current_dir(machine.path("")).args([options, "before.tar"]).args(FOLDERS))
    };
    tar("-cf");
    let reset = || {
        let script = "rm -rf etc/{rancher-gen,systemd} var-lib/rancher-gen run/* active/*
            find var-lib/docker -maxdepth 1 -type f -delete; rm -f var-lib/listed
            tar -xf before.tar --skip-old-files";
        run(program("bash").current_dir(machine.path("")).args(["-ec", script]));
    };
    let usual = perform(&machine, action, 0);
    assert_eq!(usual.succeeds, succeeds, "{action}: {}", usual.output);
    let questions = fs::read_to_string(machine.path("logs/questions")).unwrap();
    assert!(!questions.is_empty(), "{action} asks nothing");
    for (position, question) in questions.lines().enumerate() {
        reset();
        let outcome = perform(&machine, action, position + 1);
        let has_stopped = !outcome.succeeds && usual.changes.starts_with(&outcome.changes);
        let is_same =
            (outcome.succeeds, &outcome.changes, &outcome.files) == (succeeds, &usual.changes, &usual.files);
        assert!(
            has_stopped || is_same,
            "{action}\nafter `{question}`:\n{}\n{}\nusually:\n{}",
            outcome.output,
            outcome.changes,
            usual.changes
        );
        if has_stopped && succeeds {
            assert!(
                outcome.output.contains("does not answer") || outcome.output.contains("cannot tell"),
                "{question}: {}",
                outcome.output
            );
        }
    }
}

#[test]
fn an_update() {
    fail_each_question("true", "bash $NEW", true);
}

#[test]
fn an_update_on_an_emptied_volume() {
    fail_each_question("cd /var/lib/docker/volumes; mv files before; mkdir files", "bash $NEW", false);
}

#[test]
fn the_sending_of_data() {
    fail_each_question("true", &format!("bash {INSTALLER} --send files >/dev/null"), true);
}

#[test]
fn the_fence_after_a_move() {
    let setup = format!("bash {INSTALLER} --send /var/lib/db >/dev/null");
    fail_each_question(&setup, &format!("bash {INSTALLER} --moved db /var/lib/db"), true);
}

#[test]
fn a_copy_onto_data_in_use() {
    fail_each_question("true", &format!("bash {INSTALLER} --receive files </dev/null"), false);
}

#[test]
fn the_list_of_data() {
    fail_each_question("true", &format!("bash {INSTALLER} --data >/var/lib/listed"), true);
}

#[test]
fn a_restart() {
    fail_each_question("true", &format!("bash {INSTALLER} --maintain restart=db"), true);
}

#[test]
fn the_records_after_a_deployment() {
    fail_each_question(
        "true",
        &format!("printf '%s\\n' installed keep-builds images | bash {INSTALLER} --record"),
        true,
    );
}

#[test]
fn the_removal() {
    fail_each_question("true", "bash $NEW --uninstall", true);
}

#[test]
fn the_guard_before_a_start_on_an_emptied_volume() {
    let setup = "cd /var/lib/docker/volumes; mv files before; mkdir files";
    fail_each_question(setup, "bash /etc/rancher-gen/guard.sh may-start files", false);
}

#[test]
fn without_docker_a_node_reports_and_gets_its_files() {
    let machine = installed_node();
    let silent = "#!/bin/bash\necho 'Cannot connect to the Docker daemon' >&2; exit 1\n";
    fs::write(machine.path("bin/reliable-docker"), silent).unwrap();
    let succeeds = |options: &str| perform(&machine, &format!("bash $NEW {options}"), 0).succeeds;
    let problems = perform(&machine, &format!("bash {INSTALLER} --problems"), 0);
    assert!(
        problems.succeeds && problems.output.contains("db is not healthy: Docker does not answer"),
        "{}",
        problems.output
    );
    assert_eq!([succeeds("--status"), succeeds("--inspect"), succeeds("")], [true, false, false]);
    let compose_file = || fs::read_to_string(machine.path("etc/rancher-gen/compose.yaml")).unwrap();
    assert!(compose_file().contains("app:1"));

    // If Docker is down, the new files can be its repair.
    fs::remove_file(machine.path("active/docker.service")).unwrap();
    assert_eq!([succeeds("--status"), succeeds("--inspect"), succeeds("")], [true, true, false]);
    assert!(!succeeds("--uninstall") && compose_file().contains("app:2"));
}
