//! Completes the commands that messages advise, so that the user can paste them.
//!
//! The planner and the nodes write such advice too, and neither knows the command line. So all output passes here.
//! `FILE` becomes the user's file, with its environment and its files of secrets.
//! In a trial, each command gets `--trial`, without which it would act on production.

use std::borrow::Cow;
use std::path::PathBuf;
use std::sync::OnceLock;

use super::input::Input;
use super::remote::quoted;
use super::{Format, environment};

/// The commands of one word that take `--trial`.
const COMMANDS: [&str; 12] = [
    "deploy",
    "exec",
    "history",
    "logs",
    "reboot",
    "restart",
    "restore",
    "rollback",
    "run",
    "status",
    "test-alert",
    "uninstall",
];

/// The advised commands that repeat `--secrets`, because a refused deployment leaves no secret on an empty machine.
const COMMANDS_WITH_SECRETS: [&str; 3] = ["deploy", "restore", KUBERNETES_RESTORE];

/// The only advised command of two words.
const KUBERNETES_RESTORE: &str = "kubernetes restore";

const PROGRAM: &str = "rancher-gen";

const PLACEHOLDER: &str = "FILE";

static COMMAND_LINE: OnceLock<CommandLine> = OnceLock::new();

/// The parts of the present command that its advice repeats.
#[derive(Default)]
struct CommandLine {
    is_in_trial: bool,
    /// True for JSON, whose strings a path could break, and for the output of the user's programs.
    keeps_placeholder_in_output: bool,
    input: Option<Input>,
    secrets: Vec<PathBuf>,
}

/// Makes all later advice follow this command line, if it is about nodes.
pub(super) fn follow(matches: &clap::ArgMatches) {
    let Some((name, arguments)) = matches.subcommand() else { return };
    let arguments = arguments.subcommand().map_or(arguments, |(_, inner)| inner);
    let option = arguments.try_get_one::<bool>("trial").ok().flatten();
    if name != "trial" && option.is_none() {
        return;
    }
    let path = arguments.try_get_one::<PathBuf>("path").ok().flatten();
    let environment = arguments.try_get_one::<String>("environment").ok().flatten();
    let secrets = arguments.try_get_many::<PathBuf>("secrets").ok().flatten();
    COMMAND_LINE.get_or_init(|| CommandLine {
        is_in_trial: name == "trial" || option == Some(&true),
        keeps_placeholder_in_output: matches!(name, "logs" | "run")
            || matches!(arguments.try_get_one("format"), Ok(Some(Format::Json))),
        input: path.map(|path| Input::new(path, environment.map(String::as_str))),
        secrets: secrets.into_iter().flatten().cloned().collect(),
    });
}

pub(super) fn is_in_trial() -> bool {
    COMMAND_LINE.get().is_some_and(|line| line.is_in_trial)
}

/// Completes a message for people.
pub(super) fn in_message(text: &str) -> Cow<'_, str> {
    let Some(line) = COMMAND_LINE.get() else { return text.into() };
    complete(text, line, line.input.as_ref()).into()
}

/// Completes the standard output.
pub(super) fn in_output(text: &str) -> Cow<'_, str> {
    let Some(line) = COMMAND_LINE.get() else { return text.into() };
    let input = if line.keeps_placeholder_in_output { None } else { line.input.as_ref() };
    complete(text, line, input).into()
}

/// Without `input`, the placeholder stays.
fn complete(text: &str, line: &CommandLine, input: Option<&Input>) -> String {
    let mut result = String::with_capacity(text.len());
    let mut rest = text;
    while let Some((before, after)) = rest.split_once(PROGRAM) {
        // A paragraph can wrap between any two words.
        let (command, arguments) = split_command(after.trim_start());
        result.extend([before, PROGRAM, &after[..after.len() - arguments.len()]]);
        rest = arguments;
        if !COMMANDS.contains(&command) && command != KUBERNETES_RESTORE {
            continue;
        }
        if line.is_in_trial && !arguments.starts_with(" --trial") {
            result.push_str(" --trial");
        }
        let first = arguments.trim_start();
        if let Some(input) = input
            && let Some(further) = first.strip_prefix(PLACEHOLDER)
            && ends_word(further)
        {
            result.extend([&arguments[..arguments.len() - first.len()], &input.file_word()]);
            // A node names the environment that it has recorded.
            if !further.trim_start().starts_with("--environment") {
                result.push_str(&environment::option(input.environment()));
            }
            if COMMANDS_WITH_SECRETS.contains(&command) {
                for path in &line.secrets {
                    result.extend([" --secrets ", &quoted(&path.to_string_lossy())]);
                }
            }
            rest = further;
        }
    }
    result + rest
}

/// Returns the name of the command at the start of `words`, and the text after it.
fn split_command(words: &str) -> (&str, &str) {
    if let Some(rest) = words.strip_prefix("kubernetes")
        && let Some(arguments) = rest.trim_start().strip_prefix("restore")
    {
        return (KUBERNETES_RESTORE, arguments);
    }
    words.split_at(words.find(|sign: char| !sign.is_ascii_lowercase() && sign != '-').unwrap_or(words.len()))
}

/// The user's own path can start with the placeholder too.
fn ends_word(following: &str) -> bool {
    let after_punctuation = following.trim_start_matches(['.', ',', '`', ')']);
    after_punctuation.chars().next().is_none_or(char::is_whitespace)
}

#[cfg(test)]
mod tests {
    use std::path::Path;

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
            ("sops edit FILE", "sops edit FILE"),
        ] {
            assert_eq!(complete(text, &CommandLine::default(), Some(&input)), expected);
        }
    }

    #[test]
    fn only_commands_that_take_secrets_get_their_files() {
        let input = Input::new(Path::new("a.yaml"), None);
        let line = CommandLine { secrets: vec!["a.env".into(), "b c.env".into()], ..CommandLine::default() };
        let options = "--secrets a.env --secrets 'b c.env'";
        for (command, expected) in [
            ("restore FILE db", format!("restore a.yaml {options} db")),
            ("deploy FILE --upgrade db", format!("deploy a.yaml {options} --upgrade db")),
            ("kubernetes restore FILE SNAPSHOT", format!("kubernetes restore a.yaml {options} SNAPSHOT")),
            ("kubernetes\n  restore FILE", format!("kubernetes\n  restore a.yaml {options}")),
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
}
