//! A user's machine: a network namespace with its own Docker, which has the base of the nodes and no way to pull an image.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;

use crate::support::edit::Edit as _;
use crate::support::engine::Engine;
use crate::support::examples::top;
use crate::support::tools::{against_schema, feed, installed, program, run};

pub(super) struct Laptop {
    pub(super) engine: Engine,
    home: tempfile::TempDir,
}

impl Laptop {
    /// Returns a machine whose first trial installs the packages of the nodes, as a user's does.
    pub(super) fn new() -> Self {
        Self::with_base("trial/base.tar")
    }

    /// Returns a machine whose trials start sooner. Its nodes can install only a database and the mesh.
    pub(super) fn with_installed_packages() -> Self {
        Self::with_base("trial-installed/base.tar")
    }

    fn with_base(archive: &str) -> Self {
        let laptop = Self { engine: Engine::new(), home: tempfile::tempdir().unwrap() };
        fs::create_dir(laptop.project()).unwrap();
        laptop.import(archive, "debian:13");
        laptop
    }

    pub(super) fn project(&self) -> PathBuf {
        self.home.path().join("project")
    }

    pub(super) fn state(&self) -> PathBuf {
        self.home.path().join("state")
    }

    pub(super) fn copy_example(&self, name: &str) {
        run(program("cp").arg("-rT").arg(top().join("examples").join(name)).arg(self.project()));
    }

    pub(super) fn write(&self, path: &str, text: &str) {
        fs::write(self.project().join(path), text).unwrap();
    }

    pub(super) fn read(&self, path: &str) -> String {
        fs::read_to_string(self.project().join(path)).unwrap()
    }

    #[track_caller]
    pub(super) fn edit(&self, path: &str, old: &str, new: &str) {
        let text = self.read(path);
        self.write(path, &text.edited(old, new));
    }

    pub(super) fn import(&self, archive: &str, image: &str) {
        self.engine.docker(&["import", installed(archive).to_str().unwrap(), image]);
    }

    /// Builds an image from lines of a Dockerfile. It starts from Python, PostgreSQL, Redis and BusyBox.
    pub(super) fn build(&self, image: &str, lines: &str, context: &Path) {
        if self.engine.docker(&["images", "-q", "servers"]).is_empty() {
            self.import("trial/servers.tar", "servers");
        }
        let mut build = self.engine.command("docker");
        feed(build.args(["build", "-t", image, "-f", "-"]).arg(context), &format!("FROM servers\n{lines}\n"));
    }

    /// Builds an image that runs a script. Without a command, the script gets the word `true`.
    pub(super) fn build_script(&self, image: &str, script: &str, lines: &str) {
        let context = tempfile::tempdir().unwrap();
        fs::write(context.path().join("script"), script).unwrap();
        let start = "COPY script /\nRUN chmod +x /script\nENTRYPOINT [\"/script\"]\nCMD [\"true\"]";
        self.build(image, &format!("{start}\n{lines}"), context.path());
    }

    pub(super) fn build_application(&self, repository: &str, version: &str) {
        let script = include_str!("application").replace("VERSION", version);
        let migration =
            "RUN mkdir /migrations && echo 'create table orders (id int)' >/migrations/001_orders.sql";
        self.build_script(&format!("{repository}:{version}"), &script, migration);
    }

    /// Builds the stand-in for PostgreSQL or Redis.
    pub(super) fn build_database(&self, image: &str) {
        // The user `postgres` has its database already.
        let script = include_str!("../backups/entrypoint")
            .replace("  createdb", "  [ $POSTGRES_USER = postgres ] || createdb");
        self.build_script(image, &script, "ENV POSTGRES_USER=postgres");
    }

    pub(super) fn shell(&self, line: &str) -> Command {
        let folder = Path::new(env!("CARGO_BIN_EXE_rancher-gen")).parent().unwrap();
        let mut command = self.engine.command("nsenter");
        command.arg(format!("--net=/run/netns/{}", self.engine.network.name));
        command.args(["bash", "-c", &format!("PATH=$0:$PATH; {line}")]).arg(folder);
        command.current_dir(self.project()).env("XDG_STATE_HOME", self.state());
        command
    }

    /// Runs rancher-gen, and returns both streams.
    #[track_caller]
    pub(super) fn ends_with(&self, code: i32, words: &str) -> String {
        let output = self.shell(&format!("rancher-gen {words} 2>&1")).output().unwrap();
        let printed = String::from_utf8_lossy(&output.stdout).into_owned();
        assert_eq!(output.status.code(), Some(code), "{words}:\n{printed}");
        printed
    }

    /// Runs the first command that `trial up` has printed for a program, with further arguments.
    #[track_caller]
    pub(super) fn follow(&self, directions: &str, program: &str, more: &str) -> String {
        let joined = directions.replace("\\\n", "");
        let line = joined.lines().find(|line| line.starts_with(&format!("  {program} "))).expect(directions);
        run(&mut self.shell(&format!("{line} {more}")))
    }

    #[track_caller]
    pub(super) fn page(&self, directions: &str) -> String {
        self.follow(directions, "curl", "--silent --show-error --fail")
    }

    /// Runs the drill, and returns a line for each check.
    #[track_caller]
    pub(super) fn drill(&self, code: i32) -> String {
        let output = self.shell("rancher-gen trial drill --format json").output().unwrap();
        let [json, progress] = [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes));
        assert_eq!(output.status.code(), Some(code), "{progress}{json}");
        let report: Value = serde_json::from_str(&json).expect(&progress);
        let schema = serde_json::from_str(&run(&mut self.shell("rancher-gen schema drill"))).unwrap();
        assert_eq!(against_schema(&schema, &report), 0);
        let row = |check: &Value| {
            ["kind", "subject", "result", "found"].map(|key| check[key].as_str().unwrap()).join(" | ") + "\n"
        };
        report["checks"].as_array().unwrap().iter().map(row).collect()
    }
}
