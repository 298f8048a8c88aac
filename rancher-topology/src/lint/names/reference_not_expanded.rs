//! Text that looks like a reference and stays literal.

use std::collections::BTreeSet;

use crate::diagnostic::{MOST_MISTAKES, Severity};
use crate::document::{Environment, Probe};
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::interpolation::{Part, VARIABLE_KEYS, misspelt, parts, secrets};
use crate::topology::references::texts;

pub(super) const LINT: Lint = Lint {
    id: "reference-not-expanded",
    severity: Severity::Error,
    summary: "A string looks like a reference, but is not expanded.",
    reason: "Only `node`, `address`, `index`, `zone`, `members` and `secret` are references after `${{`. Paths and \
             options cannot contain references, and a label with a secret belongs in `secret-labels`. \
             The program on the node gets any other text as it is written. Without a secret, this is only a warning.",
    source: "The rules of this program for references in text.",
    bad: "\
services:
  web: {image: nginx:1.29.1, placement: node, environment: {LOGIN: '${{ secrets.LOGIN }}'}}
",
    good: "\
services:
  web: {image: nginx:1.29.1, placement: node, environment: {LOGIN: '${{ secret LOGIN }}'}}
",
    found: Found::Whole(check),
    inputs: &[],
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    // A command that is written as one string has been split at the spaces of a misspelt reference.
    let services = cx.document.services.values().zip(&cx.topology.services);
    let commands: Vec<_> = services.map(|(spec, service)| (spec.span, service.command.join(" "))).collect();
    let all = texts(cx.document, cx.topology).into_iter().map(|written| (written.span, written.text));
    let all = all.chain(commands.iter().map(|(span, text)| (*span, text.as_str())));
    let found: BTreeSet<_> =
        all.flat_map(|(span, text)| misspelt(text).map(move |one| (span, one))).collect();
    for (span, (written, near)) in found.into_iter().take(MOST_MISTAKES) {
        let finding = LINT.finding("this is not a known reference, so the text stays literal", span);
        let finding = finding.here(written.escape_debug().to_string()).help(advice(near));
        findings.push(finding.warning_if(near != "secret"));
    }
    let literal =
        |place: &str, span, help: &str| LINT.finding(format!("a {place} stays literal"), span).help(help);
    // A label can be the password of a proxy, and then this text would open it.
    for spec in cx.document.services.values() {
        for (key, _) in spec.labels.iter().filter(|(_, value)| secrets(value).next().is_some()) {
            findings.push(literal("secret in a label", key.span, "move the label to `secret-labels`"));
        }
    }
    let mut stays = |place: &str, span, help: &str| findings.push(literal(place, span, help).into_warning());
    let has_reference = |text: &str| {
        parts(text).any(|(_, part)| matches!(part, Part::Own(_) | Part::Members(_) | Part::Secret(_)))
    };
    for spec in cx.document.services.values() {
        let paths = spec.volumes.iter().chain(&spec.tmpfs).chain(&spec.env_file);
        for path in paths.chain(spec.files.iter().map(|file| &file.path)).filter(|path| has_reference(path)) {
            stays("reference in a path", path.span, "use the same path on all nodes");
        }
        for value in spec.environment.values() {
            if matches!(&value.value, Environment::Literal(text) if text.replace(' ', "").contains("${{commit}}"))
            {
                stays(
                    "`${{ commit }}` outside of `build.args`",
                    value.span,
                    "pass it in `build.args`, and keep it with `ENV` in the Dockerfile",
                );
            }
        }
        if let Some(health) = &spec.health
            && matches!(&health.probe, Probe::Http(http) if has_reference(http.path.as_str()))
        {
            stays("reference in the path of a health check", health.span, "write the check as a `command`");
        }
    }
    let services = cx.document.services.values();
    let logging = services.clone().filter_map(|spec| spec.logging.as_ref()).chain(&cx.document.logging);
    let options = logging.flat_map(|logging| &logging.options).map(|(key, value)| (key, &value.value));
    let sysctls = services
        .flat_map(|spec| &spec.sysctls)
        .chain(cx.document.nodes.values().flat_map(|pool| &pool.sysctls));
    for (key, _) in options.chain(sysctls).filter(|(_, value)| has_reference(value)) {
        stays(
            "reference in this option",
            key.span,
            "write the value itself, or set it on the node if it is secret",
        );
    }
}

/// Returns the help for a marker that resembles `near`.
fn advice(near: &str) -> String {
    match near {
        "secret" => "did you mean `${{ secret NAME }}`?".to_owned(),
        "host-of" => "set a whole variable to `{host-of: DATABASE}`. Within a text, a container reaches a database with `placement` \
                      by its name. Otherwise write `DATABASE.NETWORK.internal`, or `${{ secret HOST_OF_DATABASE }}` for a database on AWS with TLS"
            .to_owned(),
        _ if VARIABLE_KEYS.contains(&near) => format!("set a whole variable to `{{{near}: NAME}}`"),
        _ => format!("did you mean `{near}`?"),
    }
}
