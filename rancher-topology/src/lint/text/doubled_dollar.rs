//! Compose's escape `$$`, which a topology file does not have.

use super::placeholder::{Form, hash, is_upper_case, placeholders};
use super::places::{Kind, Place, check_places};
use super::shell::{Quoting, Reader, quoting};
use crate::diagnostic::{Diagnostic, Severity};
use crate::lint::{Found, Lint};
use crate::resolve::secret;

pub(super) const LINT: Lint = Lint {
    id: "doubled-dollar",
    severity: Severity::Error,
    summary: "A value escapes a dollar sign as `$$`, as in a compose file.",
    reason: "Compose turns `$$` into `$`, but a topology file keeps both characters. A shell reads them as its \
             process id, so `$$PASSWORD` becomes `1PASSWORD`. A password hash with doubled signs matches no password. \
             In a text without a password, a key or a hash, this is only a warning.",
    source: "Compose Specification, \"Interpolation\"; POSIX, \"Special Parameters\".",
    bad: "\
services:
  worker:
    image: worker:2.1.0
    placement: node
    command: [sh, -c, 'exec worker --token \"$$TOKEN\"']
    environment: {TOKEN: {secret: TOKEN}}
",
    good: "\
services:
  worker:
    image: worker:2.1.0
    placement: node
    command: [sh, -c, 'exec worker --token \"$TOKEN\"']
    environment: {TOKEN: {secret: TOKEN}}
",
    found: Found::Whole(|cx, findings| check_places(cx, findings, look)),
    inputs: &[],
    ..Lint::DEFAULTS
};

fn look(place: &Place<'_>) -> Option<Diagnostic> {
    let doubled: Vec<_> = place.texts.iter().map(|(text, reader)| doubled(place, text, *reader)).collect();
    let position = doubled.iter().position(|all| !all.is_empty())?;
    let single = place.texts.iter().zip(&doubled).map(|((text, _), all)| {
        text.char_indices().filter(|(at, _)| all.binary_search(at).is_err()).map(|(_, c)| c).collect()
    });
    let edit = place.with_texts(&single.collect::<Vec<_>>());
    let finding = LINT
        .finding(format!("`$$` stays two dollar signs in {}", place.title()), place.span)
        .why(match place.texts[position].1 {
            Reader::Shell => "a shell reads `$$` as its process id",
            _ => "only a compose file needs `$$` for one dollar sign",
        })
        .help("write one `$`")
        .warning_if(!concerns_a_secret(place, &doubled));
    let mut texts = place.texts.iter().zip(&doubled);
    let is_safe = texts.all(|((text, reader), all)| all.iter().all(|at| is_certain(text, *reader, *at)));
    Some(match edit {
        Some(edit) if is_safe => finding.fix(vec![edit]),
        Some(edit) => finding.suggest(vec![edit]),
        None => finding,
    })
}

/// Returns whether a place has a hash with doubled signs, or names a secret.
fn concerns_a_secret(place: &Place<'_>, doubled: &[Vec<usize>]) -> bool {
    let has_hash =
        |text: &str, all: &[usize]| all.iter().any(|at| hash(&text[..*at], &text[*at..]).is_some());
    let names_secret = |text: &str| {
        text.split(|sign: char| !sign.is_ascii_alphanumeric() && !"_-".contains(sign))
            .any(secret::suggests_one)
    };
    secret::suggests_one(place.name)
        || place.texts.iter().zip(doubled).any(|((text, _), all)| has_hash(text, all) || names_secret(text))
}

/// Returns whether a `$$` cannot be meant as it is. `/tmp/a.$$x` can be a process id, and `$$ecret` a password.
fn is_certain(text: &str, reader: Reader, at: usize) -> bool {
    let after = &text[at + 2..];
    let is_variable = after.starts_with(['{', '('])
        || super::placeholder::identifier(after).is_some_and(|name| name.len() > 1 && is_upper_case(name));
    let mut pairs = text[..at + 2].match_indices("$$");
    reader == Reader::Shell && is_variable
        || reader != Reader::Shell
            && pairs.next().is_some_and(|(at, _)| hash(&text[..at], &text[at..]).is_some())
}

/// Returns the offsets of the dollar signs to remove.
fn doubled(place: &Place<'_>, text: &str, reader: Reader) -> Vec<usize> {
    let pairs = text.match_indices("$$").map(|(at, _)| at).filter(|at| !text[at + 2..].starts_with("{{"));
    let pairs: Vec<usize> = pairs.collect();
    let next = |at: usize| text[at + 2..].chars().next().unwrap_or(' ');
    // Resolving refuses these.
    let is_refused = place.kind == Kind::Command
        && matches!(place.name, "entrypoint" | "health")
        && pairs.iter().any(|at| next(*at).is_ascii_alphabetic() || "{(".contains(next(*at)));
    if pairs.is_empty() || is_refused {
        return Vec::new();
    }
    let is_hash = |at: &usize| hash(&text[..*at], &text[*at..]).is_some();
    if reader == Reader::Shell {
        let quoting = quoting(text);
        let is_doubled = |at: &usize| match quoting[*at] {
            Quoting::Active => next(*at).is_ascii_alphanumeric() || "{(@?".contains(next(*at)),
            // An inner shell or awk. SQL has `$$` as a quote.
            Quoting::Single => {
                next(*at).is_ascii_digit() || next(*at) == '{' || names_variable(place, &text[*at + 2..])
            }
            Quoting::Ignored => false,
        };
        return if pairs.iter().any(is_hash) {
            pairs
        } else {
            pairs.into_iter().filter(is_doubled).collect()
        };
    }
    if pairs.iter().any(is_hash) {
        return pairs;
    }
    if place.kind == Kind::File {
        return Vec::new();
    }
    // With one sign, these would still stay literal: `literal-placeholder` has the remedy.
    let is_literal = |form| match form {
        Form::Variable { name, .. } => is_upper_case(name) || place.owner.variable(name).is_some(),
        _ => true,
    };
    if reader == Reader::Nobody && placeholders(text).iter().any(|one| one.is_doubled && is_literal(one.form))
    {
        return Vec::new();
    }
    let starts_word = |at: &usize| !text[..*at].ends_with(char::is_alphanumeric);
    let is_variable = |at: &usize| next(*at).is_ascii_alphanumeric() || next(*at) == '{';
    let is_escaped = text.matches('$').count() == 2 * pairs.len() && pairs.iter().all(is_variable);
    if is_escaped && pairs.iter().any(starts_word) { pairs } else { Vec::new() }
}

fn names_variable(place: &Place<'_>, text: &str) -> bool {
    super::placeholder::identifier(text).is_some_and(|name| place.owner.variable(name).is_some())
}
