//! Parses the texts and numbers that a builder gets, and collects the mistakes.

use std::str::FromStr;

use schemars::{JsonSchema, SchemaGenerator};

use crate::diagnostic::Diagnostic;
use crate::document::{KeyPath, Spanned};
use crate::scalar::{Name, Reason, Refusal};

/// The mistakes in one entry, or at the top level.
#[derive(Debug, Clone)]
pub(super) struct Mistakes {
    path: KeyPath,
    pub(super) found: Vec<(KeyPath, Diagnostic)>,
}

/// Replaces a wrong name. It never reaches a caller's document, because `finish` fails.
pub(super) fn placeholder() -> Name {
    Name::literal("invalid-name")
}

impl Mistakes {
    pub(super) const fn at(path: KeyPath) -> Self {
        Self { path, found: Vec::new() }
    }

    /// Records a mistake in a key of the entry. The empty key means the entry itself.
    pub(super) fn add(&mut self, key: &str, id: &'static str, message: &str, help: Option<&str>) {
        let path = if key.is_empty() { self.path.clone() } else { self.path.clone().key(key) };
        let error = Diagnostic::without_location(id, message).maybe_help(help.map(str::to_owned));
        self.found.push((path, error));
    }

    pub(super) fn name_is_taken(&mut self, key: &str, name: &str) {
        // Two wrong names have been reported already.
        if placeholder() == name && !self.found.is_empty() {
            return;
        }
        self.add(
            key,
            "duplicate-key",
            &format!("the name `{name}` is used twice"),
            Some("choose another name"),
        );
    }

    pub(super) fn check<T, E: Refusal>(&mut self, key: &str, result: Result<T, E>) -> Option<T> {
        match result {
            Ok(value) => Some(value),
            Err(error) => {
                let help = error.instead().map(|instead| format!("write {instead}"));
                self.add(key, "wrong-value", &error.to_string(), help.as_deref());
                None
            }
        }
    }

    pub(super) fn parse<T: FromStr<Err: Refusal> + JsonSchema>(
        &mut self,
        key: &str,
        text: &str,
    ) -> Option<T> {
        let value = self.check(key, text.parse());
        if let (None, Some((_, error))) = (&value, self.found.last_mut()) {
            // One key can have many texts, such as the names of hosts.
            if !error.message.contains(&format!("`{text}`")) {
                error.message = format!("{text:?}: {}", error.message);
            }
            let schema = T::json_schema(&mut SchemaGenerator::default());
            let form = schema.get("description").and_then(|description| description.as_str());
            error.help = error.help.take().or(form.map(|form| format!("write {form}")));
        }
        value
    }

    pub(super) fn name(&mut self, key: &str, text: &str) -> Name {
        self.parse(key, text).unwrap_or_else(placeholder)
    }

    pub(super) fn allowance(&mut self, lint: &str, reason: &str) -> Option<(Spanned<Name>, Spanned<Reason>)> {
        let lint = self.check("allow", Name::parse_lint_id(lint));
        let reason = self.parse::<Reason>("allow", reason);
        Some((lint?.into(), reason?.into()))
    }
}
