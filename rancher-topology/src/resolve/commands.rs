//! Resolves the named `commands` of a service. No rendered file has them: `run` and `exec` read them from the topology.

use super::Resolver;
use crate::document;
use crate::scalar::Name;

impl Resolver<'_> {
    pub(super) fn named_commands(&mut self, spec: &document::Service) -> Vec<(Name, Vec<String>)> {
        let mut commands = Vec::new();
        for (name, words) in &spec.commands {
            if words.first().is_none_or(|program| program.trim().is_empty()) && !self.lost.values {
                let message = format!("the command `{}` is empty", name.value);
                self.contradiction(
                    name.span,
                    message,
                    "write a program with its arguments: `console: bin/rails console`",
                );
            } else if words.iter().any(|word| word.contains("${{") || word.contains('\0')) {
                let message =
                    format!("the command `{}` cannot have a reference or a NUL character", name.value);
                self.contradiction(
                    name.span,
                    message,
                    "let a shell read a variable of the service: `[sh, -c, 'psql \"$DATABASE_URL\"']`",
                );
            }
            commands.push((name.value.clone(), words.clone()));
        }
        commands
    }
}
