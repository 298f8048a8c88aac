//! Remote commands with real login shells. A stand-in for ssh starts the shell on this machine, as sshd would.

use std::fs;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::process::{Command, Stdio};

use crate::support::cli::assert_says;
use crate::support::examples::top;
use crate::support::tools::{feed, program, run};

const TOPOLOGY: &str = "name: site
network: {name: lan, cidr: 10.9.0.0/16, subnets: {main: {cidr: 10.9.1.0/24}}}
nodes: {n: {count: 64, first-address: 10.9.1.10, os: debian-13, engine: docker-29}}
services: {web: {image: 'web:1', placement: n}}
";

/// With `-G`, the real ssh only reads its options.
const SSH: &str = r#"[ "$1" != -V ] || exit 0
PATH=${PATH#*:} ssh -G "$@" >/dev/null || exit
SSH_CLIENT=operator exec env -u SHLVL "$LOGIN" -c "${!#}""#;

const DOCKER: &str =
    r#"case $1 in exec) shift 3 && exec "$@" ;; logs) sleep "${PAUSE-0}" && echo line ;; esac"#;

/// Each shell with its start-up file, and the command for its last words.
const SHELLS: [[&str; 3]; 4] = [
    ["bash", ".bashrc", "trap 'echo Bye' EXIT"],
    ["zsh", ".zshenv", "zshexit() { echo Bye; }"],
    ["tcsh", ".tcshrc", "set backslash_quote"],
    ["fish", "fish/config.fish", "function bye --on-event fish_exit; echo Bye; end"],
];

struct Desk(tempfile::TempDir);

impl Desk {
    fn new() -> Self {
        let desk = Self(tempfile::tempdir().unwrap());
        desk.write("site.yaml", TOPOLOGY);
        desk.write("config", "RemoteCommand tmux attach\nRequestTTY force\n");
        for (name, script) in [("ssh", SSH), ("docker", DOCKER), ("id", "echo 0"), ("systemctl", "")] {
            desk.write(&format!("bin/{name}"), &format!("#!/bin/bash\n{script}\n"));
        }
        desk
    }

    fn write(&self, name: &str, text: &str) {
        let path = self.0.path().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(&path, text).unwrap();
        fs::set_permissions(path, fs::Permissions::from_mode(0o755)).unwrap();
    }

    /// Returns a subcommand for the service. Its 128 open files are too few for 64 connections.
    fn command(&self, shell: &str, subcommand: &str) -> Command {
        let (mut command, home) = (program("prlimit"), self.0.path());
        command.args(["--nofile=128", env!("CARGO_BIN_EXE_rancher-gen"), subcommand]);
        command.args(["site.yaml", "web", "--ssh-config", "config"]).current_dir(home).stdin(Stdio::null());
        command.env("PATH", format!("{}/bin:/usr/bin:/bin", home.display()));
        command.env("HOME", home).env("XDG_CONFIG_HOME", home).env("LOGIN", program(shell).get_program());
        command
    }
}

#[test]
fn arguments_and_streams_pass_every_login_shell_unchanged() {
    let all: String = ('\u{1}'..='\u{17f}').collect();
    let words = ["a='x'", r"a\\b\", "it's", "!1 !!", "two\nlines\n", "", r"$HOME `id` \0101 \c %s", &all];
    let desk = Desk::new();
    for [shell, file, farewell] in SHELLS {
        desk.write(file, &format!("printf 'Welcome\\nno line break'\n{farewell}\n"));
        let mut exec = desk.command(shell, "exec");
        exec.args(["--", "bash", "-c", r#"printf '%s|' "$@"; cat"#, "bash"]).args(words);
        assert_eq!(feed(&mut exec, "input"), words.join("|") + "|input", "{shell}");
        let failed = desk.command(shell, "exec").args(["--", "sh", "-c", "exit 7"]).output().unwrap();
        assert_eq!(failed.status.code(), Some(7), "{shell}");
        for option in ["--lines=1", "--follow"] {
            assert_eq!(
                run(desk.command(shell, "logs").args(["--node=n-1", option])),
                "n-1 | line\n",
                "{shell}"
            );
        }
    }
}

#[test]
fn a_login_that_does_not_run_the_command_is_no_success() {
    let desk = Desk::new();
    desk.write(".bashrc", "echo Log in as admin; exit 0");
    for (subcommand, words, code) in [("exec", ["--", "true"], 255), ("logs", ["--node", "n-1"], 1)] {
        let output = desk.command("bash", subcommand).args(words).output().unwrap();
        assert_eq!((output.status.code(), output.stdout.len()), (Some(code), 0));
        assert_says(&String::from_utf8_lossy(&output.stderr), "was not started: Log in as admin");
    }
}

#[test]
fn connections_wait_at_the_limit_of_open_files() {
    let desk = Desk::new();
    assert_eq!(run(desk.command("sh", "logs").env("PAUSE", "3")).matches("| line").count(), 64);
}

#[test]
fn a_node_without_tar_unpacks_its_files_with_python() {
    let desk = Desk::new();
    let unpack = || {
        let script = r#". "$0"; tar -cz bin/id --mtime=@0 | PATH=$PWD/bin unpack out 2>&1 && find out -type f -mtime -1 -perm 755; :"#;
        let functions = top().join("rancher-gen/src/remote/unpack.sh");
        run(program("bash").args(["-c", script]).arg(functions).current_dir(desk.0.path()))
    };
    assert_says(&unpack(), "Install the packages tar and gzip");
    symlink("/usr/bin/python3", desk.0.path().join("bin/python3")).unwrap();
    assert_eq!(unpack(), "out/bin/id\n");
}

#[test]
fn status_shows_the_services_of_a_silent_node_as_unknown() {
    let desk = Desk::new();
    desk.write("bin/ssh", "#!/bin/sh\necho 'No route to host' >&2; exit 255\n");
    let status = |format| {
        let (mut command, home) = (Command::new(env!("CARGO_BIN_EXE_rancher-gen")), desk.0.path());
        command.args(["status", "site.yaml", "--format", format]).current_dir(home);
        let output = command.env("PATH", home.join("bin")).output().unwrap();
        assert_eq!(output.status.code(), Some(1));
        String::from_utf8(output.stdout).unwrap()
    };
    let text = status("human");
    assert!(text.lines().any(|line| line.starts_with("web ") && line.ends_with("UNKNOWN")), "{text}");
    let json: serde_json::Value = serde_json::from_str(&status("json")).unwrap();
    assert_eq!(json["services"], serde_json::json!([]));
    assert_eq!(json["unreported"][0]["state"], "unknown");
}
