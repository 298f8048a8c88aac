//! The functions and variables of the node's scripts, from the syntax tree that shfmt prints.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::path::Path;
use std::sync::LazyLock;

use serde_json::Value;

use crate::support::examples::top;
use crate::support::tools::{program, run};

/// A script below `templates/`.
pub(super) struct Part {
    pub(super) path: String,
    pub(super) text: String,
    /// The variables that it sets outside its functions.
    pub(super) variables: Vec<String>,
    pub(super) functions: Vec<Function>,
}

pub(super) struct Function {
    pub(super) name: String,
    /// The words of each simple command. A word with an expansion is `$`.
    pub(super) commands: Vec<Vec<String>>,
    /// The variables that it reads or sets.
    pub(super) variables: BTreeSet<String>,
    /// True if it redirects output into a file whose path has an expansion.
    pub(super) writes_file: bool,
}

/// The parts of the installer, in the order in which Bash reads them.
pub(super) static INSTALLER: LazyLock<Vec<Part>> = LazyLock::new(|| parts_of("install/install.sh"));

pub(super) fn parts_of(path: &str) -> Vec<Part> {
    let templates = top().join("templates");
    if let Some(folder) = path.strip_suffix("/*") {
        let mut paths = Vec::new();
        add_scripts(&templates, folder, &mut paths);
        paths.sort();
        return paths.iter().flat_map(|path| parts_of(path)).collect();
    }
    let part = parse(&templates, path);
    // A quoted path is a file of the node.
    let paths = part.text.lines().filter_map(|line| line.strip_prefix(". "));
    let included: Vec<Part> = paths.filter(|path| !path.starts_with('"')).flat_map(parts_of).collect();
    [part].into_iter().chain(included).collect()
}

fn add_scripts(templates: &Path, folder: &str, paths: &mut Vec<String>) {
    for entry in fs::read_dir(templates.join(folder)).unwrap() {
        let entry = entry.unwrap();
        let path = format!("{folder}/{}", entry.file_name().to_str().unwrap());
        if entry.path().is_dir() { add_scripts(templates, &path, paths) } else { paths.push(path) }
    }
}

fn parse(templates: &Path, path: &str) -> Part {
    let file = templates.join(path);
    let tree = run(program("shfmt").args(["-ln", "bash", "--to-json"]).stdin(File::open(&file).unwrap()));
    let tree: Value = serde_json::from_str(&tree).unwrap();
    let text = fs::read_to_string(&file).unwrap();
    let (mut variables, mut functions) = (Vec::new(), Vec::new());
    for statement in list(&tree["Stmts"]) {
        let command = &statement["Cmd"];
        if command["Type"] == "FuncDecl" {
            let name = name(command).unwrap();
            let mut function =
                Function { name, commands: Vec::new(), variables: BTreeSet::new(), writes_file: false };
            function.add(&command["Body"], &text);
            functions.push(function);
        } else {
            let assignments = list(&command["Assigns"]).iter().chain(list(&command["Args"]));
            variables.extend(assignments.filter(|assignment| assignment["Append"] != true).filter_map(name));
        }
    }
    Part { path: path.to_owned(), text, variables, functions }
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn name(node: &Value) -> Option<String> {
    Some(node["Name"]["Value"].as_str()?.to_owned())
}

fn word(node: &Value) -> String {
    match list(&node["Parts"]) {
        [only] if only["Type"] == "Lit" => only["Value"].as_str().unwrap().to_owned(),
        _ => "$".to_owned(),
    }
}

impl Function {
    fn add(&mut self, node: &Value, text: &str) {
        if node["Type"] == "CallExpr" && !list(&node["Args"]).is_empty() {
            self.commands.push(list(&node["Args"]).iter().map(word).collect());
        }
        self.variables.extend(node["Param"]["Value"].as_str().map(str::to_owned));
        self.variables.extend(list(&node["Assigns"]).iter().filter_map(name));
        for redirection in list(&node["Redirs"]) {
            // The numbers of the operators differ between the versions of shfmt.
            let start = usize::try_from(redirection["OpPos"]["Offset"].as_u64().unwrap()).unwrap();
            self.writes_file |=
                text[start..].starts_with('>') && text[start..].trim_start_matches('>').starts_with("\"$");
        }
        match node {
            Value::Array(nodes) => nodes.iter().for_each(|node| self.add(node, text)),
            Value::Object(fields) => fields.values().for_each(|node| self.add(node, text)),
            _ => {}
        }
    }
}
