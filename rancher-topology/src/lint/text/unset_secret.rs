//! A shell command or a path that uses a secret which the service does not have.

use std::collections::BTreeSet;

use super::placeholder::{Form, is_upper_case, placeholders};
use super::places::{Kind, Place, check_places};
use super::shell::{Quoting, Reader, quoting};
use crate::diagnostic::{Diagnostic, Severity};
use crate::document::Environment;
use crate::fix::word;
use crate::lint::{Context, Findings, Found, Lint};
use crate::resolve::secret;
use crate::topology::{StartedBy, contains};

pub(super) const LINT: Lint = Lint {
    id: "unset-secret",
    severity: Severity::Error,
    summary: "A service reads a secret from a variable or a file that it does not have.",
    reason: "Compose fills in `${PASSWORD}` from `.env` before the container starts. With a topology file, the \
             shell expands it instead, and sees only the service's own variables. The password is then empty, or \
             falls back to the default in the command. Likewise, a file in `/run/secrets` exists only if `secrets` \
             or another key mounts it.",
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
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    check_places(cx, findings, look);
    for (spec, service) in cx.document.services.values().zip(&cx.topology.services) {
        // A starter can mount secrets of its own.
        if !service.is_container() || service.started_by != StartedBy::Person {
            continue;
        }
        let secrets = service.options.secrets.iter().map(|file| file.path.as_str());
        let mounts = || {
            let volumes = service.mounts().map(|mount| mount.target);
            let files = service.files.iter().map(|file| file.path.as_str());
            let certificate = service.certificate.iter().map(|own| own.folder.as_str());
            secrets.clone().chain(files).chain(volumes).chain(certificate)
        };
        for (variable, value) in &spec.environment {
            let Environment::Literal(path) = &value.value else { continue };
            let Some(name) = path.strip_prefix("/run/secrets/") else { continue };
            if name.is_empty() || name.contains(['$', ' ']) {
                continue;
            }
            if mounts().any(|mount| contains(mount, path) || contains(path, mount)) {
                continue;
            }
            let help = match secrets.clone().find(|own| own.eq_ignore_ascii_case(path)) {
                Some(own) => format!("write `{own}`"),
                None => format!(
                    "add `{{source: {}, target: {}}}` to `secrets`",
                    secret::named_after(name),
                    word(name)
                ),
            };
            let message = format!("`{}` names a secret file that is not mounted", variable.value);
            findings.push(LINT.finding(message, value.span).help(help));
        }
    }
}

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
