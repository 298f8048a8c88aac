//! The tables of the installer's actions, problems and records, and what is generated from them.
//!
//! `UPDATE=1 cargo test --test it node_tables::` writes the generated parts.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::fs;
use std::path::Path;

use crate::support::examples::top;

const STATE: &str = "/var/lib/rancher-gen";

fn table<const COLUMNS: usize>(name: &str) -> Vec<[String; COLUMNS]> {
    let text = fs::read_to_string(top().join("templates/node").join(name)).unwrap();
    let rows = text.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    let cells = |line: &str| line.split(" | ").map(|cell| cell.trim().to_owned()).collect::<Vec<_>>();
    rows.map(|line| cells(line).try_into().unwrap_or_else(|_| panic!("{name}: {line}"))).collect()
}

/// Compares the lines between the first one that starts with `before` and the next one that starts with `after`.
#[track_caller]
fn check_lines(file: &str, before: &str, after: &str, expected: &str) {
    let path = top().join(file);
    let text = fs::read_to_string(&path).unwrap();
    let first_line = text.find(&format!("\n{before}")).unwrap() + 1;
    let start = first_line + text[first_line..].find('\n').unwrap() + 1;
    let end = start + text[start - 1..].find(&format!("\n{after}")).unwrap();
    if std::env::var_os("UPDATE").is_some() {
        fs::write(&path, [&text[..start], expected, &text[end..]].concat()).unwrap();
    } else {
        assert_eq!(&text[start..end], expected, "{file} is out of date. Run this test with UPDATE=1");
    }
}

/// Returns the comment lines for the actions of one caller. `prefix` comes before each option.
fn usage(caller: &str, prefix: &str) -> String {
    const INDENT: usize = 32;
    const WIDTH: usize = 134;
    let mut text = String::new();
    for [option, _, _, _, description] in table("actions.txt").into_iter().filter(|row| row[3] == caller) {
        let mut line = format!("{:INDENT$}", format!("{prefix}{option}"));
        for word in description.split(' ') {
            if line.len() + word.len() >= WIDTH {
                writeln!(text, "{line}").unwrap();
                line = format!("{:INDENT$}", "#");
            }
            write!(line, " {word}").unwrap();
        }
        writeln!(text, "{line}").unwrap();
    }
    text
}

#[test]
fn the_installer_has_the_actions_of_the_table() {
    let mut rows = String::new();
    for [option, effect, function, _, _] in table("actions.txt") {
        let words: Vec<&str> = option.trim_start_matches('-').split(' ').collect();
        writeln!(rows, "    [{}]='{} {function} {effect}'", words[0], words.len() - 1).unwrap();
    }
    check_lines("templates/node/base/actions.sh", "    [install]=", ")", &rows);

    let program = "templates/install/install.sh";
    let first_action = format!("#{:32}if the firewall changes", "");
    check_lines(program, &first_action, "#\n", &usage("people", "#   install.sh "));
    check_lines(program, "#   --no-wait", "#\n", &usage("kubernetes", "#   "));
    check_lines(program, "#   --restoring", "#\n", &usage("programs", "#   "));
}

#[test]
fn uninstall_and_the_manual_have_the_records_of_the_table() {
    let (mut forgotten, mut on_disk, mut in_memory) = (String::new(), String::new(), String::new());
    for [path, owner, end, contents] in table("records.txt") {
        let owner = format!("[{owner}.sh](../../templates/node/{owner}.sh)");
        match end.as_str() {
            "boot" => writeln!(in_memory, "| `{path}` | {contents} | {owner} |"),
            "stays" => writeln!(on_disk, "| `{path}` | {contents} | stays | {owner} |"),
            "uninstall" | "last" => writeln!(on_disk, "| `{path}` | {contents} | removed | {owner} |"),
            _ => panic!("{path} has the end `{end}`"),
        }
        .unwrap();
        if end == "uninstall" {
            writeln!(forgotten, "    '{path}'").unwrap();
        }
    }
    check_lines("templates/node/state/all.sh", "RECORDS_TO_FORGET=(", ")", &forgotten);
    check_lines("docs/reference/node-records.md", "| --- | --- | --- | --- |", "\n", &on_disk);
    check_lines("docs/reference/node-records.md", "| :-- | --- | --- |", "\n", &in_memory);
}

#[test]
fn the_checks_the_watcher_and_the_manual_have_the_problems_of_the_table() {
    let (mut checks, mut promises, mut alerts) = (String::new(), Vec::new(), String::new());
    for [kind, check, runs_in, effect, _, problem] in table("problems.txt") {
        if check != "-" {
            writeln!(checks, "    '{check} {runs_in}'").unwrap();
        }
        match effect.as_str() {
            "promise" => promises.push(kind),
            "alert" => writeln!(alerts, "| `{kind}` | {problem} |").unwrap(),
            _ => assert_eq!(effect, "status"),
        }
    }
    check_lines("templates/node/checks/all.sh", "CHECKS=(", ")", &checks);
    let line = format!("PROMISES='{}'\n", promises.join(" "));
    check_lines("templates/alerts/message.sh", "# Generated from", "\n", &line);
    let promise = "The node [differs from its deployment](between-deployments.md#the-checks). The alert ends with the command that repairs it, or that shows the cause.";
    let rows = format!("| --- | --- |\n{alerts}| `{}` | {promise} |\n", promises.join("`, `"));
    check_lines("docs/operation/alerts.md", "| kind | problem |", "\n", &rows);
}

