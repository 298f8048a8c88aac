//! The completion of advice, and its check against the real command line.

#![allow(clippy::unwrap_used)]

use std::path::Path;

use clap::CommandFactory as _;
use regex::Regex;

use super::{COMMANDS, CommandLine, Input, complete};

#[test]
fn advice_gets_the_option_once() {
    let line = CommandLine { is_in_trial: true, ..CommandLine::default() };
    for (text, expected) in [
        ("run: rancher-gen rollback a.yaml --to 3", "run: rancher-gen rollback --trial a.yaml --to 3"),
        (
            "`rancher-gen\n  deploy`, or rancher-gen status",
            "`rancher-gen\n  deploy --trial`, or rancher-gen status --trial",
        ),
        ("rancher-gen deploy a.yaml --trial", "rancher-gen deploy a.yaml --trial"),
        ("rancher-gen deploy --trial a.yaml", "rancher-gen deploy --trial a.yaml"),
        (
            "rancher-gen runs rancher-gen-run; rancher-gen trial up",
            "rancher-gen runs rancher-gen-run; rancher-gen trial up",
        ),
    ] {
        assert_eq!(complete(text, &line, None), expected);
    }
}

#[test]
fn advice_gets_the_file_and_its_environment_once() {
    let input = Input::new(Path::new("my shop.yaml"), Some("live"));
    for (text, expected) in [
        ("rancher-gen run FILE db", "rancher-gen run 'my shop.yaml' --environment live db"),
        ("rancher-gen deploy\n  FILE", "rancher-gen deploy\n  'my shop.yaml' --environment live"),
        (
            "rancher-gen restore FILE --environment live db",
            "rancher-gen restore 'my shop.yaml' --environment live db",
        ),
        ("rancher-gen deploy --secrets FILE", "rancher-gen deploy --secrets FILE"),
        ("`rancher-gen status FILE`.", "`rancher-gen status 'my shop.yaml' --environment live`."),
        ("rancher-gen deploy FILES/a.yaml", "rancher-gen deploy FILES/a.yaml"),
        ("rancher-gen deploy FILE.yaml", "rancher-gen deploy FILE.yaml"),
        ("Run `rancher-gen deploy`", "Run `rancher-gen deploy 'my shop.yaml' --environment live`"),
        ("sops edit FILE", "sops edit FILE"),
    ] {
        assert_eq!(complete(text, &CommandLine::default(), Some(&input)), expected);
    }
}

#[test]
fn only_commands_that_take_secrets_get_their_files() {
    let input = Input::new(Path::new("a.yaml"), None);
    let line =
        CommandLine { secrets: " --secrets a.env --secrets 'b c.env'".to_owned(), ..CommandLine::default() };
    let options = "--secrets a.env --secrets 'b c.env'";
    for (command, expected) in [
        ("restore FILE db", format!("restore a.yaml {options} db")),
        ("deploy FILE --upgrade db", format!("deploy a.yaml {options} --upgrade db")),
        ("kubernetes restore FILE SNAPSHOT", format!("kubernetes restore a.yaml {options} SNAPSHOT")),
        ("kubernetes\n  restore FILE", format!("kubernetes\n  restore a.yaml {options}")),
        ("deploy FILE --secrets d.env", "deploy a.yaml --secrets d.env".to_owned()),
        ("run FILE backup-db", "run a.yaml backup-db".to_owned()),
    ] {
        let text = format!("rancher-gen {command}");
        let advice = complete(&text, &line, Some(&input));
        assert_eq!(advice, format!("rancher-gen {expected}"));
    }
}

#[test]
fn each_command_with_a_connection_is_listed() {
    let program = <crate::cli::Cli as clap::CommandFactory>::command();
    let mut names: Vec<&str> = program
        .get_subcommands()
        .filter(|command| command.get_arguments().any(|argument| argument.get_id() == "trial"))
        .map(clap::Command::get_name)
        // It contacts the nodes only with --live, and changes nothing.
        .filter(|name| *name != "serve")
        .collect();
    names.sort_unstable();
    assert_eq!(names, COMMANDS);
}

/// Appends the code of the files below a path, without comments and tests.
fn read_code(path: &Path, code: &mut String) {
    if path.file_stem().is_some_and(|name| name == "tests") {
        return;
    }
    if path.is_dir() {
        for entry in path.read_dir().unwrap() {
            read_code(&entry.unwrap().path(), code);
        }
        return;
    }
    for line in std::fs::read_to_string(path).unwrap().lines().map(str::trim) {
        if !line.starts_with(['#', '/']) {
            code.extend([line, "\n"]);
        }
    }
}

