//! Compose reads the same containers from a project and from the files that its import renders.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};

use crate::support::cli::{rancher_gen, rancher_gen_fed};
use crate::support::compose::yaml;
use crate::support::examples::top;
use crate::support::tools::{installed, run};

fn config(folder: &Path, secrets: &Value) -> String {
    let mut compose = Command::new(installed("bin/docker-compose-2"));
    compose.args(["config", "--format", "json"]).current_dir(folder).env_clear();
    for (name, value) in secrets.as_object().into_iter().flatten() {
        // The passwords in the URLs of these projects have no character to encode.
        let value = value.as_str().unwrap();
        compose.env(name, value).env(format!("RANCHER_GEN_URL_{name}"), value);
    }
    run(&mut compose)
}

/// Returns the services of a project without the differences in spelling.
fn services(config: &str) -> BTreeMap<String, Value> {
    let project: Value = serde_json::from_str(&config.replace("$$", "$")).unwrap();
    let plain = |(name, service): (&String, &Value)| {
        let mut own = json!({});
        let keys =
            "image command entrypoint labels restart dns init ulimits cap_drop stop_grace_period healthcheck";
        for key in keys.split(' ') {
            own[key] = service[key].clone();
        }
        if let Some(test) = service["healthcheck"]["test"].as_array() {
            own["healthcheck"] =
                json!([test.last(), service["healthcheck"]["interval"], service["healthcheck"]["retries"]]);
        }
        let all = |key: &str| service[key].as_array().into_iter().flatten();
        let set = |key: &str| service[key].as_object().into_iter().flatten();
        own["environment"] = set("environment")
            .filter(|(_, value)| !value.is_null())
            .map(|(key, value)| (key.clone(), value.clone()))
            .collect();
        let mut facts: Vec<String> = all("ports")
            .map(|port| {
                format!("{} {} {} {}", port["host_ip"], port["published"], port["target"], port["protocol"])
            })
            .collect();
        for mount in all("volumes").filter(|mount| mount["type"] != "tmpfs") {
            let source =
                project["volumes"][mount["source"].as_str().unwrap()].get("name").unwrap_or(&mount["source"]);
            facts.push(format!("{source} {} {}", mount["target"], mount["read_only"]));
        }
        for secret in all("secrets") {
            let name = secret["source"].as_str().unwrap();
            facts.push(format!("{} \"/run/secrets/{name}\" true", project["secrets"][name]["file"]));
        }
        facts.extend(set("depends_on").map(|(name, _)| format!("after {name}")));
        // The rendered file has a service under the name of its container, with the service's name as an alias.
        let name = name.trim_start_matches("shop_");
        for (_, entry) in set("networks") {
            let aliases = entry["aliases"].as_array().into_iter().flatten().filter(|alias| *alias != name);
            facts.push(format!("network {:?}", aliases.collect::<Vec<_>>()));
        }
        facts.sort();
        own["facts"] = facts.into();
        own["memory"] =
            service.get("mem_limit").unwrap_or(&service["deploy"]["resources"]["limits"]["memory"]).clone();
        (name.to_owned(), own)
    };
    project["services"].as_object().unwrap().iter().map(plain).collect()
}

/// Imports with these words, and returns Compose's view of the rendered file.
#[track_caller]
fn imported(path: &str, input: &str) -> BTreeMap<String, Value> {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let ran = rancher_gen_fed(folder, &["import", path, "--secrets", "secrets.yaml"], input);
    assert_eq!(ran.code, Some(0), "{}", ran.err);
    // The firewall adds a file of host names and a network to each container.
    let file = folder.join("topology.yaml");
    fs::write(&file, fs::read_to_string(&file).unwrap().replace("firewall: report", "firewall: off"))
        .unwrap();
    let ran = rancher_gen(folder, &["render", "topology.yaml", "--out", "out"]);
    assert_eq!(ran.code, Some(0), "{}", ran.err);
    let secrets =
        fs::read_to_string(folder.join("secrets.yaml")).map_or_default(|text| yaml(&[&text], None).remove(0));
    services(&config(&folder.join("out/nodes/node"), &secrets["secrets"]))
}

