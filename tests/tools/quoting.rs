//! Every string either round-trips through the format's real parser, or quoting it is an error.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;
use std::process::Command;

use rancher_gen::quote;
use serde_json::{Value, json};

use crate::support::arbitrary::{draw, hostile};
use crate::support::compose::{Generation, config, yaml};
use crate::support::fixtures::quoting::{STRINGS, between_nuls, holds_nul, is_no_line, quoted, same};
use crate::support::tools::{feed, program, python, run};

fn strings(value: &Value) -> Vec<String> {
    value.as_array().unwrap().iter().map(|text| text.as_str().unwrap().to_owned()).collect()
}

#[test]
fn yaml_reads_back_with_pyyaml() {
    let (texts, quoted) = quoted(quote::yaml, holds_nul);
    let list: String = quoted.iter().fold(String::new(), |all, one| all + "- " + one + "\n");
    let flow = format!("[{}]", quoted.join(", "));
    let keys: String =
        quoted.iter().enumerate().fold(String::new(), |all, (n, one)| format!("{all}- {{{one}: {n}}}\n"));
    let read = yaml(&[&list, &flow, &keys], None);
    same(&texts, &strings(&read[0]));
    same(&texts, &strings(&read[1]));
    let keys: Vec<String> = read[2]
        .as_array()
        .unwrap()
        .iter()
        .map(|one| one.as_object().unwrap().keys().next().unwrap().clone())
        .collect();
    same(&texts, &keys);
}

/// Parses a file with docker-compose 1.29 as a library, because its printer loses U+0085 and U+2028.
const READ_1_29: &str = "
import json, sys
from compose.config import config, environment
read = config.load(config.find('.', sys.argv[1:], environment.Environment()))
print(json.dumps([{key: service[key] for key in ('command', 'environment', 'labels')} for service in read.services]))
";

#[test]
fn compose_values_read_back_with_both_generations() {
    let (texts, quoted) = quoted(quote::compose, holds_nul);
    let mut services = format!("services:\n  a:\n    image: a\n    command: [{}]\n", quoted.join(", "));
    for (what, key) in [("environment", "V"), ("labels", "l")] {
        let _ = writeln!(services, "    {what}:");
        for (number, value) in quoted.iter().enumerate() {
            let _ = writeln!(services, "      {key}{number}: {value}");
        }
    }
    let folder = tempfile::tempdir().unwrap();
    let (old, new) = (folder.path().join("old.yaml"), folder.path().join("new.yaml"));
    fs::write(&old, format!("version: \"2.0\"\n{services}")).unwrap();
    fs::write(&new, services).unwrap();

    program("docker-compose");
    let read = run(Command::new("/usr/bin/python3").args(["-c", READ_1_29]).arg(&old));
    let read: Value = serde_json::from_str(&read).unwrap();
    let list = |what: &str, key: &str| -> Vec<String> {
        (0..texts.len()).map(|n| read[0][what][format!("{key}{n}")].as_str().unwrap().to_owned()).collect()
    };
    same(&texts, &strings(&read[0]["command"]));
    same(&texts, &list("environment", "V"));
    same(&texts, &list("labels", "l"));

    let read = config(Generation::Two, &[&new])[0]["a"].clone();
    same(&texts, &read.command);
    for (number, text) in texts.iter().enumerate() {
        assert_eq!(read.environment[&format!("V{number}")].as_ref(), Some(text));
        assert_eq!(read.labels[&format!("l{number}")], *text);
    }
}

#[test]
fn hcl_reads_back_with_hcl_rs_and_with_terraform() {
    let (texts, quoted) = quoted(quote::hcl, holds_nul);
    let list = format!("[\n  {},\n]", quoted.join(",\n  "));
    let read: BTreeMap<String, Vec<String>> = hcl::from_str(&format!("all = {list}\n")).unwrap();
    same(&texts, &read["all"]);

    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("main.tf"), format!("output \"all\" {{\n  value = {list}\n}}\n")).unwrap();
    let terraform = |arguments: &[&str]| {
        let mut command = program("terraform");
        run(command.env("CHECKPOINT_DISABLE", "1").current_dir(folder.path()).args(arguments))
    };
    terraform(&["apply", "-auto-approve", "-no-color"]);
    let read: Value = serde_json::from_str(&terraform(&["output", "-json", "all"])).unwrap();
    same(&texts, &strings(&read));
}

