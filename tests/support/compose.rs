//! Parses compose files with Compose v1 and v2 into a common form.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Command;

use serde_json::Value;

use super::examples::top;
use super::tools::{feed, installed, program, python};

/// A service of a compose file.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Service {
    pub container: String,
    pub image: String,
    pub command: Vec<String>,
    pub network_mode: String,
    /// Address, port on the node, port in the container, protocol.
    pub ports: BTreeSet<(String, u16, u16, String)>,
    pub expose: BTreeSet<String>,
    pub depends_on: BTreeSet<String>,
    pub environment: BTreeMap<String, Option<String>>,
    pub volumes: Vec<String>,
    pub tmpfs: Vec<String>,
    pub labels: BTreeMap<String, String>,
    /// The driver and its options.
    pub logging: (String, BTreeMap<String, Option<String>>),
    pub privileged: bool,
    pub stdin: bool,
    pub restart: String,
    /// The command, interval, timeout and retries.
    pub health: Option<(Vec<String>, String, String, u64)>,
}

pub type Services = BTreeMap<String, Service>;

/// Parses each text with PyYAML, and validates it against `schema` from `.tools/schemas` if given.
#[track_caller]
pub fn yaml(texts: &[&str], schema: Option<&str>) -> Vec<Value> {
    let mut command = python();
    command
        .arg(top().join("tests/support/read_yaml.py"))
        .args(schema.map(|name| installed("schemas").join(name)));
    serde_json::from_str(&feed(&mut command, &serde_json::to_string(texts).unwrap())).unwrap()
}

/// The generation of docker-compose.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Generation {
    /// 1.29, for engines from 2016.
    One,
    /// 2.26, for a current engine.
    Two,
    /// 5.5, the newest. It comes from conda-forge.
    Five,
}

/// Parses files with `docker-compose config`, and fails on any warning. Mandatory secrets get a dummy value.
#[track_caller]
pub fn config(generation: Generation, files: &[&Path]) -> Vec<Services> {
    let texts: Vec<String> = files.iter().map(|file| std::fs::read_to_string(file).unwrap()).collect();
    let demanded = texts.iter().flat_map(|text| text.split("\"${").skip(1));
    let names = demanded.filter_map(|rest| rest.split_once(":?")).map(|(name, _)| name);
    let secrets: Vec<_> = names.filter(|name| !name.contains('}')).map(|name| (name, "secret")).collect();
    config_with(generation, files, &secrets)
}

/// Parses files with `docker-compose config` and the given environment variables.
#[track_caller]
pub fn config_with(generation: Generation, files: &[&Path], variables: &[(&str, &str)]) -> Vec<Services> {
    // v1 prints only YAML. v2's YAML output loses a leading newline in a string.
    let (name, format): (_, &[&str]) = match generation {
        Generation::One => ("docker-compose", &[]),
        Generation::Two => ("docker-compose-2", &["--format", "json"]),
        Generation::Five => ("docker-compose-5", &["--format", "json"]),
    };
    let start = |file: &&Path| {
        let mut command: Command = program(name);
        command
            .env_clear()
            .env("PATH", "/usr/bin:/bin")
            .env("HOME", "/nonexistent")
            .envs(variables.iter().copied());
        command.arg("-p").arg("test").arg("-f").arg(file).arg("config").args(format);
        std::thread::spawn(move || command.output().unwrap())
    };
    // Two at a time, because v1 takes almost a second to start.
    let outputs = files.chunks(2).flat_map(|two| {
        let running: Vec<_> = two.iter().map(start).collect();
        running.into_iter().map(|one| one.join().unwrap()).collect::<Vec<_>>()
    });
    let mut texts = Vec::new();
    for (file, output) in files.iter().zip(outputs) {
        let stderr = String::from_utf8_lossy(&output.stderr);
        assert!(
            output.status.success() && stderr.trim().is_empty(),
            "{name} on {}: {stderr}",
            file.display()
        );
        texts.push(String::from_utf8(output.stdout).unwrap());
    }
    let texts: Vec<&str> = texts.iter().map(String::as_str).collect();
    let documents = match generation {
        Generation::One => yaml(&texts, None),
        Generation::Two | Generation::Five => {
            texts.iter().map(|text| serde_json::from_str(text).unwrap()).collect()
        }
    };
    documents.iter().map(services).collect()
}

fn services(document: &Value) -> Services {
    let all = document["services"].as_object().unwrap();
    all.iter().map(|(name, value)| (name.clone(), service(value))).collect()
}

/// `config` doubles every `$`, so that its output is a valid compose file.
fn text(value: &Value) -> String {
    match value {
        Value::String(text) => text.replace("$$", "$"),
        other => other.to_string(),
    }
}

fn list(value: &Value) -> Vec<String> {
    value.as_array().into_iter().flatten().map(text).collect()
}

fn map(value: &Value) -> BTreeMap<String, Option<String>> {
    let all = value.as_object().into_iter().flatten();
    all.map(|(key, value)| (key.replace("$$", "$"), (!value.is_null()).then(|| text(value)))).collect()
}

fn service(value: &Value) -> Service {
    let or_empty = |key: &str| value.get(key).map_or_default(text);
    let depends_on = match &value["depends_on"] {
        Value::Object(all) => all.keys().cloned().collect(),
        other => list(other).into_iter().collect(),
    };
    Service {
        container: or_empty("container_name"),
        image: or_empty("image"),
        command: list(&value["command"]),
        network_mode: or_empty("network_mode"),
        ports: value["ports"].as_array().into_iter().flatten().map(port).collect(),
        expose: list(&value["expose"]).into_iter().collect(),
        depends_on,
        environment: map(&value["environment"]),
        volumes: value["volumes"].as_array().into_iter().flatten().map(volume).collect(),
        tmpfs: list(&value["tmpfs"]),
        labels: map(&value["labels"])
            .into_iter()
            .map(|(key, value)| (key, value.unwrap_or_default()))
            .collect(),
        logging: (value["logging"].get("driver").map_or_default(text), map(&value["logging"]["options"])),
        privileged: value["privileged"] == true,
        stdin: value["stdin_open"] == true,
        restart: or_empty("restart"),
        health: value.get("healthcheck").map(|health| {
            (
                list(&health["test"]),
                text(&health["interval"]),
                text(&health["timeout"]),
                health["retries"].as_u64().unwrap(),
            )
        }),
    }
}

fn port(value: &Value) -> (String, u16, u16, String) {
    // v1 prints a port with an address as a string: ADDRESS:HOST:CONTAINER/PROTOCOL.
    if let Value::String(word) = value {
        let (ports, protocol) = word.rsplit_once('/').unwrap();
        let parts: Vec<&str> = ports.rsplitn(3, ':').collect();
        return (parts[2].into(), parts[1].parse().unwrap(), parts[0].parse().unwrap(), protocol.into());
    }
    let number = |key: &str| text(&value[key]).parse::<u16>().unwrap();
    let word = |key: &str, none: &str| value.get(key).map_or_else(|| none.to_owned(), text);
    (word("host_ip", ""), number("published"), number("target"), word("protocol", "tcp"))
}

/// Returns a volume in short syntax, without `:rw`.
fn volume(value: &Value) -> String {
    if let Value::String(text) = value {
        let text = text.replace("$$", "$");
        return text.trim_suffix(":rw").to_owned();
    }
    let end = if value["read_only"] == true { ":ro" } else { "" };
    format!("{}:{}{end}", text(&value["source"]), text(&value["target"]))
}
