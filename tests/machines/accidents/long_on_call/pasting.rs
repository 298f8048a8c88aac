//! A tired operator, who pastes the first advised command and reads nothing else.

use std::path::Path;
use std::process::Stdio;

use serde_json::Value;

use crate::accidents::tell;
use crate::support::cluster::Cluster;

const MOST_COMMANDS: usize = 3;

#[derive(Debug, PartialEq)]
pub(super) enum Outcome {
    Healthy,
    /// The output that asks the user to look, or to decide.
    Decision(String),
}

/// Runs a subcommand with a file, and then each first advice. After a command that succeeds, `status` has the next one.
pub(super) fn follow(cluster: &Cluster, subcommand: &str, file: &str) -> Outcome {
    let status = format!("rancher-gen status {file} --ssh-config ssh_config");
    let mut command = format!("rancher-gen {subcommand} {file} --ssh-config ssh_config");
    let mut pasted = 0;
    loop {
        let (succeeded, printed, advice) = run(cluster, &command);
        if succeeded && command == status {
            return Outcome::Healthy;
        }
        if succeeded {
            command.clone_from(&status);
            continue;
        }
        if advice["effect"] != "repairs" {
            assert_ne!(advice["effect"], "discards", "{printed}");
            return Outcome::Decision(printed);
        }

        pasted += 1;
        assert!(pasted <= MOST_COMMANDS, "the advice does not help: {command}\n{printed}");
        let start = if command == status { "next" } else { advice["purpose"].as_str().unwrap() };
        let line = printed.lines().map(str::trim).find(|line| line.starts_with(start)).expect(&printed);
        tell(&format!("    {line}"));
        let words = line.split_once(": ").unwrap().1;
        if let Some(node) = advice["action"]["run-on-node"]["node"].as_str() {
            cluster.run(node, &format!("{words} || true"));
            command.clone_from(&status);
        } else if advice["action"]["add"].is_string() {
            command = format!("{command} {words}");
        } else {
            words.clone_into(&mut command);
        }
    }
}

/// Returns whether a command has succeeded, its text, and its first advice as JSON.
fn run(cluster: &Cluster, command: &str) -> (bool, String, Value) {
    let shell = |line: &str| {
        let folder = Path::new(env!("CARGO_BIN_EXE_rancher-gen")).parent().unwrap();
        let mut bash = cluster.operator.command("bash");
        bash.args(["-c", &format!("PATH=$0:$PATH; {line}")]).arg(folder).current_dir(cluster.desk());
        bash.stdin(Stdio::null()).output().unwrap()
    };
    let json = |bytes: &[u8]| serde_json::from_slice::<Value>(bytes).unwrap_or_default();
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    if command.starts_with("rancher-gen status") || command.starts_with("rancher-gen run") {
        let output = shell(&format!("{command} 2>&1"));
        let mut advice = Value::Null;
        if !output.status.success() {
            advice = json(&shell(&format!("{command} --format json")).stdout)["advice"][0].clone();
        }
        return (output.status.success(), text(&output.stdout), advice);
    }
    let output = shell(&format!("{command} --yes --format json"));
    (output.status.success(), text(&output.stderr), json(&output.stdout)["obstacles"][0]["advice"][0].clone())
}