#[test]
fn shell_words_read_back_with_sh_and_bash() {
    let (texts, quoted) = quoted(quote::sh, holds_nul);
    // As arguments, and as the values of variables.
    let mut script = format!("printf '%s\\0' {}\n", quoted.join(" "));
    for one in &quoted {
        let _ = writeln!(script, "export A={one}\nB={one}\nprintf '%s\\0' \"$A\" \"$B\"");
    }
    for shell in ["sh", "bash"] {
        let read = between_nuls(&feed(&mut Command::new(shell), &script));
        let (words, values) = read.split_at(texts.len());
        same(&texts, words);
        let (a, b): (Vec<String>, Vec<String>) =
            values.chunks(2).map(|pair| (pair[0].clone(), pair[1].clone())).unzip();
        same(&texts, &a);
        same(&texts, &b);
    }
}

#[test]
fn labels_of_dot_are_drawn_as_they_are() {
    let (texts, quoted) = quoted(quote::dot, |text| text.split('\n').any(is_no_line));
    let mut graph = "digraph {\n".to_owned();
    for (number, one) in quoted.iter().enumerate() {
        let _ = writeln!(graph, "n{number} [label={one}]");
    }
    let drawn: Value = serde_json::from_str(&feed(program("dot").arg("-Tjson"), &(graph + "}\n"))).unwrap();
    let mut read: Vec<Vec<String>> = vec![Vec::new(); texts.len()];
    for object in drawn["objects"].as_array().unwrap() {
        let number: usize = object["name"].as_str().unwrap()[1..].parse().unwrap();
        for line in object["_ldraw_"].as_array().into_iter().flatten().filter(|draw| draw["op"] == "T") {
            read[number].push(line["text"].as_str().unwrap().to_owned());
        }
    }
    // Graphviz draws no text for an empty line.
    let drawn =
        |text: &String| text.split('\n').filter(|line| !line.is_empty()).collect::<Vec<_>>().join("\n");
    let texts: Vec<String> = texts.iter().map(drawn).collect();
    same(&texts, &read.into_iter().map(|lines| lines.join("\n")).collect::<Vec<_>>());
}

#[test]
fn sql_strings_read_back_with_a_reader_that_doubles_quotes() {
    // Without backslashes, the literal is standard SQL, which MariaDB and MySQL parse the same way in every mode.
    let (texts, quoted) = quoted(quote::sql, |text| text.contains(['\0', '\\']));
    let script = "import json, sqlite3, sys
read = [sqlite3.connect(':memory:').execute('SELECT ' + one).fetchone()[0] for one in json.load(sys.stdin)]
json.dump(read, sys.stdout)";
    let read = feed(python().args(["-c", script]), &json!(quoted).to_string());
    same(&texts, &strings(&serde_json::from_str(&read).unwrap()));
}

#[test]
fn file_names_read_back_with_a_uri_parser() {
    let texts: Vec<String> =
        draw(hostile(), STRINGS).into_iter().map(|text| text.replace('/', "_")).collect();
    let quoted: Vec<String> = texts.iter().map(|text| quote::uri(&format!("a/{text}"))).collect();
    let script = "import json, sys
from urllib.parse import unquote, urlsplit
parts = [urlsplit(one) for one in json.load(sys.stdin)]
assert all(part[0] == part[1] == part[3] == part[4] == '' for part in parts)
json.dump([unquote(part.path, errors='strict')[2:] for part in parts], sys.stdout)";
    let read = feed(python().args(["-c", script]), &json!(quoted).to_string());
    same(&texts, &strings(&serde_json::from_str(&read).unwrap()));
    assert_eq!(quote::uri("/a b"), "file:///a%20b");
}
