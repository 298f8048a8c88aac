//! The calls of `rancher-gen` that refusals, the status and the rendered runbook advise.

use crate::quote::shell::quoted;

/// A call without its topology file, because each reader names that differently.
pub(crate) struct Command {
    subcommand: String,
    arguments: Vec<String>,
}

impl Command {
    pub(crate) fn new(subcommand: &str) -> Self {
        Self { subcommand: subcommand.to_owned(), arguments: Vec::new() }
    }

    /// Appends arguments, which follow the file.
    pub(crate) fn with(mut self, words: &[&str]) -> Self {
        self.arguments.extend(words.iter().map(|word| quoted(word)));
        self
    }

    /// Returns the line for a shell. `file` can have options after the path.
    pub(crate) fn line(&self, file: &str) -> String {
        let mut line = format!("rancher-gen {} {file}", self.subcommand);
        for argument in &self.arguments {
            line.extend([" ", argument]);
        }
        line
    }
}
