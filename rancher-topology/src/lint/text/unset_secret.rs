//! A shell command that expands a secret which the service does not have.

use std::collections::BTreeSet;

use super::placeholder::{Form, is_upper_case, placeholders};
use super::places::{Kind, Place, check_places};
use super::shell::{Quoting, Reader, quoting};
use crate::diagnostic::{Diagnostic, Severity};
use crate::lint::{Found, Lint};
use crate::topology::secret;

pub(super) const LINT: Lint = Lint {
    id: "unset-secret",
    severity: Severity::Warning,
    summary: "A shell command uses a variable for a secret, but the service does not set it.",
    reason: "Compose fills in `${PASSWORD}` from `.env` before the container starts. Here the shell expands it, and \
             knows only the variables of the service. The password is then empty, or the default in the command.",
    source: "Compose Specification, \"Interpolation\"; POSIX, \"Parameter Expansion\".",
    bad: "\
services:
  worker:
    image: worker:2.1.0
    placement: node
    command: [sh, -c, 'exec worker --password \"$PASSWORD\"']
",
    good: "\
services:
  worker:
    image: worker:2.1.0
    placement: node
    command: [sh, -c, 'exec worker --password \"$PASSWORD\"']
    environment: {PASSWORD: {secret: PASSWORD}}
",
    instead_of: &[],
    found: Found::Whole(|cx, findings| check_places(cx, findings, look)),
};

fn look(place: &Place<'_>) -> Option<Diagnostic> {
    if place.kind != Kind::Command || place.owner.has_other_variables {
        return None;
    }
    let (script, _) = place.texts.iter().find(|(_, reader)| *reader == Reader::Shell)?;
    // A name without `$` is assigned or read somewhere in the command.
    let is_part = |c: char| c.is_ascii_alphanumeric() || "_${".contains(c);
    let bare: BTreeSet<&str> = place.texts.iter().flat_map(|(text, _)| text.split(|c| !is_part(c))).collect();
    let mut words = script.split(|c: char| c.is_whitespace() || c == ';');
    if words.any(|word| matches!(word, "." | "source" | "eval" | "export")) {
        return None;
    }
    let quoting = quoting(script);
    let name = placeholders(script).into_iter().find_map(|one| {
        let Form::Variable { name, modifier } = one.form else { return None };
        // The entrypoints of many images set `NAME` from `NAME_FILE`.
        let is_set = [name, &format!("{name}_FILE")].iter().any(|own| place.owner.variable(own).is_some());
        let is_optional = modifier.trim_start_matches(':').starts_with('+');
        let is_expanded = quoting[one.range.start] == Quoting::Active && !is_optional;
        (is_expanded && is_upper_case(name) && secret::suggests_one(name) && !is_set && !bare.contains(name))
            .then_some(name)
    })?;
    Some(
        LINT.finding(format!("{} uses `${name}`, which is not set", place.title()), place.span)
            .why("the shell knows only the variables of the service, so the secret is empty or its default")
            .help(format!("add `{name}: {{secret: {name}}}` to `environment`")),
    )
}
