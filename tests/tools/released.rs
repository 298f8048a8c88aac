//! Backward compatibility with the released versions: commands, JSON, topology files and rendered trees.
//!
//! The files `COMMIT` in `tests/released` name the releases. `tests/install` builds their programs as the reference.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;

use crate::support::cli::rancher_gen;
use crate::support::examples::top;
use crate::support::fixtures::audit;
use crate::support::fixtures::open_ports::plain;
use crate::support::fixtures::released::SMALL;
use crate::support::tools::{self, installed, program};

/// A topology file that came with a release, and an edit for `diff` and `plan`: its path, the old text and the new text.
type Example = (&'static str, &'static str, &'static str);

const EXAMPLES: [Example; 5] = [
    ("rancher-1-ha-aws/as-written.yaml", "/tcp, from: ", "/udp, from: "),
    ("rancher-1-ha-aws/hardened.yaml", "/tcp, from: ", "/udp, from: "),
    ("init.yaml", "/tcp, from: ", "/udp, from: "),
    ("patroni/topology.yaml", "placement: monitor", "placement: lb-1"),
    ("web-aws/topology.yaml", "count: 3", "count: 2"),
];

struct Release {
    /// Its folder below `tests/released` and `.tools/released`.
    folder: &'static str,
    examples: &'static [Example],
}

const V0_1_0: Release = Release { folder: ".", examples: EXAMPLES.split_at(3).0 };
const V0_1_1: Release = Release { folder: "0.1.1", examples: &EXAMPLES };

impl Release {
    fn path(&self, name: &str) -> PathBuf {
        installed("released").join(self.folder).join(name)
    }

    fn files(&self) -> impl Iterator<Item = String> {
        self.examples.iter().map(|(name, ..)| self.path("examples").join(name).to_str().unwrap().to_owned())
    }

    fn command(&self, folder: &Path, arguments: &[&str]) -> Command {
        let mut command = Command::new(self.path("rancher-gen"));
        command.args(arguments).current_dir(folder);
        command
    }

    /// Asserts that a command still prints every key that this release prints.
    fn assert_json(&self, folder: &Path, command: &str) {
        let arguments: Vec<_> = command.split(' ').chain(["--format", "json"]).collect();
        let before = self.command(folder, &arguments).output().unwrap();
        let before: Value = serde_json::from_slice(&before.stdout).unwrap_or_else(|error| {
            panic!("{command}: {error}\n{}", String::from_utf8_lossy(&before.stderr))
        });
        let after = rancher_gen(folder, &arguments);
        let after: Value = serde_json::from_str(&after.out)
            .unwrap_or_else(|error| panic!("`{command}` prints no JSON any more: {error}\n{}", after.err));
        let (before, after) = (shape(&before), shape(&after));
        let lost: Vec<_> = before.iter().filter(|(path, kind)| !keeps(&after, path, kind)).collect();
        assert!(lost.is_empty(), "`{command}` lost or changed: {lost:#?}");
    }

    /// Runs commands on each example, which is `old.yaml`, and on its edited copy `new.yaml`.
    fn assert_json_of_examples(&self, commands: &[&str]) {
        for (file, (_, from, to)) in self.files().zip(self.examples) {
            let folder = tempfile::tempdir().unwrap();
            // An example can name files beside it.
            for entry in fs::read_dir(Path::new(&file).parent().unwrap()).unwrap().map(Result::unwrap) {
                std::os::unix::fs::symlink(entry.path(), folder.path().join(entry.file_name())).unwrap();
            }
            let text = fs::read_to_string(&file).unwrap();
            assert!(text.contains(from), "{file}");
            fs::write(folder.path().join("new.yaml"), text.replacen(from, to, 1)).unwrap();
            fs::write(folder.path().join("old.yaml"), text).unwrap();
            for command in commands {
                self.assert_json(folder.path(), command);
            }
        }
    }
}

#[test]
fn released_copies_of_the_templates_still_render() {
    for release in [V0_1_0, V0_1_1] {
        let folder = tempfile::tempdir().unwrap();
        let archive = folder.path().join("templates.tar");
        let commit =
            fs::read_to_string(top().join("tests/released").join(release.folder).join("COMMIT")).unwrap();
        tools::run(
            program("git")
                .current_dir(top())
                .args(["archive", "-o"])
                .arg(&archive)
                .args([commit.trim(), "templates"]),
        );
        tools::run(program("tar").current_dir(folder.path()).arg("-xf").arg(&archive));
        fs::write(folder.path().join("small.yaml"), SMALL).unwrap();
        for file in release.files().chain(["small.yaml".to_owned()]) {
            let ran =
                rancher_gen(folder.path(), &["render", &file, "--out", "out", "--templates", "templates"]);
            assert_eq!(ran.code, Some(0), "{}", ran.err);
        }
    }
}

const TOPOLOGY_COMMANDS: [&str; 8] = [
    "validate old.yaml",
    "show old.yaml",
    "flows old.yaml",
    "matrix old.yaml",
    "simulate old.yaml",
    "tighten old.yaml",
    "reach old.yaml internet 10.0.0.0/8 --port 22/tcp",
    "diff old.yaml new.yaml",
];

#[test]
fn json_keeps_every_key_of_0_1_0_with_its_type() {
    V0_1_0.assert_json_of_examples(&TOPOLOGY_COMMANDS);
}

#[test]
fn json_keeps_every_key_of_0_1_1_with_its_type() {
    V0_1_1.assert_json_of_examples(&[TOPOLOGY_COMMANDS.as_slice(), &["plan old.yaml new.yaml"]].concat());
    for command in [
        "flows web-aws/topology.yaml --hops",
        "reach web-aws/topology.yaml internet nginx",
        "reach web-aws/topology.yaml nginx store",
        "simulate patroni/topology.yaml --fail db-1 --fail db-2",
        "products",
        "products etcd",
    ] {
        V0_1_1.assert_json(&V0_1_1.path("examples"), command);
    }
}

#[test]
fn json_about_hosts_keeps_every_released_key_with_its_type() {
    let temporary = audit::folder();
    let folder = temporary.path();
    fs::copy(V0_1_0.path("examples/rancher-1-ha-aws/hardened.yaml"), folder.join("cluster.yaml")).unwrap();
    audit::put(folder, "old.txt", &plain("docker-28.5"));
    audit::put(folder, "new.txt", &plain("ufw-0.36"));
    audit::put(
        folder,
        "packets.json",
        r#"[{"src": "198.51.100.7", "dst": "192.0.2.10", "proto": "tcp", "dport": 22}]"#,
    );
    audit::put(folder, "containers.json", &Value::from(&audit::containers().1[1..]).to_string());
    for release in [V0_1_0, V0_1_1] {
        for command in [
            "audit cluster.yaml old.txt containers.json --node mgmt-host-1",
            "matrix --rules old.txt --chain INPUT --port 22/tcp",
            "reach --rules old.txt --chain INPUT --packets packets.json",
            "diff --rules old.txt new.txt",
        ] {
            release.assert_json(folder, command);
        }
    }
    V0_1_1.assert_json(&top().join("tests/hosts"), "rules open docker-28.5.txt");
}

/// The types at each path of a JSON text. Items of a list have one path.
fn shape(value: &Value) -> BTreeMap<String, Vec<&'static str>> {
    fn walk(value: &Value, path: &str, shape: &mut BTreeMap<String, Vec<&'static str>>) {
        let kind = match value {
            Value::Null => "null",
            Value::Bool(_) => "boolean",
            Value::Number(_) => "number",
            Value::String(_) => "string",
            Value::Array(items) => {
                for item in items {
                    walk(item, &format!("{path}[]"), shape);
                }
                "list"
            }
            Value::Object(entries) => {
                entries.iter().for_each(|(key, value)| walk(value, &format!("{path}.{key}"), shape));
                "object"
            }
        };
        let kinds = shape.entry(path.to_owned()).or_default();
        if !kinds.contains(&kind) {
            kinds.push(kind);
        }
    }
    let mut shape = BTreeMap::new();
    walk(value, "", &mut shape);
    shape
}

