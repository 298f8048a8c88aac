//! A secret with the encoding `shell` between the quotes of a script.

use super::places::{Place, check_places};
use super::shell::Reader;
use crate::diagnostic::{Diagnostic, Severity};
use crate::lint::{Found, Lint};
use crate::scalar::interpolation::{Part, SecretReference, parts};

pub(super) const LINT: Lint = Lint {
    id: "secret-in-quotes",
    severity: Severity::Error,
    summary: "A secret with the encoding `shell` is enclosed in quotes.",
    reason: "The encoding adds single quotes. Inside double quotes, the added quotes become part of the password. \
             Inside single quotes, they end the quoting, and the shell expands the value.",
    source: "POSIX, Shell Command Language, 2.2.",
    bad: "\
services:
  worker:
    image: worker:2.1.0
    placement: node
    files: {/start.sh: {text: \"#!/bin/sh\\nexport TOKEN='${{ secret TOKEN shell }}'\\n\", owner: root}}
",
    good: "\
services:
  worker:
    image: worker:2.1.0
    placement: node
    files: {/start.sh: {text: \"#!/bin/sh\\nexport TOKEN=${{ secret TOKEN shell }}\\n\", owner: root}}
",
    found: Found::Whole(|cx, findings| check_places(cx, findings, look)),
    inputs: &[],
    ..Lint::DEFAULTS
};

fn look(place: &Place<'_>) -> Option<Diagnostic> {
    let mut scripts = place.texts.iter().filter(|(_, reader)| *reader != Reader::Nobody);
    let secret = scripts.find_map(|(text, _)| text.lines().find_map(quoted_secret))?;
    Some(
        LINT.finding(
            format!("quotes around `{}` change its value in {}", secret.name, place.title()),
            place.span,
        )
        .here(secret.to_string())
        .why("the encoding `shell` brings its own quotes")
        .help("close the quotes before the reference, or remove them"),
    )
}

/// Looks at one line, so that an apostrophe in a comment or a here-document has no lasting effect.
fn quoted_secret(line: &str) -> Option<SecretReference> {
    let (mut open, mut is_escaped) = (None, false);
    for (written, part) in parts(line) {
        match part {
            Part::Secret(secret) if secret.encoding == Some("shell") && open.is_some() => {
                return Some(secret);
            }
            // A command substitution has its own quotes.
            Part::Literal if written.starts_with("$(") && open != Some('\'') => return None,
            Part::Literal => {}
            _ => continue,
        }
        for sign in written.chars() {
            if !is_escaped && matches!(sign, '"' | '\'') && open.is_none_or(|quote| quote == sign) {
                open = open.xor(Some(sign));
            }
            is_escaped = sign == '\\' && !is_escaped && open != Some('\'');
        }
    }
    None
}
