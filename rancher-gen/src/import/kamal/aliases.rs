//! `aliases`. An alias for `exec` becomes one of the `commands` of a service.

use rancher_topology::foreign::command_has_secret;

use super::containers::plain_words;
use super::remarks::leave_out_rest;
use super::{Converter, set_below};
use crate::import::compose::Value;

/// These options choose between `run` and `exec`, or concern only the terminal.
const IGNORED: [&str; 9] =
    ["-i", "--interactive", "--reuse", "-p", "--primary", "-q", "--quiet", "-it", "--"];

impl Converter<'_> {
    pub(super) fn aliases(&mut self, aliases: &Value, primary_role: &str) {
        if aliases.entries().next().is_none() {
            return leave_out_rest("aliases", aliases, self.files);
        }
        for (name, alias) in aliases.entries() {
            if command_has_secret(&[alias.word().to_owned()]) {
                self.files.leave_out(alias.place, format!("the alias `{name}`: it has a secret"));
            } else if self.alias(name, alias, primary_role).is_none() {
                let text = format!("the alias `{name}`: `commands` has only plain commands in one service");
                self.files.leave_out(alias.place, text);
            }
        }
    }

    fn alias(&mut self, name: &str, alias: &Value, primary_role: &str) -> Option<()> {
        let words = plain_words(alias.word())?;
        let mut words = words.iter().map(String::as_str);
        let (mut role, mut operands) = (primary_role, Vec::new());
        while let Some(word) = words.next() {
            if matches!(word, "-r" | "--roles" | "--role") {
                role = words.next()?;
            } else if let Some(("--roles" | "--role", named)) = word.split_once('=') {
                role = named;
            } else if !IGNORED.contains(&word) {
                operands.push(word);
            }
        }
        let (is_role, verb, key, command) = match operands[..] {
            ["app", verb, ref command @ ..] => (true, verb, role, command),
            ["accessory", verb, key, ref command @ ..] => (false, verb, key, command),
            _ => return None,
        };
        let service =
            self.services.iter_mut().find(|service| service.is_role() == is_role && service.key == key)?;
        if verb == "logs" {
            let text = format!("the alias `{name}` is now the command `logs {} --follow`", service.name);
            self.files.doubt(alias.place, text);
            return Some(());
        }
        // Another option, such as a destination or a host, would change where the command runs.
        if verb != "exec" || command.is_empty() || command.iter().any(|word| word.starts_with('-')) {
            return None;
        }
        set_below(&mut service.new, "commands", name, alias.with(command.join(" ")));
        Some(())
    }
}