/// Returns true if a path still has its released types. An empty list has no items to compare.
fn keeps(after: &BTreeMap<String, Vec<&'static str>>, path: &str, before: &[&'static str]) -> bool {
    let is_in_an_empty_list = || {
        let lists = path.match_indices("[]").map(|(at, _)| &path[..at]);
        lists.into_iter().any(|list| after.contains_key(list) && !after.contains_key(&format!("{list}[]")))
    };
    match after.get(path) {
        Some(kinds) => {
            kinds.iter().any(|kind| before.contains(kind) || *kind == "null") || before == ["null"]
        }
        None => is_in_an_empty_list(),
    }
}

#[test]
fn a_released_tree_is_updated_without_force() {
    for release in [V0_1_0, V0_1_1] {
        for file in release.files() {
            let folder = tempfile::tempdir().unwrap();
            let render = ["render", &file, "--out", "out"];
            tools::run(&mut release.command(folder.path(), &render));
            let own = folder.path().join("out/terraform/backend.tf");
            fs::create_dir_all(own.parent().unwrap()).unwrap();
            fs::write(&own, "# a user's own file\n").unwrap();
            let now = rancher_gen(folder.path(), &render);
            assert_eq!(now.code, Some(0), "{}", now.err);
            let check = rancher_gen(folder.path(), &[render.as_slice(), &["--check"]].concat());
            assert_eq!(check.code, Some(0), "{}", check.out);
            assert_eq!(fs::read_to_string(&own).unwrap(), "# a user's own file\n");
        }
    }
}