#[test]
fn each_reported_kind_of_problem_is_in_the_table() {
    let mut parts = Vec::new();
    add_parts(&top().join("templates/node"), &mut parts);
    let kinds: BTreeSet<String> = table::<6>("problems.txt").into_iter().map(|[kind, ..]| kind).collect();
    let mut count = 0;
    for (part, code) in &parts {
        for call in ["  problem ", "then problem ", "do problem ", "broken_promise ", "report_row problems "]
        {
            let operands = code.split(call).skip(1).filter_map(|rest| rest.split(' ').next());
            for kind in operands.filter(|word| !word.starts_with('"')) {
                assert!(kinds.contains(kind), "{part} reports `{kind}`, which problems.txt lacks");
                count += 1;
            }
        }
    }
    assert!(count > 20, "{count}");
}

#[test]
fn the_runbook_has_the_commands_that_the_nodes_advise() {
    let mut parts = Vec::new();
    add_parts(&top().join("templates/node/checks"), &mut parts);
    let watcher = fs::read_to_string(top().join("templates/alerts/message.sh")).unwrap();
    for [kind, check, _, _, command, _] in table("problems.txt") {
        let is_advised = match command.split(' ').collect::<Vec<_>>()[..] {
            ["-"] | ["rancher-gen", "status", "FILE"] => continue,
            ["rancher-gen", subcommand, "FILE", argument] => {
                let call = format!("operator_command {subcommand} \"{}\"", argument.replace("SERVICE", "$1"));
                let mut functions = parts.iter().flat_map(|(_, code)| code.split("\n}"));
                functions.any(|function| function.contains(&format!(" {kind} ")) && function.contains(&call))
                    || watcher
                        .lines()
                        .any(|line| line.contains(&format!("{kind}/?*")) && line.contains(subcommand))
            }
            _ => parts.iter().any(|(_, code)| {
                code.contains(&format!("{check}()")) && code.contains(command.trim_end_matches('/'))
            }),
        };
        assert!(is_advised, "no check advises `{command}` for `{kind}`");
    }
}

/// Adds each part below a folder, by its name in the table, without its comments.
fn add_parts(folder: &Path, parts: &mut Vec<(String, String)>) {
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            add_parts(&path, parts);
        } else if path.extension().is_some_and(|extension| extension == "sh") {
            let name = path.strip_prefix(top().join("templates/node")).unwrap().with_extension("");
            let text = fs::read_to_string(&path).unwrap();
            let code: Vec<&str> = text.lines().filter(|line| !line.trim_start().starts_with('#')).collect();
            parts.push((name.to_str().unwrap().to_owned(), code.join("\n")));
        }
    }
}

/// Returns the paths of the records that a script names, in the form of the table.
fn named_records(code: &str) -> BTreeSet<String> {
    let code = code.replace("$STATE\"/", "$STATE/").replace(&format!("{STATE}/"), "$STATE/");
    let mut paths = BTreeSet::new();
    for (start, prefix) in [
        ("$STATE/", ""),
        ("/run/rancher-gen", "/run/rancher-gen"),
        ("/etc/rancher-gen/.", "/etc/rancher-gen/."),
    ] {
        for rest in code.split(start).skip(1) {
            let name = rest
                .split(|character: char| !character.is_ascii_lowercase() && !"-.".contains(character))
                .next();
            let name = name.unwrap().trim_end_matches(".new").trim_end_matches('.');
            if !name.is_empty() {
                paths.insert(format!("{prefix}{name}"));
            }
        }
    }
    paths
}

#[test]
fn only_its_owner_knows_the_path_of_a_record() {
    let mut parts = Vec::new();
    add_parts(&top().join("templates/node"), &mut parts);
    let mut found = BTreeSet::new();
    for (part, code) in &parts {
        found.extend(named_records(code).into_iter().map(|path| (path, part.clone())));
    }
    // The lowest layer tells by this path whether the playbook has called it.
    assert!(found.remove(&("update".to_owned(), "base/refusals".to_owned())));
    let rows = table::<4>("records.txt").into_iter().filter(|[path, ..]| !path.contains('*'));
    let listed: BTreeSet<(String, String)> = rows.map(|[path, owner, _, _]| (path, owner)).collect();
    let differences: Vec<_> = found.symmetric_difference(&listed).collect();
    assert!(differences.is_empty(), "the scripts and records.txt differ in {differences:?}");
}
