//! Lets commands find `topology.yaml` in the current folder.
//!
//! FILE comes before the other arguments, so the parser cannot treat it as optional. A command line without it gets it inserted.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use clap::{ArgMatches, Command};

const DEFAULT: &str = "topology.yaml";

/// The id of the argument that names the topology.
const FILE: &str = "path";

/// Parses a command line. One that names a file keeps its meaning, and its errors.
pub(super) fn parse(command: &Command, words: &[OsString]) -> Result<ArgMatches, clap::Error> {
    if Path::new(DEFAULT).is_file() {
        parse_beside_default(command, words)
    } else {
        command.clone().try_get_matches_from(words)
    }
}

fn parse_beside_default(command: &Command, words: &[OsString]) -> Result<ArgMatches, clap::Error> {
    let as_written = command.clone().try_get_matches_from(words);
    let Ok(partial) = command.clone().ignore_errors(true).try_get_matches_from(words) else {
        return as_written;
    };
    let Some((position, first)) = place_of_file(command, &partial, words) else { return as_written };
    let names_file = match &first {
        None => as_written.is_ok(),
        // A compiled program often has the name of its service.
        Some(first) if is_lone_name_after_logs(&partial, first) => false,
        // `reboot web-1` parses too.
        Some(first) => looks_like_topology(first) || (as_written.is_ok() && is_path(first)),
    };
    if names_file {
        return as_written;
    }
    let mut completed = words.to_vec();
    completed.insert(position, DEFAULT.into());
    match command.clone().try_get_matches_from(completed) {
        // The other error would be about a missing FILE.
        Err(error) if as_written.is_err() && !first.is_some_and(|first| is_path(&first)) => Err(error),
        Err(_) => as_written,
        parsed => parsed,
    }
}

/// Returns the position after the subcommand and its first argument, if that subcommand begins with the topology.
fn place_of_file(
    mut command: &Command,
    mut matches: &ArgMatches,
    words: &[OsString],
) -> Option<(usize, Option<PathBuf>)> {
    let mut position = 1;
    while let Some((name, inner)) = matches.subcommand() {
        // An environment can have the name of a subcommand.
        position =
            (position..words.len()).find(|at| words[*at] == name && words[at - 1] != "--environment")? + 1;
        (command, matches) = (command.find_subcommand(name)?, inner);
    }
    takes_topology(command).then(|| (position, matches.get_one::<PathBuf>(FILE).cloned()))
}

fn is_lone_name_after_logs(matches: &ArgMatches, word: &Path) -> bool {
    let is_name = word != Path::new("-") && word.extension().is_none() && word.components().count() == 1;
    is_name && matches.subcommand_matches("logs").is_some_and(|logs| !logs.contains_id("services"))
}

fn takes_topology(command: &Command) -> bool {
    command.get_positionals().next().is_some_and(|first| {
        first.get_id() == FILE && first.get_help().is_some_and(|help| help.to_string().contains(DEFAULT))
    })
}

fn looks_like_topology(word: &Path) -> bool {
    word == Path::new("-")
        || word.extension().is_some_and(|extension| extension == "yaml" || extension == "yml")
}

/// A folder often has the name of a service.
fn is_path(word: &Path) -> bool {
    word.components().count() > 1 || (word.exists() && !word.is_dir())
}

/// Shows FILE as optional in the usage of each subcommand.
pub(super) fn in_usage(command: Command, parents: &str) -> Command {
    let name = format!("{parents}{}", command.get_name());
    if !takes_topology(&command) {
        return command.mut_subcommands(|inner| in_usage(inner, &format!("{name} ")));
    }
    let usage = command.clone().bin_name(&name).render_usage().to_string();
    // A required option comes first, and can take a FILE too.
    let Some((before, after)) = usage.rsplit_once(" <FILE>") else { return command };
    command.override_usage(format!("{} [FILE]{after}", before.trim_start_matches("Usage: ")))
}

#[test]
fn each_command_line_in_the_manual_of_0_1_6_is_accepted() {
    let command = <super::Cli as clap::CommandFactory>::command();
    let mut refused = Vec::new();
    for line in include_str!("../../../tests/released/0.1.6/commands.tsv").lines() {
        let words: Vec<OsString> =
            ["rancher-gen"].into_iter().chain(line.split('\t')).map(Into::into).collect();
        if let Err(error) = parse_beside_default(&command, &words)
            && error.use_stderr()
        {
            refused.push(format!("{}: {}", line.replace('\t', " "), error.kind()));
        }
    }
    assert!(refused.is_empty(), "{refused:#?}");
}
