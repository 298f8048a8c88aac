//! Backward compatibility with the released version: commands, JSON, topology files and rendered trees.
//!
//! `tests/released/COMMIT` names the release. `tests/install` builds its program as the reference.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;

use crate::support::cli::rancher_gen;
use crate::support::examples::{HARDENED, top};
use crate::support::fixtures::released::SMALL;
use crate::support::tools::{self, installed, program};

#[test]
fn released_copies_of_the_templates_still_render() {
    let folder = tempfile::tempdir().unwrap();
    let archive = folder.path().join("templates.tar");
    let commit = include_str!("../released/COMMIT").trim();
    tools::run(
        program("git").current_dir(top()).args(["archive", "-o"]).arg(&archive).args([commit, "templates"]),
    );
    tools::run(program("tar").current_dir(folder.path()).arg("-xf").arg(&archive));
    for (name, out, text) in [("hardened.yaml", "hardened", HARDENED), ("small.yaml", "small", SMALL)] {
        std::fs::write(folder.path().join(name), text).unwrap();
        let ran = rancher_gen(folder.path(), &["render", name, "--out", out, "--templates", "templates"]);
        assert_eq!(ran.code, Some(0), "{}", ran.err);
    }
}

/// The released program, and the topology files that came with it.
fn released() -> (PathBuf, Vec<PathBuf>) {
    let folder = installed("released");
    let examples = ["rancher-1-ha-aws/as-written.yaml", "rancher-1-ha-aws/hardened.yaml", "init.yaml"];
    (folder.join("rancher-gen"), examples.map(|name| folder.join("examples").join(name)).into())
}

fn run(program: &Path, folder: &Path, arguments: &[&str]) -> (Option<i32>, String, String) {
    let ran = Command::new(program).args(arguments).current_dir(folder).output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    (ran.status.code(), text(ran.stdout), text(ran.stderr))
}

#[test]
fn json_keeps_every_released_key_with_its_type() {
    let (old, files) = released();
    let folder = tempfile::tempdir().unwrap();
    for file in &files {
        let file = file.to_str().unwrap();
        let text = std::fs::read_to_string(file).unwrap();
        let other = folder.path().join("other.yaml");
        std::fs::write(&other, text.replacen("/tcp, from: ", "/udp, from: ", 1)).unwrap();
        let other = other.to_str().unwrap();
        for command in [
            vec!["validate", file],
            vec!["show", file],
            vec!["flows", file],
            vec!["matrix", file],
            vec!["simulate", file],
            vec!["tighten", file],
            vec!["reach", file, "internet", "10.0.0.0/8", "--port", "22/tcp"],
            vec!["diff", file, other],
        ] {
            let command = [command.as_slice(), &["--format", "json"]].concat();
            let (_, before, _) = run(&old, folder.path(), &command);
            let before: Value = serde_json::from_str(&before).unwrap();
            let after = rancher_gen(folder.path(), &command);
            let after: Value = serde_json::from_str(&after.out).unwrap_or_else(|error| {
                panic!("{command:?} prints no JSON any more: {error}\n{}", after.err)
            });
            let (before, after) = (shape(&before), shape(&after));
            let lost: Vec<_> = before.iter().filter(|(path, kind)| !keeps(&after, path, kind)).collect();
            assert!(lost.is_empty(), "{command:?} lost or changed: {lost:#?}");
        }
    }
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
    let (old, files) = released();
    for file in &files {
        let folder = tempfile::tempdir().unwrap();
        let render = ["render", file.to_str().unwrap(), "--out", "out"];
        let (code, _, err) = run(&old, folder.path(), &render);
        assert_eq!(code, Some(0), "{err}");
        let own = folder.path().join("out/terraform/backend.tf");
        std::fs::create_dir_all(own.parent().unwrap()).unwrap();
        std::fs::write(&own, "# a user's own file\n").unwrap();
        let now = rancher_gen(folder.path(), &render);
        assert_eq!(now.code, Some(0), "{}", now.err);
        let check = rancher_gen(folder.path(), &[render.as_slice(), &["--check"]].concat());
        assert_eq!(check.code, Some(0), "{}", check.out);
        assert_eq!(std::fs::read_to_string(&own).unwrap(), "# a user's own file\n");
    }
}