#[test]
fn a_project_and_the_output_of_compose_give_the_same_containers() {
    let folder = top().join("tests/data/import/shop");
    let resolved = config(&folder, &Value::Null);
    let expected = services(&resolved);
    assert_eq!(expected.keys().collect::<Vec<_>>(), ["db", "mail", "web", "worker"]);
    for found in [imported(folder.to_str().unwrap(), ""), imported("-", &resolved)] {
        assert_eq!(found.keys().collect::<Vec<_>>(), expected.keys().collect::<Vec<_>>());
        for (name, service) in found {
            assert_eq!(service, expected[&name], "{name}");
        }
    }
}

#[test]
fn random_variables_env_files_numbers_and_commands_are_read_as_compose_reads_them() {
    let mut random = fastrand::Rng::with_seed(1);
    let mut text = |pieces: &[&str]| {
        (0..random.usize(1..5)).map(|_| pieces[random.usize(..pieces.len())]).collect::<String>()
    };
    let variables = [
        "a",
        " ",
        "ü",
        "$$",
        "$SET.",
        "${SET}",
        "${EMPTY:-d}",
        "${EMPTY-d}",
        "${UNSET-d e}",
        "${SET:+p}",
        "${EMPTY+p}",
        "${EMPTY:+p}",
        "${UNSET:-${SET}}",
        "${UNSET:-${EMPTY:-$SET}}",
        "${SET:?no}",
        "${EMPTY?no}",
        "$1",
        "$ ",
        ":",
        "#",
        "=",
    ];
    let words = [
        "a",
        " ",
        "  ",
        "'b c'",
        "\"d 'e'\"",
        "\\ ",
        "\"\\\"\"",
        "''",
        "-x=1",
        "'\\'",
        " && f",
        " 2>g",
        "$$HOME",
    ];
    let (mut file, mut env) = (
        "services:\n  all:\n    image: a:1\n    env_file: all.env\n    environment:\n".to_owned(),
        String::new(),
    );
    for at in 0..150 {
        writeln!(file, "      V{at}: {}", json!(text(&variables))).unwrap();
        let (quote, more) = [("", "\\n"), ("'", "\\n\\'\n"), ("\"", "\\n\\\"\\$A\\\\\n")][at % 3];
        writeln!(
            env,
            "{}E{at}{}{quote}x{}{more}{quote}{}",
            ["", "export "][at % 2],
            ["=", " = "][at / 2 % 2],
            text(&variables),
            ["", " # c"][at / 4 % 2]
        )
        .unwrap();
    }
    for (at, number) in
        "0755 089 1.10 1.0 1e3 0x1F 1_000 +5 -0.50 .5 1000000.0 0.00001 True 1.2.3 22:22 007 0o17 12e03 yes"
            .split(' ')
            .enumerate()
    {
        writeln!(file, "      N{at}: {number}").unwrap();
    }
    for at in 0..40 {
        writeln!(file, "  c{at}: {{image: 'a:1', command: {}}}", json!(format!("run {}", text(&words))))
            .unwrap();
    }
    let folder = tempfile::Builder::new().prefix("project").tempdir().unwrap();
    for (name, text) in [("compose.yaml", file.as_str()), ("all.env", &env), (".env", "SET=value\nEMPTY=\n")]
    {
        fs::write(folder.path().join(name), text).unwrap();
    }
    let (expected, found) =
        (services(&config(folder.path(), &Value::Null)), imported(folder.path().to_str().unwrap(), ""));
    for (name, service) in &expected {
        assert_eq!(found[name]["command"], service["command"], "{name}\n{file}");
        for (key, value) in service["environment"].as_object().unwrap() {
            assert_eq!(&found[name]["environment"][key], value, "{key}\n{file}\n{env}");
        }
    }
    assert_eq!(expected["all"]["environment"].as_object().unwrap().len(), 319);
}
