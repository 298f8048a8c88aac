//! External programs for the tests. A missing program fails the test with the command that installs it.

use std::ffi::OsStr;
use std::io::Write as _;
use std::path::PathBuf;
use std::process::{Command, Output, Stdio};

use super::examples::top;

/// Returns the path of a file that `tests/install` put into `.tools`.
pub fn installed(name: &str) -> PathBuf {
    let path = top().join(".tools").join(name);
    assert!(path.exists(), "{} is missing; install it with: tests/install", path.display());
    path
}

/// The release whose program the default suites have.
pub const NEWEST_RELEASE: &str = "0.1.6";

/// Returns the program of a release. A test that needs an older one belongs to a suite that installs `released-older`.
pub fn released_program(version: &str) -> PathBuf {
    match version {
        NEWEST_RELEASE => installed(&format!("released/{version}/rancher-gen")),
        "0.1.0" => installed("released-older/rancher-gen"),
        _ => installed(&format!("released-older/{version}/rancher-gen")),
    }
}

/// A program from PATH, or from `.tools/bin`.
pub fn program(name: &str) -> Command {
    let own = top().join(".tools/bin").join(name);
    let on_path = || {
        let path = std::env::var_os("PATH").unwrap_or_default();
        std::env::split_paths(&path)
            .chain(["/usr/sbin".into(), "/sbin".into()])
            .map(|folder| folder.join(name))
            .find(|file| file.is_file())
    };
    let found = if own.exists() { Some(own) } else { on_path() };
    Command::new(found.unwrap_or_else(|| panic!("{name} is missing; install it with: tests/install")))
}

/// The Python that has the tests' packages.
pub fn python() -> Command {
    Command::new(installed("python/bin/python"))
}

/// Runs a command, asserts success and returns its standard output.
#[track_caller]
pub fn run(command: &mut Command) -> String {
    let output = command.output().unwrap();
    assert_success(command, &output);
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// Like [`run`], with `input` on standard input.
#[track_caller]
pub fn feed(command: &mut Command, input: &str) -> String {
    let mut child =
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let mut stdin = child.stdin.take().unwrap();
    let input = input.to_owned();
    let writer = std::thread::spawn(move || {
        let _ = stdin.write_all(input.as_bytes());
    });
    let output = child.wait_with_output().unwrap();
    writer.join().unwrap();
    assert_success(command, &output);
    String::from_utf8_lossy(&output.stdout).into_owned()
}

#[track_caller]
fn assert_success(command: &Command, output: &Output) {
    let words: Vec<_> = command.get_args().map(OsStr::to_string_lossy).collect();
    assert!(
        output.status.success(),
        "{} {} ended with {}\n{}{}",
        command.get_program().to_string_lossy(),
        words.join(" "),
        output.status,
        String::from_utf8_lossy(&output.stdout),
        String::from_utf8_lossy(&output.stderr),
    );
}

/// Counts the schema violations in `printed`. The schema itself is validated too.
pub fn against_schema(schema: &serde_json::Value, printed: &serde_json::Value) -> usize {
    let script = "
import json, sys
from jsonschema import Draft202012Validator
asked = json.load(sys.stdin)
Draft202012Validator.check_schema(asked['schema'])
print(len(list(Draft202012Validator(asked['schema']).iter_errors(asked['printed']))))
";
    let asked = serde_json::json!({"schema": schema, "printed": printed}).to_string();
    feed(python().args(["-c", script]), &asked).trim().parse().unwrap()
}
