//! Completes the commands that messages advise, so that the user can paste them.
//!
//! The planner and the nodes write such advice too, and neither knows the command line. So all output passes here.
//! `FILE` becomes the user's file, with its environment, its login, its templates and its files of secrets.
//! In a trial, each command gets `--trial`, without which it would act on production.

use std::borrow::Cow;
use std::path::PathBuf;
use std::sync::OnceLock;

use super::input::Input;
use super::remote::quoted;
use super::{Format, environment};

/// The commands of one word that take `--trial`.
const COMMANDS: [&str; 14] = [
    "deploy",
    "exec",
    "forward",
    "history",
    "logs",
    "promote",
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

/// The advised commands that repeat `--templates`, without which they would undo the user's edits.
const COMMANDS_WITH_TEMPLATES: [&str; 8] =
    ["deploy", "promote", "reboot", "restart", "restore", "rollback", "uninstall", KUBERNETES_RESTORE];

/// A sentence can name these without any word. Pasted like that, they would act on the default file.
const COMMANDS_WITHOUT_OPERANDS: [&str; 4] = ["deploy", "history", "rollback", "status"];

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
    /// The options that lead to the nodes, each after a space.
    connection: String,
    /// `--templates`, and the permission for sources outside the project.
    templates: String,
    secrets: String,
    /// Without it, an advised `deploy` would release the other sources too.
    only_build: String,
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
    let allows_outside = matches!(arguments.try_get_one("allow_outside_sources"), Ok(Some(true)));
    let outside_sources = if allows_outside { " --allow-outside-sources" } else { "" };
    COMMAND_LINE.get_or_init(|| CommandLine {
        is_in_trial: name == "trial" || option == Some(&true),
        keeps_placeholder_in_output: matches!(name, "exec" | "logs" | "run")
            || matches!(arguments.try_get_one("format"), Ok(Some(Format::Json))),
        input: path.map(|path| Input::new(path, environment.map(String::as_str))),
        connection: typed_options(arguments, &["user", "ssh_config", "rendered", "deployment"]),
        templates: typed_options(arguments, &["templates"]) + outside_sources,
        secrets: typed_options(arguments, &["secrets"]),
        only_build: typed_options(arguments, &["only_build"]),
    });
}

/// Returns the options with these ids as the user has typed them, each after a space.
fn typed_options(arguments: &clap::ArgMatches, ids: &[&str]) -> String {
    let mut options = String::new();
    for id in ids {
        for value in arguments.try_get_raw(id).ok().flatten().into_iter().flatten() {
            options.extend([" --", &id.replace('_', "-"), " ", &quoted(&value.to_string_lossy())]);
        }
    }
    options
}

/// Returns the present command line, for the advice to run it again.
pub(super) fn same_command() -> String {
    let words: Vec<String> =
        std::env::args_os().skip(1).map(|word| quoted(&word.to_string_lossy())).collect();
    format!("{PROGRAM} {}", words.join(" "))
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
        if line.is_in_trial && !has_option(arguments, "--trial") {
            result.push_str(" --trial");
        }
        let Some(input) = input else { continue };
        let first = arguments.trim_start();
        if let Some(further) = first.strip_prefix(PLACEHOLDER).filter(|further| ends_word(further)) {
            result.push_str(&arguments[..arguments.len() - first.len()]);
            rest = further;
        } else if arguments.starts_with('`') && COMMANDS_WITHOUT_OPERANDS.contains(&command) {
            result.push(' ');
        } else {
            continue;
        }
        result.push_str(&input.file_word());
        // A node names the environment that it has recorded.
        if !rest.trim_start().starts_with("--environment") {
            result.push_str(&environment::option(input.environment()));
        }
        result.push_str(&line.connection);
        if COMMANDS_WITH_TEMPLATES.contains(&command) {
            result.push_str(&line.templates);
        }
        let lacks_secrets = !has_option(rest, "--secrets") && !has_option(rest, "--open-firewalls");
        if COMMANDS_WITH_SECRETS.contains(&command) && lacks_secrets {
            result.push_str(&line.secrets);
        }
        if command == "deploy" && !has_option(rest, "--only-build") && !has_option(rest, "--open-firewalls") {
            result.push_str(&line.only_build);
        }
    }
    result + rest
}

/// `text` follows the name of a command, and can go on with other ones.
fn has_option(text: &str, option: &str) -> bool {
    let own_line = text.split(['\n', '`']).next().unwrap_or_default();
    own_line.split(' ').take_while(|word| *word != PROGRAM).any(|word| word == option)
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
mod tests;