/// Returns each command with the placeholder that the program or a node can print. A value stands for each variable.
fn advised_commands() -> Vec<String> {
    let mut code = String::new();
    for folder in ["src/cli", "src/deploy", "../templates/node", "../templates/alerts", "../templates/backup"]
    {
        read_code(&Path::new(env!("CARGO_MANIFEST_DIR")).join(folder), &mut code);
    }
    let regex = |pattern: &str| Regex::new(pattern).unwrap();
    // The first two stand for whole options.
    let code = code.replace(" {consent}", "").replace("FILE{}", "FILE").replace(" $file", " FILE");
    let code = regex(r"\$\{ENVIRONMENT:[^}]*\}").replace_all(&code, "").into_owned();
    let variable = regex(r"\$?\{[a-z_]*\}|\$[a-z0-9_]+|NUMBER");

    let mut commands = Vec::new();
    for pattern in
        [r#"rancher-gen ([a-z][a-z -]*) FILE([^`"'\\\n,|]*)"#, r#"\(operator_command ([a-z-]+) ?"?([^")]*)"#]
    {
        for found in regex(pattern).captures_iter(&code).filter(|found| !found[1].contains("--")) {
            // A program of awk joins its operand to the text.
            let words = if &found[2] == " " { "1".into() } else { variable.replace_all(&found[2], "1") };
            commands.push(format!("rancher-gen {} FILE {words}", &found[1]));
        }
    }
    let call = regex(r#"AdviceEffect::[A-Za-z]+,[ \n]"([a-z ]+)",[ \n]&(\[[^\]]*\]|[a-z]+)"#);
    for found in call.captures_iter(&code) {
        let words = found[2].trim_matches(['[', ']']).split(", ").filter(|word| !word.is_empty());
        let words: Vec<&str> =
            words.map(|word| if word.starts_with('"') { word.trim_matches('"') } else { "1" }).collect();
        commands.push(format!("rancher-gen {} FILE {}", &found[1], words.join(" ")));
    }
    commands
}

#[test]
fn the_command_line_takes_every_advised_command_with_its_completion() {
    let commands = advised_commands();
    assert!(commands.len() > 40, "{commands:#?}");
    let input = Input::new(Path::new("a.yaml"), Some("live"));
    let line = CommandLine {
        is_in_trial: true,
        connection: " --user root --ssh-config config".to_owned(),
        templates: " --templates ours".to_owned(),
        secrets: " --secrets a.env".to_owned(),
        ..CommandLine::default()
    };
    let (mut program, mut refused) = (crate::cli::Cli::command(), Vec::new());
    for command in commands {
        let completed = complete(&command, &line, Some(&input));
        if let Err(error) = program.try_get_matches_from_mut(completed.split_whitespace()) {
            refused.push(format!("{completed}: {}", error.kind()));
        }
    }
    assert!(refused.is_empty(), "{refused:#?}");
}

/// `Request::takes` relies on this table.
#[test]
fn each_command_takes_the_options_that_its_refusals_advise() {
    let common = "--interrupt db --skip n --accept ufw --force --take-lock";
    for own in [
        "deploy a.yaml --adopt n --leave db --move db --upgrade db --retire 10.0.0.1 --secrets a --mode static --at-once 2",
        "restore a.yaml db --adopt n --leave db --backup 1 --secrets a --from-environment live --from-secrets b",
        "restore a.yaml db --undo",
        "restore a.yaml db --from-file dump",
        "kubernetes restore a.yaml snapshot --adopt n --secrets a",
        "rollback a.yaml --adopt n",
        "reboot a.yaml",
        "restart a.yaml db",
        "promote a.yaml db",
        "uninstall a.yaml",
    ] {
        let command = format!("rancher-gen {own} {common}");
        let result = crate::cli::Cli::command().try_get_matches_from(command.split(' '));
        assert!(result.is_ok(), "{command}: {result:?}");
    }
}

#[test]
fn an_advised_deployment_releases_no_further_source() {
    let input = Input::new(Path::new("a.yaml"), None);
    let line = CommandLine { only_build: " --only-build api".to_owned(), ..CommandLine::default() };
    for (command, expected) in [
        ("deploy FILE --move db", "deploy a.yaml --only-build api --move db"),
        ("deploy FILE --only-build web", "deploy a.yaml --only-build web"),
        ("rollback FILE", "rollback a.yaml"),
    ] {
        assert_eq!(
            complete(&format!("rancher-gen {command}"), &line, Some(&input)),
            format!("rancher-gen {expected}")
        );
    }
}
