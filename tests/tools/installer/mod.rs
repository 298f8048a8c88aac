//! The functions and the actions of `install.sh`, without root: its folders are temporary, and functions stand in for Docker and systemd.

mod acme;
mod backups;
mod clients;
mod decisions;
mod definitions;
mod functions;
mod health;
mod identities;
mod kubernetes;
mod migrations;
mod moves;
mod ports;
mod problems;
mod promises;
mod structure;
mod syntax;
mod traffic;
mod upkeep;
mod versions;

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use rancher_gen::template::Templates;

use crate::support::examples::top;
use crate::support::tools::{program, run};

/// Docker has no containers, and systemd no units. Both note their calls.
const STUBS: &str = r#"
docker() { echo "docker $*" >>"$HERE/calls"; }
systemctl() { echo "systemctl $*" >>"$HERE/calls"; [ "$1" != -q ] || [ "$2" = is-enabled ] || return 3; }
"#;

struct Node(tempfile::TempDir);

impl Node {
    fn new() -> Self {
        let node = Self(tempfile::tempdir().unwrap());
        let templates = Templates::from_dir(&top().join("templates")).unwrap();
        let mut script = templates.render("install/install.sh.j2", &()).unwrap();
        for folder in ["/etc/", "/var/lib/", "/run/"] {
            script = script.replace(&format!("={folder}"), &format!("={}{folder}", node.0.path().display()));
            fs::create_dir_all(node.path(&folder[1..])).unwrap();
        }
        fs::create_dir(node.path("installer")).unwrap();
        fs::write(node.path("install.sh"), script).unwrap();
        node.write("node.conf", "NODE=n-1 ADDRESSES=10.0.0.1 MODES=managed\n");
        node
    }

    fn path(&self, below: &str) -> PathBuf {
        self.0.path().join(below)
    }

    fn write(&self, path: &str, text: &str) {
        fs::create_dir_all(self.path(path).parent().unwrap()).unwrap();
        fs::write(self.path(path), self.placed(text)).unwrap();
    }

    /// Replaces `~` with the node's folder.
    fn placed(&self, text: &str) -> String {
        text.replace('~', self.0.path().to_str().unwrap())
    }

    /// Returns the arguments of Bash for commands that can call all functions of the installer.
    fn arguments(&self, commands: &str) -> [String; 2] {
        let start = "export LC_ALL=C; . ./install.sh; read_settings; exec 2>&1";
        ["-c".to_owned(), format!("{start}\n{STUBS}\nread_installed\n{}\ntrue", self.placed(commands))]
    }

    /// Runs a program in the node's folder, and returns its output with `~` for that folder.
    #[track_caller]
    fn output(&self, command: &mut Command) -> String {
        run(command.current_dir(self.0.path()))
            .replace(self.0.path().to_str().unwrap(), "~")
            .trim_end()
            .to_owned()
    }

    #[track_caller]
    fn run(&self, commands: &str) -> String {
        // A loop that never ends fails the test.
        self.output(program("timeout").args(["300", "bash"]).args(self.arguments(commands)))
    }

    /// Runs the commands of each row in a subshell, and compares their output.
    #[track_caller]
    fn check(&self, setup: &str, table: &[(&str, &str)]) {
        let commands = table.iter().map(|(commands, _)| format!("({commands}\n); echo '<end>'\n"));
        let printed = self.run(&format!("{setup}\n{}", commands.collect::<Vec<_>>().concat()));
        let printed: Vec<&str> = printed.split("<end>").map(str::trim).collect();
        assert_eq!(printed.len(), table.len() + 1, "{printed:?}");
        for ((commands, expected), printed) in table.iter().zip(printed) {
            // `…` stands for any text.
            let mut parts = expected.split('…');
            let rest = parts.next().and_then(|first| printed.strip_prefix(first));
            let rest = parts.fold(rest, |rest, part| {
                if part.is_empty() { rest.map(|_| "") } else { Some(rest?.split_once(part)?.1) }
            });
            assert!(rest == Some(""), "{commands}\nexpected: {expected}\nprinted:  {printed}");
        }
    }
}
